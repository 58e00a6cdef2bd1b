//! Starts a process that shares this one's memory until it executes a program.
//!
//! A fork copies the page tables, and the program then throws them away. For a short task that is a quarter of its cost.
//! `vfork` and `posix_spawn` save it too, but they suspend the parent, and a guardian must keep its kill deadline while a
//! program loads from a dead mount.

use std::convert::Infallible;
use std::mem::MaybeUninit;
use std::os::fd::{AsRawFd, BorrowedFd, OwnedFd};

use rustix::io::Errno;
use rustix::process::{Pid, Signal, WaitId, WaitIdOptions, kill_process, waitid};

use crate::process::children::peek;
use crate::process::sys::{self, CloneArgs};

/// The stack of the new process. It touches only the top page or two.
const STACK_BYTES: usize = 64 << 10;

type Stack = Vec<MaybeUninit<u128>>;

/// The new process's standard streams, and the pipe for its failure.
pub(crate) type Descriptors<T> = [T; 4];

/// What the new process runs.
type Work<'a> = Box<dyn Fn() -> Infallible + 'a>;

/// A child and the memory that it uses. Dropping this kills the child, unless it was reaped.
pub(crate) struct SharedFork {
    pub(crate) pid: Pid,
    // `Vec` instead of `Box`: moving a box asserts unique access, but the child still uses this memory.
    _work: Vec<Work<'static>>,
    _stack: Stack,
}

impl SharedFork {
    /// Runs `body` in a new process, inside `cgroup` if one is given. All signals must be blocked.
    ///
    /// # Errors
    /// The kernel or the architecture does not support it. A plain fork may still work.
    ///
    /// # Safety
    /// `body` runs concurrently with this process, and shares its memory and thread-local storage. It may only read its
    /// captured data and make system calls. It must not allocate, take a lock or panic.
    #[expect(unsafe_code, reason = "the compiler cannot check what the body does")]
    pub(crate) unsafe fn start(
        cgroup: Option<BorrowedFd<'_>>,
        descriptors: &Descriptors<OwnedFd>,
        body: impl Fn(Descriptors<BorrowedFd<'_>>) -> Infallible + 'static,
    ) -> Result<Self, Errno> {
        // Without it, the new process would make thousands of failing calls, and each writes the shared `errno`.
        if !sys::has_close_range() {
            return Err(Errno::NOSYS);
        }
        let descriptors = descriptors.each_ref().map(AsRawFd::as_raw_fd);
        // SAFETY: the new process has its own copies of the descriptors, which stay open.
        let run = move || body(descriptors.map(|fd| unsafe { BorrowedFd::borrow_raw(fd) }));
        let work: Vec<Work<'static>> = vec![Box::new(run)];
        // SAFETY: the stack and `work` are freed only after the end of the process.
        let (pid, stack) = unsafe { share(CloneArgs::new(cgroup), work.as_ptr()) }?;
        Ok(Self { pid, _work: work, _stack: stack })
    }
}

/// Runs `body` in a new process without signal handlers. Suspends this thread until that process executes a program or exits.
///
/// # Errors
/// The kernel or the architecture does not support it, or no process can be created.
///
/// # Safety
/// As for [`SharedFork::start`], but `body` may also write to its captured data.
#[expect(unsafe_code, reason = "the compiler cannot check what the body does")]
pub(crate) unsafe fn vfork(body: impl Fn() -> Infallible) -> Result<Pid, Errno> {
    const CLONE_CLEAR_SIGHAND: u64 = 1 << 32;
    let mut args = CloneArgs::new(None);
    args.flags |= libc::CLONE_VFORK as u64 | CLONE_CLEAR_SIGHAND;
    let work: Work<'_> = Box::new(body);
    // SAFETY: when the call returns, the new process no longer uses this memory.
    unsafe { share(args, &raw const work) }.map(|(pid, _stack)| pid)
}

/// Starts a process in this one's memory, on a new stack.
///
/// # Safety
/// The returned stack and `work` must outlive the new process's use of this memory.
#[expect(unsafe_code, reason = "the caller keeps the memory")]
unsafe fn share(mut args: CloneArgs, work: *const Work<'_>) -> Result<(Pid, Stack), Errno> {
    let mut stack = Stack::with_capacity(STACK_BYTES / size_of::<u128>());
    args.flags |= libc::CLONE_VM as u64;
    args.stack = stack.as_mut_ptr() as u64;
    args.stack_size = STACK_BYTES as u64;
    // SAFETY: the stack is aligned and otherwise unused.
    let result = unsafe { clone3(&args, work) };
    let pid = Pid::from_raw(result.max(0)).ok_or_else(|| Errno::from_raw_os_error(-result))?;
    Ok((pid, stack))
}

impl Drop for SharedFork {
    fn drop(&mut self) {
        if matches!(peek(self.pid), Ok(None)) {
            let _ = kill_process(self.pid, Signal::KILL);
            let ended = WaitIdOptions::EXITED | WaitIdOptions::NOWAIT;
            while matches!(waitid(WaitId::Pid(self.pid), ended), Err(Errno::INTR)) {}
        }
    }
}

/// Returns the id of the new process, or a negative error number.
///
/// # Safety
/// `args` must name a stack. The stack and `work` must outlive the new process's use of this memory.
#[cfg(target_arch = "x86_64")]
#[expect(unsafe_code, reason = "the C library has no clone3, and its clone takes no cgroup")]
unsafe fn clone3(args: &CloneArgs, work: *const Work<'_>) -> i32 {
    extern "C" fn enter(work: &Work<'_>) -> ! {
        match work() {}
    }
    let result: i64;
    // SAFETY: in this process the block is one system call. The new process never leaves it, and uses only its own stack.
    unsafe {
        std::arch::asm!(
            "syscall",
            "test rax, rax",
            "jnz 2f",
            "xor ebp, ebp",
            "mov rdi, r13",
            "call r12",
            "ud2",
            "2:",
            inlateout("rax") libc::SYS_clone3 => result,
            in("rdi") args,
            in("rsi") size_of_val(args),
            in("r12") enter as extern "C" fn(&Work<'_>) -> !,
            in("r13") work,
            out("rcx") _,
            out("r11") _,
            options(nostack),
        );
    }
    result as i32
}

#[cfg(not(target_arch = "x86_64"))]
#[expect(unsafe_code, reason = "the same signature as on x86-64")]
unsafe fn clone3(_: &CloneArgs, _: *const Work<'_>) -> i32 {
    -Errno::NOSYS.raw_os_error()
}

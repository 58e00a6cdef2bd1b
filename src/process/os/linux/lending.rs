//! Starts a process that borrows the memory of its parent until it executes a program.
//!
//! A fork copies the page tables, and then each page that either side writes. For a short task that is a tenth of all its cost.
//! `vfork` and `posix_spawn` avoid it too, but they suspend the parent, and a guardian must keep its deadline while a program loads.
#![expect(unsafe_code, reason = "there is no safe way to share memory with a process")]

use std::ffi::c_void;
use std::mem::MaybeUninit;
use std::os::fd::BorrowedFd;

use rustix::io::Errno;
use rustix::process::Pid;

use super::processes::CloneArgs;

const STACK_BYTES: usize = 64 << 10;

/// Where the child begins.
type Entry = extern "C" fn(*const c_void) -> !;

/// The stack of a child, and the value that it reads. Dropping this leaks both, since the child may still use them.
pub(crate) struct Lent<T>(*mut (T, Box<[MaybeUninit<u128>]>));

impl<T> Lent<T> {
    /// Starts a child that calls `run`, in the cgroup whose directory is given. Returns the value if the system refuses.
    ///
    /// # Safety
    /// `run` must only read its argument and make system calls, and must not panic. The allocator and all thread-local data are
    /// the parent's.
    pub(crate) unsafe fn start(
        value: T,
        cgroup: Option<BorrowedFd<'_>>,
        run: extern "C" fn(&T) -> !,
    ) -> Result<(Pid, Lent<T>), T> {
        let mut stack = Box::new_uninit_slice(STACK_BYTES / size_of::<u128>());
        let mut args = CloneArgs::child_in(cgroup);
        args.flags |= libc::CLONE_VM as u64;
        (args.stack, args.stack_size) = (stack.as_mut_ptr() as u64, STACK_BYTES as u64);
        let lent = Lent(Box::into_raw(Box::new((value, stack))));
        // SAFETY: a reference and a pointer are passed alike. The value and the stack stay until `take_back`.
        let started = unsafe {
            let entry = std::mem::transmute::<extern "C" fn(&T) -> !, Entry>(run);
            clone_and_call(&args, entry, (&raw const (*lent.0).0).cast())
        };
        match started {
            Ok(pid) => Ok((pid, lent)),
            // SAFETY: there is no child.
            Err(_) => Err(unsafe { lent.take_back() }),
        }
    }

    /// # Safety
    /// The child must have executed a program, or ended.
    pub(crate) unsafe fn take_back(self) -> T {
        // SAFETY: the pointer comes from a box, and nobody else uses it any more.
        unsafe { Box::from_raw(self.0) }.0
    }
}

/// The C library has no wrapper that takes both a stack and a cgroup.
#[cfg(target_arch = "x86_64")]
unsafe fn clone_and_call(
    args: &CloneArgs,
    entry: Entry,
    argument: *const c_void,
) -> Result<Pid, Errno> {
    let result: i64;
    // SAFETY: the child continues after `syscall` with the same registers, on its own stack. It never leaves this block.
    unsafe {
        std::arch::asm!(
            "syscall",
            "test rax, rax",
            "jnz 2f",
            "xor ebp, ebp",
            "mov rdi, r8",
            "call r9",
            "ud2",
            "2:",
            inlateout("rax") libc::SYS_clone3 => result,
            in("rdi") args,
            in("rsi") size_of_val(args),
            in("r8") argument,
            in("r9") entry,
            lateout("rcx") _,
            lateout("r11") _,
            options(nostack),
        );
    }
    match result as i32 {
        errno @ ..0 => Err(Errno::from_raw_os_error(-errno)),
        pid => Pid::from_raw(pid).ok_or(Errno::INVAL),
    }
}

#[cfg(not(target_arch = "x86_64"))]
unsafe fn clone_and_call(_: &CloneArgs, _: Entry, _: *const c_void) -> Result<Pid, Errno> {
    Err(Errno::NOSYS)
}

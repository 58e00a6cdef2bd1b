"""Runs its arguments without the system calls that only Linux has, and with the 256 descriptors of macOS."""

import ctypes
import errno
import os
import resource
import signal
import struct
import sys

# The numbers of x86-64. Tokio needs epoll and eventfd, which it replaces with kqueue on macOS.
DENIED = {
    "sendfile": 40, "prctl": 157, "sched_getaffinity": 204, "inotify_init": 253, "unshare": 272,
    "splice": 275, "signalfd": 282, "timerfd_create": 283, "fallocate": 285, "signalfd4": 289,
    "inotify_init1": 294, "syncfs": 306, "sched_getattr": 315, "memfd_create": 319,
    "copy_file_range": 326, "statx": 332, "pidfd_send_signal": 424, "pidfd_open": 434,
    "clone3": 435, "close_range": 436, "openat2": 437,
}
LOAD, JUMP_IF_EQUAL, RETURN = 0x20, 0x15, 0x06
FAIL, ALLOW = 0x0005_0000 | errno.ENOSYS, 0x7FFF_0000
SET_SECCOMP, SET_NO_NEW_PRIVS, MODE_FILTER = 22, 38, 2

assert os.uname().machine == "x86_64", "add the numbers of this processor"
steps = [(LOAD, 0, 0, 0)]
for number in DENIED.values():
    steps += [(JUMP_IF_EQUAL, 0, 1, number), (RETURN, 0, 0, FAIL)]
steps.append((RETURN, 0, 0, ALLOW))
code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
program = struct.pack("HP", len(steps), ctypes.addressof(code))
prctl = ctypes.CDLL(None).prctl
assert prctl(SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0
assert prctl(SET_SECCOMP, MODE_FILTER, program, 0, 0) == 0
resource.setrlimit(resource.RLIMIT_NOFILE, (256, 256))
# Python ignores these.
for number in signal.SIGPIPE, signal.SIGXFSZ:
    signal.signal(number, signal.SIG_DFL)
os.execvp(sys.argv[1], sys.argv[1:])

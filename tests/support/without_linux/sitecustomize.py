"""Takes the calls that macOS lacks away from every Python that has this folder in PYTHONPATH."""

import fcntl
import mmap
import os
import select
import signal
import socket
import time
from importlib.machinery import SourceFileLoader

LINUX_ONLY = {
    os: """sched_getaffinity sched_setaffinity fdatasync posix_fallocate posix_fadvise pipe2 waitid
        memfd_create eventfd pidfd_open copy_file_range splice O_PATH O_TMPFILE O_DIRECT""",
    fcntl: "F_SETSIG F_SETPIPE_SZ F_GETPIPE_SZ F_OFD_SETLK",
    mmap: "MADV_HUGEPAGE MAP_POPULATE",
    select: "epoll",
    signal: "sigtimedwait sigwaitinfo pidfd_send_signal",
    socket: "SO_PEERCRED TCP_CORK TCP_QUICKACK TCP_KEEPIDLE",
    time: "CLOCK_BOOTTIME pthread_getcpuclockid",
}
for module, names in LINUX_ONLY.items():
    for name in names.split():
        vars(module).pop(name, None)
os.__all__ = [name for name in os.__all__ if hasattr(os, name)]
socket.__all__ = [name for name in socket.__all__ if hasattr(socket, name)]

_execute = SourceFileLoader.exec_module


def _execute_as_on_macos(loader, module):
    _execute(loader, module)
    if module.__name__ == "quorate.support.system":
        SourceFileLoader.exec_module = _execute
        module._PLATFORM = "darwin"
        module._PROC = module._GROUPS = module.Path(os.devnull)


SourceFileLoader.exec_module = _execute_as_on_macos

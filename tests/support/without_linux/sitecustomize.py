"""Takes the calls that macOS lacks away from every Python that has this folder in PYTHONPATH.

It also imitates libdispatch: the event `apple.framework` stands for a call of a framework, which
crashes in the fork of a process that has made one.
"""

import fcntl
import mmap
import os
import select
import signal
import socket
import sys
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

_users = []  # the processes that have called a framework, as far as this one knows


def _call_framework(event, _):
    if event == "apple.framework":
        if set(_users) - {os.getpid()}:
            os.kill(os.getpid(), signal.SIGSEGV)
        _users.append(os.getpid())


def _with_dispatch(load):
    def c_library():
        library = load()
        library._dispatch_is_multithreaded = lambda: bool(_users)
        return library

    return c_library


sys.addaudithook(_call_framework)
_execute = SourceFileLoader.exec_module


def _execute_as_on_macos(loader, module):
    _execute(loader, module)
    if module.__name__ == "quorate.support.system":
        SourceFileLoader.exec_module = _execute
        module._PLATFORM = "darwin"
        module.c_library = _with_dispatch(module.c_library)
        module._PROC = module._GROUPS = module.Path(os.devnull)


SourceFileLoader.exec_module = _execute_as_on_macos

"""The operating system: cores and memory, mapped memory, files and their locks.

With `launch.py`, `lifeline.py`, `processes.py` and `programs.py`, which start and end processes,
it is the only code that knows the system. Code that simulates one for the user's code is exempt.
On Linux the figures come from `/proc`, which is quicker than loading psutil.

On Windows, testing code needs WSL, since there is no fork. Workers start afresh there, so a script
that calls `ci`, `report` or a check with several seeds has to do so under
`if __name__ == "__main__":`. The same goes for a process on macOS that has used Apple's frameworks.
Of a campaign, only the stages that need no fork run in such a process, and the result is
inconclusive.
"""

from __future__ import annotations

import _socket
import _thread
import errno
import mmap
import os
import select
import stat
import sys
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

from .errors import UsageError

if sys.platform != "win32":
    import fcntl
    import resource

_PLATFORM: str = sys.platform
_PROC = Path("/proc")
_GROUPS = Path("/sys/fs/cgroup")
_FULL_SYNC = 51  # F_FULLFSYNC
_TOTAL_PHYSICAL = 1  # the word ullTotalPhys of MEMORYSTATUSEX
_AVAILABLE_COMMIT = 4  # and ullAvailPageFile

NO_RESERVE: int = getattr(mmap, "MAP_NORESERVE", 0x4000 if _PLATFORM == "linux" else 0x40)
"""The flag of a mapping that counts against the memory only where it is touched."""
GIVE_BACK: int = mmap.MADV_DONTNEED if _PLATFORM == "linux" else getattr(mmap, "MADV_FREE", 0)
"""The advice that returns pages to the system."""

UNIX_ONLY = "mutate", "conform", "interleave", "bisect", "serve", "cluster", "stress", "resolve"
"""The commands, and the functions of the API, that Windows lacks."""
POLLIN: int = getattr(select, "POLLIN", 1)
POLLOUT: int = getattr(select, "POLLOUT", 4)
register_at_fork: Callable[..., None] = getattr(os, "register_at_fork", lambda **_: None)

_HAS_FORK = hasattr(os, "fork")
_NEEDS_UNIX = "needs Linux or macOS; on Windows, run it in WSL"
_USES_FRAMEWORKS = (
    "needs a fork, but this process has used Apple's frameworks, which would crash there;"
    " if the code does not use them again, set QUORATE_ALWAYS_FORK=1"
)
_IN_PSUTIL = {"VmRSS": "rss", "VmSize": "vms", "VmData": "data", "VmHWM": "peak_wset"}
_seeking = _thread.allocate_lock()  # On Windows, threads share the position in a file.


def require_unix(what: str) -> None:
    """Raise UsageError on Windows."""
    if not _HAS_FORK:
        raise UsageError(f"{what} {_NEEDS_UNIX}")


def fork_obstacle() -> str:
    """The reason why this process cannot fork now, as the end of a sentence. Empty if it can.

    On macOS, libdispatch crashes in the fork of a process that has used it (python/cpython#72529).
    Frameworks use it behind calls such as `getaddrinfo`, and ask it this same question.
    """
    if _PLATFORM != "darwin" or os.environ.get("QUORATE_ALWAYS_FORK"):
        return "" if _HAS_FORK else _NEEDS_UNIX
    is_used = getattr(c_library(), "_dispatch_is_multithreaded", lambda: 0)
    return _USES_FRAMEWORKS if is_used() & 0xFF else ""  # A C bool has one byte.


def fork_settings() -> dict[str, str]:
    """The environment with which to start a Python that forks.

    Objective-C aborts in the fork of a process with threads, since one of them may have been
    using it. Our threads never use it.

    A command sets this when it starts again to fix `PYTHONHASHSEED`. Users who set that seed
    themselves, or call Quorate from Python or pytest, have to set this too.
    """
    return {"OBJC_DISABLE_INITIALIZE_FORK_SAFETY": "YES"} if _PLATFORM == "darwin" else {}


def can_trace_processes() -> bool:
    """True if every descendant of a process can be found, with its sockets."""
    return _PLATFORM == "linux" and bool(_read(_PROC / "self/stat"))


def cache_home() -> Path:
    """The user's folder for caches. Raises RuntimeError if the user has no home."""
    if _PLATFORM == "darwin":
        return Path.home() / "Library/Caches"
    if _PLATFORM == "win32":
        return Path(os.environ.get("LOCALAPPDATA") or Path.home() / "AppData/Local")
    return Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")


def others_can_write(status: os.stat_result) -> bool:
    """True if a user besides this one and root can change a file or folder. Windows never tells."""
    if sys.platform == "win32":
        return False
    if status.st_uid not in (os.geteuid(), 0) or status.st_mode & stat.S_IWOTH:
        return True
    return bool(status.st_mode & stat.S_IWGRP) and not _is_own_group(status.st_gid)


def _is_own_group(number: int) -> bool:
    """Many systems give each user a group of the same name, and let it write all new files."""
    import grp
    import pwd

    try:
        user = pwd.getpwuid(os.geteuid()).pw_name
        group = grp.getgrgid(number)
    except KeyError:
        return False
    return group.gr_name == user and set(group.gr_mem) <= {user}


def sync(descriptor: int, *, data_only: bool = False) -> None:
    """Make a file or a folder durable. `data_only` may leave out the time of its last change."""
    if _PLATFORM == "darwin":
        try:
            fcntl.fcntl(descriptor, _FULL_SYNC)  # fsync leaves the data in the device's cache
            return
        except OSError as error:
            if error.errno not in (errno.ENOTSUP, errno.EINVAL, errno.ENOTTY):  # network shares
                raise
    (getattr(os, "fdatasync", os.fsync) if data_only else os.fsync)(descriptor)


def sync_folder(folder: Path) -> None:
    """Make the names in a folder durable. Windows cannot open a folder."""
    if sys.platform == "win32":
        return
    handle = os.open(folder, os.O_RDONLY)
    try:
        sync(handle)
    finally:
        os.close(handle)


def read_at(descriptor: int, length: int, offset: int) -> bytes:
    """Read bytes from a place in a file."""
    if sys.platform == "win32":
        with _seeking:
            os.lseek(descriptor, offset, os.SEEK_SET)
            return os.read(descriptor, length)
    return os.pread(descriptor, length, offset)


def write_all_at(descriptor: int, data: bytes, offset: int) -> None:
    """Write all of some bytes at a place in a file."""
    done = 0
    while done < len(data):
        rest = memoryview(data)[done:]
        if sys.platform == "win32":
            with _seeking:
                os.lseek(descriptor, offset + done, os.SEEK_SET)
                done += os.write(descriptor, rest)
        else:
            done += os.pwrite(descriptor, rest, offset + done)


def try_lock(descriptor: int, position: int = 0) -> bool:
    """Lock a byte of a file against other processes, unless one has it. Forks do not inherit it."""
    try:
        if sys.platform == "win32":
            import msvcrt

            os.lseek(descriptor, position, os.SEEK_SET)
            msvcrt.locking(descriptor, msvcrt.LK_NBLCK, 1)
        else:
            fcntl.lockf(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, position)
    except (BlockingIOError, PermissionError):
        return False
    return True


def unlock(descriptor: int, position: int) -> None:
    """Undo `try_lock`. Closing the file does that too."""
    fcntl.lockf(descriptor, fcntl.LOCK_UN, 1, position)


def lock_open_file(descriptor: int) -> None:
    """Lock a file against all who open it again, even in this process. Raises BlockingIOError."""
    fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)


def shared_memory(size: int) -> mmap.mmap:
    """Zeroed bytes that this process shares with its later forks."""
    return mmap.mmap(-1, size)


def private_memory(size: int, *, large_pages: bool = False) -> mmap.mmap:
    """Zeroed bytes at a fixed address. Only the pages that are touched take memory."""
    if sys.platform == "win32":
        return mmap.mmap(-1, size)
    memory = mmap.mmap(-1, size, flags=mmap.MAP_PRIVATE | NO_RESERVE)
    if large_pages and hasattr(mmap, "MADV_HUGEPAGE"):
        with suppress(OSError):  # Where the advice is not taken, small pages are slower, and right.
            memory.madvise(mmap.MADV_HUGEPAGE)
    return memory


def give_back(memory: mmap.mmap, start: int) -> None:
    """Return the pages of private memory from a byte on. They stay usable, with any content."""
    start += -start % mmap.PAGESIZE
    if GIVE_BACK and start < len(memory):
        memory.madvise(GIVE_BACK, start, len(memory) - start)


def boot_name() -> bytes:
    """A name that changes when the machine starts again; empty if the system does not tell."""
    if name := _read(_PROC / "sys/kernel/random/boot_id"):
        return name.encode()
    import psutil

    with suppress(OSError, psutil.Error):
        return b"%d" % psutil.boot_time()
    return b""


def process_start() -> float:
    """A time of the wall clock just before this process began; 0 where that is unknown."""
    fields = _read(_PROC / "self/stat").rpartition(")")[2].split()
    if not fields:
        return 0
    since_boot = int(fields[19]) / os.sysconf("SC_CLK_TCK")
    return time.time() - time.clock_gettime(time.CLOCK_BOOTTIME) + since_boot


def machine_memory() -> int:
    """Bytes of memory of this machine, or of this process's control groups where that is less."""
    if sys.platform == "win32":
        return _memory_status()[_TOTAL_PHYSICAL]
    physical = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES")
    files = _group_limits({"": "memory.max", "memory": "memory.limit_in_bytes"})
    texts = (_read(file).strip() for file in files)
    return min([physical, *(int(text) for text in texts if text.isdigit())])


def usable_cores() -> int:
    """The cores that this process may use, within the quota of its control groups; at most 64."""
    affinity = getattr(os, "sched_getaffinity", None)
    cores = [64, len(affinity(0)) if affinity else os.cpu_count() or 1]
    for file in _group_limits({"": "cpu.max", "cpu": "cpu.cfs_quota_us"}):
        words = (_read(file) + _read(file.with_name("cpu.cfs_period_us"))).split()
        if len(words) < 2:
            continue
        quota, period = words[:2]
        if quota.isdigit() and period.isdigit():
            cores.append(max(1, int(quota) // int(period)))
    return min(cores)


def _group_limits(names: Mapping[str, str]) -> Iterator[Path]:
    """The files that may limit this process: those of its groups, and of all groups above them.

    `names` are by controller; that of version 2 has no name.
    """
    groups = [line.split(":", 2) for line in _read(_PROC / "self/cgroup").splitlines()]
    for controller, name in names.items():
        own = (path for _, controllers, path in groups if controller in controllers.split(","))
        group = Path(next(own, "").lstrip("/"))
        yield from (_GROUPS / controller / folder / name for folder in (group, *group.parents))


def free_addresses() -> int | None:
    """Bytes that this process may still map, touched or not. None where `ulimit` sets no limit."""
    if sys.platform == "win32":  # It counts every mapping against memory and page file together.
        return _memory_status()[_AVAILABLE_COMMIT]
    figures = {resource.RLIMIT_AS: "VmSize", resource.RLIMIT_DATA: "VmData"}  # -v and -d
    limits = ((resource.getrlimit(kind)[0], used) for kind, used in figures.items())
    left = [most - _figure(used) for most, used in limits if most != resource.RLIM_INFINITY]
    return max(min(left), 0) if left else None


def has_address_limit() -> bool:
    """True under `ulimit -v` or `ulimit -d`."""
    return sys.platform != "win32" and free_addresses() is not None


def _memory_status() -> list[int]:
    """The MEMORYSTATUSEX of Windows, as words."""
    import ctypes

    status = (ctypes.c_uint64 * 8)(64)
    c_library().GlobalMemoryStatusEx(status)
    return list(status)


def be_killed_first() -> None:
    """Ask Linux to kill this process before others if the machine runs out of memory."""
    with suppress(OSError):
        (_PROC / "self/oom_score_adj").write_text("1000")


def keep_fork_from_frameworks() -> None:
    """On macOS, keep HTTP clients from asking the system for proxies, which uses a framework.

    They do not ask if the environment has any setting for proxies. The fork can then fork again.
    """
    settings = (value for name, value in os.environ.items() if name.lower().endswith("_proxy"))
    if _PLATFORM == "darwin" and not any(settings):
        os.environ["no_proxy"] = "*"


def peak_memory() -> int:
    """The most memory this process has had resident, in bytes."""
    # Not getrusage on Linux: its figure starts at that of the process this one was started from.
    if peak := _figure("VmHWM"):
        return peak
    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    return peak if _PLATFORM == "darwin" else peak * 1024


def resident_memory(process: int | None = None) -> int:
    """The bytes that a process has resident; of this one the peak, if the system does not tell."""
    return _figure("VmRSS", process) or (0 if process else peak_memory())


def _figure(name: str, process: int | None = None) -> int:
    """A figure of a process's memory in bytes, by its name in Linux; 0 if it is not known."""
    if status := _read(_PROC / f"{process or 'self'}/status"):
        _, found, rest = status.partition(f"\n{name}:")
        return int(rest.split(maxsplit=1)[0]) * 1024 if found else 0
    import psutil

    with suppress(OSError, psutil.Error):
        return int(getattr(psutil.Process(process).memory_info(), _IN_PSUTIL.get(name, ""), 0))
    return 0


def processor_seconds(process: int) -> float:
    """The CPU time of a process and of its children that have ended, or 0 if it is gone."""
    import psutil

    with suppress(OSError, psutil.Error):
        return float(sum(psutil.Process(process).cpu_times()[:4]))
    return 0.0


def is_held_up(process: int) -> bool:
    """True if a process waits for a core or the disk, or is suspended. Only Linux tells."""
    fields = _read(_PROC / f"{process}/stat").rpartition(")")[2].split()
    return bool(fields) and fields[0] in ("R", "D", "T")


def processor_seconds_below(process: int) -> float:
    """The CPU time of all that a process has started, whether that has ended or not."""
    import psutil

    with suppress(OSError, psutil.Error):
        children = psutil.Process(process).children(recursive=True)
        return sum(processor_seconds(child.pid) for child in children)
    return 0.0


def parent_and_title(process: int) -> tuple[int, str]:
    """The parent and the command line of a process, or nothing. Needs `can_trace_processes`."""
    fields = _read(_PROC / f"{process}/stat").rpartition(")")[2].split()
    return int(fields[1]) if fields else 0, _read(_PROC / f"{process}/cmdline")


def open_sockets(process: int) -> Iterator[int]:
    """The inodes of the sockets of a process. Like `tcp_sockets`, needs `can_trace_processes`."""
    with suppress(OSError), os.scandir(_PROC / f"{process}/fd") as entries:
        for entry in entries:
            with suppress(OSError):
                if (name := os.readlink(entry)).startswith("socket:["):
                    yield int(name.removeprefix("socket:[")[:-1])


def tcp_sockets(containing: str = "") -> Iterator[tuple[int, int, int]]:
    """The own port, the remote port and the inode of each open TCP socket of this machine."""
    return _sockets_in(("tcp", "tcp6"), containing)


def udp_sockets(containing: str = "") -> Iterator[tuple[int, int, int]]:
    """The same for UDP. The remote port of a socket that is not connected is 0."""
    return _sockets_in(("udp", "udp6"), containing)


def _sockets_in(tables: tuple[str, ...], containing: str) -> Iterator[tuple[int, int, int]]:
    for table in tables:
        with suppress(OSError), open(_PROC / "net" / table, encoding="ascii") as lines:
            for words in (line.split() for line in lines if containing in line):
                if words[9].isdecimal() and words[9] != "0":
                    yield int(words[1][-4:], 16), int(words[2][-4:], 16), int(words[9])


def is_served(family: int, kind: int, address: tuple[str, int] | str) -> bool:
    """True if a process of this machine has a port on loopback, or an abstract name.

    Nothing is sent to it.
    """
    try:
        with closing(_socket.socket(family, kind)) as probe:
            if _PLATFORM == "linux" and kind == _socket.SOCK_STREAM:  # Past connections are none.
                probe.setsockopt(_socket.SOL_SOCKET, _socket.SO_REUSEADDR, 1)
            probe.bind(address)
    except PermissionError:
        return any(own == address[1] for own, _, _ in tcp_sockets())
    except OSError as error:
        return error.errno == errno.EADDRINUSE
    return False


def _read(file: Path) -> str:
    try:
        return "" if _PLATFORM == "win32" else os.fsdecode(file.read_bytes())
    except OSError:
        return ""


def memory_folder() -> str | None:
    """A folder whose files are in memory, if there is one with a gibibyte to spare."""
    folder = "/dev/shm"
    if not os.access(folder, os.W_OK):
        return None
    status = os.statvfs(folder)
    return folder if status.f_bavail * status.f_frsize >= 1 << 30 else None


def c_library() -> Any:
    """The functions of the system, through ctypes."""
    import ctypes

    return ctypes.CDLL("kernel32" if _PLATFORM == "win32" else None)


def yield_function() -> Any:
    """The C function by which a thread leaves its core to others."""
    return c_library()["SwitchToThread" if _PLATFORM == "win32" else "sched_yield"]


def prepare_stream(stream: Any) -> None:
    """Let a standard stream take every character. Windows gives a pipe a small code page."""
    if sys.platform == "win32":
        stream.reconfigure(encoding="utf-8")


def has_unix_shell() -> bool:
    """False on Windows, whose shells do not continue a line after a backslash."""
    return _PLATFORM != "win32"


def shell_word(word: str) -> str:
    """Quote a word for the user's shell. `cmd` knows only double quotes, where others expand."""
    import shlex

    quoted = shlex.quote(word)
    is_literal = set(word).isdisjoint('"$`') and not word.endswith("\\")
    return f'"{word}"' if quoted != word and is_literal and not has_unix_shell() else quoted


def has_lost_its_reader() -> bool:
    """True if stdout or stderr is a pipe that nobody reads any more, as after `| head`."""
    if sys.platform == "win32":
        return False
    outputs = select.poll()
    for number in (1, 2):
        outputs.register(number, select.POLLERR)
    return bool(outputs.poll(0))

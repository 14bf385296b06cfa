"""Memory and cores of this process, within the limits of control groups and `ulimit`."""

from __future__ import annotations

import errno
import gc
import os
import resource
import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

_PROC = Path("/proc/self")
_GROUPS = Path("/sys/fs/cgroup")

_ADDRESS_LIMITS = {resource.RLIMIT_AS: "VmSize", resource.RLIMIT_DATA: "VmData"}
"""`ulimit -v` and `ulimit -d`, and the figure that each is compared with."""

_NO_MEMORY = ("out of memory", "failed to map segment", "cannot allocate memory", "bad_alloc")
"""The words of Z3, the dynamic loader and C++, which raise no MemoryError."""


def machine_memory() -> int:
    """Bytes of memory of this machine, or of this process's control groups where that is less."""
    physical = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES")
    files = _group_limits({"": "memory.max", "memory": "memory.limit_in_bytes"})
    texts = (_read(file).strip() for file in files)
    return min([physical, *(int(text) for text in texts if text.isdigit())])


def usable_cores() -> int:
    """The cores that this process may use, within the quota of its control groups; at most 64."""
    affinity = getattr(os, "sched_getaffinity", None)
    cores = [64, len(affinity(0)) if affinity else os.cpu_count() or 1]
    for file in _group_limits({"": "cpu.max", "cpu": "cpu.cfs_quota_us"}):
        quota, period, *_ = (
            *(_read(file) + _read(file.with_name("cpu.cfs_period_us"))).split(),
            "",
            "",
        )
        if quota.isdigit() and period.isdigit():
            cores.append(max(1, int(quota) // int(period)))
    return min(cores)


def _group_limits(names: Mapping[str, str]) -> Iterator[Path]:
    """The files that may limit this process: those of its groups, and of all groups above them.

    `names` are by controller; that of version 2 has no name.
    """
    groups = [line.split(":", 2) for line in _read(_PROC / "cgroup").splitlines()]
    for controller, name in names.items():
        own = (path for _, controllers, path in groups if controller in controllers.split(","))
        group = Path(next(own, "").lstrip("/"))
        yield from (_GROUPS / controller / one / name for one in (group, *group.parents))


def free_addresses() -> int | None:
    """Bytes that this process may still map, touched or not. None where `ulimit` sets no limit."""
    limits = ((resource.getrlimit(kind)[0], used) for kind, used in _ADDRESS_LIMITS.items())
    left = [most - _status(used) for most, used in limits if most != resource.RLIM_INFINITY]
    return max(min(left), 0) if left else None


def free_memory() -> int:
    """Bytes that this process may still take, within all its limits. Costs about 0.2 ms."""
    free = max(machine_memory() - _status("VmRSS"), 0)
    addresses = free_addresses()
    return free if addresses is None else min(free, addresses)


def is_out_of_memory(error: BaseException | None) -> bool:
    """True if a lack of memory caused an exception, whatever its class."""
    for _ in range(8):  # a chain of causes may be a circle
        if error is None:
            break
        if isinstance(error, MemoryError) or getattr(error, "errno", None) == errno.ENOMEM:
            return True
        said = str(error).lower()
        if any(words in said for words in _NO_MEMORY):
            return True
        if "can't start new thread" in said and free_addresses() is not None:
            return True
        error = error.__cause__ or error.__context__
    return False


def peak_memory() -> int:
    """The most memory this process has had resident, in bytes."""
    # Not getrusage on Linux: its figure starts at that of the process this one was started from.
    if peak := _status("VmHWM"):
        return peak
    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    return peak if sys.platform == "darwin" else peak * 1024


def resident_memory() -> int:
    """The bytes that this process has resident; the peak, where the system does not tell."""
    return _status("VmRSS") or peak_memory()


def size(count: int) -> str:
    """Format a byte count."""
    amount = float(count)
    for unit in ("bytes", "KiB", "MiB"):
        if amount < 1024:
            return f"{amount:.0f} {unit}"
        amount /= 1024
    return f"{amount:.1f} GiB"


def _status(figure: str) -> int:
    """A figure of this process in bytes; 0 on other systems than Linux."""
    _, found, rest = _read(_PROC / "status").partition(f"\n{figure}:")
    return int(rest.split(maxsplit=1)[0]) * 1024 if found else 0


def _read(file: Path) -> str:
    try:
        return os.fsdecode(file.read_bytes())
    except OSError:
        return ""


@contextmanager
def without_collector() -> Iterator[None]:
    """Pause the garbage collector while many acyclic objects are created.

    Its repeated scans would take half of the time.
    """
    was_on = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_on:
            gc.enable()

"""Follows the file operations of a run in which hosts can crash, and records them on its disk.

It follows `open`, `os` and `pathlib`, and so libraries such as `shutil` and `aiofiles`, in
temporary files and in the folders that the run has made. Writes by `mmap`, `io.FileIO` or a C
library other than SQLite, or in other folders, are never lost. They give a doubt if they are
noticed.
"""

from __future__ import annotations

import io
import os
import stat
import sys
import tempfile
import weakref
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import PurePath
from typing import Any, NamedTuple

from quorate.support.omissions import Omission, OmissionKind, Variant
from quorate.support.plurals import counted

from .disk import Change, Disk, Entry, Inode, Naming, Place, Write, path_of
from .frames import Line, await_stack, caller, innermost_line, program_frames
from .resources import Point, PointKind, Resource, RunProfile
from .schedule import FORGET, ZEROS, Schedule, ScheduleDecision, mortal_functions
from .scheduler import DelayChooser, HostDied, Scheduler, TaskGroup, scheduled_by, unscheduled
from .threaded.native import reaches_outside
from .threaded.threads import actor, current_group, local

with suppress(ImportError):  # Windows runs none of this, but `ci` loads it.
    import fcntl

FILES = "files"
_WRITING = os.O_WRONLY | os.O_RDWR | os.O_CREAT
_TMPFILE = getattr(os, "O_TMPFILE", -1)
_LARGE_BUFFERS = io.DEFAULT_BUFFER_SIZE > 8192  # from Python 3.14
_STREAMS = io.TextIOWrapper, io.BufferedReader, io.BufferedWriter, io.BufferedRandom, io.FileIO
_TOP = "the run's folder"
_LATEST = 8  # changes that are also lost one by one


class _Descriptor(NamedTuple):
    """A file that a host has open. `stream` is Python's object for it."""

    host: TaskGroup
    status: os.stat_result
    inode: Inode
    line: str
    stream: Callable[[], Any] | None = None


class FileWatcher(Resource):
    """The file operations of one run. Each has happened or has not, so a crash undoes none.

    An operation takes the real function and its arguments. That function runs with the scheduler
    switched off, and so does all of `disk`.
    """

    name = FILES
    profile = RunProfile(points=frozenset({PointKind.WRITE, PointKind.SYNC}))

    def __init__(self, loop: Any) -> None:
        self.disk = Disk()
        self._loop = loop
        self._scheduler = loop.scheduler
        self.is_on = bool(mortal_functions(self._scheduler.chooser.schedule.faults))
        self.host: Callable[[], TaskGroup | None] = lambda: loop.hosts.owner(FILES)
        self.outside: dict[str, None] = {}
        """The lines at which hosts have written outside the run's folders."""
        self.guard: Callable[[str, int | None], None] = lambda path, folder: None
        """Sees a path and its `dir_fd` before the file is changed. It raises to prevent that."""
        self.names_lines = True
        """False if no operation will be shown. Finding its line takes longer than doing it."""
        self.names: set[str] = set()
        """Has the name of each file or folder that the run has made, even if it is not on."""
        self.opened: set[Place] = set()
        self.changed: set[Inode] = set()
        """The files that hosts have opened and changed."""
        self.has_written = False
        """True once a host has written to a file."""
        self.tries_zeros = False
        """True if zeros at a file's end are among the numbered ways to lose power."""
        self.streams: weakref.WeakSet[io.IOBase] | None = None
        """The files that `open` has returned since `follow_step`."""
        self._open: dict[int, _Descriptor] = {}
        self._dead: dict[int, _Descriptor] = {}
        self._abandoned: list[Any] = []  # if they were freed, Python would warn

    def omissions(self) -> list[str]:
        """Describe the writes that went past the interception."""
        disk = self.disk
        names = (name for name in disk.unfollowed if os.path.basename(name) not in disk.delegated)
        how = "as by mmap or a C library"
        found = [f"{name} was written past `open` and `os`, {how}" for name in names]
        outside = "a host writes outside the folders that the run has made"
        return found + [f"{outside} ({line})" for line in self.outside]

    def doubts(self, *, power_loss: bool) -> list[Omission]:
        """See `Resource`."""
        with unscheduled():
            self.disk.verify_all()
        kind = Variant.UNFOLLOWED_WRITE if power_loss else Variant.UNSEEN_WRITE
        found = kind.each(self.omissions())
        if power_loss and self.has_written and not self.tries_zeros:
            found.append(OmissionKind.NO_ZEROS.of("`zeros = True` in the adapter"))
        return found

    def follow_step(self) -> None:
        """See `Resource`."""
        self.streams = weakref.WeakSet()

    def hears(self, function: Any) -> bool:
        """See `Resource`. The result of `os.scandir` goes on reading its folder without a call."""
        if self.streams is None or not reaches_outside(function):
            return False
        if function.__module__ == "posix":
            return function is not os.scandir
        return issubclass(type(function.__self__), _STREAMS) and function.__self__ in self.streams

    def can_act_unheard(self) -> bool:
        """See `Resource`. A `for` reads an open file, and dropping one flushes it."""
        return not all(stream.closed for stream in self.streams or ())

    def watch(self, *, is_on: bool) -> None:
        """Forget which files were used. Operations are announced whenever they are followed."""
        if is_on:
            self.opened = set()
            self.changed = set()

    def awaiting(self) -> list[Line]:
        """The lines of the task that waits for the running job, or none outside a job."""
        tasks = (task for task in self._loop.tasks if local.thread and task.label == actor())
        return next((await_stack(task.get_coro()) for task in tasks), [])

    def line(self) -> str:
        """The program's line. For a library's job in a thread, that of the task which awaits it."""
        if not self.names_lines:
            return ""
        awaiting = [] if any(program_frames(sys._getframe())) else self.awaiting()
        return innermost_line(awaiting) if awaiting else caller()

    # -- bookkeeping -------------------------------------------------------------------------------

    def _before(self, what: str, kind: PointKind = PointKind.WRITE) -> str:
        """Offer a crash before an operation, and return the words for that."""
        if (host := self.host()) is None:
            return ""
        text = f"{what} ({self.line()})"
        self._loop.hosts.announce(host, Point(kind, FILES, f"before {text}"))
        return text

    def _record(self, change: Change) -> None:
        if (host := self.host()) is not None:
            change.host = host
            change.key = self._scheduler.numbered(f"{host.name} change ")
            if not self.changed:
                self.profile.note()
            self.changed.add(change.inode)
            self.has_written |= isinstance(change, Write)
            self._loop.faults.machines.note(host, change)
        self.disk.record(change)

    def _inode(self, file: Any, folder: int | None = None) -> Inode | None:
        try:
            return self.disk.find(os.stat(file, dir_fd=folder))
        except (OSError, ValueError, TypeError):  # the operation itself will say so
            return None

    def _entry(self, path: Any, folder: int | None, *, is_folder: bool = False) -> Entry | None:
        """The place of a name, if it is the run's. So is any new folder, and any temporary file."""
        above, name = os.path.split(os.fsdecode(path).rstrip("/"))
        if "__pycache__" in (name, os.path.basename(above)):
            return None
        self.guard(os.fsdecode(path), folder)
        if (parent := self._inode(above or ".", folder)) is not None and not parent.path:
            return parent, name
        if folder is None and os.path.isdir(above := os.path.realpath(above)):
            if is_folder or above == os.path.realpath(tempfile.tempdir or "/tmp"):
                return self.disk.root(above), name
            if self.host() is not None and above != "/dev":
                self.outside[self.line()] = None
        return (parent, name) if parent is not None and name in parent.entries else None

    def _named(self, entry: Entry | None) -> Inode | None:
        """The inode of a name that is about to change, as it really is."""
        if entry is None or (path := self.disk.paths().get(entry[0])) is None:
            return None
        if not entry[0].path:
            self.disk.verify(entry[0], path)
        found = entry[0].entries.get(entry[1])
        path = os.path.join(path, entry[1])
        if found is not None and os.path.lexists(path):
            self.disk.verify(found, path)
        return found

    # -- contents ----------------------------------------------------------------------------------

    def open(self, real: Any, path: Any, flags: int, mode: int = 0o777, **options: Any) -> int:
        """`os.open`."""
        if (host := self.host()) is not None and host.dead:
            raise HostDied
        folder = options.get("dir_fd")
        inode = self._inode(path, folder)
        text = ""
        entry = self._entry(path, folder) if flags & _WRITING and inode is None else None
        is_new = flags & os.O_CREAT and not os.access(path, os.F_OK, dir_fd=folder)
        if entry is not None and is_new:
            text = self._before(f"the creation of {path_of(entry)}")
        elif inode is not None and flags & os.O_TRUNC:
            text = self._before(f"the truncation of {inode}")
        fd: int = real(path, flags, mode, **options)
        status = os.fstat(fd)
        if entry is not None and is_new:
            self._record(Naming(inode := self.disk.add(status, entry[1]), text, target=entry))
        elif is_new or flags & _TMPFILE == _TMPFILE:  # it may have the number of a deleted file
            self.disk.inodes.pop((status.st_dev, status.st_ino), None)
        elif inode is not None and flags & os.O_TRUNC:
            self._record(Write(inode, text))
        if inode is None and host is not None and host.is_called:  # It only has to be closed.
            inode = Inode(status.st_mode, os.path.basename(os.fsdecode(path)))
        if inode is not None and host is not None:
            self._dead.pop(fd, None)
            self._open[fd] = _Descriptor(host, status, inode, self.line())
            if inode.parent is not None and not stat.S_ISDIR(inode.mode):
                self.opened.add((inode.parent.number, inode.name))
        return fd

    def stream(self, real: Any, file: Any, mode: str = "r", *args: Any, **options: Any) -> Any:
        """`open`, with Python's own buffers on top of a `_FollowedFile`."""
        names = "buffering", "encoding", "errors", "newline", "closefd", "opener"
        given = dict(zip(names, args, strict=False)) | options
        closefd = given.pop("closefd", True)
        opener = given.pop("opener", None)
        opener = partial(self._opened_by, opener)
        if not isinstance(mode, str) or set(mode).isdisjoint("wax+"):
            return real(file, mode, closefd=closefd, opener=opener, **given)
        real(os.devnull, mode.replace("x", "w"), **given).close()  # it refuses wrong arguments
        file = file if isinstance(file, int) else os.fspath(file)
        made: Any = _FollowedFile(file, mode.replace("t", ""), closefd, opener)
        if size := given.pop("buffering", -1):
            kind = io.BufferedRandom if "+" in mode else io.BufferedWriter
            usual = max(made._blksize, io.DEFAULT_BUFFER_SIZE if _LARGE_BUFFERS else 1)
            made = kind(made, size if size > 1 else usual)
        if "b" not in mode:
            given["encoding"] = given.get("encoding") or io.text_encoding(None)
            made = io.TextIOWrapper(made, **given, line_buffering=size == 1 or made.isatty())
            made.mode = mode
        if (known := self._open.get(made.fileno())) is not None:
            self._open[made.fileno()] = known._replace(stream=weakref.ref(made))
        return made

    def _opened_by(self, opener: Any, path: Any, flags: int) -> Any:
        with scheduled_by(self._scheduler):
            return os.open(path, flags, 0o666) if opener is None else opener(path, flags)

    def close(self, real: Any, fd: int) -> None:
        """`os.close`."""
        self._open.pop(fd, None)
        self._dead.pop(fd, None)
        real(fd)

    def write(self, real: Any, fd: int, data: Any, *offset: int) -> Any:
        """`os.write` and `os.pwrite`."""
        if (inode := self._inode(fd)) is None:
            if fd in self._dead and (host := self.host()) is not None and host.dead:
                raise HostDied
            return real(fd, data, *offset)
        data = bytes(memoryview(data))
        text = self._before(f"the write of {counted(len(data), 'byte')} to {inode}")
        if size := real(fd, data, *offset):
            start = offset[0] if offset else os.lseek(fd, 0, os.SEEK_CUR) - size
            self._written(fd, Write(inode, text, offset=start, data=data[:size]))
        return size

    def _written(self, fd: int, write: Write) -> None:
        self._record(write)
        if fcntl.fcntl(fd, fcntl.F_GETFL) & (os.O_SYNC | os.O_DSYNC):
            if isinstance(write.host, TaskGroup):
                point = Point(PointKind.SYNC, FILES, f"within {write.text}")
                self._loop.hosts.announce(write.host, point)
            self.disk.sync_write(write)

    def copy(self, real: Any, *args: Any, at: int = 0, **options: Any) -> Any:
        """Any other way to write to the descriptor among the arguments, such as `os.sendfile`."""
        if (inode := self._inode(args[at]) if args[at:] else None) is None:
            return real(*args, **options)
        text = self._before(f"the write to {inode}")
        old = self.disk.content(inode).read()
        result = real(*args, **options)
        if (path := self.disk.paths().get(inode)) is not None:
            with open(path, "rb") as file:
                new = file.read()
            start = next((n for n, byte in enumerate(new[: len(old)]) if byte != old[n]), len(old))
            if data := new[start:]:
                self._written(args[at], Write(inode, text, offset=start, data=data))
        return result

    def truncate(self, real: Any, path: Any, length: int) -> None:
        """`os.truncate` and `os.ftruncate`."""
        inode = self._inode(path)
        if not isinstance(path, int):
            self.guard(os.fsdecode(path), None)
        text = self._before(f"the truncation of {inode}") if inode else ""
        real(path, length)
        if inode is not None:
            self._record(Write(inode, text, offset=length))

    def sync(self, real: Any, fd: Any) -> None:
        """`os.fsync` and `os.fdatasync`. The real disk need not hurry."""
        number = fd.fileno() if hasattr(fd, "fileno") else fd
        if (inode := self._inode(number) if isinstance(number, int) else None) is not None:
            name = inode if inode.parent and inode.parent.parent else _TOP
            self._loop.threads.on_work()
            self._before(f"the sync of {name}", PointKind.SYNC)
            self.disk.sync(inode)
        elif (host := self.host()) is not None and host.dead:
            raise HostDied
        else:
            real(fd)

    def synced_folder(self, path: str) -> None:
        """Note that native code has synced a folder. No crash can come within that code."""
        host = current_group()
        if not (host and host.dead) and (inode := self._inode(path)) is not None:
            self.disk.sync(inode)

    def sync_all(self, _: Any) -> None:
        """`os.sync`."""
        self._before("the sync of all files", PointKind.SYNC)
        self.disk.sync(None)

    def control(self, real: Any, fd: Any, command: int, *args: Any) -> Any:
        """`fcntl.fcntl`, by which macOS syncs."""
        if command == getattr(fcntl, "F_FULLFSYNC", None):
            self.sync(lambda fd: real(fd, command), fd)
            return 0
        return real(fd, command, *args)

    # -- names -------------------------------------------------------------------------------------

    def mkdir(self, real: Any, path: Any, *args: Any, **options: Any) -> None:
        """`os.mkdir`."""
        folder = options.get("dir_fd")
        is_new = not os.access(path, os.F_OK, dir_fd=folder)
        entry = self._entry(path, folder, is_folder=True) if is_new else None
        self._create(entry, None, partial(real, path, *args, **options))

    def link(self, real: Any, src: Any, dst: Any, *args: Any, **options: Any) -> None:
        """`os.link` and `os.symlink`."""
        inode = self._inode(src, options.get("src_dir_fd")) if real.__name__ == "link" else None
        entry = self._entry(dst, options.get("dst_dir_fd", options.get("dir_fd")))
        self._create(entry, inode, partial(real, src, dst, *args, **options))

    def _create(self, entry: Entry | None, inode: Inode | None, work: Callable[[], None]) -> None:
        is_moment = entry is not None and not entry[0].path
        text = self._before(f"the creation of {path_of(entry)}") if entry and is_moment else ""
        work()
        if entry is not None and (folder := self.disk.paths().get(entry[0])):
            inode = inode or self.disk.load(os.path.join(folder, entry[1]), entry[0])
            self._record(Naming(inode, text, target=entry))

    def remove(self, real: Any, path: Any, **options: Any) -> None:
        """`os.unlink`, `os.remove` and `os.rmdir`."""
        inode = self._named(entry := self._entry(path, options.get("dir_fd")))
        text = self._before(f"the removal of {path_of(entry)}") if entry and inode else ""
        real(path, **options)
        if inode is not None:
            self._record(Naming(inode, text, source=entry))

    def rename(self, real: Any, src: Any, dst: Any, **options: Any) -> None:
        """`os.rename` and `os.replace`. One across the border of the run's folders lasts."""
        source = self._entry(src, options.get("src_dir_fd"))
        target = self._entry(dst, options.get("dst_dir_fd"))
        inode = self._named(source)
        replaced = self._named(target)
        names = (path_of(x) if x else os.fsdecode(y) for x, y in ((source, src), (target, dst)))
        text = self._before(f"the rename of {' to '.join(names)}") if source or target else ""
        real(src, dst, **options)
        if inode is not None and target is not None:
            if inode is not replaced:
                self._record(Naming(inode, text, source=source, target=target, replaced=replaced))
        elif inode is not None:
            self.disk.record(Naming(inode, source=source))
        elif target is not None and (folder := self.disk.paths().get(target[0])):
            inode = self.disk.load(os.path.join(folder, target[1]), target[0])
            self.disk.record(Naming(inode, target=target))

    # -- a crash -----------------------------------------------------------------------------------

    def release(self, host: TaskGroup) -> str:
        """Take its files and their locks from a dead host. Describe what it had buffered."""
        mine = self._descriptors(lambda descriptor: descriptor.host is host)
        self._abandoned += [
            descriptor.stream() for descriptor in mine.values() if descriptor.stream
        ]
        buffered = _diverted(mine)  # a number stays taken until its file is closed
        for fd in mine:
            self._dead[fd] = self._open.pop(fd)._replace(status=os.fstat(fd))
        return buffered

    def empty_buffers(self, is_wanted: Callable[[Inode], bool]) -> str:
        """Drop what Python has buffered for some files, which stay open. Describe it."""
        some = self._descriptors(
            lambda descriptor: bool(descriptor.stream) and is_wanted(descriptor.inode)
        )
        copies = {fd: os.dup(fd) for fd in some}
        buffered = _diverted(some)
        for fd, copy in copies.items():
            os.dup2(copy, fd, inheritable=False)
            os.close(copy)
        return buffered

    def _descriptors(self, is_wanted: Callable[[_Descriptor], bool]) -> dict[int, _Descriptor]:
        return {fd: x for fd, x in self._open.items() if is_wanted(x) and _is_open(fd, x.status)}

    def exposed(self, is_wanted: Callable[[Change], bool]) -> list[Change]:
        """The changes that a crash can lose: some of the unsynced ones, and what builds on them."""
        with unscheduled():
            self.disk.verify_all()
        return self.disk.with_dependents(is_wanted)

    def lose_power(self, host: TaskGroup, way: int) -> int:
        """See `Resource`."""
        return self.lose(lambda change: change.host is host, way)

    def lose(self, is_wanted: Callable[[Change], bool], way: int) -> int:
        """The same for some unsynced changes, whoever has made them."""
        exposed = self.exposed(is_wanted)
        ways = ways_to_lose(exposed, zeros=self.tries_zeros)
        chooser = self._scheduler.chooser
        if 0 < way <= len(ways):
            chooser = DelayChooser(Schedule(tuple(ways[way - 1])))
        self.forget(exposed, chooser)
        return len(ways)

    def forget(self, changes: list[Change], chooser: DelayChooser) -> None:
        """Lose those of the changes that are chosen. The others last."""
        scheduler = self._scheduler
        sizes = {
            change.key: len(change.data) if isinstance(change, Write) else 0 for change in changes
        }
        chosen = {decision.at: decision for decision in chooser.losses(sizes)} if sizes else {}
        kept = {
            key: decision.kept
            for key, decision in chosen.items()
            if decision.kept < max(sizes[key], 1)
        }
        zeroed = {key for key in kept if chosen[key].kind == ZEROS}
        with unscheduled():
            losses = self.disk.lose(changes, kept, zeroed)
        for key, loss in losses.items():
            scheduler.digest = hash((scheduler.digest, key, kept[key], loss.zeros))
            scheduler.take(replace(chosen[key], kind=ZEROS if loss.zeros else FORGET), loss.text)

    def end(self) -> None:
        """Close the descriptors that dead hosts have left."""
        self.is_on = False
        for stream in filter(None, self._abandoned):
            with suppress(OSError, RuntimeError, ValueError):
                stream.close()
        for fd, descriptor in self._dead.items():
            if descriptor.stream is None and _is_open(fd, descriptor.status):
                os.close(fd)


class _FollowedFile(io.FileIO):
    """A raw file that works through `os`. `written` counts the bytes that it was given."""

    written = 0

    def write(self, data: Any, /) -> int:
        self.written += len(data)
        return os.write(self.fileno(), data)

    def truncate(self, size: int | None = None, /) -> int:
        os.ftruncate(self.fileno(), size := self.tell() if size is None else size)
        return size


def file_functions() -> dict[Any, Callable[..., Any]]:
    """The functions to intercept, each with one that takes the scheduler and then the arguments."""
    tempfile.gettempdir()  # its first call writes a file, and holds a lock meanwhile
    methods: dict[str, Callable[..., Any]] = {
        "open": FileWatcher.open,
        "close": FileWatcher.close,
        "write pwrite": FileWatcher.write,
        "writev pwritev sendfile posix_fallocate": FileWatcher.copy,
        "copy_file_range splice": partial(FileWatcher.copy, at=1),
        "truncate ftruncate": FileWatcher.truncate,
        "fsync fdatasync": FileWatcher.sync,
        "sync": FileWatcher.sync_all,
        "mkdir": FileWatcher.mkdir,
        "link symlink": FileWatcher.link,
        "unlink remove rmdir": FileWatcher.remove,
        "rename replace": FileWatcher.rename,
    }
    found = {
        getattr(os, x, None): method for names, method in methods.items() for x in names.split()
    }
    found |= {open: FileWatcher.stream, fcntl.fcntl: FileWatcher.control}
    return {
        real: partial(_routed, real, replacement) for real, replacement in found.items() if real
    }


_NAMING = {
    FileWatcher.open,
    FileWatcher.stream,
    FileWatcher.mkdir,
    FileWatcher.link,
    FileWatcher.rename,
}


def _routed(real: Any, method: Any, scheduler: Scheduler, /, *args: Any, **options: Any) -> Any:
    if scheduler.files.is_on:
        with unscheduled():
            result = method(scheduler.files, real, *args, **options)
    else:
        result = real(*args, **options)
    if method is FileWatcher.stream and scheduler.files.streams is not None:
        scheduler.files.streams.add(result)
    if method in _NAMING:
        paths = (path for path in args[:2] if isinstance(path, str | bytes | PurePath))
        scheduler.files.names.update(os.path.basename(os.fsdecode(path)) for path in paths)
    return result


def ways_to_lose(changes: Sequence[Change], *, zeros: bool) -> list[list[ScheduleDecision]]:
    """The losses that are tried when a crash meets some unsynced changes."""
    return [*_ways(changes), *(_ways_with_zeros(changes) if zeros else ())]


def _ways(changes: Sequence[Change]) -> Iterator[list[ScheduleDecision]]:
    """Each late change lost or torn by itself, and then all lost."""
    for change in changes[::-1][:_LATEST]:
        yield [ScheduleDecision(change.key, FORGET)]
        if isinstance(change, Write) and change.data[1:]:
            yield [ScheduleDecision(change.key, FORGET, kept=len(change.data) // 2)]
    if changes[1:]:
        yield [ScheduleDecision(change.key, FORGET) for change in changes]


def _ways_with_zeros(changes: Sequence[Change]) -> Iterator[list[ScheduleDecision]]:
    """The same ways for the writes alone, each with zeros in place of what is lost."""
    writes = [change for change in changes if isinstance(change, Write) and change.data]
    for way in _ways(writes):
        yield [replace(decision, kind=ZEROS) for decision in way]


def _is_open(fd: int, status: os.stat_result) -> bool:
    """True if a descriptor still is that of a file: C may have closed it, and used it anew."""
    try:
        return os.path.samestat(os.fstat(fd), status)
    except OSError:
        return False


def _flushed(stream: Any) -> int:
    """Empty Python's buffers of a file, and return the number of bytes."""
    with suppress(AttributeError, RuntimeError, ValueError):  # it is closed, or in mid-flush
        raw = getattr(stream, "buffer", stream).raw
        before = raw.written
        stream.flush()
        return int(raw.written - before)
    return 0


def _diverted(descriptors: dict[int, _Descriptor]) -> str:
    """Let descriptors lead nowhere, and Python's buffers with them. Describe what those held."""
    lost = []
    for fd, descriptor in descriptors.items():
        with unscheduled(), open(os.devnull, "r+b", buffering=0) as null:
            os.dup2(null.fileno(), fd, inheritable=False)
            if size := descriptor.stream and _flushed(descriptor.stream()):
                lost.append(
                    f"{counted(size, 'byte')} for {descriptor.inode} (opened at {descriptor.line})"
                )
    return f", with {' and '.join(lost)} still in Python's buffer" if lost else ""

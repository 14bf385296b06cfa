"""Serves the file calls of one process, numbers them as points, and cuts the power."""

from __future__ import annotations

import errno
import os
import stat
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path

from quorate.support.limits import Deadline
from quorate.support.omissions import Omission, Variant

from ...event_loop.disk import Change, Inode
from ...event_loop.resources import PointKind
from .calls import Effect, Listener, PausedCall
from .files import FollowedFiles, RealFile
from .queues import may_change_files

_SYNCS = Effect.SYNC, Effect.SYNC_ALL
_LANDING = 0.2  # seconds within which a write that has been let go shows in its file
_REMEDY = "write with plain calls below the folder that Quorate gives, or below `TMPDIR`"


@dataclass(eq=False)
class FilePoint:
    """A call at which a step can be held or can crash. A change gives it its `text` afterwards.

    A sync makes only those changes last that were `unsynced` when it was called.
    """

    call: PausedCall
    file: RealFile | None
    is_synced_write: bool = False
    unsynced: list[Change] = field(default_factory=list)
    text: str = ""
    inode: Inode | None = None

    @property
    def kind(self) -> PointKind:
        """SYNC for a call that waits for the disk, and else WRITE."""
        is_sync = self.is_synced_write or self.call.effect in _SYNCS
        return PointKind.SYNC if is_sync else PointKind.WRITE


class Watcher:
    """The files of a program as a resource. Outside a run, its calls are only counted.

    A crash does not stop the program. From the `cut` on, its changes are no longer recorded, and
    `files.lose` later puts the real files back to what the disk had then.
    """

    def __init__(self, listener: Listener, root: str) -> None:
        self.listener = listener
        self.points: list[FilePoint] = []
        """The calls since `watch`."""
        self.effects = Counter[Effect]()
        """The calls on stored files, while no files are followed."""
        self.held: FilePoint | None = None
        self.is_cut = False
        self.fails: Callable[[], bool] = bool
        """Is asked at each point if the call fails."""
        self._root = root
        self._files: FollowedFiles | None = None
        self._stop_at = 0
        self._holds = False
        self._pending: dict[int, FilePoint] = {}  # the last call of each thread
        self._outside: dict[str, bool] = {}  # each true if it was synced
        self._has_written = False
        self._has_queue = False

    @property
    def files(self) -> FollowedFiles:
        """The files of the run that is under way."""
        assert self._files is not None
        return self._files

    def begin(self, folder: str) -> None:
        """Begin a run, which has an empty folder below the root."""
        self._files = FollowedFiles(self._root, folder)
        self._outside = {}
        self._has_written = False
        self.is_cut = False
        self.watch()

    def end(self) -> None:
        """End the run, if there is one."""
        self.release()
        self._pending.clear()
        if self._files is not None:
            self._files.close()
        self._files = None

    def close(self) -> None:
        """Stop listening, once the process has ended."""
        self.held = None
        self.end()
        os.close(self.listener.descriptor)

    def doubts(self) -> list[Omission]:
        """Name what a crash could not imitate in this run."""
        texts = dict.fromkeys(self._files.unfollowed if self._files else (), True)
        if self._has_queue:
            texts["the program may change files through io_uring or Linux's AIO"] = True
        for path, is_synced in self._outside.items():  # An unsynced one may be a log for people.
            texts[f"it writes {path} outside its folder"] = is_synced or not self._has_written
        return [
            replace(
                Variant.UNFOLLOWED_WRITE.of(text),
                is_doubt=is_doubt,
                own_remedy=_REMEDY,
            )
            for text, is_doubt in texts.items()
        ]

    # -- calls -------------------------------------------------------------------------------------

    def watch(self, stop_at: int = 0, *, holds: bool = True) -> None:
        """Count the points anew. At the one with a number, hold the call or cut the power."""
        self.look()
        self.points = []
        self._stop_at = stop_at
        self._holds = holds

    def serve(self) -> None:
        """Take the call that waits."""
        if (call := self.listener.receive()) is None:
            return
        if call.effect is Effect.QUEUE:
            self._note_queue(call)
        if self._files is None:
            if not call.link or _status(call) is not None:
                self.effects[call.effect] += 1
            self.listener.resume(call, skips=self._is_sync_of_run(call))
            return
        if self.is_cut or (point := self._point(call)) is None:
            self.listener.resume(call, skips=self.is_cut and self._is_sync_of_run(call))
            return
        self.points.append(point)
        if self.fails():
            error = errno.EIO if point.kind is PointKind.SYNC else errno.ENOSPC
            self.listener.resume(call, skips=True, error=error)
            return
        if len(self.points) != self._stop_at:
            self._perform(point)
            return
        self.held = point
        if not self._holds:
            self.cut()

    def release(self) -> None:
        """Let the call that is held happen."""
        if self.held is not None:
            self._perform(self.held)
        self.held = None

    def has_running_thread(self) -> bool:
        """True if the process whose call is held is at work, or waits for a core."""
        process = _process_of(self.held.call.thread) if self.held else 0
        for status in Path(f"/proc/{process}/task").glob("*/stat"):
            with suppress(OSError):  # It has ended.
                if status.read_bytes().rpartition(b") ")[2].startswith(b"R"):
                    return True
        return False

    @contextmanager
    def released(self) -> Iterator[None]:
        """Release the call, and hold no other. In the block, all threads share one core.

        A thread that a lock wakes then often runs before the one that has given the lock up.
        """
        self.watch()
        process = _process_of(self.held.call.thread) if self.held else 0
        cores = os.sched_getaffinity(0)
        _move_threads(process, {min(cores)})
        self.release()
        try:
            yield
        finally:
            _move_threads(process, cores)

    def _perform(self, point: FilePoint) -> None:
        is_sync = point.call.effect in _SYNCS
        if is_sync and not self.is_cut:
            self.files.disk.sync(point.inode, among=point.unsynced)
        elif not self.is_cut:
            self._pending[point.call.thread] = point
        self.listener.resume(point.call, skips=is_sync)  # The real disk need not hurry.

    def _point(self, call: PausedCall) -> FilePoint | None:
        """The point of a call; None if it has nothing to do with the run's files."""
        is_of_file = bool(call.link) and call.effect is not Effect.SYNC_ALL
        status = _status(call) if is_of_file else None
        if call.effect is Effect.QUEUE or (is_of_file and status is None):
            return None
        is_elsewhere = status is not None and self.files.find(status) is None
        if call.effect in _SYNCS and not (is_elsewhere or self._is_sync_of_run(call)):
            return None
        self.look()
        self._pending.pop(call.thread, None)
        file = None if status is None else self.files.find(status)
        if status is not None and file is None:
            self._note_outside(call, status)
            return None
        if file is not None and call.effect is Effect.MAP:
            self.files.note_mapping(file)
            return None
        point = FilePoint(call, file, call.syncs(), inode=file.inode if file else None)
        if call.effect in _SYNCS:
            point.unsynced = list(self.files.disk.unsynced)
            point.text = f"before the sync of {self.files.words_for(point.inode)}"
        return point

    def _is_sync_of_run(self, call: PausedCall) -> bool:
        """True for a sync that Linux would take, and that concerns the run's file system."""
        if call.effect not in _SYNCS or call.is_refused():
            return False
        with suppress(OSError):
            if call.effect is Effect.SYNC and _status(call) is None:  # as for a pipe
                return False
            return not call.link or self._is_on_device(os.stat(call.link))
        return False

    def _is_on_device(self, status: os.stat_result) -> bool:
        """Under an overlay, a file and its folder may name different devices."""
        is_known = self._files is not None and self._files.find(status) is not None
        return is_known or status.st_dev == os.stat(self._root).st_dev

    def _note_queue(self, call: PausedCall) -> None:
        """From the first call that may be on a file, no sync is known, and so nothing is lost."""
        if not self._has_queue and may_change_files(call):
            self._has_queue = True
            if self._files is not None and not self.is_cut:
                self.look()
                self._files.disk.sync(None)

    def _note_outside(self, call: PausedCall, status: os.stat_result) -> None:
        if stat.S_ISREG(status.st_mode):
            name = os.path.basename(os.path.realpath(call.link))
            is_synced = call.effect in _SYNCS or call.syncs()
            self._outside[name] = self._outside.get(name, False) or is_synced

    def look(self) -> None:
        """Record what the calls that were let go have done so far, beginning with the latest."""
        for point in reversed(self._pending.values()):
            files = self.files
            files.loses_nothing = self._has_queue
            files.on_change = partial(self._describe, point)
            if point.call.effect is Effect.ATTRIBUTE:
                files.read_attributes()
            elif point.file is None:
                files.read_names()
            elif files.has(point.file):
                write = files.read_content(point.file, is_resize=point.call.effect is Effect.RESIZE)
                if point.is_synced_write and write is not None and write in files.disk.unsynced:
                    files.disk.sync_write(write)

    def _describe(self, point: FilePoint, change: Change) -> None:
        self._has_written = True
        if not point.text:
            point.text = f"{'within' if point.is_synced_write else 'before'} {change.text}"
            point.inode = change.inode

    # -- a crash -----------------------------------------------------------------------------------

    def cut(self) -> None:
        """Cut the power before the call that is held, or within it if it writes and syncs."""
        if self.is_cut:
            return
        self.look()
        if (point := self.held) is not None and point.is_synced_write:
            point.is_synced_write = False
            self.release()
            landing = Deadline(_LANDING)
            while not (point.text or landing.is_over):
                os.sched_yield()
                self.look()
        self.files.read_unseen({point.file for point in self._pending.values()})
        self.files.read_statuses()
        self._pending.clear()
        self._stop_at = 0
        self.is_cut = True
        self.release()

    def restore_power(self) -> None:
        """Follow the files again. All that they have now is on the disk."""
        self.files.read_all()
        self.is_cut = False


def _process_of(thread: int) -> int:
    with suppress(OSError), open(f"/proc/{thread}/status", "rb") as status:
        return int(status.read().partition(b"Tgid:")[2].split()[0])
    return 0


def _move_threads(process: int, cores: set[int]) -> None:
    """Let all threads of a process run on some cores."""
    with suppress(OSError):
        for other in os.listdir(f"/proc/{process}/task"):
            with suppress(OSError):  # It has ended.
                os.sched_setaffinity(int(other), cores)


def _status(call: PausedCall) -> os.stat_result | None:
    """The status of a call's file or folder, if that has a name."""
    try:
        status = os.stat(call.link)
    except OSError:
        return None
    is_stored = stat.S_ISREG(status.st_mode) or stat.S_ISDIR(status.st_mode)
    return status if is_stored and status.st_nlink else None

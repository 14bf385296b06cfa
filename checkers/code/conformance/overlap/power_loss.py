"""The files of a node that crashes: which they are, and the ways to lose what they have not synced.

Only the adapter knows whose a file is. Those that a node opens as it recovers are taken to be its,
and those that a step changes while no other code runs.
"""

from __future__ import annotations

import asyncio
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from types import FrameType
from typing import NamedTuple, Self

from .....harness.event_loop.disk import Change, Place, Write
from .....harness.event_loop.frames import program_frames
from .....harness.event_loop.schedule import FORGET, Schedule, ScheduleDecision
from .....harness.event_loop.scheduler import DelayChooser, HostDied, TaskGroup
from .....harness.event_loop.sessions import SessionDriver
from .....harness.event_loop.sqlite_commits import CommitWatcher
from .....harness.user_errors import is_adapters_frame
from .....traces.partial_states import Named

_FIRST = 10_001
"""The number of the moment before a step's first operation on a file. Awaits have lower ones."""
_FIRST_COMMIT = 20_001
"""The number of the moment before its first commit to SQLite."""
_MOST = 40  # moments of either kind in a step
_DEFIANT = 1000  # attempts to write after which dead code is let go on
_LATEST = 8  # changes that are also lost one by one


class OwnedFiles(NamedTuple):
    """The names of a node's files, and of those that its step changes but another may own.

    It `has_transactions` if the step commits what it writes to SQLite. If it `leaves_open` one with
    writes, the database may be a fake store, so each write lasts. If it `has_peers`, a transaction
    may be theirs.
    """

    certain: frozenset[Place] = frozenset()
    doubtful: frozenset[Place] = frozenset()
    has_transactions: bool = False
    leaves_open: bool = False
    has_peers: bool = False


class NodeFiles:
    """Follows the files that a session's code writes. Those of the adapter itself always last.

    If the machine `keeps_power`, a crash loses only what is in Python's buffers.
    """

    def __init__(self, driver: SessionDriver, keeps_power: bool) -> None:
        self.keeps_power = keeps_power
        self._loop, self._files, self._code = driver.loop, driver.loop.files, TaskGroup("file")
        self._files.is_on, self._files.host, self._files.reach = True, self._host, self._reach
        self.operations = self._fatal = self.ways = 0
        """The operations on files of the step, and the ways to lose something in the crash."""
        self.struck_at = ""
        self.unwinding_changed: set[str] = set()
        """The variables that `except` and `finally` blocks have changed after the crash."""
        self.has_survived = False
        """True if the code has caught the crash again and again."""
        self.has_kept_transaction = False
        """True if a transaction is still open that the crash may have ended."""
        self._attempts = 0
        self._spared: list[Change] = []
        self._commits: CommitWatcher | None = None
        self._tell: Callable[[int], None] = lambda _: None
        self._strike: Callable[[], None] = lambda: None
        self._look: Callable[[], Named] = dict

    def _host(self) -> TaskGroup | None:
        frames = [*program_frames(sys._getframe())]
        if _is_projecting(frames) or (frames and is_adapters_frame(frames[0])):
            return None
        self._count_attempt()
        return self._code

    def _count_attempt(self) -> None:
        self._attempts += self._code.dead
        if self._attempts == _DEFIANT:
            self._code.dead, self.has_survived = False, True

    def _reach(self, moment: str) -> None:
        self.operations += 1
        if self.keeps_power and self.operations <= _MOST:
            self._tell(_FIRST + self.operations - 1)
        if self.operations == self._fatal:
            self._die(moment)

    def _die(self, moment: str) -> None:
        unwound = partial(self._unwound, self._look())
        self._code.dead, self.struck_at = True, moment
        self._loop._ready.appendleft(asyncio.Handle(unwound, (), self._loop))
        raise HostDied

    def _unwound(self, last: Named) -> None:
        self._code.dead, self._files.commits = False, None
        now = self._look().items()
        self.unwinding_changed = {name for name, one in now if last.get(name, one) != one}
        self._strike()

    def die_at(self, moment: int, strike: Callable[[], None], look: Callable[[], Named]) -> None:
        """Unwind the next step at a moment, if that is one before an operation. Then `strike`.

        `look` returns the state.
        """
        self._fatal, self._strike, self._look = moment - _FIRST + 1, strike, look

        def reach(number: int) -> None:
            if number == moment >= _FIRST_COMMIT and self._commits is not None:
                self._commits.roll_back()
                self._die(f"before a commit to SQLite ({self._files.line()})")

        self.watch(reach)
        self._commits = self._files.commits

    def watch(self, tell: Callable[[int], None] | None) -> None:
        """Tell of the moment before each commit from now on, or with None of no more.

        If the machine keeps its power, each operation on a file is like a commit.
        """
        numbers = iter(range(_FIRST_COMMIT, _FIRST_COMMIT + _MOST))

        def reach(commits: bool) -> None:
            if (commits or self._code.dead) and not _is_projecting(program_frames(sys._getframe())):
                self._count_attempt()
                if self._code.dead:
                    raise HostDied
                if commits and (number := next(numbers, 0)):
                    self._tell(number)

        self.operations, self._tell = 0, tell or (lambda _: None)
        self._files.commits = CommitWatcher(reach) if tell else None

    def settle(self) -> None:
        """Let all changes last, as after a crash that has lost nothing."""
        self._files.disk.settle(lambda _: True)

    def lose(self, owned: OwnedFiles, way: int) -> str:
        """Empty Python's buffers of some files, and lose changes in one of `ways`, or with 0 as
        the schedule says. Describe what was buffered.
        """
        files, scheduler, self._fatal = self._files, self._loop.scheduler, 0
        places, doubtful = owned.certain, owned.doubtful
        self.watch(None)
        if owned.has_transactions and self._commits is not None:
            if not owned.has_peers:
                self._commits.roll_back()
            self.has_kept_transaction = bool(self._commits.unfinished())
        self._spared = [x for x in files.disk.unsynced if not x.inode.places.isdisjoint(doubtful)]
        buffered = files.empty_buffers(lambda inode: not inode.places.isdisjoint(places))
        if self.keeps_power:
            return buffered
        exposed = files.exposed(lambda one: not one.inode.places.isdisjoint(places))
        self.ways = len(ways := [*_ways(exposed)])
        chosen = DelayChooser(Schedule((*ways[way - 1],))) if 0 < way <= len(ways) else None
        files.forget(exposed, chosen or scheduler.chooser)
        return buffered

    def omissions(self) -> list[str]:
        """Describe the writes that a crash could not lose."""
        why = "is not synced, but may be another's, since the restart opens no file in its folder"
        found = [*self._files.omissions(), *(f"{one.text} {why}" for one in self._spared[:1])]
        return [] if self.keeps_power else found


class FileUse:
    """A context that notes the names of the files which the code opens and changes in it.

    `at_write` is told of the moments before commits: see `NodeFiles.watch`.
    """

    def __init__(
        self, driver: SessionDriver, at_write: Callable[[int], None] | None = None
    ) -> None:
        self._driver, self._at_write, self._operations = driver, at_write, 0
        self._opened = self._changed = frozenset[Place]()
        self._has_ended = self.leaves_open = False

    def __enter__(self) -> Self:
        if (nodes := self._driver.files) is not None:
            files = self._driver.loop.files
            files.opened, files.changed = set(), set()
            nodes.watch(self._at_write)
        return self

    def __exit__(self, *_: object) -> None:
        if (nodes := self._driver.files) is not None:
            files = self._driver.loop.files
            if files.commits is not None:
                self.leaves_open = files.commits.has_uncommitted_writes()
                self._has_ended = files.commits.has_written and not self.leaves_open
            self._operations = 0 if nodes.keeps_power else nodes.operations
            nodes.watch(None)
            self._opened = frozenset(files.opened)
            self._changed = frozenset(place for one in files.changed for place in one.places)

    def of_node(
        self, recovery: Self, *, has_peers: bool = False, has_survivors: bool = True
    ) -> tuple[range, OwnedFiles]:
        """The moments before this step's operations, and the node's files.

        Its changes are all the node's if no object has run that survives the crash. They also are
        if they are where the recovery reads, and none of those objects is a peer.
        """
        folders = {folder for folder, _ in recovery._opened}
        is_near = bool(folders) and all(folder in folders for folder, _ in self._changed)
        transactions = self._has_ended, self.leaves_open, has_peers
        if not has_peers and (is_near or not has_survivors):
            moments = range(_FIRST, _FIRST + min(self._operations, _MOST))
            return moments, OwnedFiles(recovery._opened | self._changed, frozenset(), *transactions)
        elsewhere = frozenset() if has_peers and folders else self._changed - recovery._opened
        return range(0), OwnedFiles(recovery._opened, elsewhere, *transactions)


def _is_projecting(frames: Iterable[FrameType]) -> bool:
    """True within `project`, which reads all nodes."""
    return any(frame.f_code.co_name == "project" for frame in frames)


def _ways(changes: Sequence[Change]) -> Iterator[list[ScheduleDecision]]:
    """Each late change lost or torn by itself, and then all lost."""
    for one in changes[::-1][:_LATEST]:
        yield [ScheduleDecision(one.key, FORGET)]
        if isinstance(one, Write) and one.data[1:]:
            yield [ScheduleDecision(one.key, FORGET, kept=len(one.data) // 2)]
    if changes[1:]:
        yield [ScheduleDecision(one.key, FORGET) for one in changes]

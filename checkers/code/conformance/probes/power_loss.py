"""The files and transactions of an inferred node: which they are, and what a crash does to them.

Only the adapter knows whose a file is. Those that a node opens as it recovers are taken to be its,
and those that a step changes while no other code runs.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple, Self

from quorate.harness.adapter import NondeterministicStep
from quorate.harness.event_loop.disk import Place
from quorate.harness.event_loop.files import FILES
from quorate.harness.event_loop.resources import Moment, Point
from quorate.harness.event_loop.scheduler import TaskGroup
from quorate.harness.event_loop.sessions import SessionDriver
from quorate.harness.lockstep.crash_points import MOST, CrashPoints
from quorate.support.omissions import Omission, Variant

from ..runner.scheduled import LoneStep

_UNOPENED = "since the restart opens no file in its folder"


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


class InferredHost:
    """A `Victim` that owns the tasks of a step, and some files. Those stay open."""

    def __init__(self, driver: SessionDriver, owned: OwnedFiles) -> None:
        self._loop = driver.loop
        self._points: CrashPoints = driver.points
        self._owned = owned
        self._replies = self._loop.network.replies
        self.ways = 0
        self.has_unheard_reply = False
        self.doubts: list[Omission] = []

    def crash(self, lone: LoneStep) -> None:
        """See `Victim`."""
        self.has_unheard_reply = self._loop.network.replies > self._replies
        lone.moments.kill()

    async def settle(self, lone: LoneStep, seconds: float) -> None:
        """Wait for nothing: all that worked for the step has died with the node."""

    def lose(self, way: int) -> str:
        """See `Victim`."""
        files = self._loop.files
        owned = self._owned
        code = self._points.undeclared
        if owned.has_transactions and not owned.has_peers:
            self._loop.databases.abort(code)
        buffered = files.empty_buffers(lambda inode: not inode.places.isdisjoint(owned.certain))
        if not self._points.keeps_power:
            spared = [x for x in files.disk.unsynced if x.inode.places & owned.doubtful]
            self.doubts = Variant.UNFOLLOWED_WRITE.each(
                f"{x.text} is not synced, but may be another's, {_UNOPENED}" for x in spared[:1]
            )
            self.ways = files.lose(lambda change: bool(change.inode.places & owned.certain), way)
        if owned.has_transactions and self._loop.databases.is_held_by(code):
            raise NondeterministicStep("an open transaction may be a peer's or a thread's")
        return buffered


class FileUse:
    """A context that notes the names of the files which the code opens and changes in it.

    `at_write` is told of the moments before commits. If the machine keeps its power, each operation
    on a file is like a commit.
    """

    def __init__(
        self, driver: SessionDriver, at_write: Callable[[Moment, Point], None] = lambda *_: None
    ) -> None:
        self._loop = driver.loop
        self._points: CrashPoints | None = driver.points
        self._at_write = at_write
        self._opened = self._changed = frozenset[Place]()
        self._has_ended = self.leaves_open = False
        self.operations = 0
        """The operations on files before which the power can fail."""

    def __enter__(self) -> Self:
        if self._points is not None:
            self._points.begin(self._reach)
        return self

    def _reach(self, moment: Moment, _: TaskGroup, point: Point) -> None:
        if moment.resource != FILES or (self._points and self._points.keeps_power):
            self._at_write(moment, point)

    def __exit__(self, *_: object) -> None:
        if (points := self._points) is None:
            return
        points.end()
        if (commits := self._loop.databases.watchers.get(points.undeclared)) is not None:
            self.leaves_open = commits.has_uncommitted_writes()
            self._has_ended = commits.has_written and not self.leaves_open
        self.operations = 0 if points.keeps_power else min(points.counts[FILES], MOST)
        files = self._loop.files
        self._opened = frozenset(files.opened)
        self._changed = frozenset(place for inode in files.changed for place in inode.places)

    def of_node(
        self, recovery: Self, *, has_peers: bool = False, has_survivors: bool = True
    ) -> tuple[list[Moment], OwnedFiles]:
        """The moments before this step's operations, and the node's files.

        Its changes are all the node's if no object has run that survives the crash. They also are
        if they are where the recovery reads, and none of those objects is a peer.
        """
        folders = {folder for folder, _ in recovery._opened}
        is_near = bool(folders) and all(folder in folders for folder, _ in self._changed)
        owned = OwnedFiles(
            certain=recovery._opened,
            has_transactions=self._has_ended,
            leaves_open=self.leaves_open,
            has_peers=has_peers,
        )
        if not has_peers and (is_near or not has_survivors):
            moments = [Moment(FILES, number + 1) for number in range(self.operations)]
            return moments, owned._replace(certain=recovery._opened | self._changed)
        elsewhere = frozenset() if has_peers and folders else self._changed - recovery._opened
        return [], owned._replace(doubtful=elsewhere)

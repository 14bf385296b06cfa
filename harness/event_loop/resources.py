"""Resources, such as files and databases, and the points at which a step can be interrupted."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum
from typing import Any

from quorate.support.omissions import Omission

from .. import outside
from .scheduler import TaskGroup


class PointKind(Enum):
    """The things that code may be about to do at a point."""

    AWAIT = "await"
    CALL = "call"  # of another host, or its return
    WRITE = "write"
    SYNC = "sync"
    COMMIT = "commit"
    ROUND_TRIP = "round trip"  # to another process; as a place to crash, a write or a commit
    ANSWER = "answer"  # to a commit, which may be lost


@dataclass(frozen=True)
class RunProfile:
    """The `cost` of a step with a resource, in steps without any, and its kinds of point."""

    cost: int = 1
    points: frozenset[PointKind] = frozenset()

    def note(self) -> None:
        """Record that a run uses the resource. The campaign makes its plan from that."""
        names = sorted(kind.name for kind in self.points)
        outside.note_resource(" ".join([str(self.cost), *names]))

    @classmethod
    def noted(cls) -> RunProfile:
        """The profile of all resources that the recorded runs have used, in any process."""
        notes = [note.split() for note in outside.resources_noted()]
        cost = max((int(words[0]) for words in notes), default=1)
        return cls(cost, frozenset(PointKind[name] for words in notes for name in words[1:]))


COSTLY = RunProfile(cost=4)
"""The profile of threads, of a folder on disk, and of a separate program."""


@dataclass(frozen=True)
class Point:
    """A resource is about to act for a host. `text` is a phrase, as "before the sync of log"."""

    kind: PointKind
    resource: str
    text: str


@dataclass(frozen=True, order=True)
class Moment:
    """A point of a step by its number, which counts the points of its resource from 1.

    Awaits belong to no resource. The number 0 stands for no point at all.
    """

    resource: str = ""
    number: int = 0

    def __bool__(self) -> bool:
        return self.number > 0


class Resource:
    """Something outside a host's memory that its code uses.

    A resource asks `Hosts.owner` whose code runs, and announces its points to `Hosts.announce`.
    Each run has resources of its own. A resource notes its `profile` when it comes into use.
    By default it has nothing to undo, to hold or to lose.
    """

    name: str
    profile: RunProfile
    unnoticed = 0
    """The calls since `follow_step` that no other step can notice. By default there are none."""

    def follow_step(self) -> None:
        """Begin to count the `unnoticed` calls."""

    def classes(self) -> tuple[type, ...]:
        """The native classes whose methods it `hears` of."""
        return ()

    def hears(self, function: Any) -> bool:
        """Hear that the code calls a native function. True if that is one of its own."""
        return False

    def used(self) -> set[int]:
        """The `id` of those of its objects that the followed step may have changed."""
        return set()

    def can_act_unheard(self) -> bool:
        """True if the followed step's next line can use it without a call, as a `for` on rows."""
        return False

    def is_midway(self) -> bool:
        """True if the code has begun changes that only it can see so far, as in a transaction."""
        return False

    def watch(self, *, is_on: bool) -> None:
        """Begin or end a step that a crash may interrupt at any of its points."""

    def abort(self, host: TaskGroup) -> None:
        """Undo what a host has begun, in the thread in which it dies, before that is unwound."""

    def release(self, host: TaskGroup) -> str:
        """Take back what a dead host holds, as its system would. Describe what is lost."""
        self.abort(host)
        return ""

    def is_held_by(self, host: TaskGroup) -> bool:
        """True if `release` could not take everything back. Then the crash is no real one."""
        return False

    def is_lock_error(self, error: Exception) -> bool:
        """True if it has raised an error because of a lock, which a dead host may still hold."""
        return False

    def lose_power(self, host: TaskGroup, way: int) -> int:
        """Lose what a dead host has not synced, and return the number of ways to do so.

        The ways count from 1. With 0, the run's schedule decides.
        """
        return 0

    def doubts(self, *, power_loss: bool) -> list[Omission]:
        """Name what a crash could not imitate."""
        return []

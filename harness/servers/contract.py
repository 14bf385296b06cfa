"""What a wire protocol offers the scheduler. All calls block in real time, on real sockets."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from random import Random
from typing import Protocol

from quorate.support.omissions import Omission

Address = tuple[str, int] | str
"""A host and a port, or the path of a Unix socket."""


class Unschedulable(Exception):
    """The run cannot go on, through no fault of the program. The message begins with "it"."""


class RunClock(Protocol):
    """The virtual time, in seconds. The date is `wall + now - began`."""

    now: float
    began: float
    wall: int
    seed: int
    """That of the schedule, for a choice that must not use up `entropy`."""
    rules: int
    """The schedule's version of `RULES`, which decides what the points are."""
    is_timed: bool
    """True once the run depends on the time."""
    expiries: list[tuple[float, bytes]]
    """The keys that have expired, each after its deadline in the time of `now`."""

    def time(self, *, by_program: bool = True) -> float:
        """Read `now`. That takes a microsecond, so that no two readings are equal."""

    @property
    def entropy(self) -> Random:
        """Chance that a saved schedule repeats."""


@dataclass(eq=False, repr=False)
class Request:
    """One round trip. Its session fills in the outcome."""

    payload: bytes
    is_point: bool = True
    """False if no other connection can notice it, as for a greeting. It is then answered at once.

    Such requests come and go with a driver's caches, and so they must not shift a schedule.
    """
    is_urgent: bool = False
    """True if it only reads the state for a comparison, and so must not be slowed."""
    outcome: str = ""
    """The answer in a few words."""
    has_failed: bool = False
    commits: bool = False
    """True if it has made changes lasting, and visible to others."""
    rolls_back: bool = False
    """True if it has ended a transaction without a commit."""
    is_contended: bool = False
    """True if it may have given up, or left something out, because of another connection."""
    is_in_vain: bool = False
    """True if it is a write whose condition has failed, perhaps because of another connection."""
    omissions: tuple[Omission, ...] = ()
    """All in it that is not controlled. The result names each with the program's line."""
    sequel: Request | None = None
    """The next request, if the server would go on to it even without its client."""
    is_sequel: bool = False

    @property
    def text(self) -> str:
        """The statement with its values, and without passwords."""
        return ""


class ServerSession(Protocol):
    """One connection of the program, relayed to the server. OSError means that it is broken."""

    @property
    def is_waiting(self) -> bool:
        """True if the last request has not been answered."""

    @property
    def blockers(self) -> Sequence[ServerSession]:
        """The sessions whose locks it waits for."""

    @property
    def deadline(self) -> float:
        """The virtual time at which `advance` has something to do, or infinity."""

    @property
    def is_in_transaction(self) -> bool:
        """True if the client believes that it has begun something."""

    @property
    def has_ended(self) -> bool:
        """True if the server or the client has said goodbye."""

    def requests(self, data: bytes) -> Sequence[Request]:
        """Take bytes from the client, and return the requests that are now complete."""

    def begin(self, request: Request) -> None:
        """Pass on a request. The session is not waiting."""

    def advance(self) -> bytes:
        """Let the server do all that it can, and return what it has for the client.

        It is called after each request of any session, so it must be quick if nothing can be due.
        """

    def forget(self) -> None:
        """Free what an idle session holds, as if it had connected anew."""

    def close(self) -> None:
        """End the session. On return the server has rolled back, and has freed its locks."""


class Server(Protocol):
    """One run's use of a server."""

    name: str

    def session(self) -> ServerSession:
        """Begin a connection."""

    def end(self) -> None:
        """Give back the run's databases. All sessions are closed."""

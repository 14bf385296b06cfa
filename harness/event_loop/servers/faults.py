"""Faults of connections to servers: a reset before a request, and a commit whose answer is lost.

Both spare fixtures, and what seems to be set-up or a final check. `lost-answer=FUNCTION` strikes
only transactions with a statement from within a call of that function.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, field
from enum import IntEnum
from itertools import dropwhile, takewhile

from ...user_errors import is_own, is_quorates
from ..schedule import LOST_ANSWER, RESET
from .connections import RoundTrip, ServerConnection, ServerConnections
from .senders import Sender

__tracebackhide__ = True  # for pytest


class Origin(IntEnum):
    """The code that makes a request, from a test's own set-up to the code that it tests."""

    EXCLUDED = 0  # a fixture, or code outside the functions that the fault names
    TEST_FUNCTION = 1
    TEST_FILE = 2  # a helper that the test function calls
    PROGRAM = 3  # another file, task or thread


@dataclass
class ServerUse:
    """The places at which a run's connections could have been struck."""

    chances: Counter[tuple[str, Origin]] = field(default_factory=Counter)
    """Their number, for each kind of fault and each origin."""
    lines: dict[tuple[str, str], Origin] = field(default_factory=dict)
    """The highest origin, for each kind of fault and each line."""
    is_connected: bool = False
    has_committed: bool = False
    is_struck: bool = False

    def tested(self, kind: str) -> Origin:
        """The origin that a fault strikes. Any lower one is taken for set-up and final checks."""
        return max([Origin.TEST_FUNCTION, *(origin for of, origin in self.chances if of == kind)])

    def spared(self, kind: str) -> list[str]:
        """The lines that are taken for set-up and final checks."""
        lines = ((line, origin) for (of, line), origin in self.lines.items() if of == kind)
        return [line for line, origin in lines if origin < self.tested(kind)]


class ServerFaults:
    """Offers the schedule each request and each commit, if it has asked for such faults."""

    def __init__(self, servers: ServerConnections) -> None:
        self._servers = servers
        self._scheduler = servers.scheduler
        asked = [fault.partition("=") for fault in self._scheduler.chooser.schedule.faults]
        self._functions = {function for kind, _, function in asked if kind == LOST_ANSWER}
        self._resets = any(kind == RESET for kind, _, _ in asked)
        self._transactions: dict[ServerConnection, Origin] = {}
        self._senders: dict[ServerConnection, str] = {}
        self.use = ServerUse()
        self.is_in_fixture = False
        servers.loses_answer = self._loses_answer
        if asked:
            servers.on_request.append(self._before_request)

    def _before_request(self, connection: ServerConnection, trip: RoundTrip) -> None:
        self.use.is_connected = True
        if not (connection.session.is_in_transaction and connection in self._transactions):
            self._transactions[connection] = Origin.EXCLUDED
        if self.is_in_fixture or not (trip.request.is_point and connection.is_open):
            return
        running = Sender.running()
        origin = _origin(running)
        self._senders[connection] = sender = running.name
        if self._is_in_named_function(running):
            self._transactions[connection] = Origin.PROGRAM
        elif "" in self._functions:  # A decorator commits at the line of its caller.
            self._transactions[connection] = max(origin, self._transactions[connection])
        text = f"{sender}'s connection to {connection.server.name} is reset ({trip.place})"
        may_reset = self._resets and not trip.request.is_sequel  # That would be a lost answer.
        if may_reset and self._strikes(RESET, origin, sender, trip, text):
            connection.sever()

    def _is_in_named_function(self, sender: Sender) -> bool:
        if not any(self._functions):
            return False
        names = [f".{frame.f_code.co_qualname}" for frame in sender.frames]
        found = {asked for asked in self._functions for name in names if name.endswith(f".{asked}")}
        self._scheduler.faults.met |= found
        return bool(found)

    def _loses_answer(self, connection: ServerConnection, trip: RoundTrip) -> bool:
        self.use.has_committed = True
        if not (origin := self._transactions.get(connection)):
            return False
        sender = self._senders[connection]
        text = f"{sender} commits ({trip.place}), and {connection.server.name}'s answer is lost"
        if is_lost := self._strikes(LOST_ANSWER, origin, sender, trip, text):
            watch_for_repeat(self._servers, connection, trip)
        return is_lost

    def _strikes(self, kind: str, origin: Origin, sender: str, trip: RoundTrip, text: str) -> bool:
        scheduler = self._scheduler
        if scheduler.fault_free or scheduler.ending is not None:
            return False
        use = self.use
        use.chances[kind, origin] += 1
        use.lines[kind, trip.place] = max(origin, use.lines.get((kind, trip.place), origin))
        key = scheduler.numbered(f"{sender} {'statement' if kind == RESET else 'commit'} ")
        if (decision := scheduler.chooser.server_fault(key, kind, origin)) is None:
            return False
        use.is_struck = True
        scheduler.digest = hash((scheduler.digest, key))
        scheduler.take(decision, text)
        return True


def _origin(sender: Sender) -> Origin:
    if not sender.is_main:
        return Origin.PROGRAM
    every = (frame.f_code.co_filename for frame in sender.frames)
    files = dropwhile(lambda file: not is_own(file), every)
    own = [*filter(is_own, takewhile(lambda file: not is_quorates(file), files))]
    if len(set(own)) > 1:
        return Origin.PROGRAM
    return Origin.TEST_FILE if len(own) > 1 else Origin.TEST_FUNCTION


def watch_for_repeat(
    servers: ServerConnections, connection: ServerConnection, lost: RoundTrip
) -> None:
    """Mark the repetition of a request, if it comes before the call of the driver has returned."""
    sender = Sender.of(connection.user)
    calls = {sender.actor: sender.library_call}

    def observe(_: ServerConnection, trip: RoundTrip) -> None:
        if not (calls and trip.request.is_point) or (now := Sender.running()).actor not in calls:
            return
        if now.library_call is not None and now.library_call is calls[now.actor]:
            trip.is_repeat = trip.request.payload == lost.request.payload
        else:
            calls.clear()  # The frame keeps the program's variables alive.

    servers.on_request.append(observe)

"""Concurrent clients, each a thread, and the file in which they record their history."""

from __future__ import annotations

import json
import reprlib
import threading
import time
from collections import Counter
from collections.abc import Awaitable, Callable, Generator, Iterable, Iterator, Sequence
from concurrent.futures import Future
from contextlib import suppress
from dataclasses import dataclass
from itertools import count
from pathlib import Path
from random import Random
from typing import Any

from quorate.support.errors import UsageError
from quorate.support.lifeline import tied_forks
from quorate.support.limits import Deadline

from .calls import Aborted, ClientCall, Refused, Workload, WrongAnswer
from .cluster import NodeProcess, ProcessCluster
from .http_client import UnlistedStatus
from .loopback import NonLoopbackAddress, confined
from .target import NodeClient

_MOST_ERRORS = 50
_BREATH = 0.02  # seconds after a failure, so that an outage does not fill the history
_WANDER = 0.02  # the chance that a client moves on without a reason


@dataclass
class CallTally:
    """The calls of one operation that clients have made under faults, and the latest times."""

    made: int = 0
    succeeded: int = 0
    last_call: float = 0.0
    last_success: float = 0.0


class HistoryWriter:
    """Writes events straight to a file: memory does not grow, and a killed run leaves its history.

    A call is written before it is made and an answer after it came, so the lines are in real order.
    """

    def __init__(self, path: Path) -> None:
        self._file = path.open("wb", buffering=0)
        self._began = time.monotonic()
        self.lock = threading.RLock()
        self.lines = 0
        self.outcomes = Counter[tuple[str, str]]()
        """The number of events, by operation and type."""
        self.errors = Counter[str]()
        self.unlisted_statuses: set[int] = set()

    def now(self) -> float:
        """The seconds since the run began."""
        return round(time.monotonic() - self._began, 6)

    def write(self, process: Any, kind: str, f: str, **fields: Any) -> int:
        """Add an event, and return its position. After `close` an operation stays open."""
        with self.lock:
            if not self._file.closed:
                event = {"process": process, "type": kind, "f": f, **fields, "time": self.now()}
                self._file.write(f"{json.dumps(event)}\n".encode())
                self.lines += 1
                self.outcomes[f, kind] += process != "nemesis"
            return self.lines - 1

    def blame(self, error: BaseException, doing: str) -> str:
        """Count an error, and return its text."""
        kind = "" if isinstance(error, Refused) else type(error).__name__
        text = ": ".join(filter(None, (kind, " ".join(str(error).split())[:120])))
        with self.lock:
            if (key := f"{doing}: {text}") in self.errors or len(self.errors) < _MOST_ERRORS:
                self.errors[key] += 1
            if isinstance(error, UnlistedStatus):
                self.unlisted_statuses.add(error.status)
        return text

    def close(self) -> None:
        """End the history."""
        with self.lock:
            self._file.close()


def timings(history: Path) -> Iterator[tuple[float, float]]:
    """The times of the call and the answer, for each operation of a journal that succeeded."""
    called: dict[Any, float] = {}
    with history.open("rb") as lines:
        for event in map(json.loads, lines):
            if event["type"] == "ok":
                yield called[event["process"]], event["time"]
            called[event["process"]] = event["time"]


class _ClientSession:
    """One process of the history, with its connection."""

    def __init__(self, clients: ClientPool, number: int, nodes: Sequence[NodeProcess]) -> None:
        self._clients = clients
        self.number = number
        self._nodes = nodes
        self._at = number
        self._client: NodeClient | None = None

    def connected(self) -> bool:
        """Connect unless that has been done. A node that is down is passed over."""
        if self._client and not self._node.up:
            self.move()
        for _ in self._nodes:
            if self._client is None and self._node.up:
                try:
                    self._client = self._clients.cluster.connect(self._node, self.number)
                except NonLoopbackAddress:
                    raise
                except Exception as error:  # noqa: BLE001 - the target's code may raise anything
                    self._clients.journal.blame(error, "connect")
            if self._client:
                return True
            self._at += 1
        time.sleep(_BREATH)
        return False

    @property
    def _node(self) -> NodeProcess:
        return self._nodes[self._at % len(self._nodes)]

    def perform(self, call: ClientCall) -> int:
        """Make a call, and note its outcome in it. Returns its position in the history."""
        assert self._client
        journal = self._clients.journal
        known = {"key": call.key, "value": call.value, "node": self._node.place.name}
        position = journal.write(self.number, "invoke", call.f, **known)
        result = None
        stays = True
        try:
            result = self._client.perform(call)
            result = self._understood(call, result)
        except NonLoopbackAddress:
            raise
        except WrongAnswer as expected:
            shown = f"`{call.f}` returned {reprlib.repr(result)} at {known['node']}"
            raise UsageError(f"an error in the client: {shown}; expected is {expected}") from None
        except Exception as error:  # noqa: BLE001 - as above
            call.outcome = "fail" if isinstance(error, Refused) else "info"
            stays = isinstance(error, Aborted) or (call.outcome == "fail" and call.f == "cas")
            is_usual = call.f == "cas" and result is False
            known["error"] = str(error) if is_usual else journal.blame(error, call.f)
        else:
            call.outcome = "ok"
            call.result = result
            known["value"] = result
        journal.write(self.number, call.outcome, call.f, **known)
        # After an unknown outcome a late answer could be taken for that of the next call.
        if not stays:
            self.move()
            time.sleep(_BREATH)
        return position

    def _understood(self, call: ClientCall, result: Any) -> Any:
        """The result for the history. Raises WrongAnswer, and whatever the workload raises."""
        if isinstance(result, Awaitable | Generator | Future):
            getattr(result, "close", bool)()  # or Python warns of a coroutine that never ran
            raise WrongAnswer("the result of a call that has ended")
        if isinstance(result, BaseException):
            raise WrongAnswer("a result, as errors must be raised")
        try:
            with self._clients.journal.lock:
                result = self._clients.workload.answer(call, result)
        except WrongAnswer:
            # Maelstrom's nodes answer for themselves, but half a transaction cannot be judged.
            if self._clients.cluster.target.connect or self._clients.workload.isolation:
                raise
        return json.loads(json.dumps(result, default=_plain, allow_nan=False))

    def move_to(self, name: str) -> None:
        """Let the next call go to this node, if it is up."""
        while self._node.place.name != name:
            self.move()

    def move(self) -> None:
        """Close the connection. The next one goes to the next node."""
        client = self._client
        self._client = None
        self._at = self._at + 1
        with suppress(Exception):
            if client:
                client.close()


def _plain(value: Any) -> Any:
    if isinstance(value, set | frozenset):
        return sorted(value)
    raise WrongAnswer(f"JSON data, not {type(value).__name__}")


class ClientPool:
    """The clients of a run. `failure` is an error that must end it."""

    def __init__(
        self, cluster: ProcessCluster, workload: Workload, journal: HistoryWriter, seed: int
    ) -> None:
        self.cluster = cluster
        self.workload = workload
        self.journal = journal
        self.failure: BaseException | None = None
        self.tallies: dict[str, CallTally] = {}
        """By operation, without the first and last calls. The journal's lock guards it."""
        self._going = threading.Event()
        self._over = threading.Event()
        self._busy: dict[int, float] = {}
        self._directions: list[str] | None = None
        self._directed = threading.Condition()
        self._numbers = count(cluster.target.clients)
        for number in range(cluster.target.clients):
            session = _ClientSession(self, number, cluster.served)
            self._spawn(self._work, session, Random(f"{seed} {number}"))

    def go(self) -> None:
        """Let the clients make calls."""
        self._going.set()

    def halt(self) -> Callable[[], bool]:
        """Let them make no further calls. The function tells if those under way have ended."""
        with self.journal.lock:
            self._going.clear()
        return lambda: not self._busy

    def direct(self, nodes: list[str] | None) -> None:
        """Allow only one further call at each of these nodes. None lets clients choose again."""
        with self._directed:
            self._directions = nodes
            self._directed.notify_all()

    def successes(self) -> int:
        """The number of calls that have succeeded under faults."""
        with self.journal.lock:
            return sum(tally.succeeded for tally in self.tallies.values())

    def open_calls(self) -> list[float]:
        """The times at which the clients' calls began that have not ended."""
        return [*self._busy.copy().values()]

    def close(self) -> None:
        """End all threads, but do not wait for one that hangs in the target's code."""
        self._over.set()
        self.direct(None)
        self._going.set()

    def insist(
        self, nodes: Sequence[NodeProcess], calls: Iterable[ClientCall], until: Deadline
    ) -> RetriedCalls:
        """Start repeating each call at one of the nodes until it succeeds."""
        retried = RetriedCalls()
        session = _ClientSession(self, next(self._numbers), nodes)
        self._spawn(self._repeat, session, list(calls), until, retried)
        return retried

    def _spawn(self, work: Callable[..., None], session: _ClientSession, *given: Any) -> None:
        def guarded() -> None:
            try:
                with tied_forks(), confined():
                    try:
                        work(session, *given)
                    finally:
                        session.move()
            except BaseException as error:  # noqa: BLE001 - the main thread raises it
                self.failure = error

        threading.Thread(target=guarded, daemon=True).start()

    def _work(self, session: _ClientSession, random: Random) -> None:
        calls = self.workload.calls(session.number, random)
        target = self.cluster.target
        due = 0.0
        while self._going.wait():
            now = time.monotonic()
            due = max(due, now - 0.05) + random.expovariate(target.rate / target.clients)
            if self._over.wait(max(0.0, due - now)):
                return
            if node := self._await_direction():
                session.move_to(node)
            if self._over.is_set() or not session.connected():
                continue
            with self.journal.lock:
                if not self._going.is_set():
                    continue
                try:
                    call = next(calls, None)
                except Exception as error:
                    raise UsageError(f"the workload raised {error!r}") from error
                if call is None:
                    return
                self._busy[session.number] = self.journal.now()
                tally = self.tallies.setdefault(call.f, CallTally())
                tally.made = tally.made + 1
                tally.last_call = self.journal.now()
            session.perform(call)
            if call.outcome == "ok" and call.result is not False:
                with self.journal.lock:
                    tally.succeeded = tally.succeeded + 1
                    tally.last_success = self.journal.now()
            del self._busy[session.number]
            if random.random() < _WANDER:
                session.move()

    def _await_direction(self) -> str | None:
        with self._directed:
            self._directed.wait_for(lambda: self._directions != [])
            return self._directions.pop() if self._directions else None

    def _repeat(
        self,
        session: _ClientSession,
        calls: list[ClientCall],
        until: Deadline,
        retried: RetriedCalls,
    ) -> None:
        while calls and not until.is_over and not self._over.is_set():
            if session.connected():
                position = session.perform(calls[0])
                if calls[0].outcome == "ok":
                    retried.positions.append(position)
                    del calls[0]
        retried.complete = not calls


class RetriedCalls:
    """Calls that are being repeated. `complete` is None until that has ended."""

    def __init__(self) -> None:
        self.positions: list[int] = []
        """The positions in the history of those that have succeeded."""
        self.complete: bool | None = None

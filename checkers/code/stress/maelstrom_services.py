"""The stores and the counter that Maelstrom offers its nodes, as weak as its documents allow."""

from __future__ import annotations

import json
from collections import Counter, defaultdict, deque
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from itertools import count
from random import Random
from typing import Any, NamedTuple

from quorate.support.omissions import Omission, OmissionKind

Body = dict[str, Any]

SERVICES = ("lin-kv", "seq-kv", "lww-kv", "lin-tso")
NO_NODE = 1
UNSUPPORTED = 10
NO_KEY = 20
MISMATCH = 22

_ABSENT = object()
_VERSIONS = 32  # of each key of seq-kv
_REPLICAS = 5  # of lww-kv
_SKEW = 0.02  # seconds at most
_GOSSIP = 0.2  # seconds at most


def _error(code: int, text: str) -> Body:
    return {"type": "error", "code": code, "text": text}


def _apply(request: Body, value: Any) -> tuple[Body, Any]:
    """The reply to a request that meets this value, and the value afterwards."""
    kind = request["type"]
    if value is _ABSENT:
        if kind == "read" or (kind == "cas" and not request.get("create_if_not_exists")):
            return _error(NO_KEY, "key does not exist"), value
    elif kind == "read":
        return {"type": "read_ok", "value": value}, value
    elif kind == "cas" and value != request.get("from"):
        return _error(MISMATCH, "the key has another value"), value
    return {"type": f"{kind}_ok"}, request.get("to" if kind == "cas" else "value")


class _SequentialStore:
    """A request that changes nothing may meet any state since the last that its node has met."""

    def __init__(self, random: Random) -> None:
        self._random = random
        self._now = 0
        self._versions = defaultdict[str, deque[tuple[int, Any]]](
            lambda: deque([(0, _ABSENT)], _VERSIONS)
        )
        self._seen = Counter[str]()
        self.held: dict[str, set[str]] = {}
        """Nodes that get the oldest state allowed, except for the keys that they have asked for."""

    def answer(self, node: str, key: str, request: Body) -> Body:
        versions = self._versions[key]
        moment = max(self._seen[node], versions[0][0])
        if node in self.held and key not in self.held[node]:
            self.held[node].add(key)
        else:
            moment = self._random.randint(moment, self._now)
        past = next(value for since, value in reversed(versions) if since <= moment)
        reply, value = _apply(request, past)
        if repr(value) != repr(past):  # 1 == True
            reply, value = _apply(request, versions[-1][1])
            moment = self._now = self._now + 1
            versions.append((moment, value))
        self._seen[node] = moment
        return reply


class _Write(NamedTuple):
    stamp: float
    value: Any
    arrivals: list[float]
    """The time from which each replica has it."""


class _LastWriteWinsStore:
    """Any replica answers, by itself. Their clocks differ, and they pass writes on late."""

    def __init__(self, random: Random, clock: Callable[[], float]) -> None:
        self._random = random
        self._clock = clock
        self._skews = [random.uniform(0, _SKEW) for _ in range(_REPLICAS)]
        self._writes: dict[str, list[_Write]] = {}
        self.doubts: dict[str, str] = {}
        """Uses for which Maelstrom's program is weaker than its documents, with the reasons."""

    def answer(self, key: str, request: Body) -> Body:
        now = self._clock()
        replica = self._random.randrange(_REPLICAS)
        writes = self._writes.setdefault(key, [])
        while len(writes) > 1 and max(writes[1].arrivals) <= now:
            del writes[0]
        old = next((x.value for x in reversed(writes) if x.arrivals[replica] <= now), _ABSENT)
        reply, value = _apply(request, old)
        if reply["type"] in ("write_ok", "cas_ok"):
            if reply["type"] == "cas_ok" and old is _ABSENT:
                self.doubts["a cas created a key"] = "it ignores create_if_not_exists"
            if writes and writes[-1].value != value:
                self.doubts["a key was overwritten"] = "its replicas never merge"
            arrivals = [now + self._random.uniform(0, _GOSSIP) for _ in range(_REPLICAS)]
            arrivals[replica] = now
            writes.append(_Write(now + self._skews[replica], value, arrivals))
            writes.sort(key=lambda one: one.stamp)
        return reply


class MaelstromServices:
    """Answers the requests of nodes. `clock` gives seconds."""

    def __init__(self, random: Random, clock: Callable[[], float]) -> None:
        self._linearizable: dict[str, Any] = {}
        self._sequential = _SequentialStore(random)
        self._eventual = _LastWriteWinsStore(random, clock)
        self._timestamps = count()

    def answer(self, service: str, node: str, request: Body) -> Body:
        """The body of the reply."""
        kind = request.get("type")
        key = json.dumps(request.get("key"), sort_keys=True)
        if service not in SERVICES:
            return _error(NO_NODE, f"there is no node {service}")
        if kind not in (("ts",) if service == "lin-tso" else ("read", "write", "cas")):
            return _error(UNSUPPORTED, f"{service} has no operation {kind}")
        if service == "lin-tso":
            return {"type": "ts_ok", "ts": next(self._timestamps)}
        if service == "seq-kv":
            return self._sequential.answer(node, key, request)
        if service == "lww-kv":
            return self._eventual.answer(key, request)
        reply, self._linearizable[key] = _apply(request, self._linearizable.get(key, _ABSENT))
        return reply

    @contextmanager
    def holding_back(self, node: str) -> Iterator[None]:
        """Let `seq-kv` answer a node's first request for each key from as far back as it may.

        Maelstrom makes a last read once. Here it is repeated until the nodes agree, and the
        repetitions alone must not bring a node up to date.
        """
        self._sequential.held[node] = set()
        try:
            yield
        finally:
            self._sequential.held.pop(node, None)

    def doubts(self) -> list[Omission]:
        """The uses of a service in which it was stronger than Maelstrom's."""
        return [
            OmissionKind.STRONGER_SERVICE.of(
                f"lww-kv is stronger than Maelstrom's: {use}, and there {why}"
            )
            for use, why in self._eventual.doubts.items()
        ]

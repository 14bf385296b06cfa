"""Orders the versions that no read orders, so that the dependency graph has no cycle.

The question is NP-complete (Papadimitriou 1979), but recorded histories are nearly in order. So
this is a topological sort in the order of the answers, in which a write also waits for the readers
of the version that it replaces. A cycle shows that one of the orders taken in it was wrong: the
search turns that order round, and goes back only as far as it must, as in Ginsberg's dynamic
backtracking.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..limits import HistoryBudget
from .dependencies import NOBODY, REAL_TIME, RW, WW, Cycle, Dependency, Version, simple
from .inference import InferredDependencies
from .levels import IsolationLevel

_Pair = tuple[Version, Version]
"""Two versions of a key, the earlier one first."""


@dataclass(eq=False)
class _Order:
    """An order of two versions: a guess, or else the other order gives `cycle`, given `uses`.

    `guesses` are the numbers of those on which it rests.
    """

    pair: _Pair
    guesses: frozenset[int]
    cycle: Cycle = ()
    uses: Sequence[_Order] = ()


_Need = tuple[int, Dependency | None, "_Order | _Pair | None"]
"""An event that must come first, the dependency, and the order on which that rests."""


@dataclass
class OrderOfVersions:
    """The outcome: `exists` is None if the search gave up, mostly over the keys in `hard`.

    If no order exists, each order has one of the `cycles`. Otherwise `events` has the order.
    """

    exists: bool | None
    cycles: Sequence[Cycle] = ()
    hard: Counter[Any] = field(default_factory=Counter)
    events: Sequence[int] = ()


def find_order(
    graph: InferredDependencies, level: IsolationLevel, effort: int, budget: HistoryBudget
) -> OrderOfVersions:
    """Search for an order of versions in which a level holds. Raises LimitReached.

    Most databases commit a write between its call and its answer, even if their reads are stale.
    Such an order is far easier to find than any order, so it is tried first.
    """
    if graph.unordered and level is not IsolationLevel.STRICT_SERIALIZABLE:
        found = VersionOrderSearch(graph, level, writes_in_time=True).run(effort, budget)
        if found.exists:
            return found
    return VersionOrderSearch(graph, level).run(effort, budget)


class VersionOrderSearch:
    """A search at snapshot isolation or above.

    It orders events. Under snapshot isolation a transaction has two, its start and its commit: a
    read-write dependency leads from a start to a commit, and every other one from a commit to a
    start (Cerone and Gotsman 2018). At the levels above, they are one event.
    """

    def __init__(
        self, graph: InferredDependencies, level: IsolationLevel, *, writes_in_time: bool = False
    ) -> None:
        self._writes_in_time = writes_in_time
        self._graph = graph
        self._operations = graph.transactions.operations
        self._width = level.events_each
        self._sessions = graph.sessions if level.is_session_level else {}
        self._real_time = level is IsolationLevel.STRICT_SERIALIZABLE
        self._keys = {one.first.key: one for one in graph.unordered}
        self._latest = {key: one.first for key, one in self._keys.items()}
        self._replaced: dict[Version, Version] = {}
        self._writes: dict[int, list[Version]] = defaultdict(list)
        for one in graph.unordered:
            for version in one.rest:
                self._writes[version.writer].append(version)
        self._orders: dict[int, dict[_Pair, _Order]] = defaultdict(dict)
        """The orders that put a version of this transaction second."""
        self._resting: dict[int, list[_Order]] = {}
        self._guessed: list[_Pair] = []
        self._events: list[int] = []
        self._place = [-1] * (len(self._operations) * self._width)
        self._next = self._steps = 0

    def run(self, effort: int, budget: HistoryBudget) -> OrderOfVersions:
        """Search, until `effort` events have been visited. Raises LimitReached."""
        hard = Counter[Any]()
        committed = self._graph.committed
        while self._next < len(committed):
            commit = (self._next + 1) * self._width - 1
            if not committed[self._next] or self._place[commit] >= 0:
                self._next += 1
                continue
            budget.check()
            if cycle := self._place_with_needs(commit):
                order = self._turn_round(cycle)
                if isinstance(order, list):
                    return OrderOfVersions(False, order)
                hard[order.pair[0].key] += 1
                if self._steps > effort:
                    return OrderOfVersions(None, hard=hard)
        return OrderOfVersions(True, events=self._events)

    def _place_with_needs(self, root: int) -> list[_Need]:
        """Place an event after all that it needs, or return the needs that form a cycle."""
        stack = [(root, self._needs(root))]
        path = list[_Need]()
        depth = {root: 0}
        while stack:
            self._steps += 1
            event, needs = stack[-1]
            need = next(needs, None)
            if need is None:
                self._put(event)
                del depth[event], stack[-1], path[-1:]
            elif need[0] in depth:
                return [need, *reversed(path[depth[need[0]] :])]
            else:
                depth[need[0]] = len(stack)
                stack.append((need[0], self._needs(need[0])))
                path.append(need)
        return []

    def _needs(self, event: int) -> Iterator[_Need]:
        """The events that have yet to be placed before this one. Each is placed before the next."""
        width = self._width
        place = self._place
        number, part = divmod(event, width)
        starts = part == 0
        commits = part == width - 1
        if not starts and place[event - 1] < 0:
            yield event - 1, None, None
        # Of all that is not placed, the transaction `_next` has the first answer.
        is_timed = self._real_time or (self._writes_in_time and commits and number in self._writes)
        if is_timed and self._operations[self._next].answered < self._operations[number].call:
            yield (self._next + 1) * width - 1, Dependency(self._next, number, REAL_TIME), None
        session = self._sessions.get(number)
        if session and starts and place[(session.source + 1) * width - 1] < 0:
            yield (session.source + 1) * width - 1, session, None
        for one in self._graph.incoming[number]:
            if one.kind == RW:
                if commits and place[one.source * width] < 0:
                    yield one.source * width, one, None
            elif one.kind == REAL_TIME and not self._real_time:
                continue
            elif starts and place[(one.source + 1) * width - 1] < 0:
                yield (one.source + 1) * width - 1, one, None
        if number not in self._writes:
            return
        for order in self._orders[number].values():
            yield from self._before(order.pair, order, starts, commits)
        placed = -1
        while placed != len(self._events):  # Meanwhile, another write may have come between.
            placed = len(self._events)
            for version in self._writes[number]:
                earlier = self._latest[version.key] if starts else self._replaced[version]
                yield from self._before((earlier, version), (earlier, version), starts, commits)

    def _before(
        self, pair: _Pair, reason: _Order | _Pair, starts: bool, commits: bool
    ) -> Iterator[_Need]:
        """The needs of the writer of a pair's second version."""
        one, later = pair
        width = self._width
        place = self._place
        key = one.key
        target = later.writer
        unordered = self._keys[one.key]
        is_known = one is unordered.first
        why, assumed = (None, None) if is_known else (reason, (one.value, later.value))
        self._steps += len(one.readers) // 8
        if starts and one.writer != NOBODY and place[(one.writer + 1) * width - 1] < 0:
            facts = key, one.value, later.value, unordered.witness if is_known else None, assumed
            yield (one.writer + 1) * width - 1, Dependency(one.writer, target, WW, *facts), why
        for reader, read in one.readers.items() if commits else ():
            if place[reader * width] < 0 and reader != target:
                missed = Dependency(reader, target, RW, key, read, later.value, None, assumed)
                yield reader * width, missed, why

    def _put(self, event: int) -> None:
        self._place[event] = len(self._events)
        self._events.append(event)
        for version in () if event % self._width else self._writes.get(event // self._width, ()):
            self._replaced[version] = self._latest[version.key]
            self._latest[version.key] = version

    def _start(self, version: Version) -> int:
        """The place of the start of a version's writer; negative if it has none yet."""
        return self._place[version.writer * self._width]

    def _turn_round(self, needs: Sequence[_Need]) -> _Order | list[Cycle]:
        """Turn round one of the orders in a cycle. If none can be, return the proof of that."""
        cycle = [dependency for _, dependency, _ in needs if dependency]
        uses = [why for _, _, why in needs if isinstance(why, _Order)]
        taken = dict.fromkeys(why for _, _, why in needs if isinstance(why, tuple))
        guesses = frozenset[int]().union(*(one.guesses for one in uses))
        if taken:
            wrong = max(taken, key=lambda pair: self._start(pair[0]))
        elif guesses:
            wrong = self._guessed[last := max(guesses)]
            guesses -= {last}
            for one in self._resting.pop(last):
                if self._orders[one.pair[1].writer].get(one.pair) is one:
                    del self._orders[one.pair[1].writer][one.pair]
        else:
            return _proof(cycle, uses)
        order = _Order((wrong[1], wrong[0]), guesses, cycle, uses)
        if len(taken) > 1:
            order = _Order(order.pair, frozenset({len(self._guessed)}))
            self._guessed.append(order.pair)
        for guess in order.guesses:
            self._resting.setdefault(guess, []).append(order)
        self._orders[wrong[0].writer][order.pair] = order
        while self._start(wrong[0]) >= 0:
            self._take_back()
        return order

    def _take_back(self) -> None:
        event = self._events.pop()
        number, part = divmod(event, self._width)
        self._place[event] = -1
        self._next = min(self._next, number)
        for version in () if part else self._writes.get(number, ()):
            self._latest[version.key] = self._replaced[version]


def _proof(cycle: Cycle, uses: Sequence[_Order]) -> list[Cycle]:
    """A cycle, and those that rule out the opposite of each order in it."""
    cycles = [cycle]
    waiting = list(uses)
    seen = set(uses)
    for order in waiting:
        cycles += [order.cycle] if order.cycle else []
        waiting += [one for one in order.uses if one not in seen]
        seen.update(order.uses)
    return list({tuple(one): one for one in map(simple, cycles)}.values())

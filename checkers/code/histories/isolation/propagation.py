"""Orders versions by deduction, for histories whose lines say little about the order of commits.

If one order of two versions would close a cycle, they have the other. That adds dependencies, which
force further orders, as in the pruning of Cobra (Tan et al. 2020). When nothing more follows, the
events are sorted by their estimated time, and the versions that overlap there get a guessed order.
A cycle reverses the latest guess on which it rests. Events are those of `VersionOrderSearch`.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import chain, pairwise
from typing import Any

from ..limits import HistoryBudget
from .dependencies import RW, WW, Cycle, Dependency, Version, simple
from .inference import InferredDependencies
from .levels import IsolationLevel
from .reachability import Reachability
from .version_orders import OrderOfVersions


@dataclass(eq=False, slots=True)
class _Order:
    """An order of two versions, with what is needed to explain it and to take it back."""

    earlier: Version
    later: Version
    is_guess: bool = False
    reason: Sequence[_Edge] = ()
    """The cycle that the opposite order gives. It is looked up only when it is needed."""
    guesses: frozenset[_Order] | None = None
    """The guesses on which it rests, once they have been looked up."""
    place: int = 0
    edges_before: int = 0
    open_before: int = 0


_Edge = tuple[Dependency | None, _Order | None]
"""A dependency, and the order on which it rests. The edge from a start to its commit has none."""


class PropagatingSearch:
    """A search at snapshot isolation or above. Its memory is quadratic in the transactions."""

    def __init__(
        self, graph: InferredDependencies, level: IsolationLevel, budget: HistoryBudget
    ) -> None:
        self._graph = graph
        self._level = level
        self._budget = budget
        self._width = level.events_each
        size = len(graph.committed) * self._width
        budget.check(size * size // 4)
        self._closure = Reachability[_Edge](size)
        self._trail: list[_Order] = []
        self._versions: dict[tuple[Any, int], Version] = {}
        """By key, and start of the writer."""
        self._open: dict[Version, int] = {}
        """The starts of the key's other writers that are not yet known to come earlier."""
        self._written: list[list[Version]] = [[] for _ in range(size)]
        self._read: list[list[Version]] = [[] for _ in range(size)]
        for unordered in budget.each(graph.unordered):
            writers = sum(1 << self._start(version.writer) for version in unordered.rest)
            for version in unordered.rest:
                self._versions[version.key, self._start(version.writer)] = version
                self._open[version] = writers ^ 1 << self._start(version.writer)
                self._written[self._commit(version.writer)].append(version)
                for reader in version.readers:
                    self._read[self._start(reader)].append(version)

    def run(self, effort: int) -> OrderOfVersions:
        """Search, until `effort` steps are taken. Raises LimitReached."""
        closure = self._closure
        if cycle := self._add_known():
            return OrderOfVersions(False, self._proof(cycle))
        hard = Counter[Any]()
        overlaps: list[tuple[Version, Version]] = []
        cycle = self._propagate()
        while closure.steps <= effort:
            self._budget.check()
            if cycle:
                guesses = self._guesses(cycle)
                if not guesses:
                    return OrderOfVersions(False, self._proof(cycle))
                cycle = self._reverse_latest(guesses, cycle) or self._propagate()
            elif not overlaps:
                events = sorted(range(len(closure.ancestors)), key=closure.rank)
                overlaps = self._overlaps(events)
                if not overlaps:
                    return OrderOfVersions(True, events=events)
            elif guess := self._guess(*overlaps.pop()):
                hard[guess.later.key] += 1
                cycle = self._take(guess) or self._propagate()
        return OrderOfVersions(None, hard=hard)

    def _start(self, transaction: int) -> int:
        return transaction * self._width

    def _commit(self, transaction: int) -> int:
        return (transaction + 1) * self._width - 1

    def _ends(self, dependency: Dependency) -> tuple[int, int]:
        if dependency.kind == RW:
            return self._start(dependency.source), self._commit(dependency.target)
        return self._commit(dependency.source), self._start(dependency.target)

    def _add_known(self) -> Sequence[_Edge]:
        """Add the dependencies that every order has. Return a cycle, if they have one."""
        closure = self._closure
        if self._level.has_snapshots:
            for number in range(len(self._graph.committed)):
                closure.record(self._start(number), self._commit(number), (None, None))
        after_first = (
            dependency._replace(assumed=None)
            for unordered in self._graph.unordered
            for version in unordered.rest
            for dependency in _dependencies(unordered.first, version)
            if dependency.kind == RW
        )
        for dependency in chain(self._graph.known_at(self._level), after_first):
            self._budget.check()
            closure.record(*self._ends(dependency), (dependency, None))
        closure.changed.update(range(len(closure.ancestors)))
        return closure.close()

    def _propagate(self) -> Sequence[_Edge]:
        """Take every order that is forced. Return a cycle, if one comes of that."""
        closure = self._closure
        while closure.changed:
            for event in sorted(closure.changed, key=closure.rank):
                self._budget.check()
                closure.changed.remove(event)
                for order in self._forced(event):
                    if cycle := self._take(order):
                        return cycle
        return ()

    def _forced(self, event: int) -> Iterator[_Order]:
        """The orders that follow from an event's ancestors. Each is taken before the next.

        A write precedes a version if it starts before that is committed, or is committed before
        that is read.
        """
        started = self._closure.ancestors[event]
        committed = started >> self._width - 1
        for versions, writers in ((self._written[event], started), (self._read[event], committed)):
            self._closure.steps += 1 + len(versions) // 4
            for version in versions:
                while earlier := writers & self._open[version]:
                    yield _Order(self._versions[version.key, self._latest(earlier)], version)

    def _latest(self, events: int) -> int:
        """One of the events that precedes no other. Its order implies those of its ancestors."""
        descendants = self._closure.descendants
        while True:
            highest = events.bit_length() - 1
            if not (events := events & descendants[highest]):
                return highest
            # Trying both ends is quick whether the lines run forwards or backwards.
            lowest = (events & -events).bit_length() - 1
            if not (events := events & descendants[lowest]):
                return lowest

    def _take(self, order: _Order) -> Sequence[_Edge]:
        """Add the dependencies of an order. Return the cycle that one of them would close."""
        closure = self._closure
        order.place = len(self._trail)
        order.edges_before = len(closure.edges)
        order.open_before = self._open[order.later]
        self._trail.append(order)
        self._open[order.later] &= self._open[order.earlier]
        for dependency in _dependencies(order.earlier, order.later):
            closure.steps += 10
            source, target = self._ends(dependency)
            if closure.reaches(target, source):
                return [(dependency, order), *closure.path(target, source, len(closure.edges))]
            closure.add(source, target, (dependency, order))
        return ()

    def _overlaps(self, events: Sequence[int]) -> list[tuple[Version, Version]]:
        """The pairs of successive versions that an order of events violates, the earliest last."""
        places = {event: place for place, event in enumerate(events)}
        self._closure.steps += 5 * len(self._open)

        def begin(version: Version) -> int:
            return places[self._start(version.writer)]

        found = []
        for unordered in self._graph.unordered:
            for pair in pairwise(sorted(unordered.rest, key=begin)):
                edges = map(self._ends, _dependencies(*pair))
                if any(places[source] > places[target] for source, target in edges):
                    found.append(pair)
        return sorted(found, key=lambda pair: -begin(pair[1]))

    def _guess(self, first: Version, second: Version) -> _Order | None:
        """The order that goes least against the estimated times; None if they have an order."""
        pairs = (first, second), (second, first)
        if not all(self._open[later] >> self._start(other.writer) & 1 for other, later in pairs):
            return None
        rank = self._closure.rank

        def strain(pair: tuple[Version, Version]) -> int:
            edges = map(self._ends, _dependencies(*pair))
            return max(rank(source) - rank(target) for source, target in edges)

        return _Order(*min(pairs, key=strain), is_guess=True)

    def _reason(self, order: _Order) -> Sequence[_Edge]:
        """The shortest cycle that the opposite of a forced order would have closed."""
        if not order.reason and not order.is_guess:
            self._budget.check()
            cycles: list[list[_Edge]] = []
            for dependency in _dependencies(order.later, order.earlier):
                source, target = self._ends(dependency)
                if path := self._closure.path(target, source, order.edges_before):
                    cycles.append([(dependency, None), *path])
            order.reason = min(cycles, key=len)
        return order.reason

    def _guesses(self, cycle: Sequence[_Edge]) -> frozenset[_Order]:
        """The guesses on which a cycle rests."""
        waiting = _orders_in(cycle)
        while waiting:
            order = waiting.pop()
            if order.is_guess:
                order.guesses = frozenset([order])
            elif order.guesses is None:
                causes = _orders_in(self._reason(order))
                if unknown := [cause for cause in causes if cause.guesses is None]:
                    waiting += [order, *unknown]
                else:
                    order.guesses = _all_guesses(causes)
        return _all_guesses(_orders_in(cycle))

    def _reverse_latest(
        self, guesses: frozenset[_Order], cycle: Sequence[_Edge]
    ) -> Sequence[_Edge]:
        """Take back all since the latest guess, and take its opposite. Return a new cycle."""
        wrong = max(guesses, key=lambda guess: guess.place)
        while len(self._trail) > wrong.place:
            order = self._trail.pop()
            self._open[order.later] = order.open_before
        self._closure.truncate(wrong.edges_before)
        return self._take(
            _Order(wrong.later, wrong.earlier, reason=cycle, guesses=guesses - {wrong})
        )

    def _proof(self, cycle: Sequence[_Edge]) -> list[Cycle]:
        """A cycle, and those that rule out the opposite of each order in it."""
        cycles = [cycle]
        seen: set[_Order] = set()
        for edges in cycles:
            for order in _orders_in(edges):
                if order not in seen and not order.is_guess:
                    seen.add(order)
                    cycles.append(order.reason)
        walks = ([dependency for dependency, _ in edges if dependency] for edges in cycles)
        return list(dict.fromkeys(tuple(simple(walk)) for walk in walks))


def _orders_in(cycle: Sequence[_Edge]) -> list[_Order]:
    return [order for _, order in cycle if order]


def _all_guesses(orders: Sequence[_Order]) -> frozenset[_Order]:
    return frozenset(guess for order in orders for guess in order.guesses or ())


def _dependencies(earlier: Version, later: Version) -> Iterator[Dependency]:
    """The dependencies that an order of two versions brings."""
    assumed = earlier.value, later.value
    for reader, read in earlier.readers.items():
        if reader != later.writer:
            yield Dependency(reader, later.writer, RW, later.key, read, later.value, None, assumed)
    yield Dependency(earlier.writer, later.writer, WW, later.key, *assumed, None, assumed)

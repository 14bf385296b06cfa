"""Picks the cases of a state graph: some of each kind of step, or of pair of steps.

Steps are of one kind if they have the same action and change the same variables. Pairs also differ
in what each step does to the other, and those that do something come first.
"""

from __future__ import annotations

from collections.abc import Container, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cache, cached_property
from itertools import islice, zip_longest
from operator import ne
from random import Random
from typing import NamedTuple, TypeVar

import numpy as np

from .....harness.event_loop.schedule import CANCEL, CRASH
from .....harness.lockstep.session_run import BY_ENVIRONMENT
from .....harness.lockstep.torn_steps import holds_message
from .....language.declare.processes import ALL_ENDED, move_of
from .....language.ir.nodes import Kind
from .....language.values.core import Node
from .....language.values.labels import Label
from .....traces.display.events import SYSTEM, message_of
from .....traces.formatting import show
from ..graph import SpecGraph
from ..moves import edge_coverage
from ..planning import ShortestPathTree
from .cases import Lanes, OverlapCase, client

T = TypeVar("T")

_NEAR, _FAR = 1000, 2000  # states that are looked at: the first, and a sample of the others
_PAIRS = 100_000  # that are looked at
_WIDTH = 40  # steps out of one state that are paired
_FREE = 80  # states from which processes run
_SHAPES = (1, 2), (1, 2), (1, 3), (2, 2), (1, 1, 1)
_STARTS = Kind.RESTART, Kind.CRASH


class _Edge(NamedTuple):
    """A step out of a state, with its node and the numbers of the variables that it changes."""

    label: Label
    target: int
    node: str
    changes: tuple[int, ...]


class _Choice(NamedTuple):
    """A case, before the way to its state is looked up."""

    state: int
    lanes: Lanes
    then: tuple[Label, ...] = ()
    kinds: tuple[int, ...] = ()


class OverlapSampler:
    """Samples the cases of a state graph. A `concurrent` node takes several steps at once."""

    def __init__(self, spec: SpecGraph, seed: int, *, concurrent: bool = False) -> None:
        self._concurrent = concurrent
        self._spec, self._graph, self._chance = spec, spec.graph, Random(seed)
        self._processes = spec.graph.instance.processes
        own = {ALL_ENDED, *(name for table in self._processes for name in table.actions)}
        actions = [one.name for one in spec.graph.instance.ir.actions]
        self._moves = moves = edge_coverage(spec.graph)
        steered = np.isin(spec.graph.action, [at for at, n in enumerate(actions) if n in own])
        self._usable = ~steered[moves.edge]
        self._tree = ShortestPathTree.of(moves, self._usable, moves.initial)
        reached = np.concatenate(self._tree.levels).tolist()
        reached = [one for one in reached if one < spec.graph.expanded]
        far = self._chance.sample(reached[_NEAR:], min(_FAR, len(reached[_NEAR:])))
        self._states = [*reached[:_NEAR], *sorted(far)]
        self._ends = ALL_ENDED in actions and actions.index(ALL_ENDED) in spec.graph.action
        self._own = own
        self._edges, self._values = cache(self._edges_of), cache(spec.graph.state)

    def _edges_of(self, state: int) -> Mapping[Hashable, _Edge]:
        """The steps out of a state, by action and parameters, and with any one of their choices."""
        found: dict[Hashable, _Edge] = {}
        if state < self._graph.expanded:
            steps = zip(self._spec.labels(state), self._graph.targets(state), strict=True)
            for label, target in (one for one in steps if one[0].action not in self._own):
                both = enumerate(zip(self._values(state), self._values(target), strict=True))
                changes = tuple(at for at, (old, new) in both if old != new)
                found[_key(label)] = _Edge(label, target, client(label), changes)
        return found

    def _some(self, items: Iterable[T]) -> list[T]:
        found = list(items)
        return found if len(found) <= _WIDTH else self._chance.sample(found, _WIDTH)

    def _working(self, state: int) -> list[_Edge]:
        return [one for one in self._edges(state).values() if one.label.kind not in BY_ENVIRONMENT]

    @cached_property
    def _messages(self) -> tuple[str, ...]:
        """The variables that hold the message of each delivery of some action."""
        holders: dict[str, set[str]] = {}
        for state in self._states:
            named = self._spec.state(state)
            for label, *_ in self._edges(state).values():
                if label.kind is Kind.DELIVER and label.parameters:
                    message = message_of(label) or label.parameters[-1][1]
                    known = holders.get(label.action, named)
                    holders[label.action] = {n for n in known if holds_message(named[n], message)}
        return tuple(sorted(set().union(*holders.values())))

    def _case(self, choice: _Choice, fault: str = "") -> OverlapCase:
        moves, path = self._moves, self._tree.path(choice.state)
        numbers = [*(int(moves.source[one]) for one in path), choice.state]
        edges = zip(numbers, (int(moves.edge[one]) for one in path), strict=False)
        labels = tuple(self._spec.labels(at)[edge - self._graph.first[at]] for at, edge in edges)
        case = OverlapCase(tuple(map(self._values, numbers)), labels, choice.lanes)
        return replace(
            case, fault=fault, then=choice.then, messages=self._messages, kinds=choice.kinds
        )

    def _after(self, states: Iterable[int], label: Label) -> list[int] | None:
        """The states after a step; None unless each of the states allows it."""
        edges = [self._edges(one).get(_key(label)) for one in states]
        return None if None in edges else [one.target for one in edges if one]

    # -- overlaps ----------------------------------------------------------------------------------

    def pairs(self, without: Container[int] = ()) -> Iterator[OverlapCase]:
        """Cases of a step, and another that is possible before it or after it.

        Those are left out whose first step is of a kind that is, by then, in `without`.
        """
        tiers: list[dict[Hashable, list[tuple[Hashable, _Choice]]]] = [{}, {}, {}]
        for tier, choice in sorted(islice(self._pairs(), _PAIRS), key=lambda one: one[1].state):
            actions = tuple(label.action for (label,) in choice.lanes)
            tiers[tier].setdefault(actions, []).append((choice.kinds, choice))
        first, second, third = (
            _in_turn(spread(some, self._chance) for some in tier.values()) for tier in tiers
        )
        for some in zip_longest(*[first] * 5, *[second] * 2, third):
            yield from (self._followed(x) for x in some if x and x.kinds[0] not in without)

    def _pairs(self) -> Iterator[tuple[int, _Choice]]:
        """Pairs with their rank: 0 if their order matters, 1 if they may share a node, else 2."""
        kinds: dict[Hashable, int] = {}
        near, far = self._states[:_WIDTH], self._states[_WIDTH:]
        for state in (*near, *self._chance.sample(far, len(far))):
            before = self._edges(state)
            for first in self._some(before.values()):
                after = self._edges(first.target)
                for key, second in self._some({**before, **after}.items()):
                    if not self._can_meet(first, second, is_later=key in after):
                        continue
                    if key == _key(first.label) and key not in after and message_of(first.label):
                        continue  # its message arrives once
                    early, late = before.get(key), after.get(key)
                    swapped = early and self._edges(early.target).get(_key(first.label))
                    commute = bool(late and swapped and late.target == swapped.target)
                    together = first.node == second.node or SYSTEM in (first.node, second.node)
                    effects = (one and one.changes for one in (first, swapped, early, late))
                    kind = first.label.action, second.label.action, together, commute, *effects
                    lanes = (first.label,), (second.label,)
                    both = (first.label.action, first.changes), kind
                    numbers = tuple(kinds.setdefault(one, len(kinds)) for one in both)
                    yield commute * (2 - together), _Choice(state, lanes, (), numbers)

    def _can_meet(self, first: _Edge, second: _Edge, *, is_later: bool) -> bool:
        """True if the second step can begin within the first."""
        is_shared = first.node == second.node != SYSTEM
        if second.label.kind in BY_ENVIRONMENT:
            return False
        if first.label.kind in _STARTS:
            is_there = is_shared or SYSTEM in (first.node, second.node)
            return is_later and is_there and (self._concurrent or not is_shared)
        if first.label.kind in BY_ENVIRONMENT:
            return False
        # A request may go on after its answer, and the node is free for the next one then.
        return self._concurrent or not is_shared or first.label.kind is Kind.REQUEST

    def _followed(self, choice: _Choice) -> OverlapCase:
        """The case with a further step or a recovery, which show what the adapter hides."""
        (first,), (second,) = choice.lanes
        ends = []
        for order in ((first, second), (second, first)):
            end = [choice.state]
            for label in order:
                end = self._after(end, label) or end
            ends += end
        node = client(first)
        ways = [way for way in self._recoveries(ends) if client(way[0]) in (node, SYSTEM)]
        if not ways or self._chance.random() < 0.5:
            steps = (one for one in self._working(ends[0]) if node in (one.node, SYSTEM))
            ways = [(one.label,) for one in steps if self._after(ends, one.label)] or ways
        return self._case(choice._replace(then=self._chance.choice(ways) if ways else ()))

    def longer(self, most: int) -> list[OverlapCase]:
        """Cases of three or four steps."""
        chosen = spread(self._longer(5 * most), self._chance)
        return [self._case(one) for one in chosen[:most]]

    def _longer(self, draws: int) -> Iterator[tuple[Hashable, _Choice]]:
        for _ in range(draws if self._states else 0):
            state, busy = self._chance.choice(self._states), set[str]()
            lanes = [self._lane(state, length, busy) for length in self._chance.choice(_SHAPES)]
            if all(lanes) and sum(map(len, lanes)) > 2:
                actions = sorted(tuple(label.action for label in lane) for lane in lanes)
                yield tuple(actions), _Choice(state, tuple(lanes))

    def _lane(self, state: int, length: int, busy: set[str]) -> tuple[Label, ...]:
        lane: list[_Edge] = []
        while len(lane) < length:
            if not (free := [one for one in self._working(state) if one.node not in busy]):
                break
            lane.append(self._chance.choice(free))
            state = lane[-1].target
        busy |= set() if self._concurrent else {one.node for one in lane} - {SYSTEM}
        return tuple(one.label for one in lane)

    def of_processes(self) -> list[OverlapCase]:
        """All instances of all processes, from states that they have not acted in."""
        firsts: dict[object, Label] = {}
        for state in range(min(self._graph.expanded, 10 * _FAR) if self._processes else 0):
            for label in self._spec.labels(state):
                if move := move_of(self._processes, label):
                    firsts.setdefault((move.process.name, move.arguments), label)
        lanes = tuple((one,) for one in firsts.values())
        cases = (self._case(_Choice(one, lanes)) for one in self._states[:_FREE] if lanes)
        return [replace(one, strict=self._ends) for one in cases]

    # -- faults ------------------------------------------------------------------------------------

    def crashes(self, most: int) -> list[OverlapCase]:
        """Cases of a step, with a crash and a restart that are possible before it and after it.

        The step may also be that restart.
        """
        return [self._case(one, CRASH) for one in spread(self._crashes(), self._chance)[:most]]

    def _crashes(self) -> Iterator[tuple[Hashable, _Choice]]:
        for state in self._states:
            for way in self._recoveries([state]):
                down = (self._after([state], way[0]) or [])[0] if way[1:] else state
                step = self._edges(down)[_key(way[-1])]
                kept = sum(map(ne, self._values(self._states[0]), self._values(down)))
                yield (step.label.action, kept), _Choice(down, ((step.label,),), way)
            for step in self._working(state):
                for way in self._recoveries([state, step.target]):
                    node = client(way[0])
                    is_own = node in (step.node, SYSTEM)
                    if is_own or not _is_peer(step.node, way[0]):
                        is_named = node in (show(one) for _, one in step.label.parameters)
                        kind = step.label.action, step.changes, way[0].action, is_own or is_named
                        choice = _Choice(state, ((step.label,),), way)
                        yield (
                            (*kind, self._lasting(state, step.target, way), is_own or node),
                            choice,
                        )

    def _lasting(self, before: int, after: int, way: Sequence[Label]) -> tuple[int, ...]:
        """The variables in which a step still shows after a recovery."""
        ends = [before, after]
        for label in way:
            ends = self._after(ends, label) or ends
        both = enumerate(zip(*map(self._values, ends), strict=True))
        return tuple(at for at, (old, new) in both if old != new)

    def _recoveries(self, states: Sequence[int]) -> Iterator[tuple[Label, ...]]:
        """The crashes that all states allow, each with the restart that it enables, if any."""
        before = self._edges(states[0])
        for crash in (one.label for one in before.values() if one.label.kind is Kind.CRASH):
            if down := self._after(states, crash):
                new = (one.label for key, one in self._edges(down[0]).items() if key not in before)
                restarts = (x for x in new if x.kind is Kind.RESTART and self._after(down, x))
                yield crash, *islice(restarts, 1)

    def cancellations(self, most: int) -> list[OverlapCase]:
        """Cases of a request, with a step or a recovery of its node that is possible either way."""
        found = []
        for state in self._states:
            for step in (x for x in self._working(state) if x.label.kind is Kind.REQUEST):
                steps = (one for one in self._working(state) if step.node in (one.node, SYSTEM))
                thens = [[x.label] for x in steps if self._after([step.target], x.label)]
                ways = self._recoveries([state, step.target])
                for then in (
                    *(thens or [[]]),
                    *(x for x in ways if client(x[0]) in (step.node, SYSTEM)),
                ):
                    kind = step.label.action, step.changes, *(one.action for one in then)
                    found.append((kind, _Choice(state, ((step.label,),), tuple(then))))
        return [self._case(one, CANCEL) for one in spread(found, self._chance)[:most]]


def _key(label: Label) -> Hashable:
    return label.action, label.parameters


def _is_peer(node: str, crash: Label) -> bool:
    """True if a node is of the same sort as the one that crashes."""
    sorts = (one.sort for _, one in crash.parameters if isinstance(one, Node))
    return any(node == show(Node(sort, at)) for sort in sorts for at in range(sort.size))


def spread(found: Iterable[tuple[Hashable, T]], chance: Random) -> list[T]:
    """Pairs of a kind and an item as items of each kind in turn: the first, and then any."""
    kinds: dict[object, list[T]] = {}
    for kind, item in found:
        kinds.setdefault(kind, []).append(item)
    mixed = ([first, *chance.sample(rest, len(rest))] for first, *rest in kinds.values())
    return list(_in_turn(mixed))


def _in_turn(lists: Iterable[Sequence[T]]) -> Iterator[T]:
    return (one for each in zip_longest(*lists) for one in each if one is not None)

"""Proposes the runs that test guards. Each is chosen after the one before it has been taken.

1. The code is led along the counterexample of each needed guard.
2. It is asked for the other forbidden steps, since it may keep a guard only in some states, or lack
   two of which either would do.
3. Wherever it has left the design, it is led on towards a violation, and then asked for every step.
4. Code has a history that the spec lacks. So it is asked again for the steps that it has refused:
   at once, after other refusals, after loops, on other ways to the same state, and in a long run.
5. It is given the messages that only the name of a field has kept from it.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Generator, Hashable, Iterable, Iterator
from random import Random

from quorate.traces.formatting import step_text

from ...judge.reactions import Reaction
from ..plan.states import spread
from .detours import Detour, Detours
from .graph import Edge, GivenUp
from .record import GuardRecord

_UNNEEDED_STEPS = 1000  # for guards that no claim needs alone
_AFTER_REFUSALS = 300  # steps of the runs that go on after refusals
_WALK = 8  # allowed steps of each such run
_LONG_RUN = 200  # steps
_ATTEMPTS = 4  # at one refused step, in a row
_DETOUR_STEPS = 1000  # for each guard
_DETOUR_ENDS = 200  # forbidden steps to which detours are looked for
_LONGEST = 30  # steps outside the design, of a run that is explored
_ROUTING_STATES = 100  # a sample in which guards that are guessed to route are tried
_ROUNDS = 200  # counterexamples along which the code is led

Runs = Iterator[list[Edge]]
_DetoursTo = Callable[[int], Iterable[tuple[Hashable, Detour]]]


class GuardProposer:
    """Proposes runs with about so many `steps` in all."""

    def __init__(self, record: GuardRecord, steps: int, seed: int) -> None:
        self._record = record
        self._graph = record.graph
        self._needed = record.needs.needed
        self._unneeded = record.needs.unneeded
        self._steps = steps
        self._end = record.steps + steps
        self._random = Random(seed)

    def runs(self) -> Runs:
        """Yield the runs. An empty one asks for a new session."""
        self._record.is_sample = not self._graph.is_whole
        self._record.is_followed = False
        for edges, _ in list(self._needed.values()):
            if all(edge.seen is None and self._is_open(edge) for edge in edges if edge.dropped):
                yield from self._lead(edges)
        yield from self._in_design()
        yield from self._lead_on(self._was_taken)
        yield from self._lead_on(self._may_be_taken)
        yield from self._outside()
        self._record.is_asking_again = True
        yield from self._after_refusals()
        detours = Detours(self._graph)
        yield from self._needed_after_detours(detours.to, share=1)
        yield from self._needed_after_detours(detours.with_loops_to, share=0.3)
        yield from self._retried()
        yield from self._misrouted()
        yield from self._in_long_run()
        yield from self._unneeded_after_detours(detours.to)

    def _in_design(self) -> Runs:
        """Ask for forbidden steps in the design's states: for all, or for each guard alike."""
        edges = self._in_turn(edge for edge in self._graph.forbidden if edge.seen is None)
        runs = {source: self._graph.run_to(source) for source in {edge.source for edge in edges}}
        budget = (self._end - self._record.steps) * 2 // 3
        chosen: dict[int, list[Edge]] = {}
        for edge in sorted(edges, key=lambda edge: edge.dropped <= self._unneeded):
            if edge.dropped <= self._unneeded:
                budget = min(budget, _UNNEEDED_STEPS)
            budget -= 1 if edge.source in chosen else 1 + len(runs[edge.source])
            if budget < 0:
                self._record.is_sample = True
                break
            chosen.setdefault(edge.source, []).append(edge)
        # In this order, a run often continues the one before it.
        for source in sorted(chosen, key=lambda source: [edge.end or 0 for edge in runs[source]]):
            yield from self._each(runs[source], chosen[source])

    def _in_turn(self, edges: Iterable[Edge]) -> list[Edge]:
        """Steps in a random order that takes the guards in turn."""
        return spread(((edge.dropped, edge) for edge in edges), self._random)

    def _each(self, run: list[Edge], edges: Iterable[Edge]) -> Runs:
        """Ask for some steps out of the state at the end of a run."""
        for edge in edges:
            if self._record.steps >= self._end:
                self._record.is_sample = True
            elif edge.seen is None and all(map(self._is_open, (*run, edge))):
                yield [*run, edge]
                if edge.seen is None:  # The code does not come to that state.
                    return

    def _lead_on(self, is_usable: Callable[[Edge], bool]) -> Runs:
        """Lead the code to violations, over some of the forbidden steps."""
        graph = self._graph
        most = self._record.needs.states
        for _ in range(_ROUNDS):
            try:
                found, _ = graph.search(graph.forbidden, is_usable, most, of_code=True)
            except GivenUp:  # The graph keeps its states, so the next search gets further.
                yield []
                continue
            if found is None:
                return
            yield from self._lead(found.edges)

    def _lead(self, edges: list[Edge]) -> Runs:
        """Take a new session along a counterexample, for as long as it follows."""
        yield []
        for at, edge in enumerate(edges):
            run = edges[: at + 1]
            if why := self._obstacle(run):
                edge.is_closed = True
                self._record.leave_undecided(run, why)
                return
            if not self._graph.is_of_design(edge):
                expected = edge.end
                yield run
                if edge.is_closed or edge.end is None or edge.end != expected:
                    return
        edges[-1].is_closed = True

    def _obstacle(self, run: list[Edge]) -> str:
        """The reason, if there is one, why the last step of a run must not be asked for."""
        last = run[-1]
        if self._graph.is_unsent(run, self._record.visible):
            awaited = self._graph.rule.network.receipt(last.label.action).variables
            hidden = ", ".join(sorted(awaited - self._record.visible))
            return f"the adapter does not show in {hidden} if the code has sent a message"
        if last.target is None and not last.dropped:
            return f"an assertion of the spec would then fail in {step_text(last.label)}"
        return ""

    def _outside(self) -> Runs:
        """Explore the code's states outside the design, where no other stage has compared it."""
        record = self._record
        if self._unneeded.issuperset(record.lacked):
            self._end = min(self._end, record.steps + 2 * _UNNEEDED_STEPS)
        record.is_followed = yield from self._explored()

    def _explored(self) -> Generator[list[Edge], None, bool]:
        """Ask for each step in those states. True if all were asked."""
        graph = self._graph
        record = self._record
        came: dict[int, Edge] = {}
        waiting = list(graph.forbidden)
        for edge in waiting:
            end = edge.end
            if edge.reaction is not Reaction.TAKEN or not self._is_open(edge):
                continue
            if end is None or end in came or end in graph.came or self._leaves_bounds(edge):
                continue
            run = graph.run_over(edge, came)
            outside_steps = sum(not graph.is_of_design(step) for step in run)
            if record.steps >= self._end or outside_steps > _LONGEST:
                return False
            came[end] = edge
            later = [x for x in graph.edges(end) if not graph.is_unsent([*run, x], record.visible)]
            yield from self._each(run, later)
            waiting += later
        return True

    def _after_refusals(self) -> Runs:
        """Take random runs of the design, and ask on the way for steps that were refused."""
        graph = self._graph
        kept = filter(self._is_kept, graph.forbidden)
        starts = [edge.source for edge in kept if not edge.dropped.isdisjoint(self._needed)]
        end = self._record.steps + min(_AFTER_REFUSALS, self._steps // 10)
        for _ in range(min(_WALK * len(starts), _AFTER_REFUSALS)):
            if self._record.steps < end:
                yield []
                yield from self._walk_from(self._random.choice(starts))

    def _walk_from(self, state: int) -> Runs:
        run = self._graph.run_to(state)
        for _ in range(_WALK):
            if refused := list(filter(self._is_kept, self._graph.edges(state))):
                for edge in filter(self._is_kept, self._random.choices(refused, k=3)):
                    yield [*run, edge]
            if not (allowed := self._graph.allowed.get(state)):
                return
            step, state = self._random.choice(allowed)
            run = [*run, step]
            yield run

    def _in_long_run(self) -> Runs:
        """Take one run in which rare actions go first, and ask on the way for refused steps."""
        graph = self._graph
        if not (starts := [edges[0].source for edges, _ in self._needed.values() if edges]):
            return
        state = starts[0]
        run = graph.run_to(state)
        taken = Counter[str]()
        yield []
        end = self._record.steps + min(_LONG_RUN, self._steps // 10)
        while self._record.steps < end and len(run) < _LONG_RUN:
            if not (allowed := graph.allowed.get(state)):
                return
            weights = [1 / (1 + taken[edge.label.action]) for edge, _ in allowed]
            step, state = self._random.choices(allowed, weights)[0]
            taken[step.label.action] += 1
            run = [*run, step]
            kept = filter(self._is_kept, graph.edges(state))
            if refused := [edge for edge in kept if not edge.dropped.isdisjoint(self._needed)]:
                yield [*run, (edge := self._random.choice(refused))]
                if self._was_taken(edge):
                    yield from self._lead_on(self._was_taken)
                    return

    def _retried(self) -> Runs:
        """Ask for the refused step of each guard's counterexample several times in a row."""
        for edges, _ in list(self._needed.values()):
            for edge in [edge for edge in edges if edge.dropped][:1]:
                yield []
                for _ in range(_ATTEMPTS):
                    if self._is_kept(edge):
                        yield edges[: edges.index(edge) + 1]

    def _needed_after_detours(self, detours_to: _DetoursTo, share: float) -> Runs:
        kept = filter(self._is_kept, self._graph.forbidden)
        edges = [edge for edge in kept if not edge.dropped <= self._unneeded]
        guards = {guard for edge in edges for guard in edge.dropped} - self._unneeded
        steps = share * min(_DETOUR_STEPS * len(guards), self._steps // 5)
        return self._after_detours(edges, detours_to, steps)

    def _unneeded_after_detours(self, detours_to: _DetoursTo) -> Runs:
        """Such a step breaks no claim, but stops a gate all the same."""
        kept = filter(self._is_kept, self._graph.forbidden)
        edges = [x for x in kept if x.dropped <= self._unneeded and not self._leaves_bounds(x)]
        return self._after_detours(edges, detours_to, min(_UNNEEDED_STEPS, self._steps) // 5)

    def _after_detours(self, refused: list[Edge], detours_to: _DetoursTo, steps: float) -> Runs:
        """Ask for refused steps after other runs. Steps that are known to do harm come first."""
        edges = self._in_turn(refused)
        shortest = {edge for found in self._needed.values() for edge in found.edges}
        edges.sort(key=lambda edge: (edge not in shortest, len(edge.dropped)))
        choices = (
            ((edge.dropped, edge in shortest, kind), (edge, detour))
            for edge in edges[:_DETOUR_ENDS]
            for kind, detour in detours_to(edge.source)
        )
        end = self._record.steps + steps
        for edge, detour in spread(choices, self._random):
            for run in detour:
                if self._record.steps >= end:
                    return
                if self._is_kept(edge):
                    yield [*run, edge]
                    if self._was_taken(edge):
                        yield from self._lead_on(self._was_taken)

    def _misrouted(self) -> Runs:
        """Ask for steps without a guard that is guessed to route, until the code takes one."""
        graph = self._graph
        if not graph.rule.guessed:
            return
        end = self._record.steps + _UNNEEDED_STEPS
        states = self._random.sample(list(graph.allowed), min(len(graph.allowed), _ROUTING_STATES))
        for edge in graph.misrouted(dict.fromkeys((*graph.with_new_messages(), *states))):
            if self._record.steps >= end:
                return
            if self._is_open(edge) and edge.dropped.isdisjoint(self._record.misrouted):
                yield []
                yield [*graph.run_to(edge.source), edge]

    def _is_kept(self, edge: Edge) -> bool:
        return edge.reaction is Reaction.REFUSED and self._is_open(edge)

    def _is_open(self, edge: Edge) -> bool:
        """False for a forbidden step that need not be asked for any more."""
        is_blocking = bool(edge.dropped) and edge.label.action in self._record.blocking
        return not is_blocking and self._record.missing.keys().isdisjoint(edge.dropped)

    def _leaves_bounds(self, edge: Edge) -> bool:
        """True for a step beyond a mere bound. Larger instances are the work of another stage."""
        return any(map(self._graph.rule.bounds.limits, edge.dropped & self._unneeded))

    def _was_taken(self, edge: Edge) -> bool:
        is_taken = edge.reaction is Reaction.TAKEN
        return is_taken and self._is_open(edge) and not self._leaves_bounds(edge)

    def _may_be_taken(self, edge: Edge) -> bool:
        if edge.is_withheld or not edge.dropped <= self._record.lacked.keys():
            return False
        if edge.dropped <= self._record.undecided.keys():
            return self._was_taken(edge)
        return self._is_open(edge) and not self._leaves_bounds(edge)

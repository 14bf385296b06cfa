"""Tests the guards of one instance on the code.

1. For each guard, a search of the spec without it says if a claim needs it.
2. The code is led along those counterexamples.
3. It is asked for the other forbidden steps, since it may keep a guard only in some states, or lack
   two of which either would do.
4. Wherever it has left the design, it is led on towards a violation, and then asked for every step.
5. Refused steps are mixed into runs of the design, since code may remember them to its harm.
"""

from __future__ import annotations

import random
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from functools import partial
from itertools import chain, zip_longest

from quorate.checkers.specs.explorer.queries.graph import StateGraph
from quorate.harness import outside
from quorate.harness.adapter import Adapter
from quorate.harness.assumptions import Assumptions
from quorate.harness.coroutines import strict_awaiting
from quorate.harness.lockstep.session_run import ReplayStopped
from quorate.harness.lockstep.setup import call_limit
from quorate.language.guards import Guard
from quorate.language.observable import unguarded
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.omissions import OmissionKind
from quorate.support.plurals import counted
from quorate.traces.formatting import step_text

from ..inputs import ConformanceOptions
from ..runner.timeouts import StopReason, run_with_timeouts
from .asking import GuardDriver, StepCount
from .graph import Counterexample, Edge, Reaction, UnguardedGraph
from .needed import LEAST_STATES, GuardNeeds
from .record import GuardCoverage, GuardRecord
from .rule import GuardRule

_STEPS_PER_STATE = 8
"""The steps of the budget that pay for one state outside the design: in each search for harm, and
in the searches for need together."""
_UNNEEDED_STEPS = 1000  # for guards that no claim needs alone
_AFTER_REFUSALS = 300  # steps of the runs that go on after refusals
_WALK = 8  # allowed steps of each such run
_LONGEST = 30  # steps outside the design, of a run that is explored
_ROUNDS = 200  # counterexamples along which the code is led
_HANGS = 2  # calls that do not return, after which the stage ends

_Phase = Callable[[GuardDriver], None]


def check_guards(
    explored: StateGraph,
    adapter: Adapter,
    options: ConformanceOptions,
    claims: Collection[str] | None,
    steps: int,
    deadline: Deadline,
) -> GuardCoverage:
    """Test the guards for some claims, or all, in about so many steps. Raises KeyboardInterrupt."""
    if not len(explored.initial):
        return GuardCoverage()
    instance = explored.instance
    rule = GuardRule(explored, Assumptions.of(adapter))
    semantics = unguarded(instance, rule.may_drop)
    if semantics is None:
        omission = OmissionKind.OTHER_GUARDS.of("the guards of a spec without source")
        return GuardCoverage(omissions=(omission,))
    graph = UnguardedGraph(semantics, rule, claims)
    if not (graph.claims or semantics.machine.has_assertions()):
        return GuardCoverage()
    states = max(steps // _STEPS_PER_STATE, LEAST_STATES)
    needs = GuardNeeds.of(graph, states, Deadline(deadline.remaining / 2))
    record = GuardRecord(graph, needs)
    done = StepCount(steps)
    tester = _GuardTester(graph, record, states, adapter, options, done)
    # The record is a new one, since a forbidden step may well block.
    with outside.recording(), strict_awaiting(adapter):
        tester.drive(deadline)
    return record.coverage(done.steps)


class _GuardTester:
    def __init__(
        self,
        graph: UnguardedGraph,
        record: GuardRecord,
        states: int,
        adapter: Adapter,
        options: ConformanceOptions,
        done: StepCount,
    ) -> None:
        self._graph = graph
        self._instance = graph.rule.instance
        self._adapter = adapter
        self._options = options
        self._done = done
        self._states = states
        self._record = record
        self._needed = record.needs.needed
        self._unneeded = record.needs.unneeded
        self._blocking: set[str] = set()
        self._rounds = 0

    def _phases(self) -> Iterator[_Phase]:
        yield self._lead_to_needed
        if self._options.strict and self._options.fail_fast and self._record.missing:
            return
        yield self._ask_in_design
        yield self._lead_on
        yield self._ask_outside
        yield self._go_on_after_refusals

    def drive(self, deadline: Deadline) -> None:
        """Ask the code. An action whose call does not return is not asked for again."""
        patience = self._options.step_limit
        for _ in range(_HANGS):
            driver = GuardDriver(
                self._graph,
                self._instance,
                self._adapter,
                self._options.flaws,
                patience,
                self._done,
            )
            ended = run_with_timeouts(
                driver,
                partial(driver, self._phases()),
                call_limit=call_limit(patience, self._adapter, self._instance.processes),
                idle_limit=patience,
                deadline=deadline,
                tell=lambda steps: self._options.progress(counted(steps, "step")),
            )
            for guard in driver.aftereffects.keys() & self._needed.keys():
                claim = driver.aftereffects[guard]
                why = f"the code refuses the step, but {claim} breaks later in the same session"
                self._record.undecided.setdefault(guard, why)
            if ended is StopReason.INTERRUPTED:
                raise KeyboardInterrupt
            self._record.is_late |= ended is StopReason.LATE
            if ended is not StopReason.STUCK:
                return
            self._note_hang(driver, f"did not return within {counted(patience, 'second')}")
        self._record.is_sample = True

    def _note_hang(self, driver: GuardDriver, what: str) -> None:
        steps = [*driver.path, *filter(None, [driver.asked])]
        for edge in [edge for edge in steps if edge.dropped][-1:]:
            self._blocking.add(edge.label.action)
        self._record.leave_undecided(steps, f"{driver.calls.doing} {what}")

    def _lead_to_needed(self, driver: GuardDriver) -> None:
        for counterexample in self._needed.values():
            if all(
                edge.seen is None and self._is_open(edge) for edge in _forbidden(counterexample)
            ):
                self._lead(driver, counterexample)

    def _ask_in_design(self, driver: GuardDriver) -> None:
        """Ask for forbidden steps in the design's states: for all, or for each guard alike."""
        graph = self._graph
        edges = [edge for edge in graph.forbidden if edge.seen is None]
        runs = {source: graph.run_to(source) for source in {edge.source for edge in edges}}
        budget = (self._done.most - self._done.steps) * 2 // 3
        chosen: dict[int, list[Edge]] = {}
        for edge in self._in_turn(edges):
            if edge.dropped <= self._unneeded:
                budget = min(budget, _UNNEEDED_STEPS)
            budget -= 1 if edge.source in chosen else 1 + len(runs[edge.source])
            if budget < 0:
                self._record.is_sample = True
                break
            chosen.setdefault(edge.source, []).append(edge)
        # In this order, a run often continues the one before it.
        for source in sorted(chosen, key=lambda source: [edge.end or 0 for edge in runs[source]]):
            self._ask_all(driver, runs[source], chosen[source])

    def _in_turn(self, edges: Iterable[Edge]) -> Iterator[Edge]:
        """Yield steps in a random order that takes the guards in turn, and unneeded ones last."""
        by_guards: dict[frozenset[Guard], list[Edge]] = {}
        for edge in edges:
            by_guards.setdefault(edge.dropped, []).append(edge)
        shuffle = random.Random(self._options.seed).shuffle
        for alike in by_guards.values():
            shuffle(alike)
        for is_unneeded in (False, True):
            lists = [x for key, x in by_guards.items() if (key <= self._unneeded) is is_unneeded]
            yield from filter(None, chain.from_iterable(zip_longest(*lists)))

    def _lead_on(self, driver: GuardDriver) -> None:
        """Lead the code to violations, over steps that it has taken or whose guards it lacks."""
        is_usable: Callable[[Edge], bool]
        for is_usable in (self._was_taken, self._may_be_taken):
            while self._rounds < _ROUNDS:
                found, _ = self._graph.search(self._graph.forbidden, is_usable, self._states)
                if found is None:
                    break
                self._rounds += 1
                self._lead(driver, found)

    def _ask_outside(self, driver: GuardDriver) -> None:
        """Explore the code's states outside the design, where no other stage has compared it."""
        graph = self._graph
        if self._unneeded.issuperset(self._record.lacked):
            self._done.most = min(self._done.most, self._done.steps + 2 * _UNNEEDED_STEPS)
        came: dict[int, Edge] = {}
        waiting = [edge for edge in graph.forbidden if edge.seen is not None]
        for edge in waiting:
            seen = edge.seen
            if seen is None or seen.reaction is not Reaction.TAKEN or not self._is_open(edge):
                continue
            if seen.broken is not None and not edge.is_closed:
                self._lead(driver, Counterexample(graph.run_over(edge, came), seen.broken.name))
            end = seen.target
            if seen.broken or end is None or end in came or end in graph.came:
                continue
            if self._leaves_bounds(edge):
                continue
            run = graph.run_over(edge, came)
            outside_steps = sum(not graph.is_of_design(step) for step in run)
            if self._done.steps >= self._done.most or outside_steps > _LONGEST:
                return
            came[end] = edge
            later = [x for x in graph.edges(end) if not self._unsent(driver, [*run, x])]
            self._ask_all(driver, run, [x for x in later if x.seen is None])
            waiting += later
        self._record.is_followed = True

    def _go_on_after_refusals(self, driver: GuardDriver) -> None:
        """Take random runs of the design, and ask on the way for steps that were refused."""
        graph = self._graph
        chance = random.Random(self._options.seed)
        refused = [edge for edge in graph.forbidden if self._is_kept(edge)]
        refused = [edge for edge in refused if not edge.dropped.isdisjoint(self._needed)]
        end = self._done.steps + min(_AFTER_REFUSALS, self._done.most // 10)
        for _ in range(min(_WALK * len(refused), _AFTER_REFUSALS)):
            if self._done.steps >= end or driver.aftereffects:
                return
            driver.close()
            with suppress(ReplayStopped, UsageError):
                self._walk_from(driver, chance.choice(refused).source, chance)

    def _walk_from(self, driver: GuardDriver, state: int, chance: random.Random) -> None:
        graph = self._graph
        run = graph.run_to(state)
        start = run[0].source if run else state
        for _ in range(_WALK):
            edges = graph.edges(state)
            refused = list(filter(self._is_kept, edges))
            for edge in chance.choices(refused, k=3) if refused else ():
                if driver.follow(start, run) is not None or not self._is_kept(edge):
                    return
                driver.ask(edge)
            allowed = [edge for edge in edges if not edge.dropped and edge.target in graph.came]
            if not allowed:
                return
            step = chance.choice(allowed)
            run.append(step)
            if step.target is None or driver.follow(start, run) is not None:
                return
            state = step.target

    def _is_kept(self, edge: Edge) -> bool:
        return edge.reaction is Reaction.REFUSED and self._is_open(edge)

    def _ask_all(self, driver: GuardDriver, run: list[Edge], edges: Sequence[Edge]) -> None:
        """Ask for some steps out of the state at the end of a run."""
        for edge in edges:
            if not all(map(self._is_open, (*run, edge))):
                continue
            if self._done.steps >= self._done.most:
                self._record.is_sample = True
                return
            if self._left_at(driver, [*run, edge], run) is not None:
                return
            driver.ask(edge)
            self._record.note([*run, edge])

    def _lead(self, driver: GuardDriver, counterexample: Counterexample) -> None:
        """Take a new session along a counterexample, for as long as it follows."""
        edges = counterexample.edges
        driver.close()
        for at, edge in enumerate(edges):
            run = edges[: at + 1]
            if why := self._obstacle(driver, run):
                edge.is_closed = True
                self._record.leave_undecided(run, why)
                return
            if self._left_at(driver, run, run[:-1]) is not None:
                edges[-1].is_closed = True
                return
            if self._graph.is_of_design(edge):
                continue
            earlier = edge.seen
            expected = edge.end
            seen = driver.ask(edge)
            self._record.note(run, is_new=earlier is None)
            if earlier is not None and earlier.broken and not seen.broken:
                why = f"{earlier.broken.name} broke in only one of two runs"
                self._record.leave_undecided(run, why)
            if seen.broken is not None:
                edge.is_closed = True
                self._record.judge(run)
                return
            if seen.target is None or seen.target != expected:
                return
        edges[-1].is_closed = True

    def _left_at(self, driver: GuardDriver, whole: list[Edge], run: list[Edge]) -> Edge | None:
        """Take the code along the `run` that begins a `whole`. It has followed that run before."""
        try:
            left = driver.follow(whole[0].source, run)
        except (ReplayStopped, UsageError) as error:
            driver.close()
            self._record.note_failure(whole, f"the session does not start: {error}")
            return whole[0]
        if left is not None:
            driver.close()
            self._record.note_failure(
                whole, f"on the way there, it differs at {step_text(left.label)}"
            )
        return left

    def _obstacle(self, driver: GuardDriver, run: list[Edge]) -> str:
        """The reason, if there is one, why the last step of a run must not be asked for."""
        last = run[-1]
        if self._unsent(driver, run):
            awaited = self._graph.rule.network.receipt(last.label.action).variables
            hidden = ", ".join(sorted(awaited - driver.visible))
            return f"the adapter does not show in {hidden} if the code has sent a message"
        if last.target is None and not last.dropped:
            return f"an assertion of the spec would then fail in {step_text(last.label)}"
        return ""

    def _unsent(self, driver: GuardDriver, run: list[Edge]) -> bool:
        """True if a run ends with the delivery of a message that the code was not seen to send."""
        graph = self._graph
        network = graph.rule.network
        last = run[-1]
        receipt = network.receipt(last.label.action)
        hidden = receipt.variables - driver.visible
        if not hidden or last.source in graph.came:
            return False
        fork = next(edge.source for edge in run if not graph.is_of_design(edge))
        if receipt.carriers:
            return network.lacks_message(last.label, graph.states[fork])
        return any(graph.named(fork)[name] != graph.named(last.source)[name] for name in hidden)

    def _is_open(self, edge: Edge) -> bool:
        """False for a forbidden step that need not be asked for any more."""
        is_blocking = bool(edge.dropped) and edge.label.action in self._blocking
        return not is_blocking and self._record.missing.keys().isdisjoint(edge.dropped)

    def _leaves_bounds(self, edge: Edge) -> bool:
        """True for a step beyond a mere bound. Larger instances are the work of another stage."""
        return any(map(self._graph.rule.is_bound, edge.dropped & self._unneeded))

    def _was_taken(self, edge: Edge) -> bool:
        return edge.reaction is Reaction.TAKEN and self._may_be_taken(edge)

    def _may_be_taken(self, edge: Edge) -> bool:
        if edge.is_withheld or not (
            edge.dropped <= self._record.lacked.keys() and self._is_open(edge)
        ):
            return False
        is_settled = edge.dropped <= self._record.undecided.keys()
        return not self._leaves_bounds(edge) and (edge.reaction is Reaction.TAKEN or not is_settled)


def _forbidden(counterexample: Counterexample) -> list[Edge]:
    return [edge for edge in counterexample.edges if edge.dropped]

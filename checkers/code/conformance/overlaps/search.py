"""Searches for races: a step begins in each gap of another, and then under random delays."""

from __future__ import annotations

import math
from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from contextlib import ExitStack, closing
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import chain, islice, repeat
from typing import NamedTuple

from quorate.harness.adapter import concurrency, threading_of
from quorate.harness.event_loop.resources import Moment
from quorate.harness.event_loop.scheduler import AbortReason
from quorate.harness.event_loop.sessions import ADAPTER
from quorate.harness.event_loop.threaded.threads import ScheduledThread
from quorate.harness.evidence.record import Fact, count_trial
from quorate.harness.lockstep.steps import BY_ENVIRONMENT, AllowedStep
from quorate.harness.outside import note_limit
from quorate.language.declare.processes import move_of
from quorate.language.ir.nodes import Kind
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.omissions.lists import has_interrupt
from quorate.traces.formatting import step_text
from quorate.traces.participants.events import SYSTEM
from quorate.traces.participants.nodes import node_doubt
from quorate.traces.spec_run import SpecRun
from quorate.traces.trace import Outcome, Trace

from ...interleaving import Interleaving, interleave
from ...interleaving.alarm import BLOCKS
from ..graph import SpecGraph
from ..overruns import shielded
from ..plan.cases import CasePlanner
from ..plan.gaps import meetings, pauses
from ..plan.rounds import Amount, weight, work_through
from ..plan.states import SampledStates, sampled
from ..probes.footprints import can_conflict, joined
from ..probes.probes import StepMoment
from ..probes.probing import StepProber, is_gated
from ..probes.sections import Interruption
from ..result import Divergence, DivergenceGroup, OverlapCoverage, campaign_trace, divergence_of
from ..runner.cases import HELD, Footprint, OverlapCase, OverlappingStep, orders
from ..runner.following import CodeFollower
from ..runner.scheduled import CaseRunner
from ..runner.second_key import keyed_cases
from ..runner.skipped import Skipped, skipped
from ..runner.watching import CaseDriver
from .lanes import DELAY, LaneRun

_FAILING = (
    "the code fails if steps of one node overlap, which counts only with `concurrent = True` "
    "in the adapter"
)
_FEW = 8  # runs of code that never waits
_COMPARED = 500  # runs that are all taken for the plainest failure; more end at the first
_LAST_RUNS = 0.5  # seconds for runs that begin at the time limit
_NO_END = 1e9  # seconds


class _Gap(NamedTuple):
    """A case, and the footprint of its first step `since` the gap before it."""

    case: OverlapCase
    since: Footprint = None


class _Run(NamedTuple):
    """A case as it can be judged, and the `footprint` of what has come between its first step."""

    judged: OverlapCase | Skipped
    has_failed: bool
    footprint: Footprint = None


@dataclass
class _OverlapSearch:
    """A search under way: the pairs that were probed, and the cases that ran or were left out."""

    amount: Amount
    moments: dict[Hashable, Sequence[StepMoment] | Skipped] = field(default_factory=dict)
    """The moments of each first step that was probed, after each way."""
    pairs: list[OverlapCase] = field(default_factory=list)
    ran: list[OverlapCase] = field(default_factory=list)
    failed: list[OverlapCase] = field(default_factory=list)
    tentative: list[OverlapCase] = field(default_factory=list)
    """The tentative cases that have failed."""
    left_out: list[tuple[OverlapCase, Skipped]] = field(default_factory=list)
    early: dict[str, Omission | None] = field(default_factory=dict)

    def leave_out(self, cases: Iterable[OverlapCase], found: Iterable[object]) -> None:
        """Note the cases for which the workers have `found` that they cannot be judged."""
        pairs = zip(cases, found, strict=False)
        self.left_out += [
            (x, why) for x, why in pairs if isinstance(why, Skipped) and not x.is_tentative
        ]


@dataclass
class OverlapTester(CaseRunner):
    """Looks for races between the steps of an instance."""

    def searched(
        self, spec: SpecGraph | SampledStates, amount: Amount
    ) -> tuple[OverlapCoverage, DivergenceGroup | None]:
        """Begin each kind of step in each gap of each kind, and then an amount of further cases."""
        states = sampled(spec, self.seed)
        planner = CasePlanner(
            states,
            self.seed,
            self._trusted,
            concurrent=self.concurrent,
            known=amount.progress.done,
            answering=self._subjects.answering,
        )
        search = _OverlapSearch(amount)
        has_gaps = self._take_plan(search, planner)
        aimed = len(search.ran)
        found = Interleaving()
        if search.failed:
            found = self._shown(min(search.failed, key=_plainness), states)
        elif not self.has_stopped:
            most = max(amount.units - aimed, 1 + amount.units // 4)
            can_wait = has_gaps or self.instance.processes
            found = self._at_random(search, planner, most if can_wait else min(most, _FEW))
        self.was_interrupted |= has_interrupt(found.omissions)
        has_failed_alone = any(
            x.kind is OmissionKind.SEQUENTIAL_FAILURE for _, x in search.left_out
        )
        self.is_late |= self.deadline.is_over and bool(found.hindrances or has_failed_alone)
        interrupted = sum(case.is_interrupted for case in search.ran[:aimed])
        found = replace(
            found,
            schedules=found.schedules - found.trivial + interrupted,
            different=found.different + interrupted,
            trivial=found.trivial + aimed - interrupted,
        )
        coverage = self._coverage(found, search)
        group = self._group(found)
        if group and found.failure and not self.was_interrupted:
            group = self._without_overlap(self._case_of(found.failure.schedule)) or group
        doubts = *coverage.doubts, *filter(None, search.early.values())
        if group is None and not self.was_interrupted:
            doubts += tuple(self._of_tentative(search, states))
        return replace(coverage, doubts=doubts), group

    def _shown(self, case: OverlapCase, states: SampledStates) -> Interleaving:
        """Take a failed case again, for its table, after a way that is as short as can be."""
        if not states.is_shortest(case.labels):
            case = self._shortened(case, self._fails)
        found = self._shown_again(case)
        if found.failure is not None:
            return found
        text = f"{case.actions} failed when they overlapped, but not a second time"
        return replace(found, omissions=(OmissionKind.UNREPEATED_FAILURE.of(text),))

    def _of_tentative(self, search: _OverlapSearch, states: SampledStates) -> Iterator[Omission]:
        """The doubts about failures that cannot happen if a node takes its steps in turn."""
        if self.concurrent is False:
            guesses = dict.fromkeys(map(self._guess_behind, search.tentative))
            yield from (node_doubt(self.instance, guess, _FAILING) for guess in guesses if guess)
        elif search.tentative and self.possible_race is None:
            found = self._shown(min(search.tentative, key=_plainness), states)
            self._note_possible_race(self._group(found))
            yield from found.omissions if found.failure is None else ()

    def _without_overlap(self, case: OverlapCase) -> DivergenceGroup | None:
        """The plain divergence of a failed case, if its steps also fail one after the other."""
        if case.second_key or self._is_of_processes(case) or self._choices.background:
            return None
        runs = self._paths.in_turn(case)
        found = self.in_workers(self._divergence_in, runs, bool, is_needed=True)
        if (last := found[-1]) is None:
            return None
        length, first = last
        run = runs[len(found) - 1].until(length)
        first = replace(first, state=run.states[max(length - 1, 0)])
        return DivergenceGroup(first, 1, campaign_trace(self.instance, run, first.reason))

    def _is_too_early(self, search: _OverlapSearch, case: OverlapCase) -> bool:
        """True if a case fails in a restart of a node that never refuses or delays a step.

        Its server may listen only after the recovery, and so the failure is noted as a doubt.
        """
        if not case.is_of_restart or not case.moment:
            return False
        restart, step = (step.action for step in case.steps)
        if restart not in search.early:
            pairs = (pair for pair in search.pairs if pair.steps[0].action == restart)
            others = {pair.steps[1].action: replace(pair, moment=case.moment) for pair in pairs}
            gates = self.in_workers(self._has_gate, [case, *others.values()], is_needed=True)
            doubt = OmissionKind.EARLY_STEP.of(f"{step} during {restart}")
            search.early[restart] = None if any(gates) else doubt
        return search.early[restart] is not None

    def _take_plan(self, search: _OverlapSearch, planner: CasePlanner) -> bool:
        """Take the cases without delays. Return False if no step has a gap."""
        amount = search.amount
        waits = amount.progress.waits
        lone = [case for case in planner.lone() if not waits.get(case.kinds[0])]
        self._probe(search, lone)
        for case in lone:
            moments = search.moments.get(_first_step(case), ())
            has_gap = isinstance(moments, Skipped) or any(x.is_gap for x in moments)
            waits[case.kinds[0]] = has_gap or waits.get(case.kinds[0], False)
        waiting = {kind for kind, has_gap in waits.items() if has_gap}
        if not waiting:
            search.pairs += planner.pairs(is_fit=self._is_within_bounds, most=100 * _FEW).first
            return False
        units = amount.units
        amount.take(
            planner.pairs(waiting, self._is_within_bounds),
            units * 3 // 4,
            partial(self._meet, search, self._gaps),
        )
        if self.plan.has_round_trips:
            work_through(planner.takeovers(), units // 3, partial(self._meet, search, self._pauses))
        if self.plan.code_chooses:  # A second key need not come the same way.
            return True
        writes = [x for x in search.ran if not x.then or x.then[:1] not in x.lanes]
        keyed = (keyed_cases(case, self.adapter, self._paths) for case in writes)
        work_through(chain.from_iterable(keyed), units // 3, partial(self._take_each, search))
        return True

    def _is_within_bounds(self, case: OverlapCase) -> bool:
        """False if an order of the steps leaves the instance, where the spec allows anything."""
        start = case.states[-1]
        for first, second in orders(case.lanes):
            for _, between in self._paths.taken(start, [first]):
                is_possible = self._paths.taken(between, [second])
                if not is_possible and self._subjects.is_past_bound(between, second):
                    return False
        return not self._with_sight(case).is_blind

    def _probe(self, search: _OverlapSearch, cases: Iterable[OverlapCase]) -> None:
        """Learn the moments of the first steps of some cases."""
        new = {key: case for case in cases if (key := _first_step(case)) not in search.moments}
        found = self.in_workers(self._first_moments, list(new.values()))
        search.moments.update(zip(new, found, strict=False))

    def _meet(
        self,
        search: _OverlapSearch,
        placed: Callable[[OverlapCase, Sequence[StepMoment]], Iterable[_Gap]],
        pairs: list[OverlapCase],
    ) -> int | None:
        """Take pairs at each place in their first steps. See `Taker`."""
        if search.failed:
            return None
        self._probe(search, pairs)
        search.pairs += pairs
        found = [search.moments.get(_first_step(pair)) for pair in pairs]
        search.leave_out(pairs, found)
        progress = search.amount.progress
        is_needless = self._has_possible_race(search)
        rows = []
        for pair, moments in zip(pairs, found, strict=True):
            own = list(placed(pair, moments or ()))
            rows.append([gap for gap in own if not (gap.case.is_tentative and is_needless)])
            if moments is not None and not own and pair.kinds not in progress.done:
                progress.planned.discard(pair.kinds)
        return self._take(search, list(filter(None, rows)))

    def _has_possible_race(self, search: _OverlapSearch) -> bool:
        return self.concurrent is None and bool(search.tentative or self.possible_race)

    def _gaps(self, pair: OverlapCase, moments: Sequence[StepMoment]) -> Iterator[_Gap]:
        """A pair in each gap of its first step in which the second can begin."""
        return self._placed(pair, meetings(moments, may_hold=not pair.is_of_restart))

    def _pauses(self, pair: OverlapCase, moments: Sequence[StepMoment]) -> Iterator[_Gap]:
        return self._placed(pair, pauses(moments))

    def _placed(self, pair: OverlapCase, moments: Iterable[StepMoment]) -> Iterator[_Gap]:
        """A node that takes its steps in turn is free for the next once it has answered."""
        must_wait = self._take_turns(pair)
        may_overlap = not must_wait or self.concurrent is None or self._guess_behind(pair)
        passed: list[Footprint] = []
        for moment in moments:
            passed.append(moment.since)
            if moment.is_gap and (may_overlap or moment.is_answered):
                is_tentative = must_wait and not moment.is_answered
                case = replace(pair, moment=moment.at, is_shown=moment.is_shown)
                yield _Gap(replace(case, is_tentative=is_tentative), joined(passed))
                passed = []

    def _take_each(self, search: _OverlapSearch, cases: list[OverlapCase]) -> int | None:
        """See `Taker`."""
        return self._take(search, [[_Gap(case)] for case in cases])

    def _take(self, search: _OverlapSearch, rows: list[list[_Gap]]) -> int | None:
        """Take pairs in their gaps without delays, and note how they end. See `Taker`."""
        if search.failed:
            return None
        is_long = sum(map(len, rows)) > _COMPARED
        is_hasty = self.plan.fail_fast or self.plan.has_round_trips or is_long

        def is_last(runs: dict[int, _Run] | None) -> bool:
            return runs is None or (is_hasty and any(map(_is_race, runs.values())))

        found = self.in_workers(self._swept, rows, is_last)
        self.is_late |= None in found
        results = [runs for runs in found if runs is not None]
        every = zip(rows, results, strict=False)
        taken = [(row[at].case, run) for row, runs in every for at, run in runs.items()]
        search.leave_out((case for case, _ in taken), (run.judged for _, run in taken))
        for case, (judged, has_failed, _) in taken:
            if judged:
                search.ran.append(judged.at(case))
            if judged and has_failed and case.is_tentative:
                search.tentative.append(judged.at(case))
            elif judged and has_failed and not self._is_too_early(search, judged.at(case)):
                search.failed.append(judged.at(case))
        progress = search.amount.progress
        kinds = [row[0].case.kinds for row in rows]
        progress.done |= progress.planned.intersection(kinds).difference(kinds[len(results) :])
        return None if search.failed or self.has_stopped else sum(weight(x) for x, _ in taken)

    def _at_random(self, search: _OverlapSearch, planner: CasePlanner, most: int) -> Interleaving:
        """Run processes, pairs and longer cases under random delays."""
        share = 1 + most // 10
        plain = [*islice(filter(self._begin_together, search.pairs), share if search.ran else most)]
        again = [case for case in search.ran if not (case.is_blind or case.second_key)]
        again = [x for x in again if not (x.is_tentative and search.tentative)]
        again = again[:: 1 + len(again) // share]
        again = [replace(x, moment=x.meeting) if x.moment.resource == HELD else x for x in again]
        longer = planner.longer(share)
        if not self.concurrent:
            longer = [replace(case, is_tentative=case.is_within_a_node) for case in longer]
            longer = [
                x for x in longer if not x.is_tentative or (search.ran and not search.tentative)
            ]
        chosen = [*planner.of_processes(), *plain, *longer, *again][:most]
        fair = self.in_workers(self._fair, chosen)
        search.leave_out(chosen, fair)
        self.cases = [
            case.at(original) for original, case in zip(chosen, fair, strict=False) if case
        ]
        for case in self.cases:  # once, and not in each process of the search
            self._with_sight(case)
        found = Interleaving() if self.has_stopped else self._with_delays(search, most)
        search.ran += [case for case in self.cases[: found.schedules] if len(case.lanes) > 1]
        return found

    def _with_delays(self, search: _OverlapSearch, most: int) -> Interleaving:
        """Run the cases under random delays. One that fails without overlap too is no race."""
        while self.cases:
            each = sum(map(weight, self.cases)) // len(self.cases)
            runs = min(math.ceil(most / each), 200 * len(self.cases))
            found = self._delayed_runs(runs)
            case = found.failure and self._case_of(found.failure.schedule)
            if not case:
                self.is_late |= self.deadline.is_over and found.schedules < runs
                return found
            if case.is_tentative or not self._is_too_early(search, case):
                why = self._apart(partial(self._fair, every=True), case)
                if why and not case.is_tentative:
                    return found
                if why:
                    search.tentative.append(case)
                    if self.concurrent is None:
                        self._note_possible_race(self._group(found))
                    self.cases = [other for other in self.cases if not other.is_tentative]
                    continue
                search.leave_out((x for x in self.cases if x.actions == case.actions), repeat(why))
            self.cases = [other for other in self.cases if other.actions != case.actions]
        return Interleaving()

    @shielded()
    def _delayed_runs(self, runs: int) -> Interleaving:
        return interleave(
            self.overlap,
            schedules=runs,
            time_limit=min(max(self.deadline.remaining, _LAST_RUNS), _NO_END),
            max_delay=DELAY,
            fixed_clocks=True,
            preemptive=self._threaded,
            progress=lambda text: self.tell(f"{text}, of {runs:,} with delays"),
            seed=self.seed,
            workers=self.workers,
        )

    def repeated(self, trace: Trace) -> tuple[Interleaving, DivergenceGroup | None]:
        """A step that the adapter now keeps from a node that is starting is no failure."""
        found, group = super().repeated(trace)
        (case,) = self.cases
        if group is None or case.strict or not case.is_of_restart:
            return found, group
        moments = self._apart(self._first_moments, case)
        if any(moment.is_shown for moment in moments or () if moment.at == case.meeting):
            return found, group
        return Interleaving(schedules=1, different=1), None

    def _coverage(self, found: Interleaving, search: _OverlapSearch) -> OverlapCoverage:
        cases = {(case.states[-1], case.lanes): case for case in search.ran}.values()
        pairs = [case for case in cases if len(case.steps) == 2 and self._begin_together(case)]
        never = {pair.actions for pair in pairs} - {
            case.actions for case in cases if not case.is_blind
        }
        blind = sum(case.is_blind for case in cases)
        # Nobody can deliver a message before it is sent, and no code refuses a fault.
        unguarded = {
            (case.states[-1], case.lanes): why.kind.of(why.words)
            for case, why in search.left_out
            if not why.is_past_bound
            if why.step.kind not in BY_ENVIRONMENT or why.kind is OmissionKind.SEQUENTIAL_FAILURE
            if self._begin_together(case) or case.steps[-1].kind is not Kind.DELIVER
            if why.step.kind is not Kind.DELIVER or self._paths.taken(case.states[-1], [why.step])
        }
        doubts = sorted({*unguarded.values()}, key=str)
        names = tuple(sorted({case.actions for case in cases if case.is_blind}))
        return OverlapCoverage(
            search=found,
            cases=len(cases),
            left_out=len(unguarded),
            blind=blind,
            unjudged=tuple(sorted(never)),
            same_node=concurrency(self.adapter) is not False,
            doubts=tuple(doubts),
            blind_actions=names,
            on_two_keys=sum(case.is_interrupted and case.second_key > 0 for case in search.ran),
            should_wait=bool(concurrency(self.adapter)) or threading_of(self.adapter) is not False,
        )

    def _begin_together(self, case: OverlapCase) -> bool:
        """True if the first step of each lane is possible at the start, and may run beside all."""
        firsts = [lane[0] for lane in case.lanes]
        is_open = all(self._paths.taken(case.states[-1], [first]) for first in firsts)
        return is_open and not case.is_of_restart and not self._take_turns(case)

    def _take_turns(self, case: OverlapCase) -> bool:
        nodes = [case.node(label) for lane in case.lanes[1:] for label in lane]
        node = case.node(case.steps[0])
        return not self.concurrent and node != SYSTEM and node in nodes

    def _reason(self, case: OverlapCase, ending: AbortReason) -> str:
        text = ending.text
        if ending.data is None and not self._is_of_processes(case):
            text += f", while {' and '.join(map(step_text, case.steps))} overlap"
        if ending.data is None and case.second_key:
            text += " on two keys"
        if case.is_of_restart:
            text += "; the adapter passed that step to a node that was still starting"
        return text

    def _is_of_processes(self, case: OverlapCase) -> bool:
        return move_of(self.instance.processes, case.lanes[0][0]) is not None

    # -- in the workers ----------------------------------------------------------------------------

    def _divergence_in(self, run: SpecRun) -> tuple[int, Divergence] | None:
        """Take a run as the stage `transitions` does. Return the steps up to a failure, and it."""
        runner = self._runner
        earlier = runner.steps
        steps = (AllowedStep(*step) for step in self._paths.steps(*run))
        stops = runner.take(runner.named(run.states[0]), steps)
        if not stops or stops[0].stopped.outcome in (Outcome.INCONCLUSIVE, Outcome.ADAPTER_ERROR):
            return None
        follower = CodeFollower(runner, self._choices)
        if follower.may_explain(run, stops[0].stopped) and follower.makes_own_choice(run):
            return None
        length = runner.steps - earlier
        label = run.labels[length - 1] if length else None
        return length, divergence_of(stops[0].stopped, (), label)

    async def _moments(self, case: OverlapCase, driver: CaseDriver) -> list[StepMoment]:
        """Take the first step, and return its moments."""
        (first,) = self._paths.lane(case.states[-1], case.steps[:1])
        way = self._paths.steps(case.states, case.labels) if case.is_of_restart else ()
        crashes = (step.changes for step in way if step.label.kind is Kind.CRASH)
        restored = first.changes & set().union(*crashes)
        moments = await StepProber(driver, first, restored).for_overlap()
        await driver.follow(first)
        return [moment._replace(is_shown=moment.is_shown or not restored) for moment in moments]

    def _first_moments(self, case: OverlapCase) -> Sequence[StepMoment] | Skipped:
        found, ending = self.run_case(case, partial(self._moments, case))
        if found is None and ending is not None and ending.signature != BLOCKS:
            return Skipped(case.steps[0], case.actions, OmissionKind.SEQUENTIAL_FAILURE)
        return found or []

    def _has_gate(self, case: OverlapCase) -> bool:
        """True if the code or the adapter keeps steps from a node that is down or starting."""
        (restart,), (step,) = self._paths.lanes(case)
        probes = (
            partial(is_gated, restart, step, at)
            for at in (Moment(), Moment(number=1), case.meeting)
        )
        return any(self.run_case(case, probe)[0] for probe in probes)

    def _swept(self, gaps: Sequence[_Gap]) -> dict[int, _Run] | None:
        """Run a pair in its gaps, up to a race. Return the runs by the numbers of their gaps.

        A gap needs no run if the lines since the last run commute with what came between in that.
        The result is None if the time limit comes first.
        """
        runs: dict[int, _Run] = {}
        footprint = None
        for at, gap in enumerate(gaps):
            if self._deadline.is_over:
                return None
            if can_conflict(gap.since, footprint):
                can_save = any(following.since is not None for following in gaps[at + 1 : at + 2])
                run = runs[at] = self._judged(gap.case, with_footprint=can_save)
                footprint = run.footprint
                if _is_race(run):
                    break
        return runs

    def _judged(self, case: OverlapCase, *, with_footprint: bool = False) -> _Run:
        """Run a case without delays."""
        seen = list[Footprint]()
        test = partial(self._test, case, tell=seen.append if with_footprint else None)
        is_interrupted, ending = self.run_case(case, test)
        footprint = seen[-1] if seen else None
        if ending is None or ending.signature == BLOCKS:  # The campaign names a line that blocks.
            judged = replace(self._with_sight(case), is_interrupted=bool(is_interrupted))
            return _Run(judged, has_failed=False, footprint=footprint)
        fair = self._fair(replace(case, fails_in_adapter=ending.raised_by == ADAPTER), every=True)
        if not fair:
            note_limit(OmissionKind.UNJUDGED_STATE, (step.action for step in case.steps))
        if not fair or fair.strict == case.strict:
            return _Run(fair, has_failed=True)
        has_failed = self.run_case(fair, partial(self._test, fair))[1] is not None
        return _Run(fair, has_failed, footprint)

    def _fails(self, case: OverlapCase) -> bool:
        run = self._judged(case)
        return run.has_failed and run.judged == case

    def _fair(self, case: OverlapCase, *, every: bool = False) -> OverlapCase | Skipped:
        """The case as it can be judged, unless the code fails it even one step at a time.

        That happens if the adapter relies on a guard of the spec, so the orders with a forbidden
        step are tried. It also happens if it relies on the state that it is told: see `every`.
        """
        self._watch_way(case)
        if case.second_key or self._is_of_processes(case) or len(case.lanes) < 2:
            return case
        start = case.states[-1]
        for steps in orders(self._paths.lanes(case)):
            taken = self._paths.taken(start, (step.label for step in steps))
            is_forbidden = len(taken) < len(steps)
            if every or is_forbidden:
                runs = list[LaneRun]()
                # The code may only have put off a forbidden step. Those that follow show that.
                then = case.then if every and is_forbidden else ()
                order = *steps, *self._paths.lane(taken[-1][1] if taken else start, then)
                done, ending = self.run_case(
                    case, partial(self._one_by_one, case, order, runs.append)
                )
                if self._way.has_left:
                    return case
                history = runs[0].history if runs else self._paths.history(case)
                if not done or ending or not self._judge.judge(replace(history, strict=False)):
                    return skipped(self._subjects, case, [step.label for step in order], history)
                case = replace(case, strict=case.strict and bool(self._judge.judge(history)))
        # An adapter that shows a node as down, and refuses nothing, relies on the guard as well.
        if case.strict or case.is_shown:
            return self._with_sight(case)
        restart = case.steps[0]
        step = case.steps[-1]
        return Skipped(step, f"`{step.action}` before `{restart.action}`")

    def _with_sight(self, case: OverlapCase) -> OverlapCase:
        every = orders(case.own_lanes)
        return replace(case, is_blind=self._judge.can_leave(self._paths.history(case), every))

    async def _one_by_one(
        self,
        case: OverlapCase,
        order: Sequence[OverlappingStep],
        begun: Callable[[LaneRun], None],
        driver: CaseDriver,
    ) -> bool:
        begun(run := LaneRun(self._subjects, case, driver))
        return await run.one_by_one(order)

    async def _test(
        self, case: OverlapCase, driver: CaseDriver, tell: Callable[[Footprint], None] | None = None
    ) -> bool:
        """Return True if a step was interrupted. `tell` hears the footprint of that."""
        run = LaneRun(self._subjects, case, driver)
        driver.loop.scheduler.fault_free = False
        with ExitStack() as undo:

            def follow(stopped: list[ScheduledThread]) -> None:
                if tell is not None:
                    undo.enter_context(closing(Interruption(driver, stopped, tell)))

            run.before_others = follow
            work = run.run_processes if self._is_of_processes(case) else run.overlap
            for task in await work():
                task.cancel()
        if run.is_interrupted:
            count_trial(Fact.OVERLAPS, case.steps)
        return run.is_interrupted


def _first_step(case: OverlapCase) -> Hashable:
    return case.states[0], case.labels, case.steps[0]


def _plainness(case: OverlapCase) -> tuple[bool, int]:
    """A key by which the failure comes first that is easiest to understand."""
    return case.fails_in_adapter, len(case.labels)


def _is_race(run: _Run) -> bool:
    """True for a failure that cannot turn out to be a mere doubt, and is the code's."""
    case, has_failed, _ = run
    return (
        has_failed
        and isinstance(case, OverlapCase)
        and not (case.is_of_restart or case.fails_in_adapter or case.is_tentative)
    )

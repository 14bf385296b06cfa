"""Searches for races: a step begins at each await of another, and then under random delays."""

from __future__ import annotations

from collections import Counter
from collections.abc import Awaitable, Callable, Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import lru_cache, partial
from itertools import chain, islice, repeat
from random import Random
from typing import Any, TypeVar

from quorate.harness.event_loop.moments import REQUESTS
from quorate.harness.event_loop.resources import Moment
from quorate.harness.event_loop.scheduler import AbortReason
from quorate.harness.event_loop.sessions import ADAPTER
from quorate.harness.evidence.record import Fact, count_trial
from quorate.harness.lockstep.steps import BY_ENVIRONMENT, AllowedStep
from quorate.harness.outside import note_limit
from quorate.language.declare.processes import move_of
from quorate.language.ir.nodes import Kind
from quorate.language.roles.table import Guess
from quorate.support.limits import NO_DEADLINE, NO_TIME, Deadline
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
from ..probes.probes import StepMoment
from ..probes.probing import StepProber, is_gated
from ..result import Divergence, DivergenceGroup, OverlapCoverage, campaign_trace, divergence_of
from ..runner.cases import HELD, PAUSED, OverlapCase, OverlappingStep, orders
from ..runner.scheduled import CaseRunner
from ..runner.second_key import keyed_cases
from ..runner.skipped import Skipped, skipped
from ..runner.watching import CaseDriver
from ..sampling.priorities import LIVE_READER, Likeness, meeting_ranks, ranked
from ..sampling.sampler import GuessedNodeSampler, OverlapSampler
from ..sampling.states import SampledStates, sampled, spread
from ..totals import total_schedules
from .lanes import DELAY, LaneRun

T = TypeVar("T")

_UNTRIED = "steps of one node were not overlapped, for lack of time"
_FAILING = (
    "the code fails if steps of one node overlap, which counts only with `concurrent = True` "
    "in the adapter"
)
_FEW = 20  # random runs on a real server, beyond as many as were aimed


@dataclass
class _OverlapSearch:
    """A search under way: the pairs that were probed, and the cases that ran or were left out."""

    deadline: Deadline
    options: dict[str, Any]
    pairs: list[OverlapCase] = field(default_factory=list)
    ran: list[OverlapCase] = field(default_factory=list)
    left_out: list[tuple[OverlapCase, Skipped]] = field(default_factory=list)
    early: dict[str, Omission | None] = field(default_factory=dict)
    is_late: bool = False

    def leave_out(self, cases: Iterable[OverlapCase], found: Iterable[object]) -> None:
        """Note the cases for which the workers have `found` that they cannot be judged."""
        pairs = zip(cases, found, strict=False)
        self.left_out += [(case, why) for case, why in pairs if isinstance(why, Skipped)]


@dataclass
class OverlapTester(CaseRunner):
    """Looks for races between the steps of an instance."""

    def __post_init__(self) -> None:
        super().__post_init__()
        self._sampler = lru_cache(1)(
            partial(OverlapSampler, trusted=self._trusted, concurrent=self._concurrent)
        )
        self._delayed: dict[tuple[OverlapCase, ...], Interleaving] = {}

    def searched(
        self, spec: SpecGraph | SampledStates, schedules: int, seconds: float, **options: Any
    ) -> tuple[OverlapCoverage, DivergenceGroup | None]:
        """Search a sample of the cases in some states. The options are those of `interleave`."""
        states = sampled(spec, options["seed"])
        sampler = self._sampler(states, options["seed"])
        sampler.rewind()
        search = _OverlapSearch(self.end.within(seconds), options)
        if self.plan.has_round_trips:
            failed = self._at_round_trips(search, sampler, schedules * 7 // 8, seconds)
            schedules = min(schedules, 2 * len(search.ran) + _FEW)
        else:
            failed = self._at_awaits(search, sampler, schedules * 3 // 4, seconds)
        failed = [case for case in failed if not self._is_too_early(search, case)]
        aimed = len(search.ran)
        if failed:
            case = min(failed, key=lambda case: (case.fails_in_adapter, len(case.labels)))
            if not states.has_shortest_ways:
                case = self._shortened(case, self._fails)
            found = self._shown_again(case)
            if found.failure is None:
                text = f"{self.cases[0].actions} failed when they overlapped, but not a second time"
                found = replace(found, omissions=(OmissionKind.UNREPEATED_FAILURE.of(text),))
        elif self.has_paused or self.was_interrupted:
            found = Interleaving()
        else:
            self.share = 1.0  # The last runs are not worth a pause.
            left = max(schedules - aimed, schedules // 8)  # A second key adds cases.
            found = self._at_random(search, sampler, left)
        omissions = found.omissions
        has_failed_alone = any(
            why.kind is OmissionKind.SEQUENTIAL_FAILURE for _, why in search.left_out
        )
        may_have_cut_runs = search.deadline.is_over and (found.hindrances or has_failed_alone)
        effects: dict[Guess, str] = {}
        is_over = found.failure is not None or self.has_paused or self.was_interrupted
        if sampler.guesses and not (is_over or has_interrupt(omissions)):
            effects = self._despite(sampler.guesses, search, states, 1 + schedules // 4)
        if search.is_late or may_have_cut_runs:
            omissions += (OmissionKind.STOPPED.of(NO_TIME),)
        interrupted = sum(case.is_interrupted for case in search.ran[:aimed])
        found = replace(
            found,
            schedules=found.schedules - found.trivial + interrupted,
            different=found.different + interrupted,
            trivial=found.trivial + aimed - interrupted,
            omissions=omissions,
            seconds=search.deadline.elapsed,
        )
        coverage = self._coverage(found, search)
        doubts = *coverage.doubts, *filter(None, search.early.values())
        doubts += tuple(node_doubt(self.instance, *entry) for entry in effects.items())
        group = self._group(found)
        if group and found.failure and not self.was_interrupted:
            group = self._without_overlap(self._case_of(found.failure.schedule)) or group
        return replace(coverage, doubts=doubts), group

    def _without_overlap(self, case: OverlapCase) -> DivergenceGroup | None:
        """The plain divergence of a failed case, if its steps also fail one after the other."""
        if case.second_key or self._is_of_processes(case):
            return None
        runs = self._paths.in_turn(case)
        found = self.in_workers(self._divergence_in, runs, 1, NO_DEADLINE, is_last=bool)
        if (last := found[-1]) is None:
            return None
        length, first = last
        run = runs[len(found) - 1].until(length)
        first = replace(first, state=run.states[max(length - 1, 0)])
        return DivergenceGroup(first, 1, campaign_trace(self.instance, run, first.reason))

    def _despite(
        self, guesses: Iterable[Guess], main: _OverlapSearch, states: SampledStates, most: int
    ) -> dict[Guess, str]:
        """Overlap steps that are only guessed to be of one node. Return the guesses that matter.

        A failure is no finding, since a real node may well take one step at a time.
        """
        search = _OverlapSearch(main.deadline, main.options)
        seed = search.options["seed"]
        sampler = GuessedNodeSampler(states, seed, self._trusted)
        pairs = list(islice(sampler.pairs(), most))
        probed = zip(pairs, self._all(search, self._meetings, pairs), strict=False)
        meetings = ((awaits, x.at(pair)) for pair, some in probed for awaits, x in some or ())
        aimed = spread(meetings, Random(seed))[:most]
        judged = zip(aimed, self._all(search, self._judged, aimed), strict=False)
        failed = [case for case, (_, has_failed) in judged if has_failed]
        effects = dict.fromkeys(guesses if search.is_late else (), _UNTRIED)
        if not (failed or search.is_late or self.has_paused or self.was_interrupted):
            counting = self.cases
            search.pairs = pairs
            found = self._at_random(search, sampler, most)
            if found.failure:
                failed.append(self._case_of(found.failure.schedule))
            self.cases = counting
            if has_interrupt(found.omissions):
                raise KeyboardInterrupt
        main.is_late |= search.is_late and not failed  # The next turn goes on with them.
        return effects | {case.guess: _FAILING for case in failed if case.guess}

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
            gates = self.in_workers(self._has_gate, [case, *others.values()], 1, NO_DEADLINE)
            doubt = OmissionKind.EARLY_STEP.of(f"{step} during {restart}")
            search.early[restart] = None if any(gates) else doubt
        return search.early[restart] is not None

    def _all(
        self,
        search: _OverlapSearch,
        work: Callable[[OverlapCase], T],
        cases: list[OverlapCase],
        deadline: Deadline | None = None,
        is_last: Callable[[T], bool] = lambda _: False,
    ) -> list[T]:
        found = self.in_workers(
            work, cases, search.options["workers"], deadline or search.deadline, is_last
        )
        search.is_late |= len(found) < len(cases) and not is_last(found[-1])
        return found

    def _at_awaits(
        self, search: _OverlapSearch, sampler: OverlapSampler, most: int, seconds: float
    ) -> list[OverlapCase]:
        """Begin steps at the awaits of others, first those not yet seen together. Return failures.

        A first round of probes shows which kinds of step never wait, and the second skips those.
        Probes judge nothing, so they get only half of the `seconds`, which begin after the pairing.
        """
        atomic = set[int]()
        meetings = list[tuple[Hashable, OverlapCase]]()
        pairs = sampler.pairs(atomic)
        pairs = chain(list(islice(pairs, 1)), pairs)  # The first one takes the time of all.
        search.deadline = self.end.within(seconds)
        probing = self.end.within(seconds / 2)
        for number in (1 + most // 4, most // 2):
            search.pairs += (cases := list(islice(pairs, number)))
            found = self._all(search, self._meetings, cases, probing)
            for case, some in zip(cases, found, strict=False):
                meetings += [(awaits, sent.at(case)) for awaits, sent in some or ()]
            search.leave_out(cases, found)
            probes = Counter(case.kinds[0] for case in cases if not self._take_turns(case))
            atomic |= {kind for kind, times in probes.items() if times > 2}
            atomic -= {case.kinds[0] for _, case in meetings}
        aimed = spread(meetings, Random(search.options["seed"]))
        # A read has few awaits, so its cases would be rare among those of the writes.
        reads = [case for case in aimed if case.then == case.lanes[0]][: most // 6]
        aimed = list(dict.fromkeys([*reads, *aimed]))[:most]
        writes = (case for case in aimed if not case.then or case.then[:1] not in case.lanes)
        keyed = (keyed_cases(case, self.adapter, self._paths) for case in writes)
        aimed += list(islice(chain.from_iterable(keyed), most // 2))
        is_last = _is_race if self.plan.fail_fast else lambda _: False
        results = self._all(search, self._judged, aimed, is_last=is_last)
        return self._failures(search, aimed, results)

    def _at_round_trips(
        self, search: _OverlapSearch, sampler: OverlapSampler, most: int, seconds: float
    ) -> list[OverlapCase]:
        """Begin steps at the moments of others, in the order of `priorities`, until one fails.

        Only some first steps are probed. The others take the moments of a step of their kind.
        """
        pairs = sampler.ranked_pairs(most, self._subjects.sways)
        takeovers = sampler.takeovers(1 + most // 8)
        search.pairs = [case for _, case in (*pairs, *takeovers)]
        search.deadline = self.end.within(seconds)
        aiming = self.end.within(seconds * 7 / 8)
        steps = {(case.states[-1], case.steps[0]): case for case in search.pairs}
        kinds = ((case.kinds[0], case) for case in steps.values())
        probed = spread(kinds, Random(search.options["seed"]))
        del probed[max(most // 16, len({case.kinds[0] for case in probed})) :]
        found = self._all(search, self._first_moments, probed, self.end.within(seconds / 4))
        search.leave_out(probed, found)
        known: dict[Hashable, Sequence[StepMoment]] = {}
        for case, moments in zip(probed, found, strict=False):
            known[case.states[-1], case.steps[0]] = moments or ()
            known[case.kinds[0]] = max(known.get(case.kinds[0], ()), moments or (), key=len)
        trials = list[tuple[float, Likeness, OverlapCase]]()
        for cases, trials_of in ((pairs, self._trials), (takeovers, self._pauses)):
            for rank, case in cases:
                of_kind = () if case.is_of_restart else known.get(case.kinds[0], ())
                own = known.get((case.states[-1], case.steps[0]), of_kind)
                trials += trials_of(rank, case, own)
        aimed = ranked(trials)[:most]
        results = self._all(search, self._judged, aimed, aiming, _is_race)
        return self._failures(search, aimed, results)

    def _trials(
        self, rank: float, case: OverlapCase, moments: Sequence[StepMoment]
    ) -> Iterator[tuple[float, Likeness, OverlapCase]]:
        """A pair at each moment. Trials are alike if an action meets the same statement."""
        path = tuple(moment.awaits for moment in moments if moment.is_at_server)
        (first,) = self._paths.lane(case.states[-1], case.steps[:1])
        if not first.changes and any(moment.is_at_commit for moment in moments):
            # It writes what the spec does not have, such as a cache. Only it can show the damage.
            rank *= LIVE_READER
            again = *case.steps, first.label
            if len(self._paths.taken(case.states[-1], again)) == len(again):
                case = replace(case, then=(first.label,))
        is_twice = case.lanes[0] == case.lanes[1]
        for factor, moment in meeting_ranks(self._open_moments(case, moments)):
            place = moment.at.resource, moment.awaits, case.steps[-1].action, is_twice
            trial = replace(case, moment=moment.at, is_shown=moment.is_shown)
            yield rank * factor, (place, path, case.kinds), trial

    def _pauses(
        self, rank: float, case: OverlapCase, moments: Sequence[StepMoment]
    ) -> Iterator[tuple[float, Likeness, OverlapCase]]:
        """A takeover between two requests, first before the last two: a write and its commit."""
        if not any(moment.is_at_commit for moment in moments):
            return
        gaps = [x for x in self._open_moments(case, moments) if x.at.resource == REQUESTS][1:]
        for moment in gaps:
            factor = 1 if moment in gaps[-2:] else 3
            trial = replace(case, moment=Moment(PAUSED, moment.at.number))
            yield rank * factor, ((PAUSED, moment.awaits), case.actions, case.kinds), trial

    def _open_moments(self, case: OverlapCase, moments: Iterable[StepMoment]) -> list[StepMoment]:
        """The moments of the first step at which the second can begin."""
        is_free = not self._take_turns(case)
        return [moment for moment in moments if moment.is_answered or (is_free and moment.awaits)]

    def _failures(
        self,
        search: _OverlapSearch,
        aimed: list[OverlapCase],
        found: Iterable[tuple[OverlapCase | Skipped, bool]],
    ) -> list[OverlapCase]:
        """Note the cases that have run, and return those that have failed."""
        results = list(zip(aimed, found, strict=False))
        if search.is_late or self.was_interrupted:  # An earlier turn may have aimed at others.
            finished = self.finished.items()
            earlier = {
                case: x for (work, case), x in finished if work == self._judged and not case.guess
            }
            results = list((earlier | dict(results)).items())
        judged = [
            (case and case.at(original), has_failed) for original, (case, has_failed) in results
        ]
        search.ran += [case for case, _ in judged if case]
        search.leave_out((case for case, _ in results), (case for case, _ in judged))
        return [case for case, has_failed in judged if case and has_failed]

    def _at_random(
        self, search: _OverlapSearch, sampler: OverlapSampler, most: int
    ) -> Interleaving:
        """Run processes, pairs and longer cases under random delays."""
        share = 1 + most // 10
        plain = [*islice(filter(self._begin_together, search.pairs), share)]
        again = [case for case in search.ran if not (case.is_blind or case.second_key)][:share]
        again = [replace(x, moment=x.meeting) if x.moment.resource == HELD else x for x in again]
        chosen = [*sampler.of_processes(), *plain, *sampler.longer(share), *again][:most]
        fair = self._all(search, self._fair, chosen)
        search.leave_out(chosen, fair)
        self.cases = [
            case.at(original) for original, case in zip(chosen, fair, strict=False) if case
        ]
        for case in self.cases:  # once, and not in each process of the search
            self._with_sight(case)
        found = self._with_delays(search, most)
        search.ran += [case for case in self.cases[: found.schedules] if len(case.lanes) > 1]
        search.is_late |= bool(found) and found.schedules < len(self.cases)
        return found

    def _with_delays(self, search: _OverlapSearch, most: int) -> Interleaving:
        """Run the cases under random delays. One that fails without overlap too is no race."""
        while self.cases:
            runs = min(most, 200 * len(self.cases))
            found = self._delayed_runs(search, runs)
            case = found.failure and self._case_of(found.failure.schedule)
            if not case:
                search.is_late |= search.deadline.is_over and found.schedules < runs
                return found
            if not self._is_too_early(search, case):
                if why := self._apart(partial(self._fair, every=True), case):
                    return found
                search.leave_out((x for x in self.cases if x.actions == case.actions), repeat(why))
            self.cases = [other for other in self.cases if other.actions != case.actions]
        return Interleaving()

    @shielded()
    def _delayed_runs(self, search: _OverlapSearch, runs: int) -> Interleaving:
        """Take so many runs in all. Those that an earlier turn took with these cases count."""
        earlier = self._delayed.get(tuple(self.cases), Interleaving())
        seconds = min(max(search.deadline.remaining, 1), self.end.remaining)
        if earlier.schedules >= runs or seconds <= 0:
            return earlier
        found = interleave(
            self.overlap,
            schedules=runs,
            skipped=earlier.schedules,
            time_limit=seconds,
            max_delay=DELAY,
            fixed_clocks=True,
            preemptive=self._threaded,
            progress=self.tell,
            **search.options,
        )
        found = total_schedules([earlier, found])
        if found.failure is None and found.obstacle is None:
            lasting = (x for x in found.omissions if x.kind is not OmissionKind.CUT_RUNS)
            self._delayed[tuple(self.cases)] = replace(found, omissions=tuple(lasting))
        return found

    def repeated(self, trace: Trace) -> tuple[Interleaving, DivergenceGroup | None]:
        """A step that the adapter now keeps from a node that is starting is no failure."""
        found, group = super().repeated(trace)
        (case,) = self.cases
        if group is None or case.strict or not case.is_of_restart:
            return found, group
        meetings = self._apart(self._meetings, case)
        if any(meeting.is_shown for _, meeting in meetings or () if meeting.moment == case.meeting):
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
            same_node=self._concurrent,
            doubts=tuple(doubts),
            blind_actions=names,
            on_two_keys=sum(case.is_interrupted and case.second_key > 0 for case in search.ran),
        )

    def _begin_together(self, case: OverlapCase) -> bool:
        """True if the first step of each lane is possible at the start, and may run beside all."""
        firsts = [lane[0] for lane in case.lanes]
        is_open = all(self._paths.taken(case.states[-1], [first]) for first in firsts)
        return is_open and not case.is_of_restart and not self._take_turns(case)

    def _take_turns(self, case: OverlapCase) -> bool:
        nodes = [case.node(label) for lane in case.lanes[1:] for label in lane]
        node = case.node(case.steps[0])
        return not (self._concurrent or case.guess) and node != SYSTEM and node in nodes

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

    def _first_moments(self, case: OverlapCase) -> list[StepMoment] | Skipped:
        return self._probed(case, partial(self._moments, case))

    def _meetings(self, case: OverlapCase) -> list[tuple[Hashable, OverlapCase]] | Skipped:
        """A case for each moment of the first step, with the awaits that meet in it."""
        (first,), (second, *_) = self._paths.lanes(replace(case, moment=Moment(number=1)))

        async def probe(driver: CaseDriver) -> list[tuple[Hashable, OverlapCase]]:
            moments = self._open_moments(case, await self._moments(case, driver))
            awaits: Hashable = None
            if moments and second.before == first.after:
                awaits = tuple(x.awaits for x in await StepProber(driver, second).for_overlap())
                taken = self._paths.taken(case.states[-1], case.steps[:2])
                driver.monitor.is_real = len(taken) == 2
                await driver.follow(second)
            return [
                (
                    (case.kinds, moment.awaits, moment.is_repeat, awaits),
                    replace(case, moment=_held(case, moment), is_shown=moment.is_shown),
                )
                for moment in moments
            ]

        return self._probed(case, probe)

    def _probed(
        self, case: OverlapCase, probe: Callable[[CaseDriver], Awaitable[list[T]]]
    ) -> list[T] | Skipped:
        found, ending = self.run_case(case, probe)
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

    def _judged(self, case: OverlapCase) -> tuple[OverlapCase | Skipped, bool]:
        """Run a case without delays. Return it as it can be judged, and True if it fails."""
        is_interrupted, ending = self.run_case(case, partial(self._test, case))
        if ending is None or ending.signature == BLOCKS:  # The campaign names a line that blocks.
            return replace(self._with_sight(case), is_interrupted=bool(is_interrupted)), False
        fair = self._fair(replace(case, fails_in_adapter=ending.raised_by == ADAPTER), every=True)
        if not fair:
            note_limit(OmissionKind.UNJUDGED_STATE, (step.action for step in case.steps))
        if not fair or fair.strict == case.strict:
            return fair, True
        return fair, self.run_case(fair, partial(self._test, fair))[1] is not None

    def _fails(self, case: OverlapCase) -> bool:
        return self._judged(case) == (case, True)

    def _fair(self, case: OverlapCase, *, every: bool = False) -> OverlapCase | Skipped:
        """The case as it can be judged, unless the code fails it even one step at a time.

        That happens if the adapter relies on a guard of the spec, so the orders with a forbidden
        step are tried. It also happens if it relies on the state that it is told: see `every`.
        """
        self._watch_way(case)
        if case.second_key or self._is_of_processes(case) or len(case.lanes) < 2:
            return case
        for order in orders(self._paths.lanes(case)):
            taken = self._paths.taken(case.states[-1], (step.label for step in order))
            if every or len(taken) < len(order):
                runs = list[LaneRun]()
                done, ending = self.run_case(
                    case, partial(self._one_by_one, case, order, runs.append)
                )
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

    async def _test(self, case: OverlapCase, driver: CaseDriver) -> bool:
        """Return True if a step was interrupted."""
        run = LaneRun(self._subjects, case, driver)
        driver.loop.scheduler.fault_free = False
        for task in await (run.run_processes() if self._is_of_processes(case) else run.overlap()):
            task.cancel()
        if run.is_interrupted:
            count_trial(Fact.OVERLAPS, case.steps)
        return run.is_interrupted


def _held(case: OverlapCase, moment: StepMoment) -> Moment:
    """The first step stands still at the beginning of an await. At its end, both steps go on."""
    is_plain = moment.is_repeat or moment.at.resource or case.is_of_restart
    return moment.at if is_plain else Moment(HELD, moment.at.number)


def _is_race(judged: tuple[OverlapCase | Skipped, bool]) -> bool:
    """True for a failure that cannot turn out to be a mere doubt, and is the code's."""
    case, has_failed = judged
    return (
        has_failed
        and isinstance(case, OverlapCase)
        and not (case.is_of_restart or case.fails_in_adapter)
    )

"""Computes the figures of a question on a chain."""

from __future__ import annotations

from dataclasses import replace
from functools import cached_property

import numpy as np

from quorate.language.ir.nodes import SpecIR
from quorate.support.errors import FileError, UsageError
from quorate.support.omissions import OmissionKind, Variant

from . import boundaries
from .chain import MarkovChain
from .figures import PERCENTILES, InexactReason, MarkovQuery, MarkovResult, MetricValue
from .instants import NO_TIME, Outages, fleeting, is_event, without_duration
from .rates import INSTANT
from .rewards import RewardInputs, complete_share, holds
from .solving.elimination import Flags, Floats, UnsolvableChain, sum_at
from .solving.passage import FirstPassageTime
from .solving.process import MarkovProcess, RewardStructure, UndefinedRatio, ValueBounds, is_point
from .units import duration_text

_FASTER = 1.01


class _RenewalCycles:
    """Runs from the start until they enter `ended`, one after the other."""

    def __init__(self, answers: _MarkovMetricCalculator, ended: Flags) -> None:
        process = answers.process
        self.hopeless = ~np.isfinite(process.distances(ended, back=True))
        self.ended = ended = ended | self.hopeless
        on = ~ended[process.source]
        last = np.flatnonzero(ended)
        self.process = MarkovProcess(
            np.append(process.source[on], last),
            np.append(process.target[on], np.full(len(last), process.start)),
            np.append(process.rate[on], np.ones(len(last))),
            process.decides & ~ended,
            process.start,
        )
        self._answers = answers

    def meets(self, nodes: Flags) -> bool:
        """True if some run ends in these nodes."""
        return bool((nodes & self.process.reachable).any())

    def probability(self, nodes: Flags) -> MetricValue:
        """The probability that a run ends in these nodes."""
        if not self.process.is_open and not self.meets(self.ended & ~nodes):
            return MetricValue(1.0, 1.0)
        answers = self._answers
        rewards = (RewardStructure(nodes), RewardStructure(self.ended))
        endless = self.process.avoiding(self.ended) if self.process.is_open else self.ended & False
        if not self.meets(endless):
            found = answers.ratio(self.process, *rewards)
        else:
            # A schedule under which a run never ends does not show in a ratio to the runs that do.
            low = _RenewalCycles(answers, self.ended | endless).probability(nodes).low
            high = answers.ratio(self.process, *rewards, signs=(1,)).high
            found = MetricValue(low, high, InexactReason.SCHEDULES)
            found = MetricValue(low, high) if is_point(ValueBounds(low, high)) else found
        return replace(found, high=min(found.high, 1.0))

    def mean(self) -> MetricValue:
        """The mean length of a run."""
        time = RewardStructure(self._answers.chain.timed & ~self.ended)
        return self._answers.ratio(self.process, time, RewardStructure(self.ended))


class _MarkovMetricCalculator:
    def __init__(
        self, chain: MarkovChain, process: MarkovProcess, ir: SpecIR, question: MarkovQuery
    ) -> None:
        self.chain = chain
        self.process = process
        self.ir = ir
        self.question = question
        self.found = MarkovResult(question)

    def ratio(
        self,
        process: MarkovProcess,
        gain: RewardStructure,
        per: RewardStructure,
        signs: tuple[int, ...] = (-1, 1),
    ) -> MetricValue:
        try:
            interval = process.ratio(gain, per, signs)
        except (UndefinedRatio, UnsolvableChain) as problem:
            if not process.is_open:
                raise
            why = (
                str(problem)
                or "under some schedule it has no end, or a run cannot leave some states"
            )
            what = f"no range can be given ({why}) for"
            process = process if process.size == self.process.size else self.process
            raise self.chain.undecided(process.reachable & process.decides, what) from None
        ranging = process.is_open and not is_point(interval)
        cause = InexactReason.SCHEDULES if ranging else InexactReason.ROUNDING
        return MetricValue(*interval, cause)

    @cached_property
    def outages(self) -> Outages:
        asked = self.question
        chain = self.chain
        well = holds(asked, asked.recovery, chain.truth) if asked.recovery else chain.timed | True
        return Outages.of(chain, self.process, well)

    def _amounts(self) -> Floats:
        """The number whose mean is asked for, in the states in which the long run spends time."""
        chain = self.chain
        found = np.zeros(self.process.size)
        if self.question.mean:
            states = np.flatnonzero(self.process.lasting & chain.timed)
            found[states] = chain.mover.amounts(self.question.mean, chain.rows[states])
        return found

    def _scene(self) -> RewardInputs:
        chain = self.chain
        _, nodes, edges, _ = self.outages
        return RewardInputs(
            self.question,
            list(chain.mover.rates.counters),
            chain.timed[nodes],
            chain.truth[nodes],
            chain.truth[chain.source[edges]],
            chain.truth[chain.target[edges]],
            lambda counter: chain.costs(counter)[edges],
            self.outages.begin,
            self._amounts()[nodes],
        )

    def long_run(self) -> None:
        chain = self.chain
        found = self.found
        if end := boundaries.end_of(chain, self.process, self.ir, found.omissions):
            self._refuse(end)
            return
        process = self.outages.process
        for name, gain, per in self._scene().ratios():
            if process.earned(per)[process.lasting].any():
                try:
                    found.figures[name] = self.ratio(process, gain, per)
                except FileError as problem:
                    if not found.figures:
                        raise
                    found.refusals.append(f"no {name}: {problem}")
            elif name == "recovery_mean":
                why = f"{self.question.recovery} is false for no time in the long run"
                found.omit(OmissionKind.NO_FIGURE, why)
            else:
                raise UsageError(f"--per {self.question.per}: that never happens in the long run")
        complete_share(found.figures)
        if self.question.per_condition:
            unit = str(self.question.per)
            true = holds(self.question, unit, chain.truth)
            briefly = ~true[chain.source] & fleeting(chain, self.process, true)[chain.target]
            if briefly.any() and not is_event(chain, unit, true):
                found.omit(OmissionKind.NO_DURATION, f"--per {unit} also counts {NO_TIME}")

    def _refuse(self, end: boundaries.MarkovCutoff) -> None:
        figures = self.found.figures
        runs = _RenewalCycles(self, end.nodes)
        how = "can reach"
        if not runs.process.is_open:
            figures["bound_probability"] = chance = runs.probability(end.nodes)
            how = f"reaches, with probability {chance.high:.6g}"
            if not runs.meets(runs.hopeless):
                figures["bound_mean"] = runs.mean()
                how += f" and after {duration_text(figures['bound_mean'].high)} on average"
            how += ","
        self.found.refusals.append(f"no long-run figure: the chain {how} {end.text}")

    def percentiles(self) -> None:
        """Outages begin where the failures of the long run lead to."""
        chain = self.chain
        process = self.process
        found = self.found
        if "recovery_mean" not in found.figures:
            return
        if process.is_open:
            choice = chain.open_choice(process.reachable)
            found.omit(OmissionKind.NO_FIGURE, f"no percentiles, because of {choice}")
            return
        process, nodes, _, well = self.outages
        strikes = self.outages.begin
        steady = process.steady
        start, doubt = (
            sum_at(process.target, one[process.source] * process.rate * strikes, process.size)
            for one in (steady.times, steady.errors)
        )
        passage = FirstPassageTime(process, chain.timed[nodes], start, [well])
        mean = found.figures["recovery_mean"]
        try:
            for percent in PERCENTILES:
                time = passage.quantile(percent / 100, mean.high, 2 * doubt.sum() / start.sum())
                found.figures[f"recovery_p{percent}"] = MetricValue(*time)
        except UnsolvableChain as problem:
            found.omit(OmissionKind.NO_FIGURE, f"no percentiles: {problem}")

    def _goal(self) -> Flags:
        chain = self.chain
        condition = self.question.reach
        goal = holds(self.question, condition, chain.truth).copy()
        goal[chain.start :] = False
        if (passed := fleeting(chain, self.process, goal)).any():
            event = is_event(chain, condition, goal)
            self.found.omissions.append(without_duration(condition, counted=event))
            return goal if event else goal & ~passed
        return goal

    def reach(self) -> None:
        chain = self.chain
        found = self.found
        by = self.question.by
        goal = self._goal()
        beyond = chain.bound & ~goal
        runs = _RenewalCycles(self, goal | beyond)
        end = boundaries.declared(chain, self.ir, runs.process.reachable & ~goal)
        going = ~goal & ~beyond
        before = self.process.only(going[chain.source]).reachable & going
        notes = found.omissions
        if budget := boundaries.fault_budget(chain, self.process, self.ir, before, goal, notes):
            found.refusals.append(f"no time until {self.question.reach}: {budget}")
            return
        for action, nodes in boundaries.dying(chain, self.process, self.ir):
            guessed = not action.kind.is_fault and boundaries.has_budget(action)
            if guessed and (nodes & before).any():
                text = "can happen only so often, which is taken to be true of the system"
                found.omit(Variant.GUESSED_BUDGET, f"{action.name} {text}")
        if by is not None:
            try:
                self._reach_by(by, runs, goal, beyond, end)
            except UnsolvableChain as problem:
                if not found.figures:  # a simulation may do better, and loses nothing
                    raise
                found.refusals.append(f"no probability by that time: {problem}")
        if end is None and not runs.meets(runs.hopeless):
            found.figures["reach_mean"] = runs.mean()
        elif end is None:
            found.figures["reach_eventually"] = runs.probability(goal)
        elif by is None:
            lost = runs.probability(beyond)
            found.figures.setdefault("bound_probability", lost)
            found.figures["reach_eventually"] = _doubtful(runs.probability(goal), lost)
            chance = "up to " * (lost.cause is InexactReason.SCHEDULES) + f"{lost.high:.6g}"
            first = f"with probability {chance} the chain first reaches {end.text}"
            found.refusals.append(f"no mean time until {self.question.reach}: {first}")

    def _reach_by(
        self,
        by: float,
        runs: _RenewalCycles,
        goal: Flags,
        beyond: Flags,
        end: boundaries.MarkovCutoff | None,
    ) -> None:
        chain = self.chain
        found = self.found
        if runs.process.is_open:
            raise chain.undecided(runs.process.reachable & ~runs.ended, "--by needs chances for")
        start = (np.arange(len(goal)) == chain.start).astype(float)
        arrived, lost = FirstPassageTime(self.process, chain.timed, start, [goal, beyond]).by(by)
        found.figures["reach_probability"] = _doubtful(MetricValue(*arrived), MetricValue(*lost))
        if end is not None:
            found.figures["bound_probability_by"] = MetricValue(*lost)
            found.omit(OmissionKind.FELT_BOUND, end.text)


def _doubtful(chance: MetricValue, lost: MetricValue) -> MetricValue:
    """A probability, to which the runs that are lost at a bound may add."""
    wider = ValueBounds(chance.low, min(chance.high + lost.high, 1.0))
    matters = lost.low or lost.cause is InexactReason.SCHEDULES
    cause = InexactReason.BOUND if matters and not is_point(wider) else chance.cause
    return MetricValue(*wider, cause)


def _figures(
    chain: MarkovChain, process: MarkovProcess, ir: SpecIR, question: MarkovQuery
) -> _MarkovMetricCalculator:
    answers = _MarkovMetricCalculator(chain, process, ir, question)
    if question.is_long_run:
        answers.long_run()
    if question.reach:
        answers.reach()
    return answers


def require_time_passes(chain: MarkovChain, process: MarkovProcess) -> None:
    """Raise UsageError for instant steps that follow each other for ever."""
    stuck = process.lasting & ~np.isin(process.part, process.part[chain.timed])
    if stuck.any():
        effects = chain.effects(stuck[chain.source])
        names = " and ".join(sorted({one.action for one in effects}))
        entry = chain.mover.rates.rates[effects[0].rule].entry
        raise entry.error(f"instant steps of {names} can go on for ever: give one a duration")


def computed(chain: MarkovChain, ir: SpecIR, question: MarkovQuery) -> MarkovResult:
    """The answers. Raises UsageError, UnsolvableChain, LimitReached."""
    process = chain.process()
    require_time_passes(chain, process)
    answers = _figures(chain, process, ir, question)
    answers.percentiles()
    found = answers.found
    found.omissions += [] if found.refusals else boundaries.never_striking(chain, ir)
    found.states = chain.start
    found.symmetric = chain.mover.stepper.symmetric
    found.transitions = int((chain.source != chain.start).sum())
    name = found.headline
    if question.sensitivity and name and (usual := found.figures[name].high):
        used = {one.rule for one in chain.effects(chain.timed[chain.source])}
        changes = {}
        for number, rule in enumerate(chain.mover.rates.rates):
            if number in used and rule.value < INSTANT:
                faster = _figures(chain, chain.process((number, _FASTER)), ir, question).found
                change = 100 * (faster.figures[name].high / usual - 1)
                changes[rule.entry.key] = round(change, 4) + 0.0
        found.sensitivity = dict(sorted(changes.items(), key=lambda one: -abs(one[1])))
        if found.figures[name].cause is not InexactReason.ROUNDING:
            note = "the sensitivity is that of the upper end of the range"
            found.omit(OmissionKind.NO_FIGURE, note)
    elif question.sensitivity:
        note = "no sensitivity: it needs an unavailability, time, mean or cost above 0"
        found.omit(OmissionKind.NO_FIGURE, note)
    return found

"""Computes the figures of a question on a chain."""

from __future__ import annotations

from dataclasses import replace

import numpy as np

from ....language.ir.nodes import SpecIR
from ....support.errors import FileError, UsageError
from . import ends
from .chain import Chain
from .figures import PERCENTILES, Cause, Figure, Measured, Question
from .rates import INSTANT
from .rewards import Scene, complete_share, holds
from .solving.elimination import Flags, Unsolved, sums
from .solving.passage import Passage
from .solving.process import Interval, Process, Reward, Undecided, is_point
from .units import duration_text

_FASTER = 1.01


class _Runs:
    """Runs from the start until they enter `ended`, one after the other."""

    def __init__(self, answers: _Answers, ended: Flags) -> None:
        process = answers.process
        self.hopeless = ~np.isfinite(process.distances(ended, back=True))
        self.ended = ended = ended | self.hopeless
        on, last = ~ended[process.source], np.flatnonzero(ended)
        self.process = Process(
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

    def probability(self, nodes: Flags) -> Figure:
        """The probability that a run ends in these nodes."""
        if not self.process.is_open and not self.meets(self.ended & ~nodes):
            return Figure(1.0, 1.0)
        answers, rewards = self._answers, (Reward(nodes), Reward(self.ended))
        endless = self.process.avoiding(self.ended) if self.process.is_open else self.ended & False
        if not self.meets(endless):
            found = answers.ratio(self.process, *rewards)
        else:
            # A schedule under which a run never ends does not show in a ratio to the runs that do.
            low = _Runs(answers, self.ended | endless).probability(nodes).low
            high = answers.ratio(self.process, *rewards, signs=(1,)).high
            found = Figure(low, high, Cause.SCHEDULES)
            found = Figure(low, high) if is_point(Interval(low, high)) else found
        return replace(found, high=min(found.high, 1.0))

    def mean(self) -> Figure:
        """The mean length of a run."""
        time = Reward(self._answers.chain.timed & ~self.ended)
        return self._answers.ratio(self.process, time, Reward(self.ended))


class _Answers:
    def __init__(self, chain: Chain, process: Process, ir: SpecIR, question: Question) -> None:
        self.chain, self.process, self.ir, self.question = chain, process, ir, question
        self.found = Measured(question)

    def ratio(
        self, process: Process, gain: Reward, per: Reward, signs: tuple[int, ...] = (-1, 1)
    ) -> Figure:
        try:
            interval = process.ratio(gain, per, signs)
        except (Undecided, Unsolved) as problem:
            if not process.is_open:
                raise
            why = str(problem) or "under some schedule it has no end, or a run is shut in"
            what = f"no range can be given ({why}) for"
            raise self.chain.undecided(process.reachable & process.decides, what) from None
        ranging = process.is_open and not is_point(interval)
        return Figure(*interval, Cause.SCHEDULES if ranging else Cause.ROUNDING)

    def long_run(self) -> None:
        chain, found = self.chain, self.found
        if end := ends.end_of(chain, self.process, self.ir, found.notes):
            self._refuse(end)
            return
        truths = chain.truth, chain.truth[chain.source], chain.truth[chain.target]
        counters = list(chain.mover.rates.counters)
        scene = Scene(self.question, counters, chain.timed, *truths, chain.costs)
        for name, gain, per in scene.ratios():
            if self.process.earned(per)[self.process.lasting].any():
                try:
                    found.figures[name] = self.ratio(self.process, gain, per)
                except FileError as problem:
                    if not found.figures:
                        raise
                    found.refusals.append(f"no {name}: {problem}")
            elif name == "recovery_mean":
                found.notes.append(f"{self.question.recovery} never turns false in the long run")
            else:
                raise UsageError(f"--per {self.question.per}: that never happens in the long run")
        complete_share(found.figures)

    def _refuse(self, end: ends.End) -> None:
        figures, runs = self.found.figures, _Runs(self, end.nodes)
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
        chain, process, found = self.chain, self.process, self.found
        if "recovery_mean" not in found.figures:
            return
        if process.is_open:
            choice = chain.open_choice(process.reachable)
            found.notes.append(f"no percentiles, because of {choice}")
            return
        well = holds(self.question, self.question.recovery, chain.truth)
        strikes, steady = well[process.source] & ~well[process.target], process.steady
        start, doubt = (
            sums(process.target, one[process.source] * process.rate * strikes, process.size)
            for one in (steady.times, steady.errors)
        )
        passage, mean = Passage(process, chain.timed, start, [well]), found.figures["recovery_mean"]
        try:
            for percent in PERCENTILES:
                time = passage.quantile(percent / 100, mean.high, 2 * doubt.sum() / start.sum())
                found.figures[f"recovery_p{percent}"] = Figure(*time)
        except Unsolved as problem:
            found.notes.append(f"no percentiles: {problem}")

    def reach(self) -> None:
        chain, found, by = self.chain, self.found, self.question.by
        goal = holds(self.question, self.question.reach, chain.truth).copy()
        goal[chain.start :] = False
        beyond = chain.bound & ~goal
        runs = _Runs(self, goal | beyond)
        end = ends.declared(chain, self.ir, runs.process.reachable & ~goal)
        going = ~goal & ~beyond
        before = self.process.only(going[chain.source]).reachable & going
        if budget := ends.fault_budget(chain, self.process, self.ir, before):
            found.refusals.append(f"no time until {self.question.reach}: {budget}")
            return
        for action, nodes in ends.dying(chain, self.process, self.ir):
            if ends.has_budget(action) and (nodes & before).any():
                found.notes.append(
                    f"{action.name} can happen only so often, which is taken to be true of the "
                    "system: if it is a bound of the model, write it with `within`"
                )
        if by is not None:
            try:
                self._reach_by(by, runs, goal, beyond, end)
            except Unsolved as problem:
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
            chance = "up to " * (lost.cause is Cause.SCHEDULES) + f"{lost.high:.6g}"
            first = f"with probability {chance} the chain first reaches {end.text}"
            found.refusals.append(f"no mean time until {self.question.reach}: {first}")

    def _reach_by(
        self, by: float, runs: _Runs, goal: Flags, beyond: Flags, end: ends.End | None
    ) -> None:
        chain, found = self.chain, self.found
        if runs.process.is_open:
            raise chain.undecided(runs.process.reachable & ~runs.ended, "--by needs chances for")
        start = (np.arange(len(goal)) == chain.start).astype(float)
        arrived, lost = Passage(self.process, chain.timed, start, [goal, beyond]).by(by)
        found.figures["reach_probability"] = _doubtful(Figure(*arrived), Figure(*lost))
        if end is not None:
            found.figures["bound_probability_by"] = Figure(*lost)
            found.notes.append(f"runs that first reach {end.text} may count or not")


def _doubtful(chance: Figure, lost: Figure) -> Figure:
    """A probability, to which the runs that are lost at a bound may add."""
    wider = Interval(chance.low, min(chance.high + lost.high, 1.0))
    matters = lost.low or lost.cause is Cause.SCHEDULES
    return Figure(*wider, Cause.BOUND if matters and not is_point(wider) else chance.cause)


def _figures(chain: Chain, process: Process, ir: SpecIR, question: Question) -> _Answers:
    answers = _Answers(chain, process, ir, question)
    if question.is_long_run:
        answers.long_run()
    if question.reach:
        answers.reach()
    return answers


def require_time_passes(chain: Chain, process: Process) -> None:
    """Raise UsageError for instant steps that follow each other for ever."""
    stuck = process.lasting & ~np.isin(process.part, process.part[chain.timed])
    if stuck.any():
        effects = chain.effects(stuck[chain.source])
        names = " and ".join(sorted({one.action for one in effects}))
        entry = chain.mover.rates.rates[effects[0].rule].entry
        raise entry.error(f"instant steps of {names} can go on for ever: give one a duration")


def computed(chain: Chain, ir: SpecIR, question: Question) -> Measured:
    """The answers. Raises UsageError, Unsolved, TimeIsUp."""
    process = chain.process()
    require_time_passes(chain, process)
    answers = _figures(chain, process, ir, question)
    answers.percentiles()
    found = answers.found
    found.states, found.symmetric = chain.start, chain.mover.stepper.symmetric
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
        if found.figures[name].cause is not Cause.ROUNDING:
            found.notes.append("the sensitivity is that of the upper end of the range")
    elif question.sensitivity:
        found.notes.append("no sensitivity: it needs an unavailability, time or cost above 0")
    return found

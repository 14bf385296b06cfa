"""Estimates figures from random runs, for a graph that is too large to store.

Many independent runs go in step, and their spread gives the confidence intervals. A long-run figure
is taken from the latest half of the runs, and only if the quarter before agrees with it.
"""

from __future__ import annotations

import math
from collections import Counter
from dataclasses import dataclass, field
from typing import NamedTuple

import numpy as np
from scipy import special

from quorate.language.ir.bounds import bounds_of
from quorate.language.ir.nodes import SpecIR
from quorate.support.errors import FileError
from quorate.support.limits import NO_TIME, Limit, LimitReached
from quorate.support.omissions import OmissionKind, Variant

from .boundaries import PERMANENT, START_UP, bound_text, has_budget
from .chain import unweighed
from .figures import (
    CONFIDENCE,
    PERCENTILES,
    InexactReason,
    MarkovQuery,
    MarkovResult,
    MetricValue,
)
from .instants import without_duration
from .rates import INSTANT, RACE, START
from .rewards import RewardInputs, complete_share, holds
from .solving import clock
from .solving.elimination import Flags, Floats, Ints
from .transitions import RateAssigner, RatedTransitions

_TAIL = (1 - CONFIDENCE) / 2
_PRECISION = 0.01  # the half width of an interval, for its value, at which a simulation ends
_MOST_STEPS = 5_000_000
_MOST_RUNS = 100_000
_EVENTS = 100  # of a kind, below which the spread of the runs says too little
_EVENT_PASSES = 25_000  # through a goal that never lasts, after which it is taken for an event
_KINDS = 8  # of moves with one effect


class _MonteCarloSteps(NamedTuple):
    """A step of each run. One that has none is `stuck`, and waits for ever."""

    time: Floats
    effect: Ints
    before: Flags
    stuck: Flags
    beyond: Flags
    possible: Ints  # the kinds of all moves: an effect, and the zeros in a choice's probability
    kind: Ints
    source: Ints  # the run of each possible move


class _MonteCarloRuns:
    """The states of some runs."""

    def __init__(self, mover: RateAssigner, count: int, random: np.random.Generator) -> None:
        self.mover = mover
        self.random = random
        initial = mover.stepper.initial()
        if len(np.unique(mover.stepper.canonical(initial), axis=0)) > 1:
            self._require(mover.rates.is_uniform(START), START, [])
        self.rows = initial[random.integers(len(initial), size=count)]
        self.truth = mover.stepper.judged(self.rows)[1]

    def _require(self, decided: bool, key: str, actions: list[str]) -> None:
        if not decided:
            what = f"a simulation needs chances for {unweighed(key, actions)}"
            raise FileError(f"{self.mover.rates.file}: {what}")

    def _require_chances(self, moves: RatedTransitions) -> None:
        racing = moves.instant & (not self.mover.rates.is_uniform(RACE))
        for among, owner in ((moves.open, moves.group), (racing & ~moves.open, moves.source)):
            if len(at := np.flatnonzero(among)) > 1:
                rows = self.mover.stepper.canonical(moves.rows[at])
                rivals = (owner[at[1:]] == owner[at[:-1]]) & (rows[1:] != rows[:-1]).any(axis=1)
                if owner is moves.source:
                    rivals &= moves.group[at[1:]] != moves.group[at[:-1]]
                pairs = moves.effect[np.append(at[1:][rivals][:1], at[:-1][rivals][:1])]
                names = sorted({self.mover.effects.items[one].action for one in pairs})
                self._require(not names, names[0] if names and among is moves.open else RACE, names)

    def step(self) -> _MonteCarloSteps:
        """Move all runs on."""
        mover = self.mover
        count = len(self.rows)
        moves = mover(self.rows)
        self._require_chances(moves)
        effects = mover.effects.items
        rules = mover.rates.rates
        rates = np.array([rules[one.rule].value if one.rule >= 0 else 0 for one in effects])
        weight = moves.weight / np.where(moves.open, np.bincount(moves.group)[moves.group], 1)
        rate = weight * moves.speed * np.where(moves.instant, 1, rates[moves.effect])
        total = np.bincount(moves.source, rate, count)
        going = np.flatnonzero(total)
        # Each run that can move has a unit of this scale.
        scale = np.cumsum(rate / total[moves.source])
        chosen = np.searchsorted(scale, np.arange(len(going)) + self.random.random(len(going)))
        last = np.searchsorted(moves.source, going, "right") - 1
        chosen = np.clip(chosen, np.searchsorted(moves.source, going), last)
        time = np.full(count, np.inf)
        effect = np.zeros(count, int)
        time[going] = self.random.exponential(1 / total[going]) * ~moves.instant[chosen]
        effect[going] = moves.effect[chosen]
        self.rows[going] = moves.rows[chosen]
        before = self.truth
        inside, self.truth = mover.stepper.judged(self.rows)
        cut = np.array([one.cut for one in effects] + [False])[np.where(total > 0, effect, -1)]
        kind = moves.effect * _KINDS + np.clip(-np.log10(weight), 0, _KINDS - 1).astype(int)
        ends = total == 0, cut | ~inside
        return _MonteCarloSteps(time, effect, before, *ends, kind, kind[chosen], moves.source)

    def passing(self, among: Flags) -> Flags:
        """The runs, among some, that are in a state with an instant step."""
        found = np.zeros(len(among), bool)
        at = np.flatnonzero(among)
        if len(at) and any(one.value == INSTANT for one in self.mover.rates.rates):
            moves = self.mover(self.rows[at])
            found[at[moves.source[moves.instant]]] = True
        return found

    def keep(self, which: Flags) -> None:
        """End all other runs."""
        self.rows = self.rows[which]
        self.truth = self.truth[which]


@dataclass
class _MonteCarloTotals:
    """The sums of each run over some steps, and how often things happened in all."""

    sums: dict[str, Floats] = field(default_factory=dict)
    events: Counter[str] = field(default_factory=Counter)
    taken: Counter[int] = field(default_factory=Counter)
    possible: Counter[int] = field(default_factory=Counter)
    outages: list[Floats] = field(default_factory=list)
    owners: list[Ints] = field(default_factory=list)  # the run of each outage

    def figures(self) -> dict[str, MetricValue]:
        """The figures that have enough events."""
        return {n: _ratio(*sums) for n, sums in self.sums.items() if self.events[n] >= _EVENTS}


def _ratio(gain: Floats, per: Floats) -> MetricValue:
    value = float(gain.sum() / per.sum())
    count = len(gain)
    error = (gain - value * per).std(ddof=1) / per.mean() / math.sqrt(count)
    width = float(special.stdtrit(count - 1, 1 - _TAIL) * error)
    return MetricValue(max(value - width, 0), value + width, InexactReason.SAMPLING, value)


def _persists(before: Floats, last: Floats) -> bool:
    """True if the runs that lay above the others in one period do so in the next."""
    one, other = (gain - gain.sum() / per.sum() * per for gain, per in (before, last))
    if np.allclose(last[0] - other, last[0], rtol=1e-9, atol=0):
        return False
    return float(one @ other) > 4 * math.sqrt(float(one @ one) * float(other @ other) / len(one))


def _proportion(hits: int, count: int) -> MetricValue:
    """The interval of Clopper and Pearson."""
    low = special.betaincinv(hits, count - hits + 1, _TAIL) if hits else 0
    high = special.betaincinv(hits + 1, count - hits, 1 - _TAIL) if hits < count else 1
    return MetricValue(float(low), float(high), InexactReason.SAMPLING, hits / count)


def _is_precise(figure: MetricValue) -> bool:
    return figure.high - figure.low <= 2 * _PRECISION * figure.low


class _Strikes:
    """Counts the faults of each run, to find those that no run can take beyond some number."""

    def __init__(self, mover: RateAssigner, ir: SpecIR) -> None:
        faults = (one for one in ir.actions if one.kind.is_fault)
        self._mover = mover
        self._possible = {one.name: 0 for one in faults if not mover.rates.is_start_up(one)}
        self._counts: list[dict[str, Ints]] = []

    def begin(self, runs: int) -> None:
        """Count for a new batch of runs."""
        self._counts.append({name: np.zeros(runs, int) for name in self._possible})

    def add(self, going: Ints, taken: _MonteCarloSteps, counted: Flags) -> None:
        """Note a step of some runs. Only the strikes of `counted` ones matter."""
        for name, counts in self._counts[-1].items():
            own = np.array([one.action == name for one in self._mover.effects.items] + [False])
            able = going[taken.source[own[taken.possible // _KINDS]]]
            self._possible[name] = int(counts[able].max(initial=self._possible[name]))
            counts[going] += own[taken.effect] & counted & ~taken.stuck

    def spent(self) -> list[str]:
        """The faults that many runs have taken once more than any run that could take them."""
        return [
            name
            for name, most in self._possible.items()
            if sum((batch[name] > most).sum() for batch in self._counts) >= _EVENTS
        ]


class _CannotEstimate(Exception):
    """The runs cannot give a figure."""


class _MonteCarloEstimator:
    def __init__(self, mover: RateAssigner, ir: SpecIR, question: MarkovQuery, seed: int) -> None:
        self.mover = mover
        self.ir = ir
        self.question = question
        self.random = np.random.default_rng(seed)
        self.found = MarkovResult(question)
        compiled = mover.stepper.instance.compiled
        self.count, self.budget = (256, _MOST_STEPS) if compiled else (48, _MOST_STEPS // 20)
        self.steps = 0
        self.seen: set[str] = set()  # the actions that have been possible
        self.strikes = _Strikes(mover, ir)
        self.well = np.ones(self.count, bool)  # of each run, in its last state with time
        self.passed = self.arrived = 0  # times that the goal was true: for no time, and for some

    def _step(self, runs: _MonteCarloRuns) -> _MonteCarloSteps:
        clock.check_deadline()
        self.steps += len(runs.rows)
        return runs.step()

    def _period(self, runs: _MonteCarloRuns, steps: int, down: Floats) -> _MonteCarloTotals:
        period = _MonteCarloTotals()
        question = self.question
        effects = self.mover.effects.items
        counters = list(self.mover.rates.counters)
        for _ in range(steps):
            rows = runs.rows.copy()
            taken = self._step(runs)
            if taken.stuck.any():
                raise _CannotEstimate("a run has reached a state without steps, where it stops")
            if taken.beyond.any():
                effect = effects[taken.effect[taken.beyond][0]]
                end = bound_text(self.ir, effect.action) if effect.cut else "the constraint"
                raise _CannotEstimate(f"a run has reached {end}")
            costs = np.array([one.costs or [0] * len(counters) for one in effects])[taken.effect]
            timed = taken.time > 0
            was = self.well
            amounts = np.zeros(len(rows))
            if question.recovery:
                self.well = np.where(timed, holds(question, question.recovery, taken.before), was)
            if question.mean:
                amounts[timed] = self.mover.amounts(question.mean, rows[timed])
            truths = (taken.before, taken.before, runs.truth)
            more = (was & ~self.well, amounts)
            scene = RewardInputs(question, counters, timed, *truths, costs.T.__getitem__, *more)
            for name, *both in scene.ratios():
                earned = np.array([taken.time * one.nodes + one.edges for one in both])
                period.sums[name] = period.sums.get(name, 0) + earned
                events = [np.count_nonzero(one.edges) for one in both if np.ndim(one.edges)]
                if name == "mean":  # Only the states that differ from most tell something.
                    events = [np.count_nonzero(amounts[timed] != np.median(amounts))]
                period.events[name] += int(
                    min(events or [scene.turns(question.share, False).sum()])
                )
            for counter, some in ((period.taken, taken.kind), (period.possible, taken.possible)):
                counter.update(dict(enumerate(np.bincount(some).tolist())))
            if question.recovery:
                period.owners.append(np.flatnonzero(~was & self.well))
                period.outages.append(down[period.owners[-1]])
                down[:] = (down + taken.time) * ~self.well
        return period

    def _doubt(self, before: _MonteCarloTotals, last: _MonteCarloTotals, steps: int) -> str:
        """The reason not to trust the figures of the last period, if there is one."""
        effects = self.mover.effects.items
        figures = last.figures()
        earlier = before.figures()
        for kind, possible in last.possible.items():
            name = effects[kind // _KINDS].action
            taken = last.taken[kind]
            if possible > steps / 10 and taken < _EVENTS:
                name = "a choice of " * bool(kind % _KINDS) + name
                return f"{name} is too rare beside the other steps: it happened {taken} times"
        alive = {effects[kind // _KINDS].action for kind in +last.possible}
        for action in self.ir.actions:
            if action.name in self.seen - alive and not self.mover.rates.is_start_up(action):
                return f"{action.name} has stopped happening, as at a bound ({START_UP})"
        for name in last.sums:
            if name not in figures or name not in earlier:
                return f"too few events for {name}: {last.events[name]} in {steps:,} steps"
            if figures[name].low > earlier[name].high or figures[name].high < earlier[name].low:
                return f"{name} has not settled"
            if _persists(before.sums[name], last.sums[name]):
                return f"for {name} the runs stay apart, as in parts that are never left"
        return ""

    def long_run(self) -> None:
        runs = _MonteCarloRuns(self.mover, self.count, self.random)
        down = np.zeros(self.count)
        length = 50
        doubt: str = NO_TIME
        last = _MonteCarloTotals()
        with Limit.TIME.suppressed():
            while 2 * length * self.count <= self.budget:
                before = last
                last = self._period(runs, length, down)
                effects = self.mover.effects.items
                self.seen |= {effects[kind // _KINDS].action for kind in +last.possible}
                doubt = self._doubt(before, last, length * self.count)
                if not doubt and all(map(_is_precise, last.figures().values())):
                    break
                length *= 2
        if doubt:
            raise _CannotEstimate(doubt)
        self.found.figures |= last.figures()
        complete_share(self.found.figures)
        if last.outages:
            self._percentiles(np.concatenate(last.outages), np.concatenate(last.owners))

    def _percentiles(self, outages: Floats, owners: Ints) -> None:
        """The outages of one run may be alike, so the spread is that of the runs."""
        order = np.argsort(outages)
        outages = outages[order]
        owners = owners[order]
        for percent in PERCENTILES:
            middle = len(outages) * percent / 100
            both = owners[: int(middle)], owners
            shorter = _ratio(*(np.bincount(one, None, self.count).astype(float) for one in both))
            least = special.ndtri(1 - _TAIL) * math.sqrt(middle * (1 - percent / 100))
            width = max(shorter.high * len(outages) - middle, least) + 1
            if width <= middle < len(outages) - width:
                low, value, high = (float(outages[int(middle + n * width)]) for n in (-1, 0, 1))
                figure = MetricValue(low, high, InexactReason.SAMPLING, value)
                self.found.figures[f"recovery_p{percent}"] = figure

    def _there(self, runs: _MonteCarloRuns, beyond: Flags, *, event: bool) -> Flags:
        """The runs that have arrived. Only an `event` does so in a state without time."""
        there = holds(self.question, self.question.reach, runs.truth)
        if event:
            return there
        passing = runs.passing(there & ~beyond)
        self.passed += int(passing.sum())
        self.arrived += int((there & ~passing).sum())
        return there & ~passing

    def _seems_event(self, times: int) -> bool:
        """True if the goal is a method that has been true so often, and never for any time."""
        negated = self.question.reach.startswith("not ")
        return self.passed >= times and not self.arrived and not negated

    def _arrivals(self, count: int, most: int, *, event: bool) -> tuple[Floats, int]:
        """The time at which each run arrives, and the number of runs that end at a bound."""
        by = self.question.by or math.inf
        runs = _MonteCarloRuns(self.mover, count, self.random)
        times = np.zeros(count)
        lost = 0
        there = self._there(runs, np.zeros(count, bool), event=event)
        going = np.flatnonzero(~there)
        runs.keep(~there)
        self.strikes.begin(count)
        while len(going) and (event or not self._seems_event(_EVENT_PASSES)):
            if self.steps > most:
                raise LimitReached("the runs take too many steps", Limit.STEPS)
            self.steps += max(self.count - len(going), 0)  # few runs take as long as many
            taken = self._step(runs)
            times[going] += taken.time
            there = self._there(runs, taken.beyond, event=event)
            late = times[going] > by
            self.strikes.add(going, taken, ~there & ~late & ~taken.beyond)
            lost += int((taken.beyond & ~there & ~late).sum())
            failed = late | taken.stuck | (taken.beyond & ~there)
            times[going[failed]] = math.inf
            runs.keep(~failed & ~there)
            going = going[~failed & ~there]
        return times, lost

    def _batches(self, *, event: bool) -> tuple[Floats, int]:
        """Only whole batches count, since the runs that end first are not typical."""
        times = np.zeros(0)
        lost = 0
        most = self.steps + self.budget
        with Limit.TIME.suppressed(), Limit.STEPS.suppressed():
            while len(times) < _MOST_RUNS and (event or not self._seems_event(_EVENT_PASSES)):
                count = min(max(len(times), self.count), 16 * self.count)
                more, cut = self._arrivals(count, most, event=event)
                times = np.append(times, more)
                lost = lost + cut
        return times, lost

    def reach(self) -> None:
        times, lost = self._batches(event=False)
        if event := self._seems_event(1):
            times, lost = self._batches(event=True)
        if self.passed:
            self.found.omissions.append(without_duration(self.question.reach, counted=event))
        if not len(times):
            raise _CannotEstimate("the runs take too many steps")
        hits = int(np.isfinite(times).sum())
        figures = self.found.figures
        if (spent := self.strikes.spent()) and not hits:
            advice = f"write a budget with `within`; {PERMANENT}"
            raise _CannotEstimate(f"no run arrives, and {spent[0]} stops happening ({advice})")
        self.found.omissions += Variant.GUESSED_DAMAGE.each(spent)
        chance = _proportion(hits, len(times))
        if lost:
            at_most = _proportion(hits + lost, len(times)).high
            chance = MetricValue(chance.low, at_most, InexactReason.BOUND)
            name = "bound_probability_by" if self.question.by else "bound_probability"
            figures[name] = _proportion(lost, len(times))
        if self.question.by or hits < len(times):
            figures["reach_probability" if self.question.by else "reach_eventually"] = chance
        else:
            figures["reach_mean"] = _ratio(times, np.ones(len(times)))
        if lost and not self.question.by:
            raise _CannotEstimate("some runs first reach a bound")


def simulated(mover: RateAssigner, ir: SpecIR, question: MarkovQuery, seed: int) -> MarkovResult:
    """Estimates of the answers. The time limit only widens their intervals. Raises FileError."""
    simulation = _MonteCarloEstimator(mover, ir, question, seed)
    found = simulation.found
    for wanted, what, run in (
        (question.is_long_run, "long-run figure", simulation.long_run),
        (question.reach, f"time until {question.reach}", simulation.reach),
    ):
        try:
            if wanted:
                run()
        except _CannotEstimate as refusal:
            found.refusals.append(f"no {what} from the simulation: {refusal}")
    for action in ir.actions:
        guarded = has_budget(action) and not any(bounds_of(action.body))
        matters = action.kind.is_fault or question.is_long_run
        if guarded and matters and not mover.rates.is_start_up(action):
            what = f"a simulation takes the `require` of {action.name} to be true of the system"
            found.omit(Variant.GUESSED_BUDGET, what)
    if question.sensitivity:
        found.refusals.append("no sensitivity from a simulation")
    try:
        mover.require_all_used()
    except FileError as unused:
        found.omit(OmissionKind.UNUSED_RATE, f"in the steps that were simulated: {unused}")
    found.steps = simulation.steps
    return found

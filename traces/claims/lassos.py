"""Judges a lasso, a run that repeats its end for ever, against a claim of progress.

Fairness is that of TLA+. A step that changes nothing neither counts as taken nor as enabled, and a
step counts for every action that connects its two states, whatever its label.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cached_property, partial
from itertools import islice

from quorate.language.ir.nodes import Fairness, Property, PropertyKind, SpecIR
from quorate.language.ltl.runs import Run
from quorate.language.outline import SpecOutline
from quorate.language.progress import FairnessObligation, assumed_fairness, cases, obligations_met
from quorate.language.semantics import FairnessSemantics, Semantics, TemporalSemantics
from quorate.language.values.core import Value
from quorate.language.values.labels import Label, Transition, Trap, Trapped
from quorate.language.values.universe import Universe
from quorate.support.omissions import Omission, OmissionKind

from ..formatting import call_text, step_text
from ..trace import AT_THE_END, OF_RUNS, TEMPORAL, Trace

_PROGRESS = "fairness and progress, which finite runs cannot show"
_FORMULAS = "temporal formulas, which only `quorate check` judges"
_SEARCH = "postconditions and other claims about a search, which only `quorate check` judges"

Obligations = dict[FairnessObligation, Label]
"""Conditions that one declaration of fairness stands for, each with a step that would meet it."""


@dataclass(frozen=True)
class LassoVerdict:
    """True in `answer` if a lasso refutes its claim; None if that cannot be decided.

    `arguments` are the first for which the claim fails. `fair` has a sentence for each assumption
    that the run meets. `neglected` is a step that an unfair run owes, with its state's index.
    """

    answer: bool | None
    reason: str
    arguments: tuple[Value, ...] = ()
    fair: tuple[str, ...] = ()
    neglected: tuple[int, Label] | None = None

    @property
    def note(self) -> str:
        """The text for the header of a confirmed lasso."""
        excuses = ["the run is fair:", *(f"  {one}" for one in self.fair)] if self.fair else []
        return "\n".join([self.reason, *excuses])


def judge_lasso(trace: Trace, semantics: Semantics, ir: SpecIR, universe: Universe) -> LassoVerdict:
    """Check that a trace closes its loop, violates its claim and meets the claim's assumptions.

    The steps are known to be valid, and `meta.property` is a claim of progress of the spec.
    A temporal formula needs no loop if the trace refutes it whatever follows.
    """
    name = trace.meta.property
    try:
        if trace.loop is None:
            return _judge_finite_run(trace, semantics, ir, universe)
        if not trace.is_lasso:
            reason = f"the loop is not closed: the last state is not state {trace.loop}"
            return LassoVerdict(False, reason)
        loop = LassoCycle(trace, semantics, ir)
        for arguments, _, _ in cases(loop.claim, universe):
            if reason := loop.failure(arguments):
                return loop.objection() or LassoVerdict(True, reason, arguments, (*loop.excuses(),))
    except Trapped as trapped:
        return LassoVerdict(None, f"{name} cannot be evaluated on this run: {trapped.trap.message}")
    return LassoVerdict(False, f"{name} holds on this run")


def _judge_finite_run(
    trace: Trace, semantics: Semantics, ir: SpecIR, universe: Universe
) -> LassoVerdict:
    name = trace.meta.property
    if trace.meta.property_kind == TEMPORAL:
        claim = next(item for item in ir.properties if item.name == name)
        for arguments, _, _ in cases(claim, universe):
            if reason := _refutation(trace, semantics, arguments):
                return LassoVerdict(True, reason, arguments)
    return LassoVerdict(None, f"the run has no loop, so {name} may still be met")


def _refutation(trace: Trace, semantics: Semantics, arguments: tuple[Value, ...]) -> str:
    """Describe how a trace refutes a case of its temporal formula; empty if it does not."""
    assert isinstance(semantics, TemporalSemantics)
    formula = semantics.formula_of(trace.meta.property, arguments)
    run = Run(trace.states, trace.loop, semantics.atom_holds)
    return run.reason(formula, semantics.atom_text) if run.refutes(formula) else ""


def refuting(trace: Trace, semantics: Semantics, ir: SpecIR, universe: Universe) -> Trace | None:
    """The lasso with the first claim of progress that it refutes; None if there is none."""
    for item in ir.properties:
        if item.kind.of_runs:
            meta = replace(trace.meta, property=item.name, property_kind=item.kind.value)
            found = judge_lasso(replace(trace, meta=meta), semantics, ir, universe)
            if found.answer:
                return replace(trace, meta=replace(meta, note=f"{meta.note}\n{found.note}".strip()))
    return None


def with_unassumed(trace: Trace, ir: SpecIR) -> Trace:
    """A counterexample to safety, with a note on each formula of the spec that it has ignored."""
    semantics = ir.semantics if isinstance(ir, SpecOutline) else None
    if trace.meta.property_kind in OF_RUNS or not isinstance(semantics, TemporalSemantics):
        return trace
    run = Run(trace.states, None, semantics.atom_holds)
    notes = [trace.meta.note]
    for name, formula in semantics.assumed_formulas().items():
        effect = "may exclude"
        with suppress(Trapped):
            effect = "excludes" if run.refutes(formula) else effect
        notes.append(f"{name} of the specification was not assumed, and {effect} this run")
    return replace(trace, meta=replace(trace.meta, note="\n".join(filter(None, notes))))


def finite_runs_note(ir: SpecIR, tested: Container[str] = ()) -> list[Omission]:
    """The limits, if there are any, of a command that looks at finite runs only.

    They leave out the claims of progress that it has `tested` in another way.
    """
    names: dict[str, list[str]] = {}
    for item in ir.properties:
        if item.kind.of_runs and item.name not in tested:
            subject = _FORMULAS if item.kind is PropertyKind.TEMPORAL else _PROGRESS
            names.setdefault(subject, []).append(item.name)
    if isinstance(ir, SpecOutline) and ir.about_search:
        names[_SEARCH] = list(ir.about_search)
    return [OmissionKind.OUT_OF_SCOPE.of(subject, ", ".join(names[subject])) for subject in names]


def obligations_of(fairness: Fairness, labels: Iterable[Label]) -> Obligations:
    """The conditions that some steps would meet."""
    found: Obligations = {}
    for label in labels:
        for obligation in obligations_met((fairness,), label):
            found.setdefault(obligation, label)
    return found


class LassoCycle:
    """The repeated part of a lasso. `places` are the indices of its states, each visit once."""

    def __init__(self, trace: Trace, semantics: Semantics, ir: SpecIR) -> None:
        assert trace.loop is not None
        self.trace = trace
        self.semantics = semantics
        self.ir = ir
        self.claim: Property = next(p for p in ir.properties if p.name == trace.meta.property)
        self.fairness = assumed_fairness(ir, self.claim)
        self.places = range(trace.loop, max(trace.loop + 1, len(trace.labels)))

    @cached_property
    def _changes(self) -> dict[int, tuple[list[Transition], list[Label]]]:
        """The steps that change each state, and those that a bound cuts there."""
        found = {}
        for at in self.places:
            state = self.trace.states[at]
            steps = [one for one in self.semantics.successors(state) if one.target != state]
            found[at] = steps, list(self.semantics.cut(state))
        return found

    @cached_property
    def enabled(self) -> dict[int, list[Label]]:
        """The steps that leave each state. Those that a bound cuts count: a bound ends no run."""
        return {
            at: [*(one.label for one in steps), *cut] for at, (steps, cut) in self._changes.items()
        }

    @cached_property
    def _taken(self) -> dict[int, list[Label]]:
        """All labels that fit the step out of each state; none if it changes nothing."""
        return {
            at: [one.label for one in steps if one.target in self.trace.states[at + 1 : at + 2]]
            for at, (steps, _) in self._changes.items()
        }

    def met(self, fairness: Fairness) -> Obligations:
        """The conditions that a step of the loop meets."""
        return obligations_of(fairness, (one for labels in self._taken.values() for one in labels))

    def failure(self, arguments: tuple[Value, ...]) -> str:
        """Describe how the claim fails for these arguments; empty if it holds."""
        if self.claim.kind is PropertyKind.TEMPORAL:
            return _refutation(self.trace, self.semantics, arguments)
        name = self.claim.name
        states = self.trace.states
        start = self.places.start
        goal = call_text(name, arguments)
        true = [self.semantics.holds(name, state, arguments=arguments) for state in states]
        if self.claim.kind is PropertyKind.EVENTUALLY_ALWAYS and any(true[start:]):
            false = [at for at in self.places if not true[at]]
            return f"{goal} is false in state {false[0]}, each time around" if false else ""
        if any(true[start:]):
            return ""
        since = max((at + 1 for at, value in enumerate(true) if value), default=0)
        if self.claim.kind is PropertyKind.LEADS_TO:
            for at in range(since, len(states)):
                if self.semantics.demands(name, states[at], arguments=arguments):
                    return f"{goal} is awaited from state {at} on, and never becomes true"
            return ""
        if not since:
            return f"{goal} is never true"
        if self.claim.kind is PropertyKind.EVENTUALLY:
            return ""
        return f"{goal} is false for ever from state {since} on"

    def objection(self) -> LassoVerdict | None:
        """Find an assumption of the claim that the run does not meet."""
        claim = self.claim
        states = self.trace.states
        for at in self.places:
            if claim.once is not None and not self.semantics.settled(claim.name, states[at]):
                return LassoVerdict(False, f"{claim.once_name} is false in state {at} of the loop")
            labels = self._taken[at] if claim.faults_stop else []
            if labels and all(one.kind.is_fault for one in labels):
                reason = f"faults do not stop: the loop has {step_text(labels[0])}"
                return LassoVerdict(False, reason)
        for fairness in self.fairness:
            if (formula := self._formula(fairness)) and (unfair := formula.objection()):
                return unfair
            for at, label, pause in self._passed_over(fairness):
                if fairness.strong or pause is None:
                    return _unfair(fairness, at, label, pause)
        for name, reason in self._against_assumed().items():
            if reason:
                return LassoVerdict(False, f"the run is not fair ({name}): {reason}")
        return None

    def _against_assumed(self) -> dict[str, str]:
        """For each temporal formula that the spec assumes, how the run refutes it, if it does."""
        semantics = self.semantics
        if not isinstance(semantics, TemporalSemantics):
            return {}
        run = Run(self.trace.states, self.trace.loop, semantics.atom_holds)
        return {
            name: run.reason(formula, semantics.atom_text) if run.refutes(formula) else ""
            for name, formula in semantics.assumed_formulas().items()
        }

    def _formula(self, fairness: Fairness) -> _FairFormula | None:
        semantics = self.semantics
        if isinstance(semantics, FairnessSemantics) and semantics.has_formula(fairness.name):
            return _FairFormula(self, fairness, semantics)
        return None

    def _passed_over(self, fairness: Fairness) -> Iterator[tuple[int, Label, int | None]]:
        """Yield untaken steps: a state that enables it, its label, a state that does not."""
        met = self.met(fairness)
        due = {at: obligations_of(fairness, labels) for at, labels in self.enabled.items()}
        for at, here in due.items():
            for obligation, label in here.items():
                if obligation not in met:
                    pauses = (other for other in due if obligation not in due[other])
                    yield at, label, next(pauses, None)

    @property
    def _moves(self) -> list[int]:
        """The places whose step changes the state."""
        return [at for at in self.places if self._taken[at]]

    def _stand_ins(self, fairness: Fairness, shown: Obligations) -> Iterator[str]:
        """Describe the steps that meet a condition only under another label than their own."""
        for at in self._moves:
            for obligation, label in obligations_of(fairness, self._taken[at]).items():
                if obligation not in shown:
                    own = f"step {at + 1}, {step_text(self.trace.labels[at])},"
                    yield f"{own} has the same effect as {step_text(label)}, and so counts for it"

    def excuses(self) -> Iterator[str]:
        """Explain for each assumption how a run without an objection meets it."""
        where = AT_THE_END if self.trace.stops else "in the loop"
        for fairness in self.fairness:
            shown = obligations_of(fairness, (self.trace.labels[at] for at in self._moves))
            taken = dict.fromkeys(one.action for one in shown.values())
            told = [f"the loop takes {', '.join(taken)}"] if taken else []
            told += list(self._stand_ins(fairness, shown))[:1]
            if passed := next(self._passed_over(fairness), None):
                _, label, pause = passed
                told.append(_paused(label, pause))
            if formula := self._formula(fairness):
                told = list(formula.excuses())
            idle = f"none of its steps can change anything {where}"
            yield f"{fairness.name}: {'; '.join(told) or idle}"
        assumed = self._against_assumed()
        yield from (f"{name}: the formula holds on this run" for name in assumed)
        if not (self.fairness or assumed):
            yield "the claim assumes no fairness, so no step has to be taken"
        elif self.trace.stops and (free := self.enabled[self.places.start]):
            actions = ", ".join(dict.fromkeys(one.action for one in free))
            yield f"enabled, but not assumed to happen: {actions}"
        if self.claim.faults_stop:
            faults = (one for labels in self._taken.values() for one in labels if one.kind.is_fault)
            yield "faults have stopped" + (": the loop needs none" if any(faults) else "")
        if self.claim.once is not None:
            yield f"{self.claim.once_name} holds {where}"


class _FairFormula:
    """A fairness on a loop, if states decide which steps meet it. Raises `Trapped`."""

    def __init__(self, loop: LassoCycle, fairness: Fairness, semantics: FairnessSemantics) -> None:
        self._loop = loop
        self._fairness = fairness
        self._cases_taken = partial(semantics.fairness_taken, fairness.name)
        states = loop.trace.states
        self._due = {
            at: semantics.fairness_enabled(fairness.name, states[at]) for at in loop.places
        }
        moving = () if loop.trace.stops else loop.places
        self._met = {at: self._cases_taken(states[at], states[at + 1]) for at in moving}

    def _passed_over(self) -> Iterator[tuple[int, tuple[Value, ...], int | None]]:
        """Yield untaken cases: a state that enables it, its arguments, a state that does not."""
        met = {case for taken in self._met.values() for case in taken}
        for at, due in self._due.items():
            for case in (case for case in due if case not in met):
                pauses = (other for other in self._due if case not in self._due[other])
                yield at, case, next(pauses, None)

    def _step(self, at: int, case: tuple[Value, ...]) -> Label | None:
        """A step that would meet a case. The formula may allow some that the spec does not."""
        state = self._loop.trace.states[at]
        for step in self._loop.semantics.successors(state):
            if not isinstance(step.target, Trap) and case in self._cases_taken(state, step.target):
                return step.label
        return None

    def objection(self) -> LassoVerdict | None:
        for at, case, pause in self._passed_over():
            if self._fairness.strong or pause is None:
                return _unfair(self._fairness, at, self._step(at, case), pause)
        return None

    def excuses(self) -> Iterator[str]:
        labels = self._loop.trace.labels
        if taken := dict.fromkeys(labels[at].action for at, met in self._met.items() if met):
            yield f"the loop takes {', '.join(taken)}"
        for at, case, pause in islice(self._passed_over(), 1):
            yield _paused(self._step(at, case), pause)


def _unfair(fairness: Fairness, at: int, label: Label | None, pause: int | None) -> LassoVerdict:
    how = "stays enabled" if pause is None else "is enabled each time around"
    reason = f"the run is not fair ({fairness.name}): {_owed(label)} {how} and is never taken"
    return LassoVerdict(False, reason, neglected=None if label is None else (at, label))


def _paused(label: Label | None, pause: int | None) -> str:
    allowed = f"which weak fairness allows: it is disabled in state {pause}"
    return f"{_owed(label)} is never taken, {allowed}"


def _owed(label: Label | None) -> str:
    return "its action" if label is None else step_text(label)

"""Tests code for the mistake of a counterexample that the spec no longer has.

The design that had the mistake is gone, but the trace is a run of it. So the trace stands for the
flawed design, the spec for the correct one, and `flaws/` decides between them.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from functools import cached_property, partial

from quorate.language.base.kinds import Kind
from quorate.language.guards import Guard
from quorate.language.instance import Instance
from quorate.language.observable import observable
from quorate.language.retries import with_capacity
from quorate.language.roles.table import Role, SpecRoles
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Trap
from quorate.traces.differences import hides_anything, parts_of
from quorate.traces.formatting import step_text
from quorate.traces.partial_states import IGNORE, Named
from quorate.traces.trace import Outcome, Trace, TraceMeta

from .adapter import AnyAdapter
from .assumptions import Assumptions
from .designs import claim_is_true, compare, evaluated, extended, is_cut, state_like
from .false_guards import GuardTrials, compound_arguments
from .flaw_findings import FlawEvidence, FlawFinding
from .flaws import FlawTester
from .replay import ANYWHERE, IMPLEMENTATION, PARTED, CodeReplay, ReplayResult, omitting

_NO_MISTAKES = "", "sometimes", "sometimes_step", ANYWHERE
"""The kinds of claim whose traces show no mistake that code could have."""


def shows_mistake(about: TraceMeta) -> bool:
    """True for a counterexample whose steps code can be given one after the other."""
    return not (about.property_kind in _NO_MISTAKES or about.overlap or about.keys)


def is_repaired(trace: Trace, on_spec: ReplayResult) -> bool:
    """True for a counterexample with a step that the spec now refuses, or takes in another way."""
    about = trace.meta
    if not shows_mistake(about) or on_spec.on == IMPLEMENTATION:
        return False
    has_lost_trap = about.trap is not None and on_spec.outcome is Outcome.NOT_REPRODUCED
    return has_lost_trap or on_spec.outcome is Outcome.DIVERGED_ON_SPEC


@dataclass(frozen=True)
class _RefusedStep:
    """A step that the spec refuses in the trace's own state. Its false `guards` may be unknown."""

    number: int
    label: Label
    state: State
    guards: tuple[Guard, ...]

    def __str__(self) -> str:
        return f"step {self.number}, {step_text(self.label)}"


@dataclass(frozen=True)
class RepairTester:
    """Tests code on a trace for which `is_repaired` holds. `on_spec` is its replay on the spec.

    `design` is the one that the code is to follow, and `switches` are passed to the adapter.
    """

    trace: Trace
    on_spec: ReplayResult
    design: Instance
    adapter: AnyAdapter
    switches: tuple[str, ...] = ()

    def result(self) -> ReplayResult:
        """The replay on the code, with its finding."""
        found = self._excused() or self._tested()
        return replace(found, on=IMPLEMENTATION, why_not=None, repair=self._repair)

    @cached_property
    def _repair(self) -> str:
        """The way in which the spec differs from the trace, in words."""
        for step in self._refused[:1]:
            false = " and ".join(f"`{guard.text}`" for guard in step.guards)
            return f"the spec refuses {step}" + (f", since it requires {false}" if false else "")
        ended = self.on_spec
        if ended.outcome is Outcome.NOT_REPRODUCED:
            return "the last step no longer fails in the spec"
        if ended.label is None:
            return "the spec starts in another state"
        return f"in the spec, step {ended.step}, {step_text(ended.label)}, has another effect"

    # -- traces that say nothing of the code -------------------------------------------------------

    @cached_property
    def _refused(self) -> list[_RefusedStep]:
        trace = self.trace
        semantics = observable(self.design)
        labels = [*trace.labels, *([trace.meta.trap.label] if trace.meta.trap else [])]
        found = []
        for number, (stored, label) in enumerate(zip(trace.states, labels, strict=False), start=1):
            state = state_like(semantics, stored)
            if state is not None and not semantics.outcomes(state, label):
                guards = self._trials.false(stored, label) or ()
                found.append(_RefusedStep(number, label, stored, guards))
        return found

    @cached_property
    def _trials(self) -> GuardTrials:
        return GuardTrials(self.design, self.trace.states)

    def _excused(self) -> ReplayResult | None:
        """The result for a trace that needs what the design rules out, or does no harm now."""
        ended = replace(self.on_spec, differences=())
        if self._has_become_harmless():
            detail = f"{self.trace.meta.property}, as the spec now states it, holds in the trace"
            return replace(ended, finding=FlawFinding(FlawEvidence.ASSUMED, detail))
        assumed = Assumptions.of(self.adapter)
        for step in self._refused:
            if self._trials.is_assumed(assumed, step.state, step.label):
                detail = f"it needs {step}, which is assumed not to happen"
            elif self._is_unsent(step):
                detail = f"{step}, delivers a message that nobody has sent"
                ended = omitting(ended, self._trials.unsent_doubts(assumed, step.state, step.label))
            else:
                continue
            return replace(ended, finding=FlawFinding(FlawEvidence.ASSUMED, detail))
        for step in filter(self._may_be_unsent, self._refused):
            reason = f"{step}, may take a message that nobody has sent"
            return replace(ended, outcome=Outcome.INCONCLUSIVE, reason=reason)
        for number, run in self._left_out:
            label = self.trace.labels[number - 1]
            if evaluated(self.design, partial(is_cut, run.states[-1], label)):
                reason = f"step {number}, {step_text(label)}, fails in the spec or exceeds a bound"
                return replace(ended, outcome=Outcome.INCONCLUSIVE, reason=reason)
        return None

    def _has_become_harmless(self) -> bool:
        """True for a run of code that has failed only by a claim which has since been changed."""
        trace = self.trace
        semantics = observable(self.design)
        is_alike = trace.variables == tuple(semantics.variables)
        if not (self._is_of_code and is_alike and trace.meta.property in semantics.safety):
            return False
        return claim_is_true(trace, self.design) is False

    def _is_unsent(self, step: _RefusedStep) -> bool:
        """True for a delivery that waits in the network for a message which is nowhere."""
        return _is_from_nowhere(step) and self._lacks_message(step)

    def _may_be_unsent(self, step: _RefusedStep) -> bool:
        """True also if that message may come from outside, or from a network of another name."""
        if self._lacks_message(step):
            return True
        if self._is_of_code or Role.NETWORK in self._roles.declared:
            return False
        if not (_is_from_nowhere(step) or self._has_unknown_network(step.label)):
            return False
        waits = (self._trials.waits(x, step.state, step.label, x.reads) for x in step.guards)
        return not step.guards or any(waits)

    def _has_unknown_network(self, label: Label) -> bool:
        """True for a delivery that names no message, if no variable has a network's name."""
        if label.kind is not Kind.DELIVER or compound_arguments(label):
            return False
        return not self._roles.names(Role.NETWORK, self.trace.variables)

    @cached_property
    def _roles(self) -> SpecRoles:
        return Assumptions.of(self.adapter).roles_in(self.design)

    def _lacks_message(self, step: _RefusedStep) -> bool:
        if self._is_of_code:
            return False
        return self._trials.lacks_message(Assumptions.of(self.adapter), step.state, step.label)

    @property
    def _is_of_code(self) -> bool:
        """True if a campaign has seen code take these steps, with messages of its own."""
        return self.trace.meta.engine == "conform"

    # -- on the code -------------------------------------------------------------------------------

    @cached_property
    def _left_out(self) -> tuple[tuple[int, Trace], ...]:
        """The steps that the spec refuses on its own run along the trace, each with that run."""
        nothing: list[Named] = [{}] * len(self.trace)
        found = evaluated(self.design, partial(compare, self.trace, nothing))
        at_bound = [(found.step, found.alternatives[0].run)] if found.is_cut else []
        return (*found.refused, *at_bound)

    def _tested(self) -> ReplayResult:
        if self.on_spec.outcome is Outcome.NOT_REPRODUCED:
            return self._at_trap()
        run = self.trace
        for number, correct in self._left_out:
            if not self._may_lack_message(number, correct):
                continue
            before = _until(self.trace, number - 1)
            result = self._on_code(before)
            if len(result.seen) < number or not _shows(result.seen[-1], before, correct):
                run = before
                break
        else:
            result = self._on_code(run)
        tester = FlawTester(lambda _: self.design, self.adapter, self.switches)
        return tester.judged_after_repair(self.trace, run, result, self._must_refuse)

    def _on_code(self, run: Trace) -> ReplayResult:
        design = self.design

        def replayed() -> ReplayResult:
            semantics = design.reference()
            return CodeReplay(
                run, design.ir, self.adapter, self.switches, semantics=semantics, instance=design
            ).with_doubts()

        return with_capacity(design, replayed)

    def _may_lack_message(self, number: int, correct: Trace) -> bool:
        """True if right code may not have sent the message of a step that the spec leaves out."""
        if self._is_of_code or correct.states[-1] == self.trace.states[number - 1]:
            return False
        return self._trials.may_deliver(self.trace.labels[number - 1])

    def _must_refuse(self, number: int, state: State) -> bool:
        """True if it is a guard of the repair that refuses a step in a state of the spec."""
        if state == self.trace.states[number - 1]:
            return True
        is_refused = any(step.number == number for step in self._refused)
        return is_refused and not self._trials.may_deliver(self.trace.labels[number - 1])

    def _at_trap(self) -> ReplayResult:
        """Give the code the step that used to fail. The spec has all steps before it."""
        trace = self.trace
        assert trace.meta.trap is not None
        label = trace.meta.trap.label
        run = _until(trace, len(trace.labels))
        taken = evaluated(self.design, lambda semantics: semantics.taken(trace.states[-1], label))
        ends = [(x.label, x.target) for x in taken if not isinstance(x.target, Trap)]
        if ends:
            run = extended(run, *min(ends, key=lambda end: not end[0].is_told_as(label)))
        elif self._refused:
            run = replace(run, meta=replace(run.meta, forbidden=label))
        else:
            reason = f"{step_text(label)} exceeds a bound of the spec"
            return replace(self.on_spec, outcome=Outcome.INCONCLUSIVE, reason=reason)
        result = self._on_code(run)
        if result.outcome is Outcome.REPRODUCED:
            finding = FlawFinding(FlawEvidence.CORRECT, result.reason)
        elif result.outcome not in PARTED:
            return result
        elif result.step < len(trace):
            finding = FlawFinding(FlawEvidence.LEFT_EARLIER, "the spec takes this step, too")
        elif result.outcome is Outcome.RAISED or not ends:
            detail = f"it takes {step_text(label)}, which fails in the flawed design"
            finding = FlawFinding(FlawEvidence.FLAWED, detail)
        else:
            finding = FlawFinding(FlawEvidence.NEITHER, "it does not do what the spec does now")
        return replace(result, finding=finding)


def _is_from_nowhere(step: _RefusedStep) -> bool:
    """True for the delivery of a message that is nowhere in the state."""
    held = list(parts_of(tuple(step.state)))
    is_held = all(message in held for message in compound_arguments(step.label))
    return step.label.kind is Kind.DELIVER and not is_held


def _until(trace: Trace, steps: int) -> Trace:
    """The first steps of a trace, without its claim."""
    meta = replace(trace.meta, property="", property_kind="", trap=None)
    return Trace(trace.variables, trace.states[: steps + 1], trace.labels[:steps], meta)


def _shows(shown: Named, flawed: Trace, correct: Trace) -> bool:
    """True if an adapter shows, in full, each variable in which two runs end differently."""
    ours = correct.named(-1)
    apart = (name for name, value in flawed.named(-1).items() if value != ours[name])
    return not any(hides_anything(shown.get(name, IGNORE)) for name in apart)

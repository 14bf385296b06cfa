"""Reads the replay of a flawed trace: where the designs part, and what the code has done there."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import cached_property, partial
from typing import NamedTuple

from quorate.language.instance import Instance
from quorate.language.retries import with_capacity
from quorate.language.roles.table import SpecRoles
from quorate.language.values.labels import Label, Trap
from quorate.traces.claims.continuation import can_continue, escape_path
from quorate.traces.claims.verification import variables_read
from quorate.traces.differences import state_differences
from quorate.traces.formatting import step_text
from quorate.traces.partial_states import Named
from quorate.traces.trace import OF_RUNS, Outcome, Trace

from ..adapter import AnyAdapter, Control
from ..assumptions import Assumptions
from ..designs import (
    Comparison,
    claim_is_true,
    compare,
    evaluated,
    extended,
    taken_in,
    twice_around,
    with_claim,
    with_process_run_on,
)
from ..evidence.summary import StepEvidence
from ..false_guards import GuardTrials
from ..lockstep.line_tracing import mismatches
from ..lockstep.torn_steps import discard_doubts, only_discards
from ..replay import PARTED, ReplayResult, omitting, step_place
from .table import InReplay
from .whole_trace import only

STUCK = ("always_possible", "deadlock", *OF_RUNS)
"""Kinds of claim that are violated by a dead end or a loop."""
_OF_STATES = ("always", "step", "sometimes", "sometimes_step", "refinement")
"""Kinds of claim that the states of a trace decide, whatever the code would do next."""
_MOST_COUNTERPARTS = 3  # that are tried on the code for one refused step


class Reading(NamedTuple):
    """The `answer` of the code in a replay; None if that has broken off, or has no mistake to show.

    A walk has to follow the correct design through the `step`, if there is one. `detail` has the
    words for a finding that the walk confirms, and `hidden` those for what the adapter hides.
    `way_out` is as in `FlawFinding`.
    """

    result: ReplayResult
    answer: InReplay | None = None
    detail: str = ""
    step: int | None = None
    hidden: str = ""
    way_out: Label | None = None


@dataclass(frozen=True)
class ReplayReader:
    """The `result` of a `trace` of the `flawed` design. It can `follow` a run in a new session."""

    trace: Trace
    result: ReplayResult
    flawed: Instance
    correct: Instance
    adapter: AnyAdapter
    follow: Callable[[Trace, Instance], ReplayResult]

    @cached_property
    def _steps(self) -> Trace:
        return twice_around(self.trace)

    @cached_property
    def _found(self) -> Comparison:
        return evaluated(self.correct, partial(compare, self._steps, self.result.seen))

    def read(self) -> Reading:
        """The reading."""
        result = self.result
        if result.outcome is Outcome.ADAPTER_ERROR:
            return Reading(result)
        found = self._found
        if (assumed := self._broken_assumption()) is not None:
            is_hidden = assumed[1].states[-1] != self._steps.states[assumed[0] - 1]
            return self._as(InReplay.HIDDEN) if is_hidden else self._exposed()
        for step, run in found.refused:
            if self._refuses_counterpart(step, run):
                return self._as_flawed(step)
        if found.is_told_apart:
            told = self._as_flawed(found.step)
            if not found.hidden or not self._passes_beside(found.step):
                return told
            return told._replace(answer=InReplay.AS_TOLD, step=found.step)
        if found.is_cut:
            return self._as(InReplay.HIDDEN)
        if len(result.seen) < len(self._steps):
            return self._left() if result.outcome in PARTED else Reading(result)
        if result.outcome in PARTED:  # by work that went on after the last step
            return self._earlier()
        return Reading(result) if result.outcome is Outcome.RAISED else self._followed()

    def _as(self, answer: InReplay, detail: str = "", step: int | None = None) -> Reading:
        return Reading(self.result, answer, detail, step, self._found.hidden)

    def _as_flawed(self, step: int, run: Trace | None = None) -> Reading:
        label = (run or self._steps).labels[step - 1] if step else None
        detail = f"it does what the flawed design does {step_place(step, label)}"
        return self._as(InReplay.FLAWED, detail)

    def _earlier(self) -> Reading:
        return self._as(left_earlier(self.trace, self.result))

    @property
    def _diverges(self) -> str:
        place = step_place(self.result.step, self.result.label)
        return f"it diverges from the flawed design {place}"

    # -- an environment that breaks an assumption --------------------------------------------------

    def _broken_assumption(self) -> tuple[int, Trace] | None:
        """The first step that the correct design refuses, if no code is expected to refuse it."""
        found = self._found
        refused = list(found.refused)
        if found.is_told_apart and found.alternatives[0].refuses:
            refused.append((found.step, found.alternatives[0].run))
        for step, run in refused[:1]:
            label = self._steps.labels[step - 1]
            assumptions = Assumptions.of(self.adapter)
            if GuardTrials(self.correct).is_assumed(assumptions, run.states[-1], label):
                return step, run
        return None

    def _exposed(self) -> Reading:
        """The correct design does not say what to do then.

        So the code is right only if it leaves the trace by keeping the variables of the claim from
        changing, and agrees in all others.
        """
        result = self.result
        if result.outcome is Outcome.REPRODUCED:
            return self._as(InReplay.FLAWED, "it follows the flawed design to the end")
        if result.outcome is Outcome.NOT_REPRODUCED:
            return self._as(InReplay.CORRECT, result.reason)
        if result.outcome not in PARTED:
            return Reading(result)
        if result.outcome is Outcome.STATE_MISMATCH and result.stopped_in is not None:
            read = variables_read(self.trace.meta.property, self.flawed.ir)
            before = self.trace.named(result.step - 1)
            spared = self.trace.named(result.step) | {name: before[name] for name in read}
            if read and not state_differences(spared, result.stopped_in):
                return self._as(InReplay.CORRECT, self._diverges)
        detail = "it has taken a step that only the flaw allows, and then leaves the trace"
        return self._as(InReplay.NEITHER, detail)

    # -- steps of the correct design that the trace lacks ------------------------------------------

    def _counterparts(self, step: int, run: Trace) -> list[Trace]:
        """Extend the correct design's run by the steps that it has in place of a refused one.

        They reveal a hidden difference, such as the message that was sent in place of another.
        """
        label = self._steps.labels[step - 1]
        before = self._steps.states[step - 1]
        if run.states[-1] == before:
            return []
        enabled = evaluated(self.correct, lambda semantics: semantics.successors(run.states[-1]))
        own = [
            extended(run, transition.label, transition.target)
            for transition in enabled
            if transition.label.kind is label.kind
            and not isinstance(transition.target, Trap)
            and not taken_in(self.flawed, before, transition.label)
        ]
        alike = [other for other in own if other.labels[-1].action == label.action]
        return (alike or own)[:_MOST_COUNTERPARTS]

    def _refuses_counterpart(self, step: int, run: Trace) -> bool:
        results = (self.follow(other, self.correct) for other in self._counterparts(step, run))
        return any(x.outcome is Outcome.STEP_REFUSED and x.step == len(run) for x in results)

    def _passes_beside(self, step: int) -> bool:
        """True if the code takes the further steps without which a step would prove nothing.

        A refusal may have any cause, such as a message that the code has never answered. And any
        code of a process can be stopped before its effect, so it has to show the next one.
        """
        for alternative in self._found.alternatives:
            if alternative.refuses:
                runs = self._counterparts(step, alternative.run)
            else:
                longer = evaluated(self.correct, partial(with_process_run_on, alternative.run))
                runs = [longer] if len(longer) > len(alternative.run) else []
            if all(self.follow(run, self.correct).outcome is Outcome.REPRODUCED for run in runs):
                return True
        return False

    # -- code that has left the trace --------------------------------------------------------------

    def _left(self) -> Reading:
        result = self.result
        found = self._found
        step = found.step
        shown = result.stopped_in
        flawed = self._steps.named(step)
        states = [alternative.state for alternative in found.alternatives]
        refuses = any(alternative.refuses for alternative in found.alternatives)
        if not (found.hidden or refuses) and flawed in states:
            return self._earlier()
        is_refused = result.outcome is Outcome.STEP_REFUSED
        # The code of a process that misses a state runs on, so it may be several steps further.
        has_run_on = step > 0 and not refuses and self._steps.move(step) is not None
        is_unchanged = bool(result.seen) and shown == result.seen[-1]
        if shown is not None and not (is_refused or has_run_on):
            if all(_sides_with(shown, flawed, state) for state in states):
                told = self._as_flawed(step)
                may_be_late = is_unchanged and self.adapter.control is Control.SCHEDULED
                return told._replace(answer=InReplay.UNCHANGED, step=step) if may_be_late else told
            if result.outcome is Outcome.STATE_MISMATCH:
                differences = [state_differences(state, shown) for state in states]
                if all(x == state_differences(flawed, shown) for x in differences):
                    return self._earlier()
                if all(differences) and not (is_unchanged or (refuses and self._discards(shown))):
                    return self._as(InReplay.NEITHER)
        answer = InReplay.REFUSED if is_refused and not refuses else InReplay.CORRECT
        if shown is not None and refuses and self._discards(shown):
            result = omitting(result, discard_doubts(*self._refused_step, shown, self._roles))
        elif not self._passes_beside(step):
            return self._earlier() if answer is InReplay.REFUSED else self._as(InReplay.NEITHER)
        if found.refused and (refuses or is_refused):  # It may be flawed, and refuse by accident.
            answer = InReplay.AFTER_HIDDEN_STEP
        return self._as(answer, self._diverges, step)._replace(result=result)

    @property
    def _refused_step(self) -> tuple[Label, Named]:
        return self._steps.labels[self._found.step - 1], self._steps.named(self._found.step - 1)

    @cached_property
    def _roles(self) -> SpecRoles:
        return Assumptions.of(self.adapter).roles_in(self.correct)

    def _discards(self, shown: Named) -> bool:
        claimed = variables_read(self.trace.meta.property, self.correct.ir)
        return only_discards(*self._refused_step, shown, claimed, self._roles)

    # -- code that has followed the trace ----------------------------------------------------------

    def _followed(self) -> Reading:
        about = self.trace.meta
        result = self.result
        if about.property_kind in STUCK:
            reading = self._way_out()
            if reading.answer is not None:
                return reading
            result = reading.result
        if self._found.hidden:
            return self._as(InReplay.HIDDEN)._replace(result=result)
        if result.outcome is Outcome.NOT_REPRODUCED:  # The session has judged the claim itself.
            return Reading(result, InReplay.CORRECT, result.reason)
        if result.outcome is not Outcome.REPRODUCED or about.property_kind not in _OF_STATES:
            return Reading(result)
        if claim_is_true(self.trace, self.correct) is not False:
            return Reading(replace(result, allowed=True))
        if result.is_judged_by_code:
            return self._as(InReplay.FLAWED, result.reason)
        blind = (
            "the design without the flaw takes the same steps; the flaw acts only in how "
            f"{about.property} is judged"
        )
        return Reading(result, InReplay.HIDDEN, blind, hidden=blind)

    def _way_out(self) -> Reading:
        """Test if the code goes on as the correct design does, where the flawed one is stuck."""
        result = self.result
        run = self._found.alternatives[0].run
        length = len(self.trace)
        stuck = replace(run, states=run.states[:length], labels=run.labels[: length - 1])
        stuck = with_claim(stuck, self.trace)
        if not self.trace.is_lasso:
            stuck = replace(stuck, meta=self.trace.meta)
        longer = with_capacity(self.correct, partial(_continued, stuck, self.correct))
        if longer is None:
            return Reading(result)
        followed = self.follow(longer, self.correct)
        found = evaluated(self.flawed, partial(compare, longer, followed.seen))
        if followed.outcome is not Outcome.REPRODUCED:
            note = f"nor does it go on as the spec without flaws does: {followed.reason}"
            result = replace(result, notes=(*result.notes, note))
            if not _stays_stuck(longer, followed, found):
                return Reading(result)
            return self._as_flawed(found.step, longer)._replace(result=result)
        if not found.is_told_apart:
            hidden = found.hidden or "the adapter does not show the correct design's way out"
            result = replace(result, outcome=Outcome.INCONCLUSIVE, reason=hidden)
            return Reading(result, InReplay.HIDDEN, hidden=hidden)
        about = self.trace.meta
        steps = ", ".join(map(step_text, longer.labels[len(stuck.labels) :]))
        goal = f" to {about.property}" if about.property_kind == "always_possible" else ""
        reason = f"all steps agree, but the implementation goes on{goal}: {steps}"
        way_out = {len(self._steps): followed.step_evidence.get(found.step, StepEvidence())}
        evidence = {**result.step_evidence, **way_out}
        result = replace(
            result, outcome=Outcome.NOT_REPRODUCED, reason=reason, step_evidence=evidence
        )
        return Reading(result, InReplay.CORRECT, reason, way_out=longer.labels[found.step - 1])


def left_earlier(trace: Trace, result: ReplayResult) -> InReplay:
    """The answer of code that has left a trace where the designs have the same state."""
    if result.outcome is not Outcome.STATE_MISMATCH or result.stopped_in is None:
        return InReplay.EARLIER
    differs = state_differences(trace.named(result.step), result.stopped_in)
    return InReplay.EARLIER if differs else InReplay.OTHER_RESULT


def _continued(trace: Trace, correct: Instance) -> Trace | None:
    semantics = correct.evaluator()
    if not trace.meta.property:
        return None
    if trace.meta.property_kind in OF_RUNS:
        return escape_path(trace, semantics, correct.ir, correct.universe)
    return can_continue(trace, semantics, correct.ir)


def _stays_stuck(way_out: Trace, followed: ReplayResult, found: Comparison) -> bool:
    """True if the code has left the way out by doing what the flawed design does."""
    shown = followed.stopped_in
    if found.is_told_apart or shown is None or len(followed.seen) == len(way_out):
        return False
    if followed.outcome is Outcome.STEP_REFUSED:
        return all(alternative.refuses for alternative in found.alternatives)
    correct = way_out.named(found.step)
    return any(_sides_with(shown, other.state, correct) for other in found.alternatives)


def _sides_with(shown: Named, flawed: Named, correct: Named) -> bool:
    """True if the code has the flawed design's values where the two designs differ."""
    from_flawed = mismatches(flawed, shown)
    from_correct = mismatches(correct, shown)
    return any(only(from_correct, from_flawed)) and not any(only(from_flawed, from_correct))

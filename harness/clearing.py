"""Takes back the pass of a replay that rests on the adapter, and not on the code.

The steps that count are those in which the flaw acts, the restarts after them, the writes that a
flawed restart loses, those that overlapped, and the step at which the code has left the trace.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from functools import cached_property

from quorate.language.base.kinds import Kind
from quorate.language.instance import Instance
from quorate.language.values.labels import Label
from quorate.support.omissions import Omission, OmissionKind
from quorate.traces.claims.verification import variables_read
from quorate.traces.formatting import step_text
from quorate.traces.trace import Outcome, Trace

from .assumptions import Assumptions
from .designs import Alternative, alongside, twice_around
from .evidence.record import REBOOTS, StepRecord
from .evidence.summary import CodeRan, Evidence, FileLines, Refuser
from .evidence.verdict import RecordReader
from .false_guards import GuardTrials
from .flaw_findings import FlawEvidence, FlawFinding
from .replay import PARTED, ReplayResult, omitting

_UNFOUNDED = OmissionKind.UNCLEARED_TRACE, OmissionKind.HIDDEN_STATE, OmissionKind.OVERRIDDEN_CODE
_CALL_IT = "let $apply leave this step to the code, or list its action in `plays`"


def is_clearing(trace: Trace, result: ReplayResult) -> bool:
    """True if a replay says that code lacks a flaw, or no longer has a saved divergence."""
    if result.finding is not None and result.outcome is not Outcome.RAISED:
        return result.finding.evidence is FlawEvidence.CORRECT
    is_divergence = trace.meta.engine == "conform" and not trace.meta.property
    return is_divergence and result.outcome is Outcome.REPRODUCED


def with_audit_of(alone: ReplayResult, together: ReplayResult, record: StepRecord) -> ReplayResult:
    """Take back the pass of steps that ran `together` if it is unfounded when each runs `alone`.

    Only then does a record show whose lines have run. `record` is that of the steps together.
    """
    evidence = RecordReader(record, {}).evidence
    if alone.code_evidence is not None:
        evidence = _with_lines_of(evidence, alone.code_evidence)
    together = replace(together, code_evidence=evidence)
    if not alone.unfounded:
        return together
    result = replace(together, unfounded=alone.unfounded)
    return omitting(result, [doubt for doubt in alone.omissions if doubt.kind in _UNFOUNDED])


def _with_lines_of(other: Evidence, evidence: Evidence) -> Evidence:
    """Add the lines of another run, unless they cannot be counted."""
    if not evidence.files:
        return evidence
    files = {lines.file: lines for lines in evidence.files}
    for lines in other.files:
        known = files.get(lines.file, lines)
        executable = sorted({*known.executable, *lines.executable})
        ran = sorted({*known.ran, *lines.ran})
        files[lines.file] = FileLines(lines.file, tuple(executable), tuple(ran))
    return replace(evidence, files=tuple(files.values()), unseen=evidence.unseen or other.unseen)


@dataclass(frozen=True)
class ClearingAudit:
    """A `result` that `is_clearing`, the `record` of all its sessions, and the `correct` design."""

    trace: Trace
    result: ReplayResult
    record: StepRecord
    correct: Instance
    _guesses: list[Omission] = field(default_factory=list, init=False)

    def audited(self) -> ReplayResult:
        """The result with the lines that ran, and without its pass if that is unfounded."""
        result = replace(self.result, code_evidence=self._reader.evidence)
        played = [step for step in self._deciding() if self._is_played(step)]
        undeclared = [step for step in played if not result.step_evidence[step].is_declared]
        false_states = [x for x in self._reader.false_states() if x.subject not in self._unrelated]
        doubts = [*map(self._played_doubt, undeclared[:1]), *false_states]
        if doubts:
            first = doubts[0]
            reason = first.detail if undeclared else f"as for {first.subject}, {first.detail}"
            finding = result.finding and FlawFinding(FlawEvidence.NOT_SHOWN, reason)
            return omitting(replace(result, finding=finding, unfounded=reason), doubts)
        if result.finding and set(played) >= set(self._flawed_steps):
            action = self._labels[self._flawed_steps[0] - 1].action
            detail = f"the adapter plays {action}, in which the flaw acts"
            return replace(result, finding=FlawFinding(FlawEvidence.ASSUMED, detail))
        return omitting(result, [*self._reader.undecided(self._unrelated), *self._guesses[:1]])

    @cached_property
    def _reader(self) -> RecordReader:
        kinds = {action.name: action.kind for action in self.correct.ir.actions}
        of_trace = {label.action: label.kind for label in self._labels}  # A flaw may add an action.
        return RecordReader(self.record, kinds | of_trace)

    @cached_property
    def _run(self) -> Trace:
        return twice_around(self.trace)

    @cached_property
    def _labels(self) -> tuple[Label, ...]:
        """The trace's steps, and then the one that is forbidden, used to fail, or leads out."""
        about = self.trace.meta
        finding = self.result.finding
        failed = about.trap.label if about.trap else None
        way_out = finding.way_out if finding else None
        return *self._run.labels, *filter(None, (about.forbidden, failed, way_out))

    @cached_property
    def _answers(self) -> list[Alternative]:
        return list(alongside(self._run, self.correct.evaluator()))

    @cached_property
    def _flawed_steps(self) -> list[int]:
        """The steps that the correct design lacks in the trace's own states, or else the last."""
        semantics = self.correct.evaluator()
        states = self._run.states
        found = [
            step
            for step, label in enumerate(self._run.labels, start=1)
            if all(own.target != states[step] for own in semantics.taken(states[step - 1], label))
        ]
        return found or [len(self._labels)]

    def _deciding(self) -> list[int]:
        steps = set(self._flawed_steps)
        if overlap := self.trace.meta.overlap:
            steps.update(range(overlap.start + 1, len(self._labels) + 1))
        if self.result.outcome in PARTED:
            steps.add(self.result.step)
        for step, label in enumerate(self._labels, start=1):
            if label.kind in REBOOTS and step > self._flawed_steps[0]:
                steps.add(step)
            if label.kind in REBOOTS and step in self._flawed_steps:
                steps.update(self._lost_writes(step))
        return sorted(steps.intersection(self.result.step_evidence))

    def _lost_writes(self, reboot: int) -> Iterator[int]:
        """The steps before a restart that have changed what the designs then differ in."""
        lost = self._contested(reboot) if reboot < len(self._run) else ()
        for step in range(1, reboot):
            before = self._run.named(step - 1)
            after = self._run.named(step)
            if any(before[name] != after[name] for name in lost):
                yield step

    def _contested(self, step: int) -> set[str]:
        flawed = self._run.named(step)
        return {name for name, own in self._answers[step - 1].state.items() if own != flawed[name]}

    def _is_played(self, step: int) -> bool:
        """True if the adapter has taken or refused a step in the place of the code."""
        label = self._labels[step - 1]
        evidence = self.result.step_evidence[step]
        actions = self._reader.evidence.actions
        if not any(own.action == label.action and own.needs_code for own in actions):
            return False
        if label.kind in REBOOTS or not (evidence.is_refused or self._changes_nothing(step)):
            return evidence.ran is CodeRan.NO
        return evidence.decided_by is Refuser.ADAPTER and not self._lacks_event(step)

    def _changes_nothing(self, step: int) -> bool:
        if step > len(self._answers):
            return self.trace.meta.forbidden is not None
        answer = self._answers[step - 1]
        return answer.refuses or answer.run.states[-1] == answer.run.states[-2]

    def _lacks_event(self, step: int) -> bool:
        """True if the code has refused a step earlier, by not sending its message."""
        label = self._labels[step - 1]
        earlier = self._answers[: step - 1]
        state = earlier[-1].run.states[-1] if earlier else self._run.states[0]
        trials = GuardTrials(self.correct, self._run.states)
        if state != self._run.states[step - 1] and step not in self._flawed_steps:
            return label.kind is Kind.TIMEOUT or trials.may_deliver(label)
        assumptions = Assumptions.of(self.record.adapter)
        if not self.result.step_evidence[step].is_declared:
            self._guesses.extend(trials.unsent_doubts(assumptions, state, label))
        return trials.lacks_message(assumptions, state, label)

    def _played_doubt(self, step: int) -> Omission:
        label = self._labels[step - 1]
        verb = "refused" if self.result.step_evidence[step].is_refused else "played"
        detail = f"the adapter has {verb} {step_text(label)} without the code"
        doubt = OmissionKind.UNCLEARED_TRACE.of(self.trace.meta.property or "conformance", detail)
        return replace(doubt, steps=(label.action,), own_remedy=_CALL_IT)

    @cached_property
    def _unrelated(self) -> set[str]:
        """The variables that the flaw does not concern."""
        claim = self.trace.meta.property
        unrelated = set(self.trace.variables if claim else ())
        unrelated -= variables_read(claim, self.correct.ir)
        for step in range(1, len(self._run)):
            unrelated -= self._contested(step)
        return unrelated

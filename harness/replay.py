"""Replay: a trace run again, on its spec and then, step by step, on an implementation.

After every step the implementation's state, projected to the spec's variables, must agree with the
spec's. The ways a replay can end are kept apart (`Outcome`); each names the step at which it ends.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from copy import deepcopy
from dataclasses import dataclass, field
from dataclasses import replace as changed
from functools import partial

from quorate.language.instance import Instance
from quorate.language.ir.nodes import SpecIR
from quorate.language.outline import semantics_of
from quorate.language.reference import ReferenceSemantics
from quorate.language.retries import with_capacity
from quorate.language.semantics import Semantics, WideSemantics
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Transition, Trap
from quorate.language.values.universe import Universe
from quorate.support.omissions import Omission, OmissionKind, Variant, sentences
from quorate.traces.claims.disabled import DisabledReason, why_not
from quorate.traces.claims.lassos import LassoCycle
from quorate.traces.claims.lifted import LiftedTrace
from quorate.traces.claims.verification import variables_read, verify_claim
from quorate.traces.differences import FieldDiff, state_differences, unified
from quorate.traces.formatting import step_text
from quorate.traces.partial_states import IGNORE, Named
from quorate.traces.statements import StatementRow
from quorate.traces.trace import OF_RUNS, TEMPORAL, Outcome, Trace, TraceError

from . import outside
from .adapter import AnyAdapter, Control
from .assumptions import Assumptions
from .designs import compare
from .evidence.summary import Evidence, StepEvidence
from .false_guards import GuardTrials
from .flaw_findings import FlawFinding
from .lockstep.collisions import COLLISION, collides
from .lockstep.coverage import ComparedVariableCounts, pending_work, shows_anything
from .lockstep.derived import history_shows_claim
from .lockstep.fair_runs import LassoExitTester
from .lockstep.runner import Runner, RunPhase, RunStop
from .lockstep.setup import SessionSetup
from .lockstep.steps import UNAIMED, AllowedStep, BreakOff, ForbiddenStep, ProposedStep
from .lockstep.stops import ReasonParts, ReplayStopped
from .lockstep.torn_steps import steps_from

SPEC = "spec"
IMPLEMENTATION = "implementation"
ANYWHERE = "inductive"
"""The kind of property whose traces start in a state that need not be reachable."""

ALL_AGREE = "all steps agree"
NOTHING_SHOWN = "all steps were taken, but the adapter shows nothing to compare"

PARTED = (Outcome.STATE_MISMATCH, Outcome.STEP_REFUSED, Outcome.UNEXPECTED_EFFECT, Outcome.RAISED)
"""Outcomes of code that does something else than the spec."""
_WITH_STATE = (Outcome.STATE_MISMATCH, Outcome.STEP_REFUSED, Outcome.UNEXPECTED_EFFECT)
"""Those of them after which the code can still show its state."""
_FOLLOWED = (Outcome.REPRODUCED, Outcome.NOT_REPRODUCED)
"""Outcomes of code that has taken all steps."""

Judge = Callable[[Named], bool | None]
"""Checks the trace's claim on the implementation's last projected state; None if undecidable."""


@dataclass(frozen=True)
class ReplayResult:
    """The result of a replay.

    `step` is the index of the state reached or attempted (0: the initial state), `label` the step
    to it, and `on` the side that ended the replay: `spec` or `implementation`. `steps` counts the
    steps on which both agreed. `expected` comes from the trace's header. For code without the
    trace's flaws, `allowed` means that the correct spec takes the step too, so the code is wrong.
    `shown` has the states of an implementation that agreed to the end; `blind` explains why that
    proves nothing. With `lifted`, steps are those of that run. `omissions` are
    the doubts that hidden state and unfinished work leave; `notes` has them in words too.
    `reason_parts` are those of `reason`, if the code has stopped the replay. `seen` has the code's
    states for as long as they agreed, twice around a loop, and `stopped_in` is its state after the
    step on which it has not. `finding` says if the code has the trace's flaws (see `flaws/`).
    With `is_judged_by_code`, the claim was checked on the code's own state. `statements` are the
    requests to servers of steps that have overlapped or met a fault. If the spec no longer has the
    counterexample that has run on the code, `repair` says where it differs.
    """

    outcome: Outcome
    on: str
    step: int
    label: Label | None
    reason: str
    expected: Outcome
    steps: int
    differences: tuple[FieldDiff, ...] = ()
    why_not: DisabledReason | None = None
    control: Control | None = None
    notes: tuple[str, ...] = ()
    allowed: bool = False
    shown: tuple[Named, ...] = field(default=(), repr=False, compare=False)
    blind: str = ""
    compared: ComparedVariableCounts = field(
        default_factory=ComparedVariableCounts, repr=False, compare=False
    )
    lifted: LiftedTrace | None = field(default=None, repr=False, compare=False)
    omissions: tuple[Omission, ...] = ()
    reason_parts: ReasonParts | None = field(default=None, repr=False, compare=False)
    seen: tuple[Named, ...] = field(default=(), repr=False, compare=False)
    stopped_in: Named | None = field(default=None, repr=False, compare=False)
    finding: FlawFinding | None = None
    is_judged_by_code: bool = field(default=False, repr=False, compare=False)
    statements: tuple[StatementRow, ...] = field(default=(), repr=False, compare=False)
    repair: str = ""
    has_drawn: bool = field(default=False, repr=False, compare=False)
    """True if a scheduled session has used random values."""
    step_evidence: Mapping[int, StepEvidence] = field(
        default_factory=dict, repr=False, compare=False
    )
    """The record of each step that the code was given, by its number."""
    code_evidence: Evidence | None = field(default=None, repr=False, compare=False)
    """The lines and actions that ran, if the code was about to be cleared."""
    unfounded: str = ""
    """The reason why a replay that has ended well says nothing about the code."""

    @property
    def as_expected(self) -> bool:
        """True if the outcome is the one that the trace expects."""
        return self.outcome is self.expected

    @property
    def diff(self) -> tuple[str, ...]:
        """Unified diff of the fields, `-` the trace or spec, `+` the other side."""
        left = SPEC if self.on == IMPLEMENTATION else "trace"
        return unified(self.differences, left, self.on)

    def along(self, trace: Trace) -> ReplayResult:
        """The result with its steps counted in `trace`, and a lifted run among its notes."""
        if self.lifted is None:
            return self
        step = self.lifted.abstract_step(self.step, trace)
        whole = self.steps == len(self.lifted.run.labels)
        steps = self.lifted.follows[-1] if whole else max(0, step - 1)
        label = trace.labels[step - 1] if step else None
        notes = (*self.notes, *self.lifted.lines(trace))
        return changed(self, step=step, steps=steps, label=label, notes=notes, lifted=None)

    def lines(self) -> tuple[str, ...]:
        """The result as text."""
        place = step_place(self.step, self.label)
        told = [f"{self.outcome.words} on the {self.on} {place}: {self.reason}"]
        told += self.diff
        if self.why_not is not None:
            told += self.why_not.lines()
        return (*told, *filter(None, [self.repair]), *self.notes)


def replay(
    trace: Trace,
    semantics: Semantics,
    adapter: AnyAdapter | None = None,
    *,
    ir: SpecIR,
    universe: Universe,
    flaws: tuple[str, ...] | None = None,
    step_limit: float = 10.0,
    judge: Judge | None = None,
    instance: Instance | None = None,
) -> ReplayResult:
    """Replay a trace on its spec and, with an adapter, on an implementation.

    `semantics`, `ir` and `universe` are those of the trace's instance. The implementation gets the
    trace's flaws, or `flaws`. `step_limit` is in seconds, for each call of the adapter. `judge`
    replaces the spec's judgement of the implementation's last state. With the `instance`, its rules
    derive the history variables that the adapter hides. Raises TraceError where the trace does
    not belong to the spec.
    """
    result = replay_on_spec(trace, semantics, ir, universe)
    if adapter is not None:
        result = CodeReplay(
            trace, ir, adapter, flaws, step_limit, semantics, universe, instance, judge
        ).after(result)
    return omitting(result, reference_doubts(semantics))


def reference_doubts(semantics: Semantics) -> list[Omission]:
    """A doubt if the reference of a compiled spec has seen CPython differ from it."""
    if not (isinstance(semantics, ReferenceSemantics) and semantics.difference):
        return []
    subject = f"not confirmed by CPython, where {semantics.difference} differs"
    return [OmissionKind.UNCONFIRMED.of(subject, "`quorate.api` lets CPython decide")]


def follow(
    trace: Trace,
    adapter: AnyAdapter,
    *,
    ir: SpecIR,
    flaws: tuple[str, ...] | None = None,
    step_limit: float = 10.0,
    judge: Judge | None = None,
    semantics: Semantics | None = None,
) -> ReplayResult:
    """Replay on an implementation only: for a trace that is known to be one of the spec.

    With `semantics`, a forbidden step may trigger another step that the spec allows. Results are
    only compared with them, and a program needs them to get its values in the usual spelling.
    """
    return CodeReplay(trace, ir, adapter, flaws, step_limit, semantics, judge=judge).replay()


def follow_in(
    instance: Instance,
    trace: Trace,
    adapter: AnyAdapter,
    *,
    flaws: tuple[str, ...] | None = None,
    step_limit: float = 10.0,
) -> ReplayResult:
    """Follow a run of an instance, in a session like those of its campaign."""
    steps = partial(follow, trace, adapter, flaws=flaws, step_limit=step_limit)
    return with_capacity(instance, lambda: steps(ir=instance.ir, semantics=instance.reference()))


def _ended_at(trace: Trace, on: str, outcome: Outcome, step: int, reason: str) -> ReplayResult:
    """The result of a replay in which all steps up to this one agree."""
    return ReplayResult(
        outcome=outcome,
        on=on,
        step=step,
        label=trace.labels[step - 1] if step else None,
        reason=reason,
        expected=trace.meta.outcome,
        steps=step,
    )


# -- on the spec ----------------------------------------------------------------------------------


def replay_on_spec(
    trace: Trace, semantics: Semantics, ir: SpecIR, universe: Universe
) -> ReplayResult:
    """The first half of `replay`, for a caller that asks CPython itself. Raises TraceError."""
    trace.validate()
    if trace.variables != tuple(variable.name for variable in ir.variables):
        raise TraceError(f"the trace's variables are not those of {ir.name}")
    return _SpecReplay(trace, semantics, ir, universe).replay()


@dataclass(frozen=True)
class _SpecReplay:
    trace: Trace
    semantics: Semantics
    ir: SpecIR
    universe: Universe

    def replay(self) -> ReplayResult:
        states = self.trace.states
        is_initial = self.trace.meta.property_kind == ANYWHERE or self._is_initial(states[0])
        if is_initial is None:
            return self._ended(Outcome.INCONCLUSIVE, 0, "the initial states are too many to list")
        if not is_initial:
            return self._not_initial(list(self.semantics.initial_states()))
        for index, label in enumerate(self.trace.labels, start=1):
            taken = self.semantics.taken(states[index - 1], label)
            targets = (step.target for step in taken if step.label.is_told_as(label))
            is_step = states[index] in targets or self._is_unlisted_step(index, label)
            if is_step is None:
                reason = "the steps of its action are too many to list"
                return changed(self._ended(Outcome.INCONCLUSIVE, index, reason), steps=index - 1)
            if not is_step:
                return self._diverged(index, label, taken)
        shown = verify_claim(self.trace, self.semantics, self.ir, self.universe)
        return self._ended(_OUTCOME_OF[shown.answer], len(self.trace.labels), shown.reason)

    def _is_initial(self, state: State) -> bool | None:
        if isinstance(self.semantics, WideSemantics):
            return self.semantics.is_initial(state)
        return state in self.semantics.initial_states()

    def _is_unlisted_step(self, index: int, label: Label) -> bool | None:
        if not isinstance(self.semantics, WideSemantics):
            return False
        before, after = self.trace.states[index - 1 : index + 1]
        return self.semantics.has_unlisted_step(before, label, after)

    def _ended(self, outcome: Outcome, step: int, reason: str) -> ReplayResult:
        return _ended_at(self.trace, SPEC, outcome, step, reason)

    def _not_initial(self, initial: list[State | Trap]) -> ReplayResult:
        several = "an initial state" if len(initial) != 1 else "the initial state"
        found = self._nearest(0, initial)
        reason = f"the trace's first state is not {several} of {self.ir.name}"
        return changed(self._ended(Outcome.DIVERGED_ON_SPEC, 0, reason), differences=found)

    def _diverged(self, index: int, label: Label, taken: Sequence[Transition]) -> ReplayResult:
        same = [step.target for step in taken if step.label.is_told_as(label)]
        traps = [target for target in same if isinstance(target, Trap)]
        found: tuple[FieldDiff, ...] = ()
        reasons: DisabledReason | None = None
        if traps:
            reason = f"the step fails: {traps[0].message}"
        elif same:
            reason = "the step now has a different effect"
            found = self._nearest(index, same)
        else:
            reason = "the step is not possible here"
            reasons = why_not(
                label=label,
                trace=self.trace,
                index=index - 1,
                semantics=self.semantics,
                ir=self.ir,
                universe=self.universe,
            )
        ended = self._ended(Outcome.DIVERGED_ON_SPEC, index, reason)
        return changed(ended, steps=index - 1, differences=found, why_not=reasons)

    def _nearest(self, index: int, candidates: Sequence[State | Trap]) -> tuple[FieldDiff, ...]:
        """The differences from the candidate that has the fewest."""
        ours = self.trace.named(index)
        names = self.trace.variables
        every = [
            state_differences(ours, dict(zip(names, candidate, strict=True)))
            for candidate in candidates
            if not isinstance(candidate, Trap)
        ]
        return min(every, key=len, default=())


_OUTCOME_OF = {True: Outcome.REPRODUCED, False: Outcome.NOT_REPRODUCED, None: Outcome.INCONCLUSIVE}
"""By the answer of a `ClaimVerdict`."""


# -- on the implementation ------------------------------------------------------------------------

_UNREACHABLE = "an implementation cannot be put into the first state, which need not be reachable"

_OF_WHAT_FOLLOWS = ("always_possible", "deadlock")
"""Kinds of property that equal states do not settle between a flawed design and correct code."""


@dataclass
class CodeReplay:
    """Proposes a trace to the runner, once, and judges its claim. `replay` explains the fields.

    Without a `universe`, no way out of a loop is tried.
    """

    trace: Trace
    ir: SpecIR
    adapter: AnyAdapter
    flaws: tuple[str, ...] | None = None
    step_limit: float = 10.0
    semantics: Semantics | None = None
    universe: Universe | None = None
    instance: Instance | None = None
    judge: Judge | None = None
    seed: int = 0

    def __post_init__(self) -> None:
        self._flaws = self.trace.meta.flaws if self.flaws is None else self.flaws
        self._evidence: dict[int, StepEvidence] = {}
        self._seen: list[Named] = []
        self._step = 0  # the number of the one that is under way

    def after(self, on_spec: ReplayResult) -> ReplayResult:
        """Go on from the replay on the spec, if that has reproduced a trace that code can take."""
        if on_spec.outcome is not Outcome.REPRODUCED:
            return on_spec
        if self.trace.meta.property_kind == ANYWHERE:
            told = changed(on_spec, on=IMPLEMENTATION, step=0, label=None, reason=_UNREACHABLE)
            return changed(told, outcome=Outcome.INCONCLUSIVE)
        return self.with_doubts()

    def with_doubts(self) -> ReplayResult:
        """Replay, and add the doubts that are left."""
        trace = self.trace
        with outside.recording() as record:
            result = self.replay(waits=True)
        has_failed = result.outcome not in (*_FOLLOWED, Outcome.INCONCLUSIVE)
        if has_failed and result.has_drawn and self.meets_leftover():
            result = changed(
                result, outcome=Outcome.INCONCLUSIVE, reason=COLLISION, reason_parts=None
            )
        result = omitting(result, record.doubts([outside.Contact.REFUSED]))
        if result.outcome in _FOLLOWED:
            early = OmissionKind.EARLY_ANSWER.each(sorted(result.compared.early))
            result = omitting(result, [*pending_work(result.compared.pending), *early])
            result = omitting(result, list(result.compared.readings.doubts()))
            if not trace.meta.flaws:  # Otherwise right code may well return other results.
                result = omitting(result, list(result.compared.results.doubts()))
        if trace.meta.property or result.outcome is not Outcome.REPRODUCED:
            return result
        # This trace claims only that the states agree.
        if not result.compared.times:
            return changed(result, outcome=Outcome.INCONCLUSIVE, reason=NOTHING_SHOWN)
        if not trace.labels:
            result = omitting(result, [OmissionKind.NOTHING_REPLAYED.of("the trace has none")])
        hidden = result.compared.never_shown(trace.variables)
        return omitting(result, OmissionKind.HIDDEN_STATE.each(hidden))

    def meets_leftover(self) -> bool:
        """True if the code fails only because all sessions draw the same random names."""

        def agrees(seed: int) -> bool:
            result = changed(self, seed=seed).replay()
            return result.has_drawn and result.outcome in _FOLLOWED

        return self.adapter.control is Control.SCHEDULED and collides(agrees)

    def replay(self, *, waits: bool = False) -> ReplayResult:
        """Replay. With `waits`, work that is pending after the last step gets real time."""
        trace = self.trace
        setup = SessionSetup.of(
            self.ir, self.semantics, trace.meta.processes, self.adapter, self.step_limit
        )
        with Runner.threaded(setup, trace.meta.parameters, self._flaws) as runner:
            stops = runner.take(
                trace.named(0),
                self._steps(runner),
                seed=self.seed,
                waits=waits,
                before_close=partial(self._conclude, runner),
            )
        result = changed(
            self._result,
            compared=runner.compared,
            seen=tuple(self._seen),
            has_drawn=runner.session.has_drawn,
            step_evidence=self._evidence,
        )
        if not (problem := runner.close_problem):
            return result
        if result.outcome in _FOLLOWED:
            return changed(result, outcome=stops[-1].stopped.outcome, reason=problem)
        return changed(result, notes=(*result.notes, problem))

    def _steps(self, runner: Runner) -> Iterator[ProposedStep]:
        """Propose the steps, and a lasso's loop twice: equal projections can hide a counter."""
        trace = self.trace
        last = len(trace.labels)
        self._note_agreed(runner)
        for self._step in range(1, last + 1):
            is_last = self._step == last
            step = AllowedStep.of(trace, self._step, runner.setup.background)
            if is_last and trace.meta.engine == "conform":  # It may have found a crash within it.
                step = step._replace(torn_from=trace.states[-2])
            yield step
            has_result = runner.session.result is not None
            if (is_last and trace.meta.needs_result) or (has_result and not trace.meta.flaws):
                runner.session.require_result()
            self._note_agreed(runner)
        every = tuple(self._seen)
        if trace.meta.forbidden is not None:
            yield from self._forbidden(runner, trace.meta.forbidden)
        else:
            for self._step in filter(trace.repeats, range(last + 1) if trace.is_lasso else ()):
                yield AllowedStep.of(trace, self._step)
                self._note_agreed(runner)
            self._result: ReplayResult = changed(self._judged(runner, every), shown=every)
        if self._result.outcome not in _FOLLOWED:
            yield BreakOff()

    def _note_agreed(self, runner: Runner) -> None:
        self._seen.append(deepcopy(dict(runner.shown)))  # The code may go on changing it.
        self._note_evidence(runner)

    def _note_evidence(self, runner: Runner) -> None:
        if self._step:
            self._evidence.setdefault(self._step, runner.session.evidence)

    def _conclude(self, runner: Runner, stop: RunStop | None) -> None:
        if stop is not None:
            self._result = self._failed(runner, stop)
        if self._result.outcome in _WITH_STATE and runner.session.has_session:
            with suppress(ReplayStopped):
                self._result = changed(self._result, stopped_in=runner.look())

    def _failed(self, runner: Runner, stop: RunStop) -> ReplayResult:
        last = len(self.trace.labels)
        if stop.phase is RunPhase.PENDING:
            return self._stopped(last, stop.stopped)
        if self._step > last:
            ended = self._stopped(last, stop.stopped)
            return changed(ended, label=self.trace.meta.forbidden, step=last + 1, steps=last)
        self._note_evidence(runner)
        when = "the second time around the loop: " if len(self._seen) > last else ""
        return self._stopped(self._step, stop.stopped, when)

    def _for_ever(self, runner: Runner, shown: Named) -> ReplayResult:
        """Decide if the code, which has followed a lasso, can stay in its loop in a fair run."""
        trace = self.trace
        agree = "all steps agree" + ("" if trace.stops else ", twice around the loop")
        if self.semantics is None or self.universe is None:
            reason = "all steps agree; nothing was tried that could end the loop"
            return self._agreed(Outcome.INCONCLUSIVE, reason)
        if self.adapter.control is Control.CLIENT_ONLY:
            reason = f"{agree}, but the adapter does not control what happens by itself"
            return self._agreed(Outcome.INCONCLUSIVE, reason)
        evaluator = semantics_of(self.ir, self.universe)
        is_assumed = None if self.instance is None else GuardTrials(self.instance).is_assumed
        loop = LassoCycle(trace, evaluator, self.ir)
        tester = LassoExitTester(loop, runner, evaluator, Assumptions.of(self.adapter), is_assumed)
        try:
            tester.require_fair()
        except ReplayStopped as stopped:
            return self._agreed(stopped.outcome, f"{agree}, but {stopped.reason}")
        result = self._equal(runner, shown)
        if result.outcome is not Outcome.REPRODUCED:
            return result
        reason = f"{agree}, and the implementation has no further step that fairness demands"
        unseen = [name for name in trace.variables if not shows_anything(shown.get(name, IGNORE))]
        doubts = [Variant.HIDDEN_PROGRESS.of(name) for name in unseen]
        return omitting(changed(result, reason=reason), doubts)

    def _forbidden(self, runner: Runner, label: Label) -> Iterator[ProposedStep]:
        """Check if the code still takes the forbidden step after the last state."""
        last = len(self.trace.states) - 1
        state = self.trace.states[last]
        semantics = self.semantics
        steps = steps_from(state, semantics) if semantics and label.kind in UNAIMED else ()
        targets = [runner.named(target) for other, target in steps if other.kind is label.kind]

        def is_allowed(shown: Named) -> bool:
            return any(not state_differences(target, shown) for target in targets)

        self._step = last + 1
        yield ForbiddenStep(label, self.trace.named(last), is_allowed, Counter())
        self._note_evidence(runner)
        if runner.compared.halfway:
            reason = f"all steps agree; {step_text(label)} is refused after a part of it was taken"
            self._result = self._agreed(Outcome.INCONCLUSIVE, reason)
        else:
            reason = f"all steps agree, and nothing comes of {step_text(label)}, as in the spec"
            self._result = self._agreed(Outcome.REPRODUCED, reason)

    def _judged(self, runner: Runner, seen: Sequence[Named]) -> ReplayResult:
        """Check the trace's claim on the implementation, after all steps agreed."""
        about = self.trace.meta
        shown = seen[-1]
        if about.trap is not None:
            reason = (
                f"all steps agree; the next, {step_text(about.trap.label)}, has no next state in "
                f"the spec ({about.trap.trap.message}), so there is nothing to compare with"
            )
            return self._agreed(Outcome.INCONCLUSIVE, reason)
        if not about.property:
            return self._agreed(Outcome.REPRODUCED, ALL_AGREE)
        if about.property_kind == TEMPORAL and self.trace.loop is None:
            return self._equal(runner, shown)
        if about.property_kind in OF_RUNS:
            return self._for_ever(runner, shown)
        try:
            told = runner.session.violates(about.property)
        except ReplayStopped as stopped:
            return self._agreed(stopped.outcome, stopped.reason)
        if told is None and self.judge is not None:
            told = self.judge(shown)
        if told is not None:
            return changed(self._told(told), is_judged_by_code=True)
        if about.property_kind in _OF_WHAT_FOLLOWS and set(self._flaws) != set(about.flaws):
            reason = (
                f"all steps agree, but {about.property} is about the steps that can follow, and "
                "those are others with other flaws"
            )
            return self._agreed(Outcome.INCONCLUSIVE, reason)
        result = self._equal(runner, shown)
        is_doubtful = result.outcome is Outcome.INCONCLUSIVE or result.omissions
        # Rules may derive less than happened, so a history without the violation clears nothing.
        if is_doubtful and self.instance and history_shows_claim(self.instance, self.trace, seen):
            reason = f"all steps agree, and {about.property} is judged on the code's own history"
            return self._agreed(Outcome.REPRODUCED, reason)
        return result

    def _told(self, told: bool) -> ReplayResult:
        claim = f"what the trace claims of {self.trace.meta.property}"
        if told:
            reason = f"all steps agree, and the implementation shows {claim}"
            return self._agreed(Outcome.REPRODUCED, reason)
        reason = f"all steps agree, but the implementation does not show {claim}"
        return self._agreed(Outcome.NOT_REPRODUCED, reason)

    def _equal(self, runner: Runner, shown: Named) -> ReplayResult:
        """Decide the claim from equal states, if the property's variables are visible."""
        name = self.trace.meta.property
        read = variables_read(name, self.ir) or frozenset(self.trace.variables)
        unseen = sorted(name for name in read if not shows_anything(shown.get(name, IGNORE)))
        hidden = ", ".join(unseen)
        if len(unseen) == len(read):
            reason = f"all steps agree, but the adapter shows nothing that {name} reads: {hidden}"
            return self._agreed(Outcome.INCONCLUSIVE, reason)
        reason = f"all steps agree with the trace, and {name} is judged in its last state"
        result = self._agreed(Outcome.REPRODUCED, reason)
        parts = (part for name in read for part in runner.compared.hidden.get(name, ()))
        if hidden := ", ".join([*unseen, *sorted(parts)]):
            return omitting(result, [Variant.HIDDEN_INPUT.of(name, hidden)])
        return result

    def _agreed(self, outcome: Outcome, reason: str) -> ReplayResult:
        last = len(self.trace.labels)
        return changed(self._ended(outcome, last, reason), steps=last)

    def _stopped(self, index: int, stopped: ReplayStopped, when: str = "") -> ReplayResult:
        parts = stopped.reason_parts
        if when:
            parts = parts._replace(happened=when + parts.happened, only_states=False)
        ended = self._ended(stopped.outcome, index, str(parts))
        return changed(ended, differences=stopped.differences, reason_parts=parts)

    def _ended(self, outcome: Outcome, index: int, reason: str) -> ReplayResult:
        ended = _ended_at(self.trace, IMPLEMENTATION, outcome, index, reason)
        return changed(ended, steps=max(0, index - 1), control=self.adapter.control)


def unproven(trace: Trace, shown: Sequence[Named], correct: Semantics) -> str:
    """Explain why agreement with a flawed design proves nothing about the code; else return "".

    `correct` is the design without the flaw. If all that the adapter has `shown` fits that design
    too, the two cannot be distinguished. This is for callers of `replay`, whose result has no
    `blind` until a `FlawTester` has judged it.
    """
    found = compare(trace, shown, correct)
    return "" if found.is_told_apart else found.hidden


def step_place(step: int, label: Label | None) -> str:
    """The place of a step in a run, in words."""
    return f"at step {step}" + (f", {step_text(label)}" if label else "")


def omitting(result: ReplayResult, doubts: list[Omission]) -> ReplayResult:
    """The result with further doubts."""
    notes = (*result.notes, *sentences(doubts))
    omissions = (*result.omissions, *doubts)
    return changed(result, notes=notes, omissions=omissions)

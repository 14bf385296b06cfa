"""Decides if code has the mistake of a counterexample, from what a replay has seen.

The step that counts is the first at which the flawed and the correct design differ in something
that the adapter shows. To leave the flawed trace clears nothing: the code has to follow the correct
design through that step, which a session of its own tests. Code that passes this is taken
through all of the trace by `whole_trace.py`, since it may fall back to the flawed design later.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import combinations, islice
from typing import TypeVar

from quorate.language.instance import Instance
from quorate.language.ir.nodes import Kind
from quorate.language.retries import with_capacity
from quorate.language.semantics import Semantics
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Transition, Trap
from quorate.support.omissions import OmissionKind, sentences
from quorate.traces.claims.continuation import can_continue, escape_path
from quorate.traces.claims.verification import variables_read, verify_claim
from quorate.traces.differences import state_differences
from quorate.traces.formatting import step_text
from quorate.traces.partial_states import Named
from quorate.traces.trace import OF_RUNS, Outcome, Trace

from .adapter import AnyAdapter, Control, loses_power
from .assumptions import Assumptions
from .designs import (
    Alternative,
    Comparison,
    compare,
    detour,
    extended,
    retaken,
    twice_around,
    with_claim,
    with_process_run_on,
)
from .evidence.summary import StepEvidence
from .false_guards import GuardTrials
from .flaw_findings import FlawEvidence, FlawFinding
from .lockstep.line_tracing import mismatches
from .lockstep.torn_steps import discard_doubts, only_discards
from .replay import PARTED, ReplayResult, follow_in, omitting, step_place
from .whole_trace import WholeTraceResult, WholeTraceTest, only

STUCK = ("always_possible", "deadlock", *OF_RUNS)
"""Kinds of claim that are violated by a dead end or a loop."""
_OF_STATES = ("always", "step", "sometimes", "sometimes_step", "refinement")
"""Kinds of claim that the states of a trace decide, whatever the code would do next."""
_NEITHER = "it does neither what the flawed design does, nor what the correct one does"
_UNSENT = (
    "the flaw lets a step happen without the message that it waits for; if the code has no way "
    "to know that, the flaw is one of its network"
)
_OF_RESULTS = OmissionKind.WRONG_RESULT, OmissionKind.UNCOMPARED_RESULT
_MOST_DESIGNS = 8  # in which the whole trace is taken, if it has flaws that it does not need
_MOST_COUNTERPARTS = 3  # that are tried on the code for one refused step

Flaws = frozenset[str]
T = TypeVar("T")


@dataclass(frozen=True)
class FlawTester:
    """Tests code for the flaws of a trace.

    `design` gives the trace's instance with other flaws. `switches` are passed to the adapter.
    `detours` keeps the searches for each flaw, so testers of one trace can share it.
    """

    design: Callable[[Flaws], Instance]
    adapter: AnyAdapter
    switches: tuple[str, ...] = ()
    detours: dict[str, Trace | None] = field(default_factory=dict)

    def judged(self, trace: Trace, result: ReplayResult) -> ReplayResult:
        """Add the finding to the result of a replay that has reached the code."""
        flaws = frozenset(trace.meta.flaws)
        judged = self._pair(trace, flaws, frozenset()).judged(result)
        spare: Flaws = frozenset()
        if len(flaws) > 1 and result.outcome is not Outcome.ADAPTER_ERROR:
            needed = frozenset(name for name in flaws if not self._fails(trace, flaws - {name}))
            tested = needed or flaws
            findings = {name: self._of_flaw(trace, result, name, needed) for name in sorted(tested)}
            judged = _combined(judged, findings)
            spare = flaws - tested
        judged = self._in_whole(trace, judged, spare, partial(self._is_allowed_by_flaw, trace))
        return replace(judged, notes=(*judged.notes, *self._unsent(trace, judged)))

    def _unsent(self, trace: Trace, judged: ReplayResult) -> list[str]:
        """A note for code that is accused of a flaw by which a step needs no message."""
        if judged.finding is None or judged.finding.evidence is not FlawEvidence.FLAWED:
            return []
        trials = GuardTrials(self.design(frozenset()), trace.states)
        assumptions = Assumptions.of(self.adapter)
        steps = enumerate(zip(trace.states, trace.labels, strict=False), start=1)
        for number, (state, label) in steps:
            if trials.lacks_message(assumptions, state, label):
                return [f"{step_place(number, label)}, {_UNSENT}"]
        return []

    def judged_after_repair(
        self,
        trace: Trace,
        run: Trace,
        result: ReplayResult,
        must_refuse: Callable[[int, State], bool],
    ) -> ReplayResult:
        """Do so for a trace whose design is gone, and of which the code was given the first `run`.

        `design` has to give the spec for any flaws. `must_refuse` is that of a `WholeTraceTest`.
        """
        judged = self._pair(run, frozenset(), frozenset()).judged(result)
        # Until the designs are told apart, the code's results were compared with the wrong one.
        kept = tuple(doubt for doubt in judged.omissions if doubt.kind not in _OF_RESULTS)
        notes = (note for note in judged.notes if note not in sentences(judged.omissions))
        judged = omitting(replace(judged, omissions=(), notes=tuple(notes)), list(kept))
        return self._in_whole(trace, judged, frozenset(), must_refuse)

    def _in_whole(
        self,
        trace: Trace,
        judged: ReplayResult,
        spare: Flaws,
        must_refuse: Callable[[int, State], bool],
    ) -> ReplayResult:
        """Revise a finding by the whole trace. The code may have any of the `spare` flaws."""
        finding = judged.finding
        if finding is None or finding.evidence is FlawEvidence.FLAWED:
            return judged
        is_cleared = finding.evidence is FlawEvidence.CORRECT
        is_open = finding.evidence is FlawEvidence.NOT_SHOWN or _has_left_by_result(trace, judged)
        if not (is_cleared or is_open):
            return judged
        whole = self._whole(trace, spare, must_refuse)
        if whole.finding is not None:
            if is_cleared or whole.finding.evidence is FlawEvidence.FLAWED:
                return replace(judged, finding=whole.finding, allowed=False, blind="")
            return judged
        steps = twice_around(trace)
        if not is_cleared:
            if not whole.told_by_result:
                return judged
            if whole.told_by_result[-1] < len(steps.labels) or len(trace.meta.flaws) > 1:
                # What a result has shown may be lost again in a later step.
                hidden = "only results tell the designs apart, and not the state that they end in"
                return _not_shown(replace(judged, allowed=False), judged.blind or hidden)
            detail = "it returns the correct design's result where the flawed design has another"
            judged = replace(_with(judged, FlawEvidence.CORRECT, detail), allowed=False, blind="")
        judged = replace(judged, step_evidence={**judged.step_evidence, **whole.step_evidence})
        places = [step_place(step, steps.labels[step - 1]) for step in whole.unrelated[:1]]
        notes = [f"apart from this mistake, the code differs from the spec {at}" for at in places]
        doubts = list(dict.fromkeys(whole.doubts))
        may_lose = self.adapter.control is Control.SCHEDULED and loses_power(self.adapter)
        if may_lose and any(label.kind is Kind.CRASH for label in trace.labels):
            doubts.append(OmissionKind.REPLAYED_CRASH.of())
        return omitting(replace(judged, notes=(*judged.notes, *notes)), doubts)

    def _whole(
        self, trace: Trace, spare: Flaws, must_refuse: Callable[[int, State], bool]
    ) -> WholeTraceResult:
        """The run in the design with those `spare` flaws that fit the code, or else with none."""
        flawed = self.design(frozenset(trace.meta.flaws))
        subsets = (x for size in range(len(spare) + 1) for x in combinations(sorted(spare), size))
        found = []
        for flaws in islice(subsets, _MOST_DESIGNS):
            test = WholeTraceTest(
                trace=twice_around(trace),
                flawed=flawed,
                correct=self.design(frozenset(flaws)),
                adapter=self.adapter,
                switches=self.switches,
                must_refuse=must_refuse,
            )
            found.append(test.run())
            if found[-1].finding is None:
                return found[-1]
        return found[0]

    def _is_allowed_by_flaw(self, trace: Trace, step: int, state: State) -> bool:
        """True if the flawed design takes a step in a state, and code is expected to refuse it."""
        label = twice_around(trace).labels[step - 1]
        if _is_assumed(self.adapter, self.design(frozenset()), state, label):
            return False
        return bool(_taken(self.design(frozenset(trace.meta.flaws)), state, label))

    def _pair(self, trace: Trace, flawed: Flaws, correct: Flaws) -> _DesignPair:
        return _DesignPair(self, trace, self.design(flawed), self.design(correct))

    def _fails(self, trace: Trace, flaws: Flaws) -> bool:
        """True if the trace's steps lead to its violation in the design with these flaws."""
        return bool(self._in_design(trace, flaws).meta.property)

    def _in_design(self, trace: Trace, flaws: Flaws) -> Trace:
        """The trace's steps in another design, with its claim if that is true there as well."""
        design = self.design(flaws)
        run = evaluated(design, partial(retaken, trace))
        if run.meta.property and claim_is_true(run, design):
            return run
        return replace(_without_claim(run), loop=None)

    def _of_flaw(
        self, trace: Trace, result: ReplayResult, name: str, needed: Flaws
    ) -> FlawFinding | None:
        """Test for one of several flaws. None if it changes no step that the code can get to.

        The code may lack the other flaws, so the steps are also taken in designs without them.
        """
        every = frozenset(trace.meta.flaws)
        finding = None
        for flaws in dict.fromkeys([every, needed | {name}, frozenset([name])]):
            run = trace if flaws == every else self._in_design(trace, flaws)
            pair = self._pair(run, flaws, flaws - {name})
            if not lacks(pair.correct, run):
                finding = None
                continue
            followed = result if run is trace else self.follow(run, pair.flawed)
            finding = pair.judged(followed).finding
            if finding is not None and finding.is_decisive:
                break
        return finding or self._on_detour(trace, name)

    def _on_detour(self, trace: Trace, name: str) -> FlawFinding | None:
        """Test for a flaw that changes none of the trace's steps alone, in a step near them."""
        alone = frozenset([name])
        if name not in self.detours:
            correct = self.design(frozenset())
            search = partial(detour, _without_claim(self._in_design(trace, alone)))
            found = evaluated(
                self.design(alone), lambda own: evaluated(correct, partial(search, own))
            )
            self.detours[name] = found
        path = self.detours[name]
        if path is None:
            return None
        pair = self._pair(path, alone, frozenset())
        finding = pair.judged(self.follow(path, pair.flawed)).finding
        if finding is None or not finding.is_decisive:
            return None
        steps = ", ".join(map(step_text, path.labels))
        return replace(finding, detail=f"{finding.detail}, of a run beside the trace: {steps}")

    def follow(self, run: Trace, design: Instance) -> ReplayResult:
        """Take the steps of a design's run in a new session, whatever the run claims."""
        return follow_in(design, _without_claim(run), self.adapter, flaws=self.switches)


def _is_assumed(adapter: AnyAdapter, correct: Instance, state: State, label: Label) -> bool:
    return GuardTrials(correct).is_assumed(Assumptions.of(adapter), state, label)


def _has_left_by_result(trace: Trace, result: ReplayResult) -> bool:
    """True if the code has the trace's state after a step, but has returned something else."""
    if result.outcome is not Outcome.STATE_MISMATCH or result.stopped_in is None:
        return False
    return not state_differences(trace.named(result.step), result.stopped_in)


def _without_claim(run: Trace) -> Trace:
    return replace(run, meta=replace(run.meta, property="", property_kind="", trap=None))


def evaluated(design: Instance, work: Callable[[Semantics], T]) -> T:
    """Do some work with the evaluator of a design, and again if a collection needs more room."""
    return with_capacity(design, lambda: work(design.evaluator()))


def _taken(design: Instance, state: State, label: Label) -> Sequence[Transition]:
    return evaluated(design, lambda semantics: semantics.taken(state, label))


def _combined(whole: ReplayResult, findings: dict[str, FlawFinding | None]) -> ReplayResult:
    """The result for several flaws. `whole` compares the design that has all with the correct."""
    found = {name: finding for name, finding in findings.items() if finding is not None}
    for name, finding in found.items():
        if finding.evidence is FlawEvidence.FLAWED:
            named = replace(finding, detail=f"{finding.detail} ({name})")
            return replace(whole, finding=named, allowed=False, blind="")
    for finding in found.values():
        if not finding.is_decisive:
            return replace(whole, finding=finding)
    if not found:
        return whole
    unseen = OmissionKind.UNREACHED_FLAW.each(name for name in findings if name not in found)
    is_cleared = whole.finding is not None and whole.finding.evidence is FlawEvidence.CORRECT
    first = whole.finding if is_cleared else next(iter(found.values()))
    cleared = replace(whole, finding=first, allowed=False)
    return omitting(cleared, list(unseen))


def lacks(design: Instance, trace: Trace) -> bool:
    """True if a design lacks a step of a trace, or its violation."""
    if evaluated(design, partial(retaken, trace)).states != trace.states:
        return True
    return bool(trace.meta.property) and not claim_is_true(trace, design)


def claim_is_true(trace: Trace, design: Instance) -> bool | None:
    """True if a trace shows in a design what it claims to show; None if that is undecided."""
    return evaluated(
        design, lambda own: verify_claim(trace, own, design.ir, design.universe).answer
    )


@dataclass(frozen=True)
class _DesignPair:
    """A trace of the `flawed` design, and the `correct` design to compare the code with."""

    tester: FlawTester
    trace: Trace
    flawed: Instance
    correct: Instance

    def judged(self, result: ReplayResult) -> ReplayResult:
        """Add the finding to a replay of the trace. There is none if the replay has broken off."""
        steps = twice_around(self.trace)
        if result.outcome is Outcome.ADAPTER_ERROR:
            return result
        found = evaluated(self.correct, partial(compare, steps, result.seen))
        if (assumed := self._broken_assumption(steps, found)) is not None:
            is_hidden = assumed[1].states[-1] != steps.states[assumed[0] - 1]
            return _not_shown(result, found.hidden) if is_hidden else self._exposed(result)
        if (step := self._step_of_flaw(steps, found)) is not None:
            return _with(result, FlawEvidence.FLAWED, _as_flawed(steps, step))
        if found.is_cut or found.is_told_apart:
            return _not_shown(result, found.hidden)
        if len(result.seen) < len(steps):
            return self._left(steps, result, found) if result.outcome in PARTED else result
        if result.outcome in PARTED:  # by work that went on after the last step
            return _left_earlier(result)
        return result if result.outcome is Outcome.RAISED else self._followed(result, found)

    def _broken_assumption(self, steps: Trace, found: Comparison) -> tuple[int, Trace] | None:
        """The first step that the correct design refuses, if no code is expected to refuse it."""
        refused = list(found.refused)
        if found.is_told_apart and found.alternatives[0].refuses:
            refused.append((found.step, found.alternatives[0].run))
        if not refused:
            return None
        step, run = refused[0]
        label = steps.labels[step - 1]
        is_assumed = _is_assumed(self.tester.adapter, self.correct, run.states[-1], label)
        return refused[0] if is_assumed else None

    def _exposed(self, result: ReplayResult) -> ReplayResult:
        """Judge code whose environment has broken an assumption of the correct design.

        That design does not say what to do then. So the code is cleared only if it leaves the
        trace by keeping the variables of the claim from changing, and agrees in all others.
        """
        if result.outcome is Outcome.REPRODUCED:
            return _with(result, FlawEvidence.FLAWED, "it follows the flawed design to the end")
        if result.outcome is Outcome.NOT_REPRODUCED:
            return _with(result, FlawEvidence.CORRECT, result.reason)
        if result.outcome not in PARTED:
            return result
        if result.outcome is Outcome.STATE_MISMATCH and result.stopped_in is not None:
            read = variables_read(self.trace.meta.property, self.flawed.ir)
            before = self.trace.named(result.step - 1)
            spared = self.trace.named(result.step) | {name: before[name] for name in read}
            if read and not state_differences(spared, result.stopped_in):
                return _cleared(result)
        detail = "it has taken a step that only the flaw allows, and then leaves the trace"
        return _with(result, FlawEvidence.NEITHER, detail)

    def _step_of_flaw(self, steps: Trace, found: Comparison) -> int | None:
        """The step, among those that agreed, at which the code was seen to be flawed."""
        for step, run in found.refused:
            for other in self._counterparts(steps, step, run):
                followed = self.tester.follow(other, self.correct)
                if followed.outcome is Outcome.STEP_REFUSED and followed.step == len(run):
                    return step
        if not found.is_told_apart:
            return None
        # An adapter may take from the spec's states what it hides, and then follows either design.
        if found.hidden and self._does(steps, found.step, found.alternatives[0]):
            return None
        return found.step

    def _counterparts(self, steps: Trace, step: int, run: Trace) -> list[Trace]:
        """Extend the correct design's run by the steps that it has in place of a refused one.

        They reveal a hidden difference, such as the message that was sent in place of another.
        """
        label = steps.labels[step - 1]
        before = steps.states[step - 1]
        if run.states[-1] == before:
            return []
        enabled = evaluated(self.correct, lambda semantics: semantics.successors(run.states[-1]))
        own = [
            extended(run, transition.label, transition.target)
            for transition in enabled
            if transition.label.kind is label.kind
            and not isinstance(transition.target, Trap)
            and not _taken(self.flawed, before, transition.label)
        ]
        alike = [other for other in own if other.labels[-1].action == label.action]
        return (alike or own)[:_MOST_COUNTERPARTS]

    # The code has left the trace

    def _is_only_late(self, steps: Trace, result: ReplayResult, found: Comparison) -> bool:
        """True if the state was read before a timer let the code take the correct step."""
        if self.tester.adapter.control is not Control.SCHEDULED or result.stopped_in is None:
            return False
        fitting = _fitting(found.alternatives, result.stopped_in, result.seen)
        later = (own for own in fitting if state_differences(own.state, result.stopped_in))
        return any(self._does(steps, found.step, own) for own in later)

    def _left(self, steps: Trace, result: ReplayResult, found: Comparison) -> ReplayResult:
        step = found.step
        shown = result.stopped_in
        flawed = steps.named(step)
        states = [alternative.state for alternative in found.alternatives]
        refuses = any(alternative.refuses for alternative in found.alternatives)
        if not (found.hidden or refuses) and flawed in states:
            return _left_earlier(result)
        # The code of a process that misses a state runs on, so it may be several steps further.
        has_run_on = step > 0 and not refuses and steps.move(step) is not None
        is_at_step = result.outcome is not Outcome.STEP_REFUSED and not has_run_on
        if shown is not None and is_at_step and not self._is_only_late(steps, result, found):
            if all(_sides_with(shown, flawed, state) for state in states):
                return _with(result, FlawEvidence.FLAWED, _as_flawed(steps, step))
            looks_alike = all(_look_alike(shown, flawed, state) for state in states)
            if looks_alike and result.outcome is Outcome.STATE_MISMATCH:
                return _left_earlier(result)
        if shown is not None and refuses:
            label = steps.labels[step - 1]
            before = steps.named(step - 1)
            claimed = variables_read(self.trace.meta.property, self.correct.ir)
            roles = Assumptions.of(self.tester.adapter).roles_in(self.correct)
            if only_discards(label, before, shown, claimed, roles):
                result = omitting(result, discard_doubts(label, before, shown, roles))
                return _not_shown(result, found.hidden) if found.refused else _cleared(result)
        possible = found.alternatives
        if shown is not None and result.outcome is Outcome.STATE_MISMATCH and not has_run_on:
            possible = _fitting(possible, shown, result.seen)
        done = next(filter(lambda own: self._has_done(steps, step, own, result), possible), None)
        if done is not None:
            # Code that has taken a refused step may be flawed, and refuse this one by accident.
            is_doubtful = found.refused and (refuses or result.outcome is Outcome.STEP_REFUSED)
            return _not_shown(result, found.hidden) if is_doubtful else _cleared(result)
        if result.outcome is Outcome.STEP_REFUSED and not refuses:
            return _left_earlier(result)
        return _with(result, FlawEvidence.NEITHER, _NEITHER)

    def _has_done(
        self, steps: Trace, step: int, alternative: Alternative, result: ReplayResult
    ) -> bool:
        """True if an alternative explains how the code has left the trace.

        That the code can make a correct choice says nothing of its answer to the trace's choice.
        It must refuse that one, or end as the alternative does.
        """
        if not step or alternative.refuses or result.outcome is Outcome.STEP_REFUSED:
            return self._does(steps, step, alternative)
        run = alternative.run
        label = steps.labels[step - 1]
        before = replace(run, states=run.states[:-1], labels=run.labels[:-1])
        if self._does(steps, step, Alternative(extended(before, label, run.states[-1]))):
            return True
        if run.labels[-1] == label:
            return False
        return self._refuses(before, label) and self._does(steps, step, alternative)

    def _does(self, steps: Trace, step: int, alternative: Alternative) -> bool:
        """True if the code does what the correct design does at a step."""
        if not alternative.refuses:
            # Any code of a process can be stopped before its effect, so it has to show the next.
            return self._follows(
                evaluated(self.correct, partial(with_process_run_on, alternative.run))
            )
        # A refusal alone may have any cause, such as a message that the code has never answered.
        others = self._counterparts(steps, step, alternative.run)
        refuses = self._refuses(alternative.run, steps.labels[step - 1])
        return refuses and all(map(self._follows, others))

    def _follows(self, run: Trace) -> bool:
        return self.tester.follow(run, self.correct).outcome is Outcome.REPRODUCED

    def _refuses(self, run: Trace, label: Label) -> bool:
        """True if nothing comes of a step after a run of the correct design."""
        attempt = replace(run, meta=replace(run.meta, forbidden=label))
        tried = self.tester.follow(attempt, self.correct)
        return tried.outcome is Outcome.REPRODUCED or bool(tried.compared.halfway)

    # The code has followed the trace

    def _followed(self, result: ReplayResult, found: Comparison) -> ReplayResult:
        about = self.trace.meta
        run = found.alternatives[0].run
        if found.hidden:
            # The adapter may compare more than it shows, as when `effects` reads the next state.
            followed = self.tester.follow(run, self.correct)
            if followed.outcome is Outcome.UNEXPECTED_EFFECT:
                where = step_place(followed.step, followed.label)
                detail = f"it follows the flawed design, and leaves the correct one {where}"
                return _with(result, FlawEvidence.FLAWED, detail)
        if about.property_kind in STUCK:
            result = self._way_out(result, run)
        if result.finding is not None:
            return result
        if found.hidden:
            return _not_shown(result, found.hidden)
        if result.outcome is Outcome.NOT_REPRODUCED:  # The session has judged the claim itself.
            return _with(result, FlawEvidence.CORRECT, result.reason)
        if result.outcome is not Outcome.REPRODUCED or about.property_kind not in _OF_STATES:
            return result
        if claim_is_true(self.trace, self.correct) is not False:
            return replace(result, allowed=True)
        if result.is_judged_by_code:
            return _with(result, FlawEvidence.FLAWED, result.reason)
        blind = (
            "the design without the flaw takes the same steps; the flaw acts only in how "
            f"{about.property} is judged"
        )
        return replace(_with(result, FlawEvidence.NOT_SHOWN, blind), blind=blind)

    def _way_out(self, result: ReplayResult, run: Trace) -> ReplayResult:
        """Test if the code goes on as the correct design does, where the flawed one is stuck."""
        length = len(self.trace)
        stuck = replace(run, states=run.states[:length], labels=run.labels[: length - 1])
        stuck = with_claim(stuck, self.trace)
        if not self.trace.is_lasso:
            stuck = replace(stuck, meta=self.trace.meta)
        longer = with_capacity(self.correct, partial(_continued, stuck, self.correct))
        if longer is None:
            return result
        followed = self.tester.follow(longer, self.correct)
        found = evaluated(self.flawed, partial(compare, longer, followed.seen))
        if followed.outcome is not Outcome.REPRODUCED:
            note = f"nor does it go on as the spec without flaws does: {followed.reason}"
            result = replace(result, notes=(*result.notes, note))
            if not self._stays_stuck(longer, followed, found):
                return result
            return _with(result, FlawEvidence.FLAWED, _as_flawed(longer, found.step))
        if not found.is_told_apart:
            hidden = found.hidden or "the adapter does not show the correct design's way out"
            return _not_shown(replace(result, outcome=Outcome.INCONCLUSIVE, reason=hidden), hidden)
        about = self.trace.meta
        steps = ", ".join(map(step_text, longer.labels[len(stuck.labels) :]))
        goal = f" to {about.property}" if about.property_kind == "always_possible" else ""
        reason = f"all steps agree, but the implementation goes on{goal}: {steps}"
        result = replace(result, outcome=Outcome.NOT_REPRODUCED, reason=reason)
        finding = FlawFinding(FlawEvidence.CORRECT, reason, way_out=longer.labels[found.step - 1])
        way_out = {
            len(twice_around(self.trace)): followed.step_evidence.get(found.step, StepEvidence())
        }
        return replace(result, finding=finding, step_evidence={**result.step_evidence, **way_out})

    def _stays_stuck(self, way_out: Trace, followed: ReplayResult, found: Comparison) -> bool:
        """True if the code has left the way out by doing what the flawed design does."""
        shown = followed.stopped_in
        if found.is_told_apart or shown is None or len(followed.seen) == len(way_out):
            return False
        if followed.outcome is Outcome.STEP_REFUSED:
            return all(alternative.refuses for alternative in found.alternatives)
        correct = way_out.named(found.step)
        return any(_sides_with(shown, other.state, correct) for other in found.alternatives)


def _continued(trace: Trace, correct: Instance) -> Trace | None:
    semantics = correct.evaluator()
    if not trace.meta.property:
        return None
    if trace.meta.property_kind in OF_RUNS:
        return escape_path(trace, semantics, correct.ir, correct.universe)
    return can_continue(trace, semantics, correct.ir)


def _fitting(
    alternatives: tuple[Alternative, ...], shown: Named, seen: Sequence[Named]
) -> tuple[Alternative, ...]:
    """The alternatives that fit the code's state. All do if it has ignored the step."""
    if seen and shown == seen[-1]:
        return alternatives
    return tuple(other for other in alternatives if not state_differences(other.state, shown))


def _sides_with(shown: Named, flawed: Named, correct: Named) -> bool:
    """True if the code has the flawed design's values where the two designs differ."""
    from_flawed = mismatches(flawed, shown)
    from_correct = mismatches(correct, shown)
    return any(only(from_correct, from_flawed)) and not any(only(from_flawed, from_correct))


def _look_alike(shown: Named, flawed: Named, correct: Named) -> bool:
    """True if two states are equal in all that the adapter shows."""
    return state_differences(flawed, shown) == state_differences(correct, shown)


def _with(result: ReplayResult, evidence: FlawEvidence, detail: str) -> ReplayResult:
    return replace(result, finding=FlawFinding(evidence, detail))


def _cleared(result: ReplayResult) -> ReplayResult:
    detail = f"it diverges from the flawed design {step_place(result.step, result.label)}"
    return _with(result, FlawEvidence.CORRECT, detail)


def _left_earlier(result: ReplayResult) -> ReplayResult:
    detail = "the design without the flaw takes this step, too"
    return replace(_with(result, FlawEvidence.LEFT_EARLIER, detail), allowed=True)


def _not_shown(result: ReplayResult, hidden: str) -> ReplayResult:
    hidden = hidden or "the adapter does not show what a step that only the flaw allows changes"
    detail = f"{hidden}; report that in `project`"
    return replace(_with(result, FlawEvidence.NOT_SHOWN, detail), blind=hidden)


def _as_flawed(steps: Trace, step: int) -> str:
    label = steps.labels[step - 1] if step else None
    return f"it does what the flawed design does {step_place(step, label)}"

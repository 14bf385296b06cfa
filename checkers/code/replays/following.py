"""Revises the result of a replay that the code has left by a choice or by background work."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, lru_cache
from itertools import pairwise
from typing import cast

from quorate.harness.adapter import AnyAdapter, background_actions
from quorate.harness.flaw_findings import FlawEvidence, FlawFinding
from quorate.harness.flaws.readings import STUCK
from quorate.harness.replay import PARTED, ReplayResult, omitting, step_place
from quorate.language.instance import Instance
from quorate.language.retries import AutoCapacityEvaluator
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Transition, Trapped
from quorate.support.omissions import OmissionKind
from quorate.traces.formatting import step_text
from quorate.traces.spec_run import SpecRun
from quorate.traces.trace import Outcome, Trace, stored

from .runs import SearchTooLong, ViolationSearch
from .walks import CodeWalker, Walk

_Replay = Callable[[Trace], ReplayResult]

_RUNS = 200  # that the code is given in search of a violation
_SEARCHED = "always", "step", "deadlock"
"""The kinds of claim whose other violations are looked for. A lasso needs its own loop."""
_IN_GAPS = replace(
    OmissionKind.OUT_OF_SCOPE.of("crashes and other steps within the code's background work"),
    own_remedy="run `quorate conform`",
)
_OTHER_RUNS = OmissionKind.SAMPLE.of("other runs to this violation among the code's own choices")
_LAST_STEP = OmissionKind.SAMPLE.of("the trace's last step, for which the code was not asked")


@dataclass
class ReplayFollower:
    """A `trace` of a `design`, and the `correct` one. `switches` are passed to the adapter."""

    trace: Trace
    design: Instance
    correct: Instance
    adapter: AnyAdapter
    switches: tuple[str, ...]

    @cached_property
    def _walker(self) -> CodeWalker:
        parameters = stored(self.correct.parameters)
        is_divergence = not (self.trace.meta.property or self.trace.meta.trap)
        return CodeWalker(self.design, self.adapter, parameters, self.switches, is_divergence)

    @cached_property
    def _correct_walker(self) -> CodeWalker:
        return replace(self._walker, design=self.correct)

    @cached_property
    def _planned(self) -> SpecRun:
        return SpecRun(self.trace.states, self.trace.labels)

    def revised(self, plain: ReplayResult, replayed: _Replay) -> ReplayResult:
        """The result in place of a `plain` one. `replayed` gives that for another trace."""
        about = self.trace.meta
        has_background = bool(background_actions(self.adapter))
        if about.processes or plain.outcome is Outcome.ADAPTER_ERROR:
            return plain
        may_be_choice = plain.outcome in PARTED and self._walker.judge.has_choice(self._planned)
        if not (has_background or may_be_choice):
            return plain
        first = self._walker.walk(self._planned, then=about.forbidden or self._then(self._planned))
        if not (has_background or self._has_chosen(self._planned, first)):
            return plain
        if not (about.property or about.trap):
            return self._of_calls(plain, first)
        walks = []
        try:
            for run, walk in self._attempts(first):
                walks.append(walk)
                if has_background and (found := self._with_background(plain, run, walk)):
                    return found
                if not has_background and (found := self._of_choices(plain, run, walk, replayed)):
                    return found
            is_searched = about.property_kind in _SEARCHED
        except SearchTooLong:
            is_searched = False
        if self._is_idle(walks):
            return self._not_shown(plain, "its background work has never done anything")
        if not is_searched:
            return self._undecided(plain)
        return self._avoided(
            plain, f"none of its own choices leads to where {about.property} fails"
        )

    def after_repair(self, plain: ReplayResult) -> ReplayResult:
        """The same for a trace that the spec no longer has."""
        is_excused = plain.finding is None or plain.finding.evidence is FlawEvidence.ASSUMED
        if is_excused or not background_actions(self.adapter):
            return plain
        walk = self._correct_walker.walk(self._planned, insists=True)
        if walk.stopped is None:
            return self._avoided(plain, "it does what the spec does now")
        evidence = FlawEvidence.FLAWED if walk.is_forbidden else FlawEvidence.NEITHER
        return replace(self._stopped(plain, walk), finding=FlawFinding(evidence, self._how(walk)))

    def _has_chosen(self, run: SpecRun, walk: Walk) -> bool:
        """True if the code has left a run by another outcome, in either design."""
        if walk.has_chosen or walk.stopped is None or self.design is self.correct:
            return walk.has_chosen
        correct = self._correct_walker.walk(run.until(walk.number))
        labels = zip(correct.run.labels, run.labels, strict=False)
        return correct.has_chosen and not correct.stopped and any(x != y for x, y in labels)

    def _is_idle(self, walks: Sequence[Walk]) -> bool:
        """True if the trace needs background work, and the code has done none when it could."""
        judge = self._correct_walker.judge
        taken = {label.action for walk in walks for label in walk.run.labels}
        needed = {label.action for label in self.trace.labels}.intersection(judge.background)
        ends = (walk.run.states[-1] for walk in walks)
        has_work = (step.target != end for end in ends for step in judge.background_steps(end))
        return bool(needed) and taken.isdisjoint(judge.background) and any(has_work)

    def _attempts(self, first: Walk) -> Iterator[tuple[SpecRun, Walk]]:
        """Yield runs to the violation, each with the code's walk. Raises SearchTooLong."""
        run = self._planned
        walk = first
        yield run, walk
        trace = self.trace
        is_searched = trace.meta.property_kind in _SEARCHED
        if trace.meta.trap or not (is_searched or trace.loop is not None):
            raise SearchTooLong
        entry = len(trace.labels) if trace.loop is None else trace.loop
        search = ViolationSearch(
            self._walker.judge,
            self._violates if is_searched else lambda _, after: after == trace.states[entry],
            within_calls=self.design is self.correct,
        )
        for _ in range(_RUNS):
            search.learn(run, walk)
            if (way := search.next_run()) is None:
                return
            found = SpecRun(
                (*way.states, *trace.states[entry + 1 :]), (*way.labels, *trace.labels[entry:])
            )
            if found == run and not is_searched:  # The code leaves the loop itself.
                return
            run = found
            yield run, (walk := self._walker.walk(run, then=self._then(run)))
        raise SearchTooLong

    def _way_out(self, run: SpecRun) -> Transition | None:
        """A step that only the flaw forbids, in the dead end of a run with background work."""
        judge = self._correct_walker.judge
        trace = self.trace
        is_dead_end = trace.meta.property_kind in STUCK and (trace.loop is None or trace.stops)
        if not (judge.background and is_dead_end):
            return None
        last = run.states[-1]
        every = (x for one in self.correct.ir.actions for x in judge.steps(last, one.name)[0])
        steps = (x for x in every if not self._walker.judge.like(last, x.label))
        return next((step for step in steps if step.target != last), None)

    def _then(self, run: SpecRun) -> Label | None:
        way_out = self._way_out(run)
        return way_out.label if way_out else None

    @cached_property
    def _violates(self) -> Callable[[State, State], bool]:
        about = self.trace.meta
        spec = AutoCapacityEvaluator(self.design, self.design)

        @lru_cache(1 << 16)
        def violates(before: State, after: State) -> bool:
            if about.property_kind == "deadlock":
                return spec(lambda own: not (own.successors(after) or own.cut(after)))
            states = (before, after) if about.property_kind == "step" else (after,)
            if states == (before, before):  # No claim forbids stuttering.
                return False
            try:
                return spec(lambda own: not own.holds(about.property, *states))
            except Trapped:
                return False

        return violates

    # -- results -----------------------------------------------------------------------------------

    def _of_calls(self, plain: ReplayResult, walk: Walk) -> ReplayResult:
        """The result for a trace that claims only that the code does what the spec does."""
        if walk.stopped is not None:
            return self._stopped(plain, walk)
        if self.trace.meta.forbidden and not walk.is_forbidden:
            reason = "its own choices do not lead to the state in which the step is forbidden"
            return self._ended(plain, Outcome.INCONCLUSIVE, reason)
        ended = self._ended(plain, Outcome.REPRODUCED, "the spec allows all that the code has done")
        return omitting(ended, [_LAST_STEP] if walk.number < len(self.trace.labels) else [])

    def _with_background(
        self, plain: ReplayResult, run: SpecRun, walk: Walk
    ) -> ReplayResult | None:
        """The result by the designs that explain one run; None if they both do, without harm."""
        states = walk.run.states
        correct = walk
        way_out = self._way_out(run)
        if self.design is not self.correct:
            correct = self._correct_walker.walk(_with_step(run, way_out), insists=True)
            rests = (states[call.length] for call in walk.calls[1:] if call.length < len(states))
            states = states[0], *rests, states[-1]
        if any(x.stopped and x.stopped.outcome not in PARTED for x in (walk, correct)):
            return self._stopped(plain, walk if walk.stopped else correct, run)
        is_violated = self.trace.meta.property_kind in _SEARCHED and walk.stopped is None
        is_violated = is_violated and any(self._violates(*pair) for pair in pairwise(states))
        is_flawed = walk.stopped is None or walk.number > correct.number
        if correct.stopped is not None:
            evidence = FlawEvidence.FLAWED if is_flawed else FlawEvidence.NEITHER
            finding = FlawFinding(evidence, self._how(correct, run))
            ended = self._stopped(plain, correct, run)
            result = self._reproduced(plain, walk.run) if is_violated else ended
            return replace(result, finding=finding)
        if way_out and walk.is_forbidden and walk.stopped is None:
            detail = f"it does not go on with {step_text(way_out.label)}{self._of_run(run)}"
            finding = FlawFinding(FlawEvidence.FLAWED, detail)
            return replace(self._reproduced(plain, run), finding=finding)
        stays = self.trace.stops and walk.stopped is None and states[-1] == run.states[-1]
        if (is_violated or stays) and correct is walk:
            return self._reproduced(plain, walk.run)
        if is_violated:
            hidden = "the adapter does not show what the flaw changes; report that in `project`"
            return replace(plain, finding=FlawFinding(FlawEvidence.NOT_SHOWN, hidden))
        if walk.stopped is not None:
            where = step_place(walk.number, walk.calls[-1].label if walk.calls else None)
            detail = f"it diverges from the flawed design {where}{self._of_run(run)}"
            return self._avoided(plain, detail)
        return None

    def _of_choices(
        self, plain: ReplayResult, run: SpecRun, walk: Walk, replayed: _Replay
    ) -> ReplayResult | None:
        """The result by one run; None if the code has left it in a way that some design allows."""
        if not self._has_chosen(run, walk):
            trace = self.trace
            loop = None if trace.loop is None else trace.loop + len(run.labels) - len(trace.labels)
            other = replace(trace, states=run.states, labels=run.labels, loop=loop)
            return self._beside(plain, replayed(other), run)
        if walk.stopped is None and self.design is self.correct:
            return None
        run = run if walk.stopped else walk.run
        if (correct := self._correct_walker.walk(run)).stopped is None:
            return None
        evidence = FlawEvidence.NEITHER if walk.stopped else FlawEvidence.FLAWED
        finding = FlawFinding(evidence, self._how(correct, run))
        return replace(self._stopped(plain, correct, run), finding=finding)

    def _beside(self, plain: ReplayResult, other: ReplayResult, run: SpecRun) -> ReplayResult:
        """The result by the replay of another run, which the code's choices do not leave."""
        finding = other.finding
        if other.outcome is Outcome.REPRODUCED:
            plain = self._reproduced(plain, run)
        elif finding is None and other.outcome in PARTED:
            finding = FlawFinding(FlawEvidence.NEITHER, f"{other.reason} in step {other.step}")
        elif finding is None:
            return self._ended(plain, other.outcome, f"{other.reason}{self._of_run(run)}")
        if finding is not None:
            finding = FlawFinding(finding.evidence, f"{finding.detail}{self._of_run(run)}")
        told = replace(plain, finding=finding, allowed=other.allowed, blind=other.blind)
        return omitting(told, [x for x in other.omissions if x not in told.omissions])

    def _undecided(self, plain: ReplayResult) -> ReplayResult:
        """Code that was seen to do right where the flaw acts stays cleared."""
        if background_actions(self.adapter) and not self._is_correct_run():
            plain = self._avoided(plain, "the correct design explains all that it has done")
        if plain.finding is not None and plain.finding.evidence is FlawEvidence.CORRECT:
            return omitting(plain, [_OTHER_RUNS])
        detail = "it leaves the trace by a choice of its own, and no other run was found to test it"
        return omitting(self._not_shown(plain, detail), [_OTHER_RUNS])

    def _not_shown(self, plain: ReplayResult, detail: str) -> ReplayResult:
        ended = self._ended(plain, Outcome.INCONCLUSIVE, detail)
        return replace(ended, finding=FlawFinding(FlawEvidence.NOT_SHOWN, detail))

    def _is_correct_run(self) -> bool:
        like = self._correct_walker.judge.like
        states, labels = self._planned
        steps = zip(states, labels, states[1:], strict=False)
        return all(Transition(label, after) in like(state, label) for state, label, after in steps)

    def _avoided(self, plain: ReplayResult, detail: str) -> ReplayResult:
        finding = FlawFinding(FlawEvidence.CORRECT, detail)
        if not background_actions(self.adapter):
            return replace(plain, finding=finding, allowed=False, blind="")
        ended = self._ended(plain, Outcome.NOT_REPRODUCED, detail)
        return omitting(replace(ended, finding=finding), [_IN_GAPS])

    def _reproduced(self, plain: ReplayResult, run: SpecRun) -> ReplayResult:
        reason = f"it comes to where {self.trace.meta.property} fails{self._of_run(run)}"
        ended = self._ended(plain, Outcome.REPRODUCED, reason)
        return replace(ended, notes=(*ended.notes, reason))

    def _ended(self, plain: ReplayResult, outcome: Outcome, reason: str) -> ReplayResult:
        last = len(self.trace.labels)
        label = self.trace.labels[-1] if last else None
        return replace(
            plain,
            outcome=outcome,
            reason=reason,
            step=last,
            steps=last,
            label=label,
            differences=(),
            reason_parts=None,
            stopped_in=None,
            finding=None,
            allowed=False,
            blind="",
        )

    def _stopped(self, plain: ReplayResult, walk: Walk, run: SpecRun | None = None) -> ReplayResult:
        """The failure of a walk along the trace, or along another `run`."""
        stopped = walk.stopped
        assert stopped is not None
        ended = self._ended(plain, stopped.outcome, f"{stopped.reason}{self._of_run(run)}")
        if self._of_run(run):
            return ended
        labels = None, *self.trace.labels, self.trace.meta.forbidden or self._then(self._planned)
        return replace(
            ended,
            step=walk.number,
            steps=max(walk.number - 1, 0),
            label=labels[walk.number],
            differences=stopped.differences,
            reason_parts=stopped.reason_parts,
            stopped_in=walk.shown,
        )

    def _how(self, correct: Walk, run: SpecRun | None = None) -> str:
        where = step_place(correct.number, correct.calls[-1].label if correct.calls else None)
        return f"it leaves the correct design {where}{self._of_run(run)}"

    def _of_run(self, run: SpecRun | None) -> str:
        if run is None or run == self._planned:
            return ""
        return f", in a run of its own choice: {', '.join(map(step_text, run.labels))}"


def _with_step(run: SpecRun, step: Transition | None) -> SpecRun:
    if step is None:
        return run
    return SpecRun((*run.states, cast(State, step.target)), (*run.labels, step.label))

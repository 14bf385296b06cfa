"""Takes code through all of a counterexample in the correct design, and looks for its mistake.

Code may look right where a flaw first acts, and have it all the same: a crash undoes a write that
it has read back, or a result comes from a cache that the adapter does not show. Unlike a replay,
this run goes on after a difference, so that an unrelated one hides nothing.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from typing import Any

from quorate.language.instance import Instance
from quorate.language.observable import observable
from quorate.language.retries import with_capacity
from quorate.language.semantics import ObservableSemantics
from quorate.language.values.core import State, Value
from quorate.language.values.labels import Label, Trap
from quorate.support.omissions import Omission, OmissionKind
from quorate.traces.claims.verification import variables_read
from quorate.traces.differences import FieldDiff, state_differences
from quorate.traces.formatting import show, step_text
from quorate.traces.partial_states import Named
from quorate.traces.trace import Outcome, Trace

from ..adapter import AnyAdapter
from ..assumptions import Assumptions
from ..designs import is_cut, state_like
from ..evidence.summary import StepEvidence
from ..flaw_findings import FlawEvidence, FlawFinding, LaterDivergence
from ..lockstep.derived import ShownStep
from ..lockstep.line_tracing import Mismatch, mismatches
from ..lockstep.result_record import wrong_result_doubt
from ..lockstep.results import SpecResults, result_differences
from ..lockstep.runner import Runner, RunStop
from ..lockstep.setup import SessionSetup
from ..lockstep.steps import UNAIMED, AllowedStep, BreakOff, ProposedStep, TriedStep, UncomparedStep
from ..lockstep.stops import ReplayStopped
from ..lockstep.torn_steps import discard_doubts, only_discards

_MAY_BE_FLAWED = "it shows a value of the flawed design, which may have another cause"
_MOST_OPTIONS = 50  # of a `choose`, that the code may refuse before it takes one
_UNSEEN = Outcome.INCONCLUSIVE, Outcome.ADAPTER_ERROR

_Option = tuple[Label, State]


@dataclass
class WholeTraceResult:
    """The `finding` that keeps the code from being cleared, if there is one.

    In the steps `told_by_result`, the code has returned the correct design's result where the
    flawed design has another, and its results count. `unrelated` are the steps at which it began to
    differ in ways that cannot hide the mistake. It has done just what the correct design does up
    to the step `agreed`.
    """

    finding: FlawFinding | None = None
    agreed: int = -1
    told_by_result: list[int] = field(default_factory=list)
    unrelated: list[int] = field(default_factory=list)
    doubts: list[Omission] = field(default_factory=list)
    step_evidence: dict[int, StepEvidence] = field(default_factory=dict)


@dataclass(frozen=True)
class WholeTraceTest:
    """A `trace` of the `flawed` design, and the `correct` one that the code is to follow.

    Steps that the correct design refuses are left out, unless the code `must_refuse` them: that
    gets the step's number and the correct design's state. The `deciding` step is never left
    out. The code has `passed` so many states in the replay of the trace itself.
    """

    trace: Trace
    flawed: Instance
    correct: Instance
    adapter: AnyAdapter
    switches: tuple[str, ...]
    must_refuse: Callable[[int, State], bool]
    deciding: int | None = None
    passed: int = 0

    def run(self) -> WholeTraceResult:
        """Take the code through the trace, in a new session."""
        return with_capacity(self.correct, self._in_new_session)

    def _in_new_session(self) -> WholeTraceResult:
        correct = self.correct
        setup = SessionSetup.of(
            correct.ir, correct.reference(), self.trace.meta.processes, self.adapter
        )
        # The walk judges the results itself, since it goes on after a wrong one.
        plain = replace(setup, results=None)
        with Runner.threaded(plain, self.trace.meta.parameters, self.switches) as runner:
            return _Walk(self, runner, setup.results).walked()


class _End(Exception):
    """The walk ends here. Without a finding, nothing further can be asked of the code."""

    def __init__(self, finding: FlawFinding | None = None) -> None:
        self.finding = finding


class _Walk:
    """One session on its way. `_state` is the correct design's, and `_wrong` the code's errors."""

    def __init__(self, test: WholeTraceTest, runner: Runner, results: SpecResults | None) -> None:
        self._test = test
        self._trace = test.trace
        self._runner = runner
        self._semantics = test.correct.evaluator()
        self._results = results
        self._claimed = variables_read(test.trace.meta.property, test.correct.ir)
        self._found = WholeTraceResult()
        self._step = 0
        self._state: State = ()
        self._snapshots: Sequence[Any] = ()
        self._history: list[ShownStep] = []
        self._wrong = frozenset[Mismatch]()
        self._answered: set[str] = set()

    def walked(self) -> WholeTraceResult:
        starts = [x for x in self._semantics.initial_states() if not isinstance(x, Trap)]
        starts.sort(key=lambda state: self._distance(state, self._trace.named(0)))
        initial = self._named(starts[0])
        self._runner.take(initial, self._steps(starts), may_differ=True, before_close=self._note)
        return self._found

    def _note(self, stop: RunStop | None) -> None:
        if stop is not None:
            self._found.finding = self._broken_off(stop.stopped)

    def _steps(self, starts: Sequence[State]) -> Iterator[ProposedStep]:
        try:
            self._start(starts)
            self._note_agreed()
            for step, label in enumerate(self._trace.labels, start=1):
                self._step = step
                if options := self._options(label):
                    yield from self._take(options)
                else:
                    yield from self._offer(label)
                self._note_agreed()
        except _End as end:
            self._found.finding = end.finding
        yield BreakOff()

    def _note_agreed(self) -> None:
        if self._found.agreed == self._step - 1 and not self._wrong:
            self._found.agreed = self._step

    def _past_the_spec(self) -> _End:
        """End a walk in which the code has rightly refused a step, and the spec cannot go on."""
        self._note_agreed()
        return _End()

    def _named(self, state: State) -> Named:
        return dict(zip(self._trace.variables, state, strict=True))

    def _distance(self, state: State, other: Named) -> int:
        return len(state_differences(self._named(state), other))

    # -- steps -------------------------------------------------------------------------------------

    def _start(self, starts: Sequence[State]) -> None:
        shown = self._runner.look()
        self._state = min(starts, key=lambda state: self._distance(state, shown))
        self._wrong = mismatches(self._named(self._state), shown)
        self._history.append(ShownStep(None, shown))
        if self._results is not None:
            self._snapshots = self._results.start(self._named(self._state))

    def _options(self, label: Label) -> list[_Option]:
        """The correct design's ways to take a step, those nearest to the trace first."""
        wanted = self._trace.named(self._step)
        taken = self._semantics.taken(self._state, label)
        options = [(x.label, x.target) for x in taken if not isinstance(x.target, Trap)]

        def rank(option: _Option) -> tuple[bool, bool, int]:
            distance = self._distance(option[1], wanted)
            return distance > 0, not option[0].is_told_as(label), distance

        return sorted(options, key=rank)

    def _take(self, options: Sequence[_Option]) -> Iterator[ProposedStep]:
        """Take a step that the correct design has. The code may make any of its choices."""
        offered = options[:_MOST_OPTIONS]
        effects = ""
        for option in offered:
            step = AllowedStep(option[0], self._named(self._state), self._named(option[1]))
            yield (tried := TriedStep(step))
            if stopped := tried.failure:
                if stopped.outcome is Outcome.STEP_REFUSED and option is not offered[-1]:
                    continue
                if stopped.outcome is Outcome.UNEXPECTED_EFFECT:
                    effects = stopped.reason
                elif stopped.outcome is not Outcome.STATE_MISMATCH:
                    raise stopped
            break
        self._found.step_evidence[self._step] = self._runner.session.evidence
        shown = self._runner.look()
        label, target = min([option, *options], key=lambda other: self._distance(other[1], shown))
        self._judge_state(target, shown)
        if effects and self._test.passed == len(self._trace):
            # The adapter may compare more than it shows, as when `effects` reads the next state.
            detail = f"it follows the flawed design, and leaves the correct one{self._place}"
            raise _End(FlawFinding(FlawEvidence.FLAWED, detail))
        if effects:  # Nothing says which design they belong to.
            raise self._not_cleared(effects, shown)
        self._judge_result(label, target, shown)
        self._state = target
        self._history.append(ShownStep(label, shown))

    def _offer(self, label: Label) -> Iterator[ProposedStep]:
        """Pass a step that the correct design refuses. If the flaw allows it, the code gets it."""
        is_of_process = self._trace.move(self._step) is not None  # It cannot go on without it.
        if self._step != self._test.deciding:
            if is_of_process:
                raise _End
            if is_cut(self._state, label, self._semantics):
                return
            if not self._test.must_refuse(self._step, self._state):
                return
        here = self._named(self._state)
        yield (tried := TriedStep(UncomparedStep(label, here, here, is_forbidden=True)))
        stopped = tried.failure
        if stopped and stopped.outcome is not Outcome.STEP_REFUSED:
            raise _End
        if stopped and stopped.partly:
            raise self._past_the_spec()
        self._found.step_evidence[self._step] = self._runner.session.evidence
        shown = self._runner.look()
        roles = Assumptions.of(self._test.adapter).roles_in(self._test.correct)
        if only_discards(label, here, shown, self._claimed, roles):
            self._found.doubts += discard_doubts(label, here, shown, roles)
            raise self._past_the_spec()  # It has no state without that message.
        others = self._semantics.successors(self._state) if label.kind in UNAIMED else ()
        ends = [x.target for x in others if x.label.kind is label.kind]
        states = [self._state, *(end for end in ends if not isinstance(end, Trap))]
        target = min(states, key=lambda state: self._distance(state, shown))
        self._judge_state(target, shown)
        if target != self._state:  # Another action has taken that timer or message.
            raise self._past_the_spec()
        if effects := self._runner.session.effects():
            told = f"the spec does not allow that step; it did: {', '.join(effects)}"
            raise self._not_cleared(told, shown)
        if is_of_process:
            raise self._past_the_spec()
        self._history.append(ShownStep(None, shown))

    def _broken_off(self, stopped: ReplayStopped) -> FlawFinding:
        """The finding for code that cannot be taken to the end."""
        told = f"the correct design's run cannot be finished{self._place}: {stopped.reason}"
        if stopped.outcome in _UNSEEN:
            return FlawFinding(FlawEvidence.NOT_SHOWN, told)
        if not self._history:
            return FlawFinding(FlawEvidence.NEITHER, told)
        what = "refuses" if stopped.outcome is Outcome.STEP_REFUSED else "fails in"
        detail = f"it {what} a step that the correct design takes ({stopped.reason})"
        return FlawFinding(FlawEvidence.NEITHER, detail, self._later(self._history[-1].shown))

    # -- judging -----------------------------------------------------------------------------------

    def _judge_state(self, target: State, shown: Named) -> None:
        """End the walk unless all errors in the code's state are unrelated to the mistake."""
        correct = self._named(target)
        flawed = self._trace.named(self._step)
        before = self._history[-1].shown
        wrong = mismatches(correct, shown)
        new = wrong - self._wrong
        self._wrong = wrong
        if not wrong:
            return
        differences = state_differences(correct, shown)
        if as_flawed := frozenset(only(wrong, mismatches(flawed, shown))):
            # A value that the code has merely kept may be the flawed design's by chance, as after
            # a dropped message. And the code of a process that misses a state runs on.
            is_kept = as_flawed <= mismatches(correct, before)
            if is_kept or not new <= as_flawed or self._trace.move(self._step) is not None:
                raise self._not_cleared(_MAY_BE_FLAWED, shown, differences)
            raise self._relapse(shown, differences)
        contested = [mismatch.field for mismatch in mismatches(correct, flawed)]
        if any(_overlap(mismatch.field, place) for mismatch in wrong for place in contested):
            told = "it has the value of neither design where the two differ"
        elif any(mismatch.variable in self._claimed for mismatch in wrong):
            told = f"it has a wrong value in what {self._trace.meta.property} reads"
        elif new and shown == before:
            told = "it ignores a step that the correct design takes"
        else:
            if new:
                self._found.unrelated.append(self._step)
            return
        raise self._not_cleared(told, shown, differences)

    def _judge_result(self, label: Label, target: State, shown: Named) -> None:
        """End the walk if a step's result is the flawed design's, or could hide that one."""
        results = self._results
        if results is None:
            return
        result = self._runner.session.result
        answer = partial(results.step, self._snapshots, label, self._named(target))
        self._snapshots, differences = answer(result)
        if label.action not in results.returning:
            return
        if result is not None:
            self._answered.add(label.action)
        elif not (results.are_binding or label.action in self._answered):
            if differences:
                self._found.doubts.append(OmissionKind.UNCOMPARED_RESULT.of(label.action))
            return
        flawed = self._flawed_results()
        is_contested = not flawed or any(answer(value)[1] for value in flawed)
        is_as_flawed = any(not result_differences(value, result) for value in flawed)
        if not differences:
            if flawed and not is_as_flawed:
                self._found.told_by_result.append(self._step)
        elif is_as_flawed:
            raise self._relapse(shown, differences)
        elif is_contested:
            told = "it returns the result of neither design where the two differ"
            raise self._not_cleared(told, shown, differences)
        else:
            self._found.doubts.append(wrong_result_doubt(label, show(result)))

    def _flawed_results(self) -> list[Value]:
        """The flawed design's results for the trace's own step; none if they are not known."""
        semantics = self._flawed_semantics
        state = state_like(semantics, self._trace.states[self._step - 1])
        label = self._trace.labels[self._step - 1]
        ends = semantics.outcomes(state, label) if state is not None else ()
        ends = [end for end in ends if not isinstance(end.target, Trap)]
        same = [end for end in ends if end.target == tuple(self._trace.states[self._step])]
        return [end.result for end in same or ends]

    @cached_property
    def _flawed_semantics(self) -> ObservableSemantics:
        return observable(self._test.flawed)

    @property
    def _place(self) -> str:
        label = self._trace.labels[self._step - 1] if self._step else None
        return f" at step {self._step}, {step_text(label)}" if label else ""

    def _later(self, shown: Named, differences: tuple[FieldDiff, ...] = ()) -> LaterDivergence:
        label = self._trace.labels[self._step - 1]
        return LaterDivergence(self._step, label, shown, differences, tuple(self._history))

    def _not_cleared(
        self, detail: str, shown: Named, differences: tuple[FieldDiff, ...] = ()
    ) -> _End:
        return _End(FlawFinding(FlawEvidence.NEITHER, detail, self._later(shown, differences)))

    def _relapse(self, shown: Named, differences: tuple[FieldDiff, ...]) -> _End:
        detail = f"it looks right at first, but it does what the flawed design does{self._place}"
        later = self._later(shown, differences)
        return _End(FlawFinding(FlawEvidence.FLAWED, detail, later))


def only(these: frozenset[Mismatch], those: frozenset[Mismatch]) -> Iterator[Mismatch]:
    """The mismatches with one state at places where there is none with the other."""
    for mismatch in these - those:
        places = (other.field for other in those if not (other.is_element and mismatch.is_element))
        if not any(_overlap(mismatch.field, place) for place in places):
            yield mismatch


def _overlap(place: str, other: str) -> bool:
    """True if two fields are the same, or one is a part of the other."""
    shorter, longer = sorted((place, other), key=len)
    return longer == shorter or longer.startswith((f"{shorter}[", f"{shorter}."))

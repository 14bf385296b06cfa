"""Tests code for each flaw of a trace, by the reading of a replay and one walk."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import combinations, islice

from quorate.language.instance import Instance
from quorate.language.ir.nodes import Kind
from quorate.language.values.core import State
from quorate.support.omissions import OmissionKind, sentences
from quorate.traces.formatting import step_text
from quorate.traces.trace import Outcome, Trace

from ..adapter import AnyAdapter, Control, loses_power
from ..assumptions import Assumptions
from ..designs import claim_is_true, detour, evaluated, retaken, taken_in, twice_around
from ..false_guards import GuardTrials
from ..flaw_findings import FlawEvidence, FlawFinding
from ..replay import ReplayResult, follow_in, omitting, step_place
from .readings import Reading, ReplayReader, left_earlier
from .table import WITHOUT_WALK, InReplay, InWalk, evidence_of
from .whole_trace import WholeTraceResult, WholeTraceTest

_DETAILS = {
    FlawEvidence.NEITHER: (
        "it does neither what the flawed design does, nor what the correct one does"
    ),
    FlawEvidence.LEFT_EARLIER: "the design without the flaw takes this step, too",
}
_BY_RESULT = "it returns the correct design's result where the flawed design has another"
_ONLY_RESULTS = "only results tell the designs apart, and not the state that they end in"
_HIDDEN_STEP = "the adapter does not show what a step that only the flaw allows changes"
_UNSENT = (
    "the flaw lets a step happen without the message that it waits for; if the code has no way "
    "to know that, the flaw is one of its network"
)
_OF_RESULTS = OmissionKind.WRONG_RESULT, OmissionKind.UNCOMPARED_RESULT
_MOST_DESIGNS = 8  # in which the whole trace is taken, if it has flaws that it does not need

Flaws = frozenset[str]
_MustRefuse = Callable[[int, State], bool]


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
        spare: Flaws = frozenset()
        if len(flaws) > 1 and result.outcome is not Outcome.ADAPTER_ERROR:
            needed = frozenset(name for name in flaws if not self._fails(trace, flaws - {name}))
            tested = needed or flaws
            findings = {name: self._of_flaw(trace, result, name, needed) for name in sorted(tested)}
            together = self._at_first(trace, result, flaws, frozenset())
            reading = _combined(trace, together, findings)
            spare = flaws - tested
        else:
            reading = self._read(trace, result, flaws, frozenset())
        judged = self._decided(trace, reading, spare, partial(self._is_allowed_by_flaw, trace))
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
        must_refuse: _MustRefuse,
    ) -> ReplayResult:
        """Do so for a trace whose design is gone, and of which the code was given the first `run`.

        `design` has to give the spec for any flaws. `must_refuse` is that of a `WholeTraceTest`.
        """
        # Until the designs are told apart, the code's results were compared with the wrong one.
        kept = [doubt for doubt in result.omissions if doubt.kind not in _OF_RESULTS]
        notes = (note for note in result.notes if note not in sentences(result.omissions))
        result = omitting(replace(result, omissions=(), notes=tuple(notes)), kept)
        reading = self._read(run, result, frozenset(), frozenset())
        return self._decided(trace, reading, frozenset(), must_refuse)

    def _read(self, trace: Trace, result: ReplayResult, flawed: Flaws, correct: Flaws) -> Reading:
        designs = self.design(flawed), self.design(correct)
        return ReplayReader(trace, result, *designs, self.adapter, self.follow).read()

    def _decided(
        self, trace: Trace, reading: Reading, spare: Flaws, must_refuse: _MustRefuse
    ) -> ReplayResult:
        """The finding by a walk through all steps. The code may have any of the `spare` flaws."""
        if reading.answer is None or reading.answer in WITHOUT_WALK:
            return _found(reading, InWalk.PASSES)
        steps = twice_around(trace)
        subsets = (x for size in range(len(spare) + 1) for x in combinations(sorted(spare), size))
        flawed = frozenset(trace.meta.flaws)
        walks = []
        for flaws in islice(subsets, _MOST_DESIGNS):
            walks.append(self._walk(steps, reading, flawed, frozenset(flaws), must_refuse))
            if walks[-1].finding is None:
                break
        walk = walks[-1] if walks[-1].finding is None else walks[0]
        judged = _found(reading, _answer_in(walk, steps, reading.step), walk.finding)
        if judged.finding is None or judged.finding.evidence is not FlawEvidence.CORRECT:
            return judged
        judged = replace(judged, step_evidence={**judged.step_evidence, **walk.step_evidence})
        places = [step_place(step, steps.labels[step - 1]) for step in walk.unrelated[:1]]
        notes = [f"apart from this mistake, the code differs from the spec {at}" for at in places]
        doubts = [doubt for doubt in dict.fromkeys(walk.doubts) if doubt not in judged.omissions]
        may_lose = self.adapter.control is Control.SCHEDULED and loses_power(self.adapter)
        if may_lose and any(label.kind is Kind.CRASH for label in trace.labels):
            doubts.append(OmissionKind.REPLAYED_CRASH.of())
        return omitting(replace(judged, notes=(*judged.notes, *notes)), doubts)

    def _at_first(
        self, trace: Trace, result: ReplayResult, flawed: Flaws, correct: Flaws
    ) -> ReplayResult:
        """The finding up to the step that counts. After it, the code may lack the other flaws."""
        reading = self._read(trace, result, flawed, correct)
        if (step := reading.step) is None:
            return _found(reading, InWalk.PASSES)
        steps = twice_around(trace)
        first = replace(steps, states=steps.states[: step + 1], labels=steps.labels[:step])
        walk = self._walk(first, reading, flawed, correct, lambda *_: False)
        return _found(reading, InWalk.MISSES if walk.agreed < step else InWalk.PASSES)

    def _walk(
        self,
        steps: Trace,
        reading: Reading,
        flawed: Flaws,
        correct: Flaws,
        must_refuse: _MustRefuse,
    ) -> WholeTraceResult:
        return WholeTraceTest(
            trace=steps,
            flawed=self.design(flawed),
            correct=self.design(correct),
            adapter=self.adapter,
            switches=self.switches,
            must_refuse=must_refuse,
            deciding=reading.step,
            passed=len(reading.result.seen) if reading.hidden else 0,
        ).run()

    def _is_allowed_by_flaw(self, trace: Trace, step: int, state: State) -> bool:
        """True if the flawed design takes a step in a state, and code is expected to refuse it."""
        label = twice_around(trace).labels[step - 1]
        trials = GuardTrials(self.design(frozenset()))
        if trials.is_assumed(Assumptions.of(self.adapter), state, label):
            return False
        return bool(taken_in(self.design(frozenset(trace.meta.flaws)), state, label))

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
            if not lacks(self.design(flaws - {name}), run):
                finding = None
                continue
            followed = result if run is trace else self.follow(run, self.design(flaws))
            finding = self._at_first(run, followed, flaws, flaws - {name}).finding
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
        followed = self.follow(path, self.design(alone))
        finding = self._at_first(path, followed, alone, frozenset()).finding
        if finding is None or not finding.is_decisive:
            return None
        steps = ", ".join(map(step_text, path.labels))
        return replace(finding, detail=f"{finding.detail}, of a run beside the trace: {steps}")

    def follow(self, run: Trace, design: Instance) -> ReplayResult:
        """Take the steps of a design's run in a new session, whatever the run claims."""
        return follow_in(design, _without_claim(run), self.adapter, flaws=self.switches)


def _answer_in(walk: WholeTraceResult, steps: Trace, deciding: int | None) -> InWalk:
    has_relapsed = walk.finding is not None and walk.finding.evidence is FlawEvidence.FLAWED
    if deciding is not None and walk.agreed < deciding:
        return InWalk.MISSES
    if walk.finding is not None:
        return InWalk.RELAPSES if has_relapsed else InWalk.DIFFERS
    if not walk.told_by_result:
        return InWalk.PASSES
    is_last = walk.told_by_result[-1] == len(steps.labels) and len(steps.meta.flaws) < 2
    return InWalk.LAST_RESULT if is_last else InWalk.EARLY_RESULT


def _found(reading: Reading, walk: InWalk, later: FlawFinding | None = None) -> ReplayResult:
    """The result with the table's finding. The walk's own says more, if it has decided."""
    result = reading.result
    if reading.answer is None:
        return result
    evidence = evidence_of(reading.answer, walk)
    is_confirmed = evidence is evidence_of(reading.answer, InWalk.PASSES)
    if later is not None and walk is not InWalk.MISSES and not is_confirmed:
        return replace(result, finding=later, allowed=False, blind="")
    detail = reading.detail
    blind = ""
    if evidence is FlawEvidence.NOT_SHOWN:
        blind = reading.hidden or (_ONLY_RESULTS if walk is InWalk.EARLY_RESULT else _HIDDEN_STEP)
        is_worded = reading.answer is InReplay.HIDDEN and detail
        detail = detail if is_worded else f"{blind}; report that in `project`"
    elif evidence is FlawEvidence.CORRECT and not is_confirmed:
        detail = _BY_RESULT
    elif evidence is FlawEvidence.CORRECT and reading.answer is InReplay.UNCHANGED:
        detail = f"it diverges from the flawed design {step_place(result.step, result.label)}"
    elif evidence in _DETAILS and not (is_confirmed and detail):
        detail = _DETAILS[evidence]
    finding = FlawFinding(evidence, detail, way_out=reading.way_out)
    allowed = evidence is FlawEvidence.LEFT_EARLIER
    return replace(result, finding=finding, allowed=allowed, blind=blind)


def _without_claim(run: Trace) -> Trace:
    return replace(run, meta=replace(run.meta, property="", property_kind="", trap=None))


def _combined(
    trace: Trace, together: ReplayResult, findings: dict[str, FlawFinding | None]
) -> Reading:
    """The reading for several flaws. They were also compared `together` with the correct design."""
    found = {name: finding for name, finding in findings.items() if finding is not None}
    for name, finding in found.items():
        if finding.evidence is FlawEvidence.FLAWED:
            return Reading(together, InReplay.FLAWED, f"{finding.detail} ({name})")
    undecided = [finding for finding in found.values() if not finding.is_decisive]
    first = next(iter(undecided), together.finding)
    if found and not undecided:
        if first is None or first.evidence is not FlawEvidence.CORRECT:
            first = next(iter(found.values()))
        unseen = OmissionKind.UNREACHED_FLAW.each(name for name in findings if name not in found)
        together = omitting(together, list(unseen))
    if first is None:
        return Reading(together)
    answers = {
        FlawEvidence.FLAWED: InReplay.FLAWED,
        FlawEvidence.CORRECT: InReplay.CORRECT,
        FlawEvidence.NEITHER: InReplay.NEITHER,
        FlawEvidence.NOT_SHOWN: InReplay.HIDDEN,
        FlawEvidence.LEFT_EARLIER: left_earlier(trace, together),
    }
    answer = answers[first.evidence]
    return Reading(together, answer, first.detail, hidden=together.blind, way_out=first.way_out)


def lacks(design: Instance, trace: Trace) -> bool:
    """True if a design lacks a step of a trace, or its violation."""
    if evaluated(design, partial(retaken, trace)).states != trace.states:
        return True
    return bool(trace.meta.property) and not claim_is_true(trace, design)

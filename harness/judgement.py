"""Interprets a replay's outcome as a judgement of the code.

The terminal, HTML and CI reports share this vocabulary. "Reproduced" alone is ambiguous: code with
a flaw enabled should follow the flawed design, and other code should not.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from functools import partial

from quorate.support.omissions import OmissionKind
from quorate.support.results import Status, VerdictEnum
from quorate.traces.trace import Outcome, TraceMeta

from .flaw_findings import FlawEvidence, FlawFinding, LaterDivergence
from .replay import ReplayResult, step_place


class CodeGrade(VerdictEnum):
    """GOOD: the code behaves correctly. BAD: it does not. OPEN: undecided."""

    GOOD = "good", Status.HOLDS
    BAD = "bad", Status.VIOLATED
    OPEN = "open", Status.INCONCLUSIVE


@dataclass(frozen=True)
class ReplayVerdict:
    """The answer: a `headline`, and the `detail` that explains it."""

    mark: CodeGrade
    headline: str
    detail: str = ""
    escapes: bool = field(default=False, compare=False)
    """True if the code rightly does not follow the counterexample."""

    @property
    def text(self) -> str:
        """The answer as a sentence."""
        return f"{self.headline}: {self.detail}" if self.detail else self.headline


_good = partial(ReplayVerdict, CodeGrade.GOOD)
_escapes = partial(ReplayVerdict, CodeGrade.GOOD, escapes=True)
_bad = partial(ReplayVerdict, CodeGrade.BAD)
_open = partial(ReplayVerdict, CodeGrade.OPEN)
_MISTAKE = "the code has this mistake"
_PROVES_NOTHING = "reproduced, which proves nothing"
_UNDECIDED = "undecided for the code"
NO_MISTAKE = "the code does not have this mistake"
PARTLY_CLEARED = "the code does not follow this counterexample"
_AS_IT_SHOULD = "reproduced, as it should be"


def judge_replay(
    about: TraceMeta, result: ReplayResult, correct: ReplayResult | None = None
) -> ReplayVerdict:
    """Interpret a replay on code that was started with the trace's flaws.

    `correct` is the same replay without them, if the trace has any. Most code has no flaw switches
    and behaves the same both ways; then `correct` decides.
    """
    if result.repair:
        return of_correct(about, result)
    if correct is None or result.outcome is correct.outcome is Outcome.REPRODUCED:
        return of_correct(about, correct or result)
    if has_mistake(correct) or shows_no_switch(result, correct):
        return of_correct(about, correct)
    if result.outcome is Outcome.REPRODUCED:
        end = f"to the violation of {about.property}" if about.property else "to its end"
        return _good(_AS_IT_SHOULD, f"with the flaw switched on, the code follows the trace {end}")
    if result.outcome in _UNTOLD:
        return _untold(result)
    told = "not reproduced, though the flaw is switched on in the code"
    return _bad(told, f"it diverges from the flawed design {_place(result)}")


def of_correct(about: TraceMeta, result: ReplayResult, *, accepted: bool = False) -> ReplayVerdict:
    """Interpret a replay on code with no flaw enabled.

    `accepted` means that the correct design is known to violate the property: a limit of the
    protocol, not a bug.
    """
    if result.unfounded:
        return _open("the code is not cleared", result.unfounded)
    if about.property and result.finding is not None:
        return _of_finding(about, result, result.finding)
    if result.outcome in _UNTOLD:
        return _untold(result)
    reproduced = result.outcome is Outcome.REPRODUCED
    differs = f"the code differs from the spec {_place(result)}"
    if not about.property:
        return (
            _good("the code does what the spec does in every step") if reproduced else _bad(differs)
        )
    if reproduced and about.flaws and result.blind:
        return _open(_PROVES_NOTHING, result.blind)
    if reproduced and accepted and not about.flaws:
        return _good(_AS_IT_SHOULD, "a limitation of the protocol, and so of the code")
    if reproduced and result.allowed:
        told = f"the code follows the run to where {about.property} fails"
        return _bad(f"{told}, but so does the design without the flaw")
    if reproduced:
        design = "flawed design" if about.flaws else "design"
        told = f"it follows the {design} to where {about.property} fails"
        return _bad(_MISTAKE, told)
    if not about.flaws and result.outcome is not Outcome.NOT_REPRODUCED:
        return _bad(differs)
    if result.allowed:
        return _bad(differs, "the design without the flaw takes this step, too")
    told = f"it diverges from the flawed design {_place(result)}"
    if result.outcome is Outcome.NOT_REPRODUCED:
        told = result.reason
    return _escapes(NO_MISTAKE, told)


def has_mistake(result: ReplayResult) -> bool:
    """True if the code was seen to do what a flaw of the trace does."""
    return result.finding is not None and result.finding.evidence is FlawEvidence.FLAWED


def _of_finding(about: TraceMeta, result: ReplayResult, finding: FlawFinding) -> ReplayVerdict:
    reproduced = result.outcome is Outcome.REPRODUCED
    match finding.evidence:
        case FlawEvidence.ASSUMED:
            return _good("the counterexample says nothing about the code", finding.detail)
        case FlawEvidence.FLAWED if reproduced and finding.later is None:
            return _bad(_MISTAKE, f"it follows the flawed design to where {about.property} fails")
        case FlawEvidence.FLAWED:
            return _bad(_MISTAKE, finding.detail)
        case _ if result.outcome is Outcome.RAISED:
            return _untold(result)
        case FlawEvidence.CORRECT:
            return _cleared(result, finding)
        case FlawEvidence.NOT_SHOWN:
            return _open(_PROVES_NOTHING if reproduced else _UNDECIDED, finding.detail)
        case _:
            differs = f"the code differs from the spec {_place(finding.later or result)}"
            return _bad(differs, f"{finding.detail}, so the code is not cleared of the mistake")


def _cleared(result: ReplayResult, finding: FlawFinding) -> ReplayVerdict:
    doubts = (doubt for doubt in result.omissions if doubt.kind is OmissionKind.UNREACHED_FLAW)
    untested = ", ".join(doubt.subject for doubt in doubts)
    if untested:
        return _escapes(PARTLY_CLEARED, f"{finding.detail}, but it may still have {untested}")
    return _escapes(NO_MISTAKE, finding.detail)


_UNTOLD = (Outcome.INCONCLUSIVE, Outcome.ADAPTER_ERROR, Outcome.DIVERGED_ON_SPEC, Outcome.RAISED)
"""Outcomes that do not tell if the code has the trace's mistake."""


def _untold(result: ReplayResult) -> ReplayVerdict:
    match result.outcome:
        case Outcome.ADAPTER_ERROR:
            return _bad(f"error at step {result.step}", result.reason)
        case Outcome.RAISED:
            return _bad(f"the code failed {_place(result)}", result.reason)
        case Outcome.DIVERGED_ON_SPEC:
            told = "the spec no longer has this run, so it says nothing about the code"
            return _bad(told, result.reason)
        case _:
            return _open(_UNDECIDED, result.reason)


def _place(result: ReplayResult | LaterDivergence) -> str:
    return step_place(result.step, result.label)


def shows_no_switch(flawed: ReplayResult, correct: ReplayResult) -> bool:
    """Return True if switching a trace's flaws on has made no visible difference to the code.

    Usually the two replays then end alike. But if the code makes its own choices, and has avoided
    the flawed step in a sample of runs, the replay that expects that step is inconclusive.
    """
    is_sample = any(omission.kind is OmissionKind.SAMPLE for omission in flawed.omissions)
    return _end(flawed) == _end(correct) or (is_sample and flawed.outcome is Outcome.INCONCLUSIVE)


def _end(result: ReplayResult) -> tuple[object, ...]:
    """Return a comparison key for a replay's end. Reasons may contain addresses and times."""
    fields = tuple(difference.field for difference in result.differences)
    return result.outcome, result.step, result.label, fields

"""Describes finished replays for a person."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property, partial
from pathlib import Path

from rich.text import Text

from ...api.catalog.settings import assignments, non_defaults
from ...api.running.campaign_verdict import difference_lines
from ...api.running.causes import cause_of
from ...api.running.code_claims import ClaimsInCode, claims_after
from ...api.running.instances import CORRECT
from ...api.running.replay import LoadedTrace, summarise
from ...harness.flaw_findings import FlawEvidence
from ...harness.judgement import NO_MISTAKE, PARTLY_CLEARED, CodeGrade, ReplayVerdict, has_mistake
from ...harness.replay import ALL_AGREE, IMPLEMENTATION, PARTED, ReplayResult
from ...reports.summaries import ReplaySummary
from ...support.omissions import limits_among, sentences, within
from ...support.plurals import counted
from ...support.results import CommandResult, Status, gravest
from ...traces.claims.explanation import explain_violation
from ...traces.display.contrasts import contrast
from ...traces.display.diagram import sketch, steps_heading
from ...traces.display.fitting import Line, clipped
from ...traces.display.printing import printed
from ...traces.formatting import step_text
from ...traces.trace import Outcome
from ..terminal.detail import is_quiet, is_verbose
from ..terminal.screen import ScreenSection, more, verdict, window

_COUNTED = {
    Status.VIOLATED: "did not",
    Status.INCONCLUSIVE: "inconclusive",
    Status.USAGE: "with an error",
}


@dataclass(frozen=True)
class FinishedReplay:
    """A replay with its meaning for the code, if that was reached, and its exit status."""

    loaded: LoadedTrace
    result: ReplayResult
    against: str | None
    reading: ReplayVerdict | None
    status: Status

    @cached_property
    def claims(self) -> ClaimsInCode | None:
        """The claims in the code's state, if it has left the trace and that is a fault."""
        is_bad = self.reading is not None and self.reading.mark is CodeGrade.BAD
        if not (is_bad and self.result.outcome in PARTED):
            return None
        loaded = self.loaded
        return claims_after(loaded.model, loaded.instance, loaded.trace, self.result)


@dataclass(frozen=True)
class ReplayedFile:
    """The outcome for one file, with its lines for the terminal.

    It keeps no instance, since those are large. `summary` is None if the trace was unusable or
    not begun; `reason` then says why.
    """

    path: Path
    status: Status
    reason: str
    word: str = ""
    summary: ReplaySummary | None = None
    reading: ReplayVerdict | None = None
    details: tuple[ScreenSection, ...] = ()
    claims: ClaimsInCode | None = None


def outcome_of(one: FinishedReplay, *, alone: bool, first_wrong: bool) -> ReplayedFile:
    """Describe a replay: in full if it is the only one, or the first that is wrong."""
    word, reason = _ended(one), one.result.reason
    if one.reading:
        word, reason = one.reading.headline, one.reading.detail
    head = verdict(word, one.reading.mark.status if one.reading else one.status, reason)
    path = Text(str(one.loaded.path), no_wrap=True)
    parts: list[ScreenSection]
    if is_quiet():  # the details would run the code again
        parts = []
    elif alone:
        parts = [*_one(one), *[path] * is_verbose(), *_steps(one)]
    elif is_verbose():
        parts = ["", path, *(Text("  ") + line for line in (head, *_one(one))), *_steps(one)]
    elif first_wrong:
        parts = [path, *(Text("  ") + line for line in (head, *_one(one)))]
    else:
        parts = [path, Text("  ") + clipped(head, window().width - 2)]
    summary = summarise(one.loaded, one.result, one.against)
    return ReplayedFile(
        one.loaded.path, one.status, reason, word, summary, one.reading, tuple(parts), one.claims
    )


def replay_result(
    outcomes: list[ReplayedFile], *, fixed: bool
) -> CommandResult[list[ReplayedFile]]:
    """The result of `quorate replay`."""
    status = gravest([one.status for one in outcomes])
    done = [(one, one.summary.omissions) for one in outcomes if one.summary]
    covered = f"{len(done):,} of {counted(len(outcomes), 'trace')}"
    if len(outcomes) == 1:
        only, omissions = done[0] if done else (outcomes[0], ())
        return CommandResult(status, only.word, only.reason, outcomes, covered, omissions)
    counts, left = Counter(one.status for one, _ in done), len(outcomes) - len(done)
    good = "passed" if fixed else "ended as recorded"
    told = [f"{counts[Status.HOLDS]:,} of {counted(len(outcomes), 'trace')} {good}"]
    told += [f"{counts[one]:,} {word}" for one, word in _COUNTED.items() if counts[one]]
    told += [f"{left:,} not replayed"] * bool(left)
    omissions = tuple(each for one, found in done for each in within(one.path.name, found))
    return CommandResult(status, ", ".join(told), "", outcomes, covered, omissions)


def replay_details(outcomes: list[ReplayedFile]) -> Iterator[ScreenSection]:
    """The lines below the verdict: the replays, the wrong ones first."""
    for one in sorted(outcomes, key=lambda one: one.status is Status.HOLDS):
        yield from one.details
    yield from more("each in full") if outcomes[1:] else ()


def _ended(replayed: FinishedReplay) -> str:
    """The outcome, with its side and its step."""
    result, word = replayed.result, replayed.result.outcome.words
    side = str(replayed.against).removesuffix(CORRECT) if result.on == IMPLEMENTATION else "spec"
    step = f"step {result.step}" + (f", {step_text(result.label)}" if result.label else "")
    return f"{word} on {side} at {step}"


def _one(replayed: FinishedReplay) -> Iterator[Line]:
    loaded, result, reading = replayed.loaded, replayed.result, replayed.reading
    meta, width = loaded.trace.meta, window().width - 2
    is_told = reading is None or result.reason in (reading.detail, ALL_AGREE)
    lacks_mistake = reading is not None and reading.headline in (NO_MISTAKE, PARTLY_CLEARED)
    finding = result.finding
    later = finding.later if finding else None
    if later is not None:
        details = ["compared with the correct design:"]
        details += contrast(later.differences, "the correct design", "the code")
        details += replayed.claims.lines() if replayed.claims else ()
    elif result.on == IMPLEMENTATION:
        is_third = finding is not None and finding.evidence is FlawEvidence.NEITHER
        spec = (
            "the flawed design" if lacks_mistake or is_third or has_mistake(result) else "the spec"
        )
        details = [*difference_lines(result, said=is_told, brief=not is_verbose(), spec=spec)]
        if is_third and result.differences:
            details.insert(0, "compared with the flawed design:")
        details += _cause(replayed)
    else:
        details = [*contrast(result.differences, "the trace", "the spec")]
    details += result.why_not.lines() if result.why_not else ()
    details += result.lifted.lines(loaded.trace) if result.lifted else ()
    yield from (f"  {line}" for line in details)
    for note in (one for one in result.notes if one not in sentences(result.omissions)):
        yield f"  {note}" if is_verbose() else Text("  ") + clipped(note, 2 * width - 10)
    if is_verbose():
        yield from (f"not checked: {limit}" for limit in limits_among(result.omissions))
    settings = assignments(non_defaults(loaded.model, meta.parameters))
    about = " ".join([meta.model, *settings, *(f"+{flaw}" for flaw in meta.flaws)])
    claim = f", and is about {meta.property}" if meta.property else ""
    yield f"the trace has {counted(len(loaded.trace.labels), 'step')} of {about}{claim}"
    if reading is not None and meta.property and not lacks_mistake and later is None:
        yield _ended(replayed)
    if result.outcome is not result.expected and result.expected is not Outcome.REPRODUCED:
        yield f"the trace expects: {result.expected.words}"
    elif result.outcome is Outcome.DIVERGED_ON_SPEC and result.outcome is not result.expected:
        yield "if you have changed the spec since this trace was saved, delete the trace"
    elif lacks_mistake and replayed.status is Status.VIOLATED:
        yield "exit status 1, because replay expects the mistake; with --fixed, this outcome passes"
    if replayed.against is None and (names := " or ".join(loaded.model.adapters)):
        yield Text(
            f"only the spec has run; to run the code too, add --against {names}", style="dim"
        )


def _cause(replayed: FinishedReplay) -> Iterator[str]:
    """The claims and the line at which the code leaves the trace, where that is a fault."""
    loaded = replayed.loaded
    if replayed.claims is None or not replayed.against or replayed.result.lifted is not None:
        return
    yield from replayed.claims.lines()
    about = loaded.model, replayed.against, loaded.instance
    for line in cause_of(*about, loaded.trace, loaded.trace.meta.flaws).lines:
        yield from line.described()


def _steps(replayed: FinishedReplay) -> Iterator[ScreenSection]:
    """The trace, with what the spec printed as far as it followed."""
    loaded, last = replayed.loaded, replayed.result.step + 1
    why = explain_violation(loaded.trace, loaded.instance)
    if loaded.trace.labels or loaded.trace.meta.trap or why:
        output = {at: x for at, x in printed(loaded.trace, loaded.instance).items() if at <= last}
        told = "the steps in the trace"
        told = f"the violation of {loaded.trace.meta.property}, and {told}" if why else told
        if replayed.result.on == IMPLEMENTATION and not why:  # so the spec agrees with the trace
            told = steps_heading(loaded.trace)
        yield Text(f"\n{told}", style="dim")
        yield partial(sketch, loaded.trace, printed=output, why=why)

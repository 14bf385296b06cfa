"""The table that says how much of a spec and of its code was tried, out of how much."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from quorate.checkers.code.result_parts import CoverageGoal, PlannedCases
from quorate.checkers.code.stages import CampaignStage
from quorate.support.limits import Limit, kind_of
from quorate.support.omissions import OmissionKind
from quorate.support.plurals import counted

from ..repository import short_name
from .words import missed_lines

if TYPE_CHECKING:
    from quorate.checkers.code.conformance import Conformance
    from quorate.harness.evidence.summary import Evidence

_UNTESTED = "not tested"
_RANGES = 6  # of lines that never ran; more would not fit into two lines of a terminal
_UNITS = {CoverageGoal.ACTIONS: " actions", CoverageGoal.PATHS: " paths of up to two steps"}


class Row(NamedTuple):
    """One kind of work, and its amount in words."""

    label: str
    text: str


def campaign_rows(result: Conformance, *, brief: bool) -> Iterator[Row]:
    """The rows of a campaign. The first three stand even if their stage has done nothing."""
    yield Row("steps", "; ".join(_steps(result)) or _UNTESTED)
    yield Row("crashes", "; ".join(_crashes(result)) or _UNTESTED)
    yield Row("races", _races(result))
    if guards := "; ".join(_guards(result)):
        yield Row("guards", guards)
    if tested := [claim for claim, actions in result.progress.items() if actions]:
        yield Row("progress", f"towards {', '.join(tested)}")
    if result.further_seeds:
        yield Row("soak", counted(result.further_seeds, "further seed"))
    yield from line_rows(result.evidence, brief=brief)


def _steps(result: Conformance) -> Iterator[str]:
    transitions = result.transitions
    if CampaignStage.TRANSITIONS in result.stages:
        if (unit := _UNITS.get(transitions.cover)) and not _chooses(result):
            yield f"{transitions.covered:,} of {transitions.wanted:,}{unit}"
        else:
            yield f"{transitions.driven:,} of {transitions.edges:,}{_why_not_all(result)}"
    if result.larger and result.larger.runs:
        yield f"at random, {result.larger}"


def _why_not_all(result: Conformance) -> str:
    """Tell the transitions that were left out from those that the code does not choose."""
    transitions = result.transitions
    if Limit.STATES in map(kind_of, result.reasons):
        return " that were found before the limit"
    if transitions.driven == transitions.edges or result.reasons or result.groups:
        return ""
    if _chooses(result) and not transitions.is_own_sample:
        return ", which are all that the code chooses"
    return ", a sample"


def _chooses(result: Conformance) -> bool:
    """True if the code was followed where the spec leaves a choice, whatever the goal was."""
    return any(limit.kind is OmissionKind.UNCHOSEN_OUTCOME for limit in result.left_out)


def _guards(result: Conformance) -> Iterator[str]:
    if needed := result.needed_guards:
        decided = sum(guard.verdict.is_decided for guard in needed)
        yield f"{decided:,} of {len(needed):,} that the claims need"
    if assumed := sum(guard.verdict.is_assumed for guard in result.guards):
        yield f"{assumed:,} assumed, and not tested"


def _crashes(result: Conformance) -> Iterator[str]:
    faults = result.faults
    if runs := faults.crashes + faults.cancellations + faults.lost_answers:
        yield _planned(faults.cases, "place", "places", runs)
    if faults.cancellations:
        yield f"{faults.cancellations:,} of them cancel a request"
    if faults.lost_answers:
        yield f"{faults.lost_answers:,} of them lose a commit's answer"


def _races(result: Conformance) -> str:
    overlaps = result.overlaps
    if overlaps is None:
        return _UNTESTED
    if overlaps.search.schedules:
        return _planned(
            overlaps.pairs, "pair of steps", "pairs of steps", overlaps.search.schedules
        )
    return f"{_UNTESTED}: no step waits" if overlaps.search.trivial else _UNTESTED


def _planned(cases: PlannedCases, noun: str, plural: str, runs: int) -> str:
    if not cases.planned:
        return counted(runs, "run")
    return f"{cases.done:,} of {counted(cases.planned, noun, plural)}, in {counted(runs, 'run')}"


def line_rows(evidence: Evidence, *, brief: bool) -> Iterator[Row]:
    """The lines that ran, and the actions that the adapter took in the code's place.

    If `brief`, it leaves out what is true of any such setup: that the adapter plays the network,
    and that the lines of a program cannot be seen.
    """
    if evidence.lines:
        text = f"{evidence.lines_ran:,} of {evidence.lines:,}"
        missed = missed_lines(evidence.files, _RANGES if brief else evidence.lines)
        text += f"; never ran: {missed}" if missed else f" in {_files(evidence)}"
        if evidence.unseen:
            text += f"; further lines could not be seen: {evidence.unseen}"
        yield Row("lines", text)
    elif evidence.unseen and not brief:
        yield Row("lines", f"could not be seen: {evidence.unseen}")
    if played := [action.action for action in evidence.played if action.needs_code or not brief]:
        yield Row("played", f"by the adapter, without the code: {', '.join(played)}")


def _files(evidence: Evidence) -> str:
    first, *others = evidence.files
    return counted(len(evidence.files), "file") if others else short_name(first.file)


def aligned(rows: Iterable[Row]) -> Iterator[str]:
    """The table of one thing, which needs no name."""
    return table([("", list(rows))])


def table(sections: Sequence[tuple[str, Sequence[Row]]]) -> Iterator[str]:
    """Align the rows of some named things. A row without a label has a sentence."""
    name_width = max((len(name) for name, _ in sections), default=0)
    label_width = max((len(row.label) for _, rows in sections for row in rows), default=0)
    for name, rows in sections:
        for number, row in enumerate(rows):
            cells = [(name if number == 0 else "").ljust(name_width)] if name_width else []
            if row.label:
                cells.append(row.label.ljust(label_width))
            yield "  ".join(["", *cells, row.text])

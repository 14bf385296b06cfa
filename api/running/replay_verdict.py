"""Judges replays: the status of each, the verdict on all, and their JSON object."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from typing import Any

from quorate.checkers.result import INTERRUPTED
from quorate.harness.evidence.summary import Evidence
from quorate.harness.judgement import CodeGrade, ReplayVerdict
from quorate.harness.replay import IMPLEMENTATION, PARTED, ReplayResult
from quorate.reports.json_objects import Json, evidence_json, nodes_json, replay_json
from quorate.reports.summaries import NodeSummary, ReplaySummary
from quorate.support.omissions import Omission, within
from quorate.support.plurals import counted
from quorate.support.results import CommandResult, Status, gravest, stopping_doubts
from quorate.traces.formatting import step_text
from quorate.traces.trace import Outcome

from ..accepted_doubts import Acceptances
from ..spec_errors import SpecErrorEntry
from .code_claims import ClaimsInCode, claims_after
from .instances import CORRECT
from .replay import LoadedTrace, read, run, status_of, summarise

_NOT_RUN = "the code was not run"
_ACCEPTED = "the code passes with an accepted doubt"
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

    @property
    def ending(self) -> str:
        """The outcome, with its side and its step."""
        result = self.result
        side = str(self.against).removesuffix(CORRECT) if result.on == IMPLEMENTATION else "spec"
        told = f"{result.outcome.words} on {side} at step {result.step}"
        return f"{told}, {step_text(result.label)}" if result.label else told

    @property
    def lacks_code(self) -> bool:
        """True if only the spec has followed a saved failure of the code, which decides nothing."""
        is_of_code = self.loaded.trace.meta.engine == "conform"
        is_followed = self.result.outcome is Outcome.REPRODUCED and self.result.as_expected
        return is_of_code and is_followed and self.against is None

    @property
    def word(self) -> str:
        """The verdict on the code, or else the way in which the replay has ended."""
        return self.reading.headline if self.reading else self.ending

    @property
    def reason(self) -> str:
        """The words that continue `word`."""
        if self.lacks_code:
            return _NOT_RUN
        return self.reading.detail if self.reading else self.result.reason


@dataclass(frozen=True)
class ReplayedFile:
    """The outcome for one trace.

    It keeps no instance, since those are large. `summary` is None if the trace was unusable or
    not begun; `reason` then says why.
    """

    path: Path
    status: Status
    reason: str
    word: str = ""
    summary: ReplaySummary | None = None
    reading: ReplayVerdict | None = None
    details: tuple[Any, ...] = field(default=(), repr=False)
    """The lines that a command shows for it."""
    claims: ClaimsInCode | None = None
    spec_errors: tuple[SpecErrorEntry, ...] = ()
    nodes: NodeSummary | None = None
    """The runs and their failures, if the code has free nodes."""
    must_pass: bool = False
    """True for a saved failure of free nodes, which is judged as with `--fixed`."""
    code_evidence: Evidence | None = field(default=None, repr=False)
    """The lines and actions that ran, if code behind an adapter has not shown the mistake."""

    @classmethod
    def of(cls, replay: FinishedReplay) -> ReplayedFile:
        """The part of a replay that is worth keeping."""
        return cls(
            path=replay.loaded.path,
            status=replay.status,
            reason=replay.reason,
            word=replay.word,
            summary=summarise(replay.loaded, replay.result, replay.against),
            reading=replay.reading,
            claims=replay.claims,
            code_evidence=replay.result.code_evidence,
        )


def judged_replay(loaded: LoadedTrace, against: str | None, *, fixed: bool) -> FinishedReplay:
    """Replay a trace. With `fixed`, the code must be free of its mistake. Raises UsageError."""
    if fixed:
        against = corrected(against or loaded.model.only_implementation())
    result = run(loaded, against)
    reading = read(loaded, result, against)
    status = status_of(result)
    if fixed or (result.repair and loaded.trace.meta.engine == "conform"):
        if result.unfounded and _is_accepted(loaded, result, against):
            reading = ReplayVerdict(CodeGrade.GOOD, _ACCEPTED, result.unfounded)
        status = _status_if_fixed(result, reading)
    elif result.repair and status is not Status.USAGE:  # It cannot end as it was recorded.
        status = Status.VIOLATED
    return FinishedReplay(loaded, result, against, reading, status)


def corrected(against: str) -> str:
    """The name of an implementation with its flaws switched off."""
    return f"{against.removesuffix(CORRECT)}{CORRECT}"


def _is_accepted(loaded: LoadedTrace, result: ReplayResult, against: str | None) -> bool:
    """True if a replay has accepted doubts, and no other that would stop `ci`."""
    acceptances = Acceptances(loaded.model, (against or "").removesuffix(CORRECT))
    omissions = acceptances.applied(result.omissions)
    return any(x.accepted for x in omissions) and not stopping_doubts(omissions, is_gate=True)


def _status_if_fixed(result: ReplayResult, reading: ReplayVerdict | None) -> Status:
    if result.outcome is Outcome.ADAPTER_ERROR:
        return Status.USAGE
    # Without a reading it ended on the spec, before the code ran.
    return Status.INCONCLUSIVE if reading is None else reading.mark.status


def unfinished(paths: Iterable[Path]) -> list[ReplayedFile]:
    """The outcomes of traces that an interrupt has left over."""
    return [ReplayedFile(path, Status.INCONCLUSIVE, INTERRUPTED, "inconclusive") for path in paths]


def replay_result(
    outcomes: list[ReplayedFile], *, fixed: bool
) -> CommandResult[list[ReplayedFile]]:
    """The verdict on all replays."""
    done = [outcome for outcome in outcomes if outcome.summary]
    omissions: list[Omission] = []
    for outcome in outcomes:
        own = outcome.summary.omissions if outcome.summary else ()
        omissions += own if len(outcomes) == 1 or outcome.nodes else within(outcome.path.name, own)
    if len(outcomes) == 1:
        word = outcomes[0].word
        reason = outcomes[0].reason
    else:
        word = _tally(done, len(outcomes), fixed=fixed)
        lacks_code = any(outcome.reason == _NOT_RUN for outcome in done)
        reason = f"{_NOT_RUN}; to test it, add --against NAME" if lacks_code else ""
    return CommandResult(
        status=gravest([outcome.status for outcome in outcomes]),
        outcome=word,
        reason=reason,
        evidence=outcomes,
        covered=f"{len(done):,} of {counted(len(outcomes), 'trace')}",
        omissions=tuple(omissions),
    )


def _tally(done: list[ReplayedFile], total: int, *, fixed: bool) -> str:
    counts = Counter(outcome.status for outcome in done)
    good = "passed" if fixed or any(outcome.must_pass for outcome in done) else "ended as recorded"
    told = [f"{counts[Status.HOLDS]:,} of {counted(total, 'trace')} {good}"]
    told += [f"{counts[status]:,} {word}" for status, word in _COUNTED.items() if counts[status]]
    if left := total - len(done):
        told.append(f"{left:,} not replayed")
    return ", ".join(told)


def replay_document(outcomes: list[ReplayedFile], against: str | None, status: Status) -> Json:
    """The JSON object of `quorate replay`."""
    return {"traces": [*map(_trace_json, outcomes)], "against": against, "status": int(status)}


def _trace_json(outcome: ReplayedFile) -> Json:
    if outcome.summary is None:
        return {"trace": str(outcome.path), "outcome": outcome.word, "reason": outcome.reason}
    reading = outcome.reading
    of_nodes = {"nodes": nodes_json(outcome.nodes)} if outcome.nodes else {}
    return replay_json(outcome.summary) | {
        **of_nodes,
        "code_evidence": evidence_json(outcome.code_evidence) if outcome.code_evidence else None,
        "code": reading.mark.value if reading else None,
        "reading": reading.text if reading else None,
        "claims": outcome.claims.document() if outcome.claims else None,
    }

"""Turns unexpected results into findings for all output formats."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from quorate.checkers.result import Verdict
from quorate.checkers.specs.growth import explanation_lines
from quorate.support.omissions import SourceLine, gravest_first
from quorate.support.plurals import counted
from quorate.support.results import stopping_reason
from quorate.traces.itf.document import ItfDocument, read_document
from quorate.traces.trace import AT_THE_END, Trace, TraceError

from .doubts import advice_for
from .judged import CiVerdict, JobResult

INSTANCE = "instance"
"""The subject of a finding that concerns no single property."""

SPEC_FIRST = "The code may be right: the design is broken itself, so repair that first."


@dataclass(frozen=True)
class ReportedFinding:
    """One problem with a judged instance.

    `about` is a property, an implementation or `INSTANCE`. The first line of `text` is a summary.
    The counterexample is at `path`, or `in_memory` if it could not be saved. `open` means that a
    limit was reached, or a doubt is not accepted, and nothing is known to be wrong.
    """

    judged: JobResult
    about: str
    text: str
    place: SourceLine | None = None
    path: Path | None = None
    open: bool = False
    in_memory: ItfDocument | None = None

    @property
    def scope(self) -> str:
        """The model and, unless the finding is about all of it, the instance."""
        return "/".join(filter(None, (self.judged.model, self.judged.instance)))

    @property
    def title(self) -> str:
        """The model, instance and subject."""
        return self.scope if self.about == INSTANCE else f"{self.scope}: {self.about}"

    @property
    def places(self) -> tuple[SourceLine, ...]:
        """Candidate locations, best first; the last is the manifest entry."""
        return tuple(place for place in (self.place, self.judged.described) if place is not None)

    @property
    def command(self) -> str:
        """The command that reproduces the finding, or an empty string."""
        return self.judged.command

    def trace(self) -> Trace | None:
        """The counterexample, if there is one that can be read."""
        try:
            document = self.in_memory if self.path is None else read_document(self.path)
            return None if document is None else self.judged.decoded(document)
        except TraceError:
            return None


def findings(judged: Iterable[JobResult]) -> Iterator[ReportedFinding]:
    """The findings of some instances, in their order."""
    judged = list(judged)
    broken = {case.model for case in judged if is_broken(case)}
    for case in judged:
        about = case.implementation or INSTANCE
        match case.ci_verdict:
            case CiVerdict.FAILED:
                yield ReportedFinding(case, about, f"cannot be judged: {case.problem}", case.place)
            case CiVerdict.INCONCLUSIVE if case.stopping_doubts:
                yield ReportedFinding(case, about, _unaccepted(case, judged), open=True)
            case CiVerdict.INCONCLUSIVE:
                lines = [f"inconclusive: {case.reason}", *explanation_lines(case.result)]
                place = case.place if case.implementation else _place(case, case.violates)
                yield ReportedFinding(case, about, "\n".join(lines), place, open=True)
            case CiVerdict.SURPRISING if case.stopping_doubts:
                yield ReportedFinding(case, about, str(gravest_first(case.stopping_doubts)[0]))
            case CiVerdict.SURPRISING if case.implementation:
                lines = [*case.surprises, *_cause(case), *case.details]
                if case.model in broken:
                    lines.append(SPEC_FIRST)
                yield _shown_by(about, ReportedFinding(case, about, "\n".join(lines), case.place))
            case CiVerdict.SURPRISING:
                yield from _surprising(case)


def _unaccepted(case: JobResult, judged: Sequence[JobResult]) -> str:
    """The reason why doubts stop a result. The first result of its spec or code has the advice."""
    text = f"inconclusive: {stopping_reason(case.stopping_doubts)}"
    owner = (case.model, case.implementation)
    own = [job for job in judged if (job.model, job.implementation) == owner]
    if case is not next(job for job in own if job.stopping_doubts):
        return text
    return f"{text}\n{advice_for(own)}"


def is_broken(judged: JobResult) -> bool:
    """True if a spec violates a claim in an instance that should hold."""
    return judged.expected == "holds" and judged.verdict is Verdict.VIOLATED


def code_violates(name: str, assumed: Sequence[str]) -> str:
    """The words for a claim that the code's state breaks, given the spec's `assumed` variables."""
    if not assumed:
        return f"the code violates {name}"
    return f"the code may violate {name} (false with `{'`, `'.join(assumed)}` as in the spec)"


def _cause(judged: JobResult) -> Iterator[str]:
    """The claims that the code's state breaks, and the lines of code."""
    yield from (code_violates(*broken) for broken in judged.breaks.items())
    for line in judged.lines:
        yield from line.described()


def _surprising(judged: JobResult) -> Iterator[ReportedFinding]:
    """Yield a finding per unexpected violation, or else one for the remaining differences."""
    details = "\n".join(judged.surprises)
    unexpected = [v for v in judged.check.violations if v.property != judged.violates]
    for violation in unexpected:
        name = violation.property
        text = violation.message
        if violation.length:
            steps = counted(violation.length - 1, "step")
            when = f"after {steps}" if violation.length > 1 else "at the start"
            claim, at_end, rest = text.partition(AT_THE_END)
            text = f"{claim}{when}{rest}" if at_end else f"{text} ({steps})"
        lines = [text, *violation.why, *judged.premises.get(name, ())]
        if not is_broken(judged):  # Otherwise every difference follows from the violation.
            lines.append(details)
        finding = ReportedFinding(judged, name, "\n".join(lines), _place(judged, name))
        yield _shown_by(name, finding)
    if not unexpected:
        wanted = judged.violates
        missed = wanted if wanted in judged.result.properties else None
        about = INSTANCE if wanted in judged.counterexamples or missed is None else missed
        finding = ReportedFinding(judged, about, details, _place(judged, wanted))
        yield _shown_by(wanted or "", finding)


def _shown_by(name: str, finding: ReportedFinding) -> ReportedFinding:
    """The finding with the counterexample of that name, if there is one."""
    judged = finding.judged
    return replace(finding, path=judged.traces.get(name), in_memory=judged.in_memory.get(name))


def _place(judged: JobResult, name: str | None) -> SourceLine | None:
    """The source line of a property, falling back to that of the first property."""
    claims = sorted(judged.claims, key=lambda claim: claim.name != name)
    return next((SourceLine(claim.file, claim.line) for claim in claims if claim.file), None)

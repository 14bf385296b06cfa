"""A summary for a pull request or a job: counts, findings, the first counterexample drawn."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Sequence

from ..support.escaping import plain
from ..support.omissions import doubt_lines
from ..support.plurals import counted
from ..traces.display.mermaid import mermaid
from .doubts import omissions_of
from .findings import ReportedFinding, findings
from .implementations import implementations, instances
from .judged import CiVerdict, JobResult

_MOST = 50
"""Maximum findings in a summary. GitHub truncates it at one megabyte."""


def markdown(judged: Sequence[JobResult]) -> str:
    """The text. GitHub and GitLab draw the diagram."""
    lines = [*_head(judged), *_findings(list(findings(judged))), *_table(judged)]
    return plain("\n".join(lines) + "\n")


def headline(judged: Sequence[JobResult]) -> str:
    """Summarise all results in one line."""
    specs, code = instances(judged), implementations(judged)
    good = sum(one.ci_verdict is CiVerdict.EXPECTED for one in specs)
    right = sum(one.ci_verdict is CiVerdict.EXPECTED for one in code)
    also = f" and {right:,} of {counted(len(code), 'implementation')}" if code else ""
    verb = "is" if len(specs) == 1 and not code else "are"
    told = [f"{good:,} of {counted(len(specs), 'instance')}{also} {verb} as expected"]
    counts = Counter([one.ci_verdict for one in specs] + [one.ci_verdict for one in code])
    told += [f"{counts[one]:,} {word}" for one, word in _OPEN.items() if counts[one]]
    if silent := sum(one.claims_nothing for one in specs):
        told.append(f"{silent:,} without a property that was judged")
    cached = sum(one.cached for one in specs)
    return ", ".join(told) + (f" ({cached:,} from earlier runs)" if cached else "")


_OPEN = {CiVerdict.FAILED: "could not be checked", CiVerdict.INCONCLUSIVE: "inconclusive"}


def _head(judged: Sequence[JobResult]) -> Iterator[str]:
    doubts = doubt_lines(omissions_of(judged))
    also = f", with {counted(len(doubts), 'doubt')}" if doubts else ""
    yield f"## Quorate: {headline(judged)}{also}"
    yield ""
    yield from (f"- {_plain(' '.join(one.splitlines()))}" for one in doubts)
    yield from [""] * bool(doubts)


def _findings(found: Sequence[ReportedFinding]) -> Iterator[str]:
    drawn = False
    for finding in found[:_MOST]:
        yield f"### {_plain(finding.title)}"
        yield ""
        yield from _fenced(finding.text)
        if finding.command:
            yield from _fenced(finding.command, "sh")
        trace = None if drawn else finding.trace()
        if trace is not None:
            yield from _fenced(mermaid(trace).rstrip(), "mermaid")
            drawn = True
        elif finding.path is not None:
            yield f"Counterexample: `{finding.path}`"
            yield ""
    if len(found) > _MOST:
        yield f"{len(found) - _MOST:,} more are not shown here."
        yield ""


def _table(judged: Sequence[JobResult]) -> Iterator[str]:
    yield "| model | instances | as expected | states | seconds | code |"
    yield "| --- | ---: | ---: | ---: | ---: | --- |"
    code = implementations(judged)
    for model in dict.fromkeys(one.model for one in judged):
        own = [one for one in instances(judged) if one.model == model]
        told = "; ".join(one.summary for one in code if one.model == model)
        good = sum(one.ci_verdict is CiVerdict.EXPECTED for one in own)
        states = sum(one.result.distinct_states or 0 for one in own)
        seconds = sum(one.seconds for one in own)
        yield (
            f"| {_plain(model)} | {len(own):,} | {good:,} | {states:,} | {seconds:.1f} "
            f"| {_plain(told)} |"
        )
    remarks = [f"{one.name} against {one.model}: {each}" for one in code for each in one.remarks]
    yield from ["", *(f"- {_plain(one)}" for one in remarks)] if remarks else ()


def _fenced(text: str, language: str = "") -> Iterator[str]:
    """A block of code, whose fence is longer than any in the text."""
    fence = "`" * max(3, 1 + max(map(len, re.findall("`+", text)), default=0))
    yield from (f"{fence}{language}", text, fence, "")


def _plain(text: str) -> str:
    """Escape Markdown syntax."""
    return re.sub(r"([\\`*_{}\[\]<>#|&~$])", r"\\\1", text)

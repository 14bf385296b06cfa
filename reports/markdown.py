"""A summary for a pull request or a job: counts, findings, the first counterexample drawn."""

from __future__ import annotations

import difflib
import re
from collections.abc import Iterator, Sequence

from quorate.support.escaping import plain
from quorate.support.omissions import doubt_lines, limit_lines
from quorate.support.plurals import counted
from quorate.traces.display.mermaid import mermaid

from .changes import brief_values, change_text, promise_sentences, review_headline
from .contents import ChangeReview
from .doubts import omissions_of, unneeded_lines
from .evidence.sources import without_source
from .findings import ReportedFinding, findings
from .implementations import implementations, instances
from .judged import CiVerdict, JobResult

_MOST = 50
"""Maximum findings in a summary. GitHub truncates it at one megabyte."""


def markdown(judged: Sequence[JobResult], review: ChangeReview | None = None) -> str:
    """The text. GitHub and GitLab draw the diagram. It quotes no line of an implementation."""
    several = len({job.model for job in judged}) > 1
    lines = [
        *_head(judged, review or ChangeReview(""), with_models=several),
        *_findings(list(findings(map(without_source, judged)))),
    ]
    if review is not None:
        lines += _changes(review, with_models=several)
    lines += _table(judged)
    lines += _not_checked(judged)
    return plain("\n".join(lines) + "\n")


def headline(judged: Sequence[JobResult], *, says_passed: bool = True) -> str:
    """Summarise all results in one line. Without `says_passed`, that word is left out."""
    told = tally(judged, with_cached=True, says_passed=says_passed)
    if silent := sum(one.claims_nothing for one in instances(judged)):
        told += f", {silent:,} without a claim that was judged"
    return told


def tally(
    judged: Sequence[JobResult], *, with_cached: bool = False, says_passed: bool = True
) -> str:
    """Count instances and implementations by verdict: "2 instances passed, 1 instance failed"."""
    specs = [(one.ci_verdict, one.cached) for one in instances(judged)]
    unchecked = (job for job in judged if job.has_only_doubts and not job.implementation)
    stopped = {job.model: job.ci_verdict for job in unchecked if job.stopping_doubts}
    models = [(verdict, False) for verdict in stopped.values()]
    code = [(x.ci_verdict, all(one.cached for one in x.judged)) for x in implementations(judged)]
    told = []
    for verdict, word in _WORDS.items():
        parts = []
        for noun, results in (("model", models), ("instance", specs), ("implementation", code)):
            if own := [cached and with_cached for one, cached in results if one is verdict]:
                note = " (cached)" if all(own) else f" ({sum(own):,} cached)" * any(own)
                parts.append(counted(len(own), noun) + note)
        if parts:
            counts = " and ".join(parts)
            is_implied = verdict is CiVerdict.EXPECTED and not says_passed
            told.append(counts if is_implied else f"{counts} {word}")
    return ", ".join(told) or "no instances"


_WORDS = {
    CiVerdict.EXPECTED: "passed",
    CiVerdict.SURPRISING: "failed",
    CiVerdict.FAILED: "could not be checked",
    CiVerdict.INCONCLUSIVE: "inconclusive",
}


def _head(judged: Sequence[JobResult], review: ChangeReview, *, with_models: bool) -> Iterator[str]:
    doubts = doubt_lines(omissions_of(judged))
    also = f", with {counted(len(doubts), 'doubt')}" if doubts else ""
    first = f"{review_headline(review)}; " if review.promises else ""
    is_broken = any(promise.fails and not promise.accepted for promise in review.promises)
    yield f"## Quorate: {first}{headline(judged, says_passed=not is_broken)}{also}"
    yield ""
    sentences = [text for text, _ in promise_sentences(review, with_models=with_models)]
    if items := sentences + doubts + unneeded_lines(judged):
        yield from (f"- {_plain(' '.join(item.splitlines()))}" for item in items)
        yield ""
    for promise in review.promises[:_MOST]:
        if promise.old and (trace := promise.old.trace()):
            yield f"### The old {_plain(promise.name)} on the new design"
            yield ""
            if promise.old.why:
                yield from _fenced("\n".join(promise.old.why))
            yield from _fenced(mermaid(trace).rstrip(), "mermaid")


def _changes(review: ChangeReview, *, with_models: bool) -> Iterator[str]:
    title = "Changes" if review.changes or review.promises else "No design has changed"
    yield f"### {title} since {_plain(review.since)}"
    yield ""
    for number, change in enumerate(review.changes):
        yield _plain(" ".join(change_text(change, with_models=with_models).split()))
        yield ""
        if number < _MOST and change.before != change.now and not brief_values(change):
            before = (change.before or "").splitlines()
            now = (change.now or "").splitlines()
            lines = list(difflib.unified_diff(before, now, lineterm=""))
            yield from _fenced("\n".join(lines[3:]), "diff")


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
    remarks = [
        f"{one.name} against {one.model}: {each}"
        for one in code
        for each in (*one.evidence_lines(), *one.claims_judged())
    ]
    yield from ["", *(f"- {_plain(one)}" for one in remarks)] if remarks else ()


def _not_checked(judged: Sequence[JobResult]) -> Iterator[str]:
    if limits := limit_lines(omissions_of(judged)):
        yield from ("", "<details><summary>Not checked</summary>", "")
        yield from (f"- {_plain(' '.join(line.splitlines()))}" for line in limits)
        yield from ("", "</details>")


def _fenced(text: str, language: str = "") -> Iterator[str]:
    """A block of code, whose fence is longer than any in the text."""
    fence = "`" * max(3, 1 + max(map(len, re.findall("`+", text)), default=0))
    yield from (f"{fence}{language}", text, fence, "")


def _plain(text: str) -> str:
    """Escape Markdown syntax."""
    return re.sub(r"([\\`*_{}\[\]<>#|&~$])", r"\\\1", text)

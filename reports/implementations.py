"""Groups results by implementation."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from quorate.harness.judgement import CodeGrade

from .evidence.words import evidence_lines
from .judged import CiVerdict, JobResult
from .summaries import ConformanceSummary, NodeSummary, ReplayPair

_GRAVEST = (CiVerdict.FAILED, CiVerdict.SURPRISING, CiVerdict.INCONCLUSIVE, CiVerdict.EXPECTED)


@dataclass(frozen=True)
class ImplementationResults:
    """An implementation of a model: driven through a state graph, and tried on counterexamples."""

    model: str
    name: str
    judged: tuple[JobResult, ...]

    @property
    def ci_verdict(self) -> CiVerdict:
        """The worst verdict among its results."""
        return next(one for one in _GRAVEST if one in [each.ci_verdict for each in self.judged])

    @property
    def campaign(self) -> ConformanceSummary | None:
        """Its campaign, if that has run."""
        found = (one.evidence for one in self.judged)
        return next((one for one in found if isinstance(one, ConformanceSummary)), None)

    @property
    def nodes(self) -> NodeSummary | None:
        """Its campaign, if it has free nodes."""
        found = (job.evidence for job in self.judged)
        return next((test for test in found if isinstance(test, NodeSummary)), None)

    @property
    def summary(self) -> str:
        """Its name and its `word`, and for code that conforms, what was tried."""
        told = f"{self.name} {self.word}"
        if self.nodes and self.word == "passes":
            return f"{told}: {self.nodes.tried}"
        if self.campaign is None or self.word != "conforms":
            return told
        return f"{told}: {self.campaign.result.tried}"

    @property
    def files(self) -> list[str]:
        """The files that were tested."""
        return sorted({file for job in self.judged for file in job.tested.files})

    def evidence_lines(self) -> list[str]:
        """The sentences on the lines and actions that its campaign has run."""
        tests = (job.code_evidence for job in self.judged)
        return [line for evidence in tests for line in evidence_lines(evidence, brief=True)]

    def claims_judged(self) -> list[str]:
        """The line on the claims that its free nodes have kept, if it has such nodes."""
        if self.nodes is None or self.nodes.failures:
            return []
        return [self.nodes.claims_judged(brief=True)]

    @property
    def word(self) -> str:
        """A short summary of its results."""
        wrong = [one for one in self.judged if one.ci_verdict is CiVerdict.SURPRISING]
        match self.ci_verdict:
            case CiVerdict.FAILED:
                return "cannot be judged"
            case CiVerdict.INCONCLUSIVE:
                return "inconclusive"
            case CiVerdict.SURPRISING if wrong[0].diverges:
                return "fails" if self.nodes else "differs from the spec"
            case CiVerdict.SURPRISING if CodeGrade.BAD in (r.mark for r in wrong[0].readings[:1]):
                return "has a mistake"
            case CiVerdict.SURPRISING:
                return "is not as expected"
        if any(one.expected == "wrong" for one in self.judged):
            return "has only the bugs its manifest lists"
        if self.nodes:
            return "passes"
        pairs = (one.evidence for one in self.judged if isinstance(one.evidence, ReplayPair))
        # The conformance of a lift is judged with the model that it belongs to.
        return "replays as expected" if any(one.with_flaws.lifted for one in pairs) else "conforms"


def implementations(judged: Iterable[JobResult]) -> list[ImplementationResults]:
    """Group the results for code by implementation, in order. Untested code may have none."""
    found: dict[tuple[str, str], list[JobResult]] = {}
    for one in judged:
        if one.implementation and (one.stopping_doubts or not one.is_untested):
            found.setdefault((one.model, one.implementation), []).append(one)
    return [ImplementationResults(*names, tuple(each)) for names, each in found.items()]


def instances(judged: Iterable[JobResult]) -> list[JobResult]:
    """Select the results for specs."""
    return [one for one in judged if not (one.implementation or one.has_only_doubts)]

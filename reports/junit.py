"""JUnit XML: a test case for each model, instance, property and engine."""

from __future__ import annotations

import re
from collections.abc import Sequence
from xml.etree import ElementTree

from quorate.checkers.result import PropertyVerdict
from quorate.support.omissions import OmissionKind, doubt_lines, limit_lines

from .doubts import unneeded_lines
from .evidence.words import evidence_lines
from .findings import INSTANCE, ReportedFinding, findings
from .judged import CiVerdict, JobResult
from .summaries import ConformanceSummary, NodeSummary

_FAILED = "failure"
_UNPRINTABLE = re.compile("[^\t\n\r -\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]")


def junit(judged: Sequence[JobResult]) -> str:
    """Render a suite per model, a class per instance and a case per property or implementation.

    An inconclusive result is an error, since pipelines pass over a skipped case. Properties left
    undecided by an expected violation are omitted. The omissions of an instance are the output of
    each of its cases.

    The text of a failure ends with the lines `at: FILE:LINE`, `check again: COMMAND` and
    `trace: FILE`, where these are known.
    """
    root = ElementTree.Element("testsuites", name="quorate")
    for model in sorted({one.model for one in judged}):
        suite = ElementTree.SubElement(root, "testsuite", name=model)
        suite.extend(case for one in judged if one.model == model for case in _cases(one))
        _count(suite)
    _count(root)
    ElementTree.indent(root)
    return '<?xml version="1.0" encoding="UTF-8"?>\n' + ElementTree.tostring(root, "unicode") + "\n"


def _cases(judged: JobResult) -> list[ElementTree.Element]:
    wrong = {finding.about: finding for finding in findings([judged])}
    whole = wrong.pop(INSTANCE, None)
    cases = []
    if judged.implementation:
        cases.append(_case(judged, judged.implementation, wrong.pop(judged.implementation, None)))
    for name, verdict in judged.result.properties.items():
        if name in wrong:
            cases.append(_case(judged, name, wrong.pop(name)))
        elif verdict is not PropertyVerdict.INCONCLUSIVE:
            cases.append(_case(judged, name))
        elif judged.ci_verdict is CiVerdict.INCONCLUSIVE:
            cases.append(_case(judged, name, whole))
    cases += [_case(judged, name, finding) for name, finding in wrong.items()]
    if whole is not None or not cases:
        cases.insert(0, _case(judged, INSTANCE, whole))
    cases[0].set("time", f"{judged.seconds:.3f}")
    return cases


def _case(
    judged: JobResult, name: str, finding: ReportedFinding | None = None
) -> ElementTree.Element:
    part = judged.engine if judged.is_further_work else judged.listed_as or judged.instance
    group = f"{judged.model}.{part}"
    title = f"{name} ({judged.engine})"
    case = ElementTree.Element("testcase", classname=group, name=title, time="0.000")
    if finding is not None:
        kind = "error" if finding.open or judged.ci_verdict is CiVerdict.FAILED else _FAILED
        text = _UNPRINTABLE.sub("?", finding.text)
        result = ElementTree.SubElement(case, kind, message=text.partition("\n")[0])
        result.set("type", judged.ci_verdict.value)
        result.text = text if judged.stopping_doubts else "\n".join([text, *_next(finding)])
    elif judged.is_untested:
        ElementTree.SubElement(case, "skipped", message=judged.reason or "no instance")
    unneeded = [f"warning: {line}" for line in unneeded_lines([judged])]
    others = {(OmissionKind.EMPTY_CLAIM, one) for one in judged.result.properties if one != name}
    doubts = doubt_lines(one for one in judged.omissions if (one.kind, one.subject) not in others)
    premises = () if finding else judged.premises.get(name, ())
    lines = [*doubts, *(one for one in premises if one not in "".join(doubts)), *unneeded]
    if isinstance(test := judged.evidence, ConformanceSummary):
        lines += [f"{name} {test.verdict.value}: {test.result.tried}"]
    elif isinstance(test, NodeSummary):
        lines += [f"{name} {test.verdict.value}: {test.tried}", test.claims_judged(brief=False)]
    lines += evidence_lines(judged.code_evidence)
    lines += limit_lines(judged.omissions)
    if told := "\n".join(lines):
        ElementTree.SubElement(case, "system-out").text = _UNPRINTABLE.sub("?", told)
    return case


def _next(finding: ReportedFinding) -> list[str]:
    lines = [f"at: {finding.place.file}:{finding.place.line}"] if finding.place else []
    lines += [f"check again: {finding.command}"] if finding.command else []
    return lines + ([f"trace: {finding.path}"] if finding.path else [])


def _count(suite: ElementTree.Element) -> None:
    """Write into a suite how many test cases are below it, and how they ended."""
    cases = list(suite.iter("testcase"))
    suite.set("tests", str(len(cases)))
    for attribute, kind in (("failures", _FAILED), ("errors", "error"), ("skipped", "skipped")):
        suite.set(attribute, str(sum(case.find(kind) is not None for case in cases)))
    suite.set("time", f"{sum(float(case.get('time', 0)) for case in cases):.3f}")

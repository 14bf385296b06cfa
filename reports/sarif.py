"""SARIF 2.1.0: findings for code scanning, with counterexamples as code flows.

A rule is a property of a model. Our fingerprint covers model, property and action sequence, so it
survives moved lines and merges instances with the same counterexample.

GitHub rejects the whole file if a location lacks a path, and resolves paths from the repository's
root. Findings in files outside the repository are therefore shown at their manifest entry.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterator, Sequence
from pathlib import Path
from urllib.parse import quote

from quorate.support.files import encodable
from quorate.support.omissions import CodeLine, Omission, SourceLine, limit_lines
from quorate.support.omissions.lists import doubt_text
from quorate.support.version import VERSION
from quorate.traces.formatting import show
from quorate.traces.participants.events import events_of, lanes
from quorate.traces.trace import Trace

from .doubts import omissions_of, placed_doubts, unneeded_lines
from .findings import ReportedFinding, findings
from .json_objects import Json
from .judged import CiVerdict, JobResult
from .repository import from_root, line_hash, shown

_SCHEMA = "https://json.schemastore.org/sarif-2.1.0.json"
_ROOT = "%SRCROOT%"
_HELP = (
    "The steps of a finding lead from the initial state to the violation, through "
    "the lines of the spec that take them. The command in its text shows them again, with states."
)


def sarif(judged: Sequence[JobResult]) -> str:
    """Render the document. Doubts are warnings; checks without a verdict are notifications."""
    found = list(findings(judged))
    wrong = [one for one in found if one.judged.ci_verdict is CiVerdict.SURPRISING]
    others = [one for one in found if one.judged.ci_verdict is not CiVerdict.SURPRISING]
    rules = {_rule_name(finding): _rule(finding) for finding in wrong}
    doubts = list(placed_doubts(judged))
    rules |= {_doubt_name(one): _doubt_rule(one) for one in doubts}
    numbers = {name: number for number, name in enumerate(rules)}
    same: dict[str, list[ReportedFinding]] = {}
    for finding in wrong:
        same.setdefault(_fingerprint(finding, finding.trace()), []).append(finding)
    notes = [*unneeded_lines(judged), *limit_lines(omissions_of(judged))]
    invocation = {
        "executionSuccessful": all(one.ci_verdict is not CiVerdict.FAILED for one in judged),
        "toolExecutionNotifications": [
            *map(_notification, others),
            *({"level": "note", "message": {"text": text}} for text in notes),
        ],
    }
    results = [
        *(_result(one, more, key, numbers[_rule_name(one)]) for key, (one, *more) in same.items()),
        *(_doubt(one, numbers[_doubt_name(one)]) for one in doubts),
    ]
    run = {
        "tool": {"driver": {"name": "quorate", "version": VERSION, "rules": list(rules.values())}},
        "invocations": [invocation],
        "results": results,
        "columnKind": "unicodeCodePoints",
    }
    return json.dumps({"$schema": _SCHEMA, "version": "2.1.0", "runs": [run]}, indent=2) + "\n"


def _rule_name(finding: ReportedFinding) -> str:
    return f"{finding.judged.model}/{finding.about}"


def _rule(finding: ReportedFinding) -> Json:
    """A rule, with the texts that GitHub shows above a finding and beside it."""
    model = finding.judged.model
    about = finding.about
    texts = {claim.name: claim.text for claim in finding.judged.claims if claim.text}
    text = texts.get(about, "The instance is as its manifest expects.")
    if finding.judged.implementation:
        text = f"{about} does what the spec {model} does, and has none of its flaws."
    return {
        "id": _rule_name(finding),
        "name": about,
        "shortDescription": {"text": text},
        "fullDescription": {"text": f"{text} Judged in the instances of {model}."},
        "help": {"text": f"{_HELP}\n\nquorate list {model} shows its instances, claims and flaws."},
    }


def _result(
    finding: ReportedFinding, more: Sequence[ReportedFinding], fingerprint: str, rule: int
) -> Json:
    trace = finding.trace()
    lines = [finding.title, finding.text]
    lines += [f"check again: {finding.command}"] if finding.command else []
    lines += [f"the same in {other.title}" for other in more]
    result: Json = {
        "ruleId": _rule_name(finding),
        "ruleIndex": rule,
        **_message("error", "\n".join(lines), _shown(finding)),
        "partialFingerprints": _fingerprints(fingerprint, _shown(finding)),
    }
    if inside := [one for one in finding.judged.lines if from_root(one.source_line)]:
        places = (_location(one.source_line, one.remark) for one in inside)
        result["relatedLocations"] = [{"id": at, **one} for at, one in enumerate(places, 1)]
        result["stacks"] = [_stack(one) for one in inside]
    if trace is not None and len(trace) > 1:
        result["codeFlows"] = [{"threadFlows": list(_flows(finding, trace))}]
    return result


def _stack(line: CodeLine) -> Json:
    frames = (_location(one.source_line, f"in {one.function}") for one in (line, *line.callers))
    return {"message": {"text": line.remark}, "frames": [{"location": one} for one in frames]}


def _doubt_name(doubt: Omission) -> str:
    return f"doubt/{doubt.kind.name.lower()}"


def _doubt_rule(doubt: Omission) -> Json:
    name = doubt.kind.name.lower()
    text = {"text": f"A verdict rests on a doubt: {name.replace('_', ' ')}."}
    rule = {
        "id": _doubt_name(doubt),
        "name": name,
        "help": {"text": doubt.remedy},
    }
    return rule | {"shortDescription": text, "fullDescription": {"text": doubt.kind.meaning}}


def _doubt(doubt: Omission, rule: int) -> Json:
    fingerprint = hashlib.sha256(encodable(str(doubt)).encode()).hexdigest()
    place = doubt.place or SourceLine(".", 1)
    return {
        "ruleId": _doubt_name(doubt),
        "ruleIndex": rule,
        **_message("note" if doubt.accepted else "warning", doubt_text(doubt), place),
        "partialFingerprints": _fingerprints(fingerprint, place),
    }


def _fingerprints(fingerprint: str, place: SourceLine) -> Json:
    # GitHub reads the second only. Its upload action warns if it computes another for the line.
    return {"quorate/v1": fingerprint, "primaryLocationLineHash": line_hash(place) or fingerprint}


def _notification(finding: ReportedFinding) -> Json:
    level = "error" if finding.judged.ci_verdict is CiVerdict.FAILED else "warning"
    return _message(level, f"{finding.title}\n{finding.text}", _shown(finding))


def _message(level: str, text: str, place: SourceLine) -> Json:
    return {"level": level, "message": {"text": text}, "locations": [_location(place)]}


def _fingerprint(finding: ReportedFinding, trace: Trace | None) -> str:
    actions = [label.action for label in trace.labels] if trace is not None else []
    instance = finding.judged.instance if trace is None else ""
    facts = (finding.judged.model, instance, finding.about, *actions)
    return hashlib.sha256(encodable("\0".join(facts)).encode()).hexdigest()


def _flows(finding: ReportedFinding, trace: Trace) -> Iterator[Json]:
    """A thread for each process that takes part, its steps numbered in the order of all."""
    found = events_of(trace)[: len(trace.labels)]
    for name in lanes(found):
        steps = [
            step
            for number, event in enumerate(found, 1)
            if event.target == name
            for step in _step(finding, trace, number, event.text + trace.remark(number))
        ]
        if steps:
            yield {"id": name, "message": {"text": name}, "locations": steps}


def _step(finding: ReportedFinding, trace: Trace, number: int, text: str) -> Iterator[Json]:
    """A step of the spec, with what it changes; below it, the code that takes it."""
    before = trace.shown(number - 1)
    after = trace.shown(number)
    changes = {n: {"text": show(v)} for n, v in after.items() if v != before[n]}
    place = finding.judged.actions.get(trace.labels[number - 1].action)
    essential = number == len(trace) - 1 or trace.repeats(number)
    yield {
        "location": _location(place or _shown(finding), text),
        "executionOrder": number,
        "nestingLevel": 0,
        "importance": "essential" if essential else "important",
        "state": changes,
    }
    code = finding.judged.code.get(finding.about, ())
    for one in code[number - 1] if number <= len(code) else ():
        location = _location(one, f"the implementation: {text}")
        yield {"location": location, "executionOrder": number, "nestingLevel": 1}


def _shown(finding: ReportedFinding) -> SourceLine:
    return shown(finding.places) or SourceLine(".", 1)


def _location(place: SourceLine, text: str = "") -> Json:
    inside = from_root(place)
    if inside is None:
        artifact = {"uri": Path(place.file).absolute().as_uri()}
    else:
        artifact = {"uri": quote(inside.file), "uriBaseId": _ROOT}
    physical = {"artifactLocation": artifact, "region": {"startLine": max(1, place.line)}}
    message = {"message": {"text": text}} if text else {}
    return {"physicalLocation": physical} | message

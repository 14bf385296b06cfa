"""Compares two reports: the claims, verdicts, counts and counterexamples that came or went."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from .contents import ProtocolReport, ReportChange, ReportedInstance, states
from .counterexample import CounterexampleView
from .judged import CiVerdict

TOPICS = ("Model", "Verdict", "Counterexample", "Code", "Claim", "Assumption", "States")
"""The kinds of fact, in the order in which a reviewer needs them."""


class ReportFact(NamedTuple):
    """A statement of a report, and its address on the page."""

    text: str
    link: str


Facts = Mapping[tuple[str, str, str], ReportFact]
"""Facts by model, topic and subject."""


def facts_of(protocols: tuple[ProtocolReport, ...]) -> Facts:
    """Everything that two reports are compared by. Times and places are not among it."""
    return {
        (one.name, topic, subject): ReportFact(text, "/".join(filter(None, (one.name, link))))
        for one in protocols
        for topic, subject, text, link in _facts(one)
    }


def _facts(protocol: ProtocolReport) -> Iterator[tuple[str, str, str, str]]:
    yield "Model", protocol.name, protocol.title or protocol.name, ""
    for answer in protocol.claims:
        name = answer.claim.name
        yield "Claim", name, protocol.definitions.get(name) or answer.claim.text, "claims"
        yield "Verdict", name, answer.verdict, "claims"
    for name, text in protocol.helpers.items():
        yield "Claim", f"{name}, which a claim uses", text, "claims"
    for fault in protocol.faults:
        yield "Assumption", f"the fault {fault.kind}", ", ".join(fault.actions), "assumptions"
    for case in protocol.cases:
        judged, name = case.judged, case.judged.instance
        if not case.is_proof:
            word = judged.verdict.value if judged.verdict else "error"
            yield "Verdict", f"instance {name}", word, name
            yield from _asked(case)
        # The count of a search that a limit has ended differs from run to run.
        if (count := states(case)) and judged.ci_verdict is not CiVerdict.INCONCLUSIVE:
            yield "States", name, f"{count:,}", name
        if case.shown:
            yield "Counterexample", name, _run(case.shown), name
        for claim, texts in judged.result.assumed.items():
            yield "Assumption", f"of {claim} in {name}", "\n".join(texts), "assumptions"
    for text in protocol.assumptions:
        yield "Assumption", text, "a condition on the parameters", "assumptions"
    for code in protocol.code:
        yield "Code", code.name, code.word, "code"
    for one in protocol.conformed:
        if one.shown:
            link = f"code/{one.key}"
            yield "Counterexample", f"code {one.key}", _run(one.shown), link


def _asked(case: ReportedInstance) -> Iterator[tuple[str, str, str, str]]:
    """The claims that an instance is checked for, and its parameters and flaws."""
    check, name = case.judged.check, case.judged.instance
    if case.judged.evidence:
        given = [f"{key}={value}".lower() for key, value in sorted(check.inputs.parameters.items())]
        given += sorted(f"+{one.switch}" for one in case.flaws)
        yield "Assumption", f"parameters of {name}", " ".join(given) or "none", name
        checked = ", ".join(sorted(check.result.properties))
        yield "Claim", f"checked in {name}", checked or "none", name


def _run(shown: CounterexampleView) -> str:
    steps = (f"{one.number}. {one.text}" for one in shown.steps[1:])
    return "\n".join([shown.claim or "the code differs in the last step", *steps])


def changes(before: Facts, now: Facts) -> tuple[ReportChange, ...]:
    """The facts that differ. A model that came or went is one change."""
    both = {key[0] for key in before} & {key[0] for key in now}
    found = []
    for key in {**now, **before}:
        old, new = (facts[key].text if key in facts else None for facts in (before, now))
        if old != new and (key[0] in both or key[1] == "Model"):
            found.append(ReportChange(*key, old, new, now[key].link if key in now else ""))
    return tuple(sorted(found, key=lambda one: (one.model, TOPICS.index(one.topic))))

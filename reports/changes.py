"""Compares the verdicts of two reports, and puts the review of a change into words and JSON."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from quorate.support.plurals import counted

from .contents import (
    ChangeReview,
    OldClaimResult,
    OldClaimVerdict,
    PromiseChange,
    ProtocolReport,
    ReportChange,
    states,
)
from .counterexample import CounterexampleView
from .json_objects import Json
from .judged import CiVerdict
from .problems import quoted_claim

_BRIEF = 60  # characters of two values that a line has room for
TOPICS = (
    "Model",
    "Verdict",
    "Counterexample",
    "Code",
    "Claim",
    "Step",
    "Fairness",
    "Bound",
    "Instance",
    "Assumption",
    "Declaration",
    "States",
)
"""The kinds of fact, in the order in which a reviewer needs them."""


class ReportFact(NamedTuple):
    """A statement of a report, and its address on the page."""

    text: str
    link: str


Facts = Mapping[tuple[str, str, str], ReportFact]
"""Facts by model, topic and subject."""


def facts_of(protocols: tuple[ProtocolReport, ...]) -> Facts:
    """The results that two reports are compared by. Times and places are not among them."""
    return {
        (one.name, topic, subject): ReportFact(text, "/".join(filter(None, (one.name, link))))
        for one in protocols
        for topic, subject, text, link in _facts(one)
    }


def _facts(protocol: ProtocolReport) -> Iterator[tuple[str, str, str, str]]:
    for answer in protocol.claims:
        yield "Verdict", answer.claim.name, answer.verdict, "claims"
    for fault in protocol.faults:
        yield "Assumption", f"the fault {fault.kind}", ", ".join(fault.actions), "assumptions"
    for case in protocol.cases:
        judged = case.judged
        name = case.judged.instance
        if not case.is_proof:
            word = judged.verdict.value if judged.verdict else "error"
            yield "Verdict", f"instance {name}", word, name
        # The count of a search that a limit has ended differs from run to run.
        if (count := states(case)) and judged.as_expected is not CiVerdict.INCONCLUSIVE:
            yield "States", name, f"{count:,}", name
        if case.shown:
            yield "Counterexample", name, _run(case.shown), name
        for claim, texts in judged.result.assumed.items():
            yield "Assumption", f"of {claim} in {name}", "\n".join(texts), "assumptions"
    for code in protocol.code:
        yield "Code", code.name, code.word, "code"
    for one in protocol.conformed:
        if one.shown:
            link = f"code/{one.key}"
            yield "Counterexample", f"code {one.key}", _run(one.shown), link


def _run(shown: CounterexampleView) -> str:
    steps = (f"{one.number}. {one.text}" for one in shown.steps[1:])
    return "\n".join([shown.claim or "the code differs in the last step", *steps])


def changes(before: Facts, now: Facts) -> tuple[ReportChange, ...]:
    """The facts that differ, in the models that both reports have."""
    both = {key[0] for key in before} & {key[0] for key in now}
    found = []
    for key in {**now, **before}:
        old, new = (facts[key].text if key in facts else None for facts in (before, now))
        if old != new and key[0] in both:
            found.append(ReportChange(*key, old, new, now[key].link if key in now else ""))
    return in_order(found)


def in_order(found: Iterable[ReportChange]) -> tuple[ReportChange, ...]:
    """Sort changes by model and topic."""
    return tuple(sorted(found, key=lambda change: (change.model, TOPICS.index(change.topic))))


def review_headline(review: ChangeReview) -> str:
    """The clause for the first line of a summary; empty if all promises stand as they did."""
    unaccepted = [promise for promise in review.promises if not promise.accepted]
    if failing := sum(promise.fails for promise in unaccepted):
        return counted(failing, "earlier claim now fails", "earlier claims now fail")
    if unknown := sum(promise.is_undecided for promise in unaccepted):
        return f"{counted(unknown, 'earlier claim')} could not be checked"
    return "the claims have changed" if review.promises else ""


def promise_sentences(
    review: ChangeReview, *, with_models: bool
) -> list[tuple[str, PromiseChange]]:
    """A sentence for each changed promise. Those that fare alike and do not fail share one."""
    groups: dict[object, list[PromiseChange]] = {}
    for number, promise in enumerate(review.promises):
        key = promise.model, promise.kind, promise.happened, _outcome(promise.old)
        groups.setdefault(number if promise.fails else key, []).append(promise)
    found = []
    for first, *others in groups.values():
        text = f"{first.model}: {promise_text(first)}" if with_models else promise_text(first)
        if others:
            text += f" The same goes for {', '.join(other.name for other in others)}."
        found.append((text, first))
    return found


def promise_text(promise: PromiseChange) -> str:
    """The sentence about one promise."""
    subject = quoted_claim({promise.name: promise.sentence}, promise.name)
    kind = "claim" if promise.kind == "promise" else promise.kind  # The JSON has the other word.
    return f"The {kind} {subject} {promise.happened}{_outcome(promise.old)}."


def _outcome(old: OldClaimResult | None) -> str:
    if old is None:
        return ""
    where = f" in {old.where}" if old.where else ""
    if old.verdict is OldClaimVerdict.HOLDS:
        return f"; the old one still holds{where}"
    if old.verdict is OldClaimVerdict.UNDECIDED:
        return f"; the old one could not be checked{where}: {old.reason.removesuffix('.')}"
    if old.shown and old.shown.loop is not None:
        where += ", in a run that never ends"
    elif old.shown:
        where += f", after {counted(len(old.shown.steps) - 1, 'step')}"
    caveat = f" ({old.reason})" if old.reason else ""
    return f", and the old one now fails{where}{caveat}"


def change_text(change: ReportChange, *, with_models: bool) -> str:
    """A change in one line, with its values if they are short."""
    text = f"{change.topic} {change.word}: {change.subject}"
    if change.through:
        text += f", through {', '.join(change.through)}"
    if values := brief_values(change):
        text += f" ({values})"
    return f"{change.model}: {text}" if with_models else text


def brief_values(change: ReportChange) -> str:
    """The old and the new value, if they fit into a line."""
    values = " → ".join(dict.fromkeys(filter(None, (change.before, change.now))))
    return values if len(values) <= _BRIEF and "\n" not in values else ""


def review_json(review: ChangeReview) -> Json:
    """The object under the key `since`.

    `changes` has each fact that differs, as it was `before` and is `now`, with the helpers
    `through` which it has changed. `promises` has each change after which a pass may mean less. Its
    `old_verdict` is that of the earlier claim on today's design: `fails`, `holds`, `undecided` or
    null. `accepted` is the project's reason for accepting that the claim fails or has no verdict.
    """
    keys = ("model", "topic", "subject", "before", "now", "through")
    return {
        "revision": review.since,
        "promises": [_promise_json(promise) for promise in review.promises],
        "changes": [{key: getattr(change, key) for key in keys} for change in review.changes],
    }


def _promise_json(promise: PromiseChange) -> Json:
    old = promise.old
    run = None
    if old and old.shown:
        steps = [row.text for row in old.shown.steps[1:]]
        run = {"steps": steps, "loop": old.shown.loop, "why": old.why}
    return {
        "model": promise.model,
        "kind": promise.kind,
        "name": promise.name,
        "text": promise_text(promise),
        "old_verdict": old.verdict.value if old else None,
        "counterexample": run,
        "accepted": promise.accepted or None,
    }

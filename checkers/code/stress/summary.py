"""The result of a search as text and as JSON."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from statistics import median
from typing import Any

from ....support.plurals import counted
from ...result import Verdict
from .clients import timings
from .nemesis import InjectedFault
from .run import StressRunResult
from .search import StressSearchResult
from .target import StressTarget

_OUTCOMES = {"ok": "succeeded", "fail": "failed", "info": "unknown"}


def verdict(outcome: StressRunResult) -> str:
    """`violated`, `showed nothing` or `no violation found`."""
    if outcome.violated:
        return "violated"
    return "showed nothing" if outcome.nothing else "no violation found"


def headline(outcome: StressRunResult) -> str:
    """The verdict with its reason."""
    if outcome.violated:
        reason = outcome.complaints[0] if outcome.complaints else "the history is not linearizable"
        return f"violated: {reason if outcome.is_wrong else 'the event logs do not fit the spec'}"
    if outcome.nothing:
        return f"showed nothing: {outcome.nothing}"
    if outcome.judgement is not None and outcome.judgement.verdict is Verdict.INCONCLUSIVE:
        return f"{verdict(outcome)}, but the history is not decided"
    if outcome.exits:
        return f"{verdict(outcome)}, but {outcome.exits[0][1]} ended by itself"
    return verdict(outcome) + (f", but {outcome.notes[0]}" if outcome.notes else "")


def facts(outcome: StressRunResult, target: StressTarget) -> Iterator[tuple[str, str]]:
    """The figures of a run, each with its label."""
    ends = ", ".join(f"{outcome.count(kind):,} {word}" for kind, word in _OUTCOMES.items())
    seconds = outcome.window[1] - outcome.window[0]
    yield "operations", f"{outcome.count('invoke'):,} in {seconds:.1f} s: {ends}"
    if latency := outcome.latency:
        yield "latency", ", ".join(f"{name} {x * 1000:,.1f} ms" for name, x in latency.items())
    kinds = Counter(one.kind for one in {one.fault for one in outcome.injected if one.fault.nodes})
    kinds["torn"] = sum(one.torn for one in outcome.injected)
    shares = {one.fault.kind: one.fault.amount for one in outcome.injected if not one.fault.nodes}
    injected = [f"{n} {kind}" for kind, n in sorted((+kinds).items())]
    injected += [f"{100 * share:g}% {kind}" for kind, share in sorted(shares.items())]
    yield "faults", ", ".join(injected) or "none"
    if (judged := outcome.judgement) is not None and (judged.model or judged.reason):
        yield "history", judged.word + (f": {judged.reason}" if judged.reason else "")
    if outcome.lost is not None:
        example = f", such as {outcome.lost[0]}" if outcome.lost else ""
        yield "lost", counted(len(outcome.lost), "acknowledged write") + example
    if outcome.validated:
        yield "event logs", f"{outcome.validated.verdict}: {outcome.validated.detail}"
    for at, name in enumerate(target.nodes if outcome.usage else ()):
        memory, disk = ([one[at][part] for _, one in outcome.usage] for part in (0, 1))
        yield name, f"memory {_course(memory)}, disk {_course(disk)}"
    for text, number in outcome.errors.most_common(3):
        yield "errors", f"{number:,} × {text}"
    for name, number in Counter(name for _, name, _ in outcome.exits).items():
        words = next(words for _, one, words in outcome.exits if one == name)
        yield "exit", f"{name} ended by itself {counted(number, 'time')}, first {words}"
    yield from (("note", one) for one in outcome.notes)


def _course(samples: Sequence[int | None]) -> str:
    """The medians of the first, the middle and the last third."""
    known = [one for one in samples if one is not None]
    size = len(known)
    thirds = [known[at * size // 3 : (at + 1) * size // 3] for at in range(3)]
    if not size:
        return "?"
    unit, name = (2**20, "MiB") if max(known) >= 2**20 else (2**10, "KiB")
    return " → ".join(f"{median(one) / unit:,.1f}" for one in thirds if one) + f" {name}"


def _fault(one: InjectedFault) -> dict[str, Any]:
    fault = one.fault
    return {
        "number": fault.number,
        "kind": fault.kind,
        "text": str(one),
        "torn": one.torn,
        "nodes": fault.nodes,
        "links": fault.links,
        "start": one.start,
        "end": one.end,
    }


def run_document(outcome: StressRunResult, target: StressTarget) -> dict[str, Any]:
    """One run as JSON data. Times are seconds since its start, and sizes bytes."""
    judged = outcome.judgement
    return {
        "verdict": verdict(outcome),
        "headline": headline(outcome),
        "interrupted": outcome.interrupted,
        "history": str(outcome.history),
        "judgement": judged.document() if judged is not None and judged.model else None,
        "complaints": outcome.complaints,
        "lost_writes": None if outcome.lost is None else len(outcome.lost),
        "event_logs": outcome.validated and vars(outcome.validated),
        "start": outcome.window[0],
        "end": outcome.window[1],
        "operations": {kind: outcome.count(kind) for kind in ("invoke", *_OUTCOMES)},
        "latency": outcome.latency,
        "errors": dict(outcome.errors.most_common()),
        "notes": outcome.notes,
        "exits": [{"time": time, "node": node} for time, node, _ in outcome.exits],
        "faults": [_fault(one) for one in outcome.injected],
        "usage": {
            name: [[time, *sizes[at]] for time, sizes in outcome.usage]
            for at, name in enumerate(target.nodes)
        },
    }


def document(found: StressSearchResult, target: StressTarget) -> dict[str, Any]:
    """A search as JSON data."""
    fewest = {
        "faults": [{"number": one.number, "text": str(one)} for one in found.faults],
        "minimal": found.minimal,
        "run": found.shrunk and run_document(found.shrunk, target),
    }
    return run_document(found.first, target) | {
        "runs": found.runs,
        "fewest": fewest if found.first.violated else None,
        "successes": [*timings(found.first.history)],
    }

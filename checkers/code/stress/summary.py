"""The result of a search as text and as JSON."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import asdict
from statistics import median
from typing import Any

from quorate.support.omissions import sentences
from quorate.support.plurals import counted

from ...result import Verdict
from ..histories.history import Operation
from ..histories.isolation.result import IsolationResult
from ..histories.values import shown
from .clients import timings
from .coverage import fault_tallies
from .events import EventLogOutcome
from .nemesis import InjectedFault
from .run import StressRunResult
from .search import StressSearchResult
from .target import StressTarget

_OUTCOMES = {"ok": "succeeded", "fail": "failed", "info": "unknown"}


def headline(outcome: StressRunResult) -> str:
    """The verdict with its reason, or else with its first doubt."""
    if outcome.reason:
        return f"{outcome.verdict}: {outcome.reason}"
    doubts = sentences(one for one in outcome.omissions if one.is_doubt)
    return ", but ".join([outcome.verdict, *doubts[:1]])


def facts(outcome: StressRunResult, target: StressTarget) -> Iterator[tuple[str, str]]:
    """The figures of a run, each with its label."""
    ends = ", ".join(f"{outcome.count(kind):,} {word}" for kind, word in _OUTCOMES.items())
    seconds = outcome.window[1] - outcome.window[0]
    yield "operations", f"{outcome.count('invoke'):,} in {seconds:.1f} s: {ends}"
    calls = (f"{f} {x.succeeded:,} of {x.made:,}" for f, x in sorted(outcome.calls.items()))
    if outcome.calls:
        yield "succeeded", ", ".join(calls)
    if latency := outcome.latency:
        yield "latency", ", ".join(f"{name} {x * 1000:,.1f} ms" for name, x in latency.items())
    shares = {one.fault.kind: one.fault.amount for one in outcome.injected if not one.fault.nodes}
    counts = sorted(outcome.fault_counts.items())
    idle = {
        kind: f" ({one.struck or 'none'} struck)"
        for kind, one in fault_tallies(outcome.injected).items()
        if one.struck < one.injected
    }
    injected = [f"{n} {kind}{idle.get(kind, '')}" for kind, n in counts if kind not in shares]
    injected += [f"{100 * x:g}% {kind}{idle.get(kind, '')}" for kind, x in sorted(shares.items())]
    yield "faults", ", ".join(injected) or "none"
    judged = outcome.judgement
    if judged is not None and outcome.has_claim and judged.verdict is not Verdict.INCONCLUSIVE:
        yield "history", judged.word + (f": {judged.reason}" if judged.reason else "")
    if isinstance(judged, IsolationResult) and judged.allowed:
        yield "allowed", ", ".join(one.name for one in judged.allowed)
    if outcome.lost is not None:
        example = f", such as {_example(outcome.lost[0])}" if outcome.lost else ""
        yield "lost", counted(len(outcome.lost), "acknowledged write") + example
    if outcome.validated and outcome.validated.verdict is not EventLogOutcome.NOT_DECIDED:
        yield "event logs", f"{outcome.validated.verdict}: {outcome.validated.detail}"
    for at, name in enumerate(target.nodes if outcome.usage else ()):
        memory, disk = ([one[at][part] for _, one in outcome.usage] for part in (0, 1))
        yield name, f"memory {_course(memory)}, disk {_course(disk)}"
    for text, number in outcome.errors.most_common(3):
        yield "errors", f"{number:,} × {text}"


def _example(write: Operation) -> str:
    """A write. A transaction has all its steps, and not the answer that repeats them."""
    return f"txn([{', '.join(map(shown, write.value))}])" if write.f == "txn" else str(write)


def _course(samples: Sequence[int | None]) -> str:
    """The medians of the first, the middle and the last third."""
    known = [one for one in samples if one is not None]
    size = len(known)
    thirds = [known[at * size // 3 : (at + 1) * size // 3] for at in range(3)]
    if not size:
        return "?"
    unit, name = (2**20, "MiB") if max(known) >= 2**20 else (2**10, "KiB")
    return " → ".join(f"{median(one) / unit:,.1f}" for one in thirds if one) + f" {name}"


def fault_document(one: InjectedFault) -> dict[str, Any]:
    """A fault as JSON data."""
    fault = one.fault
    return {
        "number": fault.number,
        "kind": fault.kind,
        "text": str(one),
        "torn": one.torn,
        "struck": one.struck,
        "event": fault.event or None,
        "guide": fault.guide or None,
        "nodes": fault.nodes,
        "links": fault.links,
        "start": one.start,
        "end": one.end,
    }


def usage_document(outcome: StressRunResult, target: StressTarget) -> dict[str, Any]:
    """The time, memory and disk of each node's samples."""
    return {
        name: [[time, *sizes[at]] for time, sizes in outcome.usage]
        for at, name in enumerate(target.nodes)
    }


def run_document(outcome: StressRunResult, target: StressTarget) -> dict[str, Any]:
    """One run as JSON data. Times are seconds since its start, and sizes bytes."""
    judged = outcome.judgement
    logs = outcome.validated
    return {
        "verdict": outcome.verdict.value,
        "headline": headline(outcome),
        "interrupted": outcome.interrupted,
        "history": str(outcome.history),
        "judgement": judged.document() if judged is not None and outcome.has_claim else None,
        "complaints": outcome.complaints,
        "lost_writes": None if outcome.lost is None else len(outcome.lost),
        "event_logs": logs
        and {"verdict": logs.verdict.value, "detail": logs.detail, "command": logs.command},
        "start": outcome.window[0],
        "end": outcome.window[1],
        "operations": {kind: outcome.count(kind) for kind in ("invoke", *_OUTCOMES)},
        "calls": {f: asdict(one) for f, one in sorted(outcome.calls.items())},
        "latency": outcome.latency,
        "errors": dict(outcome.errors.most_common()),
        "notes": outcome.notes,
        "exits": [{"time": time, "node": node} for time, node, _ in outcome.exits],
        "faults": [fault_document(one) for one in outcome.injected],
        "usage": usage_document(outcome, target),
    }


def document(found: StressSearchResult, target: StressTarget) -> dict[str, Any]:
    """A search as JSON data.

    `start` and `end` bound the time in which clients worked under faults. `successes` has the times
    of call and answer of each operation that succeeded. `usage` has
    `[time, resident bytes, bytes of files]` for each node, where event logs do not count, and a
    node that is down has null as its resident bytes. `fewest` has the faults after shrinking, each
    with its `label` for `--only`.
    """
    fewest = {
        "faults": [{"number": x.number, "label": x.label, "text": str(x)} for x in found.faults],
        "minimal": found.minimal,
        "run": found.shrunk and run_document(found.shrunk, target),
    }
    return run_document(found.first, target) | {
        "runs": found.runs,
        "fewest": fewest if found.first.violated else None,
        "successes": [*timings(found.first.history)],
    }

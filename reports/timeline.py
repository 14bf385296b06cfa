"""A fault run as one HTML page: its history, faults, latency, memory and disk, by time."""

from __future__ import annotations

import json
from array import array
from collections.abc import Iterable, Sequence
from typing import Any

from quorate.checkers.code.histories import HistoryResult
from quorate.checkers.code.histories.history import History
from quorate.checkers.code.stress import summary
from quorate.checkers.code.stress.run import StressRunResult
from quorate.checkers.code.stress.target import StressTarget
from quorate.checkers.result import Verdict
from quorate.support.escaping import plain
from quorate.support.omissions import Omission

from .histories import drawing, render, style_of


def timeline(title: str, run: StressRunResult, target: StressTarget) -> dict[str, Any]:
    """The data of one run for `page`: its history's drawing, with milliseconds as positions."""
    with run.history.open("rb") as lines:
        times = array("d", (round(json.loads(line)["time"] * 1000, 3) for line in lines))
    judged = run.judgement
    drawn = drawing(HistoryResult(History(""), "", Verdict.HOLDS) if judged is None else judged)
    facts = (f"{label}: {text}" for label, text in summary.facts(run, target))
    for one in drawn["operations"]:
        one[:2] = times[one[0]], -1 if one[1] < 0 else times[one[1]]
    right = drawn["right"]
    return drawn | {
        "headline": plain(": ".join(filter(None, (title, run.verdict, run.reason)))),
        "verdict": style_of(run.verdict.status),
        "notes": [*map(plain, (*run.complaints[1:], *facts)), *drawn["notes"]],
        "events": times[-1] if times else 1,
        "right": times[right] if right is not None and right < len(times) else None,
        "faults": [[times[at], *rest] for at, *rest in drawn["faults"]],
        "struck": [summary.fault_document(one) for one in run.injected],
        "usage": summary.usage_document(run, target),
    }


def page(runs: Sequence[dict[str, Any]], omissions: Iterable[Omission] = ()) -> str:
    """The whole page."""
    return render(runs, "timeline.js", omissions=omissions)

"""A fault run as one HTML page: its history, faults, latency, memory and disk, by time."""

from __future__ import annotations

import json
from array import array
from collections.abc import Mapping, Sequence
from typing import Any

from ..checkers.code.histories import Judgement
from ..checkers.code.histories.history import History
from ..checkers.result import Verdict
from ..support.escaping import plain
from .histories import drawing, render


def timeline(
    headline: str, run: Mapping[str, Any], facts: Sequence[str], found: Judgement | None
) -> dict[str, Any]:
    """The data of one run for `page`: the drawing of its history, with milliseconds as positions.

    `run` is what `quorate stress --json` writes.
    """
    with open(run["history"], "rb") as lines:
        times = array("d", (round(json.loads(line)["time"] * 1000, 3) for line in lines))
    judged = Judgement(History(""), "", Verdict.HOLDS) if found is None else found
    drawn = drawing(judged)
    for one in drawn["operations"]:
        one[:2] = times[one[0]], -1 if one[1] < 0 else times[one[1]]
    right = drawn["right"]
    return drawn | {
        "headline": plain(headline),
        "verdict": "violated" if run["verdict"] == "violated" else "inconclusive",
        "notes": [*map(plain, (*run["complaints"][1:], *facts)), *drawn["notes"]],
        "events": times[-1] if times else 1,
        "right": times[right] if right is not None and right < len(times) else None,
        "faults": [[times[at], *rest] for at, *rest in drawn["faults"]],
        "struck": run["faults"],
        "usage": run["usage"],
    }


def page(runs: Sequence[dict[str, Any]]) -> str:
    """The whole page."""
    return render(runs, "timeline.js")

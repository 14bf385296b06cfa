"""Histories as one HTML page. It draws only what is in view, so its size is no burden."""

from __future__ import annotations

import json
from collections.abc import Iterable, Sequence
from heapq import heappop, heappush
from html import escape
from pathlib import Path
from typing import Any

from quorate.checkers.code.histories import HistoryResult
from quorate.checkers.code.histories.differences import OperationLabels, client_name
from quorate.checkers.code.histories.history import NEVER, Operation
from quorate.checkers.code.histories.isolation.result import IsolationResult
from quorate.support.escaping import plain
from quorate.support.omissions import Omission, doubt_lines, limit_lines
from quorate.support.results import CommandResult, Status

from .anomalies import anomalies_html

MOST_OPERATIONS = 200_000
"""Operations on a page. Of a longer history, those around the end of its right prefix are drawn."""

_PAGE = Path(__file__).parent / "page"
_OUTCOMES = ("ok", "fail", "info", "open")


def drawing(found: HistoryResult) -> dict[str, Any]:
    """The data of one history for `render`."""
    history = found.history
    conflict = set(found.conflict)
    every = history.operations
    notes = list(found.summary())
    if len(every) > MOST_OPERATIONS:
        reached = sum(one.call <= (found.wrong or found.right or 0) for one in every)
        start = max(0, min(reached + 1000, len(every)) - MOST_OPERATIONS)
        near = {*every[start : start + MOST_OPERATIONS], *conflict}
        every = [one for one in every if one in near]
        notes.append(f"{len(every):,} of the operations are drawn")
    anomalies = anomalies_html(found) if isinstance(found, IsolationResult) else ""
    lanes = _lanes(every)
    lines = history.lines
    short = OperationLabels()

    def label(one: Operation) -> str:
        return found.labels(one) if one in conflict else short(one) if one.f == "txn" else str(one)

    def file(at: int) -> list[str]:
        return [plain(history.file_of(at))] if history.files else []

    return {
        "headline": plain(found.headline),
        "verdict": found.verdict.value,
        "notes": [plain(one) for one in (*notes, *(() if anomalies else found.why))],
        "anomalies": anomalies,
        "caption": found.caption if conflict else "",
        "unit": history.unit,
        "events": len(lines),
        "right": None if found else found.right,
        "faults": [[at, plain(text), lines[at], *file(at)] for at, text in history.faults],
        "operations": [
            [
                *(one.call, -1 if one.end == NEVER else one.end, lanes[one.process]),
                *(_OUTCOMES.index(one.outcome), int(one in conflict), lines[one.call]),
                *(plain(client_name(one)), plain(label(one))),
                -1 if one.end == NEVER else lines[one.end],
                *file(one.call),
            ]
            for one in every
        ],
    }


def _lanes(operations: Sequence[Operation]) -> dict[Any, int]:
    """A lane for each process. One that has ended gives its lane to a later one."""
    ends = {one.process: one.end for one in operations}
    lanes: dict[Any, int] = {}
    taken: list[tuple[int, int]] = []
    for one in operations:
        if one.process not in lanes:
            free = len(ends) > 12 and taken and taken[0][0] < one.call
            lanes[one.process] = heappop(taken)[1] if free else len(taken)
            heappush(taken, (ends[one.process], lanes[one.process]))
    return lanes


def under_result(drawn: dict[str, Any], name: str, result: CommandResult[Any]) -> dict[str, Any]:
    """A drawing with the verdict of a result that doubts have stopped, in place of its own pass."""
    return drawn | {
        "headline": plain(f"{name}: {result.outcome}: {result.reason}"),
        "verdict": style_of(result.status),
    }


def style_of(status: Status) -> str:
    """The class of a headline in the page's styles."""
    return {Status.HOLDS: "holds", Status.VIOLATED: "violated"}.get(status, "inconclusive")


def render(
    drawings: Sequence[dict[str, Any]], *scripts: str, omissions: Iterable[Omission] = ()
) -> str:
    """The whole page, with further scripts. The doubts stand below each of its headlines."""
    data = json.dumps(drawings, separators=(",", ":")).replace("<", "\\u003c")
    omissions = tuple(omissions)
    limits = "".join(f"<li>{escape(plain(line))}" for line in limit_lines(omissions))
    doubts = "".join(f"<li>{escape(plain(one))}" for one in doubt_lines(omissions))
    names = ("histories.html", "histories.js", *scripts)
    page, *code = ((_PAGE / name).read_text(encoding="utf-8") for name in names)
    page = page.replace("/* script */", "".join(code)).replace("/* data */", data)
    return page.replace("<!-- doubts -->", doubts).replace("<!-- limits -->", limits)

"""Anomalies of transactions as HTML: each cycle as a ring of arrows, beside its sentences."""

from __future__ import annotations

import math
from collections.abc import Iterator
from html import escape

from quorate.checkers.code.histories.isolation.anomalies import AnomalyCycle
from quorate.checkers.code.histories.isolation.result import IsolationResult
from quorate.support.escaping import plain

_NODE = 19
_MARGIN = 62
_BEND = 0.55
"""The distance from a transaction to the end of an arrow, as an angle on the smallest ring."""
_SMALLEST = 50
_ARROWHEAD = (
    '<marker id="head" viewBox="0 0 10 10" refX="8" refY="5" markerWidth="6" markerHeight="6"'
    ' orient="auto"><path d="M0 0L10 5L0 10z"/></marker>'
)


def anomalies_html(found: IsolationResult) -> str:
    """A section for each anomaly that the level forbids."""
    return "".join(_sections(found))


def _tagged(tag: str, text: str) -> str:
    return f"<{tag}>{escape(plain(text))}</{tag}>"


def _sections(found: IsolationResult) -> Iterator[str]:
    for anomaly in found.anomalies:
        yield f"<section>{_tagged('h2', found.title(anomaly))}<table>"
        for at, one in enumerate(anomaly.transactions):
            cells = found.origin(one), found.told(one)
            yield f"<tr><th>T{at + 1}</th>{''.join(_tagged('td', cell) for cell in cells)}</tr>"
        yield "</table>"
        if anomaly.sentence:
            yield _tagged("p", anomaly.sentence)
        elif len(anomaly.cycles) > 1:
            yield _tagged("p", anomaly.cases(len(anomaly.cycles)))
        for cycle in anomaly.cycles:
            yield _tagged("p", cycle.condition) * bool(cycle.assumed)
            sentences = "".join(_tagged("li", f"{x.kind}: {x.sentence}") for x in cycle.edges)
            yield f"<figure>{''.join(_ring(cycle))}<ol>{sentences}</ol></figure>"
        yield "</section>"


def _ring(cycle: AnomalyCycle) -> Iterator[str]:
    size = len(cycle.edges)
    radius = max(_SMALLEST, 16 * size)
    half = radius + _MARGIN
    turn = math.tau / size
    gap = _BEND * _SMALLEST / radius

    def point(angle: float, distance: float = radius) -> tuple[int, int]:
        return round(-distance * math.cos(angle)), round(-distance * math.sin(angle))

    box = f"{-half} {-half + 25} {2 * half} {2 * half - 50}"
    yield f'<svg viewBox="{box}" width="{2 * half}" role="img" aria-label="The cycle">{_ARROWHEAD}'
    for at, edge in enumerate(cycle.edges):
        x, y = point(at * turn)
        left, top = point((at + 0.5) * turn, radius + 8)
        start, end = (
            " ".join(map(str, point(a))) for a in (at * turn + gap, (at + 1) * turn - gap)
        )
        anchor = "middle" if abs(left) < radius / 2 else "start" if left > 0 else "end"
        yield f'<circle cx="{x}" cy="{y}" r="{_NODE}"/>'
        yield f'<text x="{x}" y="{y}">T{edge.source + 1}</text>'
        yield f'<path d="M{start}A{radius} {radius} 0 0 1 {end}" marker-end="url(#head)"/>'
        top += round(6 * top / radius)
        yield f'<text x="{left}" y="{top}" style="text-anchor: {anchor}">{edge.kind}</text>'
    yield "</svg>"

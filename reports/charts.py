"""Charts as static SVG, which needs no script and can be printed."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass

from markupsafe import Markup, escape

from quorate.support.plurals import counted

WIDTH = 430
_HEIGHT = 150
_BASE = 130
_TOP = 16
_CURVE = 220
_ROW = 27
_LABEL = 14
_BAR = 7
_NAME = 45
"""Letters of an instance's name. It stands above its bar, since its width depends on the font."""


@dataclass(frozen=True)
class SvgChart:
    """A chart and its text alternative."""

    svg: Markup
    text: str


def by_depth(levels: Sequence[int], instance: str) -> SvgChart:
    """A bar chart of states per depth."""
    most = max(levels)
    step = WIDTH / len(levels)
    bars = []
    for number, count in enumerate(levels):
        height = max(1.0, (_BASE - _TOP) * count / most)
        wide = max(step - 1, 1)
        bars.append(f"M{number * step:.1f} {_BASE}v{-height:.1f}h{wide:.1f}v{height:.1f}z")
    peak = levels.index(most)
    text = (
        f"States of {instance} by depth: {sum(levels):,} at {len(levels)} depths; the most, "
        f"{most:,}, at depth {peak + 1}, and {levels[-1]:,} at the last."
    )
    labels = [
        _text(0, _HEIGHT - 4, "1"),
        _text(WIDTH, _HEIGHT - 4, f"depth {len(levels)}", "end"),
        _text(min(max((peak + 0.5) * step, 24), WIDTH - 24), _TOP - 5, f"{most:,}", "middle"),
    ]
    axis = f'<line class="axis" x1="0" x2="{WIDTH}" y1="{_BASE}" y2="{_BASE}"/>'
    return _chart([_bars(bars), axis, *labels], _HEIGHT, text)


def by_size(sizes: Sequence[tuple[str, int]]) -> SvgChart:
    """A logarithmic bar chart of states per instance, smallest first."""
    ordered = sorted(sizes, key=lambda one: one[1])
    longest = math.log10(max(10, ordered[-1][1]))
    drawn = []
    bars = []
    for number, (name, count) in enumerate(ordered):
        top = number * _ROW
        length = max(2.0, WIDTH * math.log10(max(count, 1)) / longest)
        shown = name if len(name) <= _NAME else name[: _NAME - 1] + "…"
        drawn.append(_text(0, top + _LABEL - 3, f"{shown}: {count:,}"))
        bars.append(f"M0 {top + _LABEL}h{length:.1f}v{_BAR}h{-length:.1f}z")
    first = ordered[0]
    last = ordered[-1]
    text = (
        f"Distinct states of {counted(len(ordered), 'instance')} without flaws, from {first[1]:,} "
        f"({first[0]}) to {last[1]:,} ({last[0]}); the scale is logarithmic."
    )
    return _chart([_bars(bars), *drawn], _ROW * len(ordered), text)


def curve(
    text: str,
    across: str,
    points: Sequence[tuple[str, str, float, float]],
    ticks: Sequence[tuple[str, float]],
) -> SvgChart:
    """A line through points over an axis called `across`. Heights go from 0 to 1.

    A point has a name, a text and the two ends of its height; a tick has a text and a height.
    """
    left = 14 + 7 * max(len(name) for name, _ in ticks)
    step = (WIDTH - left) / len(points)
    base = _CURVE - 38
    drawn = []
    line = []
    for name, height in ticks:
        y = base - (base - 8) * height
        drawn.append(f'<line class="axis" x1="{left}" x2="{WIDTH}" y1="{y:.1f}" y2="{y:.1f}"/>')
        drawn.append(_text(left - 6, y + 4, name, "end"))
    drawn.append(f'<path class="frame" d="M{left} 4V{base}H{WIDTH}"/>')
    every = math.ceil(7 * (1 + max(len(one[0]) for one in points)) / step)  # labels that fit
    for number, (name, value, low, high) in enumerate(points):
        x = left + (number + 0.5) * step
        below, above = (base - (base - 8) * y for y in (low, high))
        line.append(f"{x:.1f},{(below + above) / 2:.1f}")
        mark = _bars([f"M{x - 3:.1f} {above - 3:.1f}h6v{below - above + 6:.1f}h-6z"])
        drawn.append(f"<g><title>{escape(f'{name}: {value}')}</title>{mark}</g>")
        if number % every == 0:
            drawn.append(_text(x, base + 16, name, "middle"))
    drawn.append(f'<polyline class="line" points="{" ".join(line)}"/>')
    return _chart([*drawn, _text((left + WIDTH) / 2, _CURVE - 4, across, "middle")], _CURVE, text)


def _chart(parts: Sequence[str], height: int, text: str) -> SvgChart:
    head = (
        f'<svg class="chart" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}" '
        f'role="img" aria-label="{escape(text)}">'
    )
    return SvgChart(Markup(head + "".join(parts) + "</svg>"), text)


def _bars(outlines: Sequence[str]) -> str:
    """Draw all bars as one path, to keep the page small."""
    return f'<path class="bar" d="{"".join(outlines)}"/>'


def _text(x: float, y: float, text: str, anchor: str = "start") -> str:
    return f'<text x="{x:.1f}" y="{y:.1f}" text-anchor="{anchor}">{escape(text)}</text>'

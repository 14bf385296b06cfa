"""Measured figures as text and curves, for the terminal and the report."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from decimal import Decimal
from typing import NamedTuple

from quorate.checkers.specs.measure.dependencies import TopServiceAvailability
from quorate.checkers.specs.measure.figures import (
    CONFIDENCE,
    InexactReason,
    MarkovResult,
    MetricValue,
)
from quorate.checkers.specs.measure.units import YEAR, duration_text
from quorate.support.omissions import Omission, OmissionKind

from .charts import SvgChart, curve

_DIGITS = 7
_WIDTH = 40
_CAUSES = {
    InexactReason.SCHEDULES: "depending on the schedule",
    InexactReason.BOUND: "depending on what lies beyond a bound",
    InexactReason.SAMPLING: f"with {CONFIDENCE:.0%} confidence",
}
_Format = Callable[[float, int], str]


def _number(value: float, digits: int) -> str:
    return f"{float(f'{value:.{digits}g}'):.{max(digits, 6)}g}"


def _percent_up(down: float, digits: int) -> str:
    """The share that is left, with as many digits as `down` is to have."""
    if 0 < down < 1e-20:
        return "almost 100 %"
    return f"{(100 - 100 * Decimal(f'{down:.{digits}g}')).normalize():f} %"


def _nines(down: float, digits: int) -> str:
    return f"{abs(math.log10(down)):.2f}" if down > 0 else "∞"


def text_of(figure: MetricValue, shown: _Format = _number, *, falling: bool = False) -> str:
    """A figure with the digits that both its ends agree on, or a range."""
    if figure.cause is InexactReason.ROUNDING:
        for digits in range(_DIGITS, 0, -1):
            # The ends may straddle a rounding step: half a unit of the last digit is allowed.
            if figure.high - figure.low <= figure.high * 10.0**-digits / 2:
                return shown((figure.low + figure.high) / 2, digits)
    digits = 3 if figure.cause is InexactReason.SAMPLING else 6
    ends = [shown(one, digits) for one in (figure.low, figure.high)][:: -1 if falling else 1]
    span = " to ".join(ends)
    return span if figure.estimate is None else f"{shown(figure.estimate, digits)} ({span})"


def _share_rows(
    what: str, down: MetricValue, up: MetricValue | None = None
) -> Iterator[tuple[str, str]]:
    share = text_of(down, _percent_up, falling=True)
    if up is not None and up.high < 0.5:
        share = text_of(up, lambda value, digits: f"{_number(100 * value, digits)} %")
    yield what, _with_cause(share, down)
    yield "  nines", text_of(down, _nines, falling=True)
    yield "  unavailability", text_of(down)
    yield "  downtime a year", text_of(down.scaled(YEAR), duration_text)


def _with_cause(text: str, figure: MetricValue) -> str:
    return f"{text}, {_CAUSES[figure.cause]}" if figure.cause in _CAUSES else text


def title_of(found: MarkovResult, name: str) -> tuple[str, _Format]:
    """The words for a figure, and its format."""
    asked = found.question
    by = duration_text(asked.by or 0, 6)
    per = duration_text(asked.per, 6) if isinstance(asked.per, float) else asked.per
    lacking = f"without {asked.share}"
    if asked.share and asked.share.startswith("not "):
        lacking = f"with {asked.share.removeprefix('not ')}"
    titles = {
        "unavailability": f"share of time {lacking}",
        "recovery_mean": f"mean time until {asked.recovery} again",
        "failures_per_year": "  times a year",
        "reach_probability": f"probability of {asked.reach} within {by}",
        "reach_eventually": f"probability of {asked.reach} at some time",
        "reach_mean": f"mean time until {asked.reach}",
        "mean": f"mean of {asked.mean}",
        "bound_probability": "probability of reaching a bound",
        "bound_probability_by": f"probability of a bound within {by}",
        "bound_mean": "mean time until a bound",
    }
    if name.startswith("cost."):
        return f"{name.removeprefix('cost.')} per {per}", _number
    if name.startswith("recovery_p"):
        return f"  {name.removeprefix('recovery_p')}th percentile", duration_text
    return titles[name], duration_text if name.endswith("_mean") else _number


def rows_of(found: MarkovResult) -> list[tuple[str, str]]:
    """A title and a text for each figure."""
    figures = dict(found.figures)
    rows = list[tuple[str, str]]()
    if "downtime_per_year" in figures:
        del figures["downtime_per_year"]
        shares = figures.pop("unavailability"), figures.pop("share")
        # Of what is hardly ever true, such as a failure, nobody asks for the nines.
        every = list(_share_rows(f"share of {found.question.share}", *shares))
        rare = [every[0], ("  time a year", text_of(shares[1].scaled(YEAR), duration_text))]
        rows += rare if shares[1].high < 0.1 else every
    for name in sorted(figures, key=lambda one: not one.startswith(("recovery", "failures"))):
        title, shown = title_of(found, name)
        text = text_of(figures[name], shown)
        rows.append((title, text if title.startswith(" ") else _with_cause(text, figures[name])))
    if found.sensitivity and found.headline:
        rows.append(("a rate 1 % higher changes", f"the {title_of(found, found.headline)[0]} by"))
        rows += [(f"  {rate}", f"{change:+.2f} %") for rate, change in found.sensitivity.items()]
    return rows


def method_text(found: MarkovResult) -> str:
    """The way in which figures were found."""
    if found.steps is not None:
        return f"simulated for {found.steps:,} steps"
    if found.states is None:
        return "not finished"
    symmetry = " up to symmetry" * found.symmetric
    return f"computed on {found.states:,} states{symmetry}, {found.transitions:,} transitions"


def dependency_rows(
    wholes: Sequence[TopServiceAvailability], order: Sequence[Sequence[str]]
) -> list[tuple[str, str]]:
    """A title and a text for each fact about the dependencies."""
    rows: list[tuple[str, str]] = []
    for whole in wholes:
        rows += _share_rows(f"availability of {whole.name}", whole.unavailability)
        rows.append(("  single points of failure", ", ".join(whole.single_points) or "none"))
        cuts = [" + ".join(one) for one in whole.cuts if len(one) > 1]
        cuts += ["and more"] * whole.more_cuts
        rows += [("  also stopped by" * (not at), text) for at, text in enumerate(cuts)]
    return rows + [
        ("order of starting" * (number == 1), f"{number}. {', '.join(stage)}")
        for number, stage in enumerate(order, 1)
    ]


def aligned(rows: Sequence[tuple[str, str]]) -> list[str]:
    """Rows as lines of two columns."""
    width = max((len(title) for title, _ in rows), default=0)
    return [f"{title:<{width}}  {text}".rstrip() for title, text in rows]


def _decades(least: float, most: float) -> list[float]:
    """At most seven powers of ten, evenly apart, around a range."""
    first = math.floor(math.log10(least))
    last = math.ceil(math.log10(most))
    step = math.ceil((last - first) / 6)
    return [10.0**power for power in range(first, last + step, step)]


def _round_steps(most: float) -> list[float]:
    """Round numbers from 0 up to the first that is not below `most`."""
    most = most if 0 < most < math.inf else 1.0
    unit = 10.0 ** math.floor(math.log10(most / 5))
    step = next(unit * one for one in (1, 2, 5, 10) if 5 * unit * one >= most)
    return [step * number for number in range(math.ceil(most / step) + 1)]


class RateReading(NamedTuple):
    """A rate as the file has it, and its meaning in other words."""

    key: str
    text: str
    reading: str


@dataclass(frozen=True)
class SweepPoint:
    """A measurement, with the value of what is swept; "" without a sweep."""

    value: str
    found: MarkovResult


@dataclass(frozen=True)
class MarkovReport:
    """All that one `quorate measure` has found. `swept` names a parameter or a rate."""

    name: str
    setting: str
    points: tuple[SweepPoint, ...] = ()
    swept: str = ""
    wholes: tuple[TopServiceAvailability, ...] = ()
    start_order: tuple[tuple[str, ...], ...] = ()
    rates: tuple[RateReading, ...] = ()
    problem: str = ""

    def table(self) -> list[tuple[str, list[str]]]:
        """For each title, its text at each point."""
        every = [dict(rows_of(one.found)) for one in self.points]
        titles = dict.fromkeys(title for rows in every for title in rows)
        return [(title, [rows.get(title, "–") for rows in every]) for title in titles]

    def _scoped(self, of: Callable[[MarkovResult], Iterable[Omission]]) -> list[Omission]:
        """Omissions of the points, each with its values of the sweep unless it applies to all."""
        found: dict[Omission, list[str]] = {}
        for point in self.points:
            for one in dict.fromkeys(of(point.found)):
                found.setdefault(one, []).append(point.value)
        return [
            replace(one, scope=f"{self.swept} = {', '.join(at)}" * (len(at) < len(self.points)))
            for one, at in found.items()
        ]

    @property
    def refusals(self) -> list[Omission]:
        """The figures that were asked for, and are missing."""
        return self._scoped(lambda found: OmissionKind.NO_FIGURE.each(found.refusals))

    @property
    def omissions(self) -> list[Omission]:
        """The omissions of the figures, with the refusals."""
        found = [*self.refusals, *self._scoped(lambda found: found.omissions)]
        if self.points and all(point.found.transitions == 0 for point in self.points):
            found.append(OmissionKind.NO_STEP.of())
        return found

    def remarks(self) -> list[str]:
        """The refusals and the other omissions that are no doubts, in words."""
        limits = (one for one in self.omissions if not one.is_doubt)
        return [
            f"inconclusive: {limit}" if limit in self.refusals else f"note: {limit} [{limit.cause}]"
            for limit in limits
        ]

    @property
    def answer(self) -> str:
        """The first figure, at each point."""
        rows = self.table() or [(a, [b]) for a, b in dependency_rows(self.wholes, self.start_order)]
        if not rows:
            return method_text(self.points[0].found) if self.points else self.setting
        title, texts = rows[0]
        if not self.swept:
            return f"{title}: {texts[0]}"
        ends = [(self.points[at].value, texts[at]) for at in sorted({0, len(texts) - 1})]
        return f"{title}: " + " to ".join(f"{text} at {self.swept} = {at}" for at, text in ends)

    def _curve(
        self, link: str
    ) -> tuple[str, list[tuple[str, str, float, float]], list[tuple[str, float]]]:
        """The headline's title, each point's texts and two heights, and the ticks of the scale.

        In the title, `link` stands between the figure and the parameter that is swept.
        """
        first = next((one.found for one in self.points if one.found.headline), None)
        if not self.swept or first is None or (name := first.headline) is None:
            return "", [], []
        title, shown = title_of(first, name)
        known = [(p.value, p.found.figures[name]) for p in self.points if name in p.found.figures]
        least = min(one.low for _, one in known)
        most = max(one.high for _, one in known)
        logarithmic = least > 0 and 30 * least < most < math.inf
        ticks = _decades(least, most) if logarithmic else _round_steps(most)

        def height(value: float) -> float:
            if logarithmic:
                return math.log(value / ticks[0]) / math.log(ticks[-1] / ticks[0])
            return min(1.0, value / ticks[-1])

        title += f"{link} {self.swept}"
        if logarithmic:
            title += ", on a logarithmic scale"
        points = [(at, text_of(f, shown), height(f.low), height(f.high)) for at, f in known]
        return title, points, [(shown(one, 2), height(one)) for one in ticks]

    def chart(self) -> SvgChart | None:
        """The curve of a sweep."""
        title, points, ticks = self._curve(", for each value of")
        return curve(f"The {title}.", self.swept, points, ticks) if points else None

    def lines(self) -> Iterator[str]:
        """The text for a terminal."""
        yield self.setting
        for point in self.points:
            heading = f"{self.swept} = {point.value}: " if self.swept else ""
            yield from [""] * bool(self.swept) + [heading + method_text(point.found)]
            yield from [""] * (not self.swept and bool(point.found.figures))
            yield from aligned(rows_of(point.found))
        title, points, _ = self._curve(" by")
        yield from ["", title] if points else ()
        drawn = []
        for at, text, low, high in points:
            bar = ("─" * round(low * _WIDTH) + "●").ljust(round(high * _WIDTH) + 1, "●")
            drawn.append((f"  {at}", f"{bar:<{_WIDTH + 1}}  {text}"))
        yield from aligned(drawn)
        read = aligned([(f'  {one.key} = "{one.text}"', one.reading) for one in self.rates])
        parts = aligned(dependency_rows(self.wholes, self.start_order))
        for block in (parts, read and ["rates as read", *read], self.remarks()):
            yield from ["", *block] if block else ()

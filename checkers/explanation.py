"""The reasons why a search has not ended, and the smaller checks that may."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from quorate.support.plurals import counted


@dataclass(frozen=True)
class UnboundedPart:
    """A number or a size that random runs could raise to the last, and the actions that did."""

    name: str
    largest: float
    actions: tuple[str, ...]
    is_left_out: bool
    """True if `--reduce` does without it."""


@dataclass(frozen=True)
class SmallerCheck:
    """A command, and the `constraint` that has to be pasted for it, by file."""

    command: str
    keeps_verdict: bool
    constraint: Mapping[str, str] = field(default_factory=dict)
    states: int | None = None
    """None unless it was seen to end."""
    violated: tuple[str, ...] = ()
    never_taken: tuple[str, ...] = ()

    def lines(self) -> Iterator[str]:
        """The advice in words."""
        yield f"would help: {self.command}"
        for file, text in self.constraint.items():
            place = ", before its closing ====" if file.endswith(".tla") else ""
            yield f"  with this in {file}{place}:"
            yield from (f"    {line}" for line in text.splitlines())
        effect = "keeps the verdict" if self.keeps_verdict else "checks less"
        if self.states is None:
            yield f"  that {effect}; it was not seen to end"
        else:
            yield f"  that {effect}; it was seen to end after {counted(self.states, 'state')}"
        if not self.keeps_verdict:
            yield "  a bug may lie beyond its numbers, so raise them as far as you can"
        if self.violated:
            yield f"  it fails {', '.join(self.violated)}"
        if self.never_taken:
            yield f"  it never takes {', '.join(self.never_taken)}"


@dataclass(frozen=True)
class SearchExplanation:
    """All that was found out in the time that there was."""

    widening: float | None = None
    """The size of the last complete level, divided by that of the one before."""
    likely_states: tuple[int, int] | None = None
    """The range of the whole search, if the levels show an end."""
    sampled: int = 0
    values: Mapping[str, int] = field(default_factory=dict)
    """The variables and fields with the most different values in the `sampled` states."""
    unbounded: tuple[UnboundedPart, ...] = ()
    reductions: tuple[str, ...] = ()
    """The gains of `--reduce`, in words that follow "a search"."""
    left_out: tuple[str, ...] = ()
    """The variables and fields that `--reduce` leaves out."""
    costs: Mapping[str, str] = field(default_factory=dict)
    """For the constants whose lowering shows in the first levels, its gain, the greatest first."""
    advice: tuple[SmallerCheck, ...] = ()

    def lines(self) -> Iterator[str]:
        """The explanation in words."""
        if self.widening is not None:
            trend = "still widen" if self.widening > 1 else "no longer widen"
            rest = "no estimate of the rest can be trusted"
            if self.likely_states:
                rest = "likely {:,} to {:,} states in all".format(*self.likely_states)
            yield f"the levels {trend} (the last by a factor of {self.widening:.2f}); {rest}"
        if self.values:
            counts = ", ".join(f"{name} ({count:,})" for name, count in self.values.items())
            yield f"most different values in {counted(self.sampled, 'random state')}: {counts}"
        for part in self.unbounded:
            growth = f"grows in {', '.join(part.actions)}"
            yield f"{part.name} {growth}, and has met no bound up to {part.largest:,}"
        if self.reductions:
            option = "--reduce (in a manifest, reduce = true)"
            yield f"{option} keeps the verdict, and tries a search {', '.join(self.reductions)}"
        for name, gain in list(self.costs.items())[:1]:
            yield f"{name} costs most of the constants tried: {gain}"
        for check in self.advice:
            yield from check.lines()

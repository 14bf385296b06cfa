"""The guards of a spec, each with what the code did where it is false."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from enum import Enum

from quorate.support.omissions import Omission, OmissionKind, SourceLine, Variant
from quorate.support.plurals import counted


class GuardVerdict(Enum):
    """The behaviour of the code at a guard. If instances differ, the earlier member counts.

    MISSING: the code goes on, and a claim breaks in its state. UNDECIDED: that is not known.
    HARMLESS: it goes on, but no claim breaks. KEPT: it refuses. UNTRIED: no time was left
    to ask it. ASSUMED: it was not to be asked. WAITING: that would take a message that nobody sent.
    PLAYED: the adapter refuses in its place.
    """

    MISSING = "missing"
    UNDECIDED = "undecided"
    HARMLESS = "harmless"
    KEPT = "kept"
    PLAYED = "played"
    UNTRIED = "untried"
    ASSUMED = "assumed"
    WAITING = "waiting"

    @property
    def is_decided(self) -> bool:
        """True if it is known what the code does where the guard is false."""
        return self in (GuardVerdict.MISSING, GuardVerdict.HARMLESS, GuardVerdict.KEPT)

    @property
    def is_assumed(self) -> bool:
        """True if the adapter has kept the test from the code."""
        return self in (GuardVerdict.PLAYED, GuardVerdict.ASSUMED)

    @property
    def is_of_world(self) -> bool:
        """True if the guard is not up to the code."""
        return self in (GuardVerdict.PLAYED, GuardVerdict.ASSUMED, GuardVerdict.WAITING)


@dataclass(frozen=True)
class TestedGuard:
    """A guard that a `claim` needs, or that is an assumption about the world.

    An assumption about all guards of an action has no `condition`. `refusals` counts the steps that
    the code refused, and `because` is the reason for an assumption or for the lack of a verdict.
    `played` counts the harmful steps that the adapter has refused in place of the code, and
    `is_declared` is true if the adapter says that it does so.
    """

    __test__ = False

    action: str
    condition: str
    verdict: GuardVerdict
    claim: str = ""
    place: SourceLine | None = None
    refusals: int = 0
    because: str = ""
    is_declared: bool = False
    played: int = 0

    @property
    def name(self) -> str:
        """The guard as an adapter's `trusted` lists it."""
        return f"{self.action}: {self.condition}" if self.condition else self.action

    @property
    def behaviour(self) -> str:
        """The verdict in words."""
        match self.verdict:
            case GuardVerdict.MISSING:
                return f"the code lacks it, and breaks {self.claim}"
            case GuardVerdict.UNDECIDED:
                return f"undecided: {self.because}"
            case GuardVerdict.HARMLESS:
                return "the code takes the step without it, but no claim breaks in its state"
            case GuardVerdict.KEPT:
                others = f", and the adapter {counted(self.played, 'time')}"
                own = f"the code refused the step {counted(self.refusals, 'time')}"
                return own + others if self.played else own
            case GuardVerdict.PLAYED:
                return "played by the adapter, which refuses the step without asking the code"
            case GuardVerdict.UNTRIED:
                return "no time was left to ask the code"
            case GuardVerdict.ASSUMED | GuardVerdict.WAITING:
                return ": ".join(filter(None, ("assumed, and not tested", self.because)))

    def omissions(self) -> Iterator[Omission]:
        """The doubt or the assumption that the verdict leaves, if any."""
        doubt = OmissionKind.UNTESTED_GUARD.of(f"`{self.name}`", self.because, self.place)
        remedy = "let the code refuse the step, or list the guard in `trusted`"
        match self.verdict:
            case GuardVerdict.KEPT | GuardVerdict.HARMLESS if self.played:
                why = "in some states the adapter refuses the step without asking the code"
                yield replace(doubt, detail=why, own_remedy=remedy)
            case GuardVerdict.UNDECIDED:
                yield doubt
            case GuardVerdict.PLAYED if not self.is_declared:
                yield replace(doubt, own_remedy=remedy)
            case GuardVerdict.UNTRIED:
                yield Variant.UNTESTED_WORK.of(f"the guard `{self.name}`")
            case GuardVerdict.ASSUMED | GuardVerdict.PLAYED:
                yield OmissionKind.ASSUMED_GUARD.of(f"`{self.name}`")


def combined(guards: Iterable[TestedGuard]) -> tuple[TestedGuard, ...]:
    """One entry for each guard, from those of several instances."""
    order = list(GuardVerdict)
    found: dict[str, TestedGuard] = {}
    for guard in guards:
        known = found.get(guard.name, replace(guard, refusals=0, played=0))
        worse = min(known, guard, key=lambda each: (order.index(each.verdict), each.is_declared))
        found[guard.name] = replace(
            worse, refusals=known.refusals + guard.refusals, played=known.played + guard.played
        )
    return tuple(found.values())

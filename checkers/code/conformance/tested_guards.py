"""The guards of a spec, each with what the code did where it is false."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, replace
from enum import Enum

from quorate.support.omissions import SourceLine
from quorate.support.plurals import counted


class GuardVerdict(Enum):
    """The behaviour of the code at a guard. If instances differ, the earlier member counts.

    MISSING: the code goes on, and a claim breaks in its state. UNDECIDED: that is not known.
    HARMLESS: it goes on, but no claim breaks. KEPT: it refuses. UNTRIED: no time was left
    to ask it. ASSUMED: it was not to be asked. WAITING: that would take a message that nobody sent.
    """

    MISSING = "missing"
    UNDECIDED = "undecided"
    HARMLESS = "harmless"
    KEPT = "kept"
    UNTRIED = "untried"
    ASSUMED = "assumed"
    WAITING = "waiting"

    @property
    def is_of_world(self) -> bool:
        """True if the guard is not up to the code."""
        return self in (GuardVerdict.ASSUMED, GuardVerdict.WAITING)


@dataclass(frozen=True)
class TestedGuard:
    """A guard that a `claim` needs, or that is an assumption about the world.

    An assumption about all guards of an action has no `condition`. `refusals` counts the steps that
    the code refused, and `because` is the reason for an assumption or for the lack of a verdict.
    """

    __test__ = False

    action: str
    condition: str
    verdict: GuardVerdict
    claim: str = ""
    place: SourceLine | None = None
    refusals: int = 0
    because: str = ""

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
                return f"the code refused the step {counted(self.refusals, 'time')}"
            case GuardVerdict.UNTRIED:
                return "no time was left to ask the code"
            case GuardVerdict.ASSUMED | GuardVerdict.WAITING:
                return ": ".join(filter(None, ("assumed, and not tested", self.because)))


def combined(guards: Iterable[TestedGuard]) -> tuple[TestedGuard, ...]:
    """One entry for each guard, from those of several instances."""
    order = list(GuardVerdict)
    found: dict[str, TestedGuard] = {}
    for guard in guards:
        known = found.get(guard.name, replace(guard, refusals=0))
        worse = min(known, guard, key=lambda each: order.index(each.verdict))
        found[guard.name] = replace(worse, refusals=known.refusals + guard.refusals)
    return tuple(found.values())

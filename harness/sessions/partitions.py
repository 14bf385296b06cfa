"""A network that splits into two sides, with a membership service."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, TypeVar

from quorate.language.ir.nodes import Kind
from quorate.traces.trace import Setting

from .networks import Network
from .session import CoreSession

N = TypeVar("N", bound=Network)


class PartitionedSession(CoreSession[N]):
    """Sites on two sides, for specs in which a step of the kind partition takes one to the other.

    Messages are lost between the sides, and to or from a site that is down, including those already
    in flight. `changed` holds the sites that have not yet seen the latest view.
    """

    def __init__(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> None:
        """All are on one side, and know it."""
        self.far_side: set[str] = set()
        self.changed: set[str] = set()
        super().__init__(parameters, flaws)

    def environment(self) -> Mapping[str, Any]:
        """The variables of a spec with two sides, too."""
        return {
            **super().environment(),
            "far_side": self.far_side,
            "changed": self.each(lambda site: site.name in self.changed),
            "regroupings": self.taken[Kind.PARTITION],
        }

    def reaches(self, sender: str, to: str) -> bool:
        """True if both sites are up and on the same side."""
        up = self.sites[sender].up and self.sites[to].up
        return up and (sender in self.far_side) == (to in self.far_side)

    def view(self, name: str) -> frozenset[str]:
        """Install a new view on a site's side, drop the messages within it, and return it."""
        members = frozenset(other for other in self.names if self.reaches(name, other))
        self.changed -= members
        self.network.lose_where(lambda letter: {letter.sender, letter.to} <= members)
        return members

    def cut_off(self, name: str) -> None:
        """A site goes over to the other side."""
        self.far_side ^= {name}
        self.disturb()

    def crash(self, name: str) -> None:
        """The membership service notices, as it does a restart."""
        super().crash(name)
        self.disturb()

    def restart(self, name: str) -> None:
        """See `crash`."""
        super().restart(name)
        self.disturb()

    def disturb(self) -> None:
        """Outdate all views, and drop the messages between separated sites."""
        self.changed = set(self.names)
        self.network.lose_where(lambda letter: not self.reaches(letter.sender, letter.to))

"""Sites that open and close connections themselves, as in `models.environment.Connections`."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, ClassVar

from quorate.language.ir.nodes import Kind
from quorate.traces.trace import Setting

from .networks import FifoNetwork, StepArguments
from .session import CoreSession
from .site import NodeUnderTest


class DialingSession(CoreSession[FifoNetwork]):
    """Connections begin closed. The other end learns at once that one opens or closes."""

    opens: ClassVar[type[Any]]
    """The effect that opens a connection to its `peer`."""
    closes: ClassVar[type[Any]]
    """The effect that closes the connection to its `peer`."""
    connected: ClassVar[type]
    """The event that the site it names has opened a connection."""
    disconnected: ClassVar[type]
    """The event that a connection has closed, unless this end closed it."""

    def __init__(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> None:
        """No site is connected."""
        self.open: set[frozenset[str]] = set()
        super().__init__(parameters, flaws)

    def step(self, given: StepArguments) -> None:
        """Take the step of `self.label`. A drop breaks a connection."""
        if self.label.kind is Kind.DROP:
            self.sever(given["node"].name, given["peer"].name)
        else:
            super().step(given)

    def carry_out_one(self, site: NodeUnderTest, effect: Any) -> None:
        """Open and close connections, besides the usual effects."""
        if isinstance(effect, self.opens):
            self.open.add(frozenset((site.name, effect.peer)))
            self.feed(effect.peer, self.connected(site.name))
        elif isinstance(effect, self.closes):
            self.hang_up(site.name, effect.peer)
        else:
            super().carry_out_one(site, effect)

    def hang_up(self, name: str, peer: str) -> None:
        """Close a connection, lose its messages, and tell the peer."""
        self.open.discard(frozenset((name, peer)))
        self.network.lose_where(lambda letter: {letter.sender, letter.to} == {name, peer})
        self.feed(peer, self.disconnected(name))

    def sever(self, name: str, peer: str) -> None:
        """Break a connection, and tell both ends."""
        self.hang_up(name, peer)
        self.feed(name, self.disconnected(peer))

    def reaches(self, sender: str, to: str) -> bool:
        """A message needs an open connection."""
        return frozenset((sender, to)) in self.open

    def peers(self, site: NodeUnderTest) -> list[str]:
        """The other ends of a site's connections."""
        return [peer for peer in self.names if self.reaches(site.name, peer)]

    def crash(self, name: str) -> None:
        """A site stops, and its connections close."""
        super().crash(name)
        for peer in self.peers(self.sites[name]):
            self.hang_up(name, peer)

    def environment(self) -> Mapping[str, Any]:
        """The environment's variables, with `peers`."""
        return {**super().environment(), "peers": self.each(self.peers)}

"""Sites that keep connections to one another, and are told when one is made or breaks."""

from __future__ import annotations

from collections.abc import Mapping
from typing import ClassVar

from quorate.language.ir.nodes import Kind
from quorate.traces.trace import Setting

from .networks import FifoNetwork, StepArguments
from .session import CoreSession


class ConnectedSession(CoreSession[FifoNetwork]):
    """Running sites are connected as by TCP: a broken connection loses its messages.

    A step that loses something breaks a connection, which is made again at once.
    """

    connected: ClassVar[type]
    """The event that a connection to the site it names was made."""
    disconnected: ClassVar[type]
    """The event that it broke."""

    def __init__(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> None:
        """Each site connects to those before it."""
        super().__init__(parameters, flaws)
        for position, name in enumerate(self.names):
            for peer in self.names[:position]:
                self.connect(name, peer)

    def step(self, given: StepArguments) -> None:
        """Take the step of `self.label`. A drop breaks the connection and reopens it."""
        if self.label.kind is Kind.DROP:
            sender = given["sender"].name
            receiver = given["to"].name
            self.disconnect(sender, receiver)
            self.connect(sender, receiver)
        else:
            super().step(given)

    def connect(self, name: str, peer: str) -> None:
        """Both ends learn of a new connection."""
        self.feed(name, self.connected(peer))
        self.feed(peer, self.connected(name))

    def disconnect(self, name: str, peer: str) -> None:
        """Drop the messages between two sites, and notify each end that is up."""
        self.network.lose_where(lambda letter: {letter.sender, letter.to} == {name, peer})
        for site, other in ((name, peer), (peer, name)):
            if self.sites[site].up:
                self.feed(site, self.disconnected(other))

    def reaches(self, sender: str, to: str) -> bool:
        """Nothing is sent to a site that is down."""
        return self.sites[to].up

    def crash(self, name: str) -> None:
        """A site stops, and its connections break."""
        super().crash(name)
        for peer in self.others(name):
            self.disconnect(name, peer)

    def restart(self, name: str) -> None:
        """A site starts again, and connects to the others."""
        super().restart(name)
        for peer in self.others(name):
            self.connect(name, peer)

    def others(self, name: str) -> list[str]:
        """The other running sites."""
        return [other for other in self.names if other != name and self.sites[other].up]

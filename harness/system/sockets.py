"""Holds the bytes that hosts send to each other over their own sockets."""

from __future__ import annotations

import socket
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, Self

from ..event_loop.sockets import SimulatedNetwork, SocketEndpoint

Intercept = Callable[[str, str, bytes], object]
"""Gets sender, receiver and a `Packet`. It raises EOFError if that is no whole message yet."""


class Packet(bytes):
    """A datagram, or a message on a connection. It `is_held` once a `Network` has it."""

    is_held = False
    has_left = False
    _sender: SocketEndpoint
    _target: Any
    _stream: _Stream

    @classmethod
    def of(cls, data: bytes, sender: SocketEndpoint, target: Any, stream: _Stream) -> Self:
        """Make a packet for the address `target`."""
        packet = cls(data)
        packet._sender = sender
        packet._target = target
        packet._stream = stream
        return packet

    def leave(self) -> None:
        """Note that it has been delivered or lost."""
        self.has_left = True
        self._stream.end_if_empty()

    def deliver(self) -> None:
        """Let it arrive. If its connection has ended, the receiver gets it over a new one."""
        data = bytes(self)
        self._stream.has_carried = True
        sender = self._sender
        peer = sender.peer
        listener = sender.network.at(sender.kind, self._target)
        if sender.kind == socket.SOCK_DGRAM:
            if listener is not None:
                listener._take_datagram(data, sender._source())
        elif peer is not None and peer._fd >= 0 and not (peer._finished or peer._broken):
            peer._arrived(data, sender)
        elif listener is not None and listener._listens:
            client = sender.network.endpoint(sender.family, sender.kind)
            client.peer = listener._admit(client, self._target)
            client.peer._arrived(data, client)
            client.peer._ended()


@dataclass
class _Stream:
    """One direction of a connection: an unfinished message, and those that are held."""

    unfinished: bytes = b""
    held: list[Packet] = field(default_factory=list)
    end: Callable[[], object] | None = None
    has_carried: bool = False

    @property
    def may_end(self) -> bool:
        """False while the end would overtake a message, or would come in place of the only one."""
        return all(packet.has_left for packet in self.held) and (self.has_carried or not self.held)

    def end_if_empty(self) -> None:
        if self.end is not None and self.may_end:
            self.end()
            self.end = None


class HeldTraffic:
    """Shows an adapter what passes between the sockets of two hosts, and holds what it keeps."""

    def __init__(self, network: SimulatedNetwork, intercept: Intercept) -> None:
        self._intercept = intercept
        self._streams: dict[SocketEndpoint, _Stream] = {}
        network.holds = self._holds

    def _holds(
        self, sender: SocketEndpoint, what: str | bytes, target: Any, arrive: Callable[[], object]
    ) -> bool:
        """See `SimulatedNetwork.holds`."""
        receiver = sender.peer.home if sender.peer else sender.network.home_of(target)
        if not (sender.group and receiver) or receiver == sender.home:
            return False
        stream = self._streams.setdefault(sender, _Stream())
        if isinstance(what, str):  # The connection begins or ends.
            stream.end = None if stream.may_end else stream.end or arrive
            return stream.end is not None
        packet = Packet.of(stream.unfinished + what, sender, target, stream)
        sender._unread = 0  # Held bytes must not close the window.
        try:
            self._intercept(sender.home, receiver, packet)
        except EOFError:
            stream.unfinished = bytes(packet)
            return True
        is_in_parts = bool(stream.unfinished)
        stream.unfinished = b""
        stream.has_carried |= not packet.is_held
        if packet.is_held:
            stream.held.append(packet)
        elif is_in_parts:
            packet.deliver()
        return packet.is_held or is_in_parts

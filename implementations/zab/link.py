"""An ordered connection over a network that loses, repeats and reorders."""

from __future__ import annotations

from dataclasses import dataclass, field

from .messages import Message

End = tuple[int, int]
"""One end of a connection: the server's starts, and its connections since. None occurs twice."""


@dataclass(frozen=True)
class Frame:
    """The messages of a connection from number `first` on. Without any, it is a heartbeat.

    It names both ends, so that it cannot reach a later connection. `target` is None until the
    leader has answered. `received` acknowledges that many messages.
    """

    source: End
    target: End | None
    first: int
    messages: tuple[Message, ...]
    received: int


@dataclass(frozen=True)
class Outdated:
    """A leader's answer to a frame that opens a connection before the sender's `latest`."""

    latest: End


@dataclass
class ReliableLink:
    """One end of a connection. `unacked` holds the messages from number `acked` on."""

    here: End
    there: End | None = None
    acked: int = 0
    unacked: list[Message] = field(default_factory=list)
    received: int = 0
    silence: int = 0
    """The ticks since the last frame arrived."""

    def send(self, message: Message) -> Frame:
        """The frame for a new message."""
        number = self.acked + len(self.unacked)
        self.unacked.append(message)
        return Frame(self.here, self.there, number, (message,), self.received)

    def tick(self) -> Frame:
        """The heartbeat, which repeats all messages that are not acknowledged."""
        self.silence += 1
        return Frame(self.here, self.there, self.acked, tuple(self.unacked), self.received)

    def receive(self, frame: Frame) -> tuple[Message, ...]:
        """The messages of a frame that are next in order; none if it is of another connection."""
        if frame.target is None:
            ours = frame.source == self.there
        else:
            ours = frame.target == self.here and self.there in (None, frame.source)
        if not ours:
            return ()
        self.there = frame.source
        self.silence = 0
        if frame.received > self.acked:
            del self.unacked[: frame.received - self.acked]
            self.acked = frame.received
        new = frame.messages[self.received - frame.first :] if frame.first <= self.received else ()
        self.received += len(new)
        return new

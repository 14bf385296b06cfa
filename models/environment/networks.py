"""Networks. A message names its sender and receiver where that matters; time is not modelled."""

from __future__ import annotations

from enum import Enum
from typing import Annotated, Generic, TypeVar

from ...language import (
    Bag,
    Map,
    Seq,
    Set,
    Spec,
    at_most,
    choose,
    drop,
    duplicate,
    each,
    empty,
    parameter,
    require,
    within,
)
from .nodes import N

M = TypeVar("M")


class UnorderedNetwork(Spec, Generic[M]):
    """Messages in flight, as a set: any may arrive next, and any may wait for ever.

    Sending a message that is already in flight changes nothing. With `lossy` a message may vanish.
    With `duplicating` a delivered message stays in flight and may arrive again. UDP is both. If a
    step waits for an empty network, use `BoundedNetwork`, in which duplicates can disappear.
    """

    lossy: bool = parameter(False)  # a message may vanish
    duplicating: bool = parameter(False)  # a message may arrive again

    network: Set[M] = empty()  # the messages in flight

    def send(self, message: M) -> None:
        """Put a message into the network."""
        self.network.add(message)

    def receive(self, message: M) -> None:
        """Take a message out of the network; not possible unless it is there."""
        require(message in self.network)
        if not self.duplicating:
            self.network.discard(message)

    @drop
    def lose(self, message: M) -> None:
        """The network loses a message."""
        require(self.lossy)
        require(message in self.network)
        self.network.discard(message)


class Copy(Enum):
    """The fate of a delivered message in a duplicating network."""

    STAYS = "stays"
    GONE = "gone"


class BoundedNetwork(Spec, Generic[M]):
    """A set of at most `max_messages` messages in flight. Use it if messages have many values.

    While the network is full, a step that sends cannot happen. With `lossy` a message may vanish.
    With `duplicating` a delivered message may stay in flight or leave, so duplicates never fill the
    network for good. With `keeps_copies` as well, the message always stays. That gives far fewer
    states, and is enough if all messages fit.
    """

    lossy: bool = parameter(False)  # a message may vanish
    duplicating: bool = parameter(False)  # a message may arrive again
    max_messages: int = parameter(4, at_least=1)
    keeps_copies: bool = parameter(False)

    network: Annotated[Set[M], at_most("max_messages")] = empty()  # the messages in flight

    def send(self, message: M) -> None:
        """Put a message into the network; not possible without room."""
        within(
            message in self.network or len(self.network) < self.max_messages,
            "more messages in flight",
        )
        self.network.add(message)

    def receive(self, message: M) -> None:
        """Take a message out of the network; not possible unless it is there."""
        require(message in self.network)
        if not self.duplicating:
            self.network.discard(message)
        elif not self.keeps_copies:
            copy = choose({Copy.STAYS, Copy.GONE})
            if copy == Copy.GONE:
                self.network.discard(message)

    @drop
    def lose(self, message: M) -> None:
        """The network loses a message."""
        require(message in self.network)
        require(self.lossy)
        self.network.discard(message)


class CountingNetwork(Spec, Generic[M]):
    """Messages in flight, as a bag: each copy is lost, doubled and received on its own.

    More than `copies` copies of a message are a bounds error. Use `UnorderedNetwork` for a spec
    that retransmits without limit.
    """

    lossy: bool = parameter(False)  # a message may vanish
    duplicating: bool = parameter(False)  # a message may arrive again
    copies: int = parameter(1, at_least=1, at_most=16)

    network: Annotated[Bag[M], at_most(copies="copies")] = empty()  # the messages in flight

    def send(self, message: M) -> None:
        """Put a copy of a message into the network."""
        self.network.add(message)

    def receive(self, message: M) -> None:
        """Take a copy of a message out of the network; not possible unless there is one."""
        require(message in self.network)
        self.network.remove(message)

    @drop
    def lose(self, message: M) -> None:
        """The network loses a copy of a message."""
        require(self.lossy)
        require(message in self.network)
        self.network.remove(message)

    @duplicate
    def double(self, message: M) -> None:
        """The network makes a copy of a message, up to `copies`."""
        require(self.duplicating)
        require(message in self.network)
        within(self.network.count(message) < self.copies, "more copies of a message")
        self.network.add(message)


class FifoNetwork(Spec, Generic[M, N]):
    """A channel from each node to each other node, in which messages keep their order.

    With `lossy` the oldest message of a channel may vanish. More than `capacity` messages in a
    channel are a bounds error.
    """

    lossy: bool = parameter(False)  # a message may vanish
    capacity: int = parameter(2, at_least=1, at_most=16)

    # the messages in flight from each node to each other
    channels: Map[N, Map[N, Annotated[Seq[M], at_most("capacity")]]] = each(each(empty()))

    def send(self, sender: N, to: N, message: M) -> None:
        """Append a message to the channel from `sender` to `to`."""
        self.channels[sender][to].append(message)

    def receive(self, sender: N, to: N, message: M) -> None:
        """Take the oldest message of a channel; not possible unless it is `message`."""
        require(self.channels[sender][to])
        require(self.channels[sender][to][0] == message)
        self.channels[sender][to].pop(0)

    @drop
    def lose(self, sender: N, to: N) -> None:
        """The network loses the oldest message of a channel."""
        require(self.lossy)
        require(self.channels[sender][to])
        self.channels[sender][to].pop(0)

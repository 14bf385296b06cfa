"""Messages in flight, as the networks of `models.environment` keep them: a set, a bag, channels.

A spec's message often omits details, such as addresses or the transaction. So the network carries
both the real message, for the core, and its image in the spec, for naming steps and comparing
states.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, replace
from typing import Any, Protocol, Self, TypeVar, runtime_checkable

from quorate.language.values.core import FrozenBag, Value

from ..adapter import StepRefused
from .site import has

T = TypeVar("T")

StepArguments = Mapping[str, Value]
"""The parameters of a step, or of a spec."""


@dataclass(frozen=True)
class Envelope:
    """A message between two sites, and how the spec writes it."""

    sender: str
    to: str
    message: Any
    image: Value

    def __deepcopy__(self, memo: object) -> Envelope:
        """Envelopes are immutable, so copies share them."""
        return self


GONE = "GONE"
"""The choice of a delivery after which a message that could arrive again does not."""


class Network(Protocol):
    """The interface between a session and its network.

    The parameters of a step say which message it is about: `message` in a set or a bag, `sender`
    and `to` in channels. All raise StepRefused where there is no such message.
    """

    @classmethod
    def of(cls, parameters: StepArguments) -> Self:
        """An empty network, for a spec with these parameters."""

    def send(self, envelope: Envelope) -> None:
        """Put a message into the network."""

    def receive(self, given: StepArguments) -> Envelope:
        """The message that arrives; in flight no more, unless this network duplicates."""

    def lose(self, given: StepArguments) -> None:
        """Take a message out that never arrives."""

    def duplicate(self, given: StepArguments) -> None:
        """Make another copy of a message."""

    def lose_where(self, lost: Callable[[Envelope], bool]) -> None:
        """Take all messages out for which `lost` is true."""

    def variables(self, names: Iterable[str]) -> Mapping[str, Value]:
        """The variables of the network's namesake in `models.environment`, for these nodes."""


@runtime_checkable
class UndoableNetwork(Protocol):
    """A network that can undo `receive`, where a core refuses the message."""

    def put_back(self, envelope: Envelope) -> None:
        """The message is in flight again, as before."""


class UnorderedNetwork:
    """A set of messages: sending one whose image is already in flight has no effect.

    If `duplicating`, a delivered message stays in flight.
    """

    def __init__(self, *, duplicating: bool = False) -> None:
        self._duplicating = duplicating
        self._flying: dict[Value, Envelope] = {}

    def __deepcopy__(self, memo: object) -> Self:
        """An independent copy."""
        copied = type(self)(duplicating=self._duplicating)
        copied._flying = dict(self._flying)
        return copied

    @classmethod
    def of(cls, parameters: StepArguments) -> Self:
        """An empty one; it duplicates if a parameter of that name is true."""
        return cls(duplicating=parameters.get("duplicating", False))

    def send(self, envelope: Envelope) -> None:
        """See `Network`. Of two messages with the same image, the first is kept."""
        self._flying.setdefault(envelope.image, envelope)

    def receive(self, given: StepArguments) -> Envelope:
        """See `Network`."""
        envelope = _named(self._flying, given)
        if not self._duplicating:
            del self._flying[envelope.image]
        return envelope

    def put_back(self, envelope: Envelope) -> None:
        """See `UndoableNetwork`."""
        self._flying[envelope.image] = envelope

    def lose(self, given: StepArguments) -> None:
        """See `Network`."""
        del self._flying[_named(self._flying, given).image]

    def duplicate(self, given: StepArguments) -> None:
        """Refused: a set has no copies."""
        raise StepRefused(f"no second copy of {given['message']} fits into a set")

    def lose_where(self, lost: Callable[[Envelope], bool]) -> None:
        """See `Network`."""
        self._flying = {image: letter for image, letter in self._flying.items() if not lost(letter)}

    def translate(self, image: Callable[[str, str, Any], Value]) -> None:
        """Give each message in flight a new image, made of sender, receiver and message."""
        flying = self._flying
        self._flying = {}
        for letter in flying.values():
            self.send(replace(letter, image=image(letter.sender, letter.to, letter.message)))

    def variables(self, names: Iterable[str]) -> Mapping[str, Value]:
        """See `Network`."""
        return {"network": self.contents()}

    def contents(self, *kinds: type) -> frozenset[Value]:
        """The set in the spec; with `kinds`, only its messages of these classes."""
        return frozenset(image for image in self._flying if not kinds or isinstance(image, kinds))


class GrowingNetwork(UnorderedNetwork):
    """All messages that were ever sent, as in specs in which none goes away."""

    @classmethod
    def of(cls, parameters: StepArguments) -> Self:
        """An empty one."""
        return cls(duplicating=True)

    def sent(self, kind: type[T], **fields: Value) -> tuple[T, ...]:
        """The spec's messages of a class with these fields, in the order of their first sending."""
        return tuple(
            image for image in self._flying if isinstance(image, kind) and has(image, fields)
        )


class CountingNetwork:
    """A bag: each copy is received, lost and doubled on its own; of one image, the oldest first."""

    def __init__(self) -> None:
        self._flying: dict[Value, list[Envelope]] = {}

    @classmethod
    def of(cls, parameters: StepArguments) -> Self:
        """An empty one."""
        return cls()

    def send(self, envelope: Envelope) -> None:
        """See `Network`."""
        self._flying.setdefault(envelope.image, []).append(envelope)

    def receive(self, given: StepArguments) -> Envelope:
        """See `Network`."""
        copies = _named(self._flying, given)
        oldest = copies.pop(0)
        if not copies:
            del self._flying[oldest.image]
        return oldest

    def put_back(self, envelope: Envelope) -> None:
        """See `UndoableNetwork`."""
        self._flying.setdefault(envelope.image, []).insert(0, envelope)

    def lose(self, given: StepArguments) -> None:
        """See `Network`."""
        self.receive(given)

    def duplicate(self, given: StepArguments) -> None:
        """See `Network`."""
        copies = _named(self._flying, given)
        copies.append(copies[0])

    def lose_where(self, lost: Callable[[Envelope], bool]) -> None:
        """See `Network`."""
        kept = {
            i: [letter for letter in copies if not lost(letter)]
            for i, copies in self._flying.items()
        }
        self._flying = {image: copies for image, copies in kept.items() if copies}

    def variables(self, names: Iterable[str]) -> Mapping[str, Value]:
        """See `Network`."""
        return {"network": self.contents()}

    def contents(self, *kinds: type) -> FrozenBag[Value]:
        """The bag in the spec; with `kinds`, only its messages of these classes."""
        counted = {image: len(copies) for image, copies in self._flying.items()}
        return FrozenBag({i: n for i, n in counted.items() if not kinds or isinstance(i, kinds)})


class FifoNetwork:
    """A channel for every ordered pair of sites; nothing overtakes."""

    def __init__(self) -> None:
        self._channels: dict[tuple[str, str], list[Envelope]] = {}

    @classmethod
    def of(cls, parameters: StepArguments) -> Self:
        """Empty channels."""
        return cls()

    def send(self, envelope: Envelope) -> None:
        """See `Network`."""
        self._channels.setdefault((envelope.sender, envelope.to), []).append(envelope)

    def receive(self, given: StepArguments) -> Envelope:
        """See `Network`. Refused too where `given` names a message that is not the oldest."""
        channel = self._channel(given)
        if "message" in given and channel[0].image != given["message"]:
            raise StepRefused(f"{channel[0].image} is before {given['message']} in the channel")
        return channel.pop(0)

    def put_back(self, envelope: Envelope) -> None:
        """See `UndoableNetwork`."""
        self._channels[envelope.sender, envelope.to].insert(0, envelope)

    def lose(self, given: StepArguments) -> None:
        """Take the oldest message of a channel out."""
        self._channel(given).pop(0)

    def duplicate(self, given: StepArguments) -> None:
        """Put another copy of the oldest message of a channel behind it."""
        channel = self._channel(given)
        channel.insert(0, channel[0])

    def lose_where(self, lost: Callable[[Envelope], bool]) -> None:
        """See `Network`."""
        for channel in self._channels.values():
            channel[:] = [envelope for envelope in channel if not lost(envelope)]

    def variables(self, names: Iterable[str]) -> Mapping[str, Value]:
        """See `Network`."""
        every = tuple(names)
        return {"channels": {a: {b: self.channel(a, b) for b in every} for a in every}}

    def channel(self, sender: str, to: str) -> tuple[Value, ...]:
        """A channel in the spec, the oldest message first."""
        return tuple(envelope.image for envelope in self._channels.get((sender, to), ()))

    def _channel(self, given: StepArguments) -> list[Envelope]:
        sender = given["sender"].name
        to = given["to"].name
        channel = self._channels.get((sender, to))
        if not channel:
            raise StepRefused(f"nothing is on its way from {sender} to {to}")
        return channel


def _named(flying: Mapping[Value, T], given: StepArguments) -> T:
    """Look up the message that a step names, or refuse the step."""
    if given["message"] not in flying:
        raise StepRefused(f"{given['message']} is not in flight")
    return flying[given["message"]]

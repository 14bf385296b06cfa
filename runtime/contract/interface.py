"""The events and effects that all cores share."""

from __future__ import annotations

from collections.abc import Hashable, Iterable
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, ClassVar, Generic, Protocol, TypeVar

T_co = TypeVar("T_co", covariant=True)
K_co = TypeVar("K_co", bound=Hashable, covariant=True)


class ProtocolCore(Protocol):
    """A protocol's state machine, without sockets, clocks or disks."""

    def handle(self, event: Any, /) -> Iterable[object]:
        """Process an event and return its effects, or raise ProtocolError and change nothing."""


class _ErasedGeneric(Generic[T_co]):
    """`Send[Message]` is `Send` at run time, so that unions of effects work with `isinstance`."""

    def __class_getitem__(cls, _: object) -> type:
        return cls


@dataclass(frozen=True)
class Start:
    """Event: the core has been opened, fresh or from its log. It comes first, and once."""


@dataclass(frozen=True)
class Received(_ErasedGeneric[T_co]):
    """Event: a message arrived from `sender`. One message may arrive several times."""

    sender: str
    message: T_co


@dataclass(frozen=True)
class TimedOut(_ErasedGeneric[K_co]):
    """Event: a timer started by `SetTimer` expired."""

    timer: K_co


@dataclass(frozen=True)
class Clock:
    """Event: the local clock shows `now` ticks. It never goes back.

    Every core takes it. One that uses time, for leases say, needs it right before all other events.
    """

    now: int


@dataclass(frozen=True)
class Send(_ErasedGeneric[T_co]):
    """Effect: send a message. Each protocol documents the network faults that it tolerates."""

    to: str
    message: T_co


@dataclass(frozen=True)
class Persist(_ErasedGeneric[T_co]):
    """Effect: append a record to the log. If `forced`, later effects wait until it is durable."""

    record: T_co
    forced: bool = True


@dataclass(frozen=True)
class Discard:
    """Effect: drop the log entries with these keys."""

    keys: tuple[str, ...]


@dataclass(frozen=True)
class SetTimer(_ErasedGeneric[K_co]):
    """Effect: start a timer, or restart it if it is running. The driver chooses the duration."""

    timer: K_co


@dataclass(frozen=True)
class CancelTimer(_ErasedGeneric[K_co]):
    """Effect: stop a timer. Its `TimedOut` must not be delivered afterwards."""

    timer: K_co


class FollowUpEffect:
    """Base of effects that ask for an event: feed `event` once the earlier effects are done."""

    @property
    def event(self) -> object:
        """The event for the same core."""
        raise NotImplementedError


@dataclass(frozen=True)
class NamedKey:
    """Mixin for a timer event or effect whose key has the protocol's name, such as `transaction`.

    List it as the first base. The first field of the subclass then replaces the field `timer`,
    and drivers can still read it as `timer`.
    """

    if TYPE_CHECKING:
        timer: Any = field(init=False)
    else:
        timer: ClassVar = property(lambda self: getattr(self, self.__match_args__[0]))

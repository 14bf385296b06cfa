"""One site of a session: a core with its log, timers and history."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Mapping
from copy import copy, deepcopy
from dataclasses import dataclass, field, fields
from typing import Any, TypeVar

from quorate.runtime import contract
from quorate.runtime.storage import MemoryLog, StorageLog

from ..adapter import StepRefused
from ..evidence.record import impossible

T = TypeVar("T")


@dataclass(frozen=True)
class TimerEffects:
    """The effects that start and stop a timer, and the event of its expiry.

    `ran_out` is called with the key that identifies the timer at its site. That is the effect's
    first field, unless a function `key` extracts another.
    """

    start: type = contract.SetTimer
    stop: type = contract.CancelTimer
    ran_out: Callable[[Any], Any] = contract.TimedOut
    key: Callable[[Any], Hashable] | None = None
    lasts: Mapping[Hashable, int] = field(default_factory=dict)
    """Durations in a simulation, by key. Other timers last 100 to 200 units, at random.

    A message takes 1 to 10 units of that time, if nothing goes wrong.
    """

    def key_of(self, effect: Any) -> Hashable:
        """The key of the timer that an effect starts or stops."""
        if self.key is not None:
            return self.key(effect)
        first: Hashable = getattr(effect, fields(effect)[0].name)
        return first


def has(message: Any, values: Mapping[str, Any]) -> bool:
    """True if the message's fields have these values."""
    return all(getattr(message, name) == value for name, value in values.items())


@dataclass
class NodeUnderTest:
    """A core with its log and its timers.

    Invariants: 1. A site that is down has no timers and no memory. 2. `history` has all events and
    effects, and `outbox` all sent messages, oldest first; they and `first` survive crashes. 3.
    Events, effects, messages and the values in `memory` and `first` are immutable, so copies share
    them.
    """

    name: str
    core: Any
    """The current core, or the crashed one while the site is down."""
    up: bool = True
    log: MemoryLog = field(default_factory=MemoryLog)
    timers: set[Hashable] = field(default_factory=set)
    memory: dict[str, Any] = field(default_factory=dict)
    """The application's volatile state, for the adapter's use."""
    first: dict[str, Any] = field(default_factory=dict)
    """The values recorded by `note`."""
    crashes: int = 0
    journal: Any = None
    """The log's writer, if there is a `Vocabulary.journal`."""
    history: list[Any] = field(default_factory=list)
    outbox: list[Any] = field(default_factory=list)
    read: set[type] = field(default_factory=set)
    """The classes of effects and messages that the adapter has asked for; copies share it."""

    def __deepcopy__(self, memo: dict[int, Any]) -> NodeUnderTest:
        """An independent copy with the same history."""
        for entry in (*self.history, *self.outbox):
            memo[id(entry)] = entry
        copied = {f.name: getattr(self, f.name) for f in fields(self)}
        copied["log"] = memo.setdefault(id(self.log), self.log.copy())
        copied["core"] = deepcopy(self.core, memo)
        for name in ("timers", "memory", "first", "history", "outbox"):
            copied[name] = copy(copied[name])
        copied["journal"] = None  # another log, another journal
        return NodeUnderTest(**copied)

    @property
    def running(self) -> Any:
        """The core, or None while the site is down."""
        return self.core if self.up else None

    def crash(self) -> None:
        """Go down, and lose the timers, the memory and the unforced records."""
        self.up = False
        self.crashes += 1
        self._forget()
        self.log.crash()

    def wipe(self) -> None:
        """Lose the timers, the memory and the whole log."""
        self._forget()
        self.log = MemoryLog()

    def _forget(self) -> None:
        self.timers.clear()
        self.memory.clear()
        self.journal = None

    def end_timer(self, key: Hashable = None) -> Hashable:
        """Remove a running timer and return its key; without `key`, the only one."""
        if key is None:
            if len(self.timers) > 1:
                raise LookupError(f"{self.name} has several timers: {self.timers}")
            key = next(iter(self.timers), None)
        if key not in self.timers:
            named = f": {key}" if key else ""
            raise impossible(StepRefused(f"no timer is running at {self.name}{named}"))
        self.timers.remove(key)
        return key

    def note(self, **seen: Any) -> None:
        """Record in `first` the first value other than None given for each name."""
        for name, value in seen.items():
            if value is not None:
                self.first.setdefault(name, value)

    def surviving(self, load: Callable[[StorageLog], Iterable[T]]) -> tuple[T, ...]:
        """The records that a restart would load if the site crashed now, oldest first."""
        log = self.log.copy()
        log.crash()
        return tuple(load(log))

    def past(self, kind: type[T]) -> tuple[T, ...]:
        """All events or effects of a class that the site ever had, oldest first."""
        self.read.add(kind)
        return tuple(entry for entry in self.history if isinstance(entry, kind))

    def sent(self, kind: type[T], **fields: Any) -> tuple[T, ...]:
        """All messages of a class, with these fields, that the site ever sent, oldest first."""
        self.read.add(kind)
        return tuple(
            message for message in self.outbox if isinstance(message, kind) and has(message, fields)
        )


def ever(kind: type[Any], name: str) -> Callable[[NodeUnderTest], set[Any]]:
    """A function of sites: all values that a field of the events or effects of a class ever had."""
    return lambda site: {getattr(entry, name) for entry in site.past(kind)}

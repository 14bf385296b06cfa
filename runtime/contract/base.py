"""The base of cores that a driver can run without knowing their protocol."""

from __future__ import annotations

from collections.abc import Callable, Collection, Hashable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from difflib import get_close_matches
from functools import cached_property
from typing import Any, ClassVar, Generic, Self, TypeVar

from .calls import Call, Cancel, Inspect, Refusal, Reply
from .errors import LocalError, ProtocolError, RemoteError, UnknownOptionError
from .interface import Clock, Received, SetTimer, Start, TimedOut
from .json_codec import JsonCodec
from .message_codec import MessageCodec
from .persistence import CoreJournal, RecordLog
from .schema import alternatives, brief, checker, conform
from .setup import NodeSetup

E_co = TypeVar("E_co", covariant=True)


@dataclass(frozen=True, kw_only=True)
class CoreInterface:
    """A core's events as types, each a class or a union, and the way it stores its records."""

    messages: Any
    """The messages that it sends or receives. Those of a protocol have distinct names."""
    receives: Any = None
    """The messages that it receives, if not all of those."""
    requests: Any = None
    """The events that come from the application."""
    timers: Any = None
    """The keys of its timers."""
    durations: Mapping[Any, tuple[int, int]] = field(default_factory=dict)
    """The shortest and longest suitable time in milliseconds, by the key or class of a timer."""
    clock: bool = False
    """True if the core uses the time of `Clock`."""
    journal: Callable[[RecordLog], CoreJournal] = JsonCodec[object]({}).journal
    """Creates the reader and writer of a log. By default the core stores nothing."""

    @cached_property
    def codec(self) -> MessageCodec:
        """The codec of the messages."""
        return MessageCodec(self.messages)

    @cached_property
    def request_types(self) -> Mapping[str, type]:
        """The classes of the requests, by name."""
        own = alternatives(self.requests) if self.requests else ()
        return {one.__name__: one for one in (*own, Inspect)}

    @cached_property
    def _message(self) -> Callable[[Any], Any]:
        return _gate(self.receives or self.messages, RemoteError, "message")

    @cached_property
    def _timer(self) -> Callable[[Any], Any]:
        return _gate(self.timers, LocalError, "timer")

    @cached_property
    def _request(self) -> Callable[[Any], Any]:
        return _gate(self.requests, LocalError, "event")

    @cached_property
    def _called(self) -> Callable[[Any], Any]:
        return _gate(self.requests, LocalError, "request", portable=True)


def _gate(
    kind: Any, error: type[ProtocolError], noun: str, *, portable: bool = False
) -> Callable[[Any], Any]:
    """A function that returns a value with exactly a type, or raises."""
    check = checker(kind, portable=portable) if kind else lambda _: False

    def admit(value: Any) -> Any:
        if check(value):
            return value
        if not kind:
            raise error(f"the core cannot take this {noun}: {brief(value)}")
        try:
            return conform(value, kind, portable=portable)
        except ValueError as wrong:
            raise error(f"the core cannot take this {noun}: {wrong}") from None

    return admit


class BaseCore(Generic[E_co]):
    """Checks each event against `interface`, and takes `Start`, `Clock`, `Call` and `Cancel`.

    A subclass sets `interface`, and defines `_open` and `_handle`. If a request completes in a
    later step, `_awaits` gives it a key, and `_answers` or `_outcomes` give that key's outcome.
    """

    interface: ClassVar[CoreInterface]

    # These have defaults here, since constructors need not call that of the base.
    __first: Sequence[Any] = ()
    """The effects of recovery that `Start` has yet to return."""
    __running: bool | None = None
    """False from `open` to `Start`, then True. None if a constructor was called directly."""
    __time = 0
    __calls: dict[Hashable, list[Hashable]] | None = None
    """The ids of the open calls, by the key that they await."""

    @classmethod
    def open(cls, setup: NodeSetup, records: Iterable[Any] = ()) -> Self:
        """Create a core, or recover it from its journal's records. `Start` comes next.

        Raises LocalError for a wrong setup, and a ProtocolError for records that do not fit.
        """
        setup = replace(setup)
        try:
            core, first = cls._open(setup, tuple(records))
        except ValueError as error:  # as constructors and classes of options raise it
            raise LocalError(str(error)) from error
        if unknown := sorted(setup.options.keys() - setup.known):
            known = sorted(setup.known)
            close = get_close_matches(unknown[0], known, 1)
            hint = f" (did you mean {close[0]!r}?)" if close else ""
            listed = ", ".join(known) or "none"
            raise UnknownOptionError(f"no option {unknown[0]!r}{hint}: there are {listed}")
        core.__first = first
        core.__running = False
        core.__time = setup.now
        return core

    def handle(self, event: object) -> Sequence[E_co]:
        """Process an event and return its effects, or raise a ProtocolError and change nothing."""
        if self.__running is False and not isinstance(event, Start):
            raise LocalError(f"Start comes first, not {brief(event)}")
        if isinstance(event, Received):
            if not isinstance(event.sender, str):
                raise LocalError(f"a sender is a name, not {brief(event.sender)}")
            message = self.interface._message(event.message)
            if message is not event.message:
                event = Received(event.sender, message)
            effects = self._handle(event)
        elif isinstance(event, Clock):
            effects = self.__tick(event)
        elif isinstance(event, Call):
            effects = self.__call(event)
        elif isinstance(event, TimedOut):
            self.interface._timer(event.timer)
            effects = self._handle(event)
        elif isinstance(event, Start):
            effects = self.__start()
        elif isinstance(event, Cancel):
            effects = self.__cancel(event.id)
        else:
            effects = self._handle(self.interface._request(event))
        return self.__with_answers(effects) if self.__calls else effects

    def duration(self, timer: SetTimer[Any]) -> tuple[int, int]:
        """The range of milliseconds from which a driver draws the duration of a timer."""
        known = self.interface.durations
        return known.get(timer.timer) or known.get(type(timer.timer)) or (100, 200)

    def report(self) -> dict[str, Any]:
        """The core's role and results so far, as a few values that JSON can hold."""
        return {}

    # For subclasses

    @property
    def _from_setup(self) -> bool:
        """True if the core came from `open`, so that its driver knows nothing of the protocol."""
        return self.__running is not None

    @classmethod
    def _open(cls, setup: NodeSetup, records: Sequence[Any]) -> tuple[Self, Sequence[Any]]:
        """The core and the effects of its recovery."""
        raise NotImplementedError

    def _start(self) -> Sequence[Any]:
        """The effects of `Start`, after those of recovery."""
        return ()

    def _handle(self, event: Any) -> Sequence[Any]:
        """Process a message, time-out or request of the declared types; `Clock` if it is used."""
        raise NotImplementedError

    def _awaits(self, request: Any, effects: Sequence[Any]) -> Hashable | None:
        """The key of the answer to a request that had these effects; None if it is complete."""
        return None

    def _result(self, request: Any, effects: Sequence[Any]) -> object:
        """The result of a request that is complete at once, or a LocalError."""
        return None

    def _answers(self, effect: Any) -> tuple[Hashable, object] | None:
        """The key that an effect answers, with the result or a LocalError."""
        return None

    def _outcomes(self, keys: Collection[Hashable]) -> Iterable[tuple[Hashable, object]]:
        """Outcomes for awaited keys that follow from the state after a step, not from an effect."""
        return ()

    def _abandon(self, key: Hashable) -> Sequence[Any]:
        """Stop working on a request whose last call was cancelled, if that is possible."""
        return ()

    # The common events

    def __start(self) -> Sequence[Any]:
        if self.__running:
            raise LocalError("Start comes once")
        effects = self._start()
        if self.__running is None:
            return effects
        first = self.__first
        self.__first = ()
        self.__running = True
        return (*first, *effects)

    def __tick(self, event: Clock) -> Sequence[Any]:
        if type(event.now) not in (int, float):
            raise LocalError(f"a time is a number, not {brief(event.now)}")
        # A core that uses time got the first from its constructor, and compares with that itself.
        if (self.__time or not self.interface.clock) and event.now < self.__time:
            raise LocalError(f"the clock went back from {self.__time} to {event.now}")
        effects = self._handle(event) if self.interface.clock else ()
        self.__time = event.now
        return effects

    def __call(self, call: Call) -> Sequence[Any]:
        if isinstance(call.request, Inspect):
            return (Reply(call.id, self.report()),)
        try:
            request = self.interface._called(call.request)
            effects = self._handle(request)
        except LocalError as error:
            return (Refusal.of(call.id, error),)
        key = self._awaits(request, effects)
        if key is None:
            return (*effects, _answer(call.id, self._result(request, effects)))
        if self.__calls is None:
            self.__calls = {}
        self.__calls.setdefault(key, []).append(call.id)
        return effects

    def __cancel(self, call: Hashable) -> Sequence[Any]:
        calls = self.__calls or {}
        for key in [key for key, ids in calls.items() if call in ids]:
            calls[key].remove(call)
            if not calls[key]:
                del calls[key]
                return self._abandon(key)
        return ()

    def __with_answers(self, effects: Sequence[Any]) -> Sequence[Any]:
        assert self.__calls is not None
        answered: list[Any] = []
        for effect in effects:
            answered.append(effect)
            if answer := self._answers(effect):
                answered += self.__close_calls(*answer)
        for answer in list(self._outcomes(self.__calls)):
            answered += self.__close_calls(*answer)
        return tuple(answered)

    def __close_calls(self, key: Hashable, outcome: object) -> list[Reply | Refusal]:
        ids = self.__calls.pop(key, ()) if self.__calls else ()
        return [_answer(one, outcome) for one in ids]


def _answer(call: Hashable, outcome: object) -> Reply | Refusal:
    return Refusal.of(call, outcome) if isinstance(outcome, LocalError) else Reply(call, outcome)

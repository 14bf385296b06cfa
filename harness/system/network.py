"""Holds the messages that the code has sent, until a step of the spec takes them.

It has no rules of its own. A message leaves when the spec's step removes it from the variable, so
one mechanism follows sets, bags and queues in both languages. Only the code adds messages.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

from quorate.language.values.core import FrozenBag, Value
from quorate.language.values.tla import TlaValue
from quorate.support.suggestions import unknown
from quorate.traces.formatting import show
from quorate.traces.plain_values import as_mapping

from ..adapter import StepRefused
from ..evidence.record import impossible
from .keys import current_key
from .sockets import Packet
from .values import SpecValues

_SAME: Any = object()


@dataclass(eq=False)
class HeldMessage:
    """A message in the spec's form, with that which the code has sent."""

    message: Value
    payload: Any


class Taken(NamedTuple):
    """A message that a step concerns, with its place in a network. It `stays` or has left."""

    network: Network
    held: HeldMessage
    place: int
    stays: bool


class Network:
    """The messages in the spec's variable that has the name of this attribute.

    The variable is a set, a sequence or a bag, or a map of those, as `self.inbox[to]` is. Give
    `bag=True` for a bag in a TLA+ module, whose empty value looks like a sequence.

    The variable must be empty at first, since only the code adds messages. A message leaves when a
    step of the spec removes it. A step that is no fault is refused if the code has not sent its
    message. In a set, a message that is sent again replaces the earlier payload.

    For code with its own sockets, give the adapter a method `intercept(sender, to, data)`. It gets
    the names of two hosts, and each datagram or write that passes between them. If it gives that
    very `data` to `send` as the payload, the bytes arrive when the spec delivers the message, over
    a new connection if theirs has ended. Other bytes, such as a heartbeat that the spec lacks,
    arrive at once. If `data` is not yet a whole message, raise `EOFError`, and it comes again with
    the next write appended.
    """

    def __init__(self, *, bag: bool = False) -> None:
        self._is_bag = bag
        self._is_set = False
        self._variable = ""
        self._keys: tuple[Value, ...] = ()
        self._values: SpecValues
        self._parts: dict[Value, Network] = {}
        self._by_key = defaultdict[int, list[HeldMessage]](list)

    @property
    def _held(self) -> list[HeldMessage]:
        return self._by_key[current_key()]

    def send(self, message: Any, payload: Any = _SAME, *, key: int | None = None) -> None:
        """Hold a message, which is written as in the spec.

        Its delivery gets the `payload`, which by default is the message itself. With several keys,
        it belongs to the `current_key`, unless you give the number of another.
        """
        if self._parts:
            raise TypeError(f"`{self._variable}` is a map: write `self.{self._variable}[to].send`")
        shown = self._values.message(self._variable, len(self._keys), message)
        queue = self._held if key is None else self._by_key[key]
        for older in [held for held in queue if self._is_set and held.message == shown]:
            queue.remove(older)
            if isinstance(older.payload, Packet):
                older.payload.leave()
        if isinstance(payload, Packet):
            payload.is_held = True
        queue.append(HeldMessage(shown, message if payload is _SAME else payload))

    def __getitem__(self, key: Any) -> Network:
        """The part behind a key of the variable."""
        names = {str(self._values.plain(own)): part for own, part in self._parts.items()}
        name = str(list(key) if isinstance(key, tuple) and str(key) not in names else key)
        if name not in names:
            raise KeyError(str(unknown(f"key of {self._variable}", name, names)))
        return names[name]

    # -- for the session ---------------------------------------------------------------------------

    def opened(
        self, variable: str, initial: Value, values: SpecValues, keys: tuple[Value, ...] = ()
    ) -> Network:
        """An empty network for one run, in the shape of the variable's initial value."""
        made = Network(bag=self._is_bag or isinstance(initial, FrozenBag))
        made._variable = variable
        made._keys = keys
        made._values = values
        made._is_set = isinstance(initial, frozenset)
        if not isinstance(initial, frozenset | tuple | Mapping):
            raise TypeError(f"`{variable}` is no set, sequence or bag, so it is no `Network`")
        if _has_parts(initial):
            for key, part in _entries(initial).items():
                made._parts[key] = self.opened(variable, part, values, (*keys, key))
        return made

    def shown(self, initial: Value) -> Value:
        """The value of the variable."""
        if self._parts:
            firsts = _entries(initial)
            parts = {key: part.shown(firsts[key]) for key, part in self._parts.items()}
            return list(parts.values()) if isinstance(initial, tuple) else parts
        messages = [held.message for held in self._held]
        if not isinstance(initial, TlaValue):
            kind = FrozenBag if self._is_bag else type(initial)
            return kind(Counter(messages) if self._is_bag else messages)
        if not self._is_bag:
            return messages
        distinct = [x for at, x in enumerate(messages) if x not in messages[:at]]
        return {"#map": [[message, messages.count(message)] for message in distinct]}

    def take(
        self, before: Value, after: Value, arguments: Sequence[Value], *, is_fault: bool
    ) -> list[Taken]:
        """Remove the messages that a step removes. If there are none, find the one that it names.

        Raises StepRefused if the code has not sent it, unless the step is a fault.
        """
        taken: list[Taken] = []
        queues = list(self._queues(before, after))
        try:
            for queue, old, new in queues:
                is_ordered = not (queue._is_set or queue._is_bag)
                for index, message in _removed(old, new, is_ordered=is_ordered):
                    if found := queue._find(message, index, is_needed=not is_fault):
                        del queue._held[found.place]
                        taken.append(found._replace(stays=False))
        except StepRefused:
            put_back(taken)
            raise
        if taken or is_fault:
            return taken
        queues.sort(key=lambda entry: -sum(key in arguments for key in entry[0]._keys))
        named = ((queue, x) for queue, old, _ in queues for x in arguments if x in old)
        found = next((queue._find(x, 0, is_needed=True) for queue, x in named), None)
        return [found] if found else []

    def duplicate(self, before: Value, after: Value) -> None:
        """Copy the messages of which a step leaves more copies."""
        for queue, old, new in self._queues(before, after):
            if old != new:
                found = (queue._find(message, at, is_needed=True) for at, message in enumerate(new))
                queue._held[:] = [one.held for one in found if one]

    def _queues(self, before: Value, after: Value) -> Iterator[tuple[Network, Value, Value]]:
        """The parts that hold messages, each with those that the spec has in two states."""
        if not self._parts:
            yield self, self._listed(before), self._listed(after)
            return
        old = _entries(before)
        new = _entries(after)
        for key, part in self._parts.items():
            yield from part._queues(old[key], new[key])

    def _listed(self, value: Value) -> Value:
        return list(Counter(_entries(value)).elements()) if self._is_bag else value

    def _find(self, message: Value, index: int, *, is_needed: bool) -> Taken | None:
        """The copy at an index or, if that is another message, the oldest."""
        agrees = self._values.agrees
        places = [at for at, held in enumerate(self._held) if agrees(held.message, message)]
        if places:
            at = index if index in places else places[0]
            return Taken(self, self._held[at], at, stays=True)
        if is_needed:
            raise impossible(StepRefused(f"{show(message)} is not in flight"))
        return None


def put_back(taken: Sequence[Taken]) -> None:
    """Return messages to their networks."""
    for one in reversed(taken):
        if not one.stays:
            one.network._held.insert(one.place, one.held)


def _removed(old: Value, new: Value, *, is_ordered: bool) -> Iterable[tuple[int, Value]]:
    """The messages that a step removes, each with its index once the earlier ones have left."""
    if old is new or not old:
        return ()
    if isinstance(old, frozenset):
        return ((0, message) for message in old if message not in new)
    if not is_ordered:
        missing: Counter[Value] = Counter(old) - Counter(new)
        return ((0, message) for message in missing.elements())
    removed: list[tuple[int, Value]] = []
    kept = 0
    for message in old:
        if kept < len(new) and new[kept] == message:
            kept += 1
            continue
        index = kept
        while index and new[index - 1] == message:  # Of equal neighbours, the oldest leaves.
            index -= 1
        removed.append((index, message))
    return removed


def _has_parts(value: Value) -> bool:
    """True for a map to sets, to empty sequences or bags, or to such maps."""
    if not (isinstance(value, tuple | Mapping) and value):
        return False
    return all(
        isinstance(part, frozenset) or _has_parts(part) or part in ((), {})
        for part in _entries(value).values()
    )


def _entries(value: Value) -> Mapping[Value, Value]:
    return value if isinstance(value, Mapping) else as_mapping(value)

"""Numbers of a state: the methods that rates and means name, and the copies of a message."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from numbers import Real
from typing import Any

from quorate.language.base.kinds import Kind
from quorate.language.cpython.semantics import CPythonSemantics
from quorate.language.instance import Instance
from quorate.language.ir.capacity import parts
from quorate.language.ir.nodes import Action, Apply, Change, Mutate, Op, Require
from quorate.language.ir.types import BagType, SeqType
from quorate.language.ir.walk import find, state_read, state_written
from quorate.language.reference import ReferenceSemantics
from quorate.language.roles.table import Role
from quorate.language.values.core import FrozenBag, Node, State, Value
from quorate.language.values.labels import Label, Trapped
from quorate.support.errors import abridged
from quorate.traces.formatting import is_record, record_fields, show

from ...errors import FailingSpec

_OF_MESSAGES = Kind.DELIVER, Kind.DROP, Kind.DUPLICATE
_TAKING = Change.REMOVE, Change.DISCARD, Change.POP_FIRST, Change.POP_LAST
_LARGEST = 1e30

Copies = dict[tuple[Value, ...], int]
"""Numbers of copies, by the name of a variable, the keys within it, and last the element."""


def state_text(instance: Instance, state: State) -> str:
    """The values of a state in one line."""
    both = zip(instance.ir.variables, state, strict=True)
    return abridged(", ".join(f"{one.name}={show(value)}" for one, value in both), 200)


def number_of(instance: Instance, name: str) -> Callable[[State], float]:
    """A method, property or variable as a function of states, which raises SpecProblem.

    CPython evaluates it, so that it may use floats and `math`.
    """
    semantics = instance.reference()
    assert isinstance(semantics, ReferenceSemantics | CPythonSemantics)

    def measured(live: Any) -> object:
        found = getattr(live, name)
        return found() if callable(found) else found

    def number(state: State) -> float:
        place = None
        try:
            value = semantics.value_of(measured, state)
            if isinstance(value, Real) and 0 <= float(value) <= _LARGEST:
                return float(value)
            problem = f"must be a number from 0 to {_LARGEST:g}, not {abridged(repr(value), 60)}"
        except Trapped as trapped:
            problem = f"has no value: {trapped.trap.message}"
            place = trapped.trap.place
        where = state_text(instance, state)
        raise FailingSpec(f"{name} of {instance.name} {problem} ({where})", place)

    return number


class MessageCopies:
    """Finds how many equal messages a step stands for: the spec takes one step for all of them.

    They lie in a bag, or in a list or a dict of counts that a step of the network uses as one.
    `actions` need their labels. `unclear` has actions and variables whose copies were not counted.
    """

    def __init__(self, instance: Instance, first: State) -> None:
        ir = instance.ir
        self._compiled = instance.compiled
        moving = [one for one in ir.actions if one.kind in _OF_MESSAGES]
        self._names = [one.name for one in ir.variables]
        self._like_bags = {name for one in moving for name in _used_as_bags(one)}
        taken = (one for one in find(tuple(moving), Mutate) if one.change in _TAKING)
        declared = instance.roles.declared.get(Role.NETWORK)
        named = ("network",) if declared is None else declared  # as in the library
        self._networks = {*named, *self._like_bags, *(one.place.var for one in taken)}
        self._lacks_network = declared is None and self._networks.isdisjoint(self._names)
        self.unclear: set[tuple[str, str]] = set()
        if self._compiled:
            bags = (v for v in ir.variables if any(isinstance(t, BagType) for t in parts(v.type)))
            self._holders = self._like_bags | {one.name for one in bags}
            used = ((one, state_read(one) | state_written(one.body)) for one in ir.actions)
            self.actions = {one.name for one, names in used if names & self._holders}
        else:
            self._holders = set(self._names)
            has_bag = any(any(_collections((), one, loosely=False)) for one in first)
            self.actions = {one.name for one in (ir.actions if has_bag else moving)}

    def _certain(self, state: State) -> Copies:
        found: Copies = {}
        for name, value in zip(self._names, state, strict=True):
            if name in self._holders:
                found |= _copies(name, value, loosely=name in self._like_bags and not _tally(value))
        return found

    def _possible(self, state: State) -> Copies:
        """Also numbers that may count messages and, without the IR, lists that may be queues."""
        found: Copies = {}
        for name, value in zip(self._names, state, strict=True):
            if type(value) is int and name in self._like_bags:
                found[name, None] = value
            elif name in self._holders:
                found |= _copies(name, value, loosely=name in self._like_bags or not self._compiled)
        return found

    def has_copies(self, state: State) -> bool:
        """True if some step from a state may stand for several."""
        return max(self._possible(state).values(), default=0) > 1

    def count(self, label: Label, before: State, after: State) -> int:
        """The copies of the message that a step takes, doubles, or reads from the network."""
        old = self._certain(before)
        new = self._certain(after)
        change = {key: new.get(key, 0) - count for key, count in old.items()}
        named = [key for key in old if any(key[-1] == value for _, value in label.parameters)]
        found = [key for key in named if change[key] == -1]
        if label.kind in _OF_MESSAGES and not found:
            way = 1 if label.kind is Kind.DUPLICATE else -1
            found = [key for key in old if change[key] == way and key[-1] not in label.choices]
            found = found or [key for key in named if not change[key] and key[0] in self._networks]
        if len({(key[-1], old[key]) for key in found}) == 1:
            return old[found[0]]
        if self._lacks_network:  # Any variable that holds the step's message may be one.
            found = found or named
        new = self._possible(after)
        for key, count in self._possible(before).items():
            is_message = label.kind in _OF_MESSAGES or key[0] in self._networks
            if is_message and count > 1 and (key in found or new.get(key) == count - 1):
                self.unclear.add((label.action, str(key[0])))
        return 1


def _used_as_bags(action: Action) -> frozenset[str]:
    """The lists that an action searches with `in` and changes, or the counts it tests and lowers.

    An action that finds its message in a set, a bag or a queue has neither.
    """
    if any(one.change in _TAKING for one in find(action, Mutate)):
        return frozenset()
    tests = [one.args[0] for one in find(action, Apply) if one.op is Op.CONTAINS]
    written = state_written(action.body)
    if state_read(tuple(tests)):
        return written & state_read(tuple(one for one in tests if isinstance(one.type, SeqType)))
    lowered = state_read(tuple(one.args[0] for one in find(action, Apply) if one.op is Op.SUB))
    return written & lowered & state_read(tuple(find(action, Require)))


def _tally(value: Value) -> bool:
    """True for a dict with a number for each node or index, which may count other things."""
    while isinstance(value, Mapping) and value:
        key, value = next(iter(value.items()))
        if type(value) is int:
            return isinstance(key, Node) or type(key) is int
    return False


def _copies(name: str, value: Value, *, loosely: bool) -> Copies:
    bags = _collections((name,), value, loosely=loosely)
    return {(*place, one): count for place, bag in bags for one, count in bag.items() if count}


def _collections(
    place: tuple[Value, ...], value: Value, *, loosely: bool
) -> Iterator[tuple[tuple[Value, ...], Mapping[Value, int]]]:
    """The bags within a value, each with its place; `loosely`, also lists and dicts of ints."""
    if isinstance(value, Mapping):
        if isinstance(value, FrozenBag) or (loosely and set(map(type, value.values())) == {int}):
            yield place, value
            return
        inside = list(value.items())
    elif is_record(value):
        inside = list(record_fields(value))
    elif isinstance(value, tuple):
        yield from [(place, Counter(value))] if loosely else ()
        inside = list(enumerate(value))
        loosely = False
    else:
        return
    for key, inner in inside:
        yield from _collections((*place, key), inner, loosely=loosely)

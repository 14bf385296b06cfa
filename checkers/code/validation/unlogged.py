"""Steps and choices that no search has to take: those that only lose messages.

A set of messages may as well keep what was lost or has arrived: it stays in flight for ever. That
holds as long as it keeps no others out. So each such set comes with its room.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

from quorate.language.ir import nodes
from quorate.language.ir.capacity import capacity_of
from quorate.language.ir.signatures import max_size
from quorate.language.ir.types import BagType, SeqType, SetType, cardinality
from quorate.language.ir.walk import locals_bound, parts_of, state_read, statements_of

from .log import LogEvent
from .patterns import SubsetPattern

_TAKES = (nodes.Change.DISCARD, nodes.Change.REMOVE)


def capacities(ir: nodes.SpecIR, events: Sequence[LogEvent]) -> dict[str, float]:
    """The sets that may keep what is taken out of them: whatever is possible stays so.

    Each with the number of elements from which on they may keep others out.
    """
    growing = (one.name for one in ir.variables if _may_grow(one.name, ir, events))
    return {name: _capacity(name, ir) for name in growing}


def needless(action: nodes.Action, growing: Collection[str]) -> bool:
    """True if omitting this step never makes a run impossible.

    So it is where the step only takes elements out of a set that may keep them.
    """
    variables = set(_taken_from(action.body))
    return len(variables) == 1 and variables <= set(growing)


def keeping(ir: nodes.SpecIR, growing: Collection[str]) -> nodes.SpecIR:
    """The spec without choices to take something out of a set that may keep it.

    Such is what becomes of a message that has arrived, in a network that may deliver it again. Each
    would double the states that are possible.
    """
    if not growing:
        return ir
    actions = []
    for one in ir.actions:
        read = Counter(part.name for part in parts_of(one.body) if isinstance(part, nodes.Local))
        actions.append(replace(one, body=_without_taking(one.body, set(growing), read)))
    return replace(ir, actions=tuple(actions))


def _without_taking(
    body: tuple[nodes.Stmt, ...], growing: set[str], read: Mapping[str, int]
) -> tuple[nodes.Stmt, ...]:
    left: list[nodes.Stmt] = []
    for stmt in body:
        match stmt:
            case nodes.If(condition, then, ()) if (
                left
                and isinstance(left[-1], nodes.Choose)
                and set(_taken_from(then)) <= growing
                and read[left[-1].binder.name] == 1
                and _keeps_its_locals(then, read)
                and _is_open(condition, left[-1])
            ):
                left.pop()
            case nodes.If(_, then, orelse):
                yes, no = (_without_taking(arm, growing, read) for arm in (then, orelse))
                left.append(replace(stmt, then=yes, orelse=no))
            case _:
                left.append(stmt)
    return tuple(left)


def _keeps_its_locals(body: tuple[nodes.Stmt, ...], read: Mapping[str, int]) -> bool:
    """True where no local that these statements set is read elsewhere."""
    inside = Counter(part.name for part in parts_of(body) if isinstance(part, nodes.Local))
    return all(read[name] == inside[name] for name in locals_bound(body))


def _is_open(condition: nodes.Expr, choice: nodes.Choose) -> bool:
    """True if a condition tests for one chosen constant, and another could be chosen."""
    match condition, choice.binder.source:
        case (
            nodes.Apply(op=nodes.Op.EQ, args=(nodes.Local(name=name), nodes.Const(value=wanted))),
            nodes.Apply(op=nodes.Op.SET, args=options),
        ):
            others = (
                one for one in options if isinstance(one, nodes.Const) and one.value != wanted
            )
            return name == choice.binder.name and choice.binder.condition is None and any(others)
    return False


def _may_grow(variable: str, ir: nodes.SpecIR, events: Iterable[LogEvent]) -> bool:
    """True if extra elements in a set disable no step, capacity aside."""
    if not isinstance(ir.variable(variable).type, SetType):
        return False
    told = (one.pattern for event in events for one in event.told if one.variable == variable)
    if not all(isinstance(one, SubsetPattern) for one in told):
        return False
    return all(_asks_only(stmt, variable) for other in ir.actions for stmt in other.body)


def _capacity(variable: str, ir: nodes.SpecIR) -> float:
    """The elements that a set has before it may keep others out."""
    kind = ir.variable(variable).type
    assert isinstance(kind, SetType)
    bounded = kind.capacity is not None and kind.capacity < cardinality(kind.element)
    sizes: list[float] = [kind.capacity or 0] if bounded and not capacity_of(kind) else [math.inf]
    for action in ir.actions:
        for part in parts_of(action.body):
            match part:
                case nodes.Apply(op=nodes.Op.LT, args=(size, nodes.Const(value=int(most)))):
                    if variable in state_read(size):
                        sizes.append(most)
    # A step that sends several messages may run out of room halfway.
    return min(sizes) - max((_most_put(one.body, variable) for one in ir.actions), default=0)


def _most_put(body: Iterable[nodes.Stmt], variable: str) -> int:
    """An upper bound of the elements that statements put into a set."""
    most = 0
    for stmt in body:
        match stmt:
            case nodes.Mutate(nodes.Change.ADD, place) if place.var == variable:
                most += 1
            case nodes.Mutate(nodes.Change.UNITE, place, (more,)) if place.var == variable:
                most += _most_elements(more)
            case nodes.If(_, then, orelse):
                most += max(_most_put(then, variable), _most_put(orelse, variable))
            case nodes.For(binder, inner):
                most += _most_elements(binder.source) * _most_put(inner, variable)
    return most


def _most_elements(collection: nodes.Expr) -> int:
    assert isinstance(collection.type, SetType | SeqType | BagType)
    return max_size(collection.type)


def _taken_from(body: Iterable[nodes.Stmt]) -> Iterator[str | None]:
    """The variables that statements take elements out of; None for any other change."""
    for stmt in statements_of(body):
        match stmt:
            case nodes.Mutate(change, place) if change in _TAKES and not place.steps:
                yield place.var
            case nodes.Assign() | nodes.Mutate():
                yield None


def _asks_only(stmt: nodes.Stmt, variable: str) -> bool:
    """True if a statement stays enabled when the set has more elements."""
    match stmt:
        case nodes.Require(condition):
            return _grows(condition, variable)
        case nodes.If(condition, then, orelse):
            inner = all(_asks_only(one, variable) for one in (*then, *orelse))
            return inner and variable not in state_read(condition)
        case nodes.For(binder, body):
            inner = all(_asks_only(one, variable) for one in body)
            return inner and variable not in state_read(binder)
        case nodes.Mutate(_, place, args):
            return variable not in state_read((place.steps, args))
        case nodes.Assign(place, value):
            return place.var != variable and variable not in state_read((place.steps, value))
    return variable not in state_read(stmt)


def _grows(condition: nodes.Expr, variable: str) -> bool:
    """True if a condition is monotonic in the set, capacity aside."""
    match condition:
        case nodes.Apply(_, nodes.Op.AND | nodes.Op.OR, args):
            return all(_grows(arg, variable) for arg in args)
        case nodes.Apply(_, nodes.Op.CONTAINS, (nodes.Var(), element)):
            return variable not in state_read(element)
        case nodes.Apply(
            _, nodes.Op.LT, (nodes.Apply(_, nodes.Op.COERCE, (size,)), nodes.Const() as capacity)
        ):
            return _grows(replace(condition, args=(size, capacity)), variable)
        case nodes.Apply(
            _, nodes.Op.LT, (nodes.Apply(_, nodes.Op.SIZE, (nodes.Var(),)), nodes.Const())
        ):
            return True
    return variable not in state_read(condition)

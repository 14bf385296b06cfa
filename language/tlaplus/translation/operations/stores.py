"""Stores the new values of variables, in place where they derive from the old ones."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial

from quorate.language.ir import nodes
from quorate.language.ir.nodes import Change, Op, Stmt
from quorate.language.ir.walk import find, rewritten, state_read, state_written

from ..building import loops
from ..building.builder import Arm
from ..building.context import Context, identity
from ..building.symbolic import Concatenated, Conditional, Restricted, Symbolic, United, Updated
from ..inference.encoding import option_of, pair_of, type_of
from ..inference.shapes import Partials, Sequences, Sets, Shape, Tables
from . import sequences, sets
from .functions import position


@dataclass(frozen=True)
class Place:
    """A variable or a part of one, with the value that it holds; None in an initial state."""

    variable: str
    shape: Shape
    old: Symbolic | None
    steps: tuple[nodes.Key | nodes.Index, ...] = ()

    @property
    def path(self) -> nodes.Path:
        """The place in the IR."""
        return nodes.Path(self.variable, self.steps, type_of(self.shape))

    def holds(self, value: Symbolic) -> bool:
        """True if a value is the one that is there."""
        return self.old is not None and identity(value) == identity(self.old)

    def is_origin_of(self, value: Symbolic) -> bool:
        """True if changes in place lead from the value that is there to another."""
        match value, self.shape:
            case _ if self.holds(value):
                return True
            case Conditional(_, arms), _:
                return any(self.is_origin_of(arm.result) for arm in arms)
            case Updated(_, origin, _, _, old), Tables() | Sequences() | Partials():
                is_possible = old is not None or isinstance(self.shape, Partials)
                return is_possible and self.is_origin_of(origin)
            case United(_, left, right), Sets():
                return self.is_origin_of(left) or self.is_origin_of(right)
            case Restricted(_, origin, right, False), Sets():
                return not sets.is_space(right) and self.is_origin_of(origin)
            case Concatenated(_, origin), Sequences():
                return self.is_origin_of(origin)
        return False


def store_all(code: Context, changes: Sequence[tuple[Place, Symbolic]]) -> None:
    """Store some values at once. A variable that is read after its change is copied first."""

    def write() -> None:
        for place, value in changes:
            _store(code, place, value)

    for _, value in changes:
        code.will_build(value, code.block)
    statements = tuple(code.nested(write)[0].statements)
    if stale := _read_after_change(statements, set()):
        variables = {var.name: var for var in find(statements, nodes.Var)}
        copies = {name: code.local(variables[name].type) for name in sorted(stale)}
        for name, copy in copies.items():
            code.assign(copy, variables[name])
        statements = rewritten(statements, nodes.Var, lambda var: copies.get(var.name, var))
    code.block.statements += statements


def _read_after_change(statements: Sequence[Stmt], changed: set[str]) -> set[str]:
    stale: set[str] = set()
    for statement in statements:
        if isinstance(statement, nodes.If):
            stale |= changed & state_read(statement.condition)
            for arm in (statement.then, statement.orelse):
                stale |= _read_after_change(arm, set(changed))
        elif isinstance(statement, nodes.For):
            stale |= (changed | state_written(statement.body)) & state_read(statement)
        elif changed:
            stale |= changed & state_read(statement)
        changed |= state_written([statement])
    return stale


def _store(code: Context, place: Place, value: Symbolic) -> bool:
    if place.holds(value):
        return True
    match value:
        case _ if not place.is_origin_of(value):
            code.emit(nodes.Assign(place.path, code.converted(value, place.shape)))
        case Conditional():
            _emit_arms(code, code.cases(value, partial(_store, code, place)))
        case Updated():
            _store(code, place, value.function)
            _update(code, place, value)
        case United(_, left, right):
            is_left = place.is_origin_of(left)
            _store(code, place, left if is_left else right)
            _change_set(code, place, Change.ADD, right if is_left else left)
        case Restricted(_, left, right):
            _store(code, place, left)
            _change_set(code, place, Change.DISCARD, right)
        case Concatenated(_, left, right):
            _store(code, place, left)
            loops.repeat(code, partial(_append, code, place, right))
    return True


def _emit_arms(code: Context, arms: Sequence[Arm[bool]]) -> None:
    """Run the block of the arm whose condition holds."""
    statements = tuple(arms[-1].block.statements)
    for arm in reversed(arms[:-1]):
        statements = (nodes.If(arm.condition, tuple(arm.block.statements), statements),)
    code.block.statements += statements


def _update(code: Context, place: Place, update: Updated) -> None:
    shape = place.shape
    assert isinstance(shape, Tables | Sequences | Partials)
    if isinstance(shape, Sequences):
        steps = (*place.steps, nodes.Index(position(code, update.key)))
    else:
        key = code.held(update.key, shape.key)
        steps = (*place.steps, nodes.Key(key))
    if not isinstance(shape, Partials):
        _store(code, Place(place.variable, shape.value, update.old, steps), update.value)
        return
    result = code.held(update.value, shape.value)
    if shape.has_slots:
        slot = nodes.Path(place.variable, steps, option_of(shape.value))
        code.emit(nodes.Assign(slot, code.coerced(result, slot.type)))
        return
    if update.old is not None:
        old = code.apply(pair_of(shape), Op.RECORD, key, code.converted(update.old, shape.value))
        code.emit(nodes.Mutate(Change.DISCARD, place.path, (old,)))
    new = code.apply(pair_of(shape), Op.RECORD, key, result)
    code.emit(nodes.Mutate(Change.ADD, place.path, (new,)))


def _change_set(code: Context, place: Place, change: Change, members: Symbolic) -> None:
    assert isinstance(place.shape, Sets)
    shape = place.shape.element

    def apply_to(element: Symbolic) -> None:
        if change is Change.DISCARD:
            code.require(code.fits(element, shape))
        code.emit(nodes.Mutate(change, place.path, (code.converted(element, shape),)))

    few = sets.elements_of(code, members)
    if isinstance(members, United):
        _change_set(code, place, change, members.left)
        _change_set(code, place, change, members.right)
    elif few is None:
        loops.repeat(code, lambda: apply_to(sets.any_element(code, members)))
    for element in few or ():
        loops.repeat(code, partial(apply_to, element))


def _append(code: Context, place: Place, items: Symbolic) -> None:
    assert isinstance(place.shape, Sequences)
    item = code.converted(sequences.drawn_item(code, items), place.shape.value)
    code.emit(nodes.Mutate(Change.APPEND, place.path, (item,)))

"""Stores and changes whose path leads through a dict or a mutable record."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from ..evaluation.traps import NO_ELEMENT, place_name
from ..ir.nodes import (
    Apply,
    Assign,
    Change,
    Const,
    Expr,
    If,
    Index,
    Key,
    Mutate,
    Op,
    Path,
    Stmt,
    Var,
)
from ..ir.signatures import element_type
from ..ir.types import (
    BOOL,
    DictType,
    MapType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
)
from . import construct, tuples

if TYPE_CHECKING:
    from .dict_encoding import Encoder


class Store:
    """A store or a change below a dict, as a store of the outermost dict."""

    def __init__(self, encoder: Encoder, stmt: Assign | Mutate) -> None:
        self.make = encoder
        self.stmt = stmt
        self.out: list[Stmt] = []

    def statements(self) -> Stmt | tuple[Stmt, ...]:
        make, stmt, place = self.make, self.stmt, self.stmt.place
        old: Expr = Var(make.body.shape.variables[place.var].type, place.var)
        first = _first_dict(old.type, len(place.steps))
        if first is None:
            return stmt
        new = make.local("value", stmt.value, self.out) if isinstance(stmt, Assign) else None
        levels, steps, wanted = [], [], []
        for depth, step in enumerate(place.steps):
            at = make.local("key", step.key if isinstance(step, Key) else step.index, self.out)
            label = place_name(replace(place, steps=place.steps[:depth]))
            wanted.append(old.type)
            if isinstance(step, Key) and step.record:
                old = self.record(old, step.record)
            elif isinstance(old.type, OptionType):
                old = make.apply(Op.NARROW, old)
            levels.append((old, at, label))
            steps.append(type(step)(at))
            if new is None or depth < len(place.steps) - 1 or isinstance(step, Index):
                old = make.local("entry", self.inner(old, at, label), self.out)
        if new is None:
            new = self.changed(old)
        for holder, at, label in reversed(levels[first:]):
            new = make.convert(self.outer(holder, at, new, label), wanted.pop())
        outermost = Path(place.var, tuple(steps[:first]), new.type, place.span)
        return (*self.out, Assign(outermost, new, stmt.span))

    def record(self, holder: Expr, name: str) -> Expr:
        """The record in an option or a union, which a test has shown to be there."""
        if isinstance(holder.type, OptionType):
            holder = self.make.apply(Op.NARROW, holder)
        if isinstance(holder.type, UnionType):
            variant = next(one for one in holder.type.variants if one.name == name)
            holder = Apply(variant, Op.NARROW, (holder,), span=self.stmt.span)
        return holder

    def inner(self, holder: Expr, at: Expr, label: str) -> Expr:
        if isinstance(holder.type, DictType):
            return self.make.item(holder, at, label)
        if isinstance(holder.type, RecordType) and isinstance(at, Const):
            return self.make.apply(Op.FIELD, holder, name=str(at.value))
        op = Op.GET if isinstance(holder.type, MapType) else Op.AT
        return self.make.apply(op, holder, at, label=label)

    def outer(self, holder: Expr, at: Expr, new: Expr, label: str) -> Expr:
        make = self.make
        if isinstance(holder.type, DictType):
            return make.stored(holder, at, new, label)
        if isinstance(holder.type, RecordType) and isinstance(at, Const):
            pairs = zip(holder.type.fields, tuples.parts(holder), strict=True)
            args = tuple(new if name == at.value else old for (name, _), old in pairs)
            return Apply(holder.type, Op.RECORD, args, span=self.stmt.span)
        if isinstance(holder.type, MapType):
            return make.apply(Op.WITH, holder, at, new)
        before = make.apply(Op.CONCAT, make.apply(Op.TAKE, holder, at), make.single(holder, new))
        after = make.apply(Op.DROP, make.apply(Op.DROP, holder, at), construct.integer(1))
        return make.convert(make.apply(Op.CONCAT, before, after), holder.type)

    def changed(self, old: Expr) -> Expr:
        make, stmt, label = self.make, self.stmt, place_name(self.stmt.place)
        assert isinstance(stmt, Mutate)
        args = [make.local("element", arg, self.out) for arg in stmt.args]
        match stmt.change:
            case Change.ADD | Change.APPEND:
                return make.added(old, args[0], label)
            case Change.UNITE:
                return make.convert(make.apply(Op.UNION, old, *args), old.type, label)
            case Change.CLEAR:
                return Apply(old.type, Op.SET if isinstance(old.type, SetType) else Op.SEQ)
            case Change.DISCARD | Change.REMOVE:
                if stmt.change is Change.REMOVE:
                    self.needs(make.apply(Op.CONTAINS, old, *args), label)
                return make.apply(Op.DIFFERENCE, old, make.single(old, *args))
        self.needs(make.apply(Op.LT, construct.integer(0), make.apply(Op.SIZE, old)), label)
        op, count = (Op.DROP, 1) if stmt.change is Change.POP_FIRST else (Op.TAKE, -1)
        return make.apply(op, old, construct.integer(count))

    def needs(self, test: Expr, label: str) -> None:
        """Trap for a missing element unless a test holds."""
        trapping: list[Stmt] = []
        nothing = construct.none(OptionType(BOOL))
        missing = self.make.apply(Op.NARROW, nothing, label=NO_ELEMENT + label)
        self.make.local("missing", missing, trapping)
        self.out.append(If(construct.negation(test), tuple(trapping), span=self.stmt.span))


def _first_dict(kind: Type, steps: int) -> int | None:
    """The number of steps of a path before it enters a dict or a record."""
    for depth in range(steps):
        if not isinstance(kind, MapType | SeqType):
            return depth
        kind = kind.value if isinstance(kind, MapType) else element_type(kind)
    return None

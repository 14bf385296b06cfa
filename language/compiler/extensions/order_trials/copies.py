"""Rewrites encoded statements so that they run on copies and leave the step as it was."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any

from quorate.language.evaluation.traps import NO_ELEMENT, place_name
from quorate.language.ir.analysis.definedness import FITS
from quorate.language.ir.nodes import (
    Apply,
    Assign,
    Bind,
    Binder,
    Change,
    Choose,
    Comprehension,
    Expr,
    Fold,
    For,
    If,
    Index,
    Key,
    Local,
    Mutate,
    Op,
    Require,
    Stmt,
    Var,
)
from quorate.language.ir.signatures import element_type
from quorate.language.ir.types import BOOL, BagType, IntType, OptionType, SeqType
from quorate.language.ir.walk import (
    locals_bound,
    locals_read,
    mapped,
    rewritten,
    state_written,
    statements_of,
)

from ...core import construct
from ...core.builder import Builder
from ...passes import early_stops
from ...passes.dict_encoding import DictEncoder

Block = tuple[Stmt, ...]
Names = frozenset[str]

GOING, DISABLED, VIOLATED = map(construct.integer, range(3))
ENDING = IntType(0, 2**15)
"""The ways in which a run ends. Further numbers stand for places where it cannot go on."""


def live(block: Sequence[Stmt], later: Names) -> Names:
    """The locals that may be read before they are set, if `later` are read after a block."""
    for stmt in reversed(block):
        match stmt:
            case If(test, then, orelse):
                later = locals_read(test) | live(then, later) | live(orelse, later)
            case For(binder, inner):
                later |= (locals_read(binder) | live(inner, frozenset())) - {binder.name}
            case Require(test) if construct.is_false(test):
                later = frozenset()
            case Bind(name):
                later = later - {name} | locals_read(stmt)
            case Choose(binder):
                later = (later | locals_read(binder.condition)) - {binder.name}
                later |= locals_read(binder.source)
            case _:
                later |= locals_read(stmt)
    return later


def stored(block: Sequence[Stmt], among: Names) -> list[Local]:
    """Those of some locals that a block may set."""
    targets = (one.binder if isinstance(one, Choose) else one for one in statements_of(block))
    kinds = {one.name: one.type for one in targets if isinstance(one, Bind | Binder)}
    return [Local(kind, name) for name, kind in kinds.items() if name in among]


def written(body: Builder, block: Block) -> list[Var]:
    """The variables that a block may change."""
    return [Var(body.shape.variables[name].type, name) for name in sorted(state_written(block))]


class ShadowLocals:
    """New locals for all that a block sets. `inputs` are the originals that it starts from."""

    def __init__(self, body: Builder, block: Block, later: Names) -> None:
        self.body = body
        self.inputs: list[Local | Var] = [*written(body, block), *stored(block, live(block, later))]
        self._locals = {name: body.unit.fresh(name) for name in sorted(locals_bound(block))}
        self._variables = {name: body.unit.fresh(name) for name in sorted(state_written(block))}

    def of(self, original: Local | Var) -> Local:
        """The copy of a local or a variable."""
        names = self._variables if isinstance(original, Var) else self._locals
        return Local(original.type, names[original.name])

    def filled(self, values: Sequence[Expr]) -> Block:
        """Statements that give the copy of each input a value."""
        pairs = zip(map(self.of, self.inputs), values, strict=True)
        return tuple(Bind(copy.name, copy.type, value) for copy, value in pairs)

    def used_in(self, block: Block) -> Block:
        """A block on the copies. CPython need not meet its traps."""

        def store(stmt: Assign | Mutate) -> Block:
            (whole,) = written(self.body, (stmt,))
            return _WriteAsWholeValue(self.body, stmt).into(self.of(whole))

        def moved(node: Any) -> Any:
            if isinstance(node, Var):
                return self.of(node) if node.name in self._variables else node
            return replace(node, name=self._locals.get(node.name, node.name))

        block = rewritten(block, Assign | Mutate, store)
        block = rewritten(block, Apply | Comprehension, early_stops.explained)
        return rewritten(block, Var | Local | Bind | Binder, moved)


class _WriteAsWholeValue(DictEncoder):
    """A change of a place as a new value of the whole variable. A bag keeps its old value."""

    def __init__(self, body: Builder, stmt: Assign | Mutate) -> None:
        super().__init__(body)
        self.stmt = stmt
        self.span = stmt.span
        self.label = place_name(stmt.place)
        self.out: list[Stmt] = []

    def into(self, whole: Local) -> Block:
        new = self._updated(whole, self.stmt.place.steps)
        return *self.out, Bind(whole.name, whole.type, new, self.span)

    def _updated(self, old: Expr, steps: Sequence[Key | Index]) -> Expr:
        match steps:
            case [Key(key), *rest]:
                key = self.local("key", key, self.out)
                new = self._updated(self.apply(Op.GET, old, key), rest)
                return self.apply(Op.WITH, old, key, new)
            case [Index(index), *rest]:
                at = self.local("index", index, self.out)
                item = self.apply(Op.AT, old, at, label=self.stmt.place.var)
                new = self._updated(self.local("item", item, self.out), rest)
                head = self.apply(Op.CONCAT, self.apply(Op.TAKE, old, at), self.single(old, new))
                tail = self.apply(Op.DROP, self.apply(Op.DROP, old, at), construct.integer(1))
                return self.convert(self.apply(Op.CONCAT, head, tail), old.type, FITS)
        if isinstance(self.stmt, Assign):
            return self.stmt.value
        args = [self.local("operand", one, self.out) for one in self.stmt.args]
        return self._changed(old, self.stmt.change, *args)

    def _changed(self, old: Expr, change: Change, *args: Expr) -> Expr:
        if change is Change.REMOVE:
            self._needs(self.apply(Op.CONTAINS, old, *args))
        match change:
            case _ if isinstance(old.type, BagType):
                return old
            case Change.CLEAR:
                return Apply(old.type, Op.SEQ if isinstance(old.type, SeqType) else Op.SET)
            case Change.ADD | Change.APPEND:
                return self.added(old, self.convert(args[0], element_type(old.type)), self.label)
            case Change.UNITE:
                return self.convert(self.apply(Op.UNION, old, *args), old.type, self.label)
            case Change.DISCARD | Change.REMOVE:
                binder, other = self.each("other", old)
                differs = construct.negation(self.apply(Op.EQ, other, *args))
                return Comprehension(old.type, Fold.SET, (construct.where(binder, differs),), other)
        self._needs(construct.calculated(Op.LT, 0, construct.size(old)))
        op, count = (Op.DROP, 1) if change is Change.POP_FIRST else (Op.TAKE, -1)
        return self.apply(op, old, construct.integer(count))

    def _needs(self, test: Expr) -> None:
        kind = OptionType(BOOL)
        some = self.convert(construct.truth(True), kind)
        found = self.apply(Op.IF, test, some, construct.none(kind))
        self.local("found", self.apply(Op.NARROW, found, label=NO_ELEMENT + self.label), self.out)


def unfiltered(loop: For) -> For:
    """A loop with the condition of its binder in its body."""
    if loop.binder.condition is None:
        return loop
    inner = If(loop.binder.condition, loop.body)
    return For(replace(loop.binder, condition=None), (inner,), loop.span)


def unguarded(block: Block, ending: Local) -> Block:
    """A block in which a false guard skips the rest, and sets `ending` unless that has been set."""
    at = next((at for at, one in enumerate(block) if _has_guard(one)), None)
    if at is None:
        return block
    first = block[:at]
    stmt = block[at]
    rest = block[at + 1 :]
    going = construct.calculated(Op.EQ, ending, GOING)
    match stmt:
        case Require(test):
            stop = Bind(ending.name, ENDING, construct.calculated(Op.MAX, ending, DISABLED))
            if construct.is_false(test):
                return *first, stop
            return *first, If(test, unguarded(rest, ending), (stop,))
        case If(test, then, orelse):
            if live(rest, frozenset()) - live(block[at:], frozenset()):  # The arms set these.
                then = then + rest
                orelse = orelse + rest
                rest = ()
            stmt = If(test, unguarded(then, ending), unguarded(orelse, ending))
        case For():
            stmt = unfiltered(stmt)
            stmt = replace(stmt, body=(If(going, unguarded(stmt.body, ending)),))
    return (*first, stmt, If(going, unguarded(rest, ending))) if rest else (*first, stmt)


def _has_guard(stmt: Stmt) -> bool:
    return any(isinstance(one, Require) for one in statements_of((stmt,)))


def each_statement(block: Block, change: Callable[[Stmt], Block]) -> Block:
    """Replace the statements of a block, innermost first. Expressions are not entered."""

    def visit(node: Any) -> Any:
        return change(mapped(node, visit)) if isinstance(node, Stmt) else node

    return mapped(block, visit)

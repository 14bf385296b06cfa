"""Carries symbolic values out of the branch in which they were made, and keeps them unbuilt."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from quorate.language.ir import nodes, types
from quorate.language.ir.nodes import Apply, Expr, Local, Op, Stmt
from quorate.language.ir.walk import locals_bound, rewritten, statements_of

from ..inference.encoding import shared
from .builder import Arm, Block, Builder, NotTranslatable
from .symbolic import (
    Computed,
    Concatenated,
    Conditional,
    Domain,
    Fields,
    Generated,
    Interval,
    Known,
    Listed,
    Restricted,
    Symbolic,
    Tabulated,
    United,
    Updated,
)


class Carrier:
    """Copies the locals of the branches below an `outer` block to locals of that block."""

    def __init__(self, code: Builder) -> None:
        self._code = code
        self.outer = code.block
        self._declarations: list[nodes.Bind] = []
        self._carried: dict[Symbolic, Symbolic] = {}

    def local(self, initial: Expr) -> Local:
        """A new local of the outer block."""
        local = self._code.local(initial.type)
        self._declarations.append(nodes.Bind(local.name, local.type, initial))
        return local

    def declare(self) -> None:
        """Give the new locals their initial values, just before the first branch that sets one."""
        names = {declaration.name for declaration in self._declarations}
        statements = self.outer.statements
        uses = (at for at, part in enumerate(statements) if names & _set_by([part]))
        at = next(uses, len(statements))
        statements[at:at] = self._declarations

    def carried(self, value: Symbolic) -> Symbolic:
        """A value of the current block, in a form that holds in the outer one if this has run."""
        inner: set[str] = set()
        block = self._code.block
        while block is not self.outer and block.parent is not None:
            inner |= _set_by(block.statements)
            block = block.parent
        inner -= {declaration.name for declaration in self._declarations}
        self._carried.clear()
        return self._value(value, frozenset(inner)) if inner else value

    def _value(self, value: Symbolic, inner: frozenset[str]) -> Symbolic:
        """A part that occurs twice stays one object, since stores in place rely on that."""
        if value not in self._carried:
            self._carried[value] = self._rebuilt(value, inner)
        return self._carried[value]

    def _rebuilt(self, value: Symbolic, inner: frozenset[str]) -> Symbolic:
        def part(operand: Symbolic) -> Symbolic:
            return self._value(operand, inner)

        match value:
            case Known():
                return value
            case Computed():
                return replace(value, expr=self._expression(value.expr, inner))
            case Fields(_, fields):
                return replace(value, fields={key: part(fields[key]) for key in fields})
            case Listed(_, elements):
                return replace(value, elements=tuple(map(part, elements)))
            case Concatenated() | United() | Restricted() | Interval() | Domain() | Updated():
                operands = [name for name, it in vars(value).items() if isinstance(it, Symbolic)]
                changes: dict[str, Any] = {name: part(getattr(value, name)) for name in operands}
                return replace(value, **changes)
            case Conditional(_, arms):
                return replace(value, arms=[self._arm(arm, inner) for arm in arms])
            case Generated(shape, block, element, distinct):
                return Generated(shape, *self._lazy(block, element, inner), distinct)
            case Tabulated(shape, domain, key, block, result):
                lazy = self._lazy(block, result, inner - {key.name})
                return Tabulated(shape, part(domain), key, *lazy)
        raise NotTranslatable("a set that is never built cannot leave its branch")

    def _arm(self, arm: Arm[Symbolic], inner: frozenset[str]) -> Arm[Symbolic]:
        condition = self._expression(arm.condition, inner)
        return Arm(condition, *self._lazy(arm.block, arm.result, inner))

    def _lazy(
        self, block: Block, result: Symbolic, inner: frozenset[str]
    ) -> tuple[Block, Symbolic]:
        """A block that has not run yet. Its facts name the old locals, so they are dropped."""
        statements = tuple(block.statements)
        inner -= locals_bound(statements)
        statements = rewritten(statements, Local, lambda local: self._expression(local, inner))
        return Block(None, list(statements)), self._value(result, inner)

    def _expression(self, expr: Expr, inner: frozenset[str]) -> Expr:
        match expr:
            case Local():
                return self._copy(expr) if expr.name in inner else expr
            case Apply(kind, op, args, name):
                args = tuple(self._expression(arg, inner) for arg in args)
                return self._code.apply(kind, op, *args, name=name)
        inner -= locals_bound(expr)
        return rewritten(expr, Local, lambda local: self._expression(local, inner))

    def _copy(self, local: Local) -> Expr:
        code = self._code

        def write() -> Expr:
            is_option = isinstance(local.type, types.OptionType)
            kind = local.type if is_option else shared(types.OptionType(local.type))
            copy = self.local(code.constant(kind, None))
            code.assign(copy, code.coerced(local, kind))
            return copy if is_option else code.apply(local.type, Op.NARROW, copy)

        return code.once(("copy", local.name), write)


def _set_by(statements: list[Stmt]) -> set[str]:
    """The locals that some statements set, apart from those within expressions."""
    names = set()
    for statement in statements_of(statements):
        match statement:
            case nodes.Bind(name) | nodes.Choose(nodes.Binder(name)):
                names.add(name)
    return names

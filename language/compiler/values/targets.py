"""Nested targets: `a, (b, c) = ...`, in assignments, loops and comprehensions."""

from __future__ import annotations

import ast
from collections.abc import Callable, Iterator

from ...base.diagnostics import Code
from ...ir.nodes import Apply, Bind, Const, Expr, If, Local, Op, Stmt
from ...ir.types import INT, OptionType, RecordType, SeqType
from ...ir.unions import is_mixed, is_tagged
from ..core import construct
from ..core.alias_facts import AliasTable
from ..core.builder import Builder
from ..core.typing_rules import describe, is_address, is_positional
from ..dispatch import hooks
from . import eager_operands, none_checks, tuples

Store = Callable[[Builder, ast.expr, Expr, ast.expr], list[Stmt]]
_UNPACKED = "None is unpacked into {}"


def bind(body: Builder, target: ast.expr, value: Expr, checks: list[Stmt]) -> None:
    """Let the names of a target stand for the parts of a value that does not change.

    `checks` gets the traps for None and for wrong lengths.
    """
    if isinstance(target, ast.Name):
        body.names[target.id] = value
    elif isinstance(target, ast.Tuple | ast.List):
        if is_mixed(getattr(value.type, "inner", value.type)):
            value = as_sequence(body, none_checks.present(body, value, target, _UNPACKED))
        if isinstance(value.type, OptionType):
            value = none_checks.present(body, value, target, _UNPACKED)
            checks += eager_operands.evaluated(body, [value])
        varying = is_tagged(value.type) or getattr(value.type, "spelled", "") == "tuple"
        if varying:
            pairs = list(_split_sequence(body, target, value, checks))
        else:
            pairs = _split(body, target, value)
        for inner, part in pairs:
            bind(body, inner, part, checks)
    else:
        body.fail(Code.SUBSET, "only names can be bound here", target, "assign it in the body")


def unpack(body: Builder, target: ast.Tuple | ast.List, value: Expr, store: Store) -> list[Stmt]:
    """Evaluate a value, then `store` its parts from left to right."""
    out: list[Stmt] = []
    value = as_sequence(body, none_checks.present(body, value, target, _UNPACKED))
    if isinstance(value, Apply) and value.op is Op.RECORD and is_positional(value.type):
        value = construct.tuple_display([_held(body, item, out, target) for item in value.args])
    else:
        value = _held(body, value, out, target)
    if isinstance(value.type, SeqType):
        pairs = list(_split_sequence(body, target, value, out))
    else:
        pairs = _split(body, target, value)
    for inner, part in pairs:
        # Entries of one type cannot contain each other, so a swap of them is safe.
        stale = isinstance(part, Local) and part.name in body.unit[AliasTable].stale
        if stale and any(other.type != part.type for _, other in pairs):
            message = "this takes a collection that an earlier target has changed"
            body.fail(Code.ALIAS, message, inner, "write one assignment a line")
        out += store(body, inner, part, inner)
    return out


def _held(body: Builder, value: Expr, out: list[Stmt], node: ast.expr) -> Expr:
    return value if isinstance(value, Const) else body.bind_local("item", value, out, node)


def _star(target: ast.Tuple | ast.List) -> int | None:
    return next((at for at, one in enumerate(target.elts) if isinstance(one, ast.Starred)), None)


def _split(body: Builder, target: ast.Tuple | ast.List, value: Expr) -> list[tuple[ast.expr, Expr]]:
    if isinstance(value.type, OptionType):
        advice = f"leave None out: `for {ast.unparse(target)} in [x for x in ... if x is not None]`"
        body.fail(Code.NONE, "the value to unpack may be None here", target, advice)
    if not is_positional(value.type) or is_address(value.type):
        hooks.refuse_mixed(body, value, target)
        advice = "bind it to one name"
        if isinstance(value.type, RecordType):
            advice = f"read its fields by name, or write `class {value.type.name}(NamedTuple):`"
        body.fail(Code.TYPE, f"{describe(value.type)} cannot be unpacked here", target, advice)
    star = _star(target)
    wanted = len(target.elts)
    used = star is not None and ast.unparse(target.elts[star]) != "*_"
    items = tuples.gathered(body, value, wanted, star, target if used else None)
    if len(items) != wanted:
        body.fail(Code.TYPE, f"{wanted} targets for {describe(value.type)}", target)
    inner = [one.value if isinstance(one, ast.Starred) else one for one in target.elts]
    return list(zip(inner, items, strict=True))


def _split_sequence(
    body: Builder, target: ast.Tuple | ast.List, value: Expr, out: list[Stmt]
) -> Iterator[tuple[ast.expr, Expr]]:
    """The targets with their elements. `out` gets the trap for a wrong length."""
    assert isinstance(value.type, SeqType)
    span = body.span(target)
    fits, items = tuples.spread(value, len(target.elts), _star(target), span)
    past = (value, construct.size(value))
    missing = Apply(value.type.element, Op.AT, past, label="unpacking", span=span)
    failure = Bind(body.unit.fresh("missing"), missing.type, missing, span)
    out.append(If(construct.negation(fits), (failure,), span=span))
    for one, item in zip(target.elts, items, strict=True):
        yield (one.value if isinstance(one, ast.Starred) else one), item


def as_sequence(body: Builder, value: Expr) -> Expr:
    """A mixed value that is unpacked."""
    return hooks.mixed_part(body, value, SeqType(INT, 0))

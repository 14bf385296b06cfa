"""Records that run code when they are made: `__init__` and `__post_init__`.

The method becomes a helper that returns the record. Until every field has a value, each is a local.
"""

from __future__ import annotations

import ast
from collections.abc import Mapping
from functools import lru_cache
from typing import Any

from ...base.diagnostics import Code
from ...ir.nodes import Apply, Expr, Local, Op
from ...ir.types import RecordType
from ...syntax import scopes
from ...syntax.templates import cloned, edited, located
from ..analysis import aliases
from ..core.alias_facts import AliasTable
from ..core.builder import Builder, InlineTarget, Intrinsic
from ..core.context import LoadTimeConstant
from ..dispatch import blocks, hooks
from ..variables import revisions

_ASSEMBLE = "_assemble_"


class RawRecordConstructor(Intrinsic):
    """Stands for a function that makes a record of its fields, without the author's code."""

    def __init__(self, kind: RecordType) -> None:
        self.kind = kind

    def call(self, body: Builder, node: ast.Call) -> Expr:
        """Translate a call."""
        pairs = zip(node.args, self.kind.fields, strict=True)
        args = (body.coerce(_moved(body, a), k, a, f"{self.kind.name}.{n}") for a, (n, k) in pairs)
        return Apply(self.kind, Op.RECORD, tuple(args), span=body.span(node))


def _moved(body: Builder, node: ast.expr) -> Expr:
    """The value of a field's local, which is not used again, and so is no second name."""
    value = body.expression(node)
    local = body.meaning(node)
    if not (isinstance(local, Local) and aliases.holds_live(value.type)):
        return value
    own = aliases.itself(local.name)
    known = body.unit[AliasTable].facts
    if any(own & facts for name, facts in known.items() if name != local.name):
        return value
    return aliases.marked(body, value, node, aliases.facts_of(body.unit, value) - own)


@hooks.run_constructor.register
def run(
    body: Builder, kind: RecordType, method: Any, given: Mapping[str, Expr], node: ast.Call
) -> Expr:
    """The record after a call of a method, before which only the `given` fields have values."""
    block = blocks.PureBlock(body, node)
    held = {_local(n): body.bind_local(n, v, block.out, node) for n, v in given.items()}

    def prepare(child: Builder) -> None:
        reserved = "new_self", *map(_local, dict(kind.fields))
        for one in ast.walk(child.node):
            if isinstance(one, ast.Name) and one.id in reserved:
                child.fail(Code.NAME, f"{one.id} is reserved in a constructor", one, "rename it")
        made = _returning(child.node, tuple(dict(kind.fields)), frozenset(given))
        if not isinstance(made, ast.FunctionDef):
            message = f"here some fields of {kind.name} may have no value"
            child.fail(Code.NAME, message, made, f"set every field first in {method.__name__}")
        child.node = revisions.latest(body.unit, made)
        child.names |= {**held, _ASSEMBLE: LoadTimeConstant(RawRecordConstructor(kind))}

    call = edited(node, args=[located(ast.Constant(0), node), *node.args])  # in place of `self`
    target = InlineTarget(method, None, None, prepare=prepare)
    return block.done(body.inline_value(target, call))


def _local(field: str) -> str:
    return f"self_{field}"


@lru_cache(maxsize=256)
def _returning(method: ast.FunctionDef, fields: tuple[str, ...], given: frozenset[str]) -> ast.AST:
    """The method as a function that returns the record; else the place of a use that is early."""
    made = cloned(method)
    own = (made.args.posonlyargs + made.args.args)[0].arg
    whole = f"new_{own}"
    missing = set(fields) - given

    class Early(ast.NodeTransformer):
        def visit_Attribute(self, node: ast.Attribute) -> ast.AST:
            if getattr(node.value, "id", "") != own or node.attr not in fields:
                return self.generic_visit(node)
            if isinstance(node.ctx, ast.Store):
                missing.discard(node.attr)
            return ast.copy_location(ast.Name(_local(node.attr), node.ctx), node)

    first: list[ast.stmt] = []
    while missing and made.body:
        first.append(Early().visit(made.body.pop(0)))
        for node in ast.walk(first[-1]):
            if isinstance(node, ast.Return) or getattr(node, "id", "") == own:
                return node
    if missing:
        return method.body[-1]
    made.body.append(located(ast.Return(), method.body[-1]))
    for node in ast.walk(made):
        if isinstance(node, ast.Name) and node.id == own:
            node.id = whole
        elif isinstance(node, ast.Return) and (not node.value or scopes.is_none(node.value)):
            node.value = located(ast.Name(whole, ast.Load()), node)
    parts: list[ast.expr] = [ast.Name(_local(field), ast.Load()) for field in fields]
    record = ast.Call(ast.Name(_ASSEMBLE, ast.Load()), parts, [])
    store = located(ast.Assign([ast.Name(whole, ast.Store())], record), (first or method.body)[-1])
    made.body = [*first, store, *made.body]
    made.returns = None
    return made

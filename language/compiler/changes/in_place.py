"""Methods that change a list or a set: the checks and the store that all of them share."""

from __future__ import annotations

import ast

from ...base.diagnostics import Code
from ...evaluation.traps import TIE
from ...ir.nodes import Apply, Expr, Op, Stmt
from ...ir.types import SeqType, SetType, is_subtype
from ...syntax.facts import SyntaxFact
from ...syntax.templates import written
from ..analysis import aliases
from ..core import construct, symbols
from ..core.alias_facts import DEQUE
from ..core.builder import Builder
from ..core.typing_rules import describe
from ..dispatch import blocks, hooks
from ..dispatch.tables import CHANGES, changes_of, python_class
from ..values import arguments, ranges, streams
from . import loop_sources, places, stores

OF_HEAP = SyntaxFact[bool]()
"""A call of a method stands for one of `heapq`."""


def change(body: Builder, node: ast.Call, *, valued: bool) -> tuple[list[Stmt], Expr | None] | None:
    """The statements and the value of a change. None if it is a `Mutate`, or of another type."""
    assert isinstance(node.func, ast.Attribute)
    target = node.func.value
    name = node.func.attr
    state = symbols.in_state(body, target)
    names = dict(body.unit.names)
    old = body.expression(target)
    if OF_HEAP.get(node):
        places.require_mutable(body, old, target)
        new, result = hooks.changed_heap(block := blocks.PureBlock(body, node), old, name, node)
        return [*block.out, *stores.store(body, target, new, node, frozenset())], result
    if not isinstance(old.type, SeqType | SetType):
        body.unit.names = names
        return None
    cls = python_class(old.type)
    if (known := CHANGES.get((cls, name))) is None:
        message = f"{describe(old.type)} has no change {name!r}"
        body.fail(Code.CALL, message, node, f"changes: {', '.join(changes_of(cls))}")
    arguments.require_count(body, node, name, known.counts)
    places.require_mutable(body, old, target)
    if name == "pop" and isinstance(old.type, SetType):
        free = hooks.computes_closure(body, node)
        emptied = free or loop_sources.draining(body, node)
        if emptied or f"len({ast.unparse(target)})" in ast.unparse(body.node):
            return _set_element(body, target, node, free=free)
    if known.of_deques and not _is_deque(body, old, state):
        advice = "make it a `deque`, or write `pop(0)` and `insert(0, x)`"
        body.fail(Code.CALL, f"a list has no method {name!r}", node, advice)
    _refuse_misuse(body, node, name, old)
    if state and _is_mutate(body, node, name, old) and (name.startswith("pop") or not valued):
        body.unit.names = names
        return None
    block = blocks.PureBlock(body, node)
    held = block.let(old) if cls is list else old
    new, result, gains = known.compute(block, held, name, node)
    new = ranges.sized(body, new)
    if result is not None and aliases.is_new(body.unit, old):
        return block.out, result
    return [*block.out, *stores.store(body, target, new, node, gains)], result


def _refuse_misuse(body: Builder, node: ast.Call, name: str, old: Expr) -> None:
    text = ast.unparse(getattr(node.func, "value", node))
    of_lists = name == "sort" or (name == "pop" and node.args)
    if of_lists and getattr(old.type, "spelled", "") == "deque":
        advice = f"make it a `list`, or take the first element with `{text}.popleft()`"
        body.fail(Code.CALL, "a deque has neither sort() nor pop(index)", node, advice)
    keys = (part for one in node.keywords if one.arg == "key" for part in ast.walk(one.value))
    if any(isinstance(part, ast.expr) and ast.unparse(part) == text for part in keys):
        advice = f"write `{text} = sorted({text}, key=...)`"
        body.fail(Code.ALIAS, "the key reads the list, which is empty during sort()", node, advice)


def _is_deque(body: Builder, items: Expr, state: bool) -> bool:
    if state or isinstance(items, Apply):
        return getattr(items.type, "spelled", "") != "list"
    return DEQUE in aliases.facts_of(body.unit, items)


def _is_mutate(body: Builder, node: ast.Call, name: str, old: Expr) -> bool:
    assert isinstance(old.type, SeqType | SetType)
    if isinstance(old, Apply) and old.op is Op.NARROW:
        return False
    match old.type, name, node.args:
        case (SeqType(), "append" | "clear" | "popleft", _) | (SetType(), "add" | "clear", _):
            return True
        case SeqType(), "pop", [] | [ast.Constant(value=0)]:
            return True
        case SetType(element), "discard" | "remove", [given]:
            return not old.type.spelled or is_subtype(
                arguments.item(body, given, element).type, element
            )
        case SetType(), "update", [given] if not isinstance(given, ast.Starred):
            lazy = body.is_lazy(given)
            return not lazy and isinstance(body.translate(given, old.type).type, SetType)
    return False


def _set_element(
    body: Builder, target: ast.expr, node: ast.Call, *, free: bool
) -> tuple[list[Stmt], Expr]:
    """`pop()` of a set. With several elements it is a tie, unless the order is `free` or tried."""
    block = blocks.PureBlock(body, node)
    items = block.let(body.expression(target))
    loop = None if free else loop_sources.draining(body, node)
    if loop:
        taken = hooks.any_element(block, items, loop)
    else:
        if not free:
            block.require(construct.calculated(Op.LE, construct.size(items), 1), TIE + "next")
        found = block.collected(*streams.over(block, items))
        taken = block.local(block.at(found, construct.integer(0), "set"))
    form = "S.discard(X)" if free or loop else "S.clear()"
    removal = written(form, node, S=target, X=symbols.named(body, taken, node))
    out = [*block.out, *body.statement(ast.copy_location(ast.Expr(removal), node))]
    return out, taken

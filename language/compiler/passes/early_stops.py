"""Checks `any` and `all` over built-in sets and dicts for failures that their order hides.

They stop at the first element that decides. In another order CPython may first meet an element for
which the test raises. Unless that is ruled out, a stop is followed by a test of all elements.
"""

from __future__ import annotations

from dataclasses import replace
from typing import Any, TypeVar, cast

from ...evaluation.traps import AHEAD, CAUSED, HIDDEN, LIMITS, trap_at
from ...ir.analysis.definedness import FITS
from ...ir.nodes import Action, Apply, Bind, Comprehension, Expr, Fold, Op, Refinement, TrapKind
from ...ir.types import BOOL, OptionType, is_subtype
from ...ir.walk import mapped, rewritten
from ...symmetry.order_dependence import doubtful_stops
from ..analysis.ordering import OrderTracker
from ..core import construct
from ..core.context import CompileUnit

N = TypeVar("N")
_FAILING = {
    Op.AT: TrapKind.INDEX,
    Op.GET: None,  # of a dict that is not yet encoded
    Op.NARROW: TrapKind.NARROW,
    Op.COERCE: TrapKind.BOUND,
    Op.FLOORDIV: TrapKind.DIVISION,
    Op.MOD: TrapKind.DIVISION,
}


def checked(unit: CompileUnit, root: N) -> N:
    """A translated unit with the tests."""
    loose = unit[OrderTracker].loose_binders
    trees: tuple[Any, ...] = root.mapping if isinstance(root, Refinement) else (root,)
    bodies = (tree.body if isinstance(tree, Action) else tree for tree in trees)
    doubtful = {id(one) for body in bodies for one in doubtful_stops(body, loose, unit.is_claim)}

    def visit(node: Any) -> Any:
        made = mapped(node, visit)
        if isinstance(made, Bind) and made.name in unit[OrderTracker].ahead:
            return rewritten(made, Apply | Comprehension, lambda one: hidden(one, AHEAD))
        return _tested(made, loose) if id(node) in doubtful else made

    return cast(N, visit(root)) if doubtful or unit[OrderTracker].ahead else root


def _tested(search: Comprehension, loose: set[str]) -> Expr:
    """Binder by binder, because one over a list does stop for certain."""
    joined, other = (Op.AND, Op.OR) if search.fold is Fold.ANY else (Op.OR, Op.AND)
    onward = construct.truth(search.fold is Fold.ANY)
    value = search.body
    for binder in reversed(search.binders):
        value = level = replace(search, binders=(binder,), body=value)
        if binder.name in loose:
            fold = Fold.ALL if onward.value else Fold.ANY
            whole = replace(level, fold=fold, body=Apply(BOOL, other, (level.body, onward)))
            whole = rewritten(whole, Apply | Comprehension, hidden)
            value = Apply(BOOL, joined, (level, whole), span=search.span)
    return value


def hidden(node: Apply | Comprehension, label: str = HIDDEN) -> Expr:
    """Label a trap as one that CPython need not meet."""
    if isinstance(node, Comprehension):
        if node.fold not in (Fold.MIN, Fold.MAX) or node.default is not None:
            return node
        nothing = (construct.none(OptionType(node.type)),)
        return replace(node, default=Apply(node.type, Op.NARROW, nothing, "", label, node.span))
    if node.op is Op.CHECK:
        return replace(node, name=TrapKind.LIMIT.value, label=label)
    return replace(node, label=label) if node.op in _FAILING and node.label != FITS else node


def explained(node: Apply | Comprehension) -> Expr:
    """`hidden` for an encoded node. Its trap also gives the message that it had."""
    if isinstance(node, Comprehension):
        return hidden(node)
    kind = TrapKind(node.name) if node.op is Op.CHECK else _FAILING.get(node.op)
    if kind is None or node.label in (FITS, *LIMITS) or node.label.endswith(HIDDEN):
        return node
    if node.op is Op.COERCE and is_subtype(node.args[0].type, node.type):
        return node
    return replace(cast(Apply, hidden(node)), label=trap_at(kind, node).message + CAUSED)

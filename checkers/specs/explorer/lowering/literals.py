"""Collections of constants, which are packed once and not built in every state."""

from __future__ import annotations

from .....language.ir.nodes import Apply, Const, Expr, Op
from .....language.ir.types import is_subtype
from .access import LlvmValue, constant
from .context import LoweringContext, result_layout

_COLLECTIONS = {Op.SET, Op.SEQ, Op.WITH}
_CONSTRUCTORS = {*_COLLECTIONS, Op.EACH, Op.RECORD}


def packed_literal(cx: LoweringContext, expr: Apply) -> LlvmValue | None:
    """The value of a collection of several constants. None for any other expression."""
    if expr.op not in _COLLECTIONS or len(expr.args) < 2 or not _is_literal(expr):
        return None
    layout = result_layout(expr)
    words = cx.tables.packed(layout, expr)
    if layout.small:
        return constant(layout, words[0])
    return LlvmValue(layout, cx.fn.module.table(words))


def _is_literal(expr: Expr) -> bool:
    match expr:
        case Apply(kind, Op.COERCE, (inner,)):
            return _is_literal(inner) and is_subtype(inner.type, kind)
        case Apply(_, op, args):
            return op in _CONSTRUCTORS and all(map(_is_literal, reversed(args)))
    return isinstance(expr, Const)

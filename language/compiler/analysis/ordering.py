"""Tracks collections whose order is an accident: built-in sets, and lists made from them.

Such a collection is called loose. A loose list may be counted, searched, sorted or turned into a
set. It may not be indexed, compared or stored.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable

from ...base.diagnostics import Code
from ...ir.capacity import parts
from ...ir.nodes import Apply, Bind, Binder, Comprehension, Do, Expr, Local, Op, SourceSpan
from ...ir.types import SeqType, SetType, Type, is_tuple, per_object
from ...ir.walk import find
from ...syntax import idioms
from ..core.alias_facts import CONVERTED, AliasTable, OrderFact
from ..core.builder import Builder
from ..core.context import CompileUnit, LoopKey
from ..core.typing_rules import without_none

_LOOSE = frozenset({OrderFact.LOOSE})
_FIXED = frozenset({OrderFact.FIXED})
_COUNTED = frozenset({OrderFact.COUNTED})
_NATIVE = frozenset({OrderFact.LOOSE, OrderFact.NATIVE})


class OrderTracker:
    """The collections and loops of one round whose order is an accident."""

    def __init__(self) -> None:
        # See NOTE(marks).
        self.marks: dict[int, tuple[SourceSpan, type, frozenset[OrderFact]]] = {}
        # The loops over loose collections, with their sources.
        self.loose_loops: dict[LoopKey, tuple[ast.expr, SourceSpan]] = {}
        # The lists that each of them fills.
        self.filled_loosely: dict[LoopKey, frozenset[str]] = {}
        # The loops that pick one element, with the local of their check for a tie.
        self.picks: dict[LoopKey, str] = {}
        # The `while` of each pick that is a `pop`.
        self.drained: dict[LoopKey, SourceSpan] = {}
        # Of `any` and `all`; see `early_stops.py`.
        self.loose_binders: set[str] = set()
        # The locals with generators that may be read only in part.
        self.ahead: set[str] = set()
        self.nesting: set[str] = set()  # the locals with loose sets inside
        self.loosened = False  # there is a loose list


def _order(unit: CompileUnit, expr: Expr) -> frozenset[OrderFact]:
    kind = without_none(expr.type)
    if not isinstance(kind, SetType | SeqType):
        return frozenset()
    if (mark := unit[OrderTracker].marks.get(id(expr.span))) and mark[1] is type(kind):
        return mark[2]
    match expr:
        case Local() if expr.name in unit[AliasTable].orders:
            return unit[AliasTable].orders[expr.name]
        case Do():
            return _order(unit, expr.result)
        case Apply(op=Op.COERCE | Op.NARROW | Op.TAKE | Op.DROP | Op.CONCAT | Op.IF):
            return frozenset().union(*(_order(unit, arg) for arg in expr.args))
        case Apply(op=Op.UNION | Op.INTERSECTION | Op.DIFFERENCE):
            each = [_order(unit, arg) for arg in expr.args]
            if all(one >= _NATIVE for one in each):
                return _NATIVE
            return _FIXED if each[0] == _FIXED or each == [_NATIVE, _FIXED] else _LOOSE
        case Apply(op=Op.SET) | Comprehension():
            return _NATIVE
        case Apply(op=Op.RANGE):
            return _COUNTED
    return _LOOSE if isinstance(kind, SetType) and (kind.spelled or _nests(unit, expr)) else _FIXED


def _nests(unit: CompileUnit, expr: Expr) -> bool:
    """True if a value may have a built-in set inside, or be taken from such a value."""
    if (mark := unit[AliasTable].marks.get(id(expr.span))) and CONVERTED in mark[1]:
        return False
    made: Iterable[Expr] = ()
    match expr:
        case _ if isinstance(getattr(expr.type, "default", None), set):  # `defaultdict(set)`
            return True
        case Local():
            return expr.name in unit[OrderTracker].nesting
        case Do():
            bound = (one.value for one in find(expr.body, Bind) if one.type == expr.type)
            made = (expr.result, *bound)
        case Comprehension():
            made = (expr.body,)
        case Apply(op=Op.FIELD, args=(whole,)) if not (
            is_tuple(whole.type) or whole.type == expr.type
        ):
            return False  # The field is declared.
        case Apply(op=Op.GET | Op.AT | Op.FIELD):
            return _nests(unit, expr.args[0])
        case Apply(op=op) if op is not Op.EACH:
            made = expr.args
    return any(
        is_loose(unit, one) if isinstance(one.type, SetType) else _nests(unit, one)
        for one in made
        if has_sets(one.type)
    )


def note_element(unit: CompileUnit, local: str, source: Expr) -> None:
    """Record the order of a local that runs over a collection."""
    if isinstance(source.type, SeqType) and _nests(unit, source):
        unit[OrderTracker].nesting.add(local)


def is_loose(unit: CompileUnit, expr: Expr) -> bool:
    """True if the order of a collection may be an accident."""
    return _order(unit, expr) >= _LOOSE


def is_counted(unit: CompileUnit, expr: Expr) -> bool:
    """True for a range."""
    return _order(unit, expr) == _COUNTED


def any_loose(unit: CompileUnit, binders: Iterable[Binder]) -> bool:
    """True if the order of some bindings may be an accident."""
    return any(is_loose(unit, binder.source) for binder in binders)


def note_search(unit: CompileUnit, binders: Iterable[Binder]) -> None:
    """Record the binders of an `any` or `all` whose order may be an accident."""
    loose = (one.name for one in binders if is_loose(unit, one.source))
    unit[OrderTracker].loose_binders.update(loose)


def marked(unit: CompileUnit, expr: Expr, *, loose: bool) -> Expr:
    """Record the order of an expression that has a span of its own. See NOTE(marks)."""
    if isinstance(expr, Do):
        marked(unit, expr.result, loose=loose)
    elif expr.span is not None:
        order = _NATIVE if loose else _FIXED
        unit[OrderTracker].marks[id(expr.span)] = expr.span, type(expr.type), order
    return expr


def counted(unit: CompileUnit, expr: Expr) -> Expr:
    """Record that a set stands for a range."""
    if isinstance(expr, Do):
        counted(unit, expr.result)
    elif expr.span is not None:
        unit[OrderTracker].marks[id(expr.span)] = expr.span, SetType, _COUNTED
    return expr


def note_local(unit: CompileUnit, local: str, value: Expr) -> None:
    """Record the order of a local that is set to a value."""
    if order := _order(unit, value):
        unit[AliasTable].orders[local] = order
    if not isinstance(value.type, SetType) and has_sets(value.type) and _nests(unit, value):
        unit[OrderTracker].nesting.add(local)


def loosen(unit: CompileUnit, local: str) -> None:
    """Record that a list was filled in an accidental order."""
    unit[AliasTable].orders[local] = _LOOSE
    unit[OrderTracker].loosened = True


@per_object
def has_sets(kind: Type) -> bool:
    """True if a type has a set in it."""
    return any(isinstance(part, SetType) for part in parts(kind))


def require_fixed(body: Builder, value: Expr, node: ast.AST, advice: str = "") -> None:
    """Refuse a loose list."""
    if not body.unit[OrderTracker].loosened:
        return
    kind = without_none(value.type)
    if isinstance(kind, SeqType) and kind.capacity > 1 and is_loose(body.unit, value):
        message = "this depends on the order of a set or dict, which is not fixed"
        advice = advice or "fix an order with `sorted(...)`, or take any element with `choose(...)`"
        body.fail(Code.ORDER, message, node, advice)


def is_single(body: Builder, items: Expr, node: ast.Subscript) -> bool:
    """True for an end of a loose list that may well have only one value.

    Its elements are selected or computed, or the function compares its length with 1.
    """
    if not (is_loose(body.unit, items) and ast.unparse(node.slice) in ("0", "-1")):
        return False
    name = ast.unparse(node.value)
    stores = (one for one in ast.walk(body.node) if isinstance(one, ast.Assign))
    made = [node.value, *(one.value for one in stores if ast.unparse(one.targets[0]) == name)]
    selected = any(re.search(r" for |filter\(|\.values\(|^\[\]$", ast.unparse(one)) for one in made)
    tested = re.search(rf"len\({re.escape(name)}\) [!=]= 1\b", ast.unparse(body.node))
    return bool(selected or tested) and not idioms.only_tests_agreement(body.node, node)


def check(body: Builder, node: ast.expr, made: Expr) -> None:
    """Refuse an expression that observes the order of a loose list among its operands."""
    seen = body.unit.translated
    operands: list[ast.expr | None] = []
    match node:
        case ast.Subscript(slice=ast.Slice(lower=None, upper=None)):
            operands = [node.value] if getattr(node.slice, "step", None) else []
        case ast.Subscript(whole) if whole in seen and is_single(body, seen[whole], node):
            pass
        case ast.Subscript() if not idioms.only_tests_agreement(body.node, node):
            operands = [node.value, node.slice]
        case ast.Compare(ops=[ast.In() | ast.NotIn()]):
            operands = [node.left, *getattr(node.comparators[0], "elts", ())]
        case ast.Compare(comparators=[ast.List(elts=[] | [ast.Name()]) | ast.Constant()]):
            pass
        case ast.Compare():
            operands = [node.left, *node.comparators]
        case ast.List() | ast.Tuple() | ast.Set():
            operands = [*node.elts]
        case ast.Dict():
            operands = [*node.keys, *node.values]
        case ast.SetComp():
            operands = [node.elt]
        case ast.DictComp():
            operands = [node.key, node.value]
        case ast.Call() if isinstance(made, Apply) and made.op in (Op.RECORD, Op.EACH):
            for arg in made.args:
                require_fixed(body, arg, node)
    for operand in operands:
        if operand is not None and operand in seen:
            require_fixed(body, seen[operand], operand)

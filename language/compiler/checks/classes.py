"""Notes the Python class of each collection that an expression makes.

The IR has one type for lists, tuples and deques, and one for sets, frozensets and keys.
`class_flow.py` follows the classes from here to their uses, which `class_uses.py` judges.
"""

from __future__ import annotations

import ast
import heapq
from collections import deque

from ...collections.collections import Map, Seq, Set
from ...declare.declarations import empty
from ...ir.nodes import Expr
from ...ir.types import DictType, MapType, RecordType, SeqType, SetType
from ...syntax.forms import SET_FUNCTIONS
from ..analysis import class_flow
from ..analysis.class_flow import OWN, Origin
from ..core.builder import Builder
from ..core.typing_rules import without_none
from . import class_uses
from .class_uses import CollectionUses

TRACKED = frozenset({SeqType, SetType, RecordType, DictType, MapType})

_DISPLAYS: dict[type, str] = {
    ast.List: "list",
    ast.ListComp: "list",
    ast.Tuple: "tuple",
    ast.Set: "set",
    ast.SetComp: "set",
}
_MAKERS: dict[int, str] = {
    **{id(maker): "list" for maker in (sorted, heapq.nlargest, heapq.nsmallest)},
    **{id(maker): maker.__objclass__.__name__ for maker in SET_FUNCTIONS},
    **{id(maker): maker.__name__ for maker in (list, tuple, deque, set, frozenset)},
    **{id(maker): OWN for maker in (Seq, Set, Map, empty)},
}


def note(body: Builder, node: ast.expr, value: Expr) -> None:
    """Record the class of a translated expression, and that it hashes its elements."""
    origin = _DISPLAYS.get(type(node)) or _origin(body, node)
    if origin and not (isinstance(origin, tuple) and any(one is value for one in origin)):
        class_flow.note_class(body.unit, value, origin)
    if isinstance(node, ast.SetComp) and body.span(node.elt) == body.span(node):  # a template
        return
    if origin in ("set", "frozenset") or type(value.type) is DictType:
        (first, *more) = getattr(node, "elts", None) or [getattr(node, "elt", node)]
        class_uses.all_hashed(body, value, node if more else first)


def _operands(body: Builder, *nodes: ast.expr) -> tuple[Expr, ...]:
    found = (body.unit.translated.get(node) for node in nodes)
    return tuple(one for one in found if one is not None)


def _origin(body: Builder, node: ast.expr) -> Origin:
    match node:
        case ast.Subscript(whole, ast.Slice()):
            return _operands(body, whole)
        case ast.BinOp(left, _, right):
            return _operands(body, left, right)
        case ast.Call(ast.Attribute(whole, "keys" | "values" | "items" as view)):
            if any(isinstance(without_none(one.type), DictType) for one in _operands(body, whole)):
                body.unit[CollectionUses].has_views = True
                return f"dict_{view}"
        case ast.Call(function):
            return _MAKERS.get(id(getattr(body.meaning(function), "value", None)), "")
    return ""

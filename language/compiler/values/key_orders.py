"""Gives a dict the order that Python defines for it, if a unit may depend on that.

This covers a variable whose keys never change, and a dict that one function builds (see
`insertion_order.py`). The first translation notes such dicts. If it meets an obstacle that their
order may remove, the spec is translated again, and their keys are a sequence.
"""

from __future__ import annotations

import ast

from ...base.diagnostics import Code, DiagnosticSink
from ...evaluation.traps import TIE
from ...ir import dicts
from ...ir.capacity import KeyOrder
from ...ir.nodes import Apply, Expr, Refinement, Var
from ...ir.types import DictType
from ...ir.walk import find
from ...schema.shape import SpecSchema
from ...syntax.templates import written
from ..core.builder import Builder
from ..core.context import OrderedKeys
from ..dispatch import hooks
from . import dict_reads, none_checks


class DictOrderUses:
    """The dicts that one round runs over in no order, each with its function, and in order."""

    def __init__(self) -> None:
        self.dicts: dict[tuple[str, ast.expr], Builder] = {}
        self.listings: set[OrderedKeys] = set()


def keys(body: Builder, whole: Expr, node: ast.expr) -> Expr:
    """The keys of a dict or a map, to run over."""
    return in_order(body, whole, node) or dict_reads.keys_of(body, whole)


def in_order(body: Builder, whole: Expr, node: ast.expr) -> Expr | None:
    """The keys of a dict as a sequence, if that is known and needed."""
    if not isinstance(whole.type, DictType) or dicts.is_ordered(whole.type):
        return None
    name = whole.name if isinstance(whole, Var) else f"{body.file.path}:{body.node.lineno}"
    if KeyOrder(name) not in body.shape.resolver.capacities.sizes:
        body.unit[DictOrderUses].dicts[name, node] = body
        return None
    return hooks.ordered_keys(body, whole, node)


class DictsNeedingOrder:
    """Collects the dicts whose order the units of a spec may need."""

    def __init__(self, shape: SpecSchema) -> None:
        self._shape = shape
        self._wanted: set[str] = set()
        self._units: list[object] = []
        self._listings: set[OrderedKeys] = set()

    def note(self, body: Builder, plain: object, judged: object, *, doubted: bool) -> None:
        """Take note of a unit as it was translated, and with its loops judged."""
        root = judged.mapping if isinstance(judged, Refinement) else judged
        self._units += [] if isinstance(plain, Refinement) else [plain]
        self._listings |= body.unit[DictOrderUses].listings
        if not body.unit[DictOrderUses].dicts or not (
            doubted
            or any(error.code is Code.ORDER for error in body.sink.all())
            or any(one.label.startswith(TIE) for one in find(root, Apply))
        ):
            return
        for (name, node), user in body.unit[DictOrderUses].dicts.items():
            if hooks.has_key_order(user, name, node, root):
                self._wanted.add(name)

    def learn(self, sink: DiagnosticSink) -> None:
        """Have the spec translated again if a dict can get its order."""
        for name in self._shape.universe.key_orders:
            # An error may have hidden such a store the first time.
            if store := hooks.rekeying(self._shape, name, self._units, self._listings):
                message = f"this may change the keys of {name}, whose order the spec depends on"
                sink.error(Code.ORDER, message, store.span, "declare it as an `OrderedDict`")
        for name in sorted(self._wanted):
            if not hooks.rekeying(self._shape, name, self._units, self._listings):
                self._shape.resolver.capacities.learn(KeyOrder(name))


def view(body: Builder, node: ast.expr) -> Expr | None:
    """`d.keys()` or `d.items()` as the source of a loop; None for anything else."""
    match node:
        case ast.Call(ast.Attribute(whole, "keys" | "items"), [], []):
            known = isinstance(body.meaning(whole), Expr | None)
            found = none_checks.present(body, body.peek(whole), whole) if known else None
            if found and (dicts.is_ordered(found.type) or in_order(body, found, whole)):
                return body.expression(written("[_x for _x in V]", node, V=node))
    return None

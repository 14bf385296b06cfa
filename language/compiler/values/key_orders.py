"""Gives a dict the order that Python defines for it, if a unit may depend on that.

This covers a variable whose keys never change, and a dict that one function builds (see
`insertion_order.py`). The first translation notes such dicts. If it meets an obstacle that their
order may remove, the spec is translated again, and their keys are a sequence.
"""

from __future__ import annotations

import ast
import dataclasses
import sys

from ...base.diagnostics import Code, Diagnostics
from ...evaluation.traps import TIE
from ...ir import dicts
from ...ir.capacity import KeyOrder, has_built_strings, parts
from ...ir.nodes import (
    Apply,
    Assign,
    Bind,
    Binder,
    Const,
    Expr,
    For,
    Key,
    Local,
    Op,
    Refinement,
    Var,
)
from ...ir.types import DictType, EnumType, NodeType, SeqType
from ...ir.walk import find
from ...schema.shape import Shape
from ...symmetry.order_dependence import permuted
from ...syntax.templates import written
from ...values.domains import values_of
from ..core import construct, hooks, ir_paths
from ..core.builder import Builder
from . import dict_reads

_LABEL = "the keys of "


@dataclasses.dataclass
class Keyed:
    """The dicts that one round runs over in no order, each with its function."""

    dicts: dict[tuple[str, ast.expr], Builder] = dataclasses.field(default_factory=dict)


def keys(body: Builder, whole: Expr, node: ast.expr) -> Expr:
    """The keys of a dict or a map, to run over."""
    return in_order(body, whole, node) or dict_reads.keys_of(body, whole)


def in_order(body: Builder, whole: Expr, node: ast.expr) -> Expr | None:
    """The keys of a dict as a sequence, if that is known and needed."""
    if not isinstance(whole.type, DictType) or dicts.is_ordered(whole.type):
        return None
    name = whole.name if isinstance(whole, Var) else f"{body.file.path}:{body.node.lineno}"
    if KeyOrder(name) not in body.shape.resolver.rooms.sizes:
        body.unit[Keyed].dicts[name, node] = body
        return None
    if not isinstance(whole, Var):
        return hooks.inserted_keys(body, node)
    listed = body.shape.universe.key_orders[name] = list(body.shape.variables[name].initial)
    items = tuple(body.plain_value(one, whole.type.key, node) for one in listed)
    return Apply(SeqType(whole.type.key, len(items)), Op.SEQ, items, label=_LABEL + name)


class Needs:
    """Collects the dicts whose order the units of a spec may need."""

    def __init__(self, shape: Shape) -> None:
        self._shape = shape
        self._wanted: set[str] = set()
        self._units: list[object] = []

    def note(self, body: Builder, plain: object, judged: object, *, doubted: bool) -> None:
        """Take note of a unit as it was translated, and with its loops judged."""
        root = judged.mapping if isinstance(judged, Refinement) else judged
        self._units += [] if isinstance(plain, Refinement) else [plain]
        if not body.unit[Keyed].dicts or not (
            doubted
            or any(error.code is Code.ORDER for error in body.sink.all())
            or any(one.label.startswith(TIE) for one in find(root, Apply))
        ):
            return
        for (name, node), user in body.unit[Keyed].dicts.items():
            if name in body.shape.variables:
                defined = _starts_in_order(user, name)
            else:
                defined = hooks.sees_insertions(user, node) and not _takes_nodes(root)
            self._wanted |= {name} if defined else set()

    def learn(self, sink: Diagnostics) -> None:
        """Have the spec translated again if a dict can get its order."""
        for name in self._shape.universe.key_orders:
            if store := self._rekeying(name):  # An error has hidden it the first time.
                message = f"this may change the keys of {name}, whose order the spec depends on"
                sink.error(Code.ORDER, message, store.span, "declare it as an `OrderedDict`")
        for name in sorted(self._wanted):
            if not self._rekeying(name):
                self._shape.resolver.rooms.learn(KeyOrder(name))

    def _rekeying(self, name: str) -> Assign | None:
        for root in self._units:
            for store in find(root, Assign):
                if store.place.var == name and not _keeps_keys(self._shape, store, root):
                    return store
        return None


def _takes_nodes(root: object) -> bool:
    """True if a unit loops over interchangeable nodes. Keeping that order would cost symmetry."""
    binders = (loop.binder for loop in find(root, For))
    return any(permuted(one.type) and construct.is_node_domain(one.source) for one in binders)


def _starts_in_order(body: Builder, name: str) -> bool:
    """True if a variable is declared with a dict whose keys come from no set."""
    variable = body.shape.variables[name]
    if variable.unset or getattr(variable.type, "family", "") != "dict":
        return False
    if type(variable.initial) is not dict or not variable.initial:
        return False
    if any(
        isinstance(one, NodeType) for one in parts(getattr(variable.type, "key", variable.type))
    ):
        return False
    found = body.sources.class_body(variable.owner)
    module = sys.modules.get(variable.owner.__module__)
    scope = {**body.function.__globals__, **getattr(module, "__dict__", {}), **vars(variable.owner)}
    for statement in reversed(found[0].body) if found else ():
        match statement:
            case ast.AnnAssign(ast.Name(own), value=value) | ast.Assign([ast.Name(own)], value):
                if own == name:
                    return _is_ordered(value, scope)
    return False


def _is_ordered(node: ast.expr | None, scope: dict[str, object]) -> bool:
    match node:
        case ast.Dict(keys):
            return all(keys)
        case ast.List(items) | ast.Tuple(items):
            return not any(isinstance(one, ast.Starred) for one in items)
        case ast.DictComp(generators=generators):
            return all(_is_ordered(one.iter, scope) for one in generators)
        case ast.Constant() | ast.Call(ast.Name("range")):
            return True
        case ast.Call(ast.Name("dict" | "zip" | "enumerate" | "durable"), args, keywords):
            return all(_is_ordered(one, scope) for one in args) and all(k.arg for k in keywords)
        case ast.Call(ast.Attribute(ast.Name("dict"), "fromkeys"), [source, *_]):
            return _is_ordered(source, scope)
        case ast.Name(name):
            return isinstance(scope.get(name), list | tuple | range | str | dict | type)
    return False


def _keeps_keys(shape: Shape, store: Assign, root: object) -> bool:
    """True if a store to a plain dict neither adds nor removes a key."""
    variable, steps = shape.variables[store.place.var], store.place.steps
    if len(steps) != 1 or not isinstance(steps[0], Key) or dicts.is_absent(store.value):
        return len(steps) > 1
    whole, key = Var(variable.type, variable.name), ir_paths.bare(steps[0].key)
    if isinstance(key, Const) and not isinstance(key.type, EnumType):
        return key.value in variable.initial
    if isinstance(key, Const) and isinstance(key.type, EnumType):
        return shape.universe.member(key.type.name, str(key.value)) in variable.initial
    for kind in (key.type, dicts.type_of(whole).key):
        few = dicts.has_slots(kind) and not has_built_strings(kind)
        if few and all(one in variable.initial for one in values_of(kind, shape.universe)):
            return True
    old = store.value  # as in `d[key] += 1`
    while isinstance(old, Apply) and old.args and not dicts.is_item(old):
        old = old.args[0]
    if isinstance(old, Apply) and tuple(map(ir_paths.bare, old.args)) == (whole, key):
        return True
    if not isinstance(key, Local) or any(one.name == key.name for one in find(root, Bind)):
        return False
    sources = [one.source for one in find(root, Binder) if one.name == key.name]
    return bool(sources) and all(
        dicts.owner_of(one) == whole or getattr(one, "label", "") == _LABEL + whole.name
        for one in sources
    )


def view(body: Builder, node: ast.expr) -> Expr | None:
    """`d.keys()` or `d.items()` as the source of a loop; None for anything else."""
    match node:
        case ast.Call(ast.Attribute(whole, "keys" | "items"), [], []):
            known = isinstance(body.meaning(whole), Expr | None)
            found = body.peek(whole) if known else None
            if found and (dicts.is_ordered(found.type) or in_order(body, found, whole)):
                return body.expression(written("[_x for _x in V]", node, V=node))
    return None

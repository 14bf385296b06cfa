"""Collections and records that are constants of a module or of a spec class."""

from __future__ import annotations

import ast
from collections import defaultdict
from collections.abc import Mapping, Sequence
from typing import Any

from ...base.diagnostics import Code
from ...declare.computed import parts_of
from ...declare.records import has_identity, own_method
from ...ir.nodes import Expr
from ...ir.types import EnumType, is_string
from ..checks.sharing import ClassesOfConstants
from ..core import symbols
from ..core.builder import Builder
from ..core.typing_rules import COLLECTIONS, is_object
from ..dispatch import hooks


def note_objects(body: Builder, value: object, node: ast.expr) -> bool:
    """Make the classes of the objects in a constant known. True if there are any."""
    try:
        is_collection = isinstance(value, COLLECTIONS) and not isinstance(value, range)
        parts = parts_of(value) if is_object(value) or is_collection else ()
        classes = dict.fromkeys(type(one) for one in parts if is_object(one))
    except RecursionError:
        advice = "refer to the other object by its index or key"
        body.fail(Code.TYPE, "this constant contains itself", node, advice)
    found = [cls for cls in classes if has_identity(cls) or own_method(cls, "__call__")]
    body.unit[ClassesOfConstants].update(body.record(cls, node).name for cls in found)
    return bool(found)


def declaration(name: str, value: Any) -> str:
    """The line that declares a variable with this initial value, with gaps unless it is simple."""
    kind = type(value)
    if kind in (bool, int, str):
        return f"{name}: {kind.__name__} = {value!r}"
    if kind is list and set(map(type, value)) in ({bool}, {int}, {str}):
        return f"{name}: list[{type(value[0]).__name__}] = {value!r}"
    return f"{name}: ... = ..."


def refuse_change(body: Builder, target: ast.expr) -> None:
    """Refuse a change of a constant or of a part of one."""
    root = target
    while symbols.constant_named(body, root) is None:
        if not isinstance(root, ast.Subscript | ast.Attribute):
            return
        root = root.value
    name = ast.unparse(root).rpartition(".")[2]
    line = declaration(name.lower(), symbols.constant_named(body, root))
    advice = f"make it a variable, with a type in the class body: `{line}`"
    body.fail(Code.EFFECT, f"{name} is a constant: it is not part of the state", target, advice)


def subscript(body: Builder, node: ast.Subscript) -> Expr | None:
    """`TABLE["name"]`, whose entries need no common type. None for any other subscript."""
    if not isinstance(node.slice, ast.Constant):
        return None
    whole = symbols.constant_named(body, node.value)
    if isinstance(whole, Mapping) and whole.get(node.slice.value) is not None:
        return body.constant(whole[node.slice.value], node)
    return None


def covers(body: Builder, node: ast.expr, keys: Sequence[ast.expr]) -> bool:
    """True for a constant dict that has every string which a single key can be."""
    if not isinstance(whole := symbols.constant_named(body, node), Mapping) or len(keys) != 1:
        return False
    kind = body.expression(keys[0]).type
    return isinstance(kind, EnumType) and is_string(kind) and set(kind.members) <= set(whole)


def in_order(body: Builder, node: ast.expr) -> Expr | None:
    """The keys, values or items of a constant dict as a sequence. None for anything else."""
    view = "keys"
    whole = node
    match node:
        case ast.Call(ast.Attribute(inner, "keys" | "values" | "items" as name), [], []):
            view = name
            whole = inner
    value = symbols.constant_named(body, whole)
    if not isinstance(value, Mapping) or isinstance(value, defaultdict) or not value:
        return None
    return hooks.constant_table(body, list(getattr(value, view)()), node)

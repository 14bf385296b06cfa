"""Expressions that read a dict or a map: `d[k]`, `in`, `get`, the views, `==`."""

from __future__ import annotations

import ast
import builtins
import copy
from functools import lru_cache
from typing import Any

from ..base.diagnostics import Code
from ..ir import dicts
from ..ir.nodes import Apply, Const, Do, Expr, Local, Op, Stmt, Var
from ..ir.types import (
    BOOL,
    DictType,
    IntType,
    MapType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    is_subtype,
    is_tuple,
)
from . import class_uses, construct, eager, expressions, idioms, inlining
from .aliases import FROZEN, SAME, VIEW, facts_of, marked, roots_in
from .context import Body
from .scopes import parents_in
from .syntax import Want, want_of
from .typing_rules import describe, join

VIEWS = ("keys", "values", "items")
_KEEPING = ("append", "appendleft", "insert", "setdefault", "get")


@lru_cache(maxsize=4096)
def written(template: str, at: ast.AST, **holes: ast.expr) -> Any:
    """The statement or expression of a template, at a place in the source, with names replaced.

    Names that start with `_` get the place as a suffix, so they are none of the author's.
    Built-in functions keep their meaning, even if the author has taken their names.
    """
    suffix = f"_{getattr(at, 'lineno', 0)}_{getattr(at, 'col_offset', 0)}"

    class Filler(ast.NodeTransformer):
        def visit_Name(self, node: ast.Name) -> ast.expr:
            if node.id.startswith("_"):
                node.id = node.id[1:] + suffix
            found: Any = holes.get(node.id, node)
            if type(getattr(found, "ctx", node.ctx)) is not type(node.ctx):
                found = copy.copy(found)
                found.ctx = node.ctx
            return found  # type: ignore[no-any-return]

    (tree,) = ast.parse(template).body
    for part in ast.walk(tree):
        ast.copy_location(part, at)
        if isinstance(part, ast.Call) and hasattr(builtins, name := getattr(part.func, "id", "")):
            vars(part.func)["builtin"] = getattr(builtins, name)
    return Filler().visit(tree.value if isinstance(tree, ast.Expr) else tree)


def is_blank(kind: Type | None) -> bool:
    """True for the type of an empty dict whose keys and values are not known."""
    return isinstance(kind, DictType) and kind.capacity == 0 and kind.key == BOOL


def as_dict(body: Body, whole: Expr, node: ast.expr) -> Expr:
    """A dict as it is, and a map as the dict that has every key."""
    body.shape.resolver.features.add("dict")
    if isinstance(whole.type, MapType):
        kind = dicts.dict_of(whole.type.key, whole.type.value)
        return Apply(kind, Op.COERCE, (whole,), span=whole.span)
    if not isinstance(whole.type, DictType):
        body.fail(Code.TYPE, f"a dict is needed, this is {describe(whole.type)}", node)
    return whole


def key_for(body: Body, kind: DictType | MapType, node: ast.expr) -> Expr:
    """Translate a key to look up. It may be None or out of bounds, and is absent then."""
    if expressions.is_none(node):
        return construct.none(
            kind.key if isinstance(kind.key, OptionType) else OptionType(kind.key)
        )
    hint = None if is_blank(kind) else kind.key
    key = expressions.narrowed(body, node, expressions.translate(body, node, hint))
    if isinstance(key.type, DictType):
        advice = "write `tuple(...)` of a list, or `frozenset(...)` of a set"
        body.fail(Code.TYPE, "a list, set or dict cannot be a key", node, advice)
    if isinstance(kind, DictType):
        class_uses.hashed(body, key, node)
    if hint is not None and join(key.type, hint) is None:
        if isinstance(key.type, SeqType) and isinstance(hint, RecordType) and is_tuple(hint):
            items = [item for _, item in hint.fields]
            if all(isinstance(one, IntType) for one in (*items, key.type.element)):
                return _of_length(body, key, len(items), node)
        return expressions.settled(body, key, hint, node)
    return key


def _of_length(body: Body, key: Expr, length: int, node: ast.expr) -> Expr:
    """A sequence as a tuple of fixed length; None if it has another."""
    from . import lowering

    block = lowering.Block(body, node)
    items = "".join(f"K[{at}], " for at in range(length))
    name = lowering.named(body, block.let(key), node)
    form = written(f"({items}) if len(K) == {length} else None", node, K=name)
    return block.done(expressions.expression(body, form))


def item(body: Body, whole: Expr, node: ast.Subscript) -> Expr:
    """`d[k]`."""
    kind = dicts.type_of(whole)
    if is_blank(kind) and kind.family in ("dict", dicts.ORDERED):
        name = ast.unparse(node.value)
        advice = f"say its type where it is first set: `{name}: dict[Node, int] = {{}}`"
        body.fail(Code.TYPE, f"nothing is stored in {name} before it is read", node, advice)
    key = key_for(body, kind, node.slice)
    if getattr(node, "present", False):
        return dicts.known(whole, key)
    if kind.family == "defaultdict" and isinstance(whole, Local) and whole.name in body.unit.types:
        from .dict_making import widened

        body.unit.store(whole.name, widened(body, kind, key.type, kind.value, node))  # It inserts.
    return dicts.item(whole, key, expressions.label_for(body, whole, node.value), body.span(node))


def contains(body: Body, whole: Expr, node: ast.expr) -> Expr:
    """`k in d`."""
    assert isinstance(whole.type, DictType | MapType)
    key = key_for(body, whole.type, node)
    if isinstance(whole.type, MapType) and is_subtype(key.type, whole.type.key):
        return eager.after(body, [key, whole], construct.truth(True))
    return dicts.has(as_dict(body, whole, node), key, body.span(node))


def keys_of(body: Body, whole: Expr) -> Expr:
    """The keys of a dict or a map."""
    if isinstance(whole.type, MapType):
        return construct.domain(whole.type.key)
    return dicts.keys(whole)


def unordered(whole: Expr) -> Expr:
    """An OrderedDict as a plain dict. Other values stay as they are."""
    return of_family(whole, "dict") if dicts.is_ordered(whole.type) else whole


def value_at(whole: Expr, key: Expr) -> Expr:
    """The value of a dict or a map at one of its keys."""
    if isinstance(whole.type, MapType):
        return Apply(whole.type.value, Op.GET, (whole, key))
    return dicts.known(whole, key)


def held(body: Body, value: Expr, out: list[Stmt], node: ast.expr) -> Expr:
    """A value that is evaluated once, now."""
    if isinstance(value, Const | Local | Var):
        return value
    return inlining.bind_local(body, "operand", value, out, node)


def after(first: list[Stmt], result: Expr) -> Expr:
    """An expression with some pure statements before it."""
    return Do(result.type, tuple(first), result, result.span) if first else result


def method(body: Body, whole: Expr, node: ast.Call) -> Expr:
    """A method of a dict or a map that changes nothing."""
    assert isinstance(node.func, ast.Attribute)
    name, receiver = node.func.attr, node.func.value
    counter = isinstance(whole.type, DictType) and whole.type.family == "Counter"
    match name, len(node.args), node.keywords:
        case "get", 1 | 2, []:
            return _get(body, whole, node)
        case "keys", 0, []:
            return _view(body, whole, keys_of(body, unordered(whole)), node)
        case "copy", 0, []:
            return dicts.copy(as_dict(body, whole, node))
        case "values", 0, []:
            template = "[_value for _value in D.values()]"
        case "items", 0, []:
            template = "{_item for _item in D.items()}"
        case "total", 0, [] if counter:
            template = "sum(D.values())"
        case "most_common", 1, [] if counter and ast.unparse(node.args[0]) == "1":
            template = "[max(D.items(), key=lambda item: item[1])] if D else []"
        case "most_common", 0, [] if counter:
            template = "sorted(D.items(), key=lambda item: -item[1])"
        case "most_common", 1, [] if counter and isinstance(node.args[0], ast.Constant):
            template = f"D.most_common()[:{ast.unparse(node.args[0])}]"
        case (("popitem" | "most_common" | "elements"), _, _):
            d = ast.unparse(receiver)
            best = f"k for k in {d} if {d}[k] == max({d}.values())"
            advice = f"write `key = choose({best if name == 'most_common' else d})`"
            message = f"{name}() depends on the order of insertion, which is not part of the state"
            body.fail(Code.ORDER, message, node, advice)
        case _:
            advice = "it has get(k), get(k, default), keys(), values(), items() and copy()"
            message = f"{describe(whole.type)} has no such method {name!r} with a value"
            body.fail(Code.CALL, message, node, advice)
    listed = written(template, node, D=receiver)
    if name in VIEWS and want_of(node) is Want.ELEMENTS:
        listed.want, listed.elt.want = Want.OUTER, Want.ADDRESS
    made = expressions.expression(body, listed)
    return _view(body, whole, made, node) if name in VIEWS else made


def _view(body: Body, whole: Expr, made: Expr, node: ast.Call) -> Expr:
    """A view that may get a name shares with its dict, so a change makes that name stale."""
    parent = parents_in(body.node).get(node)
    kept = isinstance(
        parent,
        ast.Return
        | ast.Assign
        | ast.AnnAssign
        | ast.NamedExpr
        | ast.Tuple
        | ast.List
        | ast.ListComp
        | ast.Dict
        | ast.DictComp
        | ast.BoolOp
        | ast.IfExp
        | ast.keyword,
    )
    passed = isinstance(parent, ast.Call) and (
        getattr(parent.func, "attr", "") in _KEEPING or inlining.helper_of(body, parent.func)
    )
    if not (isinstance(whole.type, DictType) and (kept or passed)):
        return made
    return marked(body, made, node, roots_in(facts_of(body.unit, whole)) | {SAME, FROZEN, VIEW})


def top_count(body: Body, node: ast.Subscript) -> Expr | None:
    """`c.most_common(1)[0][1]`, to which a tie makes no difference. None for anything else."""
    match node:
        case ast.Subscript(
            ast.Subscript(
                ast.Call(ast.Attribute(whole, "most_common"), [] | [ast.Constant(1)], []),
                ast.Constant(0),
            ),
            ast.Constant(1),
        ) if getattr(expressions.expression(body, whole).type, "family", "") == "Counter":
            return expressions.expression(
                body, written("([max(D.values())] if D else [])[0]", node, D=whole)
            )
    return None


def _get(body: Body, whole: Expr, node: ast.Call) -> Expr:
    kind, span = whole.type, body.span(node)
    assert isinstance(kind, DictType | MapType)
    key = key_for(body, kind, node.args[0])
    hint = None if is_blank(kind) else kind.value
    if len(node.args) == 1 or expressions.is_none(node.args[1]):
        optional = kind.value if isinstance(kind.value, OptionType) else OptionType(kind.value)
        default: Expr = construct.none(optional, span)
    elif (
        isinstance(hint, SetType)
        and getattr(node.args[1], "elts", None) == []
        and idioms.is_only_searched(body.node, node)
    ):
        default = Apply(hint, Op.SET, span=span)
    else:
        given = node.args[1]
        default = expressions.narrowed(body, given, expressions.translate(body, given, hint))
    if hint is None:
        return eager.after(body, [key], default)
    if isinstance(kind, MapType) and is_subtype(key.type, kind.key):
        found = value_at(whole, expressions.coerce(body, key, kind.key, node))
        return eager.after(body, [default], found)
    first: list[Stmt] = []
    whole = as_dict(body, whole, node)
    if construct.may_trap(default):
        default = held(body, default, first, node)
    arms = expressions.unify(body, dicts.known(whole, key), default, node)
    return after(first, construct.conditional(dicts.has(whole, key), *arms, span))


def comparable(body: Body, left: Expr, right: Expr, node: ast.expr) -> tuple[Expr, Expr]:
    """The operands of `==`, with dicts of any family as plain ones."""
    class_uses.refuse_counters(body, left, right, node)
    if all(dicts.is_ordered(getattr(one.type, "inner", one.type)) for one in (left, right)):
        return left, right
    return of_family(left, "dict"), of_family(right, "dict")


def of_family(whole: Expr, family: str, default: Any = None) -> Expr:
    """A dict with the same items in another family. Other values stay as they are."""
    kind = whole.type
    if not isinstance(kind, DictType) or (kind.family, kind.default) == (family, default):
        return whole
    other = dicts.dict_of(kind.key, kind.value, kind.capacity, family, default)
    return Apply(other, Op.COERCE, (whole,), span=whole.span)

"""The constructors and methods of dicts."""

from __future__ import annotations

import ast
from typing import cast

from ...base.diagnostics import Code
from ...ir import dicts
from ...ir.nodes import Apply, Expr, Op, Stmt
from ...ir.types import DictType, MapType, SetType, Type, is_subtype
from ...syntax import idioms, scopes
from ...syntax.nodes import WANT, AddressMode, want_of
from ...syntax.scopes import parents_in
from ...syntax.templates import written
from ..analysis import aliases, callees, narrowing
from ..analysis.aliases import facts_of, marked, roots_in
from ..changes import dict_changes, stores
from ..checks import sharing
from ..core import construct
from ..core.alias_facts import FROZEN, SAME, VIEW, AliasTable
from ..core.builder import Builder
from ..core.symbols import label_of
from ..core.typing_rules import VIEWS, is_blank_dict, with_none
from ..dispatch.tables import DICT_CHANGES, FUNCTIONS, METHODS, Outcome
from ..values import dict_making, dict_reads, eager_operands
from ..values.dict_reads import as_dict, key_for, of_family


@DICT_CHANGES.entry((dict, "pop"))
def _pop(body: Builder, whole: Expr, receiver: ast.expr, node: ast.Call) -> Outcome:
    kind = dict_changes.partial_type(body, whole, receiver)
    if len(node.args) not in (1, 2) or node.keywords:
        body.fail(Code.CALL, "pop() of a dict takes a key, and perhaps a default", node)
    entry = written("D[K]", node, D=receiver, K=node.args[0])
    defaults = [dict_making.value_for(body, one, kind.value) for one in node.args[1:]]
    if node.args[1:]:
        read = written("D.get(K, V)", node, D=receiver, K=node.args[0], V=node.args[1])
        value = body.expression(read)
    else:
        whole = body.expression(receiver)
        ordered = dicts.is_ordered(kind)
        plain = whole if ordered else of_family(as_dict(body, whole, receiver), "dict")
        key = key_for(body, kind, node.args[0])
        value = dicts.item(plain, key, label_of(body, whole), body.span(node))
    out: list[Stmt] = []
    taken = aliases.bind_removed(body, value, out, node)
    out += stores.store(body, entry, dicts.absent(kind.value), node)
    if all(aliases.is_new(body.unit, one) for one in defaults):
        sharing.note_taken(body.unit, taken, whole)
        body.unit[AliasTable].stale.pop(taken.name, None)
    return out, taken


@DICT_CHANGES.entry((dict, "update"))
def _update(body: Builder, whole: Expr, receiver: ast.expr, node: ast.Call) -> Outcome:
    other = dict_making.from_arguments(body, node, whole.type)
    return dict_changes.updated(body, whole, receiver, other, node)


def _view(body: Builder, whole: Expr, made: Expr, node: ast.Call) -> Expr:
    """A view that may get a name shares with its dict, so a change makes that name stale."""
    parent = parents_in(body.node).get(node)
    stored = isinstance(parent, ast.Return | ast.Assign | ast.AnnAssign | ast.NamedExpr)
    collected = isinstance(parent, ast.Tuple | ast.List | ast.ListComp | ast.Dict | ast.DictComp)
    kept = stored or collected or isinstance(parent, ast.BoolOp | ast.IfExp | ast.keyword)
    passed = isinstance(parent, ast.Call) and (
        getattr(parent.func, "attr", "") in _KEEPING or callees.helper_of(body, parent.func)
    )
    if not (isinstance(whole.type, DictType) and (kept or passed)):
        return made
    return marked(body, made, node, roots_in(facts_of(body.unit, whole)) | {SAME, FROZEN, VIEW})


@METHODS.entry((dict, "get"))
def _get(body: Builder, whole: Expr, name: str, node: ast.Call) -> Expr | None:
    if len(node.args) not in (1, 2) or node.keywords:
        return None
    kind = whole.type
    span = body.span(node)
    assert isinstance(kind, DictType | MapType)
    key = key_for(body, kind, node.args[0])
    hint = None if is_blank_dict(kind) else kind.value
    if len(node.args) == 1 or scopes.is_none(node.args[1]):
        default: Expr = construct.none(with_none(kind.value), span)
    elif (
        isinstance(hint, SetType)
        and getattr(node.args[1], "elts", None) == []
        and idioms.is_only_searched(body.node, node)
    ):
        default = Apply(hint, Op.SET, span=span)
    else:
        given = node.args[1]
        default = narrowing.narrowed(body, given, body.translate(given, hint))
    if hint is None:
        return eager_operands.after(body, [key], default)
    if isinstance(kind, MapType) and is_subtype(key.type, kind.key):
        found = dict_reads.value_at(whole, body.coerce(key, kind.key, node))
        return eager_operands.after(body, [default], found)
    first: list[Stmt] = []
    whole = as_dict(body, whole, node)
    if construct.may_trap(default):
        default = dict_reads.held(body, default, first, node)
    arms = body.unify(dicts.known(whole, key), default, node)
    return dict_reads.after(first, construct.conditional(dicts.has(whole, key), *arms, span))


_KEEPING = ("append", "appendleft", "insert", "setdefault", "get")


@DICT_CHANGES.entry((dict, "clear"))
def _clear(body: Builder, whole: Expr, receiver: ast.expr, node: ast.Call) -> Outcome | None:
    if node.args or node.keywords:
        return None
    empty = dicts.empty(dict_changes.partial_type(body, whole, receiver))
    return stores.store(body, receiver, empty, node), None


@DICT_CHANGES.entry((dict, "setdefault"))
def _setdefault(body: Builder, whole: Expr, receiver: ast.expr, node: ast.Call) -> Outcome | None:
    if len(node.args) not in (1, 2) or node.keywords:
        return None
    value = node.args[1] if node.args[1:] else written("None", node)
    assert isinstance(whole.type, DictType | MapType)
    first = eager_operands.evaluated(body, [dict_making.value_for(body, value, whole.type.value)])
    store = written("if K not in D: D[K] = V", node, D=receiver, K=node.args[0], V=value)
    return [*first, *body.statement(store)], None


@METHODS.entry((dict, "copy"))
def _copy(body: Builder, base: Expr, name: str, node: ast.Call) -> Expr | None:
    return None if node.args or node.keywords else dicts.copy(as_dict(body, base, node))


@METHODS.entry(*((dict, name) for name in VIEWS))
def _views(body: Builder, base: Expr, name: str, node: ast.Call) -> Expr | None:
    if node.args or node.keywords:
        return None
    if name == "keys":
        return _view(body, base, dict_reads.keys_of(body, dict_reads.unordered(base)), node)
    form = (
        "[_value for _value in D.values()]"
        if name == "values"
        else "{_item for _item in D.items()}"
    )
    listed = written(form, node, D=cast(ast.Attribute, node.func).value)
    if want_of(node) is AddressMode.ELEMENTS:
        WANT.set(listed, AddressMode.OUTER)
        WANT.set(listed.elt, AddressMode.ADDRESS)
    return _view(body, base, body.expression(listed), node)


@FUNCTIONS.entry(dict.fromkeys)
def _fromkeys(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    if len(node.args) not in (1, 2) or node.keywords:
        body.fail(Code.CALL, "dict.fromkeys() takes the keys and one value", node)
    value = node.args[1] if node.args[1:] else written("None", node)
    whole = written("{_key: V for _key in K}", node, K=node.args[0], V=value)
    made = body.translate(whole, expected)
    assert isinstance(made.type, DictType | MapType)
    if aliases.may_be_live(made.type.value):
        advice = f"write `{{key: {ast.unparse(value)} for key in {ast.unparse(node.args[0])}}}`"
        body.fail(Code.ALIAS, "all keys would share one object", node, advice)
    return eager_operands.after(body, [dict_making.value_for(body, value, made.type.value)], made)


FUNCTIONS.add(dict, dict_making.from_arguments)

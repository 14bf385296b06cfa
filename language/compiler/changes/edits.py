"""Statements that change a collection in place, wherever it is kept.

A change that the IR has no `Mutate` for computes the new value and stores it back, from the inside
out: `rows[i].append(x)` is `rows = rows[:i] + [rows[i] + [x]] + rows[i + 1:]`.
"""

from __future__ import annotations

import ast
import contextlib
from collections.abc import Callable

from ...base.attributes import replaced
from ...base.diagnostics import Code
from ...ir.nodes import Assign, Expr, If, Stmt
from ...ir.types import DictType, MapType, SeqType, SetType, is_mutable, is_tuple
from ...syntax import templates
from ...syntax.templates import located, root_of, with_root
from ..analysis import aliases, loop_elements, narrowing, ordering
from ..analysis.callees import helper_of
from ..analysis.effects import CHANGING, own_effects
from ..checks import class_uses
from ..core import symbols
from ..core.alias_facts import FROZEN, GROWS, RESIZES, AliasTable, has_other_name
from ..core.builder import Builder
from ..core.typing_rules import describe
from ..dispatch import blocks, hooks
from ..values import arguments, constants, none_checks
from . import dict_changes, in_place, path_aliases, places, stores

Plain = Callable[[Builder, ast.stmt], list[Stmt]]

_IN_PLACE = {
    (SeqType, ast.Add): "extend",
    (SetType, ast.BitOr): "update",
    (SetType, ast.BitAnd): "intersection_update",
    (SetType, ast.Sub): "difference_update",
    (SetType, ast.BitXor): "symmetric_difference_update",
}


def statement(body: Builder, node: ast.stmt, plain: Plain) -> list[Stmt]:
    """Translate a statement. `plain` gets those that need no more than second names resolved."""
    edited = templates.edited
    match node:
        case ast.Expr(ast.Call(ast.Attribute(receiver, name) as method) as call) if (
            name in CHANGING and _is_value(body, receiver) and not helper_of(body, method)
        ):

            def called(at: ast.expr) -> list[Stmt]:
                made = call if at is receiver else edited(call, func=edited(method, value=at))
                grows = name in ("append", "extend") and not in_place.OF_HEAP.get(call)
                with _writing(body, at, GROWS if grows else RESIZES):
                    done = in_place.change(body, made, valued=False)
                    return plain(body, edited(node, value=made)) if done is None else done[0]

            return _through(body, receiver, called, itself=True)
        case ast.Assign([ast.Subscript() | ast.Attribute() as target], value) if not own_effects(
            body, value
        ):
            made = _through(body, target, lambda at: _assign(body, node, at, plain))
            match target, made:
                case ast.Attribute(ast.Name()), [Assign(where, stored)] if where.steps:
                    narrowing.note_stored(body, target, where.type, stored)  # by a second name
            return made
        case ast.AugAssign(ast.Name() as name) if not aliases.may_be_live(
            stores.read(body, name).type
        ):
            pass
        case ast.AugAssign(ast.Name() as name) if _is_rebound(body, name):
            if not _has_one_name(body, old := stores.read(body, name)):
                class_uses.rebound(body, old, node)
            value = located(ast.BinOp(stores.loaded(name), node.op, node.value), node)
            return plain(body, located(ast.Assign([name], value), node))
        case ast.AugAssign(target):
            return _through(body, target, lambda at: _augmented(body, node, at, plain), itself=True)
        case ast.Delete([_, _, *_]):
            each = (edited(node, targets=[target]) for target in node.targets)
            return [made for one in each for made in statement(body, one, plain)]
        case ast.Delete([ast.Subscript() as target]):
            return _through(body, target, lambda at: _delete(body, node, at, plain))
    return plain(body, node)


def _popped(body: Builder, node: ast.Call) -> tuple[list[Stmt], Expr] | None:
    """Translate a method that takes something out of a dict, or of a sequence in the state."""
    return dict_changes.valued(body, node) or places.popped(body, node)


def valued(body: Builder, node: ast.Call) -> tuple[list[Stmt], Expr] | None:
    """Translate a method that changes a collection and has a value, such as `pop`."""
    if not isinstance(node.func, ast.Attribute) or node.func.attr not in CHANGING:
        return _popped(body, node)
    constants.refuse_change(body, node.func.value)
    at = path_aliases.followed(body, none_checks.with_named_keys(body, node.func.value))
    call = templates.edited(node, func=templates.edited(node.func, value=at))
    if isinstance(root := root_of(at), ast.IfExp):
        name = located(ast.Name(f"_{body.unit.fresh('taken')}_", ast.Store()), node)
        arms: list[list[ast.stmt]] = []
        for arm in (root.body, root.orelse):
            method = templates.edited(node.func, value=with_root(at, arm))
            arms.append([ast.Assign([name], templates.edited(node, func=method))])
        branch = located(ast.If(root.test, arms[0], arms[1]), node)
        return body.statement(branch), stores.read(body, name)
    first = none_checks.checked_path(body, at)
    with _writing(body, at, RESIZES):
        done = in_place.change(body, call, valued=True)
        if done is None:
            other = _popped(body, call)
            if other is None and first:
                none_checks.refuse(body, node.func.value)
            return other and ([*first, *other[0]], other[1])
    if done[1] is None:
        advice = "make the change on a line of its own"
        body.fail(Code.EFFECT, f"{node.func.attr}() returns None", node, advice)
    return [*first, *done[0]], done[1]


def _is_value(body: Builder, node: ast.expr) -> bool:
    match node:
        case ast.Name():
            is_local = isinstance(body.names.get(node.id), Expr)
            return is_local or symbols.constant_named(body, node) is not None
        case ast.Call(func=ast.Name(id="super")):
            return False
    return True


def _through(
    body: Builder, path: ast.expr, make: Callable[[ast.expr], list[Stmt]], itself: bool = False
) -> list[Stmt]:
    """Make a change at the place that a path stands for, or at either of two."""
    constants.refuse_change(body, path)
    path = none_checks.with_named_keys(body, path)
    first = none_checks.checked_path(body, path if itself else getattr(path, "value", path))
    given = path
    path = path_aliases.followed(body, path)
    root = root_of(path)
    if not isinstance(root, ast.IfExp):
        whole = path if itself else getattr(path, "value", path)
        with loop_elements.changing(body, given):
            return [*first, *none_checks.checked_path(body, whole), *make(path)]
    test = body.condition(root.test)
    narrowed = dict(body.narrowed)
    body.narrowed = narrowed | (path_aliases.NARROWINGS.get(root.body) or {})
    then = _through(body, with_root(path, root.body), make, itself)
    kept = body.narrowed
    body.narrowed = narrowed | (path_aliases.NARROWINGS.get(root.orelse) or {})
    orelse = _through(body, with_root(path, root.orelse), make, itself)
    body.narrowed = {key: kind for key, kind in body.narrowed.items() if kept.get(key) == kind}
    return [*first, If(test, tuple(then), tuple(orelse), body.span(path))]


def _writing(body: Builder, path: ast.expr, *more: str) -> contextlib.AbstractContextManager[None]:
    """Tell `aliases.note_change` which part the stores within stand for."""
    table = body.unit[AliasTable]
    return replaced(table, "writing", (*symbols.position(body, path), *more))


def _assign(body: Builder, node: ast.Assign, target: ast.expr, plain: Plain) -> list[Stmt]:
    assert isinstance(target, ast.Subscript | ast.Attribute)
    if isinstance(getattr(target, "slice", None), ast.Slice):
        return _spliced(body, target, node.value)
    if not symbols.in_state(body, target) and is_mutable(stores.read(body, target.value).type):
        hint = body.translate(stores.loaded(target), None).type
        value = body.expression_hinted(node.value, hint)
        return assigned(body, target, value, node.value)
    if isinstance(target, ast.Subscript) and not symbols.in_state(body, target):
        outer = stores.read(body, target.value).type
        if isinstance(outer, SeqType | MapType | DictType):
            hint = outer.element if isinstance(outer, SeqType) else outer.value
            value = arguments.item(body, node.value, hint)
            return assigned(body, target, value, node.value)
    with _writing(body, target):
        same = node.targets == [target]  # What is known of a node is cached.
        return plain(body, node if same else templates.edited(node, targets=[target]))


def assigned(body: Builder, target: ast.expr, value: Expr, node: ast.expr) -> list[Stmt]:
    """`target = value` for a subscript or an attribute."""

    def make(at: ast.expr) -> list[Stmt]:
        if isinstance(getattr(at, "slice", None), ast.Slice):
            return _spliced(body, at, symbols.named(body, value, node))
        ordering.require_fixed(body, value, node)
        with _writing(body, at):
            return stores.store(body, at, value, node, gains=aliases.facts_of(body.unit, value))

    return _through(body, target, make)


def _spliced(body: Builder, target: ast.expr, value: ast.expr | None) -> list[Stmt]:
    assert isinstance(target, ast.Subscript)
    block = blocks.PureBlock(body, target)
    old = stores.read(body, target.value)
    if not isinstance(old.type, SeqType):
        body.fail(Code.TYPE, f"{describe(old.type)} has no slices", target)
    places.require_mutable(body, old, target.value)
    new, gains = hooks.spliced(block, block.let(old), target.slice, value)
    with _writing(body, target.value, RESIZES):
        return [*block.out, *stores.store(body, target.value, new, target, gains=gains)]


def _delete(body: Builder, node: ast.Delete, target: ast.expr, plain: Plain) -> list[Stmt]:
    assert isinstance(target, ast.Subscript)
    if isinstance(stores.read(body, target.value).type, SeqType):
        return _spliced(body, target, None)
    with _writing(body, target):
        return plain(body, templates.edited(node, targets=[target]))


def _is_rebound(body: Builder, name: ast.Name) -> bool:
    """True if `name += ...` makes a new value, as it does for a tuple or a frozenset."""
    unit = body.unit
    value = stores.read(body, name)
    if FROZEN not in aliases.facts_of(unit, value):
        return False
    # If it may be either, that makes no difference without another name.
    return aliases.is_value(unit, value) or _has_one_name(body, value)


def _has_one_name(body: Builder, value: Expr) -> bool:
    own = aliases.itself(getattr(value, "name", ""))
    facts = aliases.facts_of(body.unit, value) - own
    alone = not any(own & other for other in body.unit[AliasTable].facts.values())
    return alone and not has_other_name(facts)


def _augmented(body: Builder, node: ast.AugAssign, target: ast.expr, plain: Plain) -> list[Stmt]:
    old = stores.read(body, target)
    named = isinstance(node.target, ast.Name)
    state = symbols.in_state(body, target)
    collection = isinstance(old.type, SetType | SeqType)
    builtin = getattr(old.type, "spelled", "") in ("set", "list", "deque")
    whole = node.target.value if isinstance(node.target, ast.Subscript) else None
    if whole and is_tuple(stores.read(body, whole).type):
        advice = "call a method of the item, such as `extend`, or build another tuple"
        body.fail(Code.EFFECT, "an item of a tuple cannot be assigned", node.target, advice)
    if collection and named and state and not builtin:
        advice = "call a method, such as `update` or `extend`, or write `x = x | ...`"
        message = f"{describe(old.type)} is not changed in place by an operator"
        body.fail(Code.ALIAS, message, node, advice)
    if collection and (builtin if state else named or not aliases.is_immutable(old.type)):
        with _writing(body, target, RESIZES):
            made = _in_place(body, node, target, old, plain)
        if state and not named:  # The result is stored again, and the state keeps a copy.
            aliases.note_change(body.unit, symbols.position(body, target), body.span(node))
        return made
    if state or (named and not collection):
        in_place = aliases.may_be_live(old.type) and not collection
        with _writing(body, target, *[RESIZES] * in_place):
            made = plain(body, templates.edited(node, target=target))
        if in_place and state:
            aliases.note_change(body.unit, symbols.position(body, target), body.span(node))
        return made
    if aliases.may_be_live(old.type) and not collection:
        return plain(body, templates.edited(node, target=target))
    operand = body.expression(node.value)
    class_uses.rebound(body, old, node)
    class_uses.joined(body, old, operand, node.value)
    return assigned(body, target, body.binary(node.op, old, operand, node.value), target)


def _in_place(
    body: Builder, node: ast.AugAssign, target: ast.expr, old: Expr, plain: Plain
) -> list[Stmt]:
    method = _IN_PLACE.get((type(old.type), type(node.op)))
    state = symbols.in_state(body, target)
    made = None
    if method != "extend":
        whole = located(ast.BinOp(stores.loaded(target), node.op, node.value), node)
        new = body.expression(whole)
        if method != "update" or not state:
            made = stores.store(body, target, new, node.value)
    if made is None:
        function = ast.Attribute(stores.loaded(target), method or "", ast.Load())
        made = statement(body, located(ast.Expr(ast.Call(function, [node.value], [])), node), plain)
    displayed = isinstance(node.value, ast.List | ast.Set | ast.ListComp | ast.SetComp)
    if state or not method or displayed:
        return made
    # With an operand from the state, which is of another class, CPython makes a new object.
    if target is not node.target:
        message = "this collection has two names, and the operator may change only one of them"
        advice = f"write `{ast.unparse(node.target)}.{method}({ast.unparse(node.value)})`"
        body.fail(Code.ALIAS, message, node, advice)
    aliases.note_change(body.unit, symbols.position(body, target), body.span(node))
    return made

"""Statements that change a collection in place, wherever it is kept.

A change that the IR has no `Mutate` for computes the new value and stores it back, from the inside
out: `rows[i].append(x)` is `rows = rows[:i] + [rows[i] + [x]] + rows[i + 1:]`.
"""

from __future__ import annotations

import ast
import contextlib
from collections.abc import Callable, Iterator
from dataclasses import replace

from ..base.diagnostics import Code
from ..ir import dicts
from ..ir.nodes import Apply, Assign, Expr, If, Local, Op, Stmt
from ..ir.types import DictType, MapType, RecordType, SeqType, SetType, Type, is_mutable, is_tuple
from . import (
    aliases,
    class_uses,
    collection_methods,
    dict_making,
    expressions,
    fields,
    links,
    lowering,
    operators,
    ordering,
    sequencing,
    sharing,
    slices,
    statements,
    tables,
    turns,
    untested,
)
from .aliases import GROWS, RESIZES
from .context import Body, SpecObject
from .effects import CHANGING, own_effects
from .inlining import helper_of
from .typing_rules import describe, join

Plain = Callable[[Body, ast.stmt], list[Stmt]]

_IN_PLACE = {
    (SeqType, ast.Add): "extend",
    (SetType, ast.BitOr): "update",
    (SetType, ast.BitAnd): "intersection_update",
    (SetType, ast.Sub): "difference_update",
    (SetType, ast.BitXor): "symmetric_difference_update",
}


def statement(body: Body, node: ast.stmt, plain: Plain) -> list[Stmt]:
    """Translate a statement. `plain` gets those that need no more than second names resolved."""
    edited = sequencing.edited
    match node:
        case ast.Expr(ast.Call(ast.Attribute(receiver, name) as method) as call) if (
            name in CHANGING and _is_value(body, receiver) and not helper_of(body, method)
        ):

            def called(at: ast.expr) -> list[Stmt]:
                made = call if at is receiver else edited(call, func=edited(method, value=at))
                grows = name in ("append", "extend") and not hasattr(call, "heap")
                with _writing(body, at, GROWS if grows else RESIZES):
                    done = collection_methods.change(body, made, valued=False)
                    return plain(body, edited(node, value=made)) if done is None else done[0]

            return _through(body, receiver, called, itself=True)
        case ast.Assign([ast.Subscript() | ast.Attribute() as target], value) if not own_effects(
            body, value
        ):
            made = _through(body, target, lambda at: _assign(body, node, at, plain))
            match target, made:
                case ast.Attribute(ast.Name()), [Assign(where, stored)] if where.steps:
                    statements.note_stored(body, target, where.type, stored)  # by a second name
            return made
        case ast.AugAssign(ast.Name() as name) if not aliases.may_be_live(_read(body, name).type):
            pass
        case ast.AugAssign(ast.Name() as name) if _is_rebound(body, name):
            if not _has_one_name(body, old := _read(body, name)):
                class_uses.rebound(body, old, node)
            value = sequencing.located(ast.BinOp(_loaded(name), node.op, node.value), node)
            return plain(body, sequencing.located(ast.Assign([name], value), node))
        case ast.AugAssign(target):
            return _through(body, target, lambda at: _augmented(body, node, at, plain), itself=True)
        case ast.Delete([_, _, *_]):
            each = (edited(node, targets=[target]) for target in node.targets)
            return [made for one in each for made in statement(body, one, plain)]
        case ast.Delete([ast.Subscript() as target]):
            return _through(body, target, lambda at: _delete(body, node, at, plain))
    return plain(body, node)


def valued(
    body: Body, node: ast.Call, plain: Callable[[Body, ast.Call], tuple[list[Stmt], Expr] | None]
) -> tuple[list[Stmt], Expr] | None:
    """Translate a method that changes a collection and has a value, such as `pop`."""
    if not isinstance(node.func, ast.Attribute) or node.func.attr not in CHANGING:
        return plain(body, node)
    tables.refuse_change(body, node.func.value)
    at = links.followed(body, node.func.value)
    call = sequencing.edited(node, func=sequencing.edited(node.func, value=at))
    if isinstance(root := links.root_of(at), ast.IfExp):
        name = sequencing.located(ast.Name(f"_{body.unit.fresh('taken')}_", ast.Store()), node)
        arms: list[list[ast.stmt]] = []
        for arm in (root.body, root.orelse):
            method = sequencing.edited(node.func, value=links.with_root(at, arm))
            arms.append([ast.Assign([name], sequencing.edited(node, func=method))])
        branch = sequencing.located(ast.If(root.test, arms[0], arms[1]), node)
        return statements.statement(body, branch), _read(body, name)
    first = untested.checked_path(body, at)
    with _writing(body, at, RESIZES):
        done = collection_methods.change(body, call, valued=True)
        if done is None:
            other = plain(body, call)
            if other is None and first:
                untested.refuse(body, node.func.value)
            return other and ([*first, *other[0]], other[1])
    if done[1] is None:
        advice = "make the change on a line of its own"
        body.fail(Code.EFFECT, f"{node.func.attr}() returns None", node, advice)
    return [*first, *done[0]], done[1]


def _is_value(body: Body, node: ast.expr) -> bool:
    match node:
        case ast.Name():
            return isinstance(body.names.get(node.id), Expr) or tables.named(body, node) is not None
        case ast.Call(func=ast.Name(id="super")):
            return False
    return True


def _loaded(node: ast.expr) -> ast.expr:
    return sequencing.edited(node, ctx=ast.Load())


def _read(body: Body, node: ast.expr) -> Expr:
    return expressions.expression(body, _loaded(node))


def in_state(body: Body, node: ast.expr) -> bool:
    """True for a path that starts at the spec."""
    return isinstance(body.names.get(getattr(links.root_of(node), "id", "")), SpecObject)


def _through(
    body: Body, path: ast.expr, make: Callable[[ast.expr], list[Stmt]], itself: bool = False
) -> list[Stmt]:
    """Make a change at the place that a path stands for, or at either of two."""
    tables.refuse_change(body, path)
    first = untested.checked_path(body, path if itself else getattr(path, "value", path))
    given, path = path, links.followed(body, path)
    root = links.root_of(path)
    if not isinstance(root, ast.IfExp):
        whole = path if itself else getattr(path, "value", path)
        with turns.changing(body, given):
            return [*first, *untested.checked_path(body, whole), *make(path)]
    test, narrowed = expressions.condition(body, root.test), dict(body.narrowed)
    body.narrowed = narrowed | getattr(root.body, "shown", {})
    then = _through(body, links.with_root(path, root.body), make, itself)
    kept, body.narrowed = body.narrowed, narrowed | getattr(root.orelse, "shown", {})
    orelse = _through(body, links.with_root(path, root.orelse), make, itself)
    body.narrowed = {key: kind for key, kind in body.narrowed.items() if kept.get(key) == kind}
    return [*first, If(test, tuple(then), tuple(orelse), body.span(path))]


@contextlib.contextmanager
def _writing(body: Body, path: ast.expr, *more: str) -> Iterator[None]:
    """Tell `aliases.note_change` which part the stores within stand for."""
    unit = body.unit
    before, unit.writing = unit.writing, (*links.position(body, path), *more)
    try:
        yield
    finally:
        unit.writing = before


def _assign(body: Body, node: ast.Assign, target: ast.expr, plain: Plain) -> list[Stmt]:
    assert isinstance(target, ast.Subscript | ast.Attribute)
    if isinstance(getattr(target, "slice", None), ast.Slice):
        return _spliced(body, target, node.value)
    if not in_state(body, target) and is_mutable(_read(body, target.value).type):
        hint = expressions.translate(body, _loaded(target), None).type
        value = expressions.expression_hinted(body, node.value, hint)
        return assigned(body, target, value, node.value)
    if isinstance(target, ast.Subscript) and not in_state(body, target):
        outer = _read(body, target.value).type
        if isinstance(outer, SeqType | MapType | DictType):
            hint = outer.element if isinstance(outer, SeqType) else outer.value
            value = collection_methods.item(body, node.value, hint)
            return assigned(body, target, value, node.value)
    with _writing(body, target):
        same = node.targets == [target]  # What is known of a node is cached.
        return plain(body, node if same else sequencing.edited(node, targets=[target]))


def assigned(body: Body, target: ast.expr, value: Expr, node: ast.expr) -> list[Stmt]:
    """`target = value` for a subscript or an attribute."""

    def make(at: ast.expr) -> list[Stmt]:
        if isinstance(getattr(at, "slice", None), ast.Slice):
            return _spliced(body, at, lowering.named(body, value, node))
        ordering.require_fixed(body, value, node)
        with _writing(body, at):
            return store(body, at, value, node, gains=aliases.facts_of(body.unit, value))

    return _through(body, target, make)


def _spliced(body: Body, target: ast.expr, value: ast.expr | None) -> list[Stmt]:
    assert isinstance(target, ast.Subscript)
    block = lowering.Block(body, target)
    old = _read(body, target.value)
    if not isinstance(old.type, SeqType):
        body.fail(Code.TYPE, f"{describe(old.type)} has no slices", target)
    collection_methods.require_mutable(body, old, target.value)
    new, gains = slices.spliced(block, block.let(old), target.slice, value)
    with _writing(body, target.value, RESIZES):
        return [*block.out, *store(body, target.value, new, target, gains=gains)]


def _delete(body: Body, node: ast.Delete, target: ast.expr, plain: Plain) -> list[Stmt]:
    assert isinstance(target, ast.Subscript)
    if isinstance(_read(body, target.value).type, SeqType):
        return _spliced(body, target, None)
    with _writing(body, target):
        return plain(body, sequencing.edited(node, targets=[target]))


def _is_rebound(body: Body, name: ast.Name) -> bool:
    """True if `name += ...` makes a new value, as it does for a tuple or a frozenset."""
    unit, value = body.unit, _read(body, name)
    if aliases.FROZEN not in aliases.facts_of(unit, value):
        return False
    # If it may be either, that makes no difference without another name.
    return aliases.is_value(unit, value) or _has_one_name(body, value)


def _has_one_name(body: Body, value: Expr) -> bool:
    own = aliases.itself(getattr(value, "name", ""))
    facts = aliases.facts_of(body.unit, value) - own
    alone = not any(own & other for other in body.unit.aliases.values())
    return alone and not any(fact[0] == aliases.SAME for fact in facts)


def _augmented(body: Body, node: ast.AugAssign, target: ast.expr, plain: Plain) -> list[Stmt]:
    old = _read(body, target)
    named, state = isinstance(node.target, ast.Name), in_state(body, target)
    collection = isinstance(old.type, SetType | SeqType)
    builtin = getattr(old.type, "spelled", "") in ("set", "list", "deque")
    if isinstance(node.target, ast.Subscript) and is_tuple(_read(body, node.target.value).type):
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
            aliases.note_change(body.unit, links.position(body, target), body.span(node))
        return made
    if state or (named and not collection):
        in_place = aliases.may_be_live(old.type) and not collection
        with _writing(body, target, *[RESIZES] * in_place):
            made = plain(body, sequencing.edited(node, target=target))
        if in_place and state:
            aliases.note_change(body.unit, links.position(body, target), body.span(node))
        return made
    if aliases.may_be_live(old.type) and not collection:
        return plain(body, sequencing.edited(node, target=target))
    operand = expressions.expression(body, node.value)
    class_uses.rebound(body, old, node)
    class_uses.joined(body, old, operand, node.value)
    return assigned(body, target, operators.binary(body, node.op, old, operand, node.value), target)


def _in_place(
    body: Body, node: ast.AugAssign, target: ast.expr, old: Expr, plain: Plain
) -> list[Stmt]:
    method = _IN_PLACE.get((type(old.type), type(node.op)))
    state, made = in_state(body, target), None
    if method != "extend":
        whole = sequencing.located(ast.BinOp(_loaded(target), node.op, node.value), node)
        new = expressions.expression(body, whole)
        if method != "update" or not state:
            made = store(body, target, new, node.value)
    if made is None:
        call = ast.Call(ast.Attribute(_loaded(target), method or "", ast.Load()), [node.value], [])
        made = statement(body, sequencing.located(ast.Expr(call), node), plain)
    if (
        state
        or not method
        or isinstance(node.value, ast.List | ast.Set | ast.ListComp | ast.SetComp)
    ):
        return made
    # With an operand from the state, which is of another class, CPython makes a new object.
    if target is not node.target:
        message = "this collection has two names, and the operator may change only one of them"
        advice = f"write `{ast.unparse(node.target)}.{method}({ast.unparse(node.value)})`"
        body.fail(Code.ALIAS, message, node, advice)
    aliases.note_change(body.unit, links.position(body, target), body.span(node))
    return made


def store(
    body: Body, target: ast.expr, value: Expr, node: ast.expr, gains: frozenset[str] | None = None
) -> list[Stmt]:
    """Write back the value that a change in place leaves at a path.

    `gains` are the facts of the objects that the change puts in; by default, those of the value.
    """
    unit = body.unit
    if in_state(body, target):
        unit.gains = aliases.elements_of(unit, value) if gains is None else gains
        try:
            return statements.store_in_state(body, target, value, node)
        finally:
            unit.gains = None
    root = links.root_of(target)
    if not isinstance(root, ast.Name) or not isinstance(body.names.get(root.id), Expr):
        expressions.expression(body, root)
        advice = "keep it in a local or a state variable"
        body.fail(Code.EFFECT, "only state variables and locals can be changed", target, advice)
    at = links.position(body, target)
    at = unit.writing if unit.writing[:1] == at[:1] else (*at, RESIZES)
    local = links.require_own(body, root, max(0, len(at) - 2))
    if gains is None:
        gains = aliases.facts_of(unit, value) - aliases.itself(local.name)
    elif aliases.LOCAL + local.name in gains:  # One of its own parts may now be there twice.
        gains |= {aliases.UNKNOWN}
    block = lowering.Block(body, node)
    while isinstance(target, ast.Subscript | ast.Attribute):
        ordering.require_fixed(body, value, node)
        value, target = _with_part(block, target, value), target.value
    return [*block.out, _rebound(block, local, value, at, gains)]


def _rebound(
    block: lowering.Block, local: Local, value: Expr, at: tuple[str, ...], gains: frozenset[str]
) -> Stmt:
    body, unit = block.body, block.body.unit
    old = unit.type_of(local.name, local.type)
    if isinstance(value.type, SeqType) and value.type.capacity > getattr(old, "capacity", 0):
        room = lowering.room_for(body, value.type.capacity)
        value = block.fitted(value, replace(value.type, capacity=room))
        unit.endless = True
    unit.changes.append((at, (*body.site, block.span)))
    aliases.note_change(unit, at, block.span)
    for turn in unit.turns if aliases.roots_in(gains) else ():
        turn.note_gain(at[:1])
    sharing.check_change(body, at, block.node)
    kept, before = dict(unit.aliases), unit.aliases.get(local.name, frozenset())
    made = statements._bind(body, local.name, value, block.node)
    if unit.flow is not None:  # The change may be one of two, under a test.
        unit.flow[local.name] = join(old, unit.flow[local.name]) or unit.flow[local.name]
    unit.aliases = {**kept, local.name: before | aliases.as_element(gains)}
    ordering.note_local(unit, local.name, value)
    for name, found in body.names.items():
        if isinstance(found, Local) and (found.name == local.name or found.name in unit.stale):
            known = body.narrowed.get(name)
            statements.forget(body, name)
            body.narrowed |= {name: known} if known else {}
    return made


def _with_part(block: lowering.Block, target: ast.Subscript | ast.Attribute, part: Expr) -> Expr:
    """The container of a path, with another value at its last step."""
    body = block.body
    whole = _read(body, target.value)
    kind: Type = whole.type
    match target, kind:
        case ast.Subscript(slice=index), SeqType() if not isinstance(index, ast.Slice):
            collection_methods.require_mutable(body, whole, target.value)
            ordering.require_fixed(body, whole, target.value)
            at = expressions.int_expression(body, index)
            return slices.with_item(block, block.let(whole), at, part)
        case ast.Subscript(slice=index), _ if isinstance(kind, DictType) or dicts.is_absent(part):
            return dict_making.with_entry(body, whole, index, part)
        case ast.Subscript(slice=index), MapType(key, value):
            kind = replace(kind, value=join(value, part.type) or value)
            at = expressions.expression(body, index, key)
            args = block.fitted(whole, kind), at, block.fitted(part, kind.value)
            return Apply(kind, Op.WITH, args, span=block.span)
        case _, RecordType() if is_mutable(kind):
            return fields.replaced(body, block.let(whole), target, part)
    advice = "records and tuples are values: build another one"
    body.fail(Code.EFFECT, f"a part of {describe(kind)} cannot be changed", target, advice)

"""Addresses: values that say where in the state a mutable object is.

A step whose second names `aliases.py` cannot follow is translated once more. The expressions that
`requests.py` selects then yield addresses, which pass through lists, sorting, choices and helpers
like any tuple. Every other expression looks the objects up, and so gets an ordinary path.

A route is a path without its keys. An address is a tuple of a tag and a slot for each route of the
unit. A slot has a flag, which is 1 for the route that is taken, and the keys. The type of an
address thus shows its possible routes. A change that may move their objects makes it stale.
"""

from __future__ import annotations

import ast
from collections.abc import Callable, Iterator
from dataclasses import replace

from quorate.language.base.diagnostics import Code
from quorate.language.ir import dicts
from quorate.language.ir.nodes import Apply, Expr, Local, Op, Var
from quorate.language.ir.types import (
    BOOL,
    DictType,
    IntType,
    MapType,
    OptionType,
    SeqType,
    UnionType,
    is_tuple,
)
from quorate.language.syntax.nodes import WANT, AddressMode, want_of
from quorate.language.syntax.templates import edited, located, noted, written

from ...analysis import aliases, narrowing
from ...checks.identity import note_identity
from ...checks.sharing import may_be_twice
from ...core import construct, symbols
from ...core.alias_facts import SAME
from ...core.builder import Builder
from ...core.context import Retranslate
from ...core.typing_rules import ADDRESS_TAG, is_address, with_none, without_none
from ...dispatch import blocks, hooks
from ...values import dict_reads, eager_operands
from ...variables.empty_collections import ElementTypes
from ...variables.optionals import InferredOptionalTypes
from . import requests


@hooks.as_requested.register
def as_wanted(body: Builder, node: ast.expr, value: Expr) -> Expr:
    """The value of a node in the form that its user wants."""
    want = want_of(node)
    if want is AddressMode.ADDRESS:
        whole = looked_up(body, value, node) if is_address(value.type) else value
        # The route keeps what a test has shown.
        if isinstance(without_none(whole.type), UnionType):
            value = narrowing.narrowed(body, node, whole)
        return taken(body, value, node)
    if want is AddressMode.KEYS:
        keyed = isinstance(value.type, DictType | MapType)
        want = AddressMode.OUTER if keyed else AddressMode.VALUE
    if want is AddressMode.VALUE or is_address(value.type):
        value = looked_up(body, value, node)
    if want in (AddressMode.VALUE, AddressMode.OUTER):
        return value
    return _elements(body, value, node, want)


def taken(body: Builder, value: Expr, node: ast.expr) -> Expr:
    """The address of a mutable object in the state. Any other value stays as it is."""
    path = aliases.state_path(body, value)
    kind = without_none(value.type)
    if path is None or is_tuple(kind) or aliases.is_immutable(kind):
        return value
    block = blocks.PureBlock(body, node)
    made = _address(block, path, ())
    if made is None:
        return value
    if not isinstance(value.type, OptionType):
        return eager_operands.after(body, [value], made)
    absent = Apply(BOOL, Op.IS_NONE, (value,))
    return block.either(absent, construct.none(OptionType(made.type)), made)


def _address(block: blocks.PureBlock, path: Expr, steps: tuple[Apply, ...]) -> Expr | None:
    """The address of what some steps reach from a path, given that it is not None."""
    match path:
        case Apply(op=Op.IF, args=(test, then, orelse)):
            one = _address(block, then, steps)
            other = _address(block, orelse, steps)
            return block.either(test, one, other) if one and other else one or other
        case Apply():
            return _address(block, path.args[0], (path, *steps))
        case Var():
            return _along(block, path, steps)
    return None


def _along(block: blocks.PureBlock, root: Var, steps: tuple[Apply, ...]) -> Expr:
    route: Expr = root
    keys: list[Expr] = []
    for step in steps:
        route = _present(route)
        match step.op, route.type:
            case Op.AT, SeqType(element, most):
                index = step.args[1]
                kind = IntType(0, max(0, most - 1))
                if construct.bounds(index).low < 0:
                    size = construct.size(_filled(route, iter(keys)))
                    index = construct.calculated(Op.MOD, index, size)
                keys.append(Apply(kind, Op.COERCE, (index,)))
                route = Apply(element, Op.AT, (route, Local(kind, "")), label=root.name)
            case Op.GET, DictType(key=key, value=element) | MapType(key=key, value=element):
                keys.append(block.body.coerce(step.args[1], key, block.node, root.name))
                name = dicts.KNOWN if isinstance(route.type, DictType) else ""
                route = Apply(element, Op.GET, (route, Local(key, "")), name)
            case _ if step.op is Op.FIELD or step.type != route.type:
                route = replace(step, args=(route,), label="")
    route = _present(route)
    routes = block.body.unit.routes
    if route not in routes:
        routes.append(route)
        # They may hold shorter addresses.
        block.body.unit[InferredOptionalTypes].clear()
        block.body.unit[ElementTypes].clear()
        raise Retranslate
    own = [construct.integer(1), *(block.fitted(key, with_none(key.type)) for key in keys)]
    slots = (own if one == route else [construct.integer(0), *_no_keys(one)] for one in routes)
    return construct.tuple_display([ADDRESS_TAG, *map(construct.tuple_display, slots)], block.span)


def _present(value: Expr) -> Expr:
    optional = isinstance(value.type, OptionType)
    return Apply(without_none(value.type), Op.NARROW, (value,)) if optional else value


def _no_keys(route: Expr) -> Iterator[Expr]:
    if isinstance(route, Apply):
        yield from _no_keys(route.args[0])
        yield from (construct.none(with_none(key.type)) for key in route.args[1:])


def _elements(body: Builder, value: Expr, node: ast.expr, want: AddressMode) -> Expr:
    """A list or dict of the state as one of addresses, if its elements are mutable."""
    whole = narrowing.narrowed(body, node, value)
    path = aliases.state_path(body, whole)
    match path and whole.type, want:
        case SeqType(element, spelled="list"), AddressMode.ELEMENTS | AddressMode.LIST:
            form = "[E for _at in R]"
        case SeqType(element, spelled="deque" | "tuple"), AddressMode.ELEMENTS:
            form = "[E for _at in R]"
        case DictType(value=element) | MapType(value=element), AddressMode.ENTRIES:
            form = "{_at: E for _at in D}"
        case _:
            return value
    if not aliases.may_be_live(element):
        return value
    holes = {"D": symbols.named(body, whole, node)}
    if want is not AddressMode.ENTRIES:
        indexes = blocks.PureBlock(body, node).below(construct.size(whole))[0].source
        holes["R"] = symbols.named(body, indexes, node)
    entry = noted(written("D[_at]", node, **holes), WANT, AddressMode.ADDRESS)
    dict_reads.PRESENT.set(entry, True)
    return _computed(body, form, node, E=entry, **holes)


def _computed(body: Builder, form: str, node: ast.expr, **holes: ast.expr) -> Expr:
    made = written(form, node, **holes)
    return body.expression(noted(made, WANT, AddressMode.OUTER))


# --- From addresses to objects ---


def _filled(route: Expr, keys: Iterator[Expr]) -> Expr:
    if not isinstance(route, Apply):
        return route
    outer = _filled(route.args[0], keys)
    pairs = zip(route.args[1:], keys, strict=False)
    own = [key if key.type == hole.type else _present(key) for hole, key in pairs]
    return replace(route, args=(outer, *own))


@hooks.objects_at.register
def looked_up(body: Builder, value: Expr, node: ast.expr) -> Expr:
    """A value with the objects in place of their addresses."""
    unit = body.unit
    kind = value.type
    if not (routes := aliases.routes_in(unit, kind)):
        return value
    block = blocks.PureBlock(body, node)
    if isinstance(kind, OptionType):
        made = looked_up(body, _present(value), node)
        there = construct.negation(Apply(BOOL, Op.IS_NONE, (value,)))
        return block.either(there, made, construct.none(OptionType(made.type)))
    if is_address(kind):
        return _object(block, value, routes)
    if is_tuple(kind):
        items = [looked_up(body, one, node) for one in construct.fields_of(value)]
        return construct.tuple_display(items, block.span)
    whole = noted(symbols.named(body, value, node), WANT, AddressMode.OUTER)
    if isinstance(kind, SeqType):
        made = _computed(body, "[_one for _one in D]", node, D=whole)
    elif isinstance(kind, DictType | MapType) and getattr(kind, "family", "") in ("", "dict"):
        entry = noted(written("D[_at]", node, D=whole), WANT, AddressMode.VALUE)
        made = _computed(body, "{_at: E for _at in D}", node, D=whole, E=entry)
    else:
        body.fail(Code.ALIAS, "this collection shares its elements with the state", node)
    facts = aliases.facts_of(unit, made) | aliases.facts_of(unit, value) | {SAME}
    return aliases.marked(body, made, node, facts)


def _object(block: blocks.PureBlock, address: Expr, routes: list[Expr]) -> Expr:
    slots = construct.fields_of(address)[1:]
    made = None
    for route in routes:
        flag, *keys = construct.fields_of(slots[block.body.unit.routes.index(route)])
        path = _filled(route, iter(keys))
        if made is None and not keys and construct.may_trap(address):
            made = path  # No key would evaluate the address.
        test = Apply(BOOL, Op.EQ, block.body.unify(flag, construct.integer(1), block.node))
        made = path if made is None else block.either(test, path, made)
    assert made is not None
    return made


@hooks.same_object.register
def identical(body: Builder, left: Expr, right: Expr, node: ast.expr) -> Expr | None:
    """`left is right` for two objects of the state. None if their addresses cannot tell."""
    if may_be_twice(body.unit, left.type):
        return None
    note_identity(body, left.type, node)
    left = taken(body, left, node)
    right = taken(body, right, node)
    known = is_address(left.type) and is_address(right.type)
    return blocks.PureBlock(body, node).equal(left, right) if known else None


# --- Statements ---


@hooks.kept_as_address.register
def bound(body: Builder, local: str, value: Expr, target: ast.expr) -> Expr:
    """The value for a local. A name that stands for several objects in turn keeps an address."""
    name = getattr(target, "id", "")
    varies = name in (requests.VARYING.get(body.node) or ()) and body.shown(local) == name
    return taken(body, value, target) if varies else value


def linked(body: Builder, node: ast.stmt, emit: Callable[[ast.stmt], None]) -> ast.stmt:
    """Split `x = ...` so that `x` is a plain second name, whose value outlasts a move."""
    if not isinstance(node, ast.Assign):
        return node
    target = node.targets[0]
    parts = getattr(target, "elts", [target])
    held = {one: body.new_name(one) for one in parts if requests.LINKED.get(one)}
    if not held:
        return node
    parts = [edited(held.get(one, one), ctx=ast.Store()) for one in parts]
    emit(edited(node, targets=parts if target in held else [edited(target, elts=parts)]))
    for name, value in held.items():
        second = noted(name, requests.LINKED, False)
        emit(edited(node, targets=[second], value=noted(value, WANT, AddressMode.OUTER)))
    return located(ast.Pass(), node)

"""Addresses: values that say where in the state a mutable object is.

A step whose second names `aliases.py` cannot follow is translated once more. The expressions that
`demands.py` selects then yield addresses, which pass through lists, sorting, choices and helpers
like any tuple. Every other expression looks the objects up, and so gets an ordinary path.

A route is a path without its keys. An address is a tuple of a tag and a slot for each route of the
unit. A slot has a flag, which is 1 for the route that is taken, and the keys. The type of an
address thus shows its possible routes. A change that may move their objects makes it stale.
"""

from __future__ import annotations

import ast
from collections.abc import Callable, Iterator
from dataclasses import replace

from ..base.diagnostics import Code
from ..ir import dicts
from ..ir.nodes import Apply, Const, Expr, Local, Op, Span, Var
from ..ir.types import (
    BOOL,
    DictType,
    IntType,
    MapType,
    OptionType,
    RecordType,
    SeqType,
    Type,
    UnionType,
    is_tuple,
    strings,
)
from ..ir.walk import inner_types
from . import aliases, construct, dict_reads, eager, expressions, lowering, tuples
from .context import Body, Restart, Unit
from .syntax import Want, edited, located, new_name, want_of

_TAG = Const(strings(["<address>"]), "<address>")


def _plain(kind: Type) -> Type:
    return kind.inner if isinstance(kind, OptionType) else kind


def is_address(kind: Type) -> bool:
    """True for an address, or an optional one."""
    kind = _plain(kind)
    return isinstance(kind, RecordType) and kind.fields[:1] == (("_0", _TAG.type),)


def routes_in(unit: Unit, kind: Type) -> list[Expr]:
    """The possible routes of all addresses in a value."""
    if not unit.routes:
        return []
    if not is_address(kind):
        return [route for inner in inner_types(kind) for route in routes_in(unit, inner)]
    _, *slots = inner_types(_plain(kind))
    flags = (next(iter(inner_types(slot))) for slot in slots)
    return [route for route, flag in zip(unit.routes, flags, strict=True) if flag != IntType(0, 0)]


def is_moved(unit: Unit, kind: Type, at: tuple[str, ...]) -> bool:
    """True if a change resizes or replaces something on the way to an address in a value."""
    whole = at[:-1] if at[-1] in (aliases.GROWS, aliases.RESIZES) else at
    ways = (way for route in routes_in(unit, kind) for way in aliases.positions(route))
    return any(way[: len(whole)] == whole and len(way) >= len(at) for way in ways)


def note_change(unit: Unit, at: tuple[str, ...], span: Span | None) -> None:
    """Make the locals stale whose addresses a change in the state may spoil."""
    for local, kind in unit.types.items() if unit.routes and at[-1] != aliases.GROWS else ():
        if local in unit.names and is_moved(unit, unit.type_of(local, kind), at):
            unit.stale[local] = span
            if local in unit.aliases:
                unit.aliases[local] |= {aliases.LINK}


def as_wanted(body: Body, node: ast.expr, value: Expr) -> Expr:
    """The value of a node in the form that its user wants."""
    want = want_of(node)
    if want is Want.ADDRESS:
        whole = looked_up(body, value, node) if is_address(value.type) else value
        if isinstance(_plain(whole.type), UnionType):  # The route keeps what a test has shown.
            value = expressions.narrowed(body, node, whole)
        return taken(body, value, node)
    if want is Want.KEYS:
        want = Want.OUTER if isinstance(value.type, DictType | MapType) else Want.VALUE
    if want is Want.VALUE or is_address(value.type):
        value = looked_up(body, value, node)
    return value if want in (Want.VALUE, Want.OUTER) else _elements(body, value, node, want)


# --- From objects to addresses ---


def state_path(body: Body, value: Expr) -> Expr | None:
    """The path of a value, if it starts at a variable."""
    path = aliases.path_of(body.unit, value)
    ways = aliases.positions(path) if path else []
    return path if ways and all(way[0][0] != aliases.LOCAL for way in ways) else None


def taken(body: Body, value: Expr, node: ast.expr) -> Expr:
    """The address of a mutable object in the state. Any other value stays as it is."""
    path = state_path(body, value)
    if path is None or is_tuple(_plain(value.type)) or aliases.is_immutable(_plain(value.type)):
        return value
    block = lowering.Block(body, node)
    made = _address(block, path, ())
    if made is None:
        return value
    if not isinstance(value.type, OptionType):
        return eager.after(body, [value], made)
    absent = Apply(BOOL, Op.IS_NONE, (value,))
    return block.either(absent, construct.none(OptionType(made.type)), made)


def _address(block: lowering.Block, path: Expr, steps: tuple[Apply, ...]) -> Expr | None:
    """The address of what some steps reach from a path, given that it is not None."""
    match path:
        case Apply(op=Op.IF, args=(test, then, orelse)):
            one, other = _address(block, then, steps), _address(block, orelse, steps)
            return block.either(test, one, other) if one and other else one or other
        case Apply():
            return _address(block, path.args[0], (path, *steps))
        case Var():
            return _along(block, path, steps)
    return None


def _along(block: lowering.Block, root: Var, steps: tuple[Apply, ...]) -> Expr:
    route: Expr = root
    keys: list[Expr] = []
    for step in steps:
        route = _present(route)
        match step.op, route.type:
            case Op.AT, SeqType(element, most):
                index, kind = step.args[1], IntType(0, max(0, most - 1))
                if lowering.bounds(index).low < 0:
                    size = construct.size(_filled(route, iter(keys)))
                    index = lowering.calculated(Op.MOD, index, size)
                keys.append(Apply(kind, Op.COERCE, (index,)))
                route = Apply(element, Op.AT, (route, Local(kind, "")), label=root.name)
            case Op.GET, DictType(key=key, value=element) | MapType(key=key, value=element):
                keys.append(
                    expressions.coerce(block.body, step.args[1], key, block.node, root.name)
                )
                name = dicts.KNOWN if isinstance(route.type, DictType) else ""
                route = Apply(element, Op.GET, (route, Local(key, "")), name)
            case _ if step.op is Op.FIELD or step.type != route.type:
                route = replace(step, args=(route,), label="")
    route, routes = _present(route), block.body.unit.routes
    if route not in routes:
        routes.append(route)
        block.body.unit.optional, block.body.unit.filled = (
            {},
            {},
        )  # They may hold shorter addresses.
        raise Restart
    own = [construct.integer(1), *(block.fitted(key, _optional(key.type)) for key in keys)]
    slots = (own if one == route else [construct.integer(0), *_no_keys(one)] for one in routes)
    return tuples.make([_TAG, *map(tuples.make, slots)], block.span)


def _optional(kind: Type) -> OptionType:
    return OptionType(_plain(kind))


def _present(value: Expr) -> Expr:
    optional = isinstance(value.type, OptionType)
    return Apply(_plain(value.type), Op.NARROW, (value,)) if optional else value


def _no_keys(route: Expr) -> Iterator[Expr]:
    if isinstance(route, Apply):
        yield from _no_keys(route.args[0])
        yield from (construct.none(_optional(key.type)) for key in route.args[1:])


def _elements(body: Body, value: Expr, node: ast.expr, want: Want) -> Expr:
    """A list or dict of the state as one of addresses, if its elements are mutable."""
    whole = expressions.narrowed(body, node, value)
    path = state_path(body, whole)
    match path and whole.type, want:
        case (SeqType(element, spelled="list"), Want.ELEMENTS | Want.LIST) | (
            SeqType(element, spelled="deque" | "tuple"),
            Want.ELEMENTS,
        ):
            form = "[E for _at in R]"
        case DictType(value=element) | MapType(value=element), Want.ENTRIES:
            form = "{_at: E for _at in D}"
        case _:
            return value
    if not aliases.may_be_live(element):
        return value
    holes = {"D": lowering.named(body, whole, node)}
    if want is not Want.ENTRIES:
        indexes = lowering.Block(body, node).below(construct.size(whole))[0].source
        holes["R"] = lowering.named(body, indexes, node)
    entry = edited(dict_reads.written("D[_at]", node, **holes), want=Want.ADDRESS, present=True)
    return _computed(body, form, node, E=entry, **holes)


def _computed(body: Body, form: str, node: ast.expr, **holes: ast.expr) -> Expr:
    made = dict_reads.written(form, node, **holes)
    return expressions.expression(body, edited(made, want=Want.OUTER))


# --- From addresses to objects ---


def _filled(route: Expr, keys: Iterator[Expr]) -> Expr:
    if not isinstance(route, Apply):
        return route
    outer = _filled(route.args[0], keys)
    pairs = zip(route.args[1:], keys, strict=False)
    own = [key if key.type == hole.type else _present(key) for hole, key in pairs]
    return replace(route, args=(outer, *own))


def looked_up(body: Body, value: Expr, node: ast.expr) -> Expr:
    """A value with the objects in place of their addresses."""
    unit, kind = body.unit, value.type
    if not (routes := routes_in(unit, kind)):
        return value
    block = lowering.Block(body, node)
    if isinstance(kind, OptionType):
        made = looked_up(body, _present(value), node)
        there = construct.negation(Apply(BOOL, Op.IS_NONE, (value,)))
        return block.either(there, made, construct.none(OptionType(made.type)))
    if is_address(kind):
        return _object(block, value, routes)
    if is_tuple(kind):
        return tuples.make([looked_up(body, one, node) for one in tuples.parts(value)], block.span)
    whole = edited(lowering.named(body, value, node), want=Want.OUTER)
    if isinstance(kind, SeqType):
        made = _computed(body, "[_one for _one in D]", node, D=whole)
    elif isinstance(kind, DictType | MapType) and getattr(kind, "family", "") in ("", "dict"):
        entry = edited(dict_reads.written("D[_at]", node, D=whole), want=Want.VALUE)
        made = _computed(body, "{_at: E for _at in D}", node, D=whole, E=entry)
    else:
        body.fail(Code.ALIAS, "this collection shares its elements with the state", node)
    facts = aliases.facts_of(unit, made) | aliases.facts_of(unit, value) | {aliases.SAME}
    return aliases.marked(body, made, node, facts)


def _object(block: lowering.Block, address: Expr, routes: list[Expr]) -> Expr:
    slots, made = tuples.parts(address)[1:], None
    for route in routes:
        flag, *keys = tuples.parts(slots[block.body.unit.routes.index(route)])
        path = _filled(route, iter(keys))
        if made is None and not keys and construct.may_trap(address):
            made = path  # No key would evaluate the address.
        test = Apply(
            BOOL, Op.EQ, expressions.unify(block.body, flag, construct.integer(1), block.node)
        )
        made = path if made is None else block.either(test, path, made)
    assert made is not None
    return made


def identical(body: Body, left: Expr, right: Expr, node: ast.expr) -> Expr | None:
    """`left is right` for two objects of the state. None if their addresses cannot tell."""
    from .lasting import note_identity
    from .sharing import may_be_twice

    if body.unit.lost is None or may_be_twice(body.unit, left.type):
        return None
    note_identity(body, left.type, node)
    left, right = taken(body, left, node), taken(body, right, node)
    known = is_address(left.type) and is_address(right.type)
    return lowering.Block(body, node).equal(left, right) if known else None


# --- Statements ---


def bound(body: Body, local: str, value: Expr, target: ast.expr) -> Expr:
    """The value for a local. A name that stands for several objects in turn keeps an address."""
    name = getattr(target, "id", "")
    varies = name in getattr(body.node, "varying", ()) and local.startswith(name)
    return taken(body, value, target) if varies else value


def linked(body: Body, node: ast.stmt, emit: Callable[[ast.stmt], None]) -> ast.stmt:
    """Split `x = ...` so that `x` is a plain second name, whose value outlasts a move."""
    if not isinstance(node, ast.Assign):
        return node
    target = node.targets[0]
    parts = getattr(target, "elts", [target])
    held = {one: new_name(body, one) for one in parts if getattr(one, "linked", False)}
    if not held:
        return node
    parts = [edited(held.get(one, one), ctx=ast.Store()) for one in parts]
    emit(edited(node, targets=parts if target in held else [edited(target, elts=parts)]))
    for name, value in held.items():
        emit(
            edited(node, targets=[edited(name, linked=False)], value=edited(value, want=Want.OUTER))
        )
    return located(ast.Pass(), node)

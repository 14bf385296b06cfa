"""The methods of lists, deques and sets."""

from __future__ import annotations

import ast
from typing import Any

from ..base.diagnostics import Code
from ..evaluation.traps import TIE
from ..ir.nodes import Apply, Expr, Op, Stmt
from ..ir.signatures import element_type
from ..ir.types import OptionType, SeqType, SetType, Type, is_subtype
from . import (
    aliases,
    assertions,
    class_uses,
    comprehensions,
    construct,
    dict_reads,
    edits,
    expressions,
    generators,
    heaps,
    inlining,
    lowering,
    operators,
    ordering,
    ranges,
    selection,
    slices,
    statements,
    streams,
    tuples,
    worklists,
)
from .construct import integer, size
from .context import Body
from .syntax import edited
from .typing_rules import describe, is_blank, most_elements

_ANY = range(256)
_OF_LISTS = {
    **dict.fromkeys(("append", "appendleft", "extend", "extendleft", "remove"), range(1, 2)),
    **dict.fromkeys(("clear", "popleft", "reverse", "sort"), range(1)),
    **dict.fromkeys(("pop", "rotate"), range(2)),
    "insert": range(2, 3),
}
_OF_SETS = {
    **dict.fromkeys(("add", "discard", "remove", "symmetric_difference_update"), range(1, 2)),
    **dict.fromkeys(("clear", "pop"), range(1)),
    **dict.fromkeys(("update", "difference_update", "intersection_update"), _ANY),
}
"""The changes, with their numbers of arguments."""

CHANGES: dict[type, dict[str, range]] = {SeqType: _OF_LISTS, SetType: _OF_SETS}
_OF_DEQUES = ("appendleft", "extendleft", "popleft", "rotate")
_OPERATORS: dict[str, ast.operator] = {
    "union": ast.BitOr(),
    "update": ast.BitOr(),
    "intersection": ast.BitAnd(),
    "difference": ast.Sub(),
    "symmetric_difference": ast.BitXor(),
}


def item(body: Body, node: ast.expr, hint: Type | None) -> Expr:
    """An element for a collection. It need not fit the hint, which only types `None` and `[]`."""
    if expressions.is_none(node) and hint is not None:
        return construct.none(hint if isinstance(hint, OptionType) else OptionType(hint))
    made = expressions.narrowed(body, node, expressions.translate(body, node, hint))
    ordering.require_fixed(body, made, node)
    return made


def _hint(collection: Expr) -> Type | None:
    return None if is_blank(collection.type) else element_type(collection.type)


def require_mutable(body: Body, collection: Expr, node: ast.expr) -> None:
    """Refuse a change of a tuple or a frozenset."""
    if aliases.is_immutable(collection.type) and not isinstance(node, ast.Name):
        text, sign = ast.unparse(node), "|" if isinstance(collection.type, SetType) else "+"
        message = f"a {getattr(collection.type, 'spelled', '')} cannot be changed in place"
        body.fail(Code.EFFECT, message, node, f"write `{text} = {text} {sign} ...`")


def _require_arguments(body: Body, node: ast.Call, name: str, counts: range) -> None:
    if len(node.args) not in counts or (node.keywords and name != "sort"):
        wanted = "only" if counts is _ANY else " or ".join(map(str, counts))
        body.fail(Code.CALL, f"{name}() takes {wanted} positional argument(s)", node)


def change(body: Body, node: ast.Call, *, valued: bool) -> tuple[list[Stmt], Expr | None] | None:
    """The statements and the value of a change. None if it is a `Mutate`, or of another type."""
    assert isinstance(node.func, ast.Attribute)
    target, name = node.func.value, node.func.attr
    state, names = edits.in_state(body, target), dict(body.unit.names)
    old = expressions.expression(body, target)
    if hasattr(node, "heap"):
        require_mutable(body, old, target)
        new, result = heaps.changed(block := lowering.Block(body, node), old, name, node)
        return [*block.out, *edits.store(body, target, new, node, frozenset())], result
    if not isinstance(old.type, SeqType | SetType):
        body.unit.names = names
        return None
    known = CHANGES[type(old.type)]
    if name not in known:
        message = f"{describe(old.type)} has no change {name!r}"
        body.fail(Code.CALL, message, node, f"changes: {', '.join(sorted(known))}")
    _require_arguments(body, node, name, known[name])
    require_mutable(body, old, target)
    if name == "pop" and isinstance(old.type, SetType):
        free = worklists.ignores_order(body, node)
        if (
            free
            or worklists.draining(body, node)
            or f"len({ast.unparse(target)})" in ast.unparse(body.node)
        ):
            return _set_element(body, target, node, free=free)
    if name in _OF_DEQUES and not _is_deque(body, old, state):
        advice = "make it a `deque`, or write `pop(0)` and `insert(0, x)`"
        body.fail(Code.CALL, f"a list has no method {name!r}", node, advice)
    _refuse_misuse(body, node, name, old)
    if state and _is_mutate(body, node, name, old) and (name.startswith("pop") or not valued):
        body.unit.names = names
        return None
    block = lowering.Block(body, node)
    result, gains = None, frozenset[str]()
    if isinstance(old.type, SetType):
        new = ranges.sized(body, _changed_set(block, old, name, node))
    elif name.startswith("pop"):
        new, result = _popped(block, block.let(old), name, node)
    else:
        new, gains = _changed_list(block, block.let(old), name, node)
    if result is not None and aliases.is_new(body.unit, old):
        return block.out, result
    return [*block.out, *edits.store(body, target, new, node, gains)], result


def _refuse_misuse(body: Body, node: ast.Call, name: str, old: Expr) -> None:
    text = ast.unparse(getattr(node.func, "value", node))
    if getattr(old.type, "spelled", "") == "deque" and (
        name == "sort" or (name == "pop" and node.args)
    ):
        advice = f"make it a `list`, or take the first element with `{text}.popleft()`"
        body.fail(Code.CALL, "a deque has neither sort() nor pop(index)", node, advice)
    keys = (part for one in node.keywords if one.arg == "key" for part in ast.walk(one.value))
    if any(isinstance(part, ast.expr) and ast.unparse(part) == text for part in keys):
        advice = f"write `{text} = sorted({text}, key=...)`"
        body.fail(Code.ALIAS, "the key reads the list, which is empty during sort()", node, advice)


def _set_element(
    body: Body, target: ast.expr, node: ast.Call, *, free: bool
) -> tuple[list[Stmt], Expr]:
    """`pop()` of a set. With several elements it is a tie, unless the order is `free` or tried."""
    block = lowering.Block(body, node)
    items = block.let(expressions.expression(body, target))
    loop = None if free else worklists.draining(body, node)
    if loop:
        taken = worklists.any_of(block, items, loop)
    else:
        if not free:
            block.require(lowering.calculated(Op.LE, construct.size(items), 1), TIE + "next")
        found = block.collected(*streams.over(block, items))
        taken = block.local(block.at(found, construct.integer(0), "set"))
    form = "S.discard(X)" if free or loop else "S.clear()"
    removal = dict_reads.written(form, node, S=target, X=lowering.named(body, taken, node))
    return [
        *block.out,
        *statements.statement(body, ast.copy_location(ast.Expr(removal), node)),
    ], taken


def _is_deque(body: Body, items: Expr, state: bool) -> bool:
    if state or isinstance(items, Apply):
        return getattr(items.type, "spelled", "") != "list"
    return aliases.DEQUE in aliases.facts_of(body.unit, items)


def _is_mutate(body: Body, node: ast.Call, name: str, old: Expr) -> bool:
    assert isinstance(old.type, SeqType | SetType)
    if isinstance(old, Apply) and old.op is Op.NARROW:
        return False
    match old.type, name, node.args:
        case (SeqType(), "append" | "clear" | "popleft", _) | (SetType(), "add" | "clear", _):
            return True
        case SeqType(), "pop", [] | [ast.Constant(value=0)]:
            return True
        case SetType(element), "discard" | "remove", [given]:
            return not old.type.spelled or is_subtype(item(body, given, element).type, element)
        case SetType(), "update", [given] if not isinstance(given, ast.Starred):
            lazy = streams.is_lazy(body, given)
            return not lazy and isinstance(
                expressions.translate(body, given, old.type).type, SetType
            )
    return False


def _popped(block: lowering.Block, old: Expr, name: str, node: ast.Call) -> tuple[Expr, Expr]:
    body = block.body
    loose = ordering.is_loose(body.unit, old) and not worklists.ignores_order(body, node)
    at_end = all(ast.unparse(one) in ("0", "-1") for one in node.args)
    loop = worklists.draining(body, node) if loose and at_end else None
    if loose and not loop:
        ordering.require_fixed(body, old, node)
    index: Expr
    if loop:
        index = worklists.any_of(block, block.below(size(old))[0].source, loop)
        rest = block.joined(
            block.take(old, index), block.drop(old, lowering.calculated(Op.ADD, index, 1))
        )
        new = block.within(rest, most_elements(old.type))
    elif node.args:
        index = block.let(expressions.int_expression(body, node.args[0]))
        new = slices.with_item(block, old, index, None)
    elif name == "pop":
        index, new = integer(-1), block.take(old, integer(-1))
    else:
        index, new = integer(0), block.drop(old, integer(1))
    taken = inlining.bind_local(body, "taken", block.at(old, index), block.out, node)
    aliases.note_taken(body.unit, taken, old)
    return new, taken


def _changed_list(
    block: lowering.Block, old: Expr, name: str, node: ast.Call
) -> tuple[Expr, frozenset[str]]:
    """The new value, and the facts of the elements that it gains."""
    body, most = block.body, most_elements(old.type)
    if name not in ("append", "extend", "clear", "sort", "remove"):
        ordering.require_fixed(body, old, node)
    if name.startswith("extend"):
        more = streams.listed(body, node.args[0], old.type)
        streams.require_apart(body, node.args[0], more, old)
    elif name.startswith("append") or name == "insert":
        more = block.listed(item(body, node.args[-1], _hint(old)))
    else:
        return _rearranged(block, old, name, node), frozenset()
    gains = aliases.elements_of(body.unit, more)
    if name == "insert":
        at = block.let(expressions.int_expression(body, node.args[0]))
        whole = block.joined(block.take(old, at), more, block.drop(old, at))
        return block.within(whole, most + 1), gains
    if name == "extendleft":
        more = slices.backwards(block, more)
    return block.joined(more, old) if name.endswith("left") else block.joined(old, more), gains


def _rearranged(block: lowering.Block, old: Expr, name: str, node: ast.Call) -> Expr:
    body, calculated = block.body, lowering.calculated
    match name:
        case "clear":
            return Apply(old.type, Op.SEQ, span=block.span)
        case "reverse":
            return slices.backwards(block, old)
        case "sort":
            return selection.in_order(block, streams.over(block, old), node)
        case "remove":
            at = slices.first_index(block, old, item(body, node.args[0], _hint(old)))
            return slices.with_item(block, old, at, None)
    steps = expressions.int_expression(body, node.args[0]) if node.args else integer(1)
    at = block.let(calculated(Op.MOD, calculated(Op.NEG, steps), calculated(Op.MAX, size(old), 1)))
    whole = block.joined(block.drop(old, at), block.take(old, at))
    return block.within(whole, most_elements(old.type))


def _changed_set(block: lowering.Block, old: Expr, name: str, node: ast.Call) -> Expr:
    body = block.body
    assert isinstance(node.func, ast.Attribute)
    if name == "pop":
        text = ast.unparse(node.func.value)
        advice = f"take any element: `x = choose({text})`, then `{text}.remove(x)`"
        body.fail(Code.ORDER, "a set has no first element to pop", node, advice)
    if name == "clear":
        return Apply(old.type, Op.SET, span=block.span)
    if name.endswith("update"):
        for given in node.args:
            if streams.is_lazy(body, given) and ordering.is_loose(body.unit, old):
                streams.require_apart(body, given, comprehensions.as_set(body, given), old)
        return _combined(block, old, name.removesuffix("_update"), node)
    one = item(body, node.args[0], _hint(old))
    class_uses.hashed(body, one, node.args[0], old, lookup=name != "add")
    single = ranges.sized(body, Apply(SetType(one.type), Op.SET, (one,), span=block.span))
    if name == "remove":
        block.require(operators.ordered(body, Op.LE, single, old, node), "set")
    return operators.binary(body, ast.BitOr() if name == "add" else ast.Sub(), old, single, node)


def _combined(block: lowering.Block, result: Expr, name: str, node: ast.Call) -> Expr:
    body = block.body
    for given in node.args:
        if isinstance(given, ast.Starred) and name != "symmetric_difference":
            sets = streams.stream(body, given.value)
            if name == "intersection":
                result = _common(block, result, sets)
                continue
            inner = streams.flattened(block, sets)
            other = block.gathered(inner.binders, inner.value)
        else:
            other = comprehensions.as_set(body, given)
        class_uses.all_hashed(body, other, given, result)
        result = operators.binary(body, _OPERATORS[name], result, other, node)
    return result


def _common(block: lowering.Block, first: Expr, sets: streams.Stream) -> Expr:
    made = block.local(first)
    other = comprehensions.as_set(block.body, lowering.named(block.body, sets.value, block.node))
    both = operators.binary(block.body, ast.BitAnd(), made, other, block.node)
    block.loop(sets.binders, block.set(made, both))
    return made


def exclusive(body: Body, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`left ^ right` of sets."""
    block = lowering.Block(body, node)
    left, right = block.let(left), block.let(right)
    ours = operators.binary(body, ast.Sub(), left, right, node)
    theirs = operators.binary(body, ast.Sub(), right, left, node)
    return block.done(operators.binary(body, ast.BitOr(), ours, theirs, node))


def value(body: Body, base: Expr, name: str, node: ast.Call) -> Expr | None:
    """A method that changes nothing. None if the type has no such method."""
    block = lowering.Block(body, node)
    if name in ("count", "index"):
        base = tuples.as_sequence(body, base, node)
    frozen = aliases.facts_of(body.unit, base) & {aliases.FROZEN, aliases.DEQUE}
    match base.type, name:
        case SeqType() | SetType(), "copy":
            _require_arguments(body, node, name, range(1))
            made = aliases.copy_of(body, base, node, frozen)
            native = frozen and isinstance(base.type, SetType)  # as frozenset's methods return
            return ordering.marked(body.unit, made, loose=True) if native else made
        case SeqType(), "count":
            _require_arguments(body, node, name, range(1, 2))
            binder, one = block.each(base)
            same = block.equal(one, block.let(item(body, node.args[0], _hint(base))))
            return block.done(block.count([lowering.where(binder, same)]))
        case SeqType(), "index":
            _require_arguments(body, node, name, range(1, 4))
            return block.done(_index(block, block.let(base), node))
        case SetType(), "union" | "intersection" | "difference" | "symmetric_difference":
            _require_arguments(body, node, name, range(1, 2) if name[0] == "s" else _ANY)
            made = block.done(_combined(block, base, name, node))
            made = aliases.copy_of(body, made, node, frozen)
            loose = bool(frozen) or ordering.is_loose(body.unit, base)
            return ordering.marked(body.unit, made, loose=loose)
        case SetType(), "issubset" | "issuperset" | "isdisjoint":
            _require_arguments(body, node, name, range(1, 2))
            if name != "issubset" and generators.target_of(body, node.args[0]):
                form = f"_each {'not in' if name == 'isdisjoint' else 'in'} S"
                whole = lowering.named(body, block.let(base), node)
                test = dict_reads.written(
                    f"all({form} for _each in G)", node, S=whole, G=node.args[0]
                )
                return block.done(expressions.condition(body, test))
            other = comprehensions.as_set(body, node.args[0])
            class_uses.all_hashed(body, other, node.args[0], base)
            if name == "isdisjoint":
                both = operators.binary(body, ast.BitAnd(), base, other, node)
                return lowering.calculated(Op.EQ, size(both), 0)
            pair = (base, other) if name == "issubset" else (other, base)
            return operators.ordered(body, Op.LE, *pair, node)
    return None


def _index(block: lowering.Block, items: Expr, node: ast.Call) -> Expr:
    ordering.require_fixed(block.body, items, node)
    wanted = item(block.body, node.args[0], _hint(items))
    ends = [expressions.int_expression(block.body, end) for end in node.args[1:]]
    if not ends:
        return slices.first_index(block, items, wanted)
    skipped = block.let(size(block.take(items, ends[0])))
    part = block.let(block.drop(block.take(items, ends[1]) if ends[1:] else items, skipped))
    return lowering.calculated(Op.ADD, skipped, slices.first_index(block, part, wanted))


def unbound(body: Body, function: Any, node: ast.Call) -> Expr:
    """`set.union(a, b)`, `frozenset.intersection(*sets)` and the like."""
    block, (first, *others) = lowering.Block(body, node), node.args
    name, owner = function.__name__, function.__objclass__.__name__
    if isinstance(first, ast.Starred):
        sets = block.let(streams.listed(body, first.value))
        base = block.local(block.at(sets, integer(0), "the list of arguments"))
        others.insert(0, edited(first, value=lowering.named(body, sets, node)))
    else:
        base = block.local(expressions.expression(body, first))
    spelled = getattr(base.type, "spelled", "")
    frozen = spelled == "frozenset" or (
        not spelled and aliases.FROZEN in aliases.facts_of(body.unit, base)
    )
    direct = ast.unparse(node.func) == f"{owner}.{name}"  # as `instrumented.py` finds it
    if not (direct and isinstance(base.type, SetType)) or frozen != (owner == "frozenset"):
        rest = ", ".join(map(ast.unparse, node.args))
        start = "set()" if name == "union" else f"set().union({rest})"
        message = f"{owner}.{name}() needs a {owner} to be called on"
        body.fail(Code.CALL, message, node, f"write `{start}.{name}({rest})`")
    _require_arguments(body, node, name, _ANY)
    assertions.instrument(body)
    made = block.done(_combined(block, base, name, edited(node, args=others)))
    made = aliases.copy_of(body, made, node, frozenset([aliases.FROZEN] * frozen))
    return ordering.marked(body.unit, made, loose=True)

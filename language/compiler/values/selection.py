"""`sorted`, `min`, `max` and `next`.

Of equal elements of a sequence the first wins, as in Python. A set has no first, so there a tie
between different results is a trap.
"""

from __future__ import annotations

import ast
from collections.abc import Callable
from dataclasses import replace

from ...base.diagnostics import Code
from ...evaluation.traps import TIE
from ...ir import dicts, types
from ...ir.nodes import Apply, Bind, Binder, Comprehension, Expr, Fold, If, Local, Op
from ...ir.walk import find
from ...schema.tables import SpecFeature
from ...symmetry.order_dependence import symmetric_sorts
from ...syntax import scopes
from ...syntax.scopes import parents_in
from ...syntax.templates import edited
from ..analysis import aliases, ordering
from ..analysis.ordering import OrderTracker
from ..core import construct
from ..core.builder import Builder
from ..core.context import LazyIterable
from ..core.typing_rules import is_positional, without_none
from ..dispatch import blocks, hooks
from . import arguments, comprehensions, none_checks, slices, streams

_COMPARED = "{} compares None"


def _key(
    body: Builder, node: ast.expr | None, at: ast.expr, among: LazyIterable | None = None
) -> Callable[[Expr], Expr]:
    def key(value: Expr) -> Expr:
        if node is None or scopes.is_none(node):
            computed = among and _computed_key(body, value, among, at)
            return computed or hooks.sort_key(body, value, Op.LT, at)
        found = hooks.sort_key(body, arguments.applied(body, node, value), Op.LT, at)
        if isinstance(found.type, types.OptionType) and getattr(node, "attr", "") == "get":
            return Apply(found.type.inner, Op.NARROW, (found,), span=body.span(node))
        return found

    return key


def _computed_key(body: Builder, value: Expr, among: LazyIterable, at: ast.expr) -> Expr | None:
    """The key that `__lt__` computes. It may fail, and Python never calls it for a lone element."""
    if not hooks.has_computed_order(body, value.type):
        return None
    if (key := hooks.computed_key(body, value, at)) is None:
        return None
    block = blocks.PureBlock(body, at)
    zero = construct.integer(0)
    several = construct.calculated(Op.LT, 1, construct.size(among.binders[0].source))
    if not types.is_tuple(key.type):
        return block.either(several, key, zero)
    zeros = construct.tuple_display([zero] * len(construct.fields_of(key)))
    return block.either(several, key, zeros)


def _item_key(body: Builder, source: ast.expr, item: Expr) -> Callable[[Expr], Expr] | None:
    """The key of the items of a dict. Their first parts differ, so values are never compared."""
    match source:
        case ast.Call(ast.Attribute(whole, "items"), [], []) if (
            is_positional(item.type)
            and not isinstance(construct.fields_of(item)[-1].type, types.IntType)
            and isinstance(body.meaning(whole), Expr | None)
            and isinstance(body.peek(whole).type, types.DictType | types.MapType)
        ):
            return lambda pair: _key(body, None, source)(construct.fields_of(pair)[0])
    return None


def _less(block: blocks.PureBlock, left: Expr, right: Expr) -> Expr:
    body = block.body
    node = block.node
    if SpecFeature.SPECIAL not in body.shape.resolver.features:  # An own `__lt__` may accept None.
        left = none_checks.present(body, left, node, _COMPARED)
        right = none_checks.present(body, right, node, _COMPARED)
    if ordering.has_sets(left.type):
        message = "`<` of sets means subset, which does not put them in one order"
        body.fail(Code.ORDER, message, node, "give a key: `key=len`")
    return body.ordered(Op.LT, _numbered(block, left), _numbered(block, right), node)


def _numbered(block: blocks.PureBlock, key: Expr) -> Expr:
    if is_positional(key.type):
        return construct.tuple_display([_numbered(block, one) for one in construct.fields_of(key)])
    if isinstance(key.type, types.BoolType):
        return block.body.require_int(key, block.node)
    return key


def _has_no_first(body: Builder, elements: LazyIterable) -> bool:
    """True if the elements come from a built-in set, or are ordered by interchangeable nodes."""

    def unordered(binder: Binder) -> bool:
        source = binder.source
        whole = isinstance(source, Apply) and source.op in (Op.RANGE, Op.DOMAIN)
        counted = whole or ordering.is_counted(body.unit, source)
        in_order = counted and not symmetric_sorts(binder.type)
        return not (isinstance(source.type, types.SeqType) or in_order)

    binders = elements.binders
    return ordering.any_loose(body.unit, binders) or any(map(unordered, binders))


def sorted_call(body: Builder, node: ast.Call, _: types.Type | None) -> Expr:
    """`sorted(items, key=..., reverse=...)`."""
    block = blocks.PureBlock(body, node)
    source = arguments.given(body, node, "iterable", "*", "key=", "reverse=")["iterable"]
    made = in_order(block, body.stream(source), node)
    return aliases.copy_of(body, block.done(made), node)


def in_order(block: blocks.PureBlock, elements: LazyIterable, node: ast.Call) -> Expr:
    """The sorted list of some elements, by the keywords of a call."""
    body = block.body
    given = arguments.given(body, edited(node, args=[]), "*", "key=", "reverse=")
    down: Expr = construct.truth(False)
    if "reverse" in given:
        down = block.let(body.condition(given["reverse"]))
    most = blocks.capacity_for(body, construct.rounds_of(elements.binders))
    unordered = _has_no_first(body, elements)
    if "key" not in given and isinstance(elements.value.type, types.IntType) and unordered:
        rising = _counted(block, elements, most)
        if construct.is_false(down):
            return rising
        return block.either(down, slices.backwards(block, rising), rising)
    if "key" not in given and hooks.has_computed_order(body, elements.value.type):
        elements = _held(block, elements)
    key = _key(body, given.get("key"), node, elements)
    made = block.empty(elements.value.type, most)
    if node.args and "key" not in given:
        key = _item_key(body, node.args[0], elements.value) or key
    inner = blocks.PureBlock(body, node)
    item = inner.let(elements.value)
    own = inner.let(key(item))
    binder, other = inner.each(made)
    before = inner.either(down, _less(inner, key(other), own), _less(inner, own, key(other)))
    if unordered and ("key" in given or SpecFeature.SPECIAL in body.shape.resolver.features):
        same = inner.equal(key(other), own)
        if SpecFeature.SPECIAL in body.shape.resolver.features:  # Keys that differ may tie too.
            apart = [_less(inner, key(other), own), _less(inner, own, key(other))]
            same = construct.negation(construct.junction(Op.OR, apart))
        tie = [same, construct.negation(inner.equal(other, item))]
        tied = Comprehension(types.BOOL, Fold.ANY, (binder,), construct.junction(Op.AND, tie))
        inner.require(construct.negation(tied), f"{TIE}sorted")
    at = inner.let(inner.count([construct.where(binder, construct.negation(before))]))
    longer = inner.joined(inner.take(made, at), inner.listed(item), inner.drop(made, at))
    block.loop(elements.binders, *inner.out, inner.set(made, longer))
    aliases.note_alias(body.unit, made.name, block.listed(elements.value))
    return made


def _held(block: blocks.PureBlock, elements: LazyIterable) -> LazyIterable:
    """The same elements, from a collection that can be counted inside a loop over them."""
    return streams.over(block, block.collected(*elements))


def _counted(block: blocks.PureBlock, elements: LazyIterable, most: int) -> Expr:
    """Sort ints by counting each, so that no loop depends on the order of nodes."""
    distinct, value = block.each(block.gathered(*elements))
    *outer, last = elements.binders
    copies = block.count([*outer, construct.where(last, block.equal(elements.value, value))])
    made = block.collected([distinct, streams.counting(block, copies)[0]], value, most)
    aliases.note_alias(block.body.unit, made.name, block.listed(value))
    return made


def extreme(body: Builder, node: ast.Call, *, largest: bool) -> Expr | None:
    """`min` or `max`. None leaves plain ints or members to the operators of the IR."""
    several = len(node.args) > 1 or any(isinstance(one, ast.Starred) for one in node.args)
    call = node
    names = dict(body.unit.names)
    if several:
        call = edited(node, args=[ast.copy_location(ast.List(node.args, ast.Load()), node)])
    given = arguments.given(body, call, "iterable", "*", "key=", *["default="] * (not several))
    if several and "key" not in given and not any(isinstance(a, ast.Starred) for a in node.args):
        kind = body.expression(node.args[0]).type
        truths = kind == types.BOOL and all(
            body.expression(one).type == types.BOOL for one in node.args[1:]
        )
        body.unit.names = names
        if not truths and not isinstance(without_none(kind), types.RecordType | types.SeqType):
            return None
    block = blocks.PureBlock(body, node)
    elements = body.stream(given["iterable"])
    if "key" not in given and _compares_each(body, node):
        present = none_checks.present(body, elements.value, node, "an argument of {} is None")
        elements = elements._replace(value=present)
    taken = dict(body.unit.names)
    default = _default(block, given.get("default"), elements.value)
    numbers = all(isinstance(one.type, types.IntType) for one in (elements.value, default) if one)
    if numbers and "key" not in given and not several:
        if isinstance(source := given["iterable"], ast.GeneratorExp):
            body.unit.names = taken
            fold = Fold.MAX if largest else Fold.MIN
            return comprehensions.folded(body, fold, *elements, source, given.get("default"))
        body.unit.names = names
        return None
    computed = "key" not in given and hooks.has_computed_order(body, elements.value.type)
    if computed and not _has_no_first(body, elements):
        return _result(block, _by_method(block, elements, largest=largest), elements, default)
    key = _key(body, given.get("key"), node, _held(block, elements) if computed else None)
    if "key" not in given:
        key = _item_key(body, given["iterable"], elements.value) or key

    def beats(one: Expr, other: Expr) -> Expr:
        return _less(block, other, one) if largest else _less(block, one, other)

    if _has_no_first(body, elements):
        values = block.let(block.gathered(*elements))
        binder, item = block.each(values)
        rivals, rival = block.each(values)
        rank = key(rival)
        beaten: Expr = Comprehension(types.BOOL, Fold.ANY, (rivals,), beats(rank, key(item)))
        if isinstance(rank.type, types.OptionType):  # A lone None is compared with nothing.
            compared = construct.calculated(Op.LT, 1, block.let(block.count(elements.binders)))
            block.local(block.gathered([rivals], rank))  # The key may fail all the same.
            beaten = construct.junction(Op.AND, [compared, beaten])
        best = block.gathered([construct.where(binder, construct.negation(beaten))], item)
        found = _only(block, best, "max" if largest else "min", tried=_is_of_dict(elements))
    else:
        found = block.empty(elements.value.type, 1)
        inner = blocks.PureBlock(body, node)
        value = inner.let(elements.value)
        better = beats(inner.let(key(value)), key(block.at(found, construct.integer(0))))
        test = construct.junction(Op.OR, [_is_empty(found), better])
        block.loop(elements.binders, *inner.out, If(test, (block.set(found, block.listed(value)),)))
    return _result(block, found, elements, default)


def _compares_each(body: Builder, node: ast.Call) -> bool:
    """True if None in any argument of `min` or `max` raises. An own `__lt__` may accept it."""
    written = [argument for argument in node.args if not isinstance(argument, ast.Starred)]
    return len(written) > 1 and SpecFeature.SPECIAL not in body.shape.resolver.features


def _by_method(block: blocks.PureBlock, elements: LazyIterable, *, largest: bool) -> Local:
    """A list of the element that `min` or `max` ends with, by the comparisons that Python makes."""
    body = block.body
    node = block.node
    found = block.empty(elements.value.type, 1)
    inner = blocks.PureBlock(body, node)
    value = inner.let(elements.value)
    best = block.at(found, construct.integer(0))
    better = hooks.special_comparison(body, ast.Gt() if largest else ast.Lt(), value, best, node)
    assert better is not None
    test = construct.junction(Op.OR, [_is_empty(found), better])
    block.loop(elements.binders, *inner.out, If(test, (block.set(found, block.listed(value)),)))
    return found


def first(body: Builder, node: ast.Call, _: types.Type | None) -> Expr:
    """`next(iterator, default)`."""
    given = arguments.given(body, node, "iterator", "default=")
    block = blocks.PureBlock(body, node)
    source = given["iterator"]
    elements = body.stream(source)
    if not (body.is_lazy(source) or streams.IS_ITERATOR.get(source)):
        advice = f"write `next(iter({ast.unparse(source)}))`"
        body.fail(Code.TYPE, "next() needs a generator or an iterator", source, advice)
    default = _default(block, given.get("default"), elements.value)
    if _has_no_first(body, elements):
        if all(binder.condition is None for binder in elements.binders):
            plain = isinstance(source, ast.Call) and ast.unparse(source.func) == "iter"
            text = ast.unparse(source.args[0] if isinstance(source, ast.Call) and plain else source)
            advice = f"take any element, `choose({text})`, or the least: `min({text})`"
            if f"len({text})" not in ast.unparse(body.node):  # Else it may have only one.
                body.fail(Code.ORDER, "a set has no first element", node, advice)
        return _result(block, _only(block, block.gathered(*elements), "next"), elements, default)
    found = block.empty(elements.value.type, 1)
    waiting = [
        construct.where(
            replace(one, condition=_is_empty(found)), one.condition or construct.truth(True)
        )
        for one in elements.binders
    ]
    block.loop(waiting, block.set(found, block.listed(elements.value)))
    return _result(block, found, elements, default)


def _default(block: blocks.PureBlock, node: ast.expr | None, like: Expr) -> Expr | None:
    return None if node is None else block.let(arguments.item(block.body, node, like.type))


def _is_empty(items: Expr) -> Expr:
    return construct.calculated(Op.EQ, construct.size(items), 0)


def _is_of_dict(elements: LazyIterable) -> bool:
    return any(dicts.owner_of(one.source) for one in find(elements.binders, Binder))


def _only(
    block: blocks.PureBlock, candidates: Expr, function: str, *, tried: bool = False
) -> Local:
    """A list of one of the candidates, if any. Traps if the caller could tell them apart."""
    candidates = block.let(candidates)
    binder, item = block.each(candidates)
    seen = candidates
    if isinstance(item.type, types.RecordType):
        fields = dict(zip(dict(item.type.fields), construct.fields_of(item), strict=True))
        read = _fields_read(block.body.node, block.node)
        if read and read <= fields.keys():
            shown = construct.tuple_display([fields[name] for name in sorted(read)])
            seen = block.gathered([binder], shown)
    block.require(construct.calculated(Op.LE, construct.size(seen), 1), TIE + function)
    if tried and seen is candidates and isinstance(check := block.out[-1], Bind):
        block.body.unit[OrderTracker].picks[block.span, binder.name] = check.name
    found = block.empty(item.type, 1)
    block.loop([binder], block.set(found, block.listed(item)))
    return found


def _fields_read(function: ast.FunctionDef, call: ast.expr) -> set[str]:
    """The fields that a function reads of the result of a call; "" stands for any other use."""
    parents = parents_in(function)
    uses: list[ast.AST] = [call]
    match parents.get(call):
        case ast.Assign(targets=[ast.Name(id=name) as target]):
            uses = [n for n in parents if getattr(n, "id", "") == name and n is not target]
    read = set()
    for use in uses:
        match parents.get(use):
            case ast.Attribute(attr=field):
                read.add(field)
            case ast.Subscript(slice=ast.Constant(value=int(index))):
                read.add(f"_{index}")
            case ast.Compare(comparators=[ast.Constant(value=None)]):
                pass
            case ast.If(test=test) | ast.IfExp(test=test) if test is use:
                pass
            case _:
                read.add("")
    return read


def _result(
    block: blocks.PureBlock, found: Local, elements: LazyIterable, default: Expr | None
) -> Expr:
    aliases.note_alias(block.body.unit, found.name, block.listed(elements.value))
    value = block.at(found, construct.integer(0), "the selection")
    return block.done(value if default is None else block.either(_is_empty(found), default, value))


def single(body: Builder, items: Expr, node: ast.expr) -> Expr:
    """A list in an accidental order, with a check that its elements cannot be told apart."""
    block = blocks.PureBlock(body, node)
    items = block.let(items)
    each = streams.over(block, items)
    distinct = items if aliases.may_be_live(each.value.type) else block.gathered(*each)
    block.require(construct.calculated(Op.LE, construct.size(distinct), 1), TIE + "[...]")
    return block.done(items)

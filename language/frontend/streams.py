"""Iterables: generators, `enumerate`, `zip`, `map`, `filter`, `reversed` and `itertools`.

Each is a `Stream` of nested binders, so a fold over it is as lazy as Python and builds no list.
"""

from __future__ import annotations

import ast
import heapq
import itertools
import math
from collections.abc import Callable
from dataclasses import replace
from functools import partial, reduce
from typing import Any, NamedTuple

from ..base.diagnostics import Code
from ..declare.records import ORDERS, own_method
from ..declare.strings import syntax_of
from ..ir.capacity import parts
from ..ir.nodes import Apply, Binder, Comprehension, Const, Expr, Fold, Local, Op, Var
from ..ir.signatures import element_type
from ..ir.types import BOOL, BagType, IntType, RecordType, SeqType, SetType, Type
from ..ir.walk import parts_of
from ..runtime.collections import Set
from . import (
    aliases,
    class_uses,
    comprehensions,
    construct,
    counters,
    endless,
    expressions,
    functions,
    groups,
    idioms,
    lowering,
    ordering,
    sequencing,
    tuples,
    windows,
)
from .construct import integer, size
from .context import Body, Constant
from .effects import effects_of
from .typing_rules import is_blank, most_elements

MOST_ARRANGED = 720
"""Combinations or permutations whose length is not a constant, at most."""


class Stream(NamedTuple):
    """A value for each binding of nested binders."""

    binders: tuple[Binder, ...]
    value: Expr


def _maker(body: Body, node: ast.expr) -> Callable[[lowering.Block, ast.Call], Stream] | None:
    found = expressions.meaning(body, node.func) if isinstance(node, ast.Call) else None
    if isinstance(found, Constant) and found.value is heapq.merge:
        return windows.merged
    if isinstance(found, Constant) and isinstance(found.value, type | type(iter)):
        if found.value in (itertools.count, itertools.cycle, itertools.repeat):
            return endless.stream
        if found.value is itertools.groupby:
            return groups.stream
        return _MAKERS.get(found.value) or windows.MAKERS.get(found.value)
    return counters.elements if counters.is_elements(body, node) else None


def is_lazy(body: Body, node: ast.expr) -> bool:
    """True for a generator, or a call that returns an iterator."""
    return isinstance(node, ast.GeneratorExp) or _maker(body, node) is not None


def stream(body: Body, node: ast.expr, hint: Type | None = None) -> Stream:
    """The elements of any iterable. A list comprehension is for a caller that takes them all."""
    block = lowering.Block(body, node)
    if isinstance(node, ast.GeneratorExp | ast.ListComp):
        with comprehensions.binders_of(body, node.generators) as binders:
            value = expressions.expression_hinted(body, node.elt, hint)
        ordering.require_fixed(body, value, node.elt)
        return Stream(binders, value)
    if isinstance(node, ast.Call) and (maker := _maker(body, node)):
        return maker(block, node)
    return over(block, comprehensions.source_of(body, node))


def evaluated(body: Body, node: ast.expr) -> Stream:
    """Like `stream`, for a caller that may stop early or ignore an element."""
    block = lowering.Block(body, node)
    made = stream(body, node)
    if isinstance(node, ast.ListComp) and functions.may_fail(made):
        return over(block, block.done(block.collected(*made)))
    if not functions.may_fail(made):
        return made
    binder, value = block.each(block.listed(made.value))
    return Stream((*made.binders, binder), value)


def over(block: lowering.Block, source: Expr) -> Stream:
    """The elements of a collection."""
    binder, value = block.each(source)
    return Stream((binder,), value)


def listed(body: Body, node: ast.expr, expected: Type | None = None) -> Expr:
    """The elements of any iterable as a sequence, whose order may be an accident."""
    known = isinstance(expected, SeqType) and not is_blank(expected)
    hint = element_type(expected) if expected and known else None
    if isinstance(node, ast.List) and known:
        return expressions.translate(body, node, expected)
    endless.refuse_listing(body, node)
    block = lowering.Block(body, node)
    made = stream(body, node, hint)
    match made:
        case (Binder(name, _, source, None),), Local(name=same) if name == same:
            _, origin = body.unit.origins.get(id(made.value), (None, None))
            if isinstance(source.type, SeqType) and not isinstance(origin, str):  # as of `tuple(x)`
                return source
            if isinstance(source.type, BagType) and not isinstance(node, ast.ListComp):
                advice = "its distinct elements are `Set(...)`"
                body.fail(Code.TYPE, "a sequence is needed, this is a bag", node, advice)
    maker = _maker(body, node)
    if maker in (_combinations, permutations) and tuples.is_positional(made.value.type):
        ways = math.comb if maker is _combinations else math.perm
        most = ways(most_elements(made.binders[-1].source.type), len(tuples.parts(made.value)))
        return block.done(block.collected(*made, lowering.room_for(body, max(1, most))))
    return block.done(block.collected(*made))


def sequence(body: Body, node: ast.expr, expected: Type | None = None) -> Expr:
    """Like `listed`, for a caller to which the order matters."""
    made = listed(body, node, expected)
    ordering.require_fixed(body, made, node)
    return made


def require_apart(body: Body, node: ast.expr, source: Expr, changed: Expr) -> None:
    """Refuse an iterator that reads the collection which it changes: it would see the changes."""
    if is_lazy(body, node) and reads_object(body, source, changed):
        advice = f"write a loop, or compute it first: `list({ast.unparse(node)})`"
        body.fail(Code.ALIAS, "this reads the collection while it is changed", node, advice)


def reads_object(body: Body, source: Expr, changed: Expr) -> bool:
    """True if an expression may read a collection, by any name."""
    roots = {fact.lstrip(aliases.LOCAL) for fact in aliases.facts_of(body.unit, changed)}
    read = {part.name for part in parts_of(source) if isinstance(part, Var | Local)}
    read |= {fact.lstrip(aliases.LOCAL) for one in read for fact in body.unit.aliases.get(one, ())}
    return bool(aliases.roots_in(frozenset(roots & read)))


def has(body: Body, node: ast.expr, wanted: Expr) -> Expr:
    """`wanted in iterator`."""
    block = lowering.Block(body, node)
    binders, value = stream(body, node)
    same = block.equal(value, block.let(wanted))
    ordering.note_search(body.unit, binders)
    class_uses.refuse_counters(body, wanted, value, node)
    class_uses.compared(body, wanted, value, node)
    return block.done(Comprehension(BOOL, Fold.ANY, binders, same, span=block.span))


def options(body: Body, node: ast.expr) -> Expr:
    """The source of a `choose`. A list that is made from sets is not built."""
    inner = node
    match node:
        case ast.Call(ast.Name("list" | "tuple"), [inner], []):
            pass
    if inner is not node or isinstance(node, ast.ListComp) or is_lazy(body, node):
        made = stream(body, inner)
        if is_lazy(body, node) or all(_is_set(one.source) for one in made.binders):
            return lowering.Block(body, node).gathered(*made)
    return comprehensions.source_of(body, node)


def _is_set(source: Expr) -> bool:
    return isinstance(source.type, SetType) and getattr(source, "op", None) is not Op.RANGE


def flattened(block: lowering.Block, outer: Stream) -> Stream:
    """The elements of each element."""
    inner = stream(block.body, lowering.named(block.body, outer.value, block.node))
    return Stream((*outer.binders, *inner.binders), inner.value)


def counting(block: lowering.Block, count: Expr) -> tuple[Binder, Local]:
    """A binder over `range(count)`, for a count that may have no useful bound."""
    if lowering.bounds(count).high > lowering.LONG:
        room = lowering.room_for(block.body, lowering.bounds(count).high)
        count = block.fitted(lowering.calculated(Op.MAX, count, 0), IntType(0, room))
    return block.below(count)


def stepped(body: Body, node: ast.Call) -> Expr:
    """`range(first, last, step)`, as a sequence."""
    block, calculated = lowering.Block(body, node), lowering.calculated
    first, last, step = (block.let(expressions.int_expression(body, one)) for one in node.args)
    count = calculated(Op.NEG, calculated(Op.FLOORDIV, calculated(Op.SUB, first, last), step))
    binder, at = counting(block, count)
    made = block.collected([binder], calculated(Op.ADD, first, calculated(Op.MUL, at, step)))
    return aliases.copy_of(body, block.done(made), node, frozenset({aliases.FROZEN}))


def once(block: lowering.Block, value: Expr, binders: list[Binder]) -> Expr:
    """Evaluate a value before the binders that follow."""
    root = value
    while isinstance(root, Apply) and root.op in (Op.GET, Op.FIELD, Op.TAKE, Op.DROP):
        root = root.args[0]
    cheap = isinstance(root, Var | Local | Const) or construct.is_node_domain(root)
    if cheap and not construct.may_trap(value):
        return value
    binder, local = block.each(block.listed(value))
    ordering.note_local(block.body.unit, local.name, value)
    binders.append(binder)
    return local


def _enumerate(block: lowering.Block, node: ast.Call) -> Stream:
    given = functions.given(block.body, node, "iterable", "start=")
    binders: list[Binder] = []
    items = once(block, sequence(block.body, given["iterable"]), binders)
    binder, at = block.below(size(items))
    number: Expr = at
    if "start" in given:
        start = once(block, expressions.int_expression(block.body, given["start"]), binders)
        number = lowering.calculated(Op.ADD, at, start)
    return Stream((*binders, binder), tuples.make([number, block.at(items, at)]))


def _zipped(block: lowering.Block, sources: list[Expr], strict: Expr | None = None) -> Stream:
    binders: list[Binder] = []
    sources = [once(block, one, binders) for one in sources]
    # The first index that only some of the sequences have is the error of a strict zip.
    least = most = size(sources[0])
    for one in sources[1:]:
        least = lowering.calculated(Op.MIN, least, size(one))
        most = lowering.calculated(Op.MAX, most, size(one))
    binder, at = block.below(least if strict is None else block.either(strict, most, least))
    return Stream((*binders, binder), tuples.make([block.at(one, at) for one in sources]))


def _side_by_side(block: lowering.Block, nodes: list[ast.expr]) -> Stream:
    """`zip` of iterables of which some may be endless."""
    body, binders = block.body, list[Binder]()
    finite = [one for one in nodes if not endless.function_of(body, one)]
    if len(finite) in (0, len(nodes)):
        return _zipped(block, [sequence(body, one) for one in nodes])
    lists = {one: once(block, sequence(body, one), binders) for one in finite}
    others = {one: endless.indexed(block, one, binders) for one in nodes if one not in lists}
    count = reduce(partial(lowering.calculated, Op.MIN), map(size, lists.values()))
    for other in others.values():
        count = other.among(count)
    binder, at = block.below(count)
    items = [block.at(lists[one], at) if one in lists else others[one].at(at) for one in nodes]
    return Stream((*binders, binder), tuples.make(items))


def _zip(block: lowering.Block, node: ast.Call) -> Stream:
    body = block.body
    match node:
        case ast.Call(args=[ast.Starred(value=rows)], keywords=[]):
            return windows.transposed(block, rows)
        case ast.Call(args=args, keywords=[]) if any(isinstance(a, ast.Starred) for a in args):
            return windows.transposed(block, ast.copy_location(ast.List(args, ast.Load()), node))
    given = functions.given(body, node, "iterable", "...", "strict=")
    if "strict" not in given or getattr(given["strict"], "value", None) is False:
        return _side_by_side(block, node.args)
    strict = expressions.condition(body, given["strict"])
    return _zipped(block, [sequence(body, one) for one in node.args], strict)


def _pairwise(block: lowering.Block, node: ast.Call) -> Stream:
    items = sequence(block.body, functions.given(block.body, node, "iterable")["iterable"])
    return _zipped(block, [items, block.drop(items, integer(1))])


def _reversed(block: lowering.Block, node: ast.Call) -> Stream:
    body, binders = block.body, list[Binder]()
    given = functions.given(body, node, "sequence")["sequence"]
    if is_lazy(body, given):
        advice = f"write `reversed(list({ast.unparse(given)}))`"
        body.fail(Code.TYPE, "an iterator cannot be reversed", given, advice)
    items = once(block, sequence(body, given), binders)
    binder, at = block.below(size(items))
    return Stream((*binders, binder), block.at(items, lowering.calculated(Op.SUB, -1, at)))


def _iter(block: lowering.Block, node: ast.Call) -> Stream:
    return evaluated(block.body, functions.given(block.body, node, "iterable")["iterable"])


def _map(block: lowering.Block, node: ast.Call) -> Stream:
    body = block.body
    functions.given(body, node, "function", "iterable", "...")
    function, *sources = node.args
    if len(sources) == 1:
        made = evaluated(body, sources[0])
        return Stream(made.binders, functions.applied(body, function, made.value))
    made = _side_by_side(block, sources)
    return Stream(made.binders, functions.applied(body, function, *tuples.parts(made.value)))


def _filter(block: lowering.Block, node: ast.Call) -> Stream:
    body = block.body
    given = functions.given(body, node, "function", "iterable")
    if expressions.is_none(given["function"]):
        name = ast.Name("element", ast.Load())
        part = ast.comprehension(ast.Name(name.id, ast.Store()), given["iterable"], [name], 0)
        return stream(body, sequencing.located(ast.GeneratorExp(name, [part]), node))
    (*outer, last), value = evaluated(body, given["iterable"])
    test = functions.applied(body, given["function"], value, read=expressions.condition)
    return Stream((*outer, lowering.where(last, test)), value)


def _product(block: lowering.Block, node: ast.Call) -> Stream:
    body, binders = block.body, list[Binder]()
    match node:
        case ast.Call(args=[ast.Starred(rows)], keywords=[]):
            return windows.one_of_each(block, rows)
    given = functions.given(body, node, "iterable", "...", "repeat=")
    times = expressions.int_expression(body, given["repeat"]) if "repeat" in given else integer(1)
    if not (isinstance(times, Const) and isinstance(times.value, int) and times.value > 0):
        advice = "use a number or a parameter"
        body.fail(Code.CALL, "`repeat` must be a positive constant", given["repeat"], advice)
    sources = [once(block, comprehensions.source_of(body, one), binders) for one in node.args]
    each = [block.each(one) for one in sources * times.value]
    return Stream((*binders, *(one for one, _ in each)), tuples.make([one for _, one in each]))


def _chain(block: lowering.Block, node: ast.Call) -> Stream:
    match node.args:
        case [ast.Starred(value=inner)]:
            return _from_iterable(block, sequencing.edited(node, args=[inner]))
    functions.given(block.body, node, "iterable", "...")
    return over(block, block.joined(*(listed(block.body, one) for one in node.args)))


def _from_iterable(block: lowering.Block, node: ast.Call) -> Stream:
    outer = functions.given(block.body, node, "iterable")["iterable"]
    if isinstance(outer, ast.GeneratorExp):
        with comprehensions.binders_of(block.body, outer.generators) as binders:
            inner = evaluated(block.body, outer.elt)
        return Stream((*binders, *inner.binders), inner.value)
    return flattened(block, evaluated(block.body, outer))


def ignores_inner_order(body: Body, node: ast.expr, items: Type | None = None) -> bool:
    """True if the order within each tuple of an iterator over some items cannot show."""
    plain = items is not None and not any(isinstance(one, RecordType) for one in parts(items))

    def blind(use: ast.AST) -> bool:
        if not isinstance(use, ast.Call):
            return not effects_of(body, use)
        function = getattr(expressions.meaning(body, use.func), "value", None)
        if function not in (min, max, sorted, sum):
            return function in (set, frozenset, Set, any, all, len)
        computed = any(isinstance(one, ast.GeneratorExp | ast.ListComp) for one in use.args)
        return (plain and not computed) or not _has_own_order(body)

    return idioms.ignores_inner_order(body.node, node, blind)


def _has_own_order(body: Body) -> bool:
    """True if `min`, `max`, `sorted` or `sum` of some record may depend on the order of items."""
    names = *ORDERS, "__radd__"
    if any(own_method(cls, one) for cls in body.shape.resolver.records.values() for one in names):
        return True
    return any(  # The step may not have met the class yet.
        (isinstance(one, ast.FunctionDef) and one.name in names)
        or (isinstance(one, ast.keyword) and one.arg == "compare")
        for one in syntax_of(body.shape.spec)
    )


def _combinations(block: lowering.Block, node: ast.Call) -> Stream:
    body = block.body
    given = functions.given(body, node, "iterable", "r")
    items = listed(body, given["iterable"])
    text = ast.unparse(given["iterable"])
    advice = f"take every order, `permutations({text}, ...)`, or fix one: `sorted({text})`"
    if not ignores_inner_order(body, node, items.type):
        ordering.require_fixed(body, items, given["iterable"], advice)
    return _arranged(block, items, expressions.int_expression(body, given["r"]), rising=True)


def permutations(block: lowering.Block, node: ast.Call) -> Stream:
    """`itertools.permutations(...)`."""
    body = block.body
    given = functions.given(body, node, "iterable", "r=")
    count = expressions.end_expression(body, given["r"]) if "r" in given else None
    items = comprehensions.source_of(body, given["iterable"])
    if not (isinstance(items.type, SetType) and _length(count)):
        items = listed(body, given["iterable"])
    return _arranged(block, items, count, rising=False)


def _length(count: Expr | None) -> int:
    return max(0, int(count.value or 0)) if isinstance(count, Const) else 0


def _arranged(block: lowering.Block, items: Expr, count: Expr | None, *, rising: bool) -> Stream:
    made = _selections(block, items, count, rising=rising)
    if ordering.is_loose(block.body.unit, items):
        *outer, last = made.binders
        source = replace(last.source, span=replace(block.span))
        last = replace(last, source=ordering.marked(block.body.unit, source, loose=True))
        return Stream((*outer, last), made.value)
    return made


def _selections(block: lowering.Block, items: Expr, count: Expr | None, *, rising: bool) -> Stream:
    """Selections of `count` elements at different positions, which may have to rise."""
    binders: list[Binder] = []
    items = once(block, items, binders)
    if not _length(count):
        return _tabled(block, binders, items, count or size(items), rising)
    indexed = isinstance(items.type, SeqType)
    taken: list[Expr] = []
    for _ in range(_length(count)):
        binder, at = block.below(size(items)) if indexed else block.each(items)
        for other in taken[-1:] if rising else taken:
            apart = construct.negation(block.equal(other, at))
            binder = lowering.where(
                binder, construct.comparison(Op.LT, other, at) if rising else apart
            )
        binders.append(binder)
        taken.append(at)
    values = [block.at(items, at) for at in taken] if indexed else taken
    return Stream(tuple(binders), tuples.make(values))


def _tabled(
    block: lowering.Block, binders: list[Binder], items: Expr, count: Expr, rising: bool
) -> Stream:
    """Selections of a length that varies, by a table of all lists of positions."""
    most, whole = most_elements(items.type), count == size(items) and not rising
    lengths = range(min(most, lowering.bounds(count).high) + 1)
    ways = math.comb if rising else math.perm
    if max((ways(most, length) for length in lengths), default=0) > MOST_ARRANGED:
        advice = "give the length as a constant, or bound the collection with `at_most(...)`"
        message = f"there are too many arrangements of up to {most} elements"
        block.body.fail(Code.SIZE, message, block.node, advice)
    index = IntType(0, max(0, most - 1))
    select = itertools.combinations if rising else itertools.permutations
    rows = tuple(
        Apply(SeqType(index, most), Op.SEQ, tuple(Const(index, at) for at in row))
        for length in lengths
        for row in select(range(length if whole else most), length)
    )
    if lowering.bounds(count).low < 0:
        block.require(lowering.calculated(Op.LE, 0, count), "a negative length")
        count = once(block, block.done(count), binders)
    table = Apply(SeqType(SeqType(index, most), len(rows)), Op.SEQ, rows, span=block.span)
    binder, row = block.each(table)
    inner = lowering.Block(block.body, block.node)
    each, at = inner.each(row)
    inside = Comprehension(BOOL, Fold.ALL, (each,), lowering.calculated(Op.LT, at, size(items)))
    binder = lowering.where(lowering.where(binder, block.equal(size(row), count)), inside)
    made = inner.done(inner.collected([each], inner.at(items, at)))
    return Stream((*binders, binder), functions.as_tuple(block.body, made, block.node))


_MAKERS: dict[Any, Callable[[lowering.Block, ast.Call], Stream]] = {
    enumerate: _enumerate,
    zip: _zip,
    reversed: _reversed,
    iter: _iter,
    map: _map,
    filter: _filter,
    itertools.pairwise: _pairwise,
    itertools.product: _product,
    itertools.chain: _chain,
    itertools.chain.from_iterable: _from_iterable,
    itertools.combinations: _combinations,
    itertools.permutations: permutations,
}

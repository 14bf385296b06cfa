"""`itertools.combinations` and `permutations`."""

from __future__ import annotations

import ast
import itertools
import math
from dataclasses import replace

from quorate.language.base.diagnostics import Code
from quorate.language.collections.collections import Set
from quorate.language.declare.records import ORDERS, own_method
from quorate.language.declare.strings import syntax_of
from quorate.language.evaluation.traps import PAIR_ORDER
from quorate.language.ir.capacity import parts
from quorate.language.ir.nodes import Apply, Comprehension, Const, Expr, Fold, Op
from quorate.language.ir.types import BOOL, IntType, RecordType, SeqType, SetType, Type
from quorate.language.syntax import idioms
from quorate.language.syntax.templates import BUILTIN, edited, written

from ...analysis import aliases, ordering
from ...analysis.effects import effects_of
from ...core import construct
from ...core.alias_facts import VIEW
from ...core.builder import Builder
from ...core.construct import size
from ...core.context import LazyIterable
from ...core.typing_rules import VIEWS, most_elements
from ...dispatch import blocks, hooks
from ...dispatch.tables import ITERATORS
from ...values import arguments, streams

MOST_ARRANGED = 720
"""Combinations or permutations whose length is not a constant, at most."""


def ignores_inner_order(body: Builder, node: ast.expr, items: Type | None = None) -> bool:
    """True if the order within each tuple of an iterator over some items cannot show."""
    plain = items is not None and not any(isinstance(one, RecordType) for one in parts(items))

    def blind(use: ast.AST) -> bool:
        if not isinstance(use, ast.Call):
            return not effects_of(body, use)
        function = getattr(body.meaning(use.func), "value", None)
        if function not in (min, max, sorted, sum):
            return function in (set, frozenset, Set, any, all, len)
        computed = any(isinstance(one, ast.GeneratorExp | ast.ListComp) for one in use.args)
        return (plain and not computed) or not _has_own_order(body)

    return idioms.ignores_inner_order(body.node, node, blind)


def _has_own_order(body: Builder) -> bool:
    """True if `min`, `max`, `sorted` or `sum` of some record may depend on the order of items."""
    names = *ORDERS, "__radd__"
    if any(own_method(cls, one) for cls in body.shape.resolver.records.values() for one in names):
        return True
    return any(  # The step may not have met the class yet.
        (isinstance(one, ast.FunctionDef) and one.name in names)
        or (isinstance(one, ast.keyword) and one.arg == "compare")
        for one in syntax_of(body.shape.spec)
    )


@ITERATORS.entry(itertools.combinations)
def _combinations(block: blocks.PureBlock, node: ast.Call) -> LazyIterable:
    body = block.body
    given = arguments.given(body, node, "iterable", "r")
    items = body.listed(given["iterable"])
    text = ast.unparse(given["iterable"])
    advice = f"take every order, `permutations({text}, ...)`, or fix one: `sorted({text})`"
    if not ignores_inner_order(body, node, items.type):
        ordering.require_fixed(body, items, given["iterable"], advice)
    return _arranged(block, items, body.int_expression(given["r"]), rising=True)


@hooks.fold_pairs.register
def fold_pairs(body: Builder, fold: Fold, node: ast.GeneratorExp, at: int) -> Expr | None:
    """Fold over each pair of a set both ways round, and trap if the way decides the result."""
    before = node.generators[:at]
    part, *after = node.generators[at:]
    with body.binders_of(before):
        items = _paired_set(body, part.iter)
    if items is None:
        return None
    pairs = written("permutations(S, 2)", part.iter, S=items)
    BUILTIN.set(pairs.func, itertools.permutations)
    each = ast.comprehension(written("_a, _b = ()", part.iter).targets[0], pairs, [], 0)

    def rest(pair: str) -> ast.expr:
        single = ast.comprehension(part.target, written(f"[{pair}]", part.iter), part.ifs, 0)
        generator = edited(node, generators=[single, *after])
        made: ast.expr = written(f"{fold.value}(G)", node, G=generator)
        return made

    def over_pairs(outer: Fold, term: str) -> Expr:
        value = written(term, node, AB=rest("(_a, _b)"), BA=rest("(_b, _a)"))
        generator = edited(node, elt=value, generators=[*before, each])
        return body.expression(written(f"{outer.value}(G)", node, G=generator))

    block = blocks.PureBlock(body, node)
    result = block.let(over_pairs(fold, "AB"))
    if fold is Fold.SUM:
        if not isinstance(result.type, IntType):
            return None
        block.require(over_pairs(Fold.ALL, "AB == BA"), PAIR_ORDER)
        return block.done(body.binary(ast.FloorDiv(), result, construct.integer(2), node))
    # A search that stops needs a pair which stops it both ways round.
    if fold is Fold.ALL:
        certain = [result, over_pairs(Fold.ANY, "not (AB or BA)")]
    else:
        certain = [construct.negation(result), over_pairs(Fold.ANY, "AB and BA")]
    block.require(construct.junction(Op.OR, certain), PAIR_ORDER)
    return block.done(result)


def _paired_set(body: Builder, node: ast.expr) -> ast.expr | None:
    """The built-in set in `combinations(s, 2)`, if the order within a pair may show.

    A dict or a list does not count: a spec may rely on its order, which CPython keeps.
    """
    assert isinstance(node, ast.Call)
    given = arguments.given(body, node, "iterable", "r")
    match source := given["iterable"]:
        case ast.Call(_, [inner], []) if body.called(source) in (list, tuple):
            source = inner
    if body.is_lazy(source) or _length(body.int_expression(given["r"])) != 2:
        return None
    if not ordering.is_loose(body.unit, body.source_of(source)):
        return None
    items = body.expression(source)
    if not isinstance(items.type, SetType):
        return None
    method = getattr(getattr(source, "func", None), "attr", "")
    is_view = method in VIEWS or VIEW in aliases.facts_of(body.unit, items)
    return None if is_view or ignores_inner_order(body, node, items.type) else source


@ITERATORS.entry(itertools.permutations)
def _permutations(block: blocks.PureBlock, node: ast.Call) -> LazyIterable:
    """`itertools.permutations(...)`."""
    body = block.body
    given = arguments.given(body, node, "iterable", "r=")
    count = body.end_expression(given["r"]) if "r" in given else None
    items = body.source_of(given["iterable"])
    if not (isinstance(items.type, SetType) and _length(count)):
        items = body.listed(given["iterable"])
    return _arranged(block, items, count, rising=False)


def _length(count: Expr | None) -> int:
    return max(0, int(count.value or 0)) if isinstance(count, Const) else 0


def _arranged(
    block: blocks.PureBlock, items: Expr, count: Expr | None, *, rising: bool
) -> LazyIterable:
    made = _selections(block, items, count, rising=rising)
    if ordering.is_loose(block.body.unit, items):
        *outer, last = made.binders
        source = replace(last.source, span=replace(block.span))
        last = replace(last, source=ordering.marked(block.body.unit, source, loose=True))
        return LazyIterable((*outer, last), made.value)
    return made


def _selections(
    block: blocks.PureBlock, items: Expr, count: Expr | None, *, rising: bool
) -> LazyIterable:
    """Selections of `count` elements at different positions, which may have to rise."""
    items = streams.once(block, items)
    if not _length(count):
        return _tabled(block, items, count or size(items), rising)
    indexed = isinstance(items.type, SeqType)
    taken: list[Expr] = []
    for _ in range(_length(count)):
        binder, at = block.below(size(items)) if indexed else block.each(items)
        for other in taken[-1:] if rising else taken:
            apart = construct.negation(block.equal(other, at))
            test = construct.comparison(Op.LT, other, at) if rising else apart
            binder = construct.where(binder, test)
        block.binders.append(binder)
        taken.append(at)
    values = [block.at(items, at) for at in taken] if indexed else taken
    return LazyIterable(tuple(block.binders), construct.tuple_display(values))


def _tabled(block: blocks.PureBlock, items: Expr, count: Expr, rising: bool) -> LazyIterable:
    """Selections of a length that varies, by a table of all lists of positions."""
    most = most_elements(items.type)
    whole = count == size(items) and not rising
    lengths = range(min(most, construct.bounds(count).high) + 1)
    count_of = math.comb if rising else math.perm
    if max((count_of(most, length) for length in lengths), default=0) > MOST_ARRANGED:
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
    if construct.bounds(count).low < 0:
        block.require(construct.calculated(Op.LE, 0, count), "a negative length")
        count = streams.once(block, block.done(count))
    table = Apply(SeqType(SeqType(index, most), len(rows)), Op.SEQ, rows, span=block.span)
    binder, row = block.each(table)
    inner = blocks.PureBlock(block.body, block.node)
    each, at = inner.each(row)
    inside = Comprehension(BOOL, Fold.ALL, (each,), construct.calculated(Op.LT, at, size(items)))
    binder = construct.where(construct.where(binder, block.equal(size(row), count)), inside)
    made = inner.done(inner.collected([each], inner.at(items, at)))
    return LazyIterable((*block.binders, binder), streams.as_tuple(block.body, made, block.node))

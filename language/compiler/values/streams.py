"""Iterables as nested binders, so that a fold over one is as lazy as Python and builds no list."""

from __future__ import annotations

import ast
import heapq
import itertools
import math
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import replace

from ...base.diagnostics import Code
from ...ir.analysis.definedness import KnownFacts, defined
from ...ir.nodes import Apply, Binder, Comprehension, Const, Do, Expr, Fold, Local, Op, Var
from ...ir.signatures import element_type
from ...ir.types import BOOL, BagType, IntType, SeqType, SetType, Type
from ...ir.walk import find, state_read
from ...syntax.facts import SyntaxFact
from ...syntax.idioms import needs_hint
from ..analysis import aliases, class_flow, ordering
from ..analysis.class_flow import CollectionOrigins
from ..analysis.effects import SpecAttribute, effects_of, position_of
from ..checks import class_uses
from ..core import construct, symbols
from ..core.alias_facts import FROZEN
from ..core.builder import Builder
from ..core.construct import size
from ..core.context import LazyIterable, LoadTimeConstant, SpecReference
from ..core.typing_rules import is_blank, is_counter, is_positional, most_elements
from ..dispatch import blocks
from ..dispatch.tables import ITERATORS, IteratorMaker
from . import arguments

_ARRANGEMENTS = {id(itertools.combinations): math.comb, id(itertools.permutations): math.perm}

IS_ITERATOR = SyntaxFact[bool]()
"""An expression that is translated as a list is an iterator."""


def _maker(body: Builder, node: ast.expr) -> IteratorMaker | None:
    if not isinstance(node, ast.Call):
        return None
    if (function := body.called(node)) is not None:
        return ITERATORS.get(function)
    return ITERATORS.get(Counter.elements) if is_elements(body, node) else None


def is_lazy(body: Builder, node: ast.expr) -> bool:
    """True for a generator, or a call that returns an iterator."""
    return isinstance(node, ast.GeneratorExp) or _maker(body, node) is not None


def stream(body: Builder, node: ast.expr, hint: Type | None = None) -> LazyIterable:
    """The elements of any iterable. A list comprehension is for a caller that takes them all."""
    block = blocks.PureBlock(body, node)
    if isinstance(node, ast.GeneratorExp | ast.ListComp):
        made = rows(body, node, hint)
        ordering.require_fixed(body, made.value, node.elt)
        return made
    if isinstance(node, ast.Call) and (maker := _maker(body, node)):
        return maker(block, node)
    return over(block, body.source_of(node))


def rows(body: Builder, node: ast.expr, hint: Type | None = None) -> LazyIterable:
    """Like `stream`, for a caller that only runs over each element, which may thus be loose."""
    if not isinstance(node, ast.GeneratorExp | ast.ListComp):
        return stream(body, node, hint)
    with body.binders_of(node.generators) as binders:
        return LazyIterable(binders, body.expression_hinted(node.elt, hint))


def evaluated(body: Builder, node: ast.expr) -> LazyIterable:
    """Like `stream`, for a caller that may stop early or ignore an element."""
    block = blocks.PureBlock(body, node)
    made = stream(body, node)
    if isinstance(node, ast.ListComp) and may_fail(made):
        return over(block, block.done(block.collected(*made)))
    if not may_fail(made):
        return made
    binder, value = block.each(block.listed(made.value))
    return LazyIterable((*made.binders, binder), value)


def over(block: blocks.PureBlock, source: Expr) -> LazyIterable:
    """The elements of a collection."""
    binder, value = block.each(source)
    return LazyIterable((binder,), value)


def listed(body: Builder, node: ast.expr, expected: Type | None = None) -> Expr:
    """The elements of any iterable as a sequence, whose order may be an accident."""
    known = isinstance(expected, SeqType) and not is_blank(expected)
    hint = element_type(expected) if expected and known else None
    is_padding = isinstance(node, ast.BinOp) and needs_hint(node)
    if known and (is_padding or isinstance(node, ast.List)):
        return body.translate(node, expected)
    refuse_listing(body, node)
    block = blocks.PureBlock(body, node)
    made = stream(body, node, hint)
    match made:
        case (Binder(name, _, source, None),), Local(name=same) if name == same:
            _, origin = body.unit[CollectionOrigins].get(id(made.value), (None, None))
            is_copy = isinstance(origin, str) or aliases.mark_of(body.unit, made.value) is not None
            if isinstance(source.type, SeqType) and not is_copy:  # as of `tuple(x)` or `x.copy()`
                return source
            if isinstance(source.type, BagType) and not isinstance(node, ast.ListComp):
                advice = "its distinct elements are `Set(...)`"
                body.fail(Code.TYPE, "a sequence is needed, this is a bag", node, advice)
    if (count_of := _ARRANGEMENTS.get(id(body.called(node)))) and is_positional(made.value.type):
        length = len(construct.fields_of(made.value))
        most = count_of(most_elements(made.binders[-1].source.type), length)
        return block.done(block.collected(*made, blocks.capacity_for(body, max(1, most))))
    return block.done(block.collected(*made))


def sequence(body: Builder, node: ast.expr, expected: Type | None = None) -> Expr:
    """Like `listed`, for a caller to which the order matters."""
    made = listed(body, node, expected)
    ordering.require_fixed(body, made, node)
    return made


def require_apart(body: Builder, node: ast.expr, source: Expr, changed: Expr) -> None:
    """Refuse an iterator that reads the collection which it changes: it would see the changes."""
    if is_lazy(body, node) and aliases.reads_object(body, source, changed):
        advice = f"write a loop, or compute it first: `list({ast.unparse(node)})`"
        body.fail(Code.ALIAS, "this reads the collection while it is changed", node, advice)


def has(body: Builder, node: ast.expr, wanted: Expr) -> Expr:
    """`wanted in iterator`."""
    block = blocks.PureBlock(body, node)
    binders, value = stream(body, node)
    same = block.equal(value, block.let(wanted))
    ordering.note_search(body.unit, binders)
    class_uses.refuse_counters(body, wanted, value, node)
    class_uses.compared(body, wanted, value, node)
    return block.done(Comprehension(BOOL, Fold.ANY, binders, same, span=block.span))


def options(body: Builder, node: ast.expr) -> Expr:
    """The source of a `choose`. A list that is made from sets is not built."""
    inner = node
    match node:
        case ast.Call(ast.Name("list" | "tuple"), [inner], []):
            pass
    if inner is not node or isinstance(node, ast.ListComp) or is_lazy(body, node):
        made = stream(body, inner)
        if is_lazy(body, node) or all(_is_set(one.source) for one in made.binders):
            return blocks.PureBlock(body, node).gathered(*made)
    return body.source_of(node)


def _is_set(source: Expr) -> bool:
    return isinstance(source.type, SetType) and getattr(source, "op", None) is not Op.RANGE


def flattened(block: blocks.PureBlock, outer: LazyIterable) -> LazyIterable:
    """The elements of each element."""
    inner = stream(block.body, symbols.named(block.body, outer.value, block.node))
    return LazyIterable((*outer.binders, *inner.binders), inner.value)


def counting(block: blocks.PureBlock, count: Expr) -> tuple[Binder, Local]:
    """A binder over `range(count)`, for a count that may have no useful bound."""
    if construct.bounds(count).high > blocks.LONG:
        capacity = blocks.capacity_for(block.body, construct.bounds(count).high)
        count = block.fitted(construct.calculated(Op.MAX, count, 0), IntType(0, capacity))
    return block.below(count)


def once(block: blocks.PureBlock, value: Expr) -> Expr:
    """Evaluate an argument of an iterator, by a further one of the block's binders."""
    root = value
    while isinstance(root, Apply) and root.op in (Op.GET, Op.FIELD, Op.TAKE, Op.DROP):
        root = root.args[0]
    cheap = isinstance(root, Var | Local | Const) or construct.is_node_domain(root)
    if cheap and not construct.may_trap(value):
        return value
    binder, local = block.each(block.listed(value))
    ordering.note_local(block.body.unit, local.name, value)
    block.binders.append(binder)
    return local


@ITERATORS.entry(enumerate)
def _enumerate(block: blocks.PureBlock, node: ast.Call) -> LazyIterable:
    given = arguments.given(block.body, node, "iterable", "start=")
    items = once(block, sequence(block.body, given["iterable"]))
    binder, at = block.below(size(items))
    number: Expr = at
    if "start" in given:
        start = once(block, block.body.int_expression(given["start"]))
        number = construct.calculated(Op.ADD, at, start)
    pair = construct.tuple_display([number, block.at(items, at)])
    return LazyIterable((*block.binders, binder), pair)


def may_fail(elements: LazyIterable) -> bool:
    """False if no element of a stream can trap."""
    return not defined(Comprehension(BOOL, Fold.SET, *elements), KnownFacts())


def as_tuple(body: Builder, items: Expr, node: ast.expr) -> Expr:
    """A sequence as a `tuple[T, ...]`."""
    made = aliases.copy_of(body, spelled(items, "tuple"), node, frozenset({FROZEN}))
    return class_flow.note_class(body.unit, made, "tuple")


def spelled(items: Expr, name: str) -> Expr:
    """A sequence as one of the Python class of that name."""
    kind = items.type
    assert isinstance(kind, SeqType)
    if isinstance(items, Do) and kind.spelled == "tuple":
        items = replace(items, result=spelled(items.result, name))
    return replace(items, type=replace(kind, spelled=name))


def refuse_listing(body: Builder, node: ast.expr) -> None:
    """Refuse to take all elements of an endless iterator."""
    if symbols.endless_function(body, node):
        advice = f"give it an end: `itertools.islice({ast.unparse(node)}, 20)`"
        body.fail(Code.SUBSET, "this iterator has no end, and one is needed here", node, advice)
    if isinstance(node, ast.GeneratorExp | ast.ListComp):
        refuse_listing(body, node.generators[0].iter)


def items_of(block: blocks.PureBlock, node: ast.expr) -> Expr:
    """The elements of an iterable that Python may read only in part."""
    body = block.body
    refuse_listing(body, node)
    # `reversed` evaluates its sequence at once, and only reads indexes that it has.
    # `merged` refuses whatever may fail later.
    safe = body.called(node) in (reversed, heapq.merge)
    if isinstance(node, ast.Call) and body.is_call_of(node, zip) and not node.keywords:
        # Nothing fails between the pairs of collections.
        safe = not any(isinstance(arg, ast.Starred) or is_lazy(body, arg) for arg in node.args)
    if not safe and is_lazy(body, node) and may_fail(stream(body, node)):
        message = "an element of this iterator may fail, and it may not be read to its end"
        body.fail(Code.SUBSET, message, node, f"write `list({ast.unparse(node)})`")
    return once(block, sequence(body, node))


MOST_FOLDED = 128
"""Elements, at most, of a `reduce`, which is written out for each."""


def folded(
    block: blocks.PureBlock,
    items: Expr,
    first: Expr,
    step: Callable[[Expr, Expr], Expr],
    skipped: int = 0,
) -> Expr:
    """A function applied to each element in turn, and to its last result."""
    if (most := most_elements(items.type)) > MOST_FOLDED:
        message = f"this folds up to {most:,} elements, and {MOST_FOLDED} is the limit"
        block.body.fail(Code.SIZE, message, block.node, "write a `for` loop")
    result = block.let(first)
    for at in range(skipped, most):
        present = construct.calculated(Op.LT, at, size(items))
        further = step(result, block.at(items, construct.integer(at)))
        result = block.let(block.either(present, further, result))
    return block.done(result)


def is_elements(body: Builder, node: ast.expr) -> bool:
    """True for a call of `elements()` of a Counter."""
    match node:
        case ast.Call(ast.Attribute(whole, "elements"), [], []):
            named = isinstance(body.meaning(whole), SpecReference | LoadTimeConstant)
            return not named and is_counter(body.expression(whole))
    return False


def is_stable(body: Builder, node: ast.expr, items: Expr, later: Sequence[ast.AST]) -> bool:
    """True if later code cannot change the elements that an iterable has yet to give."""
    copied = any(body.is_call_of(node, one) for one in (list, tuple, sorted, range))
    if copied or isinstance(node, ast.List | ast.Tuple | ast.ListComp):
        return True
    changed = {one.root for part in later for one in effects_of(body, part)} - {None}
    parts = [one for part in later for one in ast.walk(part)]
    changed |= {position_of(one.target).root for one in parts if isinstance(one, ast.AugAssign)}
    names = {one.id for one in ast.walk(node) if isinstance(one, ast.Name)}
    stored = {one.id for one in parts if isinstance(one, ast.Name) and type(one.ctx) is ast.Store}
    if stored & names and body.is_lazy(node):
        return False
    for root in changed:
        found = body.names.get(root) if isinstance(root, str) else None
        if variable := isinstance(root, SpecAttribute) and body.shape.variables.get(root.name):
            shared = (aliases.variables_shared(body.unit, one) for one in find(items, Local))
            if variable.name in set(state_read(items)).union(*shared):
                return False
        elif not isinstance(found, Expr) or (
            aliases.holds_live(found.type)
            and (root in stored or aliases.reads_object(body, items, found))
        ):
            return False
    return True

"""The operations whose result depends on the order of values: `CHOOSE`, `SetToSeq` and folds."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial

from quorate.language.ir.nodes import Expr, Local, Op
from quorate.language.ir.types import BOOL

from ...core.values import function_of
from ..building import loops
from ..building.builder import NO, YES, Undefined
from ..building.context import Accumulator, Context
from ..building.symbolic import Known, Symbolic
from ..inference.encoding import covers, option_of, type_of
from ..inference.lattice import extrapolated, join, signature_of
from ..inference.shapes import (
    Atoms,
    Booleans,
    Integers,
    Nodes,
    Records,
    Sequences,
    Sets,
    bits,
    is_scalar,
    kind_of,
    sequences_of,
    values_in,
)
from . import sequences, sets
from .arithmetic import below
from .equality import equal
from .functions import applied, domain_of

_EXACT_ROUNDS = 3  # of a fold, after which the growth of its result is extrapolated
_USUAL_BITS = 1 << 12  # of that result


def precedes(code: Context, left: Symbolic, right: Symbolic) -> Expr:
    """The condition that one value comes before another in the `ValueOrder`."""
    return code.test_pair_by_case(left, right, partial(_precedes, code))


def _precedes(code: Context, left: Symbolic, right: Symbolic) -> Expr:
    ours = left.shape
    theirs = right.shape
    if kind_of(ours) != kind_of(theirs):
        return YES if kind_of(ours) < kind_of(theirs) else NO
    if isinstance(ours, Integers):
        return below(code, left, right)
    if is_scalar(ours):
        values = code.order.sorted({*values_in(ours), *values_in(theirs)})
        ranks = code.known(function_of((value, rank) for rank, value in enumerate(values)))
        return below(code, applied(code, ranks, left), applied(code, ranks, right))
    if isinstance(left, Known) and isinstance(right, Known):
        return YES if code.order.key(left.value) < code.order.key(right.value) else NO
    if isinstance(ours, Sets):
        sizes = sets.size_of(code, left), sets.size_of(code, right)
        return _unless_equal(code, *sizes, partial(_by_elements, code, left, right))
    domains = domain_of(code, left), domain_of(code, right)
    if isinstance(ours, Records):
        keys = [code.known(key) for key in code.order.sorted(ours.keys)]
        return _unless_equal(code, *domains, partial(_by_fields, code, left, right, keys))
    return _unless_equal(code, *domains, partial(_by_results, code, left, right))


def _unless_equal(code: Context, left: Symbolic, right: Symbolic, tie: Callable[[], Expr]) -> Expr:
    return code.select(BOOL, equal(code, left, right), tie, partial(precedes, code, left, right))


def _by_fields(code: Context, left: Symbolic, right: Symbolic, keys: Sequence[Symbolic]) -> Expr:
    if not keys:
        return NO
    fields = applied(code, left, keys[0]), applied(code, right, keys[0])
    return _unless_equal(code, *fields, partial(_by_fields, code, left, right, keys[1:]))


def _by_elements(code: Context, left: Symbolic, right: Symbolic) -> Expr:
    """Of two sets of one size, the first has the least element that only one of them has."""
    ours = sets.restricted(code, left, right, is_intersection=False)
    theirs = sets.restricted(code, right, left, is_intersection=False)
    return sets.any_of(code, ours, lambda x: sets.all_of(code, theirs, partial(precedes, code, x)))


def _by_results(code: Context, left: Symbolic, right: Symbolic) -> Expr:
    """Of two functions with one domain, the first is less at the least key where they differ."""

    def differs(key: Symbolic) -> Expr:
        return code.negation(equal(code, applied(code, left, key), applied(code, right, key)))

    def is_less() -> Expr:
        key = least(code, domain_of(code, left), differs)
        return precedes(code, applied(code, left, key), applied(code, right, key))

    return code.both(code.negation(equal(code, left, right)), is_less)


def is_drawn_in_order(code: Context, members: Symbolic) -> bool:
    """True if the elements of a set come up in the `ValueOrder`."""
    element = sets.shape_of(members).element
    if sets.is_space(members):
        return False
    if isinstance(element, Atoms | Nodes):
        return list(element.members) == code.order.sorted(element.members)
    return isinstance(element, Integers | Booleans)


def least(code: Context, value: Symbolic, test: Callable[[Symbolic], Expr]) -> Symbolic:
    r"""`CHOOSE x \in value : test(x)`."""
    members = sets.prepared(code, value)
    is_in_order = is_drawn_in_order(code, members)
    is_missing = code.local(BOOL)

    def improve() -> tuple[Local, Symbolic]:
        element = sets.drawn(code, members)
        if is_in_order:
            code.require(is_missing)
        code.require(test(element))
        element = code.built(code.refined(element))
        best = code.local(option_of(element.shape))
        so_far = code.computed(code.apply(type_of(element.shape), Op.NARROW, best), element.shape)
        is_better = partial(precedes, code, element, so_far)
        code.require(code.select(BOOL, is_missing, lambda: YES, is_better))
        code.assign(best, code.coerced(code.converted(element, element.shape), best.type))
        code.assign(is_missing, NO)
        return best, so_far

    block, found = code.nested(improve)
    if found is None:
        raise Undefined
    best, result = found
    code.assign(is_missing, YES)
    code.assign(best, code.constant(best.type, None))
    loops.emit_loop(code, block.statements)
    code.check(code.negation(is_missing))
    return result


def in_order(code: Context, value: Symbolic) -> Symbolic:
    """`SetToSeq(value)`, by insertion sort."""
    members = sets.distinct(code, value)
    shape = sequences_of(sets.shape_of(members).element, sets.shape_of(members).size)
    if is_drawn_in_order(code, members) or not isinstance(shape, Sequences):
        return sequences.in_any_order(code, members)
    result = Accumulator(code, code.known(()), shape)
    whole = code.converted(result.value, shape)

    def insert() -> None:
        element = sets.drawn(code, members)

        def earlier() -> None:
            code.require(precedes(code, sequences.drawn_item(code, result.value), element))

        index = code.kept(loops.tally(code, earlier))
        front, back = (code.apply(whole.type, op, whole, index) for op in (Op.TAKE, Op.DROP))
        middle = sequences.single(code, shape, code.converted(element, shape.value))
        result.set(code.computed(sequences.joined(code, whole.type, front, middle, back), shape))

    loops.repeat(code, insert)
    return result.value


def folded(
    code: Context,
    combine: Callable[[Symbolic, Symbolic], Symbolic],
    base: Symbolic,
    value: Symbolic,
) -> Symbolic:
    """`FoldLeft(combine, base, value)`. Trial translations find the shape of the result."""
    sequence = code.built(sequences.as_sequence(code, value))
    rounds = signature_of(sequence.shape).size.high

    def one_round(so_far: Symbolic) -> Symbolic:
        return combine(so_far, sequences.drawn_item(code, sequence))

    shape = base.shape
    for _ in range(min(rounds, _EXACT_ROUNDS + code.hints.depth)):
        trial = code.computed(code.local(type_of(shape)), shape)
        _, result = code.nested(partial(one_round, trial))
        if result is None or covers(shape, result.shape):
            break
        shape = join(shape, result.shape)
    else:
        if rounds > _EXACT_ROUNDS + code.hints.depth:
            scale = 1 << 2 * code.hints.slack
            most_bits = max(_USUAL_BITS, 2 * bits(sequence.shape))
            shape = extrapolated(shape, (rounds // 2 + 1) * scale, most_bits * scale)
    total = Accumulator(code, base, shape)
    loops.repeat(code, lambda: total.set(one_round(total.value)))
    return total.value

"""The operations whose result depends on the order of values: `CHOOSE`, `SetToSeq` and folds."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial

from ....ir.nodes import Expr, Local, Op
from ....ir.types import BOOL
from ...core.values import Value, function_of
from ..building import loops
from ..building.builder import NO, YES, Undefined
from ..building.context import Accumulator, Context
from ..building.symbolic import Symbolic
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
    is_scalar,
    kind_of,
    sequences_of,
    values_in,
)
from . import sequences, sets
from .arithmetic import below
from .equality import equal
from .functions import applied, domain_of, field_of

_EXACT_ROUNDS = 3  # of a fold, after which the growth of its result is extrapolated


def precedes(code: Context, left: Symbolic, right: Symbolic) -> Expr:
    """The condition that one value comes before another in the `ValueOrder`."""
    right = code.built(right)

    def of_left(ours: Symbolic) -> Expr:
        return code.test_by_case(right, partial(_precedes, code, ours))

    return code.test_by_case(code.built(left), of_left)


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
    if isinstance(ours, Records) and isinstance(theirs, Records):
        if len(ours.keys) != len(theirs.keys):
            return YES if len(ours.keys) < len(theirs.keys) else NO
        keys = zip(code.order.sorted(ours.keys), code.order.sorted(theirs.keys), strict=True)
        return _by_fields(code, left, right, list(keys))
    if isinstance(ours, Sets):
        return _by_elements(code, left, right, lambda _: YES, lambda _: NO)

    def at_key(test: Callable[[Context, Symbolic, Symbolic], Expr], key: Symbolic) -> Expr:
        return test(code, applied(code, left, key), applied(code, right, key))

    domains = domain_of(code, left), domain_of(code, right)
    return _by_elements(code, *domains, partial(at_key, equal), partial(at_key, precedes))


def _by_fields(
    code: Context, left: Symbolic, right: Symbolic, keys: Sequence[tuple[Value, Value]]
) -> Expr:
    if not keys:
        return NO
    ours, theirs = keys[0]
    if ours != theirs:
        return YES if code.order.key(ours) < code.order.key(theirs) else NO
    fields = field_of(code, left, ours), field_of(code, right, ours)
    rest = partial(_by_fields, code, left, right, keys[1:])
    return code.select(BOOL, equal(code, *fields), rest, partial(precedes, code, *fields))


def _by_elements(
    code: Context,
    left: Symbolic,
    right: Symbolic,
    agree: Callable[[Symbolic], Expr],
    is_less: Callable[[Symbolic], Expr],
) -> Expr:
    """The smaller of two sets comes first. Else the least element at which they differ decides."""

    def is_common(element: Symbolic) -> Expr:
        return code.both(sets.is_member(code, element, left), partial(agree, element))

    def decides(element: Symbolic) -> Expr:
        def spoils(other: Symbolic) -> Expr:
            is_earlier = precedes(code, other, element)
            return code.both(is_earlier, lambda: code.negation(is_common(other)))

        is_shared = sets.is_member(code, element, right)
        wins = code.select(BOOL, is_shared, partial(is_less, element), lambda: YES)
        return code.both(wins, lambda: code.negation(sets.any_of(code, right, spoils)))

    sizes = sets.size_of(code, left), sets.size_of(code, right)
    tie = partial(sets.any_of, code, left, decides)
    return code.select(BOOL, equal(code, *sizes), tie, partial(below, code, *sizes))


def _is_drawn_in_order(code: Context, members: Symbolic) -> bool:
    element = sets.shape_of(members).element
    if isinstance(element, Atoms | Nodes):
        return list(element.members) == code.order.sorted(element.members)
    return isinstance(element, Integers | Booleans)


def least(code: Context, value: Symbolic, test: Callable[[Symbolic], Expr]) -> Symbolic:
    r"""`CHOOSE x \in value : test(x)`."""
    members = sets.prepared(code, value)
    is_in_order = _is_drawn_in_order(code, members)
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
    members = sets.prepared(code, value)
    shape = sequences_of(sets.shape_of(members).element, sets.shape_of(members).size)
    if _is_drawn_in_order(code, members) or not isinstance(shape, Sequences):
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
            shape = extrapolated(shape, (rounds // 2 + 1) << 2 * code.hints.slack)
    total = Accumulator(code, base, shape)
    loops.repeat(code, lambda: total.set(one_round(total.value)))
    return total.value

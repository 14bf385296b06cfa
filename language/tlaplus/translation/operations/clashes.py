"""Finds the comparisons that are errors, such as `1 = "a"` or `<<1>> = <<"a">>`.

It may find some more than the evaluator does. Those traps only hand the check over to it.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from quorate.language.ir.nodes import Expr, Op
from quorate.language.ir.types import BOOL

from ...core.values import function_of
from ..building.builder import NO, YES
from ..building.context import Context, identity
from ..building.symbolic import Symbolic
from ..inference.lattice import may_clash
from ..inference.shapes import Kind, Records, Sets, is_sequence, kind_of, values_in
from . import sets
from .equality import equal
from .functions import applied, domain_of, fields_of, has_key


def clash(code: Context, left: Symbolic, right: Symbolic) -> Expr:
    """The condition that two values cannot be compared."""
    if not may_clash(left.shape, right.shape) or identity(left) == identity(right):
        return NO
    return code.test_pair_by_case(left, right, partial(_clash, code))


def _clash(code: Context, left: Symbolic, right: Symbolic) -> Expr:
    ours = left.shape
    theirs = right.shape
    if not may_clash(ours, theirs):
        return NO
    if Kind.MODEL_VALUE in (kind_of(ours), kind_of(theirs)):
        first, second = (_type_letter(code, value) for value in (left, right))
        excuses = [(first, second), (first, code.known("")), (second, code.known(""))]
        return code.negation(code.some(excuses, lambda pair: equal(code, *pair)))
    if kind_of(ours) != kind_of(theirs):
        return YES
    if isinstance(ours, Sets):
        return sets.have_clash(code, left, right)
    if isinstance(ours, Records) and isinstance(theirs, Records) and ours.keys == theirs.keys:
        fields = (fields_of(code, record).values() for record in (left, right))
        pairs = list(zip(*fields, strict=True))
        if is_sequence(ours):
            return _at_first_difference(code, pairs)
        is_lost = code.every(
            pairs, lambda pair: code.some((equal, clash), lambda f: f(code, *pair))
        )
        return code.both(is_lost, lambda: code.negation(equal(code, left, right)))
    keys, other_keys = (sets.prepared(code, domain_of(code, side)) for side in (left, right))

    def at_key(key: Symbolic) -> Expr:
        results = (applied(code, side, key) for side in (left, right))
        return code.both(has_key(code, right, key), lambda: clash(code, *results))

    def within() -> Expr:
        places = [sets.have_clash(code, keys, other_keys), sets.any_of(code, keys, at_key)]
        return code.junction(Op.OR, places)

    return code.both(equal(code, sets.size_of(code, keys), sets.size_of(code, other_keys)), within)


def _type_letter(code: Context, value: Symbolic) -> Symbolic:
    if kind_of(value.shape) is not Kind.MODEL_VALUE:
        return code.known(kind_of(value.shape).name)
    letters = function_of((member, member.type_letter) for member in values_in(value.shape))
    return applied(code, code.known(letters), value)


def _at_first_difference(code: Context, pairs: Sequence[tuple[Symbolic, ...]]) -> Expr:
    if not pairs:
        return NO
    later = partial(_at_first_difference, code, pairs[1:])
    return code.select(BOOL, equal(code, *pairs[0]), later, partial(clash, code, *pairs[0]))

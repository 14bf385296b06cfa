"""The tables of the operators that take the values of all their arguments."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial, reduce

from quorate.language.ir.nodes import Expr, Op

from ...library.index import NOT_A_STRING, PROJECTED, UNORDERED
from ..building.builder import YES
from ..building.context import Context
from ..building.symbolic import Listed, Symbolic
from ..inference.shapes import Kind
from . import functions, ordering, reductions, sequences, sets, spaces
from .arithmetic import at_most, below, calculated
from .equality import compared


def _arithmetic(op: Op) -> Callable[..., Symbolic]:
    return lambda code, *operands: calculated(code, op, *operands)


def _divided(op: Op, code: Context, left: Symbolic, right: Symbolic) -> Symbolic:
    code.check(below(code, code.known(0), right))
    return calculated(code, op, left, right)


def _tuple(code: Context, *items: Symbolic) -> Symbolic:
    return code.record(dict(enumerate(items, 1)))


def _union(code: Context, family: Symbolic) -> Symbolic:
    if isinstance(family, Listed):
        return reduce(partial(sets.united, code), (code.known(frozenset()), *family.elements))
    code.will_build(family, code.block)
    members = sets.generated(code, lambda: sets.any_element(code, sets.any_element(code, family)))
    return code.built(members)


def _head(code: Context, value: Symbolic) -> Symbolic:
    return functions.applied(code, sequences.as_sequence(code, value), code.known(1))


def _is_finite(code: Context, members: Symbolic) -> Expr:
    sets.size_of(code, members)  # It refuses a set that may be infinite.
    return YES


VALUES: dict[str, Callable[..., Symbolic]] = {
    "+": _arithmetic(Op.ADD),
    "-": _arithmetic(Op.SUB),
    "*": _arithmetic(Op.MUL),
    "-.": _arithmetic(Op.NEG),
    r"\div": partial(_divided, Op.FLOORDIV),
    "%": partial(_divided, Op.MOD),
    "..": functions.interval,
    "set": lambda code, *elements: sets.listed(code, elements),
    r"\cup": sets.united,
    r"\cap": partial(sets.restricted, is_intersection=True),
    "\\": partial(sets.restricted, is_intersection=False),
    "UNION": _union,
    "Cardinality": sets.size_of,
    "SetToSeq": ordering.in_order,
    "Nat": spaces.naturals,
    "Int": lambda _: spaces.infinite("Int", Kind.INTEGER),
    "STRING": lambda _: spaces.infinite("STRING", Kind.STRING),
    "Seq": spaces.all_sequences,
    "SUBSET": spaces.powerset,
    "->": spaces.function_space,
    r"\X": lambda code, *factors: spaces.product(code, dict(enumerate(factors, 1))),
    "tuple": _tuple,
    "apply": functions.applied,
    "DOMAIN": functions.domain_of,
    ":>": lambda code, key, value: functions.extended(code, code.known(()), key, value),
    "@@": sequences.overridden,
    "Len": lambda code, value: functions.length(code, sequences.as_sequence(code, value)),
    "Head": _head,
    "Tail": sequences.tail,
    "Append": lambda code, left, item: sequences.concatenated(code, left, _tuple(code, item)),
    r"\o": sequences.concatenated,
    "SubSeq": sequences.subsequence,
    PROJECTED: reductions.projected,
    UNORDERED: reductions.unordered,
    NOT_A_STRING: lambda code, value: code.of_kind(value, Kind.FUNCTION),
}
"""Operators that give a value."""

TESTS: dict[str, Callable[..., Expr]] = {
    "=": compared,
    "#": lambda code, left, right: code.negation(compared(code, left, right)),
    "<": below,
    "<=": at_most,
    ">": lambda code, left, right: below(code, right, left),
    ">=": lambda code, left, right: at_most(code, right, left),
    r"\in": sets.is_member,
    r"\notin": lambda code, value, members: code.negation(sets.is_member(code, value, members)),
    r"\subseteq": sets.is_subset,
    "IsFiniteSet": _is_finite,
}
"""Operators that give a condition."""

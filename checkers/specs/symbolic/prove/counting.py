"""Linear arithmetic on the size of one set and the number of nodes.

It brings all spellings of a comparison to one form, such as `2 * len(s) > len(nodes)` and
`len(s) >= len(nodes) // 2 + 1`. `compare` has the formulas for the forms that the logic can say.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from quorate.language.ir.nodes import Op

from .values import KnownInt, Meaning, NotFirstOrder, SetCardinality, SortSize

MOST = 5
"""The largest constant that a count is compared with. Each element costs a quantifier."""

OUTSIDE = (
    f"how many elements a set has, other than up to {MOST}, all nodes but up to {MOST}, or half of"
    " the nodes"
)

OPERATORS = (Op.ADD, Op.SUB, Op.MUL, Op.FLOORDIV)


def computed(op: Op, args: Sequence[Meaning]) -> SetCardinality:
    """Apply one of `OPERATORS` to counts and known numbers. Raises NotFirstOrder."""
    first, second = map(_linear, args)
    match op, *args:
        case Op.ADD, _, _:
            return _sum(first, second)
        case Op.SUB, _, _:
            # -(x // d) == (d - 1 - x) // d
            minus = _scaled(second, -1)
            return _sum(first, replace(minus, plus=minus.plus + minus.divisor - 1))
        case Op.MUL, _, KnownInt(factor) if first.divisor == 1:
            return _scaled(first, factor)
        case Op.MUL, KnownInt(factor), _ if second.divisor == 1:
            return _scaled(second, factor)
        case Op.FLOORDIV, _, KnownInt(divisor) if divisor > 0:
            return replace(first, divisor=first.divisor * divisor)
    raise NotFirstOrder(OUTSIDE)


def _linear(value: Meaning) -> SetCardinality:
    match value:
        case SetCardinality():
            return value
        case SortSize(sort, above):
            return SetCardinality(None, times=0, sort=sort, sizes=1, plus=above)
        case KnownInt(number):
            return SetCardinality(None, times=0, plus=number)
    raise NotFirstOrder(OUTSIDE)


def _scaled(count: SetCardinality, by: int) -> SetCardinality:
    """A count with its numerator multiplied."""
    return replace(count, times=count.times * by, sizes=count.sizes * by, plus=count.plus * by)


def _sum(first: SetCardinality, second: SetCardinality) -> SetCardinality:
    two_sets = first.of is not None and second.of is not None
    two_sorts = first.sort and second.sort and first.sort != second.sort
    if two_sets or two_sorts or min(first.divisor, second.divisor) > 1:
        raise NotFirstOrder(OUTSIDE)
    first, second = _scaled(first, second.divisor), _scaled(second, first.divisor)
    return SetCardinality(
        first.of or second.of,
        times=first.times + second.times,
        sort=first.sort or second.sort,
        sizes=first.sizes + second.sizes,
        plus=first.plus + second.plus,
        divisor=first.divisor * second.divisor,
        exact=first.exact and second.exact,
    )

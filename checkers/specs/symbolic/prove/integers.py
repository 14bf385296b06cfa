"""An `int` without bounds as a mathematical integer.

The two agree until a result leaves 64 bits. That is a trap, like a value outside any other bound.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence

import z3

from quorate.language.ir.nodes import Op

from .values import KnownInt, Meaning, NotFirstOrder, UnboundedInt

OPERATORS: dict[Op, Callable[..., z3.ArithRef]] = {
    Op.ADD: lambda a, b: a + b,
    Op.SUB: lambda a, b: a - b,
    Op.MUL: lambda a, b: a * b,
    Op.NEG: lambda a: -a,
    Op.MIN: lambda a, b: z3.If(a < b, a, b),
    Op.MAX: lambda a, b: z3.If(a < b, b, a),
    Op.FLOORDIV: lambda a, b: a / b,
    Op.MOD: lambda a, b: a % b,
}


def term_of(value: Meaning) -> z3.ArithRef:
    """The term of an integer or a known number. Raises NotFirstOrder."""
    if isinstance(value, UnboundedInt):
        return value.term
    if isinstance(value, KnownInt):
        return z3.IntVal(value.value)
    raise NotFirstOrder("an int without bounds beside a count or a value of a parameter")


def computed(op: Op, args: Sequence[Meaning]) -> UnboundedInt:
    """Apply one of `OPERATORS`. Raises NotFirstOrder."""
    # Z3 rounds as Python does only for a positive divisor.
    if op in (Op.FLOORDIV, Op.MOD) and not (isinstance(args[1], KnownInt) and args[1].value > 0):
        raise NotFirstOrder("a division by anything but a positive constant")
    return UnboundedInt(OPERATORS[op](*map(term_of, args)))

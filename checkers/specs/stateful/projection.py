"""Abstract states, which keep counts and sizes but drop identities and contents.

States that differ only in node identities or message contents map to the same abstract state. Their
number measures coverage when concrete states are too many.
"""

from __future__ import annotations

from collections.abc import Iterator

from ....language.ir.nodes import (
    Apply,
    Binder,
    Comprehension,
    Const,
    Expr,
    Fold,
    Local,
    Op,
    Refinement,
    SpecIR,
    Var,
    Variable,
)
from ....language.ir.signatures import natural_fold_type, natural_type
from ....language.ir.types import (
    BOOL,
    BagType,
    BoolType,
    DictType,
    EnumType,
    IntType,
    MapType,
    OptionType,
    SeqType,
    SetType,
    Type,
    cardinality,
)

NAME = "_abstract_state"  # names of a spec's own begin with a letter
MOST_NUMBERS = 16
"""The largest integer range kept in abstract states: enough for terms, not for event counters."""


def projection(ir: SpecIR) -> Refinement:
    """Build the mapping to abstract states, as a refinement so that it can be compiled.

    Booleans, enumerations and small integers are kept. An option becomes its presence, a collection
    its size, and a map its counts per value or its total size.
    """
    parts = [part for v in ir.variables for part in _parts(Var(v.type, v.name))]
    variables = tuple(
        Variable(f"_part_{number}", part.type, _any_value(part.type))
        for number, part in enumerate(parts)
    )
    return Refinement(NAME, SpecIR(NAME, (), variables, ()), tuple(parts))


def _parts(value: Expr) -> Iterator[Expr]:
    kind = value.type
    match kind:
        case BoolType() | EnumType():
            yield value
        case IntType() if cardinality(kind) <= MOST_NUMBERS:
            yield value
        case OptionType():
            yield _applied(Op.IS_NONE, value)
        case SetType() | SeqType() | BagType():
            yield _applied(Op.SIZE, value)
        case DictType(fields=((name, held),)):
            yield from _parts(Apply(held, Op.FIELD, (value,), name))
        case MapType(key):
            for part in _of_one(_applied(Op.GET, value, Local(key, "key"))):
                yield _total(key, part)


def _of_one(value: Expr) -> Iterator[Expr]:
    """Numbers that are added up over the keys of a map."""
    kind = value.type
    match kind:
        case BoolType():
            yield _one_if(value)
        case EnumType(_, members):
            for member in members[1:]:
                yield _one_if(_applied(Op.EQ, value, Const(kind, member)))
        case IntType() if cardinality(kind) <= MOST_NUMBERS:
            yield value
        case OptionType():
            yield _one_if(_applied(Op.IS_NONE, value))
        case SetType() | SeqType() | BagType():
            yield _applied(Op.SIZE, value)


def _one_if(condition: Expr) -> Expr:
    one, zero = (Const(IntType(number, number), number) for number in (1, 0))
    return _applied(Op.IF, condition, one, zero)


def _total(key: Type, number: Expr) -> Expr:
    keys = Apply(SetType(key), Op.DOMAIN)
    kind = natural_fold_type(Fold.SUM, (keys.type,), number.type, None)
    return Comprehension(kind, Fold.SUM, (Binder("key", key, keys),), number)


def _applied(op: Op, *args: Expr) -> Expr:
    kind = natural_type(op, [arg.type for arg in args])
    assert kind is not None, "the type of these operators follows from their arguments"
    return Apply(kind, op, args)


def _any_value(kind: Type) -> Const:
    match kind:
        case IntType(low):
            return Const(kind, low)
        case EnumType(_, members):
            return Const(kind, members[0])
    return Const(BOOL, False)

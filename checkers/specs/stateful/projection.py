"""Abstract states, which keep counts and sizes but drop identities and contents.

States that differ only in node identities or message contents map to the same abstract state. Their
number measures coverage when concrete states are too many.
"""

from __future__ import annotations

from collections.abc import Iterator

from quorate.language.ir import nodes, types
from quorate.language.ir.signatures import applied, natural_fold_type

NAME = "_abstract_state"  # names of a spec's own begin with a letter
MOST_NUMBERS = 16
"""The largest integer range kept in abstract states: enough for terms, not for event counters."""


def projection(ir: nodes.SpecIR) -> nodes.Refinement:
    """Build the mapping to abstract states, as a refinement so that it can be compiled.

    Booleans, enumerations and small integers are kept. An option becomes its presence, a collection
    its size, and a map its counts per value or its total size.
    """
    parts = [part for v in ir.variables for part in _parts(nodes.Var(v.type, v.name))]
    variables = tuple(
        nodes.Variable(f"_part_{number}", part.type, _any_value(part.type))
        for number, part in enumerate(parts)
    )
    return nodes.Refinement(NAME, nodes.SpecIR(NAME, (), variables, ()), tuple(parts))


def _parts(value: nodes.Expr) -> Iterator[nodes.Expr]:
    kind = value.type
    match kind:
        case types.BoolType() | types.EnumType():
            yield value
        case types.IntType() if types.cardinality(kind) <= MOST_NUMBERS:
            yield value
        case types.OptionType():
            yield applied(nodes.Op.IS_NONE, value)
        case types.SetType() | types.SeqType() | types.BagType():
            yield applied(nodes.Op.SIZE, value)
        case types.DictType(fields=((name, held),)):
            yield from _parts(nodes.Apply(held, nodes.Op.FIELD, (value,), name))
        case types.MapType(key):
            for part in _of_one(applied(nodes.Op.GET, value, nodes.Local(key, "key"))):
                yield _total(key, part)


def _of_one(value: nodes.Expr) -> Iterator[nodes.Expr]:
    """Numbers that are added up over the keys of a map."""
    kind = value.type
    match kind:
        case types.BoolType():
            yield _one_if(value)
        case types.EnumType(_, members):
            for member in members[1:]:
                yield _one_if(applied(nodes.Op.EQ, value, nodes.Const(kind, member)))
        case types.IntType() if types.cardinality(kind) <= MOST_NUMBERS:
            yield value
        case types.OptionType():
            yield _one_if(applied(nodes.Op.IS_NONE, value))
        case types.SetType() | types.SeqType() | types.BagType():
            yield applied(nodes.Op.SIZE, value)


def _one_if(condition: nodes.Expr) -> nodes.Expr:
    one, zero = (nodes.Const(types.IntType(number, number), number) for number in (1, 0))
    return applied(nodes.Op.IF, condition, one, zero)


def _total(key: types.Type, number: nodes.Expr) -> nodes.Expr:
    keys = nodes.Apply(types.SetType(key), nodes.Op.DOMAIN)
    kind = natural_fold_type(nodes.Fold.SUM, (keys.type,), number.type, None)
    return nodes.Comprehension(kind, nodes.Fold.SUM, (nodes.Binder("key", key, keys),), number)


def _any_value(kind: types.Type) -> nodes.Const:
    match kind:
        case types.IntType(low):
            return nodes.Const(kind, low)
        case types.EnumType(_, members):
            return nodes.Const(kind, members[0])
    return nodes.Const(types.BOOL, False)

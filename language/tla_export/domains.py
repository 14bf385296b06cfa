"""Types in TLA+: the set of a type's values, what makes something a value, and their order."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial, reduce
from typing import assert_never

from ..ir import types
from ..ir.walk import types_of
from .names import KEYWORDS, identifier
from .terms import (
    FALSE,
    TRUE,
    BoundVariable,
    FieldAccess,
    InfixOp,
    PrefixOp,
    Quantifier,
    SetFilter,
    SetImage,
    SetOrTuple,
    Term,
    TlaApply,
    TlaCall,
    TlaFunction,
    TlaName,
    TlaRecord,
    conjunction,
    disjunction,
    either,
    negation,
)
from .vocabulary import NONE, TlaNotation

LARGEST = 2**31 - 1
"""TLC's numbers end here, and at its negative as far as they can be written."""

_PART = 2**30
_MOST_LISTED = 10_000
"""Sequences of a type that TLC may list; it stops at a million values of anything."""


def values(words: TlaNotation, kind: types.Type) -> Term:
    """The set of all values of a type."""
    match kind:
        case types.BoolType():
            return TlaName("BOOLEAN")
        case types.IntType() if kind == types.INT:
            return TlaName("Int")
        case types.IntType(low, high):
            if low >= -LARGEST and high <= LARGEST:
                return InfixOp("..", _number(low), _number(high))
            return _between(words, low, high)
        case types.EnumType(name, members):
            strings = tuple(map(words.literal, members))
            return words.set_named(name, SetOrTuple("{", strings, "}"), kind)
        case types.NodeType(sort):
            return TlaName(words.sorts[sort.name])
        case types.OptionType(inner):
            all_inner = values(words, inner)
            if (
                isinstance(inner, types.IntType)
                and inner != types.INT
                and types.cardinality(inner) > _MOST_LISTED
            ):
                all_inner = _between(words, inner.low, inner.high)  # TLC would list `0 .. n`
            return InfixOp("\\cup", all_inner, SetOrTuple("{", (NONE,), "}"))
        case types.RecordType(name, fields):
            sets = [values(words, inner) for _, inner in fields]
            return words.set_named(name, words.records(kind, sets), kind)
        case types.UnionType(variants):
            return reduce(partial(InfixOp, "\\cup"), [values(words, one) for one in variants])
        case types.SetType(element, capacity):
            return _at_most(words, PrefixOp("SUBSET", values(words, element)), capacity)
        case types.MapType(key, value):
            return _functions(values(words, key), values(words, value))
        case types.SeqType(element, capacity):
            listed = types.cardinality(kind) <= _MOST_LISTED
            name = "BoundedSeq" if listed else "ShortSeq"
            return words.library(name, values(words, element), _number(capacity))
        case types.BagType(element, copies, capacity):
            name = words.names.bound("S")
            of = _functions(TlaName(name), InfixOp("..", _number(1), _number(copies)))
            supports = BoundVariable(name, values(words, types.SetType(element, capacity)))
            return PrefixOp("UNION", SetImage(supports, of))
    assert_never(kind)


def _number(value: int) -> TlaName:
    return TlaName(str(value))


def _between(words: TlaNotation, low: int, high: int) -> Term:
    """The numbers between bounds, in a way in which TLC neither lists them nor reads large ones."""
    name = words.names.bound("n")
    number = TlaName(name)
    above = InfixOp("<=", _computed(low), number)
    below = InfixOp("<=", number, _computed(high))
    if low < -LARGEST:
        above = InfixOp("=>", InfixOp("<", number, _number(-LARGEST)), above)
    if high > LARGEST:
        below = InfixOp("=>", InfixOp("<", _number(LARGEST), number), below)
    return SetFilter(BoundVariable(name, TlaName("Int")), conjunction(above, below))


def _computed(value: int) -> Term:
    """A number as a term of smaller ones."""
    if abs(value) <= LARGEST:
        return _number(value)
    if value < 0:
        return PrefixOp("-", _computed(-value))
    times, rest = divmod(value, _PART)
    whole = InfixOp("*", _computed(times), _number(_PART))
    return InfixOp("+", whole, _number(rest)) if rest else whole


def _functions(keys: Term, range_: Term) -> Term:
    return SetOrTuple("[", (InfixOp("->", keys, range_),), "]")


def _at_most(words: TlaNotation, sets: Term, capacity: int | None) -> Term:
    if capacity is None:
        return sets
    name = words.names.bound("S")
    size = TlaCall("Cardinality", (TlaName(name),))
    return SetFilter(BoundVariable(name, sets), InfixOp("<=", size, _number(capacity)))


def is_value(words: TlaNotation, kind: types.Type, term: Term) -> Term:
    """A type membership test that TLC can evaluate.

    Bags are too many to list, so what has some is taken apart.
    """
    if not any(isinstance(inner, types.BagType) for inner in types_of(kind)):
        return InfixOp("\\in", term, values(words, kind))
    match kind:
        case types.BagType(element, copies, capacity):
            elements = PrefixOp("DOMAIN", term)
            name = words.names.bound("x")
            counts = InfixOp("..", _number(1), _number(copies))
            few = InfixOp("\\in", TlaApply(term, TlaName(name)), counts)
            return conjunction(
                is_value(words, types.SetType(element, capacity), elements),
                Quantifier("\\A", BoundVariable(name, elements), few),
            )
        case types.MapType(key, value):
            name = words.names.bound("key")
            inner = is_value(words, value, TlaApply(term, TlaName(name)))
            return Quantifier("\\A", BoundVariable(name, values(words, key)), inner)
        case types.OptionType(inner):
            return disjunction(InfixOp("=", term, NONE), is_value(words, inner, term))
        case types.RecordType(_, fields):
            parts = (is_value(words, k, words.part(kind, term, f)) for f, k in fields)
            return conjunction(*parts)
        case types.SetType(element) | types.SeqType(element):
            name = words.names.bound("x")
            source = term if isinstance(kind, types.SetType) else words.library("Range", term)
            each = is_value(words, element, TlaName(name))
            return Quantifier("\\A", BoundVariable(name, source), each)
    return is_value(words, kind, term)


# --- Order ---------------------------------------------------------------------------------------


def position(words: TlaNotation, kind: types.EnumType, term: Term) -> Term:
    """The position of a member in its enumeration."""
    places = _numbered(words, kind.members)
    return TlaApply(words.set_named(f"{kind.name}_position", places, kind), term)


def _numbered(words: TlaNotation, names: Sequence[str]) -> Term:
    """A function from the strings for some names to their places, from 0."""
    texts = [words.text(name) for name in names]
    if all(text == identifier(text) and text not in KEYWORDS for text in texts):
        return TlaRecord(tuple((text, _number(place)) for place, text in enumerate(texts)))
    text, place = (TlaName(words.names.bound(name)) for name in ("text", "place"))
    listed = SetOrTuple("<<", tuple(map(words.literal, names)), ">>")
    places = InfixOp("..", _number(0), _number(len(texts) - 1))
    same = InfixOp("=", TlaApply(listed, InfixOp("+", place, _number(1))), text)
    found = Quantifier("CHOOSE", BoundVariable(place.text, places), same)
    return TlaFunction(BoundVariable(text.text, SetOrTuple("{", listed.items, "}")), found)


def before(words: TlaNotation, kind: types.Type, a: Term, b: Term) -> Term:
    """A comparison of two values in the order of `values.order_key`."""
    match kind:
        case types.BoolType():
            return conjunction(negation(a), b)
        case types.IntType():
            return InfixOp("<", a, b)
        case types.EnumType():
            return InfixOp("<", position(words, kind, a), position(words, kind, b))
        case types.NodeType(sort):
            if sort.ordered:
                return InfixOp("<", a, b)
            places = _places(words, sort)
            return InfixOp("<", TlaApply(places, a), TlaApply(places, b))
        case types.OptionType(inner):
            later = conjunction(InfixOp("#", a, NONE), before(words, inner, a, b))
            return conjunction(InfixOp("#", b, NONE), disjunction(InfixOp("=", a, NONE), later))
        case types.RecordType(_, fields):
            made: Term = FALSE
            for name, inner in reversed(fields):
                one, other = (words.part(kind, term, name) for term in (a, b))
                same = conjunction(InfixOp("=", one, other), made)
                made = disjunction(before(words, inner, one, other), same)
            return made
        case types.UnionType(variants):
            return _variant_before(words, variants, a, b)
        case types.SeqType(element):
            sizes = TlaCall("Len", (a,)), TlaCall("Len", (b,))
            at = types.IntType(1, max(1, kind.capacity))
            longer = _decided(words, at, PrefixOp("DOMAIN", a), element, (a, b), first=True)
            same = conjunction(InfixOp("=", *sizes), longer)
            return disjunction(InfixOp("<", *sizes), same)
        case types.MapType(key, value):
            return _decided(words, key, values(words, key), value, (a, b), first=True)
        case types.SetType(element):
            return _decided(words, element, InfixOp("\\cup", a, b), None, (a, b), first=False)
        case types.BagType(element, copies):
            of = InfixOp("\\cup", PrefixOp("DOMAIN", a), PrefixOp("DOMAIN", b))
            counts = types.IntType(0, copies)
            return _decided(words, element, of, counts, (a, b), first=False, bags=True)
    assert_never(kind)


def _places(words: TlaNotation, sort: types.NodeSort) -> TlaName:
    """Some order of interchangeable nodes: which one makes no difference to the spec."""
    nodes = TlaName(words.sorts[sort.name])
    f, a, b = (TlaName(words.names.bound(name)) for name in ("f", "a", "b"))
    numbers = InfixOp("..", _number(1), TlaCall("Cardinality", (nodes,)))
    different = either(InfixOp("=", a, b), TRUE, InfixOp("#", TlaApply(f, a), TlaApply(f, b)))
    others = Quantifier("\\A", BoundVariable(b.text, nodes), different)
    pairs = Quantifier("\\A", BoundVariable(a.text, nodes), others)
    order = Quantifier("CHOOSE", BoundVariable(f.text, _functions(nodes, numbers)), pairs)
    words.has_order.add(sort.name)
    return words.set_named(f"{sort.name}_position", order, sort)


def _variant_before(
    words: TlaNotation, variants: tuple[types.RecordType, ...], a: Term, b: Term
) -> Term:
    """Variants in the order of their names, then by their fields."""
    tags = FieldAccess(a, words.tag), FieldAccess(b, words.tag)
    places = _numbered(words, [variant.name for variant in variants])
    made: Term = InfixOp("<", TlaApply(places, tags[0]), TlaApply(places, tags[1]))
    for variant in variants:
        both = (InfixOp("=", tag, words.literal(variant.name)) for tag in tags)
        made = disjunction(made, conjunction(*both, before(words, variant, a, b)))
    return made


def _decided(
    words: TlaNotation,
    place: types.Type,
    places: Term,
    kind: types.Type | None,
    pair: tuple[Term, Term],
    *,
    first: bool,
    bags: bool = False,
) -> Term:
    """Collections that are compared at the first, or the last, of the places where they differ.

    `kind` is the type of what is there; None: whether something is.
    """

    def both(at: Term) -> tuple[Term, Term]:
        if kind is None:
            return InfixOp("\\in", at, pair[0]), InfixOp("\\in", at, pair[1])
        if bags:
            return TlaCall("CopiesIn", (at, pair[0])), TlaCall("CopiesIn", (at, pair[1]))
        return TlaApply(pair[0], at), TlaApply(pair[1], at)

    here, other = (TlaName(words.names.bound(name)) for name in ("x", "y"))
    nearer = before(words, place, *((here, other) if first else (other, here)))
    same = InfixOp("=", *both(other))
    alone = disjunction(InfixOp("=", here, other), same, nearer)
    smaller = before(words, types.BoolType() if kind is None else kind, *both(here))
    others = Quantifier("\\A", BoundVariable(other.text, places), alone)
    return Quantifier("\\E", BoundVariable(here.text, places), conjunction(smaller, others))

"""Types in TLA+: the set of a type's values, what makes something a value, and their order."""

from __future__ import annotations

from collections.abc import Sequence
from typing import assert_never

from ..ir.types import (
    INT,
    BagType,
    BoolType,
    EnumType,
    IntType,
    MapType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Sort,
    Type,
    UnionType,
    cardinality,
)
from ..ir.walk import types_of
from .names import KEYWORDS, identifier
from .terms import (
    FALSE,
    TRUE,
    At,
    Bound,
    Call,
    Dot,
    Filter,
    Function,
    Image,
    Infix,
    Listed,
    Name,
    Prefix,
    Quantified,
    Record,
    Term,
    conjunction,
    disjunction,
    either,
    negation,
)
from .vocabulary import NONE, Vocabulary

LARGEST = 2**31 - 1
"""TLC's numbers end here, and at its negative as far as they can be written."""

_PART = 2**30
_MOST_LISTED = 10_000
"""Sequences of a type that TLC may list; it stops at a million values of anything."""


def values(words: Vocabulary, kind: Type) -> Term:
    """The set of all values of a type."""
    match kind:
        case BoolType():
            return Name("BOOLEAN")
        case IntType() if kind == INT:
            return Name("Int")
        case IntType(low, high):
            if low >= -LARGEST and high <= LARGEST:
                return Infix("..", _number(low), _number(high))
            return _between(words, low, high)
        case EnumType(name, members):
            strings = tuple(map(words.literal, members))
            return words.set_named(name, Listed("{", strings, "}"), kind)
        case NodeType(sort):
            return Name(words.sorts[sort.name])
        case OptionType(inner):
            all_inner = values(words, inner)
            if isinstance(inner, IntType) and inner != INT and cardinality(inner) > _MOST_LISTED:
                all_inner = _between(words, inner.low, inner.high)  # TLC would list `0 .. n`
            return Infix("\\cup", all_inner, Listed("{", (NONE,), "}"))
        case RecordType(name, fields):
            sets = [values(words, inner) for _, inner in fields]
            return words.set_named(name, words.records(kind, sets), kind)
        case UnionType(variants):
            first, *others = (values(words, variant) for variant in variants)
            for other in others:
                first = Infix("\\cup", first, other)
            return first
        case SetType(element, capacity):
            return _at_most(words, Prefix("SUBSET", values(words, element)), capacity)
        case MapType(key, value):
            return _functions(values(words, key), values(words, value))
        case SeqType(element, capacity):
            listed = cardinality(kind) <= _MOST_LISTED
            name = "BoundedSeq" if listed else "ShortSeq"
            return words.library(name, values(words, element), _number(capacity))
        case BagType(element, copies, capacity):
            name = words.names.bound("S")
            of = _functions(Name(name), Infix("..", _number(1), _number(copies)))
            return Prefix(
                "UNION", Image(Bound(name, values(words, SetType(element, capacity))), of)
            )
    assert_never(kind)


def _number(value: int) -> Name:
    return Name(str(value))


def _between(words: Vocabulary, low: int, high: int) -> Term:
    """The numbers between bounds, in a way in which TLC neither lists them nor reads large ones."""
    name = words.names.bound("n")
    number = Name(name)
    above, below = Infix("<=", _computed(low), number), Infix("<=", number, _computed(high))
    if low < -LARGEST:
        above = Infix("=>", Infix("<", number, _number(-LARGEST)), above)
    if high > LARGEST:
        below = Infix("=>", Infix("<", _number(LARGEST), number), below)
    return Filter(Bound(name, Name("Int")), conjunction(above, below))


def _computed(value: int) -> Term:
    """A number as a term of smaller ones."""
    if abs(value) <= LARGEST:
        return _number(value)
    if value < 0:
        return Prefix("-", _computed(-value))
    times, rest = divmod(value, _PART)
    whole = Infix("*", _computed(times), _number(_PART))
    return Infix("+", whole, _number(rest)) if rest else whole


def _functions(keys: Term, range_: Term) -> Term:
    return Listed("[", (Infix("->", keys, range_),), "]")


def _at_most(words: Vocabulary, sets: Term, capacity: int | None) -> Term:
    if capacity is None:
        return sets
    name = words.names.bound("S")
    size = Call("Cardinality", (Name(name),))
    return Filter(Bound(name, sets), Infix("<=", size, _number(capacity)))


def is_value(words: Vocabulary, kind: Type, term: Term) -> Term:
    """A type membership test that TLC can evaluate.

    Bags are too many to list, so what has some is taken apart.
    """
    if not any(isinstance(inner, BagType) for inner in types_of(kind)):
        return Infix("\\in", term, values(words, kind))
    match kind:
        case BagType(element, copies, capacity):
            elements = Prefix("DOMAIN", term)
            name = words.names.bound("x")
            few = Infix("\\in", At(term, Name(name)), Infix("..", _number(1), _number(copies)))
            return conjunction(
                is_value(words, SetType(element, capacity), elements),
                Quantified("\\A", Bound(name, elements), few),
            )
        case MapType(key, value):
            name = words.names.bound("key")
            inner = is_value(words, value, At(term, Name(name)))
            return Quantified("\\A", Bound(name, values(words, key)), inner)
        case OptionType(inner):
            return disjunction(Infix("=", term, NONE), is_value(words, inner, term))
        case RecordType(_, fields):
            parts = (is_value(words, k, words.part(kind, term, f)) for f, k in fields)
            return conjunction(*parts)
        case SetType(element) | SeqType(element):
            name = words.names.bound("x")
            source = term if isinstance(kind, SetType) else words.library("Range", term)
            return Quantified("\\A", Bound(name, source), is_value(words, element, Name(name)))
    return is_value(words, kind, term)


# --- Order ---------------------------------------------------------------------------------------


def position(words: Vocabulary, kind: EnumType, term: Term) -> Term:
    """The position of a member in its enumeration."""
    places = _numbered(words, kind.members)
    return At(words.set_named(f"{kind.name}_position", places, kind), term)


def _numbered(words: Vocabulary, names: Sequence[str]) -> Term:
    """A function from the strings for some names to their places, from 0."""
    texts = [words.text(name) for name in names]
    if all(text == identifier(text) and text not in KEYWORDS for text in texts):
        return Record(tuple((text, _number(place)) for place, text in enumerate(texts)))
    text, place = (Name(words.names.bound(name)) for name in ("text", "place"))
    listed = Listed("<<", tuple(map(words.literal, names)), ">>")
    places = Infix("..", _number(0), _number(len(texts) - 1))
    same = Infix("=", At(listed, Infix("+", place, _number(1))), text)
    found = Quantified("CHOOSE", Bound(place.text, places), same)
    return Function(Bound(text.text, Listed("{", listed.items, "}")), found)


def before(words: Vocabulary, kind: Type, a: Term, b: Term) -> Term:
    """A comparison of two values in the order of `values.order_key`."""
    match kind:
        case BoolType():
            return conjunction(negation(a), b)
        case IntType():
            return Infix("<", a, b)
        case EnumType():
            return Infix("<", position(words, kind, a), position(words, kind, b))
        case NodeType(sort):
            if sort.ordered:
                return Infix("<", a, b)
            places = _places(words, sort)
            return Infix("<", At(places, a), At(places, b))
        case OptionType(inner):
            later = conjunction(Infix("#", a, NONE), before(words, inner, a, b))
            return conjunction(Infix("#", b, NONE), disjunction(Infix("=", a, NONE), later))
        case RecordType(_, fields):
            made: Term = FALSE
            for name, inner in reversed(fields):
                one, other = (words.part(kind, term, name) for term in (a, b))
                same = conjunction(Infix("=", one, other), made)
                made = disjunction(before(words, inner, one, other), same)
            return made
        case UnionType(variants):
            return _variant_before(words, variants, a, b)
        case SeqType(element):
            sizes = Call("Len", (a,)), Call("Len", (b,))
            at = IntType(1, max(1, kind.capacity))
            longer = _decided(words, at, Prefix("DOMAIN", a), element, (a, b), first=True)
            same = conjunction(Infix("=", *sizes), longer)
            return disjunction(Infix("<", *sizes), same)
        case MapType(key, value):
            return _decided(words, key, values(words, key), value, (a, b), first=True)
        case SetType(element):
            return _decided(words, element, Infix("\\cup", a, b), None, (a, b), first=False)
        case BagType(element, copies):
            of = Infix("\\cup", Prefix("DOMAIN", a), Prefix("DOMAIN", b))
            counts = IntType(0, copies)
            return _decided(words, element, of, counts, (a, b), first=False, bags=True)
    assert_never(kind)


def _places(words: Vocabulary, sort: Sort) -> Name:
    """Some order of interchangeable nodes: which one makes no difference to the spec."""
    nodes = Name(words.sorts[sort.name])
    f, a, b = (Name(words.names.bound(name)) for name in ("f", "a", "b"))
    numbers = Infix("..", _number(1), Call("Cardinality", (nodes,)))
    different = either(Infix("=", a, b), TRUE, Infix("#", At(f, a), At(f, b)))
    pairs = Quantified(
        "\\A", Bound(a.text, nodes), Quantified("\\A", Bound(b.text, nodes), different)
    )
    order = Quantified("CHOOSE", Bound(f.text, _functions(nodes, numbers)), pairs)
    words.has_order.add(sort.name)
    return words.set_named(f"{sort.name}_position", order, sort)


def _variant_before(words: Vocabulary, variants: tuple[RecordType, ...], a: Term, b: Term) -> Term:
    """Variants in the order of their names, then by their fields."""
    tags = Dot(a, words.tag), Dot(b, words.tag)
    places = _numbered(words, [variant.name for variant in variants])
    made: Term = Infix("<", At(places, tags[0]), At(places, tags[1]))
    for variant in variants:
        both = (Infix("=", tag, words.literal(variant.name)) for tag in tags)
        made = disjunction(made, conjunction(*both, before(words, variant, a, b)))
    return made


def _decided(
    words: Vocabulary,
    place: Type,
    places: Term,
    kind: Type | None,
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
            return Infix("\\in", at, pair[0]), Infix("\\in", at, pair[1])
        if bags:
            return Call("CopiesIn", (at, pair[0])), Call("CopiesIn", (at, pair[1]))
        return At(pair[0], at), At(pair[1], at)

    here, other = (Name(words.names.bound(name)) for name in ("x", "y"))
    nearer = before(words, place, *((here, other) if first else (other, here)))
    same = Infix("=", *both(other))
    alone = disjunction(Infix("=", here, other), same, nearer)
    smaller = before(words, BoolType() if kind is None else kind, *both(here))
    others = Quantified("\\A", Bound(other.text, places), alone)
    return Quantified("\\E", Bound(here.text, places), conjunction(smaller, others))

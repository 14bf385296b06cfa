"""Reads the structure of a guard from its term. The definitions that it calls stay closed."""

from __future__ import annotations

from collections.abc import Iterator

from ...guards import Comparison, Operand, Relation
from ..core.terms import (
    Binding,
    Builtin,
    Call,
    Literal,
    Record,
    Reference,
    Term,
    Variable,
    terms_within,
)

_RELATIONS = {
    "=": Relation.EQUAL,
    r"\in": Relation.MEMBER,
    "<": Relation.BELOW,
    "<=": Relation.BELOW,
    **dict.fromkeys(("#", ">", ">=", r"\notin", r"\subseteq"), Relation.OTHER),
}


def comparisons_in(condition: Term) -> Iterator[Comparison]:
    """Yield the comparisons of a condition. A negation, a quantifier or a flag adds an OTHER."""
    for term in terms_within(condition):
        match term:
            case Builtin(name, (left, right)) if name in _RELATIONS:
                yield Comparison(_RELATIONS[name], _operand(left), _operand(right))
            case Builtin("~") | Binding():
                yield Comparison(Relation.OTHER)
            case Builtin("/\\" | "\\/" | "=>", parts) if not all(map(_compares, parts)):
                yield Comparison(Relation.OTHER)


def _compares(condition: Term) -> bool:
    return any(comparisons_in(condition))


def constants_in(condition: Term) -> frozenset[str]:
    """The definitions without parameters that a condition names, also through an instance."""
    calls = (term for term in terms_within(condition) if isinstance(term, Call))
    return frozenset(x.definition.name.rpartition("!")[2] for x in calls if not x.arguments)


def _operand(term: Term) -> Operand:
    return Operand(
        variable=_variable_behind(term),
        names=frozenset(_names(term)),
        is_field=_is_field(term),
        is_number=isinstance(term, Literal) and type(term.value) is int,
    )


def _is_field(term: Term) -> bool:
    match term:
        case Builtin("apply", (record, Literal(str()))):
            return not (isinstance(record, Builtin) and record.name == "apply")
    return False


def _variable_behind(term: Term) -> str:
    match term:
        case Variable(name):
            return name
        case Builtin("apply" | "Len" | "Cardinality", (inner, *_)):
            return _variable_behind(inner)
        case Call(definition, ()) if definition.substitutes:
            return _variable_behind(definition.body)
    return ""


def _names(operand: Term) -> Iterator[str]:
    for term in terms_within(operand):
        match term:
            case Builtin("apply", (_, Literal(str(field)))):
                yield field
            case Record(fields):
                yield from dict(fields)
            case Reference(name):
                yield name.text
            case Call(definition):
                yield definition.name.rpartition("!")[2]

"""TLA+ expressions as trees, which the translation builds, simplifies and lays out."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass


@dataclass(frozen=True)
class TlaName:
    """An identifier, a literal, or anything else that stands by itself: `x`, `x'`, `3`, `{}`."""

    text: str


@dataclass(frozen=True)
class PrefixOp:
    """`~`, `-`, `DOMAIN`, `SUBSET` or `UNION`."""

    operator: str
    operand: Term


@dataclass(frozen=True)
class InfixOp:
    """Two operands. Conjunction and disjunction are junctions."""

    operator: str
    left: Term
    right: Term


@dataclass(frozen=True)
class TlaJunction:
    """At least two operands of `/\\` or `\\/`."""

    operator: str
    items: tuple[Term, ...]


@dataclass(frozen=True)
class TlaCall:
    """An operator with its arguments, at least one."""

    operator: str
    arguments: tuple[Term, ...]


@dataclass(frozen=True)
class IfThenElse:
    """`IF ... THEN ... ELSE ...`."""

    condition: Term
    then: Term
    orelse: Term


@dataclass(frozen=True)
class TlaLet:
    """`LET name == value IN body`; each value may read the names before it."""

    definitions: tuple[tuple[str, Term], ...]
    body: Term


@dataclass(frozen=True)
class BoundVariable:
    """A bound variable and the set that it runs over."""

    name: str
    source: Term


@dataclass(frozen=True)
class Quantifier:
    """`\\E`, `\\A` or `CHOOSE`, over one variable."""

    quantifier: str
    bound: BoundVariable
    body: Term


@dataclass(frozen=True)
class TlaLambda:
    """An operator without a name, as an argument of another."""

    parameters: tuple[str, ...]
    body: Term


@dataclass(frozen=True)
class SetFilter:
    """`{x \\in S : condition}`."""

    bound: BoundVariable
    condition: Term


@dataclass(frozen=True)
class SetImage:
    """`{body : x \\in S}`."""

    bound: BoundVariable
    body: Term


@dataclass(frozen=True)
class TlaFunction:
    """`[x \\in S |-> body]`."""

    bound: BoundVariable
    body: Term


@dataclass(frozen=True)
class SetOrTuple:
    """Terms in brackets: `{a, b}`, `<<a, b>>`."""

    opening: str
    items: tuple[Term, ...]
    closing: str


@dataclass(frozen=True)
class TlaRecord:
    """`[a |-> 1, b |-> 2]`, or with `:` the set of such records."""

    fields: tuple[tuple[str, Term], ...]
    between: str = " |->"


@dataclass(frozen=True)
class FieldAccess:
    """A field of a record."""

    record: Term
    field: str


@dataclass(frozen=True)
class TlaApply:
    """A function or sequence applied."""

    function: Term
    key: Term


@dataclass(frozen=True)
class TlaExcept:
    """`[f EXCEPT ![a][b] = value, ...]`, the updates one after another."""

    function: Term
    updates: tuple[Update, ...]


@dataclass(frozen=True)
class TlaAssignment:
    """`x' = value` in a step, `x = value` in the initial predicate: the only places of states."""

    variable: str
    value: Term


@dataclass(frozen=True)
class TlaAlways:
    """`[][step]_vars`: every step is such a one, or changes nothing."""

    step: Term
    variables: str


Term = (
    TlaName | PrefixOp | InfixOp | TlaJunction | TlaCall | IfThenElse | TlaLet | Quantifier
    | TlaLambda | SetFilter | SetImage | TlaFunction | SetOrTuple | TlaRecord | FieldAccess
    | TlaApply | TlaExcept | TlaAssignment | TlaAlways
)  # fmt: skip

Update = tuple[tuple[Term, ...], Term]
"""A path into a function, and the new value there."""

TRUE = TlaName("TRUE")
FALSE = TlaName("FALSE")
OLD = TlaName("@")


def conjunction(*items: Term) -> Term:
    """All of them; TRUE of none."""
    return _junction("/\\", items, TRUE, FALSE)


def disjunction(*items: Term) -> Term:
    """One of them; FALSE of none."""
    return _junction("\\/", items, FALSE, TRUE)


def _junction(operator: str, items: tuple[Term, ...], neutral: Term, decisive: Term) -> Term:
    flat: list[Term] = []
    for item in items:
        same = isinstance(item, TlaJunction) and item.operator == operator
        flat += item.items if isinstance(item, TlaJunction) and same else [item]
    flat = [item for item in flat if item != neutral]
    if decisive in flat:
        flat = flat[: flat.index(decisive) + 1]  # what is before it may have no value
    if len(flat) < 2:
        return flat[0] if flat else neutral
    return TlaJunction(operator, tuple(flat))


_OPPOSITES = {"=": "#", "\\in": "\\notin", "<": ">=", "<=": ">"}
_OPPOSITES |= {after: before for before, after in _OPPOSITES.items()}


def negation(term: Term) -> Term:
    """The opposite, without `~` where there is an operator for it."""
    match term:
        case TlaName("TRUE"):
            return FALSE
        case TlaName("FALSE"):
            return TRUE
        case PrefixOp("~", operand):
            return operand
        case InfixOp(operator, left, right) if operator in _OPPOSITES:
            return InfixOp(_OPPOSITES[operator], left, right)
    return PrefixOp("~", term)


_TRUTHS = {*_OPPOSITES, "\\subseteq", "=>", "<=>"}


def is_truth(term: Term) -> bool:
    """True if a term is Boolean for all values of its names."""
    match term:
        case TlaName("TRUE" | "FALSE") | TlaJunction() | PrefixOp("~") | Quantifier("\\E" | "\\A"):
            return True
        case InfixOp(operator):
            return operator in _TRUTHS
        case IfThenElse(_, then, orelse):
            return is_truth(then) and is_truth(orelse)
        case TlaLet(_, body):
            return is_truth(body)
    return False


def chosen(condition: Term, then: Term, orelse: Term) -> Term:
    """One of two values of any type. With an option of a truth, `c /\\ x` would ask for a truth."""
    if condition in (TRUE, FALSE) or then == orelse or (is_truth(then) and is_truth(orelse)):
        return either(condition, then, orelse)
    return IfThenElse(condition, then, orelse)


def either(condition: Term, then: Term, orelse: Term) -> Term:
    """One of two truths: IF THEN ELSE, unless it says something simpler."""
    if then == orelse:
        return then
    match condition, then, orelse:
        case (TlaName("TRUE"), _, _):
            return then
        case (TlaName("FALSE"), _, _):
            return orelse
        case (_, TlaName("TRUE"), TlaName("FALSE")):
            return condition
        case (_, TlaName("FALSE"), TlaName("TRUE")):
            return negation(condition)
        case (_, _, TlaName("TRUE")):
            return InfixOp("=>", condition, then)
        case (_, TlaName("TRUE"), _):
            return InfixOp("=>", negation(condition), orelse)
        case (_, _, TlaName("FALSE")):
            return conjunction(condition, then)
        case (_, TlaName("FALSE"), _):
            return conjunction(negation(condition), orelse)
    return IfThenElse(condition, then, orelse)


def applied(function: Term, key: Term) -> Term:
    """`f[k]`; the value itself where the last change of `f` was at `k`."""
    match function:
        case TlaExcept(_, ((*_, ((only,), value)))) if only == key and OLD not in names(value):
            return value
        case TlaFunction(bound, body) if not _binds(body):
            return substituted(body, {bound.name: key})
    return TlaApply(function, key)


def updated(function: Term, path: tuple[Term, ...], value: Term) -> Term:
    """`f` with another value at a path; several changes make one EXCEPT."""
    if not path:
        return value
    if isinstance(function, TlaExcept):
        return TlaExcept(function.function, (*function.updates, (path, value)))
    return TlaExcept(function, ((path, value),))


# --- Walking -------------------------------------------------------------------------------------


def _parts(value: object) -> Iterator[Term]:
    """The terms directly below a term, or in a tuple of its fields."""
    if isinstance(value, tuple):
        for item in value:
            yield from [item] if isinstance(item, Term) else _parts(item)
    elif isinstance(value, BoundVariable):
        yield value.source


def children(term: Term) -> Iterator[Term]:
    """The terms directly below a term."""
    return _parts(tuple(vars(term).values()))


def subterms(term: Term) -> Iterator[Term]:
    """A term and everything below it."""
    yield term
    for child in children(term):
        yield from subterms(child)


def names(term: Term) -> set[Term]:
    """The names below a term."""
    return {part for part in subterms(term) if isinstance(part, TlaName)}


def occurrences(term: Term) -> Counter[str]:
    """Count the reads of each name."""
    return Counter(part.text for part in subterms(term) if isinstance(part, TlaName))


def _binds(term: Term) -> bool:
    binders = Quantifier | TlaLambda | SetFilter | SetImage | TlaFunction | TlaLet
    return any(isinstance(part, binders) for part in subterms(term))


def rebuilt(term: Term, change: Callable[[Term], Term]) -> Term:
    """Replace the children of a term, and simplify the result."""

    def inside(value: object) -> object:
        if isinstance(value, Term):
            return change(value)
        if isinstance(value, tuple):
            return tuple(inside(item) for item in value)
        if isinstance(value, BoundVariable):
            return BoundVariable(value.name, change(value.source))
        return value

    match term:
        case TlaName():
            return term
        case TlaApply(function, key):
            return applied(change(function), change(key))
        case TlaExcept(function, updates):
            new = change(function)
            for path, value in updates:
                new = updated(new, tuple(change(step) for step in path), change(value))
            return new
        case TlaJunction("/\\", items):
            return conjunction(*(change(item) for item in items))
        case TlaJunction(_, items):
            return disjunction(*(change(item) for item in items))
        case IfThenElse(condition, then, orelse):
            return chosen(change(condition), change(then), change(orelse))
        case PrefixOp("~", operand):
            return negation(change(operand))
    given = {name: inside(value) for name, value in vars(term).items()}
    made: Term = type(term)(**given)  # type: ignore[arg-type]
    return made


def substituted(term: Term, values: Mapping[str, Term]) -> Term:
    """A term with others for some of its names. Names are unique, so nothing is captured."""
    if isinstance(term, TlaName):
        return values.get(term.text, term)
    return rebuilt(term, lambda part: substituted(part, values))


def replaced(term: Term, part: Term, other: Term) -> Term:
    """A term with another for a part of it."""
    if term == part:
        return other
    return rebuilt(term, lambda inner: replaced(inner, part, other))

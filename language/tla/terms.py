"""TLA+ expressions as trees, which the translation builds, simplifies and lays out."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass


@dataclass(frozen=True)
class Name:
    """An identifier, a literal, or anything else that stands by itself: `x`, `x'`, `3`, `{}`."""

    text: str


@dataclass(frozen=True)
class Prefix:
    """`~`, `-`, `DOMAIN`, `SUBSET` or `UNION`."""

    operator: str
    operand: Term


@dataclass(frozen=True)
class Infix:
    """Two operands. Conjunction and disjunction are junctions."""

    operator: str
    left: Term
    right: Term


@dataclass(frozen=True)
class Junction:
    """At least two operands of `/\\` or `\\/`."""

    operator: str
    items: tuple[Term, ...]


@dataclass(frozen=True)
class Call:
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
class Let:
    """`LET name == value IN body`; each value may read the names before it."""

    definitions: tuple[tuple[str, Term], ...]
    body: Term


@dataclass(frozen=True)
class Bound:
    """A bound variable and the set that it runs over."""

    name: str
    source: Term


@dataclass(frozen=True)
class Quantified:
    """`\\E`, `\\A` or `CHOOSE`, over one variable."""

    quantifier: str
    bound: Bound
    body: Term


@dataclass(frozen=True)
class Lambda:
    """An operator without a name, as an argument of another."""

    parameters: tuple[str, ...]
    body: Term


@dataclass(frozen=True)
class Filter:
    """`{x \\in S : condition}`."""

    bound: Bound
    condition: Term


@dataclass(frozen=True)
class Image:
    """`{body : x \\in S}`."""

    bound: Bound
    body: Term


@dataclass(frozen=True)
class Function:
    """`[x \\in S |-> body]`."""

    bound: Bound
    body: Term


@dataclass(frozen=True)
class Listed:
    """Terms in brackets: `{a, b}`, `<<a, b>>`."""

    opening: str
    items: tuple[Term, ...]
    closing: str


@dataclass(frozen=True)
class Record:
    """`[a |-> 1, b |-> 2]`, or with `:` the set of such records."""

    fields: tuple[tuple[str, Term], ...]
    between: str = " |->"


@dataclass(frozen=True)
class Dot:
    """A field of a record."""

    record: Term
    field: str


@dataclass(frozen=True)
class At:
    """A function or sequence applied."""

    function: Term
    key: Term


@dataclass(frozen=True)
class Except:
    """`[f EXCEPT ![a][b] = value, ...]`, the updates one after another."""

    function: Term
    updates: tuple[Update, ...]


@dataclass(frozen=True)
class Becomes:
    """`x' = value` in a step, `x = value` in the initial predicate: the only places of states."""

    variable: str
    value: Term


@dataclass(frozen=True)
class Always:
    """`[][step]_vars`: every step is such a one, or changes nothing."""

    step: Term
    variables: str


Term = (
    Name | Prefix | Infix | Junction | Call | IfThenElse | Let | Quantified | Lambda | Filter
    | Image | Function | Listed | Record | Dot | At | Except | Becomes
    | Always
)  # fmt: skip

Update = tuple[tuple[Term, ...], Term]
"""A path into a function, and the new value there."""

TRUE, FALSE = Name("TRUE"), Name("FALSE")
OLD = Name("@")


def conjunction(*items: Term) -> Term:
    """All of them; TRUE of none."""
    return _junction("/\\", items, TRUE, FALSE)


def disjunction(*items: Term) -> Term:
    """One of them; FALSE of none."""
    return _junction("\\/", items, FALSE, TRUE)


def _junction(operator: str, items: tuple[Term, ...], neutral: Term, decisive: Term) -> Term:
    flat: list[Term] = []
    for item in items:
        same = isinstance(item, Junction) and item.operator == operator
        flat += item.items if isinstance(item, Junction) and same else [item]
    flat = [item for item in flat if item != neutral]
    if decisive in flat:
        flat = flat[: flat.index(decisive) + 1]  # what is before it may have no value
    if len(flat) < 2:
        return flat[0] if flat else neutral
    return Junction(operator, tuple(flat))


_OPPOSITES = {"=": "#", "\\in": "\\notin", "<": ">=", "<=": ">"}
_OPPOSITES |= {after: before for before, after in _OPPOSITES.items()}


def negation(term: Term) -> Term:
    """The opposite, without `~` where there is an operator for it."""
    match term:
        case Name("TRUE"):
            return FALSE
        case Name("FALSE"):
            return TRUE
        case Prefix("~", operand):
            return operand
        case Infix(operator, left, right) if operator in _OPPOSITES:
            return Infix(_OPPOSITES[operator], left, right)
    return Prefix("~", term)


_TRUTHS = {*_OPPOSITES, "\\subseteq", "=>", "<=>"}


def is_truth(term: Term) -> bool:
    """True if a term is Boolean for all values of its names."""
    match term:
        case Name("TRUE" | "FALSE") | Junction() | Prefix("~") | Quantified("\\E" | "\\A"):
            return True
        case Infix(operator):
            return operator in _TRUTHS
        case IfThenElse(_, then, orelse):
            return is_truth(then) and is_truth(orelse)
        case Let(_, body):
            return is_truth(body)
    return False


def chosen(condition: Term, then: Term, orelse: Term) -> Term:
    """One of two values of any type. With an option of a truth, `c /\\ x` would ask for a truth."""
    if then == orelse or (is_truth(then) and is_truth(orelse)):
        return either(condition, then, orelse)
    match condition:
        case Name("TRUE"):
            return then
        case Name("FALSE"):
            return orelse
    return IfThenElse(condition, then, orelse)


def either(condition: Term, then: Term, orelse: Term) -> Term:
    """One of two truths: IF THEN ELSE, unless it says something simpler."""
    if then == orelse:
        return then
    match condition, then, orelse:
        case (Name("TRUE"), _, _):
            return then
        case (Name("FALSE"), _, _):
            return orelse
        case (_, Name("TRUE"), Name("FALSE")):
            return condition
        case (_, Name("FALSE"), Name("TRUE")):
            return negation(condition)
        case (_, _, Name("TRUE")):
            return Infix("=>", condition, then)
        case (_, Name("TRUE"), _):
            return Infix("=>", negation(condition), orelse)
        case (_, _, Name("FALSE")):
            return conjunction(condition, then)
        case (_, Name("FALSE"), _):
            return conjunction(negation(condition), orelse)
    return IfThenElse(condition, then, orelse)


def applied(function: Term, key: Term) -> Term:
    """`f[k]`; the value itself where the last change of `f` was at `k`."""
    match function:
        case Except(_, ((*_, ((only,), value)))) if only == key and OLD not in names(value):
            return value
        case Function(bound, body) if not _binds(body):
            return substituted(body, {bound.name: key})
    return At(function, key)


def updated(function: Term, path: tuple[Term, ...], value: Term) -> Term:
    """`f` with another value at a path; several changes make one EXCEPT."""
    if not path:
        return value
    if isinstance(function, Except):
        return Except(function.function, (*function.updates, (path, value)))
    return Except(function, ((path, value),))


# --- Walking -------------------------------------------------------------------------------------


def _parts(value: object) -> Iterator[Term]:
    """The terms directly below a term, or in a tuple of its fields."""
    if isinstance(value, tuple):
        for item in value:
            yield from [item] if isinstance(item, Term) else _parts(item)
    elif isinstance(value, Bound):
        yield value.source


def children(term: Term) -> Iterator[Term]:
    """The terms directly below a term."""
    for name in term.__dataclass_fields__:
        value = getattr(term, name)
        yield from [value] if isinstance(value, Term) else _parts(value)


def subterms(term: Term) -> Iterator[Term]:
    """A term and everything below it."""
    yield term
    for child in children(term):
        yield from subterms(child)


def names(term: Term) -> set[Term]:
    """The names below a term."""
    return {part for part in subterms(term) if isinstance(part, Name)}


def occurrences(term: Term) -> Counter[str]:
    """Count the reads of each name."""
    return Counter(part.text for part in subterms(term) if isinstance(part, Name))


def _binds(term: Term) -> bool:
    binders = Quantified | Lambda | Filter | Image | Function | Let
    return any(isinstance(part, binders) for part in subterms(term))


def rebuilt(term: Term, change: Callable[[Term], Term]) -> Term:
    """Replace the children of a term, and simplify the result."""

    def inside(value: object) -> object:
        if isinstance(value, Term):
            return change(value)
        if isinstance(value, tuple):
            return tuple(inside(item) for item in value)
        if isinstance(value, Bound):
            return Bound(value.name, change(value.source))
        return value

    match term:
        case Name():
            return term
        case At(function, key):
            return applied(change(function), change(key))
        case Except(function, updates):
            new = change(function)
            for path, value in updates:
                new = updated(new, tuple(change(step) for step in path), change(value))
            return new
        case Junction("/\\", items):
            return conjunction(*(change(item) for item in items))
        case Junction(_, items):
            return disjunction(*(change(item) for item in items))
        case IfThenElse(condition, then, orelse):
            return chosen(change(condition), change(then), change(orelse))
        case Prefix("~", operand):
            return negation(change(operand))
    given = {name: inside(getattr(term, name)) for name in term.__dataclass_fields__}
    made: Term = type(term)(**given)  # type: ignore[arg-type]
    return made


def substituted(term: Term, values: Mapping[str, Term]) -> Term:
    """A term with others for some of its names. Names are unique, so nothing is captured."""
    if isinstance(term, Name):
        return values.get(term.text, term)
    return rebuilt(term, lambda part: substituted(part, values))


def replaced(term: Term, part: Term, other: Term) -> Term:
    """A term with another for a part of it."""
    if term == part:
        return other
    return rebuilt(term, lambda inner: replaced(inner, part, other))

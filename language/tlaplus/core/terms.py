r"""Expressions whose names are resolved. No module, instance or constant is left in them.

A constant is a `Definition`. So is each substitution of an instance, and each definition of the
instantiated module, with the instance's parameters before its own. Terms are equal by identity.

A `Builtin` has one spelling for all synonyms. These belong to the language:

| names | arguments |
| --- | --- |
| `/\`, `\/`, `\X`, `set`, `tuple` | any number |
| `=>`, `<=>`, `=`, `#`, `\in`, `\notin`, `\subseteq`, `\cup`, `\cap`, `\` | two |
| `~`, `SUBSET`, `UNION`, `DOMAIN`, `'`, `UNCHANGED`, `ENABLED`, `[]`, `<>` | one |
| `BOOLEAN`, `STRING` | none |
| `apply` | a function and one argument; also for `r.field` and `f[a, b]` |
| `->` | the two sets of `[S -> T]` |
| `[]_`, `<<>>_`, `WF_`, `SF_` | an action and its subscript |
| `~>`, `-+->`, `\cdot` | two |

The others are the primitives of the library, under their names there: `+`, `-.`, `<=`, `>=`, `..`,
`\div`, `\o`, `:>`, `Len` and so on.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from enum import Enum
from typing import assert_never

from ...base.kinds import SourceSpan
from .values import Value


@dataclass(eq=False, slots=True)
class Name:
    """A bound variable or a parameter. With an `arity`, it stands for an operator."""

    text: str
    arity: int = 0


@dataclass(eq=False, slots=True)
class Definition:
    r"""An operator. That of a `Let` `is_local`, and may read the names around it.

    `f[x \in S] == e` has no parameters, and a function as its body. `is_recursive` is True if the
    body can reach the definition. `library` names our module that has it, if one does.
    `substitutes` is the declaration of the variable that an instance replaces with it.
    """

    name: str
    parameters: tuple[Name, ...]
    body: Term = field(repr=False)
    span: SourceSpan
    is_local: bool = False
    is_recursive: bool = False
    library: str = ""
    substitutes: SourceSpan | None = None


@dataclass(eq=False, slots=True)
class Literal:
    """A value."""

    value: Value
    span: SourceSpan


@dataclass(eq=False, slots=True)
class Variable:
    """A variable of the root module, with its position in a state."""

    name: str
    index: int
    span: SourceSpan


@dataclass(eq=False, slots=True)
class Reference:
    """A use of a `Name`, with as many arguments as its arity says."""

    name: Name
    arguments: tuple[Term, ...]
    span: SourceSpan


@dataclass(eq=False, slots=True)
class Call:
    """A use of a definition. Arguments are passed by name."""

    definition: Definition
    arguments: tuple[Term, ...]
    span: SourceSpan


@dataclass(eq=False, slots=True)
class Builtin:
    """An operator of the language, or a primitive of the library."""

    name: str
    arguments: tuple[Term, ...]
    span: SourceSpan


@dataclass(eq=False, slots=True)
class Lambda:
    """An operator as an argument. One that is passed by its name is wrapped in this too."""

    parameters: tuple[Name, ...]
    body: Term
    span: SourceSpan


@dataclass(eq=False, slots=True)
class Let:
    """Local definitions."""

    definitions: tuple[Definition, ...]
    body: Term
    span: SourceSpan


@dataclass(eq=False, slots=True)
class Bound:
    r"""`x \in S`, or with `is_tuple`, `<<x, y>> \in S`. `x, y \in S` is two of these."""

    names: tuple[Name, ...]
    domain: Term | None
    is_tuple: bool = False


class Binder(Enum):
    """The constructs that bind variables."""

    FORALL = r"\A"
    EXISTS = r"\E"
    CHOOSE = "CHOOSE"
    FILTER = r"{x \in S : p}"
    IMAGE = r"{e : x \in S}"
    FUNCTION = r"[x \in S |-> e]"
    TEMPORAL_FORALL = r"\AA"
    TEMPORAL_EXISTS = r"\EE"


@dataclass(eq=False, slots=True)
class Binding:
    """A body with bound variables."""

    binder: Binder
    bounds: tuple[Bound, ...]
    body: Term
    span: SourceSpan

    @property
    def names(self) -> tuple[Name, ...]:
        """The names of all bounds, in order."""
        return tuple(name for bound in self.bounds for name in bound.names)

    @property
    def domains(self) -> list[Term]:
        """The sets of the bounds that have one."""
        return [bound.domain for bound in self.bounds if bound.domain is not None]


@dataclass(eq=False, slots=True)
class Record:
    """`[a |-> e]`, or with `is_set`, `[a : S]`."""

    fields: tuple[tuple[str, Term], ...]
    is_set: bool
    span: SourceSpan


@dataclass(eq=False, slots=True)
class Except:
    """One clause of `EXCEPT`; several are nested. `old` is the `@` of `value`."""

    function: Term
    path: tuple[Term, ...]
    old: Name
    value: Term
    span: SourceSpan


@dataclass(eq=False, slots=True)
class Case:
    """`CASE`, and also `IF`, which has one arm. An arm is a condition and a result."""

    arms: tuple[tuple[Term, Term], ...]
    other: Term | None
    span: SourceSpan

    @property
    def results(self) -> list[Term]:
        """The results of the arms, and that of `OTHER`."""
        return [result for _, result in self.arms] + ([self.other] if self.other else [])


@dataclass(eq=False, slots=True)
class Labelled:
    """The part of an action that gives a step its arguments. It means the same as `body`."""

    arguments: tuple[Term, ...]
    body: Term
    span: SourceSpan


Term = (
    Literal
    | Variable
    | Reference
    | Call
    | Builtin
    | Lambda
    | Let
    | Binding
    | Record
    | Except
    | Case
    | Labelled
)


def subterms(term: Term) -> Iterator[Term]:
    """The terms directly within a term. The bodies of definitions are not among them."""
    match term:
        case Literal() | Variable():
            pass
        case Reference() | Call() | Builtin():
            yield from term.arguments
        case Lambda() | Let():
            yield term.body
        case Binding():
            yield from (*term.domains, term.body)
        case Record():
            yield from (value for _, value in term.fields)
        case Except():
            yield from (term.function, *term.path, term.value)
        case Case():
            yield from (part for arm in term.arms for part in arm)
            if term.other is not None:
                yield term.other
        case Labelled():
            yield from (*term.arguments, term.body)
        case _:
            assert_never(term)


def terms_within(term: Term) -> Iterator[Term]:
    """Yield a term and its `subterms` at any depth."""
    yield term
    for part in subterms(term):
        yield from terms_within(part)


def operands(connective: str, term: Term) -> list[Term]:
    """The conjuncts or disjuncts of a term, however they are nested."""
    if isinstance(term, Builtin) and term.name == connective:
        return [inner for part in term.arguments for inner in operands(connective, part)]
    return [term]


def reached(
    roots: Iterable[Term],
    skips: Callable[[Term], bool] = lambda _: False,
    enters: Callable[[Definition], bool] = lambda _: True,
) -> Iterator[Term]:
    """Yield the terms within some others, and within each definition that a call `enters`."""
    waiting = list(roots)
    seen: set[Definition] = set()
    while waiting:
        term = waiting.pop()
        if skips(term):
            continue
        yield term
        waiting += subterms(term)
        if isinstance(term, Call) and term.definition not in seen:
            seen.add(term.definition)
            if enters(term.definition):
                waiting.append(term.definition.body)


def behind_names(term: Term) -> Term:
    """The term that definitions without parameters stand for, or else the term itself."""
    while isinstance(term, Call) and not (term.arguments or term.definition.is_recursive):
        term = term.definition.body
    return term


def listed_variables(term: Term) -> list[int]:
    """The indices of the variables that stand by themselves in nested tuples."""
    match behind_names(term):
        case Variable(_, index):
            return [index]
        case Builtin("tuple", parts):
            return [index for part in parts for index in listed_variables(part)]
    return []

"""The things that a name can stand for."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import NamedTuple

from ...base.diagnostics import Diagnostic
from ...base.kinds import SourceSpan
from ..core.terms import Definition, Name, Term, Variable


class Defined(NamedTuple):
    """A definition. Its first parameters stand for the `hidden` ones of the instances around it.

    All instantiations of one definition have the same `origin`.
    """

    definition: Definition
    hidden: tuple[Name, ...]
    origin: tuple[SourceSpan, ...]


class Primitive(NamedTuple):
    """A builtin, with the arity of each parameter.

    If the configuration may replace it, the user's modules call its `wrapper` instead.
    """

    name: str
    arities: tuple[int, ...]
    wrapper: Defined | None = None


class NamedInstance(NamedTuple):
    """`I(parameters) == INSTANCE module`."""

    module: str
    parameters: tuple[Name, ...]
    members: dict[str, Meaning]
    span: SourceSpan


class Unusable(NamedTuple):
    """A name that has no value, such as some theorems. It is an error only if it is used."""

    diagnostics: tuple[Diagnostic, ...]


FAULTY = Unusable(())
"""A name whose error is already known, so that its uses fail in silence."""

Meaning = Defined | Primitive | NamedInstance | Unusable | Name | Variable

_BINARY = r"/\ \/ \X => <=> = # \in \notin \subseteq \cup \cap \ ~> -+-> \cdot"
_UNARY = "~ SUBSET UNION DOMAIN ' UNCHANGED ENABLED [] <>"
LANGUAGE: dict[str, Meaning] = {
    **{name: Primitive(name, (0, 0)) for name in _BINARY.split()},
    **{name: Primitive(name, (0,)) for name in _UNARY.split()},
    **{name: Primitive(name, ()) for name in ("BOOLEAN", "STRING", "TRUE", "FALSE")},
}


@dataclass
class Notation:
    """The written form of terms, as far as a selector such as `Inv!2` depends on it."""

    chains: set[Term] = field(default_factory=set)
    conditionals: set[Term] = field(default_factory=set)
    labels: dict[tuple[Term, str], tuple[Name, ...]] = field(default_factory=dict)


def arities_of(meaning: Meaning) -> tuple[int, ...]:
    """The arity of each argument that a use must give."""
    if isinstance(meaning, Primitive):
        return meaning.arities
    if isinstance(meaning, Name):
        return (0,) * meaning.arity
    if isinstance(meaning, Defined):
        return tuple([name.arity for name in meaning.definition.parameters[len(meaning.hidden) :]])
    if isinstance(meaning, NamedInstance):
        return tuple(name.arity for name in meaning.parameters)
    return ()


def is_from_library(meaning: Meaning) -> bool:
    """True for an operator of one of our modules."""
    if isinstance(meaning, Primitive):
        return meaning.name not in LANGUAGE
    return isinstance(meaning, Defined) and bool(meaning.definition.library)


def place_of(meaning: Meaning) -> SourceSpan | None:
    """The place of a definition or a declaration, if it is known."""
    if isinstance(meaning, Defined):
        return meaning.definition.span
    return meaning.span if isinstance(meaning, Variable | NamedInstance) else None


def arguments_text(count: int) -> str:
    """A number of arguments, in words."""
    return "1 argument" if count == 1 else f"{count or 'no'} arguments"

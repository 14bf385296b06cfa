"""Builds terms from others: connectives, copies, and calls replaced by their bodies."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from typing import assert_never

from ..core import terms
from ..core.terms import Builtin, Call, Definition, Name, Term

AND = "/\\"
OR = "\\/"


def joined(connective: str, parts: Sequence[Term]) -> Term:
    """The conjunction or disjunction of at least one term."""
    return parts[0] if len(parts) == 1 else Builtin(connective, tuple(parts), parts[0].span)


def applied(operator: str, *arguments: Term) -> Term:
    """A built-in operator with its arguments, at the place of the last."""
    return Builtin(operator, arguments, arguments[-1].span)


def negated(term: Term) -> Term:
    """The negation of a term."""
    match term:
        case Builtin("~", (inner,)):
            return inner
    return applied("~", term)


def call_of(definition: Definition) -> Call:
    """A use of a definition without parameters."""
    return Call(definition, (), definition.span)


def enclosed(term: Term, lets: Sequence[terms.Let]) -> Term:
    """A copy of a term within some local definitions, of which the first are the outermost."""
    for let in reversed(lets):
        term = replace(let, body=term)
    return copied(term)


def unfolded(call: Call) -> Term:
    """The body of a definition, with the arguments of a call in place of its parameters."""
    definition = call.definition
    arguments = dict(zip(definition.parameters, call.arguments, strict=True))
    return Copier(arguments).term(definition.body)


def copied(term: Term) -> Term:
    """An equal term that shares no bound name or local definition with any other."""
    return Copier({}).term(term)


class Copier:
    """Copies terms, with some `arguments` in place of their names."""

    def __init__(self, arguments: Mapping[Name, Term]) -> None:
        self._arguments = arguments
        self._names: dict[Name, Name] = {}
        self._definitions: dict[Definition, Definition] = {}

    def term(self, term: Term) -> Term:
        """The copy of a term."""
        match term:
            case terms.Literal() | terms.Variable():
                return term
            case terms.Reference():
                return self._reference(term)
            case terms.Call():
                definition = self._definitions.get(term.definition, term.definition)
                return Call(definition, self._each(term.arguments), term.span)
            case terms.Builtin():
                return Builtin(term.name, self._each(term.arguments), term.span)
            case terms.Record():
                fields = tuple((name, self.term(value)) for name, value in term.fields)
                return replace(term, fields=fields)
            case terms.Case():
                arms = tuple((self.term(test), self.term(result)) for test, result in term.arms)
                return terms.Case(arms, term.other and self.term(term.other), term.span)
            case terms.Labelled():
                return terms.Labelled(self._each(term.arguments), self.term(term.body), term.span)
            case terms.Lambda():
                return terms.Lambda(self._fresh(term.parameters), self.term(term.body), term.span)
            case terms.Let():
                copies = tuple(replace(definition) for definition in term.definitions)
                self._definitions.update(zip(term.definitions, copies, strict=True))
                for copy in copies:
                    copy.parameters = self._fresh(copy.parameters)
                    copy.body = self.term(copy.body)
                return terms.Let(copies, self.term(term.body), term.span)
            case terms.Binding():
                bounds = tuple(map(self._bound, term.bounds))
                return replace(term, bounds=bounds, body=self.term(term.body))
            case terms.Except():
                function = self.term(term.function)
                path = self._each(term.path)
                (old,) = self._fresh([term.old])
                return terms.Except(function, path, old, self.term(term.value), term.span)
            case _:
                assert_never(term)

    def _each(self, parts: Iterable[Term]) -> tuple[Term, ...]:
        return tuple(map(self.term, parts))

    def _fresh(self, names: Sequence[Name]) -> tuple[Name, ...]:
        self._names.update((name, replace(name)) for name in names)
        return tuple(self._names[name] for name in names)

    def _bound(self, bound: terms.Bound) -> terms.Bound:
        domain = bound.domain and self.term(bound.domain)
        return terms.Bound(self._fresh(bound.names), domain, bound.is_tuple)

    def _reference(self, term: terms.Reference) -> Term:
        arguments = self._each(term.arguments)
        given = self._arguments.get(term.name)
        if given is None:
            return terms.Reference(self._names.get(term.name, term.name), arguments, term.span)
        if not arguments:
            return given
        assert isinstance(given, terms.Lambda)
        return Copier(dict(zip(given.parameters, arguments, strict=True))).term(given.body)

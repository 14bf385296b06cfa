"""The environment of a body under translation, and the definitions that it needs."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from .names import TlaIdentifiers
from .terms import Term, TlaLet, TlaName, occurrences, substituted

Definition = tuple[str, Term]


@dataclass
class TlaScope:
    """The values of variables and locals at a point of a body, as terms over the state before it.

    `definitions` are shared by the branches of a body: TLA+ evaluates what is asked for, so one may
    stand above the condition under which it has a value.
    """

    names: TlaIdentifiers
    variables: dict[str, Term]
    locals: dict[str, Term] = field(default_factory=dict)
    definitions: list[Definition] = field(default_factory=list)

    def branch(self) -> TlaScope:
        """A copy of the scope for another arm of a branch."""
        return TlaScope(self.names, dict(self.variables), dict(self.locals), self.definitions)

    def inner(self) -> TlaScope:
        """A scope under a bound variable, for definitions that read it."""
        return TlaScope(self.names, dict(self.variables), dict(self.locals))

    def become(self, other: TlaScope) -> None:
        """Go on from where a branch ended."""
        self.variables.update(other.variables)
        self.locals.clear()
        self.locals.update(other.locals)

    def held(self, name: str, term: Term) -> Term:
        """A value under a name, so that reading it often does not write it out often."""
        if isinstance(term, TlaName):
            return term
        own = self.names.bound(name)
        self.definitions.append((own, term))
        return TlaName(own)

    def closed(self, term: Term) -> Term:
        """A term with the definitions that it needs: in place where they are read once."""
        return with_definitions(self.definitions, term)


def with_definitions(definitions: Sequence[Definition], term: Term) -> Term:
    """A term that stands by itself."""
    read = occurrences(term)
    for name, value in reversed(definitions):
        if read[name]:
            read += occurrences(value)
    written: dict[str, Term] = {}
    given: list[Definition] = []
    for name, value in definitions:
        if read[name] > 1 and not isinstance(value, TlaName):
            given.append((name, substituted(value, written)))
        elif read[name]:
            written[name] = substituted(value, written)
    term = substituted(term, written)
    return TlaLet(tuple(given), term) if given else term

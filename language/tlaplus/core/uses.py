"""Finds what a term depends on, through all the definitions that it calls."""

from __future__ import annotations

from enum import IntEnum
from typing import NamedTuple

from . import terms
from .terms import Binder, Definition, Name, Term


class Level(IntEnum):
    """The levels of TLA+."""

    CONSTANT = 0
    STATE = 1
    ACTION = 2
    TEMPORAL = 3


_LEVELS = {
    "TLCGet": Level.STATE,
    **dict.fromkeys(("'", "UNCHANGED", "[]_", "<<>>_", r"\cdot"), Level.ACTION),
    **dict.fromkeys(("[]", "<>", "~>", "-+->", "WF_", "SF_"), Level.TEMPORAL),
}


class Uses(NamedTuple):
    """The free `names` of a term, its `variables`, and its level if those names are constants.

    An argument counts even if its operator ignores it.
    """

    level: Level = Level.CONSTANT
    names: frozenset[Name] = frozenset()
    variables: frozenset[int] = frozenset()

    def joined(self, other: Uses) -> Uses:
        """The uses of two terms together."""
        level = max(self.level, other.level)
        return Uses(level, self.names | other.names, self.variables | other.variables)


class UseTable:
    """Remembers the uses of terms."""

    def __init__(self) -> None:
        self._known: dict[Term | Definition, Uses] = {}

    def of(self, term: Term) -> Uses:
        """The uses of a term."""
        uses = self._known.get(term)
        if uses is None:
            uses = self._known[term] = self._found(term)
        return uses

    def of_definition(self, definition: Definition) -> Uses:
        """The uses of a definition's body, without its parameters."""
        known = self._known
        if definition in known:
            return known[definition]
        known[definition] = Uses()
        settled = len(known)
        while True:
            uses = self.of(definition.body)
            uses = uses._replace(names=uses.names.difference(definition.parameters))
            is_final = not definition.is_recursive or uses == known[definition]
            known[definition] = uses
            if is_final:
                return uses
            while len(known) > settled:  # These rest on the earlier guess.
                known.popitem()

    def _found(self, term: Term) -> Uses:
        uses = Uses()
        for part in terms.subterms(term):
            uses = uses.joined(self.of(part))
        match term:
            case terms.Variable():
                return Uses(Level.STATE, variables=frozenset({term.index}))
            case terms.Reference():
                return uses._replace(names=uses.names | {term.name})
            case terms.Call():
                return uses.joined(self.of_definition(term.definition))
            case terms.Builtin("ENABLED"):
                return uses._replace(level=Level.STATE)
            case terms.Builtin(name) if name in _LEVELS:
                return uses.joined(Uses(_LEVELS[name]))
            case terms.Lambda():
                return uses._replace(names=uses.names.difference(term.parameters))
            case terms.Except():
                return uses._replace(names=uses.names - {term.old})
            case terms.Binding():
                if term.binder in (Binder.TEMPORAL_FORALL, Binder.TEMPORAL_EXISTS):
                    uses = uses._replace(level=Level.TEMPORAL)
                bound = (name for bound in term.bounds for name in bound.names)
                return uses._replace(names=uses.names.difference(bound))
        return uses

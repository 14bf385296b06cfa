"""Finds what a term depends on, through all the definitions that it calls."""

from __future__ import annotations

from collections.abc import Iterable
from enum import IntEnum
from typing import NamedTuple

from ..library.index import EFFECTS, FRESH
from . import terms
from .terms import Binder, Definition, Name, Term


class Level(IntEnum):
    """The levels of TLA+."""

    CONSTANT = 0
    STATE = 1
    ACTION = 2
    TEMPORAL = 3


_LEVELS = {
    **dict.fromkeys(("TLCGet", FRESH), Level.STATE),
    **dict.fromkeys(("'", "UNCHANGED", "[]_", "<<>>_", r"\cdot"), Level.ACTION),
    **dict.fromkeys(("[]", "<>", "~>", "-+->", "WF_", "SF_"), Level.TEMPORAL),
}


class Uses(NamedTuple):
    """The free `names` of a term, its `variables`, and its level if those names are constants.

    The `exposed` names occur outside `ENABLED`. The argument for any other parameter counts even
    if it is ignored, but at most as a state function.
    """

    level: Level = Level.CONSTANT
    names: frozenset[Name] = frozenset()
    variables: frozenset[int] = frozenset()
    exposed: frozenset[Name] = frozenset()
    effects: frozenset[str] = frozenset()

    def joined(self, other: Uses) -> Uses:
        """The uses of two terms together."""
        return Uses(
            max(self.level, other.level),
            self.names | other.names,
            self.variables | other.variables,
            self.exposed | other.exposed,
            self.effects | other.effects,
        )

    def without(self, names: Iterable[Name]) -> Uses:
        """The uses outside a construct that binds some names."""
        free = self.names.difference(names)
        return self._replace(names=free, exposed=self.exposed & free)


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

    def is_action(self, term: Term) -> bool:
        """True if a term reads the next state."""
        return self.of(term).level >= Level.ACTION

    def of_definition(self, definition: Definition) -> Uses:
        """The uses of a definition's body, without its parameters."""
        known = self._known
        if definition in known:
            return known[definition]
        known[definition] = Uses()
        settled = len(known)
        while True:
            uses = self.of(definition.body).without(definition.parameters)
            is_final = not definition.is_recursive or uses == known[definition]
            known[definition] = uses
            if is_final:
                return uses
            while len(known) > settled:  # These rest on the earlier guess.
                known.popitem()

    def _of_call(self, call: terms.Call) -> Uses:
        uses = self.of_definition(call.definition)
        exposed = self.of(call.definition.body).exposed
        for parameter, argument in zip(call.definition.parameters, call.arguments, strict=True):
            own = self.of(argument)
            if parameter not in exposed:
                own = own._replace(level=min(own.level, Level.STATE), exposed=frozenset())
            uses = uses.joined(own)
        return uses

    def _found(self, term: Term) -> Uses:
        uses = Uses()
        for part in terms.subterms(term):
            uses = uses.joined(self.of(part))
        match term:
            case terms.Variable():
                return Uses(Level.STATE, variables=frozenset({term.index}))
            case terms.Reference():
                itself = frozenset({term.name})
                return uses.joined(Uses(names=itself, exposed=itself))
            case terms.Call() if not term.definition.is_recursive:
                return self._of_call(term)
            case terms.Call():
                return uses.joined(self.of_definition(term.definition))
            case terms.Builtin(name) if name in EFFECTS:
                return uses._replace(effects=uses.effects | {name})
            case terms.Builtin("ENABLED"):
                return uses._replace(level=Level.STATE, exposed=frozenset())
            case terms.Builtin(name) if name in _LEVELS:
                return uses.joined(Uses(_LEVELS[name]))
            case terms.Lambda():
                return uses.without(term.parameters)
            case terms.Except():
                return uses.without([term.old])
            case terms.Binding():
                if term.binder in (Binder.TEMPORAL_FORALL, Binder.TEMPORAL_EXISTS):
                    uses = uses._replace(level=Level.TEMPORAL)
                return uses.without(term.names)
        return uses

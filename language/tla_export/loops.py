"""Loops over collections in TLA+: a set of results where that says it, else a fold.

A round changes variables and locals. Each is followed from a name for what it was before the round
to a term for what it is after it.
"""

from __future__ import annotations

from dataclasses import dataclass, replace

from ..ir.types import MapType, SeqType, Type
from . import terms
from .domains import before, values
from .names import free, plain
from .scope import TlaScope
from .vocabulary import TlaNotation


@dataclass(frozen=True)
class TlaLoopAccumulator:
    """A variable or local in a round: its name then, its value before the loop and after a round.

    The latter may read definitions of the round's scope.

    `kind` is the type of a variable, None for a local.
    """

    old: terms.TlaName
    first: terms.Term
    new: terms.Term
    kind: Type | None = None


@dataclass(frozen=True)
class TlaLoopDomain:
    """A loop's source, with its element type and the scope of one iteration."""

    words: TlaNotation
    bound: terms.BoundVariable
    collection: Type
    element: Type
    inner: TlaScope
    of_while: bool = False

    def results(
        self, changed: list[TlaLoopAccumulator], scope: TlaScope
    ) -> dict[terms.TlaName, terms.Term]:
        """The values after the loop, by the names in a round."""
        found: dict[terms.TlaName, terms.Term] = {}
        together: list[TlaLoopAccumulator] = []
        olds = {one.old for one in changed}
        news = {one.old: self.inner.closed(one.new) for one in changed}
        read = {old: (terms.names(new) & olds) - {old} for old, new in news.items()}
        entangled = {old for others in read.values() for old in others}
        for one in changed:
            if read[one.old] or one.old in entangled:
                together.append(one)
            else:
                found[one.old] = self._alone(replace(one, new=news[one.old]))
        if together:
            found |= self._fold_together(together, scope)
        return found

    def _alone(self, one: TlaLoopAccumulator) -> terms.Term:
        """The value after the loop of what depends on nothing else that the loop changes."""
        condition: terms.Term = terms.TRUE
        change = one.new
        match change:
            case terms.IfThenElse(when, then, one.old):
                condition = when
                change = then
            case terms.IfThenElse(when, one.old, orelse):
                condition = terms.negation(when)
                change = orelse
        if one.old not in terms.names(condition):
            match change:
                case terms.InfixOp("\\cup" | "\\" as operator, one.old, more):
                    if one.old not in terms.names(more):
                        return terms.InfixOp(operator, one.first, self._united(condition, more))
                case terms.TlaExcept(one.old, (((*_, terms.TlaName(last)), _),)) if (
                    last == self.bound.name
                ):
                    if (made := self._everywhere(one, condition, change)) is not None:
                        return made
        return self._fold(one.old, one.first, one.new)

    def _united(self, condition: terms.Term, more: terms.Term) -> terms.Term:
        """The union of the elements that the iterations add to a set, or remove from it."""
        bound = self.bound
        if condition != terms.TRUE:
            bound = replace(bound, source=terms.SetFilter(bound, condition))
        match more:
            case terms.SetOrTuple("{", (element,)) if element == terms.TlaName(bound.name):
                return bound.source
            case terms.SetOrTuple("{", (element,)):
                return terms.SetImage(bound, element)
        if terms.TlaName(bound.name) not in terms.names(more) and condition == terms.TRUE:
            return terms.chosen(
                terms.InfixOp("=", bound.source, terms.SetOrTuple("{", (), "}")), bound.source, more
            )
        return terms.PrefixOp("UNION", terms.SetImage(bound, more))

    def _everywhere(
        self, one: TlaLoopAccumulator, condition: terms.Term, change: terms.TlaExcept
    ) -> terms.Term | None:
        """A function of which each round changes the value at its own key; None if it is not so."""
        ((path, value),) = change.updates
        key = path[-1]
        place = one.first
        kind = one.kind
        mine: terms.Term = one.old
        for step in path[:-1]:
            if not isinstance(kind, MapType) or {key, one.old} & terms.names(step):
                return None
            place = terms.applied(place, step)
            mine = terms.TlaApply(mine, step)
            kind = kind.value
        there = terms.replaced(value, terms.TlaApply(mine, key), terms.applied(place, key))
        repeated = isinstance(self.collection, SeqType) and there != value
        if not isinstance(kind, MapType) or one.old in terms.names(there) or repeated:
            return None
        domain = values(self.words, kind.key)
        if self.bound.source != domain:
            condition = terms.conjunction(terms.InfixOp("\\in", key, self.bound.source), condition)
        body = terms.chosen(condition, there, terms.applied(place, key))
        function = terms.TlaFunction(terms.BoundVariable(self.bound.name, domain), body)
        return terms.updated(one.first, path[:-1], function)

    def _fold(self, old: terms.TlaName, first: terms.Term, new: terms.Term) -> terms.Term:
        step = terms.TlaLambda((old.text, self.bound.name), new)
        if isinstance(self.collection, SeqType):
            assert isinstance(self.bound.source, terms.TlaCall)
            return self.words.library("FoldSeq", step, first, *self.bound.source.arguments)
        if self.of_while:
            return self.words.library("FoldRounds", step, first, self.bound.source)
        a, b = (terms.TlaName(self.words.names.bound(name)) for name in ("a", "b"))
        order = terms.TlaLambda((a.text, b.text), before(self.words, self.element, a, b))
        return self.words.library("FoldSet", step, first, self.bound.source, order)

    def _fold_together(
        self, changed: list[TlaLoopAccumulator], scope: TlaScope
    ) -> dict[terms.TlaName, terms.Term]:
        """One fold over a record of all that depend on each other."""
        old = terms.TlaName(self.words.names.bound("old"))
        fields: dict[terms.TlaName, str] = {}
        for one in changed:
            fields[one.old] = free(plain(one.old.text), fields.values())
        read = {one.old.text: terms.FieldAccess(old, fields[one.old]) for one in changed}
        first = terms.TlaRecord(tuple((fields[one.old], one.first) for one in changed))
        new = self.inner.closed(
            terms.TlaRecord(tuple((fields[one.old], one.new) for one in changed))
        )
        result = scope.held("after", self._fold(old, first, terms.substituted(new, read)))
        return {one.old: terms.FieldAccess(result, fields[one.old]) for one in changed}

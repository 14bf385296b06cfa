"""Mutations of a module's actions, such as a missing guard or a missing update."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace

from ...inspection import WRONG_TYPE, CoverPoint, MutantName
from ..core import terms
from ..core.terms import Builtin, Call, Case, Definition, Except, Literal, Term, Variable
from ..core.uses import Level, UseTable
from ..core.values import FALSE, TRUE, ModelValue
from ..formulas.rewriting import Copier, applied
from .guards import is_statement

NO_UPDATE = "an update is left out"
OTHER_OPERATORS = {
    "<": ("<=", "less or equal, not less"),
    "<=": ("<", "less, not less or equal"),
    ">": (">=", "greater or equal, not greater"),
    ">=": (">", "greater, not greater or equal"),
    "=": ("#", "unequal, not equal"),
    "#": ("=", "equal, not unequal"),
    "+": ("-", "minus, not plus"),
    "-": ("+", "plus, not minus"),
    "/\\": ("\\/", "one is enough of what all have to be"),
    "\\/": ("/\\", "all have to be what one is enough of"),
}
_RANKS = {CoverPoint.REFUSES.mutation: 0, NO_UPDATE: 1, WRONG_TYPE: 3}
"""A wrong type comes last. It tests little more than a type invariant."""


def written_terms(roots: Iterable[Term], uses: UseTable) -> Iterator[Term]:
    """Yield the terms within some others, and in the author's operators that they call."""
    # An assertion is a claim, and claims are not mutated.
    return terms.reached(roots, skips=is_statement, enters=lambda it: _is_code(it, uses))


def _is_code(definition: Definition, uses: UseTable) -> bool:
    """False for the library, and for the constants, which define the instance."""
    if definition.library:
        return False
    is_constant = uses.of_definition(definition).level is Level.CONSTANT
    return bool(definition.parameters) or definition.is_local or not is_constant


def mistakes_in(actions: Iterable[Term], uses: UseTable) -> list[MutantName]:
    """The mistakes that can be made in some actions."""
    found = {name for term in written_terms(actions, uses) for name, _ in mistakes_at(term, uses)}
    return sorted(
        found, key=lambda name: (_RANKS.get(name.kind, 2), *vars(name.span).values(), name.kind)
    )


def mistakes_at(term: Term, uses: UseTable) -> Iterator[tuple[MutantName, Term]]:
    """Yield the ways to get one term wrong."""
    is_action = uses.is_action(term)
    match term:
        case Builtin("/\\", conjuncts) if is_action:
            for guard in conjuncts:
                if uses.of(guard).level < Level.ACTION and not is_statement(guard):
                    rest = tuple(other for other in conjuncts if other is not guard)
                    name = MutantName(CoverPoint.REFUSES.mutation, guard.span)
                    yield name, replace(term, arguments=rest)
        case Builtin("=" | "\\in", (Builtin("'", (Variable() as variable,)) as new, value)):
            if not (isinstance(value, Variable) and value.index == variable.index):
                yield MutantName(NO_UPDATE, term.span), applied("=", new, variable)
                yield MutantName(WRONG_TYPE, term.span), applied("=", new, _spoiled(value))
        case Builtin(operator, (_, _, *_)) if operator in OTHER_OPERATORS and not is_action:
            other, kind = OTHER_OPERATORS[operator]
            yield MutantName(kind, term.span), replace(term, name=other)
        case Case(((condition, result),)) if term.other is not None:
            for event, truth in ((CoverPoint.ELSE, TRUE), (CoverPoint.THEN, FALSE)):
                arm = Literal(truth, condition.span), result
                yield MutantName(event.mutation, condition.span), replace(term, arms=(arm,))


def _spoiled(value: Term) -> Term:
    """A value with a part that belongs to no type."""
    wrong = Literal(ModelValue("Wrong"), value.span)
    match value:
        case Except():
            return replace(value, value=_spoiled(value.value))
        case Builtin("\\cup" | "\\" | "set"):
            return applied("\\cup", value, applied("set", wrong))
    return wrong


class Rewriter(Copier):
    """Copies terms with the operators that they call, and passes each term through `change`."""

    def __init__(self, change: Callable[[Term], Term], uses: UseTable) -> None:
        super().__init__({})
        self._change = change
        self._uses = uses

    def term(self, term: Term) -> Term:
        """The changed copy of a term."""
        term = self._change(term)
        match term:
            case Call(definition) if definition not in self._definitions:
                if not definition.is_local and _is_code(definition, self._uses):
                    copy = self._definitions[definition] = replace(definition)
                    copy.parameters = self._fresh(definition.parameters)
                    copy.body = self.term(definition.body)
        return super().term(term)

"""Orders the definitions of derived variables, which may read each other's next values."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from graphlib import CycleError, TopologicalSorter

from quorate.support.errors import UsageError

from ..core.terms import Builtin, Call, Definition, Term, Variable, subterms
from ..core.uses import UseTable
from ..formulas.rewriting import unfolded


def in_order(definitions: Mapping[Variable, Definition], uses: UseTable) -> list[Variable]:
    """The variables, each after those whose next value it needs. Raises UsageError."""
    needs = {}
    for variable, definition in definitions.items():
        primed = set(_primed_variables(definition.body, uses, set()))
        needs[variable] = [other for other in definitions if other.index in primed]
    try:
        return list(TopologicalSorter(needs).static_order())
    except CycleError as error:
        variable, *_ = error.args[1]
        raise UsageError(
            f"{definitions[variable].name} in the nodes' option `derives` depends on "
            f"{variable.name}', which it is to define: give the next value itself, not an action"
        ) from None


def _primed_variables(term: Term, uses: UseTable, entered: set[Definition]) -> Iterator[int]:
    match term:
        case Builtin("'" | "UNCHANGED"):
            yield from uses.of(term).variables
        case Call() if not term.definition.is_recursive:
            if uses.is_action(term):
                yield from _primed_variables(unfolded(term), uses, entered)
        case Call() if term.definition not in entered:
            entered.add(term.definition)
            for part in (term.definition.body, *term.arguments):
                yield from _primed_variables(part, uses, entered)
        case _:
            for part in subterms(term):
                yield from _primed_variables(part, uses, entered)

"""Finds the constants that only keep a model small, and makes variables of them."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from quorate.support.errors import UsageError
from quorate.support.suggestions import unknown

from ...roles.table import Role
from ...roles.words import POSSIBLE_BOUNDS
from ..core.specification import ConfiguredModule, Specification
from ..core.structure import attached, detached, parts_of
from ..core.terms import Builtin, Definition, Term, Variable
from ..core.uses import Uses, UseTable
from ..core.values import Value
from ..evaluation.evaluator import Evaluator
from ..formulas.rewriting import call_of

MOST_GROWTH = 500
"""The most by which a bound is raised, since claims may enumerate its range."""
_MOST_MEMBERS = 1000
_UPPER_SIDES = {"<": 1, "<=": 1, "..": 1, ">": 0, ">=": 0}


@dataclass(frozen=True)
class Bound:
    """A number or a set of numbers. Unless the user has named it, it `is_guessed`."""

    definition: Definition
    value: Value
    is_guessed: bool

    @property
    def highest(self) -> int:
        """The number, or the largest in the set."""
        highest: int = self.value if type(self.value) is int else max(self.value)
        return highest

    def raised(self, highest: int) -> Value:
        """The value that reaches at least a number."""
        if type(self.value) is int:
            return max(self.value, highest)
        return self.value.union(range(self.highest + 1, highest + 1))


def named_bounds(
    names: Iterable[str], definitions: Mapping[str, Definition], evaluator: Evaluator
) -> Iterator[Bound]:
    """Yield the bounds that the user has named. Raises UsageError."""
    for name in names:
        if name not in definitions:
            raise unknown("constant in the nodes' option `unbounded`", name, definitions)
        value = _numbers(definitions[name], evaluator, UseTable())
        if value is None:
            raise UsageError(
                f"{name} in the nodes' option `unbounded` is neither a constant number nor a "
                "small set of numbers; a set of payloads belongs under `fresh`"
            )
        yield Bound(definitions[name], value, is_guessed=False)


def likely_bounds(
    specification: Specification,
    evaluator: Evaluator,
    formulas: Sequence[Term],
    node_sets: Sequence[Definition],
    growing: Collection[str],
) -> list[Bound]:
    """The constants in some formulas that seem to be bounds. `growing` ones are no guesses."""
    uses = UseTable()
    fixed = set(_definitions(tuple(node_sets)))
    limits = set(_upper_limits(specification))
    declared = specification.module.roles.declared.get(Role.BOUNDS)
    numbers = []
    ranges = []
    for definition in _definitions(tuple(formulas)):
        value = None if definition in fixed else _numbers(definition, evaluator, uses)
        name = definition.name
        bound = Bound(definition, value, is_guessed=name not in (*growing, *(declared or ())))
        is_named = POSSIBLE_BOUNDS.fullmatch(name) if declared is None else name in declared
        if type(value) is int and (definition in limits or is_named):
            numbers.append(bound)
        elif type(value) is frozenset and max(value) - min(value) + 1 == len(value) > 1:
            ranges.append(bound)
    ends = {bound.definition for bound in numbers}
    return numbers + [x for x in ranges if ends.isdisjoint(_definitions(x.definition))]


def _definitions(root: object) -> Iterator[Definition]:
    return (part for part in parts_of(root) if isinstance(part, Definition))


def _upper_limits(specification: Specification) -> Iterator[Definition]:
    """The definitions with which the constraints limit something from above."""
    for part in parts_of((specification.constraint, specification.action_constraint)):
        if isinstance(part, Builtin) and part.name in _UPPER_SIDES:
            yield from _definitions(part.arguments[_UPPER_SIDES[part.name]])


def _numbers(definition: Definition, evaluator: Evaluator, uses: UseTable) -> Value:
    """The value of a constant that is a number or a small set of numbers; else None."""
    if definition.parameters or definition.is_local or uses.of_definition(definition) != Uses():
        return None
    value = evaluator.constant_or_none(call_of(definition), _MOST_MEMBERS)
    is_set = type(value) is frozenset and set(map(type, value)) == {int}
    return value if is_set or type(value) is int else None


def with_variables_for(
    module: ConfiguredModule, constants: Sequence[Definition], formulas: Sequence[Term]
) -> tuple[ConfiguredModule, list[Term]]:
    """Copy some formulas, in which some constants become variables behind the module's own."""
    copies, formulas = attached(detached((list(constants), list(formulas))), module.variables)
    variables = list(module.variables)
    for definition in copies:
        definition.body = Variable(definition.name, len(variables), definition.span)
        variables.append(definition.body)
    return replace(module, variables=tuple(variables)), list(formulas)

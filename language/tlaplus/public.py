"""Converts between the evaluator's values and those of traces and adapters."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Mapping
from collections.abc import Set as AbstractSet
from enum import Enum
from functools import cached_property, lru_cache
from typing import Any

from quorate.support.omissions import SourceLine

from ..base.diagnostics import SpecErrors
from ..base.kinds import Kind, NodeSort, TrapKind
from ..roles.table import Role, SpecRoles
from ..roles.words import PROCESS
from ..values.core import Node
from ..values.labels import Label, Trap
from ..values.tla import (
    ModelNode,
    NodeParameter,
    TlaSequence,
    TlaSet,
    TlaString,
    TlaValues,
    TlaVariable,
    tla_function,
    with_role,
)
from ..values.tuples import Row, field_names, has_fields, is_row
from ..values.universe import Universe
from .core.specification import Action, Specification
from .core.uses import Uses, UseTable
from .core.values import FALSE, TRUE, Boolean, ModelValue, State, Value, function_of
from .evaluation.errors import EvaluationError
from .evaluation.evaluator import Evaluator
from .node_parameters import MOST_NODES, marked_parameters

_REMEMBERED_VALUES = 1 << 16


class ModuleState(TlaValues):
    """A state of public values. `exact` is the evaluator's, in which FALSE differs from 0."""

    exact: State

    def __eq__(self, other: object) -> bool:
        if isinstance(other, ModuleState):
            return self.exact == other.exact
        return tuple.__eq__(self, other)

    def __ne__(self, other: object) -> bool:
        return not self == other

    __hash__ = tuple.__hash__


class PublicForm:
    """Makes the public values, states and labels of a module. `kinds` are those of its actions."""

    def __init__(
        self,
        specification: Specification,
        evaluator: Evaluator,
        kinds: Mapping[str, Kind] | None = None,
    ) -> None:
        self._module = specification.module
        self._evaluator = evaluator
        self.no_value = self._module.roles.declared.get(Role.NO_VALUE)
        self.kinds = kinds or {}
        self.variables = tuple(TlaVariable(variable.name) for variable in self._module.variables)
        self.parameters = marked_parameters(specification, evaluator, self.kinds)
        self.value = lru_cache(_REMEMBERED_VALUES)(self._converted)

    @cached_property
    def nodes(self) -> dict[str, tuple[Node, ...]]:
        """The constants that are sets of model values. A value belongs to the largest with it."""
        sets = self._sets_of(ModelValue)
        found: dict[str, tuple[Node, ...]] = {}
        taken: set[ModelValue] = set()
        for name in sorted(sets, key=lambda name: -len(sets[name])):
            members = self._module.order.sorted(sets[name] - taken)
            taken.update(members)
            sort = NodeSort(name, len(members))
            found[name] = tuple(ModelNode(value.name, sort, at) for at, value in enumerate(members))
        return {name: found[name] for name in sets if found[name]}

    def _sets_of(self, kind: type) -> dict[str, frozenset[Value]]:
        sets = self._constant_sets.items()
        return {name: members for name, members in sets if set(map(type, members)) <= {kind}}

    @cached_property
    def _constant_sets(self) -> dict[str, frozenset[Value]]:
        values = self._evaluator.constants(self._module.constants, MOST_NODES)
        return {name: value for name, value in values.items() if type(value) is frozenset}

    def with_nodes(self, roles: SpecRoles) -> SpecRoles:
        """Add the derived nodes. A declared set of model values includes their whole sort."""
        if (declared := roles.declared.get(Role.NODES)) is not None:
            return roles.with_declared(Role.NODES, (*declared, *self._sorts_in(declared)))
        every = [name for names in self.parameters.values() for name in names]
        derived = [x for name in every if isinstance(name, NodeParameter) for x in name.derived]
        if PROCESS in every and self._module.algorithm_files:
            derived.append(PROCESS)
        return roles.with_derived(Role.NODES, (*self.nodes, *derived))

    def _sorts_in(self, names: Iterable[str]) -> list[str]:
        definitions = {**self._module.constants, **self._module.definitions}
        named = {name: definitions[name] for name in names if name in definitions}
        closed = {name: it for name, it in named.items() if UseTable().of_definition(it) == Uses()}
        sets = self._evaluator.constants(closed, MOST_NODES).values()
        members = {self.value(x) for each in sets if type(each) is frozenset for x in each}
        return [name for name, nodes in self.nodes.items() if not members.isdisjoint(nodes)]

    @cached_property
    def _members(self) -> dict[str, Node]:
        return {node.name: node for nodes in self.nodes.values() for node in nodes}

    @property
    def sorts(self) -> tuple[NodeSort, ...]:
        """The sorts of `nodes`."""
        return tuple(nodes[0].sort for nodes in self.nodes.values())

    @property
    def universe(self) -> Universe:
        """The nodes that traces may name."""
        return Universe(
            {},
            {},
            self.nodes,
            of_tla=True,
            string_sets=tuple(self._sets_of(str).values()),
            words=self._module.order.names,
            no_value=self.no_value,
        )

    def _converted(self, value: Value) -> Any:
        kind = type(value)
        if kind is int:
            return value
        if kind is Boolean:
            return value is TRUE
        if kind is str:
            return with_role(TlaString(value), self.no_value)
        if kind is ModelValue:
            return with_role(self._members.get(value.name) or ModelNode(value.name), self.no_value)
        if kind is frozenset:
            return TlaSet(map(self.value, value))
        if kind is tuple:
            return TlaSequence(map(self.value, value))
        keys = self._module.order.sorted(value)
        return tla_function((self.value(key), self.value(value[key])) for key in keys)

    def values(self, values: Iterable[Value]) -> TlaValues:
        """The public form of some arguments."""
        return TlaValues(map(self.value, values))

    def state(self, exact: State) -> ModuleState:
        """The public form of a state."""
        state = ModuleState(map(self.value, exact))
        state.exact = exact
        return state

    def label(self, action: Action, arguments: Iterable[Value], choices: Value = ()) -> Label:
        """The label of a step. One that fails may lack its arguments."""
        names = self.parameters[action.name]
        parameters = TlaValues(zip(names, map(self.value, arguments), strict=False))
        kind = self.kinds.get(action.name, Kind.INTERNAL)
        place = SourceLine(action.span.file, action.span.line)
        return Label(action.name, kind, parameters, choices, place)


def exact_state(state: tuple[Any, ...]) -> State:
    """The evaluator's form of a public state. Raises TypeError."""
    return state.exact if isinstance(state, ModuleState) else tuple(map(exact_value, state))


def exact_value(value: Any) -> Value:
    """The evaluator's form of a public value, or of plain data. Raises TypeError."""
    match value:
        case bool():
            return TRUE if value else FALSE
        case Enum():
            return exact_value(value.value)
        case int():
            return int(value)
        case str():
            return str(value)
        case Node():
            return ModelValue(value.name)
        case Mapping():
            return function_of((exact_value(key), exact_value(value[key])) for key in value)
        case AbstractSet():
            return frozenset(map(exact_value, value))
    if has_fields(value) or (is_row(value) and not isinstance(value, Row)):
        return function_of((name, exact_value(getattr(value, name))) for name in field_names(value))
    if isinstance(value, tuple | list | deque):
        return tuple(map(exact_value, value))
    raise TypeError(f"TLA+ has no value like {value!r}")


def trap_of(error: EvaluationError) -> Trap:
    """The outcome of a step or a claim that has no value.

    Raises SpecErrors for an input that cannot be read or an unsupported operator: no run is wrong.
    """
    if error.is_input or error.is_unsupported:
        raise SpecErrors([error.diagnostic()]) from None
    kind = TrapKind.ASSERT if error.is_assertion else TrapKind.NARROW
    place = SourceLine(error.span.file, error.span.line)
    return Trap(kind, "", error.message, place.line, place, diagnostic=error.diagnostic())

"""Finds the nodes of a module, and the arguments that its requests can have."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from functools import cached_property
from itertools import islice

from quorate.support.errors import UsageError
from quorate.support.omissions import Omission

from ...base.diagnostics import SpecErrors
from ...base.kinds import Kind, NodeSort
from ...roles.table import Role, SpecRoles
from ...semantics import MOST_ARGUMENTS
from ...values.core import Node, State, Value
from ...values.labels import Trap
from ...values.tla import ModelNode, PlainMember, TlaFunction, TlaSequence, entries_of, nodes_of
from ..core import terms
from ..core.specification import Action, Specification
from ..core.uses import Uses
from ..core.values import ModelValue
from ..evaluation.errors import EvaluationError
from ..evaluation.evaluator import Evaluator
from ..formulas.rewriting import applied, call_of
from ..node_parameters import MOST_NODES, arguments_in, superset
from ..observable import ObservableModule
from ..syntax.errors import deep_stack

MOST_INITIAL_STATES = 4000


class ModuleCluster(ObservableModule):
    """A module whose node sets may be definitions, and may consist of strings or numbers.

    They are the `named` ones, the constant sets of model values, and those that have the role
    of nodes. Raises UsageError.
    """

    @deep_stack()
    def __init__(
        self,
        specification: Specification,
        evaluator: Evaluator,
        kinds: Mapping[str, Kind],
        named: Collection[str],
    ) -> None:
        super().__init__(specification, evaluator, kinds)
        module = specification.module
        self.definitions = {**module.constants, **module.definitions}
        if Kind.RESTART not in self.actions.values():  # Then a crash includes the restart.
            crashes = [name for name, kind in self.actions.items() if kind is Kind.CRASH]
            self.actions |= dict.fromkeys(crashes, Kind.RESTART)
        self.node_sets = {}
        for name in named:
            if name in self.definitions:
                self.node_sets[name] = self._named_nodes(name)
        for name in (*self.form.nodes, *module.roles.names(Role.NODES, self.definitions)):
            taken = {node for nodes in self.node_sets.values() for node in nodes}
            members = [x for x in self._members(name) if self.form.value(x) not in taken]
            if members and name not in self.node_sets:
                self.node_sets[name] = _nodes(name, members)

    def host_doubts(self, roles: SpecRoles, running: Collection[str]) -> Iterator[Omission]:
        """A doubt for each set whose members run by default, or do not, only for its name."""
        if Role.NODES in roles.declared:
            return
        known = [*self.node_sets, *roles.derived.get(Role.NODES, ())]
        for name in roles.guesses(Role.NODES, running):
            yield roles.doubt(Role.NODES, name, "its members run", known)
        taken = {node for nodes in self.node_sets.values() for node in nodes}
        values = (value for state in self.first_states[:1] for value in state)
        keys = [set(entries_of(x)) for x in values if isinstance(x, TlaFunction | TlaSequence)]
        for name in self._argument_sets():
            members = set(map(self.form.value, self._members(name)))
            if members and members in keys and not members <= taken:
                yield roles.unrecognised(Role.NODES, name, "its members do not run", known)

    def _argument_sets(self) -> list[str]:
        """The definitions from which actions take their arguments."""
        domains = (x for own in self._actions.values() for _, x in self._domains(own))
        names = (x.definition.name for x in map(superset, domains) if isinstance(x, terms.Call))
        return [name for name in dict.fromkeys(names) if name in self.definitions]

    @cached_property
    def first_states(self) -> list[State]:
        """The initial states, or some of very many. Raises SpecErrors."""
        init = self.specification.init
        try:
            states = self.evaluator.initial_states(init) if init else ()
            return list(map(self.form.state, islice(states, MOST_INITIAL_STATES)))
        except EvaluationError as error:
            raise SpecErrors([error.diagnostic()]) from None

    def initial_states(self) -> list[State | Trap]:
        """The `first_states`, since nodes need only the domains of the variables."""
        return list(self.first_states)

    def _named_nodes(self, name: str) -> tuple[Node, ...]:
        if members := self._members(name):
            return _nodes(name, members)
        raise UsageError(
            f"{name} is no node set: give a constant set of model values, strings or numbers, "
            f"with 1 to {MOST_NODES:,} members"
        )

    def _members(self, name: str) -> list[Value]:
        definition = self.definitions[name]
        members = [] if definition.parameters else self._elements(call_of(definition))
        return members if set(map(type, members)) <= {ModelValue, str, int} else []

    def _elements(self, term: terms.Term) -> list[Value]:
        """The elements of a small constant set; none for any other term."""
        is_constant = self._uses.of(term) == Uses()
        value = self.evaluator.constant_or_none(term, MOST_NODES) if is_constant else None
        return self.specification.module.order.sorted(value) if type(value) is frozenset else []

    @deep_stack()
    def argument_values(self, action: str) -> dict[str, list[Value]]:
        """The constant sets that the arguments come from, or else those of the first states."""
        own = self._actions[action]
        found: dict[str, dict[Value, None]] = {name: {} for name in self.form.parameters[action]}
        for parameter, domain in self._domains(own):
            found[parameter] |= dict.fromkeys(self._arguments(parameter, domain))
        sampled = {} if all(found.values()) else super().argument_values(action)
        for parameter, values in found.items():
            if not values:
                marked = nodes_of(parameter)
                values |= {self._node(x, is_node=x in marked): None for x in sampled[parameter]}
        return {str(name): list(values)[:MOST_ARGUMENTS] for name, values in found.items()}

    def _domains(self, action: Action) -> Iterator[tuple[str, terms.Term]]:
        """Yield each parameter with a set that it is taken from."""
        parameters = self.form.parameters[action.name]
        for parameter, argument, domain in arguments_in(action.body, parameters, {}):
            yield parameter, domain or applied("set", argument)

    def _arguments(self, parameter: str, domain: terms.Term) -> Iterator[Value]:
        whole = superset(domain)
        origin = whole.definition.name if isinstance(whole, terms.Call) else ""
        for value in map(self.form.value, self._elements(domain) or self._elements(whole)):
            own = (node for node in self.node_sets.get(origin, ()) if node == value)
            yield next(own, None) or self._node(value, is_node=value in nodes_of(parameter))

    def _node(self, value: Value, *, is_node: bool) -> Value:
        """The node that a value is, if any. A number may as well be an amount."""
        if type(value) is int and not is_node:
            return value
        nodes = (node for nodes in self.node_sets.values() for node in nodes)
        return next((node for node in nodes if node == value), value)


def _nodes(name: str, members: list[Value]) -> tuple[Node, ...]:
    sort = NodeSort(name, len(members))
    return tuple(
        ModelNode(value.name, sort, at)
        if type(value) is ModelValue
        else PlainMember(value, sort, at)
        for at, value in enumerate(members)
    )

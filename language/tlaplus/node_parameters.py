"""Finds the parameters of actions whose strings or numbers are nodes."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from ..base.kinds import Kind
from ..roles.table import Role, SpecRoles
from ..roles.words import PROCESS
from ..values.tla import NodeParameter
from .core import terms
from .core.specification import Specification
from .core.structure import digest_of
from .core.uses import Uses, UseTable
from .core.values import Value
from .evaluation.evaluator import Evaluator
from .syntax.errors import deep_stack

MOST_NODES = 1000


class _Range(NamedTuple):
    """The constant set from which a parameter of an action is taken."""

    action: str
    parameter: str
    domain: terms.Term

    @property
    def name(self) -> str:
        """The name of the set, for which the parameter stands if it is written out."""
        return (
            self.domain.definition.name if isinstance(self.domain, terms.Call) else self.parameter
        )


@deep_stack()
def marked_parameters(
    specification: Specification, evaluator: Evaluator, kinds: Mapping[str, Kind]
) -> dict[str, tuple[str, ...]]:
    """The names of each action's parameters, with a `NodeParameter` where that applies.

    Equal values prove nothing, since amounts may be `1..2` as nodes are. So sets are compared by
    how they are written.
    """
    module = specification.module
    uses = UseTable()
    ranges = [
        _Range(action.name, parameter, superset(domain))
        for action in specification.actions
        for parameter, _, domain in arguments_in(action.body, action.parameters, {})
        if domain and uses.of(superset(domain)) == Uses()
    ]
    named = [*module.constants.values(), *module.definitions.values()]
    keys = {found: digest_of(found.domain, named) for found in ranges}
    crashing = [
        (action.name, action.parameters[0])
        for action in specification.actions
        if action.parameters and kinds.get(action.name) is Kind.CRASH
    ]
    derived = [found for found in ranges if (found.action, found.parameter) in crashing]
    derived += [found for found in ranges if found.parameter == PROCESS and module.algorithm_files]
    derived_keys = {keys[found] for found in derived}
    # A set that is known by what the spec does keeps that name, and not one that is guessed.
    names = {keys[found]: name for found in ranges for name in _listed(found, module.roles)}
    if Role.NODES not in module.roles.declared:
        names |= {keys[found]: found.name for found in derived}
    node_sets = {
        keys[found]: _plain_members(found.domain, evaluator)
        for found in ranges
        if keys[found] in names
    }

    def marked(action: str, parameter: str) -> str:
        namesakes = [found for found in ranges if found.parameter == parameter]
        # A parameter that is taken from a variable counts as its namesakes do.
        own = [found for found in namesakes if found.action == action] or namesakes
        sets = [keys[found] for found in own if node_sets.get(keys[found])]
        if not sets:
            return parameter
        name = NodeParameter(parameter, frozenset(x for key in sets for x in node_sets[key]))
        name.sets = tuple(names[key] for key in sets)
        name.derived = tuple(names[key] for key in sets if key in derived_keys)
        return name

    return {
        action.name: tuple(marked(action.name, name) for name in action.parameters)
        for action in specification.actions
    }


def arguments_in(
    term: terms.Term, parameters: Sequence[str], domains: Mapping[terms.Name, terms.Term]
) -> Iterator[tuple[str, terms.Term, terms.Term | None]]:
    """Yield each parameter of an action with an argument, and with its set if that is bound."""
    if isinstance(term, terms.Labelled):
        for parameter, argument in zip(parameters, term.arguments, strict=False):
            domain = domains.get(argument.name) if isinstance(argument, terms.Reference) else None
            yield parameter, argument, domain
        return
    for bound in term.bounds if isinstance(term, terms.Binding) else ():
        if bound.domain is not None and not bound.is_tuple:
            domains = {**domains, bound.names[0]: bound.domain}
    for part in terms.subterms(term):
        yield from arguments_in(part, parameters, domains)


def superset(domain: terms.Term) -> terms.Term:
    """The set that a difference or a filter is taken from, or else the set itself."""
    match domain:
        case terms.Builtin("\\", (whole, _)):
            return superset(whole)
        case terms.Binding(terms.Binder.FILTER, (bound,)) if bound.domain is not None:
            return superset(bound.domain)
    return domain


def _listed(found: _Range, roles: SpecRoles) -> list[str]:
    """The names by which a set is declared or guessed to be of nodes."""
    counts = Role.NODES in roles.declared or found.parameter == PROCESS
    names = [found.parameter] if counts else []
    if isinstance(found.domain, terms.Call):
        names.append(found.name)
    return roles.names(Role.NODES, names)


def _plain_members(domain: terms.Term, evaluator: Evaluator) -> list[Value]:
    # The search reports an error, if a step needs the set.
    members = evaluator.constant_or_none(domain, MOST_NODES)
    return [x for x in members if type(x) in (str, int)] if type(members) is frozenset else []

"""Tells the guards that are up to the code from those that describe its world."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from functools import cached_property

from .....harness.assumptions import Assumptions
from .....harness.lockstep.session_run import BY_ENVIRONMENT
from .....language.base.kinds import Kind
from .....language.bound_parameters import size_attributes
from .....language.guards import Guard
from ....specs.explorer.queries.graph import StateGraph
from ..roles.downtime import Downtime
from ..roles.network import Network
from ..roles.sample import sampled_steps


class GuardRule:
    """The rule for the guards of one instance. It notes those that it has been asked about."""

    def __init__(self, graph: StateGraph, assumptions: Assumptions) -> None:
        self._instance = graph.instance
        self._kinds = {action.name: action.kind for action in graph.instance.ir.actions}
        sample = list(sampled_steps(graph))
        self._taken = {steps[0].label.action for steps in sample}
        self.assumptions = assumptions
        self.network = Network.of(graph, sample)
        self.downtime = Downtime.of([x.name for x in graph.instance.ir.variables], sample)
        self.receivers = {name for name, kind in self._kinds.items() if kind is Kind.DELIVER}
        """The actions that are known to take a message."""
        self.receivers |= self.network.carriers.keys()
        self.awaited: set[str] = set()
        """The variables in which some guard waits for a message."""
        self.up: set[str] = set()
        """The variables in which some guard looks if a node is up."""

    def may_drop(self, guard: Guard) -> bool:
        """True if the code has to refuse a step for which a guard is false.

        An action that the instance never takes may be switched off by a parameter. A delivery's
        guard that reads no variable only says for which action, or which node, the message is.
        """
        kind = self._kinds[guard.action]
        if kind in BY_ENVIRONMENT or guard.action not in self._taken:
            return False
        if self.assumptions.covers(guard.action, kind, guard.text):
            return False
        if guard.reads & self.network.variables and not guard.is_negation:
            self.awaited |= guard.reads & self.network.variables
            self.receivers.add(guard.action)
            return False
        if guard.reads and guard.reads <= self.downtime.flags:
            self.up |= guard.reads
            return False
        return bool(guard.reads) or guard.action not in self.receivers

    def is_bound(self, guard: Guard) -> bool:
        """True for a guard that names a bound of the instance, of which code knows nothing."""
        return not self._bounds.isdisjoint(re.findall(r"\w+", guard.text))

    def counting(self, claims: Sequence[str], dropped: Iterable[Guard]) -> Sequence[str]:
        """The claims that count after some guards were dropped. `TypeOK` ends at the bounds."""
        others = [name for name in claims if not name.lower().startswith("type")]
        return others if len(others) < len(claims) and any(map(self.is_bound, dropped)) else claims

    @cached_property
    def _bounds(self) -> set[str]:
        instance = self._instance
        sizes = instance.declared_sizes() or size_attributes(instance.spec)
        names = (*instance.parameters, *sizes.plain)
        return {name for name in names if sizes.names.is_bound(name) or name[:3].lower() == "max"}

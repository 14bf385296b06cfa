"""The roles of an explored instance, in one value that all stages of a campaign read."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import cached_property

from quorate.checkers.specs.explorer.queries.graph import StateGraph
from quorate.harness.assumptions import Assumptions
from quorate.language.base.kinds import Kind
from quorate.language.instance_bounds import InstanceBounds
from quorate.language.roles.table import Guess, Role
from quorate.support.omissions import Cause, Omission, OmissionKind
from quorate.traces.participants.nodes import node_doubt, node_of

from .downtime import Downtime
from .network import Network, lossy_variables
from .sample import SampledStep, sampled_steps


@dataclass(frozen=True)
class ExploredRoles:
    """An instance's `SpecRoles`, completed by its steps and by an adapter's `assumptions`.

    Each part is derived once, when it is first read.
    """

    graph: StateGraph
    assumptions: Assumptions

    @cached_property
    def sample(self) -> list[list[SampledStep]]:
        """The steps from which the roles are learnt, by action."""
        return list(sampled_steps(self.graph))

    @cached_property
    def network(self) -> Network:
        """The variables that hold messages, and the actions that wait for some."""
        return Network.of(self.graph, self.sample, self.assumptions)

    @cached_property
    def lossy(self) -> dict[str, Omission | None]:
        """The variables from which a message may be missing after a crash."""
        if not len(self.graph.initial):
            return {}
        start = self.graph.state(int(self.graph.initial[0]))
        return lossy_variables(self.graph.instance, start, self.sample, self.assumptions)

    @cached_property
    def downtime(self) -> Downtime:
        """The variables that say who is up."""
        return Downtime.of([x.name for x in self.graph.instance.ir.variables], self.sample)

    @cached_property
    def bounds(self) -> InstanceBounds:
        """The numbers that only keep the instance small."""
        return InstanceBounds(self.graph.instance)

    def untried_races(self) -> Iterator[Omission]:
        """A limit for each set whose steps take turns only because it holds model values.

        A class says `Nodes`, and a set whose members crash is known to hold nodes.
        """
        instance = self.graph.instance
        if instance.spec is not None or Role.NODES in instance.roles.declared:
            return
        labels = [step.label for steps in self.sample for step in steps]
        acting = {node_of(label, instance.roles) for label in labels}
        crashing = {node_of(x, instance.roles) for x in labels if x.kind is Kind.CRASH}
        for name, nodes in instance.universe.nodes.items():
            members = {node.name for node in nodes}
            if members & acting and not members & crashing:
                doubt = node_doubt(instance, Guess(Role.NODES, name), "")
                why = f"{doubt.subject}, since it holds model values"
                limit = OmissionKind.SAME_NODE_OVERLAP.of(detail=why, cause=Cause.GUESSED)
                yield replace(limit, own_remedy=doubt.remedy)

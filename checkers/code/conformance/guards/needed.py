"""Finds the guards that a claim needs, by a search of the spec without each."""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial

from quorate.checkers.code.stages import CampaignCounts
from quorate.language.guards import Guard
from quorate.support.limits import Deadline, LimitReached

from .graph import Counterexample, Edge, UnguardedGraph

LEAST_STATES = 200
"""The states outside the design that any search may visit."""


@dataclass
class GuardNeeds:
    """The `needed` guards, each with a counterexample, and those that are known to be `unneeded`.

    The `withheld` guards may be up to the code, which must not be asked to break them. Each has
    the claim that needs it, or an empty name if its search did not end. All searches together
    visit so many `states` outside the design.
    """

    states: int
    needed: dict[Guard, Counterexample] = field(default_factory=dict)
    unneeded: set[Guard] = field(default_factory=set)
    withheld: dict[Guard, str] = field(default_factory=dict)
    is_late: bool = True

    def search(self, graph: UnguardedGraph, deadline: Deadline) -> None:
        """Explore the design, and search outside it."""
        graph.tick = deadline.check
        with graph.semantics.machine.entered(), suppress(LimitReached):
            graph.explore_design(CampaignCounts.configured().states)
            self._search(graph)
            self.is_late = False

    def _search(self, graph: UnguardedGraph) -> None:
        rule = graph.rule
        asked = _by_guard(graph.forbidden)
        unasked = _by_guard(graph.withheld)
        self.withheld = {x: "" for x in unasked if rule.doubt(x) and not rule.bounds.limits(x)}
        most = max(self.states // max(len(asked) + len(unasked), 1), LEAST_STATES)
        search = partial(graph.search, most=most, of_code=False)
        for guard, edges in asked.items():
            found, is_complete = search(edges, partial(_may_be_asked, guard))
            if found is not None:
                self.needed[guard] = found
            elif is_complete or rule.bounds.limits(guard):
                self.unneeded.add(guard)
        for guard, edges in unasked.items():
            found, is_complete = search(edges, partial(_drops_only, guard))
            if found is not None and rule.doubt(guard):
                self.withheld[guard] = found.claim
            elif found is not None:
                graph.release(guard)
                self.needed.setdefault(guard, found)
                self.unneeded.discard(guard)
            elif is_complete:
                self.withheld.pop(guard, None)


def _by_guard(edges: Iterable[Edge]) -> dict[Guard, list[Edge]]:
    """The steps for which a single guard is false."""
    found: dict[Guard, list[Edge]] = {}
    for edge in edges:
        for guard in edge.dropped if len(edge.dropped) == 1 else ():
            found.setdefault(guard, []).append(edge)
    return found


def _drops_only(guard: Guard, edge: Edge) -> bool:
    return edge.dropped == {guard}


def _may_be_asked(guard: Guard, edge: Edge) -> bool:
    return _drops_only(guard, edge) and not edge.is_withheld

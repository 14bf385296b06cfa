"""Failure detectors that are late, and that may err."""

from __future__ import annotations

from typing import Annotated, Generic

from ...language import (
    Map,
    Set,
    Spec,
    action,
    between,
    drop,
    each,
    empty,
    parameter,
    require,
    timeout,
    volatile,
    weak_fairness,
    within,
)
from .nodes import N


class FailureDetector(Spec, Generic[N]):
    """Each node suspects some others of being down. A node that crashes forgets its suspicions.

    News of a crash or restart may take any time, so a short outage can go unnoticed. With
    `max_mistakes=0` only a node that is down becomes suspected. Otherwise the detector is
    eventually perfect (Chandra and Toueg, 1996). Override `alive` in a spec with crashes.

    One mistake of such detectors is left out: trusting a suspected node again while it is down.

    A suspicion is right only if the node is down when it begins. To suspect a node that has already
    restarted is a mistake. If such late suspicions matter, model the heartbeats as messages.
    """

    max_mistakes: int = parameter(0, at_least=0)

    suspected: Map[N, Set[N]] = volatile(each(empty()))  # by observer
    mistakes: Annotated[int, between(0, "max_mistakes")] = 0  # wrong suspicions so far

    def alive(self, node: N) -> bool:
        """True if the node is running; by default, always."""
        return True

    def watches(self, observer: N, node: N) -> bool:
        """True if the observer wants news of the node; by default, of all others."""
        return observer != node

    def suspicion_changed(self, observer: N, node: N) -> None:
        """React after the node has entered or left `suspected[observer]`."""

    @timeout
    def suspect(self, observer: N, node: N) -> None:
        """An observer notices that a node is down."""
        require(self.alive(observer) and self.watches(observer, node))
        require(node not in self.suspected[observer] and not self.alive(node))
        self.suspected[observer].add(node)
        self.suspicion_changed(observer, node)

    @drop
    def suspect_wrongly(self, observer: N, node: N) -> None:
        """An observer misses the heartbeats of a running node. This counts as a fault."""
        require(self.alive(observer) and self.watches(observer, node))
        require(node not in self.suspected[observer] and self.alive(node))
        within(self.mistakes < self.max_mistakes, "more wrong suspicions")
        self.mistakes += 1
        self.suspected[observer].add(node)
        self.suspicion_changed(observer, node)

    @action
    def trust(self, observer: N, node: N) -> None:
        """An observer notices that a suspected node is running."""
        require(self.alive(observer) and self.watches(observer, node))
        require(node in self.suspected[observer] and self.alive(node))
        self.suspected[observer].remove(node)
        self.suspicion_changed(observer, node)

    detectors_catch_up = weak_fairness(suspect, trust, each=True)

"""Properties of leader election on a ring.

The guarantees of the algorithm of Chang and Roberts (1979), and the conjuncts of its inductive
invariant from Padon et al., 'Ivy: Safety Verification by Interactive Generalization' (PLDI 2016),
section 2.
"""

from __future__ import annotations

from typing import Protocol

from quorate.language import Map, OrderedNodes, Set, always_possible, invariant, named, witness
from quorate.models.leader_election.ring import Message, RingProcess


class Ring(Protocol):
    """A spec in which processes on a ring have numbers, and send them round."""

    processes: OrderedNodes[RingProcess]
    number: Map[RingProcess, int]
    numbered: bool
    messages: Set[Message]
    leaders: Set[RingProcess]

    def is_between(self, start: RingProcess, middle: RingProcess, end: RingProcess) -> bool:
        """A message from `start` passes `middle` before it reaches `end`."""

    def is_next(self, process: RingProcess, successor: RingProcess) -> bool:
        """`successor` directly follows `process` on the ring."""


@named("UniqueLeader")
@invariant
def unique_leader(spec: Ring) -> bool:
    """There is at most one leader."""
    return all(leader == other for leader in spec.leaders for other in spec.leaders)


@named("LeaderIsHighest")
@invariant
def leader_is_highest(spec: Ring) -> bool:
    """No process has a number above the leader's."""
    return all(
        spec.number[process] <= spec.number[leader]
        for leader in spec.leaders
        for process in spec.processes
    )


@named("NumbersDiffer")
@invariant
def numbers_differ(spec: Ring) -> bool:
    """Once the processes are numbered, no two have the same number."""
    return not spec.numbered or all(
        process == other or spec.number[process] != spec.number[other]
        for process in spec.processes
        for other in spec.processes
    )


@named("numbered-first")
@invariant
def numbered_first(spec: Ring) -> bool:
    """Before the processes are numbered, nothing is sent and nobody leads."""
    return spec.numbered or (len(spec.messages) == 0 and len(spec.leaders) == 0)


@named("highest-comes-back")
@invariant
def highest_comes_back(spec: Ring) -> bool:
    """A number that is back at its own process is the highest."""
    return all(
        spec.number[process] <= spec.number[owner]
        for owner in spec.processes
        if Message(spec.number[owner], owner) in spec.messages
        for process in spec.processes
    )


@named("passed-are-lower")
@invariant
def passed_are_lower(spec: Ring) -> bool:
    """A number is at least as high as that of every process that it has passed."""
    return all(
        spec.number[passed] <= spec.number[owner]
        for owner in spec.processes
        for place in spec.processes
        if Message(spec.number[owner], place) in spec.messages
        for passed in spec.processes
        if spec.is_between(owner, passed, place)
    )


@named("can-elect")
@always_possible()
def can_elect(spec: Ring) -> bool:
    """A leader can still be elected."""
    return len(spec.leaders) > 0


@witness
def elected(spec: Ring) -> bool:
    """A process leads."""
    return len(spec.leaders) > 0


@named("elected-by-others")
@witness
def elected_by_others(spec: Ring) -> bool:
    """A process leads though another has not sent its own number."""
    return len(spec.leaders) > 0 and any(
        Message(spec.number[process], successor) not in spec.messages
        for process in spec.processes
        for successor in spec.processes
        if spec.is_next(process, successor)
    )


@named("thrown-away")
@witness
def thrown_away(spec: Ring) -> bool:
    """A number is with a process that has a higher one, and goes no further."""
    return any(message.number < spec.number[message.to] for message in spec.messages)

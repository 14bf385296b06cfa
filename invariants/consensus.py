"""Properties of consensus on a single value.

Stated as in Lamport, 'Paxos Made Simple' (2001), section 2.1: only a value that has been proposed
may be chosen; only a single value is chosen; a process never learns that a value has been chosen
unless it actually has been. Integrity adds that a choice is final.

A spec needs only the methods of the protocols below. `is_chosen` and `learned` are history.
"""

from __future__ import annotations

from typing import Protocol

from quorate.language import Node, Set, always_possible, invariant, named, step_property, witness
from quorate.models.paxos.consensus import ProposedValue


class ConsensusSpec(Protocol):
    """A spec in which values are proposed, and one is chosen."""

    def choosable(self) -> Set[ProposedValue]:
        """All values."""

    def proposed(self, value: ProposedValue) -> bool:
        """The value has been proposed."""

    def is_chosen(self, value: ProposedValue) -> bool:
        """The value has been chosen."""


class SpecWithLearners(ConsensusSpec, Protocol):
    """A consensus spec with learners and failures."""

    def listeners(self) -> Set[Node]:
        """The processes that learn."""

    def learned(self, listener: Node, value: ProposedValue) -> bool:
        """The process has learned the value at some time."""

    def given_up(self) -> bool:
        """The proposers have run out of ballot numbers."""


@named("Agreement")
@invariant
def agreement(spec: ConsensusSpec) -> bool:
    """Agreement: only a single value is chosen."""
    return all(
        value == other or not (spec.is_chosen(value) and spec.is_chosen(other))
        for value in spec.choosable()
        for other in spec.choosable()
    )


@named("Validity")
@invariant
def validity(spec: ConsensusSpec) -> bool:
    """Validity: only a value that has been proposed is chosen."""
    return all(spec.proposed(value) or not spec.is_chosen(value) for value in spec.choosable())


@named("Integrity")
@step_property
def integrity(spec: ConsensusSpec, after: ConsensusSpec) -> bool:
    """Integrity: a chosen value stays chosen."""
    return all(after.is_chosen(value) or not spec.is_chosen(value) for value in spec.choosable())


@named("learners-agree")
@invariant
def learners_agree(spec: SpecWithLearners) -> bool:
    """Agreement among learners: only a single value is ever learned."""
    return all(
        value == other
        or not any(spec.learned(listener, value) for listener in spec.listeners())
        or not any(spec.learned(listener, other) for listener in spec.listeners())
        for value in spec.choosable()
        for other in spec.choosable()
    )


@named("learned-is-chosen")
@invariant
def learned_is_chosen(spec: SpecWithLearners) -> bool:
    """A process never learns that a value has been chosen unless it actually has been."""
    return all(
        spec.is_chosen(value)
        or not any(spec.learned(listener, value) for listener in spec.listeners())
        for value in spec.choosable()
    )


@named("can-choose")
@always_possible()
def can_choose(spec: ConsensusSpec) -> bool:
    """A value can still be chosen."""
    return any(spec.is_chosen(value) for value in spec.choosable())


@named("can-learn")
@always_possible()
def can_learn(spec: SpecWithLearners) -> bool:
    """All learners can still learn a value, as long as proposers have numbers left."""
    return spec.given_up() or all(
        any(spec.learned(listener, value) for value in spec.choosable())
        for listener in spec.listeners()
    )


@always_possible()
def can_choose_unless_given_up(spec: SpecWithLearners) -> bool:
    """A value can still be chosen, as long as proposers have numbers left."""
    return spec.given_up() or any(spec.is_chosen(value) for value in spec.choosable())


@named("some-chosen")
@witness
def some_chosen(spec: ConsensusSpec) -> bool:
    """A value is chosen."""
    return any(spec.is_chosen(value) for value in spec.choosable())


@named("all-learn")
@witness
def all_learn(spec: SpecWithLearners) -> bool:
    """All learners have learned a value."""
    return all(
        any(spec.learned(listener, value) for value in spec.choosable())
        for listener in spec.listeners()
    )

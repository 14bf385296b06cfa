"""The rarer atoms of a class mean what their text means, and give the lemmas that need them."""

# ruff: noqa: RUF012 - a spec copies its initial values
from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Annotated, Any

import pytest

from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer.queries.visited import visited_states
from quorate.checkers.specs.symbolic.infer.atoms import ClauseLiteral, Tier
from quorate.checkers.specs.symbolic.infer.clauses import CandidateClause, failing
from quorate.checkers.specs.symbolic.infer.engine import infer, loaded
from quorate.checkers.specs.symbolic.infer.patterns import InvariantGrammar
from quorate.checkers.specs.symbolic.infer.source import module
from quorate.checkers.specs.symbolic.infer.truth import TruthTable
from quorate.language import (
    Instance,
    Node,
    Nodes,
    Spec,
    action,
    between,
    instantiate,
    invariant,
    require,
)
from quorate.tests.depth import sample, when_deep

Slot = Annotated[int, between(0, 2)]


class Guests(Spec):
    nodes: Nodes
    invitations: set[tuple[Node, Node]] = set()
    tickets: set[Node] = set()
    inside: set[Node] = set()

    @action
    def invite(self, host: Node, guest: Node) -> None:
        require(len(self.invitations) < 2)
        self.invitations.add((host, guest))

    @action
    def issue(self, host: Node, guest: Node) -> None:
        require((host, guest) in self.invitations)
        self.tickets.add(guest)

    @action
    def enter(self, guest: Node) -> None:
        require(guest in self.tickets)
        self.inside.add(guest)

    @invariant
    def safe(self) -> bool:
        return all(any((h, g) in self.invitations for h in self.nodes) for g in self.inside)


class Tickets(Spec):
    nodes: Nodes
    issued: int = 0
    waiting: set[int] = set()
    served: int = 0

    @action
    def draw(self) -> None:
        require(self.issued < 3)
        self.issued += 1
        self.waiting.add(self.issued)

    @action
    def serve(self, number: int) -> None:
        require(number in self.waiting)
        self.waiting.remove(number)
        self.served = number

    @invariant
    def safe(self) -> bool:
        return self.served <= self.issued


class Slots(Spec):
    nodes: Nodes
    asked: set[tuple[Slot, str]] = set()
    given: set[Slot] = set()
    used: set[Slot] = set()

    @action
    def ask(self, slot: Slot) -> None:
        self.asked.add((slot, "write"))

    @action
    def give(self, slot: Slot) -> None:
        require((slot, "write") in self.asked)
        self.given.add(slot)

    @action
    def use(self, slot: Slot) -> None:
        require(slot in self.given)
        self.used.add(slot)

    @invariant
    def safe(self) -> bool:
        return all((slot, "write") in self.asked for slot in self.used)


@dataclass(frozen=True)
class Stamp:
    sender: Node
    time: int


@dataclass(frozen=True)
class Stop:
    pass


class Stamps(Spec):
    nodes: Nodes
    clock: int = 0
    mail: set[Stamp | Stop] = set()
    last: Stamp | Stop = Stop()
    owners: dict[int, Node] = {}
    log: list[int] = []
    latest: int = 0

    @action
    def send(self, node: Node) -> None:
        require(self.clock < 2)
        self.clock += 1
        self.mail.add(Stamp(node, self.clock))
        self.owners[self.clock] = node

    @action
    def stop(self) -> None:
        self.mail.add(Stop())

    @action
    def receive(self, message: Stamp) -> None:
        require(message in self.mail)
        self.mail.remove(message)
        self.log.append(message.time)
        self.latest = message.time

    @invariant
    def safe(self) -> bool:
        return self.latest <= self.clock


@pytest.mark.slow
@pytest.mark.parametrize(
    ("spec", "printed"),
    [
        (Guests, "any((some_node, node,) in spec.invitations for some_node in spec.nodes)"),
        (Tickets, "all(n <= spec.issued for n in spec.waiting)"),
        (Slots, "for number in range(3)"),
        *when_deep(
            (Stamps, "all(n.time <= spec.clock for n in spec.mail if isinstance(n, Stamp))")
        ),
    ],
)
def test_the_missing_lemma_is_found(spec: type[Spec], printed: str) -> None:
    def build(sizes: Mapping[str, Any], lemmas: Mapping[str, Any]) -> Instance:
        return instantiate(spec, {"nodes": 2, **sizes}, (), dict(lemmas))

    found = infer(build({}, {}), build, goals=("safe",))
    assert found.result.verdict is Verdict.HOLDS, found.result.reason
    assert printed in found.found.text


@pytest.mark.parametrize("spec", [Guests, Slots, Stamps])
def test_a_table_has_the_values_of_the_printed_atoms(spec: type[Spec]) -> None:
    instance = instantiate(spec, {"nodes": 2})
    grammar = InvariantGrammar(instance)
    clauses = [
        CandidateClause(atom.holes, (ClauseLiteral(number, tuple(range(len(atom.holes))), sign),))
        for number, atom in enumerate(grammar.patterns)
        for sign in (True, False)
        if atom.tier > Tier.PLAIN
    ]
    clauses = list(sample(clauses, 30))
    written = module(grammar, clauses, "")
    with loaded(written) as lemmas:
        reference = instantiate(spec, {"nodes": 2}, (), lemmas).reference()
        for state in visited_states(instance, most=6).states:
            false = [not reference.holds(name, state) for name in written.names]
            assert failing(TruthTable(grammar, [state]), clauses) == false

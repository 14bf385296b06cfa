"""Claims about single nodes on the classes of symmetric states, and what falls back."""

import pytest

from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.explorer.liveness import renamings
from quorate.language import (
    Node,
    Nodes,
    Set,
    Spec,
    action,
    always_eventually,
    deliver,
    empty,
    instantiate,
    leads_to,
    record,
    require,
    start,
    strong_fairness,
    weak_fairness,
    within,
)
from quorate.language.formulas import Formula, always, any_of, eventually, temporal


class Lock(Spec):
    clients: Nodes
    waiting: Set[Node] = empty()
    inside: Set[Node] = empty()

    @action
    def ask(self, client: Node) -> None:
        require(client not in self.waiting and client not in self.inside)
        self.waiting.add(client)

    @action
    def enter(self, client: Node) -> None:
        require(client in self.waiting and not self.inside)
        self.waiting.remove(client)
        self.inside.add(client)

    @action
    def leave(self, client: Node) -> None:
        require(client in self.inside)
        self.inside.remove(client)

    asks = weak_fairness(ask, per="client")
    leaves = weak_fairness(leave, per="client")
    weakly = weak_fairness(enter, per="client")
    strongly = strong_fairness(enter, per="client")

    def waits(self, client: Node) -> bool:
        return client in self.waiting

    @leads_to(when=waits, assuming=[asks, leaves, weakly])
    def served_weakly(self, client: Node) -> bool:
        return client in self.inside

    @leads_to(when=waits, assuming=[asks, leaves, strongly])
    def served(self, client: Node) -> bool:
        return client in self.inside

    @temporal(assuming=[asks, leaves, strongly])
    def first_is_served(self) -> Formula:
        first, *_ = self.clients
        return always(eventually(~self.waits(first)))

    @temporal(assuming=[asks, leaves, weakly])
    def someone_is_served(self) -> Formula:
        return any_of(always(eventually(~self.waits(client))) for client in self.clients)


def searched(spec, claim, **parameters):
    return explore(instantiate(spec, parameters), properties=[claim], symmetry=True)


@pytest.mark.parametrize(
    ("claim", "clients", "verdict"),
    [
        ("served", 16, "holds"),
        ("served_weakly", 2, "violated"),
        ("first_is_served", 16, "holds"),
        ("someone_is_served", 4, "holds"),
    ],
)
def test_the_classes_decide(claim, clients, verdict):
    result = searched(Lock, claim, clients=clients)
    assert (result.verdict.value, result.unreduced) == (verdict, ())
    assert result.distinct_states == 2 * clients + 1


def test_the_same_node_starves_in_the_whole_loop():
    (violation,) = searched(Lock, "served_weakly", clients=5).violations
    loop = violation.trace.states[violation.trace.loop :]
    assert frozenset.intersection(*(waiting for waiting, _ in loop))


def test_a_formula_that_names_too_many_nodes_falls_back_and_says_why():
    result = searched(Lock, "someone_is_served", clients=5)
    assert (result.verdict.value, result.distinct_states) == ("holds", 2**5 + 5 * 2**4)
    assert "someone_is_served has a formula that names 5 nodes" in result.unreduced[0]


class Favoured(Spec):
    """The start is not symmetric: only the first node ever has the mark."""

    nodes: Nodes
    marked: Set[Node] = empty()

    @start
    def begin(self) -> None:
        for node in self.nodes:
            if not self.marked:
                self.marked.add(node)

    @action
    def idle(self) -> None:
        require(False)

    def has_mark(self, node: Node) -> bool:
        return node in self.marked

    @temporal
    def first(self) -> Formula:
        first, *_ = self.nodes
        return always(self.has_mark(first))

    @temporal
    def last(self) -> Formula:
        *_, last = self.nodes
        return always(self.has_mark(last))


@pytest.mark.parametrize("claim", ["first", "last"])
def test_a_named_node_keeps_its_name_from_the_start(claim):
    whole = explore(instantiate(Favoured, {"nodes": 3}), properties=[claim])
    reduced = searched(Favoured, claim, nodes=3)
    assert (reduced.verdict, reduced.unreduced) == (whole.verdict, ())


@record
class Token:
    sender: Node
    seen: frozenset[Node]


class Gossip(Spec):
    nodes: Nodes
    tokens: Set[Token] = empty()

    @action
    def send(self, node: Node, other: Node) -> None:
        require(len(self.tokens) < 2)
        self.tokens.add(Token(node, frozenset({node, other})))

    @deliver
    def receive(self, token: Token) -> None:
        require(token in self.tokens)
        self.tokens.remove(token)

    each_arrives = weak_fairness(receive, each=True)
    some_arrive = weak_fairness(receive)

    def is_drained(self, node: Node, other: Node) -> bool:
        return Token(node, frozenset({node, other})) not in self.tokens

    @always_eventually(assuming=[each_arrives])
    def all_drain(self, node: Node, other: Node) -> bool:
        return self.is_drained(node, other)

    @always_eventually(assuming=[some_arrive])
    def some_drain(self, node: Node, other: Node) -> bool:
        return self.is_drained(node, other)


@pytest.mark.parametrize(("claim", "verdict"), [("all_drain", "holds"), ("some_drain", "violated")])
def test_each_message_has_its_own_fairness(claim, verdict):
    result = searched(Gossip, claim, nodes=4)
    assert (result.verdict.value, result.unreduced) == (verdict, ())


def test_messages_with_too_many_renamings_fall_back(monkeypatch):
    monkeypatch.setattr(renamings, "_MOST_IMAGES", 5)
    result = searched(Gossip, "all_drain", nodes=4)
    assert result.verdict.value == "holds"
    assert "assumes a fairness whose arguments name too many nodes" in result.unreduced[0]


class BoundedLock(Lock):
    @action
    def ask(self, client: Node) -> None:
        within(len(self.waiting) < 2, "a third request")
        super().ask(client)


def test_a_cut_is_described_as_without_the_symmetry():
    instance = instantiate(BoundedLock, {"clients": 4})
    whole, reduced = (explore(instance, properties=["served"], symmetry=it) for it in (False, True))
    assert whole.verdict.value == "inconclusive"
    assert (reduced.reason, reduced.unreduced) == (whole.reason, ())

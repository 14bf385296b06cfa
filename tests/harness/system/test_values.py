"""Plain values stand for those of a class, and for no others."""

from dataclasses import dataclass
from enum import Enum
from typing import NamedTuple

import pytest

from quorate.harness.system import IGNORE
from quorate.harness.system.values import values_of
from quorate.language import Bag, Node, Nodes, Spec, action, each, empty
from quorate.language.cpython_fallback import under_cpython
from quorate.traces.differences import state_differences


class Role(Enum):
    IDLE = "idle"
    LEADER = "leader"


class CodesRole(Enum):
    LEADER = 7


@dataclass(frozen=True)
class Vote:
    voter: Node
    terms: frozenset[int]


@dataclass(frozen=True)
class Veto:
    voter: Node


class Mixed(Spec):
    nodes: Nodes
    leader: Node | None = None
    role: dict[Node, Role] = each(Role.IDLE)
    log: list[Vote] = []  # noqa: RUF012
    either: set[Vote | Veto] = set()  # noqa: RUF012
    pairs: set[tuple[Node, int]] = set()  # noqa: RUF012
    copies: Bag[Node] = empty()
    word: str = ""

    @action
    def fill(self, node: Node) -> None:
        self.leader = node
        self.role[node] = Role.LEADER
        self.log.append(Vote(node, frozenset({1})))
        self.either.add(Veto(node))
        self.pairs.add((node, 1))
        self.copies.add(node)
        self.word = "node1"


@pytest.fixture(scope="module")
def filled():
    instance = under_cpython(Mixed, {"nodes": 2})
    semantics = instance.reference()
    state = semantics.successors(semantics.initial_states()[0])[0].target
    names = [variable.name for variable in instance.ir.variables]
    return values_of(semantics), dict(zip(names, state, strict=True))


def agrees(filled, name, item):
    values, state = filled
    return not state_differences(state, {name: values.shown(name, item)})


CodesVeto = NamedTuple("Veto", [("voter", str), ("note", str)])  # noqa: UP014


@pytest.mark.parametrize(
    ("name", "right", "wrong"),
    [
        ("leader", "node1", "node2"),
        ("leader", "node1", None),
        ("leader", "node1", "node3"),
        ("role", {"node1": "leader", "node2": Role.IDLE}, {"node1": "leader"}),
        ("role", {"node1": CodesRole.LEADER, "node2": IGNORE}, {"node1": "led", "node2": "idle"}),
        ("log", [("node1", [1])], [("node1", [1, 2])]),
        ("log", [{"voter": "node1", "terms": {1}, "note": ""}], [{"voter": "node1"}]),
        ("log", [Vote("node1", {1})], None),
        ("either", [CodesVeto("node1", "")], [Vote("node1", ())]),
        ("pairs", [["node1", 1]], [("node1", 2)]),
        ("copies", ["node1"], ["node1", "node1"]),
        ("copies", {"node1": 1}, {"node1": 2}),
        ("word", "node1", "node2"),
    ],
)
def test_a_value_agrees_only_if_it_is_the_same(filled, name, right, wrong):
    assert agrees(filled, name, right)
    assert not agrees(filled, name, wrong)


def test_a_value_for_the_code_has_names_and_reads_back(filled):
    values, state = filled
    assert values.parameters == {"nodes": ["node1", "node2"]}
    assert values.plain(state["log"]) == (Vote("node1", frozenset({1})),)
    assert all(agrees(filled, name, values.plain(value)) for name, value in state.items())

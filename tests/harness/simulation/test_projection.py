"""A simulation sees every change in what an adapter shows, and judges nothing that it hides."""

from __future__ import annotations

from dataclasses import replace
from types import SimpleNamespace

import pytest

from quorate.checkers.code.simulation import InvariantMonitor
from quorate.harness import sessions
from quorate.harness.simulation import NO_FAULTS, simulate
from quorate.harness.simulation.steps import CrashStep, RestartStep
from quorate.language import (
    Map,
    Node,
    Nodes,
    Set,
    Spec,
    crash,
    each,
    instantiate,
    invariant,
    record,
    request,
    restart,
)


@record
class Card:
    stamps: Set[Node]


class Cards(Spec):
    nodes: Nodes
    card: Map[Node, Card | None] = each(None)
    owner: Node | None = None

    @request
    def visit(self, node: Node) -> None:
        self.card[node] = None

    @crash
    def desk_fails(self) -> None:
        self.owner = None

    @restart
    def node_returns(self, node: Node) -> None:
        self.card[node] = None

    @invariant
    def blank(self) -> bool:
        return all(card is None or len(card.stamps) == 0 for card in self.card.values())

    @invariant
    def free(self) -> bool:
        return self.owner is None


class Stamper:
    def __init__(self):
        self.stamps = set()
        self.shown = {"card": None}

    def handle(self, event):
        self.stamps.add("node1")
        self.shown["card"] = Card(frozenset(CARDS.universe.nodes["nodes"]))
        return ()


CARDS = instantiate(Cards, {"nodes": 1})


def simulated(shows, names, faults=NO_FAULTS):
    class Session(sessions.CoreSession):
        vocabulary = sessions.Vocabulary(
            spec=Cards,
            others=("desk", "client"),
            send=tuple,
            received=lambda sender, message: message,
            refusal=ValueError,
            persist=lambda effects, log: effects,
            actions={"visit": "visit"},
        )

        def recover(self, name, log):
            return Stamper(), ()

        def share(self, site):
            return shows(site.core)

    judge = InvariantMonitor(CARDS.ir, CARDS.universe, names)
    adapter = sessions.InProcess(Session)
    return simulate(CARDS, adapter, seed=0, events=60, faults=faults, watch=judge), judge


@pytest.mark.parametrize(
    "shows",
    [
        lambda core: core.shown,
        lambda core: {"card": core},
        lambda core: {"card": SimpleNamespace(stamps=core.stamps)},
        lambda core: {"card": Card(core.stamps)},
    ],
    ids=["its own dict", "a plain object", "a wrapped set", "a set in a record"],
)
def test_a_change_in_place_is_seen(shows):
    assert simulated(shows, ["blank"])[0].violated == "blank"


def test_a_hidden_value_is_neither_none_nor_something():
    run, judge = simulated(lambda core: {}, ["free"])
    assert (run.violated, list(judge.not_judged)) == (None, ["free"])


def test_sites_crash_and_restart_only_as_in_the_spec():
    run, _ = simulated(lambda core: {}, [], replace(NO_FAULTS, crash=1000))
    faults = [step for _, step in run.steps if isinstance(step, CrashStep | RestartStep)]
    assert faults == [CrashStep("desk", 0)]

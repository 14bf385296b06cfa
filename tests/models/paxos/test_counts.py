"""The Paxos family: published counts, and flaws that the reference search finds too."""

from __future__ import annotations

import pytest

from quorate.api.catalog import registry
from quorate.api.running.instances import build
from quorate.checkers.specs.explorer import explore
from quorate.tests.depth import sample
from quorate.tests.reference_search import always_possible, reference_search

pytestmark = pytest.mark.slow

# Flaws in bounds that the reference search takes no time for.
SYSTEM = {"learners": 1, "tells_learners": False, "duplicating": True, "max_crashes": 0}
SMALL: list[tuple[str, str, str, dict[str, int | bool]]] = [
    (
        "paxos-system",
        "accept_without_check",
        "P1a",
        {**SYSTEM, "proposers": 1, "acceptors": 2, "values": 1, "ballots": 2},
    ),
    (
        "paxos-system",
        "ballot_reuse",
        "OneValuePerBallot",
        {**SYSTEM, "proposers": 2, "acceptors": 2, "values": 2, "ballots": 1},
    ),
    (
        "paxos-system",
        "forget_ballot",
        "Agreement",
        {
            **SYSTEM,
            "proposers": 1,
            "acceptors": 1,
            "values": 2,
            "ballots": 1,
            "max_crashes": 1,
            "proposers_crash": True,
        },
    ),
    (
        "multi-paxos",
        "multi_gap_skip",
        "executed_in_order",
        {"acceptors": 1, "replicas": 1, "commands": 1, "ballots": 1, "slots": 2},
    ),
]


@pytest.mark.parametrize(("name", "flaw", "broken", "parameters"), sample(SMALL, 2))
def test_the_reference_search_finds_the_flaw_as_soon(
    name: str, flaw: str, broken: str, parameters: dict[str, int | bool]
) -> None:
    model = registry.find(name)
    clean = build(model, parameters, flaws=())
    (claim,) = (item for item in clean.ir.properties if item.name == broken)
    assert not reference_search(clean.evaluator(), [claim]).violated
    instance = build(model, parameters, (flaw,))
    (trace,) = (v.trace for v in explore(instance, properties=[broken], once=True).violations)
    assert trace is not None
    wanted = [item for item in instance.ir.properties if item.name == broken]
    assert reference_search(instance.evaluator(), wanted).violated == {broken: len(trace)}


def test_paxos_counts_as_tlc_does() -> None:
    """3,921 distinct, 23,563 generated, depth 17: TLC, for Paxos.tla of tlaplus/Examples.

    The explorer is always held to them: they are those of the manifest's `ballots-2`.

    Each quorum that permits a 2a message is a step, and so is each report in it that is the latest.
    """
    instance = build(registry.find("paxos"), {"acceptors": 3, "values": 2, "ballots": 2}, flaws=())
    found = reference_search(instance.evaluator())
    assert (found.distinct, found.generated, found.depth) == (3921, 23563, 17)


def test_no_number_above_its_promise_means_no_choice() -> None:
    """P08: with `>` for `>=`, an acceptor never votes in the ballot that it has promised."""
    model = registry.find("paxos-system")
    entry = next(e for e in model.instances if e.name == "P08-accept-gt")
    small = {**entry.parameters, "ballots": 1}
    for flaws, possible in (((), True), (entry.flaws, False)):
        instance = build(model, small, flaws)
        semantics = instance.evaluator()
        found = reference_search(semantics)
        chosen = {state for state in found.states if semantics.holds("can-choose", state)}
        (wanted,) = (p for p in instance.ir.properties if p.name == "can-choose")
        assert always_possible(found, chosen, wanted.by or ()) is possible

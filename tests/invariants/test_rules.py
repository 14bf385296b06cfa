"""On random runs of the specs, the rules for running code agree with the specs' own history."""

from itertools import pairwise
from random import Random

import pytest

from quorate.api.catalog import registry
from quorate.api.running.instances import under_python
from quorate.language.observable import observable
from quorate.language.observable.reported import ClaimTracker, ReportStyle, reported_semantics
from quorate.tests.depth import by_depth, shallow_cases
from quorate.tests.language.test_reported_twin import random_run

PAXOS = {"proposers": 2, "acceptors": 1, "learners": 1, "values": 2, "ballots": 3}
MULTI = {"acceptors": 2, "replicas": 1, "commands": 2}
COMMIT = {"participants": 2, "max_crashes": 2}
ZAB = {"servers": 2, "max_joins": 3, "max_transactions": 2, "max_crashes": 0, "capacity": 5}


class Calm:
    """A spec whose leaders never give up, and whose connections break only after a broadcast."""

    def __init__(self, semantics):
        self._semantics = semantics
        self.initial_states = semantics.initial_states

    def successors(self, state):
        values = dict(zip(self._semantics.variables, state, strict=True))
        steps = self._semantics.successors(state)
        if len(values.get("broadcasts", ())) >= values.get("joins", 0):
            return steps
        return [x for x in steps if x.label.action not in ("step_down", "break_connection")]


def runs_of(instance):
    """Each run as triples of a label, the state after it, and that state's variables."""
    semantics = observable(instance)
    for seed in range(by_depth(6, 60)):
        steps = random_run(Calm(semantics), Random(seed), 35)
        yield [(x, state, dict(zip(semantics.variables, state, strict=True))) for x, state in steps]


def comparable(variable, value):
    """A participant that aborts does not show if it has said No or was told. No claim asks."""
    if variable == "vote":
        return {node for node, vote in value.items() if vote and vote.name == "YES"}
    return value


@shallow_cases("paxos-system-*", "multi-paxos-*", "two-phase-*", "three-phase-*")
@pytest.mark.parametrize(
    ("name", "parameters", "derived"),
    [
        ("paxos-system", PAXOS, ["votes", "requested"]),
        ("multi-paxos", MULTI, ["accepted"]),
        ("zab", ZAB, ["primaries", "broadcasts"]),
        ("two-phase-commit-system", COMMIT, ["vote", "decisions"]),
        ("three-phase-commit-system", COMMIT, ["vote", "coordinator_has_failed"]),
    ],
)
def test_derived_variables_equal_the_specs(name, parameters, derived):
    instance = under_python(registry.find(name), parameters, ())
    tracker = ClaimTracker.of(instance)
    hidden = {*derived, "accepts"}
    seen = {variable: set() for variable in derived}
    for run in runs_of(instance):
        tracker.begin()
        for label, _, values in run:
            assert not tracker.observe({x: values[x] for x in values if x not in hidden}, label)
            for variable in derived:
                expected = comparable(variable, values[variable])
                assert comparable(variable, tracker.state[variable]) == expected
                seen[variable].add(values[variable])
    assert all(len(values) > 1 for values in seen.values())


@pytest.mark.parametrize("flaw", ["ignore_reported", "accept_without_check", "ballot_reuse"])
def test_paxos_claims_for_nodes_agree_with_the_specs(flaw):
    instance = under_python(registry.find("paxos-system"), PAXOS | {"max_crashes": 0}, (flaw,))
    original = reported_semantics(instance, ReportStyle())
    replaced = reported_semantics(instance, ReportStyle(hosts={"host": ()}))
    chosen = set()
    for run in runs_of(instance):
        for (_, _, before), (_, _, after) in pairwise(run):
            for name, claim in original.claims.items():
                states = (before, after) if claim.kind.of_steps else (after,)
                expected = original.truth(name, states)[0]
                actual = replaced.truth(name, states)[0]
                assert actual >= expected if name == "VotesSafe" else actual == expected, name
            chosen.add(replaced.truth("some-chosen", (after,))[0])
    assert chosen == {False, True}

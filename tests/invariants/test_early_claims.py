"""The claims for free nodes only: they hold in the specs, and `check` does not know them."""

from random import Random

import pytest

from quorate.api.catalog import registry
from quorate.api.running.instances import under_python
from quorate.language import UsageError, for_nodes, invariant
from quorate.language.observable import observable
from quorate.language.observable.reported import ClaimTracker, ReportStyle, reported_semantics
from quorate.language.values.labels import Trap
from quorate.tests.depth import by_depth, shallow_cases

RAFT = {"servers": 3, "values": 2, "max_term": 3, "max_log": 3, "max_messages": 6, "max_crashes": 1}
PAXOS = {"proposers": 2, "acceptors": 3, "learners": 1, "values": 2, "ballots": 3}
ZAB = {"servers": 2, "max_joins": 3, "max_transactions": 2, "max_crashes": 1, "capacity": 5}
COMMIT = {"participants": 2, "max_crashes": 2}
SPECS = {
    "raft": RAFT,
    "raft-snapshots": RAFT | {"max_compacted": 3, "max_transfers": 2},
    "raft-prevote": RAFT | {"pre_vote": True, "max_pre_votes": 4},
    "raft-membership": RAFT | {"values": 3, "membership": "single_server"},
    "paxos-system": PAXOS,
    "multi-paxos": {"acceptors": 2, "replicas": 1, "commands": 2},
    "zab": ZAB,
    "zab-zookeeper": ZAB,
    "zab-election": {"servers": 3},
    "two-phase-commit-system": COMMIT,
    "two-phase-commit-backup": COMMIT,
    "two-phase-commit-forgetting": COMMIT,
    "three-phase-commit-system": COMMIT,
    "three-phase-commit-quorum": {"sites": 3},
}
# The claims that these runs cannot judge, with the variables that only nodes would report.
UNJUDGED = {
    "raft-membership": {
        "UsesLatestConfiguration": {"configuration_in_use"},
        "SnapshotHasConfiguration": {"snapshot_configurations"},
        "elected-while-joint": set(),  # It applies only to joint consensus.
    },
}
WEIGHTS = {"DELIVER": 30, "INTERNAL": 10, "REQUEST": 10}  # With more faults, runs get nowhere.


def walk(semantics, random):
    state = random.choice(semantics.initial_states())
    yield None, state
    for _ in range(80):
        steps = [x for x in semantics.successors(state) if not isinstance(x.target, Trap)]
        if not steps:
            return
        [step] = random.choices(steps, [WEIGHTS.get(x.label.kind.name, 1) for x in steps])
        state = step.target
        yield step.label, state


@pytest.mark.slow
@shallow_cases("raft-snapshots", "paxos-system", "multi-paxos", "zab", "t*-phase-commit-system")
@pytest.mark.parametrize("name", SPECS)
def test_they_hold_on_random_runs_of_the_spec(name):
    model = registry.find(name)
    instance = under_python(model, SPECS[name], ())
    reported = reported_semantics(instance, ReportStyle(hosts={"host": ()}))
    early = {name for name, claim in reported.claims.items() if claim.is_for_nodes_only}
    assert early
    assert early.isdisjoint(model.properties)
    assert early.isdisjoint(reported_semantics(instance, ReportStyle()).claims)
    tracker = ClaimTracker(reported, reported.claims.keys() - early)
    semantics = observable(instance)
    for seed in range(by_depth(3, 20)):
        tracker.begin()
        for label, state in walk(semantics, Random(seed)):
            assert not tracker.observe(dict(zip(semantics.variables, state, strict=True)), label)
    unjudged = {claim: tracker.needs(claim) for claim in early ^ tracker.judged}
    assert unjudged == UNJUDGED.get(name, {})
    assert not tracker.undefined


def test_the_mark_stands_above_that_of_the_claim():
    with pytest.raises(UsageError, match="above @invariant"):

        @invariant
        @for_nodes(only=True)
        def claim(spec):
            return True

"""Flexible quorums are safe exactly when those of the two phases meet, in specs and in code."""

from __future__ import annotations

from itertools import combinations, product
from types import SimpleNamespace

import pytest
from hypothesis import HealthCheck, settings
from hypothesis.stateful import run_state_machine_as_test

from quorate.api.catalog import registry
from quorate.api.running.instances import build
from quorate.checkers.code.conformance import conform
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.stateful.machine import state_machine
from quorate.harness.replay import replay
from quorate.implementations import multi_paxos, paxos
from quorate.implementations.multi_paxos.serving import PaxosStore
from quorate.runtime.contract import LocalError
from quorate.runtime.node.config import ConfigError
from quorate.support.errors import UsageError
from quorate.tests.depth import by_depth
from quorate.tests.implementations.conforming import check_edges, listed, pair, violation
from quorate.traces import Outcome

ABSTRACT = "paxos-flexible"
SYSTEM = "paxos-system-flexible"
LOG = "multi-paxos-flexible"
AGREEMENT = {ABSTRACT: "Agreement", SYSTEM: "Agreement", LOG: "agreement"}
CODE = {SYSTEM: "paxos", LOG: "multi-paxos"}


def all_sizes(most):
    return [(n, *sizes) for n in range(1, most + 1) for sizes in product(range(1, n + 1), repeat=2)]


def all_meet(acceptors, first, second):
    pairs = product(combinations(range(acceptors), first), combinations(range(acceptors), second))
    return all(set(one) & set(other) for one, other in pairs)


def sized(name, acceptors, first, second, **more):
    model = registry.find(name)
    sizes = {"acceptors": acceptors, "phase_1_quorum": first, "phase_2_quorum": second}
    return build(model, {**model.instances[0].parameters, **sizes, **more}, ())


@pytest.mark.slow
@pytest.mark.parametrize(
    "sizes", by_depth([(3, 2, 1), (3, 3, 1), (3, 1, 2), (3, 1, 3)], all_sizes(4)), ids=str
)
@pytest.mark.parametrize("name", AGREEMENT)
def test_agreement_holds_exactly_when_the_quorums_meet(name, sizes):
    instance = sized(name, *sizes, allows_disjoint=True)
    result = explore(instance, properties=[AGREEMENT[name]], symmetry=True, once=True)
    assert result.verdict.value == ("holds" if all_meet(*sizes) else "violated")
    if result.violations and name in CODE:
        adapter = registry.find(name).adapter(CODE[name])
        trace = result.violations[0].trace
        replayed = replay(
            trace, instance.evaluator(), adapter, ir=instance.ir, universe=instance.universe
        )
        assert replayed.outcome is Outcome.REPRODUCED


def test_majorities_give_the_counts_of_paxos():
    result = explore(sized(ABSTRACT, 3, 2, 2), properties=["voting"], once=True)
    assert not result.violations
    assert (result.distinct_states, result.generated_states) == (3921, 23563)


@pytest.mark.parametrize(("sizes", "reason"), [((3, 1, 2), "unsafe"), ((3, 4, 1), "may exceed")])
def test_the_spec_refuses_wrong_sizes(sizes, reason):
    with pytest.raises(UsageError, match=reason):
        sized(ABSTRACT, *sizes)


@pytest.mark.parametrize(
    ("core", "options"),
    [
        (paxos.Proposer, paxos.PaxosOptions),
        (paxos.Learner, paxos.PaxosOptions),
        (multi_paxos.PaxosReplica, multi_paxos.MultiPaxosOptions),
    ],
)
def test_a_core_starts_exactly_when_the_quorums_meet(core, options):
    for acceptors, first, second in all_sizes(6):
        arguments = (
            "a",
            "abcdef"[:acceptors],
            options(phase_1_quorum=first, phase_2_quorum=second),
        )
        if all_meet(acceptors, first, second):
            core(*arguments)
        else:
            with pytest.raises(LocalError, match="need not meet"):
                core(*arguments)
    with pytest.raises(LocalError, match="need not meet"):
        core("a", "abc", options(phase_2_quorum=1))
    for size in (0, 4):
        with pytest.raises(LocalError, match="from 1 to 3"):
            core("a", "abc", options(phase_1_quorum=size, allows_disjoint=True))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "instance", "counts", "flaw"),
    [
        (SYSTEM, "crash", (190, 1190), "phase_1_majority"),
        (LOG, "two-acceptors", (268, 528), "phase_2_majority"),
    ],
)
def test_the_cores_take_every_edge_unless_they_count_majorities(name, instance, counts, flaw):
    small = pair(name, listed(name, instance))
    check_edges(*small, *counts)
    assert conform(*small, flaws=(flaw,)).divergences


@pytest.mark.slow
@pytest.mark.parametrize("name", CODE)
def test_a_simulated_cluster_is_safe_and_settles(name):
    assert violation(name, seeds=by_depth(1, 20)) is None


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore::quorate.checkers.specs.stateful.target.PoorCoverageWarning")
@pytest.mark.parametrize("name", AGREEMENT)
def test_hypothesis_runs_the_spec_and_its_core(name):
    model = registry.find(name)
    machine = state_machine(
        model.spec,
        properties={AGREEMENT[name]: model.outside[AGREEMENT[name]]},
        against=model.adapter(CODE[name]) if name in CODE else None,
        folder=None,
        **model.instance("one-vote").parameters,
    )
    amounts = settings(
        max_examples=by_depth(5, 100),
        stateful_step_count=40,
        deadline=None,
        database=None,
        derandomize=True,
        suppress_health_check=list(HealthCheck),
    )
    run_state_machine_as_test(machine, settings=amounts)


def test_the_served_store_keeps_majorities():
    with pytest.raises(ConfigError, match="majorities"):
        PaxosStore(SimpleNamespace(options={"phase_1_quorum": 3, "phase_2_quorum": 1}))

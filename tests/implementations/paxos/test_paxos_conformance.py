"""The Paxos cores and their specs, in both directions, on every edge of small state graphs.

From the spec: the cores take each of its steps, with the same result. From the cores: a step that
the spec does not allow is refused, changes nothing, or is another step of the spec.
"""

from __future__ import annotations

import pytest

from quorate.api.catalog import registry
from quorate.api.catalog.built_in import CORPUS
from quorate.api.running import replay
from quorate.api.running.instances import build
from quorate.checkers.code.conformance import ConformanceVerdict, Divergence, conform
from quorate.harness.replay import follow
from quorate.implementations import multi_paxos
from quorate.implementations.multi_paxos.adapter import MultiPaxosSession
from quorate.tests.depth import by_depth, quick_cases, sample, when_deep
from quorate.tests.implementations.conforming import (
    case,
    check_edges,
    check_walks,
    graphs,
    pair,
    with_each,
)
from quorate.traces import Outcome
from quorate.traces.claims.continuation import can_continue

SYSTEM = "proposers=1 acceptors=1 learners=1 values=1 ballots=1 max_crashes=0"
COPIES = f"{SYSTEM} ballots=2 duplicating=true"
CRASH = "max_crashes=1 proposers_crash=true"
LOSS = "lossy=true promises_again=true"
LOG = "acceptors=3 replicas=1 commands=1 ballots=2 slots=2"
DISKS = f"{LOG} slots=1 max_losses=1"
REJOINS = "mark_nonvoting_rejoin"

# States and edges are those of the explorer, without symmetry; it counts an initial state more.
GRAPHS = graphs(
    case("paxos-system/loss", f"{SYSTEM} {CRASH} {LOSS}", 217, 931),
    case("multi-paxos/one-ballot", f"{LOG} ballots=1", 509, 1572),
    case("multi-paxos/old-votes-and-gaps", f"{LOG} acceptors=2", 886, 2157),
    case("multi-paxos/majorities-differ", f"{LOG} slots=1", 3057, 8356),
    case("multi-paxos-disk-loss/correct", f"{DISKS} acceptors=2", 381, 709),
    case("multi-paxos-disk-loss/rejoins", f"{DISKS} ballots=1", 282, 598, flaws=REJOINS),
    edges=600,
)


@pytest.mark.slow
@pytest.mark.parametrize(("model", "settings", "flaws", "states", "edges"), GRAPHS)
def test_the_cores_take_every_edge(model, settings, flaws, states, edges) -> None:
    assert check_edges(*pair(model, settings, flaws), states, edges).forbidden.attempts == 0


@pytest.mark.slow
@pytest.mark.parametrize(
    ("settings", "states", "edges"),
    [
        (f"{COPIES} {CRASH}", 173, 826),
        *when_deep(
            (f"{COPIES} proposers=2", 117, 618),
            (f"{COPIES} proposers=2 acceptors=2 values=2 ballots=1", 69, 372),
        ),
    ],
)
def test_the_cores_do_what_the_system_spec_allows_and_nothing_else(settings, states, edges) -> None:
    assert (
        check_edges(*pair("paxos-system", settings), states, edges, beyond=True).forbidden.attempts
        > 0
    )


@pytest.mark.slow
def test_replicas_do_what_the_spec_allows_and_repeat_promises(monkeypatch) -> None:
    monkeypatch.delattr(MultiPaxosSession, "options")  # This leaves the core's defaults.
    slots, counts = by_depth((1, (69, 45)), (2, (315, 156)))
    found = conform(*pair("multi-paxos", f"{LOG} acceptors=1 slots={slots}"), beyond=True)
    assert (found.transitions.driven, found.transitions.states) == counts
    # A candidate that misses a promise asks again, and is answered again; the spec has no second
    # request. Its leader leads by then, and needs no promise, or is not the one that is promised.
    assert found.divergences
    assert all(map(repeats_a_promise, found.divergences))


@pytest.mark.slow
def test_replicas_that_promise_once_do_nothing_beyond_the_spec() -> None:
    small = pair("multi-paxos", f"{LOG} acceptors=1 slots=1")
    assert check_edges(*small, 45, 69, beyond=True).forbidden.attempts > 0


def test_a_candidate_that_cannot_ask_again_takes_a_higher_ballot() -> None:
    options = multi_paxos.MultiPaxosOptions(promises_again=False)
    replica = multi_paxos.PaxosReplica("a", "abc", options)
    replica.handle(multi_paxos.TakeOver(0))
    replica.handle(multi_paxos.TimedOut(multi_paxos.PaxosTimer.ELECTION))
    assert replica.leadership.ballot.round == 1


@pytest.mark.slow
def test_a_leader_that_counts_too_few_promises_goes_beyond_the_graph() -> None:
    sizes = "ballots=1 slots=1 phase_1_quorum=3 phase_2_quorum=1"
    small = pair("multi-paxos-flexible", f"{LOG} {sizes}")
    found = conform(*small, flaws=("phase_1_majority",), beyond=True)
    assert {one.label.action for one in found.divergences} == {"lead"}


@pytest.mark.slow
def test_with_repeated_promises_replicas_do_nothing_beyond_the_spec() -> None:
    small = pair("multi-paxos-repeats", f"{LOG} acceptors=1 slots=1 promises_again=true")
    assert check_edges(*small, 69, 163, beyond=True).forbidden.attempts > 0


def repeats_a_promise(found: Divergence) -> bool:
    assert found.label is not None
    given = dict(found.label.parameters)
    max_bal = found.state[0]
    again = (
        found.label.action == "phase_1b" and max_bal[given["acceptor"]] == given["prepare"].ballot
    )
    return found.beyond and again


@pytest.mark.slow
def test_an_acceptor_that_does_not_check_parts_from_the_graph() -> None:
    found = conform(*pair("paxos-system", COPIES), flaws=("accept_without_check",))
    assert 0 < found.transitions.driven < found.transitions.edges
    assert {one.label.action for one in found.divergences if one.label} == {"receive_accept"}
    assert any("max_bal[acceptor1]" in one.reason for one in found.divergences)
    assert found.agreement is ConformanceVerdict.DIVERGED


@pytest.mark.slow
def test_a_replica_that_skips_gaps_goes_beyond_the_graph() -> None:
    small = pair("multi-paxos", f"{LOG} acceptors=1 ballots=1")
    assert conform(*small).agreement is ConformanceVerdict.CONFORMS
    found = conform(*small, flaws=("multi_gap_skip",), beyond=True)
    assert any("changes last_slot[replica1], executed" in one.reason for one in found.divergences)


LARGE = f"{COPIES} {CRASH} {LOSS} proposers=2 acceptors=3 learners=2 values=2 ballots=3"
LARGE_LOG = f"{LOG} replicas=2 commands=2"
WALKS = [
    case("paxos-system/correct", f"{LARGE} max_crashes=2", 4, 25),
    *with_each("paxos-system", LARGE, 4, 25, *sample(registry.find("paxos-system").flaws, 1)),
    *with_each("multi-paxos", LARGE_LOG, 4, 25, "", *sample(registry.find("multi-paxos").flaws, 1)),
    *with_each("multi-paxos-disk-loss", f"{LOG} commands=2 max_losses=2", 8, 30, "", REJOINS),
]


@quick_cases("multi-paxos-disk-loss/correct")
@pytest.mark.parametrize(("model", "settings", "flaws", "walks", "steps"), WALKS)
def test_the_cores_follow_random_walks(model, settings, flaws, walks, steps) -> None:
    check_walks(*pair(model, settings, flaws), walks, steps)


STUCK = [
    ("paxos-system/P20-lossy-phase1-no-retry", "time_out"),
    ("paxos-system/P08-accept-gt", "receive_accept"),
]


@pytest.mark.slow
@pytest.mark.parametrize(("name", "action"), sample(STUCK, 1))
def test_where_a_flaw_stops_all_progress_correct_code_goes_on(name: str, action: str) -> None:
    loaded = replay.load(CORPUS / f"{name}.itf.json")
    trace = loaded.trace
    implementation = "paxos"
    assert replay.run(loaded, implementation).outcome is Outcome.REPRODUCED
    result = replay.run(loaded, f"{implementation}{replay.CORRECT}")
    assert result.outcome is Outcome.NOT_REPRODUCED
    assert f"{action}(" in result.reason

    assert can_continue(trace, loaded.instance.evaluator(), loaded.instance.ir) is None
    correct = build(loaded.model, trace.meta.parameters, ())
    longer = can_continue(trace, correct.evaluator(), correct.ir)
    assert longer is not None
    adapter = loaded.model.adapter(implementation)
    flawed = follow(longer, adapter, ir=correct.ir, flaws=trace.meta.flaws)
    assert flawed.step > len(trace.labels)
    assert flawed.label is not None
    assert flawed.label.action == action

"""The core takes the same steps as each layer of the spec, with and without flaws."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import Any

import pytest

from quorate.api.catalog import registry
from quorate.checkers.code.conformance import conform
from quorate.harness.adapter import StepRefused
from quorate.harness.replay import replay
from quorate.implementations.raft import Accepted, Apply, Command, RaftCore
from quorate.language import Instance
from quorate.language.evaluation.evaluator import IREvaluator
from quorate.language.ir.nodes import Const, Fairness, Kind, Property, PropertyKind
from quorate.language.ir.types import BOOL
from quorate.language.values.labels import Label
from quorate.tests.depth import by_depth, quick_cases, sample, shallow_cases, when_deep
from quorate.tests.implementations.conforming import (
    case,
    check_edges,
    check_walks,
    graphs,
    listed,
    pair,
    with_each,
)
from quorate.traces.differences import state_differences
from quorate.traces.partial_states import Named
from quorate.traces.trace import Outcome, Trace, TraceMeta, stored

# Small instances: every edge of the state graph

TWO = "servers=2 values=1 max_term=1 max_log=1 max_messages=1 max_crashes=0 heartbeats=false"
THREE = f"{TWO} servers=3 max_messages=2"
FAULTS = "max_crashes=1 lossy=true"
PRE_VOTE = "pre_vote=true max_pre_votes=1"
READ_INDEX = "reads=read_index max_calls=1 max_reads=1"
LEASE = "reads=lease max_calls=1 election_timeout=2 clock_drift=1 max_time=1"
SNAPSHOT = "max_compacted=1 max_transfers=1"
SINGLE = "values=2 max_log=2 membership=single_server"
JOINS = f"{SINGLE} newcomers=1"
POLLING = f"{TWO} {PRE_VOTE} max_log=0"
COMPACTING = f"{TWO} {SNAPSHOT} {FAULTS} max_messages=2"
FULL = f"{TWO} {SNAPSHOT} max_log=2 max_executions=2"
ONE_LOG = listed("raft-sessions", "one-log")

GRAPHS = graphs(
    case("raft/terms", f"{THREE} max_term=2 max_log=0", 82, 117),
    case("raft/entry", THREE, 604, 1200),
    case("raft/terms-and-entry", f"{THREE} max_term=2", 3010, 6204),
    case("raft/two-leaders", f"{TWO} max_messages=2", 142, 312, flaws="majority_half"),
    case("raft-votes/split", f"{TWO} max_log=0 max_messages=2 max_crashes=1", 90, 154),
    case("raft-prevote/heartbeats", f"{POLLING} heartbeats=true check_quorum=true", 79, 164),
    case("raft-prevote/stop", f"{POLLING} {FAULTS} max_pre_votes=2 crash_stop=true", 377, 1716),
    case("raft-reads/read-index", f"{TWO} {READ_INDEX} max_crashes=1", 312, 594),
    case("raft-reads/lease", f"{TWO} {LEASE} max_time=2", 268, 462),
    case("raft-sessions/correct", ONE_LOG, 167, 171),
    case("raft-sessions/duplicates", ONE_LOG, 417, 431, flaws="no_client_dedup"),
    case("raft-snapshots/faults", COMPACTING, 216, 568),
    case("raft-snapshots/sent", listed("raft-snapshots", "a-snapshot"), 3121, 8553),
    case("raft-snapshots/two", f"{COMPACTING} max_log=2 max_compacted=2", 1074, 4002),
    case("raft-membership/single", f"{TWO} {SINGLE} max_messages=2", 192, 364),
    case("raft-membership/joint", f"{TWO} {SINGLE} membership=joint", 95, 130),
    case("raft-membership/at-apply", f"{TWO} {SINGLE} max_applied=2", 207, 358),
    case("raft-membership/joins", f"{TWO} {JOINS} max_messages=2 check_quorum=true", 288, 582),
    case("raft-full/joins", f"{FULL} {JOINS}", 240, 510),
    case("raft-full/crash", f"{FULL} {PRE_VOTE} max_crashes=1", 830, 1878),
    case("raft-full/read-index", f"{FULL} {PRE_VOTE} {JOINS} {READ_INDEX}", 1442, 3392),
    case("raft-full/lease", f"{FULL} {LEASE} max_log=1", 124, 209),
    case("raft-full/lease-and-change", f"{FULL} {JOINS} {LEASE}", 4400, 13012),
    case("raft-full/joint", f"{FULL} {JOINS} values=3 membership=joint", 1624, 3326),
    case("raft-full/at-apply", f"{TWO} {SINGLE} max_applied=2 max_executions=2", 207, 354),
    edges=200,
)


@pytest.mark.slow
@pytest.mark.parametrize(("model", "settings", "flaws", "states", "edges"), GRAPHS)
def test_the_core_takes_every_edge(
    model: str, settings: str, flaws: str, states: int, edges: int
) -> None:
    check_edges(*pair(model, settings, flaws), states, edges)


@pytest.mark.slow
def test_with_pre_vote_only_timeouts_exceed_the_bounds() -> None:
    found = conform(*pair("raft-prevote", POLLING), beyond=True)
    assert found.transitions.driven == found.transitions.edges
    assert found.forbidden.attempts > 30
    assert {one.label.action for one in found.divergences if one.label} == {"time_out"}
    assert all(one.beyond for one in found.divergences)


def explore(instance: Instance, adapter: Any) -> Iterator[tuple[Named, Any, list[Label]]]:
    """Compare along every edge. Yield each state, a session in it, and its enabled steps."""
    semantics = instance.evaluator()
    names = [one.name for one in instance.ir.variables]
    (initial,) = semantics.initial_states()
    waiting = [(initial, adapter.start(dict(instance.parameters), ()))]
    seen = set()
    while waiting:
        state, session = waiting.pop()
        named = dict(zip(names, state, strict=True))
        assert not state_differences(named, session.project()), session.label
        if state not in seen:
            seen.add(state)
            transitions = semantics.successors(state)
            for transition in transitions:
                after = session.fork()
                after.apply(transition.label, {}, {})
                after.caused.clear()  # Saves copying it.
                waiting.append((transition.target, after))
            yield named, session, [transition.label for transition in transitions]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("heartbeats", "outcome"), [("true", Outcome.REPRODUCED), ("false", Outcome.INCONCLUSIVE)]
)
def test_the_heartbeat_timer_is_a_step_of_the_spec_for_each_peer(heartbeats, outcome) -> None:
    """A run stops after an election, which is fair if only deliveries have fairness."""
    settings = f"{THREE} {PRE_VOTE} max_pre_votes=2 heartbeats={heartbeats}"
    instance, adapter = pair("raft-prevote", settings)
    deliveries = tuple(one.name for one in instance.ir.actions if one.kind is Kind.DELIVER)
    never = Property("never", PropertyKind.EVENTUALLY, Const(BOOL, False), fairness=("fair",))
    fair = Fairness("fair", False, deliveries, None)
    ir = replace(instance.ir, fairness=(fair,), properties=(never,))
    spec = IREvaluator(ir, instance.universe)
    states = [*spec.initial_states()]
    labels = []
    kind = Kind.TIMEOUT
    while step := next((s for s in spec.successors(states[-1]) if s.label.kind is kind), None):
        states = [*states, step.target]
        labels = [*labels, step.label]
        kind = Kind.DELIVER
    meta = TraceMeta(
        "", parameters=stored(instance.parameters), property="never", property_kind="eventually"
    )
    trace = Trace(tuple(v.name for v in ir.variables), (*states,), (*labels,), meta, len(labels))
    result = replay(trace, spec, adapter, ir=ir, universe=instance.universe)
    assert (result.on, result.outcome) == ("implementation", outcome), result.reason
    assert ("HEARTBEAT" in result.reason) == (heartbeats == "false")


@pytest.mark.slow
def test_the_core_refuses_every_step_that_the_spec_forbids() -> None:
    """Stricter than `conform(beyond=True)`, which also accepts a step that is silently ignored."""
    settings = f"{TWO} {FAULTS} max_messages=2 heartbeats=true check_quorum=true"
    graph = list(explore(*pair("raft", settings)))
    edges = [label for _, _, enabled in graph for label in enabled]
    assert (len(graph), len(edges)) == (726, 3008)
    kinds = (Kind.TIMEOUT, Kind.REQUEST, Kind.INTERNAL, Kind.DELIVER)
    steps = {label for label in edges if label.kind in kinds}
    refused = set()
    out_of_bounds = set()
    for state, session, enabled in sample(graph, 150):
        trial = session.fork()
        for label in steps.difference(enabled):
            message = dict(label.parameters).get("message")
            if message is not None and message not in state["network"]:
                continue
            try:
                trial.apply(label, {}, {})
            except StepRefused:
                refused.add(label.action)
                assert not state_differences(state, trial.project()), label
            else:
                out_of_bounds.add(label.action)
                terms, logs, network = map(trial.project().get, ("current_term", "log", "network"))
                assert max(*terms.values(), *map(len, logs.values())) > 1 or len(network) > 2, label
                trial = session.fork()
    assert out_of_bounds == {"time_out", "client_request", "send_entries", "send_heartbeat"}
    assert refused == {label.action for label in steps}


# A core that has the right log, and tells its application something else

ONE = "servers=1 values=1 max_term=2 max_log=2 max_messages=1 max_crashes=1"
MISTAKES = {
    "not applied": (Apply, lambda effect: []),
    "applied twice": (Apply, lambda effect: [effect, effect]),
    "another command": (Apply, lambda effect: [replace(effect, command=Command(b"other"))]),
    "not accepted": (Accepted, lambda effect: []),
    "another index": (Accepted, lambda effect: [replace(effect, index=1)]),
    "another term": (Accepted, lambda effect: [replace(effect, term=1)]),
}


@pytest.fixture(scope="module")
def one_server():
    return pair("raft", ONE)


@pytest.mark.slow
def test_all_effects_of_the_core_are_compared(one_server):
    found = conform(*one_server)
    assert not found.divergences
    assert not found.comparison.unchecked_effects


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "spoil"), MISTAKES.values(), ids=MISTAKES)
def test_a_wrong_effect_is_a_divergence(one_server, monkeypatch, kind, spoil):
    handle = RaftCore.handle

    def spoilt(core, event):
        for effect in handle(core, event):
            yield from spoil(effect) if isinstance(effect, kind) else [effect]

    monkeypatch.setattr(RaftCore, "handle", spoilt)
    assert "instead of" in conform(*one_server).divergences[0].reason


# Large instances: random walks

MEDIUM = "servers=3 values=1 max_term=2 max_log=2 max_messages=5 max_crashes=1"
LARGE = f"{MEDIUM} max_term=3 max_log=3 batch=2"
ALL_FAULTS = "max_crashes=2 lossy=true duplicating=true check_quorum=true"
LONG_LEASE = f"{LEASE} max_calls=3 election_timeout=3 max_time=5"
MANY_READS = f"{READ_INDEX} max_calls=3 max_reads=3"
JOINT = "values=4 max_log=4 membership=joint max_crashes=0"
PRE_VOTES = f"{MEDIUM} {ALL_FAULTS} {PRE_VOTE} max_term=3 max_messages=6 max_pre_votes=6"
READS = f"{LARGE} {FAULTS} {READ_INDEX} max_log=2 max_calls=4 max_reads=4"
LEASES = f"{LARGE} {FAULTS} {LONG_LEASE} max_log=2 max_calls=4"
SESSIONS = f"{LARGE} values=2 max_term=2 max_messages=6 max_crashes=2 max_executions=3"
SNAPSHOTS = f"{LARGE} lossy=true max_crashes=2 max_compacted=3 max_transfers=3"
CHANGES = f"{LARGE} {JOINS} servers=4 values=4 max_log=4 max_messages=8"
BY_LOG = "membership=joint max_applied=4 elects_by_log=true"
EVERYTHING = (
    f"{LARGE} {FAULTS} {PRE_VOTE} {JOINS} max_log=3 max_messages=4 check_quorum=true "
    "max_pre_votes=4 max_compacted=3 max_transfers=2 max_executions=2"
)


BASE_FLAWS = registry.find("raft").flaws
LEASE_FLAWS = ("lease_ignores_skew", "lease_from_ack_time", "no_stickiness")
READ_FLAWS = sorted({*registry.find("raft-reads").flaws} - {*BASE_FLAWS, *LEASE_FLAWS})
PRE_VOTE_FLAWS = ("prevote_reply_low_term_dropped low_prevote_ignored", "leader_grants_prevote")
SNAPSHOT_FLAWS = ("snapshot_drops_suffix snapshot_ignores_commit_check", "snapshot_sets_term")

# The corpus replays a counterexample of each flaw on the code; these walks leave its path.
FLAWED = [
    *with_each("raft", MEDIUM, 2, 40, *BASE_FLAWS),
    *with_each("raft-prevote", PRE_VOTES, 2, 40, *PRE_VOTE_FLAWS),
    *with_each("raft-reads", READS, 1, 40, *READ_FLAWS),
    *with_each("raft-reads", LEASES, 1, 40, *LEASE_FLAWS),
    *with_each("raft-sessions", SESSIONS, 3, 60, "no_client_dedup"),
    *with_each("raft-snapshots", SNAPSHOTS, 3, 60, *SNAPSHOT_FLAWS),
]

WALKS = [
    case("raft/four", f"{LARGE} {ALL_FAULTS} servers=4 values=2 max_messages=9", 6, 40),
    case("raft-reads/lease", LEASES, 2, 40),
    case("raft-sessions/correct", SESSIONS, 3, 60),
    case("raft-snapshots/correct", SNAPSHOTS, 3, 60),
    case("raft-full/joint", f"{EVERYTHING} {MANY_READS} {JOINT}", *by_depth((1, 30), (20, 100))),
    *sample(FLAWED, 2),
    *when_deep(
        case("raft/three", MEDIUM, 6, 40),
        case("raft-full/lease", f"{EVERYTHING} {LONG_LEASE}", 1, 30),
        case("raft-prevote/correct", PRE_VOTES, 2, 40),
        case("raft-reads/read-index", READS, 2, 40),
        case("raft-membership/single", CHANGES, 2, 40),
        case("raft-membership/joint", f"{CHANGES} membership=joint", 2, 40),
        case("raft-membership/at-apply", f"{CHANGES} max_applied=4 max_crashes=0", 2, 40),
        case("raft-membership/by-log", f"{CHANGES} {BY_LOG}", 2, 40),
        case("raft-full/long-read-index", f"{EVERYTHING} {MANY_READS}", 20, 100),
        case("raft-full/long-lease", f"{EVERYTHING} {LONG_LEASE}", 20, 100),
        case("raft-full/long-stop", f"{EVERYTHING} {MANY_READS} crash_stop=true", 20, 100),
        case(
            "raft-full/flawed",
            f"{EVERYTHING} {JOINT}",
            1,
            30,
            flaws="snapshot_without_configuration",
        ),
    ),
]


@quick_cases("raft-snapshots/correct")
@shallow_cases(
    "raft/four", "raft-sessions/correct", "raft-snapshots/correct", "raft/vote_not_persisted"
)
@pytest.mark.parametrize(("model", "settings", "flaws", "walks", "steps"), WALKS)
def test_the_core_follows_random_walks(
    model: str, settings: str, flaws: str, walks: int, steps: int
) -> None:
    check_walks(*pair(model, settings, flaws), walks, steps)

"""The layers with fairness: renumbering invents no run, and the assumptions hide no mistake."""

from dataclasses import replace

import pytest

from quorate.api.catalog import registry
from quorate.api.catalog.built_in import CORPUS
from quorate.api.running.instances import build
from quorate.api.running.replay import load
from quorate.checkers.specs.explorer import explore
from quorate.harness.conformance import walk
from quorate.language import instantiate
from quorate.models.locks.service import LockService
from quorate.tests.depth import shallow_cases, when_deep
from quorate.tests.implementations.conforming import check_walks, listed, pair
from quorate.traces import TraceMeta


def highest_term(session):
    return max(site.core.current_term for site in session.sites.values())


def highest_round(session):
    return max(ballot.round for _, ballot in session.used())


@pytest.mark.parametrize(
    ("name", "highest"),
    [("raft-progress/split-vote", highest_term), ("paxos-progress/duel", highest_round)],
)
def test_the_numbers_of_the_code_rise_beyond_the_bounds_of_the_spec(name, highest):
    loaded = load(CORPUS / f"{name}.itf.json")
    trace = loaded.trace
    session = loaded.model.adapter(loaded.model.name).start(trace.meta.parameters, ())

    def take(steps):
        for at in steps:
            session.apply(trace.labels[at], trace.named(at), trace.named(at + 1))

    take(range(trace.loop))
    entered = session.project()
    for _ in range(10):
        before = highest(session)
        take(range(trace.loop, len(trace.labels)))
        assert session.project() == entered
        assert highest(session) > before


@pytest.mark.slow
@shallow_cases("paxos-progress-*")
@pytest.mark.parametrize(
    ("model", "settings"),
    [
        ("paxos-progress", "values=2 lossy=true max_crashes=3 proposers_crash=true"),
        ("raft-progress", "spread=false max_messages=8 max_crashes=1 max_early=9 one_way_cut=true"),
    ],
)
def test_code_that_never_renumbers_follows_random_runs(model, settings):
    first = registry.find(model).instances[0].name
    check_walks(*pair(model, f"{listed(model, first)} {settings}"), walks=2, steps=100)


def test_a_run_with_renumbered_tokens_is_a_run_of_the_lock_service():
    instance = build(registry.find("lock-service-progress"), {"clients": 2, "max_token": 3}, ())
    run = walk(instance.evaluator(), instance.ir, TraceMeta(model="locks"), steps=150, seed=1)
    service = LockService(clients=2, max_token=15)
    offset = 0

    def real(value):
        if hasattr(value, "token"):
            return replace(value, token=value.token + offset)
        return value + offset if isinstance(value, int) else value

    for at, label in enumerate(run.labels, 1):
        if label.action == "renumber":
            offset += 1
            for client in service.clients:
                if service.believed[client] == offset:
                    service.release(client)
        elif label.action != "ask":
            getattr(service, label.action)(*(real(value) for _, value in label.parameters))
        state = run.named(at)
        for name in ("leases", "messages", "accepted"):
            recent = {one for one in getattr(service, name) if one.token > offset}
            assert set(map(real, state[name])) == recent
        assert real(state["newest"]) == service.newest
        assert real(state["last"]) == max(service.last, offset)
        assert all(service.believed[c] == (t and real(t)) for c, t in state["believed"].items())
    assert offset > 3


@pytest.mark.parametrize(
    ("model", "entry", "flaws", "claim"),
    [
        ("paxos-progress", "one-proposer-two-acceptors", "accept_gt", "chooses_with_one"),
        *when_deep(("raft-progress", "stable-majority", "term_bump_keeps_vote", "elects")),
    ],
)
def test_a_flaw_breaks_the_claim_under_the_same_assumptions(model, entry, flaws, claim):
    instance, _ = pair(model, listed(model, entry), flaws)
    (violation,) = explore(instance, properties=[claim], workers=1).violations
    assert violation.property == claim
    assert violation.trace.is_lasso


@pytest.mark.parametrize(
    ("name", "fairness"),
    [
        ("distributed-lock-progress", "transfers_arrive"),
        ("ring-leader-election-progress", "all_start"),
    ],
)
def test_a_claim_fails_without_an_assumption(name, fairness):
    model = registry.find(name)
    (entry,) = model.instances
    unfair = type("Unfair", (model.spec,), {fairness: None})
    instance = instantiate(unfair, entry.parameters, (), model.outside)
    found = explore(instance, properties=entry.properties)
    assert [one.trace.is_lasso for one in found.violations] == [True]

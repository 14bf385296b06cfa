"""Percolator's cores against their spec, and on a driver in which every call is a message."""

import pytest
from hypothesis import Phase, settings
from hypothesis.stateful import run_state_machine_as_test

from quorate.api.catalog import registry
from quorate.checkers.specs.stateful.machine import SETTINGS, state_machine
from quorate.checkers.specs.stateful.target import UnshrunkFailure
from quorate.implementations.percolator import messages as m
from quorate.implementations.percolator.adapter import adapter
from quorate.implementations.percolator.core import ORACLE, RowServer
from quorate.invariants.percolator import claims
from quorate.models.percolator.spec import Percolator
from quorate.runtime.contract import Call, LocalError, Received, Reply
from quorate.tests.depth import by_depth, shallow_cases
from quorate.tests.implementations.conforming import (
    check_edges,
    check_walks,
    listed,
    pair,
    violation,
)
from quorate.tests.runtime.contract.driver import SYSTEMS, Driver

MODEL = registry.find("percolator")
FLAWED = [entry for entry in MODEL.instances if entry.flaws and entry.violates]
SAFETY = ("atomicity", "outcome_is_true", "snapshot_reads", "first_committer_wins")
TRANSFER = m.Commit((("a", "3"), ("b", "9")))


@pytest.mark.slow
@shallow_cases("concurrent-prewrites")
@pytest.mark.parametrize(
    "name", ["concurrent-prewrites", "duplicating", "lossy", "one-row", "safe-while-two-stay-down"]
)
def test_the_cores_take_every_step_of_the_spec(name):
    entry = MODEL.instance(name)
    instance, code = pair("percolator", listed("percolator", name))
    check_edges(instance, code, entry.distinct, entry.generated - 1)


@pytest.mark.slow
@pytest.mark.parametrize("faults", ["duplicating=true", "lossy=true clients_crash=true"])
def test_the_cores_follow_walks_with_three_transactions(faults):
    bounds = f"clients=3 rows=2 blind_writes=true max_crashes=1 {faults}"
    check_walks(*pair("percolator", bounds), by_depth(5, 200), 80)


@pytest.mark.parametrize("flawed", FLAWED, ids=lambda entry: entry.name)
def test_each_flaw_has_a_clean_pair(flawed):
    clean = [one for one in MODEL.instances if one.expected == "holds" and not one.flaws]
    same = [one for one in clean if one.parameters == flawed.parameters]
    assert any(flawed.violates in one.properties for one in same)


def run_hypothesis(examples, against):
    machine = state_machine(
        Percolator,
        properties={name: getattr(claims, name) for name in SAFETY},
        against=against,
        folder=None,
        clients=2,
        rows=2,
        blind_writes=True,
        concurrent_prewrites=True,
        max_crashes=1,
    )
    chosen = settings(
        SETTINGS,
        max_examples=examples,
        stateful_step_count=40,
        derandomize=True,
        phases=[Phase.generate],
        report_multiple_bugs=False,
    )
    run_state_machine_as_test(machine, settings=chosen)


@pytest.mark.slow
@pytest.mark.parametrize("against", [None, adapter], ids=["spec", "cores"])
def test_hypothesis_finds_no_mistake(against):
    run_hypothesis(by_depth(30, 500), against)


@pytest.mark.slow
def test_hypothesis_finds_a_row_that_takes_a_late_prewrite(monkeypatch):
    monkeypatch.setattr(RowServer, "_rolled_back_since", lambda self, start_ts: False)
    with pytest.raises(UnshrunkFailure, match="lock"):
        run_hypothesis(500, adapter)


def test_a_simulation_finds_no_mistake():
    assert violation("percolator", seeds=by_depth(5, 200), clients=3) is None


@pytest.fixture
def driver():
    """A system in which the transaction `t` has begun."""
    driver = Driver(SYSTEMS["percolator"])
    driver.call("t", m.Begin())
    return driver


@pytest.mark.parametrize("committed", [False, True])
def test_a_reader_waits_until_the_locks_of_a_dead_client_follow_its_primary(driver, committed):
    driver.feed("t", TRANSFER)
    driver.run(0, until=lambda: driver.cores["a"].write if committed else driver.cores["b"].lock)
    driver.cut.add("t")
    driver.start("b")
    driver.call("u", m.Begin())
    assert driver.cores["b"].lock == m.Lock(1, "a")
    values = [driver.call("u", m.Read(row)) for row in "ba"]
    assert values == (["9", "3"] if committed else [None, None])


def test_a_client_and_a_secondary_wait_for_the_primary(driver):
    driver.feed("t", Call("transfer", TRANSFER))
    driver.run(0, until=lambda: driver.cores["a"].write)
    driver.cut.add("a")
    driver.run(2000)
    assert "transfer" not in driver.answers
    assert driver.cores["b"].lock
    driver.cut.clear()
    driver.run(2000)
    assert driver.answers["transfer"] == Reply("transfer", True)
    assert driver.cores["b"].write == {1: 2}


@pytest.mark.parametrize(("row", "commits"), [("b", False), ("c", True)])
def test_concurrent_transactions_conflict_only_in_their_writes(driver, row, commits):
    driver.call("u", m.Begin())
    assert driver.call("t", TRANSFER) is True
    assert driver.call("u", m.Read("b")) is None
    assert driver.call("u", m.Commit(((row, "1"),))) is commits


def test_a_lost_question_to_the_oracle_is_repeated(driver):
    driver.feed("u", Call("begin", m.Begin()))
    driver.mail.clear()
    driver.run(1000)
    assert driver.answers["begin"] == Reply("begin", 2)


def test_a_late_start_timestamp_is_no_commit_timestamp(driver):
    driver.feed("t", TRANSFER)
    assert not driver.cores["t"].handle(Received(ORACLE, m.Timestamp(to_commit=False, ts=2)))


@pytest.mark.parametrize(
    "wrong",
    [m.Begin(), m.Read("z"), m.Commit(()), m.Commit((("z", "1"),)), m.Commit(2 * (("a", "1"),))],
    ids=["begun", "unknown-read", "no-write", "unknown-write", "written-twice"],
)
def test_a_wrong_request_leaves_the_transaction_usable(driver, wrong):
    with pytest.raises(LocalError):
        driver.feed("t", wrong)
    assert driver.call("t", TRANSFER) is True

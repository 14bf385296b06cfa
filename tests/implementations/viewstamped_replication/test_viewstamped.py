"""The core of Viewstamped Replication: against its spec, and running by its own timers."""

from contextlib import suppress
from random import Random

import pytest
from hypothesis import HealthCheck, settings
from hypothesis.stateful import run_state_machine_as_test

from quorate import api
from quorate.api.catalog import registry
from quorate.checkers.specs.stateful.machine import state_machine
from quorate.implementations.viewstamped_replication import messages as m
from quorate.implementations.viewstamped_replication.adapter import adapter
from quorate.implementations.viewstamped_replication.core import (
    Execute,
    SavedView,
    Status,
    Submit,
    TimerKind,
    ViewstampedReplica,
)
from quorate.runtime import contract as c
from quorate.tests.depth import by_depth, when_deep
from quorate.tests.implementations.conforming import check_walks, pair
from quorate.tests.runtime.contract.driver import ABC, Driver, System, each

MODEL = "viewstamped-replication"


def group(names=ABC):
    return Driver(System(each(ViewstampedReplica, names, names)))


def executed(replica):
    return replica.log[: replica.commit_number]


@pytest.mark.slow
@pytest.mark.parametrize("replicas", [3, *when_deep(4, 5)])
def test_the_core_follows_long_runs_of_the_spec(replicas):
    bounds = "operations=4 max_view=3 max_crashes=2 max_heartbeats=4 max_transfers=4"
    check_walks(*pair(MODEL, f"replicas={replicas} {bounds}"), by_depth(4, 30), 100)


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore::quorate.checkers.specs.stateful.target.PoorCoverageWarning")
@pytest.mark.parametrize("against", [None, adapter], ids=["spec", "core"])
def test_hypothesis_finds_no_violation(against):
    model = registry.find(MODEL)
    claims = {name: claim for name, claim in model.outside.items() if not model.is_witness(name)}
    machine = state_machine(
        model.spec, properties=claims, against=against, folder=None, operations=2
    )
    chosen = settings(
        max_examples=by_depth(10, 200),
        deadline=None,
        derandomize=True,
        suppress_health_check=list(HealthCheck),
    )
    run_state_machine_as_test(machine, settings=chosen)


def test_each_flaw_has_a_clean_instance_with_its_bounds():
    instances = registry.find(MODEL).instances
    for flawed in (entry for entry in instances if entry.violates):
        (clean,) = (e for e in instances if e.parameters == flawed.parameters and not e.flaws)
        assert flawed.violates in clean.properties


@pytest.mark.slow
@pytest.mark.parametrize(
    ("flaw", "claim", "given"),
    [
        ("votes_while_recovering", "Agreement", {"operations": 2}),
        *when_deep(("view_not_saved", "votes_are_kept", {"max_crashes": 2})),
    ],
)
def test_the_claims_without_a_flawed_instance_can_fail(flaw, claim, given, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    bounds = {"max_crashes": 1, "max_heartbeats": 0, "max_transfers": 0, **given}
    found = api.check(MODEL, bounds, flaws=[flaw], properties=[claim], workers=1)
    assert found.outcome == "violated"
    assert api.replay(found, against=MODEL).outcome.startswith("reproduced")


@pytest.mark.parametrize(("flaws", "kept"), [((), ["x"]), (("truncate_before_transfer",), [])])
def test_a_view_change_interrupts_the_transfer_to_a_replica_with_a_committed_operation(flaws, kept):
    replica = ViewstampedReplica("c", ABC, flaws=flaws)
    replica.handle(c.Received("a", m.Prepare(0, "x", 1, 0)))
    assert c.Send("b", m.GetState(1, 0)) in replica.handle(c.Received("b", m.Commit(1, 1)))
    assert replica.log == kept
    replica.handle(c.Received("a", m.StartViewChange(2)))
    replica.handle(c.Received("a", m.DoViewChange(2, ("x",), 0, 1)))
    assert replica.leads
    assert executed(replica) == kept


def test_a_deposed_primary_gives_up_its_call_and_the_end_of_its_log():
    driver = group()
    driver.cut = {"a"}
    driver.feed("a", c.Call("lonely", Submit("x")))
    driver.run(1000)
    assert driver.call("b", Submit("y")) == Execute(1, "y")
    driver.cut = set()
    driver.run(1000)
    assert driver.answers["lonely"].reason is c.RefusalReason.UNKNOWN
    assert driver.cores["a"].log == ["y"]
    assert driver.others == [Execute(1, "y")] * 3


def test_a_backup_acknowledges_a_commit_of_which_the_new_primary_does_not_know():
    replica = ViewstampedReplica("a", ABC)
    replica.handle(Submit("x"))
    assert replica.handle(c.Received("b", m.PrepareOk(0, 1))) == [Execute(1, "x")]
    effects = replica.handle(c.Received("b", m.StartView(1, ("x",), 0)))
    assert c.Send("b", m.PrepareOk(1, 1)) in effects


def test_a_new_view_is_on_disk_before_anything_is_sent():
    effects = ViewstampedReplica("b", ABC).handle(c.TimedOut(TimerKind.SUSPECT))
    assert effects[0] == c.Persist(SavedView(view=1, nonce=0), forced=True)


def test_the_responses_to_an_earlier_recovery_do_not_count():
    replica = ViewstampedReplica("b", ABC, [SavedView(view=0, nonce=1)])
    replica.handle(c.Start())
    for nonce, status in ((1, Status.RECOVERING), (2, Status.NORMAL)):
        for sender in "ac":
            replica.handle(c.Received(sender, m.RecoveryResponse(0, nonce, (), 0)))
        assert replica.status is status


def test_a_recovery_from_an_earlier_view_resumes_the_view_change():
    replica = ViewstampedReplica("c", ABC, [SavedView(view=1, nonce=0)])
    replica.handle(c.Start())
    replica.handle(c.Received("a", m.RecoveryResponse(0, 1, ("x",), 0)))
    effects = replica.handle(c.Received("b", m.RecoveryResponse(0, 1, (), 0)))
    assert c.Send("a", m.StartViewChange(1)) in effects
    assert not replica.handle(c.Received("a", m.Prepare(0, "y", 2, 0)))
    effects = replica.handle(c.Received("b", m.StartViewChange(1)))
    assert effects == [c.Send("b", m.DoViewChange(1, ("x",), 0, 0))]


def test_a_group_stops_when_a_majority_has_lost_its_memory():
    driver = group()
    driver.call("a", Submit("x"))
    driver.start("b")
    driver.start("c")
    driver.run(2000)
    assert {driver.cores[name].status for name in "bc"} == {Status.RECOVERING}


@pytest.mark.slow
@pytest.mark.parametrize("names", [ABC, tuple("abcde")], ids=len)
@pytest.mark.parametrize("seed", range(by_depth(3, 50)))
def test_a_group_agrees_and_goes_on_after_partitions_and_restarts(names, seed):
    random = Random(seed)
    driver = group(names)
    for turn in range(30):
        driver.cut = set(random.sample(names, random.randrange(3)))
        for name in names:
            with suppress(c.NotLeaderError):
                driver.feed(name, Submit(f"{name}{turn}"))
        failed = sum(core.status is Status.RECOVERING for core in driver.cores.values())
        if failed < len(names) // 2 and random.random() < 0.3:
            driver.start(random.choice(names))
        driver.run(random.randrange(500))
    driver.cut = set()
    driver.run(3000)
    driver.call("a", Submit("last"))
    driver.run(100)
    (log,) = {tuple(executed(core)) for core in driver.cores.values()}
    assert set(driver.others) == {Execute(*entry) for entry in enumerate(log, 1)}


@pytest.mark.parametrize("replicas", ["ab", "bcd", "abcc"])
def test_a_wrong_group_is_refused(replicas):
    with pytest.raises(c.LocalError, match="distinct replicas"):
        ViewstampedReplica("a", replicas)


@pytest.mark.parametrize(
    ("sender", "message"),
    [
        ("stranger", m.StartViewChange(1)),
        ("b", m.StartViewChange(1)),
        ("c", m.Prepare(0, "x", 1, 0)),
        ("c", m.DoViewChange(2, (), 0, 0)),
    ],
)
def test_a_message_from_another_configuration_is_refused(sender, message):
    replica = ViewstampedReplica("b", ABC)
    with pytest.raises(c.RemoteError):
        replica.handle(c.Received(sender, message))
    assert vars(replica) == vars(ViewstampedReplica("b", ABC))

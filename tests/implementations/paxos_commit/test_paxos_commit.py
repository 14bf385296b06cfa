"""The cores of Paxos Commit: beside their spec, and driven only by their own timers."""

import pytest
from hypothesis import HealthCheck, Phase, settings
from hypothesis.stateful import run_state_machine_as_test

from quorate.checkers.specs.stateful.machine import state_machine
from quorate.checkers.specs.stateful.target import UnshrunkFailure
from quorate.implementations.paxos_commit import Acceptor, Leader, ResourceManager
from quorate.implementations.paxos_commit import messages as m
from quorate.implementations.paxos_commit.adapters.system import adapter
from quorate.invariants.atomic_commitment import ac1, ac2, ac3
from quorate.models.paxos_commit.spec import PaxosCommit
from quorate.models.paxos_commit.system import PaxosCommitSystem
from quorate.runtime import contract
from quorate.tests.depth import by_depth
from quorate.tests.implementations.conforming import check_walks, pair
from quorate.tests.runtime.contract.driver import ABC, Driver, System, each

pytestmark = pytest.mark.filterwarnings(
    "ignore::quorate.checkers.specs.stateful.machine.PoorCoverageWarning"
)

ROLES = {"rms": ["r", "s"], "leaders": ["k", "l"]}
SITES = each(Acceptor, **ROLES) | each(Leader, "kl", **ROLES) | each(ResourceManager, "rs", **ROLES)
YES = m.CastVote(m.Value.PREPARED)
FAULTS = {"leaders": 2, "max_rms_down": 1, "max_acceptors_down": 1, "max_leaders_down": 1}


def run_hypothesis(spec, examples, **given):
    claims = {"AC1": ac1, "AC2": ac2, "AC3": ac3}
    machine = state_machine(spec, properties=claims, folder=None, acceptors=3, ballots=3, **given)
    chosen = settings(
        max_examples=examples,
        stateful_step_count=50,
        derandomize=True,
        deadline=None,
        phases=[Phase.generate],
        report_multiple_bugs=False,
        suppress_health_check=list(HealthCheck),
    )
    run_state_machine_as_test(machine, settings=chosen)


@pytest.mark.slow
def test_hypothesis_on_the_papers_spec():
    run_hypothesis(PaxosCommit, by_depth(10, 200), rms=2)


@pytest.mark.slow
def test_hypothesis_on_the_system_and_its_cores():
    run_hypothesis(PaxosCommitSystem, by_depth(10, 200), against=adapter, rms=2, **FAULTS)


def test_hypothesis_notices_a_leader_that_waits_for_all_acceptors(monkeypatch):
    monkeypatch.setattr(Leader, "_is_majority", lambda self, group: len(group) == 3)
    with pytest.raises(UnshrunkFailure, match=r"awaited|in_phase_1|messages"):
        run_hypothesis(PaxosCommitSystem, 300, against=adapter, rms=1, leaders=2)


@pytest.mark.slow
def test_the_cores_follow_random_runs_with_losses():
    bounds = "rms=2 acceptors=3 leaders=2 ballots=3 max_leaders_down=1 lossy=true"
    check_walks(*pair("paxos-commit-system", bounds), by_depth(5, 100), 80)


def after_votes(voters, cut):
    driver = Driver(System(SITES))
    driver.cut = set(cut)
    for name in voters:
        driver.feed(name, YES)
    driver.run(5000)
    return driver


def states(driver):
    return [driver.cores[name].report()["state"] for name in "rs"]


def test_without_faults_ballot_0_commits_and_no_timer_is_left():
    driver = after_votes("rs", cut="")
    assert driver.others == [m.Decided(is_commit=True)] * 2
    assert {state.mbal.round for state in driver.cores["a"].instances.values()} == {0}
    assert not driver.timers


def test_the_second_leader_commits_without_the_first_and_an_acceptor():
    assert states(after_votes("rs", cut="ka")) == ["committed", "committed"]


def test_a_silent_resource_manager_is_aborted():
    assert states(after_votes("r", cut="s")) == ["aborted", "working"]


def test_it_blocks_until_a_majority_is_back():
    driver = after_votes("rs", cut="ab")
    assert states(driver) == ["prepared", "prepared"]
    driver.cut = {"a"}
    driver.run(10_000)
    assert states(driver) == ["committed", "committed"]


def test_the_outcome_is_found_again_after_all_sites_have_restarted():
    driver = Driver(System(SITES))
    driver.feed("r", YES)
    driver.feed("s", YES)
    driver.run(5000, until=lambda: states(driver)[0] == "committed")
    driver.mail.clear()
    for name in SITES:
        driver.start(name)
    assert states(driver) == ["committed", "prepared"]
    driver.run(5000)
    assert states(driver) == ["committed", "committed"]


def test_a_restarted_leader_uses_no_ballot_again():
    driver = Driver(System(SITES))
    driver.feed("l", m.TakeOver(3))
    driver.start("l")
    with pytest.raises(contract.LocalError, match="past round 3"):
        driver.feed("l", m.TakeOver(3))


def test_copies_and_answers_of_earlier_ballots_make_no_majority():
    leader = Driver(System(SITES)).cores["k"]

    def accepted(acc, number):
        message = m.Phase2b(acc, "r", m.Ballot(number, "k"), m.Value.ABORTED)
        return leader.handle(contract.Received(acc, message))

    assert not accepted("a", 0)
    leader.handle(m.TakeOver(1))
    assert not accepted("b", 1)
    assert not accepted("b", 1)
    assert not accepted("c", 0)
    with pytest.raises(contract.RemoteError, match="stranger"):
        accepted("stranger", 1)
    assert contract.Send("s", m.Decided(is_commit=False)) in accepted("c", 1)


def test_a_leader_needs_to_know_the_resource_managers():
    with pytest.raises(contract.LocalError, match="`rms`"):
        Leader.open(contract.NodeSetup("k", ABC, {"leaders": ["k"]}))

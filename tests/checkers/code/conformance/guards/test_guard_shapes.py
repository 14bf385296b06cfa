"""The stage `guards` on the many ways in which people write a guard."""

# ruff: noqa: RUF012

from __future__ import annotations

from dataclasses import dataclass

import pytest

from quorate import api
from quorate.language import (
    Spec,
    action,
    choose,
    crash,
    deliver,
    invariant,
    request,
    require,
    restart,
    timeout,
)
from quorate.models.environment import UnorderedNetwork

from .test_guards import Server, attached, run, variant, verdicts, with_guards

pytestmark = pytest.mark.slow

__all__ = ["with_guards"]


def outcomes(session, spec):
    """The verdicts on careful code and on careless code. Only a missing guard may fail it."""
    found = []
    for is_careless in (False, True):
        result = run(variant(session, is_careless=is_careless), spec, {})
        found.append(verdicts(result))
        assert (result.agreement.value == "conforms") != ("missing" in found[-1].values())
    assert found[0].keys() == found[1].keys()
    return {name: (found[0][name], found[1][name]) for name in found[0]}


class Approvals(Spec):
    approved: set[bool] = set()
    done: set[bool] = set()

    @request
    def approve(self, job: bool) -> None:
        self.approved.add(job)

    @invariant
    def only_approved(self) -> bool:
        return self.done <= self.approved


class Worker(Server):
    is_careless = False

    def __init__(self):
        self.approved = set()
        self.done = set()

    def apply(self, label, before, after):
        getattr(self, label.action)(*(value for _, value in label.parameters), *label.choices)

    def approve(self, job):
        self.approved.add(job)

    def work(self, job):
        if self.is_careless or job in self.approved:
            self.done.add(job)


class Branching(Approvals):
    @action
    def work(self, job: bool) -> None:
        if job not in self.approved:
            require(False)
        self.done.add(job)


class Choosing(Approvals):
    @action
    def work(self) -> None:
        self.done.add(choose(self.approved))


@pytest.mark.parametrize(
    ("spec", "guard"), [(Branching, "job in self.approved"), (Choosing, "choose(self.approved)")]
)
def test_a_branch_and_an_empty_choice_are_guards(spec, guard):
    assert outcomes(Worker, spec) == {f"work: {guard}": ("kept", "missing")}


class Filtering(Approvals):
    @action
    def work(self) -> None:
        job = choose([False, True])
        require(job in self.approved)
        self.done.add(job)


def test_a_forbidden_choice_beside_an_allowed_one_is_a_doubt():
    def work(self, job):
        if self.approved:
            Worker.work(self, job)

    found = outcomes(variant(Worker, work=work), Filtering)
    assert found == {"work: job in self.approved": ("kept", "undecided")}


def test_code_that_gives_in_when_it_is_asked_again_is_a_doubt():
    def work(self, job):
        if job in self.approved or (self.is_careless and job in self.asked):
            self.done.add(job)
        self.asked = (*self.asked, job)

    session = variant(Worker, work=work, asked=(), hidden=("asked",))
    assert outcomes(session, Branching) == {"work: job in self.approved": ("kept", "undecided")}


class Failing(Branching):
    @invariant
    def only_approved(self) -> bool:
        return all(dict.fromkeys(self.approved, True)[job] for job in self.done)


def test_a_claim_that_raises_in_the_state_of_the_code_is_a_doubt():
    assert outcomes(Worker, Failing) == {"work: job in self.approved": ("kept", "undecided")}


@dataclass(frozen=True)
class Vote:
    granted: bool


@dataclass(frozen=True)
class Complaint:
    pass


class Election(UnorderedNetwork[Vote | Complaint]):
    is_backed: bool = False
    leads: bool = False

    @request
    def vote(self, granted: bool) -> None:
        self.is_backed = self.is_backed or granted
        self.send(Vote(granted))

    @deliver
    def count(self, message: Vote) -> None:
        self.receive(message)
        require(message.granted)
        self.leads = True

    @invariant
    def elected(self) -> bool:
        return self.is_backed or not self.leads


class Candidate(Worker):
    def __init__(self):
        self.network = set()
        self.is_backed = False
        self.leads = False

    def vote(self, granted):
        self.is_backed |= granted
        self.network.add(Vote(granted))

    def count(self, message):
        self.network.remove(message)
        self.leads |= message.granted or self.is_careless


def test_a_guard_on_the_content_of_a_message_is_tested():
    assert outcomes(Candidate, Election) == {"count: message.granted": ("harmless", "missing")}


def test_an_action_that_is_switched_off_is_not_asked_for_outside_the_design():
    asked = set()

    def apply(self, label, before, after):
        asked.add(label.action)
        if label.action != "lose":
            Candidate.apply(self, label, before, after)
        if label.action == "count" and not label.parameters[0][1].granted:
            self.network.add(Complaint())

    result = run(variant(Candidate, apply=apply), Election, {})
    assert verdicts(result) == {"count: message.granted": "harmless"}
    assert asked == {"vote", "count"}


class Window(Spec):
    in_flight: set[bool] = set()

    @request
    def launch(self, job: bool) -> None:
        require(len(self.in_flight) < 1)
        self.in_flight.add(job)

    @invariant
    def narrow(self) -> bool:
        return len(self.in_flight) <= 1


def test_a_limit_on_a_variable_with_the_name_of_a_network_is_tested():
    class Sender(Worker):
        def __init__(self):
            self.in_flight = set()

        def launch(self, job):
            if self.is_careless or not self.in_flight:
                self.in_flight.add(job)

    assert outcomes(Sender, Window) == {"launch: len(self.in_flight) < 1": ("kept", "missing")}


class Standby(Spec):
    up: bool = True
    is_fresh: bool = True
    serves: bool = False
    has_taken_over: bool = False

    @crash
    def fail(self) -> None:
        require(self.up and self.is_fresh)
        self.up = False
        self.is_fresh = False
        self.serves = False

    @restart
    def recover(self) -> None:
        require(not self.up)
        self.up = True

    @request
    def serve(self) -> None:
        require(self.up and self.is_fresh)
        self.serves = True

    @timeout
    def take_over(self) -> None:
        require(not self.up)
        self.has_taken_over = True

    @invariant
    def one_serves(self) -> bool:
        return not (self.has_taken_over if self.is_fresh else self.serves)


class Pair(Worker):
    def __init__(self):
        self.up = self.is_fresh = True
        self.serves = self.has_taken_over = False

    def fail(self):
        self.up = self.is_fresh = self.serves = False

    def recover(self):
        self.up = True

    def serve(self):
        assert self.up
        self.serves |= self.is_fresh or self.is_careless

    def take_over(self):
        self.has_taken_over |= not self.up or self.is_careless


def test_guards_on_what_a_crash_changes_are_tested_while_everybody_is_up():
    assert outcomes(Pair, Standby) == {
        "serve: self.is_fresh": ("kept", "missing"),
        "take_over: not self.up": ("kept", "undecided"),
    }


MODULE = r"""
---- MODULE Work ----
EXTENDS Naturals
VARIABLES approved, done, NETWORK
Init == approved = {} /\ done = {} /\ NETWORK = {}
approve(j) == /\ approved' = approved \cup {j} /\ UNCHANGED done
              /\ NETWORK' = NETWORK \cup {[type |-> "go", job |-> j]}
Do(j) == done' = done \cup {j} /\ UNCHANGED <<approved, NETWORK>>
Rest == UNCHANGED <<approved, NETWORK>>
work(j) == BODY
Next == \E j \in 0..1: approve(j) \/ work(j)
Inv == done \subseteq approved
====
"""


@pytest.mark.parametrize(
    ("network", "body", "verdict"),
    [
        ("msgs", r"IF j \in approved THEN Do(j) ELSE FALSE", "missing"),
        ("msgs", r"IF j \notin approved THEN FALSE ELSE Do(j)", "missing"),
        ("msgs", r"Do(j) /\ done' \subseteq approved", "missing"),
        ("msgs", r"done' \in {done \cup {x}: x \in approved \cap {j}} /\ Rest", "missing"),
        ("msgs", r"""(\E m \in msgs: m.type = "go" /\ j \in approved) /\ Do(j)""", "missing"),
        ("msgs", r"""(\E m \in msgs: m.type = "go" /\ m.job = j) /\ Do(j)""", None),
        ("msgs", r"""IF [type |-> "go", job |-> j] \notin msgs THEN FALSE ELSE Do(j)""", None),
        ("bus", r"""[type |-> "go", job |-> j] \in bus /\ Do(j)""", "undecided"),
    ],
)
def test_the_guards_of_a_module(network, body, verdict, tmp_path):
    (tmp_path / "Work.tla").write_text(MODULE.replace("NETWORK", network).replace("BODY", body))
    (tmp_path / "Work.cfg").write_text("INIT Init NEXT Next INVARIANT Inv CHECK_DEADLOCK FALSE")
    adapter = attached(variant(Worker, is_careless=True))
    result = api.conform(
        tmp_path / "Work.tla", against=adapter, stages=["guards"], trace_dir=tmp_path / "traces"
    )
    assert list(verdicts(result.evidence.result).values()) == [verdict] * bool(verdict)

"""`quorate review` on weaknesses that lie just beyond an instance, or in its assumptions."""

import re
import shlex
from pathlib import Path

import pytest

from quorate.checkers.specs.review import engine, nearby
from quorate.tests.depth import by_depth

HEAD = """
from typing import Annotated
from quorate.language import *
from quorate.models.environment import UnorderedNetwork
"""
EPOCHS = """
class Epochs(Spec):
    max_takeovers: int = parameter(1)
    epoch: int = 0
    token: int | None = None
    stale_write: bool = False

    @action
    def begin(self) -> None:
        require(self.token is None)
        self.token = self.epoch

    @timeout
    def take_over(self) -> None:
        within(self.epoch < self.max_takeovers, "more takeovers")
        self.epoch += 1

    @action
    def write(self) -> None:
        require(self.token is not None)
        if self.token % 2 == self.epoch % 2:
            self.stale_write = self.token != self.epoch
        self.token = None

    @invariant
    def fenced(self) -> bool:
        return not self.stale_write
"""
ASSUME = '''
    @assume
    def allowed(self) -> bool:
        """Only some sizes are meant."""
        return {}
'''
MANIFEST = """
model = {{ name = "spec", title = "A spec", spec = "spec:{}" }}
[[instances]]
name = "small"
parameters = {{}}
"""
KNOWN = """
[[instances]]
name = "known"
parameters = {{ {} }}
expected = "violated"
violates = "{}"
"""


@pytest.fixture
def review(quorate):
    files = {}  # a module is loaded only once

    def run(text):
        file = files.setdefault(text, f"spec{len(files) or ''}.py")
        Path(file).write_text(HEAD + text)
        return quorate("review", file, "--time-limit", 600, "--json", "-")

    return run


def first(ran):
    finding = ran.json["findings"][0]
    return ran.status, finding["kind"], finding["subject"], finding["change"]


def answers(ran):
    return {one["change"]: one["answer"] for one in ran.json["nearby"]}


@pytest.mark.slow
@pytest.mark.parametrize("bound", by_depth(["1"], ["1", "parameter(1)"]))
def test_a_violation_with_a_larger_bound_comes_first_and_its_command_shows_it(
    review, quorate, bound
):
    ran = review(EPOCHS.replace("parameter(1)", bound))
    assert first(ran) == (1, "larger", "fenced", "max_takeovers=2")
    again = quorate(*shlex.split(ran.json["findings"][0]["command"])[1:], "--workers", 1)
    assert (again.status, "fenced" in again.out) == (1, True)


@pytest.mark.slow
def test_the_report_opens_with_such_a_violation_unless_the_manifest_expects_it(review, quorate):
    Path("spec.py").write_text(HEAD + EPOCHS)
    Path("manifest.toml").write_text(MANIFEST.format("Epochs"))
    ran = quorate("report", "spec.py", "--out", "-", "--workers", 1, "--trials", 600)
    assert "fenced holds in small, but is broken with max_takeovers=2" in ran.out
    command = "--instance small --set max_takeovers=2 --property fenced</code>"
    assert command in re.sub("</?span>", "", ran.out)
    known = KNOWN.format("max_takeovers = 2", "fenced")
    Path("manifest.toml").write_text(MANIFEST.format("Epochs") + known)
    assert review(EPOCHS).status == 0


@pytest.mark.slow
def test_no_change_is_said_to_hold_if_a_part_of_it_violates_a_claim(quorate):
    more = """
    nodes: Nodes

    @invariant
    def issued(self) -> bool:
        return self.token is None or self.token <= self.epoch
"""
    Path("spec.py").write_text(HEAD + EPOCHS + more)
    ran = quorate("review", "spec.py", "--set", "nodes=1", "--time-limit", 600)
    assert "The claims also hold with\n  nodes=2\n" in ran.out


@pytest.mark.slow
@pytest.mark.parametrize("bound", by_depth(["LAST"], ["LAST", "1"]))
def test_a_bound_that_cannot_be_raised_is_named(review, bound):
    ran = review("LAST = 1\n" + EPOCHS.replace("self.max_takeovers", bound))
    assert answers(ran)[f"a higher bound than `self.epoch < {bound}`"] == "not checked"


@pytest.mark.slow
def test_a_size_that_is_ruled_out_is_skipped_for_the_next(review):
    assert answers(review(EPOCHS + ASSUME.format("self.max_takeovers == 1"))) == {}
    ran = review(EPOCHS + ASSUME.format("self.max_takeovers % 2 == 1"))
    assert first(ran) == (1, "larger", "fenced", "max_takeovers=3")


@pytest.mark.slow
def test_an_overflow_is_no_violation_and_hides_none(review):
    ran = review(EPOCHS.replace("epoch: int", "epoch: Annotated[int, between(0, 1)]"))
    assert (ran.status, answers(ran)) == (0, {"max_takeovers=2": "not checked"})
    assert any(one["kind"] == "unchecked_nearby" for one in ran.json["limits"])
    early = """
    spare: Annotated[int, between(0, 1)] = 0

    @action
    def fill(self) -> None:
        self.spare = self.max_takeovers
"""
    assert first(review(EPOCHS + early)) == (1, "larger", "fenced", "max_takeovers=2")


VOTES = """
class Votes(Spec):
    nodes: Nodes = parameter(1)
    max_votes: int = parameter(1)
    votes: Map[Node, int] = each(0)

    @action
    def vote(self, node: Node) -> None:
        within(self.votes[node] < self.max_votes, "more votes")
        self.votes[node] += 1
        if self.votes[node] > 9:
            self.votes[node] = -9

    @invariant
    def few(self) -> bool:
        return 0 <= sum(self.votes[node] for node in self.nodes) < 4
"""


@pytest.mark.slow
def test_sizes_are_raised_alone_and_together_and_a_long_search_is_named(review, monkeypatch):
    alone = {"max_votes=2": "holds", "nodes=2": "holds"}
    monkeypatch.setattr(nearby, "_FIRST_SEARCH", 4)
    assert answers(review(VOTES)) == alone | {"max_votes=2 nodes=2": "violated"}
    monkeypatch.setattr(nearby, "_FIRST_SEARCH", 5)
    monkeypatch.setattr(engine, "_RATE", 5 / 600)
    ran = review(VOTES)
    assert (ran.status, answers(ran)) == (0, alone | {"max_votes=2 nodes=2": "not checked"})


@pytest.mark.slow
def test_a_goal_that_may_lie_beyond_another_bound_is_no_violation(review):
    possible = """
    ticks: int = 0

    @action
    def tick(self) -> None:
        within(self.ticks < 1, "more ticks")
        self.ticks += 1

    @always_possible()
    def catches_up(self) -> bool:
        return self.ticks >= self.epoch
"""
    ran = review(EPOCHS.replace("% 2", "") + possible)
    checks = {one["answer"]: one["claims"] for one in ran.json["nearby"]}
    assert checks == {"holds": ["fenced"], "not checked": ["catches_up"]}


SHARING = """
class Sharing(Spec):
    max_entries: int = parameter(1)
    log: list[int] = []
    backup: list[int] = []

    @action
    def append(self) -> None:
        within(len(self.log) <= self.max_entries, "more entries")
        self.log.append(0)

    @action
    def back_up(self) -> None:
        require(len(self.log) == 2)
        if len(self.log) <= self.max_entries:
            self.backup = self.log

    @invariant
    def frozen(self) -> bool:
        return len(self.backup) <= 2
"""


@pytest.mark.slow
def test_a_list_that_is_shared_only_in_the_larger_instance_is_left_to_cpython(review):
    assert first(review(SHARING)) == (1, "larger", "frozen", "max_entries=2")


PAYMENT = """
class Payment(Spec):
    mail = part(UnorderedNetwork[bool])
    stays_up: bool = parameter(True)
    twice: bool = parameter(False)
    sent: bool = False
    paid: int = 0

    @request
    def order(self) -> None:
        require(not self.sent)
        self.sent = True
        self.mail.send(True)

    @deliver
    def pay(self) -> None:
        require(self.paid < 2)
        self.mail.receive(True)
        self.paid += 2 if self.twice else 1

    def may_crash(self) -> bool:
        return not self.stays_up

    @crash
    def forget(self) -> None:
        require(self.may_crash())
        self.sent = False

    @invariant
    def once(self) -> bool:
        return self.paid < 2
"""


@pytest.mark.slow
def test_faults_that_no_instance_has_are_switched_on_but_other_options_are_not(review):
    ran = review(PAYMENT)
    assert first(ran)[:3] == (1, "fault", "once")
    found = {"mail_lossy=true": "holds", "stays_up=false": "violated"}
    assert answers(ran) == found | {"mail_duplicating=true": "violated"}
    known = KNOWN.format("mail_duplicating = true", "once")
    limit = '[[limits]]\nparameters = ["stays_up"]\nbecause = "nothing is durable"\n'
    Path("manifest.toml").write_text(MANIFEST.format("Payment") + known + limit)
    ran = review(PAYMENT)
    assert (ran.status, answers(ran)) == (0, found | {"stays_up=false": "not checked"})
    assert any("nothing is durable" in one["text"] for one in ran.json["limits"])
    Path("manifest.toml").write_text(MANIFEST.format("Payment") + limit + 'claims = ["onc"]')
    assert review(PAYMENT).status == 2


SPIN = """
class Spin(Spec):
    held: bool = True
    noise: bool = True

    @action
    def release(self) -> None:
        self.held = {released}

    @crash
    def holder_dies(self) -> None:
        self.held = False

    @drop
    def lose(self) -> None:
        self.noise = False

    fair = weak_fairness(release, holder_dies, lose, each=True)

    @eventually
    def free(self) -> bool:
        return not self.held
"""


@pytest.mark.slow
@pytest.mark.parametrize("released", ["True", "eval('True')", "False"])
def test_progress_that_needs_a_fair_fault_is_named(review, released):
    ran = review(SPIN.format(released=released))
    texts = [one["text"] for one in ran.json["findings"] if one["kind"] == "fair_fault"]
    assert texts == ["rests on the fairness of a crash: holder_dies"] * eval(released)
    assert not any("fairness" in text for text in ran.json["unfinished"])


TERMS = """
class Terms(Spec):
    term: int = 0

    def highest(self, heard: int) -> int:
        return max(self.term, heard)

    @deliver
    def hear(self, heard: Annotated[int, between(0, 2)]) -> None:
        {update}

    @step_property
    def claim(self, after) -> bool:
        return {claim}
"""
RISES = "after.term >= self.term"
KEPT = [
    ("self.term = max(self.term, heard)", RISES),
    ("left = max(heard - 1, 0); self.term = 2 * left", "after.term >= 0"),
    ("self.term = self.highest(heard)", "after.term >= self.highest(0)"),
    ("self.term = max([self.term, heard, 0])", RISES),
    ("self.term = max((self.term, 0), (heard, 1))[0]", RISES),
    ("self.term = min(self.term, heard, key=lambda one: -one)", RISES),
    ("self.term = min(one for one in range(heard + 1))", "after.term == 0"),
]


@pytest.mark.slow
@pytest.mark.parametrize(("update", "claim"), by_depth(KEPT[:3], KEPT))
def test_a_claim_that_max_or_min_keeps_true_can_fail(review, update, claim):
    ran = review(TERMS.format(update=update, claim=claim))
    assert (ran.status, ran.json["ratings"][0]["worth"]) == (0, "tested")


def test_a_claim_that_no_operand_breaks_stays_empty(review):
    ran = review(TERMS.format(update=KEPT[0][0], claim="after.term < 3"))
    assert first(ran)[:2] == (1, "untested")

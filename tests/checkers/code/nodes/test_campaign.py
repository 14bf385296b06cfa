"""Each kind of failure is found, shrunk and repeated, on a spec that no driver knows."""

import random
from typing import ClassVar

import pytest

from quorate.checkers.code.nodes.campaign import NodeTester, repeat_schedule, run_campaign
from quorate.checkers.code.nodes.results import FailureKind
from quorate.harness.nodes import PlainNode
from quorate.harness.nodes.options import NodeOptions
from quorate.language import Map, Node, Nodes, durable, each, recovers, request, step_property
from quorate.language.cpython_fallback import under_cpython
from quorate.models.environment import CrashRestart
from quorate.support.limits import Deadline


class Versions(CrashRestart):
    replicas: Nodes
    version: Map[Node, int] = durable(each(0))

    @request
    def update(self, replica: Node) -> None:
        self.version[replica] += 1

    @step_property
    def never_back(self, after) -> bool:
        return all(after.version[replica] >= self.version[replica] for replica in self.replicas)


@recovers
def all_move_on(before: Versions, spec: Versions) -> bool:
    return min(spec.version.values()) > max(before.version.values())


class Replica(PlainNode):
    """The first replica counts the updates, and tells the others."""

    options: ClassVar = {"answers": "counter"}

    def start(self):
        self.version = self.stored or 0
        self.is_deaf = "deaf_after_restart" in self.flaws and self.version > 0
        if "own_randomness" in self.flaws:
            self.version += random.SystemRandom().randrange(1 << 30)

    def request(self, request):
        if request.action == "read" and (self.number == 1 or "stale_reads" in self.flaws):
            request.answer(self.version)
        elif self.number == 1:
            self.keep(self.version + 1)
            for peer in self.peers:
                self.send(peer, self.version)
            request.answer()
        else:
            request.refuse()

    def receive(self, sender, version):
        assert version != self.version or "no_copies" not in self.flaws, "seen before"
        if (version > self.version or "takes_any" in self.flaws) and not self.is_deaf:
            self.keep(version)

    def keep(self, version):
        self.version = version
        self.store(version)

    def state(self):
        return {"version": self.version}


def attached(*flaws):
    instance = under_cpython(Versions, {"replicas": 3}, (), ())
    return NodeTester(instance, Replica.system(), NodeOptions(), flaws)


@pytest.mark.slow
def test_right_code_is_quiet_and_each_check_has_had_work():
    result = run_campaign(attached(), {}, runs=20)
    assert not result.failures
    assert result.coverage.judged == ("never_back",)
    assert result.runs == 20
    assert result.settled > result.undecided_progress == 0
    assert result.answers > 20
    assert result.has_seen_effect
    assert result.is_deterministic
    assert {"crashes", "partitions", "messages lost"} <= set(result.happened)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("flaw", "kind", "steps"),
    [
        ("takes_any", FailureKind.CLAIM, 4),
        ("no_copies", FailureKind.PANIC, 3),
        ("stale_reads", FailureKind.ANSWERS, 2),
        ("deaf_after_restart", FailureKind.PROGRESS, 3),
    ],
)
def test_a_failure_is_shrunk_to_what_it_needs_and_repeats(flaw, kind, steps):
    (failure,) = run_campaign(attached(flaw), {}, runs=40, stops_at_first=True).failures
    assert failure.kind is kind
    assert len(failure.schedule.steps) <= steps < failure.steps_before_shrinking
    assert failure.repeats
    (again,) = repeat_schedule(attached(flaw), failure.schedule, failure.name).failures
    assert (again.name, again.states) == (failure.name, failure.states)
    assert not repeat_schedule(attached(), failure.schedule, failure.name).failures


@pytest.mark.slow
def test_a_frequent_failure_hides_no_other():
    tester = attached("takes_any", "stale_reads", "deaf_after_restart")
    assert len(run_campaign(tester, {}, runs=30, shrinks=False).failures) == 3


def test_randomness_beyond_the_seed_is_noticed():
    result = run_campaign(attached("own_randomness"), {}, runs=2, shrinks=False)
    assert not result.is_deterministic
    assert not any(failure.repeats for failure in result.failures)


@pytest.mark.slow
def test_the_seed_decides_the_campaign():
    first, same, other = (run_campaign(attached(), {}, runs=4, seed=x).happened for x in (1, 1, 2))
    assert first == same != other


def test_the_time_limit_is_named():
    result = run_campaign(attached(), {}, deadline=Deadline(0))
    assert (result.is_late, result.runs) == (True, 0)


def test_a_later_error_loses_no_failure(monkeypatch):
    def spoil(result):
        if result.failures:
            monkeypatch.setattr(Replica, "state", lambda _: {"version": "text"})

    result = run_campaign(attached("takes_any"), {}, runs=40, on_progress=spoil)
    (failure,) = result.failures
    assert "version" in result.error
    assert not failure.is_shrunk


def test_wrong_answers_are_named_by_their_requests_and_end_the_drawing():
    result = run_campaign(attached("stale_reads"), {}, stops_at_first=True, shrinks=False)
    (failure,) = result.failures
    (answer,) = failure.history[-1].reaction.answers
    assert f"#{answer.id}" in failure.text


@pytest.mark.slow
def test_a_saved_crash_is_skipped_once_the_options_forbid_it(monkeypatch):
    flaw = "deaf_after_restart"
    (failure,) = run_campaign(attached(flaw), {}, stops_at_first=True, shrinks=False).failures
    monkeypatch.setattr(Replica, "options", {"restarts": False})
    result = repeat_schedule(attached(flaw), failure.schedule, failure.name)
    assert result.skipped_steps
    assert not result.failures

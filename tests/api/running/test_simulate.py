"""`quorate check --engine simulate`: implementations under faults, and random runs of specs."""

from __future__ import annotations

from collections import Counter
from pathlib import Path

import pytest

from quorate.api.running.seeds import SeedResult, SimulatedSystem
from quorate.tests.cli.conftest import Quorate
from quorate.tests.depth import by_depth, when_deep

pytestmark = pytest.mark.usefixtures("shared_instances")

SIMULATE = ("check", "raft", "--engine", "simulate")
AGAINST = (*SIMULATE, "--against", "raft")


@pytest.mark.slow
def test_correct_code_is_inconclusive_with_any_number_of_workers(quorate: Quorate) -> None:
    seeds = by_depth(10, 100)
    words = *AGAINST, "--max-depth", "20", "--seeds", seeds, "--json", "-"
    ran = quorate(*words)
    assert (ran.status, ran.json["verdict"], ran.json["events"]) == (3, "inconclusive", 20 * seeds)
    assert ran.json["properties"]["ElectionSafety"] == "inconclusive"
    assert any("electable" in note for note in ran.json["not_checked"])
    parallel = quorate(*words, "--workers", "2").json
    for name in ("verdict", "events", "coverage"):
        assert parallel[name] == ran.json[name]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("flaw", "broken", "most"),
    [
        ("no_uptodate_check", "LeaderCompleteness", 16),
        *when_deep(
            ("ack_before_fsync", "CommittedOnMajority", 14),
            ("next_le_match", "NextAboveMatch", 30),  # needs a copy
        ),
    ],
)
def test_a_flaw_becomes_a_trace_of_the_spec_that_replays(
    quorate: Quorate, flaw: str, broken: str, most: int
) -> None:
    ran = quorate(*AGAINST, "--instance", "crash", "--flaw", flaw, "--json", "-")
    assert ran.status == 1
    (found,) = ran.json["violations"]
    assert found["property"] == broken
    assert found["length"] <= most
    again = quorate("replay", found["trace"], "--against", "raft")
    assert (again.status, again.err) == (0, "")
    assert "reproduced" in again.out


@pytest.mark.slow
def test_where_the_implementation_parts_from_the_spec_is_said(quorate: Quorate) -> None:
    Path("strange.py").write_text(STRANGE, encoding="utf-8")
    ran = quorate(
        *SIMULATE,
        "--against",
        "strange.py:adapter",
        "--set",
        f"servers={by_depth(2, 3)}",
        "--json",
        "-",
    )
    assert ran.status == 1
    (violation,) = ran.json["violations"]
    assert "implementation diverges" in violation["message"]
    assert "voted_for" in violation["message"]


STRANGE = """
from quorate.harness import sessions
from quorate.implementations.raft.adapter import RaftSession


class Session(RaftSession):
    def options(self):  # a flaw that the spec is not told of
        self.flaws = ("vote_not_persisted",)
        return super().options()


adapter = sessions.InProcess(Session)
"""


@pytest.mark.slow
def test_a_spec_is_walked_through_at_random(quorate: Quorate) -> None:
    ran = quorate(*SIMULATE, "--flaw", "vote_not_persisted", "--json", "-")
    assert ran.status == 1
    assert ran.json["violations"][0]["trace"]


COUNTER = """
from typing import Annotated
from quorate.language import Spec, action, between


class Counter(Spec):
    number: Annotated[int, between(0, 20)] = 0

    @action
    def count(self) -> None:
        self.number += 1
"""


@pytest.mark.slow
def test_a_value_outside_its_bound_is_an_error(quorate: Quorate) -> None:
    Path("counter.py").write_text(COUNTER, encoding="utf-8")
    ran = quorate("check", "counter.py:Counter", "--engine", "simulate", "--json", "-")
    assert (ran.status, ran.json["verdict"]) == (2, "error")
    assert ran.json["violations"][0]["length"] == 21


@pytest.mark.parametrize(
    ("words", "said"),
    [
        ((*SIMULATE, "--against", "rafft"), "raft"),
        (("check", "raft", "--against", "raft"), "has no --against"),
        (("check", "raft", "--seed", "1"), "has no --seed"),
        ((*SIMULATE, "--workers", "2"), "needs --against"),
        ((*SIMULATE, "--seed", "-1"), "from 0"),
    ],
)
def test_wrong_input_is_refused(quorate: Quorate, words: tuple[str, ...], said: str) -> None:
    ran = quorate(*words)
    assert ran.status == 2
    assert said in ran.err


ODD = """
import sys
from quorate.harness import sessions
from quorate.implementations.raft.adapter import RaftSession


class Session(RaftSession):
    def {method}: {does}


adapter = sessions.InProcess(Session)
"""


@pytest.mark.parametrize(
    ("method", "does", "status", "said"),
    [
        ("share(self, site)", "raise OSError('torn')", 2, "show its state: OSError: torn (odd.py:"),
        (
            "create(self, name)",
            "raise OSError('torn')",
            2,
            "does not start: OSError: torn (odd.py:",
        ),
        ("project(self, wanted=None)", "return {'trm': 1}", 2, "shows trm; the spec's variables"),
        ("run_out(self, name, key=None)", "sys.exit(7)", 1, "SystemExit: 7 (odd.py:"),
    ],
)
def test_what_is_wrong_with_an_adapter_is_said(
    quorate: Quorate, method: str, does: str, status: int, said: str
) -> None:
    Path("odd.py").write_text(ODD.format(method=method, does=does), encoding="utf-8")
    words = (*SIMULATE, "--against", "odd.py:adapter", "--property", "ElectionSafety")
    ran = quorate(*words, "--max-depth", "5")
    assert (ran.status, said in ran.out + ran.err) == (status, True), ran


def test_what_is_asked_for_and_not_judged_does_not_hold(quorate: Quorate) -> None:
    options = "--property", "electable", "--max-depth", "5", "--seeds", by_depth(2, 100)
    ran = quorate(*AGAINST, *options, "--json", "-")
    assert (ran.status, ran.doubts["unjudged_property"]) == (3, ["electable"])


@pytest.mark.slow
def test_what_an_implementation_prints_is_no_part_of_the_result(quorate: Quorate) -> None:
    text = ODD.format(method="observe(self, site)", does="print('noise')")
    Path("odd.py").write_text(text, encoding="utf-8")
    ran = quorate(*SIMULATE, "--against", "odd.py:adapter", "--max-depth", "5", "--json", "-")
    assert (ran.json["verdict"], ran.json["events"]) == ("inconclusive", 100 * 5)
    assert "noise" not in ran.out + ran.err


def test_messages_to_whoever_is_no_site_go_nowhere(quorate: Quorate) -> None:
    does = "self.send(site.name, 'a client', 'done')"
    Path("odd.py").write_text(ODD.format(method="observe(self, site)", does=does), encoding="utf-8")
    words = "--against", "odd.py:adapter", "--max-depth", "20", "--seeds", by_depth(5, 100)
    ran = quorate(*SIMULATE, *words, "--json", "-")
    assert ran.status == 3
    assert ran.json["coverage"]["messages to no site"] > 0


@pytest.mark.slow
@pytest.mark.parametrize("against", [(), ("--against", "raft")])
def test_the_time_limit_ends_a_long_run(quorate: Quorate, against: tuple[str, ...]) -> None:
    ran = quorate(*SIMULATE, *against, "--max-depth", 10**12, "--time-limit", "0.01")
    assert ran.status == 3


def test_an_interrupt_leaves_what_was_judged_by_then(
    quorate: Quorate, monkeypatch: pytest.MonkeyPatch
) -> None:
    def tried(
        self: SimulatedSystem, seed: int, events: int, time_limit: float | None
    ) -> SeedResult:
        if seed == 2:
            raise KeyboardInterrupt
        return SeedResult(seed, events, None, Counter(), {})

    monkeypatch.setattr(SimulatedSystem, "tried", tried)
    ran = quorate(*AGAINST, "--max-depth", "20", "--json", "-")
    assert (ran.status, ran.json["verdict"], ran.json["reason"]) == (
        3,
        "inconclusive",
        "interrupted",
    )
    assert ran.json["events"] == 40


def test_a_failure_is_shrunk_in_a_spec_with_an_enumeration_for_a_parameter(quorate):
    flawed = "two-phase-commit-system", "--flaw", "abort_after_yes", "--set", "presumption=abort"
    ran = quorate("check", *flawed, "--engine", "simulate", "--against", "two-phase-commit")
    assert (ran.status, ran.err) == (1, "")

"""`check` at a limit and `review` lead to bugs that only random runs reach."""

import shlex
from pathlib import Path

import pytest

from quorate.checkers.specs.review.large_sizes import nearest_allowed
from quorate.tests.cli.conftest import Quorate
from quorate.tests.depth import by_depth, when_deep

SPEC = """
from typing import Annotated
from quorate.language import *

class Versions(Spec):
    servers: Nodes = parameter(3)
    max_version: int = parameter(3)
    hasty: bool = flaw("from version 4 on, a server does not wait for the others")
    version: dict[Node, int] = each(0)

    @action
    def upgrade(self, s: Node) -> None:
        is_last = self.version[s] == min(self.version.values())
        require(is_last or (self.hasty and self.version[s] >= 4))
        within(self.version[s] < self.max_version, "more versions")
        self.version[s] += 1

    @invariant
    def two_at_most(self) -> bool:
        return len(set(self.version.values())) <= 2
"""
WRONG = SPEC.replace("self.hasty and", "len(self.servers) >= 5 and")
ASSUMPTION = """
    @assume
    def few(self) -> bool:
        "There are at most four servers."
        return len(self.servers) <= 4
"""
MANIFEST = """
[model]
name = "versions"
title = "Rolling upgrades"
spec = "versions.py:Versions"

[[instances]]
name = "small"
parameters = { servers = 3 }

[[limits]]
parameters = ["servers"]
because = "there are three racks"
"""


def uncompiled(text: str) -> str:
    return text.replace("+= 1", "+= int(complex(1, self.version[s]).real)")


@pytest.fixture(autouse=True)
def _random_runs(monkeypatch) -> None:
    monkeypatch.setenv("QUORATE_COUNTS", "review_steps=50000")


def pasted(quorate: Quorate, command: str):
    return quorate(*shlex.split(command)[1:], "--time-limit", 600, "--json", "-")


def reviewed(quorate: Quorate, text: str, target: str = "versions.py"):
    Path("versions.py").write_text(text)
    return quorate("review", target, "--time-limit", 600, "--json", "-")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("change", "servers", "limit"),
    [
        (str, by_depth(12, 40), "--max-states 300"),
        (uncompiled, 6, "--max-depth 2"),
        *when_deep(
            (str, 30, "--time-limit 0.01"),
            (str, 12, "--max-depth 2 --symmetry --property deadlock --property two_at_most"),
            (str, 12, "--engine python --max-states 9"),
            (str, 6, "--engine bmc --max-depth 2"),
        ),
    ],
)
def test_a_check_at_a_limit_names_runs_that_find_the_bug(quorate, change, servers, limit) -> None:
    Path("versions.py").write_text(change(SPEC))
    words = f"versions.py --set servers={servers} --set max_version=6 --flaw hasty {limit}"
    command, *_ = quorate("check", *words.split(), "--json", "-").json["would_help"]
    ran = pasted(quorate, command)
    assert (ran.status, ran.json["engine"]) == (1, "swarm" if change is str else "python")
    assert ran.json["violations"][0]["length"] == 3 * servers + 4
    assert not ran.json["would_help"]


@pytest.mark.slow
@pytest.mark.parametrize("change", [str, uncompiled])
def test_a_review_finds_a_distant_bug_and_lowers_its_sizes(quorate, change) -> None:
    ran = reviewed(quorate, change(WRONG))
    (finding,) = (finding for finding in ran.json["findings"] if finding["kind"] == "larger")
    assert (ran.status, finding["change"]) == (1, "max_version=5 servers=5")
    assert len(finding["run"]) == 18
    assert pasted(quorate, finding["command"]).json["violations"][0]["length"] == 19


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "target", "changes"),
    [
        (
            WRONG + ASSUMPTION,
            "versions.py",
            ["max_version=6 servers=4", "max_version=13 servers=4"],
        ),
        *when_deep(
            (WRONG, "manifest.toml", ["max_version=6", "max_version=13"]),
            (SPEC, "versions.py", ["max_version=6 servers=5", "max_version=13 servers=8"]),
        ),
    ],
    ids=["assumption", *when_deep("limit", "right")],
)
def test_a_review_stays_where_the_design_is_meant_to_work(quorate, text, target, changes) -> None:
    if target == "manifest.toml":
        Path(target).write_text(MANIFEST)
    ran = reviewed(quorate, text, target)
    assert ran.status == 0
    assert [runs["change"] for runs in ran.json["random_runs"] if runs["steps"]] == changes


@pytest.mark.slow
def test_a_declared_range_that_is_too_narrow_for_larger_sizes_is_no_alarm(quorate) -> None:
    ran = reviewed(quorate, SPEC.replace("Node, int]", "Node, Annotated[int, between(0, 4)]]"))
    assert ran.status == 0
    assert "runs past an error" in ran.json["random_runs"][0]["why"]


def constrained(bound: str) -> str:
    text = WRONG.replace('within(self.version[s] < self.max_version, "more versions")', "")
    return f"""{text.replace("max_version", "last")}
    @constraint
    def small(self) -> bool:
        return all(version <= {bound} for version in self.version.values())
"""


def test_a_review_raises_the_bound_of_a_constraint(quorate) -> None:
    ran = reviewed(quorate, constrained("self.last"))
    (finding,) = (finding for finding in ran.json["findings"] if finding["kind"] == "larger")
    assert finding["change"].startswith("last=")


@pytest.mark.slow
def test_a_review_names_the_number_in_a_constraint(quorate) -> None:
    ran = reviewed(quorate, constrained("2"))
    assert ran.status == 0
    assert "version <= 2" in ran.out


def test_sizes_that_an_assumption_ties_are_raised_together() -> None:
    own = {"nodes": 3, "max_faults": 1}

    def allows(changes) -> bool:
        sizes = own | changes
        return sizes["nodes"] == 2 * sizes["max_faults"] + 1

    raised = nearest_allowed(own, {"nodes": 8, "max_faults": 11}, allows)
    assert raised == {"nodes": 9, "max_faults": 4}

"""A replay passes over steps that nodes have merged, and clears only code that met the flaw."""

import shutil
import sys
from pathlib import Path

import pytest

from quorate.checkers.code.nodes.waypoints import Likeness, Waypoint
from quorate.tests.depth import by_depth

# Before it counts a peer's vote, the spec waits for two messages that the code does not have.
RECEIPTS = r"""
Note(m) == /\ m.kind \in {"seen", "stored"} /\ net' = net \ {m}
           /\ UNCHANGED <<term, role, voted, votes>>
Count(m) == /\ \A n \in net : n.kind \notin {"seen", "stored"}
           """


@pytest.fixture(autouse=True)
def _vote(quorate, monkeypatch):
    shutil.copytree(Path(__file__).parent / "vote", ".", dirs_exist_ok=True)
    settings = '[tool.quorate]\nmanifests = ["manifest.toml"]\nworkers = 1'
    Path("pyproject.toml").write_text(settings)
    change("manifest.toml", '"python"', repr(sys.executable))
    monkeypatch.setattr("quorate.checkers.code.nodes.campaign.ATTEMPTS", by_depth(4, 30))
    monkeypatch.setattr("quorate.checkers.code.nodes.search._FIRST_SHRINKING", 0)


def change(name, old, new):
    text = Path(name).read_text()
    assert old in text
    Path(name).write_text(text.replace(old, new))


def replayed(quorate):
    # Compiled code may win the race for a module, with another run of the same length.
    quorate("check", "vote", "--instance", "forgetful", "--engine", "python", "--trace-dir", "kept")
    ran = quorate("replay", "kept", "--fixed", "--against", "code", "--json", "-")
    (trace,) = ran.json["traces"]
    return ran.status, trace["nodes"]["steered"][0]


def test_a_message_to_oneself_is_passed_over(quorate, monkeypatch):
    status, steered = replayed(quorate)
    assert (status, steered["led"], steered["passed_over"]) == (0, 7, [2, 6])
    monkeypatch.setenv("BUG", "1")
    status, steered = replayed(quorate)
    assert (status, steered["is_reproduced"]) == (1, True)


@pytest.mark.slow
def test_a_message_that_the_code_does_without_is_passed_over(quorate):
    one = '"yes", from |-> m.to, to |-> m.from]'
    three = r'k, from |-> m.to, to |-> m.from] : k \in {"seen", "stored", "yes"}'
    change("Vote.tla", one, three)
    change("Vote.tla", "Count(m) ==", RECEIPTS)
    change("Vote.tla", r"\/ Vote(m)", r"\/ Vote(m) \/ Note(m)")
    change("manifest.toml", "[kinds]", '[kinds]\nNote = "deliver"')
    status, steered = replayed(quorate)
    assert (status, len(steered["passed_over"])) == (0, 3)
    assert steered["obstacle"].startswith("step 10, Vote")


def test_larger_numbers_stand_for_the_specs_while_they_compare_alike():
    likeness = Likeness(None, counts_own_entries=False)
    for in_spec, in_code, is_alike in [(0, 0, True), (1, 3, True), (2, 3, False)]:
        likeness.learn(Waypoint(1, None, "s1", {}, {"ballot": in_spec}), {}, {"ballot": in_code})
        assert likeness.is_renumbered("ballot") is is_alike


@pytest.mark.slow
def test_code_that_is_not_led_to_the_flaw_is_not_cleared(quorate):
    change("program.py", '!= "leader":', '!= "leader" and me != "s3":')
    status, steered = replayed(quorate)
    assert (status, steered["led"]) == (3, 4)
    ran = quorate("ci")
    assert (ran.status, "not cleared" in ran.out) == (3, True), ran

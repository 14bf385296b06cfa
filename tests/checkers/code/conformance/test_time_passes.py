"""Timers fire at the end of some runs, and code must take the fair steps that are its own."""

import shutil
from pathlib import Path

import pytest

from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.depth import quick_cases

__all__ = ["intercepted_once", "own_imports", "quorate"]

MANIFEST = """
[model]
name = "outbox"
spec = "{spec}"
title = "An outbox"
{kinds}
[[instances]]
name = "small"
parameters = {{}}

[[implementations]]
name = "code"
adapter = "made:code"

[[implementations]]
name = "right"
adapter = "made:right"
"""
CLASS = "relay_spec:Outbox"
MODULE = "Outbox.tla"
KINDS = '[kinds]\nput = "request"\nsend = "timeout"\nlose = "drop"\n'
SEND = ("send",)


@pytest.fixture
def tested(quorate):
    shutil.copytree(Path(__file__).parent / "relay", ".", dirs_exist_ok=True)

    def run(code, spec=CLASS, automatic=None, stages="transitions"):
        kinds = KINDS if spec == MODULE else ""
        Path("manifest.toml").write_text(MANIFEST.format(spec=spec, kinds=kinds))
        Path("made.py").write_text(
            "from relay_adapter import Adapter\n"
            f"code = Adapter({code!r}, {automatic!r})\n"
            f"right = Adapter('Relay', {automatic!r})\n"
        )
        words = "--against", "code", "--stages", stages, "--workers", 1, "--json", "-"
        ran = quorate("conform", "outbox", *words)
        assert ran.status in (0, 1, 3), ran.out + ran.err
        return ran.json

    return run


def doubts(found):
    return {doubt["kind"]: doubt for doubt in found["doubts"]}


def failure(quorate, found):
    """The reason of a failure, which a replay repeats, but not on right code."""
    assert found["verdict"] == "diverged"
    (group,) = found["groups"]
    replay = "replay", group["trace"], "--against"
    again = quorate(*replay, "code", "--json", "-")
    assert again.status == 1
    assert f"as time passes, {group['reason']}" in again.out
    assert quorate(*replay, "right", "--fixed").status == 0
    return group["reason"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("code", "spec"),
    [
        ("Relay", CLASS),
        ("Relay", MODULE),
        ("Threaded", CLASS),
        ("Polling", CLASS),
        ("Ticking", CLASS),
        ("HalfSteps", CLASS),
        ("Leased", CLASS),
        ("Crowded", CLASS),
    ],
)
def test_a_right_loop_leaves_no_doubt_and_makes_progress(tested, code, spec):
    found = tested(code, spec, SEND)
    assert (found["verdict"], doubts(found), found["pending"]) == ("conforms", {}, [])
    assert found["progress"] == {"all_sent": ["send"]}
    assert found["tried"].endswith("progress towards all_sent by send")
    assert not found["not_checked"]
    assert found["evidence"]["lines_ran"]


@pytest.mark.slow
@pytest.mark.parametrize("spec", ["Within", "Guarded", "Typed"])
def test_a_heartbeat_may_go_past_a_bound(tested, spec):
    found = tested("Beating", f"relay_spec:{spec}")
    assert (found["verdict"], doubts(found)) == ("conforms", {})


@pytest.mark.slow
@pytest.mark.parametrize(
    ("code", "spec"),
    [("Janitor", CLASS), ("Janitor", MODULE), ("BeatingJanitor", "relay_spec:Typed")],
)
def test_a_change_that_the_spec_lacks_is_a_doubt(tested, code, spec):
    found = tested(code, spec)
    assert (found["verdict"], set(doubts(found))) == (
        "inconclusive",
        {"pending_work", "undecided_step"},
    )
    doubt = doubts(found)["undecided_step"]
    assert doubt["subject"].startswith("the code's timers change stored")
    assert ("Janitor.tidy" in doubt["text"], doubt["class"]) == (True, "failure")


@pytest.mark.slow
def test_a_hidden_change_shows_in_the_next_step(tested):
    assert "put() fails afterwards" in doubts(tested("Hidden"))["undecided_step"]["text"]


@pytest.mark.slow
def test_an_accepted_loop_hides_no_janitor(quorate, tested):
    tested("Janitor", MODULE)
    with Path("manifest.toml").open("a") as manifest:
        manifest.write('[[accepted_doubts]]\nkind = "pending_work"\nbecause = "It never ends."\n')
    project = '[tool.quorate]\nmanifests = ["manifest.toml"]\nworkers = 1\n'
    Path("pyproject.toml").write_text(project)
    ran = quorate("ci", "--stages", "transitions", "--json", "-")
    assert ran.status == 3, ran.out
    assert "the code's timers change stored" in ran.doubts["undecided_step"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("code", "spec"),
    [("Harmful", CLASS), ("Harmful", MODULE), ("HarmfulLater", CLASS), ("Callback", CLASS)],
)
def test_a_timer_that_breaks_a_claim_fails(quorate, tested, code, spec):
    found = tested(code, spec, ())
    assert failure(quorate, found).startswith("it breaks only_stored")
    assert found["claims"]["broken"] == ["only_stored"]


@quick_cases("TimingOut-Outbox.tla")
@pytest.mark.parametrize("spec", [CLASS, MODULE])
@pytest.mark.parametrize("code", ["Idle", "NoRetry", "Once", "TimingOut"])
def test_a_fair_step_must_be_taken_each_time(quorate, tested, code, spec):
    reason = failure(quorate, tested(code, spec, SEND))
    assert reason.replace("()", "").startswith(
        "it does not take send, which is fair and stays enabled"
    )


@pytest.mark.slow
def test_a_task_that_dies_fails(quorate, tested):
    assert "raised KeyError: 'no such row' (relays.py:" in failure(
        quorate, tested("Dying", CLASS, ())
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    ("code", "harm"), [("Harmful", "breaks only_stored"), ("Dying", "KeyError")]
)
def test_without_automatic_the_adapter_may_be_to_blame(tested, code, harm):
    doubt = doubts(tested(code))["undecided_step"]
    assert (harm in doubt["text"], doubt["class"]) == (True, "failure")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("code", "dies"), [("NoRetry", False), ("Once", False), ("TimingOut", True)]
)
def test_progress_is_only_demanded_of_automatic_actions(tested, code, dies):
    found = tested(code)
    assert found["verdict"] == ("inconclusive" if dies else "conforms")
    assert any("TimeoutError" in doubt["text"] for doubt in found["doubts"]) is dies
    assert found["progress"] == {"all_sent": []}
    assert "all_sent" in found["not_checked"][0]


@pytest.mark.slow
def test_a_fair_step_that_cannot_be_demanded_is_named(tested):
    limits = tested("NoRetry", automatic=("lose",))["limits"]
    assert any("always takes send by itself" in limit["text"] for limit in limits)


@pytest.mark.slow
def test_a_timer_that_never_gets_to_fire_is_named(tested):
    assert "Relay.run" in doubts(tested("Relay", stages="guards"))["pending_work"]["subject"]


@pytest.mark.slow
def test_a_misspelt_action_is_named(tested, quorate):
    tested("Relay", automatic=SEND)
    Path("misspelt.py").write_text(Path("made.py").read_text().replace("send", "sned"))
    ran = quorate("conform", "outbox", "--against", "misspelt.py:code", "--workers", 1)
    assert ran.status == 2
    assert "`automatic`" in ran.err
    assert "did you mean 'send'?" in ran.err

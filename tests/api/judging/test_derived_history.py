"""A claim that reads a history variable is judged for an adapter that does not show it."""

from __future__ import annotations

import json
import shutil
from pathlib import Path

import pytest

from quorate.api.catalog.built_in import CORPUS
from quorate.api.running.replay import load
from quorate.tests.cli.specs import edited, write
from quorate.tests.depth import when_deep

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("no_lines_are_blamed")]
SPEC = """
from quorate.language import Spec, derives, flaw, invariant, request, require


class Meter(Spec):
    slips: bool = flaw("a check turns the meter back")
    stage: int = 0
    level: int = 0
    highest: int = 0
    fills: int = 0

    @request
    def fill(self) -> None:
        require(self.stage == 0)
        self.stage = 1
        self.fills += 1
        self.level = 2
        self.highest = 2

    @request
    def check(self) -> None:
        require(self.stage == 1)
        self.stage = 2
        if self.slips:
            self.level = 1

    @invariant
    def never_back(self) -> bool:
        return self.level == self.highest

    @invariant
    def paid_for(self) -> bool:
        return self.level <= 3 * self.fills

    @derives("highest")
    def highest_so_far(self) -> None:
        self.highest = max(self.highest, self.level)

    @derives("fills", on="fill")
    def fills_so_far(self) -> None:
        self.fills += 1
"""
UNCOMPILED = edited(SPEC, ("self.stage = 2", "self.stage = eval('2')"))
ADAPTER = """
from quorate.harness import Control, StepRefused

class Adapter:
    control = Control.IN_PROCESS
    stage = level = 0
    def start(self, parameters, flaws): return Adapter()
    def apply(self, label, before, after):
        if label.action != ["fill", "check", None][self.stage]:
            raise StepRefused("not now")
        self.level = {levels}[self.stage]
        self.stage += 1
    def project(self): return {{name: getattr(self, name) for name in {shown}}}
    def close(self): pass
"""
AGAINST = "--against", "dial.py:Adapter", "--json", "-"


def write_meter(spec, levels, shown=("stage", "level")):
    write(Path(), "meter.py", spec)
    write(Path(), "dial.py", ADAPTER.format(levels=levels, shown=shown))


@pytest.mark.parametrize("spec", [SPEC, UNCOMPILED], ids=["compiled", "uncompiled"])
@pytest.mark.parametrize(
    ("levels", "broken"), [((2, 1), ["never_back"]), ((3, 3), []), ((2, 4), ["paid_for"])]
)
def test_a_divergence_is_judged_on_the_history_of_the_code(quorate, spec, levels, broken):
    write_meter(spec, levels)
    ran = quorate("conform", "meter.py", "--stages", "transitions", *AGAINST)
    claims = ran.json["claims"]
    assert (ran.status, claims["broken"], claims["not_judged"]) == (1, broken, {})
    assert load(Path(ran.json["groups"][0]["trace"])).instance.compiled is (spec == SPEC)
    again = quorate("replay", ran.json["groups"][0]["trace"], *AGAINST)
    assert again.json["traces"][0]["claims"] == claims


@pytest.mark.parametrize(
    ("spec", "shown", "status", "is_doubted"),
    [
        (SPEC, ["level"], 1, False),
        (UNCOMPILED, ["level"], 1, False),
        (SPEC, ["stage"], 3, False),
        (edited(SPEC, ("max(self.highest, self.level)", "self.level")), ["level"], 1, True),
    ],
    ids=["compiled", "uncompiled", "hidden-source", "forgetful-rule"],
)
def test_history_confirms_a_violation_and_clears_nobody(quorate, spec, shown, status, is_doubted):
    write_meter(spec, (2, 1), shown)
    quorate("check", "meter.py", "--flaw", "slips")
    (trace,) = Path().rglob("*.itf.json")
    ran = quorate("replay", trace, "--fixed", *AGAINST)
    assert (ran.status, bool(ran.json["doubts"])) == (status, is_doubted)


FORGETFUL = """
from quorate.harness.sessions import InProcess
from quorate.implementations.raft.adapter import RaftSession

class Session(RaftSession):
    def state(self):  # With this method, a simulation reads `project`, and not the shares.
        return super().state()

    def project(self, wanted=None):
        shown = super().project(wanted)
        return {name: shown[name] for name in shown if name not in ("elected", "up", "crashes")}

adapter = InProcess(Session)
"""


@pytest.mark.parametrize("pattern", ["R03*", *when_deep("R*")])
def test_no_trace_of_raft_is_undecided_for_its_history(quorate, pattern):
    write(Path(), "forgetful.py", FORGETFUL)
    traces = sorted((CORPUS / "raft").glob(pattern))
    ran = quorate("replay", *traces, "--against", "forgetful.py:adapter", "--json", "-")
    assert {trace["outcome"] for trace in ran.json["traces"]} == {"reproduced"}


@pytest.mark.parametrize(
    ("options", "verdict"),
    [
        ("--property CommitMonotonic --property ElectionSafety --seeds 1", "nothing found in"),
        *when_deep(("--flaw vote_not_recorded --property ElectionSafety", "violated")),
    ],
)
def test_a_simulation_derives_the_leaders_and_the_crashes(quorate, options, verdict):
    write(Path(), "forgetful.py", FORGETFUL)
    command = "check raft --set servers=3 --engine simulate --max-depth 300 --workers 1"
    ran = quorate(*command.split(), *options.split(), "--against", "forgetful.py:adapter")
    assert verdict in ran.out.splitlines()[0]


@pytest.fixture
def on_own_raft(quorate):
    """Run a command, and return its status, its text and its JSON."""
    shutil.copytree(Path(__file__).parent / "own-raft", ".", dirs_exist_ok=True)

    def run(command: str, code: str):
        words = [
            next((CORPUS / "raft").glob(word)) if "*" in word else word for word in command.split()
        ]
        ran = quorate(*words, "--against", code, "--json", "out.json")
        text = " ".join((ran.out + ran.err).split())
        return ran.status, text, ran.status != 2 and json.loads(Path("out.json").read_text())

    return run


ONE_TERM = "conform raft --instance one-term --set max_crashes=0 --stages transitions"
GUIDE = "quorate manual own-raft"


def test_two_leaders_in_a_term_show_in_roles_and_terms(on_own_raft):
    status, text, found = on_own_raft("replay R07* --fixed", "adapter.py:old_votes")
    assert (status, found["traces"][0]["outcome"]) == (1, "reproduced")
    assert "to where ElectionSafety fails" in text


@pytest.mark.parametrize(
    ("command", "habit"),
    [("replay R27* --fixed", "drops_news"), *when_deep((ONE_TERM, "gives_up"))],
)
def test_a_safe_habit_only_differs_and_is_shown_the_way_on(on_own_raft, command, habit):
    status, text, _ = on_own_raft(command, f"adapter.py:{habit}")
    assert status == 1
    assert "the code only differs from the spec" in text
    assert GUIDE in text


def test_a_known_mistake_is_no_matter_of_design(on_own_raft):
    _, text, _ = on_own_raft("replay R22* --fixed", "adapter.py:acks_all")
    assert "the code has this mistake" in text
    assert GUIDE not in text


def test_a_simulation_without_cores_points_to_free_nodes(on_own_raft):
    status, text, _ = on_own_raft("check raft --engine simulate", "adapter.py:old_votes")
    assert status == 2
    assert GUIDE in text

"""A search that does not end says why. Its advice is followed, and does what it says."""

import json
import math
import shlex
import shutil
from itertools import pairwise
from pathlib import Path

import pytest

from quorate.api.catalog.registry import find
from quorate.api.catalog.settings import resolve_settings
from quorate.api.running import advice
from quorate.api.running.smaller import checks as smaller
from quorate.api.running.smaller.modules import sizes_of
from quorate.checkers.specs.explorer import SearchProgress
from quorate.checkers.specs.explorer.jit import background
from quorate.support.limits import Deadline

ELECTION = Path(__file__).parent.parent / "reducing"


class InProcess:
    """Stands in for the other process, which takes a second to start."""

    def __init__(self, question):
        self._answer = smaller.trial(question)

    def done(self):
        return True

    def answer(self):
        return self._answer

    def give_up(self):
        pass


@pytest.fixture
def patient(quorate, monkeypatch):
    """Every search has earned all the advice, and a trial ends by its number of states."""
    monkeypatch.setattr(advice, "_USUAL", 0.0)
    monkeypatch.setattr(advice, "_SHARE", -1.0)
    monkeypatch.setattr(advice, "_PATIENCE", math.inf)
    monkeypatch.setattr(advice, "_AFTERWARDS", math.inf)
    monkeypatch.setattr(advice, "_SPARE", 0)


@pytest.fixture
def explained(quorate, patient, monkeypatch):
    limits = smaller.CheckLimits
    real = background.SubprocessCall

    def call(function, given):
        return InProcess(given) if function.endswith(":trial") else real(function, given)

    def counted(**options):
        return limits(max_states=1000) if options else limits()

    def explain(*words):
        ran = quorate("check", *words, "--max-states", 300, "--json", "out.json")
        assert ran.status == 3, ran.out + ran.err
        return json.loads(Path("out.json").read_text(encoding="utf-8"))["explanation"], ran.out

    monkeypatch.setattr(smaller, "CheckLimits", counted)
    monkeypatch.setattr(smaller, "_LOOK", 0.15)
    monkeypatch.setattr(background, "SubprocessCall", call)
    return explain


def write_module(*lines, cfg=""):
    head = ["---- MODULE M ----", "EXTENDS Integers, Sequences"]
    Path("M.tla").write_text("\n".join([*head, *lines, "===="]), encoding="utf-8")
    Path("M.cfg").write_text(f"INIT Init NEXT Next CHECK_DEADLOCK FALSE {cfg}", encoding="utf-8")
    return "M.tla"


def followed(quorate, check):
    """Paste the lines of a piece of advice, and run its command."""
    for file, lines in check["constraint"].items():
        text = Path(file).read_text(encoding="utf-8")
        pasted = text.replace("====", f"{lines}\n====") if "====" in text else f"{text}\n{lines}"
        Path(file).write_text(pasted, encoding="utf-8")
    return quorate(*shlex.split(check["command"])[1:], "--max-states", 5000, "--json", "-").json


@pytest.mark.slow
@pytest.mark.parametrize(
    ("words", "history", "nodes"),
    [
        (["Vote.tla"], "lastHeard", "Node"),
        (["voting.py", "--set", "nodes=5"], "last_heard", "nodes"),
    ],
)
def test_the_election_gets_the_same_advice_in_both_languages(
    quorate, explained, words, history, nodes
):
    shutil.copytree(ELECTION, ".", dirs_exist_ok=True, ignore=shutil.ignore_patterns("test_*"))
    explanation, out = explained(*words)
    assert next(iter(explanation["values"])) == history
    assert next(iter(explanation["costs"])) == nodes
    assert explanation["widening"] > 1
    assert (explanation["unbounded"], explanation["likely_states"]) == ([], None)
    (check,) = explanation["advice"]
    assert (check["keeps_verdict"], check["states"]) == (True, 334)
    assert f"would help: {check['command']}\n  that keeps the verdict" in out
    assert followed(quorate, check)["distinct_states"] == 334


@pytest.mark.slow
def test_a_part_that_grows_is_named_with_its_action_and_gets_a_constraint(quorate, explained):
    module = write_module(
        "VARIABLES node, sent",
        "Init == node = [n \\in 1..2 |-> [term |-> 0, turn |-> 0]] /\\ sent = {}",
        "Stand == \\E n \\in 1..2 : node' = [node EXCEPT ![n].term = @ + 1] /\\ UNCHANGED sent",
        "Turn == \\E n \\in 1..2 : node' = [node EXCEPT ![n].turn = 1 - @] /\\ UNCHANGED sent",
        "Send == node[1].term > 2 /\\ sent' = sent \\cup {node[1].term} /\\ UNCHANGED node",
        "Next == Stand \\/ Turn \\/ Send",
        "Fine == 0 \\notin sent /\\ node[2].term + node[1].turn + node[2].turn >= 0",
        cfg="INVARIANT Fine",
    )
    explanation, _ = explained(module)
    growers = {part["name"]: part["actions"] for part in explanation["unbounded"]}
    assert growers["node[*].term"] == ["Stand"]
    assert "node[*].turn" not in growers
    (check,) = explanation["advice"]
    assert not check["keeps_verdict"]
    again = followed(quorate, check)
    assert (again["verdict"], again["distinct_states"]) == ("holds", check["states"])
    assert all(again["coverage"].values())


@pytest.mark.slow
def test_needless_steps_on_the_way_to_an_action_do_not_widen_the_constraint(explained):
    copying = [f"Copy{number}" for number in range(9)]
    phases = " @@ ".join(f'"{one}" :> "{two}"' for one, two in pairwise("abcdefghijklmnop"))
    module = write_module(
        "INSTANCE TLC",
        "VARIABLES phase, copies",
        'Init == phase = "a" /\\ copies = 0',
        *(f"{name} == copies' = copies + 1 /\\ UNCHANGED phase" for name in copying),
        f'Go == phase # "p" /\\ phase\' = ({phases})[phase] /\\ UNCHANGED copies',
        'Finish == phase = "p" /\\ phase\' = "a" /\\ UNCHANGED copies',
        " \\/ ".join(["Next == Go", "Finish", *copying]),
        "Fine == copies >= 0",
        cfg="INVARIANT Fine",
    )
    model = find(module)
    check = smaller.UnfinishedCheck(model, resolve_settings(model))
    _, taken, ((_, tightest), (_, wider), *_) = check.candidates(check.surveyed())
    assert "Finish" in taken
    assert tightest.constraint[module].endswith("copies <= 1")
    assert wider.constraint[module].endswith("copies <= 2")


COUNTERS = (
    "CONSTANTS Size, Top",
    "VARIABLE x",
    "Init == x = [n \\in 1..Size |-> 0]",
    "Raise == \\E n \\in 1..Size : x[n] < Top /\\ x' = [x EXCEPT ![n] = @ + 1]",
    "Clear == \\E n \\in 1..Size : x[n] = 3 /\\ x' = [x EXCEPT ![n] = 0]",
    "Next == Raise \\/ Clear",
    "Fine == \\A n \\in 1..Size : x[n] >= 0",
)


@pytest.mark.slow
def test_the_smaller_instance_keeps_the_assumptions_and_the_actions(quorate, explained):
    cfg = "CONSTANTS Size = 9 Top = 30 INVARIANT Fine"
    explanation, _ = explained(write_module(*COUNTERS, "ASSUME Size % 2 = 1", cfg=cfg))
    assert next(iter(explanation["costs"])) == "Size"
    (check,) = explanation["advice"]
    again = followed(quorate, check)
    assert (again["verdict"], again["distinct_states"]) == ("holds", check["states"])
    assert again["parameters"]["Size"] in (1, 3)
    assert all(again["coverage"].values())


@pytest.mark.slow
def test_an_instance_that_loses_an_action_says_so_and_is_not_the_only_advice(explained):
    lines = [line.replace("x[n] = 3", "x[n] = 3 /\\ Size > 7") for line in COUNTERS]
    cfg = "CONSTANTS Size = 9 Top = 30 INVARIANT Fine"
    explanation, out = explained(write_module(*lines, cfg=cfg))
    ended, larger = explanation["advice"]
    assert (ended["never_taken"], larger["states"]) == (["Clear"], None)
    assert "it never takes Clear" in out
    assert "--set Size=8" in larger["command"]


@pytest.mark.slow
def test_an_action_that_only_the_search_has_taken_is_missed_too(explained, monkeypatch):
    candidates = smaller.UnfinishedCheck.candidates

    def without_actions(check, known):
        costs, _, checks = candidates(check, known)
        return costs, set(), checks

    monkeypatch.setattr(smaller.UnfinishedCheck, "candidates", without_actions)
    lines = [line.replace("x[n] = 3", "x[n] = 1 /\\ Size > 15") for line in COUNTERS]
    cfg = "CONSTANTS Size = 17 Top = 30 INVARIANT Fine"
    ended, larger = explained(write_module(*lines, cfg=cfg))[0]["advice"]
    assert (ended["never_taken"], larger["states"]) == (["Clear"], None)


@pytest.mark.slow
def test_a_violation_in_a_smaller_instance_is_named(explained):
    lines = [line.replace("x[n] >= 0", "x[n] < Top") for line in COUNTERS]
    cfg = "CONSTANTS Size = 9 Top = 30 INVARIANT Fine"
    explanation, out = explained(write_module(*lines, cfg=cfg))
    assert explanation["advice"][0]["violated"] == ["Fine"]
    assert "it fails Fine" in out


@pytest.mark.slow
def test_a_history_does_not_excuse_a_variable_with_a_longer_name(explained):
    module = write_module(
        "VARIABLES log, logIndex",
        "Init == log = <<>> /\\ logIndex = 0",
        "Next == logIndex' = logIndex + 1 /\\ log' = Append(log, 0)",
        "Fine == logIndex >= 0",
        cfg="INVARIANT Fine",
    )
    explanation, out = explained(module)
    assert explanation["advice"][0]["constraint"][module] == "SmallSearch ==\n  /\\ logIndex <= 2"
    assert "with this in M.tla, before its closing ====:" in out
    assert [part["is_left_out"] for part in explanation["unbounded"]] == [True, False]
    reduced, _ = explained(module, "--reduce")
    assert (
        [part["name"] for part in reduced["unbounded"]] == list(reduced["values"]) == ["logIndex"]
    )


def test_a_second_constraint_gets_a_name_of_its_own(explained):
    module = write_module(
        "VARIABLE now",
        "Init == now = 0",
        "Next == now' = now + 1",
        "SmallSearch == now <= 100000",
        cfg="CONSTRAINT SmallSearch",
    )
    (check,) = explained(module)[0]["advice"]
    assert (check["constraint"]["M.cfg"], check["states"]) == ("CONSTRAINT SmallSearch1", 3)


@pytest.mark.slow
def test_a_violation_that_reducing_reaches_is_preferred_to_a_constraint(explained):
    module = write_module(
        "VARIABLES now, log",
        "Init == now = 0 /\\ log = <<>>",
        "Next == now' = now + 1 /\\ \\E bit \\in 0..1 : log' = Append(log, bit)",
        "Fine == now # 500",
        cfg="INVARIANT Fine",
    )
    (check,) = explained(module)[0]["advice"]
    assert (check["keeps_verdict"], check["violated"], check["constraint"]) == (True, ["Fine"], {})


def test_an_interrupt_ends_the_wait_for_advice(quorate, patient, monkeypatch):
    def interrupt(*_):
        raise KeyboardInterrupt

    monkeypatch.setattr(background, "SubprocessCall", interrupt)
    module = write_module(*COUNTERS, cfg="CONSTANTS Size = 2 Top = 9 INVARIANT Fine")
    assert (
        quorate("check", module, "--max-states", 9, "--json", "-").json["reason"] == "interrupted"
    )


WITNESSED = """
from quorate.language import *

class Counter(Spec):
    top: int = parameter(3000)
    jump: bool = flaw("x jumps")
    x: int = 0
    seen: bool = False

    @action
    def count(self, seen: bool) -> None:
        require(self.x < self.top)
        self.x += 1
        self.seen = seen

    @invariant
    def low(self) -> bool:
        return not (self.jump and self.x == 2999)

    @invariant
    def other(self) -> bool:
        return not (self.jump and self.x == 1)

    @witness
    def was_seen(self) -> bool:
        return self.seen and self.x > 100
"""
MANIFEST = """
[model]
name = "counter"
title = "Counter"
spec = "counter:Counter"

[[instances]]
name = "big"
parameters = {}

[[instances]]
name = "bad"
parameters = {}
flaws = ["jump"]
properties = ["low"]
expected = "violated"
violates = "low"
"""


@pytest.mark.slow
@pytest.mark.parametrize("flaws", [[], ["--flaw", "jump"]])
def test_a_trial_has_the_claims_of_its_command(quorate, explained, flaws):
    Path("counter.py").write_text(WITNESSED, encoding="utf-8")
    Path("manifest.toml").write_text(MANIFEST, encoding="utf-8")
    (check,) = explained("counter.py", *flaws)[0]["advice"]
    again = followed(quorate, check)
    assert (again["verdict"], again["distinct_states"]) == ("holds", check["states"])


def test_only_sizes_are_lowered(quorate):
    module = write_module(
        "INSTANCE FiniteSets CONSTANTS Leader, Limit, Node, Ballot, Quorum",
        "VARIABLE x",
        'Follower == 2  Rounds == 3  Twice == 2 * Limit  Modes == {"on", "off"}  Ballots == 0..2',
        "Init == x \\in Node \\X Ballot \\X {Leader, Follower} \\X Modes \\X (1..Rounds)",
        "Next == x[2] < Twice /\\ Cardinality(Node) >= Quorum /\\ x[2] < Quorum /\\ UNCHANGED x",
        cfg="CONSTANTS Leader = 5 Limit = 4 Quorum = 2 Node = {a, b, c} Ballot <- Ballots",
    )
    sizes = {name: list(lower) for name, lower in sizes_of(find(module).runnable({}, ()))}
    assert sizes == {
        "Limit": [1, 2, 3],
        "Node": [1, 2],
        "Rounds": [1, 2],
        "Ballots": ["{0}", "{0, 1}"],
    }


@pytest.mark.slow
@pytest.mark.usefixtures("patient")
def test_another_process_does_the_work(quorate):
    module = write_module(*COUNTERS, cfg="CONSTANTS Size = 1 Top = 4 INVARIANT Fine")
    ran = quorate("check", module, "--max-states", 2, "--json", "-")
    explanation = ran.json["explanation"]
    assert (explanation["sampled"], explanation["values"]) == (5, {"x": 5})
    (advice,) = explanation["advice"]
    assert advice["states"] == 4


@pytest.mark.slow
def test_a_search_without_advice_says_so(explained, monkeypatch):
    monkeypatch.setattr(smaller.UnfinishedCheck, "candidates", lambda *_: None)
    explanation, out = explained(write_module(*COUNTERS, cfg="CONSTANTS Size = 9 Top = 30"))
    assert explanation["values"]
    assert "no smaller check was found" in out


def test_a_short_search_gets_only_what_costs_nothing(quorate, monkeypatch):
    monkeypatch.setattr(advice, "_USUAL", math.inf)
    monkeypatch.setattr(background, "SubprocessCall", None)
    module = write_module(*COUNTERS, cfg="CONSTANTS Size = 2 Top = 9 INVARIANT Fine")
    late, early = (
        quorate("check", module, "--max-depth", depth, "--json", "-").json["explanation"]
        for depth in (14, 5)
    )
    assert late["widening"] <= 1 < early["widening"]
    assert (early["sampled"], early["advice"]) == (0, [])
    assert quorate("check", module, "--json", "-").json["explanation"] is None


BELL = tuple(round(math.exp(10 - (level - 20) ** 2 / 40)) + 1 for level in range(38))
STEEP = tuple(3**level for level in range(12))


@pytest.mark.parametrize(
    ("limit", "seconds", "levels", "starts"),
    [
        (None, 30, STEEP, False),
        (None, 60, STEEP, True),
        (60, 10, STEEP, False),
        (60, 31, STEEP, True),
        (60, 31, BELL, False),
    ],
)
def test_a_search_that_may_end_gives_only_a_small_share(
    quorate, monkeypatch, limit, seconds, levels, starts
):
    started = []
    monkeypatch.setattr(background, "SubprocessCall", lambda *call: started.append(call))
    monkeypatch.setattr(advice, "_SPARE", 0)
    model = find(write_module(*COUNTERS, cfg="CONSTANTS Size = 2 Top = 9"))
    deadline = Deadline(limit, spent=seconds)
    advisor = advice.SpeedupAdvisor(
        model, model.runnable({}, ()), resolve_settings(model), deadline
    )
    figures = SearchProgress(sum(levels), 0, len(levels), 0, 0.0, 0, seconds, levels=levels)
    assert not list(advisor(figures))
    assert bool(started) is starts

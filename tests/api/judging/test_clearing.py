"""Code is cleared of a mistake only by what it was seen to do, in each command that replays."""

from __future__ import annotations

import json
import shutil
from pathlib import Path

import pytest

from quorate.api.catalog.built_in import CORPUS
from quorate.api.functions.bisect import _attempt
from quorate.api.running.replay import load
from quorate.cli.testing import UnexpectedResult, replayed
from quorate.tests.cli.specs import edited, write
from quorate.tests.depth import quick_cases, shallow_cases, when_deep

pytestmark = pytest.mark.usefixtures("no_lines_are_blamed")


@quick_cases("R22-acks_all-1-flawed")
@pytest.mark.parametrize(
    ("flaw", "code", "status", "evidence"),
    [
        ("R22", "plain", 0, "correct"),
        ("R22", "acks_all", 1, "flawed"),
        ("R22", "acks_all_and_drops_news", 1, "neither"),
        *when_deep(("R07", "old_votes", 1, "flawed"), ("R27", "drops_news", 1, "left_earlier")),
    ],
)
def test_a_raft_that_shows_no_messages(quorate, flaw, code, status, evidence):
    shutil.copytree(Path(__file__).parent / "own-raft", ".", dirs_exist_ok=True)
    (trace,) = (CORPUS / "raft").glob(f"{flaw}*")
    ran = quorate("replay", trace, "--fixed", "--against", f"adapter.py:{code}", "--json", "-")
    assert (ran.status, ran.json["traces"][0]["evidence"]) == (status, evidence)


SPEC = """
from quorate.language import Spec, flaw, invariant, request, require


class Till(Spec):
    doubles: bool = flaw("a payment is noted twice")
    early: bool = flaw("the till opens with the light on")
    light: int = 0
    paid: int = 0
    noted: int = 0
    booked: int = 0

    @request
    def open(self) -> None:
        require(self.light == 0)
        self.light = 2 if self.early else 1

    @request
    def pay(self) -> None:
        require(self.light > 0 and self.paid == 0)
        self.paid = 1
        self.noted = 2 if self.doubles else 1

    @request
    def book(self) -> None:
        require(self.paid == 1)
        self.booked = self.noted

    @invariant
    def no_new_money(self) -> bool:
        return self.booked <= self.paid

    @invariant
    def noted_is_paid(self) -> bool:
        return self.noted > 0 or self.paid == 0
"""
ADAPTER = """
from quorate.harness import Control

RIGHT = dict(open=dict(light=1), pay=dict(paid=1, noted=1), book=dict(), tune=dict())
STEPS = {{action: own | {}.get(action, {{}}) for action, own in RIGHT.items()}}

class Adapter:
    control = Control.IN_PROCESS
    def start(self, parameters, flaws): return Adapter()
    def begin(self, initial): self.state = dict(initial)
    def apply(self, label, before, after):
        if label.action == "book":
            self.state["booked"] = self.state["noted"]
        self.state |= STEPS[label.action]
    def project(self): return {{n: v for n, v in self.state.items() if n not in {!r}}}
    def close(self): pass
"""
MANIFEST = """
[model]
name = "till"
spec = "till:Till"
title = "A till"

[[instances]]
name = "right"
parameters = {}

[[instances]]
name = "doubled"
parameters = {}
flaws = ["doubles"]
expected = "violated"
violates = "no_new_money"

[[implementations]]
name = "shop"
adapter = "shop:Adapter"
"""
UNCOMPILED = "return self.booked <= self.paid", "return eval('self.booked') <= self.paid"
DOUBLES = {"pay": {"noted": 2}}


def counterexample(quorate, steps, hidden=(), *, spec=SPEC, flaws=("doubles",)) -> Path:
    write(Path(), "till.py", spec)
    write(Path(), "shop.py", ADAPTER.format(steps, hidden))
    write(Path(), "manifest.toml", MANIFEST)
    switches = [word for name in flaws for word in ("--flaw", name)]
    assert quorate("check", "till.py", *switches).status == 1
    return next(Path().rglob("*.itf.json"))


@pytest.mark.slow
@pytest.mark.parametrize("spec", [SPEC, edited(SPEC, UNCOMPILED)], ids=["compiled", "uncompiled"])
@pytest.mark.parametrize(
    ("steps", "hidden", "status", "evidence"),
    [
        ({}, (), 0, "correct"),
        ({}, ("noted",), 0, "correct"),
        ({}, ("noted", "booked"), 3, "not_shown"),
        (DOUBLES, ("noted", "booked"), 3, "not_shown"),
        ({"pay": {"noted": 2, "light": 0}}, (), 1, "flawed"),
        (DOUBLES | {"book": {"booked": 1}}, (), 1, "flawed"),
        (DOUBLES | {"book": {"light": 0}}, ("noted",), 1, "flawed"),
        ({"pay": {"noted": 3}}, (), 1, "neither"),
        ({"pay": {"noted": 2, "light": 0}}, ("noted",), 1, "left_earlier"),
    ],
)
def test_the_first_step_that_shows_a_difference_decides(
    quorate, spec, steps, hidden, status, evidence
):
    trace = counterexample(quorate, steps, hidden, spec=spec)
    ran = quorate("replay", trace, "--fixed", "--json", "-")
    (found,) = ran.json["traces"]
    assert (ran.status, found["evidence"]) == (status, evidence)
    assert ("changes: noted; report that" in found["reading"]) == (status == 3)


KEEPS_DEBT = (
    ("booked: int = 0", "booked: int = 0\n    owed: int = 1"),
    ("self.booked = self.noted", "self.booked = self.noted\n        self.owed = self.noted - 1"),
)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("edits", "book", "evidence"),
    [
        ((), {"noted": 2, "booked": 2}, "flawed"),
        ((), {"booked": 2}, "flawed"),
        ((), {"booked": 2, "light": 0}, "neither"),
        ((), {"booked": 3}, "neither"),
        ((), {"light": 0}, "correct"),
        (KEEPS_DEBT, {}, "neither"),
        (KEEPS_DEBT, {"booked": 0}, "neither"),
    ],
)
def test_code_that_looks_right_at_first_is_taken_through_the_rest(quorate, edits, book, evidence):
    trace = counterexample(quorate, {"book": book}, spec=edited(SPEC, *edits))
    ran = quorate("replay", trace, "--fixed", "--json", "out.json")
    (found,) = json.loads(Path("out.json").read_text())["traces"]
    assert (ran.status, found["evidence"]) == (evidence != "correct", evidence)
    assert ("at step 3, book" in found["reading"]) == (evidence != "correct")
    assert ("the correct design" in ran.out) == (evidence != "correct")


def test_a_third_thing_is_listed_against_the_design_that_it_was_compared_with(quorate):
    ran = quorate("replay", counterexample(quorate, {"pay": {"noted": 3}}), "--fixed")
    assert "compared with the flawed design:" in ran.out
    assert "2 in the flawed design" in ran.out


@pytest.mark.slow
@pytest.mark.parametrize(
    ("steps", "evidence"),
    [
        ({}, "correct"),
        ({"open": {"light": 2}}, "correct"),
        (DOUBLES, "flawed"),
        (DOUBLES | {"open": {"light": 2}}, "flawed"),
    ],
)
def test_a_flaw_that_the_violation_does_not_need_decides_nothing(quorate, steps, evidence):
    trace = counterexample(quorate, steps, flaws=("doubles", "early"))
    ran = quorate("replay", trace, "--fixed", "--json", "-")
    assert (ran.status, ran.json["traces"][0]["evidence"]) == (evidence == "flawed", evidence)


BOTH = ("2 if self.doubles else", "2 if self.doubles and self.light == 2 else")
TUNES = """
    @request
    def tune(self) -> None:
        require(self.light == 1 and self.booked == 1)
        self.noted = 3 if self.doubles else self.noted
        self.paid = 3
        self.light = 3

    @invariant
    def no_new"""


def unreached_flaws(ran):
    return [one for one in ran.json["limits"] if one["kind"] == "unreached_flaw"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("acts_alone", "noted", "status", "named"),
    [(False, 1, 0, ["doubles"]), (True, 1, 0, []), (True, 3, 1, [])],
)
def test_a_flaw_behind_another_is_tested_alone_or_named(quorate, acts_alone, noted, status, named):
    spec = edited(SPEC, BOTH)
    if acts_alone:
        spec = edited(spec, ("\n    @invariant\n    def no_new", TUNES))
    steps = {"tune": {"noted": noted, "paid": 3, "light": 3}}
    trace = counterexample(quorate, steps, spec=spec, flaws=("doubles", "early"))
    ran = quorate("replay", trace, "--fixed", "--json", "-")
    assert (ran.status, [one["subject"] for one in unreached_flaws(ran)]) == (status, named)
    reading = ran.json["traces"][0]["reading"]
    assert ("does not have" in reading) == (status == 0 and not named)
    assert ("may still have doubles" in reading) == bool(named)


BOTH_FLAWS = edited(MANIFEST, ('flaws = ["doubles"]', 'flaws = ["doubles", "early"]'))
ALONE = """
[[instances]]
name = "alone"
parameters = {{ is_lit = {} }}
flaws = ["doubles"]
{}
"""
VIOLATED = 'expected = "violated"\nviolates = "no_new_money"'
LIT = (
    ("    light: int = 0", "    is_lit: bool = parameter(False)\n    light: int = 0"),
    ("invariant, request", "invariant, parameter, request"),
    ("2 if self.early else", "2 if self.early or self.is_lit else"),
)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("alone", "is_open"),
    [
        (("true", VIOLATED), False),
        (("true", f"{VIOLATED}\nfast = false"), True),
        (("true", f'{VIOLATED}\nimplementation = "shop"\nreplay = "inconclusive"'), True),
        (("false", ""), True),
    ],
    ids=["replayed", "slow", "undecided", "holds"],
)
def test_ci_settles_a_flaw_behind_another_by_its_own_replay(quorate, alone, is_open):
    write(Path(), "till.py", edited(SPEC, BOTH, *LIT))
    lit = "def start(self, parameters, flaws): STEPS['open']['light'] = 1 + parameters['is_lit'];"
    adapter = edited(ADAPTER.format({}, ()), ("def start(self, parameters, flaws):", lit))
    write(Path(), "shop.py", adapter)
    write(Path(), "manifest.toml", BOTH_FLAWS + ALONE.format(*alone))
    write(Path(), "pyproject.toml", '[tool.quorate]\nmanifests = ["manifest.toml"]\n')
    ran = quorate("ci", "--stages", "transitions", "--json", "-")
    (flaw,) = unreached_flaws(ran)
    assert (flaw["remedy"] != "see the replay of its own counterexample") == is_open


PICK = """
from quorate.language import Spec, choose, flaw, invariant, request, require


class Pick(Spec):
    any_slot: bool = flaw("a reserved slot may be picked")
    slot: int = 0

    @request
    def pick(self) -> None:
        require(self.slot == 0)
        if self.any_slot:
            self.slot = choose([1, 2, 3, 4, 5, 8])
        else:
            self.slot = choose([1, 2, 3, 4, 5])

    @invariant
    def not_reserved(self) -> bool:
        return self.slot < 8
"""
PICKER = """
from quorate.harness import Control, StepRefused

def refuse(): raise StepRefused("no such slot")

class Adapter:
    control = Control.IN_PROCESS
    slot = 0
    def start(self, parameters, flaws): return Adapter()
    def apply(self, label, before, after):
        (told,) = label.choices
        self.slot = {}
    def project(self): return dict(slot=self.slot)
    def close(self): pass
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("slot", "evidence"),
    [
        ("told", "flawed"),
        ("told if told < 8 else 9", "neither"),
        ("after['slot'] if after['slot'] < 8 else 9", "neither"),
        ("told if told < 8 else 0", "correct"),
        ("told if told < 8 else refuse()", "correct"),
        ("told if told == 5 else refuse()", "correct"),
        ("min(told, 5)", "correct"),
        ("5", "correct"),
    ],
)
def test_the_answer_to_an_option_that_the_flaw_adds_decides(quorate, slot, evidence):
    write(Path(), "pick.py", PICK)
    write(Path(), "picker.py", PICKER.format(slot))
    assert quorate("check", "pick.py", "--flaw", "any_slot").status == 1
    (trace,) = Path().rglob("*.itf.json")
    ran = quorate("replay", trace, "--fixed", "--against", "picker.py:Adapter", "--json", "-")
    assert (ran.status, ran.json["traces"][0]["evidence"]) == (evidence != "correct", evidence)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("steps", "is_bad", "verdict", "in_report"),
    [
        ({}, False, "correct", "does not have this mistake"),
        (DOUBLES | {"book": {"booked": 1}}, True, "mistaken", "the code has this mistake"),
        ({"pay": {"noted": 3}}, None, None, "is not cleared"),
    ],
)
def test_the_other_commands_and_the_fixture_agree(quorate, steps, is_bad, verdict, in_report):
    trace = counterexample(quorate, steps)
    assert _attempt(load(trace), "shop").bad is is_bad
    if is_bad is False:
        replayed([trace], against="shop", fixed=True)
    else:
        with pytest.raises(UnexpectedResult, match=in_report):
            replayed([trace], against="shop", fixed=True)
    write(Path(), "pyproject.toml", '[tool.quorate]\nmanifests = ["."]\nworkers = 1\n')
    quorate("ci", "--json", "out.json")
    judged = json.loads(Path("out.json").read_text())["implementations"]
    replays = [job["result"]["verdict"] for job in judged if job["engine"] == "replay"]
    assert replays == ([verdict] if verdict else [])  # A mere difference is the campaign's to tell.
    quorate("report", "till.py", "--out", "till.html")
    page = Path("till.html").read_text(encoding="utf-8")
    assert in_report in page
    assert ("does not have" in page) == (is_bad is False)


@pytest.mark.slow
@shallow_cases(
    "*-the code violates no_new_money-compiled",
    "*-the code only differs from the spec-uncompiled",
    "*-1 cannot be judged without noted-compiled",
    "*-the code may violate-uncompiled",
    "*-no invariant can be judged-compiled",
)
@pytest.mark.parametrize("spec", [SPEC, edited(SPEC, UNCOMPILED)], ids=["compiled", "uncompiled"])
@pytest.mark.parametrize(
    ("steps", "hidden", "verdict", "words"),
    [
        ({"pay": {"booked": 2}}, (), "broken", "the code violates no_new_money"),
        ({"pay": {"light": 0}}, (), "hold", "the code only differs from the spec"),
        ({"pay": {"light": 0}}, ("noted",), "partly_judged", "1 cannot be judged without noted"),
        (
            {"pay": {"booked": 2, "paid": 2, "noted": 0}},
            ("paid",),
            "not_judged",
            "the code may violate",
        ),
        ({"pay": {"light": 0}}, ("paid", "noted"), "not_judged", "no invariant can be judged"),
    ],
)
def test_a_divergence_says_whether_a_claim_is_false(quorate, spec, steps, hidden, verdict, words):
    write(Path(), "till.py", spec)
    write(Path(), "shop.py", ADAPTER.format(steps, hidden))
    against = "--against", "shop.py:Adapter", "--json", "out.json"
    ran = quorate("conform", "till.py", "--stages", "transitions", *against)
    found = json.loads(Path("out.json").read_text())
    again = quorate("replay", found["groups"][0]["trace"], *against)
    (replay,) = json.loads(Path("out.json").read_text())["traces"]
    assert (ran.status, again.status) == (1, 1)
    assert found["claims"] == replay["claims"]
    assert found["claims"]["verdict"] == verdict
    assert words in " ".join(ran.out.split())
    assert words in " ".join(again.out.split())


SHELF = """
from enum import Enum
from typing import Annotated

from quorate.language import Map, Set, Spec, between, each, invariant, request, require


class Side(Enum):
    LEFT = 1
    RIGHT = 2


class Shelf(Spec):
    count: Annotated[int, between(0, 1)] = 0
    spare: int = 0
    plain: set[int] = set()
    tags: Set[int] = Set()
    sides: Map[bool, Side] = each(Side.LEFT)

    @request
    def add(self) -> None:
        require(self.count == 0)
        self.count = 1

    @invariant
    def few(self) -> bool:
        return self.count < 2 or self.spare > 0

    @invariant
    def positive(self) -> bool:
        return self.count >= 0

    @invariant
    def empty(self) -> bool:
        return self.plain == set() and len(self.tags) == 0

    @invariant
    def left(self) -> bool:
        return self.sides[True] is Side.LEFT
"""
SHELF_CODE = """
from quorate.harness import Control
from shelf import Side

class Adapter:
    control = Control.IN_PROCESS
    def start(self, parameters, flaws): return Adapter()
    def begin(self, initial): self.state = {{n: v for n, v in initial.items() if n != "spare"}}
    def apply(self, label, before, after): self.state |= dict({})
    def project(self): return self.state
    def close(self): pass
"""


@pytest.mark.slow
@pytest.mark.parametrize("compiled", [True, False])
@pytest.mark.parametrize(
    ("values", "broken", "not_judged"),
    [
        ("count=0", [], {}),
        ("count=2", [], {"few": ["spare"]}),
        ("count=-1", ["positive"], {}),
        ("count=0, plain=[]", [], {"empty": []}),
        ("plain={1}", ["empty"], {}),
        ("tags={1}", ["empty"], {}),
        ("sides={False: Side.LEFT, True: Side.RIGHT}", ["left"], {}),
        ("sides={False: Side.LEFT, True: 7}", [], {"left": []}),
    ],
)
def test_the_compiler_changes_no_claim(quorate, compiled, values, broken, not_judged):
    spec = SHELF if compiled else edited(SHELF, ("self.count = 1", "self.count = eval('1')"))
    write(Path(), "shelf.py", spec)
    write(Path(), "code_of_shelf.py", SHELF_CODE.format(values))
    against = "--against", "code_of_shelf.py:Adapter", "--json", "-"
    ran = quorate("conform", "shelf.py", "--stages", "transitions", *against)
    assert load(Path(ran.json["groups"][0]["trace"])).instance.compiled is compiled
    assert (ran.json["claims"]["broken"], ran.json["claims"]["not_judged"]) == (broken, not_judged)

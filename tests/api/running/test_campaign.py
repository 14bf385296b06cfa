"""The campaign: its instances, its stages and their time, and what its verdict says."""

from __future__ import annotations

import json
import re
import shlex
import time
from pathlib import Path
from uuid import uuid4

import pytest

from quorate.checkers.code.conformance.larger import stage as larger
from quorate.checkers.code.conformance.tasks import Tasks
from quorate.cli.terminal.progress import ProgressDisplay
from quorate.cli.testing import UnexpectedResult, conformed
from quorate.support.limits import Deadline
from quorate.support.omissions.kinds import BY_NAME
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.specs import write
from quorate.tests.depth import when_deep

__all__ = ["intercepted_once"]

SHELF = """
from quorate.language import *

class Shelf(Spec):
    max_items: int = parameter(1)
    max_clears: int = parameter(1)
    wide: bool = parameter(False)
    items: int = 0
    clears: int = 0

    @request
    def add(self) -> None:
        within(self.items < self.max_items, "more items")
        self.items += 1

    @request
    def clear(self) -> None:
        within(self.clears < self.max_clears, "more clears")
        self.clears += 1
        self.items = 0

    @invariant
    def sane(self) -> bool:
        return self.items >= 0
"""
STORE = """
class Store:
    items = 0

    def add(self):
        self.items += 1

    def clear(self):
        self.items = 0

    def repair(self):
        self.items = abs(self.items)
"""
ADAPTER = """
from store import Store
from quorate.harness import Control

class Session:
    def __init__(self): self.store = Store()
    def apply(self, label, before, after): getattr(self.store, label.action)()
    def project(self): return {"items": self.store.items}
    def close(self): ...

class Adapter:
    control = Control.IN_PROCESS

    def start(self, parameters, flaws):
        return Session()
"""
INSTANCES = {
    "many": "max_items = 6, max_clears = 0",
    "clearing": "max_items = 1, max_clears = 1",
    "wide": "max_items = 2, max_clears = 0, wide = true",
    "large": "max_items = 40, max_clears = 1",
    "huge": "max_items = 30, max_clears = 3",
}
ACCEPTED = """
[[accepted_doubts]]
kind = "hidden_state"
subjects = ["clears"]
because = "The spec counts them only for a claim."
"""
COUNTED = SHELF + "\n    @invariant\n    def counted(self):\n        return self.clears >= 0\n"
WRONG_CLEAR = STORE.replace("self.items = 0", "self.items = -1")
KEEPS_ONE = STORE.replace("+= 1", "= 1")


@pytest.fixture(autouse=True)
def few_states(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "states=50,runs=0")


def put(*names, entry="", store=STORE, adapter=ADAPTER, settings=""):
    manifest = '[model]\nname = "shelf"\nspec = "shelf:Shelf"\ntitle = "A shelf"\n'
    for name in names:
        manifest += f'[[instances]]\nname = "{name}"\nparameters = {{ {INSTANCES[name]} }}\n'
    manifest += f'[[implementations]]\nname = "code"\nadapter = "adapter:Adapter"\n{entry}\n'
    write(Path(), "pyproject.toml", f'[tool.quorate]\nmanifests = ["."]\n{settings}\n')
    files = {"manifest.toml": manifest, "shelf.py": SHELF, "store.py": store, "adapter.py": adapter}
    for name, text in files.items():
        write(Path(), name, text)


def conform(quorate, *words):
    return quorate("conform", "shelf", *words, "--json", "-").json


def said(document, name):
    """The subjects of a kind, or of one variant."""
    variant = BY_NAME[name.upper()]
    return [
        one["subject"]
        for one in document["doubts"] + document["limits"]
        if one["kind"] == variant.kind.name.lower()
        and variant.template.partition("{}")[0] in one["text"]
    ]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("names", "entry", "words", "driven"),
    [
        (["large", "many", "clearing", "wide"], "", [], ["wide", "clearing", "many"]),
        (["huge", "large"], "", [], ["large"]),
        (["wide", "huge", "large", "many"], 'instance = "large"', [], ["many", "large"]),
        (["many", "large"], "parameters = { max_items = 2 }", [], ["many", "large"]),
        (["clearing", "many", "large"], "", ["--cover", "edges"], ["clearing"]),
        (["clearing", "many"], "", ["--instance", "clearing"], ["clearing"]),
    ],
)
def test_the_instances_are_chosen_by_their_size(quorate, names, entry, words, driven):
    put(*names, entry=entry)
    found = conform(quorate, *words)
    assert (found["verdict"], [one["name"] for one in found["instances"]]) == ("conforms", driven)
    assert found["edges_driven"] == sum(one["edges"] for one in found["instances"])
    left_out = set() if "--instance" in words else set(names) - set(driven)
    assert set(said(found, "undriven_instance")) == left_out


@pytest.mark.slow
@pytest.mark.parametrize("named", ["", 'instance = "many"'])
def test_one_instance_to_cover_has_the_parameters_of_the_code(quorate, named):
    put("many", "clearing", entry=f"parameters = {{ max_items = 1 }}\n{named}", store=KEEPS_ONE)
    found = conform(quorate, "--cover", "edges")
    assert (found["verdict"], [one["name"] for one in found["instances"]]) == ("conforms", ["many"])


def test_one_instance_to_cover_is_expected_to_hold(quorate):
    put("many", "clearing", store=KEEPS_ONE)
    write(Path(), "shelf.py", SHELF.replace("items >= 0", "items <= 1"))
    manifest = Path("manifest.toml")
    failing = '"many"\nexpected = "violated"\nviolates = "sane"'
    manifest.write_text(manifest.read_text().replace('"many"', failing))
    assert conform(quorate, "--cover", "edges")["verdict"] == "conforms"


@pytest.mark.slow
@pytest.mark.parametrize("names", [("many", "clearing"), *when_deep(("clearing", "many"))])
def test_an_action_of_another_instance_is_tested(quorate, names):
    put(*names, store=WRONG_CLEAR)
    ran = quorate("ci", "--json", "-")
    assert ran.status == 1
    assert ran.divergence == ("state_mismatch", "clear", 2)
    job = ran.job("conform")
    assert [(place["file"], place["line"]) for place in job["places"]] == [("store.py", 9)]
    assert "--instance clearing --against code" in job["result"]["command"]


@pytest.mark.slow
def test_an_action_is_a_doubt_until_some_instance_or_stage_takes_it(quorate, monkeypatch):
    put("many", "wide")
    assert said(conform(quorate), "undriven_action") == ["clear"]
    monkeypatch.setenv("QUORATE_COUNTS", "runs=6")
    assert said(conform(quorate), "undriven_action") == []
    assert said(conform(quorate, "--stages", "transitions"), "undriven_action") == ["clear"]


@pytest.mark.slow
def test_a_mistake_beyond_the_bounds_is_found_repeated_and_replayed(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=12")
    put("clearing", store=KEEPS_ONE)
    ran = quorate("ci", "--seed", 7, "--json", "-")
    assert ran.status == 1
    assert ran.divergence == ("state_mismatch", "add", 3)
    found = ran.job("conform")["result"]
    assert found["stage"] == "larger"
    assert found["parameters"] == {"max_items": 2, "max_clears": 1, "wide": False}
    assert found["command"].endswith("--seed 7")
    again = quorate(*shlex.split(found["command"])[1:], "--json", "-").json
    assert again["groups"] == found["groups"]
    assert quorate(*shlex.split(found["groups"][0]["replay"])[1:]).status == 1
    for words in (["--instance", "clearing"], ["--set", "max_items=1"], ["--cover", "paths"]):
        assert conform(quorate, *words)["stages"] == ["transitions", "guards"]
    assert conform(quorate, "--set", "max_items=1", "--stages", "larger")["stage"] == "larger"


@pytest.mark.slow
def test_the_fixture_runs_the_campaign_also_without_a_manifest(quorate, monkeypatch, tmp_path):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=12")
    put(store=KEEPS_ONE)
    Path("manifest.toml").unlink()
    options = {"instance": None, "parameters": {}, "flaws": (), "time_limit": None}
    options |= {"against": "adapter.py:Adapter", "trace_dir": tmp_path}
    with pytest.raises(UnexpectedResult, match="in a larger instance with max_items=2"):
        conformed("shelf.py", **options)
    options["stages"] = ["transitions"]
    write(Path(), "shelf.py", COUNTED)
    with pytest.raises(UnexpectedResult, match="were not compared"):
        conformed("shelf.py", **options)
    write(Path(), "pyproject.toml", ACCEPTED.replace("[[", "[[tool.quorate."))
    assert conformed("shelf.py", **options).tried == "4 of 4 transitions"


def test_an_instance_that_cannot_start_is_a_limit_unless_it_is_needed(quorate):
    narrow = ADAPTER.replace("return Session()", "assert not parameters['wide']; return Session()")
    put("wide", "many", adapter=narrow)
    found = conform(quorate)
    assert (found["verdict"], said(found, "unstarted_instance")) == ("conforms", ["wide"])
    put("wide", "many", adapter=narrow, entry='instance = "wide"')
    assert conform(quorate)["verdict"] == "error"
    put("wide", adapter=narrow)
    assert conform(quorate)["verdict"] == "error"


@pytest.mark.slow
def test_stages_that_try_nothing_are_no_pass(quorate):
    put("many")
    assert conform(quorate, "--stages", "crashes")["verdict"] == "inconclusive"


@pytest.mark.parametrize(("store", "verdict"), [(STORE, "conforms"), (KEEPS_ONE, "diverged")])
def test_workers_that_disturb_each_other_cause_no_alarm(quorate, monkeypatch, store, verdict):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=7")
    shares = ADAPTER.replace("IN_PROCESS", "SCHEDULED").replace("items}", "items + disturbed()}")
    shares += "import os\nFIRST = os.getpid()\ndef disturbed(): return os.getpid() != FIRST\n"
    put("clearing", store=store, adapter=shares)
    found = conform(quorate, "--stages", "transitions,larger", "--workers", 2)
    assert (found["verdict"], len(found["groups"])) == (verdict, verdict == "diverged")
    assert all(one["length"] == 3 for one in found["groups"])


@pytest.mark.slow
def test_every_form_says_what_was_tried(quorate):
    put("many", "clearing")
    ran = quorate("ci", "--junit", "out.xml", "--markdown", "out.md", "--json", "out.json")
    assert quorate("report", "--out", "out.html", "--trials", 0).status == ran.status == 0
    files = (Path(f"out.{one}").read_text() for one in ("xml", "md", "json", "html"))
    for text in (ran.out, quorate("conform", "shelf").out, *files):
        assert "10 of 10" in text or text.count("<b>10</b>") == 3
        assert "never ran" in text or '"function": "Store.repair"' in text
        assert "crashes inside steps and races" in text
    assert quorate("ci", "-v").out.count("variables that were not compared") == 1


@pytest.mark.slow
def test_ci_names_the_stages_that_were_not_selected(quorate):
    put("clearing")
    ran = quorate("ci", "--stages", "transitions,crashes", "--json", "-")
    assert ran.status == 3
    assert ran.doubts == {"unrun_stage": ["crashes"]}  # This adapter cannot crash.
    assert ran.omissions("unselected_stage") == ["larger", "overlaps", "guards"]


@pytest.mark.slow
def test_the_cache_knows_the_instances_the_stages_and_the_seed(quorate):
    def is_cached(*words):
        return quorate("ci", *words, "--json", "-").json["implementations"][0]["cached"]

    store = f"{STORE}\nNEW = {uuid4().int}\n"  # the cache outlives a test
    put("many", store=store)
    assert [is_cached(), is_cached(), is_cached("--seed", 1)] == [False, True, False]
    put("many", store=store, settings='stages = ["transitions"]')
    assert not is_cached()
    put("many", "clearing", store=store)
    assert not is_cached()


@pytest.mark.parametrize(
    ("settings", "words", "message"),
    [
        ("", ["conform", "shelf", "--stages", "crash"], "did you mean 'crashes'?"),
        ("", ["ci", "--stages", ""], "unknown stage"),
        ("stages = []", ["ci"], "stages: unknown stage"),
        ("seed = -1", ["ci"], "seed"),
    ],
)
def test_wrong_options(quorate, settings, words, message):
    put("many", settings=settings)
    ran = quorate(*words)
    assert (ran.status, message in ran.err) == (2, True), ran.err


TILL = """
from dataclasses import dataclass
from typing import Annotated
from quorate.language import *

@dataclass(frozen=True)
class Coin:
    value: Annotated[int, between(1, 2)]

class Till(Spec):
    max_crashes: int = parameter(0)
    crashes: int = 0
    purse: Set[Coin] = {Coin(1), Coin(2)}
    till: Set[Coin] = empty()

    @request
    def pay(self, coin: Coin) -> None:
        require(coin in self.purse)
        self.purse.remove(coin)
        self.till.add(coin)

    @crash
    def reboot(self) -> None:
        within(self.crashes < self.max_crashes, "more crashes")
        self.crashes += 1

    @invariant
    def whole(self) -> bool:
        return len(self.purse) + len(self.till) == 2
"""
CASHIER = """
import asyncio

class Cashier:
    def __init__(self, disk):
        self.disk = disk

    async def pay(self, coin):
        if coin in self.disk["purse"]:
            self.disk["purse"].remove(coin)
            await asyncio.sleep(0.001)
            self.disk["till"].append(coin)
"""
SCHEDULED = """
from shelf import Coin
from store import Cashier
from quorate.harness import Control

class Session:
    def __init__(self): self.cashier = Cashier({"purse": [1, 2], "till": []})
    def project(self): return {n: set(map(Coin, one)) for n, one in self.cashier.disk.items()}
    def close(self): ...

    async def apply(self, label, before, after):
        if label.action == "pay":
            await self.cashier.pay(dict(label.parameters)["coin"].value)
        else:
            self.cashier = Cashier(self.cashier.disk)

class Adapter:
    control, concurrent = Control.SCHEDULED, True

    def start(self, parameters, flaws):
        return Session()
"""
RACING = """
import asyncio

class Cashier:
    def __init__(self, disk):
        self.disk = disk

    async def pay(self, coin):
        till = {*self.disk["till"], coin}
        await asyncio.sleep(0.001)
        self.disk.update(till=till, purse={1, 2} - till)
"""


def put_till(monkeypatch, store, crashes):
    monkeypatch.setenv(
        "QUORATE_COUNTS",
        "runs=0,crashes=20,schedules=20" if crashes else "runs=16,crashes=80,schedules=0",
    )
    monkeypatch.setitem(INSTANCES, "till", f"max_crashes = {crashes}")
    put("till", store=store, adapter=SCHEDULED)
    write(Path(), "shelf.py", TILL.replace("Till", "Shelf"))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("store", "crashes", "stage", "words"),
    [
        (CASHIER, 0, "crashes", ", in a larger instance with max_crashes=1"),
        (RACING, 1, "overlaps", "code has a race: pay(Coin(value="),
        *when_deep((CASHIER, 1, "crashes", "code fails inside a step: reboot()")),
    ],
    ids=lambda value: str(value)[:7].strip(),
)
def test_ci_reports_a_finding_inside_steps_that_has_values_of_the_spec(
    quorate, monkeypatch, store, crashes, stage, words
):
    put_till(monkeypatch, store, crashes)
    ran = quorate("ci", "--workers", 1, "--json", "out.json")
    assert (ran.status, words in ran.out, "store.py:" in ran.out) == (1, True, True), ran.out
    assert ("race" in ran.out.partition("\n")[0]) is (stage == "overlaps")
    found = json.loads(Path("out.json").read_text())["implementations"][0]["result"]
    assert found["stage"] == stage
    assert quorate(*shlex.split(found["groups"][0]["replay"])[1:]).status == 1


@pytest.mark.slow
@pytest.mark.parametrize(("steps", "kind"), [(0, "untested_work"), (7, "cut_short")])
def test_a_late_stage_says_whether_it_has_tested_anything(quorate, monkeypatch, steps, kind):
    def run_larger(*_, **__):
        return larger.LargerRuns(steps=steps, is_complete=False)

    monkeypatch.setenv("QUORATE_COUNTS", "")
    monkeypatch.setattr(larger, "run_larger", run_larger)
    put("clearing")
    found = conform(quorate, "--time-limit", 1000)
    assert (found["verdict"], said(found, kind)) == ("inconclusive", ["runs in larger instances"])


@pytest.mark.slow
def test_the_progress_of_ci_names_the_work_that_is_running(quorate, monkeypatch):
    lines = []
    monkeypatch.setattr(ProgressDisplay, "say", lambda _, text: lines.append(text))
    put("clearing", "many")
    assert quorate("ci", "--workers", 1).status == 0
    assert [one for one in lines if "shelf" in one][:3] == [
        "checking shelf/clearing, 0 of 2 instances done",
        "checking shelf/many, 1 of 2 instances done",
        "testing code against shelf",
    ]


@pytest.mark.slow
def test_the_progress_of_ci_has_the_stage(quorate, monkeypatch):
    def tell(tasks, detail=""):
        told(tasks, detail)
        while not Path("shown").exists():  # The worker waits for the process that shows it.
            time.sleep(0.01)
            assert not patience.is_over

    def say(_, text):
        if "transitions" in text and not Path("shown").exists():
            Path("shown").write_text(text)

    told = Tasks.tell
    patience = Deadline(100)
    monkeypatch.setattr(Tasks, "tell", tell)
    monkeypatch.setattr(ProgressDisplay, "say", say)
    put("clearing")
    assert quorate("ci", "--workers", 1).status == 0
    line = r"testing code against shelf, transitions"
    assert re.fullmatch(line, Path("shown").read_text())


@pytest.mark.slow
def test_the_number_of_workers_changes_nothing(quorate, monkeypatch):
    atomic = CASHIER.replace("            await asyncio.sleep(0.001)\n", "")
    put_till(
        monkeypatch,
        atomic.replace("        if", "        await asyncio.sleep(1e-3)\n        if"),
        1,
    )
    one, two = (conform(quorate, "--workers", number) for number in (1, 2))
    assert (one["verdict"], one["tried"]) == ("conforms", two["tried"])
    assert re.match(r"12 of 12 transitions, \d+ crashes inside steps .* 1 pair\)", one["tried"])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("store", "status"), [(STORE, 0), (WRONG_CLEAR, 1)], ids=["right", "wrong"]
)
def test_a_campaign_keeps_its_name_in_junit_wherever_it_ends(quorate, store, status):
    put("many", "clearing", store=store)
    assert quorate("ci", "--workers", 1, "--junit", "out.xml").status == status
    assert 'classname="shelf.many" name="code (conform)"' in Path("out.xml").read_text()


def test_a_bound_is_named_once_at_its_highest(quorate):
    put("wide", "many", "clearing")
    bounds = conform(quorate)["not_driven"]
    assert bounds == ["more items (max_items=6)", "more clears (max_clears=1)"]


@pytest.mark.slow
def test_bounds_whose_words_differ_only_in_a_number_are_both_named(quorate):
    put("clearing")
    shelf = SHELF.replace('self.max_items, "more items"', '1, "more at site=1"')
    shelf = shelf.replace('self.max_clears, "more clears"', '1, "more at site=2"')
    write(Path(), "shelf.py", shelf)
    assert conform(quorate)["not_driven"] == ["more at site=1", "more at site=2"]


@pytest.mark.slow
@pytest.mark.parametrize(("limited", "where"), [("max_items", "limits"), ("max_clears", "doubts")])
def test_a_claim_that_fails_beyond_its_declared_limit_is_no_doubt(
    quorate, monkeypatch, limited, where
):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=20")
    put("clearing", entry=f'[[limits]]\nparameters = ["{limited}"]\nbecause = "It is full."')
    write(Path(), "shelf.py", SHELF.replace("items >= 0", "items <= 1"))
    found = conform(quorate, "--stages", "larger")
    assert "larger_spec_fails" in [one["kind"] for one in found[where]]
    assert ("may hide other failures" in str(found[where])) is (where == "limits")


@pytest.mark.slow
def test_a_hidden_variable_is_no_doubt_if_only_the_flaws_have_it(quorate):
    put("clearing")
    write(Path(), "shelf.py", COUNTED)
    flaws = (
        "from shelf import *\nclass Flawed(Shelf):\n    lax: bool = flaw('x')\n    lost: int = 0\n"
    )
    write(Path(), "flaws.py", flaws)
    manifest = Path("manifest.toml").read_text()
    write(Path(), "manifest.toml", manifest.replace("title", 'flawed = "flaws:Flawed"\ntitle'))
    found = conform(quorate, "--stages", "transitions")
    doubted = [one["subject"] for one in found["doubts"] if one["kind"] == "hidden_state"]
    assert (doubted, said(found, "hidden_state")) == (["clears"], ["clears", "lost"])


@pytest.mark.slow
@pytest.mark.parametrize(("limited", "doubted"), [("items", "clears"), ("clears", "items")])
def test_a_declared_limit_hides_no_failure_of_another_claim(quorate, monkeypatch, limited, doubted):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=40")
    limit = f'parameters = ["max_{limited}"]\nclaims = ["few_{limited}"]\nbecause = "It is full."'
    put("clearing", entry=f"[[limits]]\n{limit}")
    claim = "\n    @invariant\n    def few_{0}(self) -> bool:\n        return self.{0} <= 1\n"
    write(Path(), "shelf.py", SHELF + claim.format("items") + claim.format("clears"))
    found = conform(quorate, "--stages", "larger")
    (doubt,) = (one["subject"] for one in found["doubts"] if one["kind"] == "larger_spec_fails")
    assert f"few_{doubted}" in doubt

"""Every engine and command takes a spec with processes, and speaks of the author's lines."""

import json
import re
from pathlib import Path

import pytest

from quorate.language.cpython import failures
from quorate.tests.cli.specs import write
from quorate.tests.depth import when_deep

pytestmark = pytest.mark.slow

SPEC = """\
from quorate.language import *


class Counter(Spec):
    workers: Nodes = parameter(2)
    count = 0
    holder: Node | None = None

    async def lock(self, me: Node) -> None:
        await point("lock", until=lambda: self.holder is None)
        self.holder = me

    @process
    async def worker(self, me: Node) -> None:
        await self.lock(me)
        seen = self.count
        await point("write")
        self.count = seen + 1
        self.holder = None

    workers_run = weak_fairness(worker, per="me")

    @invariant
    def counted(self) -> bool:
        return self.count == sum(1 for n in self.workers if self.worker.ended(n))

    @invariant
    def alone(self) -> bool:
        return all(self.holder == n for n in self.workers if self.worker.at("write", n))

    @eventually
    def done(self) -> bool:
        return all(self.worker.ended(n) for n in self.workers)
"""
FLAWS = """\
from quorate.language import flaw, point
from counter import Counter


class Flawed(Counter):
    careless: bool = flaw("only looks at the lock")

    async def lock(self, me):
        if not self.careless:
            return await super().lock(me)
        free = self.holder is None
        await point("look")
        if free:
            self.holder = me
"""
MANIFEST = """\
[model]
name = "counter"
spec = "counter:Counter"
title = "A counter under a lock"
flawed = "flaws:Flawed"

[[instances]]
name = "two"
properties = ["counted", "alone"]
parameters = {}
"""
CODE = """\
from quorate.harness.direct import DirectAdapter


class Code:
    count = 0

    def worker_lock(self, me):
        self.seen = self.count

    def worker_write(self, me):
        self.count = self.seen + 1


adapter = DirectAdapter(Code)
"""
FILE = "counter.py"


@pytest.fixture(autouse=True)
def counter(quorate):
    for name, text in {FILE: SPEC, "flaws.py": FLAWS, "manifest.toml": MANIFEST}.items():
        write(Path.cwd(), name, text)


@pytest.mark.parametrize(
    ("options", "facts"),
    [
        (
            ["--property", "deadlock", "--property", "done"],
            {"distinct_states": 8, "generated_states": 10},
        ),
        (
            ["--engine", "python", "--property", "deadlock", "--property", "done"],
            {"distinct_states": 8},
        ),
        (["--symmetry", "--set", "workers=3", "--property", "counted"], {"distinct_states": 7}),
        *when_deep(
            (
                ["--engine", "prove", "--property", "alone"],
                {"engine": "prove"},
            ),
            (["--partial-order", "--property", "counted"], {"skipped_steps": 0}),
            (["--engine", "induction", "--property", "alone"], {"engine": "induction"}),
        ),
    ],
)
def test_the_correct_spec_holds(quorate, options, facts):
    ran = quorate("check", FILE, *options, "--json", "-")
    assert (ran.status, ran.omissions("untaken_action")) == (0, []), ran
    assert {key: ran.json[key] for key in facts} == facts
    if "prove" in options:
        assert "any number of workers" in ran.json["covered"]
    if "induction" in options:
        assert len({one["action"] for one in ran.json["obligations"] if one["action"]}) == 3


@pytest.mark.parametrize("engine", ["explore", "python", *when_deep("bmc", "stateful", "swarm")])
def test_a_counterexample_shows_the_process_its_line_and_its_locals(quorate, engine):
    ran = quorate(
        "check", FILE, "--flaw", "careless", "--property", "counted", "--engine", engine, "-v"
    )
    (file,) = Path("quorate-traces").iterdir()
    assert ran.status == 1, ran
    assert "to look (flaws.py:12), with lock_free=True\n" in ran.out
    assert "from look (flaws.py:12) to write (counter.py:17), with seen=0\n" in ran.out
    assert "worker_seen[" not in ran.out
    assert str(Path.cwd()) not in json.dumps(json.loads(file.read_text())["#meta"]["processes"])
    assert quorate("replay", file, "--json", "-").ending[:2] == ("reproduced", "spec")


def test_the_report_shows_them_too(quorate):
    more = '[[instances]]\nname = "bad"\nflaws = ["careless"]\nparameters = {}\n'
    write(
        Path.cwd(),
        "manifest.toml",
        MANIFEST + more + 'properties = ["counted"]\nexpected = "violated"\nviolates = "counted"',
    )
    ran = quorate("report", FILE, "--out", "report.html", "--trials", 0)
    assert ran.status == 0, ran
    assert "to write (counter.py:17), with seen=0" in Path("report.html").read_text("utf-8")


def test_a_damaged_table_of_points_is_refused(quorate):
    quorate("check", FILE, "--flaw", "careless", "--engine", "python")
    (file,) = Path("quorate-traces").iterdir()
    file.write_text(file.read_text().replace('"points"', '"spots"'))
    ran = quorate("replay", file)
    assert (ran.status, "#meta, processes" in ran.err + ran.out) == (2, True)


def test_only_the_authors_code_is_mutated(quorate):
    ran = quorate("mutate", FILE, "--json", "-")
    places = [(one["place"]["line"], one["place"]["text"]) for one in ran.json["mutants"]]
    assert places == [
        (10, "self.holder is None"),
        (11, "self.holder = me"),
        (18, "self.count = seen + 1"),
        (19, "self.holder = None"),
    ]


def test_a_log_is_validated(quorate):
    for nodes, status in (((1, 1, 2, 2), 0), ((1, 2, 2, 1), 1)):
        events = zip(["worker_lock", "worker_write"] * 2, nodes, strict=True)
        log = "".join(
            json.dumps({"event": name, "node": f"worker{node}"}) + "\n" for name, node in events
        )
        assert quorate("validate", write(Path.cwd(), "log", log), "--model", FILE).status == status


def test_code_conforms_without_counters_and_locals(quorate):
    write(Path.cwd(), "code_of_counter.py", CODE)
    ran = quorate("conform", FILE, "--against", "code_of_counter.py:adapter")
    assert ran.status == 0, ran


@pytest.mark.parametrize("engine", ["explore", *when_deep("python")])
def test_a_step_that_never_reaches_a_point_is_an_error(quorate, monkeypatch, engine):
    monkeypatch.setattr(failures, "PATIENCE", 0.25)
    busy = "while self.holder is not None:\n            pass"
    waiting = 'await point("lock", until=lambda: self.holder is None)'
    write(Path.cwd(), FILE, SPEC.replace(waiting, busy))
    ran = quorate("check", FILE, "--engine", engine, "--json", "-")
    assert (ran.status, ran.json["verdict"]) == (2, "error")
    assert re.search("line (10 .* 32 rounds|1[01] is still running)", ran.json["reason"])


BANKS = """\
from quorate.language import Spec, invariant, process
from quorate.models.environment import Lock


class Banks(Spec):
    left = Lock()
    right = Lock()
    moved: int = 0

    @process
    async def forth(self) -> None:
        async with self.left:
            async with self.right:
                self.moved += 1

    @process
    async def back(self) -> None:
        async with self.{0}:
            async with self.{1}:
                self.moved += 1

    @invariant
    def at_most_two(self) -> bool:
        return self.moved <= 2
"""
CROSSED = BANKS.format("right", "left")
BANKS_MANIFEST = """\
[model]
name = "banks"
spec = "banks:Banks"
title = "Two locks"

[[instances]]
name = "only"
parameters = {}
"""


def test_processes_that_wait_for_each_other_are_a_violation(quorate):
    write(Path(), "banks.py", CROSSED)
    write(Path(), "ordered.py", BANKS.format("left", "right"))
    ran = quorate("check", "banks.py")
    assert (ran.status, "--no-deadlock" in ran.out) == (1, True), ran
    assert quorate("check", "banks.py", "--no-deadlock").status == 0
    assert quorate("check", "banks.py", "--engine", "bmc").status == 3
    assert quorate("check", "ordered.py").status == 0


@pytest.mark.parametrize(("key", "status"), [("", 1), ("deadlock = false", 0)])
def test_an_instance_can_allow_a_deadlock(quorate, key, status):
    write(Path(), "banks.py", CROSSED)
    write(Path(), "manifest.toml", BANKS_MANIFEST + key)
    write(Path(), "pyproject.toml", '[tool.quorate]\nmanifests = ["manifest.toml"]\nworkers = 1')
    ran = quorate("ci")
    assert ran.status == status, ran

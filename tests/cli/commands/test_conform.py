"""`quorate conform`: answers, exit statuses, JSON, traces, and what is asked in a wrong way."""

from __future__ import annotations

import json
import shlex
from pathlib import Path

import pytest

from quorate.api.catalog import registry
from quorate.api.running import conform
from quorate.tests.cli.conftest import Quorate
from quorate.tests.cli.specs import ADAPTER, LOCK, write
from quorate.tests.cli.terminal.test_interrupts import SAID, interrupted

MOST = 20_000
"""Edges that can be driven within a minute, and it need not be a fast machine."""


@pytest.fixture
def adapter(tmp_path: Path) -> str:
    """An implementation of the lock."""
    return f"{write(tmp_path, 'lock_adapter.py', ADAPTER)}:Adapter"


def test_what_conforms(quorate: Quorate, lock: str, adapter: str) -> None:
    ran = quorate("conform", lock, "--against", adapter, "-v", "--json", "out.json")
    assert (ran.status, ran.err) == (0, "")
    assert (ran.json["verdict"], ran.json["against"]) == ("conforms", adapter)
    assert (ran.json["edges_driven"], ran.json["edges"], ran.json["states"]) == (4, 4, 3)
    assert ran.json["actions"]["take"] == {"driven": 2, "edges": 2}
    assert not Path("quorate-traces").exists()


def test_the_first_lines_say_what_concurrency_was_left_out(
    quorate: Quorate, lock: str, tmp_path: Path
) -> None:
    source = f"""{ADAPTER}
import asyncio

async def watch():
    await asyncio.Event().wait()

class Watching(Adapter):
    def start(self, parameters, flaws):
        self.task = asyncio.create_task(watch())
        return super().start(parameters, flaws)
"""
    against = f"{write(tmp_path, 'watching.py', source)}:Watching"
    ran = quorate("conform", lock, "--against", against, "--json", "out.json")
    verdict, pending, *_ = ran.out.splitlines()
    assert verdict.startswith("conforms")
    assert "Control.SCHEDULED" in " ".join(ran.out.split())
    assert "was still pending at the end of a step: task watch (watching.py:" in pending
    assert pending.startswith("doubt: ")
    document = json.loads(Path("out.json").read_text())
    assert document["steps_overlapped"] is False
    assert document["pending"][0].startswith("task watch")


def test_an_interrupt_while_the_line_is_sought_keeps_the_verdict(
    quorate: Quorate, lock: str, adapter: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    def cause_of(*_: object) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr(conform, "cause_of", cause_of)
    ran = quorate("conform", lock, "--flaw", "steal", "--against", f"{adapter}/correct")
    assert (ran.status, ran.out.partition(":")[0]) == (1, "diverged")


@pytest.mark.slow
def test_what_diverges_is_saved_and_replayed(quorate: Quorate, lock: str, adapter: str) -> None:
    correct = f"{adapter}/correct"
    ran = quorate("conform", lock, "--flaw", "steal", "--against", correct, "--json", "-")
    assert ran.status == 1
    assert ran.divergence == ("step_refused", "take", 3)
    (group,) = ran.json["groups"]
    assert (group["count"], group["reason"]) == (2, "taken")
    again = quorate(*shlex.split(group["replay"])[1:], "--json", "-")
    assert again.status == 1
    assert (again.ending, again.replayed["code"]) == (("step_refused", "implementation", 2), "bad")
    spec = quorate("replay", "quorate-traces")
    assert (spec.status, spec.err) == (0, "")


@pytest.mark.slow
def test_json_says_the_same(quorate: Quorate, lock: str, adapter: str, tmp_path: Path) -> None:
    words = ["conform", lock, "--flaw", "steal", "--set", "clients=3", "--cover", "paths"]
    words += ["--against", f"{adapter}/correct", "--trace-dir", str(tmp_path / "found")]
    found = quorate(*words, "--json", "-")
    document = found.json
    assert found.status == 1
    assert (document["verdict"], document["cover"]) == ("diverged", "paths")
    assert (document["states"], document["edges"], document["edges_driven"]) == (8, 24, 6)
    assert document["control"] == "in_process"
    (group,) = document["groups"]
    assert (group["action"], group["outcome"], group["reason"]) == ("take", "step_refused", "taken")
    assert group["count"] == document["divergences"] == 6
    assert Path(group["trace"]).parent == tmp_path / "found"
    assert document["command"].startswith("quorate conform")
    assert quorate(*shlex.split(document["command"])[1:]).status == 1


@pytest.mark.slow
def test_a_limit_and_a_broken_adapter(
    quorate: Quorate, lock: str, adapter: str, tmp_path: Path
) -> None:
    limited = quorate("conform", lock, "--against", adapter, "--max-states", 1, "--json", "-")
    assert limited.status == 3
    assert limited.json["reasons"] == ["the limit of 1 state was reached"]
    assert (limited.json["covered"], limited.json["wanted"]) == (2, 2)
    text = ADAPTER.replace("def project(self):", "def project(self):\n        1/0")
    adapter = f"{write(tmp_path, 'broken.py', text)}:Adapter"
    broken = quorate("conform", lock, "--against", adapter)
    assert broken.status == 2
    assert broken.out.startswith("error: project raised ZeroDivisionError")
    assert "ZeroDivisionError: division by zero (broken.py:" in broken.out


@pytest.mark.slow
@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["--cover", "nodes"], "allowed: edges, actions, paths"),
        (["--against", "nobody"], "unknown implementation"),
        (["--json", "nowhere/out.json"], "nowhere does not exist"),
        (["--trace-dir", "/dev/null/here"], "--trace-dir /dev/null/here"),
        (["--workers", "0"], "from 1 to 64"),
        (["--set", "clients=9"], "clients"),
    ],
)
def test_wrong_usage(
    quorate: Quorate, lock: str, adapter: str, words: list[str], message: str
) -> None:
    ran = quorate("conform", lock, "--against", adapter, *words)
    assert (ran.status, ran.out) == (2, "")
    assert message in ran.err


def test_an_implementation_has_to_be_named(quorate: Quorate, lock: str) -> None:
    ran = quorate("conform", lock)
    assert ran.status == 2
    assert "--against" in ran.err


@pytest.mark.slow
def test_interrupts(tmp_path: Path) -> None:
    """Before anything is driven, and meanwhile: the same object, with what was driven."""
    write(tmp_path, "lock.py", LOCK)
    slow = ADAPTER.replace(
        "client = dict", "open('ready', 'w').close()\n        time.sleep(1)\n        client = dict"
    )
    write(tmp_path, "lock_adapter.py", "import time\n" + slow.replace('"""A lock in', '"""A'))
    words = ["conform", "lock.py:Lock", "--against", "lock_adapter.py:Adapter", "--json", "-"]
    status, out, _ = interrupted(tmp_path, *words)
    meanwhile = json.loads(out)
    assert (status, meanwhile["verdict"]) == (3, "inconclusive")
    assert meanwhile["reasons"] == ["interrupted"]
    assert meanwhile["edges"] == 4
    (tmp_path / "ready").unlink()
    write(tmp_path, "lock.py", "open('ready', 'w').close()\nimport time\ntime.sleep(60)\n")
    status, out, err = interrupted(tmp_path, *words)
    assert (status, err) == (3, SAID)
    assert json.loads(out).keys() == meanwhile.keys()


@pytest.mark.slow
def test_what_takes_longer_than_a_minute_is_inconclusive(
    quorate: Quorate, lock: str, adapter: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(conform, "STATES", 2)
    limited = quorate("conform", lock, "--against", adapter, "--json", "-")
    assert (limited.status, limited.json["reasons"]) == (3, ["the limit of 2 states was reached"])
    assert limited.json["command"] == f"quorate conform {lock} --against {adapter}"
    assert quorate("conform", lock, "--against", adapter, "--time-limit", 100).status == 0
    found = quorate("conform", lock, "--against", f"{adapter}/correct", "--flaw", "steal")
    assert found.status == 1  # what was found counts


@pytest.mark.slow
def test_what_comes_with_quorate_has_a_small_instance() -> None:
    for manifest in registry.manifests().values():
        model = registry.from_manifest(manifest)
        for code in (one for one in manifest.implementations if not one.parameters):
            correct = (one for one in model.instances if not (one.flaws or one.violates))
            entries = [model.instance(code.instance)] if code.instance else correct
            sizes = [(one.generated or 0) * (6 if one.symmetry else 1) for one in entries]
            assert min(sizes) <= MOST, manifest.name


SEATS = """
import copy
from typing import Annotated
from quorate.language import *
from quorate.harness import Control


class Seats(Spec):
    {number}: int = parameter(2)
    sold: Annotated[int, between(0, 99)] = 0

    @request
    def sell(self) -> None:
        {guard}(self.sold < self.{number})
        within(self.sold < 50, "more seats sold")
        self.sold += 1

    @invariant
    def few(self) -> bool:
        return self.sold <= {most}


class Greedy:
    control, sold = Control.IN_PROCESS, 0

    def start(self, parameters, flaws): return Greedy()
    def apply(self, label, before, after): self.sold += 1
    def project(self): return dict(sold=self.sold)
    def fork(self): return copy.copy(self)
    def close(self): ...
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("number", "guard", "most", "status"),
    [
        ("seats", "within", "9", 0),
        ("max_sold", "require", "9", 0),
        ("seats", "require", "9", 1),
        ("max_sold", "within", "self.max_sold", 1),
    ],
)
def test_only_a_bound_excuses_and_no_broken_invariant(quorate, number, guard, most, status):
    Path("seats.py").write_text(SEATS.format(number=number, guard=guard, most=most))
    ran = quorate("conform", "seats.py", "--against", "seats.py:Greedy", "--beyond")
    assert ran.status == status, ran

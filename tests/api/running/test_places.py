"""The lines that a divergence names, for each ordinary kind of mistake."""

from __future__ import annotations

import json
import re
import shutil
import threading
from pathlib import Path

import pytest

from quorate.benchmarks.mistakes.planting import (
    EXAMPLES,
    apply_patch,
    changed_lines,
    planted,
    project_named,
)
from quorate.harness.lockstep import line_tracing
from quorate.tests.api.running.test_causes import ADAPTER, CODE, SPEC
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.specs import edited, write
from quorate.tests.depth import by_depth, shallow_cases, when_deep
from quorate.tests.harness.servers.fixtures import database

pytestmark = pytest.mark.slow

__all__ = ["database", "intercepted_once"]

_NAMES = {
    "stock": ("orders", "warehouse"),
    "chain": ("backup", "replica"),
    "jobs": ("claims", "worker"),
}
NAMED = re.compile(r"^ +(\S+\.py):(\d+), in \w+: ", re.MULTILINE)


def _named(text: str) -> list[tuple[str, int]]:
    return [(file, int(line)) for file, line in NAMED.findall(text)]


@shallow_cases("stock/read_before_lock-overlaps-1")
@pytest.mark.parametrize(
    ("name", "stage", "rank"),
    [
        ("stock/sells_one", "transitions", 1),
        ("stock/read_before_lock", "overlaps", 1),
        ("stock/note_not_awaited", "crashes", 1),
        *when_deep(
            ("stock/last_item_refused", "transitions", 1),
            ("stock/cancel_frees_one", "transitions", 3),
            ("chain/put_from_old_view", "transitions", 1),
            ("chain/ack_before_write", "crashes", 1),
            ("chain/view_and_log_apart", "crashes", 1),
            ("jobs/take_without_version", "overlaps", 3),
            ("chain/write_without_lock", "overlaps", 3),
        ),
    ],
)
def test_the_changed_line_is_named(quorate, tmp_path, monkeypatch, name, stage, rank):
    project, mistake = name.split("/")
    monkeypatch.chdir(planted(project_named(project), mistake, tmp_path))
    monkeypatch.setenv("QUORATE_COUNTS", f"crashes={by_depth(60, 200)},schedules=150")
    ran = quorate("conform", _NAMES[project][0], "--stages", stage, "--workers", 1)
    changed = changed_lines(Path(f"mistakes/{mistake}.patch").read_text(encoding="utf-8"))
    assert changed & {*_named(ran.out)[:rank]}, ran.out
    replayed = quorate("replay", next(Path().rglob("*.itf.json")), "--against", _NAMES[project][1])
    assert _named(replayed.out) == _named(ran.out)


def test_a_race_in_a_database_is_blamed_on_the_request_without_a_lock(quorate, database):
    pytest.importorskip("psycopg")
    shutil.copytree(EXAMPLES / "tickets", ".", dirs_exist_ok=True)
    patch = Path("mistakes/read_without_lock.patch")
    apply_patch(patch, Path())
    ran = quorate("conform", "tickets", "--stages", "overlaps", "--workers", 1)
    assert _named(ran.out)[0] in changed_lines(patch.read_text(encoding="utf-8")), ran.out
    assert {file for file, _ in _named(ran.out)} == {"box_office.py"}


def test_every_output_of_ci_has_the_lines_and_their_calls(quorate, tmp_path, monkeypatch):
    monkeypatch.chdir(planted(project_named("stock"), "last_item_refused", tmp_path))
    monkeypatch.setenv("GITHUB_ACTIONS", "true")
    ran = quorate("ci", "--stages", "transitions", "--json", "o.json", "--sarif", "o.sarif")
    (code,) = json.loads(Path("o.json").read_text(encoding="utf-8"))["implementations"]
    places = [(one["file"], one["line"]) for one in code["places"]]
    assert places == [("warehouse.py", 51)]
    assert [one["function"] for one in code["places"][0]["callers"]] == ["reserve"]
    assert _named(ran.out) == places
    assert "called from warehouse.py:56, in reserve" in ran.out
    marks = re.findall(r"^::(?:error|notice) file=(.*?),line=(\d+)", ran.out, re.MULTILINE)
    assert [(file, int(line)) for file, line in marks] == places
    result = json.loads(Path("o.sarif").read_text(encoding="utf-8"))["runs"][0]["results"][0]
    related = [one["physicalLocation"]["region"]["startLine"] for one in result["relatedLocations"]]
    assert related == [line for _, line in places]
    assert len(result["stacks"][0]["frames"]) == 2


def _conform(quorate, folder: Path, code: str, adapter: str = ADAPTER) -> list[str]:
    """The texts of the lines that are named."""
    write(folder, "office.py", code)
    against = f"{write(folder, 'adapter.py', adapter)}:Adapter"
    ran = quorate("conform", write(folder, "seats.py", SPEC), "--against", against)
    return [code.splitlines()[line - 1].strip() for _, line in _named(ran.out)]


@pytest.mark.parametrize(
    ("check", "named"),
    [
        ("", ["async def sell(self):"]),
        ("if self.sold > 1:\n            return", ["if self.sold > 1:", "async def sell(self):"]),
    ],
    ids=["deleted", "off by one"],
)
def test_a_forbidden_step_is_blamed_on_its_check(quorate, tmp_path, monkeypatch, check, named):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0,guard_steps=20")
    spec = edited(
        SPEC,
        ("invariant, request", "invariant, request, require"),
        ("if self.sold < self.most:\n            ", "require(self.sold == 0)\n        "),
        ("self.sold <= self.most", "self.sold <= 1"),
    )
    code = edited(CODE, ("if self.sold < 1:\n            ", f"{check}\n        "))
    write(tmp_path, "office.py", code)
    against = f"{write(tmp_path, 'adapter.py', ADAPTER)}:Adapter"
    ran = quorate("conform", write(tmp_path, "seats.py", spec), "--against", against, "--json", "-")
    places = ran.json["places"]
    assert [code.splitlines()[one["line"] - 1].strip() for one in places] == named
    assert (places[-1]["function"], places[-1]["missing"]) == ("sell", "a check")


def test_a_write_is_found_under_any_name_and_in_the_handler(quorate, tmp_path):
    code = edited(
        CODE,
        ("sold, open = 0, True", "open = True\n    def __init__(self): self.row = {}"),
        ("def log(self):", "def put(self, **more):\n        self.row |= more\n    def log(self):"),
        ("self.log()\n        await", "self.put(calls=1)\n        await"),
        ("if self.sold < 1:\n            self.sold += 1", "self.put(n=2)"),
    )
    adapter = edited(ADAPTER, ("self.office.sold", "self.office.row.get('n', 0)"))
    assert _conform(quorate, tmp_path, code, adapter)[0] == "self.put(n=2)"


STORED = """
import asyncio
from contextlib import asynccontextmanager


class Database:
    def __init__(self):
        self.rows = {"sold": 0}

    @asynccontextmanager
    async def transaction(self):
        writes = {}
        yield writes
        await asyncio.sleep(0)
        for key, row in writes.items():
            if row is not None:
                self.rows[key] = row


class Office:
    open = True

    def __init__(self, seats=1):
        self.db = Database()
        self.batch = min(seats, 1)

    @property
    def sold(self):
        return self.db.rows["sold"]

    def wanted(self):
        count = self.batch * 1
        return count

    async def sell(self):
        amount = self.wanted()
        async with self.db.transaction() as tx:
            tx["sold"] = amount
"""


@pytest.mark.parametrize(
    ("right", "wrong"),
    [
        ("count = self.batch * 1", "count = self.batch * 2"),
        ("self.batch = min(seats, 1)", "self.batch = max(seats, 2)"),
    ],
)
def test_what_computes_a_value_comes_before_what_stores_it(quorate, tmp_path, right, wrong):
    assert wrong in _conform(quorate, tmp_path, edited(STORED, (right, wrong)))[:2]


def test_a_helper_that_uses_the_harness_is_the_adapters(quorate, tmp_path):
    helper = "from quorate.harness import Control\ndef note(office):\n    office.sold += 1\n"
    write(tmp_path, "noting.py", helper)
    calls = ("self.open = True", "note(self.office)")
    adapter = "from noting import note\n" + edited(ADAPTER, calls)
    code = edited(CODE, ("if self.sold < 1", "if self.sold < 2"))
    write(tmp_path, "office.py", code)
    against = f"{write(tmp_path, 'adapter.py', adapter)}:Adapter"
    ran = quorate("conform", write(tmp_path, "seats.py", SPEC), "--against", against)
    assert {Path(file).name for file, _ in _named(ran.out)} == {"office.py"}


def test_agreeing_steps_may_come_from_an_instance_with_other_variables(quorate):
    manifest = '[model]\nname = "seats"\nspec = "seats:Seats"\ntitle = "Seats"\n'
    for name, parameters in ("given", "most = 2"), ("plain", ""):
        manifest += f'[[instances]]\nname = "{name}"\nparameters = {{ {parameters} }}\n'
    write(Path(), "manifest.toml", manifest)
    write(Path(), "seats.py", SPEC)
    write(Path(), "adapter.py", ADAPTER)
    write(Path(), "office.py", edited(CODE, ("self.sold += 1", "self.sold += 2")))
    ran = quorate("conform", "seats", "--instance", "plain", "--against", "adapter.py:Adapter")
    assert (ran.status, "self.sold += 2" in ran.out) == (1, True)


def test_an_error_of_the_adapter_blames_no_line_of_the_code(quorate, tmp_path):
    adapter = edited(ADAPTER, ("self.office.sold", "1 // (1 - self.office.sold) - 1"))
    assert _conform(quorate, tmp_path, CODE, adapter) == []


def test_a_projection_that_needs_the_codes_lock_is_not_watched(quorate, tmp_path, monkeypatch):
    monkeypatch.setattr(line_tracing, "_STEP_LIMIT", 1.0)
    monkeypatch.setattr(threading, "office_lock", lock := threading.Lock(), raising=False)
    held = "with __import__('threading').office_lock:\n            "
    code = edited(CODE, ("if self.sold < 1:\n            self.sold += 1", f"{held}self.sold = 2"))
    adapter = edited(ADAPTER, ('return {"sold"', f'{held}return {{"sold"'))
    assert "self.sold = 2" in _conform(quorate, tmp_path, code, adapter)
    assert not lock.locked()

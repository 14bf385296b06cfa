"""A lease in PostgreSQL under the commands, each in a process of its own."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from quorate.tests.depth import when_deep

pytest.importorskip("psycopg")

SPEC = """
from quorate.language import Spec, request, timeout, witness


class Lease(Spec):
    held: bool = False

    @request
    def take(self) -> bool:
        was_free = not self.held
        self.held = True
        return was_free

    @timeout
    def expire(self) -> None:
        self.held = False

    @witness
    def taken(self) -> bool:
        return self.held
"""
CODE = """
import os
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime

import psycopg
from quorate.harness import Control, postgres_url

URL = postgres_url(schema="schema.sql", server=os.environ["SERVER"])
FLAW = os.environ["FLAW"]


def query(sql):
    with psycopg.connect(URL, autocommit=True) as connection:
        return connection.execute(sql).fetchone()


def take():
    if FLAW.endswith("doubted"):
        query("SELECT timeofday()")
    length = "30 min" if FLAW.startswith("long") else "30 s"
    update = f"UPDATE lease SET until = now() + '{length}'"
    if FLAW.startswith("racy"):
        return query("SELECT until < now() FROM lease")[0] and bool(query(f"{update} RETURNING 1"))
    return bool(query(f"{update} WHERE until < now() RETURNING 1"))


def two_successors():
    query("INSERT INTO lease DEFAULT VALUES RETURNING 1")
    assert take()
    time.sleep(31)
    with ThreadPoolExecutor() as pool:
        taken = [pool.submit(take) for _ in range(2)]
    assert [future.result() for future in taken].count(True) == 1, "two holders"


class Session:
    def begin(self, initial):
        query("INSERT INTO lease DEFAULT VALUES RETURNING 1")

    def apply(self, label, before, after):
        return take() if label.action == "take" else time.sleep(31)

    def project(self):
        return {"held": query("SELECT until FROM lease")[0] > datetime.now(UTC)}

    def close(self): ...


class Adapter:
    control = Control.SCHEDULED
    threaded = True
    concurrent = True

    def start(self, parameters, flaws):
        return Session()
"""
MANIFEST = """
model = { name = "lease", spec = "design:Lease", title = "A lease" }
instances = [{ name = "one", parameters = {} }]
implementations = [{ name = "service", adapter = "service:Adapter" }]
"""
MARKED = """
import pytest
import service


@pytest.mark.interleave(max_delay=1, schedules=40)
def test_lease():
    service.two_successors()
"""
CONFORM = "quorate conform lease --workers 1"
INTERLEAVE = "quorate interleave service.py:two_successors --workers 1"
SEARCH = f"{INTERLEAVE} --max-delay 1 --schedules 40 --time-limit 600"
DOUBT = "the verdict may depend on what Quorate does not control in a server: timeofday"


def saved_schedule(run, folder, status):
    run(SEARCH, status or 3)
    if status:
        (file,) = folder.glob("quorate-traces/*.json")
        saved = json.loads(file.read_text())
        saved["schedule"]["wall"] -= 400 * 86400  # as if it was saved last year
        file.write_text(json.dumps(saved))
        assert "two holders" in run(f"{INTERLEAVE} --schedule {file}", status)


def saved_trace(run, folder, status):
    run(CONFORM, status)
    if status:
        run(f"quorate replay {min(folder.glob('quorate-traces/*.json'))} --against service", status)


def ci(run, _, status):
    run("quorate ci --workers 1", status)


def marker(run, _, status):
    run("pytest -q test_marked.py", status)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("commands", "flaw"),
    [
        (saved_schedule, "racy"),
        *when_deep(
            (saved_schedule, "none"),
            (saved_schedule, "racy, doubted"),
            (saved_trace, "none"),
            (saved_trace, "long, doubted"),
            (saved_trace, "racy, doubted"),
            (ci, "none, doubted"),
            (ci, "long, doubted"),
            (marker, "none, doubted"),
            (marker, "racy, doubted"),
        ),
    ],
)
def test_a_wrong_lease_fails_again_later_and_a_right_one_passes(postgres, tmp_path, commands, flaw):
    files = {
        "schema.sql": "CREATE TABLE lease (until timestamptz DEFAULT now())",
        "pyproject.toml": 'tool.quorate.manifests = ["."]',
        "design.py": SPEC,
        "service.py": CODE,
        "manifest.toml": MANIFEST,
        "test_marked.py": MARKED,
    }
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    given = {"SERVER": postgres, "FLAW": flaw, "QUORATE_COUNTS": "runs=3,schedules=60"}

    def run(command, status):
        program, *words = command.split()
        ran = subprocess.run(
            [Path(sys.executable).with_name(program), *words],
            cwd=tmp_path,
            env=os.environ | given,
            capture_output=True,
            text=True,
            timeout=600,
            check=False,
        )
        printed = " ".join(ran.stdout.split())
        assert ran.returncode == status, ran.stdout + ran.stderr
        assert (f"{DOUBT} (service.py:16)" in printed) == flaw.endswith("doubted"), ran.stdout
        assert "doubt: " in printed or DOUBT not in printed
        return printed

    commands(run, tmp_path, int(not flaw.startswith("none")))

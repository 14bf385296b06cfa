"""Whole processes: what they share, what they show, and what they leave behind."""

import mmap
import os
import signal
import subprocess
import sys
import time
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from quorate.api import conform
from quorate.api.cache.digests import identity
from quorate.harness import postgres_url
from quorate.support import passwords
from quorate.support.files import write_whole
from quorate.support.keeper import kept
from quorate.support.limits import Deadline
from quorate.support.passwords import hide, without_passwords
from quorate.support.processes import ProcessPool
from quorate.support.programs import scratch_folder
from quorate.tests.depth import when_deep
from quorate.traces.itf.files import write_atomically

psycopg = pytest.importorskip("psycopg")

PROGRAM = """
import os, sys
from quorate.harness import postgres_url, redis_url
from quorate.support.keeper import family
redis_url()
print(postgres_url(), family().folder, flush=True)
sys.stdin.read()
"""
DESIGN = """
from quorate.language import Spec, request
class Design(Spec):
    n: int = 0
    @request
    def one(self) -> None:
        self.n = self.n or 1
    @request
    def two(self) -> None:
        self.n = self.n or 2
"""
ADAPTER = """
import psycopg
from quorate.harness import Control, postgres_url
URL = postgres_url(schema="schema.sql")
class Adapter:
    control = Control.IN_PROCESS
    def start(self, parameters, flaws):
        self.link = psycopg.connect(URL, autocommit=True)
        return self
    def apply(self, label, before, after):
        self.link.execute("UPDATE a SET n = %s", [after["n"]])
    def project(self):
        return {"n": self.link.execute("TABLE a").fetchone()[0]}
    def close(self):
        self.link.close()
"""


@pytest.mark.slow
@pytest.mark.parametrize("ending", [signal.SIGKILL, *when_deep(signal.SIGINT, signal.SIGTERM, 0)])
@pytest.mark.parametrize("is_named", [True, *when_deep(False)])
@pytest.mark.usefixtures("redis_server")
def test_nothing_is_left(postgres, ending, is_named):
    streams = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    env = os.environ | {"QUORATE_POSTGRES": postgres if is_named else ""}
    command = [sys.executable, "-c", PROGRAM]
    with subprocess.Popen(command, env=env, text=True, process_group=0, **streams) as program:
        url, folder = program.stdout.readline().split()
        with psycopg.connect(url) as link:
            data = Path(link.execute("SHOW data_directory").fetchone()[0])
        os.killpg(program.pid, ending)
        program.communicate()
    deadline = Deadline(60 if ending else 0)
    while Path(folder).exists():
        assert not deadline.is_over
        time.sleep(0.02)
    assert data.parent.exists() == is_named
    claim = urlsplit(url).path[1:].rpartition("_")[0]
    with psycopg.connect(postgres) as link:
        assert not link.execute("SELECT FROM pg_database WHERE datname ^@ %s", [claim]).rowcount


@pytest.mark.slow
def test_a_resource_outlives_the_fork_that_asks_for_it():
    folders = {done.result() for done in ProcessPool(2).run(kept, [scratch_folder] * 2)}
    assert folders == {kept(scratch_folder)}
    assert folders.pop().exists()


@pytest.mark.slow
@pytest.mark.usefixtures("postgres")
def test_forks_run_a_schema_once(tmp_path):
    (tmp_path / "a.sql").write_text("CREATE TABLE a AS SELECT random()")

    def work(_):
        with psycopg.connect(postgres_url(schema=tmp_path)) as link:
            return link.execute("TABLE a").fetchone()

    assert len({done.result() for done in ProcessPool(2).run(work, range(3))}) == 1


@pytest.mark.slow
@pytest.mark.usefixtures("postgres")
def test_an_unscheduled_adapter_gets_a_reset_database(tmp_path, monkeypatch):
    (tmp_path / "design.py").write_text(DESIGN)
    (tmp_path / "adapter.py").write_text(ADAPTER)
    (tmp_path / "schema.sql").write_text("CREATE TABLE a AS SELECT 0 n")
    monkeypatch.chdir(tmp_path)
    found = conform("design.py", against="adapter.py:Adapter", workers=2)
    assert found, str(found)


def test_a_module_that_asks_for_a_database_has_no_digest(tmp_path, monkeypatch):
    monkeypatch.syspath_prepend(tmp_path)
    for name in ("Control", "postgres_url"):
        (tmp_path / f"uses_{name}.py").write_text(f"from quorate.harness import {name}")
        assert (identity((__import__(f"uses_{name}"),)) is None) == (name == "postgres_url")


@pytest.mark.parametrize(
    ("text", "password"),
    [
        ("postgresql+psycopg://postgres:{}@db/postgres", "postgres"),
        ('"redis://:{}@db", "a@b"', "p@ss/word"),
        ("host=db password={} user=u", "pw"),
        ("dbname=db password='{}' user=u", "p w"),
        (r'"connect(host=\"db\", password=\"{}\")"', "pw"),
        ("KeyError: {}", "t0ld-before"),
        ("login(password=1) at redis:6379", ""),
        ("postgresql://db:5432/a?user=b@c", ""),
        ("<td>redis://db:6379</td><td>@request", ""),
    ],
)
def test_passwords_are_masked(text, password):
    hide("t0ld-before")
    hide("postgres")
    assert without_passwords(text.format(password)) == text.format("***")


def test_nothing_is_masked_until_some_fork_has_logged_in(monkeypatch):
    monkeypatch.setattr(passwords, "_own", set())
    monkeypatch.setattr(passwords, "_shared", mmap.mmap(-1, 100))
    text = "redis://:pw@db t0ld-to-a-fork"
    assert without_passwords(text) == text
    assert [done.result() for done in ProcessPool().run(hide, ["t0ld-to-a-fork"])] == [None]
    assert without_passwords(text) == "redis://:***@db ***"


@pytest.mark.parametrize("write", [write_whole, write_atomically])
def test_data_that_is_read_back_is_not_masked(write, tmp_path):
    hide("my-own-shop")
    text = '{"model": "my-own-shop/design.py:Shop", "primary": "redis://:old@a"}'
    write(tmp_path / "trace", text)
    assert (tmp_path / "trace").read_text() == text

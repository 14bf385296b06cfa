"""A race is found in one process and repeats in another, with a driver that is imported late."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from quorate.tests.depth import by_depth, when_deep
from quorate.tests.harness.servers.drivers.stacks import SCHEMA

PROGRAM = """
import asyncio, inspect, sys
from stacks import STACKS
from quorate.harness import postgres_url

withdraw = STACKS[{name!r}](postgres_url(schema="schema.sql"))

async def call(amount):
    if inspect.iscoroutinefunction(withdraw):
        return await withdraw(amount)
    return await asyncio.to_thread(withdraw, amount)

async def main():
    first = asyncio.create_task(call(1))
    await asyncio.sleep(0.01)
    await call(1)
    await first
    assert "asyncpg" not in sys.modules or "asyncpg" in {name!r}
    assert await call(0) == 0, "an update is lost"
"""
GLOBAL = "sqlalchemy-psycopg", "sqlalchemy-asyncpg", "psycopg-pool", "django"


@pytest.mark.slow
@pytest.mark.parametrize("name", ["psycopg2", *when_deep("psycopg", *GLOBAL)])
def test_a_saved_race_repeats_in_a_new_process(name, postgres, tmp_path):
    def interleave(*options):
        command = Path(sys.executable).with_name("quorate"), "interleave", "race.py:main", *options
        variables = os.environ | {"QUORATE_POSTGRES": postgres}
        ended = subprocess.run(
            command, cwd=tmp_path, env=variables, capture_output=True, text=True, check=False
        )
        assert ended.returncode == 1, ended.stdout + ended.stderr
        assert "an update is lost" in " ".join(ended.stdout.split())
        assert "doubt" not in ended.stdout

    pytest.importorskip(name.partition("-")[0])
    (tmp_path / "schema.sql").write_text(SCHEMA)
    (tmp_path / "stacks.py").write_text(Path(__file__).with_name("stacks.py").read_text())
    (tmp_path / "race.py").write_text(PROGRAM.format(name=name))
    interleave("--workers", by_depth("1", "2"), "--time-limit", "200")
    (saved,) = tmp_path.glob("quorate-traces/*.json")
    interleave("--schedule", str(saved))

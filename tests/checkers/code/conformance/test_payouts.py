"""A payout service on PostgreSQL passes `quorate ci`, and fails it with each of its mistakes."""

import shutil
import subprocess
from pathlib import Path

import pytest

from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.depth import by_depth, when_deep
from quorate.tests.harness.servers.fixtures import database

__all__ = ["database", "own_imports", "quorate"]

pytestmark = pytest.mark.usefixtures("shared_interception", "no_lines_are_blamed")
pytest.importorskip("psycopg")
PROJECT = Path(__file__).parent / "payouts"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("mistake", "has_one_relay", "words"),
    [
        (6, True, "cancel("),
        *when_deep(
            (0, True, "passed"),
            (0, False, "conforms"),
            (1, True, "overlap"),
            (2, True, "half done"),
            (3, True, "half done"),
            (4, True, "ask("),
            (5, True, "handle("),
            (7, True, "relay("),
            (8, True, "overlap"),
        ),
    ],
)
def test_only_the_right_code_passes(quorate, database, monkeypatch, mistake, has_one_relay, words):
    shutil.copytree(PROJECT, ".", dirs_exist_ok=True)
    monkeypatch.delenv("QUORATE_COUNTS")
    monkeypatch.setenv("DSN", database(Path("payouts.py").read_text().split('"""')[3]))
    for patch in PROJECT.glob(f"mistakes/{mistake}-*.patch"):
        subprocess.run(["patch", "-sp1", "-i", patch], check=True)
    if has_one_relay:
        ran = quorate("ci", *by_depth(["--stages", "overlaps"], []))
    else:  # With more rows than a batch, a second relay overtakes the first. The spec forbids that.
        adapter = Path("adapter.py")
        adapter.write_text(adapter.read_text().replace("Lock()", "Semaphore(9)"))
        ran = quorate("conform", "payouts", "--against", "service", "--instance", "one-key")
    assert (ran.status, words in ran.out) == (int(mistake > 0), True), ran.out + ran.err

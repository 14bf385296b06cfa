"""Crashes and overlaps at the round trips of code on a real PostgreSQL."""

import shutil
from itertools import product
from pathlib import Path

import pytest

from quorate.api.running.causes import DivergenceCause
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.depth import by_depth, when_deep
from quorate.tests.harness.servers.fixtures import database, intercepted

__all__ = ["database", "intercepted", "own_imports", "quorate"]

pytest.importorskip("psycopg")
pytestmark = pytest.mark.usefixtures("intercepted", "replay_names_no_cause")
HERE = Path(__file__).parent
JARS = "CREATE TABLE jars (side text, coins int); INSERT INTO jars VALUES ('left', 2), ('right', 0)"


@pytest.fixture
def tested(quorate, database, monkeypatch):
    shutil.copytree(HERE / "jars", ".", dirs_exist_ok=True)
    monkeypatch.setenv("QUORATE_COUNTS", "crashes=4")
    monkeypatch.setenv("JARS_URL", database(JARS))
    monkeypatch.setattr("quorate.api.running.conform.cause_of", lambda *_: DivergenceCause())

    def run(stage, style, *, spec="Jars", hosts=False, locks_first=True, **options):
        name = f"made{len(list(Path().glob('made*.py')))}.py"
        made = f"Adapter(os.environ['JARS_URL'], *{(style, hosts, locks_first, options)!r})"
        Path(name).write_text(f"import os\nfrom jar_adapter import Adapter\nmade = {made}\n")
        words = "--against", f"{name}:made", "--stages", stage, "--workers", 1, "--json", "-"
        words += "--schedules", 6 if spec == "Jars" else 24
        ran = quorate("conform", f"jars.py:{spec}", *words, "--time-limit", 600)
        assert ran.status in (0, 1), ran.out + ran.err
        return ran.json

    return run


def complaints(found):
    return [group["reason"] for group in found["groups"]] + [x["text"] for x in found["doubts"]]


def replayed(quorate, found, against):
    return quorate("replay", found["groups"][0]["trace"], "--against", against["against"]).status


EVERY_WAY = [*product(["blocking", "threaded", "async"], [True, False])]


@pytest.mark.slow
@pytest.mark.parametrize(("style", "hosts"), by_depth([("async", True)], EVERY_WAY))
def test_a_crash_drops_only_its_own_connections_and_runs_no_finally(quorate, tested, style, hosts):
    right = tested("crashes", style, hosts=hosts)
    assert complaints(right) == []
    assert {"write", "commit"} <= right["crash_points"].keys()
    wrong = tested("crashes", style, hosts=hosts, is_split=True)
    (reason,) = complaints(wrong)
    assert "after a commit to PostgreSQL" in reason
    assert "`left` is already 1, but `right` is still 0" in reason
    assert replayed(quorate, wrong, wrong) == 1


@pytest.mark.slow
@pytest.mark.parametrize("style", ["async", *when_deep("threaded")])
def test_a_step_overtakes_another_between_two_requests(quorate, tested, style):
    right = tested("overlaps", style)
    assert complaints(right) == []
    wrong = tested("overlaps", style, lock="")
    assert "no order of these steps" in complaints(wrong)[0]
    assert [replayed(quorate, wrong, code) for code in (wrong, right)] == [1, 0]


@pytest.mark.slow
def test_code_that_blocks_the_loop_is_told_to_use_threads(tested):
    (doubt,) = tested("transitions,overlaps", "blocking", lock="")["doubts"]
    assert "threaded = True" in doubt["remedy"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("options", "complaint"),
    [
        ({"lock": "FOR UPDATE SKIP LOCKED"}, ""),
        ({"lock": "FOR UPDATE SKIP LOCKED", "if_skipped": True}, "no order of these steps"),
        *when_deep(
            ({"lock": "FOR UPDATE NOWAIT"}, ""),
            ({"lock": "", "if_stale": "busy"}, ""),
            ({"lock": "", "if_stale": False}, "no order of these steps"),
            ({"spec": "BothWays"}, ""),
            ({"spec": "BothWays", "locks_first": False}, "retry the transaction"),
        ),
    ],
)
def test_a_step_may_give_way_but_neither_lose_its_work_nor_deadlock(tested, options, complaint):
    found = complaints(tested("overlaps", "threaded", **options))
    assert [complaint in text for text in found] == ([True] if complaint else []), found


@pytest.mark.parametrize("lock", ["", *when_deep("FOR UPDATE")])
def test_two_statements_in_autocommit_race(tested, lock):
    found = complaints(tested("overlaps", "async", lock=lock, at_once=True))
    assert ["no order of these steps" in text for text in found] == ([] if lock else [True])


@pytest.mark.slow
@pytest.mark.parametrize("excuse", ["sold out", *when_deep("try again")])
def test_an_excuse_that_means_something_else_is_a_doubt(quorate, database, monkeypatch, excuse):
    shutil.copytree(HERE / "seats", ".", dirs_exist_ok=True)
    monkeypatch.setenv("SEATS_URL", database("CREATE TABLE seats AS SELECT 2 AS free"))
    monkeypatch.setenv("SEATS_EXCUSE", excuse)
    words = "--stages", "crashes,overlaps", "--schedules", 40, "--workers", 1, "--json", "-"
    ran = quorate("conform", "seats.py", "--against", "seat_adapter.py:Adapter", *words)
    said = " ".join(complaints(ran.json))
    for occasion in ("under contention", "after a lost answer"):
        assert (occasion in said) == (excuse == "sold out"), said

"""The campaign loses the answer to each commit, and shows the statements of a failure."""

import shutil
from pathlib import Path

import pytest

from quorate import api
from quorate.tests.depth import when_deep

pytestmark = pytest.mark.usefixtures("shared_interception")
pytest.importorskip("psycopg")
pytest.importorskip("redis")

SHOP = Path(__file__).parent / "shop"
SCHEMA = "CREATE TABLE shop (stock int, orders int, visits int); INSERT INTO shop VALUES (2, 0, 0)"


@pytest.fixture
def conform(request, database, monkeypatch, tmp_path):
    def run(adapter, method, spec="shop_design.py"):
        for library in ("asyncpg", "sqlalchemy.ext.asyncio") if "orm" in method else ():
            pytest.importorskip(library)
        is_redis = adapter == "OnRedis"
        url = request.getfixturevalue("redis_database") if is_redis else database(SCHEMA)
        monkeypatch.setenv("SHOP_URL", url)
        monkeypatch.setenv("SHOP_METHOD", method)
        monkeypatch.chdir(shutil.copytree(SHOP, tmp_path / "shop"))
        return api.conform(
            spec,
            against=f"shop_adapter.py:{adapter}",
            stages=["transitions", "crashes"],
            workers=1,
            trace_dir=tmp_path,
        )

    return run


@pytest.mark.slow
@pytest.mark.parametrize(
    ("adapter", "method"),
    [
        ("Plain", "commits_twice"),
        *when_deep(
            ("Plain", "raises"),
            ("Plain", "retries_with_key"),
            ("Plain", "undoes_all"),
            ("Plain", "raises_later"),
            ("Plain", "raises_in_orm"),
            ("Threaded", "commits_twice"),
            ("OnRedis", "locks"),
            ("OnRedis", "locks_for_ever"),
        ),
    ],
)
def test_right_code_gets_no_alarm(conform, adapter, method):
    found = conform(adapter, method)
    assert found.outcome == "conforms", found
    assert not found.doubts
    assert found.evidence.result.faults.lost_answers >= 2


@pytest.mark.slow
@pytest.mark.parametrize(
    ("adapter", "method", "words"),
    [
        ("Plain", "refunds", "the value of `charged` is wrong"),
        *when_deep(
            ("Plain", "retries", "the code commits again"),
            ("Threaded", "refunds", "`charged`"),
            ("Plain", "refunds_later", "`charged`"),
            ("Sharing", "reconnects", "the code commits again"),
            ("OnRedis", "increments", "the driver repeats the request"),
            ("OnRedis", "increments_later", "the driver repeats the request"),
            ("Plain", "retries_in_orm", "the code commits again"),
        ),
    ],
)
def test_a_wrong_reaction_is_found_and_repeats(conform, monkeypatch, adapter, method, words):
    found = conform(adapter, method)
    assert words in found.reason, found
    places = [place["text"] for place in found.document()["places"]]
    assert places
    assert "refunds" not in method or "self.charged -= 1" in places
    (trace,) = found.evidence.saved
    again = api.replay(trace, against=f"shop_adapter.py:{adapter}")
    assert "answer_lost" in str(again.document())
    monkeypatch.setenv("SHOP_METHOD", "locks" if adapter == "OnRedis" else "retries_with_key")
    assert api.replay(trace, against=f"shop_adapter.py:{adapter}")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("adapter", "method", "kind", "outcome"),
    [
        ("Reliable", "retries", "NO_LOST_ANSWER", "conforms"),
        *when_deep(("Sharing", "raises", "UNJUDGED_LOST_ANSWER", "inconclusive")),
    ],
)
def test_an_answer_that_is_not_lost_or_judged_is_named(conform, adapter, method, kind, outcome):
    found = conform(adapter, method)
    assert found.outcome == outcome
    assert kind in {omission.kind.name for omission in found.omissions}


@pytest.mark.parametrize("method", ["denies_its_sale", *when_deep("sells_once")])
def test_a_retry_that_answers_as_a_second_call_would_is_doubted(conform, method):
    found = conform("Plain", method, "last_item.py")
    is_doubted = "UNTRUE_ANSWER" in {doubt.kind.name for doubt in found.doubts}
    assert found.outcome == ("inconclusive" if is_doubted else "conforms")
    assert is_doubted == (method == "denies_its_sale")


@pytest.mark.slow
def test_a_plain_divergence_has_the_statements_of_its_step(conform):
    found = conform("Plain", "forgets")
    rows = found.document()["statements"]
    assert [row["file"] for row in rows if row["commits"]] == ["shop_adapter.py", "shop.py"]
    assert not any(row["text"].startswith("SELECT") for row in rows)
    page = found._repr_html_()
    assert "[bold]" in page
    assert "[bold]<b>" not in page
    assert "\x1b" not in page

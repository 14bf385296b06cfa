"""A search that cannot end stops at a limit, and says how far it came."""

from random import Random

import pytest

from quorate.checkers.code.histories import native
from quorate.tests.checkers.code.histories.engine import check_history
from quorate.tests.checkers.code.histories.generated import history


def event(process, kind, f, value, key="hard"):
    return {"process": process, "type": kind, "f": f, "value": value, "key": key}


HARD = [
    *(event(n, kind, "add", 2 * n + 2) for kind in ("invoke", "ok") for n in range(40)),
    *(event(0, kind, "read", 1) for kind in ("invoke", "ok")),
]


@pytest.fixture(autouse=True)
def loaded():
    """LLVM would take all of a small memory limit."""
    native.load()


@pytest.mark.slow
def test_the_memory_limit():
    found = check_history(HARD, "counter", max_memory=8 << 20)
    assert (found.word, found.right) == ("not decided", 81)
    assert "memory limit" in found.reason
    assert "known to be linearizable: the 81 events before line 82" in str(found)


def test_the_time_limit_is_looked_at_within_the_search(manual_clock):
    manual_clock.tick = 0.25
    found = check_history(HARD, "counter", time_limit=100)
    assert (found.word, found.reason) == ("not decided", "the time limit of 100 s was reached")
    assert 0 < found.configurations < 1_000_000


@pytest.mark.slow
def test_a_hard_key_hides_no_wrong_one():
    wrong = [event(99, kind, "read", 5, "easy") for kind in ("invoke", "ok")]
    found = check_history(HARD + wrong, "counter", max_memory=16 << 20)
    assert (found.word, found.wrong) == ("not linearizable", 83)
    assert found.right != found.wrong
    assert [one.key for one in found.conflict] == ["easy"]


@pytest.mark.slow
def test_distinct_values_need_no_search():
    for model in ("cas-register", "queue"):
        found = check_history(history(Random(0), model, 5000, 30, lost=0.01), model)
        assert (found.word, found.configurations) == ("linearizable", 0)

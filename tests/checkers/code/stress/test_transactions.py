"""The workloads of transactions, and their runs on a Maelstrom node."""

from __future__ import annotations

import shlex
import sys
from collections import Counter
from itertools import islice
from pathlib import Path
from random import Random

import pytest

from quorate.api.catalog.targets import find_target, with_settings
from quorate.checkers.code.histories import check_history
from quorate.checkers.code.stress import ClientCall
from quorate.checkers.code.stress.calls import WrongAnswer
from quorate.checkers.code.stress.run import StressSettings, run
from quorate.checkers.code.stress.workloads import ListAppendWorkload
from quorate.support.limits import Deadline
from quorate.tests.checkers.code.stress.runs import troubles
from quorate.tests.depth import when_deep

pytestmark = pytest.mark.usefixtures("quorate")
NODE = shlex.join([sys.executable, "-IS", str(Path(__file__).with_name("txn_node.py"))])


def test_appends_are_unique_and_keys_retire():
    workload = ListAppendWorkload()
    steps = [x for call in islice(workload.calls(0, Random(0)), 500) for x in call.value]
    appends = [(key, value) for f, key, value in steps if f == "append"]
    sizes = Counter(key for key, _ in appends)
    assert len({value for _, value in appends}) == len(appends)
    assert max(sizes.values()) == 16
    assert sum(size < 16 for size in sizes.values()) <= 4 < len(sizes)
    assert {key for call in workload.last() for _, key, _ in call.value} == {*sizes}


@pytest.mark.parametrize(
    "result",
    [None, [], [[1], None], [["r", 1, "1"], ["append", 1, 2]], [["r", 1, []], ["append", 1, [2]]]],
)
def test_an_answer_of_another_form_is_an_error(result):
    call = ClientCall("txn", value=[("r", 1, None), ("append", 1, 2)])
    with pytest.raises(WrongAnswer):
        ListAppendWorkload().answer(call, result)


def struck(mistake, level="strict-serializable", workload="txn-list-append"):
    target = find_target(None, f"{NODE} {mistake}", workload).with_isolation(level)
    target = with_settings(target, ["nodes=1", "rate=1000", "patience=60", "timeout=60"], ())
    for seconds in (0.2, 2, 30):
        found = run(StressSettings(target, 0, Deadline(600)), [], Path(), seconds)
        if found.count("invoke") > 100:
            break
    return found


def anomalies(judgement):
    return {one.name for one in judgement.anomalies}


@pytest.mark.parametrize("workload", ["txn-list-append", *when_deep("txn-rw-register")])
def test_aborted_and_unknown_transactions_raise_no_alarm(workload):
    found = struck("", workload=workload)
    assert not troubles(found)
    assert not found.nothing
    assert found.count("fail")
    assert found.outcomes["txn", "info"]


@pytest.mark.slow
def test_an_aborted_transaction_that_is_seen_and_its_saved_history(quorate):
    found = struck("keeps_aborted", "read-committed")
    assert "G1a" in anomalies(found.judgement)
    assert "G1a" in found.reason
    ran = quorate("histories", str(found.history), "--isolation", "read-committed")
    assert (ran.status, "G1a" in ran.out) == (1, True)


@pytest.mark.slow
def test_lost_appends_are_a_doubt_where_the_level_allows_stale_reads():
    found = struck("forgets", "serializable")
    assert not found.violated
    assert any(one.is_doubt and "no last read" in str(one) for one in found.omissions)
    assert not check_history(found.history, isolation="strict-serializable")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("words", "message"),
    [
        ("raft --isolation serializable", "needs a workload such as txn-list-append"),
        ("postgres --isolation serialisable", "serializable"),
        ("postgres --set begin=snapshot", "repeatable-read"),
        ("postgres --set nodes=2", "one node"),
    ],
)
def test_wrong_input(quorate, words, message):
    ran = quorate("stress", *words.split())
    assert (ran.status, message in ran.err) == (2, True), ran.err

"""The checks of the workloads: what may have happened is never held against a system."""

from __future__ import annotations

from random import Random

import pytest

from quorate.api.catalog.targets import find_target
from quorate.checkers.code.histories import check_history
from quorate.checkers.code.histories.history import NEVER, Operation
from quorate.checkers.code.stress import ClientCall, Refused
from quorate.checkers.code.stress.workloads import (
    BroadcastWorkload,
    CounterWorkload,
    EchoWorkload,
    RegisterWorkload,
)
from quorate.implementations.leader_election.stress import ElectionWorkload


def done(f, value, call, end, result=None, key=None):
    known = end, end, "ok", result
    return Operation(0, f, key, value, call, *(known if end != NEVER else ()))


@pytest.mark.parametrize(
    ("seen", "lost"), [([None], [1, 2]), ([1], [2]), ([2], []), ([3], []), ([1, 2], [])]
)
def test_a_write_is_lost_if_all_nodes_have_an_older_one(seen, lost):
    writes = [done("write", 3, 0, NEVER), done("write", 1, 1, 2), done("cas", (1, 2), 3, 4)]
    last = {f"n{at}": [done("read", None, 8, 9, one)] for at, one in enumerate(seen)}
    assert RegisterWorkload().lost(writes, last) == [writes[one] for one in lost]


def test_registers_write_no_value_twice_and_use_few_keys():
    workload = RegisterWorkload()
    values = []
    keys = set()
    workload.has = frozenset({"cas"})
    clients = [workload.calls(number, Random(number)) for number in range(3)]
    for step in range(6000):
        call = next(clients[step % 3])
        call.outcome = "ok"
        call.result = 1
        keys.add(call.key)
        values += call.arguments[1:][-1:]
    assert len(values) == len({*values}) > 2000
    assert {one.key for one in workload.last()} == keys == {*range(RegisterWorkload.KEYS)}


def test_the_answers_of_a_register():
    answer = RegisterWorkload().answer
    assert [answer(ClientCall("read"), one) for one in (b"17", "17", "x", None)] == [
        17,
        17,
        "x",
        None,
    ]
    with pytest.raises(Refused):
        answer(ClientCall("cas"), False)
    with pytest.raises(ValueError, match="answered 0"):
        answer(ClientCall("cas"), 0)


@pytest.mark.parametrize("said", ["0", b"0\n", "False", b"false", {"ok": False}, (False, 7)])
def test_a_cas_that_may_have_failed_is_no_success(said):
    with pytest.raises((Refused, ValueError)):
        RegisterWorkload().answer(ClientCall("cas"), said)


def test_numbers_as_text_and_missing_data_are_no_violation():
    read = ClientCall("read")
    assert RegisterWorkload().answer(read, "17\n") == 17
    assert [CounterWorkload().answer(read, one) for one in (None, "12", b"12", 12)] == [
        0,
        12,
        12,
        12,
    ]
    assert [BroadcastWorkload().answer(read, one) for one in (None, ["1"], {b"2"})] == [
        [],
        [1],
        [2],
    ]


def test_a_counter_never_has_more_than_was_added():
    adds = [done("add", 4, 0, 1), done("add", 2, 3, NEVER), done("add", 5, 8, 9)]
    wrong = {
        n for n in range(-1, 9) if [*CounterWorkload().wrong([*adds, done("read", None, 2, 4, n)])]
    }
    assert wrong == {-1, 7, 8}


def test_a_counter_has_a_sum_that_is_possible():
    adds = [done("add", 4, 0, 1), done("add", 2, 2, NEVER), done("add", 5, 3, NEVER)]
    reads = {str(value): [done("read", None, 8, 9, value)] for value in [*range(14), 6.5, "x"]}
    wrong = {one.split()[0] for one in CounterWorkload().unsettled(adds, reads)}
    assert reads.keys() - wrong == {"4", "6", "9", "11"}


def test_a_broadcast_need_not_arrive_unless_it_was_acknowledged():
    sent = [done("broadcast", 1, 0, 1), done("broadcast", 2, 2, NEVER)]
    reads = {name: [done("read", None, 8, 9, x)] for name, x in {"a": (1,), "b": (2, 7)}.items()}
    assert [*BroadcastWorkload().unsettled(sent, reads)] == [
        "b lacks 1 acknowledged message, such as 1"
    ]
    (wrong,) = BroadcastWorkload().wrong([*sent, *reads["a"], *reads["b"]])
    assert "message 7" in wrong


@pytest.mark.usefixtures("guide")
def test_the_workload_of_the_guide():
    workload = find_target("store.toml", None, "lock.py:Locking").workload()
    lines = []
    calls = workload.calls(0, Random(0))
    for _ in range(4):
        call = next(calls)
        call.outcome = "ok"
        call.result = True
        lines += [{"process": 0, "type": kind, "f": call.f} for kind in ("invoke", "ok")]
    assert check_history(lines, workload.model)


def test_a_leader_that_is_slow_to_answer_may_still_be_followed():
    follows = {name: [done("read", None, 0, 1, (name, 1, ()))] for name in ("n1", "n3")}
    assert not [*ElectionWorkload().unsettled([], {"n1": follows["n3"], "n2": follows["n3"]})]
    assert [*ElectionWorkload().unsettled([], {"n1": follows["n1"], "n2": follows["n3"]})]


def test_reads_of_missing_keys_test_nothing():
    history = [done("read", None, 0, 1), done("write", 1, 2, 3), done("read", None, 4, NEVER)]
    assert RegisterWorkload().untested(history)
    assert not RegisterWorkload().untested([*history, done("read", None, 5, 6, 1)])


def test_answers_whose_bytes_differ_stay_different():
    register = RegisterWorkload()
    read = ClientCall("read", 1)
    register.answer(read, b"1")
    assert register.answer(read, b"\xe8") != register.answer(read, b"\xe9")
    echo = ClientCall("echo")
    assert EchoWorkload().answer(echo, b"\xe8") != EchoWorkload().answer(echo, b"\xe9")

"""The stores keep numbers exactly, and the lock service keeps only so many locks."""

from decimal import Decimal

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate.implementations.locks.database import (
    CODEC,
    LockChange,
    LockDatabase,
    LockSession,
    LockState,
)
from quorate.runtime.node.cluster import LocalCluster
from quorate.runtime.node.json_values import exact_json
from quorate.tests.depth import when_deep
from quorate.tests.runtime.node.nodes import answer, eventually, exactly, health

NUMBERS = ["0.1000000000000000000001", "1e400", "-1e-400", "9007199254740993.0", str(7**99)]


def canonical(text):
    return exact_json(msgspec.Raw(text), sort=True)


@pytest.mark.slow
@given(st.floats(allow_nan=False, allow_infinity=False))
def test_a_float_is_spelled_as_in_older_folders(number):
    assert canonical(repr(number)) == msgspec.json.encode(number)


@pytest.mark.slow
@given(st.integers(1, 10**30), st.integers(-400, 400))
def test_a_number_has_one_spelling_which_is_no_integer(digits, exponent):
    text = canonical(f"{digits}e{exponent}")
    assert text == canonical(f"{digits}0.00E{exponent - 1}")
    assert Decimal(text.decode()) == Decimal(f"{digits}e{exponent}")
    assert not text.isdigit()


@pytest.mark.slow
@pytest.mark.parametrize("protocol", ["raft", "sharding", *when_deep("zab", "multi-paxos")])
def test_a_store_keeps_numbers_exactly(protocol, tmp_path):
    with LocalCluster(protocol, {"n1": None}, tmp_path) as cluster:
        [node] = cluster.nodes
        assert answer(node, "PUT", "/kv/k", {"value": 0})[0] == 200
        for text in NUMBERS:
            assert exactly(node, "PUT", "/kv/k", f'{{"value": [{text}]}}')[0] == 200
            assert exactly(node, "GET", "/kv/k") == (200, {"value": [Decimal(text)]})
        assert exactly(node, "PUT", "/kv/k", f'{{"value": 1e{"9" * 30}}}')[0] == 400
        assert exactly(node, "PUT", "/kv/k", f'{{"value": {NUMBERS[0]}}}')[0] == 200
        for expect, is_equal in (
            () if protocol == "sharding" else ((0.1, False), (f"{NUMBERS[0]}0", True))
        ):
            body = f'{{"expect": {expect}, "value": 1}}'
            assert exactly(node, "POST", "/kv/k/cas", body)[1]["ok"] is is_equal


def test_locks_have_limits(tmp_path):
    limits = "max_locks=3", "max_session_locks=2", "max_name_bytes=4", "lease=600000"
    with LocalCluster("locks", {"n1": None}, tmp_path, [f"--set={x}" for x in limits]) as cluster:
        [node] = cluster.nodes
        eventually(lambda: health(node).get("ready"))  # A client asks again only after a while.
        path = f"/sessions/{answer(node, 'POST', '/sessions')[1]['session']}/locks/"

        def statuses(method, *names):
            return [answer(node, method, path + name)[0] for name in names]

        assert statuses("PUT", "large", "a", "b", "c", "a") == [413, 200, 200, 413, 200]
        assert statuses("DELETE", "a", "b") == [200, 200]
        tokens = []
        for name in ("a", *map(str, range(12)), "a"):
            tokens.append(answer(node, "PUT", path + name)[1]["token"])
            assert statuses("DELETE", name) == [200]
        assert tokens[-1] > tokens[0] == 2
        assert statuses("PUT", "a", "b") == [200, 200]
        path = f"/sessions/{answer(node, 'POST', '/sessions')[1]['session']}/locks/"
        assert statuses("PUT", "c", "d") == [200, 413]


@pytest.mark.slow
@given(st.lists(st.tuples(st.sampled_from("abcdefg"), st.booleans(), st.booleans()), min_size=9))
def test_tokens_grow_although_free_locks_are_forgotten(steps):
    cell = LockDatabase(keep=1)
    session = LockSession(1, "k")
    last = {}
    held = set()
    for name, holds, restarts in steps:
        token = cell.lock(name).generation + 1
        assert token > last.get(name, 0)
        last[name] = token
        held = held | {name} if holds else held - {name}
        cell.apply(LockChange((LockState(name, token, session if holds else None),)))
        if restarts:
            cell = LockDatabase([CODEC.decode(CODEC.encode(cell.snapshot()))], keep=1)
        assert all(cell.lock(one).holder for one in held)
        assert len(cell.locks) <= max(2, len(held))


@pytest.mark.parametrize(
    ("protocol", "method", "path", "body"),
    [
        ("sharding", "PUT", "/kv/k", {"value": 1, "expect": 0}),
        ("counters", "POST", "/counter", {"amout": 5}),
        *when_deep(
            ("gfs", "POST", "/files/f", {"data": "x", "offset": 0}),
            ("locks", "PUT", "/sessions/s/files/f", {"data": "x", "token": 1}),
        ),
    ],
)
def test_a_field_that_would_be_ignored_is_refused(protocol, method, path, body, tmp_path):
    with LocalCluster(protocol, {"n1": None}, tmp_path) as cluster:
        status, said = answer(cluster.nodes[0], method, path, body)
    assert (status, "unknown field" in said.get("error", "")) == (400, True)

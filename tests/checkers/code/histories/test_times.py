"""Times mean the same however they are written, and whatever the order of the lines."""

from datetime import UTC, datetime
from decimal import Decimal
from itertools import permutations
from random import Random

import pytest

from quorate.checkers.code.histories import check
from quorate.checkers.code.histories.times import time_of
from quorate.support.errors import UsageError
from quorate.tests.checkers.code.histories.brute_force import NO, step
from quorate.tests.checkers.code.histories.engine import check_history
from quorate.tests.depth import by_depth


def operations(chance):
    """Whole operations on a coarse clock. Each process's are in its own order."""
    found = []
    keys = chance.choice(["a", "ab"])
    for process in range(chance.choice([2, 2, 3])):
        now = chance.randrange(2)
        for _ in range(chance.randint(1, 3 if process == 0 else 2)):
            f = chance.choice(["read", "write"])
            end = now + chance.choice([0, 0, 1])
            value = chance.choice([1, 2] + [None] * (f == "read"))
            one = {"process": process, "f": f, "key": chance.choice(keys), "value": value}
            kind = chance.choice(["ok"] * 10 + ["info", "fail"])
            found.append(one | {"type": kind, "start": now, "end": end})
            now = end + chance.choice([0, 0, 0, 1])
    return found[:6]


def has_order(whole, *, timed=True):
    """The definition: time orders what does not touch, and each process keeps its order."""

    def precedes(a, b):
        is_own = whole[a]["process"] == whole[b]["process"] and a < b
        is_earlier = timed and whole[a]["end"] < whole[b]["start"]
        return whole[a]["type"] == "ok" and (is_own or is_earlier)

    left = [at for at, one in enumerate(whole) if one["type"] != "fail"]
    for order in permutations(left):
        states = {}
        done = set()
        for at in order:
            if all(whole[x]["type"] != "ok" or x in done for x in left):
                return True
            one = whole[at]
            state = states.get(one["key"])
            is_ok = one["type"] == "ok"
            states[one["key"]] = step(
                "register", state, one["f"], one["value"], is_ok, one["value"]
            )
            if states[one["key"]] is NO or any(precedes(x, at) for x in left if x not in done):
                break
            done.add(at)
        else:
            return True
    return False


def as_events(whole):
    events = []
    for one in whole:
        same = {name: one[name] for name in ("process", "f", "key", "value")}
        events.append(same | {"type": "invoke", "time": one["start"]})
        events.append(same | {"type": one["type"], "time": one["end"]})
    return events


@pytest.mark.slow
def test_equal_times_have_one_meaning():
    seen = set()
    for seed in range(by_depth(120, 20_000)):
        chance = Random(seed)
        whole = operations(chance)
        events = as_events(whole)
        right = has_order(whole)
        rank = {(p, t): chance.random() for p in range(3) for t in range(9)}
        ordered = sorted(events, key=lambda x: (x["time"], rank[x["process"], x["time"]]))
        for form, order in ((whole, None), (events, None), (ordered, None), (ordered, "time")):
            found = check_history(form, "register", order=order)
            assert bool(found) is right, (seed, str(found))
            assert right or found.conflict
            seen.add((right, "keep their order" in str(found)))
        is_sequential = bool(check_history(ordered, "register", sequential=True))
        assert is_sequential is has_order(whole, timed=False), seed
        chance.shuffle(events)
        try:
            assert bool(check_history(events, "register")) is right or _is_crowded(whole), seed
        except UsageError:
            assert _is_crowded(whole), seed
    assert seen == {(True, False), (False, False), (False, True)}


def _is_crowded(whole):
    """True if only the lines tell the order of some process's operations."""
    return any(
        len({(x["process"], x[end]) for x in whole}) < len(whole) for end in ("start", "end")
    )


def crossed():
    """Each process writes one key, and then misses the other's write, all at one time."""
    steps = (
        (0, "write", "a", 1),
        (0, "read", "b", None),
        (1, "write", "b", 1),
        (1, "read", "a", None),
    )
    names = "process", "f", "key", "value"
    return [dict(zip(names, one, strict=True), start=5, end=5) for one in steps]


def test_the_order_of_processes_binds_keys_together():
    assert len(check_history(crossed(), "register").conflict) == 4


def test_an_order_of_processes_that_is_too_hard_is_no_pass(monkeypatch):
    monkeypatch.setattr(check, "_TIE_EFFORT", 0)
    found = check_history(crossed(), "register")
    assert (found.word, found.right) == ("not decided", None)
    assert "doubt: it was not decided if each process" in str(found)
    assert check_history(crossed(), "register", time_limit=1000).word == "not linearizable"


@pytest.mark.parametrize(
    ("first", "second", "is_doubt"),
    [
        (1714564800000, 1714564801, True),
        (1714564800000, "2024-05-01T12:00:01Z", True),
        ("2024-05-01T12:00:00", "2024-05-01T12:00:01Z", True),
        (1500, "2s", True),
        (1714564800, "2024-05-01 14:00:01 +0200 CEST m=+0.003", False),
        ("2024-05-01T14:00:00+02:00", "2024-05-01 12:00:01 UTC", False),
        (5, 5_000_000_000, False),
    ],
)
def test_times_of_different_clocks_are_a_doubt(first, second, is_doubt):
    write = ("write", 1, first)
    read = ("read", None, second)
    whole = [{"f": f, "value": x, "start": t, "end": t} for f, x, t in (write, read)]
    for history in (whole, as_events([x | {"process": 0, "key": 0, "type": "ok"} for x in whole])):
        assert ("doubt: the times" in str(check_history(history, "register"))) is is_doubt


def test_unsorted_whole_operations_of_one_process_and_time_have_no_order():
    def whole(f, value, time):
        return {"process": 0, "f": f, "value": value, "start": time, "end": time}

    history = [whole("read", None, 1), whole("write", 1, 3), whole("read", 1, 3)]
    assert check_history(history, "register")
    with pytest.raises(UsageError, match="its lines are unsorted"):
        check_history(history[::-1], "register")


def test_call_and_return_may_name_different_units():
    write = {"f": "write", "value": 1, "start_ms": 1, "end_us": 2000}
    assert not check_history([write, {"f": "read", "start_ms": 3, "end_us": 4000}], "register")


def event(process, kind, f, value, time):
    return {"process": process, "type": kind, "f": f, "value": value, "time": time}


def test_a_pass_that_rests_on_equal_times_says_so():
    read = event(0, "invoke", "read", None, 10), event(0, "ok", "read", 1, 12)
    events = [*read, event(1, "invoke", "write", 1, 12), event(1, "ok", "write", 1, 13)]
    found = check_history(events, "register")
    assert found
    assert "only because operations with equal times overlap" in str(found)
    assert "doubt" not in str(check_history(events, "register", order="time"))
    assert not check_history(events, "register", order="lines")


def test_a_missing_time_drops_no_other():
    read = event(0, "invoke", "read", None, 30), event(0, "ok", "read", None, 40)
    lost = event(0, "invoke", "read", None, 50), event(0, "info", "read", None, None)
    write = event(1, "invoke", "write", 1, 10), event(1, "ok", "write", 1, 20)
    assert check_history([*read, *lost, *write], "register").word == "not linearizable"
    untimed = read[0] | {"time": None}, read[1]
    with pytest.raises(UsageError, match=":1: no time"):
        check_history([*untimed, *write], "register")
    assert "doubt: line 3 has no time" in str(check_history([*write, *untimed], "register"))


@pytest.mark.parametrize(
    ("given", "seconds"),
    [
        ("1714564800.000000001", "1714564800.000000001"),
        ("2024-05-01 14:00:00.000000001 +0200 CEST m=+0.003", "1714564800.000000001"),
        ("2024-05-01 09:00:00 -0300 -03", "1714564800"),
        ("2024/05/01 12:00:00.25 UTC", "1714564800.25"),
        (datetime(2024, 5, 1, 12, 0, 0, 5, UTC), "1714564800.000005"),
        ("1m2.5s", "62.5"),
        ("1.5µs", "0.0000015"),
        ("20ms", "0.02"),
        (0.1, "0.1"),
    ],
)
def test_a_time_keeps_all_its_digits(given, seconds):
    assert time_of(given) == Decimal(seconds)


def test_an_answer_is_offered_only_if_the_order_of_its_process_allows_it():
    calls = [(0, "write", 2, None, 0, 1), (1, "read", None, 2, 0, 1), (2, "write", 9, None, 1, 1)]
    calls += [(2, "read", None, 9, 1, 1), (1, "read", None, None, 1, 2), (1, "read", None, 7, 5, 6)]
    names = "process", "f", "value", "result", "start", "end"
    for history in (calls, [*calls[2:4], *calls[:2], *calls[4:]]):
        found = check_history([dict(zip(names, one, strict=True)) for one in history], "register")
        assert not found
        assert "→ 7 of process 1 could have answered" not in str(found)

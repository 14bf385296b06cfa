"""Session levels and the search by propagation agree with brute force, and scale."""

import json
from itertools import count, pairwise, product
from random import Random

import pytest

from quorate.checkers.code.histories.isolation import propagation, searches
from quorate.checkers.code.histories.isolation.levels import LEVELS
from quorate.checkers.code.histories.isolation.version_orders import OrderOfVersions
from quorate.support.errors import UsageError
from quorate.tests.checkers.code.histories.engine import check_history
from quorate.tests.checkers.code.histories.isolation import brute_force, databases
from quorate.tests.checkers.code.histories.isolation.test_anomalies import history
from quorate.tests.checkers.code.histories.isolation.test_levels import (
    assert_cycles_are_true,
    has_times,
    small,
)
from quorate.tests.depth import by_depth, shallow_cases

SESSION_SNAPSHOT, SESSION_SERIAL = brute_force.SESSION_LEVELS


def only_propagate(monkeypatch):
    monkeypatch.setattr(searches, "find_order", lambda *_: OrderOfVersions(None))


def in_sessions(text, *processes):
    events = history(text, in_turn=True)
    return [event | {"process": processes[event["process"]]} for event in events]


def regrouped(events, random):
    """The same transactions in turn, on two processes, which go on after an unknown outcome."""
    found = []
    for end in (event for event in events if event["type"] != "invoke"):
        process = {"process": random.randrange(2)}
        found += [end | process | {"type": "invoke"}, end | process]
    return found


@pytest.mark.slow
@shallow_cases("True-True", "False-False")
@pytest.mark.parametrize("lists", [True, False])
@pytest.mark.parametrize("propagating", [True, False])
def test_all_levels_are_those_that_brute_force_finds(lists, propagating, monkeypatch):
    if propagating:
        only_propagate(monkeypatch)
    strongest = set()
    for seed in range(by_depth(200, 4000)):
        events = small(seed, lists)
        if seed % 3:
            events = regrouped(events, Random(seed))
        level = brute_force.SESSION_LEVELS[seed % 2]
        found = check_history(events, isolation=level)
        right = brute_force.satisfied(events, lists=lists, levels=LEVELS)
        assert found.satisfied == right, seed
        assert found.violated == [name for name in LEVELS if name not in right], seed
        assert bool(found) == (level in right)
        strongest.update(right[-1:])
        for anomaly in (*found.anomalies, *found.allowed):
            assert_cycles_are_true(anomaly)
    assert strongest >= {"serializable", SESSION_SERIAL}


@pytest.mark.parametrize("level", brute_force.SESSION_LEVELS)
def test_a_process_sees_its_own_writes_but_may_miss_those_of_others(level):
    text = "ax1 | ay1 | rx[] | rx[1]"
    found = check_history(in_sessions(text, 0, 0, 0, 1), isolation=level)
    assert [anomaly.name for anomaly in found.anomalies] == ["G-single-process"]
    assert found.why[0] == "process 0 ran T1 before T2"
    assert len(found.conflict) == 2
    assert "serializable" in found.satisfied
    assert check_history(in_sessions(text, 0, 0, 1, 1), isolation=level)
    assert "session" not in json.dumps(check_history(in_sessions(text, 0, 0, 0, 1)).document())


def test_session_snapshots_allow_two_read_write_dependencies_in_a_row():
    events = in_sessions("wx1 | ry | rx wy1", 0, 0, 1)
    found = check_history(events, isolation=SESSION_SERIAL)
    assert [anomaly.name for anomaly in found.anomalies] == ["G2-process"]
    assert {SESSION_SNAPSHOT, "serializable"} <= set(found.satisfied)


def test_each_kind_of_cycle_through_a_session_is_shown():
    text = "ax1 | ax2 | rx[2,1] | ry[1] | ay1 | az1 | rz[] | rz[1]"
    found = check_history(in_sessions(text, 0, 0, 1, 2, 2, 3, 3, 4), isolation=SESSION_SERIAL)
    names = [anomaly.name for anomaly in found.anomalies]
    assert names == ["G0-process", "G1c-process", "G-single-process"]


def test_a_session_level_needs_processes():
    with pytest.raises(UsageError, match="needs processes"):
        check_history([{"value": [["w", 1, 1]], "start": 1, "end": 2}], isolation=SESSION_SERIAL)


def hidden_choices(random):
    """Two versions of each key, with reads that tie their orders so that only guesses decide."""
    keys = random.randint(4, 9)
    writers = [[["w", key, value]] for key in range(keys) for value in (1, 2)]
    readers = [[["r", key, value]] for key in range(keys) for value in (1, 2)]
    links = count(keys)
    for _ in range(random.randint(keys, 3 * keys)):
        ring = random.sample(range(keys), random.randint(2, 3))
        firsts = [2 * key + random.randrange(2) for key in ring]
        # These versions cannot all be the first of their keys.
        for version, following in pairwise([*firsts, firsts[0]]):
            link = next(links)
            writers[version ^ 1].append(["w", link, 1])
            readers[following].append(["r", link, 1])
    return [
        {"process": process, "type": kind, "value": steps}
        for kind in ("invoke", "ok")
        for process, steps in enumerate(writers + readers)
    ]


def test_guesses_are_taken_back_until_the_answer_is_that_of_z3(monkeypatch):
    only_propagate(monkeypatch)
    reversals = []
    reverse = propagation.PropagatingSearch._reverse_latest
    monkeypatch.setattr(
        propagation.PropagatingSearch,
        "_reverse_latest",
        lambda *arguments: reversals.append(1) or reverse(*arguments),
    )
    outcomes = set()
    for seed in range(by_depth(24, 400)):
        random = Random(seed)
        events = hidden_choices(random) if seed % 3 else databases.tangled(random, 16, 6)
        reversals.clear()
        found = check_history(events, isolation="serializable")
        right = has_times(events, snapshots=True), has_times(events, snapshots=False)
        assert ("snapshot-isolation" in found.satisfied, bool(found)) == right, seed
        for anomaly in found.anomalies:
            assert_cycles_are_true(anomaly)
        outcomes.add((bool(found), bool(reversals)))
    assert outcomes >= {(True, True), (False, True)}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("lines", "lag"),
    by_depth([("by client", 0)], list(product(["by client", "merged", "shuffled"], [0, 30]))),
)
def test_a_long_run_without_times_is_decided_with_and_without_an_anomaly(lines, lag):
    size = by_depth(1000, 2700)
    level = "snapshot-isolation" if lag else "serializable"
    events = databases.without_times(Random(7), size, clients=30, keys=size, lines=lines, lag=lag)
    assert check_history(events, isolation=level)
    # Either order of the two writers makes one of the reads stale.
    fractured = history("wx1 wy1 | wx2 wy2 | rx1 ry2")[3:]
    for answer, planted in zip(Random(7).sample(events[1::2], 3), fractured, strict=True):
        answer["value"] += planted["value"]
    assert "snapshot-isolation" in check_history(events, isolation=level).violated


@pytest.mark.parametrize(
    ("text", "level", "order"),
    [
        ("wx1 | rx1", "serializable", [1, 0]),
        ("wx1 | rx1", "serializable", [0]),
        ("ax1 | ax2 | rx[1,2]", "serializable", [1, 0, 2]),
        ("wx1 | wx2", "snapshot-isolation", [0, 2, 1, 3]),
        ("wx1 | wy2", SESSION_SNAPSHOT, [0, 2, 1, 3]),
        ("wx1 | wy2", "strict-serializable", [1, 0]),
    ],
)
def test_a_wrong_order_is_never_a_pass(text, level, order, monkeypatch):
    def attempts(graph, searched, *_):
        yield OrderOfVersions(True if searched.option == level else None, events=order)

    monkeypatch.setattr(searches, "_attempts", attempts)
    with pytest.raises(AssertionError, match="does not replay"):
        check_history(in_sessions(text, 0, 0, 0), isolation=level)

"""Explanations are short for every model, and each of their sentences is true."""

import json
import re
from collections import Counter
from itertools import permutations
from random import Random

import pytest

from quorate.checkers.code.histories import SpecModel, explaining
from quorate.checkers.code.histories.limits import HistoryBudget
from quorate.tests.checkers.code.histories.brute_force import NO, calls_of, has_order, taken
from quorate.tests.checkers.code.histories.engine import check_history
from quorate.tests.checkers.code.histories.generated import OPERATIONS, history, mutated
from quorate.tests.checkers.code.histories.test_appends import transactions
from quorate.tests.checkers.code.histories.test_specs import Fifo, run
from quorate.tests.depth import by_depth


def named_by_call(events):
    """The events, with the position of each call as its process."""
    calls = {}
    for at, one in enumerate(events):
        calls |= {one["process"]: at} if one["type"] == "invoke" else {}
        yield one | {"process": calls[one["process"]]}


def states_along(model, calls):
    states = [{}]
    for call in calls:
        states.append(taken(model, states[-1], call))
    return states


def about_element(events, element):
    """The events of a set, in which the calls about other elements have failed."""
    for event in events:
        is_other = events[event["process"]]["value"] != element
        yield event | {"type": "fail"} if is_other and event["type"] == "ok" else event


def kind_if_true(sentence, every, size, model, first):
    """The kind of a sentence, after it has been compared with the first events."""
    events = every[:size]
    who = [int(one) for one in re.findall(r"of process (\d+)", sentence)]
    calls = {call[0]: call for call in calls_of(events)}
    ends = {one["process"]: (at, one) for at, one in enumerate(every) if one["type"] != "invoke"}
    if " was answered before " in sentence:
        assert calls[who[0]][1] < who[1]
        return "before"
    if " failed, so " in sentence:
        assert ends[who[0]][1]["type"] == "fail"
        return "failed"
    if " both " in sentence:
        one = calls[who[0]]
        other = calls[who[1]]
        assert one[1]
        assert other[1]
        if old := re.search("succeeded from (.*)", sentence):
            assert one[2]["value"][0] == other[2]["value"][0] == json.loads(old[1])
            assert False not in (one[3], other[3])
        if "no release between" in sentence and who[0] in first:
            assert "release" not in [calls[x][2]["f"] for x in first[first.index(who[0]) :]]
        return "both"
    if " rules out " in sentence:
        states = states_along(model, [calls[one] for one in first])
        fits = [taken(model, one, calls[who[1]]) is not NO for one in states]
        assert not any(fits[first.index(who[0]) + 1 :])
        assert ", which " in sentence or model in ("set", "key-value") or fits[first.index(who[0])]
        return "cause"
    if sentence.startswith("in that order"):
        assert first.index(who[0]) < first.index(who[1])
        return "undone"
    if (said := re.search("could have answered ([^→…]*?)(; its answer.*)?$", sentence)) is not None:
        at, end = ends[who[0]]
        for text in set(said[1].split(" or ")) - {"others"}:
            changed = [*events[:at], end | {"value": json.loads(text)}, *events[at + 1 :]]
            assert has_order(changed, model)
        return "alternative"
    if ", and so comes " in sentence:
        # In the opposite order the read is impossible, whichever others come before it.
        # The reader's answer may have come after the first events.
        reader = next(call for call in calls_of(every) if call[0] == who[0])
        writer = calls[who[1]]
        is_after = sentence.endswith("after it")
        others = [x for x in calls.values() if x[0] < reader[1] and x[0] not in who[:2]]
        for some in permutations(others, min(len(others), 2)):
            for size in range(len(some) + 1):
                order = [*[writer] * (not is_after), *some[:size]]
                states = states_along(model, [(x[0], None, x[2], None) for x in order])
                assert taken(model, states[-1], reader) is NO
        return "edge"
    return "other"


@pytest.mark.slow
@pytest.mark.parametrize("model", [*OPERATIONS, "txn"])
@pytest.mark.parametrize("with_past", [False, True])
def test_the_conflict_has_no_order_and_each_sentence_is_true(model, with_past, monkeypatch):
    if with_past:
        monkeypatch.setattr(explaining, "_is_long", lambda core: len(core) > 1)
    chance = Random(model)
    kinds = Counter()
    name = model.replace("txn", "key-value")
    for _ in range(by_depth(60, 2500)):
        if model == "txn":
            events = transactions(chance, chance.randint(3, 7), values=2, wrong=0.3, lost=0.1)
        else:
            made = history(chance, model, 9, 3, values=chance.choice([None, 2]), lost=0.05)
            events = mutated(chance, mutated(chance, made))
        events = [*named_by_call(events)]
        if found := check_history(events, name):
            continue
        prefix = events[: found.wrong + 1]
        first = [one.call for one in found.earlier]
        calls = {one.call for one in found.conflict}
        if getattr(found, "anomalies", ()):
            # They may lie beyond the first wrong event, and have tests in `isolation/`.
            assert not has_order(prefix, name), events
            assert not has_order(events, name, required=calls), events
            continue
        if model == "set" and first and all(event["f"] != "read" for event in events):
            # Each element is then checked by itself, and has a past of its own.
            prefix = [*about_element(prefix, found.earlier[0].value)]
        assert has_order(prefix, name, required=(), first=first), events
        if first or model != "set":
            assert not has_order(prefix, name, required=calls, first=first), events
        kinds.update(kind_if_true(one, events, len(prefix), name, first) for one in found.why)
        kinds["past"] += bool(first)
    assert kinds["before"]
    assert kinds["past"] or not with_past


@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "options"),
    [
        ("lock", {}),
        ("cas-register", {"values": 4}),
        ("counter", {"values": 4, "operations": ("add",) * 30 + ("read",)}),
        ("queue", {"values": 3}),
        ("set", {"values": 30}),
        ("key-value", {"operations": ("append", "append", "read")}),
    ],
)
def test_a_long_history_has_a_short_explanation(model, options):
    chance = Random(model)
    events = history(chance, model, by_depth(300, 2000), 4, **options)
    for _ in range(by_depth(1, 10)):
        while found := check_history(events[:400] + mutated(chance, events)[400:], model):
            pass
        assert len(found.conflict) <= 6, found
        assert len(set(found.why)) == len(found.why) <= 9, found


def handovers(count):
    """Two processes pass a lock on. Each release overlaps the next acquire."""
    steps = [(0, "invoke", "acquire"), (0, "ok", "acquire")]
    for n in range(count):
        old = n % 2
        new = 1 - n % 2
        pairs = (new, "acquire"), (old, "release")
        steps += [(who, kind, f) for kind in ("invoke", "ok") for who, f in pairs]
    return [dict(zip(("process", "type", "f"), one, strict=True)) for one in steps]


def test_a_lock_is_acquired_twice():
    found = check_history(handovers(130) + run((2, "acquire", None, None), node="n3"), "lock")
    assert [one.call for one in found.conflict] == [518, 522]
    assert found.why[1] == (
        "acquire() of process 0 and acquire() of process 2 via n3 both acquired the lock"
    )
    unreleased = run((0, "acquire", None, None), (1, "acquire", None, None))
    assert "with no release between them" in str(check_history(unreleased, "lock"))
    assert "release() of process 1 (lines 520-522) comes before acquire() of" in found.why[-1]
    assert "process 2 via n3  " in str(found)
    assert found.document()["conflict"][1]["node"] == "n3"


def test_shrinking_does_not_move_the_end_of_the_right_prefix():
    spare = run((2, "release", None, None))
    found = check_history([*handovers(12), *spare * 2, *handovers(3)], "lock")
    operations = found.history.operations
    judge = explaining.Linearizer(explaining.LockModel(), HistoryBudget())
    search = judge.search(operations, None)
    assert not search.run()
    ends = search.reached, search.stuck
    assert search.run(operations[-1:])
    assert (search.reached, search.stuck) == ends


def test_two_swaps_succeed_from_one_value():
    calls = (0, "write", 3, 3), (1, "cas", [3, 4], True), (2, "cas", [3, 5], True)
    assert "both succeeded from 3" in str(check_history(run(*calls), "cas-register"))


def test_a_spec_is_explained_from_the_state_before_the_end():
    calls = [(0, f, 1, 1) for _ in range(40) for f in ("enqueue", "dequeue")]
    found = check_history(run(*calls, (1, "dequeue", None, 1)), SpecModel(Fifo))
    assert len(found.conflict) == 2
    assert "after which the state is (items=[])" in str(found)


def test_a_long_value_is_shown_where_it_is_wrong():
    calls = [(0, "append", n, n) for n in range(100, 200)]
    read = 1, "read", None, [n for n in range(100, 200) if n != 150]
    said = str(check_history(run(*calls, read, key="k"), "key-value"))
    assert re.search(r"→ \[100, .*…, .*149, 151, .*…, .*199\]", said)
    assert "its answer lacks 150" in said


def test_a_lost_append_is_named_where_no_right_answer_is_found(monkeypatch):
    monkeypatch.setattr(explaining.NonLinearizableExplainer, "_add_alternatives", lambda _: None)
    calls = [*((0, "append", n, n) for n in range(3)), (1, "read", None, [0, 2])]
    found = check_history(run(*calls, key="k"), "key-value")
    assert 'does not show append("k", 1) of process 0' in found.why[-1]


def test_a_transaction_is_shown_whole_with_its_cycle():
    writes = [[["append", key, 5]] for key in ("first key", "second key")]
    steps = [["r", key, None] for key in ("some key", "first key", "second key", "another key")]
    (call, answer) = run((0, "txn", steps, [*steps[:2], ["r", "second key", [5]], steps[3]]))
    others = run(*((1, "txn", one, one) for one in (*writes, [["append", "third", 5]] * 2)))
    found = check_history([call, *others, answer], "key-value")
    assert len(found.conflict) == 3
    assert 'r("first key") → null, r("second key") → [5], r("another key")' in str(found)
    assert sum(", and so comes " in one for one in found.why) == 2


def test_a_read_is_not_said_to_miss_the_value_that_it_has():
    swap = run((0, "write", 1, None), (0, "cas", [1, 2], True), key="x")
    steps = [["r", "x", 2], ["r", "y", 7]]
    found = check_history(swap + run((1, "txn", steps, steps)), "key-value")
    cas, reader = found.history.operations[1:]
    assert not explaining._all_miss(explaining.steps_or_whole(reader), cas)

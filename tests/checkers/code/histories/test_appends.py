"""Appends whose order the reads reveal are decided without guessing it, and rightly."""

from collections import Counter
from random import Random

import pytest

from quorate.tests.checkers.code.histories.brute_force import has_order, taken
from quorate.tests.checkers.code.histories.engine import check_history
from quorate.tests.checkers.code.histories.test_specs import run
from quorate.tests.depth import by_depth


def transactions(chance, size, *, values, wrong, lost, texts=False, alone=False):
    """Reads, appends and a few writes. A `wrong` read has the value of any key at any time.

    With `alone`, each is a plain operation on one key, and some are deletes or swaps.
    """
    fresh = iter(range(1, 99))
    states = {}
    events = []
    under_way = {}
    past = [None]

    def step():
        item = chance.randrange(values) if values else next(fresh)
        item = str(item * chance.choice([1, 11])) if texts else item
        f = chance.choice(["read"] * 4 + ["append"] * 6 + ["write"] + ["delete", "cas"] * alone)
        whole = chance.choice([item, item, ""] if texts else [[item], [item], []])
        value = {"append": item, "write": whole, "cas": [chance.choice(past), whole or None]}.get(f)
        return [f, "a" if alone else chance.choice("ab"), value]

    def answer(f, key, value):
        old = states.get(key) if chance.random() > wrong else chance.choice(past)
        states.update(
            taken("key-value", states, (0, None, {"f": f, "key": key, "value": value}, None))
        )
        past.append(states[key])
        told = {"read": old, "delete": old is not None, "cas": f == "cas" and old == value[0]}
        return [f, key, told.get(f, value)]

    def add(process, kind, steps):
        fields = steps[0] if alone else ("txn", None, steps)
        events.append(
            {"process": process, "type": kind}
            | dict(zip(("f", "key", "value"), fields, strict=True))
        )

    while size or under_way:
        if size and len(under_way) < 4 and chance.random() < 0.5:
            size -= 1
            steps = [step() for _ in range(1 if alone else chance.randint(1, 3))]
            under_way[size] = False, steps
            add(size, "invoke", steps)
        elif under_way:
            is_done, steps = under_way.pop(process := chance.choice([*under_way]))
            if chance.random() < lost:
                continue
            if is_done:
                add(process, "ok", steps)
            else:
                under_way[process] = True, [answer(*one) for one in steps]
    return events


@pytest.mark.slow
@pytest.mark.parametrize("alone", [False, True])
@pytest.mark.parametrize("texts", [False, True])
@pytest.mark.parametrize("values", [None, 3])
def test_the_verdict_and_the_prefix_are_those_of_brute_force(alone, texts, values):
    chance = Random(0)
    seen = Counter()
    for _ in range(by_depth(50, 4000)):
        options = {"values": values, "texts": texts, "alone": alone}
        events = transactions(chance, chance.randint(2, 8), wrong=0.4, lost=0.1, **options)
        found = check_history(events, "key-value")
        assert bool(found) == has_order(events, "key-value"), events
        assert has_order(events[: found.right], "key-value"), events
        assert found or not has_order(events[: found.right + 1], "key-value"), events
        seen[bool(found)] += 1
    assert min(seen[True], seen[False]) > 1


@pytest.mark.slow
@pytest.mark.parametrize("end", ["ok", "info"])
@pytest.mark.parametrize("texts", [False, True])
@pytest.mark.parametrize("in_transactions", [False, True])
def test_forty_appends_at_once(end, texts, in_transactions):
    items = [str(n) if texts else n for n in range(40)]
    calls = [{"process": n, "f": "append", "key": "a", "value": x} for n, x in enumerate(items)]
    events = [one | {"type": kind} for kind in ("invoke", end) for one in calls]
    seen = Random(0).sample(items, 40 if end == "ok" else 20)
    for value, right in ((seen, True), ([*seen, seen[0]], False)):
        every = events + run((99, "read", None, "".join(value) if texts else value), key="a")
        if in_transactions:
            every = [x | {"f": "txn", "value": [[x["f"], "a", x["value"]]]} for x in every]
        found = check_history(every, "key-value")
        assert found.word == ("linearizable" if right else "not linearizable")
        assert not right or found.configurations < 1000


def test_a_swap_from_the_empty_list_is_explained():
    rows = [
        (0, "invoke", "append", 0),
        (1, "invoke", "append", 0),
        (2, "invoke", "read", None),
        (0, "ok", "append", 0),
        (3, "invoke", "cas", [[], [2]]),
        (2, "ok", "read", [0, 0]),
        (1, "ok", "append", 0),
        (3, "ok", "cas", True),
    ]
    events = [
        {"process": process, "type": kind, "f": name, "key": "a", "value": value}
        for process, kind, name, value in rows
    ]
    found = check_history(events, "key-value")
    assert not found
    assert any("of process 3 is impossible" in sentence for sentence in found.why)

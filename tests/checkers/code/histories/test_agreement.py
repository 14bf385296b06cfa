"""The fast algorithms, the search in its three forms, and brute force give the same verdicts."""

from collections import Counter
from itertools import product
from random import Random

import pytest

from quorate.checkers.code.histories import explaining, kernel, native, search
from quorate.checkers.code.histories.history import History
from quorate.checkers.code.histories.limits import HistoryBudget
from quorate.checkers.code.histories.models import MODELS
from quorate.checkers.code.histories.search import LinearizationSearch
from quorate.tests.checkers.code.histories.brute_force import has_order
from quorate.tests.checkers.code.histories.engine import check_history
from quorate.tests.checkers.code.histories.generated import OPERATIONS, history, mutated
from quorate.tests.depth import by_depth, quick_cases

BUDGET = HistoryBudget(memory=8 << 30)
MIXES = [
    *((model, None) for model in OPERATIONS),
    ("set", ("add", "read")),
    ("set", ("add", "remove", "contains")),
    ("cas-register", ("cas", "cas", "read")),
]


def verdicts(events, name, *, asking=True):
    """The verdict of each checker that applies to a history of one key."""
    model = MODELS[name]
    paired = History("")
    paired.fill(enumerate(events), BUDGET)
    operations = [one for one in paired.operations if one.outcome != "fail"]
    cells = model.cells(operations, BUDGET)
    found = {}
    if asking or cells is None:
        found["asking"] = LinearizationSearch(model, operations, None, BUDGET).run()
    if cells is not None:
        found["native"] = LinearizationSearch(model, operations, cells, BUDGET).run()
    if (conflict := model.quickly(operations, cells, BUDGET)) is not None:
        found["fast"] = not conflict.operations
    return found


def cases(model, operations, count, sizes, **options):
    chance = Random(f"{model} {operations} {sizes}")
    for _ in range(count):
        events = history(
            chance,
            model,
            chance.randint(*sizes),
            chance.randint(1, 4),
            values=chance.choice([None, None, 2, 3]),
            lost=chance.choice([0, 0.05, 0.2]),
            operations=operations,
            **options,
        )
        for _ in range(chance.randint(0, 3)):
            events = mutated(chance, events)
        yield events


def schedules(size, begun=0, waiting=()):
    """All orders of the calls and answers of some operations. An answer may never come."""
    if begun == size:
        yield ()
    else:
        yield from ((begun, *rest) for rest in schedules(size, begun + 1, (*waiting, begun)))
    for one in waiting:
        others = tuple(other for other in waiting if other != one)
        yield from ((one, *rest) for rest in schedules(size, begun, others))


def small(model, size):
    """All histories of a size with distinct values, but for the order of adjacent answers."""

    def choices(n):
        seen = [None, *range(size)]
        if model == "queue":
            return [("enqueue", n, n), *(("dequeue", None, one) for one in seen if one != n)]
        if model == "set":
            others = [one for one in range(size) if one != n]
            masks = product((False, True), repeat=size - 1)
            subsets = ([x for x, has in zip(others, mask, strict=True) if has] for mask in masks)
            return [("add", n, n), *(("read", None, one) for one in subsets)]
        reads = [("read", None, one) for one in seen if one != n]
        return [("write", n, n), *reads, *(("cas", [one, n], None) for one in seen if one != n)]

    for order in schedules(size):
        answers = [order.index(one) < at for at, one in enumerate(order)]
        if any(
            answers[at] and answers[at - 1] and order[at] < order[at - 1]
            for at in range(len(order))
        ):
            continue
        for calls in product(*map(choices, range(size))):
            yield [
                {"process": n, "type": "ok" if ok else "invoke", "f": calls[n][0]}
                | {"value": calls[n][1 + ok]}
                for n, ok in zip(order, answers, strict=True)
            ]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "size"),
    by_depth(
        [("cas-register", 2), ("queue", 3), ("set", 2)],
        [("cas-register", 3), ("queue", 4), ("set", 3)],
    ),
)
def test_all_small_histories(model, size):
    seen = set()
    for events in small(model, size):
        right = has_order(events, model)
        found = verdicts(events, model)
        assert set(found.values()) == {right}, (events, found)
        assert "fast" in found
        seen.add(right)
    assert seen == {True, False}


@pytest.mark.slow
@pytest.mark.parametrize(("model", "operations"), MIXES)
def test_generated_and_mutated_histories(model, operations):
    seen = Counter()
    for events in cases(model, operations, by_depth(250, 5000), (2, 8)):
        right = has_order(events, model)
        found = verdicts(events, model)
        assert set(found.values()) == {right}, (events, found)
        seen[right] += 1
    assert min(seen[True], seen[False]) > 10


@pytest.mark.slow
@pytest.mark.parametrize(("model", "operations"), MIXES)
def test_histories_beyond_brute_force(model, operations):
    for events in cases(model, operations, by_depth(25, 600), (10, 22)):
        assert len(set(verdicts(events, model).values())) == 1, events


@quick_cases("1-False-queue-None", "1-True-key-value-None")
@pytest.mark.parametrize(("model", "operations"), MIXES)
@pytest.mark.parametrize(("keys", "long"), [(1, False), (2, False), (1, True)])
def test_the_prefix_is_the_longest_and_the_conflict_is_one(
    model, operations, keys, long, monkeypatch
):
    if long:  # Take the ways of long histories.
        monkeypatch.setattr(explaining, "_LONG", 0)
        monkeypatch.setattr(search, "_PATIENCE", -1000)
    for events in cases(model, operations, by_depth(40, 1200), (2, 8), keys=keys):
        found = check_history(events, model)
        assert bool(found) == has_order(events, model), events
        if not found:
            assert (found.right, found.reason) == (found.wrong, ""), events
            assert has_order(events[: found.right], model), events
            prefix = events[: found.right + 1]
            calls = {one.call for one in found.conflict}
            assert not has_order(prefix, model), events
            ends = calls | {one.end for one in found.conflict}
            first = [x.call for x in found.earlier]
            alone = [x for at, x in enumerate(prefix) if at in ends]
            assert first or not has_order(alone, model), events
            is_whole = model == "set" and not first
            assert is_whole or not has_order(prefix, model, required=calls, first=first), events
            assert found.minimal
            assert "cannot be ordered" in str(found)


@pytest.mark.slow
@pytest.mark.parametrize("model", OPERATIONS)
def test_sequential_consistency(model):
    seen = Counter()
    for events in cases(model, None, by_depth(120, 2500), (2, 7), keys=2):
        found = check_history(events, model, sequential=True)
        assert found.word != "not decided"
        assert bool(found) == has_order(events, model, sequential=True), events
        seen[bool(found), has_order(events, model)] += 1
    assert seen[False, False]
    assert seen[True, False]


def test_the_kernel_stays_within_its_arrays(monkeypatch):
    """CPython runs the kernel's source on the same arrays, and checks every index."""
    monkeypatch.setattr(
        native, "load", lambda: native.LinearizabilityKernel(kernel.advance, kernel.descend, None)
    )
    monkeypatch.setattr(search, "_PATIENCE", -1000)
    monkeypatch.setattr(search, "_address", lambda words: words)
    for model in OPERATIONS:
        for events in cases(model, None, by_depth(15, 300), (1, 7)):
            for sequential in (False, True):
                found = check_history(events, model, sequential=sequential)
                assert bool(found) == has_order(events, model, sequential=sequential)


@pytest.mark.slow
def test_a_long_queue_with_repeated_items():
    events = history(Random(0), "queue", 2000, 10, values=3)
    found = check_history(events, "queue")
    assert found
    assert found.configurations < 10_000
    at = max(n for n, one in enumerate(events) if (one["type"], one["f"]) == ("ok", "dequeue"))
    events[at] = events[at] | {"value": 3}
    assert [one.end for one in check_history(events, "queue").conflict] == [at]


def test_a_conflict_has_the_dequeue_that_keeps_an_item_from_an_open_one():
    steps = [
        (0, "invoke", "dequeue", None),
        (2, "invoke", "dequeue", None),
        *((1, kind, "enqueue", item) for item in (5, 7) for kind in ("invoke", "ok")),
        (2, "ok", "dequeue", 7),
        *((1, kind, "dequeue", 5) for kind in ("invoke", "ok")),
    ]
    events = [dict(zip(("process", "type", "f", "value"), one, strict=True)) for one in steps]
    calls = {one.call for one in check_history(events, "queue").conflict}
    assert not has_order(events, "queue", required=calls)


@pytest.mark.slow
@pytest.mark.parametrize("error", [-40, 40])
def test_a_long_counter_has_a_short_conflict(error):
    events = history(Random(0), "counter", 3000, 5, values=4, operations=("add", "read"))
    at = max(n for n, one in enumerate(events) if (one["type"], one["f"]) == ("ok", "read"))
    events[at] = events[at] | {"value": events[at]["value"] + error}
    assert 0 < len(check_history(events, "counter").conflict) <= 2


@pytest.mark.slow
def test_more_clients_than_a_word_has_bits():
    calls = [{"process": n, "type": "invoke", "f": "add-and-get", "value": 1} for n in range(150)]
    answers = [one | {"type": "ok", "value": 150 - one["process"]} for one in calls]
    assert check_history(calls + answers, "counter")
    answers[3]["value"] = 7
    assert check_history(calls + answers, "counter").word == "not linearizable"


def test_the_package_carries_the_current_kernel():
    assert list(native.carried().parent.glob("*.bc")) == [native.carried()], "run `make kernels`"

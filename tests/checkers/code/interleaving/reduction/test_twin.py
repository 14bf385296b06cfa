"""The reduced search finds the outcomes that the search without reduction finds."""

from itertools import combinations_with_replacement

import pytest

from quorate.tests.checkers.code.interleaving.reduction import sources
from quorate.tests.checkers.code.interleaving.reduction.searches import Outcomes, in_a_fork
from quorate.tests.depth import by_depth, quick_cases, shallow_cases, when_deep


def compare(source, *, lines, most):
    """Return True if every order was run. Otherwise, those with the fewest preemptions were.

    Return None if even the reduced search is too large, and so claims nothing.
    """
    reduced = Outcomes(source, lines=lines)
    if not reduced.reduce(most):
        return None
    full = Outcomes(source, lines=lines)
    has_ended = full.enumerate(most)
    assert full.found <= reduced.found, source
    assert full.found == reduced.found or not has_ended, source
    return has_ended


def in_both_orders(family, pair):
    """The outcomes of two statements without any thread."""
    text = sources.source(family, [[statement] for statement in pair])
    text = text.partition("    threads = ")[0] + "    return work0, work1"
    code = compile(text, "<generated>", "exec")
    found = set()
    for direction in (1, -1):
        exec(code, names := {})
        for work in names["main"]()[::direction]:
            work()
        found.add((repr(names["state"]()), None))
    return found


def unordered_pairs(family, pairs):
    """The number of the pairs that do not commute, and those of which an order was missed."""
    expected = {pair: in_both_orders(family, pair) for pair in pairs}
    dependent = [pair for pair in pairs if len(expected[pair]) > 1]
    missed = []
    for pair in dependent:
        reduced = Outcomes(sources.source(family, [[], pair[:1], pair[1:]]), lines=False)
        reduced.reduce(40)
        found = {(state.replace("[[], ", "[", 1), ending) for state, ending in reduced.found}
        if not expected[pair] <= found:
            missed.append(pair)
    return len(dependent), missed


@quick_cases("dicts")
@pytest.mark.parametrize("family", sources.DATA)
def test_statements_that_do_not_commute_run_in_both_orders(family):
    pairs = list(combinations_with_replacement(sources.statements(family), 2))[: by_depth(6, 1000)]
    dependent, missed = in_a_fork(lambda: unordered_pairs(family, pairs))
    assert dependent
    assert not missed


@pytest.mark.slow
@shallow_cases(
    "variables",
    "classes",
    "lists",
    "other collections",
    "iteration",
    "locks",
    "conditions",
    "queues",
)
@pytest.mark.parametrize("family", sources.FAMILIES)
def test_generated_programs_have_the_same_outcomes(family):
    def compared(seed):
        return compare(sources.generated(family, seed), lines=seed % 4 == 3, most=by_depth(40, 500))

    results = in_a_fork(lambda: [compared(seed) for seed in by_depth(range(2), range(16))])
    assert 2 * results.count(None) <= len(results)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("family", "first", "second", "lines"),
    [
        ("iteration", "see(list(map(slow, items)))", "items[:] = 3, 4", False),
        ("iteration", "see(next(paused))", "see(next(paused))", False),
        ("locks", "lock.acquire()", "lock.acquire()", False),
        *when_deep(
            ("variables", "see(c)\nsee(c)", "c = 1", True),
            ("iteration", "items.sort(key=slow)", "items[1] = 5", False),
            ("iteration", "for key in table: slow(key)", "table[3] = 3", False),
            ("outside", "base.execute('insert into t values (?)', rows)", "rows[0] = 2", False),
            ("locks", "with lock, other: pass", "with other, lock: pass", False),
            ("conditions", "with changed: changed.wait()", "with changed: changed.notify()", False),
            ("events", "event.set(); event.clear()", "see(event.wait(1))", False),
        ),
    ],
)
def test_a_statement_that_spans_steps_has_the_same_outcomes(family, first, second, lines):
    source = sources.source(family, [[first], [second]])
    assert in_a_fork(lambda: compare(source, lines=lines, most=2000)) is not None

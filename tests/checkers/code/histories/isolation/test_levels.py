"""Each level is decided as brute force decides it, and each anomaly that is shown is there."""

import re
from collections import Counter, defaultdict
from random import Random

import pytest
import z3

from quorate.checkers.code.histories.isolation import check, cycles, inference
from quorate.checkers.code.histories.isolation.transactions import Transactions
from quorate.checkers.code.histories.limits import HistoryBudget
from quorate.checkers.result import Verdict
from quorate.tests.checkers.code.histories.engine import check_history
from quorate.tests.checkers.code.histories.isolation import brute_force, databases
from quorate.tests.depth import by_depth

STRICT = "strict-serializable"


def small(seed, lists):
    random = Random(seed)
    sizes = {"keys": random.randint(1, 4), "lists": lists, "lost": random.choice([0, 0.2])}
    kind = random.choice(databases.KINDS)
    events = list(databases.history(random, kind, random.randint(2, 5), **sizes))
    for _ in range(random.choice([0, 1, 1, 2])):
        events = databases.disturbed(random, events)
    return events


def assert_cycles_are_true(anomaly):
    for cycle in anomaly.cycles:
        ends = [(edge.source, edge.target) for edge in cycle.edges]
        assert [a for a, _ in ends[1:] + ends[:1]] == [b for _, b in ends]
        for edge in cycle.edges:
            assert_is_true(edge, anomaly.transactions, cycle.assumed)
    if 1 < len(anomaly.cycles) == anomaly.count:
        assert_cases_are_complete(anomaly.cycles)


def assert_cases_are_complete(cases):
    """Ask Z3 for an order of the writes that meets none of the conditions."""
    solver = z3.SolverFor("QF_IDL")
    for cycle in cases:
        orders = re.findall(r"key (\d+) got (\d+) before (\d+)", cycle.condition)
        solver.add(z3.Or([z3.Int(f"{key} {a}") > z3.Int(f"{key} {b}") for key, a, b in orders]))
    assert solver.check() == z3.unsat


def assert_is_true(edge, transactions, assumed):
    """Read the sentence of a dependency, and look for its facts in the transactions."""
    source = transactions[edge.source]
    target = transactions[edge.target]
    if edge.kind == "process":
        assert source.process == target.process
    if edge.kind in ("real time", "process"):
        assert source.answered < target.call
        return
    key = int(re.search(r"key (\d+)", edge.sentence)[1])

    def values(one, *, reads):
        steps = one.result if one.outcome == "ok" else one.value
        return [x for f, other, x in steps if other == key and (f == "r") == reads]

    if edge.kind == "ww":
        earlier, later = map(int, re.findall(r"the (\d+) that", edge.sentence))
        if witness := re.match(r"T(\d+) read", edge.sentence):
            lists = values(transactions[int(witness[1]) - 1], reads=True)
            shown = [earlier] if "lacks" in edge.sentence else [earlier, later]
            assert shown in [[x for x in read if x in (earlier, later)] for read in lists]
        else:
            earlier, later = later, earlier
            assert f"key {key} got {earlier} before {later}" in assumed
        assert earlier in values(source, reads=False)
        assert later in values(target, reads=False)
        return
    value = int(re.search(r"the (\d+) that", edge.sentence)[1])
    reader, writer = (target, source) if edge.kind == "wr" else (source, target)
    seen = [value in (x if isinstance(x, tuple) else [x]) for x in values(reader, reads=True)]
    assert value in values(writer, reads=False)
    assert (edge.kind == "wr") in seen
    if also := re.search(r"had read (\d+) too", edge.sentence):
        assert int(also[1]) in values(writer, reads=True)


@pytest.mark.slow
@pytest.mark.parametrize("lists", [True, False])
def test_small_histories_satisfy_the_levels_that_brute_force_finds(lists):
    strongest = Counter()
    for seed in range(by_depth(400, 15_000)):
        events = small(seed, lists)
        found = check_history(events, isolation=STRICT)
        right = brute_force.satisfied(events, lists=lists)
        assert (found.satisfied, [*right, *found.violated]) == (right, [*brute_force.LEVELS]), seed
        strongest[len(right)] += 1
        for anomaly in found.anomalies:
            assert_cycles_are_true(anomaly)
    assert set(strongest) == {0, 1, 2, 3, 5, 6}


def has_times(events, *, snapshots):
    """Ask Z3 for a start and a commit of each transaction on registers."""
    every = [one["value"] for one in events if one["type"] == "ok"]
    commit = z3.IntVector("commit", len(every))
    start = z3.IntVector("start", len(every)) if snapshots else commit
    solver = z3.SolverFor("QF_IDL")
    writers = defaultdict(dict)
    for at, steps in enumerate(every):
        solver.add(start[at] <= commit[at])
        for _, key, value in (step for step in steps if step[0] == "w"):
            for other in writers[key].values():
                solver.add(z3.Or(commit[at] < start[other], commit[other] < start[at]))
            writers[key][value] = at
    for at, steps in enumerate(every):
        for _, key, value in (step for step in steps if step[0] == "r"):
            solver.add(commit[writer := writers[key][value]] < start[at])
            for other in set(writers[key].values()) - {at, writer}:
                solver.add(z3.Or(commit[other] < commit[writer], start[at] < commit[other]))
    return solver.check() == z3.sat


@pytest.mark.slow
def test_hidden_orders_of_registers_are_found_where_z3_finds_one():
    outcomes = Counter()
    for seed in range(by_depth(40, 1000)):
        random = Random(seed)
        events = databases.tangled(random, random.randint(6, 22), random.randint(3, 8))
        found = check_history(events, isolation="serializable")
        right = has_times(events, snapshots=True), has_times(events, snapshots=False)
        assert ("snapshot-isolation" in found.satisfied, bool(found)) == right, seed
        assert len(found.satisfied) + len(found.violated) == 6
        outcomes[right] += 1
    assert len(outcomes) == 3


@pytest.mark.slow
@pytest.mark.parametrize("lists", [True, False])
@pytest.mark.parametrize(
    ("kind", "gravest"),
    [
        ("read-committed", {"G-single", "lost update"}),
        ("snapshot-isolation", {"G2"}),
        ("serializable", {"G-single-realtime"}),
    ],
)
def test_a_long_run_of_a_database_shows_its_level_and_no_stronger_one(kind, gravest, lists):
    sizes = {"clients": 8, "keys": 6, "lists": lists, "lost": 0.01}
    events = databases.history(Random(1), kind, by_depth(1000, 30_000), **sizes)
    found = check_history(events, isolation=kind)
    assert found
    assert found.satisfied[-1] == kind
    assert found.allowed[0].name in gravest


@pytest.mark.slow
def test_no_verdict_rests_on_the_search_for_short_cycles(monkeypatch):
    monkeypatch.setattr(cycles, "_EFFORT", 0)
    monkeypatch.setattr(inference, "_MOST_PAIRS", 0)
    monkeypatch.setattr(inference, "_PAIRS_EACH", 0)
    for seed in range(by_depth(200, 3000)):
        events = small(seed, seed % 2)
        lists = seed % 2
        right = brute_force.satisfied(events, lists=lists)
        assert check_history(events, isolation=STRICT).satisfied == right, seed


def test_a_search_that_gives_up_names_the_keys_and_passes_nothing(monkeypatch):
    monkeypatch.setattr(check, "_EFFORT", 0)
    monkeypatch.setattr(check, "_EFFORT_EACH", 0)
    found = check_history(databases.tangled(Random(1), 12, 3), isolation="serializable")
    assert found.verdict is Verdict.INCONCLUSIVE
    assert re.match(r"no read shows the order of the writes to key \d", found.reason)
    assert "not decided: snapshot isolation" in str(found)
    assert check_history(databases.tangled(Random(1), 8, 3)).verdict is not Verdict.INCONCLUSIVE


def test_the_dependencies_of_many_lost_updates_are_not_quadratic(monkeypatch):
    monkeypatch.setattr(inference, "_MOST_PAIRS", 1000)
    steps = [(("r", n // 30, None), ("w", n // 30, n)) for n in range(600)]
    events = [{"process": 0, "type": x, "value": one} for one in steps for x in ("invoke", "ok")]
    budget = HistoryBudget(None, None)
    operations = check_history(events, isolation="read-committed").history.operations
    transactions = Transactions(operations, None, budget)
    graph = inference.InferredDependencies(transactions, budget, dirty=False)
    assert sum(map(len, graph.incoming)) < 10 * len(steps)


@pytest.mark.slow
@pytest.mark.parametrize("level", ["snapshot-isolation", "serializable"])
def test_late_answers_and_stale_snapshots_of_registers_are_decided(level, monkeypatch):
    monkeypatch.setattr(check, "_EFFORT", 0)
    events = databases.answering_late(Random(1), 1500, snapshots=level != "serializable")
    assert check_history(events, isolation=level)

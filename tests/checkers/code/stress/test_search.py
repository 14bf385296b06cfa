"""A seed decides the faults, and shrinking keeps those that matter."""

from __future__ import annotations

import math
from itertools import islice, pairwise, takewhile
from statistics import mean

import pytest

from quorate.api.catalog.targets import find_target
from quorate.checkers.code.stress import search
from quorate.checkers.code.stress.nemesis import InjectedFault
from quorate.checkers.code.stress.run import StressRunResult, StressSettings
from quorate.checkers.code.stress.schedule import CLIENTS, USUAL, draw, only, packed
from quorate.harness.simulation import Faults
from quorate.support.limits import Deadline
from quorate.tests.checkers.code.stress.runs import NODES, crash


def some(seed, count=300, rates=USUAL):
    return [*islice(draw(only(rates), NODES, 1.0, seed), count)]


def test_a_seed_repeats_the_faults():
    assert some(1) == some(1) != some(2)
    assert {one.kind for one in some(1)} == USUAL.keys() - {"torn", "aimed"}
    assert any(one.torn for one in some(1))
    assert isinstance(only(USUAL), Faults)
    assert some(1, rates={}) == []


def test_partitions_cut_both_ways_and_spare_the_clients():
    for one in some(3):
        back = {link[::-1] for link in one.links}
        assert one.kind != "partition" or back == {*one.links} != set()
        assert one.kind != "one_way" or (back and not back & {*one.links})
        assert one.kind == "delay" or all(CLIENTS not in link for link in back)


@pytest.mark.slow
def test_each_node_has_the_mean_times_that_were_asked_for():
    own = [one for one in some(0, 6000, {"crash": 1.5}) if one.nodes == ("n1",)]
    assert mean(one.lasts for one in own) == pytest.approx(1, 0.1)
    assert mean(b.at - a.at - a.lasts for a, b in pairwise(own)) == pytest.approx(2, 0.1)


def test_packing_keeps_overlaps_and_drops_waits():
    moved, end = packed([crash("n1", 20, 2), crash("n2", 21, 2), crash("n3", 50, 1)])
    assert ([one.at for one in moved], end) == ([1, 2, 5], 6)


@pytest.mark.parametrize(("needed", "misses"), [({3, 8}, 0), ({3, 8}, 1), (set(), 0)])
def test_shrinking(needed, misses, tmp_path, monkeypatch):
    """The system fails under the needed faults, in some cases only at the second try."""
    seen = []

    def run(_, faults, folder, seconds=math.inf):
        faults = [*takewhile(lambda one: one.number <= 12, (x for x in faults if not x.origin))]
        seen.append(numbers := {one.number for one in faults})
        fails = needed <= numbers and (len(seen) == 1 or seen.count(numbers) > misses)
        return StressRunResult(
            folder, complaints=["wrong"] * fails, injected=[InjectedFault(x, 0) for x in faults]
        )

    monkeypatch.setattr(search, "run", run)
    setup = StressSettings(find_target("raft", None, None), 0, Deadline(600))
    found = search.search(setup, tmp_path)
    assert {one.number for one in found.faults} == needed
    assert found.minimal
    assert [*tmp_path.iterdir()] == [found.shrunk.folder]
    seen.clear()
    late = search.search(StressSettings(setup.target, 0, Deadline(0)), tmp_path)
    assert (len(late.faults), late.minimal, late.runs) == (12, False, 1)

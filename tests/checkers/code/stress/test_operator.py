"""An operator's mistakes harm no served cluster, unless its nodes accept every peer."""

import math
from dataclasses import replace
from itertools import islice
from pathlib import Path
from tempfile import mkdtemp

import pytest

from quorate.api.catalog.targets import find_target, with_settings
from quorate.api.functions.stress_logs import validate_apart
from quorate.checkers.code.stress import operator
from quorate.checkers.code.stress.run import StressSettings, run
from quorate.checkers.code.stress.schedule import OF_OPERATORS, ScheduledFault, draw
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.tests.checkers.code.stress.runs import NODES
from quorate.tests.depth import when_deep


def operated(folder, name, faults, seconds, *flaws):
    target = with_settings(find_target(name, None, None), ["rate=40", "clients=3"], flaws)
    target = replace(target.with_faults({"operator": None}), events=None)
    return run(
        StressSettings(target, 0, Deadline(600), validator=validate_apart),
        faults,
        Path(mkdtemp(dir=folder)),
        seconds,
    )


def test_only_served_nodes_have_an_operator_and_only_on_request():
    raft, zab, etcd = (find_target(one, None, None) for one in ("raft", "zab", "etcd"))
    assert not raft.rates.keys() & {*OF_OPERATORS}
    chosen = raft.with_faults({"operator": None})
    drawn = islice(draw(chosen.faults, NODES, 1, 0), 100)
    assert {one.kind for one in drawn} == {*OF_OPERATORS}
    assert zab.with_faults({"operator": 0.5, "old_folder": 1}).rates == {
        "wrong_address": 0.5,
        "old_folder": 1,
        "empty_folder": 0.5,
    }
    with pytest.raises(UsageError, match="no fault 'operator'"):
        etcd.with_faults({"operator": None})


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "flaws"),
    [
        ("raft", ["no_cluster_identity"]),
        *when_deep(("zab", ["no_cluster_identity"]), ("raft", []), ("multi-paxos", [])),
    ],
)
def test_old_folders_lose_writes_just_without_the_check_of_identity(name, flaws, tmp_path):
    faults = [ScheduledFault(at, "old_folder", 0.3, math.inf, (f"n{at}",)) for at in (1, 2)]
    runs = (operated(tmp_path, name, faults, seconds, *flaws) for seconds in (3, 10, 30))
    found = next(
        one for one in runs if all(x.struck for x in one.injected) and (one.violated or not flaws)
    )
    assert (found.violated, found.exits) == (bool(flaws), [])


@pytest.mark.slow
def test_a_fault_has_struck_just_if_its_process_met_the_cluster(tmp_path, monkeypatch):
    """All end before their processes have started, and the last finds its port taken."""
    for limit in ("_TO_START", "_TO_MEET"):  # Each wait ends as soon as its fault has struck.
        monkeypatch.setattr(operator, limit, 120)
    faults = [
        ScheduledFault(1, "wrong_address", 0.1, 0.01, ("n1",)),
        ScheduledFault(2, "old_folder", 0.2, 0.03, ("n2",)),
        ScheduledFault(3, "empty_folder", 0.21, 0.01, ("n2",)),
    ]
    found = operated(tmp_path, "raft", faults, 0.5, "no_cluster_identity")
    assert [one.struck for one in found.injected] == [True, True, False]

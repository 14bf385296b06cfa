"""Crashes and cancellations at the awaits of a step: each mistake has right code beside it."""

import importlib
import shutil
from pathlib import Path

import pytest

from quorate.checkers.code.conformance.graph import SpecGraph
from quorate.checkers.code.conformance.moves import edge_coverage
from quorate.checkers.code.conformance.overlap import CrashTester, OverlapTester
from quorate.checkers.specs.explorer.queries.graph import graph_of
from quorate.language.instance import instantiate
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.depth import by_depth, when_deep
from quorate.tests.imports import forgetting

__all__ = ["intercepted_once"]


@pytest.fixture(scope="module")
def tested(tmp_path_factory):
    folder = tmp_path_factory.mktemp("ledger")
    shutil.copytree(Path(__file__).with_name("ledger"), folder, dirs_exist_ok=True)
    with forgetting(folder), pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(folder)
        spec, code, adapters = map(importlib.import_module, ("ledger", "books", "ledger_adapter"))
        instance = instantiate(spec.Ledger, {"servers": by_depth(1, 2)}, ())
        graph = SpecGraph(found := graph_of(instance), edge_coverage(found), beyond=False)

        def run(server, disk="SlowToWrite", *, tester=CrashTester, workers=1, **options):
            adapter = adapters.Adapter(getattr(code, server), getattr(code, disk), **options)
            most = by_depth(24, 600)
            return tester(instance, adapter, ()).searched(graph, most, 600, seed=0, workers=workers)

        yield run


DISKS = "SlowToWrite", "SlowToAnswer", "InAThread"


@pytest.mark.parametrize("disk", DISKS)
@pytest.mark.parametrize("server", ["Right", "Worker", "Journal"])
def test_right_code_survives_a_crash_at_each_await(tested, server, disk):
    coverage, group = tested(server, disk)
    assert group is None, group.first.reason
    assert (coverage.crashes >= 10, coverage.omissions) == (True, ())


@pytest.mark.parametrize("server", ["Right", *when_deep("Worker")])
def test_right_code_has_no_race(tested, server):
    coverage, group = tested(server, "InAThread", tester=OverlapTester)
    assert group is None, group.first.reason
    assert (coverage.cases > 3, coverage.search.hindrances) == (True, ())


@pytest.mark.parametrize(
    ("server", "disk", "reason"),
    [
        ("TwoWrites", "SlowToAnswer", "neither the whole step nor none of it"),
        ("TwoWritesInAWorker", "SlowToWrite", "neither the whole step nor none of it"),
        ("UndoesInFinally", "SlowToWrite", "neither the whole step nor none of it"),
        ("SendsFirst", "InAThread", "comes within pay(server1)"),
        ("ReceiptFirst", "SlowToWrite", "receipts"),
        ("NeverWrites", "SlowToWrite", "comes after note("),
        ("WritesBehind", "SlowToWrite", "comes after the answer to pay(server1)"),
        ("RewritesAtStart", "SlowToWrite", "the next restart finds something lost (noted"),
        ("RecoveryRaises", "SlowToWrite", "raised AssertionError: damaged"),
    ],
)
def test_a_step_that_is_not_atomic_is_found(tested, server, disk, reason):
    _, group = tested(server, disk)
    assert reason in group.first.reason
    assert group.trace.meta.overlap.fault == "crash"


def test_the_result_does_not_depend_on_the_workers(tested):
    (one, first), (other, second) = (tested("TwoWrites", workers=n) for n in (1, 2))
    assert (one, first.first, first.trace.labels) == (other, second.first, second.trace.labels)


@pytest.mark.parametrize(
    ("server", "reason"),
    [("Right", None), ("Journal", "a cancellation comes within"), ("KeepsTheLock", "is blocked")],
)
def test_a_cancelled_request_does_all_or_nothing(tested, server, reason):
    assert tested(server)[0].cancellations == 0
    coverage, group = tested(server, cancellable=True)
    assert coverage.cancellations > 0
    assert reason in group.first.reason if reason else group is None

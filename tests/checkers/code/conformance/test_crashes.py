"""Crashes and cancellations at the awaits of a step: each mistake has right code beside it."""

import cProfile
import importlib
import shutil
from itertools import product
from pathlib import Path

import pytest

from quorate.checkers.code.conformance.crashes.search import CrashTester
from quorate.checkers.code.conformance.graph import SpecGraph
from quorate.checkers.code.conformance.moves import edge_coverage
from quorate.checkers.code.conformance.overlaps.search import OverlapTester
from quorate.checkers.code.conformance.plan.rounds import Amount
from quorate.checkers.specs.explorer.queries.graph import graph_of
from quorate.language.instance import instantiate
from quorate.support.omissions import Variant
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.depth import by_depth, when_deep
from quorate.tests.imports import forgetting

__all__ = ["intercepted_once", "own_imports", "quorate"]


@pytest.fixture(scope="module")
def tested(tmp_path_factory):
    folder = tmp_path_factory.mktemp("ledger")
    shutil.copytree(Path(__file__).with_name("ledger"), folder, dirs_exist_ok=True)
    with forgetting(folder), pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(folder)
        names = "ledger", "books", "ledger_adapter", "threaded_books"
        spec, code, adapters, threaded = map(importlib.import_module, names)
        instance = instantiate(spec.Ledger, {"servers": by_depth(1, 2)}, ())
        graph = SpecGraph(found := graph_of(instance), edge_coverage(found), beyond=False)

        def run(server, disk="SlowToWrite", *, tester=CrashTester, workers=1, **options):
            if disk == "threads":
                adapter = threaded.Adapter(getattr(threaded, server))
                most = by_depth(60, 200) if server == "SplitLock" else by_depth(9, 200)
            else:
                adapter = adapters.Adapter(getattr(code, server), getattr(code, disk), **options)
                most = by_depth(24, 600)
            return tester(instance, adapter, (), workers=workers).searched(
                graph, Amount(most, is_whole=True)
            )

        yield run


SERVERS = "Right", "Worker", "Journal"
DISKS = "SlowToWrite", "SlowToAnswer", "InAThread"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("server", "disk"), by_depth([*zip(SERVERS, DISKS, strict=True)], [*product(SERVERS, DISKS)])
)
def test_right_code_survives_a_crash_at_each_await(tested, server, disk):
    coverage, group = tested(server, disk)
    assert group is None, group.first.reason
    assert (coverage.crashes >= 10, coverage.omissions) == (True, ())
    assert coverage.cancellations == 0  # The adapter is not `cancellable`.


@pytest.mark.slow
@pytest.mark.parametrize(
    ("server", "disk"),
    [("Listens", "SlowToWrite"), ("StopsItsWorker", "SlowToWrite"), ("Right", "WithAWorker")],
)
def test_a_crash_leaves_listeners_closable_and_other_services_running(tested, server, disk):
    coverage, group = tested(server, disk)
    assert group is None, group.first.reason
    assert (coverage.crashes >= 10, coverage.omissions) == (True, ())


@pytest.mark.slow
@pytest.mark.parametrize(("server", "is_right"), [("Right", True), ("SendsFirst", False)])
def test_an_adapter_whose_project_waits_may_keep_count(tested, server, is_right):
    assert (tested(server, session="WaitsToProject")[1] is None) == is_right


@pytest.mark.slow
@pytest.mark.parametrize(("server", "is_right"), [("Right", True), ("TwoWrites", False)])
def test_a_handler_that_is_made_for_each_request_is_the_nodes(tested, server, is_right):
    assert (tested(server, session="HandlerForEachRequest")[1] is None) == is_right


@pytest.mark.slow
def test_crashes_can_be_profiled(tested):
    with cProfile.Profile():
        assert "comes after note(" in tested("NeverWrites")[1].first.reason


def test_an_action_that_no_crash_struck_is_named(tested):
    coverage, group = tested("Right", session="PaysByItself")
    assert (group, len(coverage.omissions)) == (None, 1)
    assert "no crash was tried inside these steps" in str(coverage.omissions[0])


@pytest.mark.slow
def test_a_step_that_a_role_takes_is_not_expected_of_the_node_that_it_names(tested, monkeypatch):
    roles = "quorate.checkers.code.conformance.crashes.search.steps_of_roles"
    monkeypatch.setattr(roles, lambda _: {"pay"})
    (doubt,) = tested("Right", session="PaysByItself")[0].omissions
    assert "by its docstring" in doubt.subject
    assert doubt.is_doubt
    monkeypatch.setattr(roles.replace("steps_of_roles", "declared_actors"), lambda _: {"pay"})
    assert tested("Right", session="PaysByItself")[0].omissions == ()


@pytest.mark.slow
@pytest.mark.parametrize("server", ["Right", *when_deep("Worker")])
def test_right_code_has_no_race(tested, server):
    coverage, group = tested(server, "InAThread", tester=OverlapTester)
    assert group is None, group.first.reason
    assert (coverage.cases > 3, coverage.search.hindrances) == (True, ())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("server", "disk", "reason"),
    [
        ("TwoWrites", "SlowToAnswer", "` is still "),
        ("WritesSideBySide", "SlowToAnswer", "the step half done"),
        ("UndoesInFinally", "SlowToWrite", "the step half done"),
        ("SendsFirst", "InAThread", "comes in the middle of pay(server1)"),
        ("WritesBehind", "SlowToWrite", "comes after the answer to pay(server1)"),
        (
            "RewritesAtStart",
            "SlowToWrite",
            "the next restart finds something lost: the value of `noted",
        ),
        ("MarksFirst", "SlowToWrite", "taken again, and the state is not the spec's"),
        ("RecoveryRaises", "SlowToWrite", "raised AssertionError: damaged"),
        *when_deep(
            ("TwoWritesInAWorker", "SlowToWrite", "the step half done"),
            ("WritesInALoop", "SlowToWrite", "the step half done"),
            ("WritesSideBySide", "InAThread", "the step half done"),
            ("ReceiptFirst", "SlowToWrite", "receipts"),
            ("NeverWrites", "SlowToWrite", "comes after note("),
        ),
    ],
)
def test_a_step_that_is_not_atomic_is_found(tested, server, disk, reason):
    _, group = tested(server, disk)
    assert reason in group.first.reason
    assert group.trace.meta.overlap.fault == "crash"


@pytest.mark.slow
def test_the_result_does_not_depend_on_the_workers(tested):
    (one, first), (other, second) = (tested("TwoWrites", workers=n) for n in (1, 2))
    assert (one, first.first, first.trace.labels) == (other, second.first, second.trace.labels)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("server", "reason"),
    [
        ("Right", None),
        ("Journal", "a cancellation comes in the middle of"),
        ("KeepsTheLock", "is blocked"),
        ("MemoryFirst", "and then crash_node(server1) changes"),
        *when_deep(("ShieldsAll", None)),
    ],
)
def test_a_cancelled_request_does_all_or_nothing(tested, server, reason):
    coverage, group = tested(server, cancellable=True)
    assert coverage.cancellations > 0
    assert reason in group.first.reason if reason else group is None


SLOT = """
import asyncio
from contextlib import asynccontextmanager
from functools import partial
from quorate.harness import Control, StepRefused
from quorate.language import Spec, crash, invariant, request, require, restart

class Slot(Spec):
    data: int = 0
    valid: bool = False
    seen: int = 1
    up: bool = True

    @request
    def store(self) -> None:
        require(self.up)
        self.data, self.valid = 1, True

    @request
    def read(self) -> None:
        require(self.up)
        self.seen = self.data if self.valid else 1

    @crash
    def fail(self) -> None:
        require(self.up)
        self.up = False

    @restart
    def recover(self) -> None:
        require(not self.up)
        self.up = True

    @invariant
    def nothing_false_is_read(self) -> bool:
        return self.seen == 1 and self.data <= 1 and self.valid <= 1

class Disk:
    def __init__(self):
        self.rows, self.lock = {"data": 0, "valid": False, "seen": 1}, asyncio.Lock()

    @asynccontextmanager
    async def transaction(self):
        async with self.lock:
            yield (writes := {})
            await asyncio.sleep(0.001)
            self.rows.update(writes)

class Server:
    def __init__(self, disk, order):
        self.disk, self.order, self.rows = disk, order, None

    async def recover(self):
        async with self.disk.transaction():
            pass
        self.rows = self.disk.rows

    async def store(self):
        for key in self.order:
            async with self.disk.transaction() as writes:
                await asyncio.sleep(0.001)
                writes[key] = True if key == "valid" else 1

    async def read(self):
        self.rows["seen"] = self.rows["data"] if self.rows["valid"] else 1

class DataFirst:
    control, order, is_early = Control.SCHEDULED, ("data", "valid"), False

    def start(self, parameters, flaws):
        return type(self)()

    async def begin(self, initial):
        self.disk = Disk()
        await self.recover()

    async def recover(self):
        self.server, self.up = Server(self.disk, self.order), self.is_early
        await self.server.recover()
        self.up = True

    async def apply(self, label, before, after):
        if label.action == "fail":
            self.up = False
        elif label.action == "recover":
            await self.recover()
        else:
            await getattr(self.server, label.action)()

    def project(self):
        return {**self.disk.rows, "up": self.up}

    def close(self): ...

class FlagFirst(DataFirst):
    order = "valid", "data"

class UpAtOnce(DataFirst):
    is_early = True

class ListensLater(UpAtOnce):
    async def recover(self):
        self.server, self.up = Server(self.disk, self.order), True
        self.server.recover = partial(load, self.server)
        await self.server.recover()

async def load(server):
    await asyncio.sleep(0.001)
    server.rows = server.disk.rows

class AnswersInVain(DataFirst):
    async def recover(self):
        self.server, self.up = Server(self.disk, ()), True
        await self.server.recover()
        self.server.order = self.order

    async def apply(self, label, before, after):
        if label.action in ("store", "read") and not self.up:
            raise StepRefused("it is down")
        if label.action != "read" or self.server.rows:
            await super().apply(label, before, after)
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "stage", "status", "found"),
    [
        ("DataFirst", "crashes", 0, {"half_step": ["store"]}),
        ("FlagFirst", "crashes", 1, "half done"),
        ("ListensLater", "overlaps", 3, {"early_step": ["read during recover"]}),
        ("UpAtOnce", "overlaps", 1, "recover() and read()"),
        *when_deep(
            ("DataFirst", "overlaps", 0, {"early_step": []}),
            ("AnswersInVain", "overlaps", 1, "recover() and store()"),
        ),
    ],
)
@pytest.mark.usefixtures("replay_names_no_cause")
def test_half_a_step_and_a_node_that_is_starting(quorate, name, stage, status, found):
    Path("slot.py").write_text(SLOT)
    options = "--against", f"slot.py:{name}", "--stages", stage, "--schedules", 40
    ran = quorate("conform", "slot.py", *options, "--workers", 1, "--json", "-")
    assert ran.status == status, ran.out
    if status == 1:
        assert ran.json["stage"] == stage
        assert found in ran.json["groups"][0]["reason"]
        assert quorate("replay", "quorate-traces", "--against", f"slot.py:{name}").status == 1
        assert quorate("replay", "quorate-traces", "--against", "slot.py:DataFirst").status == 0
    else:
        assert {kind: ran.omissions(kind) for kind in found} == found


@pytest.mark.slow
def test_a_time_limit_does_not_make_half_a_step_harmless(quorate, monkeypatch, manual_clock):
    searched = []

    def slowly(_, state):
        searched.append(state)
        manual_clock.advance(1000)
        return [(*state, "further")] if len(searched) < 50 else []

    monkeypatch.setattr("quorate.checkers.code.judge.half_steps._safe_successors", slowly)
    Path("slot.py").write_text(SLOT)
    options = "--against", "slot.py:DataFirst", "--stages", "crashes", "--time-limit", 100
    ran = quorate("conform", "slot.py", *options, "--workers", 1, "--json", "-")
    cut_short = Variant.CUT_SHORT.of("crashes inside steps")
    assert str(cut_short) in ran.omissions("unfinished_work", "text")
    assert (ran.status, len(searched)) == (3, 50)


REBOOTS = """
class Rebooting(Spec):
    data: int = 0

    @request
    def store(self) -> None:
        self.data = eval("1")

    @crash
    def recover(self) -> None:
        pass

class Reboots(DataFirst):
    async def apply(self, label, before, after):
        if not self.up:
            raise StepRefused("it is starting")
        await super().apply(label, before, after)

    def project(self):
        return {"data": self.disk.rows["data"]}
"""


@pytest.mark.slow
def test_a_spec_that_is_not_compiled_lets_a_rebooting_node_refuse(quorate):
    Path("slot.py").write_text(SLOT + REBOOTS)
    options = "--against", "slot.py:Reboots", "--stages", "overlaps", "--schedules", 40
    ran = quorate("conform", "slot.py:Rebooting", *options, "--workers", 1)
    assert (ran.status, "not compiled" in ran.out) == (0, True), ran.out


@pytest.mark.slow
@pytest.mark.parametrize(
    ("server", "tester", "reason"),
    [
        ("Right", OverlapTester, None),
        ("SplitLock", OverlapTester, "no order of these steps gives"),
        ("TwoWrites", CrashTester, "leaves the step half done"),
        *when_deep(
            ("Right", CrashTester, None),
            ("Worker", CrashTester, None),
            ("Worker", OverlapTester, None),
            ("AnswersEarly", CrashTester, "after the answer to pay"),
        ),
    ],
)
def test_a_threaded_service_is_overtaken_and_struck_within_its_steps(
    tested, server, tester, reason
):
    _, group = tested(server, "threads", tester=tester)
    assert reason in group.first.reason if reason else group is None, group and group.first.reason

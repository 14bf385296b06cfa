"""Mistakes that need more than one thing at once: overlaps, crashes, sizes, time and losses."""

import json
import shlex
from pathlib import Path

import pytest

from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.depth import by_depth, shallow_cases, when_deep

pytestmark = pytest.mark.slow

__all__ = ["intercepted_once", "own_imports", "quorate"]

SPEC = """
from quorate.language import *

class Journal(Spec):
    max_records: int = parameter(1)
    records: int = 0
    reported: int = 0
    confirmed: bool = False

    @request
    def append(self) -> None:
        within(self.records < self.max_records, "more records")
        self.records += 1

    @request
    def size(self) -> int:
        return self.records

    @timeout
    def report(self) -> None:
        self.reported = self.records

    @timeout
    def confirm(self) -> None:
        require(self.records > 0)  # The code takes that on trust.
        self.confirmed = True

    @crash
    def reboot(self) -> None:
        pass
"""
CODE = """
import asyncio

class Right:
    def __init__(self, disk, tell):
        self.disk, self.tell, self.lock = disk, tell, asyncio.Lock()
        self.records = disk["old"] + disk["new"]

    async def write(self, **files):
        await asyncio.sleep(0.001)
        self.disk.update(files)

    async def append(self):
        async with self.lock:
            await self.store()
            self.records += 1

    async def store(self):
        if self.disk["new"] == 2:
            await self.compact()
        await self.write(new=self.disk["new"] + 1)

    async def compact(self):
        await self.write(old=self.disk["old"] + 2, new=0)

    async def size(self):
        return self.records

    async def report(self):
        self.tell(self.records)

    async def confirm(self):
        self.disk["confirmed"] = True

class MemoryFirstUnderLock(Right):
    async def append(self):
        async with self.lock:
            self.records += 1
            await self.store()

    async def size(self):
        async with self.lock:
            return self.records

    async def report(self):
        self.tell(await MemoryFirstUnderLock.size(self))

class AnswersEarly(MemoryFirstUnderLock):
    size = Right.size

class ReportsEarly(MemoryFirstUnderLock):
    report = Right.report

class CompactsInTwoWrites(Right):
    async def compact(self):
        await self.write(new=0)
        await self.write(old=self.disk["old"] + 2)

class CompactsWithoutMemory(Right):
    async def compact(self):
        records, self.records = self.records, 0
        await super().compact()
        self.records = records
"""
ADAPTER = """
import store
from quorate.harness import Control

class Session:
    def __init__(self):
        self.disk, self.reports = {"old": 0, "new": 0}, [0]
        self.server = store.NAME(self.disk, self.reports.append)

    async def apply(self, label, before, after):
        if label.action != "reboot":
            return await getattr(self.server, label.action)()
        self.server = store.NAME(self.disk, self.reports.append)

    def project(self):
        shown = {"records": self.server.records, "reported": self.reports[-1]}
        return {**shown, "confirmed": "confirmed" in self.disk}

    def close(self): ...

class Adapter:
    control, concurrent = Control.SCHEDULED, True

    def start(self, parameters, flaws):
        return Session()
"""


@pytest.fixture
def conform(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=16,crashes=120,schedules=160")

    def run(server, stages, spec=SPEC):
        Path("journal.py").write_text(spec)
        Path("store.py").write_text(CODE)
        Path("adapter.py").write_text(ADAPTER.replace("NAME", server))
        options = "--against", "adapter.py:Adapter", "--stages", stages, "--workers", 1
        return json.loads(quorate("conform", "journal.py", *options, "--json", "-").out)

    return run


def replayed(quorate, found):
    return quorate(*shlex.split(found["groups"][0]["replay"])[1:]).status


@pytest.mark.parametrize("server", ["MemoryFirstUnderLock", *when_deep("Right")])
def test_right_code_passes_in_all_sizes(conform, server, monkeypatch):
    counts = by_depth((8, 40, 50), (16, 120, 160))
    monkeypatch.setenv("QUORATE_COUNTS", "runs={},crashes={},schedules={}".format(*counts))
    found = conform(server, "larger,crashes,overlaps")
    assert found["verdict"] == "conforms", found


@pytest.mark.parametrize(
    ("server", "step"), [("AnswersEarly", "size"), *when_deep(("ReportsEarly", "report"))]
)
@pytest.mark.usefixtures("replay_names_no_cause")
def test_a_step_may_not_rely_on_one_that_a_crash_undoes(quorate, conform, server, step):
    found = conform(server, "crashes")
    assert f"Meanwhile {step}() has run, and has relied on a change" in json.dumps(found)
    named = [one["text"] for one in found["places"][:2]]
    assert named == ["self.records += 1", "await self.store()"]
    assert replayed(quorate, found) == 1


@shallow_cases("compiled")
@pytest.mark.parametrize(
    ("server", "stage", "spec"),
    [
        ("CompactsInTwoWrites", "crashes", SPEC),
        ("CompactsWithoutMemory", "overlaps", SPEC.replace("+= 1", "+= eval('1')")),
    ],
    ids=["compiled", "not compiled"],
)
@pytest.mark.usefixtures("replay_names_no_cause")
def test_an_await_that_only_a_larger_instance_reaches_is_tried(
    quorate, conform, server, stage, spec, monkeypatch
):
    counts = by_depth((8, 60, 50), (16, 120, 160))
    monkeypatch.setenv("QUORATE_COUNTS", "runs={},crashes={},schedules={}".format(*counts))
    found = conform(server, f"larger,{stage}", spec)
    assert (found["verdict"], found["stage"]) == ("diverged", stage)
    trace = json.loads(Path(shlex.split(found["groups"][0]["replay"])[2]).read_text())
    assert trace["#meta"]["overlap"]["start"] == 2  # the way there is as short as it can be
    assert replayed(quorate, found) == 1


LEASE = """
import asyncio
from quorate.harness import Control
from quorate.language import *
from quorate.models.environment import UnorderedNetwork

class Lease(UnorderedNetwork[int]):
    now: int = 0
    until: int = 1
    ended: bool = False

    @request
    def renew(self) -> None:
        if self.now < self.until and not self.ended:
            self.until = self.now + 2

    @timeout
    def tick(self) -> None:
        within(self.now < 1)
        self.now += 1

    @timeout
    def sweep(self) -> None:
        self.ended = self.ended or self.now >= self.until

    @timeout
    def announce(self) -> None:
        self.send(0)

class Right:
    control, concurrent = Control.SCHEDULED, True

    def start(self, parameters, flaws):
        return type(self)()

    def begin(self, initial):
        self.now, self.until, self.ended, self.network = 0, 1, False, set()
        self.lock, self.has_sent = asyncio.Lock(), False

    async def apply(self, label, before, after):
        await getattr(self, label.action)(*dict(label.parameters).values())

    async def renew(self):
        async with self.lock:
            if (now := self.now) < self.until and not self.ended:
                await asyncio.sleep(0.001)
                self.until = now + 2

    async def tick(self):
        self.now += 1

    async def sweep(self):
        async with self.lock:
            self.ended |= self.now >= self.until

    async def announce(self):
        self.network.add(0)

    async def lose(self, message):
        self.network.remove(message)

    def project(self):
        return {name: getattr(self, name) for name in ("now", "until", "ended", "network")}

    def close(self): ...

class SweepsWithoutLock(Right):
    async def sweep(self):
        self.ended |= self.now >= self.until

class SendsOnce(Right):
    async def announce(self):
        self.network |= set() if self.has_sent else {0}
        self.has_sent = True

class CannotLose(Right):
    async def lose(self, message): ...
"""


@pytest.mark.parametrize(
    ("name", "stage", "divergence"),
    [
        ("Right", "larger,overlaps", None),
        ("SweepsWithoutLock", "overlaps", ("state_mismatch", "sweep", 4)),
        ("SendsOnce", "larger", ("state_mismatch", "announce", 4)),
        ("CannotLose", "larger", None),
    ],
)
def test_time_passes_within_a_step_and_messages_are_lost(
    quorate, monkeypatch, name, stage, divergence
):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=18,schedules=60")
    Path("lease.py").write_text(LEASE)
    options = "--against", f"lease.py:{name}", "--stages", stage, "--workers", 1
    ran = quorate("conform", "lease.py", *options, "--json", "-")
    assert (ran.status, ran.json["verdict"]) == ((1, "diverged") if divergence else (0, "conforms"))
    assert any("`lose`" in one for one in ran.omissions("no_loss")) is (name == "CannotLose")
    if divergence:
        assert (ran.divergence, ran.json["stage"]) == (divergence, stage)
    if name == "SweepsWithoutLock":
        assert ran.json["groups"][0]["reason"].startswith("renew() and tick() and sweep()")
    if name == "SendsOnce":
        assert ran.json["parameters"]["lossy"] is True

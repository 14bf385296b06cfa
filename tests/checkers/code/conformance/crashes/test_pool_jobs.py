"""A crash ends the jobs that a node has given to thread pools, also after others overtook them."""

from pathlib import Path

import pytest

from quorate.tests.checkers.code.interleaving.conftest import folders_in_memory, intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.depth import when_deep

__all__ = ["folders_in_memory", "intercepted_once", "own_imports", "quorate"]

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("folders_in_memory", "no_lines_are_blamed")]

PROJECT = """
import asyncio, time
from asyncio import create_task, gather, to_thread, wrap_future
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext
from dataclasses import dataclass
from quorate.language import crash, deliver, request
from quorate.harness import Control, Host
from quorate.models.environment import UnorderedNetwork

@dataclass(frozen=True)
class Grant:
    shard: int

class Owner(UnorderedNetwork[Grant]):
    is_granted: bool = False

    @request
    def grant(self) -> None:
        if not self.is_granted:
            self.is_granted = eval("True")
            self.send(Grant(1))

    @deliver
    def hear(self, message: Grant) -> None:
        self.receive(message)

    @crash
    def reboot(self) -> None:
        pass

POOL = ThreadPoolExecutor(1)

class Node:
    def __init__(self, disk, network):
        self.disk, self.network, self.is_granted = disk, network, bool(disk)
        self.lock = LOCK()

    async def grant(self):
        loop = asyncio.get_running_loop()

        def write():
            self.disk.add(1)

        def send(*_):
            self.network.add(Grant(1))

        async def announce():
            send()

        async with self.lock:
            if not self.is_granted:
                self.is_granted = True
                BODY

class Session:
    def __init__(self):
        self.disk, self.network = set(), set()
        self.node = Node(self.disk, self.network)

    async def apply(self, label, before, after):
        if label.action == "grant":
            with Host("node") if DECLARED else nullcontext():
                await self.node.grant()
        elif label.action == "reboot":
            if DECLARED:
                Host("node").crash()
            self.node = Node(self.disk, self.network)
        else:
            self.network.clear()

    def project(self):
        return {"is_granted": self.node.is_granted, "network": self.network}

    def close(self):
        pass

class Adapter:
    control, concurrent = Control.SCHEDULED, True

    def start(self, parameters, flaws):
        return Session()
"""
AGAINST = "--against", "owner.py:Adapter"
RIGHT = "await to_thread(write); send()"
WRONG = "create_task(announce()); await to_thread(write)"


def write(body, *, declared=True, lock="asyncio.Lock"):
    text = PROJECT.replace("BODY", body).replace("DECLARED", str(declared))
    Path("owner.py").write_text(text.replace("LOCK", lock))


def conformed(quorate):
    options = "--stages", "crashes", "--workers", 1, "--json", "-"
    return quorate("conform", "owner.py:Owner", *AGAINST, *options)


@pytest.mark.parametrize("declared", [True, *when_deep(False)])
@pytest.mark.parametrize(
    ("body", "status"),
    [
        ("loop.call_later(0.01, send); await loop.run_in_executor(POOL, write)", 1),
        ("POOL.submit(lambda: (write(), send()))", 1),
        ("job = POOL.submit(write); job.add_done_callback(send); await wrap_future(job)", 0),
        *when_deep(
            (WRONG, 1),
            ("loop.call_soon(send); await wrap_future(ThreadPoolExecutor().submit(write))", 1),
            ("await gather(to_thread(write), announce())", 1),
            ("await gather(to_thread(write), to_thread(send))", 1),
            ("create_task(announce()); await to_thread(lambda: (time.sleep(1), write()))", 1),
            ("await gather(to_thread(write), asyncio.sleep(0.01)); send()", 0),
            ("POOL.submit(write); await wrap_future(POOL.submit(send))", 0),
            ("create_task(announce()); POOL.submit(write).result()", 0),
        ),
    ],
)
def test_nothing_may_leave_a_node_before_its_job_has_written(quorate, body, status, declared):
    write(body, declared=declared)
    ran = conformed(quorate)
    assert ran.status == status, ran.out + ran.err
    assert ran.omissions("unjudged_fault") == ran.omissions("unjudged_lost_answer") == []


@pytest.mark.parametrize("body", [RIGHT, "await loop.run_in_executor(POOL, write); send()"])
def test_nothing_waits_for_a_thread_that_a_crash_has_stopped_in_its_job(quorate, body):
    write(body)
    with Path("owner.py").open("a") as file:
        file.write("Adapter.threaded = True")
    ran = conformed(quorate)
    assert ran.status == 0, ran.out + ran.err
    assert ran.omissions("unjudged_fault") == ran.omissions("unjudged_lost_answer") == []


def test_a_duplicate_may_not_be_answered_while_the_job_writes(quorate):
    write(RIGHT, lock="nullcontext")
    assert conformed(quorate).status == 1


def test_the_trace_of_a_slow_job_fails_until_the_code_is_repaired(quorate):
    write(WRONG)
    assert "thread pool is unfinished" in conformed(quorate).json["groups"][0]["reason"]
    replay = "replay", "quorate-traces", *AGAINST, "--fixed"
    assert quorate(*replay).status == 1
    write(RIGHT)
    assert quorate(*replay).status == 0

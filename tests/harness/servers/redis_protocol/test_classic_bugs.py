"""Well-known mistakes with Redis are found, and their repairs pass."""

import asyncio
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import pytest

from quorate.api import conform, interleave
from quorate.harness import Control, Host
from quorate.language import Spec, action, crash, request, require, restart
from quorate.tests.depth import by_depth, when_deep

redis = pytest.importorskip("redis")
pytestmark = [
    pytest.mark.slow,
    pytest.mark.usefixtures("intercepted"),
    pytest.mark.parametrize("is_repaired", [False, True]),
]


def check(program, is_repaired):
    result = interleave(program, schedules=by_depth(8, 150) if is_repaired else 500, workers=1)
    assert (result.status == 1) != is_repaired, str(result)


def test_get_then_set(redis_database, is_repaired):
    def add(transaction):
        count = int(transaction.get("count") or 0)
        transaction.multi()
        transaction.set("count", count + 1)

    def program():
        with ThreadPoolExecutor() as pool:
            for _ in range(2):
                pool.submit(client.transaction, add, "count" if is_repaired else "other")
        assert client.get("count") == b"2"

    with redis.Redis.from_url(redis_database) as client:
        client.ping()  # Its pool is older than the runs.
        check(program, is_repaired)


def test_a_lock_is_released_by_name_after_its_expiry(redis_database, is_repaired):
    async def first(lock):
        await asyncio.sleep(9.99)
        with suppress(redis.exceptions.LockNotOwnedError):
            await (lock.release() if is_repaired else lock.redis.delete(lock.name))

    async def program():
        async with redis.asyncio.Redis.from_url(redis_database, socket_timeout=None) as client:
            lock = client.lock("lock", timeout=10)
            await lock.acquire()
            holder = asyncio.create_task(first(lock))
            await asyncio.sleep(10)
            async with client.lock("lock"):  # Its release fails if another has deleted it.
                await holder

    check(program, is_repaired)


class Claim(Spec):
    is_up: bool = True
    is_taken: bool = False

    @request
    def take(self) -> None:
        require(self.is_up)
        self.is_taken = True

    @action
    def recover(self) -> None:
        self.is_taken = False

    @crash
    def fail(self) -> None:
        require(self.is_up)
        self.is_up = False

    @restart
    def boot(self) -> None:
        require(not self.is_up)
        self.is_up = True


class Session:
    def __init__(self, client, is_repaired):
        self.client = client
        self.is_repaired = is_repaired
        client.rpush("ready", "job")

    def apply(self, label, before, after):
        if label.action == "take":
            with Host("worker"):
                self.take()
        elif label.action == "recover":
            self.recover()
        elif label.action == "fail":
            Host("worker").crash()

    def close(self):
        pass


class Lease(Session):
    def take(self):
        if self.is_repaired:
            self.client.set("lease", 1, nx=True, ex=30)
        elif self.client.setnx("lease", 1):
            self.client.expire("lease", 30)

    def recover(self):
        time.sleep(30)

    def project(self):
        return {"is_taken": bool(self.client.exists("lease"))}


class Queue(Session):
    def take(self):
        if self.is_repaired:
            self.client.blmove("ready", "taken", 1)
        elif popped := self.client.blpop("ready", 1):
            self.client.rpush("taken", popped[1])

    def recover(self):
        self.client.lmove("taken", "ready")

    def project(self):
        return {"is_taken": not self.client.exists("ready")}


@pytest.mark.parametrize("session", [Lease, *when_deep(Queue)])
def test_a_crash_between_two_commands(redis_database, session, is_repaired):
    class Adapter:
        control = Control.SCHEDULED

        def start(self, parameters, flaws):
            return session(client, is_repaired)

    with redis.Redis.from_url(redis_database) as client:
        result = conform(Claim, against=Adapter(), stages=["transitions", "crashes"], workers=1)
    assert result.status == (0 if is_repaired else 1), str(result)

"""Callbacks a second under random schedules, beside asyncio's own loop on the same programs.

`python -m quorate.benchmarks.scheduling.callbacks`. Times are processor times of one worker.
"""

from __future__ import annotations

import asyncio
import math
import time
from collections.abc import Callable, Coroutine
from typing import Any
from unittest import mock

from quorate.checkers.code.interleaving.running import run
from quorate.checkers.code.interleaving.strategies import strategy
from quorate.harness.event_loop.intercepting import intercepting
from quorate.harness.event_loop.schedule import Schedule
from quorate.harness.event_loop.scheduler import DelayChooser

CLIENTS = 4
ROUNDS = 100
RUNS = 20


async def locks() -> None:
    """Clients take turns at a lock."""
    lock = asyncio.Lock()

    async def client() -> None:
        for _ in range(ROUNDS):
            async with lock:
                await asyncio.sleep(0)

    await asyncio.gather(*(client() for _ in range(CLIENTS)))


async def timers() -> None:
    """Clients sleep."""

    async def client() -> None:
        for _ in range(ROUNDS):
            await asyncio.sleep(1e-5)

    await asyncio.gather(*(client() for _ in range(CLIENTS)))


async def streams() -> None:
    """Clients ask a server, over TCP."""

    async def echo(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while line := await reader.readline():
            writer.write(line)
        writer.close()

    async def client(port: int) -> None:
        reader, writer = await asyncio.open_connection("127.0.0.1", port)
        for _ in range(ROUNDS):
            writer.write(b"ping\n")
            await reader.readline()
        writer.close()

    async with await asyncio.start_server(echo, "127.0.0.1", 0) as server:
        await asyncio.gather(*(client(server.sockets[0].getsockname()[1]) for _ in range(CLIENTS)))


async def jobs() -> None:
    """Clients hand work to threads."""

    async def client() -> None:
        for _ in range(ROUNDS):
            await asyncio.to_thread(int)

    await asyncio.gather(*(client() for _ in range(CLIENTS)))


def rate(work: Callable[[int], object]) -> float:
    """Callbacks for each processor second. They are counted in runs that are not timed."""
    with mock.patch.object(
        asyncio.Handle, "_run", autospec=True, side_effect=asyncio.Handle._run
    ) as counted:
        for seed in range(RUNS):
            work(seed)
    began = time.process_time()
    for seed in range(RUNS):
        work(seed)
    return counted.call_count / (time.process_time() - began)


def compare(program: Callable[[], Coroutine[Any, Any, None]]) -> None:
    """Print one row."""
    real = rate(lambda _: asyncio.run(program()))
    limits: dict[str, Any] = {"patience": math.inf, "limit": 60}
    with intercepting():
        shape = run(program, DelayChooser(Schedule()), **limits).shape
        ours = rate(lambda seed: run(program, strategy(Schedule(seed=seed), shape, 1), **limits))
    print(f"{program.__name__:8} {ours:9,.0f}/s   asyncio {real:9,.0f}/s   {ours / real:.2f} times")


if __name__ == "__main__":
    for one in (locks, timers, streams, jobs):
        compare(one)

"""The simulated world against the real one: the same programs on Linux's sockets and asyncio."""

import asyncio
import random
import socket
import sys
import time

import pytest

from quorate.harness.event_loop.intercepting import intercepting
from quorate.harness.event_loop.loop import SimulatedLoop
from quorate.harness.event_loop.schedule import Schedule
from quorate.harness.event_loop.scheduler import DelayChooser
from quorate.tests.depth import by_depth


def simulated(program):
    loop = SimulatedLoop(DelayChooser(Schedule()))
    try:
        with intercepting(), loop.entered():
            return loop.run_until_complete(program)
    finally:
        loop.close()


CALLS = {
    "send": lambda one: one.send(b"abc"),
    "recv": lambda one: one.recv(2),
    "drain": lambda one: one.recv(99),
    "peek": lambda one: one.recv(9, socket.MSG_PEEK),
    "shutdown": lambda one: one.shutdown(socket.SHUT_WR),
    "close": lambda one: one.close(),
}


async def socket_calls(seed):
    chance = random.Random(seed)
    told = []
    with socket.create_server(("127.0.0.1", 0)) as server:
        ends = [socket.create_connection(server.getsockname()), server.accept()[0]]
    for one in ends:
        one.setblocking(False)
        one.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    for name in chance.choices(list(CALLS), (6, 4, 3, 1, 1, 1), k=12):
        side = chance.randrange(2)
        try:
            told.append((side, name, CALLS[name](ends[side])))
        except OSError as error:
            told.append((side, name, error.errno))
        await asyncio.sleep(0.0005)
    for one in ends:
        one.close()
    return told


@pytest.mark.slow
@pytest.mark.skipif(sys.platform != "linux", reason="the sockets are modelled on Linux's")
@pytest.mark.parametrize("first", range(0, by_depth(40, 2000), 20))
def test_sockets_answer_as_real_ones(first):
    for seed in range(first, first + 20):
        assert simulated(socket_calls(seed)) == asyncio.run(socket_calls(seed)), seed


async def tasks_and_locks(seed):
    chance = random.Random(seed)
    told = []
    lock = asyncio.Lock()
    queue = asyncio.Queue(1)

    async def task(name, calls):
        for call in calls:
            told.append((name, call))
            if call == "lock":
                async with lock:
                    await asyncio.sleep(0)
            elif call == "cancel":
                tasks[name - 1].cancel()
            else:
                await {"put": lambda: queue.put(1), "get": queue.get}.get(call, pause)()

    async def pause():
        await asyncio.sleep(0)

    kinds = "lock", "lock", "put", "get", "pause", "cancel"
    tasks = [asyncio.create_task(task(name, chance.choices(kinds, k=6))) for name in range(4)]
    for _ in range(60):
        await pause()
    for one in tasks:
        one.cancel()
    await asyncio.wait(tasks)
    return told


@pytest.mark.slow
def test_callbacks_run_in_the_order_of_asyncio():
    for seed in range(by_depth(30, 2000)):
        assert simulated(tasks_and_locks(seed)) == asyncio.run(tasks_and_locks(seed))


async def much_data():
    async def echo(reader, writer):
        while data := await reader.read(1 << 16):
            writer.write(data)
            await writer.drain()
        writer.close()

    async with await asyncio.start_server(echo, "localhost", 0, family=socket.AF_INET) as server:
        reader, writer = await asyncio.open_connection(*server.sockets[0].getsockname())
        writer.write(sent := random.Random(0).randbytes(12 << 20))
        writer.write_eof()
        waiting = writer.transport.get_write_buffer_size()
        received = await reader.read()
        writer.close()
    return received == sent, waiting > 0


def test_a_stream_keeps_its_order_and_pushes_back():
    assert simulated(much_data()) == (True, True)


def test_outside_a_run_everything_is_real():
    with socket.socket() as one:
        assert one.fileno() < 1 << 20
    before = time.time()
    simulated(asyncio.sleep(1e6))
    assert time.time() - before < 1e5

"""asyncio programs that import nothing of Quorate."""

import asyncio
import contextlib
import datetime
import multiprocessing
import os
import random
import signal
import socket
import subprocess
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from functools import partial
from queue import SimpleQueue
from time import monotonic

POOL, MUTEX = ThreadPoolExecutor(1), threading.Lock()
cache = {}


async def _sell(shop, arrival, guard):
    await asyncio.sleep(arrival)
    async with guard:
        if await asyncio.to_thread(shop.get, "left"):
            await asyncio.to_thread(shop.update, left=0, sold=shop["sold"] + 1)
            return True
    return False


async def _shop(guard):
    shop = {"left": 1, "sold": 0}
    sold = await asyncio.gather(*(_sell(shop, arrival, guard) for arrival in (0, 0.2)))
    assert sold.count(True) == 1, "sold twice"


async def sold_twice():
    await _shop(contextlib.nullcontext())


async def sold_once():
    await _shop(asyncio.Lock())


@dataclass
class Stamp:
    at: datetime.datetime = field(default_factory=datetime.datetime.now)
    wall: float = field(default_factory=time.time)
    utc: datetime.datetime = field(default_factory=partial(datetime.datetime.now, datetime.UTC))
    clock = staticmethod(time.monotonic)


async def clocks_agree(clock=time.perf_counter):
    def read():
        stamp, loop = Stamp(), asyncio.get_running_loop()
        dates = stamp.at.timestamp(), stamp.utc.timestamp()
        return *dates, stamp.wall, stamp.clock(), monotonic(), clock(), loop.time()

    before = read()
    await asyncio.sleep(86_400)
    await asyncio.to_thread(time.sleep, 3600)
    assert all(90_000 <= new - old < 90_200 for old, new in zip(before, read(), strict=True))


class Client:
    pass


async def has_a_time_out_of_a_library():
    try:
        return await has_a_time_out()
    except TimeoutError:
        pass
    raise multiprocessing.TimeoutError  # It is no subclass of the built-in one.


async def by_chance():
    """Fails for one seed in a few, with all that a run could draw from elsewhere."""
    clients = [Client() for _ in range(9)]
    order = [clients.index(one) for one in set(clients)]
    done = [await one for one in asyncio.as_completed([asyncio.sleep(0, n) for n in range(9)])]
    drawn = random.random(), random.Random().random(), uuid.uuid4(), uuid.uuid1(), time.time()
    assert drawn[0] < 0.8, (drawn, order, done)


async def timers_keep_their_order():
    fired, loop = [], asyncio.get_running_loop()
    start = loop.time()
    for number in (3, 1, 2):
        loop.call_at(start + number / 100, fired.append, number)
    for number in (-2, -1):
        loop.call_soon(fired.append, number)
    await asyncio.sleep(1)
    assert fired == [-2, -1, 1, 2, 3]


async def one_worker_keeps_its_order():
    ran, loop = [], asyncio.get_running_loop()

    def job(number):
        with MUTEX:
            time.sleep(0.01)
            ran.append(number)

    jobs = [loop.run_in_executor(POOL, job, number) for number in range(3)]
    await asyncio.gather(*jobs, asyncio.to_thread(job, 3))
    assert [one for one in ran if one < 3] == [0, 1, 2]


async def own_thread():
    loop, work = asyncio.get_running_loop(), SimpleQueue()

    def serve():
        while future := work.get():
            loop.call_soon_threadsafe(future.set_result, 7)

    thread = threading.Thread(target=serve)
    thread.start()
    work.put(future := loop.create_future())
    assert await future == 7
    work.put(None)
    thread.join()


async def frees_what_it_drops():
    lock = asyncio.Lock()

    async def rows():
        async with lock:
            yield 1

    async def first():
        await anext(unfinished := rows())
        return unfinished

    await asyncio.wait([asyncio.create_task(first())])
    await lock.acquire()
    with socket.create_server(("127.0.0.1", 0)) as server:
        socket.create_connection(server.getsockname()).sendall(b"last")
        with server.accept()[0] as accepted:
            assert (accepted.recv(9), accepted.recv(9)) == (b"last", b"")


async def a_stream_keeps_its_order():
    with socket.create_server(("127.0.0.1", 0)) as server:
        reader, writer = await asyncio.open_connection(*server.getsockname())
        with server.accept()[0] as accepted:
            for part in (b"a", b"b", b"c"):
                accepted.send(part)
    assert await reader.read() == b"abc"
    writer.close()


async def wakes_itself_by_a_pair():
    one, other = socket.socketpair()
    with one, other:
        one.send(b"!")
        assert other.recv(1, socket.MSG_DONTWAIT) == b"!"


async def first_use_of_a_global():
    """Only the first run in a process can show this race."""

    async def connection(arrival):
        await asyncio.sleep(arrival)
        if "connection" not in cache:
            cache["connection"] = await asyncio.to_thread(object)
        return cache["connection"]

    one, other = await asyncio.gather(connection(0), connection(0.1))
    assert one is other


async def _fails():
    raise KeyError("audit row")


async def _asserts():
    assert not "true"


async def unretrieved():
    cache["task"] = asyncio.create_task(_fails())
    await asyncio.sleep(0.1)


async def retrieved():
    await asyncio.gather(_fails(), return_exceptions=True)
    with contextlib.suppress(AssertionError):
        await asyncio.create_task(_asserts())


async def dropped_assertion():
    await asyncio.gather(_asserts(), return_exceptions=True)


async def callback_raises():
    asyncio.get_running_loop().call_soon(int, "x")
    await asyncio.sleep(0)


async def blocks_the_loop():
    threading.Event().wait()


async def _heartbeat():
    while True:
        await asyncio.sleep(0.5)


async def _beside_a_heartbeat(if_late):
    beat, began = asyncio.create_task(_heartbeat()), monotonic()
    await asyncio.to_thread(int)
    if monotonic() - began > 0.01:
        await if_late()
    beat.cancel()


async def waits_beside_a_heartbeat():
    await _beside_a_heartbeat(asyncio.Event().wait)


async def dies_beside_a_heartbeat():
    async def wait_for_the_dead():
        cache["task"] = asyncio.create_task(_fails())
        await asyncio.Event().wait()

    await _beside_a_heartbeat(wait_for_the_dead)


async def asserts_after_a_time_out():
    try:
        await has_a_time_out()
    except TimeoutError as error:
        raise AssertionError("paid all the same") from error


async def only_takes_long():
    await _beside_a_heartbeat(lambda: asyncio.sleep(86_400))


async def only_polls_long():
    async def poll():
        async with asyncio.timeout(1000):
            for _ in range(30_000):
                await asyncio.sleep(0)

    await _beside_a_heartbeat(poll)


async def needs_a_descriptor():
    with socket.socket() as one:
        os.write(one.fileno(), b"!")


async def sends_a_signal():
    os.kill(os.getpid(), signal.SIGCONT)


async def asks_for_a_process():
    os.kill(os.getpid(), 0)
    with contextlib.suppress(ProcessLookupError):
        os.kill(2**31 - 1, 0)
        raise AssertionError("no process has that number")


async def has_a_time_out():
    await asyncio.wait_for(asyncio.to_thread(int), 5)


async def has_a_time_out_of_a_second():
    await asyncio.wait_for(asyncio.to_thread(int), 1)


async def starts_a_program():
    with contextlib.suppress(BaseException):
        subprocess.run(["true"], check=True)


async def reads_a_pipe():
    asyncio.get_running_loop().add_reader(os.pipe()[0], print)


async def needs_a_name_server():
    await asyncio.open_connection("db.invalid", 5432)


async def needs_a_server():
    await asyncio.open_connection("127.0.0.1", 1)


async def computes_for_ever():
    while True:
        pass


async def exits():
    os._exit(7)


async def _export(slots):
    await slots.acquire()
    await asyncio.sleep(0.1)
    slots.release()


async def leaks_if_cancelled():
    slots = asyncio.Semaphore()
    await asyncio.wait([asyncio.create_task(_export(slots))])
    assert not slots.locked()


async def _bank(disk, memory_only):
    known = set() if memory_only else disk["known"]

    async def handle(reader, writer):
        with contextlib.suppress(ConnectionError), contextlib.closing(writer):
            if (payment := await reader.readline()) and payment not in known:
                known.add(payment)
                disk["balance"] += 1
            await asyncio.sleep(0.01)
            writer.write(b"ok\n")

    try:
        await (await asyncio.start_server(handle, "127.0.0.1", 7000)).serve_forever()
    finally:
        disk["stopped"] = True


async def _pay(payment, *, memory_only=False):
    disk = {"known": set(), "balance": 0, "stopped": False}
    bank = asyncio.create_task(_bank(disk, memory_only))
    for attempt in range(10_000):
        with contextlib.suppress(OSError):
            reader, writer = await asyncio.open_connection("127.0.0.1", 7000)
            with contextlib.closing(writer):
                writer.write(payment(attempt))
                if await reader.readline():
                    break
        await asyncio.sleep(0.5)
    assert (disk["balance"], disk["stopped"]) == (1, False)
    bank.cancel()


async def forgets_in_a_crash():
    await _pay(lambda _: b"p\n", memory_only=True)


async def retries_as_new():
    await _pay(lambda attempt: b"p%d\n" % attempt)


async def pays_once():
    await _pay(lambda _: b"p\n")


async def expects_its_datagram():
    loop = asyncio.get_running_loop()
    with socket.socket(type=socket.SOCK_DGRAM) as one, socket.socket(type=one.type) as other:
        one.bind(("127.0.0.1", 0))
        one.setblocking(False)
        other.sendto(b"ping", one.getsockname())
        assert await loop.sock_recv(one, 9) == b"ping"


def cleans_up_beside_a_busy_thread():
    done = []

    def busy():
        while not done:
            pass
        time.sleep(1)

    worker = threading.Thread(target=busy)
    try:
        worker.start()
        worker.join()
    finally:  # the time limit leads here
        done.append(True)
        cleaner = threading.Thread(target=int)
        cleaner.start()
        cleaner.join()

import tempfile

from persistqueue import AsyncQueue, Queue, SQLiteQueue

from .workload import impatient_clients, in_threads


def nothing_lost():
    with tempfile.TemporaryDirectory() as folder:
        queue, taken = Queue(folder, maxsize=1, chunksize=2), []

        def consume():
            taken.append(queue.get())
            queue.task_done()

        in_threads(lambda: [queue.put(1), queue.put(2)], consume, consume)
        assert sorted(taken) == [1, 2]
        assert Queue(folder).empty()


def through_sqlite():
    with tempfile.TemporaryDirectory() as folder:
        queue = SQLiteQueue(folder, multithreading=True)
        in_threads(lambda: queue.put(1), queue.get)
        assert queue.empty()


def producer(folder, acknowledged):
    queue = Queue(folder, tempdir=folder)
    stored = [queue.get() for _ in range(queue.qsize())]
    assert stored[: len(acknowledged)] == acknowledged
    queue = Queue(folder, tempdir=folder)
    for number in range(len(stored), 3):
        queue.put(number)
        acknowledged[:] = range(number + 1)


def survives_a_crash():
    with tempfile.TemporaryDirectory() as folder:
        producer(folder, [])


async def despite_cancelling():
    with tempfile.TemporaryDirectory() as folder:
        acknowledged = []
        async with AsyncQueue(folder) as queue:

            async def request(name):
                await queue.put(name)
                acknowledged.append(name)

            await impatient_clients(request)
            stored = [await queue.get() for _ in range(await queue.qsize())]
        assert set(acknowledged) <= set(stored)

import asyncio
import tempfile
import time

from filelock import AsyncFileLock, FileLock, SoftFileLock

from .workload import impatient_clients, in_threads


def alone(kind=FileLock):
    with tempfile.TemporaryDirectory() as folder:
        inside = []

        def client():
            with kind(f"{folder}/lock"):
                inside.append(1)
                time.sleep(0.01)
                assert inside == [1]
                inside.pop()

        in_threads(client, client, client)


def alone_with_a_soft_lock():
    alone(SoftFileLock)


async def all_served():
    with tempfile.TemporaryDirectory() as folder:
        inside = []

        async def request(name):
            async with AsyncFileLock(f"{folder}/lock"):
                inside.append(name)
                try:
                    await asyncio.sleep(0.005)
                    assert inside == [name]
                finally:
                    inside.remove(name)

        await impatient_clients(request)

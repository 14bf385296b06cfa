"""Impatient clients, threads and small servers, which the workloads share."""

import asyncio
import contextlib
import random
import threading


async def impatient_clients(request, *tolerated):
    """Four clients with three requests each, half of which they give up on."""

    async def client(number):
        for turn in range(3):
            patience = random.choice((0.01, 0.02)) if random.random() < 0.5 else None
            with contextlib.suppress(TimeoutError, *tolerated):
                async with asyncio.timeout(patience):
                    await request(f"c{number}r{turn}")

    await asyncio.gather(*map(client, range(4)))
    with contextlib.suppress(*tolerated):
        await request("last")  # whatever was cancelled before, this one is served


def in_threads(*functions):
    threads = [threading.Thread(target=one) for one in functions]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


@contextlib.asynccontextmanager
async def serving(answer):
    """A server on a free port, which calls `answer` with a reader until it gives nothing."""

    async def connection(reader, writer):
        with contextlib.suppress(ConnectionError, EOFError), contextlib.closing(writer):
            while reply := await answer(reader):
                writer.write(reply)
                await writer.drain()

    server = await asyncio.start_server(connection, "127.0.0.1", 0)
    with contextlib.closing(server):
        yield server.sockets[0].getsockname()[1]


async def http(reader):
    """Answer a GET with its path."""
    path = (await reader.readuntil(b"\r\n\r\n")).split()[1][1:]
    return b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(path), path)


async def resp(reader):
    """Answer a GET of Redis with its key, and agree to all that a client says on connecting."""
    words = int((await reader.readuntil(b"\n"))[1:])
    lines = [await reader.readuntil(b"\n") for _ in range(2 * words)]
    answers = {b"GET": b"+" + lines[-1], b"HELLO": b"%1\r\n+proto\r\n:3\r\n"}
    return answers.get(lines[1].strip(), b"+OK\r\n")

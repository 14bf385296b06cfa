"""A server takes each read from a stream for one message."""

import asyncio
import json


async def run(careful):
    received = []
    ended = asyncio.Event()

    async def collect(reader, writer):
        try:
            while data := await (reader.readline() if careful else reader.read(4096)):
                received.append(json.loads(data))
        finally:
            writer.close()
            ended.set()

    async with await asyncio.start_server(collect, "127.0.0.1", 0) as server:
        _, writer = await asyncio.open_connection(*server.sockets[0].getsockname())
        for degrees in (20, 21, 22):
            writer.write(json.dumps({"degrees": degrees}).encode() + b"\n")
            await writer.drain()
            await asyncio.sleep(0.1)
        writer.close()
        await ended.wait()
    assert [each["degrees"] for each in received] == [20, 21, 22]


async def racy():
    await run(careful=False)


async def fixed():
    await run(careful=True)

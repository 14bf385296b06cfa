import asyncio
import contextlib

from websockets import ConnectionClosed, InvalidMessage
from websockets.asyncio.client import connect
from websockets.asyncio.server import serve

from .workload import impatient_clients


async def nothing_lost(*tolerated):
    """A cancelled `recv` loses no message, even one that comes in fragments."""
    sent, received = [f"message {number}" for number in range(13)], []

    async def feed(connection):
        with contextlib.suppress(*tolerated):
            for message in sent:
                await connection.send(message.partition(" "))
        await connection.wait_closed()

    async with serve(feed, "127.0.0.1", 0, ping_interval=None) as server:
        address = f"ws://127.0.0.1:{server.sockets[0].getsockname()[1]}"
        async with connect(address, ping_interval=None, proxy=None) as connection:
            reading = asyncio.Lock()

            async def request(_):
                async with reading:
                    received.append(await connection.recv())

            await impatient_clients(request, *tolerated)
    assert received == sent[: len(received)]


async def despite_resets():
    with contextlib.suppress(ConnectionError, InvalidMessage):  # in the handshake
        await nothing_lost(ConnectionClosed)

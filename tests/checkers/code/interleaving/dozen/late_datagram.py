"""A resolver takes the late answer to one question for the answer to the next."""

import asyncio
import contextlib

ADDRESSES = {b"db": b"10", b"web": b"20"}


class Server(asyncio.DatagramProtocol):
    def connection_made(self, transport):
        self.transport = transport

    def datagram_received(self, name, sender):
        self.transport.sendto(name + b"=" + ADDRESSES[name], sender)


class Resolver(asyncio.DatagramProtocol):
    def __init__(self, careful):
        self.careful = careful
        self.name = self.answer = None

    def datagram_received(self, data, sender):
        name, address = data.split(b"=")
        if self.answer and not self.answer.done() and (name == self.name or not self.careful):
            self.answer.set_result(address)


async def run(careful):
    loop = asyncio.get_running_loop()
    server, _ = await loop.create_datagram_endpoint(Server, local_addr=("127.0.0.1", 0))
    client, resolver = await loop.create_datagram_endpoint(
        lambda: Resolver(careful), remote_addr=server.get_extra_info("sockname")
    )
    for name, address in ADDRESSES.items():
        resolver.name, resolver.answer = name, loop.create_future()
        client.sendto(name)
        with contextlib.suppress(TimeoutError):
            assert await asyncio.wait_for(resolver.answer, 1) == address
    client.close()
    server.close()


async def racy():
    await run(careful=False)


async def fixed():
    await run(careful=True)

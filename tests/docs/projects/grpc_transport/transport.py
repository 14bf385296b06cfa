"""Carries the unary calls of `grpc.aio` over asyncio's streams, for the test of a `SocketNode`.

gRPC keeps its sockets, threads and timers in native code, where Quorate cannot control them.
Write `import transport` at the top of your glue, before it imports your code. Your servicers,
stubs and messages stay as they are. Listen at `"{}:{}".format(*self.address)`, and call the peers
at `self.peer_addresses`.

Each call has its own connection, so calls can overtake each other, and a call can fail after it
has had its effect. An exception in a servicer can fail the test, where gRPC would answer `UNKNOWN`,
and a servicer gets None as its `context`. Add what your code uses beyond that, such as metadata or
streams. For the blocking API, replace `grpc.server` and `grpc.insecure_channel` in the same way.
"""

import asyncio
import pickle
from types import SimpleNamespace

import grpc


def address_of(target):
    host, _, port = target.rpartition(":")
    return host, int(port)


def failure(code):
    return grpc.aio.AioRpcError(code, grpc.aio.Metadata(), grpc.aio.Metadata())


class Server:
    def __init__(self, *_, **__):
        self.services = []

    def add_generic_rpc_handlers(self, services):
        self.services += services

    def add_registered_method_handlers(self, name, methods):
        """Generated code also adds these methods as generic ones."""

    def add_insecure_port(self, target):
        self.address = address_of(target)

    async def start(self):
        self.listener = await asyncio.start_server(self.serve, *self.address)

    async def wait_for_termination(self):
        await self.listener.serve_forever()

    async def serve(self, reader, writer):
        method, data = pickle.loads(await reader.read())
        call = SimpleNamespace(method=method)
        handler = next(filter(None, (service.service(call) for service in self.services)))
        reply = await handler.unary_unary(handler.request_deserializer(data), None)
        writer.write(pickle.dumps(handler.response_serializer(reply)))
        writer.close()


class Channel:
    def __init__(self, target, *_, **__):
        self.address = address_of(target)

    async def __aenter__(self):
        return self

    async def __aexit__(self, *_):
        await self.close()

    async def close(self):
        """Each call closes its own connection."""

    def unary_unary(self, method, request_serializer, response_deserializer, **_):
        async def call(request, timeout=None):
            try:
                async with asyncio.timeout(timeout):
                    reply = await self.exchange(method, request_serializer(request))
            except TimeoutError:
                raise failure(grpc.StatusCode.DEADLINE_EXCEEDED) from None
            except (OSError, EOFError):
                raise failure(grpc.StatusCode.UNAVAILABLE) from None
            return response_deserializer(reply)

        return call

    async def exchange(self, method, data):
        reader, writer = await asyncio.open_connection(*self.address)
        try:
            writer.write(pickle.dumps((method, data)))
            writer.write_eof()
            return pickle.loads(await reader.read())
        finally:
            writer.close()


grpc.aio.server = Server
grpc.aio.insecure_channel = Channel

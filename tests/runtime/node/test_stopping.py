"""A node stops dialling although gRPC swallows a cancellation. No socket is opened."""

import asyncio
from contextlib import closing, nullcontext, suppress

import grpc
import pytest

from quorate.runtime.node.config import HostPort, NodeConfig, NodeSettings
from quorate.runtime.node.node import NodeRuntime
from quorate.tests.runtime.node.nodes import PATIENCE

HERE = HostPort("127.0.0.1", 0)


class SwallowingChannel:
    """Its first call answers a cancellation with its own error, or goes on waiting."""

    def __init__(self, *, fails):
        self.fails = fails
        self.calls = 0
        self.is_reading = asyncio.Event()

    def stream_stream(self, _):
        return lambda metadata: self

    async def read(self):
        self.calls += 1
        assert self.calls == 1, "dialled again"
        self.is_reading.set()
        with suppress(asyncio.CancelledError):
            await asyncio.Event().wait()
        if not self.fails:
            await asyncio.Event().wait()
        nothing = grpc.aio.Metadata()
        raise grpc.aio.AioRpcError(grpc.StatusCode.UNAVAILABLE, nothing, nothing)


@pytest.mark.parametrize(("fails", "closes"), [(True, True), (False, True), (True, False)])
def test_dialling_ends_at_a_close_or_a_hang_up(tmp_path, fails, closes):
    async def run():
        config = NodeConfig("notes", "n1", tmp_path, HERE, HERE, {"n2": HERE})
        node = NodeRuntime(config, NodeSettings(), {})
        channel = SwallowingChannel(fails=fails)
        node.peers._channel = lambda *_: nullcontext(channel)
        with closing(node.driver):
            node.dial("n2", HERE)
            (dialler,) = asyncio.all_tasks() - {asyncio.current_task()}
            async with asyncio.timeout(PATIENCE):
                await channel.is_reading.wait()
                if closes:
                    await node.peers.close()
                else:
                    node.peers.hang_up("n2")
                    await dialler
        return dialler.done(), channel.calls

    assert asyncio.run(run()) == (True, 1)

"""The end of a pool or of a host depends on no address, and leaves no warning behind."""

import asyncio
import gc
import threading
import time
import warnings
from concurrent.futures import ThreadPoolExecutor

import pytest

from quorate.harness import Host
from quorate.tests.harness.servers.fixtures import intercepted, scheduled

__all__ = ["intercepted"]
pytestmark = pytest.mark.usefixtures("intercepted")


@pytest.mark.slow
def test_a_pool_joins_its_threads_in_the_order_of_their_start(monkeypatch):
    joined = []
    join = threading.Thread.join

    def noting(thread):
        joined.append(thread.name)
        join(thread)

    def program():
        with ThreadPoolExecutor(8, "worker") as pool:
            pool.map(time.sleep, [1] * 8)

    with monkeypatch.context() as patch:
        patch.setattr(threading.Thread, "join", noting)
        scheduled(program)
    assert joined == [f"worker_{number}" for number in range(8)]


@pytest.mark.slow
def test_the_transport_of_a_dead_host_is_not_reported_as_unclosed():
    async def program():
        loop = asyncio.get_running_loop()
        with Host("node") as host:
            await loop.create_datagram_endpoint(asyncio.DatagramProtocol, ("127.0.0.1", 0))
        host.crash()

    with warnings.catch_warnings(record=True, action="always") as seen:
        scheduled(program)
        scheduled(int)  # The thread refers to its last run.
        gc.collect()
    assert not [warning for warning in seen if "DatagramTransport" in str(warning.message)]

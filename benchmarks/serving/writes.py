"""Committed writes on three durable nodes, beside etcd through its gRPC interface.

Each client writes 100 bytes to the leader, and waits for the answer. Quorate runs with its
defaults (event log, snapshots, pre-vote, metrics), and every write is in a session. The systems
take turns. Only the nodes' processor time counts; `load` is the clients' share of a core.
"""

from __future__ import annotations

import argparse
import asyncio
import json
import shutil
import ssl
import statistics
import time
from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import AsyncExitStack, ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from tempfile import TemporaryDirectory

import grpc
import psutil
import uvloop

from quorate.integrations.etcd import cluster as etcd
from quorate.runtime.node.cluster import LocalCluster
from quorate.tests.runtime.node import nodes

VALUE = b"v" * 100
KEYS = 1000

Write = Callable[[int], Awaitable[None]]
"""Makes a client's write with this number, and raises unless it is committed."""


@dataclass
class BenchmarkedCluster:
    """A running cluster, and a way to connect a client to its leader."""

    pids: list[int]
    connect: Callable[[AsyncExitStack], Awaitable[Write]]

    def processor_seconds(self) -> float:
        """The time that the nodes have used, in all their threads."""
        return float(sum(sum(psutil.Process(pid).cpu_times()[:2]) for pid in self.pids))


@dataclass
class WriteBenchmarkTotals:
    """The sums over the turns of one system with one number of clients."""

    latencies: list[float] = field(default_factory=list)
    processor: float = 0
    load: float = 0
    wall: float = 0


@contextmanager
def quorate(*, tls: bool) -> Iterator[BenchmarkedCluster]:
    """Three nodes of the Raft store."""
    with TemporaryDirectory() as name:
        folder = Path(name)
        context = None
        cluster = LocalCluster("raft", dict.fromkeys(["n1", "n2", "n3"]), folder)
        if tls:
            nodes.certify(folder, ["n1", "n2", "n3", "client"])
            context = nodes.client_context(folder, "client")
            for node in cluster.nodes:
                node.arguments += nodes.tls_options(folder, node.name)
                node.context = context
        with cluster:
            pids = [one.process.program_pid for one in cluster.nodes if one.process]
            port = nodes.leader_of(cluster.nodes).port
            yield BenchmarkedCluster(pids, lambda stack: _http_client(stack, port, context))


async def _http_client(stack: AsyncExitStack, port: int, context: ssl.SSLContext | None) -> Write:
    reader, writer = await asyncio.open_connection("127.0.0.1", port, ssl=context)
    stack.callback(writer.close)

    async def ask(start: bytes, body: bytes) -> bytes:
        head = b"%b HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n" % (start, len(body))
        writer.write(head + body)
        answer = await reader.readuntil(b"}\n")
        assert answer.startswith(b"HTTP/1.1 200"), answer
        return answer.partition(b"\r\n\r\n")[2]

    session = json.loads(await ask(b"POST /sessions", b""))["session"]

    async def write(number: int) -> None:
        body = b'{"value":"%b","session":%d,"sequence":%d}' % (VALUE, session, number)
        await ask(b"PUT /kv/k%03d" % ((session * 17 + number) % KEYS), body)

    return write


@contextmanager
def peer(program: str) -> Iterator[BenchmarkedCluster]:
    """Three members of etcd with its defaults, which sync each write."""
    with etcd.cluster(program) as members:
        port = etcd.leader_of(members).port
        pids = [one.process.program_pid for one in members]
        yield BenchmarkedCluster(pids, lambda stack: _grpc_client(stack, port))


async def _grpc_client(stack: AsyncExitStack, port: int) -> Write:
    # Channels to one address share a connection, as the clients of etcd's own benchmark do.
    channel = grpc.aio.insecure_channel(f"127.0.0.1:{port}", [("grpc.enable_http_proxy", 0)])
    put = (await stack.enter_async_context(channel)).unary_unary("/etcdserverpb.KV/Put")
    offset = id(channel) // 64

    async def write(number: int) -> None:
        # A PutRequest in protobuf: field 1 is the key, and field 2 the value.
        await put(b"\x0a\x04k%03d\x12%c%b" % ((offset + number) % KEYS, len(VALUE), VALUE))

    return write


async def turn(
    system: BenchmarkedCluster, clients: int, seconds: float, tally: WriteBenchmarkTotals
) -> None:
    """Let the clients write for a while."""

    async def client(write: Write, end: float) -> None:
        number = 1
        while (before := time.perf_counter()) < end:
            await write(number := number + 1)
            tally.latencies.append(time.perf_counter() - before)

    async with AsyncExitStack() as stack:
        writes = [await system.connect(stack) for _ in range(clients)]
        await asyncio.gather(*(write(1) for write in writes))
        began = time.perf_counter()
        used = system.processor_seconds()
        own = time.process_time()
        await asyncio.gather(*(client(write, began + seconds) for write in writes))
        tally.processor += system.processor_seconds() - used
        tally.load += time.process_time() - own
        tally.wall += time.perf_counter() - began


async def compare(systems: dict[str, BenchmarkedCluster], seconds: float, turns: int) -> None:
    """Print a row for each system and number of clients."""
    print("clients  system        writes/cpu s  ratio  writes/s  p50 ms  p90 ms  p99 ms  load")
    for clients in (1, 64):
        tallies = {name: WriteBenchmarkTotals() for name in systems}
        for name in [*systems] * turns:
            await turn(systems[name], clients, seconds, tallies[name])
        rates = {name: len(one.latencies) / one.processor for name, one in tallies.items()}
        for name, one in tallies.items():
            cuts = statistics.quantiles(one.latencies, n=100)
            print(
                f"{clients:7}  {name:12}  {rates[name]:12,.0f}"
                f"  {rates[name] / rates.get('etcd', float('nan')):5.2f}"
                f"  {len(one.latencies) / one.wall:8,.0f}"
                + "".join(f"  {cuts[at - 1] * 1000:6.1f}" for at in (50, 90, 99))
                + f"  {one.load / one.wall:4.0%}"
            )


def main(arguments: Sequence[str] | None = None) -> None:
    """Run the comparison; without etcd on the path, Quorate alone."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=2, help="length of a turn")
    parser.add_argument("--turns", type=int, default=3)
    given = parser.parse_args(arguments)
    with ExitStack() as stack:
        systems = {
            "Quorate": stack.enter_context(quorate(tls=False)),
            "Quorate, TLS": stack.enter_context(quorate(tls=True)),
        }
        if program := shutil.which("etcd"):
            systems["etcd"] = stack.enter_context(peer(program))
        uvloop.run(compare(systems, given.seconds, given.turns))


if __name__ == "__main__":
    main()

"""Shows the defects of raftos 0.2.6 without Quorate. It prints the name of each one that occurs.

Messages are only delayed, lost or doubled, as UDP may, and timers are fired by hand.
"""

import asyncio
import json
import sys
import tempfile
from types import SimpleNamespace

sys.modules["msgpack"] = SimpleNamespace()
asyncio.futures.InvalidStateError = asyncio.InvalidStateError

import raftos  # noqa: E402

flying = []
servers = {}


class Server:
    host = "h"
    cluster_count = 2

    def __init__(self, port):
        self.port = port
        self.cluster = [("h", other) for other in (1, 2, 3) if other != port]
        self.loop = asyncio.get_running_loop()
        self.restart()
        servers[port] = self

    def restart(self):
        self.raft = raftos.State(self)
        self.raft.start()
        self.log = self.raft.log
        self.storage = self.raft.storage

    def post(self, data, to):
        flying.append((self.port, int(to[-1]), json.dumps(data)))

    async def send(self, data, to):
        self.post(data, to)

    def broadcast(self, data):
        for to in self.cluster:
            self.post(data, to)

    def leads(self):
        return isinstance(self.raft.state, raftos.state.Leader)

    def time_out(self):
        self.raft.state.election_timer.callback()

    def write(self, value):
        self.client = asyncio.ensure_future(self.raft.state.execute_command({"value": value}))


async def take(sender, receiver):
    """Remove the messages of a link from the network."""
    for _ in range(5):
        await asyncio.sleep(0)
    taken = [message for message in flying if message[:2] == (sender.port, receiver.port)]
    flying[:] = [message for message in flying if message not in taken]
    return taken


def deliver(messages):
    for sender, to, data in messages:
        servers[to].raft.request_handler({**json.loads(data), "sender": ("h", sender)})


async def exchange(first, second, rounds=5):
    for _ in range(rounds):
        deliver(await take(first, second))
        deliver(await take(second, first))


async def elect(candidate, voter):
    candidate.time_out()
    await exchange(candidate, voter)
    assert candidate.leads()


async def match_index_moves_back(a, b, c):
    await elect(a, b)
    a.raft.state.heartbeat()
    deliver(await take(a, b))
    late = await take(b, a)
    a.write("x")
    await exchange(a, b)
    before = a.log.match_index["h:2"]
    deliver(late)
    return a.log.match_index["h:2"] < before


async def committed_entry_erased(a, b, c):
    await elect(a, b)
    a.raft.state.heartbeat()
    late = await take(a, b)
    a.write("x")
    await exchange(a, b)
    deliver(late)
    return a.log.commit_index == 1 and not b.log and not c.log


async def committed_entry_replaced(a, b, c):
    await committed_entry_erased(a, b, c)
    await elect(b, c)
    b.write("y")
    await exchange(b, c)
    return a.log.commit_index == b.log.commit_index == 1 and a.log[1] != b.log[1]


async def commit_stops_at_earlier_term(a, b, c):
    await elect(a, b)
    a.write("x")
    deliver(await take(a, b))
    await elect(b, c)
    b.write("y")
    await exchange(b, c)
    return b.log.match_index["h:3"] == 2 and b.log.commit_index == 0


async def vote_forgotten(a, b, c):
    await elect(a, b)
    b.restart()
    c.time_out()
    await exchange(c, b)
    return c.leads() and a.storage.term == c.storage.term


async def vote_carried_into_later_term(a, b, c):
    await elect(a, b)
    for _ in range(3):
        c.time_out()
    await exchange(c, b)
    return b.storage.voted_for == "h:1" and b.storage.term > a.storage.term


async def refusal_raises(a, b, c):
    await elect(a, b)
    b.time_out()
    await take(b, a)
    a.raft.state.heartbeat()
    try:
        await exchange(a, b)
    except KeyError as error:
        return error.args == ("request_id",)
    return False


async def next_index_below_match_index(a, b, c):
    await elect(a, b)
    a.write("x")
    await exchange(a, b)
    b.time_out()
    await exchange(b, c, rounds=1)
    deliver(await take(b, c))
    refusal = await take(c, b)
    deliver(refusal)
    await exchange(b, c)
    deliver(refusal)
    return b.log.next_index["h:3"] <= b.log.match_index["h:3"]


async def term_lost_in_a_write(a, b, c):
    await elect(a, b)
    b.storage.serializer = SimpleNamespace(unpack=json.loads, pack=sys.exit)  # It dies there.
    try:
        b.time_out()
    except SystemExit:
        b.restart()
    return b.storage.term == 0


async def occurs(scenario):
    flying.clear()
    with tempfile.TemporaryDirectory() as folder:
        serializer = raftos.serializers.JSONSerializer
        raftos.configure({"log_path": folder, "serializer": serializer, "heartbeat_interval": 1e6})
        return await scenario(Server(1), Server(2), Server(3))


for scenario in (
    match_index_moves_back,
    committed_entry_erased,
    committed_entry_replaced,
    commit_stops_at_earlier_term,
    vote_forgotten,
    vote_carried_into_later_term,
    refusal_raises,
    next_index_below_match_index,
    term_lost_in_a_write,
):
    if asyncio.run(occurs(scenario)):
        sys.stdout.write(f"{scenario.__name__}\n")

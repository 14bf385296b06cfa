"""Three served nodes in this process, which get wrong requests and wrong messages of peers."""

import asyncio
import json
from contextlib import suppress
from random import Random

import msgspec

from quorate.runtime.contract import Start
from quorate.runtime.contract.schema import alternatives
from quorate.runtime.node.config import HostPort, NodeConfig, split_settings
from quorate.runtime.node.node import NodeRuntime
from quorate.runtime.node.request import HttpRequest
from quorate.runtime.node.service import find
from quorate.tests.runtime.contract.test_every_core import value_of

NAMES = "n1", "n2", "n3"
HERE = HostPort("127.0.0.1", 0)
NUMBERS = [0, 1, 2, 3, -1, 50, 10**9, 2**63 - 1, 2**64 - 1]
TEXTS = ["", "x", "n9", "n1/x", "é\0\n", "AAAA", "wWt2AQ==", "wWt2Ag==", *NAMES]
JUNK = [*NUMBERS, *TEXTS, None, True, 1.5, [], {}, [[]], b"", b"\xc1kv", b"\xc1kv\1\x90", b"\xff"]
FIELDS = ["value", "expect", "data", "amount", "node", "address", "session", "sequence"]
VALUES = [*map(json.dumps, [*NUMBERS, *TEXTS, None, [], {}, 2**70]), '"\\ud800"', "1e999"]
VALUES += ["[" * 900 + "]" * 900, "9" * 5000, '"127.0.0.1:0"']


def mutated(value, random):
    """A copy with one part changed, mostly to a value of its type."""
    if isinstance(value, list) and value and random.random() < 0.9:
        at = random.randrange(len(value))
        return [*value[:at], mutated(value[at], random), *value[at + 1 :]]
    if isinstance(value, list) and value:
        return random.choice([value[:-1], value[1:], value * 2, value[::-1], []])
    if type(value) is int and random.random() < 0.5:
        return min(value + random.choice((-2, -1, 1, 2, 5)), NUMBERS[-1])
    if isinstance(value, str | bytes) and random.random() < 0.3:
        return value[: random.randrange(len(value) + 1)]
    return random.choice([one for one in JUNK if type(one) is type(value)] or JUNK)


class AgreeingDatabase:
    async def work(self, _):
        return object(), msgspec.Raw(b"[]")

    async def prepared(self, *_, **__):
        return []

    prepare = finish = roll_back = require_usable = prepared


class FuzzedCluster:
    def __init__(self, protocol, settings, folder, seed):
        self.random = Random(seed)
        self.seen = []
        self.services = {}
        self.words = ["a", *NAMES, "%00", "%ff", "_"]
        self.is_wrong = False
        self.failures = []
        for name in NAMES:
            peers = {one: HERE for one in NAMES if one != name}
            config = NodeConfig(protocol, name, folder / name, HERE, HERE, peers, timeout=0.02)
            kind = find(protocol)
            node = NodeRuntime(config, *split_settings(kind.settings_type, settings))
            node.peers.send = lambda to, item, name=name: self.carry(name, to, item)
            node.peers.is_up = peers.__contains__
            node.peers.dial = lambda *_: None
            node.warn = lambda text: "a route failed" in text and self.failures.append(text)
            self.services[name] = service = kind(node)
            if protocol.endswith("commit"):
                service._database = AgreeingDatabase()
            node.driver.spawn(service.start())
            for one in service.routes():
                node.route(*one)
        for node in self.nodes:
            for hosted in node.cores.values():
                hosted.step(Start())

    @property
    def nodes(self):
        return [one.node for one in self.services.values()]

    @property
    def errors(self):
        """The exceptions that have ended nodes."""
        return [one.driver.ended.result() for one in self.nodes if one.driver.ended.done()]

    def close(self):
        for node in self.nodes:
            node.driver.end(None)
            node.driver.close()

    def carry(self, sender, to, item):
        if self.is_wrong and item[1] == "/answer" and self.random.random() < 0.3:
            number, status, _ = msgspec.msgpack.decode(item[2])
            wrong = number, mutated(status, self.random), self.random.choice(VALUES).encode()
            item = (
                *item[:2],
                msgspec.msgpack.encode(wrong if wrong[1] % 2 else (number, 200, wrong[2])),
            )
        if to in self.services:
            self.seen.append((sender, to, item))
            asyncio.get_running_loop().call_soon(self.services[to].node.receive, sender, 0, [item])

    async def run(self, rounds, *, wrong):
        self.is_wrong = wrong
        for _ in range(rounds):
            for service in self.services.values():
                service.node.driver.guarded(service.tick)
                service.node.driver.guarded(service.status)
                service.node.driver.guarded(service.node.driver.commit)
            self.request(wrong=wrong and self.random.random() < 0.7)
            for _ in range(3 * wrong * bool(self.seen)):
                self.message()
            await asyncio.sleep(0.002)
            if self.errors:
                return

    def request(self, *, wrong):
        choice = self.random.choice
        service = self.services[choice(NAMES)]
        method, path, _ = choice([*service.routes()])
        while "{" in path:
            path = path.replace("{*}", "{}").replace("{}", choice(self.words), 1)
        fields = {"data": '"x"'} if "files" in path else {"value": "1"} if "kv" in path else {}
        if path == "/transactions":
            fields = {"statements": json.dumps({one: [{"sql": "x"}] for one in NAMES})}
        if wrong:
            fields |= {choice([*FIELDS, *[*fields] * 8]): choice(VALUES)}
        elif method == "DELETE":
            return
        body = "{" + ",".join(f'"{key}":{one}' for key, one in fields.items()) + "}"
        service.node.dispatch(HttpRequest(method, path, body.encode(), self.answered))

    def answered(self, _, status, body):
        if status == 200 and body.startswith(b'{"session":"'):
            self.words += [json.loads(body)["session"]] * 3

    def message(self):
        random = self.random
        sender, to, (source, part, data) = random.choice(self.seen[-random.choice((10, 10**6)) :])
        node = self.services[to].node
        roll = random.random()
        if roll < 0.15 and part in node.cores:
            interface = node.cores[part].core.interface
            with suppress(ValueError, TypeError):
                kind = random.choice(alternatives(interface.messages))
                data = interface.codec.encode(value_of(kind, random))
        elif roll < 0.95 and data[:1] not in (b"[", b""):
            value = mutated(msgspec.msgpack.decode(data), random)
            data = msgspec.msgpack.encode(mutated(value, random) if roll < 0.4 else value)
        if random.random() < 0.15:
            sender = random.choice([*NAMES, "n9"])
            source = random.choice([source, "", "x"])
        node.receive(sender, random.choice(NUMBERS), [(source, part, data)])


async def fuzz(protocol, settings, folder, seed, rounds):
    """The errors of nodes and routes: under wrong input, and after a restart."""
    for wrong in (True, False):
        cluster = FuzzedCluster(protocol, settings, folder, seed)
        try:
            await cluster.run(60, wrong=False)
            await cluster.run(rounds * wrong, wrong=True)
            await cluster.run(20 * wrong, wrong=False)
            if found := cluster.errors or cluster.failures:
                return found
        finally:
            cluster.close()
    return []

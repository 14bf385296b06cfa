import json

from election import Append, Appended, Ask, Election, Entry, Vote
from quorate.harness import Control, StepRefused
from raft_server import Disk, NotLeader, Server

KINDS = {"ask": Ask, "vote": Vote, "append": Append, "appended": Appended}


class Session:
    def __init__(self, parameters):
        self.nodes = {node.name: node for node in Election(**parameters).servers}
        self.disks = {name: Disk() for name in self.nodes}
        self.servers = {name: self.new_server(name) for name in self.nodes}
        self.up = dict.fromkeys(self.nodes, True)
        self.network = set()  # the instances duplicate, so a delivered message stays

    def new_server(self, name):
        return Server(name, list(self.nodes), self.send, self.disks[name])

    def send(self, to, message):
        fields = dict(message, sender=self.nodes[message["sender"]], to=self.nodes[to])
        if "entries" in fields:
            fields["entries"] = tuple(Entry(*entry) for entry in fields["entries"])
        self.network.add(KINDS[fields.pop("type")](**fields))

    async def apply(self, label, before, after):
        given = dict(label.parameters)
        match label.action:
            case "campaign":
                await self.servers[given["server"].name].election_timeout()
            case "heartbeat":
                await self.servers[given["server"].name].heartbeat()
            case "propose":
                try:
                    return await self.servers[given["server"].name].propose(given["command"])
                except NotLeader as error:
                    raise StepRefused(f"{error} is not the leader") from error
            case "on_ask" | "on_vote" | "on_append" | "on_appended":
                message = given["message"]
                wire = dict(vars(message), type=label.action[3:], sender=message.sender.name)
                if "entries" in wire:
                    wire["entries"] = [[entry.term, entry.command] for entry in message.entries]
                await self.servers[wire.pop("to").name].handle(wire)
            case "crash_node":
                name = given["node"].name
                self.up[name], self.servers[name] = False, self.new_server(name)
            case "restart_node":
                name = given["node"].name
                await self.servers[name].start()
                self.up[name] = True

    def durable(self, name):
        """Term, vote and log: those in memory, or on the disk of a server that is down."""
        if self.up[name]:
            server = self.servers[name]
            return server.term, server.voted_for, server.log
        files = self.disks[name].files
        return *json.loads(files.get("vote", "[0, null]")), json.loads(files.get("log", "[]"))

    def project(self):
        def each(value):
            return {node: value(name) for name, node in self.nodes.items()}

        servers = self.servers
        return {
            "network": set(self.network),
            "up": each(self.up.get),
            "term": each(lambda n: self.durable(n)[0]),
            "voted_for": each(lambda n: self.nodes.get(self.durable(n)[1])),
            "log": each(lambda n: tuple(Entry(*entry) for entry in self.durable(n)[2])),
            "role": each(lambda n: servers[n].role),
            "commit": each(lambda n: servers[n].commit),
            "votes": each(lambda n: {self.nodes[voter] for voter in servers[n].votes}),
            "prefix": each(lambda n: each(lambda peer: servers[n].prefix.get(peer, 0))),
            "matched": each(lambda n: each(lambda peer: servers[n].matched.get(peer, 0))),
        }

    def close(self): ...


class Adapter:
    control = Control.SCHEDULED
    concurrent = True

    def start(self, parameters, flaws):
        return Session(parameters)

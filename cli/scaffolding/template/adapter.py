"""The adapter: makes the code take the steps of the spec, and reports the code's state."""

import asyncio
import random

from election import Ask, Vote
from server import Server

from quorate.harness import Control, Host

MESSAGES = {"ask": Ask, "vote": Vote}


class Session:
    """One run of a cluster, with its disks and its network in memory."""

    def __init__(self, duplicating):
        self.duplicating = duplicating

    def begin(self, initial):
        """Start a server for each node. `initial` is the spec's first state."""
        self.nodes = {node.name: node for node in initial["votes"]}
        self.disks = {}
        self.network = set()
        self.servers = {name: self.boot(name) for name in self.nodes}

    def boot(self, name):
        """Start a server from its disk."""

        async def save(vote):
            # A crash may come first. The time is random, so writes can finish in any order.
            await asyncio.sleep(random.uniform(0.001, 0.005))
            self.disks[name] = vote

        def send(kind, to):  # the message waits until the spec delivers it
            self.network.add(MESSAGES[kind](self.nodes[name], self.nodes[to]))

        peers = [other for other in self.nodes if other != name]
        with Host(name):  # a server's code runs inside its host, which is what crashes
            return Server(name, peers, self.disks.get(name), save, send)

    def deliver(self, message):
        """Take a message out of the network. A duplicating network keeps it, to deliver again."""
        if not self.duplicating:
            self.network.remove(message)

    async def apply(self, label, before, after):
        """Make the code take a step. `label` has the step's name and arguments."""
        match label.action, dict(label.parameters):
            case "stand", {"server": server}:
                with Host(server):
                    await self.servers[server.name].on_timeout()
            case "answer", {"message": message}:
                self.deliver(message)
                with Host(message.to):
                    await self.servers[message.to.name].on_ask(message.sender.name)
            case "count", {"message": message}:
                self.deliver(message)
                with Host(message.to):
                    await self.servers[message.to.name].on_vote(message.sender.name)
            case "lose", {"message": message}:  # a step of the spec's UnorderedNetwork
                self.network.remove(message)
            case "reboot", {"server": server}:
                Host(server).crash()
                self.servers[server.name] = self.boot(server.name)
            case _:
                raise NotImplementedError(f"adapter.py has no case for {label.action}")

    def project(self):
        """Return the code's state, under the names of the spec's variables."""
        nodes = self.nodes
        servers = self.servers
        return {
            "voted_for": {nodes[n]: nodes.get(one.voted_for) for n, one in servers.items()},
            "votes": {nodes[n]: {nodes[v] for v in one.votes} for n, one in servers.items()},
            "network": self.network,
        }

    def close(self):
        """Close files and connections after a run. This example has none."""


class Adapter:
    """Starts a session for each run.

    With `Control.SCHEDULED`, Quorate can crash a server inside a step, and let steps overlap.
    Add `concurrent = True` if a server can start a request before it has finished the last one.
    """

    control = Control.SCHEDULED

    def start(self, parameters, flaws):
        """Begin a new run."""
        return Session(parameters["duplicating"])

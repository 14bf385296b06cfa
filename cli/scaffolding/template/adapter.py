"""The adapter: makes the code take the steps of the spec, and reports the code's state."""

from election import Ask, Vote
from server import Server

from quorate.harness.system import Network, System, host, latency

MESSAGES = {"ask": Ask, "vote": Vote}


class Adapter(System):
    """One method for each action. Quorate takes `lose` and `reboot` by itself.

    Add `concurrent = True` if a server can start a request before it has finished the last one.
    """

    network = Network()  # holds each message until the spec delivers or loses it

    def setup(self):
        """Make what outlasts a crash."""
        self.disks = {}

    @host(each="servers")
    def servers(self, name):
        """Start a server from its disk, at first and after each crash."""

        async def save(vote):
            await latency()  # A crash or another step may come first.
            self.disks[name] = vote

        def send(kind, to):
            self.network.send(MESSAGES[kind](name, to))

        peers = [other for other in self.servers if other != name]
        return Server(name, peers, self.disks.get(name), save, send)

    async def stand(self, server):
        """Take the action `stand`. A node of the spec arrives as its name."""
        await self.servers[server].on_timeout()

    async def answer(self, message):
        """Deliver an `Ask`."""
        await self.servers[message.to].on_ask(message.sender)

    async def count(self, message):
        """Deliver a `Vote`."""
        await self.servers[message.to].on_vote(message.sender)

    def project(self):
        """Return the code's state, under the names of the spec's variables."""
        return {
            "voted_for": self.servers.each(lambda server: server.voted_for),
            "votes": self.servers.each(lambda server: server.votes),
        }

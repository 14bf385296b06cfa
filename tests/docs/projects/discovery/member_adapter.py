from discovery import Greeting
from member import Member

from quorate.harness.system import Network, System, host


class Adapter(System):
    network = Network()

    @host(each="members")
    async def members(self, name):
        addresses = {member: ("127.0.0.1", 7001 + n) for n, member in enumerate(self.members)}
        member = Member(name, {peer: at for peer, at in addresses.items() if peer != name})
        await member.start(addresses[name])
        return member

    def intercept(self, sender, to, data):
        self.network.send(Greeting(data.startswith(b"welcome"), sender, to), data)

    def greet(self, member):
        self.fire(self.members[member].greet)

    def project(self):
        return {"known": self.members.each(lambda member: member.known)}

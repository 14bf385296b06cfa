import asyncio

from discovery import Greeting
from member import Member

from quorate.harness import Control, Host

SWITCH = ("127.0.0.1", 7000)


class SteppedMember(Member):
    async def pause(self):
        self.timer = asyncio.Event()
        await self.timer.wait()


class Session(asyncio.DatagramProtocol):
    async def begin(self, initial):
        self.nodes = {node.name: node for node in initial["known"]}
        self.addresses = {name: ("127.0.0.1", 7001 + n) for n, name in enumerate(self.nodes)}
        self.held = {}  # the bytes of each message in the spec's network
        self.members = {}
        loop = asyncio.get_running_loop()
        self.socket, _ = await loop.create_datagram_endpoint(lambda: self, local_addr=SWITCH)
        for name in self.nodes:
            await self.boot(name)

    async def boot(self, name):
        peers = {peer: SWITCH for peer in self.nodes if peer != name}
        with Host(name):
            self.members[name] = SteppedMember(name, peers)
            await self.members[name].start(self.addresses[name])

    def datagram_received(self, data, address):
        kind, sender, to = data.decode().split()
        self.held[Greeting(kind == "welcome", self.nodes[sender], self.nodes[to])] = data

    async def apply(self, label, before, after):
        match label.action, dict(label.parameters):
            case "greet", {"member": member}:
                self.members[member.name].timer.set()
            case "hear", {"message": message}:
                self.socket.sendto(self.held.pop(message), self.addresses[message.to.name])
            case "lose", {"message": message}:
                del self.held[message]
            case "reboot", {"member": member}:
                Host(member).crash()
                await self.boot(member.name)
        await asyncio.sleep(60)  # until the nodes have reacted

    def project(self):
        known = {
            self.nodes[name]: {self.nodes[peer] for peer in member.known}
            for name, member in self.members.items()
        }
        return {"known": known, "network": set(self.held)}

    def close(self):
        self.socket.close()
        for member in self.members.values():
            member.socket.close()


class Adapter:
    control = Control.SCHEDULED

    def start(self, parameters, flaws):
        return Session()

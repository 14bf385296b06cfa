import asyncio


class Member(asyncio.DatagramProtocol):
    def __init__(self, name, peers):
        self.name = name
        self.peers = peers  # the address of each
        self.known = set()

    async def start(self, address):
        loop = asyncio.get_running_loop()
        self.socket, _ = await loop.create_datagram_endpoint(lambda: self, local_addr=address)
        self.task = asyncio.create_task(self.greet())

    async def greet(self):
        while True:
            await asyncio.sleep(5)
            for peer in self.peers.keys() - self.known:
                self.send("hello", peer)

    def datagram_received(self, data, address):
        kind, sender, _ = data.decode().split()
        if kind == "hello":
            self.send("welcome", sender)
        self.known.add(sender)

    def send(self, kind, peer):
        self.socket.sendto(f"{kind} {self.name} {peer}".encode(), self.peers[peer])

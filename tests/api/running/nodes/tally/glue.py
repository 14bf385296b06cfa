"""A right server for tally.py, and one for each way to fail."""

import asyncio
import itertools
from typing import ClassVar

from quorate.harness.nodes import PlainNode, SocketNode

MARKUP = "<script>[red]\x1b[2J"


class Right(PlainNode):
    def start(self):
        self.count = self.stored or 0
        self.set_timer("gossip", 100)

    def keep(self, count):
        self.count = count
        self.store(count)

    def request(self, request):
        self.keep(self.count + 1)
        self.send(self.peers[0], {"count": self.count, "text": MARKUP})

    def receive(self, sender, message):
        self.keep(max(self.count, message["count"]))

    def timeout(self, timer):
        self.set_timer(timer, 100)
        if "expires" in self.flaws:
            self.keep(0)

    def state(self):
        return {"count": self.count}


class Races(Right):
    """Two writes that overlap share one buffer."""

    def request(self, request):
        self.buffer = self.count + 1
        self.work(self.flush)

    def flush(self):
        self.keep(self.buffer)
        self.buffer = 0


class Overwrites(Right):
    def receive(self, sender, message):
        self.keep(-1)


class Expires(Right):
    ticks = 0

    def timeout(self, timer):
        super().timeout(timer)
        self.ticks += 1
        if self.ticks >= 4:
            self.keep(0)


class Panics(Right):
    def receive(self, sender, message):
        raise RuntimeError(MARKUP)


class Idle(Right):
    def request(self, request):
        pass


class Lies(Right):
    options: ClassVar = {"answers": "counter"}

    def request(self, request):
        super().request(request)
        if request.action == "read":
            request.answer(-7)


class Alone(Right):
    def request(self, request):
        self.keep(self.count + 1)


class Random(Right):
    lives = itertools.count()

    def start(self):
        super().start()
        self.keep(self.count + next(self.lives))


class OnlyTwo(Right):
    def timeout(self, timer):
        assert len(self.nodes) == 2
        super().timeout(timer)


class Mute(Right):
    def state(self):
        return {}


class HidesCount(Right):
    def state(self):
        return {"spare": 0}


class Demanding(Right):
    options: ClassVar = {"restarts": False, "needs": ["order"], "skip": ["natural", "counts_again"]}


class Dials(SocketNode):
    """Opens a connection for each request, and fails at the second that it accepts."""

    options: ClassVar = {"restarts": False, "needs": ["order"], "skip": ["counts_again"]}
    accepted = 0

    async def start(self):
        self.server = await asyncio.start_server(self.serve, *self.address)

    def serve(self, reader, writer):
        self.accepted += 1

    async def request(self, request):
        _, writer = await asyncio.open_connection(*self.peer_addresses[0])
        writer.close()

    def state(self):
        return {"count": -1 if self.accepted > 1 else 0}


class IdleWithoutRule(Idle):
    options: ClassVar = {"skip": ["counts_again"]}


class Update:
    def __init__(self, count):
        self.count = count


class SendsObjects(Overwrites):
    def send(self, to, message):
        super().send(to, Update(message["count"]))


class OnlyReads(HidesCount):
    options: ClassVar = {"answers": "counter"}

    def request(self, request):
        if request.action == "read":
            request.answer(0)


class NeverRead(Right):
    options: ClassVar = {"answers": "counter"}

    def request(self, request):
        if request.action != "read":
            super().request(request)
            request.answer()


class DropsAJob(Dials):
    job = None

    async def request(self, request):
        self.job = self.job or asyncio.create_task(self.flush())

    async def flush(self):
        raise RuntimeError("the disk is full")

import asyncio

from quorate.harness import Control, StepRefused
from quorate.language import Spec, request, require


class Echo(Spec):
    ping: bool = True  # in flight
    pong: bool = False  # in flight
    done: bool = False

    @request
    def answer(self) -> None:
        require(self.ping)
        self.ping, self.pong = False, True

    @request
    def hear(self) -> None:
        require(self.pong)
        self.pong, self.done = False, True


class Session:  # right: each message is handled once, and a missing one is refused
    def __init__(self):
        self.state = {"ping": True, "pong": False, "done": False}

    async def apply(self, label, before, after):
        taken, made = ("ping", "pong") if label.action == "answer" else ("pong", "done")
        if not self.state[taken]:
            raise StepRefused("no such message")
        self.state[taken] = False
        await asyncio.sleep(0.001)
        self.state[made] = True

    def project(self):
        return dict(self.state)

    def close(self): ...


class Adapter:
    control = Control.SCHEDULED
    concurrent = True

    def start(self, parameters, flaws):
        return Session()

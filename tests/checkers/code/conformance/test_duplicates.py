"""A duplicate that arrives during the first one's write must not be acknowledged before it ends."""

import asyncio
import shutil
from dataclasses import dataclass

import pytest

from quorate.checkers.code.conformance.crashes.search import CrashTester
from quorate.checkers.code.conformance.graph import SpecGraph
from quorate.checkers.code.conformance.moves import edge_coverage
from quorate.checkers.code.conformance.plan.rounds import Amount
from quorate.checkers.specs.explorer.queries.graph import graph_of
from quorate.harness import Control, Host
from quorate.language import Spec, crash, deliver, request, require
from quorate.language.instance import instantiate
from quorate.models.environment import UnorderedNetwork
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate

__all__ = ["intercepted_once", "own_imports", "quorate"]

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("no_lines_are_blamed")]


@dataclass(frozen=True)
class Offer: ...


@dataclass(frozen=True)
class Ack: ...


class Stored(Spec):
    stored: bool = False

    @crash
    def reboot(self) -> None: ...


class ByRequest(Stored):
    @request
    def put(self) -> None:
        self.stored = True


class ByMessage(UnorderedNetwork[Offer | Ack], Stored):
    @request
    def offer(self) -> None:
        self.send(Offer())

    @deliver
    def put(self, message: Offer) -> None:
        self.receive(message)
        self.stored = True
        self.send(Ack())


class WritesAgain:
    def __init__(self, disk, acknowledge):
        self.disk = disk
        self.acknowledge = acknowledge
        self.seen = disk["stored"]

    async def write(self):
        await asyncio.sleep(0.001)
        self.disk["stored"] = True

    async def put(self):
        await self.write()
        self.acknowledge()


class TrustsItsMemory(WritesAgain):
    async def put(self):
        if not self.seen:
            self.seen = True
            await self.write()
        self.acknowledge()


class DropsIt(WritesAgain):
    is_writing = False

    async def put(self):
        if not self.is_writing:
            self.is_writing = True
            await super().put()
            self.is_writing = False


@dataclass
class Session:
    kind: type
    has_network: bool

    def begin(self, initial):
        self.disk = {"stored": False}
        self.network = set()
        self.boot()

    def boot(self):
        self.server = self.kind(self.disk, lambda: self.network.add(Ack()))

    async def apply(self, label, before, after):
        match label.action:
            case "offer":
                self.network.add(Offer())
            case "put":
                await self.server.put()
            case "lose":
                self.network.remove(dict(label.parameters)["message"])
            case "reboot":
                self.boot()

    def project(self):
        return self.disk | ({"network": self.network} if self.has_network else {})

    def close(self): ...


@dataclass
class Adapter:
    kind: type = WritesAgain
    control = Control.SCHEDULED
    concurrent = True

    def start(self, parameters, flaws):
        return Session(self.kind, "duplicating" in parameters)


@pytest.mark.parametrize(
    ("spec", "server", "is_right"),
    [
        (ByMessage, WritesAgain, True),
        (ByMessage, TrustsItsMemory, False),
        (ByMessage, DropsIt, True),
        (ByRequest, WritesAgain, True),
        (ByRequest, TrustsItsMemory, False),
        (ByRequest, DropsIt, False),  # its return is the answer
    ],
)
def test_a_crash_takes_nothing_that_a_duplicate_has_acknowledged(spec, server, is_right):
    instance = instantiate(spec, {"duplicating": True} if spec is ByMessage else {}, ())
    graph = SpecGraph(found := graph_of(instance), edge_coverage(found), beyond=False)
    coverage, group = CrashTester(instance, Adapter(server), ()).searched(
        graph, Amount(60, is_whole=True)
    )
    assert coverage.crashes
    assert group is None if is_right else "has relied on a change" in group.first.reason


@pytest.mark.parametrize("lossy", ["false", "true"])
def test_a_pass_says_if_the_spec_never_loses_what_a_crash_leaves_unsent(quorate, lossy):
    shutil.copy(__file__, "store.py")
    settings = "--set", "duplicating=true", "--set", f"lossy={lossy}", "--stages", "crashes"
    against = "--against", "store.py:Adapter"
    ran = quorate("conform", "store.py:ByMessage", *against, *settings, "--json", "-")
    said = bool(ran.omissions("unsent_message"))
    assert (ran.status, said) == (0, lossy == "false"), ran.out + ran.err


class ByChannel(Stored):
    """The delivery names a channel, and not its message."""

    links: dict[bool, list[Ack]] = {False: [], True: []}  # noqa: RUF012

    @request
    def put(self) -> None:
        require(not self.stored)
        self.stored = True
        self.links[True].append(Ack())

    @deliver
    def take(self, link: bool) -> None:
        require(len(self.links[link]) > 0)
        self.links[link] = self.links[link][1:]


class ChannelSession:
    def __init__(self):
        self.stored = False
        self.links = {False: [], True: []}

    async def apply(self, label, before, after):
        if label.action == "put" and not self.stored:
            with Host("server"):
                await asyncio.sleep(0.001)
                self.stored = True
                await asyncio.sleep(0.001)
                self.links[True].append(Ack())
        elif label.action == "take":
            self.links[True].pop(0)
        elif label.action == "reboot":
            Host("server").crash()

    def project(self):
        return vars(self)

    def close(self): ...


class ChannelAdapter(Adapter):
    def start(self, parameters, flaws):
        return ChannelSession()


def test_a_crash_may_lose_a_message_in_the_channel_that_a_delivery_names():
    instance = instantiate(ByChannel, {}, ())
    graph = SpecGraph(found := graph_of(instance), edge_coverage(found), beyond=False)
    coverage, group = CrashTester(instance, ChannelAdapter(), ()).searched(
        graph, Amount(60, is_whole=True)
    )
    assert coverage.crashes
    assert group is None

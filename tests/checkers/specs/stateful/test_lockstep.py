"""Implementations that take every run with the spec: plain classes, and a server on a socket."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
from hypothesis import settings
from hypothesis.stateful import invariant as also

from quorate.api.running import replay
from quorate.checkers.result import Verdict
from quorate.checkers.specs.stateful.findings import CONFORMANCE, ImplementationUnderTest
from quorate.checkers.specs.stateful.machine import SpecMachine, state_machine
from quorate.checkers.specs.stateful.search import RandomSearchLimits, search
from quorate.checkers.specs.stateful.target import (
    ImplementationDiverged,
    PoorCoverageWarning,
    PropertyViolated,
)
from quorate.harness import Control, NondeterministicStep, StepRefused
from quorate.language import (
    Node,
    Nodes,
    Set,
    Spec,
    empty,
    flaw,
    instantiate,
    invariant,
    request,
    require,
)
from quorate.language.values.labels import Label

pytestmark = pytest.mark.slow


class Lease(Spec):
    """A server lends a lock to one client at a time."""

    clients: Nodes
    generous: bool = flaw("the server lends what it has lent")
    holders: Set[Node] = empty()

    @request
    def lend(self, client: Node) -> None:
        require(client not in self.holders)
        require(self.generous or self.holders == set())
        self.holders.add(client)

    @request
    def give_back(self, client: Node) -> None:
        require(client in self.holders)
        self.holders.remove(client)

    @invariant
    def exclusive(self) -> bool:
        return len(self.holders) <= 1


# -- a server, and clients that talk to it over sockets --------------------------------------------


class Server:
    """Lends a lock to whoever asks first; a tired one forgets the third return."""

    def __init__(self, tired: bool) -> None:
        self.tired = tired
        self.owner = ""
        self.returns = 0

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while line := await reader.readline():
            word, name = line.decode().split()
            free = not self.owner if word == "lend" else self.owner == name
            if free:
                self.returns += word == "give_back"
                if word == "lend":
                    self.owner = name
                elif not (self.tired and self.returns == 3):
                    self.owner = ""
            writer.write(b"yes\n" if free else b"no\n")
            await writer.drain()
        writer.close()


class Session:
    def __init__(self, served: Server, listening: asyncio.Server) -> None:
        self.served = served
        self.listening = listening
        self.lines: dict[str, tuple[asyncio.StreamReader, asyncio.StreamWriter]] = {}
        self.nodes: dict[str, Node] = {}

    async def apply(
        self, label: Label, before: Mapping[str, Any], after: Mapping[str, Any]
    ) -> None:
        ((_, client),) = label.parameters
        if client.name not in self.lines:
            address = self.listening.sockets[0].getsockname()
            self.lines[client.name] = await asyncio.open_connection(*address)
            self.nodes[client.name] = client
        reader, writer = self.lines[client.name]
        writer.write(f"{label.action} {client.name}\n".encode())
        if await reader.readline() == b"no\n":
            raise StepRefused(f"lent to {self.served.owner}")

    async def project(self) -> Mapping[str, Any]:
        owner = self.served.owner
        return {"holders": {self.nodes[owner]} if owner else set()}

    async def close(self) -> None:
        for _, writer in self.lines.values():
            writer.close()
            with contextlib.suppress(ConnectionError):
                await writer.wait_closed()
        self.listening.close()
        await self.listening.wait_closed()


class Network:
    control = Control.PROCESS_NETWORK

    def __init__(self, tired: bool = False) -> None:
        self.tired = tired

    async def start(self, parameters: Mapping[str, Any], flaws: tuple[str, ...]) -> Session:
        served = Server(self.tired)
        return Session(served, await asyncio.start_server(served.serve, "127.0.0.1", 0))


LEASE = instantiate(Lease, {"clients": 2})


def test_a_server_that_keeps_to_the_spec_does_all_that_is_drawn() -> None:
    result = search(
        LEASE,
        budget=RandomSearchLimits(runs=30, length=15),
        against=ImplementationUnderTest(Network()),
    )
    assert (result.verdict, result.violations) == (Verdict.INCONCLUSIVE, ())


def test_a_server_that_does_not_is_found_out_in_as_few_steps_as_possible() -> None:
    result = search(
        LEASE,
        budget=RandomSearchLimits(runs=30, length=15),
        against=ImplementationUnderTest(Network(tired=True)),
    )
    (violation,) = result.violations
    assert (result.verdict, violation.kind) == (Verdict.VIOLATED, CONFORMANCE)
    assert violation.trace is not None
    assert [one.action for one in violation.trace.labels] == ["lend", "give_back"] * 3
    assert "differ in holders" in violation.message


# -- state machines --------------------------------------------------------------------------------


class Plain:
    """A lock without an adapter."""

    def __init__(self) -> None:
        self.holders: set[Node] = set()

    def lend(self, client: Node) -> None:
        if self.holders:
            raise ValueError("lent")
        self.holders.add(client)

    async def give_back(self, client: Node) -> None:
        self.holders.remove(client)


class Sticky(Plain):
    """One that the first client never gets rid of."""

    async def give_back(self, client: Node) -> None:
        if client.index:
            self.holders.remove(client)


def run(machine: type[SpecMachine], examples: int = 15) -> None:
    """The test that pytest would collect."""
    case = machine.TestCase
    case.settings = settings(case.settings, max_examples=examples, stateful_step_count=20)
    case("runTest").debug()


@pytest.mark.parametrize("implementation", [None, Plain, Network()])
def test_a_test_of_what_is_right_passes(implementation: Any) -> None:
    run(state_machine(Lease, clients=2, against=implementation, folder=None))


def test_a_failing_test_is_told_as_code_that_fails(tmp_path: Path) -> None:
    machine = state_machine(Lease, clients=3, flaws=("generous",), folder=tmp_path)
    with pytest.raises(PropertyViolated, match="exclusive") as raised:
        run(machine)
    told = str(raised.value)
    code = told[told.index("from ") : told.index("replay: ")]
    assert code.count("spec.lend") == 2
    names: dict[str, Any] = {}
    exec(code.replace(f"from {Lease.__module__} import Lease", ""), {"Lease": Lease}, names)
    assert not names["spec"].exclusive()
    (trace,) = tmp_path.iterdir()
    assert f"quorate replay {trace}" in told
    assert replay.run(replay.load(trace), against=None).as_expected


@pytest.mark.parametrize("implementation", [Sticky, Network(tired=True)])
def test_an_implementation_that_parts_fails_the_test(implementation: Any) -> None:
    with pytest.raises(ImplementationDiverged, match="differ in holders") as raised:
        run(state_machine(Lease, clients=2, against=implementation, folder=None), 40)
    assert "+++ implementation" in str(raised.value)


def test_a_subclass_can_ask_for_more() -> None:
    class Never(state_machine(Lease, clients=2, folder=None)):  # type: ignore[misc]
        @also()
        def nobody(self) -> None:
            assert not self.state["holders"]

    with pytest.raises(AssertionError, match="assert not"):
        run(Never)


def test_an_implementation_that_leaves_things_open_is_no_pass_without_a_word() -> None:
    class Moody(Plain):
        def lend(self, client: Node) -> None:
            raise NondeterministicStep("it depends")

    with pytest.warns(PoorCoverageWarning, match="not compared to the end: .*it depends"):
        run(state_machine(Lease, clients=2, against=Moody, folder=None))


def test_a_test_that_saw_little_warns() -> None:
    machine = state_machine(Lease, clients=2, folder=None)
    machine.TestCase.settings = settings(machine.TestCase.settings, stateful_step_count=1)
    with pytest.warns(PoorCoverageWarning, match="never taken: give_back"):
        machine.TestCase("runTest").debug()

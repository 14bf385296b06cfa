"""Runs that a campaign chooses on purpose: held steps, repeated reads, long waits, and patterns."""

import asyncio
from random import Random

import pytest

from quorate.checkers.code.conformance.larger.aiming import PatternSearch
from quorate.checkers.code.conformance.larger.steppers import NativeStepper
from quorate.harness.system import StepRefused, System, host
from quorate.language import Spec, action, instantiate, invariant, request, require, within
from quorate.support.limits import NO_DEADLINE

pytestmark = pytest.mark.slow


class Register(Spec):
    value: int = 0

    @request
    def write(self) -> None:
        within(self.value < 1)
        self.value += 1

    @request
    def read(self) -> int:
        return self.value

    @invariant
    def natural(self) -> bool:
        return self.value >= 0


class Cached:
    """A write takes much longer than a read, so side by side the read always ends first."""

    def __init__(self, checks):
        self.checks = checks
        self.stored = 0
        self.cache = None

    async def write(self):
        for _ in range(8):
            await asyncio.sleep(0.001)
        self.stored += 1
        self.cache = None

    async def read(self):
        if self.cache is not None:
            return self.cache
        value = self.stored
        await asyncio.sleep(0.001)
        if value == self.stored or not self.checks:
            self.cache = value
        return value


@pytest.mark.parametrize("checks", [True, False])
def test_a_read_stands_still_during_a_write_and_is_asked_again(tested, checks):
    class Adapter(System):
        concurrent = True

        @host
        def server(self):
            return Cached(checks)

        async def write(self):
            await self.server.write()

        async def read(self):
            return await self.server.read()

        def project(self):
            return {"value": self.server.stored}

    groups = tested(Register, Adapter, stages=["overlaps"], options={"schedules": 30}).groups
    saved = [group.trace.meta.overlap for group in groups]
    found = [(x.resource, [step.action for step in x.then]) for x in saved]
    assert found == ([] if checks else [("held awaits", ["read"])])


def test_tasks_still_begin_in_the_order_of_their_making(tested):
    class Saver:
        value = stored = 0

        def __init__(self):
            self.lock = asyncio.Lock()

        async def write(self):
            self.value += 1
            await asyncio.shield(self.save(self.value))

        async def save(self, value):
            async with self.lock:
                await asyncio.sleep(0.001)
                self.stored = value

    class Adapter(System):
        concurrent = True

        @host
        def server(self):
            return Saver()

        async def write(self):
            await self.server.write()

        def project(self):
            return {"value": self.server.stored}

    class Writes(Spec):
        value: int = 0

        @request
        def write(self) -> None:
            within(self.value < 2)
            self.value += 1

    assert not tested(Writes, Adapter, stages=["overlaps"], options={"schedules": 30}).groups


class Backup(Spec):
    """A copy, once begun, takes the value that there is at its end."""

    value: int = 0
    is_copying: bool = False
    copied: int = -1

    @action
    def write(self) -> None:
        within(self.value < 5)
        self.value += 1

    @action
    def begin(self) -> None:
        require(not self.is_copying and self.copied < 0)
        self.is_copying = True

    @action
    def end(self) -> None:
        require(self.is_copying)
        self.is_copying = False
        self.copied = self.value

    @invariant
    def is_past(self) -> bool:
        return self.copied <= self.value


class Copier:
    def __init__(self, patience):
        self.patience = patience
        self.value = 0
        self.copied = -1
        self.ended = None

    async def copy(self):
        self.ended = asyncio.Event()
        first = self.value
        await self.ended.wait()
        self.ended = None
        self.copied = min(self.value, first + self.patience)


@pytest.mark.parametrize("patience", [5, 4])
def test_a_task_begins_early_and_goes_on_late(tested, patience):
    class Adapter(System):
        @host
        def server(self):
            return Copier(patience)

        def write(self):
            self.server.value += 1

        def begin(self):
            self.spawn(self.server.copy)

        def end(self):
            if self.server.ended is None:
                raise StepRefused("no copy")
            self.server.ended.set()

        def project(self):
            server = self.server
            return {"value": server.value, "copied": server.copied}

    runs = [[step.action for step in x.trace.labels] for x in tested(Backup, Adapter).groups]
    assert runs == ([] if patience == 5 else [["begin", *["write"] * 5, "end"]])


class Election(Spec):
    term: int = 0
    length: int = 0
    has_voted: bool = False

    @action
    def wait(self) -> None:
        within(self.term < 7)
        self.term += 1

    @action
    def append(self) -> None:
        within(self.length < 7)
        self.length += 1

    @action
    def vote(self) -> None:
        if self.term > 1 or (self.term == 1 and self.length >= 6):
            self.has_voted = True


def test_the_search_reaches_each_way_in_which_two_comparisons_come_out():
    stepper = NativeStepper(instantiate(Election), ())
    outcomes = set()
    for _, moves in PatternSearch(stepper, (), Random(0)).ways(40, NO_DEADLINE):
        if stepper.actions[moves[-1].action] == "vote":
            term, length, _ = stepper.values(moves[-1].target)
            outcomes.add(((term > 1) - (term < 1), (length > 6) - (length < 6)))
    assert len(outcomes) == 9

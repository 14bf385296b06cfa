"""A `System` follows several keys, in random runs and in crashes and overlaps."""

import pytest

from quorate.harness.system import Network, System, current_key, host, latency
from quorate.language import Set, Spec, crash, deliver, empty, invariant, request, require, within


class Counter(Spec):
    count: int = 0
    notices: Set[int] = empty()

    @request
    def add(self) -> None:
        within(self.count < 2)
        self.count += 1
        self.notices.add(self.count)

    @deliver
    def notice(self, count: int) -> None:
        require(count in self.notices)
        self.notices.remove(count)

    @crash
    def reboot(self) -> None:
        self.notices.clear()

    @invariant
    def are_past(self) -> bool:
        return all(count <= self.count for count in self.notices)


class Store:
    def __init__(self, disk):
        self.disk = disk

    async def add(self, key):
        await latency()
        self.disk[key] = self.disk.get(key, 0) + 1


class SharesOneCount(Store):
    async def add(self, key):
        await super().add(key)
        self.disk.update(dict.fromkeys(self.disk, self.disk[key]))


class WritesOldOthers(Store):
    async def add(self, key):
        others = {other: count for other, count in self.disk.items() if other != key}
        await super().add(key)
        self.disk.update(others)


class MovesOthersAside(Store):
    """Only a crash shows it, since the adapter waits for the end of an overlap."""

    async def add(self, key):
        others = {other: self.disk.pop(other) for other in set(self.disk) - {key}}
        await super().add(key)
        self.disk.update(others)


def adapter_of(store):
    class Adapter(System):
        concurrent = True
        shared_steps = ()
        notices = Network()

        def setup(self):
            self.disk = {}

        @host
        def server(self):
            return store(self.disk)

        async def add(self):
            await self.server.add(current_key())
            self.notices.send(self.disk[current_key()])

        def notice(self):
            pass

        def project(self):
            return {"count": self.disk.get(current_key(), 0)}

    return Adapter


@pytest.fixture(autouse=True)
def counts(monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=9,crashes=24,schedules=40,guard_steps=0")


@pytest.mark.slow
def test_right_code_passes_with_the_messages_of_each_key_apart(tested):
    found = tested(Counter, adapter_of(Store), stages=None)
    assert (found.groups, found.reasons, found.larger.keys) == ((), (), 3)
    assert "on two keys" in found.tried


def test_the_thread_of_a_plain_method_knows_its_key(tested):
    class Adapter(adapter_of(Store)):
        threaded = True
        concurrent = False

        def add(self):
            self.disk[current_key()] = self.disk.get(current_key(), 0) + 1
            self.notices.send(self.disk[current_key()])

    assert not tested(Counter, Adapter, stages=["larger"]).groups


@pytest.mark.slow
def test_a_shared_step_is_not_given_to_the_second_key(tested):
    class Swept(Counter):
        @request
        def sweep(self) -> None:
            self.count = 0

    class Adapter(adapter_of(Store)):
        shared_steps = ("sweep",)

        async def sweep(self):
            await latency()
            self.disk.clear()

    assert not [x.first.reason for x in tested(Swept, Adapter, stages=["overlaps"]).groups]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("store", "stage", "words"),
    [
        (SharesOneCount, "larger", "has changed count of key"),
        (WritesOldOthers, "overlaps", "and its own key gets a wrong value of `count`"),
        (MovesOthersAside, "crashes", "damages `count` of another key"),
    ],
)
def test_a_mistake_needs_the_second_key(tested, store, stage, words):
    (group,) = tested(Counter, adapter_of(store), stages=[stage]).groups
    assert words in group.first.reason
    with_one_key = adapter_of(store)
    del with_one_key.shared_steps
    assert not tested(Counter, with_one_key, stages=[stage]).groups

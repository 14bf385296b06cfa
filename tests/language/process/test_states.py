"""The variables and actions that processes become, and what crashes do to them."""

from typing import Annotated, Generic

import pytest

from quorate.language import (
    Node,
    Nodes,
    Spec,
    SpecErrors,
    UsageError,
    between,
    crash,
    instantiate,
    invariant,
    parameter,
    part,
    point,
    process,
    request,
    timeout,
)
from quorate.language.base.kinds import Kind
from quorate.models.environment import CrashRestart
from quorate.models.environment.nodes import N
from quorate.tests.language.process.elsewhere import last_seen
from quorate.tests.reference_search import reference_search


class Server(Node):
    pass


def searched(spec, **parameters):
    """The states by variable, and the search, with CPython beside the compiled spec."""
    instance = instantiate(spec, parameters)
    found = reference_search(instance.reference(), instance.ir.properties)
    assert found.complete
    names = [one.name for one in instance.ir.variables]
    return [dict(zip(names, state, strict=True)) for state in found.states], found


class Forgets(Spec):
    total: int = 0

    @process(kind=request)
    async def job(self):
        brief = 5
        kept: Annotated[int, between(0, 9)] = brief + 1
        await point("first")
        self.total = kept
        await point("second", kind=timeout)
        kept = 7
        self.total = kept


class Watches(Forgets):
    @invariant
    def sees(self):
        return self.job.at("start") or self.job.brief == 5


@pytest.mark.slow
def test_dead_locals_are_no_part_of_the_state():
    states, _ = searched(Forgets)
    assert [(one["job_pc"], one["job_kept"]) for one in states] == [
        ("start", None),
        ("first", 6),
        ("second", None),
        ("ended", None),
    ]
    assert "job_brief" not in states[0]


def test_a_local_that_a_property_reads_stays():
    states, found = searched(Watches)
    assert [one["job_brief"] for one in states] == [None, 5, 5, 5]
    assert not found.violated


def test_steps_have_the_kind_of_the_point_that_they_leave():
    kinds = {one.name: one.kind for one in instantiate(Forgets).ir.actions}
    assert [kinds[f"job_{name}"] for name in ("start", "first", "second")] == [
        Kind.REQUEST,
        Kind.INTERNAL,
        Kind.TIMEOUT,
    ]


class Waits(Forgets):
    @process
    async def waiter(self):
        await point(until=lambda: self.total == 6)


@pytest.mark.slow
def test_it_is_a_deadlock_only_if_some_process_has_not_ended():
    assert not searched(Forgets)[1].deadlocks
    assert len(searched(Waits)[1].deadlocks) == 1


class Shorter(Forgets):
    @process
    async def job(self):
        await point("second")


def test_an_override_takes_points_away():
    assert [one.name for one in instantiate(Shorter).ir.actions] == [
        "job_second",
        "processes_ended",
    ]
    assert len(searched(Shorter)[0]) == 2


class Writers(CrashRestart[N], Generic[N]):
    writes: int = 0

    @process
    async def again(self, node: N):
        seen = self.writes
        await point("write")
        self.writes = seen + 1

    @process(on_crash="end")
    async def once(self, twin: bool, node: N):
        await point()


class Crashes(Writers[Server]):
    servers: Nodes[Server] = parameter(1)


@pytest.mark.slow
@pytest.mark.parametrize("crash_stop", [False, True])
def test_a_crash_restarts_or_ends_the_processes_of_its_node(crash_stop):
    states, found = searched(Crashes, crash_stop=crash_stop)
    down = [one for one in states if not all(one["up"].values())]
    assert {pc for one in down for pc in one["again_pc"].values()} == {
        "ended" if crash_stop else "start"
    }
    assert {pc for one in down for pc in one["once_pc"].values()} == {"ended"}
    assert {seen for one in down for seen in one["again_seen"].values()} == {None}
    assert max(one["writes"] for one in states) == (1 if crash_stop else 2)
    assert not found.deadlocks


class OwnCrash(Crashes):
    @crash
    def crash_node(self, node: Server):
        self.up[node] = False


def test_a_crash_must_not_forget_the_processes():
    with pytest.raises(SpecErrors, match="would leave the node's processes as they are"):
        instantiate(OwnCrash)


class Store(Spec):
    value: int = 0

    async def read(self):
        await point("read")
        return self.value

    @process
    async def sweeper(self):
        self.value = await self.read() + 1


class TwoStores(Spec):
    cache = part(Store)
    disk = part(Store)

    @process
    async def copier(self):
        self.cache.value = await self.disk.read()

    @invariant
    def behind(self):
        return self.cache.value <= self.disk.value or self.cache.sweeper.ended()


@pytest.mark.slow
def test_a_part_brings_its_processes_and_helpers():
    states, found = searched(TwoStores)
    assert {(one["cache_value"], one["disk_value"]) for one in states} >= {(2, 1), (1, 0)}
    assert not found.violated


class Overwrites(Spec):
    total: int = 0

    @process
    async def job(self):
        seen = 1
        await point()
        self.total, seen = seen, 2
        await point()


class WatchesFromAfar(Overwrites):
    @invariant
    def sees(self):
        return last_seen(self) != 3


@pytest.mark.slow
def test_a_local_that_a_function_of_another_file_reads_is_kept():
    states, _ = searched(WatchesFromAfar)
    assert [one["job_seen"] for one in states] == [None, 1, 2, 2]


def test_a_local_that_is_not_kept_cannot_be_read_in_a_roundabout_way():
    with pytest.raises(UsageError, match="seen is not kept everywhere"):
        last_seen(Overwrites())


class Aborts(Spec):
    tries: int = 0
    is_late: bool = False

    def abort_all(self):
        for one in (False, True):
            self.job.stop(one)

    @process
    async def job(self, me: bool):
        await point("begin")
        if self.tries < 2:
            self.tries += 1
            self.job.reset(me)
        await point("abort")
        self.abort_all()
        await point("late")
        self.is_late = True


def test_a_process_that_stops_or_resets_itself_stays_where_it_was_put():
    states, _ = searched(Aborts)
    places = {(one["tries"], place) for one in states for place in one["job_pc"].values()}
    assert places == {(0, "begin"), (1, "begin"), (2, "begin"), (2, "abort"), (2, "ended")}

"""Random runs of code in instances that are larger than those whose graph is walked."""

import subprocess
import sys
import threading
from functools import cache
from typing import Annotated

import pytest

from quorate.benchmarks.mistakes.planting import planted, project_named
from quorate.checkers.code.conformance import conform
from quorate.checkers.code.conformance.larger import RUNS, drawing, run_larger
from quorate.checkers.code.conformance.larger.sizes import InstanceSizes
from quorate.checkers.code.conformance.larger.steppers import InterpretedStepper
from quorate.checkers.code.conformance.result import LargerCoverage
from quorate.harness import IGNORE, Control, StepRefused
from quorate.harness.replay import follow, replay
from quorate.language import (
    Node,
    Nodes,
    Spec,
    assume,
    between,
    invariant,
    parameter,
    request,
    require,
    timeout,
    within,
)
from quorate.language.bound_parameters import bound_names
from quorate.language.cpython_fallback import under_cpython
from quorate.language.instance import instantiate
from quorate.support.limits import Deadline
from quorate.support.omissions import OmissionKind
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.depth import by_depth, shallow_cases, when_deep
from quorate.traces.trace import Outcome

__all__ = ["intercepted_once"]


class Ballot(Spec):
    """Clients append records, and vote until a majority has."""

    clients: Nodes
    max_records: int = parameter(1)
    max_tries: int = parameter(1)

    log: list[int] = []  # noqa: RUF012
    read: int = 0
    votes: set[Node] = set()  # noqa: RUF012
    decided: bool = False
    tries: int = 0
    failed: bool = False

    @request
    def append(self) -> None:
        within(len(self.log) < self.max_records)
        self.log.append(len(self.log))

    @request
    def consume(self) -> None:
        self.read = len(self.log)

    @request
    def vote(self, client: Node) -> None:
        self.votes.add(client)
        self.decided = 2 * len(self.votes) > len(self.clients)

    @timeout
    def retry(self) -> None:
        require(self.tries < self.max_tries)
        self.tries += 1

    @timeout
    def give_up(self) -> None:
        require(self.tries == self.max_tries)
        self.failed = True


class Right:
    """Code that is its own adapter and session."""

    control = Control.IN_PROCESS

    def start(self, parameters, flaws):
        session = type(self)()
        session.log = []
        session.read = 0
        session.votes = set()
        session.decided = False
        session.tries = 0
        session.failed = False
        session.parameters = parameters
        return session

    def apply(self, label, before, after):
        getattr(self, label.action)(*(value for _, value in label.parameters))

    def append(self):
        self.log.append(len(self.log))

    def consume(self):
        self.read = len(self.log)

    def vote(self, client):
        self.votes.add(client)
        self.decided = len(self.votes) >= self.quorum()

    def quorum(self):
        return self.parameters["clients"] // 2 + 1

    def retry(self):
        self.tries += 1

    def give_up(self):
        self.failed = True

    def project(self):
        names = "log", "read", "votes", "decided", "tries", "failed"
        return {name: getattr(self, name) for name in names}

    def close(self):
        pass


@cache
def made(make, spec, **parameters):
    """A search works on copies, so the tests can share their instances."""
    return make(spec, parameters)


def larger(code, spec=Ballot, small=None, make=instantiate, **options):
    options = {"runs": 24} | options
    small = small or {"clients": 2}
    return run_larger(lambda one: made(make, spec, **one), [small], code, (), **options)


class KeepsTwo(Right):
    def append(self):
        self.log = [*self.log, len(self.log)][:2]


class HalfIsEnough(Right):
    def quorum(self):
        return min(2, self.parameters["clients"])


class ForgetsThirdVoter(Right):
    def vote(self, client):
        if len(self.votes) < 2:
            super().vote(client)


class RefusesIfUnread(Right):
    def append(self):
        if self.read < len(self.log):
            raise StepRefused("busy")
        super().append()


class RefusesLast(Right):
    def append(self):
        if len(self.log) + 1 >= max(self.parameters["max_records"], 2):
            raise StepRefused("full")
        super().append()


@pytest.mark.slow
@pytest.mark.parametrize("make", [instantiate, under_cpython])
def test_right_code_is_driven_in_several_sizes(make):
    found = larger(Right(), make=make)
    assert (found.finding, found.omissions, found.runs) == (None, (), 21)
    assert found.reached == {"clients": 6, "max_records": 13, "max_tries": 13}
    assert found.node_sets == ("clients",)
    assert len(found.actions) == 5
    assert sum(found.actions.values()) == found.steps


@pytest.mark.slow
@pytest.mark.parametrize(
    ("code", "raised", "steps"),
    [
        (KeepsTwo, {"max_records": 3}, 3),
        (HalfIsEnough, {"clients": 4}, 2),
        (ForgetsThirdVoter, {"clients": 3}, 3),
        (RefusesIfUnread, {"max_records": 2}, 2),
        (RefusesLast, {"max_records": 2}, 2),
    ],
)
def test_a_failure_is_shrunk_in_steps_and_size_and_repeats(code, raised, steps):
    instance, group = larger(code()).finding
    assert instance.parameters == {"clients": 2, "max_records": 1, "max_tries": 1} | raised
    assert len(group.trace.labels) == steps
    again = follow(group.trace, code(), ir=instance.ir, flaws=())
    assert (again.outcome, again.step) == (group.first.outcome, steps)


class StartsWithTwo(Right):
    def start(self, parameters, flaws):
        assert parameters["clients"] == 2
        return super().start(parameters, flaws)


class FixedQuorum(Right):
    def quorum(self):
        return 2


class HoldsTwo(Right):
    def append(self):
        if len(self.log) == 2:
            raise StepRefused("full")
        super().append()


class TriesOnce(Right):
    def retry(self):
        self.failed = self.tries == 1
        self.tries = 1


class NamesTwo(Right):
    def apply(self, label, before, after):
        super().apply(label, before, after)
        for _, client in label.parameters:
            self.port = {"client1": 1, "client2": 2}[client.name]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("code", "name", "value"),
    [
        (StartsWithTwo, "clients", 3),
        (FixedQuorum, "clients", 4),
        (HoldsTwo, "max_records", 3),
        *when_deep((NamesTwo, "clients", 3), (TriesOnce, "max_tries", 2)),
    ],
)
def test_a_fixed_size_is_a_limit_and_the_others_are_raised(code, name, value):
    found = larger(code())
    (limit,) = found.omissions
    assert (found.finding, limit.kind) == (None, OmissionKind.FIXED_SIZE)
    assert (limit.subject, limit.is_doubt) == (f"{name}={value}", False)
    most = {"clients": 6, "max_records": 13, "max_tries": 13} | {name: value - 1}
    assert {name: value - 1} | found.reached == most


@pytest.mark.slow
def test_a_mistake_is_found_behind_a_fixed_size():
    class Both(HoldsTwo, HalfIsEnough):
        pass

    found = larger(Both())
    assert [one.subject for one in found.omissions] == ["max_records=3"]
    assert found.finding.instance.parameters["clients"] == 4


class ShortLog(Ballot):
    @invariant
    def is_short(self) -> bool:
        return len(self.log) < 3


class NarrowRead(Ballot):
    read: Annotated[int, between(0, 2)] = 0


@pytest.mark.slow
@shallow_cases("ShortLog- --property is_short-interpreted", "NarrowRead--compiled")
@pytest.mark.parametrize("runs", [12, 60], ids=["interpreted", "compiled"])
@pytest.mark.parametrize(("spec", "end"), [(ShortLog, " --property is_short"), (NarrowRead, "")])
def test_a_failure_of_the_spec_is_a_doubt_with_its_command(spec, end, runs):
    found = larger(Right(), spec, runs=runs, model="ballot")
    (doubt,) = found.omissions
    assert (found.finding, found.runs > 0.8 * runs, doubt.is_doubt) == (None, True, True)
    sizes = "--set clients=2 --set max_records=3 --set max_tries=1"
    assert f"`quorate check ballot {sizes}{end}`" in str(doubt)


@pytest.mark.slow
def test_only_the_named_properties_are_judged():
    assert larger(Right(), ShortLog, properties=()).omissions == ()


class Sized(Spec):
    servers: Nodes
    rounds: int = parameter(1, at_most=3)
    values: int = parameter(1)
    quorum: int = parameter(2)
    max_plain = 1

    round: int = 0
    value: Annotated[int, between(0, "values")] = 0

    @assume
    def is_odd(self) -> bool:
        """The number of servers is odd."""
        return len(self.servers) % 2 == 1

    def has_time(self) -> bool:
        return self.round < self.rounds

    @timeout
    def tick(self) -> None:
        require(self.quorum > 0)
        within(self.has_time())
        self.round += 1


@pytest.mark.slow
def test_bounds_are_told_from_numbers_of_the_protocol():
    names = bound_names(Sized)
    every = "rounds", "values", "quorum", "max_plain"
    assert [one for one in every if names.is_bound(one)] == ["rounds", "values", "max_plain"]
    assert [one for one in every if names.cuts_steps(one)] == ["rounds", "max_plain"]


def test_sizes_respect_ranges_and_assumptions():
    sizes = InstanceSizes(lambda one: under_cpython(Sized, one), [{"servers": 3}]).chosen()
    names = "servers", "rounds", "values", "quorum", "max_plain"
    found = [tuple(one.parameters[name] for name in names) for one in sizes]
    assert found[:2] == [(3, 2, 2, 2, 2), (5, 2, 2, 2, 2)]
    assert found[-2:] == [(7, 3, 7, 2, 13), (3, 3, 13, 2, 13)]


def test_each_of_several_sets_of_nodes_also_outnumbers_the_others():
    class Client(Node): ...

    class Seat(Node): ...

    class Hall(Spec):
        clients: Nodes[Client] = parameter(2)
        seats: Nodes[Seat] = parameter(2)
        is_open: bool = False

        @request
        def toggle(self) -> None:
            self.is_open = not self.is_open

    sizes = InstanceSizes(lambda one: under_cpython(Hall, one), [{}]).chosen()
    assert {(4, 2), (2, 4)} < {(x.parameters["clients"], x.parameters["seats"]) for x in sizes}


def test_each_of_several_numbers_also_grows_alone():
    class Pool(Spec):
        pool: int = parameter(2)
        portion: int = parameter(1)
        used: int = 0

        @request
        def take(self) -> None:
            self.used = min(self.used + self.portion, self.pool)

    sizes = InstanceSizes(lambda one: under_cpython(Pool, one), [{}]).chosen()
    assert {(10, 1), (2, 9)} < {
        (one.parameters["pool"], one.parameters["portion"]) for one in sizes
    }


@pytest.mark.slow
def test_the_result_depends_on_the_seed_and_not_on_the_workers():
    one, two, other = (larger(HoldsTwo(), workers=n, seed=s) for n, s in ((1, 1), (2, 1), (1, 2)))
    assert one == two
    assert one.actions != other.actions


@pytest.mark.slow
def test_the_runs_end_early_if_they_show_nothing_new():
    class Switch(Spec):
        decided: bool = False

        @request
        def consume(self) -> None:
            self.decided = False

    class Code(Right):
        def project(self):
            return {"decided": self.decided}

    found = run_larger(lambda one: instantiate(Switch, one), [{}], Code(), (), runs=240)
    assert (found.runs, found.reached) == (11, {})
    assert [one.kind for one in found.omissions] == [OmissionKind.NO_LARGER_INSTANCE]


class SharesLate(Spec):
    max_records: int = parameter(1)
    log: list[int] = []  # noqa: RUF012 - a variable
    copy: list[int] = []  # noqa: RUF012

    @request
    def append(self) -> None:
        within(len(self.log) < self.max_records)
        self.log.append(len(self.log))
        if len(self.log) == 2:
            self.copy = self.log


def test_a_store_that_shares_only_in_a_larger_instance_is_a_doubt():
    class Code(Right):
        def project(self):
            return {"log": self.log}

    found = larger(Code(), SharesLate, {"max_records": 1}, runs=8)
    assert [one.kind for one in found.omissions] == [OmissionKind.ALIASED_OBJECT]


def test_real_processes_get_fewer_runs():
    class Remote(Right):
        control = Control.PROCESS_NETWORK

    assert larger(Remote(), runs=None).runs == 7


def test_the_deadline_leaves_a_limit_with_the_number_of_runs():
    found = larger(Right(), deadline=Deadline(0))
    assert not found.is_complete
    assert "only 0 of 24 runs" in str(found.omissions[0])


@pytest.mark.slow
def test_a_call_that_hangs_ends_the_runs():
    released = threading.Event()

    class Hangs(Right):
        def append(self):
            if self.log:
                released.wait()
            super().append()

    try:
        first = larger(Hangs(), step_limit=0.3).finding.group.first
    finally:
        released.set()
    assert first.outcome is Outcome.INCONCLUSIVE
    assert "did not return" in first.reason


class Tickets(Spec):
    clients: Nodes
    max_tickets: int = parameter(2)
    issued: int = 0

    @request
    def draw(self, client: Node) -> tuple[Node, int]:
        within(self.issued < self.max_tickets)
        self.issued += 1
        return client, self.issued


class Dispenser:
    control = Control.SCHEDULED

    def __init__(self, answer):
        self.answer = answer
        self.issued = 0

    def start(self, parameters, flaws):
        return Dispenser(self.answer)

    async def apply(self, label, before, after):
        self.issued += 1
        return self.answer(dict(label.parameters)["client"], self.issued)

    def project(self):
        return {"issued": self.issued}

    def close(self):
        pass


@pytest.mark.slow
@pytest.mark.parametrize("answer", [lambda client, n: (client.name, n), lambda *_: IGNORE])
def test_a_result_may_name_a_node_or_be_ignored(answer):
    assert larger(Dispenser(answer), Tickets, runs=6).finding is None


@pytest.mark.slow
@pytest.mark.parametrize("make", [instantiate, under_cpython])
def test_a_wrong_result_is_found_in_both_stages_and_in_replay(make):
    code = Dispenser(lambda client, number: (client, min(number, 2)))
    instance, group = larger(code, Tickets, make=make, runs=6).finding
    assert instance.parameters["max_tickets"] == 3
    assert [one.field for one in group.first.differences] == ["result[1]"]
    about = {"ir": instance.ir, "universe": instance.universe}
    again = replay(group.trace, instance.reference(), code, **about)
    assert (again.outcome, again.step) == (Outcome.STATE_MISMATCH, 3)
    assert conform(instance, code).groups[0].first.fields == ("result",)


SERVICES = {
    "chain": ("backup", "replica", {"servers": 2}),
    "kafka": ("replication", "broker", {"brokers": 2}),
}
SCRIPT = """
from quorate.checkers.code.conformance.larger import run_larger
from quorate.api.catalog.registry import find
from quorate.api.running.instances import build

model = find({!r})
code = model.adapter({!r})
found = run_larger(lambda one: build(model, one, ()), [{}], code, (), runs={}, seed={})
print(found.finding.group.first.outcome.value)
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("project", "mistake"),
    [
        ("chain", "ack_from_old_view"),
        *when_deep(
            ("chain", "silent_backup_ignored"),
            ("kafka", "missing_epoch_check"),
            ("kafka", "needs_two_records"),
        ),
    ],
)
@pytest.mark.parametrize("seed", by_depth([0], range(5)))
def test_a_mistake_of_a_service_is_found_and_no_file_is_left(project, mistake, seed, tmp_path):
    folder = planted(project_named(project), mistake, tmp_path)
    script = SCRIPT.format(*SERVICES[project], by_depth(60, RUNS), seed)
    before = set(folder.iterdir())
    done = subprocess.run([sys.executable, "-Bc", script], cwd=folder, capture_output=True)
    assert done.stdout.split() == [b"state_mismatch"], done.stderr
    assert set(folder.iterdir()) == before


def test_the_raised_bounds_stand_apart_from_the_counts_of_other_stages():
    coverage = LargerCoverage(82, 900, {"max_chunks": 5, "capacity": 3}, (), {})
    assert str(coverage) == "82 runs (up to max_chunks=5, capacity=3)"


class Unwritten(Spec):
    rounds: int = parameter(1)
    count: int = 0
    max_seen: int = 0
    log: tuple[int, ...] = ()

    @timeout
    def tick(self) -> None:
        within(self.log.count(0) < self.rounds)
        self.log += (0,)


class Ticking:
    control = Control.IN_PROCESS
    log = ()

    def start(self, parameters, flaws):
        return Ticking()

    def apply(self, label, before, after):
        self.log += (0,)

    def project(self):
        return {"count": 0, "max_seen": 0, "log": self.log}

    def close(self): ...


def test_a_variable_that_is_never_written_is_no_size():
    assert not bound_names(Unwritten).is_bound("count")
    found = run_larger(lambda given: under_cpython(Unwritten, given), [{}], Ticking(), (), runs=8)
    assert (found.finding, list(found.reached)) == (None, ["rounds"])


class Safe(Spec):
    """Only one of many numbers opens it, and no guard says which."""

    opened: int = 0

    @request
    def guess(self, number: Annotated[int, between(0, 999)]) -> None:
        require(number * 7 % 1000 == self.opened)
        self.opened += 1


def test_the_bindings_that_give_no_step_count_as_work(monkeypatch):
    monkeypatch.setattr(drawing, "_WORK", 1_000_000)
    stepper = InterpretedStepper(instantiate(Safe, {}))
    (run,) = drawing.RunDrawer(stepper, 100).runs([drawing.RunPlan((1,), 0, "seed")] * 2)
    assert (len(run.labels), stepper.tried) == (5, 5000)

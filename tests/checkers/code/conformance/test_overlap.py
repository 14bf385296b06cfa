"""Adapters on the scheduled loop: steps overlap, the spec judges, and processes are steered."""

import json
import shutil
from pathlib import Path

import pytest

from quorate.benchmarks.mistakes.planting import project_named
from quorate.checkers.code.conformance.plan.cases import CasePlanner
from quorate.tests.checkers.code.interleaving.conftest import (
    first_failure_is_enough,
    intercepted_once,
)
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.depth import by_depth, quick_cases, when_deep

__all__ = ["first_failure_is_enough", "intercepted_once", "own_imports", "quorate"]

EARLIER_TRACES = Path(__file__).parent / "earlier_traces"
RUNS = by_depth(40, 2000)

SEAT = """
from quorate.language import Node, Nodes, Spec, invariant, request, require

class Seat(Spec):
    clients: Nodes
    owner: Node | None = None

    @request
    def book(self, client: Node) -> bool:
        if self.owner is None:
            self.owner = client
        return self.owner == client

    @request
    def leave(self, client: Node) -> None:
        require(self.owner == client)
        self.owner = None

    @request
    def grab(self, client: Node) -> None:
        require(self.owner is None)
        self.owner = client

    @invariant
    def fine(self) -> bool:
        return self.owner is None or self.owner in self.clients
"""

CODE = """
import asyncio, os
from quorate.harness import Control, StepRefused

class Right:
    control = Control.SCHEDULED

    def __init__(self):
        self.owner, self.lock = None, asyncio.Lock()

    def start(self, parameters, flaws):
        return type(self)()

    async def take(self, client):
        if self.owner is None:
            await asyncio.sleep(30)
            self.owner = client
            return True
        return self.owner == client

    async def book(self, client):
        async with self.lock:
            return await self.take(client)

    async def grab(self, client):
        async with self.lock:
            if self.owner is not None:
                raise StepRefused("taken")
            await self.take(client)

    async def leave(self, client):
        self.owner = None

    async def apply(self, label, before, after):
        return await getattr(self, label.action)(dict(label.parameters)["client"])

    def project(self):
        return {"owner": self.owner}

    def close(self): ...

class CountsOverlaps(Right):
    busy, has_overlapped = 0, False

    async def apply(self, label, before, after):
        if self.busy and not self.has_overlapped:
            self.has_overlapped = True
            with open("overlaps.log", "a") as log:
                log.write("x")
        self.busy += 1
        try:
            await asyncio.sleep(0)
            await asyncio.sleep(0)
            return await super().apply(label, before, after)
        finally:
            self.busy -= 1

class BothAreToldYes(Right):
    async def book(self, client):
        return await self.take(client) if self.owner is None else await super().book(client)

class NobodyIsRefused(Right):
    async def grab(self, client):
        if self.owner is not None:
            raise StepRefused("taken")
        async with self.lock:
            await self.take(client)

class Unguarded(Right):
    async def grab(self, client):
        async with self.lock:
            await asyncio.sleep(30)
            self.owner = client

class TrustsBefore(Right):
    async def apply(self, label, before, after):
        assert before["owner"] == self.owner
        return await super().apply(label, before, after)

class WrongAnswer(Right):
    async def book(self, client):
        return await super().book(client) or True

class KeepsTheLock(Right):
    async def book(self, client):
        if self.lock.locked():
            await asyncio.Event().wait()
        return await super().book(client)

class Raises(Right):
    async def book(self, client):
        assert not self.lock.locked(), "busy"
        return await super().book(client)

class Exits(Right):
    async def book(self, client):
        if self.lock.locked():
            os._exit(7)
        return await super().book(client)

class TaskDies(Right):
    async def leave(self, client):
        self.owner, self.task = None, asyncio.create_task(self.audit())

    async def audit(self):
        raise KeyError("row")

class LateWrite(Right):
    async def leave(self, client):
        self.owner = None
        asyncio.get_running_loop().call_later(1, setattr, self, "owner", client)

class Queued(Right):
    async def leave(self, client):
        self.timer = asyncio.get_running_loop().call_later(0.5, self.left)

    def left(self):
        self.owner = self.timer = None

class Quiet(Queued):
    timer = None

    def quiet(self):
        return self.timer is None
"""

COUNTER = """
from quorate.language import Node, Nodes, Spec, flaw, invariant, point, process

class Counter(Spec):
    workers: Nodes
    blind: bool = flaw("the write does not compare")
    count: int = 0
    done: set[Node] = set()

    @process
    async def worker(self, me: Node) -> None:
        while True:
            await point("read")
            seen = self.count
            await point("write")
            if self.blind or self.count == seen:
                self.count = seen + 1
                self.done.add(me)
                return

    @invariant
    def none_lost(self) -> bool:
        return self.count == len(self.done)
"""

WORKERS = """
import asyncio, contextlib
from quorate.harness import Control

class Right:
    control = Control.SCHEDULED

    def __init__(self):
        self.count, self.done = 0, set()

    def start(self, parameters, flaws):
        return type(self)()

    def put(self, me, seen, expected):
        if expected in (None, self.count):
            self.count = seen + 1
            self.done.add(me)

    async def write(self, me, seen):
        await asyncio.to_thread(self.put, me, seen, seen)

    async def worker(self, me):
        while me not in self.done:
            await asyncio.sleep(0)
            await self.write(me, await asyncio.to_thread(lambda: self.count))

    def project(self):
        return {"count": self.count, "done": self.done}

    def close(self): ...

class Blind(Right):
    async def write(self, me, seen):
        await asyncio.to_thread(self.put, me, seen, None)

class Patient(Right):
    async def write(self, me, seen):
        await asyncio.sleep(3600)
        await super().write(me, seen)

class Retries(Right):
    async def attempt(self, me, seen):
        await super().write(me, seen)
        raise ConnectionError

    async def write(self, me, seen):
        with contextlib.suppress(ConnectionError):
            await asyncio.create_task(self.attempt(me, seen))

class NeverEnds(Right):
    async def worker(self, me):
        await super().worker(me)
        await asyncio.Event().wait()

class OneCallDown(Right):
    async def write(self, me, seen):
        if await asyncio.to_thread(lambda: self.count) == seen:
            await asyncio.sleep(0.01)
            await asyncio.to_thread(self.put, me, seen, None)
"""


@pytest.fixture
def conform(quorate):
    for name, text in {"seat": SEAT, "seats": CODE, "counter": COUNTER, "workers": WORKERS}.items():
        Path(f"{name}.py").write_text(text)

    def run(name, spec="seat.py", code="seats.py", size="clients=2", runs=RUNS):
        options = "--set", size, "--schedules", runs, "--workers", 1, "--json", "-"
        return quorate("conform", spec, "--against", f"{code}:{name}", *options)

    return run


@pytest.mark.slow
@pytest.mark.parametrize("name", ["Right", "Quiet"])
def test_right_code_conforms_though_it_sleeps_and_relies_on_a_guard(conform, name):
    found = conform(name).json
    assert (found["verdict"], found["steps_overlapped"]) == ("conforms", True)
    assert found["overlaps"]["cases"] > 10
    runs = found["overlaps"]["schedules"] + found["overlaps"]["uninterrupted"]
    assert runs == pytest.approx(RUNS, rel=0.25)
    assert found["overlaps"]["schedules"] > RUNS // 8, found["overlaps"]


@pytest.mark.slow
def test_a_step_that_begins_just_after_the_other_has_ended_is_no_overlap(conform):
    counted = conform("CountsOverlaps", runs=200).json["overlaps"]["schedules"]
    assert 20 < counted <= len(Path("overlaps.log").read_bytes())


@pytest.mark.slow
def test_the_doubt_about_skipped_overlaps_names_the_forbidden_step(conform):
    doubts = conform("Unguarded").json["doubts"]
    skipped = {one["subject"] for one in doubts if one["kind"] == "unguarded_overlap"}
    assert any(one.startswith("`grab` after") for one in skipped)
    # The code lets anybody leave, but a second `leave` changes nothing.
    assert all(one.startswith("`grab`") for one in skipped - {"`leave` after `book`"}), skipped


POST = """
import asyncio
from quorate.harness import Control
from quorate.language import Spec, deliver, request, require

class Post(Spec):
    version: int = 0
    applied: int = 0
    network: set[int] = set()

    @request
    def edit(self) -> None:
        require(self.version < 2)
        self.version += 1

    @request
    def push(self) -> None:
        self.network.add(self.version)

    @deliver
    def install(self, version: int) -> None:
        require(version in self.network)
        self.network.remove(version)
        self.applied = version + 1

class Adapter:
    control, concurrent = Control.SCHEDULED, True

    def start(self, parameters, flaws):
        self.version, self.applied, self.network = 0, 0, set()
        return self

    async def apply(self, label, before, after):
        await asyncio.sleep(0)
        if label.action == "edit":
            self.version = min(self.version + 1, 2)
        elif label.action == "push":
            self.network.add(self.version)
        else:
            self.network.discard(version := label.parameters[0][1])
            self.applied = version + 1

    def project(self):
        return {"version": self.version, "applied": self.applied, "network": self.network}

    def close(self): ...
"""


@pytest.mark.slow
def test_a_message_that_another_order_never_sends_is_no_doubt(quorate, monkeypatch):
    longer = CasePlanner.longer
    monkeypatch.setattr(CasePlanner, "longer", lambda self, _: longer(self, 100))
    Path("post.py").write_text(POST)
    options = "--stages", "overlaps", "--schedules", 200, "--workers", 1, "--json", "-"
    found = quorate("conform", "post.py", "--against", "post.py:Adapter", *options).json
    subjects = {one["subject"] for one in found["doubts"]}
    assert (found["verdict"], "`install` after `push`" in subjects) == ("conforms", False)


@pytest.mark.slow
def test_steps_that_fail_even_in_turn_are_a_doubt_and_no_race(conform):
    found = conform("TrustsBefore").json
    failing = {one["subject"] for one in found["doubts"] if one["kind"] == "sequential_failure"}
    assert (found["verdict"], "book and book" in failing) == ("inconclusive", True)


@quick_cases("LateWrite-owner changed after ")
@pytest.mark.parametrize(
    ("name", "reason"),
    [
        ("BothAreToldYes", "book(client1) → True and book(client2) → True overlap, and no order"),
        ("WrongAnswer", "it returns True"),
        ("KeepsTheLock", "book(client2) (refused or blocked)"),
        ("TaskDies", "TaskDies.audit#1 raised KeyError: 'row' (seats.py:"),
        ("LateWrite", "owner changed after "),
        *when_deep(
            ("NobodyIsRefused", "overlap, and no order of these steps gives the code's answers"),
            ("Raises", "client2 raised AssertionError: busy (seats.py:"),
        ),
    ],
)
@pytest.mark.usefixtures("replay_names_no_cause")
def test_wrong_code_diverges_and_its_trace_shows_it_again(conform, quorate, name, reason):
    ran = conform(name, runs=by_depth(60, 400))
    group = ran.json["groups"][0]
    assert (ran.status, reason in group["reason"]) == (1, True), group["reason"]
    again = quorate("replay", group["trace"], "--against", f"seats.py:{name}")
    shown = reason.replace("it returns", "result is")  # The values say all that the reason does.
    assert (again.status, shown in " ".join(again.out.split())) == (1, True), again.out
    assert quorate("replay", group["trace"], "--against", "seats.py:Right").status == 0


@quick_cases("seats.py-BothAreToldYes")
@pytest.mark.parametrize(
    ("code", "name"),
    [
        ("seats.py", "BothAreToldYes"),
        ("seats.py", "WrongAnswer"),
        *when_deep(("seats.py", "KeepsTheLock"), ("workers.py", "OneCallDown")),
    ],
)
def test_a_trace_of_an_earlier_release_shows_its_overlap_again(conform, quorate, code, name):
    """These files have no `moment`, `fault`, `then` or `messages`. Never write them again.

    They were found under a random hash seed, so they cannot clear right code.
    """
    replay = "replay", EARLIER_TRACES / f"{name}.itf.json", "--against"
    wrong, right = (quorate(*replay, f"{code}:{one}", "--json", "-") for one in (name, "Right"))
    assert (wrong.status, right.status) == (1, 3)
    assert list(right.doubts) == ["stale_schedule"]
    assert (right.replayed["outcome"], right.replayed["code"]) == ("reproduced", "good")


@pytest.mark.slow
@pytest.mark.parametrize(("name", "is_race"), [("LateWrite", False), ("BothAreToldYes", True)])
def test_only_a_mistake_that_needs_an_overlap_is_a_race(conform, quorate, name, is_race):
    against = "--against", f"seats.py:{name}"
    options = "--set", "clients=2", "--stages", "overlaps", "--schedules", 60, "--workers", 1
    outputs = "--trace-dir", "kept", "--json", "out.json"
    ran = quorate("conform", "seat.py", *against, *options, *outputs)
    assert (ran.status, "has a race" in ran.out) == (1, is_race), ran.out
    assert is_race or ran.divergence == ("unexpected_effect", "leave", 3)
    assert quorate("replay", "kept", *against).status == 1


@pytest.mark.slow
def test_code_that_ends_its_process_is_no_internal_error(conform):
    ran = conform("Exits")
    assert (ran.status, "exit status 7" in str(ran.json["reasons"])) == (3, True)


@pytest.mark.slow
def test_an_error_of_the_judge_is_not_blamed_on_the_code(conform, monkeypatch):
    monkeypatch.setattr("quorate.checkers.code.judge.explanations.calls_of", None)
    ran = conform("Right")
    assert (ran.status, "TypeError" in ran.err) == (4, True)


@pytest.mark.slow
@pytest.mark.parametrize(("name", "status"), [("Right", 0), ("NobodyIsRefused", 1)])
def test_an_order_that_leaves_the_bounds_is_not_judged(conform, name, status):
    guard = "require(self.owner is None)"
    more = "within(self.grabs < 1, 'more'); self.grabs += 1"
    counted = SEAT.replace(guard, f"{guard}; {more}")
    counted += "    grabs: Annotated[int, between(0, 1)] = 0\n"
    imports = "from typing import Annotated\nfrom quorate.language import between, within"
    Path("bounded.py").write_text(imports + counted)
    assert conform(name, "bounded.py").status == status


TALLY = """
import asyncio
from typing import Annotated
from quorate.language import *
from quorate.harness import Control

class Tally(Spec):
    top: int
    n: Annotated[int, between(0, "top")] = 0
    begun: bool = False

    @request
    def begin(self) -> None:
        require(not self.begun)
        first = choose({0, 9})
        within(first == 0, "a head start")
        self.n, self.begun = first, True

    @request
    def add(self) -> None:
        require(self.begun)
        within(self.n < self.top, "more")
        self.n += 1

class Racy:
    control, n, begun = Control.SCHEDULED, 0, False
    def start(self, parameters, flaws): return Racy()
    def project(self): return {"n": self.n, "begun": self.begun}
    def close(self): pass

    async def apply(self, label, before, after):
        if label.action == "add":
            n = self.n
            await asyncio.sleep(0.01)
            self.n = n + 1
        self.begun = True
"""


@pytest.mark.slow
@pytest.mark.parametrize(("top", "verdict"), [(1, "inconclusive"), (2, "diverged")])
def test_a_bound_does_not_let_a_race_conform(conform, top, verdict):
    Path("tally.py").write_text(TALLY)
    found = conform("Racy", "tally.py", "tally.py", f"top={top}", runs=20).json
    assert found["verdict"] == verdict
    assert ("add and add" in str(found["reasons"])) is (top == 1)


SERVERS = """
import asyncio
from quorate.language import *
from quorate.harness import Control

class Quota(Spec):
    servers: Nodes
    used: Map[Node, int] = each(0)

    @request
    def admit(self, server: Node) -> None:
        self.used[server] = min(1, self.used[server] + 1)

class OneAtATime:
    control, concurrent = Control.SCHEDULED, False

    def start(self, parameters, flaws):
        return type(self)()

    def begin(self, initial):
        self.used, self.lock = dict(initial["used"]), asyncio.Lock()

    async def apply(self, label, before, after):
        if not self.used[server := dict(label.parameters)["server"]]:
            await asyncio.sleep(1)
            self.used[server] += 1

    def project(self):
        return {"used": self.used}

    def close(self): ...

class Racy(OneAtATime):
    concurrent = True

class Locked(Racy):
    async def apply(self, *step):
        async with self.lock:
            await super().apply(*step)
"""


@pytest.mark.slow
@pytest.mark.parametrize(("name", "status"), [("OneAtATime", 0), ("Racy", 1), ("Locked", 0)])
def test_steps_of_one_node_overlap_if_it_is_concurrent(conform, name, status):
    Path("servers.py").write_text(SERVERS)
    ran = conform(name, "servers.py:Quota", "servers.py", "servers=1", 10)
    assert (ran.status, ran.json["overlaps"]["same_node"]) == (status, name != "OneAtATime")


@pytest.mark.slow
def test_a_damaged_overlap_is_refused(conform, quorate):
    path = Path(conform("BothAreToldYes").json["groups"][0]["trace"])
    whole = json.loads(path.read_text())
    for key, value in {"start": 9, "lanes": [[]], "schedule": {"format": 1}}.items():
        meta = {**whole["#meta"], "overlap": {**whole["#meta"]["overlap"], key: value}}
        path.write_text(json.dumps({**whole, "#meta": meta}))
        assert quorate("replay", path, "--against", "seats.py:Right").status == 2


@quick_cases("Blind-0")
@pytest.mark.parametrize(("name", "status"), [("Right", 1), ("Blind", 0), ("OneCallDown", 0)])
@pytest.mark.usefixtures("first_failure_is_enough")
def test_a_counterexample_with_processes_is_steered(conform, quorate, name, status):
    assert quorate("check", "counter.py", "--set", "workers=2", "--flaw", "blind").status == 1
    ran = quorate("replay", "quorate-traces", "--against", f"workers.py:{name}", "--json", "-")
    assert ran.status == status
    expected = ("state_mismatch", "good") if status else ("reproduced", "bad")
    assert (ran.replayed["outcome"], ran.replayed["code"]) == expected


FORGETS = """
class Forgets(Blind):
    def put(self, me, seen, expected):
        is_late = bool(self.done)
        super().put(me, seen, expected)
        if is_late:
            self.done = {me}
"""


@pytest.mark.slow
@pytest.mark.usefixtures("first_failure_is_enough", "conform")
def test_a_flawed_process_is_not_cleared_by_being_stopped_early(quorate):
    Path("workers.py").write_text(WORKERS + FORGETS)
    quorate("check", "counter.py", "--set", "workers=2", "--flaw", "blind")
    ran = quorate("replay", "quorate-traces", "--fixed", "--against", "workers.py:Forgets")
    assert (ran.status, "is not cleared" in " ".join(ran.out.split())) == (1, True)


@quick_cases("OneCallDown-processes end with count=1")
@pytest.mark.parametrize(
    ("name", "reason"),
    [
        ("Retries", None),
        ("NeverEnds", "the process does not end"),
        ("Blind", "no run of the spec"),
        ("OneCallDown", "processes end with count=1"),
        *when_deep(("Right", None), ("Patient", None)),
    ],
)
@pytest.mark.usefixtures("first_failure_is_enough")
def test_processes_must_do_all_that_the_spec_does_and_no_more(conform, name, reason):
    ran = conform(name, "counter.py", "workers.py", "workers=2")
    assert ran.status == (reason is not None), ran.out
    assert ran.json["never_shown"] == []
    assert reason is None or reason in ran.json["groups"][0]["reason"]


CHECK_THEN_TAKE = """\
        if await self._sql("SELECT version FROM jobs WHERE id = ?", job_id) != [(if_version,)]:
            return None
        if_version = None
"""
TAKE = '        rows = await self._sql(\n            "UPDATE jobs SET owner'
RACES = {
    "in the worker": ("worker.py", ", if_version=job.version", ""),
    "in the store": ("store.py", TAKE, CHECK_THEN_TAKE + TAKE),
}


@pytest.mark.slow
@pytest.mark.parametrize("race", [*when_deep(None, "in the worker"), "in the store"])
def test_both_races_of_the_job_service(quorate, race):
    shutil.copytree(project_named("jobs"), ".", dirs_exist_ok=True)
    adapter = "claims_adapter.py"
    if race:
        name, old, new = RACES[race]
        file = Path("jobsvc", name)
        file.write_text(file.read_text().replace(old, new))
    options = "--set", "workers=2", "--schedules", RUNS, "--against", f"{adapter}:Adapter"
    ran = quorate("conform", "claims.py", *options, "--json", "out.json")
    assert ran.status == bool(race)
    if race:
        assert (ran.json["stage"], ran.divergence[0]) == ("overlaps", "state_mismatch")
        assert "worker.py:32" in ran.out


@pytest.mark.slow
def test_ci_and_the_report_show_a_race_with_the_line_of_the_code(conform, quorate):
    manifest = """
        model = { name = "seat", spec = "seat:Seat", title = "A seat" }
        instances = [{ name = "two", parameters = { clients = 2 } }]
        implementations = [{ name = "seats", adapter = "seats:BothAreToldYes" }]
    """
    Path("manifest.toml").write_text(manifest)
    Path("../pyproject.toml").write_text('[tool.quorate]\nmanifests = ["here"]')
    ran = quorate("ci", "--workers", 1, "--sarif", "found.sarif")
    assert (ran.status, "has a race: book(" in ran.out) == (1, True), ran.out
    (result,) = json.loads(Path("found.sarif").read_text())["runs"][0]["results"]
    assert "seats.py" in json.dumps(result["locations"])
    ran = quorate("report", "--workers", 1, by_depth("--trials=0", "--trials=1"))
    assert ran.status < 2, ran.err
    page = Path("quorate-report.html").read_text()
    assert "has a race: book(" in page
    assert "seats.py:" in page
    assert "asyncio.sleep(30)" not in page
    quorate("report", "--workers", 1, "--trials=0", "--source")
    assert "await asyncio.sleep(30)\n" in Path("quorate-report.html").read_text()


TWO_LOCKS = """
import asyncio
from quorate.language import Spec, point, process
from quorate.harness import Control

class TwoLocks(Spec):
    a: bool = False
    b: bool = False

    @process
    async def one(self) -> None:
        await point("a", until=lambda: not self.a)
        self.a = True
        await point("b", until=lambda: not self.b)
        self.a = False

    @process
    async def other(self) -> None:
        await point("b", until=lambda: not self.b)
        self.b = True
        await point("a", until=lambda: not self.a)
        self.b = False

class Crossed:
    control = Control.SCHEDULED

    def start(self, parameters, flaws):
        return type(self)()

    def begin(self, initial):
        self.a, self.b, self.beat = asyncio.Lock(), asyncio.Lock(), asyncio.create_task(self.tick())

    async def tick(self):
        while True:
            await asyncio.sleep(60)

    async def both(self, first, second):
        async with first:
            await asyncio.sleep(0)
            async with second:
                pass

    async def one(self):
        await self.both(self.a, self.b)

    async def other(self):
        await self.both(self.b, self.a)

    def project(self):
        return {"a": self.a.locked(), "b": self.b.locked()}

class BacksOff(Crossed):
    async def other(self):
        async with self.b:
            await asyncio.sleep(0)
"""


@pytest.mark.slow
@pytest.mark.parametrize(("name", "status"), [("Crossed", 0), ("BacksOff", 1)])
@pytest.mark.usefixtures("first_failure_is_enough")
def test_a_deadlock_is_looked_for_in_the_code_beside_a_heartbeat(quorate, name, status):
    Path("locks.py").write_text(TWO_LOCKS)
    assert quorate("check", "locks.py:TwoLocks", "--property", "deadlock").status == 1
    ran = quorate("replay", "quorate-traces", "--against", f"locks.py:{name}")
    assert ran.status == status, ran.out


@pytest.mark.slow
def test_the_claims_are_judged_in_the_state_that_a_race_leaves(conform, quorate):
    once = """
    @invariant
    def at_most_once(self) -> bool:
        return all(self.used[server] <= 1 for server in self.servers)

class OneAtATime:"""
    Path("servers.py").write_text(SERVERS.replace("\nclass OneAtATime:", once))
    found = conform("Racy", "servers.py:Quota", "servers.py", "servers=1", 10).json
    assert (found["stage"], found["claims"]["broken"]) == ("overlaps", ["at_most_once"])
    trace = found["groups"][0]["trace"]
    again = quorate("replay", trace, "--against", "servers.py:Racy", "--json", "-")
    assert again.json["traces"][0]["claims"] == found["claims"]

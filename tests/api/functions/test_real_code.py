"""The functions that judge real code take objects, and work wherever they are called."""

from __future__ import annotations

import asyncio
import json
import math
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from importlib import import_module
from pathlib import Path

import pytest

from quorate import api
from quorate.api.catalog.targets import find_target, with_settings
from quorate.api.functions.stress_logs import validate_apart
from quorate.checkers.code.histories import Recorder
from quorate.checkers.code.histories.history import Operation
from quorate.checkers.code.histories.models import MODELS
from quorate.checkers.code.stress.events import leave_undecided
from quorate.checkers.code.stress.run import StressRunResult
from quorate.checkers.code.stress.workloads import WORKLOADS
from quorate.harness import LogMap
from quorate.language import Spec, action, require
from quorate.runtime.postgres.resolve import InDoubtOutcome, InDoubtTransaction
from quorate.support.limits import Deadline
from quorate.support.omissions import OmissionKind
from quorate.tests.checkers.code.stress.test_maelstrom import NODE
from quorate.tests.cli.terminal.project import FILES
from quorate.tests.depth import quick_cases

pytestmark = pytest.mark.usefixtures("quorate", "shared_interception")
TWICE = [{"event": "enter"}, '{"event": "enter"}']


class Door(Spec):
    taken: bool = False

    @action
    def enter(self) -> None:
        require(not self.taken)
        self.taken = True

    @action
    def leave(self) -> None:
        self.taken = False


class NeverRight(WORKLOADS["echo"]):
    def wrong(self, operations):
        return ["it is never right"]


def two_entries(**options):
    recorder = Recorder()
    for _ in range(2):
        with recorder.call("enter"):
            pass
    return api.histories(recorder, Door, **options)


def a_race(**options):
    async def in_order():
        done = []
        await asyncio.gather(*(asyncio.to_thread(done.append, number) for number in (1, 2)))
        assert done == [1, 2]

    return api.interleave(in_order, workers=1, time_limit=600, **options)


def a_foreign_trace(**options):
    trace = {"vars": ["taken"], "states": [{"taken": False}, {"taken": True}]}
    Path("foreign.json").write_text(json.dumps(trace))
    return api.import_trace("foreign.json", Door, **options)


def a_wrong_node(**options):
    target = find_target(None, NODE, "echo")
    return api.stress(target, {"nodes": 1}, workload=NeverRight, only=[], time_limit=600, **options)


def in_thread(call):
    with ThreadPoolExecutor() as pool:
        return pool.submit(call).result()


def in_loop(call):
    async def calling():
        return call()

    return asyncio.run(calling())


@pytest.fixture
def contradicting_logs(monkeypatch):
    async def resolve(*_, dry_run):
        return [InDoubtTransaction(1, "gid", InDoubtOutcome.CONTRADICTION, "the logs differ")]

    monkeypatch.setattr("quorate.runtime.postgres.resolve.resolve", resolve)


@quick_cases("a_wrong_node-violated-in_loop")
@pytest.mark.usefixtures("contradicting_logs")
@pytest.mark.parametrize("caller", [in_thread, in_loop])
@pytest.mark.parametrize(
    ("call", "outcome"),
    [
        (partial(api.validate, TWICE, Door), "not valid"),
        (two_entries, "not linearizable"),
        (a_race, "failed"),
        (a_foreign_trace, "quorate-traces/foreign.itf.json"),
        (a_wrong_node, "violated"),
        (partial(api.resolve, "stand-in"), "1 prepared transaction"),
    ],
)
def test_objects_are_judged_in_silence_and_with_progress(call, outcome, caller, capfd, monkeypatch):
    monkeypatch.setattr("quorate.checkers.code.stress.search.FIRST_CHECK", 0.2)
    monkeypatch.setattr("quorate.checkers.code.stress.search._AFTER", 0.2)
    messages = []
    result = caller(partial(call, progress=messages.append))
    assert result.outcome == outcome, result
    assert "doubts" in json.loads(json.dumps(result.document()))
    assert messages
    assert capfd.readouterr() == ("", "")


@pytest.mark.slow
@pytest.mark.usefixtures("contradicting_logs")
def test_resolve_and_its_command_agree(quorate):
    ran = quorate("resolve", "--database", "stand-in", "--dry-run", "--json", "-")
    result = api.resolve(["stand-in"], dry_run=True)
    assert ran.status == result.status == 1
    assert ran.json == result.document()


def test_import_and_its_command_agree(quorate):
    for name in ("foreign.json", "turns.py"):
        Path(name).write_text(FILES[name])
    ran = quorate("import", "foreign.json", "--model", "turns.py", "--out", "-")
    result = api.import_trace("foreign.json", "turns.py", out="-")
    assert ran.json == result.evidence.encoded()
    assert result.counterexamples[0].path is None


@pytest.mark.parametrize(("complaints", "status"), [([], 3), (["wrong"], 1)])
def test_stress_and_its_command_agree(complaints, status, quorate, monkeypatch):
    """No two real runs are alike, so the run is a stand-in."""

    def run(setup, faults, folder):
        assert setup.validator is validate_apart
        (folder / "history.jsonl").touch()
        return StressRunResult(folder, complaints=complaints)

    monkeypatch.setattr("quorate.checkers.code.stress.search.run", run)
    ran = quorate("stress", "raft", "--set=rate=2.5", "--faults=crash=0.5,pause", "--json", "-")
    Path("quorate-traces").rename("earlier")
    result = api.stress("raft", {"rate": 2.5}, faults={"crash": 0.5, "pause": None})
    assert ran.status == result.status == status
    assert ran.json == result.document()


@pytest.mark.parametrize(
    ("found", "outcome", "status"),
    [
        ({}, "no violation found", 0),
        ({"nothing": "no operation has succeeded"}, "showed nothing", 3),
        ({"interrupted": True}, "interrupted", 3),
    ],
)
def test_stress_passes_only_after_its_whole_work(found, outcome, status, monkeypatch):
    def run(setup, faults, folder):
        (folder / "history.jsonl").touch()
        return StressRunResult(folder, **found)

    monkeypatch.setattr("quorate.checkers.code.stress.search.run", run)
    result = api.stress("raft", faults=[], html="-")
    assert (result.outcome, result.status) == (outcome, status)


@pytest.mark.slow
def test_a_log_map_is_an_object():
    assert api.validate(iter(TWICE), Door, log_map=LogMap(unlogged=("leave",)))


@pytest.mark.parametrize(
    ("read_at", "seen", "status", "doubts"),
    [(2, 1, 0, []), (2, None, 1, []), (1, None, 3, ["UNOBSERVED_WRITES"])],
)
def test_operations_are_ordered_by_their_positions(read_at, seen, status, doubts):
    write = Operation("a", "write", None, 1, call=0, end=1, outcome="ok")
    read = Operation("b", "read", None, None, call=read_at, end=3, outcome="ok", result=seen)
    unanswered = Operation("c", "write", None, 2, call=4)
    result = api.histories([unanswered, read, write], MODELS["register"])
    assert (result.status, [doubt.kind.name for doubt in result.doubts]) == (status, doubts)


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (partial(api.validate, {"event": "enter"}, Door), "a list of events"),
        (partial(api.validate, [{"event": object()}], Door), ":1: not a JSON object"),
        (partial(api.validate, TWICE, Door, log_map=5), "is not a LogMap"),
        (partial(api.histories, [], "register"), "has no events"),
        (partial(api.histories, 5, "register"), "history is 5"),
        (partial(api.histories, [Operation(0, "read", None, None, 0, 1)]), "needs an outcome"),
        (partial(api.histories, [], MODELS["register"], flaws=["late"]), "are for specs"),
        (partial(api.interleave, None), "program is None"),
        (partial(api.interleave, lambda _: None), "without arguments"),
        (partial(api.stress, 5), "a target is"),
        (partial(api.stress, "raft", only=3), "only is 3"),
        (partial(api.resolve, "stand-in", data=5), "data is 5"),
        (partial(api.resolve, []), "one or more connection strings"),
    ],
)
def test_a_wrong_object_gets_one_message(call, message):
    with pytest.raises(api.UsageError, match=message):
        call()


def test_a_target_keeps_the_flaws_that_it_has():
    flawed = with_settings(find_target("raft", None, None), [], ["forgetful"])
    assert with_settings(flawed, ["nodes=5"], []).values["flaw"] == ["forgetful"]


@pytest.mark.slow
def test_event_logs_are_validated_with_the_options_of_the_target():
    for name in ("lease.py", "bad.ndjson"):
        Path(name).write_text(FILES[name])
    log = Path("bad.ndjson")
    options = ["--model=lease.py", "--set", "clients=2", "--window=0"]
    found = validate_apart(log, options, Deadline(600))
    assert (found.verdict, found.line) == ("not valid", 2)
    assert "self.owner is None" in Path("events.txt").read_text()
    assert json.loads(Path("bad.json").read_text())["passed"] == 1
    assert "--wrong" in validate_apart(log, [*options, "--wrong"], Deadline(600)).detail
    assert validate_apart(log, options, Deadline(0)).detail == "the time limit was reached"


def test_a_run_without_a_validator_has_a_doubt():
    run = StressRunResult(Path(), validated=leave_undecided(Path("log"), [], Deadline(0), 0))
    assert [doubt.kind for doubt in run.omissions if doubt.is_doubt] == [OmissionKind.UNJUDGED_RUN]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("seed", "change", "is_doubted"),
    [
        ("", {}, False),
        ("", {"hash_seed": "7"}, True),
        ("", {"string_hash": -1}, True),  # another random seed
        ("7", {"string_hash": -1}, True),  # the variable was set after Python had started
        ("", {"string_hash": None}, True),  # a file of an earlier release
        ("7", {"string_hash": None}, False),
    ],
)
def test_a_schedule_that_passes_under_other_hashes_is_doubted(
    seed, change, is_doubted, monkeypatch
):
    monkeypatch.setenv("PYTHONHASHSEED", seed)
    saved = api.interleave(lambda: 1 / 0).evidence.saved
    saved.write_text(json.dumps(json.loads(saved.read_text()) | change))
    result = api.interleave(lambda: None, schedule=saved)
    assert result.status == (3 if is_doubted else 0)
    assert (OmissionKind.STALE_SCHEDULE in [doubt.kind for doubt in result.doubts]) == is_doubted


@pytest.mark.slow
def test_each_call_gets_the_release_that_it_names(tmp_path, monkeypatch):
    def installed(package, version):
        metadata = tmp_path / version / "site-packages" / f"{package}-{version}.dist-info"
        metadata.mkdir(parents=True, exist_ok=True)
        (metadata / "RECORD").write_text(f"{package}.py,,\n")
        (metadata.parent / f"{package}.py").write_text(f"VERSION = {version}\n")
        return metadata.parent

    def outcome(release):
        result = api.interleave("program.py:run", releases=[release], schedules=1)
        return result.outcome, [doubt.kind for doubt in result.doubts]

    monkeypatch.setattr("quorate.api.catalog.releases.packages.installed", installed)
    Path("program.py").write_text("from shop import VERSION\ndef run(): assert VERSION == 2\n")
    assert outcome("shop==2") == ("showed nothing", [])
    assert outcome("shop==1") == ("failed", [])
    monkeypatch.syspath_prepend(tmp_path / "2" / "site-packages")
    import_module("shop")
    assert outcome("shop==1") == ("showed nothing", [OmissionKind.UNUSED_RELEASE])


def test_the_fixtures_take_limits_that_are_infinite_or_not_whole(check_spec, check_history):
    Path("turns.py").write_text(FILES["turns.py"])
    assert check_spec("turns.py", time_limit=math.inf).properties
    history = Path("read.jsonl").resolve()
    history.write_text(FILES["stale.jsonl"].replace('"read", "value": 1', '"read", "value": 2'))
    assert check_history(history, "register", time_limit=math.inf, max_memory=2e9)

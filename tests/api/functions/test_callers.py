"""The functions in their caller's process: scripts, threads, event loops and repeated calls."""

import asyncio
import enum
import importlib
import logging
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from itertools import groupby
from pathlib import Path

import pytest

from quorate import api
from quorate.harness import Control, StepRefused
from quorate.language import Spec, action, invariant, parameter, require
from quorate.language.base.loggers import redirected, silenced
from quorate.language.cpython import failures
from quorate.tests.api.functions.test_commands_agree import KEEPS_HOLDERS, MIRROR
from quorate.tests.cli.specs import edited, write
from quorate.tests.cli.terminal.project import FILES
from quorate.tests.depth import shallow_cases

BROKEN_SERVER = edited(FILES["server.py"], KEEPS_HOLDERS[1:])
ALWAYS_IMPATIENT = edited(FILES["lease.py"], ("self.impatient and ", ""))


def make_project(folder, **changed):
    Path(folder).mkdir(exist_ok=True)
    for file, text in FILES.items():
        write(Path(folder), file, changed.get(file.removesuffix(".py"), text))


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    """The current folder, which is first on the search path, as that of a script is."""
    make_project(tmp_path / "project")
    monkeypatch.chdir(tmp_path / "project")
    monkeypatch.syspath_prepend(tmp_path / "project")


def counter_spec():
    class Pace(enum.Enum):
        SLOW = 1
        FAST = 2

    class Counter(Spec):
        pace: Pace = parameter(Pace.SLOW)
        count: int = 0

        @action
        def add(self) -> None:
            require(self.count < 3)
            self.count += self.pace.value

        @invariant
        def small(self) -> bool:
            return self.count <= 3

    return Counter, Pace


class Counting:
    def __init__(self, step, control=Control.IN_PROCESS):
        self.step = step
        self.control = control
        self.count = 0

    def start(self, parameters, flaws):
        return Counting(self.step)

    async def apply(self, label, before, after):
        if self.count >= 3:
            raise StepRefused
        self.count += self.step

    def project(self):
        return {"count": self.count}

    def close(self):
        pass


def plainly(call):
    return call()


def in_a_thread(call):
    with ThreadPoolExecutor(1) as pool:
        return pool.submit(call).result()


def in_a_task(call):
    async def main():
        task = asyncio.current_task()
        result = call()
        await asyncio.sleep(0)
        assert asyncio.current_task() is task
        return result

    return asyncio.run(main())


@pytest.mark.slow
@shallow_cases(
    "plainly-Control.IN_PROCESS", "in_a_thread-Control.SCHEDULED", "in_a_task-Control.IN_PROCESS"
)
@pytest.mark.parametrize("control", [Control.IN_PROCESS, Control.SCHEDULED])
@pytest.mark.parametrize("called", [plainly, in_a_thread, in_a_task])
def test_objects_that_no_file_names_are_checked_tested_and_replayed(called, control):
    spec, pace = counter_spec()
    right = Counting(1, control)
    wrong = Counting(2, control)
    assert called(lambda: api.check(spec))
    violated = called(lambda: api.check(spec, {"pace": pace.FAST}))
    assert (violated.status, violated.reason) == (1, "small after 2 steps")
    assert called(lambda: api.conform(spec, against=right, schedules=5, workers=1))
    diverged = called(lambda: api.conform(spec, against=wrong, workers=1))
    assert diverged.status is api.Status.VIOLATED
    assert called(lambda: api.replay(diverged, against=right))
    assert called(lambda: api.replay(diverged, against=wrong)).status is api.Status.VIOLATED


def test_a_trace_is_replayed_in_each_of_its_forms():
    spec, pace = counter_spec()
    result = api.check(spec, {"pace": pace.FAST})
    [found] = result.counterexamples
    forms = [result, found, found.trace, found.path, "quorate-traces"]
    replayed = api.replay(forms, model=spec, against=Counting(2))
    assert replayed.outcome == "5 of 5 traces ended as recorded"
    assert "give it again" in api.replay(found.path).reason


@pytest.mark.slow
def test_a_replay_without_code_says_what_has_run_and_cannot_clear_a_divergence():
    violated = api.check("lease", flaws=["impatient"])
    assert "only the spec has run" in str(api.replay(violated))
    assert "the code is server" in str(api.replay(violated, fixed=True))
    diverged = api.conform(counter_spec()[0], against=Counting(2))
    with pytest.raises(api.UsageError, match="give that code as `against`"):
        api.replay(diverged)


@pytest.mark.slow
def test_a_run_that_only_cpython_has_is_replayed():
    write(Path(), "mirror.py", MIRROR)
    result = api.check("mirror.py", confirm="all")
    assert api.replay(result)
    assert api.replay(result.counterexamples[0].trace, model="mirror.py")


@pytest.mark.slow
def test_calls_from_several_threads_take_turns_and_keep_their_own_results():
    together = threading.Barrier(3)
    speakers = []

    def count(size):
        together.wait()
        result = api.check("turns.py", {"workers": size}, progress=lambda _: speakers.append(size))
        return result.evidence.result.distinct_states

    with ThreadPoolExecutor(3) as pool:
        assert list(pool.map(count, [1, 2, 3])) == [2, 3, 4]
    assert len(list(groupby(speakers))) == 3


@pytest.mark.slow
def test_an_endless_step_is_given_up_in_a_thread_too(monkeypatch):
    monkeypatch.setattr(failures, "PATIENCE", 0.3)
    write(Path(), "turns.py", edited(FILES["turns.py"], ("self.free = True", "while True: pass")))
    here = api.check("turns.py", engine="python")
    there = in_a_thread(lambda: api.check("turns.py", engine="python"))
    assert not there
    assert str(there) == str(here)


def test_other_threads_print_and_log_while_a_spec_may_not(capsys, caplog):
    def speak():
        print(threading.current_thread().name)  # noqa: T201
        logging.getLogger("theirs").warning(threading.current_thread().name)

    with redirected("stdout", sys.stderr), silenced():
        speak()
        other = threading.Thread(target=speak, name="other")
        other.start()
        other.join()
    assert capsys.readouterr().out == "other\n"
    assert caplog.messages == ["other"]


@pytest.mark.slow
@shallow_cases("True")
@pytest.mark.parametrize("imported_first", [False, True])
def test_a_call_sees_the_files_as_they_are_now(imported_first):
    own = importlib.import_module("adapter") if imported_first else None
    assert api.conform("lease")
    write(Path(), "server.py", BROKEN_SERVER)
    assert api.ci().status is api.Status.VIOLATED
    assert api.conform("lease").status is api.Status.VIOLATED
    write(Path(), "server.py", FILES["server.py"])
    assert api.conform("lease")
    write(Path(), "lease.py", ALWAYS_IMPATIENT)
    assert api.check("lease", engine="python").status is api.Status.VIOLATED
    assert own in (None, sys.modules.get("adapter"))


@pytest.mark.slow
@shallow_cases("True")
@pytest.mark.parametrize("imported_first", [False, True])
def test_projects_may_have_modules_of_the_same_names(imported_first):
    make_project("../other", server=BROKEN_SERVER)
    if imported_first:
        importlib.import_module("adapter")
    assert api.conform("lease")
    assert api.ci("../other", cache=False).status is api.Status.VIOLATED
    assert api.conform("../other/lease.py").status is api.Status.VIOLATED
    assert api.conform("lease")


def test_a_class_whose_file_has_changed_is_refused_until_it_is_reloaded(monkeypatch):
    monkeypatch.setattr(sys, "dont_write_bytecode", False)
    module = importlib.import_module("lease")
    write(Path(), "lease.py", ALWAYS_IMPATIENT)
    with pytest.raises(api.UsageError, match="has changed since Lease was imported"):
        api.check(module.Lease)
    assert api.check(importlib.reload(module).Lease).status is api.Status.VIOLATED


SCRIPT = """
import sys

# An installation without extras lacks these.
EXTRAS = "grpc httptools msgspec prometheus_client psycopg pytest ray scipy uvloop"
sys.modules.update(dict.fromkeys(EXTRAS.split()))
from quorate import api

print("begun")
violated = api.check(Lease, {"clients": 3}, flaws=["impatient"], confirm=1)
results = [
    violated,
    api.replay("quorate-traces", against="adapter.py:Adapter"),
    api.conform("lease"),
    api.ci(cache=False),
]
for result in results:
    print(int(result.status), len(result.counterexamples) > 0, "doubts" in result.document())
for name in api.__all__:
    getattr(api, name)
print([name for name in ("rich", "typer", "quorate.cli") if name in sys.modules])
"""


@pytest.mark.slow
def test_a_script_runs_once_and_gets_neither_output_nor_the_command_line():
    write(Path(), "server.py", BROKEN_SERVER)
    write(Path(), "script.py", FILES["lease.py"] + SCRIPT)
    ran = subprocess.run([sys.executable, "script.py"], capture_output=True, text=True)
    assert ran.stderr == ""
    assert ran.stdout.splitlines() == ["begun", *["1 True True"] * 4, "[]"]


@pytest.mark.slow
def test_a_script_that_has_imported_the_code_can_mutate_it():
    script = """from adapter import Adapter
from quorate import api

assert api.mutate("lease", against=Adapter, most=3, workers=1).evidence.score.noticed
"""
    subprocess.run([sys.executable, write(Path(), "script.py", script)], check=True)


def test_progress_goes_to_the_callback_and_warnings_stay_in_the_result(capfd):
    Path("quorate-traces").touch()
    heard = []
    result = api.check("lease", flaws="impatient", progress=heard.append)
    assert api.Progress("stage", "translating the spec") in heard
    assert api.Progress("note", result.notes[0]) in heard
    assert "counterexamples are not saved" in str(result)
    assert api.replay(result)
    assert "the code is server" in str(api.replay(result, fixed=True))
    assert capfd.readouterr() == ("", "")


@pytest.mark.parametrize("function", [api.conform, api.ci])
def test_an_error_of_the_callback_reaches_the_caller(function):
    def cancel(progress):
        if progress.kind == "status":
            raise TimeoutError

    with pytest.raises(TimeoutError):
        function(importlib.import_module("lease").Lease, progress=cancel)


def test_code_that_exits_does_not_end_the_caller():
    with pytest.raises(api.UsageError, match=r"sys\.exit\(3\)"):
        api.conform("lease", against=lambda: sys.exit(3))


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (lambda: api.check(dict), "allowed: a class that extends Spec"),
        (lambda: api.check("lease", {"clients": 2.5}), "clients is a size"),
        (lambda: api.check("lease", 3), "parameters is 3"),
        (lambda: api.check("lease", flaws={"impatient": False}), "a list of strings"),
        (lambda: api.check("lease", workers=0), "workers is 0; allowed: 1 to 64"),
        (lambda: api.check("lease", time_limit="5"), "seconds above 0"),
        (lambda: api.check("lease", confirm=-1), "`all` or `none`"),
        (lambda: api.check("lease", trace_dir=""), "a file or folder"),
        (lambda: api.check("lease", progress=True), "a function of one argument"),
        (lambda: api.conform("lease", against=7), "an adapter has `control`"),
        (lambda: api.check("lease", engine=None), "engine is None; allowed: a string"),
        (lambda: api.check("lease", progress=asyncio.sleep), "not async"),
        (lambda: api.replay([]), "no trace to replay"),
        (lambda: api.replay(api.check("lease")), "no trace to replay"),
    ],
)
def test_a_wrong_call_is_refused(call, message):
    with pytest.raises(api.UsageError, match=message):
        call()


@pytest.mark.slow
def test_a_saved_race_that_passes_under_another_hash_seed_carries_a_doubt(monkeypatch):
    racy = (
        "        self.owner = client\n",
        "        await asyncio.sleep(0)\n        self.owner = client\n",
    )
    write(Path(), "server.py", edited(FILES["server.py"], racy))
    write(Path(), "adapter.py", edited(FILES["adapter.py"], ("IN_PROCESS", "SCHEDULED")))
    race = api.conform("lease", stages=["overlaps"], workers=1)
    assert api.replay(race, against="server").status is api.Status.VIOLATED
    write(Path(), "server.py", FILES["server.py"])

    def doubts():
        replayed = api.replay(race, against="server")
        return replayed.status, "STALE_SCHEDULE" in {doubt.kind.name for doubt in replayed.doubts}

    assert doubts() == (0, False)
    monkeypatch.setenv("PYTHONHASHSEED", "77")
    assert doubts() == (3, True)


@pytest.mark.slow
def test_the_counterexamples_of_a_project_outlast_their_files_and_the_folder(monkeypatch):
    write(Path(), "server.py", BROKEN_SERVER)
    result = api.ci(cache=False)
    Path("quorate-traces").rename("moved")
    monkeypatch.chdir("..")
    assert [step.action for step in result.counterexamples[0].trace.labels] == ["lend", "give_back"]

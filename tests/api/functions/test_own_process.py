"""Code that is given by its name runs in a process of its own, which its caller watches."""

import io
import json
import os
import signal
import subprocess
import sys
import threading
import time
from contextlib import redirect_stdout
from importlib import import_module
from pathlib import Path

import pytest

from quorate import api
from quorate.support.omissions import OmissionKind
from quorate.tests.api.catalog.test_imports import (  # noqa: F401
    ADAPTER,
    RIGHT,
    SPEC,
    WRONG,
    outcome,
    project,
    write,
)
from quorate.tests.api.functions.test_tested_files import manifest  # noqa: F401

READING = "import pathlib\nSTEP = int(pathlib.Path('step.txt').read_text())\n"
READING += "def added(count): return count + STEP\n"
LOCKED = """
import ctypes
def added(count):
    libc = ctypes.PyDLL(None)
    mutex = ctypes.create_string_buffer(64)
    libc.pthread_mutex_lock(mutex)
    libc.pthread_mutex_lock(mutex)
"""


def conformed(spec="tally.py", against="driver.py:Adapter", **options):
    return api.conform(spec, against=against, stages="transitions", workers=1, **options)


def kinds(result):
    return [doubt.kind for doubt in result.doubts]


CALLS = {
    "conform": lambda: conformed(),
    "a class as the spec": lambda: conformed(import_module("tally").Tally),
    "one file": lambda: conformed("both.py", "both.py:Adapter"),
    "ci": lambda: api.ci(stages="transitions"),
    "report": lambda: api.report(out=None, trials=0),
}


@pytest.mark.slow
@pytest.mark.parametrize("call", CALLS.values(), ids=CALLS)
def test_each_call_imports_the_code_with_its_data_as_they_are_now(call):
    write("adding.py", READING)
    write("both.py", SPEC + ADAPTER)
    write("step.txt", "1")
    import_module("driver")
    assert call().status is api.Status.HOLDS
    write("step.txt", "5")
    assert call().status is api.Status.VIOLATED


@pytest.mark.slow
@pytest.mark.parametrize("code", [RIGHT, READING], ids=["plain", "reading"])
def test_code_that_stays_imported_with_the_given_spec_is_doubted_if_it_has_read_data(code):
    write("adding.py", code)
    write("step.txt", "1")
    write("both.py", SPEC + ADAPTER)
    doubts = conformed(import_module("both").Tally).doubts
    assert any("keeps the data" in doubt.subject for doubt in doubts) == (code is READING)


@pytest.mark.slow
def test_the_caller_neither_imports_the_code_nor_gets_its_classes():
    write("adding.py", "class Odd: pass\ndef added(count): return Odd()\n")
    write("program.py", "import adding\ndef main(): raise ValueError(adding.Odd())\n")
    result = conformed()
    assert api.replay(result, against="driver.py:Adapter").status is not api.Status.HOLDS
    assert api.interleave("program.py:main").outcome == "failed"
    assert json.dumps(result.document())
    assert not {"driver", "adding", "program"} & sys.modules.keys()


def test_a_result_comes_back_whole():
    write("adding.py", WRONG)
    named = conformed()
    given = conformed(against=import_module("driver").Adapter)
    assert named.evidence.model.spec is import_module("tally").Tally
    assert named.counterexamples[0].trace.states == given.counterexamples[0].trace.states
    assert named.evidence.instance.ir == given.evidence.instance.ir
    assert named.document()["places"] == given.document()["places"]
    graphs = [result.evidence.about.explored.graph for result in (named, given)]
    assert len({(graph.state(1), *graph.labels(0)) for graph in graphs}) == 1
    assert "<" in named._repr_html_()


@pytest.mark.slow
def test_progress_and_output_reach_the_caller():
    write("adding.py", f"{RIGHT}print('imported')\n")
    heard = []
    with redirect_stdout(io.StringIO()) as output:
        assert conformed(progress=heard.append)
    assert api.Progress("stage", "translating the spec") in heard
    assert output.getvalue() == "imported\n"


@pytest.mark.slow
def test_exit_functions_run_in_the_process_that_has_registered_them(tmp_path):
    import tempfile

    write("adding.py", f"{RIGHT}import atexit, os\natexit.register(os.mkdir, 'cleaned')\n")
    with tempfile.TemporaryDirectory(dir=tmp_path) as callers:
        assert conformed()
        assert os.path.isdir(callers)
    assert os.path.isdir("cleaned")


@pytest.mark.slow
def test_code_that_cannot_be_imported_twice_is_taken_from_the_caller_with_a_doubt(monkeypatch):
    monkeypatch.setattr(sys, "metrics", [], raising=False)
    write("adding.py", f"{RIGHT}import sys\nassert not sys.metrics\nsys.metrics.append(1)\n")
    import_module("adding")
    write("unrelated.py", "")
    import_module("unrelated")
    conformed()
    write("unrelated.py", "EDITED = True")
    result = conformed()
    assert (result.status, result.evidence.result.divergences) == (3, ())
    assert OmissionKind.OTHER_MODULE in kinds(result)
    write("adding.py", "raise KeyError")
    with pytest.raises(api.UsageError, match="KeyError"):
        conformed()


@pytest.mark.slow
def test_a_call_that_keeps_the_interpreters_lock_is_given_up(monkeypatch):
    monkeypatch.setattr("quorate.api.running.conform.STEP_LIMIT", 0.5)
    monkeypatch.setattr("quorate.harness.lockstep.timeouts.OVERTIME", 1.0)
    write("adding.py", LOCKED)
    with pytest.raises(api.LimitReached, match=r"did not return \(adding.py:7\)"):
        conformed()


@pytest.mark.slow
def test_code_that_ends_its_process_does_not_pass():
    write("adding.py", "import os\ndef added(count): os._exit(0)\n")
    with pytest.raises(api.LimitReached, match="ended with exit status 0"):
        conformed()
    ran = subprocess.run(command("conform", "tally", "--json", "-"), capture_output=True, text=True)
    assert (ran.returncode, json.loads(ran.stdout)["verdict"]) == (3, "inconclusive")


@pytest.mark.parametrize("is_named", [True, False])
def test_an_older_thread_of_the_caller_is_at_most_a_doubt(is_named, monkeypatch):
    waiting = """
import os, time
def added(count):
    os.makedirs('begun', exist_ok=True)
    while not os.path.exists('heard'): time.sleep(0.01)
    return count + 1
"""

    def fail():
        wait_for("begun")
        raise OSError

    write("adding.py", waiting)
    monkeypatch.setattr(threading, "excepthook", lambda _: os.mkdir("heard"))
    threading.Thread(target=fail, daemon=True).start()
    result = conformed(against="code" if is_named else import_module("driver").Adapter)
    assert (result.status, result.evidence.result.divergences) == (0 if is_named else 3, ())
    assert (OmissionKind.OLDER_THREAD in kinds(result)) != is_named


def command(*words):
    return [sys.executable, "-m", "quorate.cli.main", *words]


def wait_for(file):
    while not Path(file).exists():
        time.sleep(0.01)


@pytest.mark.slow
@pytest.mark.parametrize("send", [os.killpg, os.kill])
def test_sigterm_interrupts_a_search_whoever_gets_it(send):
    busy = """
import asyncio, os
async def main():
    os.makedirs('begun', exist_ok=True)
    await asyncio.gather(*(asyncio.sleep(n / 10) for n in range(50)))
"""
    write("busy.py", busy)
    words = command("interleave", "busy.py:main", "--workers=1", "--time-limit=600")
    with subprocess.Popen(
        words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, process_group=0
    ) as process:
        wait_for("begun")
        send(process.pid, signal.SIGTERM)
        output, _ = process.communicate()
    assert (process.returncode, "interrupted" in output) == (3, True), output

"""A process or a real poller is named, whatever the program does about the error."""

import asyncio
import contextlib
import ctypes
import multiprocessing
import os
import select
import selectors
import socket
from concurrent.futures import ProcessPoolExecutor
from functools import partial

import pytest

from quorate.checkers.code.interleaving import interleave
from quorate.tests.depth import by_depth, when_deep

pytestmark = pytest.mark.slow

search = partial(interleave, schedules=1, workers=1, time_limit=600)
OLDER_POLL = select.poll()


def start(method):
    multiprocessing.get_context(method).Process(target=int).start()


def system_poller():
    return select.epoll().poll(0) if hasattr(select, "epoll") else select.kqueue().control([], 0)


WAYS = {
    "spawn": (partial(start, "spawn"), "starts a subprocess"),
    "poller": (system_poller, "uses the system's"),
    "forkserver": (partial(start, "forkserver"), "starts a subprocess"),
    "pool": (lambda: multiprocessing.get_context("spawn").Pool(1), "starts a subprocess"),
    "executor": (lambda: ProcessPoolExecutor(1).submit(int), "a subprocess"),
    "spawnp": (lambda: os.posix_spawnp("true", ["true"], {}), "starts a subprocess"),
    "spawnlp": (lambda: os.spawnlp(os.P_WAIT, "true", "true"), "starts a subprocess"),
    "forkpty": (lambda: os.forkpty()[0] or os._exit(0), "starts a subprocess"),
    "asyncio": (lambda: asyncio.run(asyncio.create_subprocess_exec("true")), "a subprocess"),
    "ctypes": (lambda: ctypes.CDLL(None).system(b"true"), "starts a subprocess"),
    "exec": (lambda: os.execlp("true", "true"), "replaces its process"),
    "older poll": (lambda: OLDER_POLL.poll(0), "uses the system's poll"),
}


@pytest.mark.parametrize("name", by_depth([*WAYS][:2], [*WAYS]))
def test_the_cause_is_named_although_the_program_catches_everything(name):
    call, cause = WAYS[name]

    def program():
        with contextlib.suppress(BaseException):
            call()

    found = search(program)
    assert (found.verdict, cause in found.reason) == ("not scheduled", True), str(found)


def test_uvloop_is_named():
    uvloop = pytest.importorskip("uvloop")
    assert "it runs uvloop" in search(lambda: uvloop.run(asyncio.sleep(0))).obstacle.text


def test_a_process_that_only_some_runs_start_is_no_pass():
    async def program():
        job = asyncio.create_task(asyncio.to_thread(int))
        await asyncio.sleep(0.001)
        if not job.done():
            os.system("true")

    found = search(program, schedules=20)
    assert (found.first.ending, found.verdict) == (None, "not scheduled"), str(found)


def test_the_import_that_starts_a_process_is_named(tmp_path, monkeypatch):
    (tmp_path / "looks_around.py").write_text("import os\nos.system('true')")
    monkeypatch.syspath_prepend(tmp_path)
    assert "while it imports looks_around;" in search(lambda: __import__("looks_around")).reason


@pytest.mark.parametrize("kind", ["DefaultSelector", *when_deep("PollSelector", "SelectSelector")])
def test_a_selector_is_scheduled(kind):
    def program():
        reader, writer = socket.socketpair()
        with reader, writer, getattr(selectors, kind)() as selector:
            selector.register(reader, selectors.EVENT_READ)
            writer.send(b"x")
            assert selector.select()

    assert search(program)

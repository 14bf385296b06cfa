"""A call in a thread blames the code for its own tasks and threads, and not for the caller's."""

import asyncio
import importlib
import threading

import pytest

from quorate.tests.api.catalog.test_imports import outcome, project, write  # noqa: F401

WAITING = """
import asyncio, os, queue
import driver

steps = queue.Queue()
CALLER = os.getpid()

def fail(): raise KeyError

class Adapter(driver.Adapter):
    def apply(self, *step):
        super().apply(*step)
        self.send()
        steps.put(step)
        if os.getpid() == CALLER: steps.join()  # A fork has no thread that answers.

    def send(self): pass
"""


def fail():
    raise KeyError


def in_a_thread(function):
    thread = threading.Thread(target=function)
    thread.start()
    thread.join()


def on_the_loop(function):
    asyncio.get_running_loop().call_soon(function)


@pytest.mark.slow
@pytest.mark.parametrize("run", [in_a_thread, on_the_loop])
@pytest.mark.parametrize(
    ("whose", "expected"), [("caller", "conforms"), ("code", "diverged"), ("sent", "diverged")]
)
def test_an_error_beside_the_main_thread_goes_to_its_owner(run, whose, expected, monkeypatch):
    write("waiting.py", WAITING)
    waiting = importlib.import_module("waiting")
    heard = []
    monkeypatch.setattr(threading, "excepthook", heard.append)

    async def main():
        loop = asyncio.get_running_loop()
        loop.set_exception_handler(lambda _, context: heard.append(context))
        if whose == "sent":
            waiting.Adapter.send = lambda _: loop.call_soon_threadsafe(run, fail)
        call = asyncio.ensure_future(asyncio.to_thread(outcome, against=waiting.Adapter))
        while not call.done():
            is_waiting = not waiting.steps.empty()
            if is_waiting and whose != "sent":
                run(fail if whose == "caller" else waiting.fail)
            await asyncio.sleep(0.005)
            if is_waiting:
                waiting.steps.get()
                waiting.steps.task_done()
        return call.result()

    assert asyncio.run(main()) == expected
    assert bool(heard) == (whose == "caller")

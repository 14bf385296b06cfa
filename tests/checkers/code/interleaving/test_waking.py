"""A loop sleeps through the calls of other threads exactly when asyncio's own loop does."""

import asyncio
import selectors
import threading
import time
from functools import partial

import pytest

from quorate.checkers.code.interleaving import interleave
from quorate.tests.depth import by_depth

pytestmark = pytest.mark.slow

search = partial(interleave, schedules=by_depth(1, 20), workers=1, time_limit=600)


async def finish(future):
    future.set_result(1)


CALLS = {
    "result": lambda loop, future: future.set_result(1),
    "timer": lambda loop, future: loop.call_later(0, future.set_result, 1),
    "stop": lambda loop, future: loop.stop(),
    "woken later": lambda loop, future: (future.cancel(), loop.call_soon_threadsafe(int)),
    "cancel": lambda loop, future: future.cancel(),
    "callback": lambda loop, future: loop.call_soon(future.set_result, 1),
    "task": lambda loop, future: loop.create_task(finish(future)),
    "safe callback": lambda loop, future: loop.call_soon_threadsafe(future.set_result, 1),
    "safe task": lambda loop, future: asyncio.run_coroutine_threadsafe(finish(future), loop),
    "woken for stop": lambda loop, future: (loop.stop(), loop._write_to_self()),
    "woken for timer": lambda loop, future: (loop.call_at(0, loop.stop), loop._write_to_self()),
}
USUAL_CALLS = ["result", "timer", "stop", "woken later", "woken for stop", "woken for timer"]


def stopping_future(loop):
    future = loop.create_future()
    future.add_done_callback(lambda _: loop.stop())
    return future


def really_hangs(call):
    """Make the call once a real loop sleeps, and see if anything would end that sleep."""
    hangs = []

    class Selector(selectors.SelectSelector):
        def select(self, timeout=None):
            if timeout is None:
                other = threading.Thread(target=call, args=(loop, stopping_future(loop)))
                other.start()
                other.join()
                hangs.append(not super().select(0))
            return super().select(0)

    loop = asyncio.SelectorEventLoop(Selector())
    loop.run_forever()
    loop.close()
    return hangs[0]


@pytest.mark.parametrize("is_in_main", by_depth([False], [False, True]))
@pytest.mark.parametrize("name", by_depth(USUAL_CALLS, [*CALLS]))
def test_a_call_hangs_as_on_a_real_loop(name, is_in_main):
    def program():
        def call():
            time.sleep(1)
            CALLS[name](loop, stopping_future(loop))

        loop = asyncio.new_event_loop()
        threading.Thread(target=call if is_in_main else loop.run_forever).start()
        loop.run_forever() if is_in_main else call()

    found = search(program)
    hangs = really_hangs(CALLS[name])
    assert (not found, "without call_soon_threadsafe" in found.reason) == (hangs, hangs), str(found)


@pytest.mark.parametrize("has_timer", [False, True])
def test_an_event_is_noticed_only_when_a_timer_wakes_the_loop(has_timer):
    async def program():
        loop = asyncio.get_running_loop()
        began = loop.time()
        ready = asyncio.Event()
        if has_timer:
            loop.call_later(5, int)
        threading.Thread(target=ready.set).start()
        await ready.wait()
        assert loop.time() - began >= 5

    found = search(program, schedules=1)
    assert found if has_timer else found.reason.startswith("it waits for ever"), str(found)


def test_the_end_of_a_job_wakes_the_loop():
    async def program():
        ready = asyncio.Event()
        await asyncio.gather(ready.wait(), asyncio.to_thread(ready.set))

    assert search(program)

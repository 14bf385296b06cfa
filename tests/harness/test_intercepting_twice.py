"""An interception leaves the standard library as it has found it."""

import queue

from quorate.harness.event_loop.intercepting import intercepting


def test_both_simple_queues_are_as_before() -> None:
    before = queue.SimpleQueue, vars(queue)["_PySimpleQueue"]
    with intercepting():
        assert queue.SimpleQueue is before[1]
    assert (queue.SimpleQueue, vars(queue)["_PySimpleQueue"]) == before
    assert before[0] is not before[1]

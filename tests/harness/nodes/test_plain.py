"""Nodes that are called for each event."""

import logging
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import NamedTuple

import pytest

from quorate.harness.nodes import Compacted, PlainNode, hangs
from quorate.harness.nodes.copies import copied
from quorate.harness.simulation.steps import CrashPoint
from quorate.support.errors import UsageError
from quorate.tests.harness.nodes.by_hand import driven
from quorate.traces.partial_states import IGNORE


class Keeper(PlainNode):
    def start(self):
        self.values = self.stored or []

    def request(self, request):
        self.values.append(request.arguments["value"])
        self.send("b", self.values)
        request.answer(self.values)
        self.store(self.values)

    def state(self):
        return {"values": self.values}


def test_later_changes_reach_nothing_that_was_handed_over():
    with driven(Keeper) as driver:
        first = driver.ask("a")
        driver.ask("a", "y")
    assert first.state["values"] == first.sent[0].message == first.answers[0].value == ["x"]


@pytest.mark.parametrize(("points", "told", "stored"), [(0, 0, []), (1, 1, []), (2, 1, ["x"])])
def test_a_crash_keeps_what_came_before_its_point(points, told, stored):
    with driven(Keeper) as driver:
        reaction = driver.ask("a", cut=CrashPoint(points))
        assert len(reaction.sent) == len(reaction.answers) == told
        assert driver.start("a").state == {"values": stored}


def test_a_panic_has_the_traceback_and_the_output(capsys, caplog):
    class Failing(Keeper):
        def request(self, request):
            sys.stdout.write("printed\n")
            logging.getLogger("node").error("logged %d", 7)
            self.pop()

        def pop(self):
            self.values.pop()

    with driven(Failing) as driver:
        lines = driver.ask("a").panic.splitlines()
    assert lines[0].startswith("IndexError: pop from empty list (test_plain.py:")
    assert lines[1].endswith("in request: self.pop()")
    assert lines[-2:] == ["  printed", "  ERROR: logged 7"]
    assert capsys.readouterr().out == caplog.text == ""
    with driven(Failing, prints=True) as driver:
        driver.ask("a")
    assert capsys.readouterr().out == "printed\n"


class Misspelt(Keeper):
    def request(self, request):
        self.valeus.clear()


class WrongArgument(Keeper):
    def request(self, request):
        return request.arguments["command"]


class Async(Keeper):
    async def receive(self, sender, message):
        pass


def keeper_with(**members):
    return type("Changed", (Keeper,), members)


@pytest.mark.parametrize(
    ("node_class", "message"),
    [
        (PlainNode, "needs the method `start"),
        (Keeper, "Keeper needs the method `receive"),
        (Misspelt, "attaches a fails: AttributeError.*valeus"),
        (WrongArgument, "KeyError: 'command'"),
        (Async, "`receive` of Async must not be async"),
        (keeper_with(receive=lambda self: None), "takes 1 positional argument"),
        (keeper_with(start=lambda self: 1 / 0), "ZeroDivisionError"),
        (keeper_with(start=lambda self: self.send(2, "")), "node '2' in `send`"),
        (keeper_with(start=lambda self: self.set_timer(5, "t")), "takes milliseconds"),
        (keeper_with(start=lambda self: self.store(threading.Lock())), "cannot be copied"),
        (keeper_with(state=lambda self: [1]), "give a dict or None"),
        (keeper_with(options=["tick"]), "give a dict"),
    ],
)
def test_a_mistake_in_the_glue_is_no_finding(node_class, message):
    with pytest.raises(UsageError, match=message):
        ask_once(node_class)


def ask_once(node_class):
    with driven(node_class) as driver:
        driver.ask("a")
        driver.flush()


def spin(*_):
    while True:
        pass


@pytest.mark.slow
@pytest.mark.parametrize("hang", [spin, lambda _: threading.Event().wait()])
def test_a_call_that_hangs_is_ended(hang, monkeypatch):
    monkeypatch.setattr(hangs, "PATIENCE", 0.1)
    threads = threading.enumerate()
    with pytest.raises(UsageError, match="a has not finished one event"):
        ask_once(keeper_with(start=hang))
    assert threading.enumerate() == threads


def test_a_loop_is_ended_outside_the_main_thread(monkeypatch):
    monkeypatch.setattr(hangs, "PATIENCE", 0.1)
    with ThreadPoolExecutor() as pool, pytest.raises(UsageError, match="has not finished"):
        pool.submit(ask_once, keeper_with(start=spin)).result()


class Row(NamedTuple):
    content: object


@dataclass(frozen=True)
class Frozen:
    content: object


@pytest.mark.parametrize("wrap", [Frozen, Row, lambda x: {1: (x,)}])
def test_a_copy_shares_nothing_that_can_change(wrap):
    inner = [1]
    copy = copied(wrap(inner))
    inner.clear()
    assert copy == wrap([1])


def test_a_copy_keeps_constants_and_cycles():
    constant = Frozen((1, Frozen("x")))
    assert copied([constant])[0] is constant
    assert copied(Compacted(1, [])).last is IGNORE
    cycle = []
    cycle.append(cycle)
    copy = copied(cycle)
    assert copy[0] is copy is not cycle

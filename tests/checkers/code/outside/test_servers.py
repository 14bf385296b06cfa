"""A server outside the program: the simulation refuses it, or native code reaches it unseen."""

import _socket
import asyncio
import socket
import sys
import tempfile
import threading
from contextlib import closing, suppress
from functools import partial
from types import SimpleNamespace

import pytest

from quorate.checkers.code.conformance import ConformanceVerdict, conform
from quorate.checkers.code.conformance.overlaps.search import OverlapTester
from quorate.checkers.code.interleaving import interleave
from quorate.harness.replay import replay
from quorate.language import instantiate
from quorate.support.omissions import OmissionKind
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.checkers.code.outside.waits import Adapter, Count, Row

__all__ = ["intercepted_once"]

CONFORMS = ConformanceVerdict.CONFORMS
DIVERGED = ConformanceVerdict.DIVERGED


@pytest.fixture
def address():
    """That of a real server, which lets connections wait."""
    with socket.create_server(("127.0.0.1", 0), backlog=1000) as server:
        yield server.getsockname()


def checked(adapter):
    found = conform(instantiate(Count), adapter, schedules=4)
    doubts = (one for one in found.omissions(beyond=False) if one.is_doubt)
    return found.agreement, {one.kind: one.subject for one in doubts}


def dial(address):
    with socket.socket(socket.AF_UNIX if type(address) is str else socket.AF_INET) as link:
        link.connect(address)


def wraps_the_error(address):
    try:
        dial(address)
    except OSError:
        raise RuntimeError("the store is down") from None


class Swallowing(Adapter):
    """Takes a step only if the server answers."""

    def start(self, parameters, flaws):
        session = super().start(parameters, flaws)
        apply = session.apply

        def tried(*step):
            with suppress(OSError):
                apply(*step)

        session.apply = tried
        return session


class DialsAtTheStart(Adapter):
    def start(self, parameters, flaws):
        self.also()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("adapter", "call"),
    [(Adapter, dial), (Adapter, wraps_the_error), (Swallowing, dial), (DialsAtTheStart, dial)],
)
def test_a_connection_that_the_simulation_refused_is_no_divergence(row, address, adapter, call):
    verdict, doubts = checked(adapter(row, partial(call, address)))
    assert verdict is ConformanceVerdict.INCONCLUSIVE
    assert [*doubts] == [OmissionKind.MISSING_SERVER]
    assert f"127.0.0.1:{address[1]} (test_servers.py:" in doubts[OmissionKind.MISSING_SERVER]


def test_the_same_holds_for_a_unix_socket(row):
    with tempfile.TemporaryDirectory() as folder, socket.socket(socket.AF_UNIX) as server:
        server.bind(f"{folder}/s")
        server.listen()
        _, doubts = checked(Adapter(row, partial(dial, f"{folder}/s")))
    assert [*doubts] == [OmissionKind.MISSING_SERVER]


@pytest.mark.slow
def test_code_that_does_without_the_server_conforms_with_a_doubt(row, address):
    def tries():
        with suppress(OSError):
            dial(address)

    verdict, doubts = checked(Adapter(row, tries))
    assert (verdict, OmissionKind.MISSING_SERVER in doubts) == (CONFORMS, True)


@pytest.mark.slow
def test_a_replay_that_does_without_the_server_has_a_doubt(row, address):
    instance = instantiate(Count)
    (group,) = conform(instance, Swallowing(row, partial(dial, f"{row}.socket"))).groups

    def tries():
        with suppress(OSError):
            dial(address)

    about = {"ir": instance.ir, "universe": instance.universe}
    found = replay(group.trace, instance.reference(), Adapter(row, tries), **about)
    assert OmissionKind.MISSING_SERVER in [one.kind for one in found.omissions]


def test_a_server_of_the_program_that_is_down_refuses(row, address):
    def dials_its_own():
        socket.create_server(address).close()
        dial(address)

    assert checked(Swallowing(row, dials_its_own))[0] is DIVERGED


@pytest.mark.slow
def test_a_server_that_has_not_started_anywhere_refuses(row):
    assert checked(Swallowing(row, partial(dial, f"{row}.socket")))[0] is DIVERGED


@pytest.mark.slow
def test_a_refusal_that_only_a_delay_leads_to_is_no_race(address):
    async def program():
        job = asyncio.create_task(asyncio.to_thread(int))
        await asyncio.sleep(0.001)
        if not job.done():
            wraps_the_error(address)

    found = interleave(program, schedules=100, time_limit=600, workers=1)
    assert found.verdict == "nothing found"
    assert "it needs a real socket" in found.hindrances[0]


def natively(address):
    """Connect as a driver in C does."""
    link = _socket.socket()
    link.connect(address)
    return link


@pytest.mark.slow
@pytest.mark.parametrize("threaded", [False, True])
def test_a_pass_over_real_connections_has_a_doubt(address, threaded, monkeypatch):
    lock = threading.Lock()  # That of a file would block outside the scheduler.

    def add(row):
        with lock:
            row.value = min(row.value + 1, 2)

    monkeypatch.setattr(Row, "add", add)
    adapter = Adapter(also=lambda: natively(address).close(), threaded=threaded)
    adapter.concurrent = False
    verdict, doubts = checked(adapter)
    assert verdict is CONFORMS
    assert doubts[OmissionKind.OUTSIDE_SERVER].startswith("test_servers.py:")


def test_workers_do_not_share_a_real_server(address, monkeypatch):
    asked = []

    def searched(tester, *_):
        asked.append(tester.workers)
        raise KeyboardInterrupt

    monkeypatch.setattr(OverlapTester, "searched", searched)
    for call in (int, lambda: natively(address).close()):
        conform(instantiate(Count), Adapter(also=call), workers=2)
    assert asked == [2, 1]


@pytest.mark.slow
def test_interleave_has_that_doubt_too(address):
    async def program():
        await asyncio.to_thread(lambda: natively(address).close())

    found = interleave(program, schedules=2, time_limit=600, workers=1)
    assert [one.kind for one in found.omissions if one.is_doubt] == [OmissionKind.OUTSIDE_SERVER]


@pytest.mark.slow
@pytest.mark.parametrize("is_used", [False, True])
def test_an_earlier_connection_counts_only_if_it_is_used(row, is_used, monkeypatch):
    monkeypatch.setitem(sys.modules, "ray", SimpleNamespace(is_initialized=lambda: False))

    def round_trip():
        _socket.socket.send(served, b"1")
        link.recv(1)

    with (
        socket.create_server(("127.0.0.1", 0)) as server,
        closing(natively(server.getsockname())) as link,
        server.accept()[0] as served,
    ):
        _, doubts = checked(Adapter(row, round_trip if is_used else int))
    assert (OmissionKind.OUTSIDE_SERVER in doubts) == is_used


def test_an_action_that_escapes_is_not_said_to_be_disabled(row):
    verdict, doubts = checked(Adapter(row, escapes))
    assert (verdict, [*doubts]) == (ConformanceVerdict.INCONCLUSIVE, [OmissionKind.UNDECIDED_STEP])
    assert "test_servers.py:" in doubts[OmissionKind.UNDECIDED_STEP]


def escapes():
    asyncio.get_running_loop().add_reader(0, int)

"""A thread of a node is held up in a slow event, until its work is done or the node crashes."""

import os
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from quorate.harness.nodes import SocketNode
from quorate.harness.nodes.events import EventKind, Request
from quorate.harness.nodes.sockets import work
from quorate.tests.harness.nodes.by_hand import driven
from quorate.tests.harness.nodes.test_sockets import nothing_stays_behind

__all__ = ["nothing_stays_behind"]


class Journal(SocketNode):
    """Its main thread writes under the lock that `state` takes."""

    def start(self):
        self.lock = threading.Lock()
        self.asked = threading.Event()
        self.file = self.folder / "journal"
        self.asked.wait()
        self.hand_over()

    def hand_over(self):
        self.write()

    def write(self):
        with self.lock, self.file.open("w") as file:
            os.fsync(file.fileno())
            file.write("x")

    def request(self, request):
        self.asked.set()

    def state(self):
        with self.lock:
            return {"text": self.file.read_text() if self.file.exists() else ""}


class WithPool(Journal):
    def hand_over(self):
        ThreadPoolExecutor(1).submit(self.write).result()


@pytest.fixture(autouse=True)
def held_at_every_place(monkeypatch):
    monkeypatch.setattr(work, "_HELD_SHARE", 1)


def reactions_to_a_slow_request(cluster):
    reaction = cluster.event(EventKind.REQUEST, "a", request=Request(1, "write", {}), slow=5)
    while reaction.work:
        yield reaction
        (number,) = reaction.work
        reaction = cluster.event(EventKind.DONE, "a", work=number, slow=5)
    yield reaction


@pytest.mark.slow
def test_a_thread_is_held_as_it_starts_wakes_and_syncs():
    with driven(Journal) as cluster:
        states = [reaction.state for reaction in reactions_to_a_slow_request(cluster)]
    assert states == [{"text": ""}, {"text": ""}, None, {"text": "x"}]


@pytest.mark.slow
@pytest.mark.parametrize(("places", "text"), [(3, ""), (4, ""), (5, "x")])
def test_a_crash_comes_before_or_after_the_effect_of_a_job(places, text):
    with driven(WithPool, power_loss=False) as cluster:
        reactions = reactions_to_a_slow_request(cluster)
        assert all(next(reactions).work for _ in range(places))
        cluster.crash("a")
        assert cluster.start("a").state == {"text": text}
    assert not cluster.panics


@pytest.mark.slow
def test_nothing_is_held_in_other_events():
    with driven(WithPool) as cluster:
        reaction = cluster.ask("a")
    assert (reaction.work, reaction.state) == ((), {"text": "x"})

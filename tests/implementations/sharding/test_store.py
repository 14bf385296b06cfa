"""The store's cores with real data: batches, logs, timers and misuse."""

import pickle
import re
from collections import Counter, defaultdict
from dataclasses import replace
from pathlib import Path

import pytest

from quorate.implementations.sharding import (
    STORE_CODEC,
    Done,
    Publish,
    Read,
    Redirect,
    Ring,
    ShardDirectory,
    StoreNode,
    TokenPlacement,
    Unknown,
    View,
    Write,
)
from quorate.implementations.sharding.copies import SLACK
from quorate.implementations.sharding.replica import MAX_QUEUE
from quorate.implementations.sharding.store_messages import (
    Fetch,
    Offer,
    Release,
    Snapshot,
    Stored,
    Update,
)
from quorate.runtime.contract import (
    CancelTimer,
    Discard,
    LocalError,
    Received,
    RemoteError,
    Send,
    SetTimer,
    Start,
    TimedOut,
)
from quorate.runtime.storage import MemoryLog


class Cluster:
    """One arc, first on a and b. Messages arrive when `flush` is called."""

    def __init__(self):
        self.logs = defaultdict(MemoryLog)
        self.timers = defaultdict(set)
        self.cores = {"directory": ShardDirectory(arcs=1)}
        self.flying = []
        self.answers = []
        for name in "abcd":
            self.restart(name)
        self.move("ab")

    def restart(self, name):
        self.logs[name].crash()
        self.timers[name].clear()
        self.cores[name] = StoreNode(name, self.records(name))
        return self.feed(name, Start())

    def records(self, name):
        return STORE_CODEC.load(self.logs[name])

    def feed(self, name, event):
        effects = self.cores[name].handle(event)
        for effect in STORE_CODEC.persist(effects, self.logs[name]):
            match effect:
                case Send(to, message):
                    self.flying.append((to, Received(name, message)))
                case SetTimer(timer):
                    self.timers[name].add(timer)
                case CancelTimer(timer):
                    self.timers[name].discard(timer)
                case _:
                    self.answers.append(effect)
        for one in getattr(self.cores[name], "replicas", ()):
            assert bool(one.unanswered()) == (one.arc in self.timers[name])
        return effects

    def flush(self, without=""):
        while self.flying:
            to, event = self.flying.pop(0)
            if to not in without:
                self.feed(to, event)

    def move(self, holders, without=""):
        version = len(self.cores["directory"].views)
        self.feed("directory", Publish(Ring((tuple(holders),), 2, 2, version)))
        for timer in "poll", 0, 0:
            for name in "abcd":
                if name not in without and timer in self.timers[name]:
                    self.feed(name, TimedOut(timer))
            self.flush(without)

    def data(self):
        return {name: data for name in "abcd" if (data := self.cores[name].replicas[0].copy.data)}


@pytest.fixture
def cluster():
    made = Cluster()
    made.feed("a", Write("first", "x", "één"))
    made.flush()
    assert made.answers.pop() == Done("first", "één")
    return made


def test_requests_that_wait_share_a_round_and_keep_their_order(cluster):
    for event in (
        Read("1", "x"),
        Write("2", "y", ""),
        Read("3", "x"),
        Write("4", "x", None),
        Read("5", "x"),
    ):
        cluster.feed("a", event)
    cluster.feed("a", Received("b", Stored(0, 0, 1)))  # A late duplicate.
    assert not cluster.answers
    cluster.flush()
    assert cluster.answers == list(map(Done, "12345", ["één", "", "één", None, None]))
    assert cluster.records("b")[-1] == Update(0, 0, 3, (("y", ""), ("x", None)))
    assert cluster.data() == {"a": {"y": ""}, "b": {"y": ""}}


def test_a_deposed_primary_tells_its_clients(cluster):
    for request in "12":
        cluster.feed("a", Write(request, "x", request))
    cluster.flush(without="b")
    cluster.move("bc")
    cluster.feed("c", Read("3", "x"))
    assert cluster.answers == [Unknown("1"), Redirect("2", "b"), Redirect("3", "b")]
    assert cluster.data() == {"b": {"x": "één"}, "c": {"x": "één"}}


def test_a_hand_over_to_a_dead_node_is_overtaken(cluster):
    cluster.move("cd", without="ac")
    cluster.move("d", without="abc")
    cluster.feed("d", Read("1", "x"))
    assert not cluster.answers
    assert not cluster.cores["d"].is_settled(2)
    cluster.move("d", without="ac")
    assert cluster.answers == [Done("1", "één")]
    assert [cluster.cores["b"].is_settled(version) for version in (3, 4)] == [True, False]


def test_messages_of_other_epochs_are_dropped(cluster):
    assert not cluster.feed("b", Received("c", Fetch(0, 1)))
    cluster.move("cb", without="ac")
    assert not cluster.feed("b", Received("a", Update(0, 0, 2, (("x", "late"),))))


def test_an_empty_offer_rules_out_only_the_epoch_of_its_sender(cluster):
    for holders in "bcd":
        cluster.move(holders, without="abc")
    empty = Received("c", Offer(0, 3, -1, ()))
    assert Send("b", Fetch(0, 3)) in cluster.feed("d", empty)
    assert not cluster.feed("d", empty)


def test_the_log_stays_short_and_gives_the_same_data(cluster):
    effects = []
    for number in range(100):
        effects += cluster.feed("a", Write("w", str(number % 3), str(number)))
        cluster.flush()
        assert len(cluster.records("a")) == len(cluster.records("b")) <= 2 + (4 + SLACK) // 2
    assert [len(one.keys) for one in effects if isinstance(one, Discard)] == [1] + 9 * [2]
    for name in "ab":
        assert Discard not in map(type, cluster.restart(name))
        assert cluster.data()[name] == {"x": "één", "0": "99", "1": "97", "2": "98"}


def test_released_data_leaves_the_log_even_after_a_crash(cluster):
    log = cluster.logs["a"]
    log.discard = lambda _: None  # Discards are not forced, so a crash may lose them.
    cluster.move("cd")
    del log.discard
    assert Discard(("0",)) in cluster.restart("a")
    assert Discard not in map(type, cluster.restart("c"))
    assert not cluster.feed("a", Received("c", Release(0, 1)))
    assert [one for one in cluster.records("a") if type(one) is not View] == [
        Snapshot(0, -1, 0, ())
    ]


@pytest.mark.parametrize(
    ("name", "event", "error", "words"),
    [
        ("a", Start(), LocalError, "Start once"),
        ("a", Write("1", "x", 1), LocalError, "cannot take"),
        ("a", Read("1", b"x"), LocalError, "cannot take"),
        ("a", TimedOut(1), LocalError, "cannot take"),
        ("a", Received("b", Fetch(-1, 0)), RemoteError, "arc -1"),
        ("b", Received("a", Update(0, 0, 3, ())), RemoteError, "earlier rounds"),
        ("directory", Publish(Ring.of(["a"])), LocalError, "next version is 1"),
        ("directory", Publish(Ring.of(["a"]).join("b")), LocalError, "256 arcs"),
        ("directory", Publish(Ring(((),), 1, 2, 1)), LocalError, "without a holder"),
        ("directory", Publish(Ring((), 1, 2, 1)), LocalError, "without a holder"),
        ("directory", Read("1", "x"), LocalError, "cannot take"),
    ],
)
def test_an_impossible_event_changes_nothing(cluster, name, event, error, words):
    before = pickle.dumps(cluster.cores)
    with pytest.raises(error, match=words):
        cluster.feed(name, event)
    assert pickle.dumps(cluster.cores) == before


def test_a_node_serves_only_after_its_start_and_its_first_view():
    node = StoreNode("a")
    with pytest.raises(LocalError, match="Start once"):
        node.handle(Read("1", "x"))
    node.handle(Start())
    assert not node.handle(Received("b", Fetch(0, 1)))
    assert not node.handle(Received("directory", View(replace(Ring.of(["a"]), version=1), 1)))
    with pytest.raises(LocalError, match="no view"):
        node.handle(Read("1", "x"))


def test_the_queue_has_a_limit(cluster):
    for _ in range(1 + MAX_QUEUE):
        cluster.feed("a", Read("r", "x"))
    with pytest.raises(LocalError, match="waiting"):
        cluster.feed("a", Read("r", "x"))


def test_a_restarted_directory_keeps_its_arcs(cluster):
    directory = ShardDirectory(cluster.records("directory"))
    directory.handle(Publish(replace(Ring.of(["a"]), version=1)))
    assert [view.arcs for view in directory.views] == [1, 1]


def test_a_view_places_keys_as_its_ring_does_and_spreads_the_primaries():
    view = View(Ring.of(list("abcde"), copies=3), 4096)
    assert all(view.holders(view.arc_of(key)) == view.ring.holders(key) for key in "abcdefghij")
    assert all(780 < n < 860 for n in Counter(map(view.primary, range(4096))).values())


def test_tokens_skip_strangers_and_second_tokens():
    tokens = TokenPlacement({0: "a", 1: "a", 2: "c", 2**63: "b"}, arcs=4, copies=2)
    assert list(map("".join, tokens.ring("ab").arcs)) == ["ab", "ba", "ba", "ab"]


@pytest.mark.parametrize(
    ("call", "words"),
    [
        (lambda: ShardDirectory(arcs=0), "power of two"),
        (lambda: ShardDirectory(arcs=3), "power of two"),
        (lambda: TokenPlacement({}, arcs=0), "power of two"),
        (lambda: TokenPlacement({}, arcs=3), "power of two"),
        (lambda: TokenPlacement({}, arcs=1, copies=0), "copies"),
        (lambda: TokenPlacement({0: "a", -1: "a"}, arcs=1), "positions"),
        (lambda: TokenPlacement({2**64: "a"}, arcs=1), "positions"),
        (lambda: TokenPlacement({0: "a"}, arcs=1).ring([]), "at least one"),
        (lambda: TokenPlacement({0: "a"}, arcs=1).ring(["b"]), "token"),
    ],
)
def test_bad_options_are_refused(call, words):
    with pytest.raises(ValueError, match=words):
        call()


def test_the_example_of_the_manual(capsys):
    page = (Path(__file__).parents[3] / "models/sharding/hash-ring.md").read_text()
    exec("".join(re.findall(r"(?s)```python\n(.*?)```", page)), {})
    assert (
        capsys.readouterr().out
        == "Done(request='w', value='Ada')\nDone(request='r', value='Ada')\n"
    )

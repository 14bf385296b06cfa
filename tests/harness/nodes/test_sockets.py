"""Nodes with their own sockets, timers, threads and files."""

import asyncio
import gc
import json
import mmap
import os
import pickle
import queue
import random
import select
import selectors
import shutil
import signal
import socket
import socketserver
import sqlite3
import subprocess
import sys
import tempfile
import threading
import time
import xmlrpc.client
import xmlrpc.server
import zlib
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

import pytest

from quorate.harness.event_loop.intercepting import intercepting
from quorate.harness.nodes import SocketNode, hangs
from quorate.harness.nodes.sockets import life
from quorate.harness.nodes.sockets.packets import Packet
from quorate.harness.simulation.steps import CrashPoint
from quorate.support.errors import UsageError
from quorate.tests.depth import quick_cases
from quorate.tests.harness.nodes.by_hand import driven


@pytest.fixture(autouse=True)
def nothing_stays_behind():
    threads = threading.enumerate()
    descriptors = len(os.listdir("/dev/fd"))
    yield
    assert threading.enumerate() == threads
    assert len(os.listdir("/dev/fd")) <= descriptors
    assert gc.isenabled()


@pytest.fixture(scope="class")
def intercepted_once():
    with intercepting():
        yield


class Observer(SocketNode):
    def __init__(self):
        self.seen = []

    def start(self):
        pass

    def state(self):
        return {"seen": self.seen}


def observer_with(**members):
    return type("Changed", (Observer,), members)


def in_thread(function):
    threading.Thread(target=function).start()


class Streams(Observer):
    async def start(self):
        signal.signal(signal.SIGTERM, print)
        server = await asyncio.start_server(self.serve, *self.address)
        await server.serve_forever()

    async def serve(self, reader, writer):
        try:
            while True:
                self.seen.append(json.loads(await reader.readline()))
                writer.write(b"ok\n")
        except ConnectionResetError:
            self.seen.append("reset")
            raise

    async def request(self, request):
        try:
            reader, self.writer = await asyncio.open_connection(*self.peer_addresses[0])
            self.writer.write(b'"x"\n')
            request.answer((await reader.readline()).decode().strip())
        except ConnectionError as error:
            self.seen.append(type(error).__name__)


class OwnLoop(Streams):
    def start(self):
        asyncio.run(super().start())


class BackgroundLoop(OwnLoop):
    def start(self):
        in_thread(super().start)


class RpcServer(socketserver.ThreadingMixIn, xmlrpc.server.SimpleXMLRPCServer):
    pass


class Rpc(Observer):
    def start(self):
        server = RpcServer(self.address)
        server.register_function(lambda value: self.seen.append(value) or "ok", "put")
        server.serve_forever()

    def request(self, request):
        with xmlrpc.client.ServerProxy("http://{}:{}".format(*self.peer_addresses[0])) as peer:
            request.answer(peer.put("x"))


class Datagrams(Observer):
    def start(self):
        server = socket.socket(type=socket.SOCK_DGRAM)
        server.bind(("", self.address[1]))
        selector = selectors.DefaultSelector()
        selector.register(server, selectors.EVENT_READ)
        while selector.select():
            data, source = server.recvfrom(100)
            self.seen.append(data.decode())
            server.sendto(b"ok", source)

    def request(self, request):
        with socket.socket(type=socket.SOCK_DGRAM) as client:
            client.sendto(b"x", self.peer_addresses[0])
            request.answer(client.recv(100).decode())


class Sleeper(Observer):
    def start(self):
        began = time.time()
        while True:
            try:
                time.sleep(2)
                self.seen.append(round(time.time() - began, 2))
            except:  # noqa: E722 - published code does it
                continue


class Journal(Observer):
    def start(self):
        self.file = (self.folder / "journal").open("a+")
        folder = os.open(self.folder, os.O_RDONLY)
        os.fsync(folder)
        self.seen = (self.folder / "journal").read_text()

    def request(self, request):
        print("1", end="", file=self.file, flush=True)
        os.fsync(self.file)
        request.answer()
        print("2", end="", file=self.file, flush=True)
        print("3", end="", file=self.file, flush=True)
        print("4", end="", file=self.file)


class Database(Observer):
    async def start(self):
        self.db = sqlite3.connect(self.folder / "db")
        self.db.execute("create table if not exists t (x)")

    def request(self, request):
        for _ in range(2):
            with self.db:
                self.db.execute("insert into t values (1)")

    def state(self):
        return {"rows": len(self.db.execute("select * from t").fetchall())}


class Mapped(Observer):
    def start(self):
        with (self.folder / "mapped").open("a+b") as file:
            file.truncate(1)
            memory = mmap.mmap(file.fileno(), 1)
        self.seen = memory[0]
        memory[0] = 1
        try:
            time.sleep(5)
        finally:
            memory[0] = 2


def broken(*_):
    return {}["term"]


async def broken_task():
    broken()


async def keeps_a_task(node, _):
    node.task = asyncio.create_task(broken_task())


def submits_a_job(node, _):
    node.pool = ThreadPoolExecutor(1)
    node.pool.submit(broken)


async def runs_in_executor(*_):
    asyncio.get_running_loop().run_in_executor(None, broken)


async def calls_back(*_):
    asyncio.get_running_loop().call_soon(broken)


def not_leader(*_):
    raise RuntimeError("not the leader")


def spin(*_):
    while True:
        pass


def restless(*_):
    in_thread(restless)


def dial(node):
    with socket.socket() as client:
        client.connect_ex(node.address)


def polling(poll):
    """A node that polls until a request has come, and then for one more second."""

    def start(node):
        node.socket = socket.socket(type=socket.SOCK_DGRAM)
        node.socket.setblocking(False)
        node.loop = asyncio.get_event_loop()
        for is_over in (lambda: node.seen, lambda: time.time() > node.seen[0] + 1):
            while not is_over():
                with suppress(BlockingIOError, queue.Empty):
                    poll(node)
        node.seen = "done"

    return observer_with(start=start, request=lambda node, _: node.seen.append(time.time()))


def floods(node):
    while True:
        socket.socket(type=socket.SOCK_DGRAM).sendto(b"x", node.peer_addresses[0])


@pytest.mark.slow
def test_the_caller_is_left_alone_in_any_thread():
    async def drive():
        chance = random.getstate()
        before = time.monotonic()
        with driven(observer_with(state=lambda node: {"folder": node.folder})) as driver:
            assert random.getstate() == chance
            during = await asyncio.to_thread(time.monotonic), time.monotonic()
        assert before <= during[0] <= during[1] <= time.monotonic()
        return driver.last["a"].state["folder"]

    clock = time.monotonic
    with ThreadPoolExecutor() as pool:
        assert not pool.submit(asyncio.run, drive()).result().parent.exists()
    assert time.monotonic is clock


@pytest.mark.usefixtures("intercepted_once")
class TestCluster:
    @pytest.mark.parametrize("style", [Streams, OwnLoop, BackgroundLoop, Rpc, Datagrams])
    def test_a_call_reaches_the_peer_only_through_the_driver(self, style):
        with driven(style) as driver:
            assert not driver.ask("a").answers
            answers = [answer.value for step in driver.flush() for answer in step.answers]
        assert answers == ["ok"]
        assert driver.last["b"].state == {"seen": ["x"]}
        assert not driver.panics

    def test_a_datagram_can_arrive_twice_and_in_a_later_life(self):
        with driven(Datagrams) as driver:
            assert driver.ask("a").sent[0].stream is None
            driver.flying *= 2
            driver.crash("b")
            driver.start("b")
            driver.flush()
        assert driver.last["b"].state == {"seen": ["x", "x"]}

    @pytest.mark.parametrize(("delivered", "at_server"), [(0, []), (1, ["reset"]), (2, ["reset"])])
    def test_a_broken_connection_is_reset_at_both_ends(self, delivered, at_server):
        with driven(Streams) as driver:
            driver.ask("a")
            for _ in range(delivered):
                driver.deliver()
            driver.disconnect()
        assert driver.last["a"].state == {"seen": ["ConnectionResetError"]}
        assert driver.last["b"].state == {"seen": at_server}
        assert not driver.panics

    @pytest.mark.parametrize("victim", "ab")
    @pytest.mark.parametrize("delivered", [1, 2, 3])
    def test_a_connection_ends_with_its_node(self, victim, delivered):
        with driven(Streams) as driver:
            driver.ask("a")
            for _ in range(delivered):
                driver.deliver()
            reactions = [driver.crash(victim), driver.start(victim), *driver.flush()]
        sent = {str(outgoing.message) for step in reactions for outgoing in step.sent}
        assert sent & {"TCP: a reset", "TCP: the end of the stream"}
        assert driver.last[victim].state == {"seen": []}
        assert not driver.panics

    def test_a_node_that_does_not_listen_refuses(self):
        with driven(observer_with(request=Streams.request)) as driver:
            driver.ask("a")
            assert driver.flush()[-1].state == {"seen": ["ConnectionRefusedError"]}

    @quick_cases("dial")
    @pytest.mark.parametrize(
        "poll",
        [
            lambda node: select.select([node.socket], [], [], 0),
            lambda node: node.socket.recv(1),
            lambda node: node.loop.run_until_complete(asyncio.sleep(0)),
            lambda _: time.sleep(0),
            lambda _: time.monotonic(),
            lambda _: queue.Queue().get_nowait(),
            dial,
        ],
    )
    def test_a_thread_that_polls_lets_others_run_and_time_pass(self, poll):
        with driven(polling(poll)) as driver:
            driver.ask("a")
            assert any(driver.fire("a").state == {"seen": "done"} for _ in range(50))
        assert 900 < driver.clocks["a"] < 1200

    def test_relative_paths_lead_into_the_folder(self, tmp_path, monkeypatch):
        def start(node):
            import beside_the_user  # noqa: F401

            with tempfile.TemporaryDirectory() as scratch, open("log", "a") as log:
                Path(scratch, "draft").touch()
                log.write(node.name)
            node.seen = (node.folder / "log").read_text()

        (tmp_path / "beside_the_user.py").touch()
        monkeypatch.chdir(tmp_path)
        monkeypatch.syspath_prepend("")
        with driven(
            observer_with(start=start), reimport=["beside_the_user"], power_loss=False
        ) as driver:
            driver.crash("a")
            assert driver.start("a").state == {"seen": "aa"}
            assert Path.cwd() == tmp_path
        assert not (tmp_path / "log").exists()

    @pytest.mark.parametrize(
        "write",
        [
            lambda file: file.write_text("lost"),
            lambda file: file.unlink(),
            lambda file: file.rename("taken"),
            lambda file: os.truncate(file, 0),
            lambda file: shutil.rmtree(file.parent),
            lambda file: file.with_name("new").mkdir(),
            lambda file: sqlite3.connect(file.with_name("new")),
            lambda file: os.symlink(file, "link") or Path("link").write_text("lost"),
        ],
    )
    def test_a_refused_write_changes_nothing(self, write, tmp_path):
        file = tmp_path / "precious"
        file.write_text("kept")
        node_class = observer_with(start=lambda _: write(file))
        with pytest.raises(UsageError, match="a tries to write"), driven(node_class):
            pass
        assert list(tmp_path.iterdir()) == [file]
        assert file.read_text() == "kept"

    def test_each_node_has_its_own_clock(self):
        with driven(Sleeper) as driver:
            assert driver.fire("a").timers == {"timer": pytest.approx(2000, abs=1)}
            assert driver.fire("a").state == {"seen": [2, 4]}
            assert driver.fire("b").state == {"seen": [2]}

    @pytest.mark.parametrize(
        ("power_loss", "cut", "left"),
        [
            (False, CrashPoint(0), ""),
            (False, CrashPoint(1), "1"),
            (False, CrashPoint(9), "123"),
            (True, CrashPoint(1), ""),
            (True, CrashPoint(9), "1"),
            (True, CrashPoint(9, kept=1), "12"),
        ],
    )
    def test_a_crash_loses_buffers_and_a_power_loss_more(self, power_loss, cut, left):
        with driven(Journal, power_loss=power_loss) as driver:
            assert bool(driver.ask("a", cut=cut).answers) == (cut.effects > 1)
            assert driver.start("a").state == {"seen": left}
            driver.ask("a", cut=cut)
            assert driver.start("a").state == {"seen": left + left}

    @pytest.mark.parametrize("commits", [0, 1, 2])
    def test_a_crash_falls_between_commits(self, commits):
        with driven(Database) as driver:
            driver.ask("a", cut=CrashPoint(commits))
            assert driver.start("a").state == {"rows": commits}

    def test_no_finally_block_reaches_the_disk(self):
        with driven(Mapped, power_loss=False) as driver:
            driver.crash("a")
            assert driver.start("a").state == {"seen": 1}

    def test_randomness_follows_the_seed(self):
        def draws(seed):
            def start(node):
                node.seen = [random.random(), os.urandom(8), random.Random().random()]

            with driven(observer_with(start=start), seed) as driver:
                return driver.last["a"].state["seen"] + driver.last["b"].state["seen"]

        assert draws(1) == draws(1)
        assert len({*draws(1), *draws(2)}) == 12

    def test_each_life_has_its_own_globals(self, tmp_path, monkeypatch):
        source = "class Peer: pass\nlives = []\nNOBODY = Peer()\nknown = {NOBODY}"
        (tmp_path / "with_globals.py").write_text(source)
        monkeypatch.syspath_prepend(tmp_path)

        def state(node):
            import with_globals

            with_globals.lives.append(node.name)
            assert with_globals.NOBODY in with_globals.known
            return {"lives": with_globals.lives, "numbered": hash(with_globals.Peer()) < 100}

        node_class = observer_with(state=state, request=not_leader)
        with driven(node_class, reimport=["with_globals"]) as driver:
            assert driver.ask("a").state["lives"] == ["a", "a"]
            driver.crash("a")
            assert driver.start("a").state == {"lives": ["a"], "numbered": True}
            assert "with_globals" not in sys.modules

    @pytest.mark.parametrize(
        "ask",
        [
            broken,
            keeps_a_task,
            calls_back,
            lambda *_: in_thread(broken),
            submits_a_job,
            runs_in_executor,
        ],
    )
    def test_an_exception_is_a_panic_unless_it_is_named(self, ask):
        with driven(observer_with(request=ask)) as driver:
            assert driver.ask("a").panic.startswith("KeyError: 'term' (test_sockets.py:")
            assert driver.last["a"].goes_on
            driver.disconnect()
            assert driver.last["a"].state == {"seen": []}
            assert len(driver.panics) == 1
        with driven(observer_with(request=ask), survives=["LookupError"]) as driver:
            assert not driver.ask("a").panic

    def test_a_job_may_raise_what_its_caller_handles(self):
        async def request(node, _):
            with ThreadPoolExecutor(1) as pool, suppress(KeyError):
                node.for_later = pool.submit(not_leader)
                pool.submit(broken).result()
            with suppress(KeyError):
                await asyncio.to_thread(broken)
            node.seen = "handled"

        with driven(observer_with(request=request)) as driver:
            assert driver.ask("a").state == {"seen": "handled"}
        assert not driver.panics

    def test_a_request_may_be_turned_down_by_an_exception(self):
        with driven(observer_with(request=not_leader)) as driver:
            assert not driver.ask("a").panic

    def test_a_failed_restart_is_a_panic(self):
        with driven(
            observer_with(start=lambda node: (node.folder / "lock").mkdir()), power_loss=False
        ) as driver:
            driver.crash("a")
            assert driver.start("a").panic.startswith("FileExistsError")
            assert not driver.last["a"].goes_on

    def test_there_is_no_state_while_it_starts_or_holds_the_lock(self):
        class Slow(SocketNode):
            def start(self):
                time.sleep(1)
                self.lock = threading.Lock()
                with self.lock:
                    time.sleep(1)

            def state(self):
                with self.lock:
                    return {}

        with driven(Slow) as driver:
            assert driver.last["a"].state is None
            assert driver.fire("a").state is None
            assert driver.fire("a").state == {}

    @pytest.mark.slow
    @pytest.mark.parametrize(
        ("members", "message"),
        [
            ({}, "needs the method `request"),
            ({"request": lambda _: None}, "takes 1 positional argument"),
            ({"start": broken}, "attaches a fails: KeyError"),
            ({"state": lambda node: node.misspelt}, "`state` of a fails: AttributeError"),
            ({"start": lambda _: subprocess.call(["true"])}, "scheduled: it starts a subprocess"),
            ({"start": restless}, "a never rests"),
            ({"start": floods}, "a sends or writes without end"),
            ({"start": lambda node: (node.folder / "../x").touch()}, "files in `self.folder`"),
            ({"options": {"reimport": ["pytest"]}}, "import it inside `start`"),
            ({"options": {"reimport": ["misspelt"]}}, "misspelt, which is not installed"),
        ],
    )
    def test_a_mistake_gets_one_message(self, members, message, monkeypatch):
        monkeypatch.setattr(life, "MOST_TURNS", 500)
        with pytest.raises(UsageError, match=message), driven(observer_with(**members)) as driver:
            driver.ask("a")

    @pytest.mark.slow
    @pytest.mark.parametrize("method", ["start", "request", "state"])
    def test_an_endless_loop_is_ended(self, method, monkeypatch):
        monkeypatch.setattr(hangs, "PATIENCE", 0.2)
        node_class = observer_with(**{method: spin})
        with pytest.raises(UsageError, match="has not finished"), driven(node_class) as driver:
            driver.ask("a")


@pytest.mark.parametrize(
    ("data", "text"),
    [
        (b'{"term": 1}\n', '{"term": 1}'),
        (b"\0\0\0\x0cvote for me!", "vote for me!"),
        (b"\x20\0\0\0" + zlib.compress(pickle.dumps({"a": b"x"}, 2)), "{'a': b'x'}"),
        (pickle.dumps(print, 4), "33 bytes: builtins print"),
        (b"\xff\0", "2 bytes: ff 00"),
    ],
)
def test_a_packet_is_readable(data, text):
    assert str(Packet(data, 0)) == text

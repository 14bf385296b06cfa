"""Runs tests that need Ray in a network namespace that has only loopback.

    @on_two_nodes
    def test_something(tmp_path):
        with connect("local") as cluster:  # the open connection: nothing is started
            assert len(cluster.machines()) == 2

The body of such a test runs in a server process inside the namespace, which has joined a cluster
of two Ray nodes with two cores and one. One server, and so one start of Ray, serves all tests of a
pytest process. Inside a body:

- `connect(...)` and `--cluster ...` in the same process reuse the connection, and `ray` works;
- a new process is in the namespace too, and can join at `cluster.address`;
- `private_folder()` is a new folder that the two nodes cannot see;
- `another_node()` adds a node for a while, at the price of about two processor seconds;
- functions and classes at the top of a module, such as `tasks.py`, can be sent to workers.

Arguments are pickled, so parameters and `tmp_path` work, and `monkeypatch` or `capsys` do not.
Autouse fixtures have no effect on the body. A body leaves no actor behind.

`@alone` runs a body in a namespace of its own without Ray, for tests of starting and stopping.
Each namespace has its own process ids, and ends with everything in it. Tests skip where the system
allows no namespaces.
"""

import ast
import atexit
import contextlib
import ctypes
import fcntl
import functools
import importlib.util
import os
import pickle
import select
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import traceback
from pathlib import Path

import pytest
from _pytest.assertion.rewrite import rewrite_asserts

from quorate.support.ray import local
from quorate.support.ray.connection import connect
from quorate.tests.support.ray.tasks import until

ROOT = Path(__file__).parents[3]
PATIENCE = 600  # seconds after which a body is taken to hang

_UNSHARE = [
    "unshare",
    *(["--map-root-user"] if os.geteuid() else []),
    *("--net", "--pid", "--fork", "--mount-proc", "--kill-child"),
]
_NODE = """
import signal, sys
from ray._private.node import Node
from ray._private.parameter import RayParams
settings = RayParams(
    gcs_address=sys.argv[1], node_ip_address="127.0.0.1", num_cpus=1, num_gpus=0,
    resources={"TPU": 0}, object_store_memory=200 << 20, include_log_monitor=False,
    node_manager_port=0, min_worker_port=0, max_worker_port=0,
)
print(Node(settings, head=False).node_id, flush=True)
signal.pause()
"""


def on_two_nodes(test):
    """Run the body of a test in the shared namespace, joined to its cluster."""

    @functools.wraps(test)
    def run(**arguments):
        if not _shared or _shared[0].process.poll() is not None:
            _shared[:] = [_Server("two-nodes")]
            atexit.register(_shared[0].close)
        _shared[0].call(test, arguments)

    return run


def alone(test):
    """Run the body of a test in a new namespace in which Ray does not run."""

    @functools.wraps(test)
    def run(**arguments):
        with contextlib.closing(_Server("alone")) as server:
            server.call(test, arguments)

    return run


def private_folder():
    """A new folder that only the test's body and the processes it starts can see."""
    return Path(tempfile.mkdtemp(dir=_inside["private"]))


@contextlib.contextmanager
def another_node(**environment):
    """Add a node with one core, and give its id. At the end it is killed, and known to be dead."""
    import psutil

    with _node(_inside["address"], environment) as (process, node_id):
        try:
            yield node_id
        finally:
            for child in psutil.Process(process.pid).children(recursive=True):
                with contextlib.suppress(psutil.NoSuchProcess):
                    child.kill()
    with connect("local") as cluster:
        until(lambda: node_id not in [one.node_id for one in cluster.machines()])


@contextlib.contextmanager
def head_without_cores():
    """In a body that runs `@alone`: give its address, and a context manager that adds a node."""
    _inside["token"] = token = {"RAY_AUTH_MODE": "token", "RAY_AUTH_TOKEN": os.urandom(16).hex()}
    os.environ.update(token)
    with local.started({**token, "RAY_OVERRIDE_RESOURCES": '{"CPU": 0}'}) as address:
        yield address, _node(address, {})


def attempts_to_leave():
    """The kernel's count of connections and packets that found no route or no UDP listener.

    Every attempt to reach another host is one of them, and so is a look-up of a name, wherever the
    name server is.
    """
    rows = [line.split() for line in Path("/proc/net/snmp").read_text().splitlines()]
    counts = {
        names[0][:-1] + name: value
        for names, values in zip(rows[::2], rows[1::2], strict=True)
        for name, value in zip(names, values, strict=True)
    }
    with contextlib.suppress(FileNotFoundError):
        counts.update(map(str.split, Path("/proc/net/snmp6").read_text().splitlines()))
    wanted = ("IpOutNoRoutes", "Ip6OutNoRoutes", "UdpNoPorts", "Udp6NoPorts")
    return sum(int(counts.get(name, 0)) for name in wanted)


def _switch_loopback_on():
    """Switch on the namespace's only interface, without needing the program `ip`."""
    assert [name for _, name in socket.if_nameindex() if not _is_stub(name)] == ["lo"]
    with socket.socket() as any_socket:
        fcntl.ioctl(any_socket, 0x8914, struct.pack("16sH22x", b"lo", 1))  # SIOCSIFFLAGS


def _is_stub(interface):
    """Tunnel drivers put an unconfigured interface into every namespace."""
    return interface.startswith(("tunl", "sit", "gre", "erspan", "ip6", "ip_vti"))


# In pytest

_shared = []


@functools.cache
def _refusal():
    try:
        tried = subprocess.run([*_UNSHARE, "true"], capture_output=True, text=True)
    except OSError as error:
        return str(error)
    return tried.returncode and (tried.stderr.strip() or "unshare failed")


class _Server:
    def __init__(self, kind):
        if not importlib.util.find_spec("ray"):
            pytest.skip("Ray is not installed: it has no wheels for this Python")
        if _refusal():
            pytest.skip(f"Ray runs only in a network namespace, and there is none: {_refusal()}")
        # Short, for sockets. A `TemporaryDirectory` could go with the finalizers of a fork.
        self.folder = tempfile.mkdtemp(prefix="q", dir="/tmp")
        self.log = Path(self.folder, "output")
        self.line, theirs = socket.socketpair()
        outside = {k: v for k, v in os.environ.items() if not k.startswith("RAY_")}
        # The shell is process 1, which adopts and reaps orphans.
        program = ["sh", "-c", '"$@"; exit', "sh", sys.executable, "-P", "-m", __name__]
        with theirs, self.log.open("ab") as log:
            self.process = subprocess.Popen(
                [*_UNSHARE, *program, kind, str(theirs.fileno())],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                pass_fds=[theirs.fileno()],
                env={**outside, "TMPDIR": self.folder},
            )

    def call(self, test, arguments):
        failure = "the test's process ended or hung"
        with contextlib.suppress(EOFError, ConnectionError), self.line.makefile("rb") as answers:
            self.line.sendall(pickle.dumps((test.__code__.co_filename, test.__name__, arguments)))
            if select.select([self.line], [], [], PATIENCE)[0]:
                failure = pickle.load(answers)
        sys.stdout.write(self.log.read_text(errors="replace"))
        self.log.write_bytes(b"")
        if failure:
            self.close()  # the next test must not inherit the damage
            pytest.fail(failure, pytrace=False)

    def close(self):
        self.process.kill()
        self.process.wait()
        self.line.close()
        shutil.rmtree(self.folder, ignore_errors=True)  # the dying processes may still write


# In the namespace

_inside = {}
# By default, Ray's workers yield to all other processes, and would starve beside other tests.
_PRIORITY = {"RAY_worker_niceness": "0"}


@contextlib.contextmanager
def _node(address, environment):
    confined = local.confined(Path(tempfile.mkdtemp()))
    settings = {**confined, **_inside["token"], **_PRIORITY, **environment}
    command = [sys.executable, "-P", "-c", _NODE, address]
    with subprocess.Popen(command, env=settings, stdout=subprocess.PIPE, text=True) as process:
        try:
            node_id = process.stdout.readline().strip()
            assert node_id, "the node did not start"
            yield process, node_id
        finally:
            process.kill()


@contextlib.contextmanager
def _two_nodes():
    _inside["token"] = token = {"RAY_AUTH_MODE": "token", "RAY_AUTH_TOKEN": os.urandom(16).hex()}
    os.environ.update(token)
    # A killed node is noticed within a second. A slow one still has ten for each answer.
    health = {"RAY_health_check_initial_delay_ms": "100", "RAY_health_check_period_ms": "200"}
    head = {**token, **health, **_PRIORITY, "RAY_OVERRIDE_RESOURCES": '{"CPU": 2}'}
    with local.started(head) as address, _node(address, {}):
        _inside.update(address=address, private=tempfile.mkdtemp())
        system = ctypes.CDLL(None)
        assert system.unshare(0x20000) == 0  # CLONE_NEWNS: the nodes do not get later mounts
        assert system.mount(b"none", _inside["private"].encode(), b"tmpfs", 0, None) == 0
        with connect(address):
            yield


@functools.cache
def _module(file):
    """Import a file of tests under a name that workers know too, with pytest's assertions."""
    name = ".".join(("quorate", *Path(file).relative_to(ROOT).with_suffix("").parts))
    module = importlib.util.module_from_spec(importlib.util.spec_from_file_location(name, file))
    source = Path(file).read_bytes()
    tree = ast.parse(source)
    rewrite_asserts(tree, source, file)
    sys.modules[name] = module
    exec(compile(tree, file, "exec"), vars(module))
    return module


def _serve(kind, descriptor):
    signal.signal(signal.SIGINT, signal.default_int_handler)
    _switch_loopback_on()
    line = socket.socket(fileno=int(descriptor))
    line.set_inheritable(False)
    requests = line.makefile("rb")
    with _two_nodes() if kind == "two-nodes" else contextlib.nullcontext():
        while requests.peek(1):
            file, name, arguments = pickle.load(requests)
            failure = None
            try:
                getattr(_module(file), name).__wrapped__(**arguments)
            except BaseException:  # noqa: BLE001 - pytest's own outcomes are no Exceptions
                failure = traceback.format_exc()
            sys.stdout.flush()
            line.sendall(pickle.dumps(failure))


if __name__ == "__main__":
    from quorate.tests.support.ray import isolated  # the copy that the tests import

    isolated._serve(*sys.argv[1:])

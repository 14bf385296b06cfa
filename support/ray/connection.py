"""Joins a Ray cluster as a driver: an existing one, or one that is started for the purpose."""

from __future__ import annotations

import contextlib
import faulthandler
import functools
import hashlib
import importlib.util
import logging
import os
import re
import secrets
import signal
import socket
import sys
import threading
import warnings
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from .. import lifeline
from ..errors import UsageError
from ..installation import PACKAGES, ROOT
from ..limits import Deadline
from ..outputs.streams import muted
from ..system import require_unix
from ..version import VERSION
from . import local

LOCAL = "local"
AUTO = "auto"

_LAST_PYTHON = 3, 14  # for which the extra `cluster` installs Ray
_PATIENCE = 3  # seconds for each answer of the head, before joining
_SILENT_HEAD = 40.0  # seconds; Ray waits for 60
_WAIT = "QUORATE_CLUSTER_WAIT"
_SCALING_UP = 600  # seconds to wait for a first core, unless that variable has others
_HELLO = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0"  # and an empty frame of settings
_SETTINGS_FRAME = b"\4"
_DRIVER = {
    "RAY_DISABLE_FAILURE_SIGNAL_HANDLER": "1",  # it takes SIGTERM for a crash
    "RAY_BACKEND_LOG_LEVEL": "fatal",
    "RAY_ENABLE_UV_RUN_RUNTIME_ENV": "0",  # under `uv run` it would upload the current folder
}


@dataclass(frozen=True)
class RayNode:
    """A living Ray node with what it offers to tasks. A head may have no cores."""

    node_id: str
    cores: int
    memory: int
    """In bytes, without Ray's object store."""
    name: str
    """Its host and the beginning of its id, for messages."""

    def placement(self) -> Any:
        """The `scheduling_strategy` that puts a task or an actor on this machine."""
        from ray.util.scheduling_strategies import NodeAffinitySchedulingStrategy

        return NodeAffinitySchedulingStrategy(self.node_id, soft=False)


@dataclass(frozen=True)
class RayConnection:
    """An open connection. While it lasts, the functions of `ray` use this cluster."""

    address: str
    """The head's `host:port`."""
    is_own: bool = False
    """True if this process has started it, so that the workers see our files."""

    def machines(self) -> list[RayNode]:
        """The living nodes, ordered by id."""
        import ray

        return [
            RayNode(
                node["NodeID"],
                int(node["Resources"].get("CPU", 0)),
                int(node["Resources"].get("memory", 0)),
                f"{node['NodeManagerHostname']} (node {node['NodeID'][:8]})",
            )
            for node in sorted(ray.nodes(), key=lambda node: node["NodeID"])
            if node["Alive"]
        ]


_open: list[RayConnection] = []


@contextlib.contextmanager
def connect(address: str) -> Iterator[RayConnection]:
    """Connect to `local`, `auto` or `host:port`. Raises UsageError.

    `local` starts Ray and stops it. `auto` is the cluster that this machine belongs to. Inside
    another `connect`, the open connection is used whatever the address.
    """
    require_unix("--cluster")
    require_address(address)
    if _open:
        yield _open[0]
        return
    with contextlib.ExitStack() as stack:
        stack.enter_context(_environment(_DRIVER))
        head = address
        if address == LOCAL:  # other users of this machine can reach loopback too
            token = {"RAY_AUTH_MODE": "token", "RAY_AUTH_TOKEN": secrets.token_hex(32)}
            head = stack.enter_context(local.started(token))
            stack.enter_context(_environment(token))
        stack.enter_context(_as_library())
        try:
            with muted():  # Ray's native code logs to both streams until it has its log files.
                cluster = RayConnection(_reached(head), is_own=address == LOCAL)
                stack.enter_context(watching(cluster.address))
                stack.callback(_leave)
                _enter(cluster.address)
            _await_cores(cluster)
            require_quorate(cluster.machines())
        except UsageError as error:
            raise UsageError(f"--cluster {address}: {error}") from None
        _open.append(cluster)
        stack.callback(_open.clear)
        yield cluster


def _await_cores(cluster: RayConnection) -> None:
    """Wait for a machine with a core. An autoscaler starts one only once a task asks for it."""
    import ray

    if any(machine.cores for machine in cluster.machines()):
        return
    seconds = os.environ.get(_WAIT) or str(_SCALING_UP)
    if not re.fullmatch("[0-9]{1,6}", seconds):
        raise UsageError(f"{_WAIT} is {seconds!r}, which is not a whole number of seconds")
    deadline = Deadline(int(seconds))
    demand = ray.remote(num_cpus=1)(lambda: None).remote()
    while not any(machine.cores for machine in cluster.machines()):
        if deadline.is_over:
            raise UsageError(
                f"no machine of the cluster offers a core, and none has joined within {seconds} s; "
                f"{_WAIT} sets that time"
            )
        ray.wait([demand], timeout=0.5)


def require_address(address: str) -> None:
    """Raise UsageError if an address is malformed or Ray is not installed. Contacts nothing."""
    if address.startswith("ray://"):
        host = re.sub(r":\d+$", "", address.removeprefix("ray://")) or "HOST"
        raise UsageError(
            f"--cluster {address}: Ray's client protocol is too slow for a search. Run the command "
            f"on a machine of the cluster, with the head's own port: --cluster {host}:6379"
        )
    found = re.fullmatch(r"(?:[\w.-]+|\[[0-9a-fA-F:.]+\]):([0-9]{1,5})", address)
    if address not in (LOCAL, AUTO) and not (found and 0 < int(found[1]) < 1 << 16):
        raise UsageError(
            f"--cluster {address!r}: write `local`, `auto`, or HOST:PORT of the head of a Ray "
            "cluster (its port is usually 6379)"
        )
    if not importlib.util.find_spec("ray"):
        if sys.version_info[:2] > _LAST_PYTHON:
            own, last = ("{}.{}".format(*one) for one in (sys.version_info, _LAST_PYTHON))
            raise UsageError(
                f"--cluster needs Ray, which has no release for Python {own}: use {last}"
            )
        raise UsageError("--cluster needs Ray: pip install 'quorate-protocol-checker[cluster]'")


def require_quorate(machines: list[RayNode]) -> None:
    """Raise UsageError unless every machine that has cores has the same Quorate as this one."""
    import ray

    module = __name__

    def installed() -> str:  # nested, so that it travels by value and runs without Quorate
        try:
            return str(importlib.import_module(module).version())
        except ImportError:
            return "no Quorate"

    ask = ray.remote(num_cpus=0)(installed)
    answers = {
        one: ask.options(scheduling_strategy=one.placement()).remote()
        for one in machines
        if one.cores
    }
    wrong = []
    for machine, answer in answers.items():
        try:
            if (theirs := ray.get(answer)) != version():
                wrong.append(f"{machine.name} has {theirs}")
        except ray.exceptions.RayError as error:
            wrong.append(f"{machine.name} cannot load Quorate ({gist(error)})")
    if wrong:
        raise UsageError(f"{', '.join(wrong)}; install {version()} on every machine")


@functools.cache
def version() -> str:
    """The release with a digest of the sources, since two checkouts of one release may differ."""
    digest = hashlib.sha256()
    for package in PACKAGES:
        for file in sorted((ROOT / package).rglob("*.py")):
            digest.update(file.read_bytes())
    return f"Quorate {VERSION} (sources {digest.hexdigest()[:8]})"


def _reached(address: str) -> str:
    """Resolve the head's address and try it: `ray.init` would retry for minutes."""
    import ray
    from ray._private import services
    from ray._private.authentication import authentication_token_setup

    try:
        head: str = services.canonicalize_bootstrap_address(address)
    except ConnectionError:
        raise UsageError("Ray does not run on this machine; `--cluster local` starts it") from None
    try:
        with _dial(head) as line:
            line.sendall(_HELLO)
            # With TLS the server does not answer in clear.
            if not os.environ.get("RAY_USE_TLS") and line.recv(9)[3:4] != _SETTINGS_FRAME:
                raise UsageError("this is not the port of Ray's head, which is usually 6379")
    except (OSError, UnicodeError) as error:
        why = getattr(error, "strerror", None) or error
        raise UsageError(f"no Ray cluster answers there ({why})") from None
    # Ray remembers the settings and the token of an earlier connection.
    with _environment({"RAY_py_gcs_connect_timeout_s": str(_PATIENCE)}):
        ray._raylet.Config.initialize("")
    ray._raylet.AuthenticationTokenLoader.instance().reset_cache()
    try:
        # The client would end the process if it needs a token and has none.
        authentication_token_setup.ensure_token_if_auth_enabled(create_token_if_missing=False)
        client = ray._raylet.GcsClient(address=head)
    except Exception as error:  # noqa: BLE001 - Ray has no common class for these
        raise UsageError(f"the Ray cluster there refuses the connection ({gist(error)})") from None
    try:
        services.get_node_to_connect_for_driver(client, timeout_seconds=_PATIENCE)
    except RuntimeError:
        raise UsageError(
            "this machine is not part of that cluster. Run the command on one that is, or join "
            f"first: ray start --address {head} --num-cpus 0"
        ) from None
    return head


def _dial(head: str) -> socket.socket:
    host, _, port = head.rpartition(":")
    return socket.create_connection((host.strip("[]"), int(port)), _PATIENCE)


@contextlib.contextmanager
def watching(head: str, seconds: float = _SILENT_HEAD) -> Iterator[None]:
    """End this process with status 2 once the head has been out of reach for so many seconds.

    Ray would end it a little later, without a word and with the status that means "violated".
    """
    left = threading.Event()

    def watch() -> None:
        silence = Deadline(seconds)
        while not left.wait(seconds / 10):
            with contextlib.suppress(OSError), _dial(head):
                silence = Deadline(seconds)
            if silence.is_over:
                with contextlib.suppress(OSError):
                    os.write(2, f"error: the cluster's head at {head} is gone\n".encode())
                os._exit(2)

    with lifeline.blocked(signal.valid_signals()):
        (watcher := threading.Thread(target=watch, daemon=True)).start()
    try:
        yield
    finally:
        left.set()
        watcher.join()


def _enter(head: str) -> None:
    import ray

    had_handler = faulthandler.is_enabled()
    try:
        # Ray puts the current folder first on the workers' path, where a user's file could hide a
        # module. Its threads inherit the blocked signals, and so leave them to ours.
        with lifeline.blocked(lifeline.INTERRUPTS), contextlib.chdir(os.sep):
            ray.init(address=head, log_to_driver=False, logging_level=logging.CRITICAL)
    except (ConnectionError, RuntimeError, ray.exceptions.RayError) as error:
        raise UsageError(" ".join(str(error).split())) from None  # other versions of Ray or Python
    finally:
        if not had_handler:
            faulthandler.disable()


def _leave() -> None:
    import ray

    with lifeline.blocked(lifeline.INTERRUPTS):
        ray.shutdown()


@contextlib.contextmanager
def _as_library() -> Iterator[None]:
    """Turn off the habits of a Ray driver for which there is no setting."""
    from unittest.mock import patch

    from ray._private import ray_constants, utils, worker

    with (
        patch.object(utils, "set_sigterm_handler", lambda _: None),
        patch.object(worker, "print_to_stdstream", lambda *_, **__: None),  # news of lost workers
        # Otherwise it replaces a loopback address by the one that leads to a public name server.
        patch.object(ray_constants, "ENABLE_RAY_CLUSTER", False),
        warnings.catch_warnings(),
    ):
        warnings.filterwarnings("ignore", module=r"ray(\.|$)")
        yield


@contextlib.contextmanager
def _environment(settings: Mapping[str, str]) -> Iterator[None]:
    before = {name: os.environ[name] for name in settings if name in os.environ}
    os.environ.update(settings)
    try:
        yield
    finally:
        for name in settings:
            os.environ.pop(name, None)
        os.environ.update(before)


def gist(error: Exception) -> str:
    """The last line of one of Ray's errors, which begin with tracebacks."""
    return str(error).strip().rpartition("\n")[2]

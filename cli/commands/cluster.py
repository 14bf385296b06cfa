"""`quorate cluster`: runs all nodes of a protocol on this machine, and shows their states."""

from __future__ import annotations

import shlex
import time
from collections.abc import Sequence
from contextlib import nullcontext, suppress
from pathlib import Path
from typing import Annotated

from quorate.api.extras import needing_the_runtime
from quorate.runtime.node.cluster import LocalCluster, LocalNode
from quorate.runtime.node.config import USUAL_TIMEOUT
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.programs import scratch_folder
from quorate.support.results import CommandResult, Status

from ..terminal.observer import say
from ..terminal.options import FlawOption, int_option, path_option, seconds_option
from ..terminal.serving import ProtocolArgument, SettingOption, TimeoutOption
from ..terminal.status import guarded, tell

_HIDDEN = ("node", "ready", "peers", "connections", "open_requests", "log_bytes", "store_bytes")
_OF_IDENTITY = ("cluster", "refusals", "claimed_by")
_STARTING = 3.0  # seconds for which the states of a starting cluster are no news
_TRACEBACK = 20  # lines
_PAUSE = 0.5  # seconds between looks at a cluster that has started


@guarded()
def command(
    protocol: ProtocolArgument,
    nodes: Annotated[int, int_option("Number of nodes.", most=32)] = 3,
    data: Annotated[
        Path | None, path_option("DIR", "Folder for the nodes' folders. Default: a temporary one.")
    ] = None,
    port: Annotated[
        int | None, int_option("First of the ports for clients. Default: free ones.", 1, 65_535)
    ] = None,
    timeout: TimeoutOption = USUAL_TIMEOUT,
    set_: SettingOption = None,
    flaw: FlawOption = None,
    time_limit: Annotated[float | None, seconds_option("Stop after this time.")] = None,
) -> CommandResult[object]:
    """Run a cluster on this machine and show what each node is doing, until Ctrl-C."""
    deadline = Deadline(time_limit or None)
    options = [f"--timeout={timeout}", *(f"--set={setting}" for setting in set_ or ())]
    options += [f"--flaw={name}" for name in flaw or ()]
    with needing_the_runtime():
        from quorate.runtime.node.service import find

        roles = find(protocol).layout(nodes)
    status = Status.HOLDS
    with nullcontext(data) if data else scratch_folder() as folder:
        try:
            with (
                suppress(KeyboardInterrupt),
                LocalCluster(protocol, roles, Path(folder), options, port) as cluster,
            ):
                status = _watch(cluster.nodes, deadline)
        except (FileExistsError, NotADirectoryError, PermissionError) as error:
            raise UsageError(f"{error.filename}: {error.strerror}") from None
    return CommandResult(status, "stopped", "", roles)


def _watch(nodes: Sequence[LocalNode], deadline: Deadline) -> Status:
    """Print a line whenever a node's state has changed."""
    for node in nodes:
        assert node.process is not None
        pid = node.process.program_pid
        tell(f"{node.name}  http://127.0.0.1:{node.port}  pid {pid}  {node.data}")
    shown: dict[str, str] = {}
    started = False
    while not deadline.is_over:
        answers = [node.request("GET", "/health", timeout=_PAUSE) for node in nodes]
        ready = all(status == 200 for status, _ in answers)
        quiet = not (started or ready) and deadline.elapsed < _STARTING
        for node, (_, health) in zip(nodes, answers, strict=True):
            if not health and not started:
                if _has_crashed(node):
                    return Status.INTERNAL
            elif not quiet and (state := _state(node, health)) != shown.get(node.name):
                shown[node.name] = state
                tell(f"{deadline.elapsed:7.2f} s  {node.name}  {state}")
        if ready and not started:
            started = True
            tell(f"ready; for the routes: curl http://127.0.0.1:{nodes[0].port}/", bold=True)
        time.sleep(_PAUSE if started else 0.05)
    return Status.HOLDS


def _has_crashed(node: LocalNode) -> bool:
    """Show the traceback of a node that raised. Raises UsageError if it has ended otherwise."""
    if node.process is None or (status := node.process.poll()) is None:
        return False
    if status != Status.INTERNAL:
        raise UsageError(f"{node.name}: {_last_words(node)}")
    lines = node.output.read_text(errors="replace").splitlines()
    say("\n".join([f"error: {node.name} has raised an exception:", *lines[-_TRACEBACK:]]))
    return True


def _last_words(node: LocalNode) -> str:
    lines = node.output.read_text(errors="replace").splitlines()
    return lines[-1].removeprefix("error: ") if lines else "it has ended"


def _state(node: LocalNode, health: dict[str, object] | None) -> str:
    if health:
        peers = health["peers"]
        assert isinstance(peers, dict)
        said = {**health, "unreachable": [name for name, up in peers.items() if not up] or None}
        refusals = health.get("refusals")
        reasons = "".join(f"; {x}" for x in refusals.values()) if isinstance(refusals, dict) else ""
        state = " ".join(
            f"{name}={','.join(map(str, value)) if isinstance(value, list) else value}"
            for name, value in said.items()
            if name not in _HIDDEN + _OF_IDENTITY and value is not None
        )
        return state + reasons
    if node.process is None or (status := node.process.poll()) is None:
        return "does not answer"
    reason = f" ({_last_words(node)})" if status > 0 else ""
    return f"is down{reason}; to restart it: quorate serve {shlex.join(node.arguments)}"

"""An operator of nodes of `quorate serve`, who changes members and mixes things up.

Before the run, a cluster with the same names and addresses runs for a moment. Its folders are the
old ones. A wrong process gets no clients: it must not harm those of the right ones.
"""

from __future__ import annotations

import json
import re
import shutil
import threading
import time
from collections.abc import Callable
from contextlib import ExitStack, closing
from dataclasses import replace
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from typing import Any

from quorate.support.limits import Deadline

from .calls import HOST
from .cluster import NodeProcess, TcpCluster
from .processes import Stream
from .schedule import OF_OPERATORS, ScheduledFault
from .target import StressTarget

_PAUSE = 0.05
# The most seconds for which the end of a fault waits for these.
_TO_START = 20.0
_TO_MEET = 4.0
_OLD_TIMEOUT = "--timeout=0.03"
_OLD_ROUNDS = 3
_OLD_KEYS = 32


class OperatedCluster(TcpCluster):
    """Served nodes, and the faults of `OF_OPERATORS`."""

    def __init__(self, target: StressTarget, logs: Path, stack: ExitStack, until: Deadline) -> None:
        super().__init__(target, logs, stack)
        self._logs = logs
        self._root = self.served[0].place.data.parent
        self._strangers: dict[int, NodeProcess] = {}
        self._over: dict[int, threading.Event] = {}
        self._errands: list[threading.Thread] = []
        self._changing = threading.Lock()
        self._is_stopped = False
        self._limit = until
        self._start_by = until.within(until.remaining / 2)

    def start(self) -> None:
        """Run the old cluster, and then start the new one and let its nodes meet."""
        super().start()
        if not self._meet():
            return  # The run reports a node that does not start.
        self._age()
        self._kill(self.served)
        for node in self.served:
            shutil.copytree(node.place.data, self._root / "old" / node.place.name)
            for name in ("log", "events.ndjson", "running"):
                (node.place.data / name).unlink(missing_ok=True)
        self.restart()
        self._meet()

    def stop(self) -> None:
        """Also end the operator's processes and requests."""
        self._is_stopped = True
        for one in self._strangers.values():
            _end(one)
        super().stop()
        for errand in self._errands:
            errand.join()

    def begin(self, fault: ScheduledFault) -> bool:
        """Start a process that should not run, or a new member."""
        if fault.kind not in OF_OPERATORS:
            return super().begin(fault)
        node = self.nodes[fault.nodes[0]]
        self._over[fault.number] = threading.Event()
        name = node.place.name
        is_old = fault.kind != "empty_folder"
        if fault.kind == "members":
            if self._changing.acquire(blocking=False):
                new = self._stranger(fault, f"new{fault.number}", "--set=join=true", alone=True)
                self.added.append(new)
                self._run(self._add_and_remove, fault, new)
        elif fault.kind == "foreign_leader":
            self._run(self._recruit, fault, self._stranger(fault, "other", alone=True))
        elif fault.kind == "wrong_address":
            self._run(self._misdirect, fault, self._stranger(fault, name, is_old=True))
        else:
            self._holds["crash", name] += 1
            self._kill([node])
            self.network.run(self.network.revive(name))
            port = node.place.ports["peer"]  # A second process could not listen there.
            if all(one.place.ports["peer"] != port for one in self._strangers.values()):
                wrong = self._stranger(fault, name, is_old=is_old, port=port)
                self._run(self._watch, fault, wrong)
        return False

    def end(self, fault: ScheduledFault) -> None:
        """End the process. A new member stays until it is removed."""
        if fault.kind not in OF_OPERATORS:
            return super().end(fault)
        wrong = None if fault.kind == "members" else self._strangers.get(fault.number)
        if wrong:
            self._give_time(fault, wrong)
        self._over[fault.number].set()
        if wrong:
            _end(self._strangers.pop(fault.number))
            shutil.rmtree(wrong.place.data)
        if fault.kind in ("old_folder", "empty_folder"):
            self._holds["crash", fault.nodes[0]] -= 1
            self.restart()
        return None

    def _give_time(self, fault: ScheduledFault, wrong: NodeProcess) -> None:
        """Let a fault that has not struck outlast the start of its process, on any machine."""

        def has_started() -> bool:
            has_ended = wrong.tree is None or wrong.tree.poll() is not None
            return has_ended or bool(_ask(wrong, "GET", "/health")[0])

        until = self._limit.within(min(_TO_START, self._limit.remaining / 4))
        if fault not in self.network.struck and self._until(has_started, until):
            self._until(lambda: fault in self.network.struck, until.within(_TO_MEET))

    def _stranger(
        self,
        fault: ScheduledFault,
        name: str,
        *more: str,
        is_old: bool = False,
        alone: bool = False,
        port: int = 0,
    ) -> NodeProcess:
        """Start a node with the command of the one that a fault strikes, in a folder of its own."""
        like = self.nodes[fault.nodes[0]]
        data = self._root / f"fault-{fault.number}"
        data.mkdir(exist_ok=True)
        if is_old and (old := self._root / "old" / name).exists():
            shutil.copytree(old, data, dirs_exist_ok=True)
        ports = {**like.place.ports, "http": self._port(), "peer": port or self._port()}
        place = replace(like.place, name=name, viewer=name, data=data, ports=ports)
        place = replace(place, everybody=()) if alone else place
        assert not callable(like.group.command)
        command = [*place.arguments(like.group.command), *more]
        node = NodeProcess(like.group, place, self._logs / "operator.log", command)
        super(TcpCluster, self)._launch(node)
        self._strangers[fault.number] = node
        return node

    def _age(self) -> None:
        """Give the cluster data, and some changes of leader: a later term is what does harm."""
        for node in self.served * _OLD_ROUNDS:
            assert node.tree is not None
            node.tree.pause()
            time.sleep(_PAUSE * 2)
            node.tree.resume()
        first = self.served[0]
        self._until(lambda: _ask(first, "GET", "/health")[0] == 200, self._start_by)
        for key in range(_OLD_KEYS):  # Only a key-value store has this route.
            if _ask(first, "PUT", f"/kv/{key}", {"value": -1})[0] in (0, 404, 504):
                return

    def _launch(self, node: NodeProcess, pipe: Stream | None = None) -> None:
        """Start a node; in the old cluster with short timers, so that it ages fast."""
        command = node.command
        node.command = [*command, *[_OLD_TIMEOUT] * (not (self._root / "old").exists())]
        super()._launch(node, pipe)
        node.command = command

    def _meet(self) -> bool:
        """Wait until each node knows the others, since only then it can tell them from others."""

        def has_met(node: NodeProcess) -> bool:
            health = _ask(node, "GET", "/health")[1]
            return bool(health) and all(health["peers"].values())

        def has_ended() -> bool:
            return any(one.tree is None or one.tree.poll() is not None for one in self.served)

        met = self._until(lambda: has_ended() or all(map(has_met, self.served)), self._start_by)
        return met and not has_ended()

    # In threads of their own

    def _run(self, errand: Callable[..., None], fault: ScheduledFault, node: NodeProcess) -> None:
        self._errands = [one for one in self._errands if one.is_alive()]
        self._errands.append(threading.Thread(target=errand, args=(fault, node), daemon=True))
        self._errands[-1].start()

    def _until(self, done: Callable[[], object], deadline: Deadline | None = None) -> bool:
        while not (self._is_stopped or (deadline is not None and deadline.is_over)):
            if done():
                return True
            time.sleep(_PAUSE)
        return False

    def _during(self, fault: ScheduledFault, done: Callable[[], object]) -> bool:
        """Repeat something until it succeeds, which makes the fault count, or the fault ends."""
        over = self._over[fault.number]
        if struck := self._until(lambda: over.is_set() or done()) and not over.is_set():
            self.network.struck.add(fault)
        return struck

    def _watch(self, fault: ScheduledFault, wrong: NodeProcess) -> None:
        self._during(fault, lambda: _has_met_a_peer(wrong))

    def _misdirect(self, fault: ScheduledFault, wrong: NodeProcess) -> None:
        """The old cluster's node dials this cluster. It and a member are named as new members."""
        self._watch(fault, wrong)
        node = self.nodes[fault.nodes[0]]
        for name, at in [(wrong.place.name, wrong), ("typo", wrong), ("typo", node)]:
            if self.target.changes_members and not self._over[fault.number].is_set():
                _ask(node, "POST", "/members", _member(name, at))

    def _recruit(self, fault: ScheduledFault, leader: NodeProcess) -> None:
        """The leader of another cluster is told to add a node of this one."""
        member = _member(fault.nodes[0], self.nodes[fault.nodes[0]])

        def has_asked() -> bool:
            status = _ask(leader, "POST", "/members", member)[0]
            return status in (200, 409) or _has_met_a_peer(leader)

        self._during(fault, has_asked)

    def _add_and_remove(self, fault: ScheduledFault, new: NodeProcess) -> None:
        node = self.nodes[fault.nodes[0]]
        name = new.place.name

        def is_in(listed: str, *request: Any) -> bool:
            _ask(node, *request)
            return name in (_ask(node, "GET", "/members")[1] or {}).get(listed, ())

        # A request without an answer may yet take effect, so the change is always completed.
        if self._until(lambda: is_in("voters", "POST", "/members", _member(name, new))):
            self.network.struck.add(fault)
            self._until(self._over[fault.number].is_set)
            if self._until(lambda: is_in("removed", "DELETE", f"/members/{name}")):
                _end(new)
        self._changing.release()


def _has_met_a_peer(node: NodeProcess) -> bool:
    if (health := _ask(node, "GET", "/health")[1]) is None:
        return node.tree is not None and node.tree.poll() == 2  # as an empty folder ends
    if health["refusals"] or any(health["peers"].values()):
        return True
    # A node that is accepted but not dialled back has no peer that is up, and yet it is heard.
    sent = re.search(rb"\nquorate_frames_sent_total (.+)", _exchange(node, "GET", "/metrics")[1])
    return bool(sent and float(sent[1]))


def _member(name: str, at: NodeProcess) -> dict[str, str]:
    return {"node": name, "address": f"{HOST}:{at.place.ports['peer']}"}


def _ask(node: NodeProcess, method: str, path: str, body: object = None) -> tuple[int, Any]:
    """The status and JSON of an answer, past all proxies; 0 and None if there is none."""
    status, data = _exchange(node, method, path, body)
    try:
        return status, json.loads(data)
    except ValueError:
        return 0, None


def _exchange(node: NodeProcess, method: str, path: str, body: object = None) -> tuple[int, bytes]:
    try:
        with closing(HTTPConnection(HOST, node.place.ports["http"], timeout=1)) as link:
            link.request(method, path, None if body is None else json.dumps(body))
            answer = link.getresponse()
            return answer.status, answer.read()
    except (OSError, HTTPException):
        return 0, b""


def _end(node: NodeProcess) -> None:
    if tree := node.tree:
        tree.kill()
        tree.wait()

"""Follows the nodes' event logs, and says when the event has come for which a fault waits.

A node logs a step before anything of it leaves, and the proxies ask here before they pass bytes on.
So the node's links are held from the event until the fault is on, however busy the machine is.
To the nodes that is only a delay.

Each line such as `{"event": "Vote"}` is an event. If it has an object `state`, so is a change of
each variable there. The fault strikes that node or its peers, and a crash can fall before, between
or after the messages of the step.
"""

from __future__ import annotations

import asyncio
import json
import re
import threading
from collections import Counter, deque
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from random import Random
from typing import Any

from .cluster import ProcessCluster
from .schedule import Link, ScheduledFault, moved_to

_TICK = 0.02  # seconds between two looks at logs while no byte passes
_GRACE = 0.03  # seconds for a node to send what a fault spares
_PIECE = 1 << 20
_MOST_KINDS = 1000
_UNUSUAL = re.compile(r"[^\w.:-]")  # A kind is part of a command line.


class EventLogFollower:
    """Reads the lines that a node adds to its event logs."""

    def __init__(self, folder: Path, pattern: str) -> None:
        self._folder = folder
        self._pattern = pattern
        self._files: list[Path] = []
        self._offsets: dict[int, int] = {}  # by inode, since full logs get renamed
        self._state: dict[str, Any] = {}

    def find_files(self) -> None:
        """Look for new files."""
        with suppress(OSError):
            self._files = sorted(self._folder.glob(self._pattern))

    def events(self) -> Iterator[list[str]]:
        """The kinds of each new event: `NAME`, and `NAME:VARIABLE` for each change of `state`."""
        for text in (line for file in self._files for line in self._lines(file)):
            try:
                line = json.loads(text)
            except (ValueError, RecursionError):
                continue
            if isinstance(line, dict) and isinstance(name := line.get("event"), str) and name:
                state = line["state"] if isinstance(line.get("state"), dict) else {}
                changed = [key for key, new in state.items() if self._state.get(key, new) != new]
                self._state |= state
                kinds = name, *(f"{name}:{key}" for key in changed)
                yield [_UNUSUAL.sub("_", one[:80]) for one in kinds]

    def _lines(self, file: Path) -> list[bytes]:
        with suppress(OSError):
            facts = file.stat()
            # A node that restarts may take lines back.
            start = min(self._offsets.get(facts.st_ino, 0), facts.st_size)
            self._offsets[facts.st_ino] = start
            if start < facts.st_size:
                with file.open("rb") as stream:
                    stream.seek(start)
                    data = stream.read(_PIECE)
                whole = data.rfind(b"\n") + 1 or _PIECE * (len(data) == _PIECE)
                self._offsets[facts.st_ino] += whole
                return data[:whole].splitlines()
        return []


class FaultTriggers:
    """The faults that wait for an event. Its coroutines run in the network's thread."""

    def __init__(self, cluster: ProcessCluster) -> None:
        self._network = cluster.network
        self._logs = {
            node.place.name: EventLogFollower(node.place.data, cluster.target.events.files)
            for node in cluster.served
            if cluster.target.events
        }
        self._follower: asyncio.Task[None] | None = None
        self._seen: set[str] = set()
        self._tries = Counter[tuple[str, str]]()  # by the kinds of event and fault
        self._waiting: list[ScheduledFault] = []
        self._held: dict[str, int] = {}  # with the pieces that each node may still send
        self._is_on = False
        self.due = deque[ScheduledFault]()
        """The faults whose event has come. Each needs a `release` once it is on."""
        self.alarm = threading.Event()
        """Set when it is time for those."""

    async def switch(self, *, on: bool) -> None:
        """Begin or stop to use events. While nobody would inject a fault, they pass unused."""
        self._is_on = on
        self.alarm.clear()

    async def arm(self, fault: ScheduledFault) -> None:
        """Let a fault wait for its kind of event, or for one that has had the fewest like it."""
        if self._follower is None:
            self._network.holds = self._holds
            self._follower = asyncio.create_task(self._follow())
        self._read_all()
        free = sorted(self._seen - {one.event for one in self._waiting})
        Random(fault.at).shuffle(free)
        rarest = min(free, key=lambda one: self._tries[one, fault.kind], default="")
        if event := fault.event or rarest:
            self._tries[event, fault.kind] += 1
            self._waiting.append(replace(fault, event=event))

    async def release(self, node: str) -> None:
        """Stop holding the links of a node."""
        del self._held[node]
        self._network.announce()

    async def _follow(self) -> None:
        while True:
            await asyncio.sleep(_TICK)
            self._read_all()

    def _read_all(self) -> None:
        for node, log in self._logs.items():
            log.find_files()
            self._read(node)

    def _read(self, node: str) -> None:
        for kinds in self._logs[node].events():
            if len(self._seen) < _MOST_KINDS:
                self._seen.update(kinds)
            fault = next((one for one in self._waiting if one.event in kinds), None)
            if fault and self._is_on and node not in self._held:
                self._waiting.remove(fault)
                self._held[node] = fault.spares
                self.due.append(moved_to(fault, node, [*self._logs]))
                self._network.loop.call_later(_GRACE if fault.spares else 0, self._ring)

    def _ring(self) -> None:
        if self._is_on and self.due:
            self.alarm.set()

    def _holds(self, link: Link) -> bool:
        for node in self._logs.keys() & link if self._waiting else ():
            self._read(node)
        source, sink = link
        if sink in self._held or self._held.get(source) == 0:
            return True
        if source in self._held:
            self._held[source] -= 1
            if not self._held[source]:
                self._network.loop.call_soon(self._ring)
        return False

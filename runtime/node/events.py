"""A node's event log: bounded in size, and in step with the durable log across kills.

Validation starts from the spec's initial state, so `events.ndjson` keeps the beginning of a node's
life. When it is full it ends with the event `Cut`, and two files of recent events take turns.

Lines are written before the records of the same events, and carry the number of that `write`. So
after a kill, the lines whose write never happened can be taken back: nothing of them left the node.
"""

from __future__ import annotations

import json
import mmap
import os
from contextlib import suppress
from pathlib import Path
from time import time_ns
from typing import Any

import msgspec

from quorate.support.system import boot_name, sync

CUT = "Cut"
"""The event after whose `time` a node's events are missing."""

_ENCODER = msgspec.json.Encoder(enc_hook=repr)


class NodeEventLog:
    """Collects a node's lines, and stamps them with a time that respects causality."""

    def __init__(self, folder: Path, node: str, writes: int, most: int) -> None:
        """`writes` is the durable log's count, and `most` the bytes that all files may have."""
        self.time = 0
        """A hybrid logical clock in microseconds: it runs ahead of every message received."""
        self.written = 0
        """The time of the last line in the file, which travels with each frame."""
        self._heard: dict[str, int] = {}
        self._unnoted: dict[str, int] = {}
        self._writes = writes
        self._folder = folder
        self._node = node
        self._most = most
        self._lines: list[dict[str, Any]] = []
        self._file = open(folder / "events.ndjson", "a+b", buffering=0)  # noqa: SIM115
        self._budget = most // 2
        self._is_cut = False
        last = self._take_back(writes)
        self.time = self.written = last.get("time", 0)
        if last.get("event") == CUT:
            self._turn(keep=True)
        elif self._has_lost_power() or last.get("write", 0) != writes:
            self._cut()
        (folder / "running").write_bytes(boot_name())

    def hear(self, sender: str, time: int) -> None:
        """Note the time of a frame. The next line names it, even if the frame causes none."""
        if time > self._heard.get(sender, 0):
            self._heard[sender] = self._unnoted[sender] = time
            self.time = max(self.time, time)

    def add(self, line: dict[str, Any]) -> None:
        """Note an event."""
        if self._unnoted:
            line["heard"] = self._unnoted.popitem()
            if self._unnoted:
                self.add({"event": "Heard"})
        self.time = line["time"] = max(self.time + 1, time_ns() // 1000)
        line["node"] = self._node
        self._lines.append(line)

    def write(self, writes: int) -> None:
        """Write the noted lines, which hold only if the durable log reaches this count."""
        if not self._lines:
            if writes == self._writes:
                return
            self.add({"event": "LogForced"})  # or a restart would take the write's lines for lost
        self._writes = writes
        for line in self._lines:
            line["write"] = writes
        if self._budget <= 0 and self._is_cut:
            self._turn(keep=False)
        elif self._budget <= 0:
            self._cut()
        self._put(_encoded(self._lines))
        self.written = self._lines[-1]["time"]
        self._lines = []

    def close(self) -> None:
        """Make the lines durable."""
        with self._file:
            sync(self._file.fileno())
        (self._folder / "running").unlink(missing_ok=True)

    def _put(self, data: bytes) -> None:
        self._budget -= len(data)
        while data:
            data = data[self._file.write(data) :]

    def _take_back(self, writes: int) -> dict[str, Any]:
        """Remove incomplete lines and those of a lost write, and return the last that stays."""
        end = self._file.seek(0, os.SEEK_END)
        last = {}
        if end:
            with mmap.mmap(self._file.fileno(), 0) as data:
                end = data.rfind(b"\n") + 1
                while end:
                    start = data.rfind(b"\n", 0, end - 1) + 1
                    with suppress(ValueError, KeyError, TypeError):
                        if (line := json.loads(data[start:end]))["write"] <= writes:
                            last = line
                            break
                    end = start
        self._file.truncate(end)
        self._budget -= end
        return last

    def _has_lost_power(self) -> bool:
        """True if the machine stopped while the node ran: lines are not synced, and may be lost."""
        mark = self._folder / "running"
        return mark.exists() and mark.read_bytes() != boot_name()

    def _cut(self) -> None:
        line = {"event": CUT, "time": self.written, "node": self._node, "write": 0}
        self._put(_ENCODER.encode_lines([line]))
        self._turn(keep=True)

    def _turn(self, *, keep: bool) -> None:
        self._file.close()
        recent = self._folder / "recent.ndjson"
        if not keep:
            with suppress(FileNotFoundError):
                recent.replace(self._folder / "recent.1.ndjson")
        self._file = open(recent, "a+b", buffering=0)  # noqa: SIM115
        self._budget = self._most // 4
        self._is_cut = True
        self._take_back(1 << 63)


def _encoded(lines: list[dict[str, Any]]) -> bytes:
    try:
        return _ENCODER.encode_lines(lines)
    except UnicodeError:  # A peer's text may have half of a surrogate pair, which JSON can escape.
        plain = msgspec.to_builtins(lines, enc_hook=repr, str_keys=True)
        return "".join(f"{json.dumps(one)}\n" for one in plain).encode()

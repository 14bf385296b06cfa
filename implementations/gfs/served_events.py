"""The lines of a served node's event log: the steps that change a chunk. Data is a checksum."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from typing import Any
from zlib import crc32

from quorate.runtime.contract import Persist, Start

from .chunkserver import Chunkserver
from .master import ChunkState, GfsMaster
from .messages import Clone, Entry, Grant, Locate, Mutation, NewVersion, Pushed, Replica, Written
from .operation_log import GfsLogBackup, handle_of

Line = dict[str, Any]


def describer(core: object) -> Callable[[Any, Sequence[Any]], Iterable[Line]]:
    """The function from a core's event and its effects to lines."""
    if isinstance(core, LoggingMaster):
        return core.describe
    if isinstance(core, Chunkserver):
        return partial(_at_chunkserver, core)
    return _at_backup if isinstance(core, GfsLogBackup) else lambda *_: ()


class LoggingMaster(GfsMaster):
    """A master that notes its steps, since one event may concern many chunks."""

    _lines: tuple[Line, ...] = ()

    def describe(self, event: object, _: Sequence[object]) -> Iterable[Line]:
        """The lines since the last call."""
        lines = self._lines
        self._lines = ()
        if isinstance(event, Start):
            times = {"lease": self.options.lease, "drift": self.options.drift}
            upkeep = self.options.extend_leases or self.options.collect_stale
            return [{"event": "Start", **times, "upkeep": upkeep}]
        return lines

    def _line(self, event: str, chunk: ChunkState, **fields: object) -> None:
        entry = self._entry(chunk)
        log = {"issued": entry.issued, "version": entry.version}
        self._lines += ({"event": event, "chunk": chunk.handle, "log": log, **fields},)

    def _begin_round(
        self, chunk: ChunkState, primary: str, members: frozenset[str]
    ) -> list[object]:
        effects = super()._begin_round(chunk, primary, members)
        self._line("Round", chunk, primary=primary, members=members)
        return effects

    def _logged(self, entry: Entry) -> list[object]:
        if effects := super()._logged(entry):
            chunk = self.chunks[handle_of(entry.path, entry.index)]
            self._line("Logged", chunk, current=self.current(chunk))
        return effects

    def _note(self, server: str, replica: Replica) -> list[object]:
        chunk = self.chunks.get(replica.handle)
        before = chunk and chunk.reported.get(server)
        effects = super()._note(server, replica)
        if chunk and chunk.reported.get(server) != before:
            self._line("Reported", chunk, server=server, version=chunk.reported.get(server))
        return effects

    def _find_replicas(self, client: str, asked: Locate) -> list[object]:
        effects: list[Any] = super()._find_replicas(client, asked)
        if (located := effects[0].message).version:
            self._line("Located", self.chunks[located.handle], servers=located.servers)
        return effects


def _at_backup(event: Any, _: Sequence[Any]) -> Iterator[Line]:
    if isinstance(entry := getattr(event, "message", None), Entry):
        log = {"issued": entry.issued, "version": entry.version}
        yield {"event": "BackedUp", "chunk": handle_of(entry.path, entry.index), "entry": log}


def _at_chunkserver(core: Chunkserver, event: Any, effects: Sequence[Any]) -> Iterator[Line]:
    def line(name: str, handle: str, **fields: object) -> Line:
        return {"event": name, "chunk": handle, "version": core.replica(handle).version, **fields}

    message = getattr(event, "message", None)
    if isinstance(event, Start):
        yield {"event": "Start"}
    elif isinstance(message, NewVersion | Clone) and effects and isinstance(effects[0], Persist):
        yield line(type(message).__name__, message.handle, leads=getattr(message, "leads", False))
    elif isinstance(message, Grant | Written):
        told = {"sender": event.sender, "offset": getattr(message, "offset", None)}
        yield line(type(message).__name__, message.handle, version=message.version, **told)
    for effect in effects:
        if isinstance(effect, Persist) and isinstance(one := effect.record, Mutation):
            name = "Write" if hasattr(message, "mutation") else "Append"
            yield line(name, one.handle, offset=one.offset, data=crc32(one.data))
        elif isinstance(done := getattr(effect, "message", 0), Pushed) and done.offset is not None:
            yield line("Acknowledged", done.handle, offset=done.offset)

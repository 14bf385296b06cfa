"""Replicated files on the runtime. Each node is a chunkserver; two have master and backup too."""

from __future__ import annotations

import re
import secrets
from typing import Any

import msgspec

from quorate.runtime.contract import Persist
from quorate.runtime.node.config import ConfigError
from quorate.runtime.node.node import NodeRuntime
from quorate.runtime.node.rejoining import NotYetError, RejoiningService
from quorate.runtime.node.request import HttpError, HttpRequest
from quorate.runtime.node.service import route

from . import served_events
from .chunkserver import Chunkserver
from .client import GfsClient
from .events import Append, Read, SendData
from .flaws import GfsFlaw
from .messages import Collect, Entry
from .operation_log import GfsLogBackup, OperationLog, handle_of

_DEFAULTS = {"chunk_size": 1 << 20, "lease": 3000, "drift": 750, "dead_after": 1500}


class _AppendBody(msgspec.Struct, forbid_unknown_fields=True):
    data: str


class _Holdings(msgspec.Struct):
    """A node's answer to one that rejoins."""

    versions: dict[str, int]  # of its intact replicas
    entries: list[Entry] | None  # of the master's log or its backup, if it has either


class FileService(RejoiningService):
    """Appends take effect at least once, and a read sees all that ended before it."""

    def __init__(self, node: NodeRuntime) -> None:
        super().__init__(node)
        self.require_flaws(*GfsFlaw)
        if not node.founders:
            raise ConfigError("each node needs the first two nodes as peers, and no join")
        self._host_cores()

    def _host_cores(self) -> None:
        node = self.node
        master, backup, *_ = *node.founders, node.founders[0]
        places = {"master": f"{master}/master", "backup": f"{backup}/backup"}
        options = {**_DEFAULTS, "min_replicas": min(2, len(node.founders)), **node.options} | places
        self._server = node.host(Chunkserver, options=options)
        self._server.on_effect = self._on_effect
        self._client = node.host(GfsClient, part="client", options=options)
        if 2 * self._client.core.options.chunk_size > node.settings.max_message_bytes:
            raise ConfigError("max_message_bytes must be twice the chunk_size, for clones")
        if node.name == master:
            node.host(served_events.LoggingMaster, part="master", options=options)
        if node.name == backup:
            node.host(GfsLogBackup, part="backup", options=options)
        self._master = master
        for hosted in node.cores.values():
            hosted.describe = hosted.timed(served_events.describer(hosted.core))

    def is_ready(self) -> bool:
        """True if the master can be reached."""
        return self._master == self.node.name or self.node.peers.is_up(self._master)

    async def rejoin(self) -> None:
        """Drop all replicas, and take the operation log from its other keeper.

        An old replica can have the current version and yet lack appends. The master clones anew.
        """
        entries = await self.wait_until_safe(self._entries_held_elsewhere)
        for replica in self._server.core.replicas.values():
            self._server.journal.write([Persist(Collect(replica.handle, replica.version))])
        for part, log in self._operation_logs().items():
            for entry in entries:
                self.node.cores[part].journal.write(log.write(entry))
        self._host_cores()
        self.node.take_part()

    def answer_rejoining(self, request: HttpRequest) -> object:
        """See `RejoiningService`."""
        replicas = self._server.core.replicas.values()
        versions = {replica.handle: replica.version for replica in replicas if replica.intact}
        logs = [list(log.entries.values()) for log in self._operation_logs().values()]
        return _Holdings(versions, logs[0] if logs else None)

    def _operation_logs(self) -> dict[str, OperationLog]:
        cores = self.node.cores
        logs = {}
        if "master" in cores:
            logs["master"] = cores["master"].core.log
        if "backup" in cores:
            logs["backup"] = cores["backup"].core
        return logs

    async def _entries_held_elsewhere(self) -> list[Entry]:
        """The operation log, once each of its chunks has a current replica on another node."""
        peers = sorted(self.node.config.peers)
        answers = [await self.ask_peer(peer, None, _Holdings) for peer in peers]
        holdings: list[_Holdings] = list(filter(None, answers))
        entries = next((held.entries for held in holdings if held.entries is not None), None)
        if entries is None:
            raise NotYetError("no other node has the master's log, so restore the whole cluster")
        for entry in entries:
            handle = handle_of(entry.path, entry.index)
            if all(held.versions.get(handle, 0) < entry.version for held in holdings):
                raise NotYetError(f"no other node has chunk {entry.index} of {entry.path}")
        return entries

    def _on_effect(self, effect: Any) -> None:
        if isinstance(effect, SendData):
            for send in self._server.journal.write([effect]):
                self._server.send(send)

    @route("POST", "/files/{*}")
    async def append(self, request: HttpRequest, path: str) -> object:
        """Append the text `data` as a record, and get its `chunk` and `offset` in bytes."""
        data = request.read(_AppendBody).data.encode()
        done = await self._client.ask(Append(secrets.token_hex(8), path, data))
        return {"chunk": done.index, "offset": done.offset}

    @route("GET", "/files/{*}", query=["chunk"])
    async def read(self, request: HttpRequest, path: str) -> object:
        """Get the `data` of the first chunk, or of `?chunk=N`. Failed appends may leave zeros."""
        query = re.fullmatch(r"(?:chunk=([0-9]{1,9}))?", request.path.partition("?")[2])
        if query is None:
            raise HttpError(400, "the only parameter is chunk=N")
        size = self._client.core.options.chunk_size
        done = await self._client.ask(Read(secrets.token_hex(8), path, int(query[1] or 0), 0, size))
        if done.data is None:
            raise HttpError(404, "no such file or chunk")
        return {"data": done.data.decode(errors="replace")}


service = FileService

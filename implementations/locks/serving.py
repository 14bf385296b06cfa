"""The lock service on the runtime: a cell on Raft, with a file server on its first node.

A node runs Chubby's client for each session that is opened there. It keeps the session alive for
as long as the session is used, and otherwise stops as if the client had crashed.
"""

from __future__ import annotations

import asyncio
import secrets
from dataclasses import dataclass
from time import monotonic
from typing import Any

import msgspec

from quorate.runtime.contract import Inspect, Start
from quorate.runtime.node.config import ConfigError, NodeSettings
from quorate.runtime.node.driver import HostedCore
from quorate.runtime.node.node import NodeRuntime
from quorate.runtime.node.rejoining import LogPosition, MajorityService, MemberProgress
from quorate.runtime.node.request import ForwardRequest, HttpError, HttpRequest
from quorate.runtime.node.service import route

from ..raft.serving import progress_of
from .application import Connect, Lock, Put, Status, Unlock
from .files import FileServer
from .options import MAX_LOCKS
from .served_events import LoggingClient, LoggingReplica, at_file_server

_FLAWS = (
    "no_fencing", "token_not_persisted", "grant_after_wait_without_lease_check", "no_lock_delay",
    "client_lease_not_shorter", "unlock_by_name", "leases_not_extended", "writes_in_jeopardy",
)  # fmt: skip


@dataclass(frozen=True)
class _LockSettings(NodeSettings):
    max_sessions: int = 256
    max_locks: int = MAX_LOCKS  # held or waited for in the cell
    max_session_locks: int = 1000  # held or waited for
    max_name_bytes: int = 1024


class _FileBody(msgspec.Struct, forbid_unknown_fields=True):
    data: str


class LockService(MajorityService):
    """A grant comes with a token, by which the file server refuses earlier holders."""

    settings_type = _LockSettings

    def __init__(self, node: NodeRuntime) -> None:
        super().__init__(node)
        self.require_flaws(*_FLAWS)
        if not node.founders:
            raise ConfigError("a cell has fixed members: no node can join")
        node.require_same_founders()
        options = {"lease": 4000, "drift": 1000, "election_timeout": 500, **node.options}
        assert isinstance(node.settings, _LockSettings)
        self._limits = node.settings
        options["max_locks"] = self._limits.max_locks
        self._replica = node.host(LoggingReplica, options=options)
        self._replica.describe = self._replica.timed(self._replica.core.describe)
        node.on_forgetful_peer = self._replica.core.raft.forget_progress
        if node.name == node.founders[0]:
            files = node.host(FileServer, part="files", options={})
            files.describe = lambda event, _: at_file_server(files.core, event)
        self._used: dict[str, float] = {}
        """The time of each session's last request, by the name of its core."""
        self._news = asyncio.Event()

    def status(self) -> dict[str, Any]:
        """The replica's state, and the number of clients that run here."""
        return {**self._replica.core.report(), "clients": len(self._used)}

    def is_ready(self) -> bool:
        """True if the cell has a leader."""
        return self._replica.core.raft.leader is not None

    def progress(self, wanted: LogPosition | None) -> MemberProgress:
        """See `MajorityService`."""
        return progress_of(self._replica.core.raft)

    def remedy(self) -> str:
        """See `NodeService`."""
        if "files" not in self.node.cores:
            return super().remedy()
        return f"{super().remedy()}. That keeps the locks, but the files have no other copy"

    def tick(self) -> None:
        """Stop the clients of sessions that were not used for a lease."""
        oldest = monotonic() - self._replica.core.options.lease * self.node.driver.tick
        for part in [part for part, at in self._used.items() if at < oldest]:
            self._drop(part)

    @route("POST", "/sessions")
    async def open(self, _: HttpRequest) -> object:
        """Open a `session`. It ends unless it is used within each lease."""
        node = self.node
        times = self._replica.core.options
        if len(self._used) >= self._limits.max_sessions:
            raise HttpError(503, "this node has max_sessions sessions")
        part = f"_{secrets.token_hex(8)}"
        options = {"lease": times.lease, "drift": times.drift}
        client = node.host(LoggingClient, part=part, nodes=node.founders, options=options)
        client.describe = client.timed(client.core.describe)
        client.on_effect = self._wake
        self._used[part] = monotonic()
        client.step(Start())
        await client.ask(Connect(0))
        self._client(session := node.name + part)
        return {"session": session}

    @route("GET", "/sessions/{}")
    async def session(self, _: HttpRequest, session: str) -> object:
        """Keep a session alive, and get its `status` and the tokens of its `held` locks."""
        return await self._client(session).ask(Inspect())

    @route("DELETE", "/sessions/{}")
    async def close(self, _: HttpRequest, session: str) -> object:
        """Release a session's locks and end it."""
        client = self._client(session)
        for lock in sorted(client.core.held):
            client.handle(Unlock(lock))
        self._drop(client.name.partition("/")[2])
        return {"ok": True}

    @route("PUT", "/sessions/{}/locks/{*}")
    async def acquire(self, _: HttpRequest, session: str, lock: str) -> object:
        """Wait for a lock, and get its `token`. After a 504, ask again: the place is kept."""
        while True:
            await self._client(session).ask(Inspect())  # which tells the client the time
            client = self._client(session)
            if client.core.may_use(lock):
                return {"token": client.core.tokens[lock]}
            if lock not in client.core.held | client.core.wanted:
                self._require_room(client.core, lock)
                client.handle(Lock(lock))
            await self._wait()

    @route("DELETE", "/sessions/{}/locks/{*}")
    async def release(self, _: HttpRequest, session: str, lock: str) -> object:
        """Release a lock."""
        await self._client(session).ask(Unlock(lock))
        return {"ok": True}

    @route("PUT", "/sessions/{}/files/{*}")
    async def write(self, request: HttpRequest, session: str, lock: str) -> object:
        """Write the text `data` to the file of a lock that the session holds."""
        put = Put(lock, f"{self.node.founders[0]}/files", request.read(_FileBody).data)
        written = await self._client(session).ask(put)
        if not written.accepted:
            raise HttpError(409, f"the token {written.token} is stale")
        return {"token": written.token}

    @route("GET", "/files/{*}")
    async def read(self, _: HttpRequest, lock: str) -> object:
        """Get a file's `data`, and the `token` with which it was written."""
        if (files := self.node.cores.get("files")) is None:
            raise ForwardRequest(self.node.founders[0])
        file = files.core.files.get(lock)
        await files.ask(Inspect())  # The file may not be durable yet.
        return {"data": file and file.write.data, "token": file.write.token if file else 0}

    def _client(self, session: str) -> HostedCore[LoggingClient]:
        name, _, secret = session.rpartition("_")
        if name in self.node.config.peers:
            raise ForwardRequest(name)
        part = f"_{secret}"
        if part not in self._used or self.node.cores[part].core.status is Status.EXPIRED:
            raise HttpError(410, "the session has ended")
        self._used[part] = monotonic()
        return self.node.cores[part]

    def _require_room(self, client: LoggingClient, lock: str) -> None:
        """Refuse a lock before the cell hears of it. Other nodes' open requests are not counted."""
        limits = self._limits
        cell = self._replica.core.database
        if len(client.held) + len(client.wanted) >= limits.max_session_locks:
            raise HttpError(413, "the session has or awaits max_session_locks locks")
        if len(lock.encode()) > limits.max_name_bytes and lock not in cell.locks:
            raise HttpError(413, f"the name has more than {limits.max_name_bytes} bytes")
        # What this node's sessions have released may not have reached the cell yet.
        here = {self.node.cores[part].name: self.node.cores[part].core for part in self._used}
        used = [names for session, names in cell.sessions.items() if session.client not in here]
        used += [names for one in here.values() for names in (one.held, one.wanted)]
        is_new = not any(lock in names for names in used)
        if is_new and sum(map(len, used)) >= limits.max_locks <= len(set().union(*used)):
            raise HttpError(413, "the cell has max_locks locks that are held or awaited")

    def _drop(self, part: str) -> None:
        del self._used[part]
        self.node.drop(part)

    def _wake(self, _: object) -> None:
        self._news.set()
        self._news = asyncio.Event()

    async def _wait(self) -> None:
        """Until any client has news, or the session needs to be used again."""
        lease = self._replica.core.options.lease * self.node.driver.tick
        timer = self.node.driver.loop.call_later(lease / 4, self._wake, None)
        try:
            await self._news.wait()
        finally:
            timer.cancel()


service = LockService

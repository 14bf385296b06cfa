"""The key-value interface, for any protocol that orders commands."""

from __future__ import annotations

import secrets
from base64 import b64decode, b64encode
from collections.abc import Mapping
from dataclasses import dataclass, is_dataclass
from itertools import count
from typing import Annotated, Any, ClassVar

import msgspec

from ..contract import Refusal, RemoteError, Reply
from .batching import BYTES, RequestBatcher
from .config import ConfigError, NodeSettings
from .driver import Done
from .flaws import OF_SESSIONS, store_with
from .json_values import exact_json
from .node import NodeRuntime
from .request import ForwardRequest, HttpError, HttpRequest
from .service import NodeService, route
from .store import NULL, OperationBatch, OperationKind, StoreOperation, check

_SNAPSHOT_BYTES = 4 << 20  # of commands, after which a snapshot is due however few they are
_FRAMING = 64  # bytes that an operation has besides its key and values, at most
_Number = Annotated[int, msgspec.Meta(ge=1, le=(1 << 63) - 1)]


@dataclass(frozen=True)
class StoreSettings(NodeSettings):
    """The settings of a key-value node."""

    snapshot_every: int = 2000  # commands, each a batch of writes
    max_sessions: int = 10_000
    max_store_bytes: int = 16 << 20


class _PutBody(msgspec.Struct, forbid_unknown_fields=True, kw_only=True):
    value: msgspec.Raw
    session: _Number | None = None
    sequence: _Number | None = None


class _CompareAndSetBody(_PutBody, kw_only=True):
    expect: msgspec.Raw


class KeyValue(NodeService):
    """Routes, batching and the state machine. A subclass connects them to its core.

    It defines `leader` and `propose`, passes each committed command to `apply`, and keeps its log
    short with `snapshot_if_due` and `restore`.
    """

    settings_type = StoreSettings

    def __init__(self, node: NodeRuntime) -> None:
        super().__init__(node)
        assert isinstance(node.settings, StoreSettings)
        self.settings = node.settings
        node.require_same_founders()
        self.largest_command = BYTES + self.settings.max_request_bytes + 4 * _FRAMING
        """An upper bound on the bytes of a command. One that no message holds blocks the log."""
        self.store = store_with(node.config.flaws)
        self._writes = RequestBatcher[StoreOperation](node, self._propose_writes)
        self._reads = RequestBatcher[str](node, self._confirm_reads)
        self._ids = count(secrets.randbits(62) + 1)
        self._proposed: tuple[int, list[HttpRequest]] = -1, []
        self._commands = self._bytes = self._snapshot_bytes = 0

    # For subclasses to define

    @property
    def leader(self) -> str | None:
        """The node that takes commands, as far as this one knows."""
        raise NotImplementedError

    def propose(self, command: bytes, done: Done) -> None:
        """Have a command committed. A reply must come after the command has gone to `apply`."""
        raise NotImplementedError

    def confirm(self, done: Done) -> None:
        """Reply once all that was committed before now is applied; by default, through the log."""
        self.propose(self.batch([]).encode(), done)

    # For subclasses to call

    def batch(self, operations: list[StoreOperation]) -> OperationBatch:
        """A new command."""
        limits = self.settings.max_sessions, self.settings.max_store_bytes
        return OperationBatch(next(self._ids), *limits, operations)

    def apply(self, command: bytes) -> None:
        """Execute the next committed command, and answer its clients if they wait here."""
        batch = OperationBatch.decode(command)
        results = self.store.apply(batch)
        self._commands += 1
        self._bytes += len(command)
        if batch.id == self._proposed[0] and len(results) == len(self._proposed[1]):
            for request, result in zip(self._proposed[1], results, strict=True):
                request.finish(*result)

    def snapshot_if_due(self) -> bytes | None:
        """The state, if the commands since the last snapshot are worth the cost of another."""
        enough = self._commands >= self.settings.snapshot_every or self._bytes >= _SNAPSHOT_BYTES
        if not enough or 4 * self._bytes < self._snapshot_bytes:
            return None
        data = self.store.snapshot()
        self._commands = 0
        self._bytes = 0
        self._snapshot_bytes = len(data)
        return data

    def restore(self, data: bytes) -> None:
        """Replace the state by a snapshot."""
        self.store.restore(data)
        self._commands = 0
        self._bytes = 0
        self._snapshot_bytes = len(data)

    def require_leading(self) -> None:
        """Send the request on, unless this node leads."""
        if (leader := self.leader) != self.node.name:
            raise ForwardRequest(leader)

    def is_ready(self) -> bool:
        """True if the leader is known and within reach."""
        leader = self.leader
        return leader == self.node.name or (leader is not None and self.node.peers.is_up(leader))

    def status(self) -> dict[str, Any]:
        """The core's report, and the size of the store."""
        store = self.store
        sizes = {"keys": len(store.values), "sessions": len(store.sessions)}
        return {**super().status(), **sizes, "store_bytes": store.size}

    # Routes

    @route("GET", "/kv/{}")
    def get(self, request: HttpRequest, key: str) -> None:
        """Read a key, linearizably."""
        self.require_leading()
        self._reads.add(request, key, len(key))

    @route("PUT", "/kv/{}")
    def put(self, request: HttpRequest, key: str) -> None:
        """Set a key to `value`; null deletes it."""
        self._write(request, OperationKind.PUT, key, request.read(_PutBody), NULL)

    @route("POST", "/kv/{}/cas")
    def compare_and_set(self, request: HttpRequest, key: str) -> None:
        """Set a key to `value` if it has the value `expect`."""
        body = request.read(_CompareAndSetBody)
        old = exact_json(body.expect, sort=True)
        self._write(request, OperationKind.COMPARE_AND_SET, key, body, old)

    @route("POST", "/sessions")
    def open_session(self, request: HttpRequest) -> None:
        """Open a session: a write with `session` and `sequence` is executed once."""
        self.require_leading()
        self._writes.add(request, StoreOperation(OperationKind.OPEN_SESSION), _FRAMING)

    def _write(
        self, request: HttpRequest, kind: OperationKind, key: str, body: _PutBody, old: bytes
    ) -> None:
        if (body.session is None) != (body.sequence is None):
            raise HttpError(400, "bad body: `session` and `sequence` go together")
        value = exact_json(body.value, sort=True)
        self.require_leading()
        operation = StoreOperation(kind, key, value, old, body.session or 0, body.sequence or 0)
        size = len(key.encode()) + len(value) + len(old)  # 1e15 has grown to 18 bytes
        if size > (most := self.settings.max_request_bytes):
            raise HttpError(413, f"the key and the values have more than {most} bytes")
        self._writes.add(request, operation, size + _FRAMING)

    def _propose_writes(
        self, requests: list[HttpRequest], items: list[StoreOperation], done: Done
    ) -> None:
        batch = self.batch(items)
        self._proposed = batch.id, requests
        self.propose(batch.encode(), done)

    def _confirm_reads(self, requests: list[HttpRequest], keys: list[str], done: Done) -> None:
        def confirmed(answer: Reply | Refusal) -> None:
            if isinstance(answer, Reply):
                for request, key in zip(requests, keys, strict=True):
                    request.finish(200, b'{"value":%b}\n' % self.store.values.get(key, NULL))
            done(answer)

        self.confirm(confirmed)


@dataclass(frozen=True)
class _TextStoreSettings(StoreSettings):
    max_store_bytes: int = 8 << 20
    max_message_bytes: int = 64 << 20
    max_queue_bytes: int = 128 << 20


class TextKeyValue(KeyValue):
    """The store on a core that takes text, has no sessions, and sends a snapshot in one message."""

    settings_type = _TextStoreSettings
    texts: ClassVar[Mapping[type, str]] = {}
    """The classes in messages that hold a command, with its field; a snapshot's is `state`."""

    def __init__(self, node: NodeRuntime) -> None:
        super().__init__(node)
        self.flaws_of_core = {*node.config.flaws} - OF_SESSIONS
        # Sessions may double the store, the log since the snapshot adds to it, and base64 to both.
        needed = 4 * self.settings.max_store_bytes + 2 * (_SNAPSHOT_BYTES + self.largest_command)
        if min(self.settings.max_message_bytes, self.settings.max_queue_bytes) < needed:
            raise ConfigError(f"a snapshot needs max_message_bytes and max_queue_bytes of {needed}")

    def admits(self, message: object) -> bool:
        """For `HostedCore.admits`. Raises a ProtocolError if the store could not read a text.

        Once in the log, such a text would stop the node at every start.
        """
        if type(message) is tuple:
            return all(map(self.admits, message))
        if (name := self.texts.get(type(message))) is not None:
            try:
                data = b64decode(getattr(message, name))
            except ValueError:
                raise RemoteError(f"its {name} is not in base64") from None
            check(data, is_snapshot=name == "state")
            return True
        return not is_dataclass(message) or self.admits(tuple(vars(message).values()))

    def propose_text(self, command: str, done: Done) -> None:
        """Like `propose`."""
        raise NotImplementedError

    def propose(self, command: bytes, done: Done) -> None:
        """See `KeyValue`."""
        self.propose_text(b64encode(command).decode(), done)

    def apply_text(self, command: str) -> str | None:
        """Like `apply`. Returns the state if a snapshot is due."""
        self.apply(b64decode(command))
        data = self.snapshot_if_due()
        return None if data is None else b64encode(data).decode()

    def restore_text(self, state: str) -> None:
        """Like `restore`."""
        self.restore(b64decode(state))

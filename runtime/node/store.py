"""The key-value state machine, with exactly-once sessions. Any replicated log can drive it."""

from __future__ import annotations

from collections import OrderedDict
from enum import IntEnum
from typing import Annotated, TypeVar

import msgspec

from ..contract import DamagedRecordError
from .request import error_body

T = TypeVar("T")

NULL = b"null"
Result = tuple[Annotated[int, msgspec.Meta(ge=200, le=599)], bytes]
"""An HTTP status and body."""

_MARK = b"\xc1kv"
_VERSION = 1
_OK = 200, b'{"ok":true}\n'
_OVERHEAD = 100  # bytes that a key or session costs besides its text


class OperationKind(IntEnum):
    """The kinds of operation."""

    PUT = 0
    COMPARE_AND_SET = 1
    OPEN_SESSION = 2
    SET_ADDRESS = 3  # of the node `key`


class StoreOperation(msgspec.Struct, array_like=True, gc=False):
    """One client's write. Values are canonical JSON, and session 0 is none."""

    kind: OperationKind
    key: str = ""
    value: bytes = NULL
    expect: bytes = NULL
    session: int = 0
    sequence: int = 0


class OperationBatch(msgspec.Struct, array_like=True, gc=False):
    """One command of the log. It carries the leader's limits, so that all replicas agree."""

    id: int
    max_sessions: Annotated[int, msgspec.Meta(ge=0)]
    max_bytes: int
    operations: list[StoreOperation]

    def encode(self) -> bytes:
        """The stored form."""
        return _encode(self)

    @classmethod
    def decode(cls, data: bytes) -> OperationBatch:
        """The inverse of `encode`; an empty batch for another application's command."""
        return _decode(data, cls) if data.startswith(_MARK) else cls(0, 0, 0, [])


class _StoreSnapshot(msgspec.Struct, array_like=True):
    values: dict[str, bytes]
    sessions: list[tuple[int, tuple[int, Result]]]
    opened: Annotated[int, msgspec.Meta(ge=0, le=1 << 62)]
    addresses: dict[str, str]


class KeyValueStore:
    """Values by key. The session that was used longest ago expires when there are too many."""

    def __init__(self) -> None:
        self.values: dict[str, bytes] = {}
        self.sessions: OrderedDict[int, tuple[int, Result]] = OrderedDict()
        """The last sequence number of each session, and its result."""
        self.addresses: dict[str, str] = {}
        self.size = 0
        self._opened = 0

    def apply(self, batch: OperationBatch) -> list[Result]:
        """Execute the operations in order."""
        return [
            self._execute_once(one, batch) if one.session else self._execute(one, batch)
            for one in batch.operations
        ]

    def snapshot(self) -> bytes:
        """The whole state."""
        state = _StoreSnapshot(self.values, [*self.sessions.items()], self._opened, self.addresses)
        return _encode(state)

    def restore(self, data: bytes) -> None:
        """Replace the state by a snapshot. Raises DamagedRecordError."""
        state = _decode(data, _StoreSnapshot)
        self.values = state.values
        self._opened = state.opened
        self.addresses = state.addresses
        self.sessions = OrderedDict(state.sessions)
        self.size = sum(_size(key, value) for key, value in self.values.items())
        self.size += sum(_OVERHEAD + len(result[1]) for _, result in self.sessions.values())

    def _execute_once(self, operation: StoreOperation, batch: OperationBatch) -> Result:
        if operation.session not in self.sessions:
            return 410, error_body("the session has expired, or was never opened")
        last, result = self.sessions[operation.session]
        if operation.sequence < last:
            return 409, error_body(f"the session has gone on to sequence {last}")
        if operation.sequence > last:
            result = self._execute(operation, batch)
        self._remember(operation.session, operation.sequence, result, batch)
        return result

    def _execute(self, operation: StoreOperation, batch: OperationBatch) -> Result:
        key = operation.key
        value = operation.value
        if operation.kind is OperationKind.OPEN_SESSION:
            self._opened += 1
            self._remember(self._opened, 0, _OK, batch)
            return 200, b'{"session":%d}\n' % self._opened
        if operation.kind is OperationKind.SET_ADDRESS:
            self.addresses[key] = value.decode(errors="replace")
            return _OK
        old = self.values.get(key, NULL)
        if operation.kind is OperationKind.COMPARE_AND_SET and old != operation.expect:
            return 200, b'{"ok":false,"value":%b}\n' % old
        growth = _size(key, value) - _size(key, old)
        if growth > 0 and self.size + growth > batch.max_bytes:
            return 413, error_body(f"the store would have more than {batch.max_bytes} bytes")
        self.size += growth
        if value == NULL:
            self.values.pop(key, None)
        else:
            self.values[key] = value
        return _OK

    def _remember(self, session: int, sequence: int, result: Result, batch: OperationBatch) -> None:
        self._forget(session)
        self.sessions[session] = sequence, result
        self.size += _OVERHEAD + len(result[1])
        # Results hold values, so they too must not outgrow the store.
        while len(self.sessions) > (1 if self.size > 2 * batch.max_bytes else batch.max_sessions):
            self._forget(next(iter(self.sessions)))

    def _forget(self, session: int) -> None:
        if old := self.sessions.pop(session, None):
            self.size -= _OVERHEAD + len(old[1][1])


def check(data: bytes, *, is_snapshot: bool) -> None:
    """Raise DamagedRecordError for a command or snapshot that a store cannot read."""
    if is_snapshot:
        _decode(data, _StoreSnapshot)
    else:
        OperationBatch.decode(data)


def _size(key: str, value: bytes) -> int:
    return 0 if value == NULL else _OVERHEAD + len(key) + len(value)


def _encode(value: object) -> bytes:
    return b"%b%c%b" % (_MARK, _VERSION, msgspec.msgpack.encode(value))


def _decode(data: bytes, kind: type[T]) -> T:
    try:
        if not data.startswith(b"%b%c" % (_MARK, _VERSION)):
            raise ValueError(f"it is not of version {_VERSION}")
        return msgspec.msgpack.decode(memoryview(data)[len(_MARK) + 1 :], type=kind)
    except ValueError as error:
        raise DamagedRecordError(f"the key-value store cannot read its log: {error}") from None

"""The interface of stable storage: one append-only log for each process."""

from __future__ import annotations

from typing import Protocol

from ..contract import RecordLog


class StorageError(Exception):
    """The log cannot be opened, read or written."""


class StorageLog(RecordLog, Protocol):
    """The interface of the logs in this package; see `contract.RecordLog`."""

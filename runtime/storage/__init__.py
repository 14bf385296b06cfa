"""Durable logs for the protocol cores: in memory for tests and replay, in a file for use."""

from .file import FileLog
from .log import StorageError, StorageLog
from .memory import MemoryLog
from .sqlite import SqliteLog

__all__ = ["FileLog", "StorageLog", "MemoryLog", "SqliteLog", "StorageError"]

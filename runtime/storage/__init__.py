"""Durable logs for the protocol cores: in memory for tests and replay, in a file for use."""

from .file import FileLog
from .log import Log, StorageError
from .memory import MemoryLog
from .sqlite import SqliteLog

__all__ = ["FileLog", "Log", "MemoryLog", "SqliteLog", "StorageError"]

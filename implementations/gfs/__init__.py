"""Replicated files after the Google File System: sans-IO cores, and chunk files with checksums."""

from .chunkserver import Chunkserver
from .client import GfsClient
from .events import Append, Appended, Assign, Damaged, LetExpire, Opened, Read, WasRead
from .files import ChecksumError, ChunkFiles
from .flaws import GfsFlaw
from .master import GfsMaster
from .operation_log import CODEC, GfsLogBackup, handle_of
from .options import GfsOptions

__all__ = [
    "CODEC",
    "Append",
    "Appended",
    "Assign",
    "GfsLogBackup",
    "ChecksumError",
    "ChunkFiles",
    "Chunkserver",
    "GfsClient",
    "Damaged",
    "GfsFlaw",
    "LetExpire",
    "GfsMaster",
    "Opened",
    "GfsOptions",
    "Read",
    "WasRead",
    "handle_of",
]

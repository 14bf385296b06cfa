"""Keeps translations in the folder of compiled code."""

from __future__ import annotations

import hashlib
from pathlib import Path

from ..explorer.jit import cache


class TranslationFiles:
    """A `TranslationCache`. A damaged entry counts as missing."""

    def read(self, key: str) -> bytes | None:
        """See `TranslationCache`."""
        digest, _, data = (cache.read(_path(key)) or b"").partition(b"\n")
        return data if digest == _digest(data).encode() else None

    def write(self, key: str, data: bytes) -> None:
        """See `TranslationCache`."""
        cache.write(_path(key), _digest(data).encode() + b"\n" + data)


class NoTranslations:
    """A `TranslationCache` for random runs, which must not depend on earlier searches."""

    def read(self, key: str) -> None:
        """See `TranslationCache`."""

    def write(self, key: str, data: bytes) -> None:
        """See `TranslationCache`."""


def _digest(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


def _path(key: str) -> Path:
    return cache.cache_directory() / f"{_digest(key.encode())[:40]}.ir"

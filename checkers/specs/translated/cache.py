"""Keeps translations in the folder of compiled code."""

from __future__ import annotations

import hashlib
from pathlib import Path

from quorate.support import cache


class TranslationFiles:
    """A `TranslationCache`. A damaged entry counts as missing."""

    def read(self, key: str) -> bytes | None:
        """See `TranslationCache`."""
        return cache.read_sealed(_path(key))

    def write(self, key: str, data: bytes) -> None:
        """See `TranslationCache`."""
        cache.write_sealed(_path(key), data)


class NoTranslations:
    """A `TranslationCache` for random runs, which must not depend on earlier searches."""

    def read(self, key: str) -> None:
        """See `TranslationCache`."""

    def write(self, key: str, data: bytes) -> None:
        """See `TranslationCache`."""


def _path(key: str) -> Path:
    return cache.cache_directory() / f"{hashlib.sha256(key.encode()).hexdigest()[:40]}.ir"

"""The entries of the cache, and the keys that tie them to sources and to this engine."""

from __future__ import annotations

import functools
import hashlib
import importlib.metadata
import pickle
import platform
import sys
from pathlib import Path
from typing import TypeVar

from quorate.support.cache import cache_directory, read_sealed, write_sealed
from quorate.support.installation import ROOT, TOOL_PACKAGES

from ..catalog.model import Model
from ..catalog.settings import CheckSettings
from .digests import identity

T = TypeVar("T")


@functools.cache
def engine_version() -> str:
    """Digest the engine's sources and the compiler versions.

    Call this before the work starts, since the files may change meanwhile.
    """
    files = [file for package in TOOL_PACKAGES for file in sorted((ROOT / package).rglob("*.py"))]
    files += sorted((ROOT / "language").rglob("*.tla"))
    files += sorted((ROOT / "support").rglob("*.toml"))
    digest = hashlib.sha256(f"{sys.version} {platform.machine()}".encode())
    for package in ("llvmlite", "numba"):
        digest.update(importlib.metadata.version(package).encode())
    for file in files:
        digest.update(file.read_bytes())
    return digest.hexdigest()


def source_digest(model: Model) -> str | None:
    """Digest a model's current sources; None if that is not possible."""
    parts = model.ingredients
    return None if parts is None else identity(parts)


def code_key(model: Model, implementation: str, *asked: object) -> str | None:
    """The cache key for a verdict on code; None if it cannot be cached.

    It covers the spec, the adapter with its imports, and the plain values in `asked`. Compute it
    before and after the work, and store the verdict only if both agree.
    """
    if model.is_program(implementation) or (parts := model.ingredients) is None:
        return None
    module = model.adapter_module(implementation)
    source = identity((module, *parts), installed=True)
    return (
        None if source is None else entry_key("code", source, implementation, model.adapters, asked)
    )


def guides_key(model: Model, settings: CheckSettings) -> str | None:
    """The cache key for the traces of a search that steer free nodes."""
    source = source_digest(model)
    parameters = sorted(settings.parameters.items())
    return source and entry_key("guides", source, parameters, settings.flaws, settings.properties)


# An entry is sealed with its name. Its content is pickled, since the key covers the sources of its
# classes, and no other user can have written it.


def entry_key(*facts: object) -> str:
    """The key for some plain values, in this version of the engine."""
    return hashlib.sha256(repr((engine_version(), *facts)).encode()).hexdigest()


def _path(key: str) -> Path:
    return cache_directory() / f"{key[:40]}.verdict"


def read_entry(key: str, kind: type[T]) -> T | None:
    """Read a cache entry; None if it is missing or damaged."""
    body = read_sealed(_path(key))
    entry = None if body is None else pickle.loads(body)
    return entry if isinstance(entry, kind) else None


def write_entry(key: str, answer: object) -> None:
    """Write an entry to the cache."""
    write_sealed(_path(key), pickle.dumps(answer))

"""Changes each library once it is imported. None is imported for a program that lacks it."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from importlib.machinery import ModuleSpec
from typing import Any

from . import anyio, asyncpg, django, grpc, pools, psycopg2, psycopg3, sqlalchemy, uvloop
from .runs import Changes

_CHANGES: dict[str, Callable[[Any], Changes]] = {
    "psycopg": psycopg3.changes,
    "psycopg2": psycopg2.changes,
    "asyncpg": asyncpg.changes,
    "psycopg_pool": pools.psycopg_changes,
    "psycopg2.pool": pools.psycopg2_changes,
    "redis.connection": pools.redis_changes,
    "redis.asyncio.connection": pools.redis_changes,
    "sqlalchemy.dialects.postgresql": sqlalchemy.changes,
    "django.db.utils": django.connection_changes,
    "django.utils.asyncio": django.guard_changes,
    "anyio._backends._asyncio": anyio.changes,
    "asgiref.sync": django.asgiref_changes,
    "uvloop": uvloop.changes,
    "grpc._channel": grpc.changes,
    "grpc._server": grpc.changes,
    "grpc.aio._channel": grpc.aio_changes,
    "grpc.aio._server": grpc.aio_changes,
}
"""For a library's module, the function of this package that lists its `Changes`."""


@contextmanager
def changing_drivers(assign: Callable[[Any, str, Any], None]) -> Iterator[None]:
    """Change the libraries that are imported now or within the block. The caller undoes that."""
    watcher = _ImportWatcher(assign)
    for name in _CHANGES:
        if (module := sys.modules.get(name)) is not None:
            watcher.change(name, module)
    sys.meta_path.insert(0, watcher)
    try:
        yield
    finally:
        with suppress(ValueError):
            sys.meta_path.remove(watcher)


class _ImportWatcher:
    def __init__(self, assign: Callable[[Any, str, Any], None]) -> None:
        self._assign = assign

    def change(self, name: str, module: Any) -> None:
        if getattr(module, "__spec__", None) is None:  # It is a mock.
            return
        # The connections of a release with other internals are named as unscheduled.
        with suppress(AttributeError):
            for change in [*_CHANGES[name](module)]:
                self._assign(*change)

    def find_spec(self, name: str, path: Any, target: Any = None) -> ModuleSpec | None:
        if name not in _CHANGES:
            return None
        others = sys.meta_path[sys.meta_path.index(self) + 1 :]
        specs = (finder.find_spec(name, path, target) for finder in others)
        spec: Any = next(filter(None, specs), None)
        if spec is not None and spec.loader is not None:
            spec.loader = _ChangingLoader(spec.loader, self)
        return spec  # type: ignore[no-any-return]


class _ChangingLoader:
    def __init__(self, real: Any, watcher: _ImportWatcher) -> None:
        self._real = real
        self._watcher = watcher

    def exec_module(self, module: Any) -> None:
        module.__loader__ = module.__spec__.loader = self._real
        self._real.exec_module(module)
        if self._watcher in sys.meta_path:
            self._watcher.change(module.__name__, module)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._real, name)

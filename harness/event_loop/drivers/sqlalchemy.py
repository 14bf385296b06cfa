"""Changes SQLAlchemy's engines for PostgreSQL, so that a run does not depend on earlier ones."""

from __future__ import annotations

import asyncio
import logging
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any

from .pools import PoolCopies, as_copy, is_copy
from .runs import Changes, in_runs, running_process, unobserved

__tracebackhide__ = True  # for pytest

_SILENT = logging.Logger(__name__, logging.CRITICAL + 1)


def changes(_: Any) -> Changes:
    """See `Change`."""
    pools = sys.modules["sqlalchemy.pool"]
    yield in_runs(pools.Pool, "connect", _forward)
    yield in_runs(pools.StaticPool, "dispose", _forward)
    for name in ("dispose", "checkedin", "checkedout", "overflow"):
        yield in_runs(pools.QueuePool, name, _forward)


def _forward(loop: Any, real: Any, pool: Any) -> Any:
    if getattr(pool._dialect, "name", "") != "postgresql" or is_copy(pool):
        return real(pool)
    return real(loop.drivers.of(pool, PoolCopies, running_process(loop)).current(loop, pool, _copy))


def _copy(loop: Any, pool: Any) -> Any:
    is_standard = getattr(pool._creator, "__module__", "") == "sqlalchemy.engine.create"
    if pool._dialect.server_version_info is None and is_standard:
        _initialize(pool)
    fresh = as_copy(pool.recreate())
    fresh.dispatch = pool.dispatch
    if pool._dialect.server_version_info is not None:  # Else the first connection takes a lock.
        pool.dispatch.connect.for_modify(pool.dispatch)._exec_w_sync_once = True
    loop.drivers.at_end.callback(setattr, fresh, "logger", _SILENT)
    return fresh


def _initialize(pool: Any) -> None:
    """Ask what an engine asks on its first connection, which would shift one run's schedule."""

    def connect() -> None:
        spare = pool.recreate()
        spare.connect().close()
        spare.dispose()

    def connect_on_loop() -> None:
        sys.setprofile(None)
        asyncio.run(sys.modules["sqlalchemy.util"].greenlet_spawn(connect))

    with unobserved(), suppress(Exception):  # The program's own attempt raises it again.
        if pool._dialect.is_async:
            with ThreadPoolExecutor(1) as helper:
                helper.submit(connect_on_loop).result()
        else:
            connect()

"""The newest PostgreSQL and Redis, for the deep tests. `make test-programs` installs them.

A test takes `@pytest.mark.parametrize("release", RELEASES)` and calls `postgres_of(release)` or
`redis_of(release)`. To get databases that are reset, it passes that URL on as `server=`.
"""

import functools
import os
import stat
from contextlib import ExitStack, contextmanager
from pathlib import Path
from unittest import mock

import pytest

from quorate.harness.servers.setup import throwaway
from quorate.support.keeper import kept
from quorate.tests.depth import when_deep
from quorate.tests.harness.servers.fixtures import _started

RELEASES = ["installed", *when_deep("newest")]
VARIABLE = "QUORATE_NEWEST_SERVERS"
"""Names a folder with the environments `postgres` and `redis`."""


def postgres_of(release, key="by release"):
    """The URL of a superuser of a PostgreSQL that nothing resets. Each key has its own server."""
    if release == "installed":
        return _started(throwaway.postgres_server, key)
    programs = newest_programs("postgres")
    if os.getuid() == 0 and not all(up.stat().st_mode & stat.S_IXOTH for up in programs.parents):
        pytest.skip(f"the server does not run as root, and no other user may enter {programs}")
    return _newest(throwaway.postgres_server, programs, key)


def redis_of(release, key="by release"):
    """The URL of a Redis that nothing resets. Each key has its own server."""
    if release == "installed":
        return _started(throwaway.redis_server, key)
    return _newest(throwaway.redis_server, newest_programs("redis"), key)


def newest_programs(name):
    """The folder to put first on a command's PATH, for `postgres` or `redis`. Skips without it."""
    programs = Path(os.environ.get(VARIABLE, "none"), name, "bin").resolve()
    if not programs.is_dir():
        pytest.skip(f"{VARIABLE} names no newest servers; `make test-programs` gets them")
    return programs


@functools.cache
def _newest(server, programs, key):
    return kept(_started_from, server, programs, key=key)


@contextmanager
def _started_from(server, programs):
    with ExitStack() as running:
        with mock.patch.dict(os.environ, PATH=f"{programs}{os.pathsep}{os.environ['PATH']}"):
            url = running.enter_context(server())
        yield url

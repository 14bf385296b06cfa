"""Real servers for tests. A test in another folder imports the fixtures from `fixtures.py`."""

from quorate.tests.harness.servers.fixtures import (  # noqa: F401
    database,
    intercepted,
    postgres,
    redis_database,
    redis_server,
)

import pytest


@pytest.fixture
def url(database, intercepted):
    from quorate.tests.harness.servers.postgres.scripts import SCHEMA

    return database(SCHEMA)

import functools
from urllib.parse import urlsplit

import pytest

from quorate.harness import postgres_url
from quorate.tests.harness.servers.newest import RELEASES, postgres_of


@pytest.fixture
def url(database, intercepted):
    from quorate.tests.harness.servers.postgres.scripts import SCHEMA

    return database(SCHEMA)


@pytest.fixture(scope="session", params=RELEASES)
def superuser(request):
    """The URL of the superuser of each release."""
    return postgres_of(request.param)


@pytest.fixture(scope="session")
def owner(superuser):
    """The URL of a role that may only create databases, as on a managed server."""
    psycopg = pytest.importorskip("psycopg")
    with psycopg.connect(superuser) as connection:
        if not connection.execute("SELECT FROM pg_roles WHERE rolname = 'owner'").rowcount:
            connection.execute("CREATE ROLE owner LOGIN CREATEDB PASSWORD 'owns-it'")
    return f"postgresql://owner:owns-it@127.0.0.1:{urlsplit(superuser).port}/postgres"


@pytest.fixture(scope="session")
def database_on(tmp_path_factory):
    """Like `database`, on the server and with the role of a URL."""

    @functools.cache
    def with_schema(server, sql):
        schema = tmp_path_factory.mktemp("schema") / "schema.sql"
        schema.write_text(sql)
        return postgres_url(schema=schema, server=server)

    return with_schema

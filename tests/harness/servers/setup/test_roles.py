"""Privileges, owners and policies are those that the schema has set, also without a superuser."""

import secrets
from urllib.parse import urlsplit

import pytest

from quorate.harness import outside, postgres_url
from quorate.harness.servers.setup import cluster
from quorate.tests.depth import sample
from quorate.tests.harness.servers.fixtures import scheduled
from quorate.tests.harness.servers.setup.test_resets import identity, run_on

psycopg = pytest.importorskip("psycopg")

PROPERTIES = """
SELECT datdba::regrole::text, ARRAY(SELECT unnest(datacl)::text ORDER BY 1), datistemplate,
    shobj_description(oid, 'pg_database'), (SELECT tableowner FROM pg_tables WHERE tablename = 't'),
    ARRAY(SELECT evtname FROM pg_event_trigger WHERE evtname <> 'quorate_reset')
FROM pg_database WHERE datname = current_database()
"""
FORCED = """
CREATE TABLE notes (tenant text, made timestamptz);
INSERT INTO notes VALUES ('other', now());
ALTER TABLE notes ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
CREATE POLICY own ON notes USING (tenant = current_user);
GRANT ALL ON notes TO PUBLIC
"""


def on_database(*statements):
    """SQL for statements in which %I stands for the current database."""
    calls = (f"EXECUTE format($x${sql}$x$, current_database());" for sql in statements)
    return f"DO $$ BEGIN {' '.join(calls)} END $$;"


@pytest.fixture
def role(postgres):
    """A new role, whose password is its name."""
    name = f"app_{secrets.token_hex(4)}"
    with psycopg.connect(postgres) as link:
        link.execute(f"CREATE ROLE {name} LOGIN PASSWORD '{name}'")
    return name


@pytest.fixture
def url_of(tmp_path):
    def with_schema(sql, server):
        (tmp_path / "schema.sql").write_text(sql)
        return postgres_url(schema=tmp_path / "schema.sql", server=server)

    return with_schema


@pytest.mark.slow
@pytest.mark.parametrize("server", ["postgres", "modest"])
def test_a_copy_has_what_the_schema_gave_the_database(server, postgres, role, url_of, request):
    server = request.getfixturevalue(server)
    with psycopg.connect(postgres) as link:
        link.execute(f"GRANT {role} TO {urlsplit(server).username}")
    schema = on_database(
        "REVOKE TEMPORARY ON DATABASE %I FROM PUBLIC",
        "GRANT CREATE ON DATABASE %I TO pg_monitor WITH GRANT OPTION",
        "COMMENT ON DATABASE %I IS 'it''s {ours}'",
        "ALTER DATABASE %I IS_TEMPLATE true",
        f"ALTER DATABASE %I OWNER TO {role}",
    )
    url = url_of(schema, server)
    with psycopg.connect(url) as link:
        given = link.execute(PROPERTIES).fetchone()
    assert (given[0], given[3]) == (role, "it's {ours}")
    for _ in range(2):
        with run_on(url) as link:
            assert link.execute(PROPERTIES).fetchone() == given
            link.execute(on_database("GRANT TEMPORARY ON DATABASE %I TO PUBLIC"))


def test_a_database_with_another_owner_is_dropped_too(postgres, role):
    with psycopg.connect(postgres, autocommit=True) as link:
        admin = f"{role}_admin"
        link.execute(f"CREATE ROLE {admin} LOGIN CREATEDB PASSWORD '{role}' IN ROLE {role}")
        left = cluster._new_claim()
        link.execute(f"CREATE DATABASE {left}_template OWNER {admin}")
        link.execute(f"CREATE DATABASE {left}_0 OWNER {role}")
        port = urlsplit(postgres).port
        with cluster.claimed(f"postgresql://{admin}:{role}@127.0.0.1:{port}") as claim:
            link.execute(f"CREATE DATABASE {claim}_0 OWNER {role}")
        names = link.execute("SELECT datname FROM pg_database").fetchall()
    assert [name for (name,) in names if name.startswith((left, claim))] == []


@pytest.mark.slow
@pytest.mark.parametrize(
    "change",
    sample(
        [
            "REASSIGN OWNED BY {role} TO pg_monitor",
            "CREATE EVENT TRIGGER theirs ON sql_drop EXECUTE FUNCTION quorate_reset.note_ddl()",
            on_database("COMMENT ON DATABASE %I IS 'used'"),
        ],
        2,
    ),
)
def test_a_change_that_fires_no_event_trigger_is_put_back(change, postgres, role, url_of):
    url = url_of(f"CREATE TABLE t (n int); ALTER TABLE t OWNER TO {role}", postgres)
    with run_on(url) as link:
        first = link.execute(PROPERTIES).fetchone()
        link.execute(change.format(role=role))
    with run_on(url) as link:
        assert link.execute(PROPERTIES).fetchone() == first


def test_a_limit_of_connections_is_named(postgres, url_of):
    url = url_of(on_database("ALTER DATABASE %I CONNECTION LIMIT 7"), postgres)
    with outside.recording() as record, run_on(url):
        pass
    assert "limit of 7 connections" in str(*record.doubts())


@pytest.mark.slow
def test_a_policy_may_bind_the_owner(modest, url_of):
    with run_on(url_of(FORCED, modest)) as link:
        assert link.execute("TABLE notes").fetchall() == []


@pytest.mark.slow
@pytest.mark.usefixtures("intercepted")
def test_a_program_with_a_role_of_its_own_gets_new_copies(modest, role, url_of):
    url = url_of(FORCED, modest)

    def program():
        with psycopg.connect(url, user=role, password=role) as link:
            link.execute("INSERT INTO notes VALUES (current_user)")
            assert link.execute("SELECT count(*) FROM notes").fetchone() == (1,)
            return identity(link)

    assert scheduled(program) != scheduled(program)

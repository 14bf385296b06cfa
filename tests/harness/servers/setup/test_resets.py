"""Each run finds its database as the schema has left it."""

import os
import signal
from contextlib import contextmanager
from random import Random
from urllib.parse import urlsplit

import pytest

from quorate.harness import outside, postgres_url
from quorate.harness.servers.leases import Database, leased, providers
from quorate.support.processes import ProcessPool
from quorate.tests.depth import by_depth, sample
from quorate.tests.harness.servers.newest import RELEASES, postgres_of

psycopg = pytest.importorskip("psycopg")

SCHEMA = r"""
CREATE TYPE mood AS ENUM ('good', 'bad');
CREATE TABLE a (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, gone int, t text, b int,
    f float8, j jsonb, m mood[], twice int GENERATED ALWAYS AS (2 * id) STORED);
ALTER TABLE a DROP gone;
CREATE TABLE "B's" (id serial PRIMARY KEY, a int REFERENCES a ON DELETE CASCADE);
ALTER TABLE a ADD FOREIGN KEY (b) REFERENCES "B's";
INSERT INTO a (t, f, j, m) VALUES ('it''s \ "é"', 0.1::float8 + 0.2, 'null', '{bad}'),
    ('', NULL, NULL, NULL);
INSERT INTO "B's" (a) VALUES (1);
UPDATE a SET b = 1 WHERE id = 1;
CREATE TABLE parts (n int REFERENCES a) PARTITION BY LIST (n);
CREATE TABLE part1 PARTITION OF parts FOR VALUES IN (1);
CREATE TABLE part2 PARTITION OF parts DEFAULT;
INSERT INTO parts VALUES (1);
CREATE UNLOGGED TABLE audit (n int);
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql
    AS $$ BEGIN INSERT INTO audit VALUES (1); RETURN NULL; END $$;
CREATE TRIGGER noted AFTER UPDATE OR DELETE ON a FOR EACH ROW EXECUTE FUNCTION note();
CREATE TABLE watched AS SELECT 1 n;
CREATE TRIGGER noted AFTER INSERT ON watched FOR EACH ROW EXECUTE FUNCTION note();
ALTER TABLE watched ENABLE ALWAYS TRIGGER noted;
CREATE TABLE long AS SELECT generate_series(1, 500) n;
CREATE TABLE queue (n int);
CREATE MATERIALIZED VIEW counted AS SELECT count(*) FROM queue;
DO $$ BEGIN
    EXECUTE format('ALTER DATABASE %I SET search_path = public, "X y"', current_database());
END $$
"""
LOOKS = (
    *(f"TABLE {name}" for name in ("a", '"B\'s"', "parts", "audit", "watched", "long", "queue")),
    "TABLE counted",
    "SELECT last_value, is_called, enum_range(NULL::mood) FROM a_id_seq",
    "SELECT relname FROM pg_class WHERE relnamespace = 'public'::regnamespace ORDER BY 1",
    "SELECT gid FROM pg_prepared_xacts WHERE database = current_database()",
    "SELECT attname FROM pg_stats WHERE tablename = 'long'",
    "SELECT oid FROM pg_largeobject_metadata",
    "SHOW search_path",
)


@pytest.fixture(scope="module", params=["postgres", "modest"])
def url(request, tmp_path_factory):
    schema = tmp_path_factory.mktemp("schema") / "schema.sql"
    schema.write_text(SCHEMA)
    return postgres_url(schema=schema, server=request.getfixturevalue(request.param))


@contextmanager
def run_on(url):
    parts = urlsplit(url)
    with (
        leased(Database((parts.hostname, parts.port), parts.path[1:])) as given,
        psycopg.connect(url, dbname=given.name, autocommit=True) as link,
    ):
        yield link


def state(link):
    return [link.execute(look).fetchall() for look in LOOKS]


def identity(link):
    return link.execute("SELECT oid FROM pg_database WHERE datname = current_database()").fetchone()


@pytest.mark.slow
def test_rows_and_sequences_are_put_back_without_a_copy(url):
    with run_on(url) as link:
        first = state(link), identity(link)
    assert first[0][0][1] == (1, 'it\'s \\ "é"', 1, 0.1 + 0.2, None, "{bad}", 2)
    assert first[0][-1] == [('public, "X y"',)]
    for change in (
        "UPDATE a SET t = t WHERE id = 2",
        "DELETE FROM parts; DELETE FROM a; DELETE FROM long WHERE n = 400",
        "INSERT INTO a (t) SELECT 'x' FROM long; UPDATE parts SET n = 2",
        "TRUNCATE a RESTART IDENTITY CASCADE",
        "CREATE TABLE IF NOT EXISTS a (); CREATE TEMP TABLE t (n int); DISCARD TEMP",
        "SELECT",
    ):
        with run_on(url) as link:
            assert (state(link), identity(link)) == first
            link.execute(change)


@pytest.mark.slow
@pytest.mark.parametrize(
    "change",
    sample(
        [
            "DO $$ BEGIN CREATE INDEX ON queue (n); END $$",
            "ALTER TABLE queue ADD m int; INSERT INTO queue VALUES (1, 1)",
            "ALTER TABLE long RENAME TO short",
            "ALTER TYPE mood ADD VALUE 'odd'",
            "DROP SCHEMA public CASCADE",
            "BEGIN; DELETE FROM long; PREPARE TRANSACTION 'left'",
            "INSERT INTO queue VALUES (1); REFRESH MATERIALIZED VIEW counted",
            "DELETE FROM watched",
            "ANALYZE long",
            "SELECT lo_create(0)",
            "DO $$ BEGIN EXECUTE format('ALTER DATABASE %I RESET ALL', current_database()); END $$",
        ],
        1,
    ),
)
def test_all_else_is_put_back_by_a_copy(url, change):
    with run_on(url) as link:
        first = state(link), identity(link)
        link.execute(change)
    with run_on(url) as link:
        assert state(link) == first[0]
        assert identity(link) != first[1]


def test_the_order_of_rows_does_not_depend_on_earlier_runs(url):
    chance = Random(0)
    for updates in [230, 230, 0, *chance.choices((0, 5, 20, 230), k=by_depth(1, 60))]:
        with run_on(url) as link:
            link.execute("INSERT INTO queue SELECT generate_series(1, 30)")
            assert link.execute("TABLE queue").fetchall() == [(n,) for n in range(1, 31)]
            places = [
                place for (place,) in link.execute("SELECT (ctid::text::point)[1] FROM queue")
            ]
            assert places[-1] - places[0] == 29
            for _ in range(updates):
                link.execute("UPDATE queue SET n = n WHERE n = %s", [chance.randint(1, 30)])
            link.execute("DELETE FROM queue")


@pytest.mark.parametrize(("rows", "is_named"), [(3, False), (300, True)])
def test_a_table_whose_order_may_vary_is_named(url, rows, is_named):
    with outside.recording() as record, run_on(url) as link:
        link.execute(f"INSERT INTO queue SELECT generate_series(1, {rows})")
    assert any("public.queue" in str(limit) for limit in record.doubts()) == is_named


@pytest.mark.slow
def test_a_worker_has_its_own_database_and_may_be_killed(url):
    def work(_):
        with run_on(url) as link:
            assert link.execute("DELETE FROM long").rowcount == 500
            os.kill(os.getpid(), signal.SIGKILL)

    with run_on(url) as link:
        first = state(link)
        assert [done.error.exit_code for done in ProcessPool().run(work, [1, 2])] == [-9, -9]
        assert state(link) == first


@pytest.mark.parametrize("release", RELEASES)
def test_a_read_after_a_checkpoint_is_no_write(release, tmp_path):
    """With data checksums, the default since version 18, that read is logged for its page."""
    schema = tmp_path / "schema.sql"
    schema.write_text("CREATE TABLE seeded AS SELECT generate_series(1, 2) n")
    url = postgres_url(schema=schema, server=postgres_of(release))
    parts = urlsplit(url)
    database = Database((parts.hostname, parts.port), parts.path[1:])
    (provider,) = (provider for provider in providers if provider.serves(database))
    with psycopg.connect(url, autocommit=True) as link:
        link.execute("CHECKPOINT")
        link.execute("TABLE seeded")
        assert not provider.is_written()
        for row in (1, 2):  # The second deletion changes nothing else in the page's header.
            link.execute("DELETE FROM seeded WHERE n = %s", [row])
            assert provider.is_written()
            provider.accept_writes()

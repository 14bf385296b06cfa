"""The forms of a schema, and the messages for bad arguments."""

import os
import subprocess

import pytest

from quorate.harness import outside, postgres_url, redis_url
from quorate.harness.servers.leases import expecting_writes
from quorate.harness.servers.setup import throwaway
from quorate.support.errors import UsageError
from quorate.support.omissions import OmissionKind
from quorate.support.passwords import without_passwords
from quorate.tests.depth import sample
from quorate.tests.harness.servers.fixtures import scheduled, scheduled_run

psycopg = pytest.importorskip("psycopg")
sqlalchemy = pytest.importorskip("sqlalchemy")
pytestmark = pytest.mark.usefixtures("postgres")


def rows_of(url):
    with psycopg.connect(url) as link:
        return link.execute("TABLE a").fetchall()


def test_a_folder_runs_in_order_and_its_dump_gives_the_same(tmp_path):
    for name, text in {
        "V2__a.sql": "CREATE TABLE a (t text);\n-- migrate:down\nDROP TABLE a",
        "V2.1__b.sql": "CREATE INDEX CONCURRENTLY ON a (t); INSERT INTO a VALUES ('it''s;')",
        "V10__c.sql": "INSERT INTO a VALUES (E'\\\\.\\n'), (NULL)",
        "V10__c.down.sql": "DROP TABLE a",
        "V11-up.sql": "",
        "V11-down.sql": "DROP TABLE a",
        "V12__count_down.sql": "CREATE TABLE b ()",
        "R__view.sql": "CREATE VIEW v AS TABLE b",
    }.items():
        (tmp_path / name).write_text(text)
    url = postgres_url(schema=tmp_path)
    assert postgres_url(schema=str(tmp_path)) == url
    parts = psycopg.conninfo.conninfo_to_dict(url)
    command = [throwaway.postgres_programs() / "pg_dump", "-ta", parts.pop("dbname")]
    login = {f"PG{name.upper()}": value for name, value in parts.items()}
    dump = subprocess.check_output(command, env=login, text=True)
    (tmp_path / "dump").write_text(dump.replace("OWNER TO postgres", "OWNER TO absent"))
    restored = postgres_url(schema=tmp_path / "dump")
    assert rows_of(url) == rows_of(restored) == [("it's;",), ("\\.\n",), (None,)]


@pytest.mark.slow
def test_a_function_runs_once_and_its_engine_stays_usable(monkeypatch):
    monkeypatch.setenv("SHOP_URL", "")
    engines = []

    async def migrate(_):
        engines.append(sqlalchemy.create_engine(os.environ["SHOP_URL"]))
        with engines[0].begin() as link:
            link.exec_driver_sql("CREATE TABLE a AS SELECT 1")

    for _ in range(2):
        postgres_url(schema=migrate, env="SHOP_URL", driver="psycopg", server=os.getenv("SHOP_URL"))
    (engine,) = engines
    with engine.connect() as link:
        assert link.exec_driver_sql("TABLE a").all() == [(1,)]
    engine.dispose()


@pytest.mark.parametrize(
    ("text", "message"),
    sample(
        [
            ("SELECT 1;\n-- éééééé\nCREATE TABLE a (\nn intt\n)", 's.sql:4: type "intt"'),
            ("SELECT 'a;\nSELECT 1;", r"s.sql:1: unterminated .*'a; \.\.\.$"),
            ("SELECT 1;\n-- b\nCREATE TABLE a (n int;", "s.sql:3: syntax error"),
            ("\\connect shop\n", "s.sql:1: this is a command of psql"),
            ("BEGIN; CREATE TABLE a ()", "add COMMIT"),
            ("DROP DATABASE shop", "cannot create, alter or drop a database"),
            ("CREATE TABLE a (n int);\nCOPY a FROM stdin", "s.sql:2: COPY from stdin failed"),
            ("PGDMP\0", "not SQL as plain text"),
        ],
        2,
    ),
)
def test_a_bad_file_is_named(tmp_path, text, message):
    (tmp_path / "s.sql").write_text(text)
    with pytest.raises(UsageError, match=message):
        postgres_url(schema=tmp_path / "s.sql")


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ({"schema": "absent.sql"}, "cannot be read"),
        ({"schema": 3}, "has to be the path"),
        ({"schema": lambda _: None}, "left the database empty"),
        ({"env": "A=B"}, "env has to be"),
        ({"server": "dbname=a"}, "has to be a URL"),
        ({"server": "redis://localhost"}, "has to begin with postgresql://"),
    ],
)
def test_bad_arguments(arguments, message):
    with pytest.raises(UsageError, match=message):
        postgres_url(**arguments)


def test_a_url_of_redis_is_told_what_to_change(redis_database):
    address = redis_database.rpartition("@")[2]
    with pytest.raises(UsageError, match="a password is needed"):
        redis_url(server=f"redis://{address}")
    with pytest.raises(UsageError, match="TLS"):
        redis_url(server=f"rediss://{address}")


@pytest.mark.parametrize("server", [throwaway.postgres_server, throwaway.redis_server])
def test_a_missing_server_gets_the_command_that_installs_it(server, monkeypatch):
    monkeypatch.setenv("PATH", "")
    monkeypatch.setattr(throwaway, "_OFF_THE_PATH", ())
    with pytest.raises(UsageError, match=r"run `\w+ install"), server():
        pass


def test_a_user_whom_initdb_does_not_know_is_told_the_ways_out(monkeypatch, tmp_path):
    said = "initdb: could not look up effective user ID 54321: user does not exist"
    refusal = subprocess.CompletedProcess([], 1, "", said)
    monkeypatch.setattr(throwaway, "postgres_programs", lambda: tmp_path)
    monkeypatch.setattr(throwaway, "run", lambda *_, **__: refusal)
    ways_out = "54321.*/etc/passwd.*QUORATE_POSTGRES"
    with pytest.raises(UsageError, match=ways_out), throwaway.postgres_server():
        pass


@pytest.mark.usefixtures("intercepted")
def test_a_run_may_only_ask_for_what_is_set_up(redis_database):
    assert scheduled(redis_url) == redis_database
    assert "at the top" in scheduled_run(lambda: postgres_url(name="late")).ending.text


@pytest.mark.slow
@pytest.mark.usefixtures("intercepted")
def test_a_write_outside_the_runs_is_named(database, monkeypatch):
    monkeypatch.setattr("quorate.harness.servers.leases._USED_IN_PLACE", "by no other test")
    url = database("CREATE TABLE a (outside int)")
    with expecting_writes(), psycopg.connect(url) as link:
        link.execute("INSERT INTO a VALUES (0)")
    for expected in ([], [OmissionKind.WRITTEN_OUTSIDE_RUNS]):
        with outside.recording() as record:
            assert scheduled(lambda: rows_of(url)) == []
        assert [doubt.kind for doubt in record.doubts()] == expected
        with psycopg.connect(url) as link:
            link.execute("INSERT INTO a VALUES (1)")


def test_a_function_that_cannot_run_twice_is_told_why_it_does():
    def migrate(url):
        with psycopg.connect(url) as link:
            link.execute("CREATE TABLE a (); CREATE ROLE only_once")

    postgres_url(schema=migrate)
    with pytest.raises(UsageError, match=r"runs again .* already exists"):
        postgres_url(schema=migrate, name="second")


@pytest.mark.parametrize("function", [postgres_url, redis_url])
def test_pytest_shows_no_frame_with_the_pieces_of_a_misread_password(function):
    with pytest.raises(UsageError, match="write / as %2F") as raised:
        function(server="redis://:with/slash@localhost")
    assert len(raised.traceback.filter(raised)) == 1
    assert without_passwords("url = with/slash") == "url = ***"


@pytest.mark.slow
def test_a_dump_may_turn_off_a_setting_that_the_server_lacks(tmp_path):
    dump = tmp_path / "dump.sql"
    dump.write_text("SET transaction_timeout = 0;\nCREATE TABLE a AS SELECT 1")
    assert rows_of(postgres_url(schema=dump)) == [(1,)]
    dump.write_text("SET statment_timeout = 0")
    with pytest.raises(UsageError, match="unrecognized configuration parameter"):
        postgres_url(schema=dump)


@pytest.mark.slow
def test_files_run_with_the_options_of_the_url(postgres, tmp_path):
    (tmp_path / "app.sql").write_text("CREATE SCHEMA app; CREATE TABLE a AS SELECT 1")
    server = f"{postgres}?options=-c%20search_path%3Dapp"
    assert rows_of(postgres_url(schema=tmp_path / "app.sql", server=server)) == [(1,)]

"""The relay passes on all that the protocol has, and tells what each request did."""

from contextlib import suppress
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from uuid import UUID

import pytest

from quorate.tests.harness.servers.fixtures import scheduled
from quorate.tests.harness.servers.postgres.scripts import FIRST, answered, play, psycopg

asyncpg = pytest.importorskip("asyncpg")


def requests(url, work, **options):
    def program():
        with psycopg.connect(url, autocommit=True, **options) as connection:
            work(connection)
        return answered()

    return scheduled(program)


ENDINGS = [
    ([FIRST], "commits"),
    ([f"{FIRST} AND false"], ""),
    (["SELECT n FROM t FOR UPDATE"], ""),
    (["SELECT bump(1) -- a comment"], "commits"),
    (["SELECT bump(9)"], ""),
    (["SELECT claim()"], ""),
    ([f"WITH moved AS ({FIRST} RETURNING n) SELECT 1"], "commits"),
    ([f"WITH moved AS ({FIRST} AND false RETURNING n) SELECT 1"], ""),
    (["BEGIN", "SELECT bump(1)", "COMMIT"], "commits"),
    (["BEGIN", FIRST, "COMMIT AND CHAIN"], "commits"),
    (["BEGIN", FIRST, "SELECT 1 / 0", "COMMIT"], "rolls back"),
    (["BEGIN", "SAVEPOINT a", FIRST, "ROLLBACK TO a"], ""),
    (["BEGIN", "SAVEPOINT a", FIRST, "ROLLBACK TO a", "COMMIT"], ""),
    (["BEGIN", FIRST, "SAVEPOINT a", "SELECT 1 / 0", "ROLLBACK TO a", "COMMIT"], "commits"),
    (["SELECT bump(1 / n) FROM t WHERE n * 0 = 1 / 0"], "rolls back"),
    (["DO 'BEGIN PERFORM bump(9); END'"], ""),
    (["DO 'BEGIN PERFORM bump(1); END'"], "commits"),
    (["DO 'BEGIN PERFORM bump(1); COMMIT; END'"], "commits"),
    (["DO 'BEGIN PERFORM bump(1); COMMIT; PERFORM 1 / 0; END'"], "commits" + "rolls back"),
    (["TABLE bumping"], "commits"),
    (["INSERT INTO routed VALUES (1)"], "commits"),
    (["INSERT INTO routed VALUES (9)"], ""),
    (["BEGIN", "DECLARE c CURSOR FOR SELECT bump(1)", "FETCH c", "COMMIT"], "commits"),
    (["NOTIFY news"], "commits"),
    (["SELECT pg_notify('news', '')"], "commits"),
]
IN_ONE_QUERY = [
    ([f"{FIRST}; SELECT 1 / 0"], "rolls back"),
    (["BEGIN; SELECT bump(1); COMMIT; BEGIN"], "commits"),
    (["BEGIN; SELECT bump(1); ROLLBACK; SELECT 1"], "rolls back"),
]


@pytest.mark.slow
@pytest.mark.parametrize("is_extended", [False, True])
def test_commits_are_told_from_the_rest(url, is_extended):
    cases = ENDINGS if is_extended else ENDINGS + IN_ONE_QUERY
    found = []

    def work(connection):
        for script, _ in cases:
            for sql in script:
                with suppress(psycopg.DataError):
                    connection.execute(sql, binary=is_extended, prepare=False)
            last = answered()[-1]
            found.append((script, "commits" * last.commits + "rolls back" * last.rolls_back))
            connection.rollback()

    requests(url, work)
    assert found == cases


@pytest.mark.slow
def test_the_client_sees_nothing_of_the_search_for_writes(url):
    def work(connection):
        cursor = connection.execute("SELECT claim(); SELECT ';'")
        assert [result.fetchall() for result in cursor.results()] == [[(1,)], [(";",)]]

    requests(url, work)


def test_outcomes(url):
    expected = {
        FIRST: "UPDATE 1",
        "INSERT INTO notes VALUES ('it''s') RETURNING body": "INSERT 1: 'it''s'",
        "SELECT * FROM t ORDER BY id": "(1, 1), (2, 0)",
        "SELECT NULL, true": "(NULL, true)",
        "SELECT * FROM t WHERE false": "no rows",
        "SELECT generate_series(1, 9)": "9 rows",
        "SELECT 1 / 0": "division by zero",
    }

    def work(connection):
        for sql in expected:
            with suppress(psycopg.DataError):
                connection.execute(sql)

    found = {request.text: request.outcome for request in requests(url, work)}
    assert found == expected | {"(autocommit)": "COMMIT"}


def test_binary_values(url):
    values = [
        ("int8", -5, "-5"),
        ("float8", 1.5, "1.5"),
        ("numeric", Decimal("-12345.060"), "-12345.060"),
        ("bool", False, "false"),
        ("text", "é $1", "'é $1'"),
        ("bytea", b"ab", "'\\x6162'"),
        ("jsonb", "[1]", "'[1]'"),
        ("int[]", [1, None], "'{1,NULL}'"),
        ("uuid", UUID(int=1), f"'{UUID(int=1)}'"),
        ("date", date(1999, 1, 2), "'1999-01-02'"),
        ("timestamptz", datetime(2020, 1, 2, tzinfo=UTC), "'2020-01-02 00:00:00+00:00'"),
        ("interval", timedelta(seconds=90), "'0:01:30'"),
    ]

    async def program():
        connection = await asyncpg.connect(url)
        for kind, value, shown in values:
            assert await connection.fetchval(f"SELECT $1::{kind}", value) == value
            last = answered()[-1]
            assert (last.text, last.outcome) == (f"SELECT {shown}::{kind}", shown)
        await connection.fetchval(f"{FIRST} RETURNING n")
        assert answered()[-1].commits
        await connection.close()

    scheduled(program)


def test_passwords_are_hidden(url):
    def work(connection):
        connection.execute("SELECT %s AS password", ["hunter2"])
        connection.execute("SELECT %s", ["postgres://me:hunter2@db"])
        with suppress(psycopg.Error):
            connection.execute("SELECT 1 AS password $$hunter2$$")

    assert "hunter2" not in str([(found.text, found.outcome) for found in requests(url, work)])


@pytest.mark.slow
@pytest.mark.parametrize(("encoding", "word"), [("LATIN1", "é"), ("SJIS", "表")])
def test_client_encodings(url, encoding, word):
    sql = f"SELECT E'{word}', claim()"
    (found,) = requests(url, lambda connection: connection.execute(sql), client_encoding=encoding)
    assert (found.text, found.outcome) == (sql, f"('{word}', 1)")


def test_copy_in_both_directions(url):
    rows = [(f"{number:01000}",) for number in range(1000)]

    def work(connection):
        cursor = connection.cursor()
        with pytest.raises(psycopg.DataError), cursor.copy("COPY t FROM STDIN") as copy:
            copy.write("bad\n" * 100_000)
        with pytest.raises(KeyError), cursor.copy("COPY t FROM STDIN"):
            raise KeyError
        with cursor.copy("COPY notes FROM STDIN") as copy:
            for row in rows:
                copy.write_row(row)
        with cursor.copy("COPY notes TO STDOUT") as copy:
            assert [*copy.rows()] == rows

    assert [found.outcome for found in requests(url, work) if found.commits] == ["COPY 1000"]


def test_large_messages_and_cursors(url):
    def work(connection):
        text = "x" * 8_000_000
        assert connection.execute("SELECT %s", [text]).fetchone() == (text,)
        with connection.transaction(), connection.cursor("named") as cursor:
            assert sum(n for (n,) in cursor.execute("SELECT generate_series(1, 250)")) == 31375

    requests(url, work)


def test_an_error_rolls_back_its_pipeline(url):
    def work(connection):
        insert = "INSERT INTO t VALUES (%s, claim())"
        with pytest.raises(psycopg.IntegrityError):
            connection.cursor().executemany(insert, [[3], [1], [4]])
        connection.cursor().executemany(insert, [[5], [6]])
        assert connection.execute("SELECT sum(id) FROM t").fetchone() == (14,)

    found = requests(url, work)
    assert [last.commits for last in found if last.commits or last.rolls_back] == [False, True]


def test_batches_portals_and_copy_of_asyncpg(url):
    async def program():
        connection = await asyncpg.connect(url, statement_cache_size=0)
        with pytest.raises(asyncpg.UniqueViolationError):
            await connection.executemany("INSERT INTO t VALUES ($1)", [[3], [1], [4]])
        await connection.copy_records_to_table("t", records=[(5, 0)])
        await connection.execute("SELECT pg_sleep($1)", 60)
        async with connection.transaction():
            rows = connection.cursor("SELECT id, claim() FROM t ORDER BY id", prefetch=2)
            found = [row["id"] async for row in rows]
        await connection.close()
        return found

    assert scheduled(program) == [1, 2, 5]


@pytest.mark.slow
def test_a_setting_of_an_earlier_connection_is_not_even_defined(url):
    play(url, *[["SET app.tenant = 'a'", 1]] * 2)
    for _ in range(12):
        assert play(url, ["SELECT current_setting('app.tenant', true)"]) == [(None, 0)]

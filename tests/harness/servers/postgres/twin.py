"""Generates sequences of statements, and notes all that each driver shows of their answers.

No answer depends on the time, on chance, or on an order that the server leaves open.
"""

import asyncio
import io
from random import Random

import pytest

psycopg = pytest.importorskip("psycopg")
psycopg2 = pytest.importorskip("psycopg2")
asyncpg = pytest.importorskip("asyncpg")

SCHEMA = """
CREATE TABLE items (
    id serial PRIMARY KEY, n int CHECK (n < 90), made timestamptz DEFAULT now(),
    token uuid DEFAULT gen_random_uuid()
);
INSERT INTO items (n, made) VALUES (1, '2001-01-01'), (2, '2001-01-01');
CREATE TABLE slots (n int UNIQUE INITIALLY DEFERRED);
CREATE TABLE journal (n int, at timestamptz DEFAULT clock_timestamp());
CREATE VIEW due AS SELECT id, n FROM items WHERE made <= clock_timestamp();
CREATE FUNCTION write_down() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
    PERFORM set_config('shop.touched', 'yes', false), pg_notify('news', TG_OP);
    RAISE NOTICE 'after %', TG_OP; RETURN NULL;
END $$;
CREATE TRIGGER write_down AFTER DELETE ON items EXECUTE FUNCTION write_down();
CREATE FUNCTION add(amount int) RETURNS int LANGUAGE sql
    AS 'INSERT INTO journal VALUES (amount) RETURNING n';
CREATE FUNCTION entries() RETURNS bigint BEGIN ATOMIC SELECT count(*) FROM journal; END;
CREATE FUNCTION is_past(at timestamptz) RETURNS bool LANGUAGE plpgsql PARALLEL SAFE
    AS 'BEGIN RETURN at <= clock_timestamp(); END';
CREATE FUNCTION run(code text) RETURNS void LANGUAGE plpgsql AS 'BEGIN EXECUTE code; END';
CREATE PROCEDURE settle(amount int) LANGUAGE plpgsql
    AS 'BEGIN INSERT INTO journal VALUES (amount); COMMIT; PERFORM 1 / (amount % 3); END';
CREATE PROCEDURE settle_twice() LANGUAGE plpgsql AS 'BEGIN CALL settle(1); CALL settle(2); END';
"""
ROWS = """
INSERT INTO items (n) VALUES ({n}) RETURNING id, made <= clock_timestamp(), token IS NULL
INSERT INTO items (n) VALUES ({n}), (30 * {n})
INSERT INTO items (id, n) VALUES ({n}, 0) ON CONFLICT (id) DO UPDATE SET made = now()
INSERT INTO slots VALUES ({n} / 2) RETURNING n
INSERT INTO slots SELECT {n} WHERE NOT EXISTS (SELECT FROM slots)
UPDATE items SET n = n + {n}, made = CURRENT_TIMESTAMP WHERE id < 3
DELETE FROM items WHERE id = {n} -- now()
WITH gone AS (DELETE FROM slots WHERE n < {n} RETURNING n) SELECT count(*) FROM gone
MERGE INTO slots USING (SELECT {n} AS n) new ON slots.n = new.n WHEN MATCHED THEN DELETE
SELECT * FROM due WHERE id > {n} - 3 ORDER BY id
SELECT n FROM items ORDER BY id LIMIT {n} FOR UPDATE
SELECT add({n}), 1 / ({n} - 2)
SELECT entries() + {n}
SELECT count(*) FROM items WHERE is_past(made) AND id > {n}
SELECT now(), current_date, localtime(2), gen_random_uuid() LIMIT 0 * {n}
SELECT now() = transaction_timestamp(), now() <= statement_timestamp(), random() < 1 + {n}
SELECT pg_sleep(0.0001 * {n}), 'now(); pg_sleep(1)', $q$é;'$q$ /* /* ; */ now() */
SELECT pg_notify('news', {n}::text), pg_try_advisory_xact_lock(7)
SELECT run(format('NOTIFY %I, %L', 'news', {n}))
SELECT set_config('lock_timeout', 1 + {n} || 'min', {n} > 2)
SELECT current_setting(name) FROM unnest('{lock_timeout}'::text[]) name WHERE {n} >= 0
SELECT current_setting('shop.touched', true), current_setting('application_name'), {n}
CALL settle({n})
""".strip().splitlines()
"""Statements in which a number can be a parameter."""
OTHERS = r"""
SET lock_timeout = '{n}min'
SET LOCAL statement_timeout TO '{n}h'
SET idle_in_transaction_session_timeout = 2147483647
SET statement_timeout = 1500000000
SHOW lock_timeout
SHOW statement_timeout
SELECT name, setting FROM pg_settings WHERE name ~ '^(lock|idle_in.*)_timeout' ORDER BY 1
RESET ALL
DISCARD TEMP
SET standard_conforming_strings = off
SELECT E'it\'s now()', now() IS NULL
SET parallel_setup_cost = 0
SET min_parallel_table_scan_size = 0
SET TRANSACTION ISOLATION LEVEL SERIALIZABLE
SET CONSTRAINTS ALL IMMEDIATE
LOCK TABLE items
TRUNCATE journal
VACUUM items
REINDEX TABLE CONCURRENTLY slots
CREATE INDEX CONCURRENTLY ON journal (n)
CREATE TEMP TABLE scratch AS SELECT now() IS NULL AS never
ALTER TABLE slots ADD IF NOT EXISTS since date DEFAULT current_date
PREPARE grow (int) AS INSERT INTO items (n) VALUES ($1) RETURNING made <= now()
EXECUTE grow ({n})
DECLARE walk CURSOR WITH HOLD FOR SELECT add(id) FROM (TABLE due ORDER BY id) sorted
FETCH 1 FROM walk
DO $$BEGIN INSERT INTO slots VALUES ({n}); RAISE NOTICE '%', now() IS NULL; END$$
CALL settle_twice()
NOTIFY news, '{n}'
COPY journal FROM 'absent'
SELECT FROM nowhere
INSERT INTO items (n) VALUES (now()
; SELECT 1
""".strip().splitlines()
CONTROL = "BEGIN", "BEGIN", "COMMIT", "COMMIT AND CHAIN", "SAVEPOINT a", "ROLLBACK TO a"
STATE = (
    "SELECT (SELECT array_agg((id, n)::text ORDER BY id) FROM items), entries(), "
    "ARRAY(SELECT n FROM slots ORDER BY n), current_setting('shop.touched', true)"
)
WAYS = "simple", "simple", "bound", "bound", "prepared", "joined", "pipeline", "many", "copy"


def steps_of(seed, length):
    """Each step is a way to send, and some statements, each with its number."""
    random = Random(seed)
    steps = []
    for _ in range(length):
        way = random.choice(WAYS)
        pools = [ROWS, ROWS, OTHERS, OTHERS, CONTROL]
        count = random.randint(2, 4) if way in ("joined", "pipeline") else 1
        texts = [random.choice(random.choice(pools)) for _ in range(count)]
        if "RESET ALL" in texts:  # Later statements of its request get the real time, and a doubt.
            del texts[texts.index("RESET ALL") + 1 :]
        if way == "many":
            texts = [random.choice(ROWS)] * 3
        steps.append((way, [(text, random.randrange(5)) for text in texts]))
        if random.random() < 0.25:  # Else most statements would meet a failed transaction.
            steps.append(("simple", [(random.choice(["COMMIT", "ROLLBACK"]), 0)]))
    return steps


def _literal(statements):
    return "\n;".join(text.replace("{n}", str(n)) for text, n in statements)


def _bound(text, n, mark="%(n)s::int"):
    if text not in ROWS:
        return (_literal([(text, n)]),)
    if mark.startswith("$"):
        return text.replace("{n}", mark), n
    return text.replace("%", "%%").replace("{n}", mark), {"n": n}


def _lines(n):
    return "".join(f"{25 * number}\n" for number in range(n + 1))


def _error(error):
    if hasattr(error, "diag"):
        assert error.diag.sqlstate, error
        return error.diag.sqlstate, error.diag.message_primary
    return error.sqlstate, error.message


def _result(cursor):
    columns = [(column.name, column.type_code) for column in cursor.description or ()]
    return cursor.statusmessage, columns, cursor.fetchall() if columns else None


def _send_with_psycopg(connection, way, statements):
    cursor = connection.cursor()
    text, n = statements[0]
    if way == "copy" and n == 0:
        with cursor.copy("COPY (SELECT add(n) FROM due ORDER BY id) TO STDOUT") as copy:
            return [*copy.rows()]
    if way == "copy":
        with cursor.copy("COPY items (n) FROM STDIN") as copy:
            copy.write(_lines(n))
    elif way == "pipeline":
        # The driver raises whichever error it reads first, and that depends on the server's speed.
        return pipeline(connection, statements)
    elif way == "many":
        return pipeline(connection, statements, syncs_each=n % 2)
    elif way in ("simple", "joined"):
        cursor.execute(_literal(statements))
    else:
        cursor.execute(*_bound(text, n), binary=True, prepare=way == "prepared")
    return [_result(cursor), *(_result(cursor) for _ in iter(cursor.nextset, None))]


def pipeline(connection, statements, syncs_each=False):
    libpq = connection.pgconn
    libpq.enter_pipeline_mode()
    for at, statement in enumerate(statements, 1):
        libpq.send_query_params(_literal([statement]).encode(), None)
        if syncs_each or at == len(statements):
            libpq.pipeline_sync()
    connection.wait(psycopg.generators.send(libpq))
    results = []
    syncs = len(statements) if syncs_each else 1
    while sum(result.status == psycopg.pq.ExecStatus.PIPELINE_SYNC for result in results) < syncs:
        results += connection.wait(psycopg.generators.fetch_many(libpq))
    libpq.exit_pipeline_mode()
    return [
        (
            result.status,
            result.command_status,
            result.error_field(ord("M")),
            [result.get_value(row, 0) for row in range(result.ntuples)],
        )
        for result in results
    ]


def with_psycopg(url, steps):
    with psycopg.connect(url, autocommit=True, prepare_threshold=99) as connection:
        notices = []
        connection.add_notice_handler(lambda notice: notices.append(notice.message_primary))
        for way, statements in steps:
            try:
                answer = _send_with_psycopg(connection, way, statements)
            except psycopg.DatabaseError as error:
                answer = _error(error)
            yield answer, connection.info.transaction_status, [*notices]
            notices.clear()
        connection.rollback()


def _send_with_psycopg2(cursor, way, statements):
    text, n = statements[0]
    if way == "copy":
        cursor.copy_expert("COPY items (n) FROM STDIN", io.StringIO(_lines(n)))
        return cursor.rowcount
    if way in ("bound", "prepared"):
        cursor.execute(*_bound(text, n))
    else:
        cursor.execute(_literal(statements))
    return _result(cursor)


def with_psycopg2(url, steps):
    connection = psycopg2.connect(url)
    connection.autocommit = True
    for way, statements in steps:
        try:
            answer = _send_with_psycopg2(connection.cursor(), way, statements)
        except psycopg2.DatabaseError as error:
            answer = _error(error)
        yield answer, connection.info.transaction_status, [*connection.notices]
        connection.notices.clear()
    connection.close()


async def _send_with_asyncpg(connection, way, statements):
    text, n = statements[0]
    sql, *values = _bound(text, n, "$1::int")
    if way == "copy":
        rows = [(int(line),) for line in _lines(n).split()]
        return await connection.copy_records_to_table("items", records=rows, columns=["n"])
    if way == "many":
        return await connection.executemany(sql, [[n] for _, n in statements])
    if way == "prepared":
        prepared = await connection.prepare(sql)
        rows = await prepared.fetch(*values)
        return [[*row.items()] for row in rows], prepared.get_statusmsg()
    # The driver's cache cannot cope with a description that is older than the thing described.
    if way in ("bound", "pipeline") and not text.startswith(("EXECUTE", "FETCH")):
        return await connection.fetchval(sql, *values)
    return await connection.execute(_literal(statements))


async def with_asyncpg(url, steps):
    connection = await asyncpg.connect(url, statement_cache_size=len(steps) % 2 * 100)
    found = []
    for way, statements in steps:
        try:
            answer = await _send_with_asyncpg(connection, way, statements)
        except asyncpg.PostgresError as error:
            answer = _error(error)
        found.append((answer, connection.is_in_transaction()))
    await connection.close()
    return found


DRIVERS = {"psycopg": with_psycopg, "psycopg2": with_psycopg2, "asyncpg": with_asyncpg}


def answers(driver, url, steps):
    """The answer to each step, and at last the notifications and the state that others see."""
    with psycopg.connect(url, autocommit=True) as listener:
        heard = []
        listener.add_notify_handler(lambda notification: heard.append(notification.payload))
        listener.execute("LISTEN news")
        found = DRIVERS[driver](url, steps)
        found = asyncio.run(found) if driver == "asyncpg" else [*found]
        with psycopg.connect(url) as newcomer:
            state = newcomer.execute(STATE).fetchone()
        listener.execute("SELECT")
    return [*found, (heard, state)]

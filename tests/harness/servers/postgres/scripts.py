"""Runs scripts of statements and pauses side by side, each on its own connection."""

import asyncio

import pytest

from quorate.harness.event_loop.scheduler import here
from quorate.harness.event_loop.servers.connections import Happening
from quorate.support.omissions import Variant
from quorate.tests.harness.servers.fixtures import scheduled

psycopg = pytest.importorskip("psycopg")

SCHEMA = """
CREATE TABLE t (id int PRIMARY KEY, n int);
INSERT INTO t VALUES (1, 0), (2, 0);
CREATE TABLE notes (body text);
CREATE SEQUENCE numbers;
CREATE FUNCTION bump(row_id int) RETURNS void LANGUAGE sql
    AS 'UPDATE t SET n = n + 1 WHERE id = row_id';
CREATE VIEW bumping AS SELECT bump(1)::text;
CREATE TABLE routed (n int);
CREATE FUNCTION route() RETURNS trigger LANGUAGE plpgsql
    AS 'BEGIN PERFORM bump(NEW.n); RETURN NULL; END';
CREATE TRIGGER route BEFORE INSERT ON routed FOR EACH ROW EXECUTE FUNCTION route();
CREATE FUNCTION claim() RETURNS bigint LANGUAGE sql
    AS $$ SELECT nextval('numbers') FROM t FOR UPDATE $$;
CREATE FUNCTION careful(row_id int) RETURNS text LANGUAGE plpgsql AS $$ BEGIN
    PERFORM bump(row_id); RETURN 'done'; EXCEPTION WHEN deadlock_detected THEN RETURN 'caught';
END $$;
CREATE FUNCTION hasty() RETURNS void LANGUAGE sql SET lock_timeout = '1h' AS 'SELECT bump(1)';
CREATE FUNCTION nap() RETURNS void LANGUAGE sql AS 'SELECT pg_sleep(0)';
CREATE FUNCTION subscribe() RETURNS void LANGUAGE plpgsql AS 'BEGIN LISTEN news; END';
"""
FIRST = "UPDATE t SET n = n + 1 WHERE id = 1"
SECOND = "UPDATE t SET n = n + 1 WHERE id = 2"


def answered():
    """The requests of the current run, in the order of their answers."""
    log = here.scheduler.loop.servers.log
    return [entry.trip.request for entry in log if entry.kind is Happening.ANSWERED]


def doubts():
    """The waits of the current run that were not under control."""
    found = [omission for request in answered() for omission in request.omissions]
    return [str(omission) for omission in found if omission.variant is Variant.SERVER_TIMING]


def seconds():
    return round(here.scheduler.now - here.scheduler.began, 1)


async def connect(url, **options):
    return await psycopg.AsyncConnection.connect(url, autocommit=True, **options)


async def perform(url, script, **options):
    """The first value, the tag or the SQLSTATE of a script's last statement, and its time."""
    async with await connect(url, **options) as connection:
        for step in script:
            if not isinstance(step, str):
                await asyncio.sleep(step)
                continue
            try:
                cursor = await connection.execute(step)
                has_row = cursor.description and cursor.rowcount
                last = (await cursor.fetchone())[0] if has_row else cursor.statusmessage, seconds()
            except psycopg.Error as error:
                last = error.sqlstate, seconds()
    return last


def play(url, *scripts, doubt=None, **options):
    async def program():
        found = await asyncio.gather(*(perform(url, script, **options) for script in scripts))
        return found, doubts()

    found, named = scheduled(program)
    assert any(doubt in text for text in named) if doubt else not named, named
    return found

"""All that the relay does not know is a doubt. Its lists are held against the server's own."""

import re
import subprocess
from contextlib import closing
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from quorate.harness import outside
from quorate.harness.event_loop.scheduler import here, unscheduled
from quorate.harness.servers.postgres import known, messages, timeouts
from quorate.harness.servers.postgres.backend import Backend, Login
from quorate.harness.servers.postgres.clock import catalog
from quorate.harness.servers.postgres.clock.schema import Schema
from quorate.harness.servers.postgres.clock.stand_ins import REPLACED
from quorate.harness.servers.postgres.queries import Trait, traits_of
from quorate.support.omissions import OmissionKind
from quorate.tests.harness.servers.fixtures import scheduled
from quorate.tests.harness.servers.postgres.scripts import psycopg

DOUBTED = re.compile(
    "(CREATE|ALTER|DROP) (ACCESS METHOD|DATABASE|EVENT TRIGGER|EXTENSION|FOREIGN .*|GROUP|LANGUAGE"
    "|ROLE|SERVER|SUBSCRIPTION|SYSTEM|TABLESPACE|TRANSFORM|USER.*)"
    "|IMPORT FOREIGN SCHEMA|LOAD|SECURITY LABEL"
)
TAGS = {
    "ABORT": "ROLLBACK",
    "CLOSE": "CLOSE CURSOR",
    "DECLARE": "DECLARE CURSOR",
    "DISCARD": "DISCARD ALL",
    "END": "COMMIT",
    "LOCK": "LOCK TABLE",
    "RELEASE SAVEPOINT": "RELEASE",
    "ROLLBACK TO SAVEPOINT": "ROLLBACK",
    "TRUNCATE": "TRUNCATE TABLE",
    **dict.fromkeys(["EXECUTE", "SELECT INTO", "TABLE", "VALUES", "WITH"], "SELECT 1"),
    **dict.fromkeys(["SET ROLE", "SET SESSION AUTHORIZATION", "SET TRANSACTION"], "SET"),
}
"""The commands whose tags are not their names."""


@pytest.fixture
def admin(superuser):
    parts = urlsplit(superuser)
    login = Login((parts.hostname, parts.port), parts.username, "postgres", parts.password)
    with closing(Backend(login)) as backend:
        yield backend


def column(admin, sql):
    return {row[0] for row in admin.query(sql)}


@pytest.mark.slow
def test_each_command_of_the_manual_is_known_or_meant_to_be_doubted(admin, superuser):
    (programs,) = column(admin, "SELECT setting FROM pg_config WHERE name = 'BINDIR'")
    command = [Path(programs, "psql"), "--no-psqlrc", "--command", r"\help", superuser]
    shown = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    lines = shown.splitlines()[1:]
    second = lines[0].index("CREATE")
    names = {part.strip() for line in lines for part in (line[:second], line[second:])} - {""}
    assert len(names) > 180
    unknown = {name for name in names if not known.TAGS.fullmatch(TAGS.get(name, name))}
    assert unknown == set(filter(DOUBTED.fullmatch, names))


def test_no_function_that_may_read_the_clock_or_wait_passes_unnamed(admin):
    schema = Schema(catalog.definitions(admin), is_ours=True)
    changing = "FROM pg_proc WHERE (provolatile = 'v' OR provolatile = 's' AND pronargs = 0)"
    callable_ = "prorettype::regtype::text !~ 'trigger|handler'"
    names = column(admin, f"SELECT proname {changing} AND {callable_}")
    quiet = {name for name in names if not schema.reach(f"SELECT {name}()".encode()).omissions}
    timed = column(
        admin,
        f"SELECT proname {changing} AND (prosrc ~ 'sleep|wait|time' OR prorettype::regtype::text "
        "~ '^(time|date|interval)' OR '{timestamptz}'::regtype[]::oid[] && proallargtypes)",
    )
    sleeps = {name for name in timed if Trait.SLEEPS in traits_of(f"{name}(1)")}
    assert quiet & timed == sleeps | {name for name in REPLACED if name in timed}
    assert {"now", "clock_timestamp", "pg_sleep", "nextval"} <= quiet
    assert len(names - quiet) > 150


def test_each_keyword_for_the_time_has_a_stand_in(admin, superuser):
    words = column(admin, "SELECT word FROM pg_get_keywords() WHERE catcode IN ('R', 'T')")
    with psycopg.connect(superuser, autocommit=True) as connection:
        timed = {word for word in words if re.match("time|date", _type_of(connection, word))}
    assert timed == words & REPLACED.keys()


def _type_of(connection, word):
    try:
        return connection.execute(f"SELECT pg_typeof({word})::text").fetchone()[0]
    except psycopg.ProgrammingError:
        return ""


def test_no_timer_of_a_session_is_taken_for_harmless(admin):
    sql = "SELECT name FROM pg_settings WHERE context ~ 'user|backend' AND unit ~ '^(ms|s|min)$'"
    passed = set(filter(known.SETTINGS.fullmatch, column(admin, sql)))
    only_logged = {name for name in passed if name.startswith(("log_", "tcp_"))}
    assert {timeouts.LOCK, timeouts.IDLE} <= passed - only_logged <= timeouts.ERRORS.keys()


def doubts(url, work, **options):
    def program():
        with psycopg.connect(url, **options) as connection:
            work(connection)
            connection.rollback()

    with outside.recording() as record:
        scheduled(program)
    found = [doubt for doubt in record.doubts(()) if doubt.kind is OmissionKind.UNCONTROLLED_SERVER]
    return "".join(re.sub(r" \(test_known.*?\)", "", doubt.subject) for doubt in found)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("sql", "subject"),
    [
        ("CREATE ROLE passing", "the statement CREATE ROLE"),
        ("CREATE INDEX ON t (n); SET work_mem = 999; SET app.tenant = 1; SELECT version()", ""),
        ("SET LOCAL vacuum_cost_delay TO 1", "the setting vacuum_cost_delay"),
        ("SELECT set_config('exit_on_error', 'on', true)", "the setting exit_on_error"),
        ("COPY t TO '/dev/null'", "COPY with a file or a program of the server"),
        ("SELECT pg_database_size('postgres')", "pg_database_size"),
        ("SELECT count(*) FROM pg_stat_user_tables", "pg_stat_user_tables"),
        ("SELECT current_database()", "current_database"),
    ],
)
def test_a_doubt_names_the_unknown(url, sql, subject):
    assert doubts(url, lambda connection: connection.execute(sql)) == subject


@pytest.mark.slow
@pytest.mark.parametrize(
    ("setting", "is_unknown"), [("exit_on_error", True), ("enable_sort", False)]
)
@pytest.mark.parametrize("way", ["parameter", "function", "trigger"])
def test_an_unknown_setting_is_named_wherever_it_is_set(
    database, intercepted, setting, is_unknown, way
):
    url = database(
        f"CREATE FUNCTION tune() RETURNS void AS $$ SET LOCAL {setting} = on $$ LANGUAGE sql;"
        "CREATE FUNCTION tuning() RETURNS trigger LANGUAGE plpgsql AS "
        f"$$ BEGIN PERFORM set_config('{setting}', 'on', true); RETURN NEW; END $$;"
        "CREATE TABLE t (n int);"
        "CREATE TRIGGER tuned BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION tuning()"
    )
    request = {
        "parameter": ("SELECT set_config(%s, 'on', true)", [setting]),
        "function": ("SELECT tune()",),
        "trigger": ("INSERT INTO t VALUES (1)",),
    }[way]
    assert ("unknown setting" in doubts(url, lambda link: link.execute(*request))) is is_unknown


@pytest.mark.slow
def test_a_function_of_an_extension_is_unknown(database, intercepted):
    url = database(
        "CREATE EXTENSION moddatetime; CREATE TABLE stamped (at timestamptz); CREATE TRIGGER stamp "
        "BEFORE UPDATE ON stamped FOR EACH ROW EXECUTE FUNCTION moddatetime(at)"
    )
    assert doubts(url, lambda link: link.execute("UPDATE stamped SET at = NULL")) == "moddatetime"


@pytest.mark.slow
def test_a_kept_database_has_its_own_name(postgres, intercepted):
    assert not doubts(postgres, lambda connection: connection.execute("SELECT current_database()"))


def test_an_unknown_option_of_a_connection_is_named(url):
    options = "-c search_path=public --vacuum-cost-delay=1"
    assert doubts(url, bool, options=options) == "the setting vacuum_cost_delay"


def test_an_unknown_message_is_named_and_the_server_answers_it(url):
    def program():
        with closing(psycopg.connect(url)):
            session = here.scheduler.loop.servers.open[-1].session
            with unscheduled():
                (request,) = session.requests(messages.message(b"?"))
                session.begin(request)
                return session.advance(), [omission.subject for omission in request.omissions]

    answer, named = scheduled(program)
    assert (b"08P01" in answer, named) == (True, ["the message '?' of the protocol"])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("sql", "is_named"),
    [
        ("SELECT now() = statement_timestamp()", True),
        ("SELECT statement_timestamp() - CURRENT_TIMESTAMP", True),
        ("SELECT statement_timestamp()", False),
    ],
)
def test_the_gap_between_a_transaction_and_its_statement_is_named(url, sql, is_named):
    def program():
        with psycopg.connect(url) as connection:
            connection.execute(sql)

    with outside.recording() as record:
        scheduled(program)
    assert ("the starts of a transaction" in str(record.doubts(()))) is is_named

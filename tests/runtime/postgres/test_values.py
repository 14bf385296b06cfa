"""Values, roles, limits and refusals, through two nodes. The second's database is in LATIN1."""

import asyncio
import json
import re
import socket
import threading
from contextlib import suppress
from decimal import Decimal
from pathlib import Path

import msgspec
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from quorate.runtime.node.cluster import LocalCluster
from quorate.runtime.node.config import ConfigError
from quorate.runtime.postgres.database import DatabaseError, PostgresDatabase, SqlStatement
from quorate.runtime.postgres.resolve import InDoubtOutcome, InDoubtTransaction, _finish
from quorate.tests.depth import by_depth
from quorate.tests.runtime.node.nodes import eventually, exactly, health

ENCODER = msgspec.json.Encoder(decimal_format="number")
SCHEMA = """
    CREATE TYPE mood AS ENUM ('sad', 'so "so"');
    CREATE DOMAIN document AS jsonb;
    CREATE DOMAIN documents AS document[];
    CREATE TABLE notes (n int, amount numeric, body jsonb, words text);
    INSERT INTO notes VALUES (3, 1000.00, '[7, 8]', '');
    GRANT ALL ON notes TO tenant;
    CREATE TABLE seats (seat int UNIQUE DEFERRABLE INITIALLY DEFERRED);
    CREATE FUNCTION twice(smallint) RETURNS int LANGUAGE sql AS 'SELECT 2 * $1'
"""


def as_app(server, name):
    return f"{server.address(name)} user=app password=app"


@pytest.fixture(scope="module")
def server(running):
    running.run(
        "postgres", "CREATE ROLE tenant; CREATE ROLE app LOGIN PASSWORD 'app' IN ROLE tenant"
    )
    for name, encoding in (("utf", "UTF8"), ("latin", "LATIN1")):
        create = f"CREATE DATABASE {name} OWNER app ENCODING {encoding} TEMPLATE template0"
        running.run("postgres", create)
        running.run(name, f"ALTER DATABASE {name} SET timezone = 'UTC'; SET ROLE app; {SCHEMA}")
    running.run("latin", "ALTER DATABASE latin SET array_nulls = off")
    return running


@pytest.fixture(scope="module")
def nodes(server, tmp_path_factory):
    options = [f"--set=database={as_app(server, '{node}')}", "--set=request_seconds=120"]
    names = dict.fromkeys(("utf", "latin"))
    folder = tmp_path_factory.mktemp("values")
    with LocalCluster("two-phase-commit", names, folder, [*options, "--timeout=1"]) as cluster:
        for node in cluster.nodes:
            eventually(lambda x=node: health(x).get("ready") and all(health(x)["peers"].values()))
        yield {node.name: node for node in cluster.nodes}


def post(nodes, *statements, to="utf"):
    """The status, and the last rows or the error. The other node coordinates."""
    listed = [{"sql": text, "parameters": parameters} for text, *parameters in statements]
    body = ENCODER.encode({"statements": {to: listed}}).decode()
    status, said = exactly(nodes["latin" if to == "utf" else "utf"], "POST", "/transactions", body)
    return status, said["results"][to][-1].get("rows") if status == 200 else said["error"]


def integers(bits):
    return st.integers(-(1 << bits - 1), (1 << bits - 1) - 1)


def endless(moments):
    return moments | st.sampled_from(["infinity", "-infinity"])


def duration(months, days, seconds):
    if not months and days < 0:
        return f"-P{-days}DT{seconds}.25S"
    return re.sub(r"(?<!\d)0[YMD]", "", f"P{months // 12}Y{months % 12}M{days}DT{seconds}.25S")


TEXTS = st.text(st.characters(codec="utf-8", exclude_characters="\0"), max_size=6)
TEXTS |= st.sampled_from(["NULL", "{a,b}", '\\"', " ", "$1", "%s"])
DECIMALS = st.builds("{}e{}".format, integers(100), st.integers(-400, 400)).map(Decimal)
SCALARS = st.booleans() | integers(100) | DECIMALS
DOCUMENTS = st.recursive(
    st.none() | SCALARS | TEXTS,
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(TEXTS, inner, max_size=3),
    max_leaves=4,
).filter(lambda one: not isinstance(one, str))  # A string is the text of a document.
NUMERICS = DECIMALS.map(lambda one: str(Decimal(format(one or Decimal(0), "f"))))
FLOATS = st.floats(allow_nan=False, allow_infinity=False).map(lambda one: Decimal(repr(one)))
MOMENTS = st.datetimes().map(lambda one: one.isoformat())
VALUES = {
    "bool": st.booleans(),
    "int2": integers(16),
    "int4": integers(32),
    "int8": integers(64),
    "numeric": NUMERICS | st.sampled_from(["NaN", "Infinity", "0.10"]),
    "float4": st.sampled_from([Decimal("0.1"), Decimal("-3.4028235e38"), "NaN"]),
    "float8": FLOATS | st.sampled_from(["NaN", "Infinity", "-Infinity"]),
    "text": TEXTS,
    "varchar": TEXTS,
    "uuid": st.uuids().map(str),
    "inet": st.ip_addresses(v=4).map(str),
    "date": endless(st.dates().map(str) | st.sampled_from(["0044-03-15 BC", "12345-01-01"])),
    "time": st.times().map(str) | st.just("24:00:00"),
    "timetz": st.times().map("{}+05:30:15".format),
    "timestamp": endless(MOMENTS),
    "timestamptz": endless(MOMENTS.map("{}Z".format)),
    "interval": st.builds(duration, st.integers(0, 999), integers(20), st.integers(0, 10**9)),
    "int4range": st.sampled_from(["empty", "[1, 5)", "(,5)"]),
    "box": st.just("(1,1),(0,0)"),
    "json": DOCUMENTS,
    "jsonb": DOCUMENTS,
}
ARRAYS = {f"{kind}[]": st.lists(st.none() | one, max_size=2) for kind, one in VALUES.items()}
ARRAYS["json[]"] = ARRAYS["jsonb[]"] = st.lists(
    st.dictionaries(TEXTS, DOCUMENTS, max_size=2), max_size=2
)
COLUMNS = VALUES | ARRAYS | {"document": DOCUMENTS, "mood": st.just('so "so"')}


@pytest.mark.slow
def test_every_common_type_goes_there_and_back(server, nodes):
    columns = ", ".join(f'"a {kind}" {kind}' for kind in COLUMNS)
    assert post(nodes, [f"CREATE TABLE every ({columns})"])[0] == 200
    places = ", ".join(f"${at + 1}" for at in range(len(COLUMNS)))

    @settings(max_examples=by_depth(12, 400), deadline=None)
    @given(st.tuples(*COLUMNS.values()))
    def check(row):
        insert = [f"INSERT INTO every VALUES ({places})", *row]
        assert post(nodes, ["DELETE FROM every"], insert, ["TABLE every"]) == (200, [[*row]])
        text, document = (row[[*COLUMNS].index(kind)] for kind in ("text", "jsonb"))
        assert server.run("utf", 'SELECT "a text" FROM every') == [text]
        [stored] = server.run("utf", 'SELECT "a jsonb"::text FROM every')
        assert json.loads(stored or "null", parse_float=Decimal) == document

    check()


MEANINGS = [
    ("amount - $1", [Decimal("999.9")], Decimal("0.1")),
    ("$1::numeric", [Decimal("12345678901234.56")], "12345678901234.56"),
    ("$1::text", [Decimal("1e400")], "1" + "0" * 400),
    ("n * $1", [Decimal("1.50")], Decimal("4.5")),
    ("$1", [Decimal("1.000000000000000000001")], Decimal("1.000000000000000000001")),
    ("$1", [[Decimal("1.5"), None]], [Decimal("1.5"), None]),
    ("$1", [Decimal("-0.0")], 0),
    ("(amount - $1)::numeric", [Decimal("999.9")], "0.10"),
    ("$1::float8[]::text", [[Decimal("-0e1"), 1]], "{-0,1}"),
    ("jsonb_build_array($1)", [Decimal("-0.0")], [0]),
    ("jsonb_build_array($1, $2)", [[[]], [[1], [2, 3]]], [[[]], [[1], [2, 3]]]),
    ("jsonb_build_object('a', $1) || $2", [1, 2], [{"a": 1}, 2]),
    ("to_jsonb($1) || to_jsonb(twice($2))", [1, 2], [1, 4]),
    ("twice($1) + generate_series($2, $3) + 2::int2 * $4", [1, 3, 3, 40_000], 80_005),
    ("$1::int2 * $2 + twice($3)", [2, 40_000, 1], 80_002),
    ("$1::interval = -interval '1 day 2 seconds'", ["-P1DT2S"], True),
    ("$1::text", ["-P1DT2S"], "-P1DT2S"),
    ("interval '1 day 2 hours'", [], "P1DT7200S"),
    ("interval '-90 seconds'", [], "-PT90S"),
    ("interval '36 hours'", [], "PT129600S"),
    ("tsrange('2026-01-01', '2026-01-02')", [], "[2026-01-01 00:00:00, 2026-01-02 00:00:00)"),
    ("0::numeric(20, 8)", [], "0E-8"),
    ("$1", [5], 5),
    ("$1 * $2", [300, 300], 90_000),
    ("twice($1)", [4], 8),
    ("$1::float8::text", [Decimal("-0.0")], "-0"),
    ("n = ANY($1)", [[3, 1 << 40, Decimal("0.5")]], True),
    ("ARRAY[1::int8] @> $1", [[1]], True),
    ("$1::int[]", [[[1, None], [3, 4]]], [[1, None], [3, 4]]),
    ("$1::text[]", [[1, "a", True]], ["1", "a", "true"]),
    ("$1::mood[]::text", [["sad"]], "{sad}"),
    ("($1::documents)[2]", [[1, {"a": 2}]], {"a": 2}),
    ("$1", [[1, "a", {}]], [1, "a", {}]),
    ("$1::jsonb", ['{"a": 1}'], {"a": 1}),
    ("$1::jsonb", [[]], []),
    ("'{\"a\": 1}'::jsonb - $1", [["a"]], {}),
    ("unnest($1)", [["a"]], "a"),
    ("$1::text", [["a"]], "{a}"),
    ("$1::jsonb || (body -> $2)", [5, 1], [5, 8]),
    ("jsonb_build_array($1, $2) || $3", [1, {}, ["a"]], [1, {}, "a"]),
    ("decode($1, 'base64')", ["AP8="], "AP8="),
    ("interval '-1 mon +2 days -00:00:00.5'", [], "P-1M2DT-0.5S"),
    ("interval '0'", [], "P0D"),
    ("(1, 'a')", [], ["1", "a"]),
]


def test_a_parameter_means_what_the_literal_means(nodes):
    for text, parameters, value in MEANINGS:
        assert post(nodes, [f"SELECT {text} FROM notes", *parameters]) == (200, [[value]]), text


def test_text_is_converted_or_refused(server, nodes):
    update = ["UPDATE notes SET words = 'purée' || $1 RETURNING words", "é"]
    assert post(nodes, update, to="latin") == (200, [["puréeé"]])
    status, reason = post(nodes, ["UPDATE notes SET words = '€'"], to="latin")
    assert (status, "has no equivalent" in reason) == (409, True)
    assert server.run("latin", "SELECT length(words) FROM notes") == [6]


def test_a_null_in_a_list_stays_one_whatever_the_database_has_set(nodes):
    assert post(nodes, ["SELECT $1::text[]", [None, "NULL"]], to="latin") == (
        200,
        [[[None, "NULL"]]],
    )


REFUSALS = [
    (["DELETE FROM notes\0 WHERE false"], 400, "NUL"),
    (["SELECT $1", "a\0b"], 400, "NUL"),
    (["SELECT $1::text[]", ["a\0b"]], 409, "NUL"),
    (["SELECT $1::jsonb", {"a": "\0"}], 409, "22P05"),
    (["SELECT set_config('client_encoding', 'LATIN1', true), 'é'"], 409, "client_encoding"),
    (["INSERT INTO seats VALUES (4), (4)"], 409, "Key (seat)=(4) already exists"),
    (["SELECT $1, $2", "a"], 409, "requires 2"),
    (["SELECT missing, $1", 1], 409, '"missing" does not exist'),
    (["SELECT array_fill(1, ARRAY[1, 1, 1, 1, 1, 1, 1])"], 409, "54000"),
    (["SELECT lastval()"], 409, "55000"),
    (["SELECT repeat('x', 1100000)"], 409, "results exceed"),
    (["SELECT pg_terminate_backend(pg_backend_pid())"], 503, "57P01"),
]


@pytest.mark.slow
def test_a_refusal_has_its_reason_and_only_a_passing_one_is_a_503(server, nodes):
    for statement, expected, words in REFUSALS:
        status, reason = post(nodes, statement)
        assert (status, words in str(reason)) == (expected, True), reason
    with server.connect("utf") as link, link.transaction():
        link.execute("LOCK seats")
        assert post(nodes, ["TABLE seats"])[0] == 503
    assert server.run("utf", "SELECT n FROM notes") == [3]


def peak_megabytes(node):
    status = Path(f"/proc/{node.process.program_pid}/status").read_text()
    return int(re.search(r"VmHWM:\s*(\d+)", status)[1]) >> 10


@pytest.mark.slow
@pytest.mark.skipif(not Path("/proc/self/status").exists(), reason="needs /proc")
def test_large_answers_are_refused_before_they_are_read(nodes):
    before = peak_megabytes(nodes["utf"])
    huge = "repeat(repeat('x', 1000), 40000)"
    for text in (huge, f"{huge}::int", "generate_series(1, 1000000000)"):
        assert post(nodes, [f"SELECT {text}"]) == (
            409,
            "aborted: utf: the results exceed 1048576 bytes",
        )
    assert post(nodes, *[["SELECT repeat('x', 500000)"]] * 100)[0] == 409
    assert peak_megabytes(nodes["utf"]) < before + 25
    assert post(nodes, ["SELECT repeat('x', 1000000)"])[0] == 200


@pytest.mark.slow
def test_a_table_may_be_altered_meanwhile(server, nodes):
    for width in range(1, 8):
        server.run("utf", f"ALTER TABLE seats ADD COLUMN c{width} int")
        assert post(nodes, ["SELECT * FROM notes LEFT JOIN seats ON false"])[0] == 200


def test_a_transaction_that_sets_a_role_commits(server, nodes):
    become = ["SELECT set_config('role', 'tenant', true)"]
    assert post(nodes, become, ["UPDATE notes SET words = current_user"])[0] == 200
    eventually(lambda: server.run("utf", "SELECT words FROM notes") == ["tenant"])


@pytest.mark.slow
def test_a_node_is_not_ready_while_it_cannot_finish_a_transaction(server, nodes):
    node = nodes["utf"]
    log = health(node)["log"]
    gid = f"quorate:{log}:{'0' * 16}:{log}:{log}"
    server.run("utf", "CREATE ROLE stranger")
    server.run("utf", f"SET ROLE stranger; BEGIN; PREPARE TRANSACTION '{gid}'")
    assert "stranger" in eventually(lambda: health(node).get("problem"))
    assert node.request("GET", "/health")[0] == 503
    server.run("utf", "GRANT stranger TO app")
    eventually(lambda: health(node)["ready"])
    assert not server.prepared()


def test_resolve_finishes_what_it_may_and_names_the_rest(server):
    for role in ("postgres", "tenant"):
        server.run("utf", f"SET ROLE {role}; BEGIN; PREPARE TRANSACTION '{role}'")
    found = [InDoubtTransaction(1, x, InDoubtOutcome.COMMIT, "") for x in ("postgres", "tenant")]

    async def finish():
        database = PostgresDatabase(as_app(server, "utf"), 60, 60)
        try:
            await _finish(found, [database])
        finally:
            await database.close()

    with pytest.raises(
        ConfigError, match=r"cannot commit postgres: permission.*1 resolved, 1 left"
    ):
        asyncio.run(finish())
    server.run("utf", "ROLLBACK PREPARED 'postgres'")
    assert not server.prepared()


def refusal(address, seconds, *texts):
    async def work():
        database = PostgresDatabase(address, 60, seconds)
        try:
            await database.work([*map(SqlStatement, texts)])
        finally:
            await database.close()

    with pytest.raises(DatabaseError) as raised:
        asyncio.run(work())
    return raised.value


@pytest.mark.slow
def test_a_connection_that_is_turned_down_is_a_lasting_error(server):
    for wrong in ("dbname=missing", "password=wrong", "options=--work_mem=x", "sslmode=x"):
        assert not refusal(f"{as_app(server, 'utf')} {wrong}", 60).passing


@pytest.mark.parametrize(("state", "passing"), [("3D000", False), ("53300", True), ("57P03", True)])
def test_a_server_may_turn_a_connection_down_in_any_language(state, passing):
    fields = f"SSCHWERWIEGEND\0C{state}\0Mdas geht nicht\0\0".encode()

    def turn_down():
        with suppress(OSError):
            while True:
                with listening.accept()[0] as link:
                    link.recv(1000)
                    link.sendall(b"E" + (4 + len(fields)).to_bytes(4) + fields)

    with socket.create_server(("127.0.0.1", 0)) as listening:
        threading.Thread(target=turn_down, daemon=True).start()
        address = f"host=127.0.0.1 port={listening.getsockname()[1]} sslmode=disable"
        error = refusal(f"{address} gssencmode=disable", 60)
        listening.shutdown(socket.SHUT_RDWR)
    assert (error.passing, "das geht nicht" in str(error)) == (passing, True)
    assert refusal(address, 60).passing


@pytest.mark.slow
def test_a_transaction_cannot_lift_its_limits(server):
    lift = (
        "SELECT set_config('lock_timeout', '0', true), set_config('statement_timeout', '0', true)"
    )
    with server.connect("utf") as link, link.transaction():
        link.execute("LOCK seats")
        assert refusal(as_app(server, "utf"), 0.3, lift, "TABLE seats").passing

"""The target `postgres` on a real server: its levels, and the outcomes of its client."""

import json

import psycopg
import pytest

from quorate.checkers.code.histories import check_history
from quorate.checkers.code.stress import Endpoint, Refused
from quorate.integrations.postgres.lists import LEVELS, ListClient
from quorate.integrations.postgres.stress import address
from quorate.tests.checkers.code.stress.runs import crash, strike
from quorate.tests.depth import when_deep


@pytest.fixture
def port(running):
    return running.port


def anomalies(judgement):
    return {one.name for one in judgement.anomalies}


def interleaved(port, level, first, inner, rest):
    """The history of a transaction, another that runs in its middle, and a last read."""
    history = []

    def perform(process, steps, given=None):
        event = {"process": process, "f": "txn", "value": json.loads(json.dumps(steps))}
        history.append(event | {"type": "invoke"})
        client = ListClient(Endpoint("n1", {"sql": port}, 600, parameters={"begin": level}))
        try:
            history.append(event | {"type": "ok", "value": client.txn(given or steps)})
        except Refused:
            history.append(event | {"type": "fail"})
        client.close()

    def outer():
        yield first
        perform(1, inner)
        yield rest

    perform(0, [first, rest], outer())
    perform(2, [("r", first[1], None), ("r", rest[1], None)])
    return check_history(history, isolation="serializable")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("level", "read_skew", "write_skew"),
    [
        ("read-committed", {"G-single"}, {"G2"}),
        ("repeatable-read", set(), {"G2"}),
        ("serializable", set(), set()),
    ],
)
def test_each_level_of_postgresql_shows_its_anomalies(port, level, read_skew, write_skew):
    a, b, c, d = (4 * LEVELS.index(level) + at for at in range(4))
    both = [("append", a, 1), ("append", b, 2)]
    assert anomalies(interleaved(port, level, ("r", a, None), both, ("r", b, None))) == read_skew
    other = [("r", d, None), ("append", c, 3)]
    found = interleaved(port, level, ("r", c, None), other, ("append", d, 4))
    assert anomalies(found) == write_skew


def test_a_commit_without_an_answer_is_unknown(port):
    def cut_off(more):
        yield "append", 99, 1
        with psycopg.connect(address(port)) as link:
            victim = [client._link.info.backend_pid]
            link.execute("SELECT pg_terminate_backend(%s, 600000)", victim)
        yield from more

    for more, error in ([("r", 99, None)], Refused), ([], psycopg.OperationalError):
        client = ListClient(Endpoint("n1", {"sql": port}, 600, parameters={"begin": LEVELS[0]}))
        with pytest.raises(error):
            client.txn(cut_off(more))
        client.close()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("level", "faults", "shown", "never"),
    [
        ("read-committed", [], {"G-single"}, {"G0", "G1a", "G1b", "G1c"}),
        *when_deep(
            ("repeatable-read", [], {"G2"}, {"G0", "G1a", "G1b", "G1c", "G-single"}),
            ("serializable", [crash("n1", 0.2)], set(), {"G2"}),
        ),
    ],
)
@pytest.mark.usefixtures("running")
def test_a_whole_run(level, faults, shown, never, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for seconds in (0.5, 2, 8, 32):
        settings = f"begin={level}", "patience=60", "rate=1000"
        found = strike("postgres", faults, seconds, *settings)
        assert not anomalies(found.judgement) & never
        if shown <= anomalies(found.judgement):
            break
    assert shown <= anomalies(found.judgement)
    assert found.violated == bool(shown)

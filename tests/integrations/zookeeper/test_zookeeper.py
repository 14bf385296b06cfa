"""ZooKeeper's logs against the spec.

`serverN.txt` has the lines that `extract` reads, from ZooKeeper 3.8.0 under `--writes 1 --keep`.
"""

import json
from functools import cache
from pathlib import Path

import pytest

from quorate.api.catalog import registry
from quorate.api.running.instances import build
from quorate.checkers.code.validation import Verdict, read_log, validate
from quorate.checkers.code.validation.persistent import MANY
from quorate.integrations.zookeeper.__main__ import main
from quorate.integrations.zookeeper.ensemble import SERVERS, missing
from quorate.integrations.zookeeper.events import extract
from quorate.integrations.zookeeper.log_map import log_map
from quorate.tests.depth import sample, when_deep

LOGS = {one: Path(__file__).with_name(f"server{one}.txt").read_text() for one in SERVERS}


@cache
def instance():
    model = registry.find("zab-zookeeper")
    return build(model, model.manifest.logs[0].parameters, ())


def judged(events):
    lines = map(json.dumps, events)
    return validate(instance(), read_log(lines, "log", instance(), log_map), log_map)


def recorded(_log):
    return extract(LOGS)


def live(log):
    if reason := missing():
        pytest.skip(reason)
    main([str(log)])
    return [json.loads(line) for line in log.read_text().splitlines()]


@pytest.mark.slow
@pytest.mark.parametrize("run", [recorded, *when_deep(live)])
def test_the_run_of_an_ensemble_is_valid_and_complete(run, tmp_path):
    events = run(tmp_path / "run.ndjson")
    assert judged(events).verdict is Verdict.VALID
    assert {one["event"] for one in events} == set(log_map.events)
    assert {one["sync"] for one in events if "sync" in one} == {"DIFF", "TRUNC", "SNAP"}


DOCTORED = {
    "commit without a quorum": ({"event": "ACK", "zxid": "0x100000003"}, None, "Committing COMMIT"),
    "another request": ({"event": "Committing", "request": 2}, {"request": 1}, "Committing"),
    "hole in a DIFF": (
        {"sync": "DIFF", "zxid": "0x100000004", "epoch": 1},
        {"proposals": [["0x100000004", 4]]},
        "NEWLEADER",
    ),
    "DIFF to an unknown zxid": ({"sync": "DIFF", "epoch": 3}, {"zxid": "0x200000004"}, "NEWLEADER"),
    "DIFF beyond its proposals": (
        {"sync": "DIFF", "zxid": "0x200000002"},
        {"zxid": "0x200000003"},
        "NEWLEADER",
    ),
    "vote from a later epoch": (
        {"event": "Looking", "epoch": 0},
        {"zxid": "0x100000000"},
        "Looking",
    ),
    "TRUNC to a later epoch": ({"sync": "TRUNC"}, {"zxid": "0x400000000"}, "NEWLEADER"),
    "epoch used twice": ({"event": "LEADERINFO", "epoch": 2}, {"epoch": 1}, "LEADERINFO"),
    "acknowledged and lost": (
        {"event": "Looking", "zxid": "0x100000004"},
        {"zxid": "0x100000003"},
        "Looking",
    ),
    "no truncation": ({"sync": "TRUNC"}, {"sync": "DIFF"}, "NEWLEADER"),
    "old snapshot": ({"sync": "SNAP"}, {"zxid": "0x400000001"}, "NEWLEADER"),
}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("which", "change", "stuck"), sample(DOCTORED.values(), 5), ids=sample(DOCTORED, 5)
)
def test_a_doctored_run_is_rejected(which, change, stuck):
    events = []
    for one in extract(LOGS):
        if not which.items() <= one.items():
            events.append(one)
        elif change:
            events.append(one | change)
    found = judged(events)
    assert found.verdict is Verdict.INVALID
    assert events[found.stuck.line - 1]["event"] in stuck.split()


def test_a_leader_counts_in_a_quorum_only_with_a_write_that_it_has_logged():
    lines = LOGS[3].splitlines(keepends=True)
    (own,) = (line for line in lines if "Ack zxid: 0x100000003" in line and "SyncThread" in line)
    assert judged(extract({**LOGS, 3: LOGS[3].replace(own, "")})).verdict is Verdict.INVALID


def joining(server, sync, zxid):
    leader = {"server": 3, "from": server}
    follower = {"server": server, "from": 3}
    return [
        {"event": "Connected", "server": server, "leader": 3},
        {"event": "FOLLOWERINFO", **leader},
        {"event": "LEADERINFO", "epoch": 1, **follower},
        {"event": "ACKEPOCH", "zxid": "0x0", **leader},
        {"event": "NEWLEADER", "epoch": 1, "sync": sync, "zxid": zxid, "proposals": [], **follower},
        {"event": "NEWLEADER-ACK", **leader},
        {"event": "UPTODATE", **follower},
    ]


def writing(count):
    """A run in which a late follower gets this many transactions in a snapshot."""
    events = joining(2, "DIFF", "0x0")
    for number in range(1, count + 1):
        zxid = hex(2**32 + number)
        events += [
            {"event": "Proposing", "server": 3, "zxid": zxid, "request": number},
            {"event": "Logged", "server": 3, "zxid": zxid},
            {"event": "PROPOSAL", "server": 2, "from": 3, "zxid": zxid},
            {"event": "ACK", "server": 3, "from": 2, "zxid": zxid},
            {"event": "COMMIT", "server": 2, "from": 3, "zxid": zxid},
        ]
    return events + joining(1, "SNAP", zxid)


def timed(events):
    return [one | {"time": time} for time, one in enumerate(events)]


@pytest.mark.slow
def test_a_snapshot_may_be_long():
    assert judged(timed(writing(MANY + 1))).verdict is Verdict.VALID


def test_the_bounds_grow_with_the_log():
    lines = enumerate([*writing(1001), {"event": "Started", "server": 4}])
    _, sizes = log_map.survey(lines, {"max_joins": 7})
    assert (sizes["max_transactions"], sizes["servers"], sizes["max_joins"]) == (1001, 4, 7)


def test_a_mismatch_after_a_write_during_a_synchronization_is_inconclusive():
    events = writing(1)
    proposal = {"event": "Proposing", "server": 3, "zxid": "0x100000002", "request": 2}
    overtaken = {"event": "PROPOSAL", "server": 1, "from": 3, "zxid": "0x100000002"}
    found = judged(timed([*events[:-3], proposal, overtaken, *events[-3:]]))
    assert found.verdict is Verdict.INCONCLUSIVE
    assert "not modelled: the order of log lines for writes during" in found.limit


def test_a_log_without_packets_is_refused():
    lines = (line for line in LOGS[1].splitlines(keepends=True) if " TRACE " not in line)
    with pytest.raises(ValueError, match="level TRACE"):
        extract({**LOGS, 1: "".join(lines)})


def test_the_command_says_what_is_missing(tmp_path, monkeypatch, capsys):
    monkeypatch.setenv("QUORATE_ZOOKEEPER", str(tmp_path / "no.jar"))
    with pytest.raises(SystemExit, match="2"):
        main([str(tmp_path / "run.ndjson")])
    assert "no.jar is missing" in capsys.readouterr().err

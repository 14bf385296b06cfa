"""Event logs are validated to their end, and a limit that prevents it is a doubt."""

from __future__ import annotations

from contextlib import ExitStack

import pytest

from quorate.api.catalog.targets import built_in_targets, find_target
from quorate.api.functions import stress_logs
from quorate.checkers.code.stress import search
from quorate.checkers.code.stress.cluster import TcpCluster
from quorate.checkers.code.stress.events import EventLogOutcome, EventLogVerdict, RunEventLogs
from quorate.checkers.code.stress.nemesis import InjectedFault
from quorate.checkers.code.stress.run import StressRunResult, StressSettings
from quorate.support import toml
from quorate.support.limits import Deadline
from quorate.tests.checkers.code.stress.runs import crash

LINE = "x" * 1023 + "\n"


@pytest.fixture
def cluster(tmp_path):
    with ExitStack() as stack:
        yield TcpCluster(find_target("raft", None, None), tmp_path, stack)


def grow(cluster, text):
    for node in cluster.served:
        with (node.place.data / "events.ndjson").open("a") as log:
            log.write(text)


@pytest.mark.parametrize(
    ("mebibytes", "lines", "doubts"),
    [
        (99, 300, []),
        (65, 30, ["only the first 10% of the event logs fit 65 MiB and were validated"]),
    ],
)
def test_logs_beyond_the_memory_end_at_one_moment(cluster, tmp_path, mebibytes, lines, doubts):
    def validate(path, *_):
        return EventLogVerdict(EventLogOutcome.VALID, path.read_text())

    logs = RunEventLogs(cluster, tmp_path, mebibytes << 20)
    grow(cluster, LINE * 10 + LINE[:5])
    logs.measure()
    early = logs.seconds
    grow(cluster, LINE[5:] + LINE * 89 + "cut")
    logs.collect()
    found = logs.validate([], Deadline(600), validate)
    assert found.detail == LINE * lines
    assert [str(one) for one in found.doubts if one.is_doubt] == doubts
    assert (logs.seconds > early) == (not doubts)
    assert (tmp_path / "events.ndjson").read_text() == LINE * 300
    assert cluster.usage(cluster.served[0]) == (None, 0)


@pytest.mark.slow
@pytest.mark.parametrize(("line", "faults"), [(1, 1), (2, 1), (3, 2), (6, 3), (7, 1), (16, 2)])
def test_faults_after_the_wrong_event_are_not_blamed(cluster, tmp_path, monkeypatch, line, faults):
    """In each of three seconds there is one fault, and each node logs two lines."""
    wrong = EventLogVerdict(EventLogOutcome.NOT_VALID, "", line=line)
    logs = RunEventLogs(cluster, tmp_path, None)
    injected = []
    for second in range(3):
        injected.append(InjectedFault(crash("n1", second), second + 0.5))
        grow(cluster, LINE * 2)
        logs.measure(second + 1)
    logs.collect()
    result = StressRunResult(
        tmp_path, validated=logs.validate([], Deadline(0), lambda *_: wrong), injected=injected
    )
    monkeypatch.setattr(search, "run", lambda *_: result)
    found = search.search(StressSettings(cluster.target, 0, Deadline(0)), tmp_path)
    assert found.faults == tuple(one.fault for one in injected[:faults])


def test_a_validation_is_stopped_at_the_memory_limit(tmp_path, monkeypatch):
    monkeypatch.setattr(
        stress_logs, "_PROGRAM", "import signal; data = b'x' * 2**25; signal.pause()"
    )
    found = stress_logs.validate_apart(tmp_path / "events.ndjson", [], Deadline(600), 1 << 25)
    assert found.verdict is EventLogOutcome.NOT_DECIDED
    assert found.detail == "the memory limit of 32 MiB was reached"


def test_the_built_in_nodes_log_more_than_any_memory_holds():
    for name, path in built_in_targets().items():
        top = toml.read(path).value
        if path.parts[-3] == "implementations" and "parameters" in top:
            assert top["parameters"]["max_event_bytes"] > 10**9, name


@pytest.mark.slow
def test_a_target_can_name_the_configuration_of_a_module(tmp_path):
    module = tmp_path / "Flip.tla"
    module.write_text("---- MODULE Flip ----\nVARIABLE x\nInit == x = TRUE\nTurn == x' = ~x\n====")
    cfg = tmp_path / "Other.cfg"
    cfg.write_text("INIT Init\nNEXT Turn\n")
    log = tmp_path / "events.ndjson"
    log.write_text('{"event": "Turn", "global": {"x": false}}\n')
    found = stress_logs.validate_apart(log, [f"--model={module}", f"--cfg={cfg}"], Deadline(600))
    assert found.verdict == "valid", found.detail

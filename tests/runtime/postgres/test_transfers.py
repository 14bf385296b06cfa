"""A fault run of transfers in which every process is killed."""

import pytest

from quorate.api.catalog.targets import find_target, with_settings
from quorate.api.functions.stress_logs import validate_apart
from quorate.checkers.code.stress.run import StressSettings, run
from quorate.checkers.code.stress.schedule import ScheduledFault
from quorate.integrations.postgres.stress import programs
from quorate.support.limits import Deadline
from quorate.tests.depth import when_deep


@pytest.mark.slow
@pytest.mark.skipif(not programs(), reason="PostgreSQL is not installed")
@pytest.mark.parametrize("protocol", ["two-phase-commit", *when_deep("three-phase-commit")])
def test_transfers_keep_their_sum(protocol, tmp_path):
    patient = ["nodes=2", "patience=60", "request_seconds=5", "timeout=6"]
    target = with_settings(find_target(protocol, None, None), patient, ())
    kills = [
        ScheduledFault(1, "outage", 1.0, 0.1, ("n1", "db2")),
        ScheduledFault(2, "outage", 4.0, 0.1, ("n2", "db1")),
    ]
    found = run(
        StressSettings(target, 0, Deadline(300), validator=validate_apart), kills, tmp_path, 4.5
    )
    assert (found.complaints, found.lost, found.exits) == ([], [], [])
    assert len(found.injected) == 2
    assert found.outcomes["transfer", "ok"]
    assert found.nothing or found.validated.verdict == "valid"

"""Logs of etcd 3.4.23 against the model `chubby`: recorded, doctored, and live."""

import re
import shutil
from pathlib import Path

import pytest
from typer.testing import CliRunner

from quorate.cli.commands.table import app
from quorate.integrations.etcd.__main__ import record
from quorate.tests.depth import when_deep

LOGS = Path(__file__).parent / "logs"
VALID = "paused-holder", "late-unlock", "killed-leader"


def validate(log, *more):
    return CliRunner().invoke(app, ["validate", str(log), "--model=chubby", "--map=etcd", *more])


def recorded(_folder):
    return LOGS


def live(folder):
    if not (program := shutil.which("etcd")):
        pytest.skip("etcd is not installed (Debian: etcd-server)")
    record(program, folder)
    return folder


@pytest.mark.slow
@pytest.mark.parametrize("logs", [recorded, *when_deep(live)])
def test_the_logs_of_a_cluster_are_valid_if_writes_are_fenced(logs, tmp_path):
    folder = logs(tmp_path)
    statuses = [validate(folder / f"{name}.ndjson").exit_code for name in (*VALID, "no-fencing")]
    assert statuses == [0, 0, 0, 1]


def test_writes_without_a_token_are_a_run_of_k01_only():
    assert validate(LOGS / "no-fencing.ndjson").exit_code == 1
    flawed = validate(LOGS / "no-fencing.ndjson", "--flaw=no_fencing")
    assert flawed.exit_code == 1
    assert "every run that matches the log breaks" in flawed.output


@pytest.mark.slow
def test_etcd_tells_an_expired_waiter_that_it_has_the_lock():
    found = validate(LOGS / "expired-waiter.ndjson")
    assert found.exit_code == 1
    assert "receive_lease(Lease(token=2, to=client2)) is not enabled" in found.output


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "old", "new", "step"),
    [
        ("paused-holder", '{"event": "Second"}\n', "", "expire("),
        ("killed-leader", '"Elected", "queue": ["client1"]', '"Elected", "queue": []', "take_over"),
        (
            "late-unlock",
            '"Unlocked", "client": "client1", "queue": ["client2", ',
            '"Unlocked", "client": "client1", "queue": [',
            "receive_release(",
        ),
    ],
)
def test_a_doctored_log_is_rejected(name, old, new, step, tmp_path):
    (tmp_path / "log").write_text((LOGS / f"{name}.ndjson").read_text().replace(old, new))
    found = validate(tmp_path / "log")
    assert found.exit_code == 1
    assert step in found.output


@pytest.mark.parametrize(
    ("old", "new", "told"),
    [("3", "1", "the ranks [0, 2, 1] do not rise"), ('"token": 3', '"token": 4', "token 4 is not")],
)
def test_ranks_cannot_hide_the_order_of_tokens(old, new, told, tmp_path):
    text = (LOGS / "paused-holder.ndjson").read_text()
    (tmp_path / "log").write_text(re.sub(rf"(?<!client){old}", new, text))
    found = validate(tmp_path / "log")
    assert found.exit_code == 2
    assert told in found.output

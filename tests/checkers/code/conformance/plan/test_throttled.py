"""A campaign gives the same verdict and counts on a slow machine, and with more workers."""

import json
import os
import signal
import subprocess
import sys
import time
from contextlib import suppress

import pytest

from quorate.tests.checkers.code.conformance.plan.test_plan import (
    ADAPTER,
    KNOB,
    RACING,
    SPEC,
    WAITING,
)
from quorate.tests.cli.specs import write

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(sys.platform == "win32", reason="Windows cannot suspend a process group"),
]


def campaign(folder, *, workers, pause):
    """Run all stages, and suspend them for a `pause` after each twentieth of a second."""
    output = folder / f"{workers}.json"
    code = "dial.py", "--against", "adapter.py:Adapter", "--workers", str(workers)
    files = "--json", output, "--trace-dir", folder / f"traces{workers}"
    command = [sys.executable, "-m", "quorate.cli.main", "conform", *code, *files]
    counts = "runs=8,crashes=40,schedules=60,guard_steps=100"
    environment = os.environ | {"QUORATE_COUNTS": counts}
    with subprocess.Popen(command, cwd=folder, env=environment, start_new_session=True) as child:
        while pause and child.poll() is None:
            with suppress(ProcessLookupError):
                os.killpg(child.pid, signal.SIGSTOP)
                time.sleep(pause)
                os.killpg(child.pid, signal.SIGCONT)
            time.sleep(0.05)
    result = json.loads(output.read_text())
    return child.returncode, result["tried"], [group["reason"] for group in result["groups"]]


@pytest.mark.parametrize(("rare", "status"), [(WAITING, 0), (RACING, 1)], ids=["right", "racing"])
def test_neither_a_throttle_nor_the_workers_change_a_result(tmp_path, rare, status):
    knob = KNOB.format(condition='self.disk["turns"] == 7', rare=rare, usual=WAITING)
    adapter = ADAPTER.format(option="concurrent = True")
    for name, text in {"dial.py": SPEC, "knob.py": knob, "adapter.py": adapter}.items():
        write(tmp_path, name, text.replace("SIZE", "10"))
    plain = campaign(tmp_path, workers=1, pause=0)
    assert plain[0] == status
    assert campaign(tmp_path, workers=2, pause=0.15) == plain

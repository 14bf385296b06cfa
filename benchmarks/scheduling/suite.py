"""Compares the outcomes of a suite's async tests without the scheduler, and under it with no delay.

`python -m quorate.benchmarks.scheduling.suite FOLDER [ARGUMENTS OF PYTEST]` runs pytest twice in
that folder, with this module as a plugin. The status is 1 if an outcome differs.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tempfile
from collections import defaultdict
from pathlib import Path

import pytest

from quorate.api.judging.schedules import UNSCHEDULED
from quorate.cli.marker.kinds import FINDING, is_async

Outcomes = dict[str, list[str]]
"""By test, the phase and the outcome of each report."""

_FILE = "QUORATE_SUITE_OUTCOMES"
_MARKED = "QUORATE_SUITE_MARKED"
_REFUSED = "refused: "
_outcomes: Outcomes = defaultdict(list)


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Keep the async tests, and mark them in the second session."""
    items[:] = filter(is_async, items)
    for item in items if os.environ[_MARKED] else ():
        item.add_marker(pytest.mark.interleave(schedules=1))


def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    """Record an outcome, or the reason for a refusal."""
    kind, reason, _ = getattr(report, FINDING, None) or ("", "", 0)
    told = f"{report.when} {report.outcome}{' as expected' * hasattr(report, 'wasxfail')}"
    _outcomes[report.nodeid].append(f"{_REFUSED}{reason}" if kind == UNSCHEDULED else told)


def pytest_sessionfinish() -> None:
    """Hand the outcomes over."""
    Path(os.environ[_FILE]).write_text(json.dumps(_outcomes))


def outcomes(folder: str, arguments: list[str], *, marked: bool) -> Outcomes:
    """Run the async tests of a suite. pytest's output goes to stderr."""
    with tempfile.NamedTemporaryFile() as file:
        told = {_FILE: file.name, _MARKED: "1" * marked, "PYTHONHASHSEED": "0"}
        command = [sys.executable, "-m", "pytest", "-p", __spec__.name, *arguments]
        subprocess.run(command, cwd=folder, env={**os.environ, **told}, stdout=2, check=False)
        return dict(json.loads(file.read() or "{}"))


def main(folder: str, *arguments: str) -> int:
    """Print the tests that were refused, those that differ, and the counts."""
    plain, marked = (outcomes(folder, [*arguments], marked=one) for one in (False, True))
    equal = refused = differing = 0
    for test in dict.fromkeys((*plain, *marked)):
        without = plain.get(test, [])
        under = marked.get(test, [])
        if without == under:
            equal += 1
        elif reasons := [one for one in under if one.startswith(_REFUSED)]:
            refused += 1
            print(f"{test}: {reasons[0]}")
        else:
            differing += 1
            print(f"{test}: differs: {', '.join(without)}; marked: {', '.join(under)}")
    skipped = sum("skipped" in " ".join(one) for one in plain.values())
    tests = f"{equal + refused + differing} tests ({skipped} skipped)"
    print(f"{tests}: {equal} equal, {refused} refused by name, {differing} differing")
    return int(bool(differing) or not plain)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if sys.argv[1:] else __doc__)

"""Starts pytest again with a known PYTHONHASHSEED, which orders the sets of strings in a run.

A caller of `pytest.main()`, or a user of the marker with `pytest -n`, has to set the variable.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

import pytest

SEED = pytest.StashKey[str]()
"""The seed with which to start again once the session has ended."""
_ENVIRONMENT = dict(os.environ)  # before any conftest.py changes it


def is_needed(config: pytest.Config) -> bool:
    """True if no seed is set, and the process is pytest's own: no worker, and no other program."""
    script = Path(sys.argv[0] if sys.argv else "")
    is_pytest = script.name in ("pytest", "py.test") or script.match("pytest/__main__.py")
    is_outermost = list(config.invocation_params.args) == sys.argv[1:]
    return is_pytest and is_outermost and not _ENVIRONMENT.get("PYTHONHASHSEED")


def later(config: pytest.Config, schedules: Iterable[str]) -> None:
    """End the session without a summary. The seed is that of the first saved schedule, or 0."""
    from quorate.checkers.code.interleaving.result import SavedSchedule
    from quorate.support.errors import UsageError

    from ..terminal.hash_seed import first_seed

    seeds = []
    for schedule in schedules:
        with suppress(UsageError, TypeError):  # the test will tell
            seeds.append(SavedSchedule.read(config.rootpath / schedule).hash_seed)
    seed = config.stash[SEED] = first_seed(*seeds, 0)
    if (terminal := config.pluginmanager.get_plugin("terminalreporter")) is not None:
        if config.get_verbosity() >= 0:
            terminal.line(f"starting again with PYTHONHASHSEED={seed}, for the marker interleave")
        config.pluginmanager.unregister(terminal)


def now(config: pytest.Config, seed: str) -> None:
    """Replace the process."""
    from quorate.support.launch import start_again

    if (capture := config.pluginmanager.get_plugin("capturemanager")) is not None:
        capture.stop_global_capturing()
    sys.stdout.flush()
    os.chdir(config.invocation_params.dir)
    start_again(seed, _ENVIRONMENT)

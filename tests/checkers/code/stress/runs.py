"""Short runs with chosen faults. Their deadline is far, so a slow machine only waits."""

from __future__ import annotations

import json
import time
from pathlib import Path
from tempfile import mkdtemp

from quorate.api.catalog.targets import find_target, with_settings
from quorate.api.functions.stress_logs import validate_apart
from quorate.checkers.code.stress.run import StressRunResult, StressSettings, run
from quorate.checkers.code.stress.schedule import ScheduledFault
from quorate.support.limits import Deadline

NODES = "n1", "n2", "n3"


def crash(node: str, at: float, lasts: float = 0.2, *, torn: bool = False) -> ScheduledFault:
    return ScheduledFault(round(at * 100), "crash", at, lasts, (node,), torn=torn)


def isolate(node: str, at: float, lasts: float, nodes=NODES) -> ScheduledFault:
    links = [(a, b) for a in nodes for b in nodes if (a == node) != (b == node)]
    return ScheduledFault(round(at * 100), "partition", at, lasts, (node,), tuple(links))


def strike(
    name, faults, seconds, *settings, maelstrom=None, workload=None, flaws=(), until=None
) -> StressRunResult:
    """Runs get longer until one has shown something, or is one that `until` accepts."""
    target = with_settings(find_target(name, maelstrom, workload), settings, flaws)
    setup = StressSettings(target, 0, Deadline(600), validator=validate_apart)
    for longer in (0, 2, 8, 30):
        found = run(setup, faults, Path(mkdtemp(dir=".")), seconds + longer)
        if until(found) if until else (found.violated or not found.nothing):
            return found
    raise AssertionError(found.nothing or found.omissions)


def troubles(found: StressRunResult) -> list:
    return [*["violated"] * found.violated, *found.exits, *found.notes]


def events(outcome: StressRunResult) -> list[dict]:
    return [json.loads(line) for line in outcome.history.read_text().splitlines()]


def wait_for(condition):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.1)

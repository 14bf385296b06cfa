"""`make demo`: the designs hold, a flaw gives a counterexample, and only flawed code follows it.

`python -m quorate.tools.demo [DIR]` writes the trace to DIR, out/demo if none is named.
"""

from __future__ import annotations

import os
import sys
from pathlib import Path

from quorate import api
from quorate.api.catalog.expectations import unmet_expectations
from quorate.api.catalog.model import Model
from quorate.api.catalog.registry import find
from quorate.api.catalog.settings import resolve_settings
from quorate.api.running.check import run
from quorate.api.running.check_verdict import check_result
from quorate.api.running.engines import CheckLimits
from quorate.api.running.results import CheckReport
from quorate.cli.rendering.checks import counterexample_lines
from quorate.cli.terminal.screen import present, window
from quorate.cli.terminal.status import outcome, quit_with, tell
from quorate.support.results import Status
from quorate.traces.display.fitting import wrapped

HOLD = (
    "two-phase-commit",
    "three-phase-commit-system",
    "paxos",
    "multi-paxos",
    "raft",
    "raft-membership",
)
"""Models whose first instance is checked."""
FLAWED = ("raft", "R04-vote-not-recorded")
"""A model and its instance with a flaw: a short counterexample that an implementation has too."""


def demo(folder: Path) -> Status:
    """Run the demonstration; VIOLATED if anything is not as its manifest says."""
    tell("1. Do the designs hold? Every reachable state of an instance of each:\n", bold=True)
    verdicts = [_holds(find(name), folder) for name in HOLD]
    verdicts.append(_flaw_is_shown(*FLAWED, folder))
    activate = os.path.relpath(Path(sys.executable).parent / "activate")
    tell("\nTry it on a project of your own:", bold=True)
    tell(f"  . {activate}\n  quorate init ../election")
    return Status.HOLDS if all(verdicts) else Status.VIOLATED


def _holds(model: Model, folder: Path) -> bool:
    """Check a model and print one line. Return True if the result is as expected."""
    report = _checked(model, None, folder)
    result = report.result
    instance = report.settings.entry
    unexpected = unmet_expectations(instance, result) if instance else []
    tell(f"  {model.name:<26} {result.distinct_states or 0:>7,} states  {result.verdict.value}")
    for surprise in unexpected:
        tell(f"      NOT AS EXPECTED: {surprise}")
    return not unexpected


def _flaw_is_shown(name: str, instance: str, folder: Path) -> bool:
    """Find a flaw, and replay it on the code. Return True if both are as expected."""
    model = find(name)
    flaws = ", ".join(model.flaws[flaw] for flaw in model.instance(instance).flaws)
    tell(f"\n2. What does a flaw do to {name}? {flaws}.\n", bold=True)
    report = _checked(model, instance, folder)
    present(check_result(report), counterexample_lines)
    entry = report.settings.entry
    if entry is None or entry.implementation is None or unmet_expectations(entry, report.result):
        return False
    (path,) = report.saved.values()
    code = entry.implementation
    tell(f"\n3. Does real code have this bug? The steps on implementations/{code}:\n", bold=True)
    flawed = _replayed("with the flaw", path, code, fixed=False)
    shipped = _replayed("as shipped", path, code, fixed=True)
    return flawed and shipped


def _replayed(title: str, path: Path, code: str, *, fixed: bool) -> bool:
    result = api.replay([path], against=code, fixed=fixed)
    for line in wrapped(f"  {title:<13}  {result.outcome}: {result.reason}", window().width):
        tell(line.plain)
    return bool(result)


def _checked(model: Model, instance: str | None, folder: Path) -> CheckReport:
    settings = resolve_settings(model, instance=instance)
    return run(model, settings, limits=CheckLimits(), trace_dir=folder, quiet=True)


if __name__ == "__main__":
    quit_with(outcome(lambda: demo(Path(*sys.argv[1:2] or ("out/demo",)))))

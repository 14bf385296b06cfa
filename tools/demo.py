"""`make demo`: checks several protocols, tests the code of one, and replays a flaw on code.

`python -m quorate.tools.demo [DIR]` writes the trace to DIR, out/demo if none is named.
"""

from __future__ import annotations

import os
import sys
import time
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
from quorate.checkers.specs.explorer.jit.kernel_code import load_kernels
from quorate.cli.commands import replay
from quorate.cli.rendering.campaigns import conformance_details
from quorate.cli.rendering.checks import check_details
from quorate.cli.terminal.screen import present
from quorate.cli.terminal.status import outcome, quit_with, tell
from quorate.support.results import Status

HOLD = (
    "two-phase-commit",
    "three-phase-commit-system",
    "paxos",
    "multi-paxos",
    "raft",
    "raft-membership",
)
"""Models whose first instance is checked."""
TESTED = "ring-leader-election"
"""A model whose code takes every transition."""
FLAWED = ("raft", "R04-vote-not-recorded")
"""A model and its instance with a flaw: a short counterexample that an implementation has too."""


def demo(folder: Path) -> Status:
    """Run the demonstration; VIOLATED if anything is not as its manifest says."""
    load_kernels(False)  # keeps the compilation out of the times below
    tell(f"{len(HOLD)} protocols, every reachable state of an instance of each:\n")
    started = time.perf_counter()
    unexpected = sum(not _holds(find(name), folder) for name in HOLD)
    tell(f"\n{time.perf_counter() - started:.1f} s, {unexpected} not as expected\n")
    status = Status.VIOLATED if unexpected else Status.HOLDS
    return max(status, _code(TESTED, folder), _flaw(*FLAWED, folder))


def _holds(model: Model, folder: Path) -> bool:
    """Check a model and print one line. Return True if the result is as expected."""
    report = _checked(model, None, folder)
    result = report.result
    instance = report.settings.entry
    unexpected = unmet_expectations(instance, result) if instance else []
    name = instance.name if instance else ""
    figures = f"{result.distinct_states or 0:>7,} states {result.seconds:6.2f} s"
    tell(f"  {model.name:<26} {name:<18} {figures}  {result.verdict.value}")
    for surprise in unexpected:
        tell(f"      NOT AS EXPECTED: {surprise}")
    return not unexpected


def _code(name: str, folder: Path) -> Status:
    """Take a model's code through every transition, and show which of its lines ran."""
    tell(f"The code of {name}, in every step of its spec:\n")
    result = api.conform(name, stages=["transitions"], trace_dir=folder)
    present(result, conformance_details)
    tell("")
    return result.status


def _flaw(name: str, instance: str, folder: Path) -> Status:
    """Find a flaw, replay what was found on the code with the flaw, and on the code without."""
    model = find(name)
    flaws = model.instance(instance).flaws
    tell(f"{name} with a flaw switched on, {', '.join(model.flaws[flaw] for flaw in flaws)}:\n")
    report = _checked(model, instance, folder)
    present(check_result(report), check_details)
    entry = report.settings.entry
    if entry is None or entry.implementation is None or unmet_expectations(entry, report.result):
        return Status.VIOLATED
    (path,) = report.saved.values()
    tell("\nThe counterexample on the spec, then on the code with the same flaw:\n")
    flawed = replay.replay_all([path], against=entry.implementation, json=None)
    tell("\nand on the code as it should be, which takes another step:\n")
    correct = replay.replay_all([path], against=entry.implementation, json=None, fixed=True)
    _where(report, path, entry.implementation)
    as_it_should = flawed.status is Status.HOLDS and correct.status is Status.HOLDS
    return Status.HOLDS if as_it_should else Status.VIOLATED


def _checked(model: Model, instance: str | None, folder: Path) -> CheckReport:
    settings = resolve_settings(model, instance=instance)
    return run(model, settings, limits=CheckLimits(), trace_dir=folder, quiet=True)


def _where(report: CheckReport, path: Path, implementation: str) -> None:
    program = os.path.relpath(Path(sys.executable).parent / "quorate")
    model = report.model
    tell("\nBy hand")
    tell(f"  {program} list                 # all models; `list {model.name}` shows one")
    tell(f"  {program} conform {TESTED}")
    tell(f"  {program} check {model.name}")
    tell(f"  {program}{report.command.removeprefix('quorate')} --trace-dir {path.parent}")
    tell(f"  {program} replay {path} --against {implementation}")
    if model.manifest is not None:
        folder = os.path.relpath(model.manifest.path.parent)
        tell(f"The specs are in {folder}/, and its README.md explains them.")


if __name__ == "__main__":
    quit_with(outcome(lambda: demo(Path(*sys.argv[1:2] or ("out/demo",)))))

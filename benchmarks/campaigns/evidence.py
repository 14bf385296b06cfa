"""The cost of the record of evidence: `python -m quorate.benchmarks.campaigns.evidence [PROJECT]`.

Drives the transitions of some projects with the record and without it, by turns, and prints the
median ratio of the processor times. Exit status 1 if one is above 1.2.
"""

from __future__ import annotations

import statistics
import sys
import time
from collections.abc import Callable
from pathlib import Path

from quorate.api.catalog.registry import find
from quorate.api.running.instances import runnable
from quorate.checkers.code.conformance.campaign import run_campaign
from quorate.checkers.code.conformance.inputs import ConformanceOptions, explore
from quorate.checkers.code.conformance.result import Conformance, CoverageGoal, with_evidence
from quorate.checkers.code.stages import CampaignStage
from quorate.harness.evidence.record import recording

_FOLDER = Path(__file__).parents[1] / "projects"
_PROJECTS = "election", "mergegate", "raft", "wallet"
_ROUNDS = 7
_STATES = 600
_BUDGET = 1.2
_OPTIONS = ConformanceOptions(
    cover=CoverageGoal.EDGES,
    flaws=(),
    beyond=False,
    larger=None,
    workers=1,
    max_states=_STATES,
    time_limit=None,
    step_limit=10,
    progress=lambda _: None,
    stages=(CampaignStage.TRANSITIONS,),
)


def _seconds(work: Callable[[], object]) -> float:
    began = time.process_time()
    work()
    return time.process_time() - began


def measured(project: str) -> float:
    """Print the row of a project, and return its ratio."""
    model = find(str(_FOLDER / project / "manifest.toml"))
    adapter = model.adapter(model.only_implementation())
    instance = runnable(model, model.instances[0].parameters, ())
    explored = explore(instance, _STATES, None)

    def plain() -> Conformance:
        return run_campaign([explored], adapter, _OPTIONS).conformance

    def recorded() -> Conformance:
        with recording(adapter, next(iter(model.classes), None)) as record:
            return with_evidence(plain(), record, instance)

    result = recorded()
    ratio = statistics.median(_seconds(recorded) / _seconds(plain) for _ in range(_ROUNDS))
    work = f"{result.steps:>7,} steps {result.evidence.lines_ran:>4} lines"
    print(f"{project:<12} {adapter.control.value:<11} {work}  {ratio:.2f}", flush=True)
    return ratio


if __name__ == "__main__":
    raise SystemExit(max(map(measured, sys.argv[1:] or _PROJECTS)) > _BUDGET)

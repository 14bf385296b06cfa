"""The cost of the record of evidence: `python -m quorate.benchmarks.campaigns.evidence [PROJECT]`.

Drives the transitions of some projects with the record and without it, by turns, and prints the
median ratio of the processor times. Exit status 1 if one is above 1.2.
"""

from __future__ import annotations

import gc
import shutil
import statistics
import sys
import tempfile
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

from quorate.api.catalog.registry import find
from quorate.api.running.instances import runnable
from quorate.checkers.code.conformance.campaign import run_campaign
from quorate.checkers.code.conformance.inputs import ConformanceOptions, explore
from quorate.checkers.code.conformance.result import Conformance, with_evidence
from quorate.checkers.code.result_parts import CoverageGoal
from quorate.checkers.code.stages import CampaignStage
from quorate.harness import Control
from quorate.harness.evidence.record import recording
from quorate.support import lifeline

_FOLDER = Path(__file__).parents[1] / "projects"
_PROJECTS = "election", "mergegate", "raft", "wallet"
_ROUNDS = 5
_STATES = {Control.IN_PROCESS: 2000, Control.SCHEDULED: 500}  # for a few seconds of steps
_BUDGET = 1.2
_OPTIONS = ConformanceOptions(
    cover=CoverageGoal.EDGES,
    flaws=(),
    beyond=False,
    larger=None,
    workers=1,
    max_states=None,
    time_limit=None,
    step_limit=10,
    progress=lambda _: None,
    stages=(CampaignStage.TRANSITIONS,),
)


def _seconds(work: Callable[[], object]) -> float:
    gc.collect()  # Otherwise one side may always pay for the garbage of both.
    began = time.process_time()
    work()
    return time.process_time() - began


def measured(project: Path) -> None:
    """Print the row of a project, and end the process with its status."""
    model = find(str(project / "manifest.toml"))
    adapter = model.adapter(next(iter(model.adapters)))
    most = _STATES[adapter.control]
    instances = (runnable(model, one.parameters, ()) for one in model.instances if not one.flaws)
    graphs = (explore(instance, most, None) for instance in instances)
    explored = max(graphs, key=lambda one: one.graph.edges)

    def plain() -> Conformance:
        return run_campaign([explored], adapter, _OPTIONS).conformance

    def recorded() -> Conformance:
        with recording(adapter, next(iter(model.classes), None), is_campaign=True) as record:
            return with_evidence(plain(), record, explored.graph.instance)

    result = recorded()
    ratio = statistics.median(_seconds(recorded) / _seconds(plain) for _ in range(_ROUNDS))
    work = f"{result.transitions.steps:>7,} steps {result.evidence.lines_ran:>4} lines"
    print(f"{project.name:<12} {adapter.control.value:<11} {work}  {ratio:.2f}", flush=True)
    sys.exit(int(ratio > _BUDGET))


def main() -> int:
    """Measure a copy of each project in a process of its own, since their modules share names."""
    status = 0
    for name in sys.argv[1:] or _PROJECTS:
        with tempfile.TemporaryDirectory() as folder:
            project = shutil.copytree(_FOLDER / name, Path(folder) / name)
            process = lifeline.start(partial(measured, project))
            process.join()
            status |= bool(process.exitcode)
    return status


if __name__ == "__main__":
    raise SystemExit(main())

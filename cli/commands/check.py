"""`quorate check`: the options of a check. `running/check.py` runs it."""

from __future__ import annotations

import gc
import math
from dataclasses import replace
from pathlib import Path
from typing import Annotated, Any

import typer

from ...checkers.result import INTERRUPTED
from ...checkers.specs.explorer.jit.background import builds_finished_last
from ...reports.json_objects import check_json
from ...reports.summaries import CheckSummary, RunInputs
from ...support.results import CommandResult
from ..catalog.layers import layer_implementation, select_layer
from ..catalog.registry import find
from ..running.check import run
from ..running.engines import CheckLimits, require_options
from ..running.results import CheckReport
from ..running.saving import say_unsaved
from ..terminal.detail import is_verbose
from ..terminal.interrupts import is_quorate_command
from ..terminal.options import (
    ClusterOption,
    ConfirmOption,
    FlawOption,
    InstanceOption,
    JsonOption,
    MaxStatesOption,
    ModelArgument,
    PropertyOption,
    SetOption,
    TimeLimitOption,
    TraceDirOption,
    int_option,
    path_option,
    seconds_option,
    size_option,
    text_option,
)
from ..terminal.outputs import JsonOutput, require_trace_dir
from ..terminal.spec_errors import failures_of, note_spec_errors
from ..terminal.status import guarded

_ENGINE_HELP = (
    "explore: every reachable state. python: the same, under CPython alone. "
    "stateful: random runs. simulate: seeded runs under faults. "
    "bmc: runs up to a length, with a solver. induction: show that invariants are inductive. "
    "prove: the same, for any number of nodes."
)
RunsOption = Annotated[int | None, int_option("Number of random runs (stateful only).")]
SeedOption = Annotated[int | None, int_option("Random seed (stateful, simulate). Default: 0.", 0)]
SeedsOption = Annotated[
    int | None, int_option("Number of seeds to try, from --seed on (stateful, simulate).")
]
OperatorOption = Annotated[
    bool, typer.Option("--operator", help="Mix addresses and folders up (simulate).")
]
AgainstOption = Annotated[
    str | None, text_option("NAME", "Implementation to run (stateful, simulate).")
]
WorkersOption = Annotated[
    int | None,
    int_option("Number of parallel workers. Default for a large search: all cores.", most=64),
]
MaxMemoryOption = Annotated[
    int | None, size_option("Memory for states, such as 8G; older ones go to disk. Default: most.")
]
CheckpointOption = Annotated[Path | None, path_option("DIR", "Save the search to this folder.")]
EveryOption = Annotated[float | None, seconds_option("Time between checkpoints. Default: 60.")]
ResumeOption = Annotated[
    Path | None, path_option("DIR", "Go on from a checkpoint, and save to it.")
]
ActorsOption = Annotated[
    int | None,
    int_option("Parts of a search on a cluster. Default: one for each machine.", most=1024),
]


def _on_interrupt(model: str, instance: str | None, flaw: list[str] | None, **given: Any) -> None:
    """Write the JSON object, with the model as typed: it may not have been resolved yet."""
    inputs = RunInputs(model, instance, {}, tuple(flaw or ()), given["workers"] or 1)
    summary = CheckSummary.unanswered(inputs, given["engine"], INTERRUPTED)
    JsonOutput(given["json"]).write(check_json(summary), summary.omissions)


@guarded(interrupted=_on_interrupt, doing="checking the model")
def command(
    model: ModelArgument,
    instance: InstanceOption = None,
    set_: SetOption = None,
    flaw: FlawOption = None,
    property_: PropertyOption = None,
    engine: Annotated[str, text_option("ENGINE", _ENGINE_HELP, "--engine")] = "explore",
    workers: WorkersOption = None,
    cluster: ClusterOption = None,
    actors: ActorsOption = None,
    max_memory: MaxMemoryOption = None,
    checkpoint: CheckpointOption = None,
    checkpoint_every: EveryOption = None,
    resume: ResumeOption = None,
    symmetry: Annotated[
        bool | None,
        typer.Option("--symmetry/--no-symmetry", help="Count states up to renaming of nodes."),
    ] = None,
    partial_order: Annotated[
        bool | None,
        typer.Option(
            "--partial-order/--no-partial-order",
            help="Skip steps that no shortest counterexample needs.",
        ),
    ] = None,
    max_states: MaxStatesOption = None,
    max_depth: Annotated[int | None, int_option("Stop as inconclusive at this depth.")] = None,
    time_limit: TimeLimitOption = None,
    k: Annotated[
        int | None, int_option("Steps of k-induction. Default: 1.", 1, 100, "--k", metavar="K")
    ] = None,
    runs: RunsOption = None,
    seed: SeedOption = None,
    seeds: SeedsOption = None,
    against: AgainstOption = None,
    operator: OperatorOption = False,
    confirm: ConfirmOption = None,
    trace_dir: TraceDirOption = None,
    json: JsonOption = None,
) -> CommandResult[CheckReport]:
    """Check the properties of a model on a bounded instance."""
    named = find(model)
    found, settings = select_layer(
        named, instance, set_, flaw, property_, symmetry=symmetry, shown=True
    )
    settings = settings.with_partial_order(partial_order)
    against = against and layer_implementation(against, named, found)
    limits = CheckLimits(workers or 1, max_states, max_depth, time_limit, k, runs, seed, against)
    limits = replace(limits, confirm=confirm, cluster=cluster, seeds=seeds, actors=actors)
    limits = replace(limits, memory_bytes=max_memory, all_cores=workers is None, resume=resume)
    limits = replace(
        limits, checkpoint=checkpoint, checkpoint_every=checkpoint_every, operator=operator
    )
    limits = replace(limits, proposals_up_to=math.inf if json or is_verbose() else 0)
    require_options(engine, settings, limits)
    output = JsonOutput(json)
    require_trace_dir(trace_dir)
    with builds_finished_last():
        quiet = output.on_stdout
        report = run(
            found, settings, engine=engine, limits=limits, trace_dir=trace_dir, quiet=quiet
        )
        result = _published(report, output, trace_dir)
    if is_quorate_command() and against is None:  # Only an implementation needs finalizers.
        gc.freeze()  # or Python scans all objects several times as it exits
    return result


def _published(
    report: CheckReport, output: JsonOutput, trace_dir: Path | None
) -> CommandResult[CheckReport]:
    from ..running.present import check_details, check_result  # `--help` does without rich
    from ..terminal.screen import publish

    note_spec_errors(failures_of(report.result))
    result = publish(check_result(report), output, check_details, CheckReport.document)
    say_unsaved(report.unsaved, trace_dir)
    return result

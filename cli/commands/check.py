"""`quorate check`: checks the properties of a spec."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from pathlib import Path
from typing import Annotated, Any

import typer

from quorate.api.arguments import MOST_WORKERS
from quorate.api.functions.check import LARGEST_K, MOST_ACTORS, check
from quorate.api.results import Result
from quorate.api.running.results import CheckReport
from quorate.checkers.result import INTERRUPTED
from quorate.checkers.specs.explorer.jit.background import builds_finished_last
from quorate.reports.json_objects import check_json
from quorate.reports.summaries import CheckSummary, RunInputs
from quorate.support.limits import LimitReached
from quorate.support.stalls import skip_shutdown

from ..terminal.detail import is_quiet, is_verbose
from ..terminal.interrupts import is_quorate_command
from ..terminal.observer import doubts_said_once
from ..terminal.options import (
    CfgOption,
    ClusterOption,
    ConfirmOption,
    DeadlockOption,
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
from ..terminal.outputs import JsonOutput
from ..terminal.own_process import continue_in_fork, muting_code
from ..terminal.status import guarded

_ENGINE_HELP = (
    "explore: every reachable state. python: the same, interpreted. "
    "swarm: long random runs. stateful: short ones, also with code. "
    "simulate: deterministic simulation under faults. "
    "bmc: runs up to a length, with a solver. induction: show that invariants are inductive. "
    "prove: the same, for any number of nodes."
)
_DEPTH_HELP = "Greatest depth of a search, beyond which it is inconclusive, or length of a run."
_OPERATOR_HELP = "Also start nodes with the address or the folder of another cluster (simulate)."
RunsOption = Annotated[int | None, int_option("Number of random runs (swarm, stateful).")]
SeedOption = Annotated[
    int | None, int_option("Random seed (swarm, stateful, simulate, TLA+). Default: 0.", 0)
]
SeedsOption = Annotated[
    int | None, int_option("Number of seeds to try, from --seed on (swarm, stateful, simulate).")
]
OperatorOption = Annotated[
    bool,
    typer.Option("--operator", help=_OPERATOR_HELP),
]
AgainstOption = Annotated[
    str | None, text_option("NAME", "Implementation to run (stateful, simulate).")
]
WorkersOption = Annotated[
    int | None,
    int_option(
        "Number of parallel workers. Default for a large search: all cores.", most=MOST_WORKERS
    ),
]
MaxMemoryOption = Annotated[
    int | None,
    size_option("Memory for states, such as 8G; older ones go to disk. Default: most of it."),
]
CheckpointOption = Annotated[Path | None, path_option("DIR", "Save the search to this folder.")]
EveryOption = Annotated[float | None, seconds_option("Time between checkpoints. Default: 60.")]
ResumeOption = Annotated[
    Path | None, path_option("DIR", "Go on from a checkpoint, and save to it.")
]
ActorsOption = Annotated[
    int | None,
    int_option(
        "Number of parts of a search on a cluster. Default: one for each machine.", most=MOST_ACTORS
    ),
]


def _on_interrupt(model: str, instance: str | None, flaw: list[str] | None, **given: Any) -> None:
    inputs = RunInputs(model, instance, {}, tuple(flaw or ()), given["workers"] or 1)
    _write_unanswered(JsonOutput(given["json"]), inputs, given["engine"], INTERRUPTED)


def _write_unanswered(output: JsonOutput, inputs: RunInputs, engine: str, reason: str) -> None:
    """Write the JSON object, with the model as typed: it may not have been resolved yet."""
    summary = CheckSummary.unanswered(inputs, engine, reason)
    output.write(check_json(summary), summary.omissions)


@contextmanager
def _answering_limits(output: JsonOutput, inputs: RunInputs, engine: str) -> Iterator[None]:
    """Write the JSON object also if a limit leaves the block without a result."""
    try:
        yield
    except (LimitReached, MemoryError) as stop:
        reason = str(stop) if isinstance(stop, LimitReached) else "out of memory"
        _write_unanswered(output, inputs, engine, reason)
        raise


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
    reduce: Annotated[
        bool | None,
        typer.Option("--reduce/--no-reduce", help="Apply every reduction that is sound."),
    ] = None,
    max_states: MaxStatesOption = None,
    max_depth: Annotated[int | None, int_option(_DEPTH_HELP)] = None,
    time_limit: TimeLimitOption = None,
    k: Annotated[
        int | None,
        int_option("Steps of k-induction. Default: 1.", 1, LARGEST_K, "--k", metavar="K"),
    ] = None,
    runs: RunsOption = None,
    seed: SeedOption = None,
    seeds: SeedsOption = None,
    against: AgainstOption = None,
    operator: OperatorOption = False,
    confirm: ConfirmOption = None,
    trace_dir: TraceDirOption = None,
    json: JsonOption = None,
    cfg: CfgOption = None,
    view: Annotated[
        bool,
        typer.Option("--view/--no-view", help="Use the VIEW of a TLA+ module."),
    ] = True,
    deadlock: DeadlockOption = None,
) -> Result[CheckReport]:
    """Check a model's invariants, action properties and liveness on a bounded instance."""
    output = JsonOutput(json)
    if against is not None:
        continue_in_fork()
    inputs = RunInputs(model, instance, {}, tuple(flaw or ()), workers or 1)
    with builds_finished_last(), _answering_limits(output, inputs, engine):
        with doubts_said_once() as shown, muting_code() if against else nullcontext():
            result = check(
                model,
                set_,
                flaws=flaw,
                properties=property_,
                instance=instance,
                cfg=cfg,
                engine=engine,
                workers=workers,
                cluster=cluster,
                actors=actors,
                max_memory=max_memory,
                checkpoint=checkpoint,
                checkpoint_every=checkpoint_every,
                resume=resume,
                symmetry=symmetry,
                partial_order=partial_order,
                reduce=reduce,
                view=view,
                deadlock=deadlock,
                max_states=max_states,
                max_depth=max_depth,
                time_limit=time_limit,
                k=k,
                runs=runs,
                seed=seed,
                seeds=seeds,
                against=against,
                operator=operator,
                confirm=confirm,
                trace_dir=trace_dir,
                propose_bounds=output.wanted or is_verbose(),
            )
            if not (output.on_stdout or is_quiet()):
                shown += result.omissions
        _show(result, output)
    is_python = against is not None or result.evidence.model.language.is_python
    if is_quorate_command() and not is_python:  # No finalizer is the user's.
        skip_shutdown()
    return result


def _show(result: Result[CheckReport], output: JsonOutput) -> None:
    from ..rendering.checks import check_details  # `--help` does without rich
    from ..terminal.screen import show

    show(result, output, check_details)

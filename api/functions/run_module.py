"""The functions behind `quorate tlc`."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace
from pathlib import Path

from quorate.checkers.specs.cpython.uniform_runs import RandomRuns
from quorate.language.base.diagnostics import SpecErrors
from quorate.support.errors import UsageError
from quorate.support.results import CommandResult, Status

from .. import arguments
from ..arguments import PathLike
from ..calls import api_function
from ..catalog.modules import ModuleModel
from ..progress import ProgressCallback
from ..results import Result
from ..running.modules.reading import AmendedSource, parsed
from ..running.modules.report import (
    FailureKind,
    ModuleFailure,
    ModuleReport,
    ModuleRun,
    ParseReport,
)
from ..running.modules.running import ModuleRunner, RunOptions

_ERRORS = (
    FailureKind.MODULE,
    FailureKind.CONFIGURATION,
    FailureKind.UNSUPPORTED,
    FailureKind.FALSE_ASSUMPTION,
    FailureKind.UNDEFINED_ASSUMPTION,
    FailureKind.EVALUATION,
)


@api_function
def parse_module(
    path: PathLike,
    *,
    module_path: Iterable[PathLike] = (),
    progress: ProgressCallback | None = None,
) -> Result[ParseReport]:
    """Parse a TLA+ module and resolve its names, without a configuration.

    Its mistakes are in the result, whose status is then `Status.USAGE`. Modules that are not beside
    it are looked for in the folders of `module_path`, which may also give its own folder a place.
    """
    module = parsed(arguments.path_of("path", path), _folders(module_path))
    if module.errors:
        return Result.of(CommandResult(Status.USAGE, "error", module.errors[0].message, module))
    return Result.of(CommandResult(Status.HOLDS, "parsed", "", module))


@api_function
def run_module(
    path: PathLike,
    *,
    cfg: PathLike | None = None,
    module_path: Iterable[PathLike] = (),
    invariants: Mapping[str, str] | None = None,
    postconditions: Mapping[str, str] | None = None,
    deadlock: bool | None = None,
    workers: int | None = None,
    time_limit: float | None = None,
    seed: int = 0,
    keep_going: bool = False,
    graph: bool = False,
    random_runs: RandomRuns | None = None,
    on_run: Callable[[ModuleRun], object] | None = None,
    on_violation: Callable[[ModuleFailure], object] | None = None,
    on_print: Callable[[str], object] | None = None,
    progress: ProgressCallback | None = None,
) -> Result[ModuleReport]:
    """Check a TLA+ module just as its files say, and report in the terms of TLA+.

    Unlike `check`, it reads no manifest, saves no trace and has no limit of depth, and a mistake in
    the spec is a failure in the result. `invariants` and `postconditions` are further formulas, as
    texts by their names. With `keep_going` the search goes on after a false invariant or action
    claim: `on_violation` gets each at once, and the result has the first for each formula. With
    `graph` the result has all states and steps. `random_runs` take the place of the search, and
    `on_run` gets each that passes. `on_print` gets the lines of `Print` and `PrintT`.

    The evaluator alone makes a search that goes on or keeps the graph, and runs for `on_run`.
    """
    arguments.require_whole(1, arguments.MOST_WORKERS, workers=workers)
    arguments.require_seconds(time_limit=time_limit)
    if type(seed) is not int:
        raise arguments.refusal("seed", seed, "a whole number")
    if random_runs is not None:
        arguments.require_whole(0, count=random_runs.count, depth=random_runs.depth)
        if graph:
            raise UsageError("random runs have no graph")
    source = AmendedSource(
        arguments.path_of("path", path),
        arguments.optional_path("cfg", cfg),
        _folders(module_path),
        invariants=invariants or {},
        postconditions=postconditions or {},
        seed=seed,
        deadlock=deadlock,
        random_runs=random_runs,
        output=on_print,
    )
    options = RunOptions(
        deadlock=deadlock,
        workers=workers,
        time_limit=time_limit,
        seed=seed,
        keep_going=keep_going,
        graph=graph,
        random_runs=random_runs,
        on_run=on_run,
        on_violation=on_violation,
    )
    try:
        runner = ModuleRunner(ModuleModel(str(path), None, {}, source), options)
        result, report = runner.run()
    except SpecErrors as errors:
        return Result.of(_verdict(ModuleReport(failures=source.failures(errors))))
    return Result.of(replace(_verdict(report), omissions=result.omissions))


def _folders(module_path: object) -> tuple[Path, ...]:
    given = arguments.one_or_many(module_path)
    return tuple(arguments.path_of("module_path", folder) for folder in given)


def _verdict(report: ModuleReport) -> CommandResult[ModuleReport]:
    if failures := report.failures or report.passed:
        failure = failures[0]
        if failure.kind in _ERRORS:
            return CommandResult(Status.USAGE, "error", failure.message, report)
        return CommandResult(
            Status.VIOLATED, "violated", failure.name or failure.kind.value, report
        )
    if report.reason:
        return CommandResult(Status.INCONCLUSIVE, "inconclusive", report.reason, report)
    return CommandResult(Status.HOLDS, "holds", "", report)

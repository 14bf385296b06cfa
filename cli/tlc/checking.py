"""Stands in for TLC: calls `run_module`, and tells its result."""

from __future__ import annotations

import os
import random
from collections.abc import Sequence
from contextlib import ExitStack
from functools import partial
from pathlib import Path

from quorate import api
from quorate.api.arguments import MOST_WORKERS
from quorate.api.running.modules.report import (
    FailureKind,
    ModuleFailure,
    ModuleReport,
    ModuleRun,
    ParseReport,
)
from quorate.support.limits import Deadline
from quorate.support.omissions import Omission, OmissionKind, doubt_lines
from quorate.support.omissions.lists import notices
from quorate.support.outputs import forms, require_replaceable, write_output
from quorate.support.system import usable_cores

from . import files
from .class_path import ClassPath
from .failures import OTHER_FAILURE, STATUSES, report_failure, status_of
from .messages import Console, Message, now, place
from .options import TlcOptions
from .panel import LOADING, wait_for_panel
from .parsing import module_file, parser_lines

INTERRUPTED = 130
_FIRST_PROGRESS = 3.0  # seconds
_PROGRESS_EVERY = 60.0
_BELOW_LEVEL = (
    "LET Quorate_T == INSTANCE TLC Quorate_N == INSTANCE Naturals "
    'IN Quorate_N!<(Quorate_T!TLCGet("level"), {})'
)

_WARNINGS = (
    OmissionKind.MODULE_WARNING,
    OmissionKind.STALE_TRANSLATION,
    OmissionKind.UNCHECKED_FORMULA,
    OmissionKind.UNASSUMED_FORMULA,
    OmissionKind.NO_BEHAVIOUR,
)
"""The omissions by which the verdict may differ from TLC's, or of which TLC warns too."""


class TlcRun:
    """One call of TLC."""

    def __init__(self, options: TlcOptions, class_path: ClassPath, console: Console) -> None:
        self._options = options
        self._class_path = class_path
        self._console = console
        self._path = module_file(options.module, class_path.folders)
        self._folders = class_path.folders_for(self._path)
        self._workers = options.workers or usable_cores()
        self._seed = options.seed or 0
        if options.seed is None and options.simulates:
            self._seed = random.getrandbits(31)
        self._next_progress = Deadline(_FIRST_PROGRESS)
        self._written_runs = 0
        self._has_told_initial = False

    def status(self) -> int:
        """Check the module, and return TLC's exit status."""
        console = self._console
        loading = Deadline(LOADING)
        console.say(Message.VERSION, f"TLC2 Version 2.20 as served by Quorate {api.__version__}")
        if self._options.simulates:
            console.say(Message.SIMULATION, f"Running Random Simulation with seed {self._seed}.")
        else:
            console.say(Message.SEARCH, "Running breadth-first search Model-Checking with Quorate.")
        module = self._parsed()
        console.say(Message.STARTING, f"Starting... ({now()})")
        if module.errors:
            console.error("Parsing or semantic analysis failed.", Message.PARSING_FAILED)
            status = STATUSES[FailureKind.MODULE]
        else:
            status = self._checked(module)
        if status != INTERRUPTED:  # The editor shows a run without this line as stopped.
            spent = _duration(loading.elapsed, tool=console.tool)
            console.say(Message.FINISHED, f"Finished in {spent} at ({now()})")
            wait_for_panel(console, self._configuration(), loading)
        return status

    def _parsed(self) -> ParseReport:
        console = self._console
        if console.tool:
            console.say(Message.PARSER_START, "Starting SANY...")
        module = api.parse_module(self._path, module_path=self._folders).evidence
        console.line("\n".join(parser_lines(module)))
        if console.tool:
            console.say(Message.PARSER_END, "SANY finished.")
        return module

    def _checked(self, module: ParseReport) -> int:
        console = self._console
        for override in self._class_path.overrides(module.files):
            console.warn(f"Quorate does not run {override}: the definitions in TLA+ are used")
        for note in self._options.notes:
            self._warn(note)
        if not os.path.isfile(self._configuration()):
            console.error(f"The configuration file {self._configuration()} was not found.")
            return OTHER_FAILURE
        self._require_outputs()
        console.say(Message.COMPUTING_INITIAL, "Computing initial states...")
        result = self._result(module)
        report = result.evidence
        if report.has_searched:
            self._tell_initial(report.initial)
        self._tell_omissions(result.omissions)
        status = self._verdict(report)
        self._write_files(report)
        if report.has_searched:
            self._tell_coverage(report)
            self._tell_totals(report)
        return status

    def _tell_omissions(self, omissions: Sequence[Omission]) -> None:
        """Print the doubts and the notices. Scripts may fail on a warning, so few are one."""
        for one in omissions:
            if one.kind in _WARNINGS:
                self._warn(f"{one}\n(Remedy: {one.remedy})")
        others = [one for one in omissions if one.kind not in _WARNINGS]
        omitted = {omission.kind: omission for omission in omissions}
        excluded = omitted.get(OmissionKind.EXCLUDED_STATES)
        if excluded and OmissionKind.CONSTRAINT in omitted:  # TLC judges the states beyond, too.
            self._warn(f"Quorate has not checked {excluded}")
        lines = doubt_lines(others) + notices(others, has_failed=False)
        if lines and self._options.warns:
            self._console.say(Message.GENERAL, "\n".join(lines))

    def _configuration(self) -> Path:
        name = self._options.config or str(self._path.with_suffix(""))
        if not name.endswith(".tla"):  # A module's file may hold its configuration.
            name = name.removesuffix(".cfg") + ".cfg"
        return next(filter(os.path.isfile, (it / name for it in self._folders)), Path(name))

    def _result(self, module: ParseReport) -> api.Result[ModuleReport]:
        options = self._options
        invariants = {f"CommandLine{n}": text for n, text in enumerate(options.invariants, 1)}
        if options.level_limit is not None:
            invariants["CommandLineLevel"] = _BELOW_LEVEL.format(options.level_limit)
        runs = None
        if options.simulates:  # TLC takes that many runs in each worker.
            count = options.runs and options.runs * self._workers
            runs = api.RandomRuns(count, None if options.depth < 0 else options.depth)
        with ExitStack() as stack:
            printer = self._console.line
            if options.user_file is not None:
                file = stack.enter_context(options.user_file.open("w", encoding="utf-8"))
                printer = partial(print, file=file)
            return api.run_module(
                self._path,
                cfg=self._configuration(),
                module_path=self._folders,
                invariants=invariants,
                postconditions=_postconditions(options.postconditions, module),
                deadlock=options.deadlock,
                workers=options.workers and min(options.workers, usable_cores(), MOST_WORKERS),
                time_limit=options.time_limit,
                seed=self._seed,
                keep_going=options.keeps_going,
                graph=options.dump is not None,
                random_runs=runs,
                on_run=self._write_run if options.run_files else None,
                on_violation=self._tell_failure,
                on_print=printer,
                progress=self._follow,
            )

    def _warn(self, text: str) -> None:
        if self._options.warns:
            self._console.warn(text)

    def _tell_initial(self, count: int) -> None:
        if not self._has_told_initial:
            self._has_told_initial = True
            states = f"{count} distinct {'state' if count == 1 else 'states'}"
            text = f"Finished computing initial states: {states} generated at {now()}."
            self._console.say(Message.INITIAL_STATES, text)

    def _follow(self, progress: api.Progress) -> None:
        if progress.initial is not None:
            self._tell_initial(progress.initial)
        if progress.kind == "note" and not progress.text.startswith("warning: "):
            self._console.say(Message.GENERAL, progress.text)  # A warning comes again as a doubt.
        elif progress.generated is not None and self._next_progress.is_over:
            self._next_progress = Deadline(
                _FIRST_PROGRESS if self._console.tool else _PROGRESS_EVERY
            )
            if self._options.simulates:
                text = f"Progress: {progress.generated} states checked."
                self._console.say(Message.SIMULATION_PROGRESS, text)
            else:
                counts = _counts(
                    progress.generated, progress.states or 0, progress.waiting or 0, ","
                )
                self._console.say(
                    Message.PROGRESS, f"Progress({progress.depth}) at {now()}: {counts}"
                )

    def _tell_failure(self, failure: ModuleFailure) -> None:
        options = self._options
        report_failure(
            self._console, failure, only_changes=options.only_changes, names_start=options.simulates
        )

    def _verdict(self, report: ModuleReport) -> int:
        console = self._console
        options = self._options
        if report.reason and (report.failures or not (report.unchecked or report.stopped_by)):
            console.warn(f"Quorate's own verdict is inconclusive: {report.reason}")
        shown = report.failures[:1] if report.has_searched else report.failures
        for failure in shown:
            self._tell_failure(failure)
        if shown:
            return status_of(shown[0])
        if report.is_interrupted:
            console.warn("The search was interrupted.")
            return INTERRUPTED
        if report.stopped_by and not report.is_as_asked:
            console.error(f"Quorate has not finished the search: {report.reason}")
            return OTHER_FAILURE
        if options.simulates and not report.initial:
            outside = " and the state-constraint(s)" if report.generated else ""
            text = f"There is no state satisfying the initial state predicate{outside}."
            console.error(text, Message.NO_START)
            return OTHER_FAILURE
        if report.unchecked:
            console.error(f"Quorate has not checked {', '.join(report.unchecked)}: {report.reason}")
            return OTHER_FAILURE
        if any(failure.kind is FailureKind.TEMPORAL_PROPERTY for failure in report.passed):
            return STATUSES[FailureKind.TEMPORAL_PROPERTY]
        if not options.simulates:
            if report.stopped_by:
                console.warn(f"The search is incomplete: {report.stopped_by}")
            console.say(Message.SUCCESS, "Model checking completed. No error has been found.")
        return 0

    def _write_run(self, run: ModuleRun) -> None:
        number, worker = divmod(self._written_runs, self._workers)
        self._written_runs += 1
        path = Path(f"{self._options.run_files}_{worker}_{number}")
        _write(path, files.run_text(run, path.name), forms.TLC_RUN)

    def _require_outputs(self) -> None:
        """Raise UsageError for a file that must stay."""
        options = self._options
        if options.dump is not None:
            require_replaceable(options.dump, forms.TLC_STATES, f"-dump {options.dump}")
        for form, path in options.trace_files:
            if form == "json":
                require_replaceable(path, forms.TLC_TRACE, f"-dumpTrace json {path}")
        if printed := options.user_file:
            require_replaceable(printed, forms.TLC_PRINTS, f"-userFile {printed}")

    def _write_files(self, report: ModuleReport) -> None:
        options = self._options
        if options.dump is not None and (graph := report.graph) is not None:
            text = files.dot_text(graph, options.dot) if options.dot else files.states_text(graph)
            _write(options.dump, text, forms.TLC_STATES)
        run = report.failures[0].run if report.failures else None
        if run is None:
            return
        for form, path in options.trace_files:
            if form == "json":
                _write(path, files.json_text(run, report.variables), forms.TLC_TRACE)
                self._console.line(f'"CounterExample written: {path}"')
            else:
                text = f"note: Quorate writes no trace in the format {form}; it writes json"
                self._console.say(Message.GENERAL, text)

    def _tell_coverage(self, report: ModuleReport) -> None:
        console = self._console
        if not (self._options.coverage and report.coverage):
            return
        console.say(Message.COVERAGE_START, f"The coverage statistics at {now()}")
        for at, (action, steps, found) in enumerate(report.coverage):
            distinct = min(steps, report.distinct or steps) if found is None else found
            message = Message.COVERAGE_OF_ACTION if at else Message.COVERAGE_OF_INIT
            console.say(message, f"<{action.name} {place(action.head)}>: {distinct}:{steps}")
        console.say(Message.COVERAGE_END, "End of statistics.")
        if any(count.found is None for count in report.coverage):
            text = "note: this search has not counted the distinct states of each action"
            console.say(Message.GENERAL, f"{text}, so the first number is only an upper bound")

    def _tell_totals(self, report: ModuleReport) -> None:
        console = self._console
        if self._options.simulates:
            text = f"Progress: {report.generated} states checked, {report.runs} traces generated"
            console.say(Message.SIMULATION_PROGRESS, text)
            text = f"The number of states generated: {report.generated}"
            seed = f"Simulation using seed {self._seed} and aril 0"
            console.say(Message.SIMULATION_TOTALS, f"{text}\n{seed}")
            return
        counts = partial(_counts, report.generated, report.distinct, report.waiting)
        if console.tool:
            console.say(Message.PROGRESS, f"Progress({report.depth}) at {now()}: {counts(',')}")
        console.say(Message.TOTALS, counts(""))
        text = f"The depth of the complete state graph search is {report.depth}."
        console.say(Message.DEPTH, text)


def _postconditions(named: Sequence[tuple[str, str]], module: ParseReport) -> dict[str, str]:
    """The text of each `Owner!Name`. Only the spec's own names heed its configuration."""
    texts: dict[str, str] = {}
    for owner, name in named:
        file = module.definitions.get(name)
        is_own = file is not None and owner in (file.stem, module.files[0].stem)
        text = name if is_own else f"LET Quorate_M == INSTANCE {owner} IN Quorate_M!{name}"
        texts[f"{owner}!{name}" if name in texts else name] = text
    return texts


def _counts(generated: int, distinct: int, waiting: int, form: str) -> str:
    found = f"{generated:{form}} states generated, {distinct:{form}} distinct states found"
    return f"{found}, {waiting:{form}} states left on queue."


def _duration(seconds: float, *, tool: bool) -> str:
    if tool:
        return f"{round(seconds * 1000)}ms"
    minutes, rest = divmod(int(seconds), 60)
    if minutes >= 60:
        return f"{minutes // 60:02}h {minutes % 60:02}min"
    return f"{minutes:02}min {rest:02}s" if minutes else f"{rest:02}s"


def _write(path: Path, text: str, form: forms.OutputForm) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    write_output(path, text, form)

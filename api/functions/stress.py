"""The function behind `quorate stress`."""

from __future__ import annotations

import re
import shlex
import shutil
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import count
from pathlib import Path
from typing import Any

from quorate.checkers.code.stress import Workload, summary
from quorate.checkers.code.stress.maelstrom import NodesCountFromOne
from quorate.checkers.code.stress.run import StressSettings
from quorate.checkers.code.stress.search import FaultName, StressSearchResult, search
from quorate.checkers.code.stress.target import StressTarget
from quorate.reports.histories import under_result
from quorate.reports.timeline import page, timeline
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.omissions import OmissionKind
from quorate.support.outputs import forms, require_replaceable
from quorate.support.results import CommandResult

from .. import arguments
from ..arguments import PathLike
from ..calls import api_function
from ..catalog.targets import faults_named, find_target, with_settings
from ..folders import DEFAULT_TRACE_DIR, require_writable, write_or_note
from ..observer import progress_meter, running_user_code
from ..progress import ProgressCallback
from ..results import Result
from .stress_logs import validate_apart

TIME_LIMIT = 60.0


@dataclass(frozen=True)
class StressReport:
    """The runs that `stress` has made of a `target`, and the file of their `html` page.

    `commands` repeat the runs, each under a label. A target that was given as an object has none.
    """

    found: StressSearchResult
    target: StressTarget
    seed: int
    title: str
    html: Path
    commands: Mapping[str, str]


class StressedSystem(Result[StressReport]):
    """The result of `stress`."""

    def _document(self) -> dict[str, Any]:
        report = self.evidence
        return {
            "target": report.target.name,
            "seed": report.seed,
            "nodes": report.target.nodes,
            "rates": report.target.rates,
            "report": str(report.html),
            "commands": list(report.commands.values()),
            **summary.document(report.found, report.target),
        }


@api_function
def stress(
    target: StressTarget | PathLike | None = None,
    parameters: Mapping[str, float | str] | Sequence[str] | None = None,
    *,
    maelstrom: str | None = None,
    workload: type[Workload] | str | None = None,
    isolation: str | None = None,
    faults: Mapping[str, float | None] | Iterable[str] | None = None,
    seed: int = 0,
    only: Iterable[int | str] | None = None,
    flaws: Iterable[str] | None = None,
    time_limit: float | None = None,
    max_memory: int | None = None,
    trace_dir: PathLike | None = None,
    html: PathLike | None = None,
    progress: ProgressCallback | None = None,
) -> Result[StressReport]:
    """Run a system as real processes under faults, as `quorate stress` does.

    `faults` are names, or rates by name. For `faults` and `only`, an empty list means no fault.
    `max_memory` is in bytes, for the whole process. With `html="-"`, no page is written.
    The result is true if the system worked under the faults and no check failed. It is no proof.
    """
    arguments.require_whole(0, seed=seed)
    arguments.require_whole(max_memory=max_memory)
    arguments.require_seconds(time_limit=time_limit)
    deadline = _deadline(time_limit or TIME_LIMIT)
    parent = arguments.optional_path("trace_dir", trace_dir)
    html = arguments.optional_path("html", html)
    if html is not None and html != Path("-"):
        require_replaceable(html, forms.PAGE, f"--html {html}")
    if isinstance(parameters, Mapping):
        parameters = [f"{name}={value}" for name, value in parameters.items()]
    settings = arguments.assignments_of(parameters)
    flaws = arguments.names_of("flaws", flaws)
    faults = _as_text("faults", faults)
    only = _as_text("only", only)
    name = None if target is None else arguments.code_name(target)
    workload = None if workload is None else arguments.code_name(workload)

    with running_user_code(), progress_meter() as meter:
        chosen = with_settings(find_target(name, maelstrom, workload), settings, flaws)
        if faults is not None:
            chosen = chosen.with_faults(faults_named(faults))
        if isolation is not None:
            chosen = chosen.with_isolation(isolation)
        numbers = None if only is None else _fault_names(only)
        if chosen.rates.get("steered"):
            from ..running.nodes.stress_guides import with_waypoints  # Only this needs the engines.

            meter.say("reading the traces")
            chosen = with_waypoints(chosen, deadline.within(deadline.remaining / 3))
        folder = _new_folder(parent, [chosen.name, *flaws], seed)
        setup = StressSettings(
            chosen,
            seed=seed,
            deadline=deadline,
            max_memory=max_memory,
            progress=meter.say,
            validator=validate_apart,
        )
        found, chosen, settings = _search(setup, folder, numbers, settings)

    options = arguments.option_words(
        seed=str(seed),
        maelstrom=maelstrom,
        workload=workload,
        faults=faults,
        isolation=isolation,
        set=settings,
        flaw=flaws,
    )
    again = shlex.join(["quorate", "stress", *filter(None, [name]), *options])
    report = StressReport(
        found=found,
        target=chosen,
        seed=seed,
        title=" ".join([chosen.name, *settings, *(f"+{flaw}" for flaw in flaws), f"seed={seed}"]),
        html=html or folder / "report.html",
        commands={} if isinstance(target, StressTarget) else _repetitions(again, only, found),
    )
    verdict = _verdict(report, are_faults_named=faults is not None)
    if report.html != Path("-"):
        write_or_note(report.html, timeline_page(StressedSystem.of(verdict)), forms.PAGE, "--html")
    return StressedSystem.of(verdict)  # with the note about a page that was not written


def _deadline(seconds: float) -> Deadline:
    """Leave time for the report, and for Python to start and end."""
    spare = 0.03 * seconds + min(1, seconds / 8)
    return Deadline(seconds - spare)


def _as_text(option: str, faults: object) -> str | None:
    """A choice of faults as the command takes it. Raises UsageError."""
    if faults is None or isinstance(faults, str):
        return faults
    if isinstance(faults, Mapping):
        faults = [kind if rate is None else f"{kind}={rate}" for kind, rate in faults.items()]
    if not isinstance(faults, Iterable):
        raise arguments.refusal(option, faults, "a list")
    words = list(map(str, faults))
    return ",".join(words) if words else "none"


def _fault_names(text: str) -> set[FaultName]:
    names: set[FaultName] = set()
    if text == "none":
        return names
    for word in text.split(","):
        if not re.fullmatch(r"[1-9][0-9]{0,4}(@[\w.:-]+)?", word):
            raise UsageError(f"--only {text}: write numbers of faults, such as 3,7; or none")
        number, _, event = word.partition("@")
        names.add((int(number), event) if event else int(number))
    return names


def _new_folder(parent: Path | None, names: list[str], seed: int) -> Path:
    """A folder that no other run has: two that wrote one history would make it wrong."""
    parent = parent or DEFAULT_TRACE_DIR
    require_writable(parent, f"--trace-dir {parent}", create=True)
    name = re.sub(r"[^\w.-]", "_", ".".join(["stress", *names]))[:150] + f".seed-{seed}"
    for number in count(1):
        folder = parent / (name if number == 1 else f"{name}.{number}")
        with suppress(FileExistsError):
            folder.mkdir(parents=True)
            break
    return folder


def _search(
    setup: StressSettings, folder: Path, only: set[FaultName] | None, settings: list[str]
) -> tuple[StressSearchResult, StressTarget, list[str]]:
    """The result, with its target and settings. These change if the nodes count from `n1`."""
    try:
        return search(setup, folder, only), setup.target, settings
    except NodesCountFromOne:
        if any(setting.startswith("first_node=") for setting in settings):
            raise
    shutil.rmtree(folder)
    folder.mkdir()
    added = ["first_node=1"]
    target = with_settings(setup.target, added, ())
    found = search(replace(setup, target=target), folder, only)
    return found, target, settings + added


def _repetitions(command: str, only: str | None, found: StressSearchResult) -> dict[str, str]:
    commands = {"run again": f"{command} --only {shlex.quote(only)}" if only else command}
    if found.shrunk:
        fewest = ",".join(fault.label for fault in found.faults) or "none"
        commands["only these"] = f"{command} --only {shlex.quote(fewest)}"
    return commands


def _verdict(report: StressReport, *, are_faults_named: bool) -> CommandResult[StressReport]:
    run = report.found.first
    began, ended = run.window
    covered = f"{ended - began:.1f} s under the faults of seed {report.seed}"
    # A target's own faults are drawn by chance, so a sample need not have each of them.
    omissions = (
        replace(one, is_doubt=are_faults_named)
        if one.kind is OmissionKind.INEFFECTIVE_FAULT and one.is_doubt
        else one
        for one in run.omissions
    )
    return CommandResult(
        status=run.verdict.status,
        outcome=run.verdict.value,
        reason=run.reason,
        evidence=report,
        covered=covered,
        omissions=(*omissions, OmissionKind.SAMPLE.of(f"all but {covered}")),
    )


def timeline_page(result: Result[StressReport]) -> str:
    """The HTML page with the timeline of each run."""
    report = result.evidence
    runs = {report.title: report.found.first}
    if report.found.shrunk:
        runs = {
            f"{report.title}, the fewest faults": report.found.shrunk,
            f"{report.title}, the whole run": report.found.first,
        }
    timelines = [timeline(title, run, report.target) for title, run in runs.items()]
    if result.is_stopped_by_doubts:
        timelines = [under_result(drawn, report.title, result) for drawn in timelines]
    return page(timelines, result.omissions)

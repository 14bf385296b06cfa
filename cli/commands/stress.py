"""`quorate stress`: runs real processes under faults, and judges what their clients saw."""

from __future__ import annotations

import re
import shlex
import shutil
import time
from collections.abc import Iterator
from dataclasses import replace
from itertools import count
from pathlib import Path
from typing import Annotated, Any

import typer

from ...api.catalog.targets import faults_named, find_target, with_settings
from ...api.folders import DEFAULT_TRACE_DIR, require_writable
from ...checkers.code.stress import summary
from ...checkers.code.stress.maelstrom import NodesCountFromOne
from ...checkers.code.stress.run import StressRunResult, StressSettings
from ...checkers.code.stress.search import FaultName, StressSearchResult, search
from ...checkers.code.stress.target import StressTarget
from ...checkers.code.stress.workloads import WORKLOADS
from ...reports.timeline import page, timeline
from ...support.errors import UsageError
from ...support.limits import Deadline
from ...support.omissions import INTERRUPTION, OmissionKind
from ...support.plurals import counted
from ...support.results import CommandResult, Status
from ...traces.display.fitting import Line
from ..terminal import interrupts, options, stages
from ..terminal.detail import is_verbose
from ..terminal.observer import stdout_is_ours
from ..terminal.outputs import JsonOutput, OutputTarget
from ..terminal.screen import more, present, to_copy, window
from ..terminal.status import guarded

EPILOG = "Exit status: 1 violated, 2 wrong input, 3 no violation found or nothing shown."

_TARGET = "A built-in name, such as raft, etcd or zookeeper, or a TOML file."
_WORKLOAD = f"{', '.join(WORKLOADS)}, or file.py:Class. Default: the target's, or lin-kv."
_ISOLATION = "Judge transactions at this level. Default: the target's, or strict-serializable."
_FAULTS = "Only these faults, such as crash=0.1,partition; or none. Default: the target's."
_ONLY = "Repeat only the seed's faults with these numbers, such as 3,7,2@Vote; or none."
_SET = "Set nodes, clients, rate, timeout, lasts, patience, or a parameter of the target."
_MOST_FAULTS = 12


def _on_interrupt(json: str | None = None, **_: Any) -> None:
    JsonOutput(json).write({"verdict": "showed nothing", "interrupted": True}, [INTERRUPTION])


@guarded(interrupted=_on_interrupt, doing="starting the nodes")
def command(
    target: Annotated[str | None, typer.Argument(metavar="[TARGET]", help=_TARGET)] = None,
    maelstrom: Annotated[
        str | None, options.text_option("COMMAND", "A node that speaks Maelstrom's protocol.")
    ] = None,
    workload: Annotated[str | None, options.text_option("NAME", _WORKLOAD)] = None,
    isolation: Annotated[str | None, options.text_option("LEVEL", _ISOLATION)] = None,
    fault: Annotated[
        list[str] | None, options.text_option("LIST", _FAULTS, "--faults", "--fault")
    ] = None,
    seed: Annotated[int, options.int_option("Random seed of the faults.", 0)] = 0,
    only: Annotated[str | None, options.text_option("NUMBERS", _ONLY)] = None,
    set_: Annotated[list[str] | None, options.text_option("NAME=VALUE", _SET, "--set")] = None,
    flaw: options.FlawOption = None,
    time_limit: Annotated[
        float | None,
        options.seconds_option("End within this time, shrinking included. Default: 60."),
    ] = None,
    max_memory: options.MaxMemoryOption = None,
    trace_dir: Annotated[
        Path | None, options.path_option("DIR", "Folder for the history, the logs and the report.")
    ] = None,
    html: Annotated[str | None, options.output_option("Write the report here instead.")] = None,
    json: options.JsonOption = None,
) -> CommandResult[StressSearchResult]:
    """Run a system as real processes under faults, and judge what its clients saw."""
    limit = time_limit or 60.0
    faults = ",".join(fault) if fault else None
    spent = time.perf_counter() - interrupts.began() if interrupts.is_quorate_command() else 0.0
    rest = 0.03 * limit + min(1, limit / 8)  # for the report, and for Python to start and end
    deadline = Deadline(limit - rest, spent)
    data, report = JsonOutput(json), OutputTarget(html, "--html")
    if html is not None and html == json:
        raise UsageError("--html and --json need different targets")
    with stdout_is_ours():
        chosen = with_settings(find_target(target, maelstrom, workload), set_ or (), flaw or ())
        chosen = chosen if faults is None else chosen.with_faults(faults_named(faults))
        chosen = chosen if isolation is None else chosen.with_isolation(isolation)
        numbers, folder = _numbers(only), _new_folder(trace_dir, [chosen.name, *(flaw or ())], seed)
        setup = StressSettings(
            chosen, seed, deadline, max_memory, lambda x: stages.shown(x, read=False)
        )
        found, chosen, set_ = _search(setup, folder, numbers, set_ or [])
    given = {"--maelstrom": maelstrom, "--workload": workload, "--faults": faults}
    given["--isolation"] = isolation
    words = ["quorate", "stress", *([target] if target else []), "--seed", str(seed)]
    words += [word for name, value in given.items() if value for word in (name, value)]
    words += [word for one in set_ for word in ("--set", one)]
    words += [word for one in flaw or () for word in ("--flaw", one)]
    again = {"run again": [*words, *(["--only", only] if only else [])]}
    if found.shrunk:
        again["only these"] = [
            *words,
            "--only",
            ",".join(x.label for x in found.faults) or "none",
        ]
    html = html or str(folder / "report.html")
    where = {label: shlex.join(one) for label, one in again.items()} | {"report": html}
    title = " ".join([chosen.name, *set_, *(f"+{x}" for x in flaw or ()), f"seed={seed}"])
    result = _result(found, seed)
    (report if report.wanted else OutputTarget(html, "--html")).write_text(
        _page(result, chosen, title)
    )
    if not (data.on_stdout or report.on_stdout):  # whole, as no two runs are alike
        present(result, lambda one: _details(one, chosen, title, where), whole=True)
    if data.wanted:
        known = {"target": chosen.name, "seed": seed, "nodes": chosen.nodes, "rates": chosen.rates}
        known |= {"report": html, "commands": [shlex.join(one) for one in again.values()]}
        data.write(known | summary.document(found, chosen), result.omissions)
    return result


def _search(
    setup: StressSettings, folder: Path, only: set[FaultName] | None, settings: list[str]
) -> tuple[StressSearchResult, StressTarget, list[str]]:
    """The result, with its target and settings: nodes that count from `n1` are started anew so."""
    try:
        return search(setup, folder, only), setup.target, settings
    except NodesCountFromOne:
        if any(one.startswith("first_node=") for one in settings):
            raise
    shutil.rmtree(folder)
    folder.mkdir()
    target = with_settings(setup.target, [added := "first_node=1"], ())
    return search(replace(setup, target=target), folder, only), target, [*settings, added]


def _result(found: StressSearchResult, seed: int) -> CommandResult[StressSearchResult]:
    run, word = found.first, found.first.verdict
    covered = f"{run.window[1] - run.window[0]:.1f} s under the faults of seed {seed}"
    omissions = *run.omissions, OmissionKind.SAMPLE.of(f"all but {covered}")
    return CommandResult(word.status, word.value, run.reason, found, covered, omissions)


def _numbers(text: str | None) -> set[FaultName] | None:
    if text is None or text == "none":
        return None if text is None else set()
    if not all(re.fullmatch(r"[1-9][0-9]{0,4}(@[\w.:-]+)?", one) for one in text.split(",")):
        raise UsageError(f"--only {text}: write numbers of faults, such as 3,7; or none")
    items = [one.partition("@") for one in text.split(",")]
    return {(int(number), event) if event else int(number) for number, _, event in items}


def _new_folder(parent: Path | None, names: list[str], seed: int) -> Path:
    """A folder that no other run has: two that wrote one history would make it wrong."""
    parent = parent or DEFAULT_TRACE_DIR
    require_writable(parent, f"--trace-dir {parent}", create=True)
    name = re.sub(r"[^\w.-]", "_", ".".join(["stress", *names]))[:150] + f".seed-{seed}"
    for number in count(1):
        folder = parent / (name if number == 1 else f"{name}.{number}")
        try:
            folder.mkdir(parents=True)
        except FileExistsError:
            continue
        break
    return folder


def _page(result: CommandResult[StressSearchResult], target: StressTarget, title: str) -> str:
    found = result.evidence
    runs = [(title, found.first)]
    if found.shrunk:
        runs = [
            (f"{title}, the fewest faults", found.shrunk),
            (f"{title}, the whole run", found.first),
        ]
    return page([timeline(name, one, target) for name, one in runs], result.omissions)


def _details(
    found: StressSearchResult, target: StressTarget, title: str, where: dict[str, str]
) -> Iterator[Line]:
    first, least = found.first, found.shrunk or found.first
    yield title
    facts = summary.facts(first, target)
    rows = [one for one in facts if is_verbose() or one[0] not in target.nodes]
    width = max(len(label) for label, _ in rows)
    yield from (f"  {label:<{width}}  {text}" for label, text in rows)
    if first.violated:
        yield from _faults(found)
        yield from _violation(least)
    if (logs := least.validated) and logs.verdict.status is not Status.HOLDS and logs.command:
        where = {"validate": logs.command, **where}
    model = least.judgement is not None and least.judgement.model
    judge = f"quorate histories {shlex.quote(str(least.history))} "
    judge += f"--isolation {target.level}" if target.level else f"--model {model}"
    where = {"history": judge if least.has_claim else str(least.history), **where}
    width = max(map(len, where)) + 2
    yield ""
    for label, text in where.items():
        named = f"{label}:".ljust(width)
        yield to_copy(named, text) if text.startswith("quorate ") else f"{named} {text}"
    yield from more("the memory and disk of each node") if first.usage else ()


def _faults(found: StressSearchResult) -> Iterator[str]:
    size, runs = len(found.faults), counted(found.runs, "run")
    if not size:
        yield "\nit needs no fault"
    elif found.minimal:
        yield f"\n{counted(size, 'fault')} to show it; in {runs}, it never showed with fewer"
    else:
        yield f"\n{counted(size, 'fault')} to show it; fewer may do"
    for one in found.faults[-_MOST_FAULTS:]:
        lasts = f", for {one.lasts:.1f} s" if one.nodes and one.lasts else ""
        yield f"  {one.number:>3}{'@' * bool(one.origin) or ' '} {one}{lasts}"


def _violation(outcome: StressRunResult) -> Iterator[str]:
    yield ""
    yield from (f"  {text}" for text in outcome.complaints)
    if outcome.judgement is not None and outcome.judgement.conflict:
        yield from outcome.judgement.lines(window().width)
    if not outcome.is_wrong:
        yield (outcome.folder / "events.txt").read_text(encoding="utf-8", errors="replace")[:4000]

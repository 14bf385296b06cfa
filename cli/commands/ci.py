"""`quorate ci`: checks instances and implementations against their manifests."""

from __future__ import annotations

import os
import re
import sys
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import IO, Annotated, Any

from rich.text import Text

from ...reports.annotations import in_github, without_commands, workflow_commands
from ...reports.findings import findings
from ...reports.implementations import implementations, instances
from ...reports.judged import Judged, Standing
from ...reports.junit import junit
from ...reports.markdown import headline, markdown
from ...reports.sarif import sarif
from ...support.errors import UsageError
from ...support.plurals import counted
from ...support.processes import Pool
from ...support.suggestions import brief
from ...traces.display.diagram import sketch
from ...traces.display.render import trace_lines
from ..catalog.configuration import Configuration, changed, manifests_of, read_configuration
from ..catalog.manifest import Manifest
from ..judging.implementations import CodeCase, code_cases
from ..judging.parallel import AnyCase, Budget, judge_all
from ..judging.specs import Case, cases_of, unreadable
from ..running.saving import say_unsaved
from ..running.spreading import pool_for_manifests, require_one_of
from ..terminal.detail import is_verbose
from ..terminal.options import (
    CacheOption,
    ClusterOption,
    ConfigOption,
    JobsOption,
    JsonOption,
    SlowOption,
    output_option,
    text_option,
)
from ..terminal.outputs import DEFAULT_TRACE_DIR, JsonOutput, Output, require_writable, warned
from ..terminal.progress import Progress
from ..terminal.screen import Part as Piece
from ..terminal.screen import more, show, to_copy, verdict, window
from ..terminal.status import Status, gravest, guarded, say, unread

STATUS_OF = {
    Standing.EXPECTED: Status.HOLDS,
    Standing.SURPRISING: Status.VIOLATED,
    Standing.INCONCLUSIVE: Status.INCONCLUSIVE,
    Standing.FAILED: Status.USAGE,
}


_MODELS = 12
"""Models that are listed although nothing is wrong with them."""
_COLOURS = {
    Standing.EXPECTED: "green",
    Standing.SURPRISING: "red",
    Standing.INCONCLUSIVE: "yellow",
    Standing.FAILED: "red",
}


@dataclass(frozen=True)
class Outputs:
    """Output targets besides the terminal: a file, `-` for stdout, or None."""

    json: str | None = None
    junit: str | None = None
    sarif: str | None = None
    markdown: str | None = None


class _Writers:
    """The requested outputs, validated before the work starts.

    An unusable target only gets a warning, because a pipeline may depend on the others.
    """

    def __init__(self, asked: Outputs) -> None:
        self._json = JsonOutput(asked.json, excused=UsageError)
        self._texts = [
            (Output(asked.junit, "--junit", excused=UsageError), junit),
            (Output(asked.sarif, "--sarif", excused=UsageError), sarif),
            (Output(asked.markdown, "--markdown", excused=UsageError), markdown),
        ]
        on_stdout = [o for o in (self._json, *(o for o, _ in self._texts)) if o.on_stdout]
        if len(on_stdout) > 1:
            raise UsageError("only one of the results can go to stdout: name files for the others")
        self.on_stdout = bool(on_stdout)
        targets = (asked.json, asked.junit, asked.sarif, asked.markdown)
        files = [os.path.realpath(one) for one in targets if one and one != "-"]
        files = [one for one in files if os.path.isfile(one) or not os.path.exists(one)]
        for file in files:
            if files.count(file) > 1:
                raise UsageError(f"two of the results cannot go to {file}: name a file for each")

    def write(self, judged: Sequence[Judged], status: Status) -> None:
        """Write every output. An internal error in one is raised after the others are written."""
        faults = []
        for output, text in self._texts:
            if output.wanted:
                try:
                    output.write_text(text(judged))
                except Exception as fault:  # noqa: BLE001 - raised below
                    faults.append(fault)
        self._json.write(_document(judged, status))
        if faults:
            raise faults[0]


@dataclass(frozen=True)
class Part:
    """A shard of the instances: the `number`-th of `of`."""

    number: int = 1
    of: int = 1

    @classmethod
    def named(cls, text: str) -> Part:
        """Parse `K/N`. Raises UsageError."""
        found = re.fullmatch(r"([0-9]{1,6})/([0-9]{1,6})", text)
        if found is None or not 1 <= int(found[1]) <= int(found[2]):
            raise UsageError(f"--part {brief(text)}: write K/N, the K-th of N parts (1/4 to 4/4)")
        return cls(int(found[1]), int(found[2]))


@guarded(doing="checking instances")
def command(
    config: ConfigOption = None,
    slow: SlowOption = None,
    workers: JobsOption = None,
    cluster: ClusterOption = None,
    cache: CacheOption = True,
    part: Annotated[str, text_option("K/N", "Run only the K-th of N shards.")] = "1/1",
    junit: Annotated[str | None, output_option("Write JUnit XML.")] = None,
    sarif: Annotated[str | None, output_option("Write SARIF.")] = None,
    markdown: Annotated[str | None, output_option("Write a Markdown summary.")] = None,
    json: JsonOption = None,
) -> Status:
    """Check a project's instances and implementations against the expectations in its manifests."""
    require_one_of(cluster, workers_given=workers is not None)
    configuration, folder = read_configuration(config)
    configuration = changed(configuration, slow=slow, workers=workers)
    outputs = Outputs(json, junit, sarif, markdown)
    return ci(configuration, folder, outputs, cache=cache, part=Part.named(part), cluster=cluster)


def ci(
    configuration: Configuration,
    folder: Path,
    asked: Outputs,
    *,
    cache: bool = True,
    part: Part = Part(),
    cluster: str | None = None,
) -> Status:
    """Judge, print, write. Raises UsageError before anything is judged."""
    writers = _Writers(asked)
    known = list(manifests_of(configuration, folder))
    began = time.perf_counter()
    judged = [unreadable(path, str(error)) for path, error in known if isinstance(error, Exception)]
    manifests = [manifest for _, manifest in known if isinstance(manifest, Manifest)]
    cases = cases_of(manifests, slow=configuration.slow)
    if not (judged or cases):
        raise UsageError("there is no instance to judge: add [[instances]] or use --slow")
    cases = cases[part.number - 1 :: part.of]
    scripted = [one for one in manifests if one.runs]
    if scripted and part.number == 1:
        from ..judging.scripted_runs import wrong_runs  # few manifests have runs

        judged += [unreadable(path, fault) for path, fault in wrong_runs(scripted)]
    quiet = writers.on_stdout
    with pool_for_manifests(manifests, cluster) as pool:
        judged += judge_cases(cases, configuration, cache=cache, quiet=quiet, cluster=pool)
        judged += judge_implementations(
            manifests,
            judged,
            configuration,
            cache=cache,
            quiet=quiet,
            part=part,
            began=began,
            cluster=pool,
        )
    status = gravest([STATUS_OF[one.standing] for one in judged])
    if not writers.on_stdout:
        with unread(), without_commands(sys.stdout):
            show(_parts(judged, status, time.perf_counter() - began))
    _tell_github(judged, sys.stderr if writers.on_stdout else sys.stdout)
    writers.write(judged, status)
    return status


def judge_cases(
    cases: Sequence[Case],
    configuration: Configuration,
    *,
    cache: bool = True,
    quiet: bool = False,
    cluster: Pool | None = None,
) -> list[Judged]:
    """Judge the cases and return them in order. An interrupt leaves the rest inconclusive.

    Raises UsageError if the configured trace folder cannot be a folder.
    """
    traces = Path(configuration.trace_dir)
    if traces != DEFAULT_TRACE_DIR:
        with warned():
            require_writable(traces, f"[tool.quorate] trace_dir = {str(traces)!r}", create=True)
    budget = Budget(
        total=configuration.total_time or None,
        seconds=configuration.time_limit or None,
        max_states=configuration.max_states,
    )
    return _judged(cases, configuration, budget, cache=cache, quiet=quiet, cluster=cluster)


def judge_implementations(
    manifests: Sequence[Manifest],
    judged: Sequence[Judged],
    configuration: Configuration,
    *,
    cache: bool = True,
    quiet: bool = False,
    part: Part = Part(),
    began: float | None = None,
    cluster: Pool | None = None,
) -> list[Judged]:
    """Test each implementation for conformance and replay the counterexamples in `judged` on it.

    `began` is the start of the whole run, for `total_time`. A failure or divergence is reported
    once per implementation, not once per counterexample.
    """
    cases = code_cases(manifests, judged, slow=configuration.slow)
    driven = [case for case in cases if case.trace is None]
    elsewhere = [case for case in driven if case not in driven[part.number - 1 :: part.of]]
    cases = [case for case in cases if case not in elsewhere]
    total: float | None = configuration.total_time or None
    if total is not None and began is not None:
        total = max(0.0, began + total - time.perf_counter())
    budget = Budget(total, configuration.code_time or None, configuration.max_states or _MOST)
    if any(one.document.get("reason") == _INTERRUPTED for one in judged):
        return [case.unanswered(_INTERRUPTED) for case in cases]
    found: dict[tuple[str, str, str], Judged] = {}
    answers = _judged(cases, configuration, budget, cache=cache, quiet=quiet, cluster=cluster)
    differ = {(a.model, a.implementation) for a in answers if _verdict(a) == "diverged"}
    for one in answers:
        if _verdict(one) == "differs" and (one.model, one.implementation) in differ:
            continue
        about = "" if one.problem else f"{one.engine} {one.instance}"
        found.setdefault((one.model, one.implementation, about), one)
    return list(found.values())


def _verdict(judged: Judged) -> object:
    return judged.document.get("verdict")


_INTERRUPTED = "interrupted"
_MOST = 100_000
"""Default state limit for a conformance graph; larger ones take too long to drive."""


def _judged(
    cases: Sequence[AnyCase],
    configuration: Configuration,
    budget: Budget,
    *,
    cache: bool,
    quiet: bool,
    cluster: Pool | None,
) -> list[Judged]:
    found: dict[tuple[str, ...], Judged] = {}
    with Progress(quiet=quiet) as progress:
        try:
            for one in judge_all(
                cases,
                budget=budget,
                workers=configuration.workers or os.cpu_count() or 1,
                trace_dir=Path(configuration.trace_dir),
                cache=cache,
                cluster=cluster,
            ):
                found[one.model, one.instance, one.engine, one.implementation] = one
                progress.say(f"{len(found)} of {len(cases)}: {one.model}/{one.instance}")
        except KeyboardInterrupt:
            say("interrupted: inconclusive")
    for problem in dict.fromkeys(one.unsaved for one in found.values()):
        say_unsaved(problem, Path(configuration.trace_dir))
    return [found.get(_key(case)) or case.unanswered(_INTERRUPTED) for case in cases]


def _key(case: AnyCase) -> tuple[str, ...]:
    code = case.code.name if isinstance(case, CodeCase) else ""
    return case.manifest.name, case.entry.name, case.engine, code


def _parts(judged: Sequence[Judged], status: Status, seconds: float) -> Iterator[Piece]:
    """The verdict, the findings with one counterexample, and a line for each model."""
    found = sorted(findings(judged), key=lambda one: (one.open, not one.judged.problem))
    if found:
        others = f"; and {counted(len(found) - 1, 'more finding')}" * (len(found) > 1)
        first = found[0].text.partition("\n")[0].removeprefix("inconclusive: ")
        word = "inconclusive" if found[0].open else "failed"
        where = found[0].title.removesuffix(f": {found[0].about}" * (found[0].about in first))
        yield verdict(word, status, f"{where}: {first}{others}")
        yield f"{headline(judged)}, {seconds:.1f} s"
    else:
        yield verdict("passed", status, f"{headline(judged)}, {seconds:.1f} s")
    yield from _models(judged)
    drawn = False
    for finding in found:
        yield Text(f"\n{finding.title}", style="bold yellow" if finding.open else "bold red")
        yield from (f"  {line}" for line in finding.text.splitlines())
        trace = None if drawn else finding.trace()
        if trace is not None and is_verbose():
            yield ""
            yield from trace_lines(trace, window().width)
        elif trace is not None:
            yield partial(sketch, trace, fails=True)
        drawn |= trace is not None
        if finding.command:
            yield to_copy("  check again:", finding.command)
        if finding.path is not None and is_verbose():
            yield Text(f"  trace:       {finding.path}", no_wrap=True)


def _models(judged: Sequence[Judged]) -> Iterator[Text]:
    """A line for each model; of many, only for those with a finding."""
    models = list(dict.fromkeys(one.model for one in judged))
    wrong = {one.model for one in judged if one.standing is not Standing.EXPECTED}
    shown = [one for one in models if is_verbose() or len(models) <= _MODELS or one in wrong]
    width = max(map(len, shown), default=0)
    code = implementations(judged)
    for model in shown:
        own = [one for one in instances(judged) if one.model == model]
        good = sum(one.standing is Standing.EXPECTED for one in own)
        line = Text(f"{model:<{width}}  ")
        told = f"{good} as expected" if good == len(own) else f"{good} of {len(own)} as expected"
        line.append(told, style="green" if good == len(own) else "red")
        for one in (one for one in code if one.model == model):
            line.append(f", {one.name} {one.word}", style=_COLOURS[one.standing])
        yield line
    if len(shown) < len(models):
        yield from more(f"all {len(models)} models")


def _tell_github(judged: Sequence[Judged], stream: IO[str]) -> None:
    """Write annotations and the job summary when running in GitHub Actions."""
    if in_github():
        with unread():
            stream.write(workflow_commands(judged))
    summary = os.environ.get("GITHUB_STEP_SUMMARY")
    if summary:
        try:
            with open(summary, "a", encoding="utf-8") as file:
                file.write(markdown(judged))
        except OSError as error:
            say(f"warning: no summary of the job: {summary}: {error.strerror}")


def _document(judged: Sequence[Judged], status: Status) -> dict[str, Any]:
    return {
        "status": int(status),
        "instances": [
            {
                "model": one.model,
                "instance": one.instance,
                "engine": one.engine,
                "standing": one.standing.value,
                "expected": one.expected,
                "violates": one.violates,
                "surprises": list(one.surprises),
                "problem": one.problem or None,
                "cached": one.cached,
                "result": dict(one.document) or None,
            }
            for one in instances(judged)
        ],
        "implementations": [
            {
                "model": one.model,
                "implementation": one.implementation,
                "instance": one.instance,
                "engine": one.engine,
                "standing": one.standing.value,
                "expected": one.expected,
                "surprises": list(one.surprises),
                "readings": [reading.text for reading in one.readings],
                "problem": one.problem or None,
                "cached": one.cached,
                "result": dict(one.document) or None,
            }
            for one in judged
            if one.implementation
        ],
    }

"""`quorate ci`: checks instances and implementations against their manifests."""

from __future__ import annotations

import os
import sys
import time
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import asdict, dataclass
from functools import partial
from pathlib import Path
from typing import IO, Annotated, Any

from rich.text import Text

from ...api.catalog.configuration import (
    CiConfiguration,
    manifests_of,
    overridden,
    read_configuration,
)
from ...api.catalog.manifest import Manifest
from ...api.catalog.named_code import replay_command
from ...api.judging.implementations import TypedJobResult
from ...api.judging.project import CiShard, judge_cases, judge_implementations
from ...api.judging.specs import cases_of, unreadable
from ...api.running.pools import pool_for_manifests, require_one_of
from ...api.running.replay import load
from ...checkers.code.stages import stages_named
from ...reports.annotations import in_github, without_commands, workflow_commands
from ...reports.doubts import omissions_of
from ...reports.findings import ReportedFinding, findings
from ...reports.implementations import implementations, instances
from ...reports.judged import CiVerdict, JobResult
from ...reports.junit import junit
from ...reports.markdown import headline, markdown, tally
from ...reports.sarif import sarif
from ...support.errors import UsageError
from ...support.plurals import counted
from ...support.results import CommandResult, Status, gravest
from ...traces.claims.explanation import explain_violation
from ...traces.display.diagram import MOST_STEPS, sketch, steps_heading
from ...traces.display.fitting import TextSizeLimit
from ...traces.display.render import trace_lines
from ...traces.trace import Trace
from ..terminal import options
from ..terminal.detail import is_verbose
from ..terminal.observer import say, stdout_is_ours
from ..terminal.outputs import JsonOutput, OutputTarget
from ..terminal.screen import ScreenSection, heading, more, present, to_copy, window
from ..terminal.spec_errors import note_spec_errors
from ..terminal.status import guarded, tolerating_closed_output

_MODELS = 12
"""Models that are listed although nothing is wrong with them."""
_COLOURS = {
    CiVerdict.EXPECTED: "green",
    CiVerdict.SURPRISING: "red",
    CiVerdict.INCONCLUSIVE: "yellow",
    CiVerdict.FAILED: "red",
}


@dataclass(frozen=True)
class CiOutputTargets:
    """Output targets besides the terminal: a file, `-` for stdout, or None."""

    json: str | None = None
    junit: str | None = None
    sarif: str | None = None
    markdown: str | None = None


class _CiOutputWriters:
    """The requested outputs, validated before the work starts.

    An unusable target only gets a warning, because a pipeline may depend on the others.
    """

    def __init__(self, asked: CiOutputTargets) -> None:
        self._json = JsonOutput(asked.json, excused=UsageError)
        self._texts = [
            (OutputTarget(asked.junit, "--junit", excused=UsageError), junit),
            (OutputTarget(asked.sarif, "--sarif", excused=UsageError), sarif),
            (OutputTarget(asked.markdown, "--markdown", excused=UsageError), markdown),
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

    def write(self, result: CommandResult[Sequence[JobResult]]) -> None:
        """Write every output. An internal error in one is raised after the others are written."""
        faults = []
        for output, text in self._texts:
            if output.wanted:
                try:
                    output.write_text(text(result.evidence))
                except Exception as fault:  # noqa: BLE001 - raised below
                    faults.append(fault)
        note_spec_errors(entry for one in result.evidence for entry in one.spec_errors)
        self._json.write(_document(result.evidence, result.status), result.omissions)
        if faults:
            raise faults[0]


@guarded(doing="checking instances")
def command(
    config: options.ConfigOption = None,
    slow: options.SlowOption = None,
    workers: options.JobsOption = None,
    cluster: options.ClusterOption = None,
    cache: options.CacheOption = True,
    part: Annotated[str, options.text_option("K/N", "Run only the K-th of N shards.")] = "1/1",
    stages: options.StagesOption = None,
    seed: options.CampaignSeedOption = None,
    junit: Annotated[str | None, options.output_option("Write JUnit XML.")] = None,
    sarif: Annotated[str | None, options.output_option("Write SARIF.")] = None,
    markdown: Annotated[str | None, options.output_option("Write a Markdown summary.")] = None,
    json: options.JsonOption = None,
) -> CommandResult[Sequence[JobResult]]:
    """Check a project's instances and implementations against the expectations in its manifests."""
    require_one_of(cluster, workers_given=workers is not None)
    configuration, folder = read_configuration(config)
    names = None if stages is None else tuple(one.value for one in stages_named(stages))
    configuration = overridden(configuration, slow=slow, workers=workers, stages=names, seed=seed)
    outputs = CiOutputTargets(json, junit, sarif, markdown)
    return ci(
        configuration, folder, outputs, cache=cache, part=CiShard.named(part), cluster=cluster
    )


def ci(
    configuration: CiConfiguration,
    folder: Path,
    asked: CiOutputTargets,
    *,
    cache: bool = True,
    part: CiShard = CiShard(),
    cluster: str | None = None,
) -> CommandResult[Sequence[JobResult]]:
    """Judge, print, write. Raises UsageError before anything is judged."""
    writers = _CiOutputWriters(asked)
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
        from ...api.judging.scripted_runs import wrong_runs  # few manifests have runs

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
    judged = [TypedJobResult(**vars(one)) for one in judged]
    result = _result(judged, time.perf_counter() - began)
    if not writers.on_stdout:
        with tolerating_closed_output(), without_commands(sys.stdout):
            present(result, partial(_details, result.covered))
    _tell_github(judged, sys.stderr if writers.on_stdout else sys.stdout)
    writers.write(result)
    return result


def _sorted_findings(judged: Sequence[JobResult]) -> list[ReportedFinding]:
    return sorted(findings(judged), key=lambda one: (one.open, not one.judged.problem))


def _result(judged: Sequence[JobResult], seconds: float) -> CommandResult[Sequence[JobResult]]:
    """The result of the whole project. Its reason is the first finding, if there is one."""
    covered = f"{headline(judged)}, {seconds:.1f} s"
    word, reason = "passed", covered.replace(" passed", "", 1)
    if found := _sorted_findings(judged):
        others = f"; and {counted(len(found) - 1, 'more finding')}" * (len(found) > 1)
        first = found[0].judged.reason if found[0].open else found[0].text
        first = first.partition("\n")[0]
        where = found[0].scope if found[0].about in first else found[0].title
        if found[0].judged.diverges and not found[0].judged.readings:  # the instance has passed
            where = f"the code of {found[0].judged.model}"
        word, reason = "inconclusive" if found[0].open else "failed", f"{where}: {first}{others}"
    status = gravest([one.ci_verdict.status for one in judged])
    return CommandResult(status, word, reason, judged, covered, omissions_of(judged))


def _details(covered: str, judged: Sequence[JobResult]) -> Iterator[ScreenSection]:
    """A line for each model, and the findings with one counterexample."""
    found = _sorted_findings(judged)
    yield from [covered] * bool(found)
    yield from _models(judged)
    drawn = False
    for finding in found:
        yield Text(f"\n{finding.title}", style="bold yellow" if finding.open else "bold red")
        code, lines = finding.judged.implementation, finding.text.splitlines()
        lines[1:1] = [x.text for x in finding.judged.claims if x.name == finding.about and x.text]
        yield from (f"  {line}" for line in lines)
        trace = None if drawn and not code else finding.trace()
        if trace is not None and not drawn:
            if trace.meta.overlap or trace.meta.keys:
                yield heading(f"  {steps_heading(trace)}")
            if is_verbose():
                yield from (Text(), *trace_lines(trace, window().width))
            else:
                yield partial(_drawn, finding, trace)
            drawn = True
        is_searched = trace is not None and (trace.meta.overlap or trace.meta.keys)
        if trace is not None and is_searched and finding.path:  # quicker than a new search
            yield to_copy("  replay:", replay_command(finding.path, trace.meta.model, code))
        if finding.command:
            yield to_copy("  check again:", finding.command)
        if finding.path is not None and is_verbose():
            yield Text(f"  trace:       {finding.path}", no_wrap=True)


def _drawn(finding: ReportedFinding, trace: Trace, limit: TextSizeLimit) -> list[Text]:
    """The steps of a counterexample, as `check` draws them. A log has room for all their words."""
    why = None
    if not finding.judged.implementation and (saved := finding.path or finding.in_memory):
        with suppress(Exception), stdout_is_ours():  # Another spec may have a module of its name.
            loaded = load(saved, anywhere=True)
            why = explain_violation(loaded.trace, loaded.instance)
    draw = partial(sketch, trace, fails=True, why=why, said=True)
    if len(trace.labels) <= MOST_STEPS:
        full = draw(limit._replace(height=sys.maxsize))
        if len(full) <= limit.height or not limit.strict:
            return full
    return [*draw(limit._replace(height=limit.height - 1)), *more("the steps in full")]


def _models(judged: Sequence[JobResult]) -> Iterator[Text]:
    """A line for each model; of many, only for those with a finding."""
    models = list(dict.fromkeys(one.model for one in judged))
    wrong = {one.model for one in judged if one.ci_verdict is not CiVerdict.EXPECTED}
    shown = [one for one in models if is_verbose() or len(models) <= _MODELS or one in wrong]
    width = max(map(len, shown), default=0)
    code = implementations(judged)
    for model in shown:
        own = [one for one in instances(judged) if one.model == model]
        good = all(one.ci_verdict is CiVerdict.EXPECTED for one in own)
        line = Text(f"{model:<{width}}  ")
        line.append(tally(own), style="green" if good else "red")
        tested = [one for one in code if one.model == model]
        for at, one in enumerate(tested):
            line.append(f"{';' if at else ','} {one.summary}", style=_COLOURS[one.ci_verdict])
        yield line
        for one in tested:
            yield from (Text(f"  {one.name}: {remark}", style="dim") for remark in one.remarks)
    if len(shown) < len(models):
        yield from more(f"all {len(models)} models")


def _tell_github(judged: Sequence[JobResult], stream: IO[str]) -> None:
    """Write annotations and the job summary when running in GitHub Actions."""
    if in_github():
        with tolerating_closed_output():
            stream.write(workflow_commands(judged))
    summary = os.environ.get("GITHUB_STEP_SUMMARY")
    if summary:
        try:
            with open(summary, "a", encoding="utf-8") as file:
                file.write(markdown(judged))
        except OSError as error:
            say(f"warning: no summary of the job: {summary}: {error.strerror}")


def _document(judged: Sequence[JobResult], status: Status) -> dict[str, Any]:
    return {
        "status": int(status),
        "instances": [
            {
                "model": one.model,
                "instance": one.instance,
                "engine": one.engine,
                "standing": one.ci_verdict.value,
                "expected": one.expected,
                "violates": one.violates,
                "surprises": list(one.surprises),
                "problem": one.problem or None,
                "cached": one.cached,
                "result": one.document or None,
            }
            for one in instances(judged)
        ],
        "implementations": [
            {
                "model": one.model,
                "implementation": one.implementation,
                "instance": one.instance,
                "engine": one.engine,
                "standing": one.ci_verdict.value,
                "expected": one.expected,
                "surprises": [*one.surprises, *one.details],
                "places": [asdict(line) for line in one.lines],
                "readings": [reading.text for reading in one.readings],
                "problem": one.problem or None,
                "cached": one.cached,
                "result": one.document or None,
            }
            for one in judged
            if one.implementation and not one.is_untested
        ],
    }

"""`quorate ci`: checks instances and implementations against their manifests."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from typing import IO, Annotated

from rich.text import Text

from quorate.api.catalog.named_code import replay_command
from quorate.api.functions import ci as function
from quorate.api.functions.ci import JudgedProject, sorted_findings
from quorate.api.results import Result
from quorate.api.running.pitfalls import PITFALLS
from quorate.api.running.replay import load
from quorate.reports.annotations import in_github, without_commands, workflow_commands
from quorate.reports.changes import promise_sentences
from quorate.reports.contents import ChangeReview
from quorate.reports.doubts import unneeded_lines
from quorate.reports.evidence.words import lines_that_ran
from quorate.reports.findings import ReportedFinding
from quorate.reports.implementations import instances
from quorate.reports.judged import CiVerdict, JobResult
from quorate.reports.junit import junit
from quorate.reports.markdown import markdown
from quorate.reports.sarif import sarif
from quorate.reports.summaries import ConformanceSummary, NodeSummary
from quorate.support.errors import UsageError
from quorate.support.omissions import OmissionKind
from quorate.support.outputs import forms
from quorate.traces.claims.explanation import explain_violation
from quorate.traces.display.diagram import MOST_STEPS, sketch, steps_heading
from quorate.traces.display.fitting import Line, TextSizeLimit
from quorate.traces.display.render import trace_lines
from quorate.traces.trace import Trace

from ..rendering.campaigns import earlier_steps
from ..rendering.changes import review_details
from ..rendering.output import output_section
from ..rendering.projects import project_limits, project_table
from ..terminal import options
from ..terminal.detail import is_verbose
from ..terminal.observer import say, stdout_is_ours
from ..terminal.outputs import JsonOutput, OutputTarget
from ..terminal.screen import ScreenSection, heading, more, present, to_copy, window
from ..terminal.status import guarded, tolerating_closed_output

_MODEL_HELP = "Check only the manifest of this model."
_AGAINST_HELP = "With --model, test only this implementation."
_MODELS = 12
"""Models that are listed although nothing is wrong with them."""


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
        self._junit = OutputTarget(asked.junit, "--junit", forms.JUNIT, excused=UsageError)
        self._sarif = OutputTarget(asked.sarif, "--sarif", forms.SARIF, excused=UsageError)
        self._markdown = OutputTarget(
            asked.markdown, "--markdown", forms.SUMMARY, excused=UsageError
        )
        outputs = (self._json, self._junit, self._sarif, self._markdown)
        on_stdout = [output for output in outputs if output.on_stdout]
        if len(on_stdout) > 1:
            raise UsageError("only one of the results can go to stdout: name files for the others")
        self.on_stdout = bool(on_stdout)
        targets = (asked.json, asked.junit, asked.sarif, asked.markdown)
        files = [os.path.realpath(target) for target in targets if target and target != "-"]
        files = [file for file in files if os.path.isfile(file) or not os.path.exists(file)]
        for file in files:
            if files.count(file) > 1:
                raise UsageError(f"two of the results cannot go to {file}: name a file for each")

    def write(self, result: Result[Sequence[JobResult]]) -> None:
        """Write every output. An internal error in one is raised after the others are written."""
        faults = []
        summary = partial(markdown, review=_review_of(result))
        for output, text in ((self._junit, junit), (self._sarif, sarif), (self._markdown, summary)):
            if output.wanted:
                try:
                    output.write_text(text(result.evidence))
                except Exception as fault:  # noqa: BLE001 - raised below
                    faults.append(fault)
        self._json.write_result(result)
        if faults:
            raise faults[0]


@guarded(doing="checking instances")
def command(
    config: options.ConfigOption = None,
    model: Annotated[str | None, options.text_option("MODEL", _MODEL_HELP, "--model")] = None,
    against: Annotated[str | None, options.text_option("NAME", _AGAINST_HELP)] = None,
    slow: options.SlowOption = None,
    workers: options.JobsOption = None,
    cluster: options.ClusterOption = None,
    cache: options.CacheOption = True,
    part: Annotated[str, options.text_option("K/N", "Run only the K-th of N shards.")] = "1/1",
    stages: options.StagesOption = None,
    seed: options.CampaignSeedOption = None,
    fail_fast: options.FailFastOption = False,
    quick: options.QuickOption = False,
    soak: options.SoakOption = False,
    junit: Annotated[str | None, options.output_option("Write JUnit XML.")] = None,
    sarif: Annotated[str | None, options.output_option("Write SARIF.")] = None,
    markdown: Annotated[str | None, options.output_option("Write a Markdown summary.")] = None,
    json: options.JsonOption = None,
    since: options.SinceOption = None,
) -> Result[Sequence[JobResult]]:
    """Check a project's instances and implementations against the expectations in its manifests."""
    writers = _CiOutputWriters(CiOutputTargets(json, junit, sarif, markdown))
    result = function.ci(
        config,
        model=model,
        against=against,
        slow=slow,
        workers=workers,
        cluster=cluster,
        cache=cache,
        part=part,
        stages=stages,
        seed=seed,
        fail_fast=fail_fast,
        quick=quick,
        soak=soak,
        since=since,
    )
    review = _review_of(result)
    if not writers.on_stdout:
        with tolerating_closed_output(), without_commands(sys.stdout):
            details = partial(_details, result, review)
            present(result, details, whole=_is_stopped_only_by_doubts(result.evidence))
    _tell_github(result.evidence, review, sys.stderr if writers.on_stdout else sys.stdout)
    writers.write(result)
    return result


def _review_of(result: Result[Sequence[JobResult]]) -> ChangeReview | None:
    return result.review if isinstance(result, JudgedProject) else None


def _is_stopped_only_by_doubts(judged: Sequence[JobResult]) -> bool:
    """True if all findings are entries to paste, which a small window must not cut."""
    found = sorted_findings(judged)
    return bool(found) and all(map(_is_acceptable, found))


def _is_acceptable(finding: ReportedFinding) -> bool:
    return finding.open and bool(finding.judged.stopping_doubts)


def _details(
    result: Result[Sequence[JobResult]], review: ChangeReview | None, judged: Sequence[JobResult]
) -> Iterator[ScreenSection]:
    """The table of the work that was done, and the findings with one counterexample."""
    several = len({job.model for job in judged}) > 1
    for text, promise in promise_sentences(review, with_models=several) if review else ():
        yield Text(text, style="red" if promise.fails and not promise.accepted else "yellow")
    found = sorted_findings(judged)
    if found and is_verbose():
        yield result.covered
    shown = _shown_models(judged)
    has_failure = bool(found) and not found[0].open
    is_interrupted = any(job.interrupted for job in judged)
    if is_verbose() or is_interrupted or not has_failure:
        yield from project_table(judged, shown)
    yield from _warnings(judged)
    yield from (Text(f"warning: {line}", style="yellow") for line in unneeded_lines(judged))
    if window().strict and not is_verbose() and has_failure:
        # The doubts stand above already, and their entries would crowd out the counterexample.
        found = [finding for finding in found if not _is_acceptable(finding)]
    is_interposed = is_verbose() or any(not doubt.accepted for doubt in result.doubts)
    yield from _findings(found, result.reason, has_titles=is_interposed or len(found) > 1)
    if has_failure and several and not is_verbose():
        yield result.covered
    yield project_limits([job for job in judged if job.model in shown])
    if review is not None:
        yield from review_details(review, with_models=several)
    yield from _other_models(judged, shown)


def _findings(
    found: Sequence[ReportedFinding], verdict: str, *, has_titles: bool
) -> Iterator[ScreenSection]:
    """Each finding with its command. Only the first counterexample is drawn."""
    is_drawn = False
    for finding in found:
        if _is_acceptable(finding):
            yield from _entries(finding)
            continue
        if finding.judged.interrupted and finding.open:  # The table says how far it came.
            continue
        said = verdict if finding is found[0] else ""
        yield from _described(finding, verdict=said, has_title=has_titles)
        trace = None if is_drawn and not finding.judged.implementation else finding.trace()
        if trace is not None and not is_drawn:
            yield from _steps(finding, trace)
            is_drawn = True
        yield from output_section(finding.judged.printed, indent="  ")
        yield from _commands(finding, trace)


def _warnings(judged: Sequence[JobResult]) -> Iterator[Text]:
    """The counts that needed a second search, and the sets of nodes that may explain a finding."""
    for job in instances(judged):
        kinds = [OmissionKind.OTHER_COUNTS]
        if job.ci_verdict is CiVerdict.SURPRISING:
            kinds += PITFALLS
        for omission in job.omissions:
            if omission.kind in kinds:
                yield Text(f"warning: {job.model}/{job.instance}: {omission}", style="yellow")


def _entries(finding: ReportedFinding) -> Iterator[Text]:
    """The entries that would accept the doubts above. Lines to paste must not be wrapped."""
    _, *advice = finding.text.splitlines()
    if advice:
        yield Text(f"\n{advice[0]}")
        yield from (Text(line, no_wrap=True) for line in (*advice[1:], ""))


def _described(finding: ReportedFinding, *, verdict: str, has_title: bool) -> Iterator[Line]:
    """A finding, without a first line that the verdict has already."""
    claims = [claim for claim in finding.judged.claims if claim.name == finding.about]
    place = "".join(f"  ({claim.file}:{claim.line})" for claim in claims if claim.file)
    lines = finding.text.splitlines()
    lines[1:1] = [claim.text for claim in claims if claim.text]
    is_error = finding.judged.ci_verdict is CiVerdict.FAILED  # Its excerpt needs the heading.
    is_said = lines[0].removeprefix("inconclusive: ") in verdict and not (is_error and lines[1:])
    if is_error and not lines[1:] and (entry := finding.judged.described):
        lines.append(f"it is listed at {entry.file}:{entry.line}")
    if is_said:
        del lines[0]
    if lines and (has_title or place):
        style = "bold yellow" if finding.open else "bold red"
        yield Text.assemble((f"\n{finding.title}", style), place)
    yield from (f"  {line}" for line in lines)


def _steps(finding: ReportedFinding, trace: Trace) -> Iterator[ScreenSection]:
    test = finding.judged.evidence
    if isinstance(test, ConformanceSummary) and test.race is not None and not is_verbose():
        yield from (f"  {line}" for line in earlier_steps(trace))  # Its table has the others.
        return
    if trace.meta.overlap or trace.meta.keys:
        yield heading(f"  {steps_heading(trace)}")
    if is_verbose():
        yield Text()
        yield from trace_lines(trace, window().width)
    else:
        yield partial(_drawn, finding, trace)


def _commands(finding: ReportedFinding, trace: Trace | None) -> Iterator[Text]:
    """The command that shows a finding again. To replay a schedule is quicker than a new search."""
    commands = {}
    is_of_nodes = isinstance(finding.judged.evidence, NodeSummary)
    if trace and finding.path and (is_of_nodes or trace.meta.overlap or trace.meta.keys):
        code = finding.judged.implementation
        commands["replay"] = replay_command(finding.path, trace.meta.model, code)
    if finding.command and (is_verbose() or not (commands or finding.judged.stopping_doubts)):
        commands["check again"] = finding.command
    yield from (to_copy(f"  {label}:", command) for label, command in commands.items())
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


def _shown_models(judged: Sequence[JobResult]) -> list[str]:
    """All models; of many, only those with a finding."""
    models = list(dict.fromkeys(job.model for job in judged))
    wrong = {job.model for job in judged if job.ci_verdict is not CiVerdict.EXPECTED}
    return [name for name in models if is_verbose() or len(models) <= _MODELS or name in wrong]


def _other_models(judged: Sequence[JobResult], shown: Sequence[str]) -> Iterator[Text]:
    """The sum of all models, if some are not shown."""
    models = {job.model for job in judged}
    if len(shown) < len(models):
        if tests := [job.code_evidence for job in judged if job.code_evidence.lines]:
            yield Text(f"in all, {lines_that_ran(tests)}")
        yield from more(f"all {len(models)} models")


def _tell_github(judged: Sequence[JobResult], review: ChangeReview | None, stream: IO[str]) -> None:
    """Write annotations and the job summary when running in GitHub Actions."""
    if in_github():
        with tolerating_closed_output():
            stream.write(workflow_commands(judged, review))
    summary = os.environ.get("GITHUB_STEP_SUMMARY")
    if summary:
        try:
            with open(summary, "a", encoding="utf-8") as file:
                file.write(markdown(judged, review))
        except OSError as error:
            say(f"warning: no summary of the job: {summary}: {error.strerror}")

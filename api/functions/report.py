"""The function behind `quorate report`."""

from __future__ import annotations

import time
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from quorate.reports.changes import changes, facts_of, in_order, promise_sentences, review_json
from quorate.reports.contents import ChangeReview, ReportContents
from quorate.reports.doubts import advice_for
from quorate.reports.json_objects import Json
from quorate.reports.judged import CiVerdict, JobResult
from quorate.reports.problems import KNOWN, assurance, problems
from quorate.support.errors import UsageError
from quorate.support.files import from_here
from quorate.support.outputs import forms
from quorate.support.results import CommandResult, Status, gravest
from quorate.support.version import VERSION

from .. import arguments
from ..apart.calls import apart_if
from ..arguments import Parameters, PathLike, SpecLike
from ..calls import api_function
from ..catalog.built_in import is_built_in
from ..catalog.configuration import (
    CiConfiguration,
    configuration_file,
    manifests_of,
    overridden,
    read_configuration,
)
from ..catalog.manifest import MANIFEST, Manifest
from ..catalog.objects import held
from ..catalog.registry import find
from ..folders import require_output, write_or_note
from ..judging.change.review import EarlierProject, review_change
from ..judging.earlier_facts import project_at
from ..judging.further_work import of_earlier_claims
from ..judging.implied import is_implied, reported_manifest
from ..judging.opening.commits import commit_with, with_commit
from ..judging.protocols import contents_of
from ..judging.report_data import ReportLimits
from ..judging.revisions import GitRevision
from ..kept_traces import KeptTrace, kept_traces
from ..observer import current_observer
from ..progress import ProgressCallback
from ..results import Counterexample, Result
from ..tested_code import note_jobs

DEFAULT_OUT = Path("quorate-report.html")


@dataclass(frozen=True, repr=False, eq=False)
class ReportResult(Result[ReportContents]):
    """The result of `report`."""

    _traces: tuple[KeptTrace, ...] = ()

    def page(self) -> str:
        """The report as one HTML page."""
        from quorate.reports.html import render

        return render(self.evidence)

    def _document(self) -> Json:
        since = {"since": review_json(self.evidence.review)} if self.evidence.since else {}
        return super()._document() | since

    def _counterexamples(self) -> Iterator[Counterexample]:
        return (trace.counterexample() for trace in self._traces)


@api_function
@apart_if(lambda _: True)
def report(
    specs: SpecLike | Iterable[SpecLike] | None = None,
    parameters: Parameters | None = None,
    *,
    out: PathLike | None = DEFAULT_OUT,
    config: PathLike | None = None,
    slow: bool | None = None,
    workers: int | None = None,
    cache: bool = True,
    since: str | None = None,
    trials: int = int(ReportLimits.trials),
    source: bool = False,
    cfg: PathLike | None = None,
    progress: ProgressCallback | None = None,
) -> ReportResult:
    """Judge specs, or else the configured project, and write a page, as `quorate report` does.

    With `out=None` the page is not written, and the result's `page()` still gives it.
    The page names files and lines of the code under test, and shows their text only with `source`.

    The page is one file that loads nothing. Above 4 MB it needs JavaScript. If you name specs, the
    project's limits apply only with `config`. A file with an error costs only the parts of the page
    that depend on it, but no page is written if a manifest or the settings cannot be read.

    The report checks each model again without each of its assumptions, such as a fairness or an
    `@assume`, and reviews it. Each of the two gets `trials` seconds. The status is that of `ci`,
    with these additions. It is 1 if the review finds a violation, or if a claim breaks with a fault
    that `[[limits]]` does not list. It is 3 for an empty claim that no other instance tests, until
    you accept that. A trial, a review or a proof that does not finish leaves the status as it is.
    """
    arguments.require_whole(1, arguments.MOST_WORKERS, workers=workers)
    arguments.require_whole(0, trials=trials)
    models = arguments.model_names(specs, cfg)
    if models and config is None:
        configuration = CiConfiguration(())
        folder = Path()
        config_file = None
    else:
        config_file = configuration_file(arguments.optional_path("config", config))
        configuration, folder = read_configuration(config_file)
    configuration = overridden(configuration, slow=slow, workers=workers)
    file = arguments.optional_path("out", out)
    if file is not None:
        require_output(file, forms.PAGE, f"--out {file}")

    set_ = arguments.assignments_of(parameters)
    named = _named(models, set_)
    manifests = named or _configured(configuration, folder)
    unlisted = [manifest.name for manifest in manifests if is_implied(manifest)]
    if set_ and not unlisted:
        raise UsageError("--set is for a spec without a manifest; others have [[instances]]")
    if since and unlisted:
        raise UsageError(f"--since compares instances, but {unlisted[0]} has no {MANIFEST}")
    revision = None if since is None else GitRevision.named(since)
    at_start = [commit_with(manifest.path) for manifest in manifests]
    effort = ReportLimits(trials=trials, slow=configuration.slow)
    earlier = EarlierProject()
    review = ChangeReview("")
    further: list[JobResult] = []
    if revision is not None:
        earlier = project_at(
            revision, named, configuration, folder, file=config_file, judges=True, cache=cache
        )
        review = review_change(
            revision.title, earlier, manifests, configuration, time.perf_counter()
        )
        further = of_earlier_claims(review, manifests)
    protocols = contents_of(
        manifests, configuration, effort=effort, cache=cache, source=source, further=further
    )
    protocols = tuple(map(with_commit, protocols, manifests, at_start))
    made = time.strftime("%Y-%m-%d %H:%M")
    contents = ReportContents(made, VERSION, "quorate.api.report", protocols, review.since)
    contents = replace(
        contents,
        changes=in_order([*review.changes, *changes(earlier.facts, facts_of(protocols))]),
        promises=review.as_accepted_in(contents.judged).promises,
    )
    jobs = [job for protocol in protocols for job in protocol.judged]
    note_jobs(jobs)
    traces = tuple(kept_traces(trace for job in jobs for trace in job.counterexamples.values()))
    result = replace(ReportResult.of(_verdict(contents)), _traces=traces, advice=_advice(contents))
    if file is None or write_or_note(file, result.page(), forms.PAGE, "--out"):
        return result
    return without_page(result)


def problem_texts(contents: ReportContents) -> list[str]:
    """A sentence for each changed claim, and each problem that no manifest lists as known."""
    changed = promise_sentences(contents.review, with_models=len(contents.protocols) > 1)
    found = [problem.text for problem in problems(contents.protocols) if problem.weight != KNOWN]
    return [*found[:1], *(text for text, _ in changed), *found[1:]]


def without_page(result: ReportResult) -> ReportResult:
    """The result of a report whose page could not be written, which is never a success."""
    status = Status.USAGE if result.status is Status.HOLDS else result.status
    return replace(result, status=status, notes=tuple(current_observer().notes))


def _verdict(contents: ReportContents) -> CommandResult[ReportContents]:
    covered = assurance(contents.protocols)
    told = problem_texts(contents)
    return CommandResult(
        status=gravest([protocol.ci_verdict.status for protocol in contents.protocols]),
        outcome=told[0] if told else covered,
        reason="",
        evidence=contents,
        covered=covered,
        omissions=contents.omissions,
    )


def _advice(contents: ReportContents) -> str:
    """The entries that would accept the doubts which keep each model from passing."""
    stopped: dict[str, list[JobResult]] = {}
    for job in contents.judged:
        if job.stopping_doubts and job.ci_verdict is CiVerdict.INCONCLUSIVE:
            stopped.setdefault(job.model, []).append(job)
    return "\n\n".join(map(advice_for, stopped.values()))


def _named(models: Sequence[str], set_: Sequence[str]) -> list[Manifest]:
    """The manifests of models, each once."""
    found: dict[tuple[Path, str], Manifest] = {}
    for name in models:
        model = find(name)
        manifest = reported_manifest(model, set_)
        if held(name) and not is_built_in(manifest.path):
            manifest = replace(manifest, spec=name)
        place = Path(from_here(str(manifest.path)))  # as commands are given from here
        found[place, manifest.spec] = replace(manifest, path=place)
    return list(_with_distinct_names(list(found.values())))


def _with_distinct_names(manifests: Sequence[Manifest]) -> Iterator[Manifest]:
    """Number the models that share a name, since verdicts are matched to models by it."""
    taken = {manifest.name for manifest in manifests if is_built_in(manifest.path)}
    for manifest in manifests:
        name = manifest.name
        number = 1
        while name in taken and not is_built_in(manifest.path):
            number += 1
            name = f"{manifest.name}-{number}"
        taken.add(name)
        yield replace(manifest, name=name)


def _configured(configuration: CiConfiguration, folder: Path) -> list[Manifest]:
    found = []
    for _, manifest in manifests_of(configuration, folder):
        if not isinstance(manifest, Manifest):
            raise manifest
        found.append(manifest)
    return found

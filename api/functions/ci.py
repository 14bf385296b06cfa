"""The function behind `quorate ci`."""

from __future__ import annotations

import os
import time
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import asdict, dataclass, replace
from pathlib import Path

from quorate.reports.changes import review_headline, review_json
from quorate.reports.contents import ChangeReview
from quorate.reports.doubts import omissions_of, unneeded_lines
from quorate.reports.findings import ReportedFinding, findings
from quorate.reports.implementations import instances
from quorate.reports.json_objects import Json
from quorate.reports.judged import JobResult
from quorate.reports.markdown import headline
from quorate.support.errors import UsageError
from quorate.support.files import from_here
from quorate.support.limits import INTERRUPTED
from quorate.support.plurals import counted
from quorate.support.results import CommandResult, Status, gravest, stopping_reason
from quorate.support.suggestions import unknown
from quorate.traces.statements import statements_json

from .. import arguments
from ..arguments import SpecLike
from ..calls import api_function
from ..catalog.configuration import (
    CiConfiguration,
    configuration_file,
    configured,
    manifests_of,
    overridden,
    read_configuration,
)
from ..catalog.loading import split_module
from ..catalog.manifest import MANIFEST, Manifest
from ..catalog.projects import settings_file
from ..catalog.registry import from_manifest
from ..judging.acceptance import with_acceptances
from ..judging.implementations import TypedJobResult, has_attached_code
from ..judging.project import CiShard, closed_by_other_parts, judge_cases, judge_implementations
from ..judging.revisions import GitRevision
from ..judging.specs import cases_of, unchecked_specs, unreadable
from ..kept_traces import KeptTrace, kept_traces
from ..observer import notify
from ..progress import ProgressCallback
from ..results import Counterexample, Result
from ..running.pools import pool_for_manifests, require_one_of
from ..spec_errors import SpecErrorEntry
from ..tested_code import note_jobs


@dataclass(frozen=True, repr=False, eq=False)
class JudgedProject(Result[Sequence[JobResult]]):
    """The result of `ci`.

    Its JSON has the lists `instances` and `implementations`. In an entry, `standing` is a
    `CiVerdict`, `surprises` say how the result differs from the manifest, and `result` is the
    object of the single command. An implementation also has `places` and `statements`, as `conform`
    does. `unneeded_acceptances` lists the accepted doubts that no longer occur, if there are any,
    and `since` is the object of `review_json`.
    """

    _traces: tuple[KeptTrace, ...] = ()
    review: ChangeReview | None = None
    """The comparison with the revision that `since` names."""

    def _document(self) -> Json:
        code = [job for job in self.evidence if job.implementation]
        tested = [job for job in code if job.stopping_doubts or not job.is_untested]
        unneeded = unneeded_lines(self.evidence)
        return {
            "status": int(self.status),
            "instances": [_instance_json(job) for job in instances(self.evidence)],
            "implementations": [_implementation_json(job) for job in tested],
            **({"unneeded_acceptances": unneeded} if unneeded else {}),
            **({"since": review_json(self.review)} if self.review else {}),
        }

    def _spec_errors(self) -> Iterable[SpecErrorEntry]:
        return (entry for job in self.evidence for entry in job.spec_errors)

    def _counterexamples(self) -> Iterator[Counterexample]:
        return (trace.counterexample() for trace in self._traces)


@api_function
def ci(
    config: SpecLike | CiConfiguration | None = None,
    *,
    model: SpecLike | None = None,
    against: str | None = None,
    slow: bool | None = None,
    workers: int | None = None,
    cluster: str | None = None,
    cache: bool = True,
    part: str = "1/1",
    stages: Iterable[str] | None = None,
    seed: int | None = None,
    fail_fast: bool = False,
    quick: bool = False,
    soak: bool = False,
    since: str | None = None,
    progress: ProgressCallback | None = None,
) -> Result[Sequence[JobResult]]:
    """Judge a project's instances and implementations by its manifests, as `quorate ci` does.

    `config` is the project's folder, its configuration as a file or an object, or the class of a
    spec that has a manifest. The default is the nearest `pyproject.toml`. With `since`, a revision
    of git, the claims of that revision are checked too. With `model`, only its manifest is judged,
    and with `against` too, only that one of its implementations.

    The earlier revision runs with the Quorate and the packages that you have now, without its
    submodules and ignored files. A shallow clone has to have that commit.

    With `cache`, a verdict is reused until its inputs or Quorate change. A result that is
    unexpected or has reached a limit is never cached. Nor is a test of free nodes or of a program,
    or of code that uses a server, another process, an installed package, files, environment
    variables or the clock.
    """
    arguments.require_whole(1, arguments.MOST_WORKERS, workers=workers)
    arguments.require_whole(0, arguments.LARGEST_SEED, seed=seed)
    require_one_of(cluster, workers_given=workers is not None)
    if model is not None:
        configuration, file = _configuration_for(model, against, config)
    elif against is not None:
        raise UsageError("--against needs --model, whose manifest lists that implementation")
    else:
        configuration, file = _configuration(config)
    selected = arguments.stages_of(stages)
    names = None if selected is None else tuple(stage.value for stage in selected)
    configuration = overridden(
        configuration,
        slow=slow,
        workers=workers,
        stages=names,
        seed=seed,
        fail_fast=fail_fast or None,
        quick=quick or None,
        soak=soak or None,
    )
    shard = CiShard.named(part)
    return _judge_project(
        configuration, file, cache=cache, part=shard, cluster=cluster, since=since, against=against
    )


def _configuration(
    config: SpecLike | CiConfiguration | None,
) -> tuple[CiConfiguration, Path | None]:
    """The configuration, and its file if it has one."""
    if isinstance(config, CiConfiguration):
        config = replace(config, manifests=arguments.names_of("manifests", config.manifests))
        config.validate()
        return config, None
    if isinstance(config, type) or (config and split_module(str(config))):
        model = arguments.model_of(config)
        if model.manifest is None:
            raise UsageError(f"{model.name} has no instances: there is no {MANIFEST} beside it")
        if from_manifest(model.manifest).classes != model.classes:
            raise UsageError(f"{model.manifest.path} is about another class than {model.name}")
        return CiConfiguration((from_here(str(model.manifest.path)),)), None
    file = configuration_file(arguments.optional_path("config", config))
    return read_configuration(file)[0], file


def _configuration_for(
    spec: SpecLike, against: str | None, config: SpecLike | CiConfiguration | None
) -> tuple[CiConfiguration, Path | None]:
    """The project's settings for one model's manifest, which the project need not list."""
    model = arguments.model_of(spec)
    manifest = model.manifest
    if manifest is None:
        raise UsageError(f"{model.name} has no instances: there is no {MANIFEST} beside it")
    names = [code.name for code in manifest.implementations]
    if against is not None and against not in names:
        raise unknown("implementation", against, names)
    configuration = None
    if config is not None:
        configuration, file = _configuration(config)
    elif file := settings_file(manifest):
        file = Path(os.path.relpath(file))
        configuration = configured(file)
    own = (os.path.relpath(manifest.path, file.parent if file else "."),)
    return replace(configuration or CiConfiguration(own), manifests=own), file


def _judge_project(
    configuration: CiConfiguration,
    file: Path | None,
    *,
    cache: bool,
    part: CiShard,
    cluster: str | None,
    since: str | None,
    against: str | None,
) -> Result[Sequence[JobResult]]:
    """Judge the specs, and then the code. Raises UsageError before anything is judged.

    The first part also reviews the change `since` a revision. `file` has the configuration.
    """
    folder = file.parent if file else Path()
    revision = None if since is None else GitRevision.named(since)
    known = list(manifests_of(configuration, folder))
    began = time.perf_counter()
    judged = [unreadable(path, str(error)) for path, error in known if isinstance(error, Exception)]
    manifests = [manifest for _, manifest in known if isinstance(manifest, Manifest)]
    cases = cases_of(manifests, slow=configuration.slow)
    if not (judged or cases or has_attached_code(manifests, slow=configuration.slow)):
        raise UsageError("there is no instance to judge: add [[instances]] or use --slow")
    own = cases[part.number - 1 :: part.of]
    scripted = [manifest for manifest in manifests if manifest.runs]
    if scripted and part.number == 1:
        from ..judging.scripted_runs import wrong_runs  # few manifests have runs

        judged += [unreadable(path, fault) for path, fault in wrong_runs(scripted)]
    with pool_for_manifests(manifests, cluster) as pool:
        checked = judge_cases(own, configuration, cache=cache, cluster=pool)
        checked = with_acceptances(checked, manifests, configuration)
        judged += closed_by_other_parts(checked, cases, configuration, cache=cache, cluster=pool)
        judged += judge_implementations(
            manifests,
            judged,
            configuration,
            cache=cache,
            part=part,
            began=began,
            cluster=pool,
            against=against,
        )
    if part.number == 1:
        judged += unchecked_specs(manifests)
        if against is None:
            _note_slow_code(manifests, configuration)
    note_jobs(judged)
    review = None
    if revision is not None and part.number == 1:
        from ..judging.change.review import review_change
        from ..judging.earlier_facts import project_at
        from ..judging.further_work import of_earlier_claims

        earlier = project_at(
            revision, (), configuration, folder, file=file, judges=False, cache=cache
        )
        review = review_change(revision.title, earlier, manifests, configuration, began)
        judged += of_earlier_claims(review, manifests)
    judged = with_acceptances(judged, manifests, configuration)
    judged = [TypedJobResult(**vars(job)) for job in judged]
    saved = (finding.path or finding.in_memory for finding in sorted_findings(judged))
    traces = tuple(kept_traces(saved))
    review = review and review.as_accepted_in(judged)
    verdict = _verdict(judged, time.perf_counter() - began)
    if review is not None and review.promises:
        reason = f"{review_headline(review)}; {verdict.reason}"
        if verdict.status is Status.HOLDS:
            reason = f"but {reason}"
        verdict = replace(verdict, reason=reason)
    return replace(JudgedProject.of(verdict), _traces=traces, review=review)


def _note_slow_code(manifests: Sequence[Manifest], configuration: CiConfiguration) -> None:
    """Name the implementations that are left to `--slow`, of which no result speaks."""
    slow = [code.name for one in manifests for code in one.implementations if not code.fast]
    if slow and not configuration.slow:
        notify(f"note: only --slow tests the code of {', '.join(dict.fromkeys(slow))}")


def sorted_findings(judged: Sequence[JobResult]) -> list[ReportedFinding]:
    """The findings of a project: errors first, and what is undecided last.

    If a spec fails too, it comes before its code, which may only have run into that.
    """
    found = list(findings(judged))
    failing = {x.judged.model for x in found if not (x.open or x.judged.implementation)}

    def rank(finding: ReportedFinding) -> tuple[bool, bool, bool]:
        job = finding.judged
        return finding.open, bool(job.implementation) and job.model in failing, not job.problem

    return sorted(found, key=rank)


def _verdict(judged: Sequence[JobResult], seconds: float) -> CommandResult[Sequence[JobResult]]:
    """The result of the whole project. Its reason is the first finding, if there is one."""
    covered = f"{headline(judged)}, {seconds:.1f} s"
    found = sorted_findings(judged)
    if found and all(finding.open and finding.judged.interrupted for finding in found):
        outcome = "inconclusive"
        reason = str(INTERRUPTED)
    elif found:
        outcome = "inconclusive" if found[0].open else "failed"
        reason = _in_one_line(found[0])
        others = {_subject(finding) for finding in found} - {_subject(found[0])}
        if others:
            reason += f"; and {counted(len(others), 'more finding')}"
    else:
        outcome = "passed"
        reason = f"{headline(judged, says_passed=False)}, {seconds:.1f} s"
    return CommandResult(
        status=gravest([job.ci_verdict.status for job in judged]),
        outcome=outcome,
        reason=reason,
        evidence=judged,
        covered=covered,
        omissions=omissions_of(judged),
    )


def _subject(finding: ReportedFinding) -> tuple[str, ...]:
    """The key by which findings are counted. All doubts about one spec or code share one."""
    job = finding.judged
    owner = job.model, job.implementation
    return owner if finding.open and job.stopping_doubts else (*owner, finding.title, finding.text)


def _in_one_line(finding: ReportedFinding) -> str:
    job = finding.judged
    text = job.reason if finding.open else finding.text
    if job.stopping_doubts:
        text = stopping_reason(job.stopping_doubts)
    first_line = text.partition("\n")[0]
    if job.diverges and not (job.readings or job.stopping_doubts):  # the instance has passed
        return f"the code of {job.model}: {first_line}"
    where = finding.scope if finding.about in first_line else finding.title
    return f"{where}: {first_line}"


def _instance_json(job: JobResult) -> Json:
    return {
        "model": job.model,
        "instance": job.instance,
        "engine": job.engine,
        "standing": job.ci_verdict.value,
        "expected": job.expected,
        "violates": job.violates,
        "surprises": list(job.surprises),
        "problem": job.problem or None,
        "cached": job.cached,
        "result": job.document or None,
    }


def _implementation_json(job: JobResult) -> Json:
    return {
        "model": job.model,
        "implementation": job.implementation,
        "instance": job.instance,
        "engine": job.engine,
        "standing": job.ci_verdict.value,
        "expected": job.expected,
        "surprises": [*job.surprises, *job.details],
        "places": [asdict(line) for line in job.lines],
        "statements": statements_json(job.statements),
        "tested_files": list(job.tested.files),
        "readings": [reading.text for reading in job.readings],
        "problem": job.problem or None,
        "cached": job.cached,
        "result": job.document or None,
    }

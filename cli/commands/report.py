"""`quorate report`: everything that was judged, on one page for a design review."""

from __future__ import annotations

import contextlib
import functools
import os
import pickle
import shlex
import sys
import time
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import Annotated

import typer
from rich.text import Text

from ...api.catalog.configuration import (
    CiConfiguration,
    manifests_of,
    overridden,
    read_configuration,
)
from ...api.catalog.locations import relative
from ...api.catalog.manifest import MANIFEST, Manifest, ManifestError, load
from ...api.catalog.registry import find
from ...api.judging.implied import implied_manifest
from ...api.judging.project import judge_cases, judge_implementations
from ...api.judging.report_data import ReportLimits, protocol_of, without_more
from ...api.judging.revisions import GitRevision, RevisionCheckout
from ...api.judging.specs import SpecCheckJob, cases_of
from ...api.running.engines import PROVE
from ...language.base.diagnostics import SpecErrors
from ...reports.changes import Facts, changes, facts_of
from ...reports.contents import ProtocolReport, ReportContents
from ...reports.judged import JobResult
from ...reports.problems import KNOWN, assurance, problems
from ...support import programs
from ...support.errors import UsageError
from ...support.processes import ProcessDied, apart
from ...support.results import CommandResult, Status, gravest
from ...support.version import VERSION
from ..terminal.options import (
    MODEL_HELP,
    CacheOption,
    ConfigOption,
    JobsOption,
    SetOption,
    SlowOption,
    int_option,
    path_option,
    text_option,
)
from ..terminal.outputs import OutputTarget
from ..terminal.progress import ProgressDisplay
from ..terminal.screen import present
from ..terminal.status import guarded, outcome, quit_with

DEFAULT_OUT = Path("quorate-report.html")
_TRIALS = "Time per model for checks without each of its assumptions, and again for its review."


@guarded(doing="judging and replaying instances")
def command(
    models: Annotated[
        list[str] | None,
        typer.Argument(metavar="[MODEL]...", help=f"{MODEL_HELP} Default: the same as `ci`."),
    ] = None,
    set_: SetOption = None,
    out: Annotated[Path | None, path_option("FILE.html", f"Default: {DEFAULT_OUT}")] = None,
    config: ConfigOption = None,
    slow: SlowOption = None,
    workers: JobsOption = None,
    cache: CacheOption = True,
    since: Annotated[
        str | None,
        text_option("REVISION", "Also show what has changed since this commit of git."),
    ] = None,
    trials: Annotated[int, int_option(_TRIALS, 0, metavar="SECONDS")] = int(ReportLimits.trials),
) -> CommandResult[ReportContents]:
    """Write an HTML page with verdicts and step-by-step counterexamples, for a design review."""
    if models and config is None:
        configuration, folder = CiConfiguration(()), Path()
    else:
        configuration, folder = read_configuration(config)
    configuration = overridden(configuration, slow=slow, workers=workers)
    out, effort = out or DEFAULT_OUT, ReportLimits(trials=trials, slow=configuration.slow)
    about = models or (), configuration, folder, out
    return report(*about, cache=cache, since=since, effort=effort, set_=set_ or ())


def report(
    models: Sequence[str],
    configuration: CiConfiguration,
    folder: Path,
    out: Path,
    *,
    cache: bool = True,
    since: str | None = None,
    effort: ReportLimits | None = None,
    set_: Sequence[str] = (),
) -> CommandResult[ReportContents]:
    """Judge `models`, or else the configured manifests, and write the page.

    Configured paths are relative to `folder`. Raises UsageError, SpecErrors before anything is
    judged.
    """
    output = OutputTarget(str(out), "--out")
    manifests = _named(models, set_) if models else _configured(configuration, folder)
    unlisted = [one.name for one in manifests if one.path.suffix == ".py"]
    if set_ and not unlisted:
        raise UsageError("--set is for a spec without a manifest; others have [[instances]]")
    if since and unlisted:
        raise UsageError(f"--since compares instances, but {unlisted[0]} has no {MANIFEST}")
    revision = None if since is None else GitRevision.named(since)
    protocols = contents_of(manifests, configuration, effort=effort, cache=cache)
    from ...reports.html import render

    made = time.strftime("%Y-%m-%d %H:%M")
    command = shlex.join(["quorate", *sys.argv[1:]])
    contents = ReportContents(made, VERSION, command, protocols)
    if revision is not None:
        with revision.copied() as copy:
            paths = _manifests_then(copy, manifests if models else (), configuration, folder)
            before = _facts_then(copy, paths, configuration, cache)
        found = changes(before, facts_of(protocols))
        contents = replace(contents, since=revision.title, changes=found)
    written = output.write_text(render(contents))
    status = gravest([protocol.ci_verdict.status for protocol in protocols])
    told = [one.text for one in problems(protocols) if one.weight != KNOWN]
    covered = assurance(protocols)
    first, *others = told or [covered]
    result = CommandResult(status, first, "", contents, covered, contents.omissions)
    if not output.on_stdout:
        present(result, lambda _: [*others, *[Text(str(out), no_wrap=True)] * written])
    elif told or result.doubts:
        present(result, lambda _: others, sys.stderr)
    return (
        replace(result, status=Status.USAGE) if status is Status.HOLDS and not written else result
    )


def _manifests_then(
    copy: RevisionCheckout, named: Sequence[Manifest], configuration: CiConfiguration, folder: Path
) -> list[Path]:
    """The earlier manifests of the named models, or else all that the configuration matches."""
    if named:
        return [path for one in named if (path := copy.of(one.path)).is_file()]
    found = []
    for pattern in configuration.manifests:
        with contextlib.suppress(ManifestError):  # It matched nothing then.
            matches = manifests_of(replace(configuration, manifests=(pattern,)), copy.of(folder))
            found += [path for path, _ in matches]
    return list(dict.fromkeys(found))


def _facts_then(
    copy: RevisionCheckout, paths: list[Path], configuration: CiConfiguration, cache: bool
) -> Facts:
    """Judge earlier manifests in a new process, since this one has imported today's modules."""
    if not paths:
        return {}
    here, exchange = copy.of(Path()), copy.root.with_name("facts")
    here.mkdir(parents=True, exist_ok=True)
    configuration = replace(configuration, trace_dir=str(copy.root.with_name("traces")))
    exchange.write_bytes(pickle.dumps((paths, configuration, cache)))
    ran = programs.run(
        [sys.executable, "-P", "-m", __name__, str(exchange)],
        cwd=here,
        env=os.environ | {"PYTHONPATH": copy.search_path(sys.path)},
        encoding="utf-8",
    )
    if ran.returncode:
        why = ran.stderr.strip().replace(f"{copy.root}{os.sep}", "").rpartition("error: ")[2]
        raise UsageError(f"--since: that revision cannot be judged: {why}")
    found: Facts = pickle.loads(exchange.read_bytes())
    return found


def _tell_facts(exchange: Path) -> Status:
    """The other process of `_facts_then`."""
    paths, configuration, cache = pickle.loads(exchange.read_bytes())
    manifests = [load(Path(relative(str(path)))) for path in paths]
    protocols = contents_of(manifests, configuration, effort=ReportLimits(0, 0, 0), cache=cache)
    exchange.write_bytes(pickle.dumps(facts_of(protocols)))
    return Status.HOLDS


def _named(models: Sequence[str], set_: Sequence[str]) -> list[Manifest]:
    """The manifests of models, each once."""
    found: dict[tuple[Path, str], Manifest] = {}
    for name in models:
        model = find(name)
        manifest = model.manifest or implied_manifest(model, set_)
        place = Path(relative(str(manifest.path)))  # as commands are given from here
        found[place, manifest.spec] = replace(manifest, path=place)
    return list(found.values())


def _configured(configuration: CiConfiguration, folder: Path) -> list[Manifest]:
    found = []
    for _, manifest in manifests_of(configuration, folder):
        if not isinstance(manifest, Manifest):
            raise manifest
        found.append(manifest)
    return found


def contents_of(
    manifests: Sequence[Manifest],
    configuration: CiConfiguration,
    *,
    effort: ReportLimits | None = None,
    cache: bool = True,
) -> tuple[ProtocolReport, ...]:
    """The protocols, with everything that a page shows of them. Raises UsageError."""
    cases = cases_of(manifests, slow=configuration.slow)
    if not cases:
        raise UsageError("there is no instance to judge: add [[instances]] or use --slow")
    cases += [SpecCheckJob(one, one.instances[0], PROVE) for one in manifests if one.inductive]
    began = time.perf_counter()
    judged = judge_cases(cases, configuration, cache=cache)
    code = judge_implementations(manifests, judged, configuration, cache=cache, began=began)
    of_each: list[tuple[Manifest, list[JobResult]]] = [(one, []) for one in manifests]
    for case, answer in zip(cases, judged, strict=True):
        of_each[manifests.index(case.manifest)][1].append(answer)
    for manifest, answers in of_each:
        answers += [one for one in code if one.model == manifest.name]
    work = functools.partial(_shown, effort=effort or ReportLimits())
    protocols: dict[int, ProtocolReport] = {}
    with ProgressDisplay() as progress:
        for number, made in apart(work, of_each, configuration.workers or os.cpu_count() or 1):
            if isinstance(made, ProcessDied):
                made = without_more(*of_each[number], str(made))
            protocols[number] = made
            progress.say(f"{len(protocols)} of {len(manifests)} replayed: {made.name}")
    return tuple(protocols[number] for number in range(len(manifests)))


def _shown(given: tuple[Manifest, Sequence[JobResult]], effort: ReportLimits) -> ProtocolReport:
    manifest, judged = given
    try:
        return protocol_of(manifest, judged, effort)
    except (UsageError, SpecErrors) as error:
        return without_more(manifest, judged, str(error))


if __name__ == "__main__":
    quit_with(outcome(lambda: _tell_facts(Path(sys.argv[1]))))

"""Reads and judges a project as it was at a revision of git, for `--since`.

This takes a new process, since the caller has imported today's modules.
"""

from __future__ import annotations

import contextlib
import os
import pickle
import sys
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path

from quorate.language.base.diagnostics import SpecErrors
from quorate.reports.changes import facts_of
from quorate.support import programs
from quorate.support.errors import UsageError
from quorate.support.files import from_here

from ..calls import api_function
from ..catalog.configuration import CiConfiguration, configured, manifests_of
from ..catalog.manifest import Manifest, ManifestError, load
from .change.review import EarlierProject, outlines_of
from .protocols import contents_of
from .report_data import ReportLimits
from .revisions import GitRevision, RevisionCheckout

_EXCHANGE = "_QUORATE_EXCHANGE"
"""The variable that tells the new process the folder of its request and its answer."""


def project_at(
    revision: GitRevision,
    named: Sequence[Manifest],
    configuration: CiConfiguration,
    folder: Path,
    *,
    file: Path | None,
    judges: bool,
    cache: bool,
) -> EarlierProject:
    """The named models at a revision, or else all that were or are configured in `file`.

    Raises UsageError if it `judges` them, and they cannot be judged.
    """
    with revision.copied() as copy:
        with contextlib.suppress(UsageError):  # The file is new.
            if file is not None and (then := configured(copy.of(file))):
                patterns = (*then.manifests, *configuration.manifests)
                configuration = replace(configuration, manifests=patterns)
        paths = _manifests_then(copy, named, configuration, folder)
        if not paths:
            return EarlierProject()
        configuration = replace(configuration, trace_dir=str(copy.root.with_name("traces")))
        return _ask(copy, partial(_answer, paths, configuration, judges=judges, cache=cache))


def _manifests_then(
    copy: RevisionCheckout, named: Sequence[Manifest], configuration: CiConfiguration, folder: Path
) -> list[Path]:
    """The earlier manifests of the named models, or else all that the configuration matches."""
    if named:
        return [path for manifest in named if (path := copy.of(manifest.path)).is_file()]
    found = []
    for pattern in configuration.manifests:
        with contextlib.suppress(ManifestError):  # It matched nothing then.
            matches = manifests_of(replace(configuration, manifests=(pattern,)), copy.of(folder))
            found += [path for path, _ in matches]
    return list(dict.fromkeys(found))


def _ask(copy: RevisionCheckout, request: Callable[[], EarlierProject | str]) -> EarlierProject:
    """Run this module as a program in the copy, and read its answer."""
    here = copy.of(Path())
    here.mkdir(parents=True, exist_ok=True)
    request_file = copy.root.with_name("request")
    answer_file = copy.root.with_name("answer")
    request_file.write_bytes(pickle.dumps(request))
    ran = programs.run(
        [sys.executable, "-P", "-m", __name__],
        cwd=here,
        env=os.environ
        | {"PYTHONPATH": copy.search_path(sys.path), _EXCHANGE: str(copy.root.parent)},
        encoding="utf-8",
    )
    answer: EarlierProject | str
    if ran.returncode == 0 and answer_file.exists():
        answer = pickle.loads(answer_file.read_bytes())
    else:
        answer = f"its process ended with status {ran.returncode}\n{ran.stderr}".rstrip()
    if isinstance(answer, str):
        why = answer.replace(f"{copy.root}{os.sep}", "")
        raise UsageError(f"--since: that revision cannot be judged: {why}")
    for outline in answer.outlines:
        outline.problem = outline.problem.replace(f"{copy.root}{os.sep}", "")
    return answer


@api_function
def _answer(
    paths: list[Path], configuration: CiConfiguration, *, judges: bool, cache: bool
) -> EarlierProject | str:
    """The project of some manifests, or the reason why it cannot be judged."""
    project = EarlierProject()
    manifests = []
    for path in (from_here(str(path)) for path in paths):
        try:
            manifests.append(load(Path(path)))
        except ManifestError as error:
            if judges:
                return str(error)
            project.unreadable[path] = str(error)
    project.outlines = outlines_of(manifests, configuration)
    if not judges:
        return project
    effort = ReportLimits(max_states=0, seconds=0, trials=0)
    try:
        protocols = contents_of(manifests, configuration, effort=effort, cache=cache)
        return replace(project, facts=facts_of(protocols))
    except (UsageError, SpecErrors) as error:
        return str(error)


def _main(exchange: Path) -> None:
    request = pickle.loads((exchange / "request").read_bytes())
    (exchange / "answer").write_bytes(pickle.dumps(request()))


if __name__ == "__main__":
    _main(Path(os.environ[_EXCHANGE]))

"""Judges a project as it was at a revision of git, for `report --since`.

This takes a new process, since the caller has imported today's modules.
"""

from __future__ import annotations

import contextlib
import os
import pickle
import sys
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from ...language.base.diagnostics import SpecErrors
from ...reports.changes import Facts, facts_of
from ...support import programs
from ...support.errors import UsageError
from ..calls import api_function
from ..catalog.configuration import CiConfiguration, manifests_of
from ..catalog.locations import relative
from ..catalog.manifest import Manifest, ManifestError, load
from .protocols import contents_of
from .report_data import ReportLimits
from .revisions import GitRevision, RevisionCheckout

_EXCHANGE = "_QUORATE_EXCHANGE"
"""The variable that tells the new process the folder of its request and its answer."""


def facts_at(
    revision: GitRevision,
    named: Sequence[Manifest],
    configuration: CiConfiguration,
    folder: Path,
    *,
    cache: bool,
) -> Facts:
    """The facts of the named models at a revision, or else of all configured ones.

    Raises UsageError if they cannot be judged.
    """
    with revision.copied() as copy:
        paths = _manifests_then(copy, named, configuration, folder)
        return _ask(copy, paths, configuration, cache=cache) if paths else {}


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


def _ask(
    copy: RevisionCheckout, paths: list[Path], configuration: CiConfiguration, *, cache: bool
) -> Facts:
    """Run this module as a program in the copy, and read its answer."""
    here = copy.of(Path())
    here.mkdir(parents=True, exist_ok=True)
    request_file = copy.root.with_name("request")
    answer_file = copy.root.with_name("answer")
    configuration = replace(configuration, trace_dir=str(copy.root.with_name("traces")))
    request_file.write_bytes(pickle.dumps((paths, configuration, cache)))
    ran = programs.run(
        [sys.executable, "-P", "-m", __name__],
        cwd=here,
        env=os.environ
        | {"PYTHONPATH": copy.search_path(sys.path), _EXCHANGE: str(copy.root.parent)},
        encoding="utf-8",
    )
    answer: Facts | str
    if ran.returncode == 0 and answer_file.exists():
        answer = pickle.loads(answer_file.read_bytes())
    else:
        answer = f"its process ended with status {ran.returncode}\n{ran.stderr}".rstrip()
    if isinstance(answer, str):
        why = answer.replace(f"{copy.root}{os.sep}", "")
        raise UsageError(f"--since: that revision cannot be judged: {why}")
    return answer


@api_function
def _answer(paths: list[Path], configuration: CiConfiguration, *, cache: bool) -> Facts | str:
    """The facts of some manifests, or the reason why they have none."""
    effort = ReportLimits(max_states=0, seconds=0, trials=0)
    try:
        manifests = [load(Path(relative(str(path)))) for path in paths]
        return facts_of(contents_of(manifests, configuration, effort=effort, cache=cache))
    except (UsageError, SpecErrors) as error:
        return str(error)


def _main(exchange: Path) -> None:
    paths, configuration, cache = pickle.loads((exchange / "request").read_bytes())
    answer = _answer(paths, configuration, cache=cache)
    (exchange / "answer").write_bytes(pickle.dumps(answer))


if __name__ == "__main__":
    _main(Path(os.environ[_EXCHANGE]))

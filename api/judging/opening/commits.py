"""Asks git for the commit that the files of a design are from."""

from __future__ import annotations

import subprocess
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path

from quorate.harness.user_errors import is_own
from quorate.reports.contents import DesignCommit, ProtocolReport
from quorate.support import programs

from ...catalog.built_in import is_built_in
from ...catalog.manifest import Manifest

_PATIENCE = 30  # seconds for one call of git


def with_commit(
    protocol: ProtocolReport, manifest: Manifest, at_start: DesignCommit | None
) -> ProtocolReport:
    """A design with the commit that has its manifest or, if it has no manifest, its spec.

    If the repository was in another state `at_start`, the checks may have read either.
    """
    tested = [Path(file) for code in protocol.code for file in code.files]
    commit = commit_with(manifest.path, tested, [Path(file) for file in protocol.sources])
    if commit is not None and commit != at_start:
        commit = replace(at_start or commit, has_changes=True)
    return replace(protocol, commit=commit, is_built_in=is_built_in(manifest.path))


def commit_with(
    file: Path, tested: Sequence[Path] = (), sources: Sequence[Path] = ()
) -> DesignCommit | None:
    """The current commit of the repository that tracks a file.

    It has changes if a tracked file differs from it, or if one of the spec's `sources` is not
    committed, wherever it lies. A `tested` file may be a built program, so it counts only if it is
    in the repository and not ignored, or if another repository tracks it.
    """
    folder = file.resolve().parent
    head = _git(folder, "log", "-1", "--no-show-signature", "--format=%h %s")
    if not (head and _git(folder, "ls-files", "--", file.resolve().name)):
        return None
    root = Path(_git(folder, "rev-parse", "--show-toplevel") or folder).resolve()
    inside = {str(path) for path in map(Path.resolve, tested) if path.is_relative_to(root)}
    changed = _git(root, "status", "--porcelain", "--untracked-files=no")
    if changed == "" and inside:
        changed = _git(root, "ls-files", "--others", "--exclude-standard", "--", *inside)
    name, _, subject = head.partition(" ")
    outside = [path for path in tested if str(path.resolve()) not in inside]
    has_changes = changed != "" or not _are_committed(sources) or _has_edits(outside)
    return DesignCommit(name, subject, has_changes)


def _are_committed(files: Sequence[Path]) -> bool:
    """True if a commit has each of the user's files as it is, in whichever repository."""
    return all(status == "" for status in _statuses(files, "--ignored", "--untracked-files=all"))


def _has_edits(files: Sequence[Path]) -> bool:
    """True if one of the user's files differs from the commit that has it."""
    return any(_statuses(files, "--untracked-files=no"))


def _statuses(files: Sequence[Path], *options: str) -> Iterator[str | None]:
    """The status of the user's files in each of their folders; None outside a repository."""
    names = defaultdict[Path, set[str]](set)
    for file in map(Path.resolve, files):
        if file.is_file() and is_own(str(file)):
            names[file.parent].add(file.name)
    for folder, own in names.items():
        yield _git(folder, "status", "--porcelain", *options, "--", *own)


def _git(folder: Path, *words: str) -> str | None:
    """The output of a command that leaves the index alone; None if it fails."""
    command = ["git", "--no-optional-locks", "--literal-pathspecs", *words]
    try:
        ran = programs.run(command, _PATIENCE, cwd=folder, encoding="utf-8")
    except (OSError, ValueError, subprocess.TimeoutExpired):
        return None
    return None if ran.returncode else ran.stdout.strip()

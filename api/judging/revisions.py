"""Copies a project as it was at a revision of git. Its working tree and index stay untouched."""

from __future__ import annotations

import contextlib
import os
import shutil
import tempfile
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from quorate.support import programs
from quorate.support.errors import UsageError
from quorate.support.installation import PACKAGES, ROOT, TOOL_PACKAGES, is_library


@dataclass(frozen=True)
class GitRevision:
    """A commit of the repository at `root`. `title` is its short hash and its subject."""

    root: Path
    commit: str
    title: str

    @classmethod
    def named(cls, name: str) -> GitRevision:
        """The commit of that name in the current repository. Raises UsageError."""
        root = Path(_git(Path.cwd(), ["rev-parse", "--show-toplevel"])).resolve()
        wanted = ["rev-parse", "--verify", "--quiet", "--end-of-options", f"{name}^{{commit}}"]
        problem = f"git knows no revision {name!r}"
        if _git(root, ["rev-parse", "--is-shallow-repository"]) == "true":
            problem += (
                " in this shallow clone: fetch it, as with `git fetch --unshallow`, or with"
                " `fetch-depth: 0` in GitHub's checkout"
            )
        commit = _git(root, wanted, problem)
        return cls(root, commit, _git(root, ["log", "-1", "--format=%h %s", commit]))

    @contextlib.contextmanager
    def copied(self) -> Iterator[RevisionCheckout]:
        """The files of the commit, in a temporary folder."""
        with tempfile.TemporaryDirectory(prefix="quorate-since-") as name:
            scratch = Path(name).resolve()
            folder = "quorate" if self.root == ROOT else "tree"
            copy = RevisionCheckout(self.root, scratch / folder)
            index = {"GIT_INDEX_FILE": str(scratch / "index")}
            _git(self.root, ["read-tree", "--no-sparse-checkout", self.commit], **index)
            _git(self.root, ["checkout-index", "--all", f"--prefix={copy.root}/"], **index)
            if self.root == ROOT:  # Today's engines judge the models of that day.
                for folder in PACKAGES:
                    if folder in TOOL_PACKAGES or not (copy.root / folder).exists():
                        shutil.rmtree(copy.root / folder, ignore_errors=True)
                        shutil.copytree(ROOT / folder, copy.root / folder)
            yield copy


@dataclass(frozen=True)
class RevisionCheckout:
    """An earlier state, at `root`, of the repository at `original`."""

    original: Path
    root: Path

    def of(self, path: Path) -> Path:
        """The place of a file in the copy; files outside the repository are shared."""
        full = path.resolve()
        inside = full.is_relative_to(self.original) and not is_library(full)
        return self.root / full.relative_to(self.original) if inside else full

    def search_path(self, entries: Sequence[str]) -> str:
        """A PYTHONPATH on which the copy hides the project, even if that is installed."""
        if self.original == ROOT:
            return str(self.root.parent)
        own = [self.of(Path(entry)) for entry in (*entries, ".", "src") if entry]
        own += [self.root, self.root / "src"]
        inside = [path for path in own if path.is_relative_to(self.root)]
        chosen = filter(None, os.environ.get("PYTHONPATH", "").split(os.pathsep))
        shared = [path for path in map(self.of, map(Path, chosen)) if path not in inside]
        return os.pathsep.join(map(str, (*inside, *shared)))


def _git(folder: Path, words: list[str], problem: str = "", **environment: str) -> str:
    try:
        env = os.environ | environment
        ran = programs.run(["git", *words], cwd=folder, env=env, encoding="utf-8")
    except (OSError, ValueError) as error:
        raise UsageError(f"--since needs git: {error}") from None
    if ran.returncode:
        raise UsageError(f"--since: {problem or ran.stderr.strip().removeprefix('fatal: ')}")
    return ran.stdout.strip()

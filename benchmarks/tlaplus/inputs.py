"""Reads a list of public models, and takes their files from the pinned commits of clones."""

from __future__ import annotations

import re
import shlex
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path, PurePosixPath
from typing import Literal, get_args

from quorate.support import programs, toml
from quorate.support.errors import UsageError

from .models import Model

Group = Literal["long", "short", "named", "simulated", "named-simulated", "endless"]
GROUPS = get_args(Group)
LIST = Path(__file__).with_name("inputs.toml")


@dataclass(frozen=True)
class PublicInput:
    """An entry of the list. The paths begin at the root of the repository."""

    repository: str
    commit: str
    module: str
    cfg: str
    group: Group
    deadlock: bool = True

    def validate(self) -> None:
        """Raise UsageError unless the entry pins files inside one repository."""
        if not re.fullmatch(r"\w[\w-]*/\w[\w.-]*", self.repository):
            raise UsageError(f"the repository must be OWNER/NAME, not {self.repository!r}")
        if not re.fullmatch(r"[0-9a-f]{40}", self.commit):
            raise UsageError(f"the commit must be a whole hash, not {self.commit!r}")
        for path in map(PurePosixPath, (self.module, self.cfg)):
            if path.is_absolute() or ".." in path.parts:
                raise UsageError(f"{path} is no path inside the repository")

    @property
    def name(self) -> str:
        """The repository and the configuration."""
        return f"{self.repository}/{self.cfg.removesuffix('.cfg')}"


def read(path: Path) -> list[PublicInput]:
    """The entries of a list. Raises FileError."""
    rows = toml.read(path).table(["input"])["input"].rows()
    return [row.decoded(PublicInput) for row in rows]


def _git(clone: Path, *words: str) -> list[str]:
    return ["git", "-C", str(clone), *words]


def _remedy(entry: PublicInput, clone: Path) -> str | None:
    """The command that gets an entry's clone or commit, if that is missing."""
    if not (clone / ".git").exists():
        address = f"https://github.com/{entry.repository}.git"
        command = shlex.join(["git", "clone", "--no-checkout", address, str(clone)])
        return f"{command}  # there is no clone of {entry.repository}"
    if programs.run(_git(clone, "cat-file", "-e", f"{entry.commit}^{{commit}}")).returncode:
        command = shlex.join(_git(clone, "fetch", "origin", entry.commit))
        return f"{command}  # the clone of {entry.repository} lacks this commit"
    return None


def _copy(entry: PublicInput, clone: Path, path: str, target: Path) -> None:
    (target / path).parent.mkdir(parents=True, exist_ok=True)
    with (target / path).open("wb") as file:
        ran = programs.run(_git(clone, "cat-file", "blob", f"{entry.commit}:{path}"), stdout=file)
    if ran.returncode:
        raise UsageError(f"cannot read {path} of {entry.repository}: {ran.stderr.strip()}")


def _model(entry: PublicInput, clone: Path, target: Path) -> Model:
    """Write the configuration, the module and the modules beside it."""
    folder = f"{PurePosixPath(entry.module).parent}/"
    listing = programs.run(_git(clone, "ls-tree", "-z", "--name-only", entry.commit, "--", folder))
    beside = [path for path in listing.stdout.split("\0") if path.endswith(".tla")]
    for path in dict.fromkeys([entry.module, entry.cfg, *beside]):
        _copy(entry, clone, path, target)
    return Model(
        entry.name,
        target / entry.module,
        target / entry.cfg,
        deadlock=entry.deadlock,
        is_simulated=entry.group.endswith("simulated"),
        is_named=entry.group.startswith("named"),
    )


def extracted(entries: Sequence[PublicInput], clones: Path, target: Path) -> list[Model]:
    """The models, with their files below `target`. The clones' working trees play no part.

    Raises UsageError with the commands that get all missing clones and commits.
    """
    remedies = dict.fromkeys(_remedy(entry, clones / entry.repository) for entry in entries)
    if commands := list(filter(None, remedies)):
        raise UsageError(
            "\n".join(["some inputs are missing; these commands get them:", *commands])
        )
    return [
        _model(entry, clones / entry.repository, target / str(number))
        for number, entry in enumerate(entries)
    ]

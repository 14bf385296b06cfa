"""`[tool.quorate]`: the manifests and limits of `quorate ci`."""

from __future__ import annotations

import os
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path

from quorate.checkers.code.stages import stages_named
from quorate.support import toml
from quorate.support.errors import UsageError
from quorate.support.omissions.acceptances import ACCEPTED_DOUBTS, AcceptedDoubt, require_subjects

from ..folders import DEFAULT_TRACE_DIR
from .built_in import manifests_in
from .loading import PROJECT
from .manifest import Manifest, ManifestError, describes_a_model, load

_EXAMPLE = '[tool.quorate]\nmanifests = ["specs"]'
_NO_FIELDS = ACCEPTED_DOUBTS, "strict"
"""The first is decoded apart. The second, which stored projects have, decides nothing."""


@dataclass(frozen=True)
class CiConfiguration:
    """Settings of `quorate ci`.

    `manifests` are files, folders or glob patterns, relative to the configuration file. `slow`
    includes instances with `fast = false`. `workers` defaults to the number of processors.
    `time_limit` applies to each search, `code_time` to each implementation and `total_time` to the
    whole run; they are in seconds, and 0 means no limit. `max_states` applies to each instance.
    `stages`, `seed`, `fail_fast`, `quick` and `soak` are those of the campaigns on code.
    `accepted_doubts` apply to every model, beside those of its manifest.
    """

    manifests: tuple[str, ...]
    slow: bool = False
    workers: int | None = None
    time_limit: int = 300
    total_time: int = 0
    max_states: int | None = None
    trace_dir: str = str(DEFAULT_TRACE_DIR)
    code_time: int = 0
    stages: tuple[str, ...] | None = None
    seed: int = 0
    fail_fast: bool = False
    quick: bool = False
    soak: bool = False
    accepted_doubts: tuple[AcceptedDoubt, ...] = ()

    def validate(self) -> None:
        """Raise ManifestError for an invalid value."""
        if not self.manifests:
            raise ManifestError("`manifests` is empty")
        if self.workers is not None and not 1 <= self.workers <= 64:
            raise ManifestError(f"workers = {self.workers} (allowed: 1 to 64)")
        if self.max_states == 0:
            raise ManifestError("max_states = 0 (leave it out for no limit)")
        if self.seed >= 1 << 31:
            raise ManifestError(f"seed = {self.seed} (allowed: 0 to {(1 << 31) - 1})")
        if self.stages is not None:
            try:
                stages_named(self.stages)
            except UsageError as error:
                raise ManifestError(f"stages: {error}") from None


def read_configuration(file: Path | None) -> tuple[CiConfiguration, Path]:
    """Return the configuration and the folder its paths are relative to. Raises ManifestError.

    `file` defaults to the nearest `pyproject.toml`. Other files may omit the `[tool.quorate]`
    header. A folder stands for its `pyproject.toml`.
    """
    file = configuration_file(file)
    found = configured(file)
    if found is None:
        raise ManifestError(f"{file}: there is no [tool.quorate]; for example:\n{_EXAMPLE}")
    return found, file.parent


def configuration_file(given: Path | None) -> Path:
    """The file that `read_configuration` reads. Raises UsageError."""
    file = _nearest() if given is None else given
    return file / PROJECT if os.path.isfile(file / PROJECT) else file


def configured(file: Path) -> CiConfiguration | None:
    """Read the settings of `ci` from a file, if it has any. Raises ManifestError."""
    if (own := _settings(file)) is None:
        return None
    accepted = acceptances_in(own.table())
    if own.value.keys() == {ACCEPTED_DOUBTS}:  # They also serve work that has no manifest.
        return None
    own.value = {key: value for key, value in own.value.items() if key not in _NO_FIELDS}
    return replace(own.decoded(CiConfiguration), accepted_doubts=accepted)


def acceptances_in(settings: toml.TomlTable) -> tuple[AcceptedDoubt, ...]:
    """The doubts that a project's settings accept. Raises ManifestError."""
    found = []
    for row in settings.entry(ACCEPTED_DOUBTS, []).rows():
        found.append(row.decoded(AcceptedDoubt))
        require_subjects(row)
    return tuple(found)


def settings_in(file: Path) -> toml.TomlTable | None:
    """Quorate's settings in a file, if it has any, for taking single keys.

    A mistake in another key is left to the commands that read it. Raises ManifestError.
    """
    if not os.path.isfile(file) or "quorate" not in toml.text_of(file, ManifestError):
        return None
    own = _settings(file)
    return None if own is None else own.table()


def _settings(file: Path) -> toml.TomlEntry | None:
    own = toml.read(file, ManifestError)
    if file.name == PROJECT or "tool" in own.value:
        for key in ("tool", "quorate"):
            own = own.table().entry(key, None)
            if not isinstance(own.value, dict):
                return None
    return own


def _nearest() -> Path:
    here = Path.cwd()
    for folder in (here, *here.parents):
        if (file := folder / PROJECT).is_file():
            return file.relative_to(here) if folder == here else file
    raise UsageError(f"no {PROJECT} here or above, and no --config FILE; for example:\n{_EXAMPLE}")


def manifests_of(
    configuration: CiConfiguration, folder: Path
) -> Iterator[tuple[Path, Manifest | ManifestError]]:
    """Yield each configured manifest once, or the error that makes it unusable.

    Raises ManifestError for a name or pattern that matches nothing.
    """
    found: dict[Path, None] = {}
    for name in configuration.manifests:
        there = _files(folder, name)
        if not there:
            raise ManifestError(f"[tool.quorate] manifests: {name!r} matches no manifest")
        found |= dict.fromkeys(there)
    names: dict[str, Path] = {}
    for path in found:
        try:
            manifest = load(path)
            first = names.setdefault(manifest.name, path)
            if first != path:
                raise ManifestError(f"{path}: {first} has the same name, {manifest.name!r}")
            yield path, manifest
        except ManifestError as error:
            yield path, error


def _files(folder: Path, name: str) -> list[Path]:
    """Expand a file, folder or pattern. Folders and patterns skip other tools' manifests."""
    place = folder / name
    if place.is_file():
        return [place]
    try:
        found = manifests_in(place, "**") if place.is_dir() else folder.glob(name)
        return sorted(path for path in found if path.is_file() and _ours(path))
    except (ValueError, NotImplementedError):  # an absolute pattern, or none at all
        return []


def _ours(path: Path) -> bool:
    """Return True unless the file is recognisably another tool's manifest."""
    try:
        return describes_a_model(path)
    except ManifestError:
        return True


def overridden(configuration: CiConfiguration, **options: object) -> CiConfiguration:
    """Override the configuration with the options that are not None."""
    given = {name: value for name, value in options.items() if value is not None}
    return replace(configuration, **given)  # type: ignore[arg-type]

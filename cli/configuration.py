"""`[tool.quorate]`: which manifests `quorate ci` judges, and within what."""

from __future__ import annotations

import dataclasses
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from ..language.failures import UsageError
from .built_in import manifests_in
from .loading import PROJECT
from .manifest import (
    Manifest,
    ManifestError,
    describes_a_model,
    entry_of,
    load,
    read_table,
)
from .outputs import DEFAULT_TRACE_DIR

_EXAMPLE = '[tool.quorate]\nmanifests = ["specs/**/manifest.toml"]'


@dataclass(frozen=True)
class Configuration:
    """What `quorate ci` is to do.

    `manifests` are files, folders and patterns such as `specs/**/manifest.toml`, from the folder of
    the configuration. With `slow`, instances that their manifest does not call `fast` are judged
    too. `workers` is how many are judged at once, by default as many as there are processors.
    `time_limit` is for the search of each instance, `code_time` for driving each implementation and
    `total_time` for the whole run, in seconds; 0 is no limit. `max_states` is for each instance.
    `trace_dir` is where counterexamples go.
    """

    manifests: tuple[str, ...]
    slow: bool = False
    workers: int | None = None
    time_limit: int = 300
    total_time: int = 0
    max_states: int | None = None
    trace_dir: str = str(DEFAULT_TRACE_DIR)
    code_time: int = 60

    def validate(self) -> None:
        """Raise ManifestError for what cannot be meant."""
        if not self.manifests:
            raise ManifestError("`manifests` names none")
        if self.workers is not None and not 1 <= self.workers <= 64:
            raise ManifestError(f"workers = {self.workers} (allowed: 1 to 64)")
        if self.max_states == 0:
            raise ManifestError("max_states = 0 (leave it out for no limit)")


def read_configuration(file: Path | None) -> tuple[Configuration, Path]:
    """The configuration, and the folder that its paths are from.

    Without a file, it is that of the nearest `pyproject.toml`. A file of another name may have the
    keys by themselves, without `[tool.quorate]`. Raises ManifestError.
    """
    file = _nearest() if file is None else file
    found = configured(file)
    if found is None:
        raise ManifestError(f"{file}: there is no [tool.quorate]; it may begin with\n{_EXAMPLE}")
    return found, file.parent


def configured(file: Path) -> Configuration | None:
    """What a file says of Quorate; None where it says nothing. Raises ManifestError."""
    table = read_table(file)
    tool = table.get("tool", {})
    own = tool.get("quorate") if isinstance(tool, dict) else None
    if own is None and file.name != PROJECT and "tool" not in table:
        own = table
    if not isinstance(own, dict):
        return None
    entry: Configuration = entry_of(own, Configuration, f"{file}: [tool.quorate]")
    return entry


def _nearest() -> Path:
    here = Path.cwd()
    for folder in (here, *here.parents):
        if (folder / PROJECT).is_file():
            file = folder / PROJECT
            return file.relative_to(here) if folder == here else file
    raise UsageError(f"no {PROJECT} here or above, and no --config FILE; it may have\n{_EXAMPLE}")


def manifests_of(
    configuration: Configuration, folder: Path
) -> Iterator[tuple[Path, Manifest | ManifestError]]:
    """The manifests that are meant, each once; for one that cannot be used, what is wrong.

    Raises ManifestError for a name or a pattern that leads to none.
    """
    found: dict[Path, None] = {}
    for name in configuration.manifests:
        there = _files(folder, name)
        if not there:
            raise ManifestError(f"[tool.quorate] manifests: {name!r} leads to no manifest")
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
    """What a name stands for; manifests of other tools only where it is theirs alone."""
    place = folder / name
    if place.is_file():
        return [place]
    try:
        found = manifests_in(folder, f"{name}/**") if place.is_dir() else folder.glob(name)
        return sorted(path for path in found if path.is_file() and _ours(path))
    except (ValueError, NotImplementedError):  # an absolute pattern, or none at all
        return []


def _ours(path: Path) -> bool:
    """Whether a file is about a model, as far as it can be read: other tools have manifests too."""
    try:
        return describes_a_model(path)
    except ManifestError:
        return True


def changed(configuration: Configuration, **options: object) -> Configuration:
    """The configuration with the options that were given, None for those that were not."""
    given = {name: value for name, value in options.items() if value is not None}
    return dataclasses.replace(configuration, **given)  # type: ignore[arg-type]

"""Finds a project's models: its configured manifests, and the nearest ones at or above a folder."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path

from quorate.support.errors import UsageError
from quorate.support.files import relative_path
from quorate.support.installation import ROOT
from quorate.support.omissions.acceptances import AcceptedDoubt
from quorate.support.toml import TomlTable

from .built_in import manifests_in
from .configuration import acceptances_in, configured, manifests_of, settings_in
from .loading import PROJECT
from .manifest import Manifest, ManifestError, describes_a_model, load
from .model import Model


@dataclass
class ProjectManifests:
    """Manifests by model name, and the errors of unusable ones."""

    manifests: dict[str, Manifest] = field(default_factory=dict)
    problems: list[str] = field(default_factory=list)

    def add(self, path: Path, found: Manifest | UsageError) -> None:
        """Add a manifest; a duplicate name is recorded as a problem."""
        if isinstance(found, UsageError):
            self.problems.append(str(found))
            return
        first = self.manifests.setdefault(found.name, found)
        if not first.path.samefile(path):
            self.problems.append(f"{path}: {first.path} has the same name, {found.name!r}")


def project_of(folder: Path) -> ProjectManifests:
    """The project that a folder belongs to; without any manifests where it belongs to none."""
    project = ProjectManifests()
    try:
        for path, found in _configured(folder):
            project.add(path, found)
    except UsageError as error:
        project.problems.append(str(error))
    full = folder.resolve()
    for file in next(filter(None, map(manifests_in, (full, *full.parents))), ()):
        beside = Path(relative_path(file))
        try:
            if describes_a_model(beside):
                project.add(beside, load(beside))
        except ManifestError as error:
            project.add(beside, error)
    project.problems = list(dict.fromkeys(project.problems))  # Both searches may find a file.
    return project


def _configured(folder: Path) -> Iterable[tuple[Path, Manifest | ManifestError]]:
    """The manifests that the nearest `pyproject.toml` lists, as they are called from here."""
    full = folder.resolve()
    for place in (full, *full.parents):
        if (place / PROJECT).is_file():
            file = Path(relative_path(place / PROJECT))
            configuration = configured(file)
            return () if configuration is None else manifests_of(configuration, file.parent)
    return ()


def project_acceptances(model: Model | Manifest | None) -> tuple[AcceptedDoubt, ...]:
    """The doubts that the nearest `[tool.quorate]` accepts. Raises ManifestError.

    That is the one at or above the model's files, or else at or above the current folder.
    """
    settings = _nearest_settings(model)
    return () if settings is None else acceptances_in(settings)


def code_time_of(model: Model) -> int | None:
    """The `code_time` that the nearest `[tool.quorate]` sets, if it does. Raises ManifestError."""
    settings = _nearest_settings(model)
    return None if settings is None else settings.take("code_time", int, None)


def settings_file(model: Model | Manifest | None) -> Path | None:
    """The file with the nearest `[tool.quorate]`, if there is one. Raises ManifestError."""
    folders = *(_own_folder(model) if model else ()), Path.cwd()
    files = (place / PROJECT for folder in folders for place in (folder, *folder.parents))
    return next((file for file in files if settings_in(file) is not None), None)


def _nearest_settings(model: Model | Manifest | None) -> TomlTable | None:
    file = settings_file(model)
    return None if file is None else settings_in(file)


def _own_folder(model: Model | Manifest) -> list[Path]:
    """The folder of the manifest or the spec, unless the model is built in or has no file."""
    if isinstance(model, Manifest):
        files = [model.path]
    else:
        files = [model.manifest.path] if model.manifest else list(model.files[:1])
    folders = [file.resolve().parent for file in files]
    return [folder for folder in folders if not folder.is_relative_to(ROOT / "models")]

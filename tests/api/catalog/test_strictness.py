"""The project whose setting `strict` applies to a model."""

import pytest

from quorate.api.catalog.configuration import CiConfiguration
from quorate.api.catalog.manifest import ManifestError, load
from quorate.api.catalog.projects import is_strict
from quorate.api.catalog.registry import find

MANIFEST = '[model]\nname = "mine"\nextends = "two-phase-commit"\n'


def project(folder, settings):
    (folder / "specs").mkdir(parents=True)
    (folder / "pyproject.toml").write_text(f'[tool.quorate]\nmanifests = ["specs"]\n{settings}\n')
    (folder / "specs" / "manifest.toml").write_text(MANIFEST)
    return load(folder / "specs" / "manifest.toml")


def test_the_project_of_the_manifest_decides_wherever_the_command_runs(tmp_path, monkeypatch):
    strict = project(tmp_path / "strict", "strict = true")
    lenient = project(tmp_path / "lenient", "")
    monkeypatch.chdir(tmp_path / "lenient")
    assert is_strict(strict)
    assert is_strict(find(str(strict.path)))
    monkeypatch.chdir(tmp_path / "strict")
    assert not is_strict(lenient)


def test_a_built_in_model_belongs_to_the_project_of_the_current_folder(tmp_path, monkeypatch):
    project(tmp_path, "strict = true")
    assert not is_strict(find("two-phase-commit"))
    monkeypatch.chdir(tmp_path / "specs")
    assert is_strict(find("two-phase-commit"))


def test_a_configuration_overrides_the_project_only_if_it_has_the_key(tmp_path):
    manifest = project(tmp_path, "strict = true")
    assert is_strict(manifest, CiConfiguration(("specs",)))
    assert not is_strict(manifest, CiConfiguration(("specs",), strict=False))


def test_a_pyproject_of_other_tools_does_not_hide_the_setting(tmp_path):
    manifest = project(tmp_path, "strict = true")
    (tmp_path / "specs" / "pyproject.toml").write_text('[project]\ndependencies = ["quorate"]\n')
    assert is_strict(manifest)


def test_a_wrong_value_is_an_error(tmp_path):
    manifest = project(tmp_path, 'strict = "yes"')
    with pytest.raises(ManifestError, match="strict: must be true or false"):
        is_strict(manifest)

"""The project whose accepted doubts apply to a model."""

import pytest

from quorate.api.catalog.configuration import configured
from quorate.api.catalog.manifest import ManifestError, load
from quorate.api.catalog.projects import project_acceptances
from quorate.api.catalog.registry import find

MANIFEST = '[model]\nname = "mine"\nextends = "two-phase-commit"\n'
ENTRY = '[[tool.quorate.accepted_doubts]]\nkind = "no_step"\nbecause = "a stub"'


def project(folder, settings):
    (folder / "specs").mkdir(parents=True)
    (folder / "pyproject.toml").write_text(f'[tool.quorate]\nmanifests = ["specs"]\n{settings}\n')
    (folder / "specs" / "manifest.toml").write_text(MANIFEST)
    return load(folder / "specs" / "manifest.toml")


def test_the_project_of_the_manifest_decides_wherever_the_command_runs(tmp_path, monkeypatch):
    accepting = project(tmp_path / "accepting", ENTRY)
    other = project(tmp_path / "other", "")
    monkeypatch.chdir(tmp_path / "other")
    assert [entry.kind for entry in project_acceptances(accepting)] == ["no_step"]
    assert project_acceptances(find(str(accepting.path)))
    monkeypatch.chdir(tmp_path / "accepting")
    assert not project_acceptances(other)


def test_a_built_in_model_belongs_to_the_project_of_the_current_folder(tmp_path, monkeypatch):
    project(tmp_path, ENTRY)
    monkeypatch.chdir(tmp_path.parent)
    assert not project_acceptances(find("two-phase-commit"))
    monkeypatch.chdir(tmp_path / "specs")
    assert project_acceptances(find("two-phase-commit"))
    assert project_acceptances(None)


def test_a_pyproject_of_other_tools_does_not_hide_the_entries(tmp_path):
    manifest = project(tmp_path, ENTRY)
    (tmp_path / "specs" / "pyproject.toml").write_text('[project]\ndependencies = ["quorate"]\n')
    assert project_acceptances(manifest)


def test_a_wrong_entry_is_refused_at_its_line(tmp_path):
    manifest = project(tmp_path, ENTRY.replace("a stub", ""))
    with pytest.raises(ManifestError, match=r"pyproject.toml:3: .*'because' is empty"):
        project_acceptances(manifest)


@pytest.mark.parametrize("value", ['"0.4"', "true", "false"])
def test_the_key_strict_of_a_stored_project_changes_nothing(tmp_path, value):
    project(tmp_path / "old", f"strict = {value}")
    project(tmp_path / "new", "")
    assert configured(tmp_path / "old/pyproject.toml") == configured(
        tmp_path / "new/pyproject.toml"
    )

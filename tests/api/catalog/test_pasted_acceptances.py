"""Entries that are pasted into a `pyproject.toml` which has no other settings of Quorate's."""

import pytest

from quorate.api.catalog.configuration import configured
from quorate.api.catalog.manifest import ManifestError
from quorate.api.catalog.projects import project_acceptances, project_of
from quorate.cli.scaffolding.project import ProjectScaffold, configure

ENTRY = '[[tool.quorate.accepted_doubts]]\nkind = "no_step"\nbecause = "a stub"\n'


@pytest.fixture
def file(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return tmp_path / "pyproject.toml"


def test_entries_alone_need_no_manifests(file):
    file.write_text(ENTRY)
    assert not project_of(file.parent).problems
    assert [entry.kind for entry in project_acceptances(None)] == ["no_step"]


def test_other_settings_still_need_manifests(file):
    file.write_text(f"[tool.quorate]\nseed = 1\n{ENTRY}")
    with pytest.raises(ManifestError, match="'manifests' is missing"):
        configured(file)


def test_init_adds_its_settings_after_the_entries(file):
    file.write_text(ENTRY)
    plan = ProjectScaffold(file.parent)
    configure(plan, "specs")
    (added,) = plan.files
    file.write_text(ENTRY + added.text)
    found = configured(file)
    assert found.manifests == ("specs",)
    assert found.accepted_doubts


def test_an_empty_list_of_subjects_does_not_accept_all(file):
    file.write_text(f'{ENTRY}subjects = ["one"]\n')
    assert project_acceptances(None)[0].subjects == ("one",)
    file.write_text(f"{ENTRY}subjects = []\n")
    with pytest.raises(ManifestError, match="`subjects` is empty"):
        project_acceptances(None)

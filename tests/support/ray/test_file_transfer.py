"""The files that go to the machines of a cluster. No test here needs Ray."""

import subprocess
from pathlib import Path

import pytest

from quorate.support.errors import UsageError
from quorate.support.ray.file_transfer import packed


def write(folder: Path, *names: str, ignored: str = "") -> None:
    for name in names:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text("")
    (folder / ".gitignore").write_text(ignored)


def git(folder: Path, *words: str) -> None:
    subprocess.run(["git", *words], cwd=folder, check=True, capture_output=True)


def names(folder: Path) -> set[str]:
    return {Path(file).relative_to(folder).as_posix() for file in packed([folder])}


def test_what_git_ignores_stays_here(tmp_path):
    files = "new.py", "secrets.toml", "app/local_settings.py", "private/keys.py", "private/kept.txt"
    write(tmp_path, *files, ignored="secrets.toml\nlocal_*\nprivate/\n")
    git(tmp_path, "init")
    git(tmp_path, "add", "--force", "private/kept.txt")
    assert names(tmp_path) == {"new.py", "private/kept.txt"}
    assert names(tmp_path / "app") == set()


def test_a_repository_within_the_project_has_its_own_rules(tmp_path):
    write(tmp_path, "spec.py", ignored="hidden/\n")
    git(tmp_path, "init")
    for inner in (tmp_path / "library", tmp_path / "hidden"):
        write(inner, "code.py", "secrets.toml", ignored="secrets.toml\n")
        git(inner, "init")
    assert names(tmp_path) == {"spec.py", "library/code.py"}


def test_outside_a_repository_all_sources_go(tmp_path):
    write(tmp_path, "spec.py", "app/settings.toml", "notes.txt")
    assert names(tmp_path) == {"spec.py", "app/settings.toml"}


def test_nothing_goes_if_git_cannot_say_what_it_ignores(tmp_path, monkeypatch):
    write(tmp_path, "secrets.toml", ignored="secrets.toml\n")
    git(tmp_path, "init")
    monkeypatch.setenv("PATH", "")
    with pytest.raises(UsageError, match="which files git ignores"):
        packed([tmp_path])

"""`quorate init` writes a project that works, and harms none that exists."""

from __future__ import annotations

import errno
import json
import shlex
import subprocess
import sys
import tomllib
from pathlib import Path
from types import SimpleNamespace

import pytest
from ruamel.yaml import YAML

from quorate.cli.commands.table import load_command
from quorate.cli.scaffolding import project, requirement
from quorate.support.installation import ROOT
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.specs import write
from quorate.tests.depth import by_depth, when_deep

__all__ = ["intercepted_once"]


def contents(folder=Path()):
    return {str(one): one.is_file() and one.read_bytes() for one in folder.rglob("*")}


@pytest.fixture
def started(quorate, monkeypatch):
    ran = quorate("init", "my first 1.0")
    assert ran.status == 0
    assert "  cd 'my first 1.0'\n" in ran.out
    monkeypatch.chdir("my first 1.0")
    monkeypatch.setenv("QUORATE_COUNTS", by_depth("states=1,runs=0,crashes=20,schedules=20", ","))
    return ran


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "status"),
    [
        ("check election", 0),
        ("check election --flaw forgetful", 1),
        ("conform election", 0),
        *when_deep(("conform election --instance bad-network", 0)),
        *when_deep(("ci", 0), ("review election", 0), ("report election", 0), ("pytest", 0)),
    ],
)
def test_the_project_works(quorate, started, command, status):
    if command == "pytest":
        assert subprocess.run([sys.executable, "-m", command]).returncode == status
    else:
        assert quorate(*command.split()).status == status


@pytest.mark.slow
@pytest.mark.parametrize(
    ("file", "line", "command"),
    [
        ("election.py", "require(self.voted_for[server] is None)", "check election"),
        ("server.py", "await self.save(", "conform election"),
    ],
)
def test_the_mistakes_that_it_suggests_are_found(quorate, started, file, line, command):
    path = Path("specs", file)
    path.write_text("".join(one for one in path.read_text().splitlines(True) if line not in one))
    assert quorate(*command.split()).status == 1


@pytest.mark.slow
def test_the_commands_that_it_names_exist(started):
    (job,) = YAML(typ="safe").load(Path(".github/workflows/quorate.yml"))["jobs"].values()
    install, *runs = (step["run"] for step in job["steps"] if "run" in step)
    assert Path(install.split()[-1]).is_file()
    lines = [*started.out.splitlines(), *Path("specs/README.md").read_text().splitlines(), *runs]
    commands = [one.strip().split("  ")[0] for one in lines if one.strip().startswith("quorate ")]
    assert len(commands) > 10
    for _, name, *words in map(shlex.split, commands):
        load_command(name).make_context(name, words)


def test_the_manifest_names_the_schema_beside_it(quorate, started):
    marker, file = Path("specs/manifest.toml").read_text().splitlines()[0].split()
    assert marker == "#:schema"
    assert Path("specs", file).read_text() == quorate("init", "--schema").out


@pytest.mark.parametrize("own", [b"[project]\nname = 'a'", b"# a\r\n[tool.ruff]\r\n", b""])
def test_an_existing_project_keeps_what_it_has(quorate, own):
    Path("pyproject.toml").write_bytes(own)
    for name in ("README.md", ".gitignore", "tests/test_own.py"):
        write(Path(), name, "mine")
    before = contents()
    assert quorate("init").status == 0
    after = contents()
    assert after["pyproject.toml"].startswith(before.pop("pyproject.toml"))
    assert before.items() < after.items()
    table = tomllib.loads(after["pyproject.toml"].decode())
    assert table["tool"]["quorate"] == {"manifests": ["specs"]}


@pytest.mark.parametrize("own", ["[tool.quorate]\nmanifests = ['a']\n", "tool = { a = 1 }\n"])
def test_settings_that_cannot_be_extended_are_left_to_the_user(quorate, own):
    Path("pyproject.toml").write_text(own)
    assert '"specs"' in quorate("init").out
    assert Path("pyproject.toml").read_text() == own


@pytest.mark.slow
@pytest.mark.parametrize("name", ["specs/server.py", "tests", ".github", "pyproject.toml"])
def test_a_file_in_the_way_leaves_everything_as_it_was(quorate, name):
    write(Path(), name, "mine")
    before = contents()
    ran = quorate("init")
    assert (ran.status, ran.out, contents()) == (2, "", before)
    assert name in ran.err


def test_a_link_to_nowhere_is_not_followed(quorate):
    Path("specs").mkdir()
    Path("specs/server.py").symlink_to("../elsewhere")
    assert quorate("init").status == 2
    assert not Path("elsewhere").exists()


@pytest.mark.parametrize("error", [OSError(errno.EROFS, "read-only"), KeyboardInterrupt()])
def test_a_failure_at_the_last_file_takes_back_the_others(quorate, monkeypatch, error):
    Path("pyproject.toml").write_text("# mine\n")
    before = contents()
    real = project._write

    def failing(file, *others):
        if file.name == ".gitignore":
            raise error
        real(file, *others)

    monkeypatch.setattr(project, "_write", failing)
    assert quorate("init").status in (2, 3)
    assert contents() == before


def test_quorates_own_folder_is_refused(quorate):
    assert "outside" in quorate("init", ROOT / "out" / "first").err
    assert not (ROOT / "out" / "first").exists()


GIT = {"vcs": "git", "commit_id": "1"}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("recorded", "origin", "address"),
    [
        (
            {"url": "https://me:token@example.org/q", "vcs_info": GIT},
            None,
            "git+https://example.org/q@1",
        ),
        ({"url": "file:///q"}, "git@example.org:a/q.git", "git+ssh://git@example.org/a/q.git@2"),
        ({"url": "file:///q"}, "https://token@example.org/q", "git+https://example.org/q@2"),
        ({"url": "file:///q"}, "/another/clone", "file:///q"),
        ({}, None, requirement.UNKNOWN),
        ({"url": "file:///q", "vcs_info": GIT}, None, "git+file://localhost/q@1"),
        ({"url": "file://localhost/a q", "vcs_info": GIT}, None, "git+file://localhost/a%20q@1"),
        ({"url": "file:///a%20q", "vcs_info": GIT}, None, "git+file://localhost/a%20q@1"),
        ({"url": "file:///q"}, "git@example.org:a q", "git+ssh://git@example.org/a%20q@2"),
        (
            {"url": "https://example.org/all", "vcs_info": GIT, "subdirectory": "tools/q"},
            None,
            "git+https://example.org/all@1#subdirectory=tools/q",
        ),
    ],
)
def test_the_workflow_installs_quorate_from_where_it_came(
    quorate, monkeypatch, tmp_path, recorded, origin, address
):
    installed = SimpleNamespace(read_text=lambda _: json.dumps(recorded))
    monkeypatch.setattr(requirement.importlib.metadata, "distribution", lambda _: installed)
    monkeypatch.setattr(requirement, "ROOT", tmp_path)
    monkeypatch.setattr(requirement, "_git", lambda verb, *_: origin if verb == "remote" else "2")
    if origin:
        (tmp_path / ".git").mkdir()
    warned = "Quorate's repository" in quorate("init").out
    assert Path("specs/requirements.txt").read_text().endswith(f"[pytest] @ {address}\n")
    assert warned == ("example.org" not in address)

"""Models by name, where a project's manifests give them one, and files by themselves."""

from __future__ import annotations

import os
import pickle
from pathlib import Path

import pytest

from quorate.api.catalog import registry
from quorate.api.catalog.named_code import model_reference
from quorate.api.running.replay import corpus_model
from quorate.tests.cli.conftest import Quorate
from quorate.tests.cli.specs import ADAPTER, LOCK, MANIFEST, write
from quorate.tests.depth import shallow_cases

PROJECT = '[tool.quorate]\nmanifests = ["specs"]\n'
CODE = '\n[[implementations]]\nname = "real"\nadapter = "lock_adapter:Adapter"\n'
LOG = '{"event": "take", "client": "client1"}\n'


@pytest.fixture
def project(quorate: Quorate) -> Path:
    """A project with one model, `lock`; we are in its folder."""
    write(Path("specs"), "lock.py", LOCK)
    write(Path("specs"), "lock_adapter.py", ADAPTER)
    write(Path("specs"), "manifest.toml", MANIFEST + CODE)
    return write(Path(), "pyproject.toml", PROJECT).absolute().parent


@pytest.mark.slow
@shallow_cases("src/inner")
@pytest.mark.parametrize("folder", [".", "specs", "src/inner"])
def test_every_command_knows_the_names_of_a_project(
    quorate: Quorate, project: Path, folder: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    (project / folder).mkdir(parents=True, exist_ok=True)
    monkeypatch.chdir(project / folder)
    held = quorate("check", "lock", "--json", "-")
    assert held.status == 0
    assert (held.json["instance"], held.json["parameters"]["clients"]) == ("three", 3)
    found = quorate("check", "lock", "--flaw", "steal", "-v")
    assert found.status == 1
    assert found.out.splitlines()[1] == "lock mode=greedy +steal  (parameters from instance stolen)"
    assert "check again: quorate check lock --set" in found.out
    assert quorate("replay", "quorate-traces").status == 0
    assert quorate("replay", "quorate-traces", "--against", "real").status == 0
    assert quorate("conform", "lock", "--against", "real", "--set", "clients=2").status == 0
    assert quorate("list", "lock").out.startswith("lock  A lock\n")
    assert quorate("export", "lock", "--to", "tla").status == 0
    assert quorate("validate", write(Path(), "log", LOG), "--model", "lock").status == 0
    monkeypatch.chdir("/")  # a trace says which project it is of
    assert quorate("replay", project / folder / "quorate-traces").status == 0


@pytest.mark.slow
def test_a_manifest_is_enough(
    quorate: Quorate, project: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    os.remove("pyproject.toml")
    assert "unknown model 'lock'" in quorate("check", "lock").err
    monkeypatch.chdir("specs")
    assert quorate("check", "lock").status == 0
    write(Path(), "manifest.toml", "[tool]\nother = 1\n")  # of another tool
    assert quorate("check", "lock").status == 2
    assert quorate("check", "raft-votes", "--max-states", 1).status == 3


@pytest.mark.slow
def test_the_list_has_a_line_for_each_model(quorate: Quorate, project: Path) -> None:
    ran = quorate("list", "-v")
    names = [line.split()[0] for line in ran.out.splitlines() if line.startswith("  ")]
    assert (ran.status, ran.err) == (0, "")
    assert (names[0], sorted(names[1:])) == ("lock", [*registry.manifests()])
    assert "this project\n  lock  A lock\n" in ran.out
    documents = quorate("list", "--json", "-").json["models"]
    assert [one["name"] for one in documents] == ["lock", *registry.manifests()]
    assert documents[0] == quorate("list", "lock", "--json", "-").json["models"][0]


def test_what_is_wrong_with_a_manifest_is_said_where_it_matters(
    quorate: Quorate, project: Path
) -> None:
    write(Path("specs/other"), "manifest.toml", "[model\n")
    write(Path("specs/third"), "manifest.toml", MANIFEST)
    assert (quorate("check", "lock").err, quorate("list", "voting").err) == ("", "")
    missing = quorate("check", "look")
    assert "did you mean 'lock'?" in missing.err
    assert "specs/other/manifest.toml:1: not TOML" in missing.err
    listed = quorate("list")
    assert listed.status == 2
    assert "specs/third/manifest.toml: specs/manifest.toml has the same name, 'lock'" in listed.err
    assert "this project\n  lock " in listed.out
    write(Path(), "pyproject.toml", PROJECT.replace("specs", "nowhere"))
    assert "'nowhere' matches no manifest" in quorate("check", "lock").err
    assert quorate("list", "voting").status == 0


def test_a_folder_of_manifests_may_have_an_absolute_path(quorate: Quorate, project: Path) -> None:
    write(Path(), "pyproject.toml", PROJECT.replace("specs", Path("specs").resolve().as_posix()))
    assert "this project\n  lock " in quorate("list").out


ONE = "from lock import Lock, Mode\n\nclass Ours(Lock):\n    '''A lock.'''\n"


@pytest.mark.slow
def test_a_file_with_one_spec_needs_no_class(quorate: Quorate, project: Path) -> None:
    write(Path("specs"), "ours.py", ONE)  # what it imports is no second choice
    ran = quorate("check", "specs/ours.py")
    assert ran.status == 0
    assert ran.out.splitlines()[1] == "specs/ours.py:Ours"
    both = quorate("check", "specs/lock.py")
    assert (both.status, both.out) == (2, "")
    assert "specs: specs/lock.py:Lock, specs/lock.py:Other" in both.err
    write(Path("specs"), "none.py", "from lock import Lock\n")
    assert "there is none in it" in quorate("check", "specs/none.py").err
    assert "specs/nothing.py: does not exist" in quorate("check", "specs/nothing.py").err


@pytest.mark.usefixtures("project")
def test_a_projects_models_are_not_buried_under_the_built_in_ones(quorate: Quorate) -> None:
    told = quorate("check", "nothing-like-it").err
    assert "this project has: lock\n" in told
    assert "paxos" not in told


def test_a_broken_manifest_is_not_buried_under_the_built_in_models(
    quorate: Quorate, project: Path
) -> None:
    write(Path("specs"), "manifest.toml", MANIFEST.replace("title", "titel"))
    told = quorate("check", "lock").err
    assert "did you mean 'title'?" in told
    assert "unknown model 'lock'\n" in told
    assert "voting" not in told
    assert "did you mean 'voting'" in quorate("check", "votin").err


@pytest.fixture
def namesake(project: Path) -> Path:
    """The project's model has the name of a built-in one."""
    write(Path("specs"), "manifest.toml", MANIFEST.replace('"lock"', '"two-phase-commit"'))
    return project


def test_a_projects_model_goes_before_a_built_in_one(
    namesake: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert registry.find("two-phase-commit").spec_name == "Lock"
    assert registry.registered()[0]["two-phase-commit"].spec == "lock:Lock"
    monkeypatch.chdir(namesake.parent)
    assert registry.find("two-phase-commit").spec_name != "Lock"


@pytest.mark.usefixtures("namesake")
def test_namesakes_are_found_again_by_their_traces_and_by_workers() -> None:
    trace = Path("some.itf.json")
    own = registry.find("two-phase-commit")
    built_in = model_reference("two-phase-commit", trace).load()
    assert built_in.spec is not own.spec
    assert corpus_model("corpus:two-phase-commit").spec is built_in.spec
    assert built_in.name in registry.registered()[0]
    for model in (own, built_in):
        assert model_reference(model.name, trace).load().spec is model.spec
        assert pickle.loads(pickle.dumps(model)).manifest.title == model.manifest.title

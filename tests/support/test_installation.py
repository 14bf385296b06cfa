"""A file has the same owner wherever Python and Quorate are installed."""

import os
import re
import runpy
import shutil
import subprocess
import sys
import sysconfig
from types import ModuleType
from typing import NamedTuple

import pytest

from quorate.api.cache.digests import identity
from quorate.language.base.sources import is_library_module
from quorate.support import installation
from quorate.support.installation import PACKAGES, RELEASES, ROOT, Owner, file_owner, is_library
from quorate.tests.depth import when_deep


class Layout(NamedTuple):
    """The folder that the library is `imported` from, the one that sysconfig has `named`, links."""

    imported: str
    named: str
    packages: str
    links: tuple[tuple[str, str], ...] = ()


FRAMEWORK = "Frameworks/Python.framework/Versions/3.13/lib/python3.13"
KEG = "homebrew/Cellar/python@3.13/3.13.1"
UV = "uv/python/cpython-3.13.1-macos-aarch64-none"
UV_MINOR = "uv/python/cpython-3.13-macos-aarch64-none"
CONDA = "miniconda3/envs/demo/lib/python3.13"
PYENV = ".pyenv/versions/3.13.1"
LAYOUTS = {
    "Homebrew": Layout(
        imported=f"{KEG}/{FRAMEWORK}",
        named=f"homebrew/opt/python@3.13/{FRAMEWORK}",
        packages="homebrew/lib/python3.13/site-packages",
        links=(("homebrew/opt/python@3.13", KEG),),
    ),
    "uv": Layout(
        imported=f"{UV_MINOR}/lib/python3.13",
        named=f"{UV_MINOR}/lib/python3.13",
        packages="uv/tools/quorate-protocol-checker/lib/python3.13/site-packages",
        links=((UV_MINOR, UV),),
    ),
    "conda": Layout(imported=CONDA, named=CONDA, packages=f"{CONDA}/site-packages"),
    "pyenv": Layout(
        imported=f"{PYENV}/lib/python3.13",
        named=f"{PYENV}/lib/python3.13",
        packages=".pyenv/versions/demo/lib/python3.13/site-packages",
        links=((".pyenv/versions/demo", f"{PYENV}/envs/demo"),),
    ),
    "Debian": Layout("usr/lib/python3.13", "usr/lib/python3.13", "usr/lib/python3/dist-packages"),
}


@pytest.mark.parametrize("layout", LAYOUTS.values(), ids=LAYOUTS)
def test_each_file_of_a_layout_has_its_owner(layout, tmp_path, monkeypatch):
    for link, target in layout.links:
        (tmp_path / target).mkdir(parents=True)
        (tmp_path / link).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / link).symlink_to(tmp_path / target)
    copy = tmp_path / layout.packages / "quorate/support/installation.py"
    copy.parent.mkdir(parents=True)
    shutil.copy(installation.__file__, copy)
    with monkeypatch.context() as patch:
        patch.setattr(os, "__file__", str(tmp_path / layout.imported / "os.py"))
        patch.setattr(sysconfig, "get_path", lambda _: str(tmp_path / layout.named))
        there = runpy.run_path(str(copy))
    owners = {
        f"{layout.imported}/asyncio/base_events.py": "PYTHON",
        f"{layout.imported}/lib-dynload/_json.so": "PYTHON",
        f"{layout.named}/threading.py": "PYTHON",
        f"{layout.packages}/redis/client.py": "PACKAGE",
        f"{layout.packages}/quorate_extras/api/more.py": "PACKAGE",
        "project/.venv/lib/python3.13/site-packages/six.py": "PACKAGE",
        f"cache/packages/{RELEASES}/pysyncobj-0.3.11/pysyncobj/node.py": "PACKAGE",
        f"{layout.packages}/quorate/harness/replay.py": "QUORATE",
        f"{layout.imported}-projects/server.py": "USER",
        "my-packages/server.py": "USER",
        "quorate/api/server.py": "USER",
    }
    for name, owner in owners.items():
        for file in (tmp_path / name, (tmp_path / name).resolve()):
            assert there["file_owner"](str(file)).name == owner, file
            assert there["is_library"](file) == (owner != "USER"), file


def test_the_files_of_this_process_have_their_owners():
    assert file_owner(re.__file__) is Owner.PYTHON
    assert file_owner(os.makedirs.__code__.co_filename) is Owner.PYTHON
    assert file_owner(pytest.__file__) is Owner.PACKAGE
    assert file_owner(installation.__file__) is Owner.QUORATE
    assert file_owner(ROOT / "models") is Owner.QUORATE
    assert file_owner(ROOT / "examples/outbox/service.py") is Owner.USER
    assert not is_library(ROOT / "models/raft/spec.py")


def loaded(monkeypatch, file):
    module = ModuleType("ledger")
    module.__file__ = str(file)
    monkeypatch.setitem(sys.modules, "ledger", module)
    return module


@pytest.mark.parametrize(("folder", "expected"), [("my-packages", False), ("site-packages", True)])
def test_the_language_tells_a_library_by_its_folder(folder, expected, tmp_path, monkeypatch):
    loaded(monkeypatch, tmp_path / folder / "ledger.py")
    assert is_library_module("ledger") == expected


def test_a_release_that_was_installed_again_with_other_code_shares_no_verdict(
    tmp_path, monkeypatch
):
    file = tmp_path / RELEASES / "ledger-1" / "ledger.py"
    file.parent.mkdir(parents=True)
    digests = set()
    for fee in (1, 2):
        file.write_text(f"FEE = {fee}\n", encoding="utf-8")
        module = loaded(monkeypatch, file)
        module.FEE = fee
        digests.add(identity((module,), installed=True))
    assert len(digests - {None}) == 2


@pytest.mark.slow
def test_no_other_module_guesses_the_owner_of_a_file():
    guess = re.compile(r'-packages" (not )?in|sysconfig\.get_path\((?!"purelib")|\bos\.__file__')
    files = (file for package in PACKAGES for file in (ROOT / package).rglob("*.py"))
    guessing = [file.name for file in files if guess.search(file.read_text(encoding="utf-8"))]
    assert guessing == ["installation.py"]


HOMEBREW = """
import os
import sys

link = os.path.join(os.path.dirname(__file__), "opt")
if not os.path.islink(link):
    os.symlink(sys.base_prefix, link)
sys.base_prefix = sys.base_exec_prefix = link
"""
TALLY = """
import threading


def wrong():
    box = {"n": 0}

    def add():
        with threading.Lock():
            seen = box["n"]
            box["n"] = seen + 1

    threads = [threading.Thread(target=add) for _ in range(2)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert box["n"] == 2
"""


@pytest.fixture
def with_homebrew(tmp_path):
    """Runs a command in a Python whose prefix is a link, which its imports do not go through."""
    site = tmp_path / "site"
    site.mkdir()
    (site / "sitecustomize.py").write_text(HOMEBREW)
    path = os.pathsep.join(filter(None, [str(site), os.environ.get("PYTHONPATH")]))

    def run(*words, folder=""):
        command = [sys.executable, "-m", "quorate.cli.main", *words]
        environment = os.environ | {"PYTHONPATH": path}
        return subprocess.run(
            command, cwd=tmp_path / folder, env=environment, capture_output=True, text=True
        )

    return run


@pytest.mark.slow
def test_a_race_shows_no_line_of_homebrews_python(with_homebrew, tmp_path):
    (tmp_path / "tally.py").write_text(TALLY)
    ran = with_homebrew("interleave", "tally.py:wrong", "--seed", "1", "--workers", "1")
    assert ran.returncode == 1, ran.stderr
    assert set(re.findall(r"(\w+\.py):\d", ran.stdout)) == {"tally.py"}


@pytest.mark.slow
@pytest.mark.parametrize(
    "words", [("conform", "election", "--stages", "transitions"), *when_deep(("ci",))]
)
def test_a_new_project_passes_in_homebrews_python(words, with_homebrew):
    with_homebrew("init", "election")
    ran = with_homebrew(*words, folder="election")
    assert ran.returncode == 0, ran.stdout + ran.stderr
    assert re.search(r"lines +\d+ of \d\d", ran.stdout)

"""Type checkers find a fresh clone as `quorate`, whatever its folder is called."""

import shutil
import subprocess
import sys
import tomllib

import pytest

from quorate.support.installation import ROOT

# The class arrives under a relative and an absolute name, and the last line has a real mistake.
USER = """\
from quorate.language.lamps import Lamp as Absolute

from ...language.lamps import Lamp

right: Lamp = Absolute()
wrong: int = Lamp()
"""
SOURCES = {
    "language/__init__.py": "",
    "language/lamps.py": "class Lamp: ...\n",
    "models/__init__.py": "",
    "models/room/__init__.py": "",
    "models/room/spec.py": USER,
}


def clone(folder):
    """Write the settings of the repository, with a few small modules in place of its source."""
    shutil.copytree(ROOT / "tools/packaging", folder / "tools/packaging")
    for name in ("pyproject.toml", "__init__.pyi"):
        shutil.copy(ROOT / name, folder)
    for name, text in SOURCES.items():
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_text(text, encoding="utf-8")
    return folder


@pytest.fixture(scope="module")
def mypy_cache(tmp_path_factory):
    """Most of mypy's time goes to the standard library."""
    return tmp_path_factory.mktemp("mypy")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "inside", "path"),
    [
        ("quorate", ".", "models/room/spec.py"),
        ("my-clone", ".", "models/room/spec.py"),
        ("my-clone", "models/room", "spec.py"),
        ("my-clone", ".", "."),
    ],
)
def test_mypy_checks_a_path(tmp_path, mypy_cache, name, inside, path):
    folder = clone(tmp_path / name) / inside
    # Without PYTHONPATH, which may take away calls that mypy was compiled to expect.
    command = [sys.executable, "-E", "-m", "mypy", "--cache-dir", mypy_cache, path]
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True)
    errors = [line for line in done.stdout.splitlines() if ": error: " in line]
    assert len(errors) == 1, done.stdout + done.stderr
    assert "spec.py:6: error: Incompatible types in assignment" in errors[0]


@pytest.mark.parametrize("name", ["quorate", "my-clone"])
def test_the_paths_of_pyright_lead_to_this_clone_before_its_neighbour(tmp_path, name):
    folder = clone(tmp_path / name)
    (tmp_path / "quorate").mkdir(exist_ok=True)
    program = "import checkout_links; checkout_links.make_links()"
    subprocess.run([sys.executable, "-c", program], cwd=folder / "tools/packaging", check=True)
    settings = tomllib.loads((folder / "pyproject.toml").read_text(encoding="utf-8"))
    candidates = [folder / path / "quorate" for path in settings["tool"]["pyright"]["extraPaths"]]
    first = next(package for package in candidates if package.exists())
    assert first.samefile(folder)
    assert first.is_symlink() == (name != "quorate")

"""What a wheel has and lacks, and the types that mypy finds in an installed Quorate."""

import glob
import inspect
import os
import re
import shutil
import subprocess
import sys
import tomllib
import venv
import zipfile
from fnmatch import fnmatch
from pathlib import Path

import pytest

from quorate.cli.manual.public import PUBLIC, public_names
from quorate.support.installation import PACKAGES, ROOT
from quorate.tests.depth import when_deep

# The build's own setuptools is not in this environment, so the tests pack the files in its place.
BUILD = """
import sys, types
setuptools = types.ModuleType("setuptools")
setuptools.build_meta = setuptools
setuptools.build_wheel = setuptools.build_editable = lambda *_: "quorate.whl"
sys.modules["setuptools"] = sys.modules["setuptools.build_meta"] = setuptools
sys.path.insert(0, sys.argv[1])
import build_backend
getattr(build_backend, sys.argv[2])(".")
"""
# Type checkers are meant to see these as Python's collections, or with their type arguments.
TYPED_DIFFERENTLY = {"Map", "Nodes", "OrderedNodes", "Seq", "Set", "AcceptorEvent"}


def build(hook, folder):
    command = [sys.executable, "-c", BUILD, ROOT / "tools/packaging", hook]
    subprocess.run(command, cwd=folder, check=True)


def editable(site):
    with zipfile.ZipFile(site / "quorate.whl", "w") as archive:
        archive.writestr("quorate.dist-info/RECORD", "")
    build("build_editable", site)
    shutil.unpack_archive(site / "quorate.whl", site, "zip")
    assert (site / "quorate.dist-info/RECORD").read_text("utf-8").startswith("quorate_typing.pth,")


def packed_files():
    """The files that the patterns of `pyproject.toml` select, matched as setuptools does."""
    settings = tomllib.loads((ROOT / "pyproject.toml").read_text("utf-8"))["tool"]["setuptools"]
    excluded = settings["exclude-package-data"]["quorate"]
    for pattern in ("*.py", *settings["package-data"]["quorate"]):
        for name in glob.glob(pattern, root_dir=ROOT, recursive=True):
            if (ROOT / name).is_file() and not any(fnmatch(name, x) for x in excluded):
                yield name


def wheel(site):
    for name in packed_files():
        copy = site / "quorate" / name
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(ROOT / name, copy)


@pytest.mark.slow
def test_a_wheel_has_the_product_and_nothing_for_maintainers():
    files = set(map(Path, packed_files()))
    folders = {file.parts[0] for file in files if len(file.parts) > 1}
    assert folders == {*PACKAGES, "benchmarks", "docs", "examples", "tests"}
    assert "tools" not in folders
    assert {file.suffix for file in files if file.parts[0] == "benchmarks"} == {".md"}
    assert [file for file in files if file.parts[0] == "tests" and file.match("test_*.py")] == []
    assert {file for file in files if file.suffix == ".pyi"} == {Path("__init__.pyi")}

    patterns = "py.typed", "*.md", "checkers/**/*.bc", "traces/corpus/*/*.json"
    needed = {file.relative_to(ROOT) for pattern in patterns for file in ROOT.glob(pattern)}
    assert needed - files == set()


@pytest.mark.parametrize("folder", ["lib", "bdist.linux-x86_64/wheel"])
def test_a_wheel_has_nothing_of_an_earlier_build(tmp_path, folder):
    stale = tmp_path / "build" / folder / "quorate/gone.py"
    stale.parent.mkdir(parents=True)
    stale.touch()
    build("build_wheel", tmp_path)
    assert not stale.exists()


def test_the_folder_of_the_backend_does_not_hide_the_package_of_its_name():
    command = [sys.executable, "-c", "import packaging.version"]
    subprocess.run(command, cwd=ROOT / "tools", check=True)


@pytest.mark.slow
def test_a_wheel_has_the_manual_and_the_projects_that_it_shows(tmp_path):
    wheel(tmp_path)
    package = tmp_path / "quorate"
    program = "from quorate.cli.main import main; main()"
    command = [sys.executable, "-c", program, "manual"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, encoding="utf-8")
    assert f"Markdown files in {package.resolve() / 'docs'}\n" in done.stdout, done.stderr

    for page, entry in ("api", "### `check`"), ("flaws", "`quorate check raft --instance "):
        done = subprocess.run([*command, page], cwd=tmp_path, capture_output=True, encoding="utf-8")
        assert entry in done.stdout, done.stderr

    linked = set()
    for page in ROOT.glob("docs/**/*.md"):
        links = re.findall(r"\]\(([\w./-]+)[#)]", page.read_text(encoding="utf-8"))
        linked.update((page.parent / link).resolve() for link in [page.name, *links])
    names = [file.relative_to(ROOT) for file in linked if file.is_file()]
    assert len(names) > 50
    assert [name for name in names if not (package / name).exists()] == []


def imports():
    for group in PUBLIC.values():
        for module in group:
            yield module.path, *public_names(module)


def program():
    """Yield a line for each import, which reveals its type and that of what it gives when run."""
    yield "from quorate import api; reveal_type(api.check)"
    for number, (module, *names) in enumerate(imports()):
        yield f"import quorate.{module}"
        for name in names:
            alias = f"{name}_{number}"
            line = f"from quorate.{module} import {name} as {alias}"
            scope = {}
            exec(line, scope)
            thing = scope[alias]
            line += f"; reveal_type({alias})"
            is_definition = inspect.isclass(thing) or inspect.isfunction(thing)
            if is_definition and name not in TYPED_DIFFERENTLY:
                home = thing.__module__
                if home.startswith("quorate.") and thing.__qualname__ in vars(sys.modules[home]):
                    line += f"; import {home} as of_{alias}"
                    line += f"; reveal_type(of_{alias}.{thing.__qualname__})"
            yield line


@pytest.mark.slow
@pytest.mark.parametrize("install", [editable, *when_deep(wheel)])
def test_an_import_has_the_type_of_what_it_gives(install, tmp_path):
    venv.create(tmp_path / "venv", symlinks=True)
    install(next(tmp_path.glob("venv/lib/*/site-packages")))
    lines = list(program())
    (tmp_path / "user.py").write_text("\n".join(lines), encoding="utf-8")
    command = [sys.executable, "-m", "mypy", "--strict", "--cache-dir", os.devnull]
    command += ["--python-executable", "venv/bin/python", "user.py"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == 0, "\n".join(re.findall(".*: error: .*", done.stdout)) + done.stderr

    revealed = {}
    for number, kind in re.findall(r':(\d+): note: Revealed type is "(.*)"', done.stdout):
        revealed.setdefault(lines[int(number) - 1], set()).add(kind)
    assert list(revealed) == [line for line in lines if "reveal_type" in line]
    wrong = [
        f"{line}: {kinds}" for line, kinds in revealed.items() if len(kinds) > 1 or "Any" in kinds
    ]
    assert not wrong, "\n".join(wrong)

"""The repository keeps its own rules, and each rule can fail."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from quorate.tests.meta import repository

ROOT = Path(__file__).parents[2]

Rule = Callable[[Path], list[str]]
RULES: list[Rule] = [
    repository.layering,
    repository.layering_in_strings,
    repository.import_style,
    repository.plain_engine,
    repository.roles_apart,
    repository.handlers,
    repository.circles,
    repository.one_way,
    repository.folders,
    repository.claims,
    repository.sizes,
    repository.assignments,
    repository.packages,
    repository.dependencies,
    repository.public_names,
    repository.dead_modules,
    repository.machine_paths,
    repository.deadlines,
    repository.stops,
    repository.one_of_each,
    repository.one_seam,
]

PROJECT = """
[project]
dependencies = ["numba>=1"]
[project.scripts]
quorate = "quorate.cli.main:main"
"""


@pytest.mark.parametrize("rule", RULES, ids=lambda rule: rule.__name__)
def test_the_repository_keeps_the_rule(rule: Rule) -> None:
    complaints = rule(ROOT)
    assert not complaints, "\n".join(complaints)


@pytest.fixture
def tree(tmp_path: Path) -> Path:
    """A small repository that keeps every rule."""
    write(tmp_path, "pyproject.toml", PROJECT)
    write(tmp_path, "language/__init__.py", '"""The language."""\n')
    write(tmp_path, "language/words.py", "import numba\n")
    write(tmp_path, "language/py.typed", "")
    write(tmp_path, "cli/__init__.py", '"""The command."""\n')
    write(tmp_path, "cli/main.py", "from quorate.language import words\nfrom . import f\n")
    write(tmp_path, "cli/py.typed", "")
    return tmp_path


def write(root: Path, name: str, text: str) -> None:
    """Put a file into a made-up repository."""
    path = root / name
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, encoding="utf-8")


def test_the_made_up_repository_keeps_every_rule(tree: Path) -> None:
    assert {rule.__name__: rule(tree) for rule in RULES} == {r.__name__: [] for r in RULES}


@pytest.mark.parametrize(
    ("rule", "name", "text", "complaint"),
    [
        (repository.layering, "language/x.py", "from ..cli import main\n", "may not import cli"),
        (repository.layering, "language/x.py", "from .. import cli\n", "may not import cli"),
        (repository.layering, "language/a/x.py", "from ...models import y\n", "import models"),
        (repository.layering, "language/x.py", "from quorate.cli import m\n", "may not import cli"),
        (repository.layering, "language/x.py", "from quorate import cli\n", "may not import cli"),
        (repository.layering, "cli/x.py", "from quorate.tools import demo\n", "import tools"),
        (repository.layering, "cli/x.py", "import quorate.tests.depth\n", "import tests"),
        (repository.layering_in_strings, "cli/x.py", "run('-m quorate.tools.demo')", "tools"),
        (repository.import_style, "models/x.py", "from quorate.language import y\n", "relatively"),
        (repository.import_style, "cli/x.py", "from ..language import y\n", "x.py:1: write"),
        (repository.import_style, "cli/a/b/c/x.py", "from ....main import y\n", "x.py:1: write"),
        (repository.circles, "language/words.py", "from quorate.cli.main import f\n", "cli.main"),
        (repository.layering, "checkers/x.py", "from ..models import y\n", "import models"),
        (repository.layering, "checkers/x.py", "def f():\n  from .. import models\n", "models"),
        (repository.layering, "implementations/a/x.py", "import numba\n", "standard library"),
        (repository.layering, "implementations/a/x.py", "from ...traces import t\n", "traces"),
        (repository.layering, "implementations/a/adapter.py", "from ...cli import m\n", "cli"),
        (repository.layering, "implementations/a/x.py", "from .adapter import m\n", "adapters"),
        (repository.plain_engine, "language/cpython/x.py", "from ..ir import y\n", "language.ir"),
        (repository.circles, "cli/__init__.py", "def f():\n  from . import main\n", "cli.main"),
        (repository.handlers, "language/compiler/build/x.py", "from . import y\n", "build.y"),
        (repository.handlers, "language/x.py", "from .compiler.extensions import y\n", "hook"),
        (repository.roles_apart, "checkers/code/x.py", "import quorate.traces.display", "x.py:1"),
        (repository.one_seam, "cli/x.py", "if not model.classes:\n  pass", "x.py:1: give"),
        (repository.claims, "models/x.py", "class S:\n    @invariant\n    def f(): 1", "x.py:2"),
        (repository.claims, "models/x.py", "    # Lemmas\n    # Steps\n    @eventually", "x.py:3"),
        (
            repository.layering,
            "harness/sessions/x.py",
            "from ...models import m\n",
            "models",
        ),
        (
            repository.layering,
            "harness/sessions/x.py",
            "from ...implementations import r\n",
            "may not",
        ),
        (repository.layering, "runtime/storage/x.py", "import numba\n", "standard library"),
        (repository.layering, "utils/x.py", "", "not in the table"),
        (repository.sizes, "language/x.py", "x = 1\n" * 801, "801 lines"),
        (repository.assignments, "cli/x.py", "a, b = 1, 2\n", "x.py:1: write one"),
        (repository.assignments, "cli/x.py", "if a:\n  a, b = (\n    b,\n    0,\n  )", "x.py:2"),
        (repository.packages, "models/__init__.py", "", "models: has no py.typed"),
        (repository.packages, "cli/deep/x.py", "", "no __init__.py"),
        (repository.dependencies, "language/x.py", "import networkx\n", "not declared: networkx"),
        (repository.dependencies, "language/words.py", "", "not imported: numba"),
        (repository.public_names, "cli/__init__.py", "", "says nothing"),
        (repository.public_names, "cli/__init__.py", '"""C."""\nimport a\n', "no __all__"),
        (repository.public_names, "cli/__init__.py", '"""C."""\n__all__ = ["a"]\n', "not there"),
        (
            repository.public_names,
            "cli/__init__.py",
            f'"""C."""\n__all__ = {[f"n{i}" for i in range(21)]}\n',
            "21 public names",
        ),
        (repository.dead_modules, "language/unused.py", "", "nothing uses it"),
        (repository.dead_modules, "cli/main.py", "", "words.py: nothing uses it"),
        (repository.machine_paths, "docs/x.md", "see /" + "home/me/x\n", "docs/x.md:1"),
        (repository.one_of_each, "cli/x.py", "import tomllib\n", "x.py:1: use support/toml"),
        (repository.one_of_each, "cli/x.py", "'did you mean'\n", "support/suggestions"),
        (repository.one_of_each, "cli/x.py", "subprocess.Popen([])\n", "support/programs"),
        (repository.one_of_each, "cli/x.py", "multiprocessing.Process()\n", "support/lifeline"),
        (repository.one_of_each, "cli/x.py", "from signal import setitimer\n", "support/watchdog"),
        (repository.one_of_each, "cli/x.py", "threading.Timer(1, stop)\n", "support/watchdog"),
        (repository.one_of_each, "cli/x.py", "api.PyThreadState_SetAsyncExc\n", "support/watchdog"),
        (repository.one_of_each, "cli/x.py", "\nimport fcntl\n", "x.py:2: use support/system"),
        (repository.one_of_each, "api/x.py", "os.cpu_count()\n", "support/system"),
        (repository.one_of_each, "api/x.py", "os.waitpid(child, 0)\n", "support/system"),
        (repository.one_of_each, "checkers/x.py", "mmap.mmap(-1, 8)\n", "support/system"),
        (repository.deadlines, "cli/x.py", "end = time.monotonic() + 5\n", "x.py:1"),
        (repository.deadlines, "cli/x.py", "late = perf_counter() - began > 5\n", "x.py:1"),
        (repository.deadlines, "cli/x.py", "\nlate = end < time.time()\n", "x.py:2"),
        (repository.stops, "api/x.py", "result.reason == INTERRUPTED\n", "x.py:1: ask"),
        (repository.stops, "api/x.py", "reason in (NO_START, other)\n", "x.py:1: ask"),
        (repository.stops, "api/x.py", "INTERRUPTION in omissions\n", "x.py:1: ask"),
        (repository.stops, "api/x.py", "reason == Stop.at(kind)\n", "x.py:1: ask"),
        (repository.stops, "api/x.py", "'memory limit' in reason\n", "x.py:1: ask"),
        (repository.stops, "api/x.py", "reason.startswith('interrupted')\n", "x.py:1: ask"),
        (repository.stops, "api/x.py", "why = 'the time limit was reached'\n", "`Stop.at`"),
    ],
)
def test_a_breach_is_found(tree: Path, rule: Rule, name: str, text: str, complaint: str) -> None:
    write(tree, name, text)
    assert complaint in "\n".join(rule(tree))


@pytest.mark.parametrize(
    "text",
    [
        'CODE = "from quorate.cli.main import main; main()"',
        'CODE = f"import quorate.cli.{name}"',
        'CODE = "from quorate import cli"',
        'run([python, "-m", "quorate.cli"])',
        'system("python -m quorate.cli")',
        'import_module("..cli.main", __package__)',
    ],
)
def test_an_import_in_a_string_is_found(tree: Path, text: str) -> None:
    write(tree, "tools/x.py", text)
    write(tree, "api/x.py", text)
    assert repository.layering_in_strings(tree) == ["api/x.py:1: api may not import cli"]


def test_a_docstring_or_advice_is_no_import(tree: Path) -> None:
    write(tree, "language/x.py", '"""See python -m quorate.cli."""\nx = "use `quorate.api.check`"')
    assert repository.layering_in_strings(tree) == []


@pytest.mark.parametrize(
    "text", ["a, b = b, a", "a.x, b[0] = b[0], a.x + 1", "a, b = f(1, 2)", "a, b = *c, 1"]
)
def test_a_swap_or_an_unpacking_may_stay_on_one_line(tree: Path, text: str) -> None:
    write(tree, "cli/x.py", text)
    assert repository.assignments(tree) == []


def test_the_language_has_no_circle_either(tree: Path) -> None:
    write(tree, "language/words.py", "from . import more\n")
    write(tree, "language/more.py", "if TYPE_CHECKING:\n    from .words import Word\n")
    assert repository.circles(tree) == ["circle: quorate.language.more, quorate.language.words"]


def test_packages_can_form_a_circle_though_their_modules_do_not(tree: Path) -> None:
    write(tree, "cli/a/high.py", "from ..b import middle\n")
    write(tree, "cli/b/middle.py", "")
    write(tree, "cli/a/low.py", "")
    assert repository.one_way(tree) == []
    write(tree, "cli/b/middle.py", "from ..a.low import f\n")
    assert repository.circles(tree) == []
    assert repository.one_way(tree) == ["circle: quorate.cli.a, quorate.cli.b"]


def test_a_folder_has_at_most_25_modules(tree: Path) -> None:
    for number in range(25):
        write(tree, f"tests/test_{number}.py", "")
    assert repository.folders(tree) == []
    write(tree, "tests/conftest.py", "")
    assert repository.folders(tree) == ["tests: 26 modules, at most 25"]


@pytest.mark.parametrize(
    ("code", "part", "limit"),
    [("PLR0915", "    step()\n", 50), ("PLR0912", "    if step():\n        step()\n", 20)],
    ids=["statements", "branches"],
)
def test_the_linter_bounds_a_function(code: str, part: str, limit: int) -> None:
    def lint(parts: int) -> subprocess.CompletedProcess[str]:
        command = [sys.executable, "-m", "ruff", "check", "--output-format=json"]
        command += ["--stdin-filename", "language/x.py"]
        source = '"""A module."""\n\n\ndef _long(step):\n' + part * parts
        return subprocess.run(command, input=source, cwd=ROOT, capture_output=True, text=True)

    assert lint(limit).returncode == 0
    assert code in lint(limit + 1).stdout


def test_what_only_the_type_checker_sees_is_no_dependency(tree: Path) -> None:
    guarded = "from typing import TYPE_CHECKING\nif TYPE_CHECKING:\n    import networkx\n"
    write(tree, "language/x.py", guarded)
    assert repository.dependencies(tree) == []
    write(tree, "language/x.py", guarded.replace("networkx", "quorate.cli.main"))
    assert "may not import cli" in "\n".join(repository.layering(tree))


def test_what_tests_and_manifests_name_is_in_use(tree: Path) -> None:
    write(tree, "models/m/spec.py", "")
    write(tree, "language/extra.py", "")
    assert len(repository.dead_modules(tree)) == 2
    write(tree, "models/m/manifest.toml", 'spec = "spec:M"\n')
    write(tree, "tests/test_extra.py", "from quorate.language.extra import x\n")
    assert repository.dead_modules(tree) == []

"""`pytest --changed REF` runs the tests that changes since REF can affect, nearest first.

A test is affected through imports, through its folder, or by naming an affected model or page.
"""

import re
import subprocess
import time
from pathlib import Path

import networkx
import pytest

from quorate.api.catalog import registry
from quorate.api.catalog.built_in import CODE_PACKAGES
from quorate.tests.cli.documents import EXAMPLE
from quorate.tests.meta.repository import imports_of, module_name, python_files

ROOT = Path(__file__).parents[1]
OUT_OF_TIME = "affected, but not started in time: run `make test`, or give more SECONDS"
FAR = 9
ANY_MODEL = object()  # stands for the tests that loop over all manifests
PROTOCOLS = [ROOT / "models", *(ROOT / one for one in CODE_PACKAGES), ROOT / "traces/corpus"]


def changed_since(reference):
    commands = (
        ["diff", "--name-only", "--no-renames", reference, "--"],
        ["ls-files", "-o", "--exclude-standard"],
    )
    runs = [
        subprocess.run(["git", *one], cwd=ROOT, capture_output=True, text=True) for one in commands
    ]
    if any(run.returncode for run in runs):
        raise pytest.UsageError(f"--changed {reference}: {runs[0].stderr.strip()}")
    return [ROOT / line for run in runs for line in run.stdout.splitlines()]


def influences(changed=()):
    """Build the graph in which a file or a model's name points to what depends on it."""
    sources = {path: path.read_text(encoding="utf-8") for path in python_files(ROOT)}
    deleted = [path for path in changed if path.suffix == ".py" and not path.exists()]
    files = {f"quorate.{module_name(ROOT, path)}": path for path in (*deleted, *sources)}
    pages = {path.name: path for path in ROOT.glob("docs/**/*.md")}
    graph = networkx.DiGraph([(ANY_MODEL, ROOT / "tests/corpus/test_flaw_table.py")])
    for path, text in sources.items():
        graph.add_edges_from(
            (files[one.target], path)
            for one in imports_of(ROOT, path)
            if one.target in files and not one.typing
        )
        named = re.findall(r'["/]([\w-]+\.md)"', text)
        graph.add_edges_from((pages[one], path) for one in named if one in pages)
    texts = {path: text for path, text in sources.items() if path.name.startswith("test_")}
    for name, manifest in registry.manifests().items():
        room = f"models.{manifest.path.parent.name}"
        targets = [
            f"{room}.{one}" for one in (manifest.spec, manifest.flawed, *manifest.invariants)
        ]
        targets += [f"invariants.{one}" for one in manifest.invariants]
        targets += [
            f"{top}.{one.adapter}" for top in CODE_PACKAGES for one in manifest.implementations
        ]
        spec, flawed, *rest = (files.get(f"quorate.{one.partition(':')[0]}") for one in targets)
        traces = (ROOT / "traces" / "corpus" / name).glob("*")
        survivors = manifest.path.with_name("survivors.toml")
        graph.add_edges_from((one, name) for one in (spec, survivors, *rest, *traces) if one)
        graph.add_edge(name, ANY_MODEL)
        graph.add_edges_from(((one, spec) for one in (manifest.path, flawed) if one), weight=0)
        graph.add_edges_from(
            ((name, path) for path in texts if f'"{name}"' in texts[path]), weight=FAR
        )
    return graph


def neighbours(graph, path):
    """List the test files that belong to a file by its kind or folder."""
    if path.suffix == ".md":
        pages = [*ROOT.glob("tests/docs/test_*.py")]
        examples = graph[ROOT / "tests/cli/documents.py"]
        return [*pages, *examples] if path in EXAMPLE else pages
    if path.name.startswith("test_"):
        return [path]
    mirror = ROOT / "tests" / path.parent.relative_to(ROOT)
    if any(path.is_relative_to(one) for one in PROTOCOLS):  # never those of other protocols
        return [] if path in graph else [*mirror.rglob("test_*.py")]
    folders = path.parents if path.is_relative_to(ROOT / "tests") else (mirror, *mirror.parents)
    return next(tests for one in folders if (tests := [*one.rglob("test_*.py")]))


def distances(graph, changed):
    """Map each affected file and model to its distance from the nearest change."""
    sources = {path for path in changed if path in graph}
    found = networkx.multi_source_dijkstra_path_length(graph, sources) if sources else {}
    for path in changed:
        # Among the neighbours, its namesake comes first, then those that import the change.
        for one in (*neighbours(graph, path), ROOT / "tests/meta/test_repository.py"):
            found[one] = 0 if one.name == f"test_{path.name}" else min(found.get(one, 2), 2)
    return found


class Affected:
    def __init__(self, reference, seconds):
        self.deadline = time.monotonic() + seconds
        self.reference = reference
        self.changed = changed_since(reference)

    def pytest_collection_modifyitems(self, items):
        found = distances(influences(self.changed), self.changed)

        def distance(item):
            model = item.name.partition("[")[2].rstrip("]").partition("/")[0]
            loops = not model and {"manifests", "MANIFESTS"} & {*item.function.__code__.co_names}
            keys = (item.path, ANY_MODEL if loops else model)
            return min((found[key] for key in keys if key in found), default=None)

        items[:] = sorted((item for item in items if distance(item) is not None), key=distance)

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_setup(self):
        if time.monotonic() > self.deadline:
            pytest.skip(OUT_OF_TIME)

    def pytest_terminal_summary(self, terminalreporter):
        terminalreporter.write_line(
            f"files changed since {self.reference}: {len(self.changed)}; "
            "not run: mypy, and tests with no link to them by import, folder or name"
        )

    def pytest_sessionfinish(self, session):
        if session.exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED:
            session.exitstatus = pytest.ExitCode.OK

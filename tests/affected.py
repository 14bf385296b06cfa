"""`pytest --changed REF` runs the tests that changes since REF can affect, nearest first.

A test is affected through imports, through its folder, or by naming an affected model.
"""

import subprocess
import time
from pathlib import Path

import networkx
import pytest

from quorate.cli import registry
from quorate.tests.meta.repository import imports_of, module_name, python_files

ROOT = Path(__file__).parents[1]
OUT_OF_TIME = "affected, but not started in time: run `make test`, or give more SECONDS"
FAR = 9


def changed_since(reference):
    commands = (["diff", "--name-only", reference, "--"], ["ls-files", "-o", "--exclude-standard"])
    runs = [
        subprocess.run(["git", *one], cwd=ROOT, capture_output=True, text=True) for one in commands
    ]
    if any(run.returncode for run in runs):
        raise pytest.UsageError(f"--changed {reference}: {runs[0].stderr.strip()}")
    return [ROOT / line for run in runs for line in run.stdout.splitlines()]


def influences():
    """Build the graph in which a file or a model's name points to what depends on it."""
    files = {f"quorate.{module_name(ROOT, path)}": path for path in python_files(ROOT)}
    graph = networkx.DiGraph()
    for path in files.values():
        graph.add_edges_from(
            (files[one.target], path) for one in imports_of(ROOT, path) if one.target in files
        )
    texts = {path: path.read_text(encoding="utf-8") for path in ROOT.glob("tests/**/test_*.py")}
    for name, manifest in registry.manifests().items():
        room = f"models.{manifest.path.parent.name}"
        targets = [
            f"{room}.{one}" for one in (manifest.spec, manifest.flawed, *manifest.invariants)
        ]
        targets += [f"invariants.{one}" for one in manifest.invariants]
        targets += [f"implementations.{one.adapter}" for one in manifest.implementations]
        spec, flawed, *rest = (files.get(f"quorate.{one.partition(':')[0]}") for one in targets)
        traces = (ROOT / "traces" / "corpus" / name).glob("*")
        graph.add_edges_from((one, name) for one in (spec, *rest, *traces) if one)
        graph.add_edges_from(((one, spec) for one in (manifest.path, flawed) if one), weight=0)
        graph.add_edges_from(
            ((name, path) for path in texts if f'"{name}"' in texts[path]), weight=FAR
        )
    return graph


def distances(graph, changed):
    """Map each affected file and model to its distance from the nearest change."""
    sources = {path for path in changed if path in graph}
    found = networkx.multi_source_dijkstra_path_length(graph, sources) if sources else {}
    for path in changed:
        folder = path.parent.relative_to(ROOT)
        if path.suffix == ".md":
            near = [*ROOT.glob("tests/docs/test_*.py"), *graph[ROOT / "tests/cli/documents.py"]]
        elif path.name.startswith("test_"):
            near = [path]
        else:
            mirror = ROOT / folder if folder.parts[:1] == ("tests",) else ROOT / "tests" / folder
            near = next(
                one for one in (mirror, *mirror.parents) if any(one.rglob("test_*.py"))
            ).rglob("test_*.py")
        # Among the tests of its folder, those that import a change come first.
        if path.parts[len(ROOT.parts)] not in ("models", "implementations") or path not in graph:
            found |= {one: min(found.get(one, 2), 2) for one in near}
    return found


class Affected:
    def __init__(self, reference, seconds):
        self.deadline = time.monotonic() + seconds
        self.reference = reference

    def pytest_collection_modifyitems(self, items):
        found = distances(influences(), changed_since(self.reference))

        def distance(item):
            model = item.name.partition("[")[2].rstrip("]").partition("/")[0]
            return min((found[key] for key in (item.path, model) if key in found), default=None)

        items[:] = sorted((item for item in items if distance(item) is not None), key=distance)

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_setup(self):
        if time.monotonic() > self.deadline:
            pytest.skip(OUT_OF_TIME)

    def pytest_sessionfinish(self, session):
        if session.exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED:
            session.exitstatus = pytest.ExitCode.OK

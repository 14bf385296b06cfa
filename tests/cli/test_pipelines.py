"""`docs/ci.md` and the workflows are executed as they stand there."""

from __future__ import annotations

import shlex
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from ruamel.yaml import YAML

from quorate.cli import testing  # noqa: F401 - else the inner run imports it, and forgets it
from quorate.tests.cli.conftest import Quorate
from quorate.tests.cli.documents import OUTPUTS, ROOT, block
from quorate.tests.cli.specs import write
from quorate.tests.docs.test_pages import same

pytestmark = pytest.mark.slow

pytest_plugins = "pytester"

CI = ROOT / "docs/ci.md"


def put_project(folder: Path) -> None:
    """The manual's model, as the documents want it."""
    write(folder, "pyproject.toml", block("file", "pyproject.toml", CI)[1])
    write(folder, "specs/lease.py", block("spec")[1])
    for name in ("manifest.toml", "my_adapter.py", "lock_server.py"):
        write(folder, f"specs/{name}", block("file", name)[1])


@pytest.fixture
def project(quorate: Quorate, monkeypatch: pytest.MonkeyPatch) -> Quorate:
    """The command, run in that project and outside any CI environment."""
    for name in ("GITHUB_ACTIONS", "GITHUB_STEP_SUMMARY"):
        monkeypatch.delenv(name, raising=False)
    put_project(Path())
    return quorate


def test_the_output_in_the_document(project: Quorate, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("COLUMNS")
    monkeypatch.setenv("QUORATE_COUNTS", "runs=6")
    words, output = block("output", "ci", CI)
    ran = project(words, "--no-cache")
    assert ran.status == 0
    assert same(output, ran.out)


def strings(item: Any) -> Iterator[str]:
    """All texts in a document."""
    if isinstance(item, str):
        yield item
    elif isinstance(item, dict | list):
        for inner in item.values() if isinstance(item, dict) else item:
            yield from strings(inner)


def expanded(line: str, **variables: str) -> list[str]:
    """The words that a shell makes of a command."""
    return subprocess.check_output(
        ["/bin/sh", "-c", f"echo {line}"], env=variables, text=True
    ).split()


def run_commands(quorate: Quorate, lines: list[str]) -> None:
    """Run those that are ours; the others are `pip`, and come first."""
    assert [shlex.split(line)[0] for line in lines] == ["python", "quorate"]
    assert quorate(*expanded(lines[-1])[1:]).status == 0


def test_the_workflow_for_github(project: Quorate) -> None:
    workflow = YAML(typ="safe").load(ROOT / "docs/ci/github.yml")
    assert {"name", "on", "permissions", "jobs"} == set(workflow)
    assert workflow["permissions"] == {"contents": "read"}
    (job,) = workflow["jobs"].values()
    steps = job["steps"]
    assert all(("run" in step) != ("uses" in step) for step in steps)
    assert all("@v" in step["uses"] for step in steps if "uses" in step)
    run_commands(project, [step["run"] for step in steps if "run" in step])
    given = {step["uses"].partition("@")[0]: step.get("with") for step in steps if "uses" in step}
    assert Path(given["github/codeql-action/upload-sarif"]["sarif_file"]).is_file()
    for path in given["actions/upload-artifact"]["path"].split():
        assert Path(path).exists()
    (judges,) = [step for step in steps if "BASE" in step.get("env", ())]
    assert expanded(judges["run"], BASE="HEAD^")[-1] == "--since=HEAD^"
    assert given["actions/checkout"]["fetch-depth"] == 2
    (uploads,) = [step for step in steps if "upload-sarif" in step.get("uses", "")]
    assert "!github.event.repository.private" in uploads["if"]
    restored = given["actions/cache/restore"]
    kept = given["actions/cache/save"]
    assert restored["path"] == kept["path"] == job["env"]["QUORATE_CACHE"]
    assert restored["key"] == kept["key"]
    (saves,) = [step for step in steps if "cache/save" in step.get("uses", "")]
    assert saves["if"] == "always()"


def test_the_workflow_for_gitlab(project: Quorate) -> None:
    (job,) = YAML(typ="safe").load(ROOT / "docs/ci/gitlab.yml").values()
    run_commands(project, job["script"])
    for path in (*job["artifacts"]["paths"], job["artifacts"]["reports"]["junit"]):
        assert Path(path).exists()
    (kept,) = job["cache"]["paths"]
    assert job["variables"]["QUORATE_CACHE"] == f"$CI_PROJECT_DIR/{kept}"
    assert job["cache"]["when"] == "always"


def test_the_tests_in_the_document(pytester: pytest.Pytester) -> None:
    put_project(pytester.path)
    write(pytester.path, *block("file", "test_specs.py", CI))
    name, output = block("output", document=OUTPUTS)
    patience = "def test_patience(check_spec):\n    check_spec('specs/lease.py:Lease', "
    write(pytester.path, name, f"{patience}parameters={{'clients': 3}}, flaws=['impatient'])\n")
    result = pytester.runpytest_inprocess("--import-mode=importlib")
    result.assert_outcomes(passed=6, failed=1)
    result.stdout.fnmatch_lines(lines_of(output))


def test_the_difference_in_the_document(pytester: pytest.Pytester) -> None:
    put_project(pytester.path)
    server = pytester.path / "specs/lock_server.py"
    server.write_text(server.read_text().replace("if self.owner == client:", "if False:"))
    name, output = block("output", "test_code.py", OUTPUTS)
    tests = block("file", "test_specs.py", CI)[1]
    write(pytester.path, name, tests[tests.index("def test_the_code_does") :])
    result = pytester.runpytest_inprocess("--import-mode=importlib")
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(lines_of(output))


def lines_of(output: str) -> list[str]:
    """The lines of a document's output, as patterns."""
    return [line.replace("[", "[[]") for line in output.splitlines() if line]

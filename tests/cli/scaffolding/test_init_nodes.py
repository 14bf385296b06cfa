"""`quorate init --nodes` writes a Raft that builds and passes, and whose mistakes are found."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from quorate.cli.scaffolding.languages import LANGUAGES
from quorate.tests.cli.specs import write
from quorate.tests.depth import by_depth, when_deep

pytestmark = pytest.mark.slow

PROGRAMS = ["javascript", *when_deep("go", "rust", "java")]
# Each prints a log, and then fails with a text that JSON must escape.
PANICS = {
    "python": r'print("a log"); raise ValueError("no \"vote\" \\ \u00e9")',
    "javascript": r'console.log("a log"); throw new Error("no \"vote\" \\ \u00e9");',
    "go": r'println("a log"); panic("no \"vote\" \\ \u00e9")',
    "rust": r'eprintln!("a log"); assert!(!granted, "no \"vote\" \\ \u{e9}");',
    "java": r'System.out.println("a log"); assert !granted : "no \"vote\" \\ \u00e9";',
}
# A file, the beginning of its start function, and work that fails when it has ended.
WORK = {
    "javascript": ("glue.mjs", "constructor(context", 'context.work(() => { throw "written"; });'),
    "go": ("glue.go", "func start(", 'context.Work(func() { panic("written") })'),
    "rust": ("src/main.rs", "fn start(", 'context.work(|_| panic!("written"));'),
    "java": ("Glue.java", "void start(", 'work(() -> { throw new Exception("written"); });'),
}
FEW_RUNS = """
[[tool.quorate.accepted_doubts]]
kind = "unreached_witness"
because = "A few runs miss some witnesses."
"""
REGISTER_WRITTEN = r"(this\.|self\.|r\.)?register = (value|entry)[^;\n]*"


def require(*tools):
    for tool in tools:
        if not shutil.which(tool):
            pytest.skip(f"{tool} is not installed")


@pytest.fixture
def raft(quorate, monkeypatch, language):
    """The file with the Raft of a new project, which is the current folder."""
    monkeypatch.setenv("PATH", "/usr/bin", prepend=os.pathsep)  # Debian's are the oldest tools.
    monkeypatch.setenv("GOPROXY", "off")
    monkeypatch.setenv("CARGO_NET_OFFLINE", "true")
    require(*LANGUAGES[language].tools)
    assert quorate("init", "--nodes", language, "my raft 1.0").status == 0
    monkeypatch.chdir("my raft 1.0")
    return Path("specs", LANGUAGES[language].raft)


def replace(file, pattern, code):
    text, count = re.subn(pattern, lambda _: code, file.read_text())
    assert count == 1
    file.write_text(text)


def replace_the_readmes_line(code):
    readme = Path("specs/README.md").read_text()
    file, words = re.search(r"In `(.+?)`, delete the line with `(.+?)`", readme).groups()
    replace(Path("specs", file), rf"\S.*{words}.*", code)


@pytest.mark.parametrize("language", ["python", *PROGRAMS])
def test_the_project_passes(quorate, raft):
    replace(Path("specs/manifest.toml"), "runs = 100", by_depth("runs = 6", "runs = 100"))
    with Path("pyproject.toml").open("a") as settings:
        settings.write("code_time = 86400\n")
    ran = quorate("ci")
    assert ran.status == 0, ran.out + ran.err


@pytest.mark.parametrize("language", ["python-full"])
def test_the_full_project_passes_with_each_kind_of_change(quorate, raft):
    for manifest in Path("specs").glob("*manifest.toml"):
        replace(manifest, "runs = 100", by_depth("runs = 4", "runs = 100"))
    with Path("pyproject.toml").open("a") as settings:
        settings.write("code_time = 86400\n")
        settings.write(by_depth(FEW_RUNS, ""))
    ran = quorate("ci")
    assert ran.status == 0, ran.out + ran.err
    assert all(name in ran.out for name in ("server", "single", "joint"))


@pytest.mark.parametrize("language", ["python-full"])
@pytest.mark.parametrize(
    ("against", "pattern", "code", "claim"),
    [
        ("joint", r"(?<=for voters in self.configuration)\)", "[:1])", "ByQuorum"),
        *when_deep(
            ("single", "if self.commit_index < self.first_own_index", "if False", "AfterOwnCommit"),
            ("single", r"self._configuration_at\(index\)", "self.configuration", "SnapshotHas"),
        ),
    ],
)
def test_a_mistake_in_a_change_is_found(quorate, raft, against, pattern, code, claim):
    replace(raft, pattern, code)
    ran = quorate("conform", "my-raft-members", "--against", against, "--runs", 100, "--fail-fast")
    assert ran.status == 1
    assert claim in ran.out


@pytest.mark.parametrize("language", [*PROGRAMS, *when_deep("python", "python-full")])
def test_the_readmes_mistake_is_found(quorate, raft):
    replace_the_readmes_line("")
    ran = quorate("conform", "my-raft", "--runs", by_depth(20, 100))
    assert ran.status == 1
    assert "LeaderCompleteness is broken" in ran.out


@pytest.mark.parametrize("language", [*PROGRAMS, *when_deep("python")])
def test_a_panic_is_a_finding(quorate, raft, language):
    replace_the_readmes_line(PANICS[language])
    ran = quorate("conform", "my-raft", "--runs", 2)
    assert ran.status == 1
    assert 'no "vote" \\ é' in ran.out
    assert raft.name in ran.out


@pytest.mark.parametrize("language", PROGRAMS)
def test_work_ends_in_a_later_event(quorate, raft, language):
    name, start, work = WORK[language]
    glue = Path("specs", name)
    (line,) = re.findall(rf"{re.escape(start)}.*", glue.read_text())
    replace(glue, re.escape(line), line + work)
    ran = quorate("conform", "my-raft", "--runs", 1)
    assert (ran.status, "written" in ran.out, "done(server1, work 1)" in ran.out) == (1, True, True)


@pytest.mark.parametrize("language", ["javascript"])
def test_an_event_includes_the_promises_that_it_does_not_await(raft):
    Path("specs/glue.mjs").write_text(
        'import { serve } from "./quorate.mjs";\n'
        "await serve((context) => {\n"
        "  let turns = 0;\n"
        '  (async () => { while (turns < 50) await turns++; context.send("b", "late"); })();\n'
        "  return { state: () => ({ turns }) };\n"
        "});"
    )
    lines = '{"type":"reset","nodes":["a","b"]}\n{"type":"start","node":"a"}\n'
    answers = subprocess.check_output(["node", "specs/glue.mjs"], input=lines, text=True)
    assert '"state":{"turns":50},"send":[{"to":"b","message":"late"}]' in answers


@pytest.mark.parametrize("language", [*PROGRAMS, *when_deep("python")])
def test_answers_are_checked(quorate, raft, language):
    replace(raft, REGISTER_WRITTEN, "pass" if language == "python" else "")
    ran = quorate("conform", "my-raft", "--runs", 6)
    assert ran.status == 1
    assert "linearizable" in ran.out


@pytest.mark.parametrize("language", ["python"])
@pytest.mark.parametrize("option", ["--setup-plan", *when_deep("--verbose")])
def test_the_python_project_has_a_test(raft, option):
    subprocess.run([sys.executable, "-m", "pytest", option], check=True)


@pytest.mark.parametrize(
    ("language", "command"),
    [("go", "gofmt -l ."), ("rust", "rustfmt --check --edition 2021 src/main.rs")],
)
def test_the_sources_are_formatted(raft, command):
    words = command.split()
    require(words[0])
    assert subprocess.check_output(words, cwd="specs", text=True) == ""


@pytest.mark.parametrize(
    ("language", "tool"),
    [("go", "go"), ("rust", "cargo"), ("java", "javac"), ("javascript", "node")],
)
def test_a_missing_toolchain_is_named(quorate, monkeypatch, tmp_path, language, tool):
    monkeypatch.setenv("PATH", str(tmp_path))
    assert f"{tool} is not on the PATH" in quorate("init", "--nodes", language).out
    ran = quorate("conform", "my-raft")
    assert ran.status == 2
    assert ran.err.count(f"{tool} is not on the PATH") == 1


@pytest.mark.parametrize(
    ("words", "message"),
    [
        ("--nodes cobol", "javascript"),
        ("--nodes go --schema", "takes no --nodes"),
        ("--nodes go", "`quorate init --nodes go FOLDER`"),
    ],
)
def test_a_refused_call_writes_nothing(quorate, words, message):
    write(Path(), "specs/go.mod", "mine")
    ran = quorate("init", *words.split())
    assert ran.status == 2
    assert message in ran.err
    assert sorted(map(str, Path().rglob("*"))) == ["specs", "specs/go.mod"]

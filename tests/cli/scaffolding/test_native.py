"""`quorate init --language` writes a test that builds and passes, and that finds mistakes.

The service is that of `examples/names`. The folder `names` has it in the other languages.
"""

import os
import re
import shutil
import subprocess
import sys
from itertools import product
from pathlib import Path

import pytest

from quorate.benchmarks.mistakes.planting import EXAMPLES, apply_patch
from quorate.cli.scaffolding.native.plan import LANGUAGES
from quorate.tests.cli.scaffolding.test_init_nodes import require
from quorate.tests.cli.specs import write
from quorate.tests.depth import by_depth, when_deep
from quorate.tests.harness.programs.test_steps import SPEC as LOCK

pytestmark = pytest.mark.slow

EXAMPLE = EXAMPLES / "names"
SERVICES = Path(__file__).with_name("names")
EVERY = ["go", *when_deep("rust", "java", "typescript")]
OTHERS = EVERY[1:]
SPEC = "spec/Names.tla"
GLUE = {
    "go": "names_quorate_test.go",
    "rust": "src/names_quorate.rs",
    "java": "src/test/java/names/NamesQuorateTest.java",
    "typescript": "names.quorate.mts",
}
OFFLINE = {
    ".cargo/config.toml": '[source.crates-io]\nreplace-with = "debian"\n'
    '[source.debian]\ndirectory = "/usr/share/cargo/registry"\n',
    ".mvn/maven.config": "-o\n-Dmaven.repo.local=/usr/share/maven-repo\n"
    "-Dsurefire.version=2.22.3\n",
}
LINTERS = {
    "go": ['test -z "$(gofmt -l .)"', "go vet ./...", *when_deep("GOOS=darwin go vet ./...")],
    "rust": [
        "rustfmt --check --edition 2021 quorate/names/actions.rs quorate/steps.rs",
        "cargo clippy --tests -- -D warnings",
    ],
    "java": [
        "javac -Xlint:all,-path -Werror -d target -cp $JARS src/test/java/quorate/*",
        "checkstyle -c /google_checks.xml src/test/java/quorate > log && ! grep WARN log",
    ],
    "typescript": ["tsc -p quorate/names --noEmit"],
}
JARS = "gson", "junit-jupiter-api", "apiguardian-api", "opentest4j", "junit-platform-commons"
RELEASE = "Release(name, user string) error {"
GO_MISTAKES = {
    "panic": (RELEASE, RELEASE + 'panic("no release") // the panic'),
    "hang": (RELEASE, RELEASE + "<-make(chan int) // the hang"),
    "death": (RELEASE, RELEASE + 'go func() { panic("no release") }(); select {} // the death'),
    "race": ("r.mutex.Lock()\n\tdefer r.mutex.Unlock()\n\tif _,", "if _,"),
    "two sections": (
        "return r.record(name, user)",
        "r.mutex.Unlock(); r.mutex.Lock(); return r.record(name, user)",
    ),
    "data race": ("Compact() error {", "Compact() error { fmt.Print(len(r.owners))"),
}
ONLY_SAVED = "only the saved runs were tested"


def shell(command, **variables):
    ran = subprocess.run(
        ["sh", "-c", command],
        env=os.environ | variables,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
    return ran.returncode, ran.stdout


def edit(name, old, new):
    text = Path(name).read_text()
    assert old in text
    Path(name).write_text(text.replace(old, new))


@pytest.fixture
def service(quorate, monkeypatch, tmp_path_factory, language):
    """A folder with the code and its spec, and the folder that has the finished glue."""
    monkeypatch.setenv("PATH", str(Path(sys.executable).parent), prepend=os.pathsep)
    monkeypatch.setenv("GOPROXY", "off")
    monkeypatch.setenv("CARGO_TARGET_DIR", str(tmp_path_factory.getbasetemp() / "cargo"))
    monkeypatch.setenv("QUORATE_COUNTS", by_depth("runs=2,crashes=30,schedules=10", ","))
    require(LANGUAGES[language].tool)
    Path("../pyproject.toml").unlink()
    source = EXAMPLE if language == "go" else SERVICES / language
    others = Path(GLUE[language]).name, "manifest.toml", "pyproject.toml", "quorate"
    shutil.copytree(source, ".", ignore=shutil.ignore_patterns(*others), dirs_exist_ok=True)
    shutil.copytree(EXAMPLE / "spec", "spec", ignore=lambda *_: others, dirs_exist_ok=True)
    for name, text in OFFLINE.items():
        write(Path(), name, text)
    return source


@pytest.fixture
def command(quorate, service, language):
    """The command that runs the test, after the steps of the guide."""
    ran = quorate("init", SPEC, "--language", language)
    assert ran.status == 0, ran
    shutil.copy(service / GLUE[language], GLUE[language])
    manifest = Path("spec/Names.manifest.toml")
    text = re.sub("# no_value.*", 'no_value = ["Nobody"]', manifest.read_text())
    manifest.write_text(text.replace("# grow", "grow"))
    assert quorate("init", SPEC, "--renew").status == 0
    return re.search(r"run the campaign:\n +(.*)", ran.out)[1]


@pytest.mark.parametrize("language", EVERY)
@pytest.mark.parametrize("runner", ["quorate ci --workers 1", *when_deep("its own")])
def test_right_code_passes(command, runner):
    runner = command if runner == "its own" else runner
    status, output = shell(runner)
    assert (status, ONLY_SAVED in output) == (0, False), output


@pytest.mark.parametrize("language", EVERY)
def test_with_quorate_off_the_test_says_that_only_the_saved_runs_ran(command):
    status, output = shell(command, QUORATE="")
    assert (status, ONLY_SAVED in output) == (0, True), output
    assert shell(command, QUORATE="no-such-program")[0]


@pytest.mark.parametrize("language", EVERY)
def test_a_pipeline_fails_without_quorate_unless_it_asks_for_the_saved_runs(command, monkeypatch):
    folders = os.environ["PATH"].split(os.pathsep)
    others = [folder for folder in folders if not shutil.which("quorate", path=folder)]
    monkeypatch.setenv("PATH", os.pathsep.join(others))
    monkeypatch.delenv("QUORATE", raising=False)
    status, output = shell(command, CI="")
    assert (status, ONLY_SAVED in output) == (0, True), output
    status, output = shell(command, CI="true")
    assert (bool(status), "Quorate is not on the PATH" in output) == (True, True), output
    assert shell(command, CI="true", QUORATE="")[0] == 0


@pytest.mark.parametrize("language", EVERY)
def test_the_generated_files_are_clean(command, language):
    require(*{"rust": ["rustfmt", "cargo-clippy"], "java": ["checkstyle"]}.get(language, []))
    jars = ":".join(f"/usr/share/java/{name}.jar" for name in JARS)
    status, output = shell(" && ".join(LINTERS[language]), JARS=jars)
    assert status == 0, output


@pytest.mark.parametrize("language", EVERY)
@pytest.mark.parametrize("spec", ["lock.py", *when_deep(SPEC)])
def test_unfinished_glue_builds_and_fails(quorate, service, language, spec):
    Path("lock.py").write_text(LOCK)
    ran = quorate("init", spec, "--language", language)
    assert ran.status == 0, ran
    status, output = shell(re.search(r"run the campaign:\n +(.*)", ran.out)[1], QUORATE="")
    assert status
    assert "cover_01" in output, output


ODD_SPEC = r"""---- MODULE Odd ----
CONSTANT Key
VARIABLES marks, flags, none, text
Init == /\ marks = [n \in {1, 2} |-> 0] /\ flags = [b \in BOOLEAN |-> b] /\ none = <<>>
        /\ text = "éééééééééééééééééééééé"
Weigh(w) == UNCHANGED <<marks, flags, none, text>>
Next == \E w \in [Key -> {0}] : Weigh(w)
===="""
ODD_STATE = {"marks": '{"1":0,"2":0}', "flags": '{"false":false,"true":true}', "none": "{}"}
FROM_JSON = {
    "go": "quorate.Decode[any]([]byte(`{}`))",
    "java": 'com.google.gson.JsonParser.parseString("""\n{}""")',
}


def shown_as(language, ran, values):
    """Finish the glue of the odd spec with some expressions, and replay the saved runs."""
    glue = Path(re.search(r"(\S+) +the glue,", ran.out)[1])
    stub = {"go": "return nil", "rust": "Ok(()),"}.get(language, "")
    text = re.sub(r"(panic\(|todo!|throw new).*", stub, glue.read_text())
    text = text.replace("clock = true", "clock = false")  # Java's needs code that takes its timers.
    for name, value in values.items():
        unknown = rf'({name}"?[:,] +)(quorate.Ignore|ignore\(\)|IGNORE)'
        text, count = re.subn(unknown, rf"\g<1>{value}", text)
        assert count == 1
    glue.write_text(text)
    return shell(re.search(r"run the campaign:\n +(.*)", ran.out)[1], QUORATE="")


@pytest.fixture
def odd(quorate, service, language):
    write(Path(), "Odd.tla", ODD_SPEC)
    write(Path(), "Odd.cfg", 'INIT Init NEXT Next CONSTANT Key = {"k1", "k2"}')
    return quorate("init", "Odd.tla", "--language", language)


@pytest.mark.parametrize("language", EVERY)
def test_functions_may_be_shown_as_maps_and_arrive_as_such(odd, language):
    actions = Path(re.search(r"(\S+) +the spec's", odd.out)[1])
    assert re.search(r"map\[|Map<|Record<", actions.read_text())
    values = {name: FROM_JSON.get(language, "{}").format(x) for name, x in ODD_STATE.items()}
    status, output = shown_as(language, odd, values)
    assert status == 0, output


@pytest.mark.parametrize(("language", "suffix"), [("go", ""), *when_deep(("java", "L"))])
def test_saved_runs_compare_large_numbers_exactly(odd, language, suffix):
    edit("quorate/odd/runs.json", '"none":{"#any":[[],{"#map":[]}]}', f'"none":{2**60}')
    _, output = shown_as(language, odd, {"none": f"{2**60 + 1}{suffix}"})
    assert f"none is {2**60 + 1} in the code" in output


@pytest.mark.parametrize("language", ["go"])
def test_the_saved_runs_alone_find_a_mistake(command):
    apply_patch(EXAMPLE / "mistakes/last_record_skipped.patch", Path())
    status, output = shell(command, QUORATE="")
    assert status
    assert re.search(r"FAIL: TestQuorateNames/cover_\d+", output)
    assert re.search(r"\d\. Recover.*\n *owner is .* in the code", output)


@pytest.mark.parametrize("language", ["go"])
def test_a_lost_write_fails_the_runner_with_its_trace(command):
    apply_patch(EXAMPLE / "mistakes/record_not_synced.patch", Path())
    status, output = shell(command)
    assert status
    assert "FAIL: TestQuorateNames/campaign" in output
    assert "the file was not synced" in " ".join(output.split())


@pytest.mark.parametrize("language", ["go"])
def test_a_counterexample_becomes_a_named_test(quorate, command):
    edit("registry.go", "; isTaken {", "; isTaken && false {")
    assert shell(command, QUORATE="")[0] == 0  # The cover asks for no forbidden step.
    assert quorate("conform", SPEC, "--stages", "guards", "--workers", 1).status == 1
    assert quorate("init", SPEC, "--renew").status == 0
    shutil.rmtree("quorate-traces")
    assert quorate("init", SPEC, "--renew").status == 0
    status, output = shell(command, QUORATE="")
    assert status
    assert "FAIL: TestQuorateNames/saved_" in output
    shutil.copy(EXAMPLE / "registry.go", ".")
    assert shell(command, QUORATE="")[0] == 0


@pytest.mark.parametrize("language", ["go"])
def test_a_changed_spec_is_a_doubt_until_the_files_are_renewed(quorate, command, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0,crashes=0,schedules=0,guard_steps=0")
    glue = Path(GLUE["go"]).read_text()
    edit(SPEC, "\nCompact ==", "\n Compact ==")  # Even spaces have a meaning.
    ran = quorate("ci", "--workers", 1)
    assert "runs.json is older than the spec" in ran.out
    edit(SPEC, "Next == ", "Ping == up /\\ UNCHANGED vars\nNext == Ping \\/ ")
    assert quorate("init", SPEC, "--renew").status == 0
    assert Path(GLUE["go"]).read_text() == glue
    assert re.search(r"missing (method )?Ping", shell(command)[1])


@pytest.mark.parametrize("language", ["go"])
def test_a_second_test_in_one_language_writes_nothing(quorate, command):
    before = {file: file.read_bytes() for file in Path().rglob("*") if file.is_file()}
    ran = quorate("init", SPEC, "--language", "go")
    assert (ran.status, "--renew" in ran.err) == (2, True)
    assert {file: file.read_bytes() for file in Path().rglob("*") if file.is_file()} == before


def plant(language, mistake, monkeypatch):
    monkeypatch.setenv("MISTAKE", mistake)
    if language == "go":
        edit("registry.go", *GO_MISTAKES[mistake])


@pytest.mark.parametrize(
    ("language", "mistake"),
    [*product(EVERY, ["panic", *when_deep("hang")]), *when_deep(("go", "death"))],
)
def test_a_failure_has_its_cause_and_its_line(quorate, command, monkeypatch, language, mistake):
    plant(language, mistake, monkeypatch)
    mark = f"// the {mistake}"
    (file,) = (
        x for x in (*Path("src").rglob("*.*"), *Path().glob("*.go")) if mark in x.read_text()
    )
    line = file.read_text().partition(mark)[0].count("\n") + 1
    ran = quorate("conform", SPEC, "--fail-fast", "--workers", 1, "--time-limit", 900)
    assert ran.status == 1, ran
    assert ("no answer within" if mistake == "hang" else "no release") in ran.out
    assert (f"{file.name}:{line}" in ran.out) == ((language, mistake) != ("rust", "hang"))


@pytest.mark.parametrize(
    ("language", "mistake", "stage"),
    [
        ("go", "race", "overlaps"),
        ("go", "two sections", "overlaps"),
        *when_deep(("go", "data race", "overlaps")),
        *((language, "guard", "guards") for language in OTHERS),
        *((language, "durability", "crashes") for language in OTHERS),
        *((language, "race", "overlaps") for language in OTHERS),
    ],
)
def test_a_mistake_is_found_in_its_stage(quorate, command, monkeypatch, language, mistake, stage):
    plant(language, mistake, monkeypatch)
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0")
    if mistake == "data race":
        require("gcc")
        edit("spec/Names.manifest.toml", '"test",', '"test", "-race",')
    ran = quorate("conform", SPEC, "--stages", stage, "--fail-fast", "--time-limit", 900)
    assert ran.status == 1, ran
    assert ("DATA RACE" in ran.out) == (mistake == "data race")


@pytest.mark.parametrize("language", ["go"])
@pytest.mark.parametrize(("mistake", "status"), [("", 0), *when_deep(("no sync", 1))])
def test_bbolt_alarms_only_without_its_syncs(quorate, command, monkeypatch, mistake, status):
    library = Path("/usr/share/gocode/src/go.etcd.io/bbolt")
    if not library.is_dir():
        pytest.skip("Debian's package of bbolt is not installed")
    shutil.copy(SERVICES / "bbolt/registry.go", ".")
    shutil.copytree(library, "vendor/go.etcd.io/bbolt")
    shutil.copytree("/usr/share/gocode/src/golang.org/x/sys", "vendor/golang.org/x/sys")
    Path("go.mod").write_text("module names\n\ngo 1.18\n")
    monkeypatch.setenv("MISTAKE", mistake)
    ran = quorate("conform", SPEC, "--stages", "crashes", "--time-limit", 900, "--json", "-")
    assert ran.status == status, ran
    assert [doubt for doubt in ran.json["doubts"] if "file" in str(doubt)] == []


@pytest.mark.parametrize("language", ["go"])
def test_a_renewal_replaces_no_file_of_the_user(quorate, command):
    Path("quorate/steps.go").write_text("package mine\n")
    before = {file: file.read_bytes() for file in Path("quorate").rglob("*") if file.is_file()}
    assert quorate("init", SPEC, "--renew").status == 2
    assert {file: file.read_bytes() for file in before} == before

"""The native test fits into a project that its toolchain has made, beside that project's tests."""

import os
import re
import shutil
import sys
from pathlib import Path

import pytest

from quorate.tests.cli.scaffolding.test_init_nodes import require
from quorate.tests.cli.scaffolding.test_native import OFFLINE, edit, shell
from quorate.tests.cli.specs import write

LAMP = """---- MODULE Lamp ----
VARIABLE on
Init == on = FALSE
Flip == on' = ~on
Next == Flip
====
"""
LAMP_WITH_SPARE = """---- MODULE Lamp ----
VARIABLES on, spare
Init == on = FALSE /\\ spare = FALSE
Flip == on' = ~on /\\ spare' = ~on
Next == Flip
====
"""
SPEC = "spec/Lamp.tla"


def succeed(command, **variables):
    status, output = shell(command, **variables)
    assert status == 0, output
    return output


@pytest.fixture
def init(quorate, monkeypatch, tmp_path_factory):
    """Writes the spec and its test into the current folder, and returns what `init` has said."""
    monkeypatch.setenv("PATH", str(Path(sys.executable).parent), prepend=os.pathsep)
    monkeypatch.setenv("GOPROXY", "off")
    monkeypatch.setenv("CARGO_TARGET_DIR", str(tmp_path_factory.getbasetemp() / "cargo"))
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0,crashes=0,schedules=4")
    monkeypatch.delenv("QUORATE", raising=False)
    Path("../pyproject.toml").unlink()

    def write_test(language, spec=SPEC):
        if not Path(spec).exists():
            write(Path(), spec, LAMP)
        Path(spec).with_suffix(".cfg").write_text("INIT Init NEXT Next\n")
        ran = quorate("init", spec, "--language", language)
        assert ran.status == 0, ran
        return ran.out

    return write_test


@pytest.mark.nightly
@pytest.mark.parametrize("edition", ["2021", "2024"])
@pytest.mark.parametrize("place", ["alone", "workspace"])
def test_rust_without_unsafe_code(init, monkeypatch, edition, place):
    require("cargo", "rustfmt")
    if edition not in succeed("cargo new --help"):
        pytest.skip(f"this cargo has no edition {edition}")
    write(Path(), ".cargo/config.toml", OFFLINE[".cargo/config.toml"])
    if place == "workspace":
        write(Path(), "Cargo.toml", '[workspace]\nresolver = "2"\nmembers = ["lamp"]\n')
    succeed(f"cargo new --lib --vcs none --edition {edition} lamp")
    top = Path.cwd() if place == "workspace" else Path.cwd() / "lamp"
    monkeypatch.chdir("lamp")
    edit("src/lib.rs", "pub fn add", "#![forbid(unsafe_code)]\n#![deny(warnings)]\npub fn add")
    init("rust")
    succeed("cargo fmt --check")
    glue = Path("src/lamp_quorate.rs")
    flag = "std::sync::atomic::AtomicBool"
    order = "std::sync::atomic::Ordering::SeqCst"
    text = re.sub(r"struct Glue.*", f"struct Glue(Arc<{flag}>);", glue.read_text())
    text = re.sub(r"Ok\(Self\(.*", "Ok(Self(Default::default()))", text)
    text = re.sub(r"todo!.*", f"{{ self.0.fetch_xor(true, {order}); Ok(()) }}", text)
    glue.write_text(text.replace("ignore()", f"self.0.load({order})"))
    monkeypatch.chdir(top)
    output = succeed("cargo test")
    assert "tests::it_works ... ok" in output
    assert "only the saved runs" not in output


GO_CODE = """package lamp

type Lamp struct{ on bool }

func (l *Lamp) Flip() error { l.on = !l.on; return nil }
"""
GO_TEST = 'package lamp\n\nimport "testing"\n\nfunc TestOwn(t *testing.T) {}\n'


@pytest.fixture
def newest(monkeypatch):
    """Puts one of the newest toolchains first on the PATH."""

    def use(name):
        folder = Path(os.environ.get("QUORATE_NEWEST_TOOLS", "/nowhere"), name, "bin")
        if not (folder / name).exists():
            pytest.skip(f"the newest {name} is not installed; see QUORATE_NEWEST_TOOLS")
        monkeypatch.setenv("PATH", str(folder), prepend=os.pathsep)

    return use


def go_lamp(init, spec=SPEC):
    require("go")
    succeed("go mod init example.com/lamp")
    write(Path(), "lamp.go", GO_CODE)
    write(Path(), "lamp_test.go", GO_TEST)
    init("go", spec)
    glue = "lamp_quorate_test.go"
    edit(glue, "\tfolder string", "\tlamp Lamp\n\tlock sync.Mutex\n\tfolder string")
    edit(glue, '"testing"', '"sync"\n\t"testing"')
    flip = "g.lock.Lock(); defer g.lock.Unlock(); return g.lamp.Flip()"
    edit(glue, 'panic("call the code for Flip")', flip)
    edit(glue, "quorate.Ignore", "g.lamp.on")


def age_files():
    """Go caches no test that has opened a fresh file."""
    for file in Path("..").rglob("*"):
        if file.stat().st_mtime > 1e9:
            os.utime(file, (1e9, 1e9))


@pytest.mark.slow
@pytest.mark.parametrize(
    "version", ["installed", pytest.param("newest", marks=pytest.mark.nightly)]
)
def test_go_runs_again_after_a_change_of_any_input(init, newest, monkeypatch, version):
    if version == "newest":
        newest("go")
    write(Path(), "spec/Base.tla", "---- MODULE Base ----\n====\n")
    write(Path(), SPEC, LAMP.replace("VARIABLE", "EXTENDS Base\nVARIABLE"))
    Path("code").mkdir()
    monkeypatch.chdir("code")  # Go by itself ignores all files outside the module.
    go_lamp(init, f"../{SPEC}")
    monkeypatch.setenv("QUORATE", "true")
    age_files()
    succeed("go test .")
    assert "(cached)" in succeed("go test .")
    for name in "Lamp.tla", "Base.tla", "Lamp.cfg", "Lamp.manifest.toml", "pyproject.toml":
        file = Path("../spec", name)
        file.write_text(file.read_text() + "\n")
        assert "(cached)" not in succeed("go test ."), name
    assert "(cached)" not in succeed("go test .", QUORATE_COUNTS="runs=1")


# This is the only test in `make test` that reaches the native tests, so it has no marker `slow`.
@pytest.mark.parametrize(
    "version", ["installed", pytest.param("newest", marks=pytest.mark.nightly)]
)
def test_go(init, newest, version):
    if version == "newest":
        newest("go")
    go_lamp(init)
    output = succeed("go test -v ./...")
    for name in "TestOwn", "TestQuorateLamp/cover_01", "TestQuorateLamp/campaign":
        assert f"--- PASS: {name} " in output


@pytest.mark.slow
def test_a_doubt_that_stops_a_gate_fails_the_test(init):
    write(Path(), SPEC, LAMP_WITH_SPARE)
    go_lamp(init, SPEC)
    edit("lamp_quorate_test.go", '"spare": g.lamp.on', '"spare": quorate.Ignore')
    status, output = shell("go test .")
    assert (status, "hidden_state" in output) == (1, True), output
    entry = '[[tool.quorate.accepted_doubts]]\nkind = "hidden_state"\nsubjects = ["spare"]\n'
    edit("pyproject.toml", '.toml"]\n', f'.toml"]\n{entry}because = "It is a copy."\n')
    succeed("go test .")


JAVA_GLUE = "src/test/java/lamp/LampQuorateTest.java"
DEBIAN_REPOSITORY = 'maven { url = uri("/usr/share/maven-repo") }'


def finish_java_glue():
    edit(JAVA_GLUE, "clock = true", "clock = false")
    edit(JAVA_GLUE, "  protected void start", "  boolean on;\n\n  protected void start")
    edit(JAVA_GLUE, "protected void flip", "protected synchronized void flip")
    edit(JAVA_GLUE, 'throw new UnsupportedOperationException("call the code for Flip")', "on = !on")
    edit(JAVA_GLUE, "IGNORE", "on")


def require_java_libraries():
    if not Path("/usr/share/maven-repo/org/junit/jupiter").is_dir():
        pytest.skip("Debian's package of JUnit 5 is not installed")


OWN_JUNIT_TEST = "package lamp;\n\nclass OwnTest { @org.junit.jupiter.api.Test void own() {} }\n"


@pytest.mark.nightly
def test_maven(init):
    """Maven's own command for a project needs the network, so the `pom.xml` is that of `init`."""
    require("mvn")
    require_java_libraries()
    write(Path(), ".mvn/maven.config", OFFLINE[".mvn/maven.config"])
    write(Path(), "src/main/java/lamp/Lamp.java", "package lamp;\n\nclass Lamp {}\n")
    write(Path(), "src/test/java/lamp/OwnTest.java", OWN_JUNIT_TEST)
    init("java")
    finish_java_glue()
    assert "Tests run: 3, Failures: 0, Errors: 0, Skipped: 0" in succeed("mvn -B test")


@pytest.fixture
def gradle(newest, monkeypatch, tmp_path_factory):
    """Gradle, with a home of its own, no network, and no daemon that would outlive the test."""
    newest("gradle")
    require_java_libraries()
    home = tmp_path_factory.getbasetemp() / "gradle"
    write(home, "gradle.properties", "org.gradle.daemon=false\n")
    write(home, "init.gradle", "gradle.startParameter.offline = true\n")
    monkeypatch.setenv("GRADLE_USER_HOME", str(home))
    monkeypatch.setenv("JAVA_HOME", str(Path(shutil.which("java")).resolve().parents[1]))


@pytest.mark.nightly
@pytest.mark.usefixtures("gradle")
def test_gradle(init, monkeypatch):
    options = "--dsl kotlin --package lamp --project-name lamp --test-framework junit-jupiter"
    succeed(f"gradle init --offline --type java-library {options} --use-defaults --overwrite")
    Path("gradlew").unlink()  # It would download Gradle, and the plugin a JDK.
    edit("settings.gradle.kts", 'id("org.gradle.toolchains', '// id("org.gradle.toolchains')
    monkeypatch.chdir("lib")
    build = Path("build.gradle.kts")
    text = re.sub(r".*(libs\.(guava|commons)|languageVersion).*", "", build.read_text())
    text = text.replace('platform-launcher"', 'platform-launcher:debian"')
    build.write_text(text.replace("mavenCentral()", DEBIAN_REPOSITORY))
    versions = Path("../gradle/libs.versions.toml")
    versions.write_text(re.sub('junit-jupiter = "', r'\g<0>debian" # ', versions.read_text()))
    said = init("java")
    assert "junit" not in said  # The project has its own.
    build.write_text(build.read_text() + pasted(said))
    finish_java_glue()
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0,crashes=0,schedules=0")
    assert "SKIPPED" not in succeed("gradle test")
    assert 'failures="0"' in Path("build/test-results/test/TEST-lamp.LibraryTest.xml").read_text()
    assert "campaign SKIPPED" in succeed("gradle test", QUORATE="")
    assert "test UP-TO-DATE" in succeed("gradle test", QUORATE="")
    edit("spec/Lamp.cfg", "Next", "Next\n")
    assert "test UP-TO-DATE" not in succeed("gradle test", QUORATE="")


def pasted(said):
    """The lines that `init` wants in Gradle's build file, with Debian's versions."""
    lines = re.search(r"Add this to build.*\n((?s:.*))\nFill in", said)[1]
    return re.sub(r':[\d.]+"', ':debian"', lines) + "\n"


@pytest.mark.nightly
@pytest.mark.usefixtures("gradle")
def test_gradle_without_tests_needs_only_the_printed_lines(init):
    write(Path(), "settings.gradle", 'rootProject.name = "lamp"\n')
    write(Path(), "src/main/java/lamp/Lamp.java", "package lamp;\n\nclass Lamp {}\n")
    build = Path("build.gradle")
    build.write_text(f'plugins {{ id "java" }}\nrepositories {{ {DEBIAN_REPOSITORY} }}\n')
    said = init("java")
    build.write_text(build.read_text() + pasted(said))
    finish_java_glue()
    assert "campaign SKIPPED" in succeed("gradle test", QUORATE="")


@pytest.mark.slow
def test_a_renewal_upgrades_an_older_gradle_project_once(quorate, init):
    write(Path(), "build.gradle", 'plugins { id "java" }\n')
    init("java")
    upgraded = Path("build.gradle").read_text()
    assert "quorate/quorate.gradle" in upgraded
    write(Path(), "build.gradle", 'plugins { id "java" }\n')
    Path("quorate/quorate.gradle").unlink()
    for _ in range(2):
        assert quorate("init", SPEC, "--renew").status == 0
        assert Path("build.gradle").read_text() == upgraded
        assert Path("quorate/quorate.gradle").exists()


OWN_NODE_TEST = 'import { test } from "node:test";\ntest("own", () => {});\n'
OWN_VITEST = 'import { test } from "vitest";\ntest("own", () => {});\n'


def npm_project(*packages):
    require("node", "npm")
    succeed("npm init --yes && npm pkg set type=module")
    status, output = shell(f"npm install --no-audit --no-fund --save-dev {' '.join(packages)}")
    if status:
        pytest.skip(f"npm cannot install {', '.join(packages)}: {output[:200]}")


def finish_typescript_glue(glue):
    edit(glue, "    return {", "    let on = false;\n    return {")
    edit(glue, 'throw new Error("call the code for Flip")', "on = !on")
    edit(glue, "on: IGNORE", "on")


@pytest.mark.nightly
@pytest.mark.parametrize(("node", "typescript"), [("installed", "5"), ("newest", "latest")])
def test_typescript_beside_the_tests_of_node_and_vitest(init, newest, node, typescript):
    if node == "newest":
        newest("node")
    npm_project(f"typescript@{typescript}", "@types/node", "vitest@4")
    succeed("npx tsc --init")
    write(Path(), "lamp.ts", "export const on = false;\n")
    said = init("typescript")
    finish_typescript_glue(re.search(r"(\S+) +the glue,", said)[1])
    output = succeed(re.search(r"run the campaign:\n +(.*)", said)[1])
    assert "only the saved runs" not in output
    write(Path(), "own.test.js", OWN_NODE_TEST)
    assert re.search(r"tests 1\b", succeed("node --test"))
    write(Path(), "own.test.js", OWN_VITEST)
    succeed("npx vitest run")
    excluded = re.search(r'"exclude".*', said)[0]
    edit("tsconfig.json", '"compilerOptions"', f'{excluded}\n"compilerOptions"')
    succeed("npx tsc --noEmit")


@pytest.mark.slow
def test_a_renewal_takes_older_typescript_glue_out_of_the_projects_tests(quorate, init):
    init("typescript")
    new = {file: file.read_text() for file in Path().rglob("*") if file.is_file()}
    Path("lamp.quorate.mts").rename("lamp.quorate.test.mts")
    for name in "quorate/lamp/tsconfig.json", "spec/Lamp.manifest.toml":
        edit(name, "lamp.quorate.", "lamp.quorate.test.")
    write(Path(), "quorate/build/lamp.quorate.test.mjs", "// compiled")
    write(
        Path(), "package.json", '{"scripts": {"spec": "node quorate/build/lamp.quorate.test.mjs"}}'
    )
    new[Path("package.json")] = '{"scripts": {"spec": "node quorate/build/lamp.quorate.mjs"}}'
    ran = quorate("init", SPEC, "--renew")
    assert "--test quorate/build/lamp.quorate.mjs" in " ".join(ran.out.split())
    assert {file: file.read_text() for file in Path().rglob("*") if file.is_file()} == new

"""The native test fits into a project that its toolchain has made, beside that project's tests."""

import os
import re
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
    text = re.sub(r"struct Glue.*", f"struct Glue(std::sync::Arc<{flag}>);", glue.read_text())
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

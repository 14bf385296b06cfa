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

    def write_test(language):
        write(Path(), SPEC, LAMP)
        write(Path(), "spec/Lamp.cfg", "INIT Init NEXT Next\n")
        ran = quorate("init", SPEC, "--language", language)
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

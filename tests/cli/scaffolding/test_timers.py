"""Each library puts the code's own timers under test. The folder `lease` has the services."""

import os
import re
import shutil
import sys
from pathlib import Path

import pytest

from quorate.cli.scaffolding.native.plan import LANGUAGES
from quorate.tests.cli.scaffolding.test_init_nodes import require
from quorate.tests.cli.scaffolding.test_native import OFFLINE, edit, shell
from quorate.tests.cli.scaffolding.test_toolchains import newest
from quorate.tests.cli.specs import write

__all__ = ["newest"]
SERVICES = Path(__file__).with_name("lease")
SPEC = "spec/Lease.tla"
OTHERS = (pytest.param(x, marks=pytest.mark.nightly) for x in ("go", "rust", "java"))
pytestmark = [pytest.mark.slow, pytest.mark.parametrize("language", ["typescript", *OTHERS])]


@pytest.fixture
def command(quorate, monkeypatch, tmp_path_factory, newest, language):
    """The command that runs the test, after the steps of the guide."""
    require(LANGUAGES[language].tool)
    if language == "go":
        newest("go")
    if language == "rust" and not any(Path("/usr/share/cargo/registry").glob("tokio-1*")):
        pytest.skip("Debian's package of tokio is not installed")
    monkeypatch.setenv("PATH", str(Path(sys.executable).parent), prepend=os.pathsep)
    monkeypatch.setenv("CARGO_TARGET_DIR", str(tmp_path_factory.getbasetemp() / "cargo"))
    monkeypatch.setenv("QUORATE_COUNTS", "runs=2,crashes=30,schedules=10")
    monkeypatch.delenv("QUORATE", raising=False)
    Path("../pyproject.toml").unlink()
    own = SERVICES / language
    shutil.copytree(own, ".", ignore=shutil.ignore_patterns("*[qQ]uorate*"), dirs_exist_ok=True)
    shutil.copytree(SERVICES / "spec", "spec")
    for name, text in OFFLINE.items():
        write(Path(), name, text)
    ran = quorate("init", SPEC, "--language", language)
    assert ran.status == 0, ran
    glue = Path(re.search(r"(\S+) +the glue,", ran.out)[1])
    assert re.search(r"(?i)clock(: true| = true|\()", glue.read_text())
    shutil.copy(own / glue, glue)
    edit("spec/Lease.manifest.toml", "# background", "background")
    assert quorate("init", SPEC, "--renew").status == 0
    return re.search(r"run the campaign:\n +(.*)", ran.out)[1]


def test_right_code_passes(command):
    status, output = shell(command)
    assert (status, "only the saved runs" in output) == (0, False), output


@pytest.mark.usefixtures("command")
@pytest.mark.parametrize(
    ("mistake", "stage", "reason"),
    [
        ("no_reaper_after_restart", "transitions", "Expire"),
        ("reaper_does_not_sync", "crashes", "the file was not synced"),
        ("reaps_unlocked", "overlaps", " is held"),
        ("looks_before_its_turn", "overlaps", "Release is held"),
    ],
)
def test_a_mistake_of_the_reaper_is_found(quorate, monkeypatch, language, mistake, stage, reason):
    if (language, mistake) == ("go", "looks_before_its_turn"):
        pytest.skip("no time passes in a bubble while a step is held")
    monkeypatch.setenv("MISTAKE", mistake)
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0")
    stages = ",".join({"transitions", stage})
    ran = quorate("conform", SPEC, "--stages", stages, "--workers", 1, "--fail-fast", "--json", "-")
    assert ran.status == 1, ran
    assert reason in ran.json["groups"][0]["reason"]

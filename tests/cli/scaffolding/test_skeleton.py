"""`quorate init SPEC` writes an adapter that fits the spec, and only lacks the calls of code."""

import shutil
from pathlib import Path

import pytest

from quorate.benchmarks.mistakes.planting import EXAMPLES
from quorate.cli.scaffolding.project import TEMPLATE
from quorate.tests.cli.specs import write
from quorate.tests.cli.terminal.project import FILES

SERVICES = """
from enum import Enum

from quorate.language import Node, Nodes, Spec, crash, parameter, request, restart

class Mode(Enum):
    FAST = 1
    SAFE = 2

class Services(Spec):
    users: Nodes = parameter(at_least=3)
    mode: Mode = parameter()
    is_up: bool = True

    @request
    def start(self, user: Node, mode: Mode, is_new: bool) -> None: ...

    @crash
    def crash_store(self) -> None:
        self.is_up = False

    @restart
    def restart_store(self) -> None:
        self.is_up = True
"""
MODULE = r"""---- MODULE Pings ----
CONSTANT Servers
VARIABLE msgs
Init == msgs = {}
SendPing(s, from) == msgs' = {s}
Crash(s) == msgs' = msgs \ {s}
Next == \E s \in Servers : Crash(s) \/ \E n \in {1, 2} : SendPing(s, n)
====
"""

pytestmark = pytest.mark.usefixtures("shared_interception")


def skeleton(quorate, spec, first_step):
    """The adapter's text, once a campaign has got as far as its first step."""
    ran = quorate("init", spec)
    assert ran.status == 0, ran.err
    ran = quorate("conform", spec, "--stages", "transitions")
    assert ran.status == 2
    assert f"call your code for {first_step} here" in " ".join((ran.out + ran.err).split())
    return Path(f"{Path(spec).stem.lower()}_adapter.py").read_text(encoding="utf-8")


@pytest.mark.slow
def test_the_network_and_the_crashes_of_a_class_need_no_methods(quorate):
    Path("pyproject.toml").touch()
    shutil.copy(TEMPLATE / "election.py", ".")
    adapter = skeleton(quorate, "election.py", "stand")
    assert "    network = Network()" in adapter
    assert '@host(each="servers", crash="reboot")' in adapter
    assert "def stand(self, server: str):" in adapter
    assert "def answer(self, message: Ask):" in adapter
    assert not any(word in adapter for word in ("def lose", "def reboot", '"network"'))
    assert '"election.manifest.toml"' in Path("pyproject.toml").read_text(encoding="utf-8")
    assert "already has the manifest" in quorate("init", "election.py").err


@pytest.mark.slow
def test_parameters_get_small_values_and_a_crash_gets_its_host(quorate):
    Path("services.py").write_text(SERVICES, encoding="utf-8")
    adapter = skeleton(quorate, "services.py", "start")
    assert '@host(crash="crash_store", restart="restart_store")\n    def store(self):' in adapter
    assert "def start_(self, user: str, mode: Mode, is_new: bool):" in adapter
    manifest = Path("services.manifest.toml").read_text(encoding="utf-8")
    assert 'parameters = { users = 3, mode = "fast" }' in manifest


def test_a_service_that_is_named_like_a_set_is_not_one_of_its_members(quorate):
    shutil.copy(EXAMPLES / "outbox/spec.py", ".")
    assert quorate("init", "spec.py").status == 0
    adapter = Path("spec_adapter.py").read_text(encoding="utf-8")
    assert '@host(crash="crash_orders", restart="restart_orders")' in adapter
    assert "def consume(self, message: Event):" in adapter


@pytest.mark.slow
def test_a_module_needs_no_kinds(quorate):
    Path("Pings.tla").write_text(MODULE, encoding="utf-8")
    Path("Pings.cfg").write_text("INIT Init NEXT Next CONSTANT Servers = {a, b}", encoding="utf-8")
    adapter = skeleton(quorate, "Pings.tla", "SendPing")
    assert '@host(each="Servers", crash="Crash")' in adapter
    assert "def send_ping(self, s: str, from_: int):" in adapter
    assert "# msgs = Network()" in adapter


@pytest.mark.slow
@pytest.mark.parametrize("text", [None, "x = 1", "def ("])
def test_a_file_without_a_spec_gets_nothing(quorate, text):
    if text is not None:
        Path("other.py").write_text(text, encoding="utf-8")
    assert quorate("init", "other.py").status == 2
    assert not Path("pyproject.toml").exists()


@pytest.mark.slow
def test_a_spec_below_the_code_makes_the_current_folder_the_project(quorate):
    Path("../pyproject.toml").unlink()
    write(Path(), "specs/turns.py", FILES["turns.py"])
    write(Path(), "depot.py", "")
    assert quorate("init", "specs/turns.py").status == 0
    assert [*map(str, Path().rglob("pyproject.toml"))] == ["pyproject.toml"]
    with Path("specs/turns_adapter.py").open("a") as adapter:
        adapter.write("import depot\n")
    ran = quorate("conform", "specs/turns.py")
    assert ("ModuleNotFoundError" in ran.out + ran.err, "enter" in ran.out + ran.err) == (
        False,
        True,
    )

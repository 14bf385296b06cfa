"""A switch for losses is known by the step that it enables, whatever its name."""

from pathlib import Path

import pytest

from quorate.api.catalog.registry import find
from quorate.language.base.kinds import Kind

POST = """
from quorate.harness import Control
from quorate.language import *

class Post(Spec):
    SWITCH: bool = parameter(False)
    frozen: bool = parameter(False)
    mail: Set[int] = empty()

    def may_lose(self) -> bool:
        return self.SWITCH and not self.frozen

    @timeout
    def announce(self) -> None:
        self.mail.add(0)

    @drop
    def lose(self) -> None:
        require(self.may_lose() and 0 in self.mail)
        self.mail.discard(0)

class Right:
    control = Control.IN_PROCESS
    has_sent = False

    def start(self, parameters, flaws): return type(self)()
    def begin(self, initial): self.mail = set()
    def apply(self, label, before, after): getattr(self, label.action)()
    def announce(self): self.mail.add(0)
    def lose(self): self.mail.remove(0)
    def project(self): return {"mail": self.mail}
    def close(self): ...

class SendsOnce(Right):
    def announce(self):
        self.mail |= set() if self.has_sent else {0}
        self.has_sent = True
"""


def campaign(quorate, text, code):
    Path("post.py").write_text(text)
    options = "--against", f"post.py:{code}", "--stages", "larger", "--workers", 1
    ran = quorate("conform", "post.py", *options, "--json", "-")
    return ran.status, [x for x in ran.json["doubts"] if x["cause"] == "guessed"]


@pytest.fixture(autouse=True)
def runs(monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=18")


@pytest.mark.slow
@pytest.mark.parametrize("name", ["flaky", "lossy"])
def test_a_failure_with_a_switch_of_any_name_is_one(quorate, name):
    assert campaign(quorate, POST.replace("SWITCH", name), "SendsOnce") == (1, [])


@pytest.mark.slow
def test_right_code_has_no_doubt_about_a_switch(quorate):
    assert campaign(quorate, POST.replace("SWITCH", "flaky"), "Right") == (0, [])


def test_a_failure_to_which_only_the_name_has_led_names_the_guess(quorate):
    text = POST.replace("SWITCH", "lossy").replace("@drop", "@action")
    assert campaign(quorate, text, "Right") == (0, [])
    options = "--against", "post.py:SendsOnce", "--stages", "larger", "--workers", 1
    ran = quorate("conform", "post.py", *options, "--json", "-")
    assert ran.status == 1
    assert ran.omissions("guessed_role", "cause") == ["guessed"]
    assert "`lossy`" in ran.omissions("guessed_role")[0]


@pytest.mark.usefixtures("quorate")
def test_reviews_and_reports_know_the_same_switches():
    text = POST.replace("SWITCH", "flaky").replace("frozen", "duplicating")
    part = "(Spec):\n    line = part(FifoNetwork[int, bool])"
    imports = "from quorate.models.environment import FifoNetwork"
    Path("post.py").write_text(imports + text.replace("(Spec):", part))
    assert find("post.py").fault_switches == {"flaky": Kind.DROP, "line_lossy": Kind.DROP}

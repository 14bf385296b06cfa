"""A spec whose source nobody has kept runs under CPython, or is refused in one message."""

import subprocess
import sys

import pytest

from quorate import api
from quorate.harness import Control
from quorate.tests.depth import shallow_cases

SPEC = """
from dataclasses import dataclass
from quorate import api
from quorate.language import *

@dataclass(frozen=True)
class Ticket:
    number: int

class Desk(Spec):
    last: Ticket = Ticket(0)
    most: int = parameter(2)

    @action
    def draw(self) -> None:
        self.last = Ticket(min(self.last.number + 1, self.most))

    @invariant
    def few(self) -> bool:
        return self.last.number < 3

results = [api.check(Desk, {"most": most}) for most in (2, 3)]
print(*(result.outcome for result in results), "3. draw()" in results[1]._repr_html_())
"""


@pytest.mark.slow
@shallow_cases("command")
@pytest.mark.parametrize("arguments", [["-c", SPEC], ["-"]], ids=["command", "stdin"])
def test_a_typed_spec_has_its_verdicts(arguments, tmp_path):
    command = [sys.executable, *arguments]
    done = subprocess.run(
        command, input=SPEC, cwd=tmp_path, capture_output=True, text=True, check=False
    )
    assert (done.stderr, done.stdout) == ("", "holds violated True\n")


def test_an_executed_spec_has_its_verdicts(capsys, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    exec(SPEC, {})
    assert capsys.readouterr().out == "holds violated True\n"


def test_the_scheduler_refuses_executed_code():
    scope = {"Control": Control}
    exec("def main(): ...\nclass Adapter:\n control = Control.SCHEDULED\n def start(): ...", scope)
    with pytest.raises(api.UsageError, match="main has no source"):
        api.interleave(scope["main"])
    with pytest.raises(api.UsageError, match="start has no source"):
        api.conform("two-phase-commit", against=scope["Adapter"])


def executed(action):
    scope = {"__name__": "typed"}
    lines = [
        "from quorate.language import *",
        "class Word(Spec):",
        "    word: str = 'a'",
        "    @invariant",
        "    def fine(self): return self.word != 'z'",
        "    @action",
        f"    {action}",
    ]
    exec("\n".join(lines), scope)
    return scope["Word"]


def test_the_strings_of_its_methods_are_tried(tmp_path):
    spec = executed("def say(self, word: str): self.word = word")
    assert api.check(spec, trace_dir=tmp_path).outcome == "violated"


def test_a_set_whose_order_cannot_be_varied_is_a_doubt():
    result = api.check(executed("def say(self): self.word = next(iter({'b', 'c'}))"))
    assert [doubt.kind.name for doubt in result.doubts] == ["NO_SOURCE"]
    assert "functions without source" in result._repr_html_()

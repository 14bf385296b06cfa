"""Ordinary mistakes are refused at the author's line, with the cure."""

from __future__ import annotations

from pathlib import Path

import pytest

HEAD = """\
from quorate.language import *
from quorate.models.environment import *
class S({bases}Spec):
    nodes: Nodes = parameter(2)
    done: bool = False
    @action
    def finish(self) -> None:
        self.done = True
    @eventually
    def ends(self) -> bool:
        return self.done
"""
GO = "    @action\n    def go(self, n: Node) -> None:\n        "
SEND = GO + "self.net.send(n)"
NET = "    net = part(UnorderedNetwork[Node])\n"

# The line with `#!` is the one to be named.
MISTAKES = {
    "stray fairness": ("f = weak_fairness(S.finish) #!", "into the body of S"),
    "lost fairness": ("    f = weak_fairness(finish)\n    f = 0 #!", "its own name"),
    "annotated fairness": ("    f: object = weak_fairness(finish) #!", "without an annotation"),
    "instance": ("    net = part(UnorderedNetwork[Node]()) #!", "not an instance"),
    "no type": ("    net = part(UnorderedNetwork) #!", "UnorderedNetwork[YourType]"),
    "no part": (f"    net = UnorderedNetwork[Node] #!\n{SEND}", "part(UnorderedNetwork[Node])"),
    "annotation": (f"    net: UnorderedNetwork[Node] #!\n{SEND}", "part(UnorderedNetwork[Node])"),
    "member": (f"{NET}{GO}self.net.sent(n) #!", "did you mean 'send'"),
    "dot": (f"{NET}    f = weak_fairness(net.lose) #!", '"net_lose"'),
    "braces": (f"    seen = {{}}\n{GO}self.seen.add(n) #!", "seen = set()"),
    "typo": (f"    count = 0\n{GO}self.cuont = 1 #!", "did you mean 'count'"),
    "equals": ("    clients = Nodes #!", "`clients: Nodes`"),
    "bare": ("    @leads_to #!\n    def late(self): return True", "when="),
}


def write(body: str, bases: str = "") -> str:
    Path("s.py").write_text(text := HEAD.format(bases=bases) + body + "\n")
    return text


@pytest.mark.parametrize("name", MISTAKES)
def test_a_mistake_is_told_at_its_line_with_its_cure(quorate, name: str) -> None:
    body, cure = MISTAKES[name]
    line = write(body).partition("#!")[0].count("\n") + 1
    ran = quorate("check", "s.py:S")
    assert ran.status == 2
    assert f"s.py:{line}" in ran.err
    assert cure in ran.err


@pytest.mark.parametrize(
    ("bases", "body", "said"),
    [
        ("UnorderedNetwork[Node], FifoNetwork[Node], ", "", "part(FifoNetwork[...])"),
        ("CrashRestart, ", "    up: set[Node] = set()", "CrashRestart already has a variable up"),
    ],
)
def test_names_that_clash_with_a_mixin(quorate, bases: str, body: str, said: str) -> None:
    write(body, bases)
    ran = quorate("check", "s.py:S")
    assert (ran.status, said in ran.err, "environment/" in ran.err) == (2, True, False)


@pytest.mark.slow
@pytest.mark.parametrize(
    "body", ["S.f = weak_fairness(S.finish)", "f = weak_fairness(S.finish)\nS.f = f"]
)
def test_fairness_that_reaches_the_class_from_outside_counts(quorate, body: str) -> None:
    write(body)
    assert quorate("check", "s.py:S").status == 0


@pytest.mark.parametrize(("given", "said"), [("limt=2", "'limit'?"), (f"limit={10**20}", "large")])
def test_wrong_settings_of_a_plain_attribute(quorate, given: str, said: str) -> None:
    write("    limit = 3")
    assert said in quorate("check", "s.py:S", "--set", given).err


RUN = '[[runs]]\nname = "r"\nparameters = {}\nviolates = '


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "said"),
    [
        ('without = ["opn"]', "without: unknown claim 'opn'"),
        (RUN + '"open"\nsteps = ["finnish()"]', "finnish() is not possible"),
        (RUN + '"open"\nsteps = []', "does not violate open"),
        (RUN + '"opn"\nsteps = []', "did you mean 'open'"),
    ],
)
def test_a_manifest_that_says_what_is_not_so(quorate, text: str, said: str) -> None:
    write("    @invariant\n    def open(self) -> bool:\n        return not self.done")
    Path("pyproject.toml").write_text('[tool.quorate]\nmanifests = ["."]\n')
    instance = '[[instances]]\nname = "a"\nparameters = {}\nproperties = ["deadlock"]\n'
    model = '[model]\nname = "m"\ntitle = "t"\nspec = "s:S"\n'
    Path("manifest.toml").write_text(f"{model}{text}\n{instance}")
    ran = quorate("ci")
    assert (ran.status, said in ran.out) == (2, True), ran.out + ran.err

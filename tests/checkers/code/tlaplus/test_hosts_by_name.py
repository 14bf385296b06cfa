"""Free nodes of a module name each set that runs, or does not, only for its name."""

import re
from pathlib import Path

import pytest

from quorate import api
from quorate.support.omissions import OmissionKind

MODULE = r"""---- MODULE Design ----
CONSTANT Sites
VARIABLES up, seen
Others == {"x", "y"}
Init == up = [s \in Sites |-> TRUE] /\ seen = [o \in Others |-> FALSE]
See(o) == seen' = [seen EXCEPT ![o] = TRUE] /\ UNCHANGED up
Next == \E o \in Others : See(o)
Safe == \A s \in Sites : up[s]
===="""
MANIFEST = """
model = {name = "design", spec = "Design.tla", title = "A design"}
instances = [{name = "small", parameters = {}}]
implementations = [{name = "idle", adapter = "idle_nodes:Idle"}]
"""
CODE = """
from quorate.harness.nodes import PlainNode

class Idle(PlainNode):
    def start(self): ...

    def state(self):
        return {}
"""


def guesses(tables=""):
    Path("manifest.toml").write_text(MANIFEST + tables)
    result = api.conform("Design.tla", against="idle", workers=1, runs=1)
    return [x for x in result.omissions if x.kind is OmissionKind.GUESSED_ROLE]


@pytest.mark.slow
@pytest.mark.usefixtures("quorate")
@pytest.mark.parametrize(("name", "taken"), [("Clients", "is taken"), ("Guests", "is not taken")])
def test_a_set_that_may_run_is_named_with_the_lines_that_settle_it(name, taken):
    Path("Design.tla").write_text(MODULE.replace("Others", name))
    Path("Design.cfg").write_text("INIT Init NEXT Next INVARIANT Safe CONSTANT Sites = {a, b}")
    Path("idle_nodes.py").write_text(CODE)
    (doubt,) = guesses()
    assert (doubt.subject, doubt.is_doubt) == (f"`{name}` {taken} to be a set of nodes", True)
    for line in re.findall("`(.*?)`", doubt.remedy):
        assert "Sites" in line
        assert guesses(f"[roles]\n{line}") == []
    assert guesses('[nodes]\nhosts = ["Sites"]') == []

"""An event's `node` and its message's receiver mean the same with and without the compiler."""

import re
from contextlib import chdir
from pathlib import Path

import pytest

from quorate import api
from quorate.tests.cli.conftest import own_imports, quorate

__all__ = ["own_imports", "quorate"]

SPEC = """
from dataclasses import dataclass
from quorate.language import *

@dataclass(frozen=True)
class Ping:
    to: Node
    urgent: bool

class Pings(Spec):
    nodes: Nodes = parameter(2)
    last: Node | None = None

    @action
    def send(self, m: Ping):
        require(GUARD)
        self.last = m.to

    @deliver
    def receive(self, m: Ping):
        self.last = m.to

    @deliver
    def answer(self, m: Ping, agrees: bool):
        self.last = m.to

    @deliver
    def relay(self, m: Ping, by: Node):
        self.last = m.to
"""


AS_DICT = (
    SPEC.replace("dataclasses import dataclass", "typing import TypedDict")
    .replace("@dataclass(frozen=True)\nclass Ping", "class Ping(TypedDict)")
    .replace("m.to", "m['to']")
)
MODULE = r"""---- MODULE Pings ----
CONSTANT Nodes
VARIABLE sent
Init == sent = {}
Send(m) == sent' = sent \cup {m}
Next == \E m \in [to : Nodes] : Send(m)
====
"""
MANIFEST = """
model = { name = "pings", title = "Pings", spec = "Pings.tla" }
instances = [{ name = "two", cfg = "Pings.cfg" }]
[kinds]
"""


@pytest.mark.slow
@pytest.mark.parametrize("source", [SPEC, AS_DICT], ids=["record", "dict"])
@pytest.mark.parametrize("guard", ["True", "eval('True')"], ids=["compiled", "not compiled"])
def test_only_a_delivery_has_to_be_logged_at_the_receiver_that_it_names(guard, source, tmp_path):
    spec = Path(tmp_path, "pings.py")
    spec.write_text(source.replace("GUARD", guard))
    actions = ["send", "receive", "answer", "relay"]

    def valid(node, **rest):
        line = {"node": node, "global": {"last": "node1"}, **rest}
        results = {name: api.validate([{"event": name, **line}], str(spec)) for name in actions}
        return [name for name in actions if results[name].status is api.Status.HOLDS]

    assert valid("node1", message={"to": "node1"}) == actions
    assert valid("node2", message={"to": "node1"}) == ["send", "relay"]
    assert valid("node2", parameters={"m": {"to": "node1"}}) == ["send", "relay"]
    assert valid("node2", message={"urgent": True}) == []
    assert valid("node2") == []


@pytest.mark.parametrize(("kind", "status"), [("internal", 1), ("deliver", 1), ("request", 0)])
def test_a_module_needs_a_kind_for_a_sending_and_is_told_so(quorate, kind, status):
    Path("Pings.tla").write_text(MODULE)
    Path("Pings.cfg").write_text("INIT Init NEXT Next CONSTANT Nodes = {a, b}")
    Path("manifest.toml").write_text(f'{MANIFEST}Send = "{kind}"')
    Path("pyproject.toml").write_text('[tool.quorate]\nmanifests = ["manifest.toml"]')
    Path("log.jsonl").write_text('{"event": "Send", "node": "a", "message": {"to": "b"}}\n')
    ran = quorate("validate", "log.jsonl", "--model", "pings", "--json", "-")
    assert ran.status == status, ran
    assert any("[kinds]" in one["step"] for one in ran.json["why_not"]) is (kind == "internal")


def delivery_for_node1(folder, field, guard, roles="", node="node2"):
    source = re.sub(r"\bto\b", field, SPEC.replace("GUARD", guard))
    (folder / "pings.py").write_text(source)
    manifest = 'model = { name = "pings", title = "Pings", spec = "pings:Pings" }\n'
    manifest += 'instances = [{ name = "two", parameters = {} }]\n'
    (folder / "manifest.toml").write_text(manifest + roles)
    (folder / "pyproject.toml").write_text('[tool.quorate]\nmanifests = ["manifest.toml"]')
    log = [{"event": "receive", "node": node, "message": {field: "node1"}}]
    with chdir(folder):
        result = api.validate(log, "pings")
    return result.status, [x for x in result.omissions if x.kind.name == "GUESSED_ROLE"]


@pytest.mark.slow
@pytest.mark.parametrize("guard", ["True", "eval('True')"], ids=["compiled", "not compiled"])
def test_a_receiver_of_another_name_is_doubted_until_it_is_declared(guard, tmp_path):
    status, (doubt,) = delivery_for_node1(tmp_path, "whom", guard)
    assert status is api.Status.HOLDS
    assert doubt.is_doubt
    assert delivery_for_node1(tmp_path, "whom", guard, node="node1") == (api.Status.HOLDS, [])
    named, nobody = re.findall("`(.*?)`", doubt.remedy)
    for line, status in (named, api.Status.VIOLATED), (nobody, api.Status.HOLDS):
        assert delivery_for_node1(tmp_path, "whom", guard, f"[roles]\n{line}") == (status, [])


def test_a_log_that_is_refused_for_a_guessed_receiver_is_told_so(tmp_path):
    status, (guess,) = delivery_for_node1(tmp_path, "target", "eval('True')")
    assert status is api.Status.VIOLATED
    assert guess.subject == "`target` is taken to be the receiver of a message"

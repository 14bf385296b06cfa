"""An event's `node` and its message's receiver mean the same with and without the compiler."""

from pathlib import Path

import pytest

from quorate import api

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


@pytest.mark.parametrize("guard", ["True", "eval('True')"], ids=["compiled", "not compiled"])
def test_only_a_delivery_has_to_be_logged_at_the_receiver_that_it_names(guard, tmp_path):
    spec = Path(tmp_path, "pings.py")
    spec.write_text(SPEC.replace("GUARD", guard))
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

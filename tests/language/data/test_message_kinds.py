"""A step may receive some of the kinds of message in a network."""

import pytest

from quorate.checkers.specs.explorer import explore
from quorate.language import SpecErrors
from quorate.language.ir.verifier import verify
from quorate.tests.checkers.specs.cpython.specs import checked, outcome
from quorate.tests.generated.sources import instance_of

SOURCE = """
from dataclasses import dataclass
from quorate.language import *
from quorate.models.environment import UnorderedNetwork
@dataclass(frozen=True)
class Ask:
    term: int
@dataclass(frozen=True)
class Yes:
    term: int
@dataclass(frozen=True)
class No:
    term: int
class Generated(UnorderedNetwork[Ask | Yes | No]):
    nodes: Nodes
    heard: list[int] = [0, 0, 0]
    queue: list[Ask | Yes | No] = [No(2), Yes(1), Ask(0)]
    @start
    def begin(self):
        for m in self.queue:
            self.send(m)
    @deliver
    def hear(self, m: No | Yes):
        {}
        self.heard[m.term] = 1 + isinstance(m, No)
"""


@pytest.mark.parametrize(
    ("guard", "states"),
    [
        ("self.receive(m)", 4),
        ("count = self.heard[m.term]; self.receive(m)", 4),
        ("require(m in self.queue)", 4),
        ("require(self.queue[0] == m); self.queue.pop(0)", 3),
    ],
)
def test_only_the_declared_kinds_arrive(guard, states):
    source = SOURCE.format(guard)
    instance = instance_of(source, 1)
    assert not verify(instance.ir)
    assert outcome(explore(instance, workers=1)) == outcome(checked(source, 1)) == ("holds", states)


def test_a_guard_that_admits_other_messages_is_refused():
    with pytest.raises(SpecErrors, match="no guard gives its values"):
        instance_of(SOURCE.format("require(m in self.queue or m.term > 0)"), 1)

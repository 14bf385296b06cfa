"""A guard names the values of a parameter wherever it stands.

The twin of each spec has the same text with bounded ints, so CPython tries every value in it.
"""

import itertools
import random
import re
from textwrap import indent

import pytest

from quorate import api
from quorate.checkers.specs.explorer import explore
from quorate.language import SpecErrors
from quorate.language.ir.verifier import verify
from quorate.language.retries import with_capacity
from quorate.language.values.labels import Trap
from quorate.support.omissions import OmissionKind
from quorate.tests.checkers.specs.cpython.specs import checked, outcome
from quorate.tests.depth import by_depth
from quorate.tests.generated.sources import instance_of

SOURCE = """
from dataclasses import dataclass
from typing import Annotated
from quorate.language import *
from quorate.models.environment import UnorderedNetwork
Int = {number}
@dataclass(frozen=True)
class Ping:
    src: Int
    dst: Int
@dataclass(frozen=True)
class Pong:
    dst: Int
def take(spec, message):
    spec.receive(message)
class Generated(UnorderedNetwork[Ping | Pong]):
    nodes: Nodes
    side = part(UnorderedNetwork[Ping])
    heard: list[int] = [0, 0]
    turn: int = 0
    inbox: list[list[Ping]] = [[Ping(1, 0), Ping(0, 0)], [Ping(0, 1)]]
    boxes: dict[int, set[Ping]] = {{0: {{Ping(1, 0)}}, 1: {{Ping(1, 1)}}}}
    @start
    def begin(self):
        self.send(Ping(0, 1))
        self.send(Ping(1, 0))
        self.side.send(Ping(1, 1))
    def receive(self, message):
        super().receive(message)
    def accept(self, message):
        count = self.heard[message.dst]
        self.receive(message=message)
        return count
    def perhaps(self, message):
        if self.heard[message.dst]:
            return
        self.receive(message)
    @property
    def wire(self):
        return self.network
    @deliver
    def hear(self, {parameters}):
{body}
"""
READ = "count = self.heard[m.dst]\n"
NOTE = "\nself.heard[m.dst] = 1"


def source(body, parameters="m: Ping", number="int"):
    return SOURCE.format(body=indent(body, " " * 8), parameters=parameters, number=number)


def compiled_states(text):
    instance = instance_of(text, 1)
    assert not verify(instance.ir)

    def search():
        evaluator = instance.evaluator()
        seen = list(evaluator.initial_states())
        for state in seen:
            seen += {step.target for step in evaluator.successors(state)}.difference(seen)
        return len(seen)

    return with_capacity(instance, search)


def twin(body, parameters="m: Ping"):
    return outcome(checked(source(body, parameters, "Annotated[int, between(0, 1)]"), 1))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "parameters"),
    [
        (READ + "require(count < 1)\nself.receive(m)", ""),
        ("if m.src:\n self.send(Pong(m.src))\nelse:\n self.turn = 1\nself.receive(m)", ""),
        ("if self.turn == 0:\n self.send(Pong(0))\nself.receive(m)", ""),
        ("if m.src:\n self.receive(m)\n return\nself.turn = 1\nself.receive(m)", ""),
        ("if self.heard[m.src]:\n return\nself.receive(m)", ""),
        ("match m:\n case Ping(0, to):\n  self.turn = to\nself.receive(m)", ""),
        ("for i in range(2):\n self.heard[i] = m.src\nself.receive(m)", ""),
        ("within(len(self.network) > 1, 'fewer')\nself.receive(m)", ""),
        ("self.turn = choose([m.src, 0])\nself.receive(m)", ""),
        ("require(m.src == 0)\nself.send(Ping(1, m.dst))\nself.receive(m)", ""),
        ("count = self.accept(m)", ""),
        ("if m.dst < 1:\n self.send(Ping(m.src, dst=m.dst + 1))\nself.receive(m)", ""),
        ("if m.dst == 1:\n self.send(Ping(m.src, 0))\nself.receive(m)", ""),
        ("if any(x.dst > m.dst for x in self.network):\n self.heard.sort()\nself.receive(m)", ""),
        ("self.network = {x for x in self.network if x.dst >= m.dst}\nself.receive(m)", ""),
        (READ + "take(self, m)", ""),
        (READ + "self.side.receive(m)", ""),
        (READ + "require(m in self.wire)", ""),
        ("box = self.inbox[self.turn]\n" + READ + "require(m in box)", ""),
        ("require(m in self.inbox[m.dst])\nself.inbox[m.dst].remove(m)", ""),
        ("box = self.boxes[m.dst]\nrequire(m in box)\nbox.remove(m)", ""),
        ("q = self.inbox[m.dst]\nrequire(q and q[0] == m)\nq.pop(0)", ""),
        ("if m.src:\n x = 1\nself.receive(m)\nif m.src:\n self.turn = x", ""),
        ("self.receive(m)\nrequire(0 <= i < j < 2)\nself.turn = j", ", i: Int, j: Int"),
        ("self.receive(m)\nself.receive(other)", ", other: Ping"),
        ("self.receive(m)\nrequire(0 <= i < 2)\nself.turn = i", ", i: Int"),
    ],
)
def test_both_engines_find_the_states_of_the_twin(body, parameters):
    given = body + NOTE, "m: Ping" + parameters
    verdict, states = twin(*given)
    assert states > 1
    assert outcome(checked(source(*given), 1)) == (verdict, states)
    assert compiled_states(source(*given)) == states


@pytest.mark.slow
@pytest.mark.parametrize(
    "body",
    [
        "if m.src:\n self.receive(m)",
        "self.perhaps(m)",
        "for i in range(m.src):\n self.receive(m)",
        "self.turn = 1\nif m.src:\n return\nself.receive(m)",
        "m = Ping(m.dst, 1)\nself.receive(m)",
        "self.send(Ping(1, 1))\nself.receive(m)",
        READ + "self.send(m)\nself.receive(m)",
        READ + "self.network = {Ping(1, 1)}\nself.receive(m)",
        READ + "self.wire.update({Ping(1, 1)})\nself.receive(m)",
        READ + "self.turn = 1\nrequire(m in self.inbox[self.turn])",
        "for q in self.inbox:\n q.insert(0, Ping(1, 1))\nrequire(m in self.inbox[m.dst])",
        "if m.src:\n self.receive(m)\nelse:\n self.side.receive(m)",
    ],
)
def test_a_guard_that_may_admit_other_values_names_none(body):
    with pytest.raises(SpecErrors, match="no guard gives its values"):
        instance_of(source(body + NOTE), 1)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "verdict"),
    [
        ("count = self.heard[m.src + m.dst]", "holds"),  # only Ping(1, 1) would fail
        ("count = self.heard[m.dst + 1]", "error"),
    ],
)
def test_a_failure_counts_only_for_a_message_in_flight(body, verdict):
    text = source(body + "\nself.receive(m)")
    for result in (explore(instance_of(text, 1)), checked(text, 1)):
        assert result.verdict.value == verdict
        assert OmissionKind.LATE_GUARD.of("hear(m)") in result.omissions


@pytest.mark.slow
def test_a_failure_before_the_first_use_of_the_message_counts_without_one():
    text = source("count = self.heard[2]\n" + READ + "self.receive(m)", "m: Pong")
    evaluator = instance_of(text, 1).evaluator()
    (step,) = evaluator.successors(*evaluator.initial_states())
    assert isinstance(step.target, Trap)
    assert outcome(checked(text, 1))[0] == "error"


@pytest.mark.slow
@pytest.mark.parametrize(
    "ahead",
    [
        "self.turn = 1\nassert self.network",
        "if not self.network:\n raise ValueError",
        "assert m in self.network",
        "if m in self.side.network:\n assert m.src == 0\n return",
        "if self.turn > 1:\n x = m.src\nassert self.network",
        "if self.turn > 1:\n x = m.src\nself.send(Ping(1, 1))",
        "x = self.turn > 1 and m.src\nself.send(Ping(1, 1))",
        "for i in range(self.turn):\n x = m.src\nself.send(Ping(1, 1))",
    ],
)
def test_code_that_needs_no_message_is_not_hidden_by_the_guard(ahead):
    body = ahead + "\nself.receive(m)" + NOTE
    with pytest.raises(SpecErrors, match="no guard gives its values"):
        instance_of(source(body), 1)
    found = outcome(checked(source(body), 1))
    expected = twin(body)
    assert found == expected or found[0] == expected[0] != "holds"


@pytest.mark.slow
@pytest.mark.parametrize(
    "ahead",
    [
        "self.turn = 1\nshare = 2 // len(self.network)",
        "require(list(range(len(self.network)))[0] <= m.dst)",
    ],
)
@pytest.mark.parametrize("confirm", ["all", "none"])
def test_an_exception_that_needs_no_message_is_reported(tmp_path, monkeypatch, ahead, confirm):
    monkeypatch.chdir(tmp_path)
    body = ahead + "\nself.receive(m)"
    (tmp_path / "sharing.py").write_text(source(body))
    found = api.check("sharing.py", parameters={"nodes": 1}, workers=1, confirm=confirm)
    assert found.evidence.result.verdict.value == "error"


FAILING = [
    "2 // (len(self.network) + {spare})",
    "self.heard[2 - {spare} - len(self.network)]",
    "len(self.boxes[int(bool(self.network)) - 1 + {spare}])",
]
PLACES = [  # with True where the spec has to compile
    ("require({} + 5 > m.dst)", True),
    ("self.turn = 1\nx = {}", True),
    ("if self.turn == 0:\n x = {}", True),
    ("if self.turn == 1:\n x = {}", True),
    ("if self.turn:\n x = m.src\ny = {}", True),
    ("x = self.turn == 1 and m.src == 0\ny = {}", True),
    ("x = self.turn == 0 and m.src == 0\ny = {}", True),
    ("self.turn = 1\nrequire(self.network)\nx = {}", True),
    ("x = m.src + {}", True),
    ("require(m.dst > {} - 5)", True),
    ("require({} in (m.dst, 0, 1, 2))", False),
    ("x = Ping(dst={}, src=m.src)", False),
    ("self.turn = 1\nif self.turn:\n x = {}", False),
    ("for i in range(2):\n x = {}", False),
    ("self.turn = choose([0, 1])\nx = {}", False),
    ("self.network.discard(Ping(0, 1))\nx = {}", False),
    ("x = any(p.src == m.src for p in self.network)\ny = {}", False),
    ("self.heard[{} * 0] = 1", False),
    ("if m in self.side.network:\n x = m.src + {}", False),
]


@pytest.mark.slow
@pytest.mark.parametrize("spare", by_depth([0], [0, 1]))
@pytest.mark.parametrize("failing", by_depth(FAILING[:1], FAILING))
@pytest.mark.parametrize(("place", "compiles"), PLACES)
def test_both_engines_agree_on_an_exception_in_an_empty_network(place, compiles, failing, spare):
    text = source(place.format(failing.format(spare=spare)) + "\nself.receive(m)")
    try:
        instance = instance_of(text, 1)
    except SpecErrors:
        assert not compiles
        return
    assert not verify(instance.ir)
    assert explore(instance).verdict is checked(text, 1).verdict


@pytest.mark.parametrize(
    "ahead",
    [
        "if m.dst == 0:\n self.send(Ping(0, 0))",
        "self.send(Ping(m.dst, m.src))",
        "self.send(Ping(m.src + 0, 1))",
        "if m.dst == 0:\n self.turn = 1\nelse:\n self.send(Ping(1, 1))",
        "if m.src == 0:\n require(m.dst == 0)\nself.send(Ping(1, 1))",
    ],
)
def test_no_engine_leaves_out_a_message_that_the_step_sends_to_itself(ahead):
    text = source(ahead + "\nself.receive(m)")
    with pytest.raises(SpecErrors, match="no guard gives its values"):
        instance_of(text, 1)
    with pytest.raises(SpecErrors, match="too many values to try"):
        checked(text, 1)


@pytest.mark.parametrize(
    ("ahead", "parameters"),
    [
        ("require(i in range(3))\nrequire(self.heard[i] == m.dst)", "m: Pong, i: Int"),
        ("require(i in range(3))\nrequire(self.heard[i] == m.dst)", "i: Int, m: Pong"),
        ("x = self.heard[i]\nrequire(0 <= i < 3)", "m: Pong, i: Int"),
        ("require(self.heard[2 if i else 0] == m.dst)", "m: Pong, i: bool"),
    ],
)
def test_a_failure_for_another_parameter_needs_no_message(tmp_path, monkeypatch, ahead, parameters):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "indexing.py").write_text(source(ahead + "\nself.receive(m)", parameters))
    found = api.check("indexing.py", parameters={"nodes": 1}, workers=1, confirm="none")
    (violation,) = found.evidence.result.violations
    assert re.search(r"'i', (2|True)\)", repr(violation))


@pytest.mark.parametrize(
    "ahead",
    [
        "x = self.heard[i]\nrequire(-1 < i <= 1)\nself.turn = i",
        "require(i in range(2))\nrequire(self.heard[i] == m.src)",
    ],
)
def test_a_lookup_by_another_parameter_compiles_if_that_comes_first(ahead):
    body = ahead + "\nself.receive(m)" + NOTE
    verdict, states = twin(body, "m: Ping, i: Int")
    assert outcome(checked(source(body, "m: Ping, i: Int"), 1)) == (verdict, states)
    assert compiled_states(source(body, "i: Int, m: Ping")) == states


def test_a_guard_that_may_fail_is_not_moved_before_its_condition():
    body = "require(m.src + self.turn > 1)\nrequire(m in self.inbox[self.turn + 2])"
    with pytest.raises(SpecErrors, match="no guard gives its values"):
        instance_of(source(body), 1)


AHEAD = [
    "count = self.heard[m.dst]",
    "self.turn = 1 - self.turn",
    "require(self.turn == 0)",
    "require(m.src <= self.turn)",
    "if m.dst: self.send(Pong(m.src))",
    "if self.turn: return",
    "if m.src: self.receive(m); return",
    "self.network.discard(Ping(0, 1))",
    "self.network -= {Ping(1, 0)}",
    "self.inbox.reverse()",
    "self.inbox[0] = [Ping(1, 1)]",
    "box = self.inbox[1]",
    "box[:] = [Ping(0, 0)]",
    "for q in self.inbox: q.reverse()",
    "self.turn = choose([0, 1])",
]
GUARDS = [
    "self.receive(m)",
    "require(m in box)",
    "require(m in self.inbox[m.dst])",
    "require(m == self.inbox[m.src][0])",
    "require(m == Ping(self.turn, 1))",
]


def test_generated_steps_are_refused_or_agree_with_the_twin():
    cases = list(itertools.product(AHEAD, AHEAD, GUARDS))
    accepted = 0
    for lines in random.Random(1).sample(cases, by_depth(40, 500)):
        body = "\n".join(["box = self.inbox[0]", *lines]) + NOTE
        try:
            states = compiled_states(source(body))
        except SpecErrors:
            continue
        accepted += 1
        assert twin(body) == outcome(checked(source(body), 1)) == ("holds", states), body
    assert accepted > 5


@pytest.mark.slow
@pytest.mark.parametrize(("guard", "idle"), [("self.lossy", []), ("self.turn", ["hear"])])
def test_an_action_that_a_parameter_switches_off_is_no_doubt(guard, idle):
    result = checked(source(f"self.receive(m)\nrequire({guard})"), 1)
    assert result.search.coverage["lose"] == 0
    assert result.never_taken() == idle

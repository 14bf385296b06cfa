"""Each mixin of the library is the same as a base and as a named part, over any node class."""

import importlib
import re

import pytest

from quorate.language import Spec, UsageError, instantiate
from quorate.language.ir.walk import state_read
from quorate.models import environment
from quorate.tests.depth import quick_cases
from quorate.tests.models.environment.test_parts import reachable

HEAD = """
from typing import Annotated, NewType
from quorate.language import *
from quorate.models import environment
class Server(Node): pass
class Client(Node): pass
"""
SET = "it.send(a); it.receive(a)"
FIFO = "it.send(a, b, True); it.receive(a, b, True)"
# The type arguments, the settings, and a step for each method.
USES = {
    "UnorderedNetwork": ("Server", {"lossy": True}, SET),
    "BoundedNetwork": ("Server", {"max_messages": 1, "duplicating": True}, SET),
    "CountingNetwork": (
        "Server",
        {"copies": 2, "duplicating": True},
        f"if a not in it.network: {SET}",
    ),
    "FifoNetwork": ("bool, Server", {"lossy": True}, f"if not it.channels[a][b]: {FIFO}"),
    "Connections": (
        "bool, Server",
        {"capacity": 1},
        (
            f"{FIFO}; it.open(a, b); it.close_all(a); it.send_all(a, {{b}}, True); "
            "it.send_each(a, {b: False})"
        ),
    ),
    "CrashRestart": ("Server", {"max_crashes": 2}, "require(it.up[a])"),
    "FailureDetector": ("Server", {"max_mistakes": 2}, "require(b in it.suspected[a])"),
    "Incarnations": (
        "Server",
        {"max_incarnation": 2},
        "if not it.is_current(b, 1): it.reincarnate(a)",
    ),
    "Leases": (
        "Server",
        {"lease": 1, "drift": 0},
        "it.ask_lease(a); it.grant_lease(a); it.accept_lease(a); it.drop_lease(a)",
    ),
    "Partitions": ("Server", {"partitions": True}, "require(it.connected(a))"),
    "HashRing": (
        "Server",
        {"copies": 1},
        "if not it.tokens: it.scatter([a, b], 3); require(a in it.preference_list(1, {a, b}))",
    ),
    "Views": (
        "bool, Server",
        {"max_version": 2},
        "it.publish(a == b); require(it.views and it.view_of(a))",
    ),
    "Timers": ("Server", {}, "it.set_timer(a); it.cancel_timer(a); it.expire(a)"),
}
MIXINS = [name for name, one in vars(environment).items() if Spec in getattr(one, "__mro__", ())]


@pytest.fixture
def load(tmp_path, monkeypatch):
    def imported(text):
        (tmp_path / f"{tmp_path.name}.py").write_text(HEAD + text)
        monkeypatch.syspath_prepend(tmp_path)
        return importlib.import_module(tmp_path.name)

    return imported


def graph(instance):
    evaluator = instance.evaluator()
    states = reachable(instance)
    steps = (step for state in states for step in evaluator.successors(state))
    return len(states), sorted(step.label.action.removeprefix("it_") for step in steps)


@quick_cases("HashRing")
@pytest.mark.parametrize("name", MIXINS)
def test_a_part_has_the_graph_of_its_mixin(load, name):
    arguments, settings, calls = USES[name]
    mixin = f"environment.{name}[{arguments}]"
    body = "    servers: Nodes[Server] = parameter(2)\n"
    for number, call in enumerate(calls.split("; ")):
        body += f"    @action\n    def step{number}(self, a: Server, b: Server):\n        {call}\n"
    plain = re.sub(r"\bit\.", "self.", f"class Plain({mixin}):\n{body}").replace("Server", "Node")
    named = (
        f"class Named(Spec):\n    clients: Nodes[Client] = parameter(3)\n    it = part({mixin})\n"
    )
    module = load(plain + named + re.sub(r"\bit\.", "self.it.", body))
    expected = graph(instantiate(module.Plain, settings))
    assert expected[0] > 2
    assert graph(instantiate(module.Named, {f"it_{n}": v for n, v in settings.items()})) == expected


OUTSIDE = """
Count = Annotated[int, between(0, "most + 1")]
Few = Annotated[Set[bool], at_most("most")]
Later = Set["Count"]
Id = NewType("Id", Count)
Size = Annotated[int, between(0, "size")]
@record
class Inner:
    count: "Count"
@record
class Outer:
    inner: Inner | None
class Mixin(Spec):
    most: int = parameter(1)
    max_incarnation: int = parameter(1)
    value: {} = 0
class Host(Spec):
    most: int = parameter(5)
    size: int = parameter(7)
    it = part(Mixin)
    @action
    def step(self): pass
"""


@pytest.mark.parametrize(
    "kind", ["Count", "'Count'", "Few", "Later", "Id", "Set[Outer]", "environment.Incarnation"]
)
def test_a_bound_that_would_miss_the_prefix_is_refused(load, kind):
    with pytest.raises(UsageError, match=r"Mixin cannot be a part: a bound in \S+ names m"):
        load(OUTSIDE.format(kind))


def test_an_alias_may_name_a_parameter_of_the_spec(load):
    assert instantiate(load(OUTSIDE.format("Size")).Host).ir.variable("it_value").type.high == 7


SHADOWED = """
from quorate.language import step_property as rule, weak_fairness as fair
NAME = "flip"
def lit(spec: "Lamp") -> bool: return spec.on
class Lamp(Spec):
    on: bool = False
    @action
    def flip(self): self.on = True
    def kept(self, other: "Lamp") -> bool: return other.on == self.on
    {}
class Host(Lamp):
    it = part(Lamp)
"""


@pytest.mark.parametrize(
    ("member", "reason"),
    [
        ("@step_property\n    def p(self, after): return self.kept(after)", "passes `after` on"),
        ("@rule\n    def p(self, then): return lit(then)", "passes `then` on"),
        ("@invariant\n    def p(me): return lit(me)", "passes `me` on"),
        ("@leads_to(when=lit)\n    def p(self): return self.on", "p uses lit"),
        ("p = lit", "p uses lit"),
        ("p = weak_fairness(NAME)", "p uses flip"),
    ],
)
def test_a_part_that_would_use_a_namesake_in_the_spec_is_refused(load, member, reason):
    with pytest.raises(UsageError, match=reason):
        load(SHADOWED.format(member))


def test_a_part_may_import_the_language_under_other_names(load):
    members = "f = fair('flip')\n    @rule\n    def p(self, after) -> bool: return after.on"
    ir = instantiate(load(SHADOWED.format(members)).Host).ir
    assert {one.name: one.actions for one in ir.fairness} == {"f": ("flip",), "it_f": ("it_flip",)}
    assert {one.name: state_read(one) for one in ir.properties} == {"p": {"on"}, "it_p": {"it_on"}}

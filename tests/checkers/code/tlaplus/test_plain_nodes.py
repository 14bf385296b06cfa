"""Strings and numbers are nodes too, and no number is a Boolean."""

import pickle
from pathlib import Path

import pytest

from quorate import api
from quorate.api.catalog.registry import find
from quorate.support.errors import UsageError
from quorate.tests.checkers.code.tlaplus.project import change
from quorate.tests.depth import when_deep
from quorate.traces.participants.nodes import node_of

pytestmark = pytest.mark.usefixtures("shared_interception", "no_lines_are_blamed")
MODULE = r"""
---- MODULE Till ----
EXTENDS Naturals
CONSTANT Shops
VARIABLES paid, open
Init == paid = 0 /\ open = Shops
Pay(amount, s) == paid = 0 /\ paid' = amount /\ UNCHANGED open
Look(s) == UNCHANGED <<paid, open>>
Hear(m) == UNCHANGED <<paid, open>>
Fail(x) == UNCHANGED <<paid, open>>
Next == \/ \E amount \in {1, 2}, s \in Shops : Pay(amount, s)
        \/ \E s \in open : Look(s)
        \/ \E m \in [to : Shops] : Hear(m)
        \/ \E x \in Shops \ {} : Fail(x)
====
"""
MANIFEST = """
instances = [{name = "two"}]
implementations = [{name = "till", adapter = "till_adapter:Adapter"}]
model = {name = "till", spec = "Till.tla", title = "A till"}
[kinds]
Hear = "deliver"
Fail = "crash"
"""
CODE = """
import asyncio

class Till:
    async def work(self):
        await asyncio.sleep(0)
"""
ADAPTER = """
from till_code import Till
from quorate.harness import Control, StepRefused

class Adapter:
    control = Control.SCHEDULED
    def start(self, parameters, flaws): return Adapter()
    def begin(self, initial): self.paid, self.busy, self.till = 0, [], Till()
    def project(self): return dict(paid=self.paid)
    def close(self): pass

    async def apply(self, label, before, after):
        given = dict(label.parameters)
        if label.action == "Pay":
            if self.paid:
                self.slip("forbidden")
                raise StepRefused("paid")
            self.paid = given["amount"]
        elif label.action == "Look":
            if self.busy:
                self.slip("own" if given["s"] in self.busy else "overlap")
            self.busy.append(given["s"])
            await self.till.work()
            self.busy.remove(given["s"])
        elif label.action == "Fail":
            self.till = Till()
            if self.busy:
                self.slip("crash")
            self.busy.clear()

    def slip(self, when):
        if when == "never" and self.paid < 2:
            self.paid = bool(self.paid)
"""


@pytest.fixture(autouse=True)
def till(quorate):
    files = {
        "Till.tla": MODULE,
        "Till.cfg": 'INIT Init NEXT Next CONSTANT Shops = {"east", "west"}',
        "manifest.toml": MANIFEST,
        "till_adapter.py": ADAPTER,
        "till_code.py": CODE,
    }
    for name, text in files.items():
        Path(name).write_text(text, encoding="utf-8")


def nodes_of_steps():
    semantics = find("Till.tla").runnable({}, ()).evaluator()
    labels = [step.label for step in semantics.successors(semantics.initial_states()[0])]
    return {str(label): node_of(label) for label in pickle.loads(pickle.dumps(labels))}


@pytest.mark.slow
@pytest.mark.parametrize(("first", "node"), [('"east"', '"west"'), ("1", "2")])
def test_what_can_crash_is_a_node(first, node):
    change("Till.cfg", '"east", "west"', f"{first}, {node}")
    found = nodes_of_steps()
    for step in ("Pay(1, {})", "Look({})", "Fail({})", "Hear([to |-> {}])"):
        assert found[step.format(node)] == node


def test_without_a_crash_the_name_of_the_set_decides():
    change("manifest.toml", 'Fail = "crash"', "")
    assert nodes_of_steps()['Look("west")'] == "system"
    for name in ("Till.tla", "Till.cfg"):
        change(name, "Shops", "Servers")
    assert nodes_of_steps()['Look("west")'] == '"west"'


@pytest.mark.slow
@pytest.mark.parametrize(
    ("when", "options", "status"),
    [
        ("forbidden", "transitions --beyond", 1),
        ("crash", "crashes", 1),
        *when_deep(
            ("overlap", "overlaps", 1),
            ("own", "overlaps", 0),
            ("never", "crashes", 0),
            ("never", "transitions --beyond", 0),
        ),
    ],
)
def test_true_is_not_one_in_any_stage(quorate, when, options, status):
    change("till_adapter.py", "never", when)
    ran = quorate("conform", "Till.tla", "--workers", 1, "--stages", *options.split())
    assert ran.status == status, ran
    assert ("TRUE" in ran.out or "FALSE" in ran.out) == bool(status)


def status_of(**event):
    return api.validate([{"event": "Pay", **event}], "Till.tla").status


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["crash", "internal"])
def test_the_node_of_an_event_counts(kind):
    change("manifest.toml", "crash", kind)
    change("Till.tla", "s) == paid = 0", 's) == s = "east"')
    assert [status_of(node=node) for node in ("east", "west")] == [0, 1]


def test_a_numbered_node_is_not_taken_for_an_amount():
    change("Till.cfg", '"east", "west"', "1, 2")
    change("Till.tla", "s) == paid = 0", "s) == s = 1")
    assert [status_of(node=node, state={"paid": 2}) for node in (1, 2)] == [0, 1]


@pytest.mark.slow
def test_a_misspelt_node_is_refused():
    with pytest.raises(UsageError, match="did you mean 'west'"):
        status_of(node="wset")

"""A session's own copy is found in the usual shapes of an adapter, and no other value is."""

import ast
import textwrap

import pytest

from quorate.harness.evidence.copies import CopySearch

SESSION = """
from shop import Kind, Phase, Till

class Session:
    def __init__(self):
        self.till = Till({given})
        self.paid = 0
        self.state = dict(paid=0)
        self.log = {first}

    def apply(self, label, before, after):
{step}

    def project(self):
        {shown}

    def redeem(self):
        {handler}
"""
COUNT = "self.till.redeem(); self.paid += 1"
DISPATCH = "getattr(self, label.action.lower())()"
ENTRY = "self.till.redeem(); self.state['paid'] += 1"
LOGGED = {"step": "self.till.redeem(); self.log.append(1)", "shown": "return dict(paid=self.log)"}


def kept(step=COUNT, shown="return dict(paid=self.paid)", handler="pass", given="", first="[]"):
    step = textwrap.indent(step, " " * 8)
    source = SESSION.format(step=step, shown=shown, handler=handler, given=given, first=first)
    tree = ast.parse(source)
    return CopySearch(tree.body[1].body, [tree]).kept({"paid"})


@pytest.mark.parametrize(
    "parts",
    [
        {"step": f"try: {COUNT}\nexcept ValueError: raise StepRefused()"},
        {"step": f"if label.kind is Kind.CRASH: return\n{COUNT}"},
        {"step": f"if label.action.lower() == 'redeem': {COUNT}"},
        {"step": "self.till.redeem(); self.paid = Phase.DONE"},
        {"step": DISPATCH, "handler": COUNT},
        {"shown": "paid = self.paid; return dict(paid=paid)"},
        {"step": ENTRY, "shown": "return dict(self.state)"},
        {"step": ENTRY, "shown": "return {'open': self.till.open, **self.state}"},
        LOGGED | {"first": "list(self.till.log)"},
        LOGGED | {"first": "self.till.entries().copy()"},
        LOGGED | {"first": "[entry for entry in self.till.log]"},
        LOGGED | {"first": "self.till.log[:]"},
        LOGGED | {"first": "{**self.till.log}", "step": "self.till.redeem(); self.log[1] = 1"},
        LOGGED
        | {"first": "self.till.log", "step": "self.till.redeem(); self.log = self.log | {1}"},
    ],
)
def test_a_copy_is_found(parts):
    assert kept(**parts) == {"paid"}


@pytest.mark.slow
@pytest.mark.parametrize(
    "parts",
    [
        {"step": f"try: {COUNT}\nexcept ValueError: pass"},
        {"step": "if self.till.redeem() is Phase.DONE: self.paid += 1"},
        {"step": DISPATCH, "handler": "self.paid += 1", "given": "self"},
        {"step": DISPATCH, "handler": "self.paid += 1", "given": "on_paid=self.redeem"},
        {"step": f"self.paid += {DISPATCH}", "handler": "return self.till.redeem()"},
        {"step": "self.state['paid'] = self.till.redeem()", "shown": "return dict(self.state)"},
        {"step": ENTRY, "shown": "return {**self.state, **vars(self.till)}"},
        {"shown": "return dict(calls=self.paid)"},
        LOGGED | {"first": "self.till.log"},
        LOGGED | {"first": "list(self.till.log)", "step": "self.log.pop(); self.till.go(self.log)"},
        LOGGED | {"first": "[Till() for _ in 'ab']", "step": "self.log.pop()"},
        LOGGED | {"first": "list(self.till.parts)", "step": "self.log.pop(); self.log[0].go()"},
        {"first": "list(self.till.parts)", "step": "for x in self.log: self.paid += x.paid"},
    ],
)
def test_any_other_value_is_no_copy(parts):
    assert not kept(**parts)

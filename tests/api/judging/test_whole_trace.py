"""An unrelated difference hides no relapse, and results count with every `Control`."""

from __future__ import annotations

from pathlib import Path

import pytest

from quorate import api
from quorate.support.omissions import OmissionKind
from quorate.support.results import Status
from quorate.tests.cli.specs import edited, write
from quorate.tests.depth import quick_cases, shallow_cases, when_deep

pytestmark = pytest.mark.usefixtures("shared_interception", "no_lines_are_blamed")
INVOICES = """
from quorate.language import Spec, crash, flaw, invariant, request, require


class Invoices(Spec):
    never_saves: bool = flaw("the invoice is not saved")
    issued: int = 0
    saved: int = 0
    mails: int = 0
    has_crashed: bool = False

    @request
    def issue(self) -> None:
        require(self.issued == 0)
        self.issued = 1
        if not self.never_saves:
            self.saved = 1

    @request
    def mail(self) -> None:
        require(self.issued == 1 and self.mails == 0)
        self.mails = 1

    @crash
    def reboot(self) -> None:
        require(self.mails > 0 and not self.has_crashed)
        self.has_crashed = True

    @invariant
    def in_the_books(self) -> bool:
        return not self.has_crashed or self.saved == self.issued
"""
BOOKS = """
from quorate.harness import Control, StepRefused

def refuse(): raise StepRefused("busy")

class Adapter:
    control = Control.IN_PROCESS
    def start(self, parameters, flaws): return Adapter()
    def begin(self, initial): self.state, self.extra = dict(initial), []
    def apply(self, label, before, after):
        state, self.extra = self.state, []
        if label.action == "issue":
            state.update(issued=1, saved=1)
        elif label.action == "mail":
            {}
        else:
            {}
    def effects(self): return self.extra
    def project(self): return self.state
    def close(self): pass
"""
ONE_MAIL = "state.update(mails=1)"
TWO_MAILS = "state.update(mails=2)"
KEEPS = "state.update(has_crashed=True)"
LOSES = "state.update(has_crashed=True, saved=0)"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("mail", "reboot", "evidence"),
    [
        (TWO_MAILS, LOSES, "flawed"),
        (TWO_MAILS, KEEPS, "correct"),
        ("refuse()", LOSES, "neither"),
        ("1 / 0", LOSES, None),
        (ONE_MAIL, "pass", "neither"),
        (ONE_MAIL, f"{KEEPS}; self.extra = ['a rollback']", "neither"),
    ],
)
def test_an_unrelated_difference_hides_no_relapse(quorate, mail, reboot, evidence):
    write(Path(), "invoices.py", edited(INVOICES, ("self.mails = 1", "self.mails = eval('1')")))
    write(Path(), "books.py", BOOKS.format(mail, reboot))
    assert quorate("check", "invoices.py", "--flaw", "never_saves").status == 1
    (trace,) = Path().rglob("*.itf.json")
    ran = quorate("replay", trace, "--fixed", "--against", "books.py:Adapter", "--json", "-")
    assert (ran.status == 0) == (evidence == "correct")
    assert evidence in (None, ran.json["traces"][0]["evidence"])


PRICES = """
from quorate.language import Spec, flaw, invariant, parameter, request, require


class Prices(Spec):
    keeps_cache: bool = flaw("a change of the price leaves the cache as it is")
    max_price: int = parameter(2)
    price: int = 1
    cached: int = 1
    misquoted: bool = False

    @request
    def raise_price(self) -> None:
        require(self.price < self.max_price)
        self.price += 1
        if not self.keeps_cache:
            self.cached = self.price

    @request
    def quote(self) -> int:
        self.misquoted = self.cached != self.price
        return self.cached

    @invariant
    def quotes_are_current(self) -> bool:
        return not self.misquoted and self.price > 0
"""
SHOP = """
from quorate.harness import IGNORE, Control

class Session:
    def __init__(self): self.prices, self.key = dict(), 0
    def select_key(self, key): self.key = key
    @property
    def price(self): return self.prices.get(self.key, 1)
    {prefix}def apply(self, label, before, after):
        if label.action == "quote":
            return {quote}
        self.prices[self.key] = self.price + 1
    def project(self): return {{name: self.price for name in {shown}}}
    def close(self): pass

class Adapter:
    control = Control.{control}
    {more}
    def start(self, parameters, flaws): return Session()
"""


def shop(quote, control="IN_PROCESS", *, shown=("price", "cached"), more=""):
    prefix = "async " if control == "SCHEDULED" else ""
    text = SHOP.format(quote=quote, control=control, prefix=prefix, shown=shown, more=more)
    write(Path(), "prices.py", PRICES)
    write(Path(), "shop.py", text)
    write(Path(), "pyproject.toml", "[tool.quorate]\n")


@quick_cases("1-IN_PROCESS-shown1-flawed")
@pytest.mark.parametrize(
    ("quote", "control", "shown", "evidence"),
    [
        ("1", "SCHEDULED", ("price", "cached"), "flawed"),
        ("1", "IN_PROCESS", ("price", "cached"), "flawed"),
        ("1", "SCHEDULED", ("price",), "flawed"),
        ("self.price", "SCHEDULED", ("price",), "correct"),
        ("'done'", "IN_PROCESS", ("price", "cached"), "neither"),
    ],
)
def test_a_result_shows_the_mistake(quorate, quote, control, shown, evidence):
    shop(quote, control, shown=shown)
    assert quorate("check", "prices.py", "--flaw", "keeps_cache").status == 1
    (trace,) = Path().rglob("*.itf.json")
    ran = quorate("replay", trace, "--fixed", "--against", "shop.py:Adapter", "--json", "-")
    assert (ran.status, ran.json["traces"][0]["evidence"]) == (evidence != "correct", evidence)


def campaign(stages):
    result = api.conform("prices.py", against="shop.py:Adapter", stages=stages, workers=1)
    kinds = OmissionKind.WRONG_RESULT, OmissionKind.UNCOMPARED_RESULT
    return result, [(doubt.kind, doubt.subject) for doubt in result.doubts if doubt.kind in kinds]


@quick_cases("1-transitions-")
@shallow_cases("1-transitions-", "min(self.price, 2)-larger-")
@pytest.mark.parametrize(
    ("quote", "stage", "more"),
    [
        ("1", "transitions", ""),
        ("min(self.price, 2)", "larger", ""),
        ("self.prices.get(0, 1)", "larger", "shared_steps = ()"),
        *when_deep(("self.price if self.price == 1 else None", "transitions", "")),
    ],
)
def test_a_wrong_result_is_a_failure(quorate, monkeypatch, quote, stage, more):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=24,states=100")
    shop(quote, more=more)
    result, doubts = campaign(["transitions", stage])
    assert (result.status, doubts) == (Status.VIOLATED, [])
    (trace,) = Path().rglob("*.itf.json")
    assert quorate("replay", trace, "--against", "shop.py:Adapter").status == 1
    shop("self.price", more=more)
    assert api.replay(trace, against="shop.py:Adapter").status is Status.HOLDS


@pytest.mark.slow
@pytest.mark.parametrize(
    ("quote", "doubts"),
    [("self.price", []), ("IGNORE", []), ("None", [(OmissionKind.UNCOMPARED_RESULT, "quote")])],
)
def test_results_that_never_come_are_named(quorate, quote, doubts):
    shop(quote)
    result, found = campaign(["transitions"])
    assert (result.evidence.result.divergences, found) == ((), doubts)


MANIFEST = """
[model]
name = "prices"
spec = "prices:Prices"
title = "Prices"

[[instances]]
name = "right"
parameters = {}

[[instances]]
name = "stale"
parameters = {}
flaws = ["keeps_cache"]
expected = "violated"
violates = "quotes_are_current"

[[implementations]]
name = "shop"
adapter = "shop:Adapter"
"""


@pytest.mark.slow
def test_a_result_that_shows_the_mistake_fails_ci(quorate):
    shop("1")
    write(Path(), "manifest.toml", MANIFEST)
    write(Path(), "pyproject.toml", '[tool.quorate]\nmanifests = ["."]\nworkers = 1\n')
    ran = quorate("ci", "--stages", "transitions", "--json", "-")
    replays = [job for job in ran.json["implementations"] if job["engine"] == "replay"]
    assert (ran.status, [job["result"]["verdict"] for job in replays]) == (1, ["mistaken"])


@pytest.mark.slow
def test_a_right_result_does_not_vouch_for_later_steps(quorate):
    returns = (
        "            self.saved = 1\n",
        "            self.saved = 1\n        return self.saved\n",
    )
    spec = edited(INVOICES, ("def issue(self) -> None", "def issue(self) -> int"), returns)
    code = edited(
        BOOKS.format(ONE_MAIL, LOSES),
        ("saved=1)", "saved=1); return 1"),
        ("return self.state", "return dict(self.state, saved=IGNORE)"),
        ("import Control", "import IGNORE, Control"),
    )
    write(Path(), "invoices.py", spec)
    write(Path(), "books.py", code)
    write(Path(), "pyproject.toml", "[tool.quorate]\nstrict = true\n")
    assert quorate("check", "invoices.py", "--flaw", "never_saves").status == 1
    (trace,) = Path().rglob("*.itf.json")
    ran = quorate("replay", trace, "--fixed", "--against", "books.py:Adapter", "--json", "-")
    assert (ran.status, ran.json["traces"][0]["evidence"]) == (3, "not_shown")

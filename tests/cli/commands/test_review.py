"""`quorate review` on written specs whose findings are known."""

from pathlib import Path

import pytest

from quorate.api.catalog.registry import find
from quorate.api.judging.reviewing import subject_of
from quorate.checkers.specs.review import claims
from quorate.checkers.specs.review.options import gaps
from quorate.checkers.specs.review.session import ReviewScheduler

SHOP = """
from typing import Annotated
from quorate.language import *

class Shop(Spec):
    clients: Nodes
    colour: int = parameter(1, at_least=0)
    express: bool = parameter(False)
    refunds: bool = parameter(False)
    careless: bool = flaw("the third client is served out of turn")
    inside: set[Node] = set()
    served: Annotated[int, between(0, 3)] = 0
    closed: bool = False
    signed: bool = True

    @action
    def enter(self, client: Node) -> None:
        require(self.signed)
        require(not self.inside or (self.careless and self.served == 2))
        self.inside.add(client)

    @action
    def leave(self, client: Node) -> None:
        require(client in self.inside)
        within(self.served < (3 if self.express else 2), "more sales")
        self.inside.remove(client)
        self.served += 1
        if len(self.inside) > 0:
            self.closed = True

    @action
    def refund(self) -> None:
        require(self.refunds and self.served > 0)
        self.served = 0

    goes_on = weak_fairness(enter, leave)

    @invariant
    def exclusive(self) -> bool:
        return len(self.inside) <= 1

    @invariant
    def typed(self) -> bool:
        return self.inside <= self.clients

    @invariant
    def closed_late(self) -> bool:
        if not self.closed:
            return True
        return self.served > 1

    @invariant
    def has_sign(self) -> bool:
        assert self.signed
        return True

    def is_closed(self) -> bool:
        return self.closed

    @leads_to(when=is_closed)
    def empties(self) -> bool:
        return not self.inside

    @eventually
    def sells(self) -> bool:
        return self.served > 0
"""
MANIFEST = """
[model]
name = "shop"
spec = "shop:Shop"
title = "A shop"

[[instances]]
name = "two"
parameters = { clients = 2, express = true }

[[instances]]
name = "one"
parameters = { clients = 1, refunds = true }
properties = ["exclusive"]

[[instances]]
name = "careless"
parameters = { clients = 2 }
flaws = ["careless"]
expected = "violated"
violates = "exclusive"
"""
LONG = ("--time-limit", 600)


@pytest.fixture
def shop(quorate):
    Path("shop.py").write_text(SHOP)
    Path("manifest.toml").write_text(MANIFEST)
    return lambda *words: quorate("review", "shop.py", *LONG, *words)


def found(document):
    return [(one["kind"], one["subject"], *one["instances"]) for one in document["findings"]]


@pytest.mark.slow
def test_all_kinds_of_findings_come_in_order(shop):
    ran = shop("--json", "-")
    assert (ran.status, ran.json["unfinished"]) == (1, [])
    assert found(ran.json) == [
        ("types", "typed", "two"),
        ("types", "exclusive", "one"),
        ("premise", "closed_late", "two"),
        ("premise", "empties", "two"),
        ("untested", "has_sign", "two"),
        ("combination", "express=true"),
        ("branch", "`len(self.inside) > 0`"),
        ("guard", "`self.signed`"),
        ("parameter", "colour"),
    ]
    tested = {one["claim"]: one["why"] for one in ran.json["ratings"] if one["worth"] == "tested"}
    assert tested.keys() == {"exclusive", "sells"}
    assert tested["exclusive"] == "the flaw careless"


@pytest.mark.slow
def test_the_text_leads_with_the_empty_claims_and_the_manifest_can_accept_them(shop):
    ran = shop("--instance", "one", "--json", "out.json")
    assert ran.status == 1
    assert ran.out.startswith("1 claim is empty: exclusive\nshop.py:Shop: ")
    line = SHOP[: SHOP.index("def exclusive")].count("\n") + 1
    assert found(ran.json)[0] == ("types", "exclusive", "one")
    assert f"shop.py:{line}: exclusive {ran.json['findings'][0]['text']}" in ran.out
    listed = 'properties = ["exclusive"]'
    for name, status in (("exclusive", 0), ("exclusiv", 2)):
        accepted = f'{listed}\nempty = {{ {name} = "see two" }}'
        Path("manifest.toml").write_text(MANIFEST.replace(listed, accepted))
        ran = shop("--instance", "one", "--json", "-")
        assert ran.status == status
        if status == 0:
            (rating,) = ran.json["ratings"]
            assert (rating["worth"], rating["why"]) == ("accepted", "see two")
            assert found(ran.json)[-1] == ("accepted", "exclusive", "one")
        else:
            assert ran.out == ""


def test_the_report_opens_with_an_empty_claim_and_lists_all_findings(shop, quorate):
    Path("manifest.toml").write_text(MANIFEST.rpartition("[[instances]]")[0])
    page = quorate("report", "shop.py", "--out", "-", "--workers", 1, "--trials", 600).out
    assert "closed_late says nothing in two: the situation that it is about never arises" in page
    link = '<a href="#shop/review">says nothing</a>'
    assert f'<small class="bad">but it {link} in two' in page
    assert f"<small>{link} in 1 instance" in page  # `exclusive` can fail in the other
    assert "<code>self.signed</code> is never false<small>shop.py:18" in page


@pytest.mark.slow
def test_explained_guards_and_the_end_of_a_match_are_no_findings(shop):
    arms = """
        match self.served:
            case 0:
                pass
            case 1 | 2:
                self.signed = True
        if self.served > 2:
            require(False)
        self.inside.add(client)
"""
    Path("shop.py").write_text(SHOP.replace("\n        self.inside.add(client)\n", arms))
    reason = 'within = "Shop.enter"\ntext = "self.signed"\nbecause = "the sign stays"\n'
    Path("survivors.toml").write_text(f"[[shop]]\n{reason}")
    ran = shop("--instance", "one", "--json", "-")
    assert [one for one in found(ran.json) if one[0] in ("branch", "guard")] == [
        ("branch", "`len(self.inside) > 0`")
    ]


@pytest.mark.slow
def test_a_claim_that_survives_its_known_flaw_is_named(shop):
    Path("shop.py").write_text(SHOP.replace("3 if self.express else 2", "1 if self.express else 2"))
    Path("manifest.toml").write_text(
        MANIFEST.replace("true }", 'true }\nproperties = ["exclusive"]', 1)
    )
    ran = shop("--instance", "two", "--json", "-")
    assert (ran.status, found(ran.json)[0]) == (0, ("blind", "exclusive", "two"))


@pytest.mark.slow
def test_an_instance_that_fails_is_not_reviewed(shop):
    assert shop("--instance", "careless").status == 2
    Path("shop.py").write_text(SHOP.replace("<= 1", "< 1"))
    ran = shop("--instance", "one", "--json", "-")
    assert (ran.status, found(ran.json)[0]) == (1, ("violated", "exclusive", "one"))


def test_without_time_nothing_is_found(shop):
    ran = shop("--time-limit", 1e-9, "--json", "-")  # over before the first step, on any machine
    assert (ran.status, ran.json["findings"]) == (3, [])
    assert "all claims in two, one: there was no time" in ran.json["unfinished"][0]


def test_an_interrupt_keeps_what_is_known(shop, monkeypatch):
    ask = ReviewScheduler.ask

    def until_the_check_is_done(self, step, *rest):
        if step.__name__ != "baseline":
            raise KeyboardInterrupt
        return ask(self, step, *rest)

    monkeypatch.setattr(ReviewScheduler, "ask", until_the_check_is_done)
    ran = shop("--instance", "one", "--json", "-")
    assert (ran.status, ran.json["interrupted"]) == (3, True)
    assert "not searched to the end" in ran.json["unfinished"][0]


OPEN = """
from quorate.language import *

class Open(Spec):
    {variable}
    on: bool = False

    @action
    def add(self) -> None:
        require({size} < 2)
        {update}

    @invariant
    def claim(self) -> bool:
        return {claim}
"""
COUNTER = {"variable": "n: int = 0", "size": "self.n", "update": "self.n += 2"}
LOG = {"variable": "log: list[bool] = []", "size": "len(self.log)"}
LOG["update"] = "self.log.append(True)"


@pytest.mark.parametrize(
    ("parts", "claim", "status"),
    [
        (COUNTER, "self.n >= 0", 1),  # a mutant without end keeps it by induction
        (COUNTER, "self.n != 7", 3),  # that mutant keeps it too, but no search can tell
        (COUNTER, "self.n < 8000", 0),  # it is violated beyond the first searches
        (LOG, "len(self.log) < 12", 0),  # and beyond the room that the list has at first
    ],
)
def test_a_mutant_without_bounds_never_makes_a_claim_empty_wrongly(
    quorate, monkeypatch, parts, claim, status
):
    monkeypatch.setattr(claims, "_ENDLESS", 1)
    monkeypatch.setattr(claims, "_GLANCE", 100)
    Path("open.py").write_text(OPEN.format(**parts, claim=claim))
    assert quorate("review", "open.py", *LONG).status == status


HIDDEN = """
from typing import Annotated
from quorate.language import *

class Hidden(Spec):
    full: Annotated[int, between(0, 1)] = 1
    far: Annotated[int, between(0, 4)] = 0

    def may(self, now: int) -> None:
        require(now < 1)

    @action
    def fill(self) -> None:
        self.may(self.full)
        self.full += 1

    @action
    def go(self) -> None:
        self.may(self.far)
        self.far += 1

    @invariant
    def near(self) -> bool:
        return self.far < 4

    @invariant
    def listed(self) -> bool:
        return [True, True, True][self.far]
"""


def test_neither_a_failing_step_nor_a_claim_without_a_value_hides_a_violation(quorate):
    Path("hidden.py").write_text(HIDDEN)
    ran = quorate("review", "hidden.py", *LONG, "--json", "-")
    assert [one["worth"] for one in ran.json["ratings"]] == ["tested", "tested"]


@pytest.mark.slow
def test_a_spec_that_is_not_compiled_is_reviewed_by_its_flaws_and_premises(shop):
    Path("shop.py").write_text(SHOP.replace("self.served += 1", "self.served += int(eval('1'))"))
    ran = shop("--instance", "two", "--json", "-")
    assert (ran.status, found(ran.json)[0]) == (1, ("premise", "empties", "two"))
    ratings = {one["claim"]: (one["worth"], one["why"]) for one in ran.json["ratings"]}
    assert ratings["exclusive"] == ("tested", "the flaw careless")
    assert ratings["sells"][0] == "undecided"
    assert "not compiled" in ratings["sells"][1]


@pytest.mark.slow
def test_options_are_left_to_the_model_that_brings_them():
    def missing(name, *settings):
        subject = subject_of(find(name))
        plain = {one.name: 1 if one.default is None else one.default for one in subject.options}
        found = gaps(subject.options, [plain | one for one in ({}, *settings)])
        return {" ".join(map(str, gap.features)) for gap in found}

    apart = {"lossy": True}, {"check_quorum": True}
    assert missing("raft", *apart) == {
        "heartbeats=false",
        "only_acks_late=true",
        "lossy=true check_quorum=true",
    }
    assert missing("raft-prevote", *apart, {"pre_vote": True, "max_pre_votes": 1}) == {
        "lossy=true pre_vote=true",
        "check_quorum=true pre_vote=true",
    }


FOLDED = """
from quorate.language import *

class Folded(Spec):
    slow: bool = parameter(True)
    bug: bool = flaw("errors are made")
    a: int = 0
    errors: set[int] = set()

    @action
    def up(self) -> None:
        require(self.a < 2)
        if self.slow and self.a < 5:
            self.a += 1
        else:
            self.a = 2
        if self.bug:
            self.errors.add(1)

    @invariant
    def harmless(self) -> bool:
        return all(error == 0 for error in self.errors)
"""


@pytest.mark.slow
def test_a_finding_says_no_more_than_was_seen(quorate):
    Path("folded.py").write_text(FOLDED)
    Path("manifest.toml").write_text("""
        model = { name = "folded", title = "Folded", spec = "folded:Folded" }
        instances = [{ name = "slow", parameters = {} }, { name = "fast", parameters.slow = false }]
    """)
    ran = quorate("review", "folded", "--time-limit", 600, "--json", "-")
    assert {one["why"] for one in ran.json["ratings"]} == {"the flaw bug"}
    (finding,) = ran.json["findings"]
    assert (ran.status, finding["subject"], finding["instances"]) == (0, "`self.a < 5`", ["slow"])

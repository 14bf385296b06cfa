"""A log is valid only if some run that matches it keeps the claims."""

# ruff: noqa: RUF012 - the initial value of a variable is copied

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from quorate import api
from quorate.checkers.code.validation import (
    EventOrder,
    Validation,
    ValidationLimits,
    Verdict,
    read_log,
    search,
    validate,
)
from quorate.checkers.code.validation.persistent import MANY
from quorate.harness import LogMap
from quorate.language import (
    Node,
    Nodes,
    Spec,
    action,
    choose,
    instantiate,
    invariant,
    require,
    step_property,
)
from quorate.language.cpython_fallback import uncompiled
from quorate.support.errors import UsageError
from quorate.support.limits import Cause
from quorate.support.omissions import OmissionKind
from quorate.support.results import Status


class Room(Spec):
    guests: Nodes
    inside: set[Node] = set()
    is_lit: bool = False

    @action
    def enter(self, guest: Node) -> None:
        self.inside.add(guest)

    @action
    def leave(self, guest: Node) -> None:
        require(guest in self.inside)
        self.inside.remove(guest)

    @action
    def knock(self, guest: Node) -> None:
        if choose((True, False)):
            self.inside.add(guest)

    @action
    def switch(self) -> None:
        self.is_lit = not self.is_lit

    @invariant
    def alone(self) -> bool:
        return len(self.inside) <= 1

    @step_property
    def stays_lit(self, after: Room) -> bool:
        return after.is_lit or not self.is_lit


class Valves(Spec):
    """Its steps commute, but only one order keeps the claim."""

    pumps: Nodes
    is_open: bool = False
    is_pumping: bool = False

    @action
    def open(self, pump: Node) -> None:
        self.is_open = True

    @action
    def pump(self, pump: Node) -> None:
        self.is_pumping = True

    @invariant
    def never_dry(self) -> bool:
        return self.is_open or not self.is_pumping


def event(name: str, guest: int = 0, **state: Any) -> dict[str, Any]:
    return {"event": name, "global": state} | ({"node": guest} if guest else {})


@pytest.fixture(scope="module", params=["compiled", "interpreted"])
def judged(request: pytest.FixtureRequest) -> Any:
    instance = instantiate(Room, {"guests": 2})
    instance = instance if request.param == "compiled" else uncompiled(instance)

    def judge(*lines: dict[str, Any], unlogged: tuple[str, ...] = (), **more: Any) -> Validation:
        log_map = LogMap(unlogged=unlogged)
        events = read_log(map(json.dumps, lines), "log", instance, log_map)
        return validate(instance, events, log_map, **more)

    return judge


def blame(found: Validation) -> tuple[Verdict, str, int]:
    return found.verdict, str(found.broken), found.stuck.line if found.stuck else 0


def test_a_broken_invariant_is_named_with_its_line(judged: Any) -> None:
    log = event("enter", 1), event("enter", 2), event("leave", 1)
    assert blame(judged(*log)) == (Verdict.INVALID, "alone", 2)
    assert judged(log[0], log[2], log[1]).verdict is Verdict.VALID
    assert judged(*log, claims=["stays_lit"]).verdict is Verdict.VALID


def test_a_broken_action_property_is_named(judged: Any) -> None:
    assert blame(judged(event("switch"), event("switch"))) == (Verdict.INVALID, "stays_lit", 2)
    assert judged(event("switch")).verdict is Verdict.VALID


def test_one_run_that_keeps_the_claims_is_enough(judged: Any) -> None:
    log = event("enter", 1), event("knock", 2)
    assert judged(*log).verdict is Verdict.VALID
    assert blame(judged(*log, event("leave", 2))) == (Verdict.INVALID, "alone", 3)


def test_unlogged_steps_may_save_a_claim_and_may_break_one(judged: Any) -> None:
    entering = event("enter", 1), event("enter", 2)
    assert judged(*entering, unlogged=("leave",)).verdict is Verdict.VALID
    log = event("enter", 1, is_lit=True), event("leave", 1, is_lit=False)
    assert blame(judged(*log, unlogged=("switch",))) == (Verdict.INVALID, "stays_lit", 2)


def test_a_log_of_no_run_is_blamed_for_that(judged: Any) -> None:
    found = judged(event("enter", 1), event("enter", 2), event("leave", 1), event("leave", 1))
    assert blame(found) == (Verdict.INVALID, "None", 4)


def test_steps_that_commute_are_tried_in_the_order_that_keeps_a_claim(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    instance = instantiate(Valves, {"pumps": 2})
    events = read_log(map(json.dumps, [event("pump", 1), event("open", 2)]), "log", instance)
    assert validate(instance, events, order=EventOrder.NODE).verdict is Verdict.VALID
    for abreast in 0, 100:
        monkeypatch.setattr(search, "ABREAST", abreast)
        near = ValidationLimits(window=0)
        found = validate(instance, events, order=EventOrder.NODE, limits=near)
        assert found.verdict is Verdict.INCONCLUSIVE
    assert blame(validate(instance, events)) == (Verdict.INVALID, "never_dry", 1)


class Mirror(Spec):
    sent: list[bool] = []
    stored: list[bool] = []

    @action
    def send(self, bit: bool) -> None:
        self.sent.append(bit)

    @action
    def store(self, bit: bool) -> None:
        self.stored.append(bit)

    @action
    def undo(self) -> None:
        require(len(self.stored) > 0)
        self.stored.pop()

    @invariant
    def agree(self) -> bool:
        shorter = min(len(self.sent), len(self.stored))
        return all(self.sent[k] == self.stored[k] for k in range(shorter))


def test_positions_of_long_sequences_are_tested_again_once_they_change() -> None:
    instance = instantiate(Mirror, {})

    def judge(*names: str, last: bool) -> Validation:
        bits = [True] * (len(names) - 1) + [last]
        lines = [
            {"event": name, "parameters": {} if name == "undo" else {"bit": bit}}
            for name, bit in zip(names, bits, strict=True)
        ]
        return validate(instance, read_log(map(json.dumps, lines), "log", instance))

    long = ["send", "store"] * (MANY + 5)
    for names in long, [*long, "undo", "undo", "store"]:
        assert judge(*names, last=True).verdict is Verdict.VALID
        assert blame(judge(*names, last=False)) == (Verdict.INVALID, "agree", len(names))


MANIFEST = """
[model]
name = "tank"
spec = "Tank.tla"
title = "Tank"

[[instances]]
name = "rising"
properties = ["Rises"]

[[logs]]
name = "lenient"
map = "tank_log:log_map"
skip = ["{skip}"]
"""
MODULE = """---- MODULE Tank ----
EXTENDS Integers
VARIABLE level
Init == level \\in {0, 1}
Fill == level' = level + 1
Drain == level' = level - 1
Next == Fill \\/ Drain
Fits == level < 3
Rises == [][level' > level]_level
Empty == level = 0 /\\ [][TRUE]_level
Known == <<1, 2>>[level + 1] > 0
====
"""


@pytest.mark.parametrize(
    ("claim", "log", "status", "words"),
    [
        ("INVARIANT Fits", [event("Fill")] * 2, Status.HOLDS, ""),
        ("INVARIANT Fits", [event("Fill")] * 3, Status.VIOLATED, "breaks Fits"),
        ("PROPERTY Rises", [event("Fill")], Status.HOLDS, ""),
        ("PROPERTY Rises", [event("Drain")], Status.VIOLATED, "breaks Rises"),
        ("PROPERTY Empty", [event("Fill", level=1)], Status.HOLDS, ""),
        ("PROPERTY Empty", [event("Fill", level=2)], Status.VIOLATED, "breaks Empty"),
        ("INVARIANT Known", [event("Fill")] * 2, Status.INCONCLUSIVE, "cannot be evaluated"),
    ],
)
def test_claims_of_a_module(
    claim: str, log: list[Any], status: Status, words: str, tmp_path: Path
) -> None:
    (tmp_path / "Tank.tla").write_text(MODULE)
    (tmp_path / "Tank.cfg").write_text(f"INIT Init NEXT Next {claim}\n")
    result = api.validate(log, str(tmp_path / "Tank.tla"))
    assert result.status is status
    assert words in result.reason
    assert bool(result.document()["broken_claims"]) is (status is Status.VIOLATED)


@pytest.mark.parametrize(
    ("fill", "claim"),
    [('Assert(level < 1, "full") /\\ level', ""), ("level", "INVARIANT Known")],
    ids=["assertion", "claim"],
)
def test_a_failure_of_the_spec_is_no_lack_of_time(fill: str, claim: str, tmp_path: Path) -> None:
    module = MODULE.replace("Integers", "Integers, TLC").replace("Fill == level", f"Fill == {fill}")
    (tmp_path / "Tank.tla").write_text(module)
    (tmp_path / "Tank.cfg").write_text(f"INIT Init NEXT Next {claim}\n")
    result = api.validate([event("Fill")] * 2, str(tmp_path / "Tank.tla"))
    assert result.status is Status.INCONCLUSIVE
    (stop,) = (one for one in result.omissions if one.kind is OmissionKind.STOPPED)
    assert stop.cause is not Cause.OUT_OF_TIME
    assert "limit" not in stop.remedy


@pytest.mark.slow
def test_only_a_named_instance_or_skip_leaves_a_claim_out(tmp_path: Path) -> None:
    (tmp_path / "Tank.tla").write_text(MODULE)
    (tmp_path / "Tank.cfg").write_text("INIT Init NEXT Next INVARIANT Fits PROPERTY Rises")
    (tmp_path / "tank_log.py").write_text("from quorate.harness import LogMap\nlog_map = LogMap()")
    manifest = tmp_path / "manifest.toml"
    manifest.write_text(MANIFEST.format(skip="Fits"))
    log = [event("Fill")] * 3
    assert api.validate(log, str(manifest)).status is Status.VIOLATED
    assert api.validate(log, str(manifest), instance="rising").status is Status.HOLDS
    assert api.validate(log, str(manifest), log_map="lenient").status is Status.HOLDS
    misspelt = tmp_path / "other.manifest.toml"
    misspelt.write_text(MANIFEST.format(skip="Fit").replace('"tank"', '"other"'))
    with pytest.raises(UsageError, match="did you mean 'Fits'"):
        api.validate(log, str(misspelt), log_map="lenient")


@pytest.mark.parametrize(
    ("more", "unread"),
    [
        ({"guest": "guest1", "is_lit": False, "level": "info"}, ["guest", "is_lit"]),
        ({"guest": "guest1", "parameters": {"guest": "guest1"}, "level": "info"}, []),
    ],
)
def test_an_ignored_key_with_a_name_from_the_spec_is_a_doubt(more, unread):
    instance = instantiate(Room, {"guests": 2})
    found = validate(instance, read_log([json.dumps({"event": "enter", **more})], "log", instance))
    assert [x.subject for x in found.omissions if x.kind.name == "UNREAD_FIELD"] == unread

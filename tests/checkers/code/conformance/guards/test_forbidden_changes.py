"""A forbidden step that changes the state stops a gate, even if no claim needs its guard."""

from pathlib import Path

import pytest

from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.cli.specs import write

__all__ = ["intercepted_once", "own_imports", "quorate"]

MODULE = """
---- MODULE Door ----
EXTENDS Naturals
CONSTANT Most
VARIABLES holder, visits
Init == holder = 0 /\\ visits = 0
Lock(guest) == holder = 0 /\\ visits < Most /\\ holder' = guest /\\ visits' = visits + 1
Unlock(guest) == holder = guest /\\ holder' = 0 /\\ UNCHANGED visits
Next == \\E guest \\in 1..2 : Lock(guest) \\/ Unlock(guest)
Known == holder \\in 0..2
====
"""
MANIFEST = """
[model]
name = "door"
spec = "Door.tla"
title = "A door"

[roles]
bounds = ["Most"]

[[instances]]
name = "small"
cfg = "Door.cfg"

[[implementations]]
name = "code"
adapter = "adapter:Adapter"
"""
CODE = """
class Door:
    holder = visits = 0

    def lock(self, guest):
        if not self.holder:
            self.holder = guest
            self.visits += 1

    def unlock(self, guest):
        if {condition}:
            self.holder = 0
"""
ADAPTER = """
from door import Door
from quorate.harness.system import System, host

class Adapter(System):
    trusted = {trusted}

    @host
    def door(self):
        return Door()

    def lock(self, guest):
        self.door.lock(guest)

    def unlock(self, guest):
        self.door.unlock(guest)

    def project(self):
        return dict(holder=self.door.holder, visits=self.door.visits)
"""
RIGHT = "self.holder == guest"


@pytest.fixture
def conform(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0,schedules=0")

    def run(condition, *, trusted=(), claim="INVARIANT Known", entry="", adapter=ADAPTER):
        write(Path(), "Door.tla", MODULE)
        write(Path(), "Door.cfg", f"INIT Init NEXT Next CONSTANT Most = 2 {claim}")
        write(Path(), "Door.manifest.toml", MANIFEST + entry)
        write(Path(), "door.py", CODE.format(condition=condition))
        write(Path(), "adapter.py", adapter.format(trusted=trusted))
        return quorate("conform", "Door.tla", "--workers", 1, "--json", "-")

    return run


def kinds(ran):
    return set(ran.doubts)


@pytest.mark.parametrize("claim", ["INVARIANT Known", pytest.param("", marks=pytest.mark.slow)])
def test_a_guest_who_unlocks_for_another_is_shown_with_the_run(conform, quorate, claim):
    ran = conform("True", claim=claim)
    (doubt,) = [x for x in ran.json["doubts"] if x["kind"] == "forbidden_change"]
    assert (ran.status, doubt["subject"]) == (3, "`Unlock: holder = guest`")
    assert quorate("replay", "quorate-traces", "--against", "code").status == 1


@pytest.mark.slow
@pytest.mark.parametrize(("condition", "trusted"), [(RIGHT, ()), ("True", ("Unlock",))])
def test_the_guard_or_trust_settles_it_and_a_bound_needs_neither(conform, condition, trusted):
    ran = conform(condition, trusted=trusted)
    assert (ran.status, kinds(ran)) == (0, set()), ran


@pytest.mark.slow
def test_a_refused_step_is_asked_for_again_after_another_history(conform):
    remembers = ADAPTER.replace(
        "        self.door.lock(guest)",
        "        self.door.lock(guest)\n        self.door.seen += (guest,)",
    ).replace("return Door()", "door = Door()\n        door.seen = ()\n        return door")
    ran = conform("self.holder == guest or self.seen[:2] == (2, 1)", adapter=remembers)
    assert (ran.status, kinds(ran)) == (3, {"forbidden_change"}), ran


@pytest.mark.slow
def test_an_argument_that_the_code_never_gets_forbids_nothing(conform):
    nameless = ADAPTER.replace("unlock(self, guest)", "unlock(self)")
    ran = conform("True", adapter=nameless.replace("unlock(guest)", "unlock(None)"))
    assert (ran.status, kinds(ran)) == (0, set()), ran


@pytest.mark.slow
@pytest.mark.parametrize(("condition", "status"), [(RIGHT, 0), ("True", 1)])
def test_the_manifest_can_ask_for_every_forbidden_step(conform, condition, status):
    ran = conform(condition, entry="beyond = true")
    assert (ran.status, kinds(ran)) == (status, set()), ran
    assert "forbidden_step" not in str(ran.json["limits"])

"""A step that the adapter plays clears no flaw, and the same step in the code does."""

from pathlib import Path

import pytest

from quorate.harness.evidence.verdict import NO_CODE
from quorate.tests.imports import forgetting

SPEC = """
from quorate.language import *

class Voucher(Spec):
    unchecked: bool = flaw("a used voucher is paid again")
    forgetful: bool = flaw("a restart forgets that the voucher was used")
    day: int = 0
    used: bool = False
    paid: int = 0

    @request
    def tick(self) -> None:
        self.day = 1

    @request
    def redeem(self) -> None:
        within(self.day == 1)
        require(self.unchecked or not self.used)
        self.used = True
        self.paid += 1

    @crash
    def reboot(self) -> None:
        if self.forgetful:
            self.used = False

    @invariant
    def once(self) -> bool:
        return self.paid <= 1
"""
CODE = """
class Till:
    def __init__(self, disk):
        self.disk = disk
        self.used = disk["used"]

    def redeem(self):
        if self.used:
            return "used"
        self.used = True
        self.disk.update(used=True, paid=self.disk["paid"] + 1)
"""
ADAPTER = """
from quorate.harness import Control, Host, StepRefused
from till import Till

class Session:
    def begin(self, initial):
        self.day = self.paid = 0
        self.disk = dict(used=False, paid=0)
        with Host("till"):
            self.till = Till(self.disk)

    def apply(self, label, before, after):
        self.day = after["day"]
        if label.action == "redeem":
            with Host("till"):
                {guard}
                {redeem}
        if label.action == "reboot":
            Host("till").crash()
            with Host("till"):
                {reboot}

    def project(self):
        return dict(day=self.day, used=self.till.used, paid={paid})

    def close(self): ...

class Adapter:
    control = Control.IN_PROCESS
    plays = {plays}

    def start(self, parameters, flaws):
        return Session()
"""
RIGHT = {
    "guard": "",
    "redeem": "if self.till.redeem(): raise StepRefused",
    "reboot": "self.till = Till(self.disk)",
    "paid": "self.disk['paid']",
    "plays": (),
}
MANIFEST = """
model = { name = "voucher", spec = "voucher:Voucher", title = "A voucher" }
implementations = [{ name = "till", adapter = "till_adapter:Adapter" }]
[[instances]]
name = "correct"
parameters = {}
[[instances]]
name = "forgetful"
parameters = {}
flaws = ["forgetful"]
expected = "violated"
violates = "once"
"""
GUARDED = {"guard": "if self.till.used: raise StepRefused"}
PLAYED = {"redeem": "self.till.used = True; self.disk.update(used=True, paid=1)"}
ECHO = {"guard": "self.paid = after['paid']", "paid": "self.paid"}


def write(changes):
    Path("voucher.py").write_text(SPEC)
    Path("till.py").write_text(CODE)
    Path("till_adapter.py").write_text(ADAPTER.format(**RIGHT | changes))
    Path("manifest.toml").write_text(MANIFEST)
    settings = 'manifests = ["manifest.toml"]\nworkers = 1'
    Path("pyproject.toml").write_text(f"[tool.quorate]\n{settings}")


def replayed(quorate, flaw):
    quorate("check", "voucher", "--flaw", flaw, "--engine", "python", "--trace-dir", "kept")
    ran = quorate("replay", "kept", "--fixed", "--json", "-")
    return ran.status, ran.json["traces"][0]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("flaw", "changes", "words"),
    [
        ("unchecked", GUARDED, "has refused redeem()"),
        ("unchecked", PLAYED, "has played redeem()"),
        ("forgetful", PLAYED, "has played redeem()"),
        ("forgetful", {"reboot": "pass"}, "has played reboot()"),
        ("forgetful", {"reboot": "Till(self.disk)"}, "outlived"),
        ("forgetful", ECHO, "from `after`"),
    ],
)
def test_the_adapter_clears_nothing(quorate, flaw, changes, words):
    write(changes)
    status, trace = replayed(quorate, flaw)
    assert (status, trace["evidence"]) == (3, "not_shown")
    assert words in trace["reading"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("flaw", "changes", "lines"), [("unchecked", {}, 6), ("forgetful", GUARDED, 5)]
)
def test_steps_that_the_flaw_does_not_concern_may_be_played(quorate, flaw, changes, lines):
    write(changes)
    status, trace = replayed(quorate, flaw)
    assert (status, trace["evidence"], trace["doubts"]) == (0, "correct", [])
    assert trace["code_evidence"]["lines_ran"] == lines


def test_a_flaw_in_an_action_that_is_meant_to_be_played_is_not_about_the_code(quorate):
    write(GUARDED | {"plays": ("redeem",)})
    status, trace = replayed(quorate, "unchecked")
    assert (status, trace["evidence"]) == (0, "assumed")


@pytest.mark.slow
def test_a_step_that_the_adapter_plays_stops_ci(quorate):
    write({"reboot": "pass"})
    ran = quorate("ci", "-v")
    assert (ran.status, "is not cleared" in " ".join(ran.out.split())) == (3, True), ran


def test_code_that_never_ran_is_not_told_to_take_a_smaller_instance(quorate):
    write(PLAYED)
    found = quorate("ci", "--json", "-").job("conform")["result"]
    assert found["reasons"] == [NO_CODE]
    assert found["reason"].endswith(NO_CODE)  # No advice follows.


RACY = """
    async def slowly(self):
        if self.used:
            return "used"
        await __import__("asyncio").sleep(1)
        self.used = False
        self.redeem()
"""


@pytest.mark.slow
@pytest.mark.usefixtures("no_lines_are_blamed")
@pytest.mark.parametrize(("changes", "status"), [({}, 0), (GUARDED | PLAYED, 3)])
def test_only_the_code_mends_a_saved_race(quorate, changes, status):
    def schedule(parts):
        write(parts)
        Path("till.py").write_text(CODE + RACY)
        adapter = Path("till_adapter.py")
        text = adapter.read_text().replace("IN_PROCESS", "SCHEDULED; concurrent = True")
        text = text.replace('= after["day"]', '|= label.action == "tick"')
        adapter.write_text(text.replace("def apply", "async def apply"))

    schedule({"redeem": "if await self.till.slowly(): raise StepRefused"})
    with forgetting(Path.cwd()):
        found = quorate("conform", "voucher", "--stages", "overlaps", "--json", "-")
    schedule(changes)
    ran = quorate("replay", found.json["groups"][0]["trace"], "--fixed")
    assert (ran.status, "has played redeem()" in ran.out) == (status, bool(status))
    # Only the second of the overlapping steps is refused, in line 9.
    assert ("6 of 11" in ran.out) == (not status), ran.out


@pytest.mark.slow
@pytest.mark.parametrize(("changes", "count"), [({}, 0), (GUARDED, 2)])
def test_guards_that_are_only_false_together_are_named(quorate, monkeypatch, changes, count):
    monkeypatch.setenv("QUORATE_COUNTS", "guard_steps=100")
    write(changes)
    both = "not self.used and self.paid == 0"
    Path("voucher.py").write_text(SPEC.replace("self.unchecked or not self.used", both))
    found = quorate("conform", "voucher", "--stages", "guards", "--json", "-").json
    assert [guard["verdict"] for guard in found["guards"]] == ["played"] * count
    assert [doubt["kind"] for doubt in found["doubts"]].count("untested_guard") == count


def test_they_are_also_named_if_that_is_only_after_a_crash(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "guard_steps=100")
    write(GUARDED)
    spec = SPEC.replace("self.unchecked or not self.used", "not self.used and self.paid == 0")
    Path("voucher.py").write_text(spec.replace("@request", "@crash", 1))
    ran = quorate("conform", "voucher", "--stages", "guards", "--json", "-")
    untried = ran.omissions("other_guards")
    assert any("`redeem: self.paid == 0` after a fault" in subject for subject in untried)


def test_an_undecided_one_of_them_is_no_failure(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "guard_steps=100")
    write(GUARDED | {"redeem": "assert self.day < 2; self.till.redeem()"})
    both = "not self.used and self.day < 2"
    spec = SPEC.replace("self.unchecked or not self.used", both).replace("day == 1", "day >= 1")
    Path("voucher.py").write_text(spec.replace("self.day = 1", "self.day = min(self.day + 1, 2)"))
    found = quorate("conform", "voucher", "--stages", "guards", "--json", "-").json
    assert [guard["verdict"] for guard in found["guards"]] == ["played", "undecided"]
    assert {doubt["class"] for doubt in found["doubts"]} == {"hidden"}


@pytest.mark.slow
def test_an_accepted_doubt_lets_an_unfounded_replay_pass(quorate):
    write({"reboot": "pass"})
    status, trace = replayed(quorate, "forgetful")
    assert status == 3
    kinds = {doubt["kind"] for doubt in trace["doubts"]}
    entries = (f'[[accepted_doubts]]\nkind = "{kind}"\nbecause = "a stub"\n' for kind in kinds)
    Path("manifest.toml").write_text(MANIFEST + "".join(entries))
    assert quorate("replay", "kept", "--fixed").status == 0

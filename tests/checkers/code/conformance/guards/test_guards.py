"""The stage `guards`: code that lacks a needed guard fails, and right code never does."""

# ruff: noqa: RUF012

from __future__ import annotations

import asyncio
import json
from dataclasses import dataclass
from enum import Enum

import pytest

from quorate import api
from quorate.checkers.code.conformance import conform
from quorate.checkers.code.conformance.guards import tester
from quorate.harness import Control, StepRefused
from quorate.harness.lockstep.timeouts import StopReason
from quorate.language import (
    Node,
    Nodes,
    Spec,
    action,
    crash,
    deliver,
    instantiate,
    invariant,
    request,
    require,
    restart,
    timeout,
)
from quorate.models.environment import UnorderedNetwork
from quorate.support.errors import UsageError
from quorate.tests.cli.conftest import own_imports, quorate

__all__ = ["own_imports", "quorate"]


@pytest.fixture(autouse=True)
def with_guards(monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0,crashes=0,schedules=0")


class Journal(Spec):
    segments: Nodes
    written: set[Node] = set()
    local: set[Node] = set()
    shipped: set[Node] = set()

    @request
    def write(self, segment: Node) -> None:
        require(segment not in self.written)
        self.written.add(segment)
        self.local.add(segment)

    @action
    def ship(self, segment: Node) -> None:
        require(segment in self.local)
        self.shipped.add(segment)

    @timeout
    def trim(self, segment: Node) -> None:
        require(segment in self.local and segment in self.shipped)
        self.local.remove(segment)

    @invariant
    def nothing_lost(self) -> bool:
        return self.written <= self.local | self.shipped


class Server:
    hidden = ()

    def __init__(self):
        self.written = set()
        self.local = set()
        self.shipped = set()

    def write(self, segment):
        if segment not in self.written:
            self.written.add(segment)
            self.local.add(segment)

    def ship(self, segment):
        if segment in self.local:
            self.shipped.add(segment)

    def trim(self, segment):
        if self.may_trim(segment):
            self.local.discard(segment)

    def may_trim(self, segment):
        return segment in self.shipped

    def apply(self, label, before, after):
        getattr(self, label.action)(*(value for _, value in label.parameters))

    def project(self):
        return {name: value for name, value in vars(self).items() if name not in self.hidden}

    def close(self): ...


def attached(session, control=Control.IN_PROCESS, **attributes):
    def start(self, parameters, flaws):
        return session()

    return type("Adapter", (), {"control": control, "start": start, **attributes})()


def variant(base=Server, **methods):
    return type("Variant", (base,), methods)


def run(session, spec=Journal, parameters=None, **attributes):
    instance = instantiate(spec, {"segments": 2} if parameters is None else parameters)
    adapter = attached(session, **attributes)
    return conform(instance, adapter, stages=["transitions", "guards"])


def verdicts(result):
    tested = (guard for guard in result.guards if guard.verdict.value != "waiting")
    return {guard.name: guard.verdict.value for guard in tested}


def doubts(result):
    found = (omission for omission in result.omissions(beyond=False) if omission.is_doubt)
    return {omission.kind.name for omission in found} - {"HIDDEN_STATE"}


SHIPPED = "trim: segment in self.shipped"
Careless = variant(may_trim=lambda self, segment: True)


def refuse(self, segment):
    if segment not in self.shipped:
        raise StepRefused("not shipped")
    return True


@pytest.mark.slow
@pytest.mark.parametrize("control", [Control.IN_PROCESS, Control.SCHEDULED])
@pytest.mark.parametrize("session", [Server, variant(may_trim=refuse)])
def test_right_code_keeps_the_needed_guard(session, control):
    result = run(session, control=control)
    assert result.agreement.value == "conforms"
    assert verdicts(result) == {SHIPPED: "kept"}
    assert not doubts(result)


@pytest.mark.slow
@pytest.mark.parametrize("control", [Control.IN_PROCESS, Control.SCHEDULED])
def test_a_missing_guard_fails(control):
    result = run(Careless, control=control)
    assert result.agreement.value == "diverged"
    assert verdicts(result) == {SHIPPED: "missing"}
    (group,) = result.groups
    assert [label.action for label in group.trace.labels] == ["write", "trim"]
    assert group.trace.meta.property == "nothing_lost"


@pytest.mark.slow
def test_a_guard_that_holds_in_the_shortest_counterexample_is_tried_elsewhere():
    result = run(variant(may_trim=lambda self, segment: bool(self.shipped)))
    assert verdicts(result) == {SHIPPED: "missing"}
    assert len(result.groups[0].trace.labels) == 4


@pytest.mark.slow
def test_code_is_followed_into_a_state_that_the_spec_would_not_reach():
    def ship(self, segment):
        if segment not in self.written:
            self.written.add(segment)
        Server.ship(self, segment)

    assert verdicts(run(variant(ship=ship)))["ship: segment in self.local"] == "missing"


@pytest.mark.slow
def test_a_guard_that_no_claim_needs_is_a_doubt_if_it_is_missing():
    def write(self, segment):
        self.written.add(segment)
        self.local.add(segment)

    result = run(variant(write=write))
    assert result.agreement.value == "conforms"
    assert verdicts(result) == {SHIPPED: "kept"}
    assert doubts(result) == {"FORBIDDEN_CHANGE"}


@pytest.mark.slow
@pytest.mark.parametrize("entry", ["trim", SHIPPED, "trim:segment in shipped"])
def test_an_assumption_is_listed_and_not_tested(entry):
    result = run(Careless, trusted={entry: "the operator waits"})
    assert result.agreement.value == "conforms"
    assert [(x.verdict.value, x.because) for x in result.guards] == [
        ("assumed", "the operator waits")
    ]


@pytest.mark.slow
@pytest.mark.parametrize(("trusted", "is_doubted"), [((), True), ((SHIPPED,), False)])
def test_an_assumed_condition_leaves_no_doubt_about_overlaps(trusted, is_doubted, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "schedules=100")

    async def apply(self, label, before, after):
        await asyncio.sleep(0)
        Server.apply(self, label, before, after)

    session = variant(Careless, apply=apply)
    adapter = attached(session, Control.SCHEDULED, trusted=trusted, concurrent=True)
    result = conform(instantiate(Journal, {"segments": 1}), adapter, stages=["overlaps"])
    assert ("UNGUARDED_OVERLAP" in doubts(result)) is is_doubted


def test_an_assumption_leaves_the_other_guards_of_its_action():
    assert verdicts(run(Careless, trusted=["trim: segment in self.local"]))[SHIPPED] == "missing"


@pytest.mark.slow
@pytest.mark.parametrize("session", [Server, Careless])
def test_a_hidden_effect_is_a_doubt_that_names_the_guard(session):
    result = run(variant(session, hidden=("local",)))
    assert result.agreement.value == "conforms"
    assert verdicts(result) == {SHIPPED: "undecided"}
    assert doubts(result) == {"UNTESTED_GUARD"}


@pytest.mark.slow
def test_an_adapter_that_fails_on_a_forbidden_step_is_a_doubt():
    def may_trim(self, segment):
        return next(iter({segment} & self.shipped))

    result = run(variant(may_trim=may_trim))
    assert result.agreement.value == "conforms"
    assert verdicts(result) == {SHIPPED: "undecided"}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("entry", "meant"),
    [("trin", "trim"), ("trim: segment in self.shiped", "segment in self.shipped")],
)
def test_a_misspelt_assumption_is_refused(entry, meant):
    with pytest.raises(UsageError, match=f"in `trusted`\n  did you mean '{meant}'"):
        run(Careless, trusted=[entry])


def test_a_guard_for_which_no_time_is_left_is_only_a_doubt_about_time(monkeypatch):
    monkeypatch.setattr(tester.GuardTester, "_drive", lambda *_, **__: StopReason.LATE)
    result = run(Server)
    assert verdicts(result) == {SHIPPED: "untried"}
    assert doubts(result) == {"UNFINISHED_WORK"}


def test_a_refusal_may_leave_a_trace_in_the_adapter():
    class Numbering(Server):
        hidden = ("calls",)
        calls = 0

        def apply(self, label, before, after):
            self.calls += label.action == "trim" and not self.shipped
            if not (self.calls and label.action == "ship"):
                super().apply(label, before, after)

    instance = instantiate(Journal, {"segments": 2})
    result = conform(instance, attached(Numbering), stages=["guards"])
    assert verdicts(result) == {SHIPPED: "kept"}


class Vault(Spec):
    """Either of two guards would keep the secret."""

    approved: bool = False
    unlocked: bool = False
    told: bool = False

    @request
    def approve(self) -> None:
        self.approved = True

    @request
    def unlock(self) -> None:
        require(self.approved)
        self.unlocked = True

    @request
    def tell(self) -> None:
        require(self.approved)
        require(self.unlocked)
        self.told = True

    @invariant
    def secret(self) -> bool:
        return self.approved or not self.told


class OpenVault(Server):
    def __init__(self):
        self.approved = self.unlocked = self.told = False

    def approve(self):
        self.approved = True

    def unlock(self):
        self.unlocked = True

    def tell(self):
        self.told = self.told or self.unlocked


@pytest.mark.slow
def test_two_missing_guards_of_which_either_would_do_are_found():
    result = run(OpenVault, Vault, {})
    assert verdicts(result) == {
        "unlock: self.approved": "missing",
        "tell: self.approved": "missing",
    }
    careful = variant(OpenVault, unlock=lambda self: setattr(self, "unlocked", self.approved))
    assert run(careful, Vault, {}).agreement.value == "conforms"


@dataclass(frozen=True)
class Order:
    item: Node


class Mode(Enum):
    OPEN = "open"
    CLOSED = "closed"
    DOWN = "down"


class Orders(UnorderedNetwork[Order]):
    items: Nodes
    placed: set[Node] = set()
    packed: set[Node] = set()
    up: bool = True
    mode: Mode = Mode.OPEN
    is_packed_late: bool = False

    @request
    def place(self, item: Node) -> None:
        require(item not in self.placed)
        self.placed.add(item)
        self.send(Order(item))

    @deliver
    def pack(self, message: Order) -> None:
        self.receive(message)
        require(self.up)
        require(self.mode is Mode.OPEN)
        self.packed.add(message.item)
        self.is_packed_late = self.is_packed_late or self.mode is not Mode.OPEN or not self.up

    @timeout
    def close_down(self) -> None:
        require(self.mode is Mode.OPEN)
        self.mode = Mode.CLOSED

    @crash
    def fail(self) -> None:
        require(self.up)
        self.up = False
        self.mode = Mode.DOWN

    @restart
    def recover(self) -> None:
        require(not self.up)
        self.up = True
        self.mode = Mode.OPEN

    @invariant
    def only_what_was_ordered(self) -> bool:
        return self.packed <= self.placed

    @invariant
    def only_while_open(self) -> bool:
        return not self.is_packed_late


class Shop(Server):
    """It trusts the network, and that nobody calls it while it is down."""

    refusing = (Mode.CLOSED,)

    def __init__(self):
        self.placed = set()
        self.packed = set()
        self.network = set()
        self.up = True
        self.mode = Mode.OPEN
        self.is_packed_late = False

    def place(self, item):
        if item not in self.placed:
            self.placed.add(item)
            self.network.add(Order(item))

    def pack(self, message):
        if self.mode not in self.refusing:
            self.network.discard(message)
            self.packed.add(message.item)
            self.is_packed_late |= self.mode is not Mode.OPEN

    def close_down(self):
        self.mode = Mode.CLOSED

    def fail(self):
        self.up = False
        self.mode = Mode.DOWN

    def recover(self):
        self.up = True
        self.mode = Mode.OPEN


@pytest.mark.slow
@pytest.mark.parametrize("hidden", [(), ("network",)])
def test_no_message_is_made_up_and_no_node_is_asked_while_it_is_down(hidden):
    result = run(variant(Shop, hidden=hidden), Orders, {"items": 2})
    assert result.agreement.value == "conforms"
    assert verdicts(result) == {"pack: self.mode is Mode.OPEN": "kept"}


@pytest.mark.slow
def test_the_other_guards_of_a_delivery_are_tested():
    result = run(variant(Shop, refusing=()), Orders, {"items": 2})
    assert verdicts(result) == {"pack: self.mode is Mode.OPEN": "missing"}


@pytest.mark.slow
def test_beyond_delivers_only_what_was_sent():
    instance = instantiate(Orders, {"items": 2})
    trusted = ("close_down", "pack: self.up", "pack: self.mode is Mode.OPEN")
    adapter = attached(variant(Shop, refusing=()), trusted=trusted)
    result = conform(instance, adapter, stages=["transitions"], beyond=True)
    assert result.agreement.value == "conforms"
    assert result.forbidden.attempts


MODULE = r"""
---- MODULE Journal ----
EXTENDS Naturals
CONSTANTS Segments, MaxTrims
VARIABLES written, local, shipped, trims
Init == written = {} /\ local = {} /\ shipped = {} /\ trims = 0
write(s) == /\ s \notin written
            /\ written' = written \cup {s} /\ local' = local \cup {s}
            /\ UNCHANGED <<shipped, trims>>
ship(s) == s \in local /\ shipped' = shipped \cup {s} /\ UNCHANGED <<written, local, trims>>
CanTrim(s) == s \in local /\ s \in shipped
trim(s) == /\ GUARD
           /\ trims < MaxTrims
           /\ local' = local \ {s} /\ trims' = trims + 1 /\ UNCHANGED <<written, shipped>>
Next == (\E s \in Segments: write(s) \/ ship(s)) \/ (\E s \in DOMAIN_: trim(s))
TypeOK == trims \in 0..MaxTrims
NothingLost == written \subseteq local \cup shipped
====
"""
CONFIGURATION = """
CONSTANTS Segments = {s1, s2} MaxTrims = 1
INIT Init NEXT Next
INVARIANTS TypeOK NothingLost
CHECK_DEADLOCK FALSE
"""


class Counting(Server):
    def __init__(self):
        super().__init__()
        self.trims = 0

    def trim(self, segment):
        self.trims += segment in self.local and self.may_trim(segment)
        super().trim(segment)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("guard", "domain"),
    [
        ("CanTrim(s)", "Segments"),
        (r"CanTrim(s) /\ trims < 1", "Segments"),
        (r"s \in local", "shipped"),
    ],
)
@pytest.mark.parametrize(
    ("may_trim", "verdict"), [(Server.may_trim, "kept"), (Careless.may_trim, "missing")]
)
def test_a_module_has_guards_in_conjuncts_and_domains(guard, domain, may_trim, verdict, tmp_path):
    (tmp_path / "Journal.tla").write_text(MODULE.replace("GUARD", guard).replace("DOMAIN_", domain))
    (tmp_path / "Journal.cfg").write_text(CONFIGURATION)
    adapter = attached(variant(Counting, may_trim=may_trim))
    result = api.conform(tmp_path / "Journal.tla", against=adapter, trace_dir=tmp_path / "traces")
    assert verdicts(result.evidence.result) == {r"trim: s \in shipped": verdict}
    assert result.status == (1 if verdict == "missing" else 0)


@pytest.mark.slow
@pytest.mark.parametrize("entry", ["trin", r"trim: s \in shiped"])
def test_a_misspelt_assumption_about_a_module_is_refused(entry, tmp_path):
    def conformed(trusted):
        adapter = attached(variant(Counting, may_trim=Careless.may_trim), trusted=[trusted])
        return api.conform(tmp_path / "Journal.tla", against=adapter, trace_dir=tmp_path / "traces")

    module = MODULE.replace("GUARD", "CanTrim(s)").replace("DOMAIN_", "Segments")
    (tmp_path / "Journal.tla").write_text(module)
    (tmp_path / "Journal.cfg").write_text(CONFIGURATION)
    with pytest.raises(UsageError, match="in `trusted`\n  did you mean"):
        conformed(entry)
    assert conformed(entry.replace("trin", "trim").replace("shiped", "shipped"))


@pytest.mark.slow
def test_the_commands_save_the_run_and_list_the_guard(quorate, tmp_path, monkeypatch):
    from quorate.tests.docs.long_examples import project_files

    monkeypatch.chdir(tmp_path)
    for name, text in project_files("journal"):
        (tmp_path / name).write_text(text)
    assert quorate("ci", "--workers", "1").status == 1
    assert quorate("conform", "journal", "--json", "result.json").status == 1
    result = json.loads((tmp_path / "result.json").read_text())
    assert [(x["condition"], x["verdict"]) for x in result["guards"]] == [
        ("segment in self.shipped", "missing")
    ]
    assert quorate("replay", result["groups"][0]["trace"], "--against", "server").status == 1
    quorate("report", "--out", "page.html", "--workers", "1")
    page = (tmp_path / "page.html").read_text()
    assert "The code lacks it, and breaks nothing_lost" in page
    assert "nothing wrong was found" not in page.lower()

"""Designs of which a report could easily say more than is true."""

from __future__ import annotations

from dataclasses import dataclass, replace
from importlib import import_module
from pathlib import Path

import pytest

from quorate import api
from quorate.api.judging.opening.commits import commit_with
from quorate.language.base.kinds import Kind
from quorate.language.values.core import FrozenBag, FrozenMap, Node, NodeSort
from quorate.language.values.labels import Label
from quorate.reports.contents import ConformanceRow, ProtocolReport
from quorate.reports.html import render
from quorate.reports.problems import assurance
from quorate.support.omissions import OmissionKind
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.cli.specs import LOCK, MANIFEST, edited, write
from quorate.tests.reports.pages import contents, lock, pictured
from quorate.tests.reports.test_pictures import git_in, holding, judged_design, module
from quorate.traces.participants.events import events_of
from quorate.traces.trace import Trace, TraceMeta

__all__ = ["own_imports", "quorate"]

pytestmark = pytest.mark.usefixtures("quorate")

STAIRS = r"""---- MODULE Stairs ----
EXTENDS Naturals
CONSTANT Rotten
VARIABLE at
Init == at = "ground"
Climb == \/ at = "ground" /\ at' = "first"
         \/ at = "first" /\ at' = IF Rotten = 1 THEN "cellar" ELSE "ground"
Fall == at = "first" /\ at' = "cellar"
Rash == Climb \/ Fall
Low == at = "ground"
Safe == at # "cellar"
Indoors == at # "street"
Nested == /\ \A x \in {1}: \* a comment
               \/ Low
               \/ Safe
          /\ Indoors
====
"""
CAREFUL = "NEXT Climb INVARIANT Safe CONSTANT Rotten = 0"
FAILS = 'expected = "violated"\nviolates = "Safe"\n'


def stairs(*cfgs: str, more: str = "", trials: int = 0):
    """The report on an instance for each configuration. `more` ends the manifest."""
    manifest = 'model = { name = "stairs", title = "Stairs", spec = "Stairs.tla" }\n'
    for name, cfg in zip("ab", cfgs, strict=False):
        write(Path(), f"{name}.cfg", f"INIT Init CHECK_DEADLOCK FALSE {cfg}")
        manifest += f'[[instances]]\nname = "{name}"\ncfg = "{name}.cfg"\n'
    write(Path(), "manifest.toml", manifest + more)
    write(Path(), "Stairs.tla", STAIRS)
    return api.report("stairs", out=None, trials=trials, workers=1)


def design(result) -> ProtocolReport:
    return result.evidence.protocols[0]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("cfg", "blamed"),
    [
        ("NEXT Climb CONSTANT Rotten = 1", ("Rotten=0", "In the instance a with Rotten=1")),
        (
            "NEXT Rash CONSTANT Rotten = 2",
            ("The configuration of a, with Rotten=0", "In that of b, with Rotten=2"),
        ),
    ],
)
def test_a_constant_is_not_blamed_for_the_rest_of_a_configuration(cfg, blamed) -> None:
    first = design(stairs(CAREFUL, f"INVARIANT Safe {cfg}", more=FAILS, trials=600)).premises[0]
    assert (first.text, first.told) == blamed


@pytest.mark.slow
def test_a_trial_names_the_claims_that_it_leaves_out() -> None:
    (premise,) = design(stairs(CAREFUL.replace("Safe", "Indoors"), CAREFUL, trials=600)).premises
    assert premise.told.endswith("nothing breaks. That instance does not check Safe.")


@pytest.mark.slow
def test_what_a_constraint_hides_is_not_said_to_be_absent() -> None:
    result = stairs(f"{CAREFUL} CONSTRAINT Low", trials=600)
    assert design(result).premises[0].told.endswith("nothing breaks inside the constraint.")
    assert "the design may have more" in result.page()
    assert "1 small instance, as far as a constraint let the search go" in result.covered


def test_the_code_of_one_design_does_not_stand_for_that_of_another() -> None:
    untested = judged_design(holding("small", a="holds", b="holds"))
    row = ConformanceRow("server", "small", "conforms", edges=1, driven=1, notes=())
    tested = replace(untested, conformed=(row,))
    assert assurance([tested, tested]).endswith("that was tried.")
    assert assurance([tested, untested]).endswith("that was tried (for 1 of the 2 designs).")


def test_a_design_that_was_not_searched_is_not_said_to_have_no_faults() -> None:
    assert "no search that lists them" in render(contents(judged_design()))


@pytest.mark.slow
def test_a_formula_keeps_the_columns_that_nest_its_lists() -> None:
    page = stairs(f"{CAREFUL} INVARIANT Nested").page()
    formula = "/\\ \\A x \\in {1}:\n     \\/ Low\n     \\/ Safe\n/\\ Indoors"
    assert f"<pre>{formula}</pre>" in page


@pytest.mark.slow
def test_a_pass_names_the_view_and_the_constraint_on_which_it_rests(quorate) -> None:
    result = stairs(f"{CAREFUL} VIEW Indoors", f"{CAREFUL} CONSTRAINT Low")
    assert "let the search go, if its VIEW is sound" in result.covered
    write(Path(), "pyproject.toml", '[tool.quorate]\nmanifests = ["manifest.toml"]')
    told = " ".join(quorate("ci", "--workers", 1).out.split())
    assert ("VIEW" in told, "constraint" in told) == (True, True)


SWITCH = """
from quorate.language import *

class Switch(Spec):
    has_power: bool = parameter(True)
    presses: int = 0

    @action
    def press(self) -> None:
        require(self.has_power and self.presses < 1)
        self.presses += 1

    @invariant
    def once(self) -> bool:
        return self.presses < 2

    @witness
    def pressed(self) -> bool:
        return self.presses == 1
"""


@pytest.mark.slow
def test_a_witness_that_is_lost_without_an_assumption_is_named() -> None:
    write(Path(), "switch.py", SWITCH)
    model = 'model = { name = "switch", title = "A switch", spec = "switch:Switch" }\n'
    write(Path(), "manifest.toml", model + 'instances = [{ name = "a", parameters = {} }]')
    (premise,) = design(api.report("switch.py", out=None, trials=600, workers=1)).premises
    assert premise.told.endswith("has_power=false, the witness pressed is impossible.")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("claim", "expected", "actions"), [("Indoors", "", [("Fall",)]), ("Safe", FAILS, [])]
)
def test_the_faults_are_those_under_which_a_claim_holds(claim, expected, actions) -> None:
    rash = f"NEXT Rash INVARIANT {claim} CONSTANT Rotten = 0"
    cfgs = (rash.replace("Rash", "Climb"), rash)
    result = stairs(*cfgs, more=f'{expected}[kinds]\nFall = "crash"')
    assert [fault.actions for fault in design(result).faults] == actions
    assert "has no step for" not in result.page()


def commit_all(folder: Path) -> None:
    git_in(folder, "init", "-q")
    git_in(folder, "add", ".")
    git_in(folder, "commit", "-qm", "All")


@pytest.mark.slow
def test_a_commit_made_during_the_checks_is_not_said_to_be_checked(monkeypatch) -> None:
    reporting = import_module("quorate.api.functions.report")
    contents_of = reporting.contents_of

    def overtaken(*arguments, **options):
        protocols = contents_of(*arguments, **options)
        write(Path(), "Stairs.tla", STAIRS.replace("Rotten = 1", "TRUE"))
        commit_all(Path())
        return protocols

    stairs(CAREFUL)
    commit_all(Path())
    monkeypatch.setattr(reporting, "contents_of", overtaken)
    assert design(stairs(CAREFUL)).commit.has_changes


@pytest.mark.slow
def test_a_file_that_a_module_reads_has_to_be_committed() -> None:
    body = 'INSTANCE Json\nVARIABLE x\nInit == x = JsonDeserialize("x.json")\nNext == UNCHANGED x'
    name = module(Path("specs"), body)
    commit_all(Path())
    write(Path("specs"), "x.json", "[1]")
    assert design(api.report(name, out=None, trials=0)).commit.has_changes
    commit_all(Path())
    assert not design(api.report(name, out=None, trials=0)).commit.has_changes


@pytest.mark.slow
def test_tested_code_in_another_repository_has_to_be_committed_there() -> None:
    manifest, code = (write(Path(name), name, "") for name in ("manifest", "code"))
    commit_all(manifest.parent)
    commit_all(code.parent)
    assert not commit_with(manifest, [code]).has_changes
    code.write_text("changed")
    assert commit_with(manifest, [code]).has_changes


@dataclass(frozen=True)
class Ping:
    number: int = 0


@dataclass(frozen=True)
class Token:
    origin: Node
    to: Node


A, B, C, D = (Node(NodeSort("nodes", 4), index) for index in range(4))


def senders(start, *steps) -> list[str | None]:
    """The sender of each delivery. A step is a node, its message if any, and the next network."""
    labels = tuple(
        Label("take", Kind.DELIVER, (("node", node), ("message", message)))
        if message
        else Label("send", Kind.INTERNAL, (("node", node),))
        for node, message, _ in steps
    )
    states = (start,), *((network,) for *_, network in steps)
    events = events_of(Trace(("network",), states, labels, TraceMeta("any")))
    return [event.source for event in events if event.kind is Kind.DELIVER]


@pytest.mark.parametrize("is_removed", [True, False])
def test_equal_messages_are_told_apart_by_their_inboxes(is_removed: bool) -> None:
    def inboxes(*full: Node):
        return FrozenMap({node: frozenset([Ping()] * (node in full)) for node in (C, D)})

    last = inboxes(D) if is_removed else inboxes(C, D)
    steps = (A, None, inboxes(C)), (B, None, inboxes(C, D)), (C, Ping(), last)
    assert senders(inboxes(), *steps) == ["node1"]


@pytest.mark.parametrize("is_bag", [True, False])
def test_each_copy_of_a_message_has_its_own_sender(is_bag: bool) -> None:
    def network(*numbers: int):
        pings = tuple(map(Ping, numbers))
        return FrozenBag({ping: pings.count(ping) for ping in pings}) if is_bag else pings

    assert senders(
        network(),
        (A, None, network(0)),
        (B, None, network(0, 0)),
        (C, Ping(0), network(0, 1)),
        (C, Ping(0), network(1)),
        (D, Ping(1), network()),
    ) == ["node1", "node2", "node3"]


def test_a_message_that_is_passed_on_comes_from_its_last_hop() -> None:
    tokens = [Token(A, node) for node in (B, C, A)]
    first, second, third = (frozenset([token]) for token in tokens)
    assert senders(
        frozenset(),
        (A, None, first),
        (B, tokens[0], second),
        (C, tokens[1], third),
        (A, tokens[2], frozenset()),
    ) == ["node1", "node2", "node3"]


@dataclass(frozen=True)
class Rumour:
    origin: Node


def test_a_relay_sends_only_its_own_copy() -> None:
    rumour = Rumour(A)

    def inboxes(*full: Node):
        return FrozenMap({node: frozenset([rumour] * (node in full)) for node in (B, C, D)})

    assert senders(
        inboxes(),
        (A, None, inboxes(B, C)),
        (B, rumour, inboxes(C, D)),
        (C, rumour, inboxes(D)),
        (D, rumour, inboxes()),
    ) == ["node1", "node1", "node2"]


def test_the_first_node_of_a_delivery_without_a_message_is_a_guess() -> None:
    token = Token(B, C)
    labels = (
        Label("serve", Kind.DELIVER, (("client", A), ("server", B))),
        Label("take", Kind.DELIVER, (("message", token),)),
    )
    states = (frozenset(),), (frozenset([token]),), (frozenset(),)
    assert events_of(Trace(("network",), states, labels, TraceMeta("any")))[1].source == "node2"


def test_a_node_that_logs_a_message_late_has_not_sent_it() -> None:
    labels = (
        Label("send", Kind.INTERNAL, (("node", A),)),
        Label("take", Kind.DELIVER, (("node", B), ("message", Ping()))),
        Label("take", Kind.DELIVER, (("node", C), ("message", Rumour(A)))),
    )
    network = frozenset([Rumour(A), Ping()])
    logged = network, (Rumour(A),)
    states = (frozenset(), ()), (network, ()), logged, logged
    trace = Trace(("network", "log"), states, labels, TraceMeta("any"))
    assert events_of(trace)[2].source == "node1"


@pytest.mark.parametrize("parameters", ["p, q", "q, p"])
def test_an_inferred_arrow_has_the_ends_that_its_record_names(parameters: str) -> None:
    body = rf"""VARIABLES s, mail
Init == s = [p \in Procs |-> "idle"] /\ mail = {{}}
Ask({parameters}) == /\ p # q /\ mail = {{}} /\ s' = [s EXCEPT ![p] = "waiting"]
             /\ mail' = {{[type |-> "Req", from |-> p, to |-> q]}}
Grant(m) == /\ m.type = "Req" /\ s' = [s EXCEPT ![m.to] = "asked"]
            /\ mail' = {{[type |-> "Ack", from |-> m.to, to |-> m.from]}}
End(p, q) == /\ [type |-> "Ack", from |-> p, to |-> q] \in mail
             /\ s' = [s EXCEPT ![q] = "done"] /\ UNCHANGED mail
Next == (\E p, q \in Procs : Ask(p, q) \/ End(p, q)) \/ \E m \in mail : Grant(m)"""
    run = pictured(module(Path(), body)).pictures.run
    ask, grant, end = run.rows
    assert run.lanes == ("a", "b")
    assert [row.enters for row in run.rows] == ["waiting", "asked", "done"]
    assert (grant.source, end.source, end.target) == (ask.target, grant.target, ask.target)


@pytest.mark.slow
@pytest.mark.parametrize("is_flaw", [True, False])
def test_a_claim_that_must_fail_without_a_flaw_has_been_checked(is_flaw: bool) -> None:
    manifest = edited(MANIFEST, ("distinct = 4", 'properties = ["held"]\ndistinct = 4'))
    spec = LOCK
    if not is_flaw:
        manifest = edited(manifest, ('flaws = ["steal"]\n', ""))
        spec = edited(LOCK, ("self.steal or", "self.mode is Mode.GREEDY or"))
    kinds = {limit.kind for limit in lock(Path.cwd(), spec, manifest).not_checked}
    assert (OmissionKind.UNASKED_PROPERTY in kinds) is is_flaw
    assert OmissionKind.LIVENESS in kinds

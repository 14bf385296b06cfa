"""A name that is taken for a node or a network either changes nothing, or is named in a doubt."""

import re
from pathlib import Path
from unittest.mock import Mock

import pytest

from quorate import api
from quorate.api.cache.entries import source_digest
from quorate.api.catalog.manifest import ManifestError
from quorate.api.catalog.registry import find
from quorate.checkers.code.roles.network import Network
from quorate.language.roles.table import Guess, Role
from quorate.support.omissions import Cause, OmissionKind
from quorate.tests.checkers.code.tlaplus.project import change
from quorate.traces.participants.events import events_of
from quorate.traces.participants.nodes import guess_behind, node_of
from quorate.traces.trace import Trace, TraceMeta

pytestmark = pytest.mark.usefixtures("quorate", "shared_interception", "no_lines_are_blamed")

MANIFEST = """
instances = [{name = "small", parameters = {}}]
implementations = [{name = "service", adapter = "roles_adapter:Adapter"}]
model = {name = "design", spec = "Design.tla", title = "A design"}
[roles]
"""
ADAPTER = """
from roles_service import Service
from quorate.harness import Control, plain

class Adapter:
    control, concurrent = Control.SCHEDULED, False
    def start(self, parameters, flaws): return Adapter()
    def begin(self, initial): self.service = Service()
    def project(self): return vars(self.service)
    def close(self): pass
    async def apply(self, label, before, after):
        await getattr(self.service, label.action.lower())(plain(label.parameters[0][1]))
"""
CREDITS = r"""
VARIABLE credit
Clients == {1, 2}
Init == credit = [a \in Clients |-> 1]
Charge(a) == credit' = [credit EXCEPT ![a] = IF @ > 0 THEN @ - 1 ELSE @]
Next == \E a \in Clients : Charge(a)
Safe == \A a \in Clients : credit[a] >= 0
"""
BANK = """
import asyncio

class Service:
    def __init__(self):
        self.credit = {1: 1, 2: 1}
    async def charge(self, who):
        if self.credit[who] > 0:
            await asyncio.sleep(0.01)
            self.credit[who] -= 1
"""
BUSY_BANK = """
import asyncio

class Service:
    def __init__(self, disk=None):
        self.credit = disk or {1: 1, 2: 1}
        self.begun = set()
    async def charge(self, who):
        if who in self.begun:
            self.credit[who] = -1
        else:
            self.begun.add(who)
            await asyncio.sleep(0.01)
            self.credit[who] = 0
            self.begun.remove(who)
"""
REBOOT = """
        if label.action == "Reboot":
            self.service = Service(self.service.credit)
            return
"""
ARCHIVE = r"""
VARIABLES live, archivedMessages
Mails == [id : {1, 2}]
Init == live = Mails /\ archivedMessages = {}
Copy(m) == m \in live /\ archivedMessages' = archivedMessages \cup {m} /\ UNCHANGED live
Purge(m) == m \in archivedMessages /\ live' = live \ {m} /\ UNCHANGED archivedMessages
Next == \E m \in Mails : Copy(m) \/ Purge(m)
Safe == live \cup archivedMessages = Mails
"""
STORE = """
class Service:
    def __init__(self):
        self.live = [{"id": 1}, {"id": 2}]
        self.archivedMessages = []
    async def copy(self, mail):
        if mail in self.live:
            self.archivedMessages.append(mail)
    async def purge(self, mail):
        self.live = [other for other in self.live if other != mail]
"""
POST = r"""
CONSTANTS Keys, Shops
VARIABLE x
Open == Shops
Init == x = 0
Put(k, s) == UNCHANGED x
Hear(m) == UNCHANGED x
Next == \E k \in Keys, s \in Shops : Put(k, s) \/ Hear([target |-> k, shop |-> s])
Safe == x = 0
"""
CLASS = """
from quorate.language import Node, Nodes, Spec, action, parameter

class Key(Node): ...

class Shop(Spec):
    keys: Nodes[Key] = parameter(1)
    shops: Nodes = parameter(1)
    sold: bool = False

    @action
    def put(self, key: Key, shop: Node) -> None:
        self.sold = True
"""


@pytest.fixture(autouse=True)
def guard_steps(monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "guard_steps=200")


def write(body, code="", constants=""):
    files = {
        "Design.tla": f"---- MODULE Design ----\nEXTENDS Integers{body}====",
        "Design.cfg": f"INIT Init NEXT Next INVARIANT Safe {constants}",
        "manifest.toml": MANIFEST,
        "pyproject.toml": '[tool.quorate]\nmanifests = ["manifest.toml"]',
        "roles_adapter.py": ADAPTER,
        "roles_service.py": code,
    }
    for name, text in files.items():
        Path(name).write_text(text, encoding="utf-8")


def declare(lines):
    Path("manifest.toml").write_text(MANIFEST + lines, encoding="utf-8")


def campaign(stage, schedules=20):
    result = api.conform("Design.tla", stages=[stage], workers=1, schedules=schedules)
    return result.status, [x for x in result.omissions if x.kind is OmissionKind.GUESSED_ROLE]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "code", "stage", "name"),
    [(CREDITS, BANK, "overlaps", "Clients"), (ARCHIVE, STORE, "guards", "archivedMessages")],
    ids=["nodes", "network"],
)
def test_a_guess_that_hides_a_bug_gives_the_lines_that_settle_it(body, code, stage, name):
    write(body, code)
    status, (doubt,) = campaign(stage)
    assert status != 1
    assert f"`{name}`" in doubt.subject
    assert doubt.is_doubt
    confirming, rejecting = re.findall("`(.*?)`", doubt.remedy)
    declare(confirming)
    assert campaign(stage) == (0, [])
    declare(rejecting)
    assert campaign(stage) == (1, [])


@pytest.mark.slow
def test_code_that_needs_no_guess_of_its_nodes_has_no_doubt():
    write(CREDITS, BANK.replace("-= 1", "= 0"))
    assert campaign("overlaps") == (0, [])


CROWDED_BANK = """
import asyncio

class Service:
    def __init__(self):
        self.credit = {1: 1, 2: 1}
        self.waiting = []
    async def charge(self, who):
        self.waiting.append(who)
        await asyncio.sleep(0.01)
        self.credit[who] = -1 if self.waiting.count(who) > 2 else min(self.credit[who], 0)
        self.waiting.remove(who)
"""


@pytest.mark.slow
def test_three_steps_of_a_guessed_node_overlap():
    write(CREDITS, CROWDED_BANK)
    change("roles_adapter.py", "vars(self.service)", "dict(credit=self.service.credit)")
    status, (doubt,) = campaign("overlaps", schedules=600)
    assert status == 0
    assert "`Clients`" in doubt.subject


@pytest.mark.slow
def test_a_crash_is_tried_while_steps_of_a_guessed_node_overlap(monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "crashes=60")
    write(CREDITS, BUSY_BANK)
    change("Design.tla", "Next == ", "Reboot == UNCHANGED credit\nNext == Reboot \\/ ")
    change("roles_adapter.py", "vars(self.service)", "dict(credit=self.service.credit)")
    change("roles_adapter.py", "        await getattr", REBOOT + "        await getattr")
    kinds = '[kinds]\nReboot = "crash"\nCharge = "request"'
    declare(kinds)
    status, (doubt,) = campaign("crashes")
    assert status == 0
    assert "`Clients`" in doubt.subject
    declare(f"nodes = []\n{kinds}")
    assert campaign("crashes") == (1, [])


@pytest.mark.slow
def test_the_network_of_a_delivery_is_derived():
    write(ARCHIVE, STORE)
    declare('[kinds]\nPurge = "deliver"')
    assert campaign("guards")[1] == []


@pytest.mark.slow
def test_a_field_that_spares_a_waiting_guard_is_named():
    write(ARCHIVE, STORE)
    change("Design.tla", r"\cup {m}", r"\cup [id : {m.id}, kind : {1, 2}]")
    change(
        "Design.tla", r"m \in archivedMessages", r"[id |-> m.id, kind |-> 1] \in archivedMessages"
    )
    change("Design.tla", r"live \cup archivedMessages = Mails", r"live \cup archivedMessages # {}")
    change("Design.tla", "[id : {1, 2}]", "[id : {1}]")
    change("roles_service.py", ', {"id": 2}', "")
    change("roles_service.py", "append(mail)", "extend(dict(mail, kind=x) for x in (1, 2))")
    declare('network = ["archivedMessages"]')
    (doubt,) = campaign("guards")[1]
    assert 'type_fields = ["kind"]' in doubt.remedy


def first_steps(instance):
    semantics = instance.evaluator()
    return [step.label for step in semantics.successors(semantics.initial_states()[0])]


@pytest.mark.parametrize(
    ("lines", "node", "guess"),
    [
        ("", "k", Guess(Role.RECEIVERS, "target")),
        ('nodes = ["Open"]\nreceivers = ["shop"]', "s", None),
        ("nodes = []\nreceivers = []", "system", None),
    ],
)
def test_checkers_and_diagrams_read_the_same_declarations(lines, node, guess):
    write(POST, constants="CONSTANTS Keys = {k} Shops = {s}")
    declare(f'{lines}\n[kinds]\nHear = "deliver"')
    model = find("Design.tla")
    instance = model.runnable({}, ())
    labels = first_steps(instance)
    trace = Trace(("x",), ((0,),) * 3, tuple(labels), TraceMeta("design", roles=model.roles))
    assert [node_of(label, instance.roles) for label in labels] == [node, node]
    assert [event.target for event in events_of(trace)] == [node, node]
    assert [guess_behind(label, instance.roles) for label in labels] == [None, guess]


def test_a_class_has_its_roles_in_the_manifest_and_in_its_digest():
    Path("roles_shop.py").write_text(CLASS, encoding="utf-8")
    digests = set()
    for name in ("key", "shop"):
        declare(f'nodes = ["{name}s"]')
        change("manifest.toml", "Design.tla", "roles_shop:Shop")
        model = find("roles_shop.py")
        digests.add(source_digest(model))
        for instance in (model.runnable({}, ()), model.interpreted({}, ())):
            assert node_of(first_steps(instance)[0], instance.roles) == f"{name}1"
    assert len(digests) == 2
    change("manifest.toml", "shops", "shopz")
    with pytest.raises(ManifestError, match="did you mean 'shops'"):
        find("roles_shop.py").runnable({}, ())


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ('nodes = ["Client"]', "did you mean 'Clients'"),
        ('network = ["Clients"]', "allowed: credit"),
        ("netwrok = []", "did you mean 'network'"),
        ('nodes = "none"', "list"),
    ],
)
def test_a_wrong_declaration_is_refused(line, message):
    write(CREDITS)
    declare(line)
    with pytest.raises(ManifestError, match=message):
        find("Design.tla").runnable({}, ())


@pytest.mark.parametrize(
    ("body", "role", "name"),
    [(CREDITS, Role.NODES, "Clients"), (ARCHIVE, Role.NETWORK, "archivedMessages")],
    ids=["nodes", "network"],
)
def test_init_writes_its_guesses(quorate, body, role, name):
    write(body)
    Path("manifest.toml").unlink()
    Path("pyproject.toml").unlink()
    assert quorate("init", "Design.tla").status == 0
    for each in Role:
        change("Design.manifest.toml", f"# {each.value} =", f"{each.value} =")
    declared = find("Design.tla").runnable({}, ()).roles.declared
    assert declared == dict.fromkeys(Role, ()) | {role: (name,)}


def test_init_offers_a_synonym_of_none(quorate):
    write(CREDITS + 'Owner == "Nobody"\n')
    Path("manifest.toml").unlink()
    Path("pyproject.toml").unlink()
    assert quorate("init", "Design.tla").status == 0
    assert '# no_value = ["Nobody"]' in Path("Design.manifest.toml").read_text(encoding="utf-8")


@pytest.mark.slow
def test_a_word_of_a_comment_or_of_the_library_is_no_name_of_a_class(quorate):
    assert quorate("init", "own").status == 0
    spec = Path("own/specs/election.py")
    renamed = re.sub(r"\bto(?=:)|(?<=\.)to\b", "whom", spec.read_text(encoding="utf-8"))
    spec.write_text(renamed, encoding="utf-8")
    assert "receivers: unknown name 'to'" in quorate("check", spec).err


def races_left_out():
    result = api.conform("Design.tla", stages=["overlaps"], workers=1, schedules=5)
    (limit,) = (x for x in result.omissions if x.kind is OmissionKind.SAME_NODE_OVERLAP)
    return limit


@pytest.mark.slow
def test_nobody_has_chosen_that_model_values_are_nodes():
    body = CREDITS.replace("Clients == {1, 2}", "CONSTANT Clients").replace("Clients", "Accounts")
    code = BANK.replace("{1: 1, 2: 1}", "dict(a=1, b=1)")
    write(body, code, "CONSTANT Accounts = {a, b}")
    limit = races_left_out()
    assert (limit.cause, limit.is_doubt) == (Cause.GUESSED, False)
    confirming, rejecting = re.findall("`(nodes.*?)`", limit.remedy)
    declare(confirming)
    assert races_left_out().cause is Cause.CHOSEN
    declare(rejecting)
    assert campaign("overlaps") == (1, [])


VOTES = r"""
VARIABLES box, won
Votes == [kind : {1, 2}]
Init == box = {} /\ won = 0
Send(n) == box' = box \cup {[kind |-> n]} /\ UNCHANGED won
Hear(m) == m \in box /\ m.kind = 1 /\ won' = m.kind /\ UNCHANGED box
Next == (\E n \in {1, 2} : Send(n)) \/ \E m \in Votes : Hear(m)
Safe == won # 2
"""
TELLER = """
class Service:
    def __init__(self):
        self.box = []
        self.won = 0
    async def send(self, kind):
        self.box.append({"kind": kind})
    async def hear(self, vote):
        self.won = vote["kind"]
"""


@pytest.mark.slow
def test_a_guard_that_is_guessed_to_route_meets_messages_outside_the_sample(monkeypatch):
    monkeypatch.setattr("quorate.checkers.code.conformance.guards.proposals._ROUTING_STATES", 0)
    write(VOTES, TELLER)
    declare('[kinds]\nHear = "deliver"')
    (doubt,) = campaign("guards")[1]
    assert "breaks Safe" in doubt.detail


@pytest.mark.slow
def test_the_stages_share_what_is_derived_of_an_instance(quorate, monkeypatch):
    learnt = Mock(wraps=Network.of)
    monkeypatch.setattr(Network, "of", learnt)
    write(VOTES, TELLER.replace('vote["kind"]', '1 if vote["kind"] == 1 else self.won'))
    quorate("conform", "Design.tla", "--stages", "transitions,guards", "--beyond", "--workers", 1)
    assert learnt.call_count == 1


def test_the_names_of_a_class_are_read_as_python_reads_them():
    text = CLASS + '    NOBODY = ("no" "body", """none""")\n'
    Path("roles_shop.py").write_text(text, encoding="utf-8")
    declare('no_value = ["nobody", "none"]')
    change("manifest.toml", "Design.tla", "roles_shop:Shop")
    assert find("roles_shop.py").interpreted({}, ())

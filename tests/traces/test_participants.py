"""Who takes part in a diagram: what a spec or a manifest declares, and what docstrings say."""

from dataclasses import dataclass, replace
from pathlib import Path

import pytest

from quorate import api
from quorate.language import Node, Nodes, Spec, action, parameter
from quorate.language.base.kinds import Kind
from quorate.language.values.core import FrozenBag, NodeSort
from quorate.language.values.labels import Label
from quorate.tests.cli import specs
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.traces.participants.actors import WITHOUT_NODE, roles_of, steps_of_roles
from quorate.traces.participants.events import events_of
from quorate.traces.trace import Trace, TraceMeta

__all__ = ["own_imports", "quorate"]

MIRROR = """\
from dataclasses import dataclass

from quorate.language import Node, Nodes, deliver, invariant, parameter, request, require
from quorate.models.environment import UnorderedNetwork


@dataclass(frozen=True)
class Copy:
    file: Node


class Mirror(UnorderedNetwork[Copy]):
    files: Nodes = parameter(1)
    published: set[Node] = set()
    mirrored: set[Node] = set()

    @request
    def publish(self, file: Node) -> None:
        'The origin publishes a file.'
        require(file not in self.published)
        self.published.add(file)
        self.send(Copy(file))

    @deliver
    def store(self, message: Copy) -> None:
        'The mirror stores the file.'
        self.receive(message)
        self.mirrored.add(message.file)

    @invariant
    def nothing_is_served(self) -> bool:
        return not self.mirrored
"""
PUBLISHES = "The origin publishes a file."
STORES = "The mirror stores the file."


def ends(model):
    (counterexample,) = api.check(model).counterexamples
    return [(event.source, event.target) for event in events_of(counterexample.trace)]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("edits", "sender", "receiver"),
    [
        ([], "origin", "mirror"),
        ([("@request", '@request(by="author")')], "author", "mirror"),
        ([("@request", '@request(by="file")')], "file1", "mirror"),
        ([("@deliver", '@deliver(by="cache")')], "origin", "cache"),
        ([(PUBLISHES, "A writer publishes it.")], "file1", "mirror"),
        ([(PUBLISHES, "A writer publishes it."), ("(1)", "(1, data=True)")], "writer", "mirror"),
        ([(PUBLISHES, "The file announces itself.")], "file1", "mirror"),
        (
            [(" file:", " server:"), ("(file", "(server"), (".file)", ".server)")],
            "file1",  # The origin is a server in a role.
            "mirror",
        ),
    ],
)
@pytest.mark.usefixtures("quorate")
def test_a_declaration_wins_over_a_docstring_and_that_over_an_argument(edits, sender, receiver):
    text = MIRROR
    for old, new in edits:
        assert old in text
        text = text.replace(old, new)
    specs.write(Path(), "mirror.py", text)
    assert ends("mirror.py") == [(None, sender), (sender, receiver)]


@pytest.mark.usefixtures("quorate")
def test_the_name_of_an_actor_is_no_value_of_the_spec():
    text = """\
from quorate.language import Spec, action, invariant


class Names(Spec):
    name: str = "a"

    @action
    def rename(self, name: str) -> None:
        self.name = name

    @invariant
    def is_short(self) -> bool:
        return self.name != "b" or True
"""
    specs.write(Path(), "plain.py", text)
    specs.write(Path(), "cast.py", text.replace("@action", '@action(by="clerk")'))
    plain, cast = (
        api.check(file).document()["distinct_states"] for file in ("plain.py", "cast.py")
    )
    assert plain == cast > 1


def test_an_actor_is_a_name():
    with pytest.raises(api.UsageError, match="`by` names a parameter or a role"):
        action(by=3)


STORE = r"""---- MODULE Store ----
CONSTANTS Keys, Servers
VARIABLE held
Put(k, s) == held' = held \cup {<<k, s>>}
Purge(k) == held # {} /\ held' = {<<k, k>>}
Next == \E k \in Keys: Purge(k) \/ \E s \in Servers: Put(k, s)
Init == held = {}
Inv == \A k \in Keys: <<k, k>> \notin held
====
"""


def write_store(lines):
    Path("Store.tla").write_text(STORE)
    Path("Store.cfg").write_text("INIT Init NEXT Next INVARIANT Inv CONSTANTS Keys={k} Servers={s}")
    Path("manifest.toml").write_text(f'[model]\nname="store"\ntitle="S"\nspec="Store.tla"\n{lines}')


@pytest.mark.slow
@pytest.mark.parametrize(
    ("lines", "actors"),
    [
        ("", ["k", "k"]),
        ('data = ["Keys"]', ["s", "system"]),
        ('[actors]\nPut = "s"\nPurge = "janitor"', ["s", "janitor"]),
    ],
)
@pytest.mark.usefixtures("quorate")
def test_a_manifest_names_the_participants_of_a_module(lines, actors):
    write_store(lines)
    assert ends("Store.tla") == [(None, actor) for actor in actors]


@pytest.mark.parametrize(
    ("lines", "message"),
    [
        ('data = ["Key"]', "[model] data: "),
        ('[actors]\nPutt = "s"', "[actors]: "),
        ("[actors]\nPut = 1", "expected a parameter of the action or a role"),
    ],
)
def test_a_wrong_participant_is_refused(quorate, lines, message):
    write_store(lines)
    ran = quorate("check", "Store.tla")
    assert (ran.status, message in ran.err) == (2, True)


METERS = """\
from dataclasses import dataclass

from quorate.language import Node, Nodes, deliver, drop, invariant, parameter, request
from quorate.language import Spec, require


@dataclass(frozen=True)
class Reading:
    meter: Node


@dataclass(frozen=True)
class Ack:
    meter: Node


class Meters(Spec):
    meters: Nodes = parameter(1)
    network: set[Reading | Ack] = set()
    is_over: bool = False

    @request
    def start(self) -> None:
        'The clerk starts the day.'
        require(False)

    @request
    def read(self, meter: Node) -> None:
        self.network.add(Reading(meter))

    @deliver
    def bill(self, message: Reading) -> None:
        'The ledger bills.'
        require(message in self.network)
        self.network.add(Ack(message.meter))

    @deliver
    def hear(self, message: Ack) -> None:
        'A meter forgets its reading.'
        require(message in self.network)
        self.is_over = True

    @drop
    def lose(self, message: Reading | Ack) -> None:
        require(False)

    @invariant
    def goes_on(self) -> bool:
        return not self.is_over
"""
THERE = ("meter1", "ledger")
BACK = ("ledger", "meter1")
FORGETS = "A meter forgets its reading."
LOSES = "Ack) -> None:\n        require(False)"


def losing(kind):
    lost = f"require(message in self.network and isinstance(message, {kind}))"
    body = f"Ack) -> None:\n        {lost}\n        self.is_over = True"
    return {"        self.is_over = True": "        require(False)", LOSES: body}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("edits", "arrows"),
    [
        ({}, [THERE, BACK]),
        ({FORGETS: "The meter forgets its reading."}, [THERE, BACK]),
        ({FORGETS: "", "r\n    def hear": 'r(by="meter")\n    def hear'}, [THERE, BACK]),
        ({"The ledger bills.": "A meter reports."}, [("meter1", "clerk"), ("clerk", "meter1")]),
        ({"parameter(1)": "parameter(1, data=True)"}, [("clerk", "ledger"), ("ledger", "clerk")]),
        (losing("Reading"), [THERE]),
        (losing("Ack"), [THERE, BACK]),
    ],
)
@pytest.mark.usefixtures("quorate")
def test_a_message_without_an_address_goes_to_whoever_takes_its_delivery(edits, arrows):
    text = METERS
    for old, new in edits.items():
        text = text.replace(old, new)
    Path("meters.py").write_text(text)
    assert ends("meters.py")[1:] == arrows


@pytest.mark.usefixtures("quorate")
def test_a_set_of_data_may_be_empty_in_one_configuration():
    write_store('data = ["Keys"]\n[[instances]]\nname="none"\ncfg="None.cfg"\n')
    with Path("manifest.toml").open("a") as manifest:
        manifest.write('[[instances]]\nname="some"\ncfg="Store.cfg"\n')
    Path("None.cfg").write_text(Path("Store.cfg").read_text().replace("{k}", "{}"))
    assert api.check("Store.tla", instance="none").counterexamples


@pytest.mark.usefixtures("quorate")
def test_a_number_has_one_lane_whichever_parameter_names_it():
    write_store('[actors]\nPurge = "j"')
    steps = r"""
Put(i) == held[i] = 0 /\ held' = [held EXCEPT ![i] = 1]
Purge(k, j) == held[j] = 1 /\ held' = [held EXCEPT ![j] = 2]
Next == \E i \in {1}: Put(i) \/ Purge(7, i)
Init == held = <<0>>
Inv == held[1] # 2
====
"""
    Path("Store.tla").write_text(STORE.partition("Put(k")[0] + steps)
    assert ends("Store.tla") == [(None, "node 1"), (None, "node 1")]


class Bank(Spec):
    tellers: Nodes = parameter(2)

    @action(by="teller")
    def count(self, teller: Node) -> None:
        pass

    @action
    def pay(self, teller: Node) -> None:
        """The cashier pays."""

    @action
    def close(self) -> None:
        """The manager closes the bank."""

    @action
    def promote(self, teller: Node) -> None:
        """The manager promotes a teller."""

    @action
    def leave(self) -> None:
        """A customer that waits leaves."""


def test_only_a_role_with_a_step_of_its_own_is_known_to_be_no_node():
    assert steps_of_roles(Bank) == {"close", "promote", "leave"}


def test_a_clause_is_no_part_of_a_role():
    assert roles_of(Bank)[f"{WITHOUT_NODE}leave"] == "customer"


@dataclass(frozen=True)
class Elected:
    leader: Node


@pytest.mark.parametrize("between", [Kind.DELIVER, Kind.DUPLICATE])
def test_a_message_comes_neither_from_who_stored_it_nor_from_its_copy(between):
    first, second, third = (Node(NodeSort("nodes", 3), index) for index in range(3))
    message = Elected(first)
    one, two, three = (FrozenBag({message: count}) for count in (1, 2, 3))
    nothing = frozenset()
    middle = (one, frozenset([message])) if between is Kind.DELIVER else (three, nothing)
    states = (FrozenBag({}), nothing), (two, nothing), middle, middle
    label = Label("learn", Kind.DELIVER, (("node", second), ("message", message)))
    labels = (
        Label("announce", Kind.INTERNAL, (("node", first),)),
        replace(label, kind=between),
        replace(label, parameters=(("node", third), ("message", message))),
    )
    last = events_of(Trace(("network", "known"), states, labels, TraceMeta("any")))[-1]
    assert (last.source, last.target) == ("node1", "node3")


@pytest.mark.parametrize(
    ("sentence", "role"),
    [("The holder gives the lock back.", None), ("The server takes it from a client.", "server")],
)
def test_a_subject_describes_an_argument_that_acts_unless_it_names_that(sentence, role):
    class Lock(Spec):
        @action
        def take(self, client: Node) -> None:
            """A client takes the lock."""

        @action
        def release(self, client: Node) -> None: ...

        release.__doc__ = sentence

    assert roles_of(Lock).get("release") == role


REPLIES = r"""---- MODULE Store ----
CONSTANTS Keys, Servers
VARIABLES msgs, done
Ask(s) == msgs' = {[type |-> "ask", about |-> s]} /\ UNCHANGED done
Answer(m) == m.type = "ask" /\ msgs' = {[type |-> "ok", about |-> ABOUT]} /\ UNCHANGED done
Hear(m) == m.type = "ok" /\ done' = TRUE /\ UNCHANGED msgs
Next == (\E s \in Servers: Ask(s)) \/ \E m \in msgs: Answer(m) \/ Hear(m)
Init == msgs = {} /\ done = FALSE
Inv == ~done
====
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("about", "actors", "reply"),
    [
        ("m.about", "", ("system", "s")),
        ("m.about", 'Answer = "bank"', ("bank", "s")),
        ("m.about", 'Answer = "bank"\nHear = "clerk"', ("bank", "clerk")),
        ("m.about", 'Hear = "about"', ("system", "s")),
        (r"CHOOSE k \in Keys: TRUE", 'Answer = "bank"', ("bank", "system")),
    ],
)
@pytest.mark.usefixtures("quorate")
def test_a_reply_of_a_module_goes_back_to_the_node_that_it_names(about, actors, reply):
    write_store(f'[kinds]\nAnswer = "deliver"\nHear = "deliver"\n[actors]\n{actors}')
    Path("Store.tla").write_text(REPLIES.replace("ABOUT", about))
    assert ends("Store.tla") == [(None, "s"), ("s", reply[0]), reply]

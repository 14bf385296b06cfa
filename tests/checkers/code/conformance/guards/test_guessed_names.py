"""Wrong code that a name excuses has a doubt, whose lines settle it either way."""

import json
import re
from enum import Enum

import pytest

from quorate import api
from quorate.harness import StepRefused
from quorate.harness.system import System, latency
from quorate.tests.cli.conftest import own_imports

from .test_guards import Server, attached, variant, with_guards

__all__ = ["own_imports", "with_guards"]

MANIFEST = """
instances = [{{ name = "small" }}]
[model]
name = "m"
spec = "M.tla"
title = "A module"
{model}
[roles]
{roles}
"""


@pytest.fixture
def conform(tmp_path, monkeypatch):
    """Test a session against a module, in a new project."""

    def run(module, session, roles="", model="", **options):
        folder = tmp_path / str(len(list(tmp_path.iterdir())))
        folder.mkdir()
        monkeypatch.chdir(folder)
        text, _, configuration = module.partition("====")
        (folder / "M.tla").write_text(f"---- MODULE M ----\nEXTENDS Naturals\n{text}====")
        (folder / "M.cfg").write_text(f"INIT Init NEXT Next {configuration}")
        (folder / "manifest.toml").write_text(MANIFEST.format(roles=roles, model=model))
        settings = '[tool.quorate]\nmanifests = ["manifest.toml"]'
        (folder / "pyproject.toml").write_text(settings)
        options.setdefault("stages", ["transitions", "guards"])
        adapter = session() if issubclass(session, System) else attached(session)
        return api.conform("m", against=adapter, **options)

    return run


def guesses(result):
    """The lines for a right and for a wrong guess, by its name.

    A guess alone lets the result pass, but not if it has excused a claim that broke.
    """
    is_broken = any("was false in the code's own state" in x.subject for x in result.doubts)
    assert result.status == (3 if is_broken else 0)
    found = (doubt for doubt in result.doubts if doubt.kind.name == "GUESSED_ROLE")
    return {x.subject.split("`")[1]: re.findall("`(.*?)`", x.own_remedy) for x in found}


SEATS = r"""
CONSTANT MaxSeats
VARIABLE sold
Init == sold = 0
sell == sold < MaxSeats /\ sold' = sold + 1
reset == sold' = 0
Next == sell \/ reset
TypeOK == sold \in 0..MaxSeats
==== CONSTANT MaxSeats = 2 INVARIANT TypeOK
"""


class Hall(Server):
    seats = 1000

    def __init__(self):
        self.reset()

    def reset(self):
        self.sold = 0

    def sell(self):
        if self.sold < self.seats:
            self.sold += 1


@pytest.fixture(autouse=True)
def short_searches(with_guards, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0,crashes=0,schedules=0,guard_steps=200")


@pytest.mark.slow
def test_a_bound_and_a_type_invariant_are_named(conform):
    found = guesses(conform(SEATS, Hall))
    assert list(found) == ["MaxSeats", "TypeOK"]
    assert not guesses(conform(SEATS, Hall, "\n".join(right for right, _ in found.values())))
    assert [conform(SEATS, Hall, wrong).status for _, wrong in found.values()] == [1, 1]
    assert not guesses(conform(SEATS, variant(Hall, seats=2)))


class SlowHall(System):
    concurrent = True
    sold = 0

    async def sell(self):
        await latency()
        self.sold += 1

    def reset(self):
        self.sold = 0

    def project(self):
        return {"sold": self.sold}


@pytest.mark.slow
@pytest.mark.parametrize(("bounds", "is_doubted"), [('["MaxSeats"]', False), ("[]", True)])
def test_an_overlap_past_a_declared_bound_is_no_doubt(conform, monkeypatch, bounds, is_doubted):
    monkeypatch.setenv("QUORATE_COUNTS", "schedules=30")
    result = conform(SEATS, SlowHall, f"bounds = {bounds}", stages=["overlaps"])
    assert any(x.kind.name == "UNGUARDED_OVERLAP" for x in result.doubts) is is_doubted


class SlowHallThatRefusesToReset(SlowHall):
    async def reset(self):
        await latency()
        if self.sold != 1:
            raise StepRefused("only a single sale is taken back")
        self.sold = 0


@pytest.mark.slow
@pytest.mark.parametrize(("claims", "doubts"), [('["TypeOK"]', []), ("[]", ["UNDECIDED_STEP"])])
def test_a_bound_may_be_passed_after_a_refused_step(conform, monkeypatch, claims, doubts):
    monkeypatch.setenv("QUORATE_COUNTS", "schedules=60")
    module = SEATS.replace("reset == ", r"reset == sold = 1 /\ ")
    roles = f'bounds = ["MaxSeats"]\ntype_invariants = {claims}'
    result = conform(
        module + "CHECK_DEADLOCK FALSE", SlowHallThatRefusesToReset, roles, stages=["overlaps"]
    )
    assert [doubt.kind.name for doubt in result.doubts] == doubts
    assert any("TypeOK in overlaps past" in x.subject for x in result.omissions) is not bool(doubts)


@pytest.mark.slow
def test_a_bound_of_any_name_can_be_declared(conform):
    module = SEATS.replace("MaxSeats", "Seats").replace("TypeOK", "Fits")
    assert conform(module, Hall).status == 1
    assert not guesses(conform(module, Hall, 'bounds = ["Seats"]\ntype_invariants = ["Fits"]'))


@pytest.mark.parametrize("guard", ["(sold) < (2)", r"sold \leq (* MaxSeats *) 1"])
def test_a_fixed_limit_is_no_guess_however_it_is_laid_out(conform, guard):
    assert list(guesses(conform(SEATS.replace("sold < MaxSeats", guard), Hall))) == ["TypeOK"]


def test_a_limit_beside_a_flag_is_not_fixed(conform):
    assert conform(SEATS.replace("sold < MaxSeats", r"(FALSE \/ sold < 2)"), Hall).status == 1


@pytest.mark.slow
def test_a_guessed_bound_that_excuses_a_step_beyond_the_spec_is_named(conform):
    options = {"model": 'grow = ["MaxSeats"]', "stages": ["transitions"], "beyond": True}
    right, wrong = guesses(conform(SEATS, Hall, **options))["MaxSeats"]
    right += '\ntype_invariants = ["TypeOK"]'
    assert not guesses(conform(SEATS, Hall, right, **options))
    assert conform(SEATS, Hall, wrong, **options).status == 1


@pytest.mark.slow
@pytest.mark.parametrize(
    ("guard", "bounds", "is_doubted"),
    [
        (r"sold \in 0..MaxSeats - 1", '"MaxSeats"', True),
        ("sold < 2", "", True),
        ("MaxSeats > sold", '"MaxSeats"', False),
    ],
)
def test_a_declared_type_invariant_is_not_excused_in_silence(conform, guard, bounds, is_doubted):
    module = SEATS.replace("sold < MaxSeats", guard)
    roles = f'bounds = [{bounds}]\ntype_invariants = ["TypeOK"]'
    result = conform(module, Hall, roles)
    assert (f"sell: {guard}" in guesses(result)) == is_doubted
    assert any("TypeOK past the bound" in omission.subject for omission in result.omissions)
    assert not guesses(conform(module, variant(Hall, seats=2), roles))


WRITES = r"""
VARIABLES msgs, stored, committed
Init == msgs = {} /\ stored = FALSE /\ committed = FALSE
buffer == msgs' = msgs \cup {[kind |-> "buffered"]} /\ UNCHANGED <<stored, committed>>
sync == msgs' = msgs \cup {[kind |-> "synced"]} /\ stored' = TRUE /\ UNCHANGED committed
commit(a) == a.kind = "synced" /\ committed' = TRUE /\ UNCHANGED <<msgs, stored>>
Next == buffer \/ sync \/ \E a \in msgs : commit(a)
Durable == committed => stored
==== INVARIANT Durable
"""


class Pair(Server):
    enough = ("buffered", "synced")

    def __init__(self):
        self.msgs = []
        self.stored = False
        self.committed = False

    def buffer(self):
        self.msgs.append({"kind": "buffered"})

    def sync(self):
        self.msgs.append({"kind": "synced"})
        self.stored = True

    def commit(self, ack):
        if ack.kind in self.enough:
            self.committed = True


@pytest.mark.slow
def test_a_guard_that_seems_to_route_is_tried(conform):
    network = 'network = ["msgs"]\n'
    right, wrong = guesses(conform(WRITES, Pair, network))["kind"]
    assert not conform(WRITES, Pair, network + right).doubts
    assert conform(WRITES, Pair, network + wrong).status == 1
    assert not conform(WRITES, variant(Pair, enough=["synced"]), network).doubts


def test_an_operator_is_guessed_to_route_like_a_field(conform):
    module = WRITES.replace("commit(a) == a.kind", "tag(a) == a.kind\ncommit(a) == tag(a)")
    assert list(guesses(conform(module, Pair, 'network = ["msgs"]'))) == ["tag"]
    assert not conform(module, Pair, 'network = ["msgs"]\ntype_fields = ["tag"]').doubts


@pytest.mark.slow
@pytest.mark.parametrize(("fields", "other"), [('"kind"', "FALSE"), ("", "discard(a)")])
def test_a_guard_that_keeps_a_message_from_the_code_is_named(conform, fields, other):
    discard = "discard(a) == msgs' = msgs \\ {a} /\\ UNCHANGED <<stored, committed>>\nNext =="
    module = WRITES.replace("Next ==", discard).replace(": commit(a)", rf": commit(a) \/ {other}")

    def remove(self, ack):
        self.msgs = [message for message in self.msgs if message["kind"] != ack.kind]

    roles = f'network = ["msgs"]\ntype_fields = [{fields}]'
    result = conform(module, variant(Pair, discard=remove), roles)
    assert result.status == 0
    assert any('`commit: a.kind = "synced"`' in omission.subject for omission in result.omissions)


LOGIN = r"""
VARIABLE level
Init == level = 0
handle(kind) == kind = 1 /\ level' = kind
Next == \E kind \in 1..2 : handle(kind)
NoAdmin == level < 2
==== INVARIANT NoAdmin
"""


@pytest.mark.parametrize(("accepted", "named"), [([1, 2], ["kind"]), ([1], [])])
def test_a_guard_that_seems_to_route_is_tried_without_a_network(conform, accepted, named):
    class Login(Server):
        def __init__(self):
            self.level = 0

        def handle(self, kind):
            if kind in accepted:
                self.level = kind

    assert list(guesses(conform(LOGIN, Login, '[kinds]\nhandle = "deliver"'))) == named


@pytest.mark.slow
def test_two_such_guards_may_be_false_at_once(conform):
    module = LOGIN.replace("kind = 1", r"kind = 1 /\ kind \in {0, 1}")
    session = variant(
        __init__=lambda self: setattr(self, "level", 0),
        handle=lambda self, kind: setattr(self, "level", kind),
    )
    assert list(guesses(conform(module, session, '[kinds]\nhandle = "deliver"'))) == ["kind"]


REPLIES = r"""
CONSTANT Nil
VARIABLE reply
Init == reply = FIRST
write == reply' = SECOND
Next == write
==== CONSTANT Nil = Nil
"""


def replies(first, second, before=None, after=None):
    session = variant(
        __init__=lambda self: setattr(self, "reply", before),
        write=lambda self: setattr(self, "reply", after),
    )
    return REPLIES.replace("FIRST", first).replace("SECOND", second), session


class Reply(Enum):
    OK = "fine"


@pytest.mark.slow
@pytest.mark.parametrize(
    "case",
    [
        ('"None"', '"NoQuorum"'),
        ('"None"', "Nil"),
        ('"Nil"', "Nil", "Nil", "Nil"),
        ('"ok"', '"fine"', Reply.OK, Reply.OK),
        ("{[a |-> Nil]}", '{[a |-> "null"]}', [{"a": None}], [{"a": None}]),
    ],
)
def test_one_value_of_the_code_for_two_of_a_variable_is_a_doubt(conform, case):
    assert "AMBIGUOUS_VALUE" in [doubt.kind.name for doubt in conform(*replies(*case)).doubts]


@pytest.mark.slow
@pytest.mark.parametrize(("other", "kinds"), [('"none"', ["AMBIGUOUS_VALUE"]), ("Nil", [])])
def test_the_parts_of_a_variable_share_one_name_for_none(conform, other, kinds):
    case = replies(f"<<Nil, {other}, 0>>", f"<<Nil, {other}, 1>>", [None, None, 0], [None, None, 1])
    assert [doubt.kind.name for doubt in conform(*case).doubts] == kinds


@pytest.mark.slow
def test_none_stands_for_the_declared_names_only(conform):
    case = replies('"Idle"', '"NoQuorum"', before="Idle")
    right, wrong = guesses(conform(*case))["NoQuorum"]
    assert not conform(*case, right).doubts
    assert conform(*case, wrong).status == 1
    assert api.replay("quorate-traces", against=attached(case[1])).status == 1
    assert conform(*replies('"Idle"', "Nil", after="Nil"), 'no_value = ["Idle"]').status == 0
    assert conform(*replies('"Idle"', "Nil"), 'no_value = ["Idle"]').status == 1


@pytest.mark.slow
@pytest.mark.parametrize(
    ("roles", "status", "doubts"),
    [("", 0, 1), ('no_value = ["NoQuorum"]', 0, 0), ("no_value = []", 1, 0)],
)
def test_null_in_a_log_is_read_likewise(conform, tmp_path, roles, status, doubts):
    conform(*replies('"Idle"', '"NoQuorum"', "Idle", "NoQuorum"), roles)
    log = tmp_path / "log.ndjson"
    log.write_text(json.dumps({"event": "write", "state": {"reply": None}}) + "\n")
    result = api.validate(log, "m")
    assert (result.status, len(result.doubts)) == (status, doubts)


@pytest.mark.parametrize(("other", "kinds"), [('"None"', ["AMBIGUOUS_VALUE"]), ("Nil", [])])
def test_null_in_a_log_for_two_values_of_a_variable_is_a_doubt(conform, tmp_path, other, kinds):
    conform(*replies('"Idle"', f'IF reply = "Idle" THEN Nil ELSE {other}', "Idle"))
    log = tmp_path / "log.ndjson"
    log.write_text(2 * (json.dumps({"event": "write", "state": {"reply": None}}) + "\n"))
    assert [doubt.kind.name for doubt in api.validate(log, "m").doubts] == kinds

"""Logs, reports, histories, programs and imported traces all read every spelling."""

import json
import sys
from pathlib import Path

import pytest

from quorate import api
from quorate.harness.nodes import PlainNode
from quorate.harness.programs import Program
from quorate.language import Map, Node, UsageError, each, invariant, witness
from quorate.support.omissions import OmissionKind
from quorate.support.results import Status
from quorate.tests.depth import quick_cases
from quorate.tests.language.spellings.spelled_specs import (
    FILLED,
    INITIAL,
    Asked,
    Kinds,
    Twist,
    Twisted,
)
from quorate.traces import TraceError, itf

ANSWERED = "number", "role", "leader", "absent", "vote", "cleared"


def events(*calls):
    return [
        {"process": 0, "type": kind, "f": action, "value": value}
        for action, given, answer in calls
        for kind, value in (("invoke", given), ("ok", answer))
    ]


def in_log(state, _):
    return api.validate([{"event": "fill", "global": state}], Kinds)


def in_history(state, _):
    asked = [(f"is_{name}", item, True) for name, item in state.items()]
    return api.histories(events(("fill", None, None), *asked), Asked)


def in_answer(state, _):
    answer = [state[name] for name in ANSWERED]
    return api.histories(events(("fill", None, None), ("get", None, answer)), Asked)


def of_program(spec, **script):
    words = [sys.executable, "-S", Path(__file__).with_name("scripted.py"), json.dumps(script)]
    program = Program(words)
    try:
        return api.conform(spec, against=program, stages=["transitions"], workers=1)
    finally:
        program.close()


def in_program(state, _):
    return of_program(Kinds, state=state)


def imported(spec, states, folder, out="-"):
    path = folder / "foreign.itf.json"
    path.write_text(json.dumps({"vars": list(states[0]), "states": states}))
    return api.import_trace(path, spec, out=out)


def in_import(state, folder):
    return imported(Kinds, [INITIAL, state], folder)


class TwistOnNodes(Twist):
    asked: Map[Node, bool] = each(False)

    @witness
    def has_turned(self) -> bool:
        return self.side is Twisted.B


class Filled(Kinds):
    asked: Map[Node, bool] = each(False)

    @invariant
    def is_filled(self) -> bool:
        return self.number == 0 or (
            (self.role.value, self.access.value, self.leader) == (20, 3, max(self.servers))
            and (self.absent, self.present, self.vote.term, self.message.term) == (None, 2, 1, 2)
            and (self.pair, list(self.log), set(self.seen)) == ((1, True), [2, 1], {3})
            and (self.cleared, len(self.bag), self.terms[1]) == (frozenset(), 2, 3)
            and dict(self.order) == {2: True}
        )

    @witness
    def has_been_filled(self) -> bool:
        return self.number == 1


def of_nodes(spec, first, report):
    class Reporter(PlainNode):
        def start(self):
            self.shown = first

        def receive(self, sender, message): ...

        def request(self, request):
            self.shown = report
            request.refuse()

        def state(self):
            return {"asked": self.shown is report, **(self.shown if self.number == 1 else {})}

    return api.conform(spec, against=Reporter, runs=1, workers=1)


def in_report(state, _):
    return of_nodes(Filled, INITIAL, state)


def guesses(result):
    return [x.subject for x in result.omissions if x.kind is OmissionKind.AMBIGUOUS_VALUE]


ROUTES = [in_log, in_report, in_history, in_answer, in_program, in_import]


@pytest.mark.slow
@pytest.mark.parametrize("turn", range(len(FILLED)))
@pytest.mark.parametrize("route", ROUTES)
def test_every_spelling_is_read_without_a_doubt(route, turn, tmp_path):
    result = route(FILLED[turn], tmp_path)
    assert result.status is Status.HOLDS, result.reason
    assert not guesses(result)


@pytest.mark.slow
@pytest.mark.parametrize("route", ROUTES[:-1])
@pytest.mark.parametrize("other", [{"role": "Follower"}, {"leader": 1.0, "vote": [2, True]}])
def test_the_spelling_of_another_value_fails(route, other, tmp_path):
    assert route(FILLED[0] | other, tmp_path).status is Status.VIOLATED


@pytest.mark.slow
def test_an_import_with_another_value_names_it(tmp_path):
    with pytest.raises((UsageError, TraceError), match="role is NEW_LEADER, not FOLLOWER"):
        in_import(FILLED[0] | {"role": 10}, tmp_path)


@quick_cases("terms-x-in_program")
@pytest.mark.parametrize("route", [in_log, in_report, in_history, in_program, in_import])
@pytest.mark.parametrize(
    ("name", "item"),
    [("number", 1.5), ("number", True), ("vote", [1]), ("log", {"2": 1}), ("terms", "x")],
)
def test_a_wrong_spelling_gets_one_message_that_names_its_place(route, name, item, tmp_path):
    with pytest.raises((UsageError, TraceError)) as raised:
        route(FILLED[0] | {name: item}, tmp_path)
    line = str(raised.value).splitlines()[0]
    assert name in line
    assert "expected" in line or "cannot be" in line


def twisted_log(side, _):
    return api.validate([{"event": "turn", "global": {"side": side}}], Twist)


def twisted_report(side, _):
    return of_nodes(TwistOnNodes, {"side": "A"}, {"side": side})


def twisted_history(side, _):
    return api.histories(events(("turn", ["server1", side], "A")), Twist)


def twisted_program(side, _):
    return of_program(Twist, sides={"B": side})


def twisted_import(side, folder):
    return imported(Twist, [{"side": "A"}, {"side": side}], folder)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("route", "exact", "reading"),
    [
        (twisted_log, "A", "Twisted.A, but may be Twisted.B"),
        (twisted_history, "A", "Twisted.A, but may be Twisted.B"),
        (twisted_report, "B", "Twisted.B, but may be Twisted.A"),
        (twisted_program, "B", "Twisted.B, but may be Twisted.A"),
        (twisted_import, "B", "Twisted.B, but may be Twisted.A"),
    ],
)
def test_a_spelling_with_two_readings_is_a_doubt(route, exact, reading, tmp_path):
    result = route("b", tmp_path)
    exactly = route(exact, tmp_path)
    assert result.status is exactly.status is not Status.VIOLATED, result.reason
    (doubt,) = (x for x in result.omissions if f"'b' was read as {reading}" in x.subject)
    assert doubt.is_doubt
    assert not guesses(exactly)


def test_a_guess_stands_beside_a_failure_too(tmp_path):
    line = {"event": "turn", "parameters": {"side": "B"}, "global": {"side": "b"}}
    result = api.validate([line], Twist)
    assert result.status is Status.VIOLATED
    (doubt,) = (x for x in result.omissions if x.kind is OmissionKind.AMBIGUOUS_VALUE)
    assert ":1, side: 'b' was read as Twisted.A" in doubt.subject
    with pytest.raises((UsageError, TraceError), match=r"'b' was read as Twisted\.B"):
        imported(Twist, [{"side": "b"}], tmp_path)


def test_a_long_log_names_only_its_first_guesses():
    items = [{"#set": [first, second]} for first in range(4) for second in range(4)]
    result = api.validate([{"event": "fill", "global": {"log": item}} for item in items], Kinds)
    assert len(guesses(result)) == 3


def test_the_node_of_an_event_may_be_its_number():
    assert api.validate([{"event": "turn", "node": 1}], Twist).status is Status.HOLDS
    with pytest.raises((UsageError, TraceError), match="or its number from 1, found 0"):
        api.validate([{"event": "turn", "node": 0}], Twist)


def test_ordered_nodes_without_numbers_are_a_guess_in_a_history(tmp_path):
    result = in_history(FILLED[0] | {"leader": "alice"}, tmp_path)
    assert guesses(result) == ["['alice'] was read as the first ordered servers, in this order"]


def test_a_module_whose_values_are_written_alike_is_imported_with_a_doubt(tmp_path):
    text = "VARIABLE x\nInit == x = 0\nNext == x' \\in {%s}\n====\n"
    (tmp_path / "Alike.cfg").write_text("INIT Init\nNEXT Next\nCONSTANT a = a\n")
    module = tmp_path / "Alike.tla"
    module.write_text("---- MODULE Alike ----\nCONSTANT a\n" + text % 'a, "a"')
    (guess,) = guesses(imported(module, [{"x": 0}, {"x": "a"}], tmp_path))
    assert "state 1, x: 'a' was read as" in guess
    assert not guesses(imported(module, [{"x": 0.0}, {"x": "ModelValue_a"}], tmp_path))


@pytest.mark.parametrize(("name", "item"), [("number", 1.0), ("role", 20), ("vote", [1, True])])
def test_a_stored_trace_stays_strict(name, item, tmp_path):
    path = tmp_path / "stored.itf.json"
    instance = imported(Kinds, [INITIAL, FILLED[1]], tmp_path, path).evidence.instance
    assert len(itf.decode(itf.read_document(path), instance.ir, instance.universe).states) == 2
    document = json.loads(path.read_text())
    document["states"][1][name] = item
    path.write_text(json.dumps(document))
    with pytest.raises(TraceError, match=f"{name}.*expected"):
        itf.decode(itf.read_document(path), instance.ir, instance.universe)

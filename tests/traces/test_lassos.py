"""Lassos: the reference's judgement, replays on code, diagrams and other tools' formats."""

import asyncio
import json
from dataclasses import replace
from functools import cache

import pytest

from quorate.checkers.errors import InternalDisagreement
from quorate.checkers.specs.confirmation import ReferenceRun, TraceConfirmer
from quorate.harness.adapter import Control
from quorate.harness.assumptions import is_trusted
from quorate.harness.replay import replay
from quorate.language import instantiate
from quorate.language.base.kinds import Kind
from quorate.tests.traces.courier import Code, Courier, Unforked, lasso
from quorate.tests.traces.support import render_text
from quorate.traces.claims.continuation import escape_path
from quorate.traces.claims.lassos import judge_lasso
from quorate.traces.display.code import as_code
from quorate.traces.display.mermaid import mermaid
from quorate.traces.interchange.matching import match_trace
from quorate.traces.interchange.reading import read_foreign
from quorate.traces.interchange.shiviz import shiviz
from quorate.traces.interchange.tlc import tlc_json
from quorate.traces.trace import TraceMeta

AROUND = "send | lose send"
STOPS = "send lose |"


class YieldsTimers(Code):
    def running_timers(self):
        asyncio.get_running_loop()
        yield from super().running_timers()


@cache
def courier(switch=""):
    if switch == "gives_up":
        return instantiate(Courier, flaws=(switch,))
    return instantiate(Courier, {switch: True} if switch else {})


@pytest.mark.slow
@pytest.mark.parametrize(
    ("switch", "claim", "steps", "answer", "told"),
    [
        ("", "arrives", AROUND, True, "weak fairness allows: it is disabled in state 2"),
        ("", "surely", AROUND, False, "(strongly): receive() is enabled each time around"),
        ("", "arrives", STOPS, False, "(sends): send() stays enabled"),
        ("gives_up", "arrives", STOPS, True, "sends: none of its steps"),
        ("bounded", "arrives", STOPS, False, "send() stays enabled"),
        ("", "arrives", "| send lose", False, "not closed"),
        ("", "arrives", "send lose", None, "no loop"),
        ("", "calmly", AROUND, False, "faults do not stop"),
        ("recalls", "calmly", AROUND, True, "faults have stopped"),  # whatever the label
        ("", "when_busy", AROUND, False, "busy is false in state 2"),
        ("", "when_busy", "send |", True, "busy holds in the last state"),
        ("", "leaves", STOPS, False, "holds on this run"),
        ("", "leaves", "|", True, "no fairness"),
        ("", "busy", AROUND, False, "holds on this run"),
        ("", "busy", "send receive |", True, "from state 2 on"),  # receiving again is no step
        ("", "quiet", AROUND, True, "false in state 1, each time around"),
        ("", "quiet", STOPS, False, "holds on this run"),
        ("", "answered", STOPS, True, "answered(True) is awaited from state 1 on"),
        ("", "answered", "send receive |", False, "holds on this run"),
        ("", "arrives", "send receive | receive", False, "holds on this run"),
        ("", "answered", "|", False, "holds on this run"),
    ],
)
def test_the_reference_judges(switch, claim, steps, answer, told):
    spec = courier(switch)
    found = judge_lasso(lasso(spec, claim, steps), spec.reference(), spec.ir, spec.universe)
    assert found.answer is answer
    assert told in found.note


def test_an_engine_s_wrong_lasso_is_an_internal_error():
    spec = courier()
    trace = lasso(spec, "arrives", AROUND)
    arrives, surely, *_ = spec.ir.properties
    confirm = TraceConfirmer(spec, "test", ()).lasso
    run = ReferenceRun(trace.states, trace.labels)
    assert confirm(run, 1, arrives).trace.loop == 1
    for wrong, told in [
        ((run, 1, surely), "not fair"),
        ((ReferenceRun(run.states[1:], run.labels[1:]), 0, arrives), "starts"),
        ((replace(run, labels=run.labels[:1] * 3), 1, arrives), "is a step"),
    ]:
        with pytest.raises(InternalDisagreement, match=told):
            confirm(*wrong)


@pytest.mark.parametrize(
    ("steps", "code", "outcome", "told"),
    [
        (AROUND, Code(), "reproduced", "twice around"),
        (AROUND, Unforked(), "reproduced", "twice around"),
        (AROUND, Code(tries=2), "step_refused", "the second time around"),
        (AROUND, Code(tries=3), "inconclusive", "the third time around"),
        (AROUND, Code(polls=True), "inconclusive", "goes on: receive() in state 2"),
        (AROUND, Unforked(polls=True), "inconclusive", "`fork`"),
        (AROUND, Code(alarm=True), "inconclusive", "the timer alarm of sender"),
        (AROUND, Code(alarm=True, control=Control.SCHEDULED), "inconclusive", "the timer alarm"),
        (AROUND, Code(control=Control.SCHEDULED), "reproduced", "twice around"),
        (AROUND, YieldsTimers(control=Control.SCHEDULED), "reproduced", "twice around"),
        (AROUND, Code(polls=True, control=Control.SCHEDULED), "inconclusive", "cannot go back"),
        (AROUND, Code(shows=("flying",)), "inconclusive", "shows nothing that arrives reads"),
        (AROUND, Code(control=Control.CLIENT_ONLY), "inconclusive", "by itself"),
        (STOPS, Code(tries=1), "reproduced", "no further step"),
        (STOPS, Code(), "inconclusive", "goes on: send()"),
        (STOPS, Unforked(), "inconclusive", "goes on: send()"),
        (STOPS, Code(shows=("got",)), "inconclusive", "does not show what send() would change"),
        (STOPS, Code(tries=1, alarm=True), "inconclusive", "under way"),
    ],
)
def test_code_reproduces_only_a_loop_that_it_can_stay_in(steps, code, outcome, told):
    spec = courier("gives_up" if steps == STOPS else "")
    trace = lasso(spec, "arrives", steps)
    result = replay(trace, spec.reference(), code, ir=spec.ir, universe=spec.universe, flaws=())
    assert (result.on, result.outcome.value) == ("implementation", outcome)
    assert told in result.reason


def test_only_a_loop_of_the_correct_spec_has_a_way_out():
    trace = lasso(courier(), "surely", "send lose | send lose")
    same = courier()
    other = courier("gives_up")
    longer = escape_path(trace, same.evaluator(), same.ir, same.universe)
    assert [one.action for one in longer.labels[4:]] == ["send", "receive"]
    assert escape_path(trace, other.evaluator(), other.ir, other.universe) is None


def test_every_form_marks_the_loop():
    trace = lasso(courier(), "arrives", AROUND)
    assert "\nthe loop\n  2  lose()" in render_text(trace)
    assert "= the loop =" in render_text(trace)
    assert "repeats steps 2 to 3 for ever" in render_text(trace)
    assert "nothing more happens" in render_text(lasso(courier(), "leaves", "|"))
    assert ["loop" in line for line in shiviz(trace).splitlines()[::2]] == [False, True, True]
    assert "for ever\n    spec.lose()\n    spec.send()\n" in as_code(trace, courier())
    long = lasso(courier(), "arrives", "send lose " * 40 + "|" + " send lose" * 40)
    before, inside = mermaid(long).split("loop for ever\n")
    assert "80. lose" in before.splitlines()[-3]
    assert "81. send" in inside.splitlines()[0]
    assert len(mermaid(long).splitlines()) < 70


def imported(path, text, spec):
    path.write_text(text)
    return match_trace(read_foreign(path), spec, TraceMeta("courier"))


@pytest.mark.parametrize(("switch", "steps"), [("", AROUND), ("gives_up", STOPS)])
def test_a_lasso_comes_back_from_tlc_s_format(tmp_path, switch, steps):
    spec = courier(switch)
    trace = lasso(spec, "arrives", steps)
    back = imported(tmp_path / "t.json", tlc_json(trace, spec.ir), spec)
    assert (back.states, back.loop, back.claim) == (trace.states, trace.loop, trace.claim)


@pytest.mark.parametrize(("length", "loop", "claim"), [(4, 1, "arrives"), (3, None, "")])
def test_apalache_marks_a_loop_by_a_variable(tmp_path, length, loop, claim):
    trace = lasso(courier(), "arrives", AROUND)
    states = [
        {f"m::{name}": value for name, value in trace.named(at).items()}
        | {"__saved_m::got": False, "__InLoop": at > 1}
        for at in range(length)
    ]
    text = json.dumps({"vars": list(states[0]), "states": states})
    back = imported(tmp_path / "a.itf.json", text, courier())
    assert (back.loop, back.meta.property) == (loop, claim)


@pytest.mark.parametrize(
    ("trusted", "outcome"),
    [
        ("send", "reproduced"),
        (Kind.TIMEOUT, "reproduced"),
        ({"send: not (self.gives_up and self.sent)": "nobody asks twice"}, "reproduced"),
        (("send: not self.flying",), "inconclusive"),
        ("resend", "inconclusive"),
    ],
)
def test_a_way_out_is_tried_unless_it_breaks_an_assumption(trusted, outcome):
    spec = courier("gives_up")
    trace = lasso(spec, "arrives", STOPS)
    code = Code(trusted=trusted)
    result = replay(
        trace, spec.reference(), code, ir=spec.ir, universe=spec.universe, flaws=(), instance=spec
    )
    assert result.outcome.value == outcome, result.reason


@pytest.mark.parametrize(
    ("trusted", "expected"),
    [("send", True), (Kind.TIMEOUT, True), ("resend", False), ("send: not self.got", False)],
)
def test_a_whole_step_is_trusted_only_by_its_name_or_kind(trusted, expected):
    send = lasso(courier(), "arrives", AROUND).labels[0]
    assert is_trusted(Code(trusted=trusted), send) is expected

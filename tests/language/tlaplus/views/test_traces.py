"""Traces of a module: their values, their files, their verdicts and their display."""

from __future__ import annotations

import json
import pickle
import random
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from quorate import api
from quorate.api.running import replay
from quorate.language.spellings.tlc_text import parsed
from quorate.language.tlaplus.core.values import FALSE, TRUE, ModelValue, function_of
from quorate.language.tlaplus.instance import ModuleSource
from quorate.language.tlaplus.public import PublicForm, exact_value
from quorate.support.errors import UsageError
from quorate.tests.traces.support import render_text
from quorate.traces.claims.explanation import explain_violation
from quorate.traces.claims.verification import ClaimVerdict, verify_claim
from quorate.traces.display.printing import printed
from quorate.traces.formatting import readable, show, step_text
from quorate.traces.itf.document import read_document
from quorate.traces.itf.tla_values import TlaCodec
from quorate.traces.itf.untyped import as_trace
from quorate.traces.participants.events import events_of, lanes
from quorate.traces.plain_values import stands_for
from quorate.traces.trace import Outcome, Trace

from .modules import line_of, turns

_ATOMS = [TRUE, FALSE, 2, -3, "a", "Nil", 'say "#"\\\n', ModelValue("Nil"), ModelValue("ann")]


def random_value(chance: random.Random, depth: int) -> Any:
    if depth == 0:
        return chance.choice(_ATOMS)
    parts = [random_value(chance, chance.randrange(depth)) for _ in range(chance.randrange(4))]
    keys = chance.choice([["a", "keys", "#set", "x y"], [0, 1, 2, 3], parts])
    pairs = zip(chance.sample(keys, len(parts)), parts, strict=True)
    return chance.choice([tuple(parts), frozenset(parts), function_of(pairs)])


def saved(model: str, **options: Any) -> replay.LoadedTrace:
    api.check(model, trace_dir="traces", **options)
    (path,) = Path("traces").glob("*.json")
    return replay.load(path)


def judged(trace: Trace, model: str) -> ClaimVerdict:
    instance = ModuleSource(Path(model)).instance()
    return verify_claim(trace, instance.reference(), instance.ir, instance.universe)


def public_form() -> PublicForm:
    instance = ModuleSource(Path(turns(""))).instance()
    return PublicForm(instance.specification, instance.module_evaluator)


def test_values_survive_files_and_text() -> None:
    form = public_form()
    codec = TlaCodec(form.universe)
    for seed in range(300):
        exact = random_value(random.Random(seed), seed % 4)
        value = pickle.loads(pickle.dumps(form.value(exact)))
        item = json.loads(json.dumps(codec.describe(value)))
        assert exact_value(codec.recognise(item, "")) == exact
        assert stands_for(item, value)
        assert not stands_for([item], value)
        assert stands_for(parsed(show(*readable(form.values([exact])))), value)


def test_false_is_not_zero() -> None:
    form = public_form()
    states = [form.state(((value,),)) for value in (0, FALSE)]
    assert len(set(pickle.loads(pickle.dumps(states)))) == 2


def test_records_and_nodes_suit_an_adapter() -> None:
    record = public_form().value(function_of({"to": ModelValue("bob"), "ok": TRUE}))
    assert record.ok is True
    assert (record.to.name, record["to"].index, record.to.sort.name) == ("bob", 1, "Worker")
    assert record == {"to": record.to, "ok": True}


def test_a_trace_is_shown_in_tla_with_and_without_its_module() -> None:
    loaded = saved(turns("INVARIANT Alone", careful=False))
    untyped = as_trace(read_document(next(Path("traces").glob("*.json"))))
    assert f"Take(ann)  Turns.tla:{line_of('Take(w) ==')}" in render_text(loaded.trace)
    for trace in loaded.trace, untyped:
        text = " ".join(render_text(trace).split())
        assert "busy (ann :> FALSE @@ bob :> FALSE) log <<>> lamp FALSE" in text
        assert 'busy[bob] FALSE → TRUE log[2] = [by |-> bob, note |-> "in"] (new)' in text
        assert "ann bob 1 ● │ Take(ann)" in text


@pytest.mark.slow
@pytest.mark.parametrize(
    ("workers", "names"), [("{1, 2}", ["node 1", "node 2"]), ('{"a", "b"}', ['"a"', '"b"'])]
)
def test_numbers_and_strings_get_lifelines(workers: str, names: list[str]) -> None:
    loaded = saved(turns("INVARIANT Alone", careful=False), parameters={"Worker": workers})
    assert lanes(events_of(loaded.trace)) == names


@pytest.mark.slow
def test_the_false_conjunct_is_named() -> None:
    loaded = saved(turns("INVARIANT Alone", careful=False))
    why = explain_violation(loaded.trace, loaded.instance)
    assert why is not None
    assert why.lines() == [
        rf"false at Turns.tla:{line_of('Apart(a')} for a = ann, b = bob: ~(busy[a] /\ busy[b])",
        "  busy[ann]  TRUE",
        "  busy[bob]  TRUE",
    ]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("statements", "reason"),
    [
        ("PROPERTY Lit", "does not allow the initial state"),
        ("INVARIANT Dark ACTION_CONSTRAINT StaysDark", "Dark is violated"),
        ("INVARIANT Second", "Second cannot be evaluated"),
        ("INIT Init NEXT Failing", "Peek"),
        ("SPECIFICATION Weak PROPERTY Leaves", "and is fair"),
    ],
)
def test_every_kind_of_trace_replays(statements: str, reason: str) -> None:
    result = replay.run(saved(turns(statements)), None)
    assert result.outcome is Outcome.REPRODUCED
    assert reason in result.reason


@pytest.mark.slow
def test_a_lasso_is_judged_by_the_fairness_of_the_module() -> None:
    flickering = saved(turns("SPECIFICATION Weak PROPERTY Leaves")).trace
    assert "Switch(TRUE)" in map(step_text, flickering.labels)
    stopping = replace(flickering, loop=len(flickering.labels))
    assert "stays enabled" in judged(stopping, "Turns.tla").reason
    assert judged(stopping, turns("PROPERTY Leaves")).answer
    verdict = judged(flickering, turns("SPECIFICATION Strong PROPERTY Leaves"))
    assert verdict.answer is False
    assert "Leave(ann) is enabled each time around" in verdict.reason


@pytest.mark.slow
def test_a_mended_module_names_the_guard_that_stops_an_old_trace() -> None:
    loaded = saved(turns("INVARIANT Alone", careful=False))
    mended = ModuleSource(Path(turns("INVARIANT Alone"))).instance()
    why = replay.run(replace(loaded, instance=mended), None).why_not
    assert why is not None
    assert str(*why.guards) == f"Turns.tla:{line_of('IsFree')}: key = Nil is false (holder = ann)"


def test_a_step_shows_what_it_prints() -> None:
    loaded = saved(turns("INIT Init NEXT Printing INVARIANT Dark"))
    assert printed(loaded.trace, loaded.instance) == {1: ['<<"saw", TRUE>>']}


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["swarm", "simulate", "stateful"])
def test_random_runs_find_and_shrink_a_violation(engine: str) -> None:
    loaded = saved(turns("INVARIANT Alone CONSTRAINT Dark", careful=False), engine=engine)
    assert [label.action for label in loaded.trace.labels] == ["Take", "Take"]


_PRINTED = r"""Error: Temporal properties were violated.
State 1: <Initial predicate>
/\ holder = Nil
/\ busy = (ann :> FALSE @@ bob :> FALSE)
/\ log = <<>>
/\ lamp = FALSE

State 2: <Take(bob) line 10, col 12 to line 15, col 28 of module Turns>
/\ holder = bob
/\ busy = ( ann :> FALSE @@
  bob :> TRUE )
/\ log = <<[by |-> bob, note |-> "in"]>>
/\ lamp = FALSE

State 3: Stuttering
"""


def test_the_output_of_tlc_is_imported() -> None:
    model = turns("PROPERTY Leaves")
    Path("tlc.out").write_text(_PRINTED)
    trace = api.import_trace("tlc.out", model).evidence.trace
    assert trace.claim == "Leaves is violated by a run that stays in state 1 for ever"
    Path("tlc.out").write_text(_PRINTED.replace('"in"', '"out"'))
    with pytest.raises(UsageError, match=r"nearest is Take\(bob\), after which\s+log is"):
        api.import_trace("tlc.out", model)


def test_a_trace_of_tlc_needs_no_value_for_the_level() -> None:
    Path("Deep.tla").write_text(
        "---- MODULE Deep ----\nEXTENDS Naturals, TLC\nVARIABLE x\nInit == x = 0\n"
        "Next == x' \\in {x, x + 1}\n"
        'Shallow == TLCGet("level") < 3\n====\n'
    )
    Path("Deep.cfg").write_text("INIT Init NEXT Next INVARIANT Shallow")
    output = "".join(f"State {at}: <Next>\nx = {x}\n\n" for at, x in enumerate([0, 0, 1], 1))
    Path("tlc.out").write_text(output)
    result = api.import_trace("tlc.out", "Deep.tla")
    assert result.evidence.trace.meta.property == "Shallow"
    assert not result.doubts
    Path("tlc.out").write_text(output.replace("x = 1", "x = 5"))
    with pytest.raises(UsageError, match=r"after which\s+x is 0, not 5$"):
        api.import_trace("tlc.out", "Deep.tla")

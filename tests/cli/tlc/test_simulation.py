"""Compiled random runs take the steps that the evaluator would, as often, and miss nothing."""

import re
from collections import Counter
from pathlib import Path

import pytest

from quorate import api
from quorate.checkers.specs.translated import lanes, simulation
from quorate.language.tlaplus.compiled.instance import CompiledModule

WALK = r"""
VARIABLES x, log
Init == x \in {0, 1} /\ log = <<>>
Up(n) == x < 40 /\ x' = x + n /\ UNCHANGED log
Note == x' = x /\ log' = Append(log, x)
Wrap == x >= 40 /\ x' \in {0, 1, 2} /\ log' = <<>>
Next == (\E n \in 1..4 : Up(n)) \/ Note \/ Wrap
Short == Len(log) < 12
Gentle == [][Len(log) = 11 => Len(log') # 12]_log
Sound == Len(log) < 12 \/ <<>>[1] = 1
Asserting == Next \/ (~Short /\ Assert(Short, "long") /\ Note)
Ending == (\E n \in 1..4 : Short /\ Up(n)) \/ (Short /\ Note) \/ (Short /\ Wrap)
Typo == Next \/ (~Short /\ [[a |-> x] EXCEPT !.b = 1].a = x /\ Note)
Talks == Short \/ PrintT("long")
Low == x < 20
Slowly == x' <= x + 2
Long == Len(log) = 12
Level == TLCGet("level") > x \div 4
Returns == []<>(x >= 0)
"""
BEHAVIOUR = "INIT Init NEXT Next "


@pytest.fixture(autouse=True)
def compiled_runs(tmp_path, monkeypatch):
    """Compile after one run. Give the counts of the runs that compiled code has passed on."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(simulation, "FIRST_STATES", 20)
    counts = Counter()
    beginnings = lanes.Lanes.beginnings

    def counted(self, workers):
        counts["translations"] += 1
        for beginning in beginnings(self, workers):
            counts["handed"] += 1
            yield beginning

    monkeypatch.setattr(lanes.Lanes, "beginnings", counted)
    return counts


def simulate(cfg, count=3000, depth=30, body=WALK, **options):
    Path("M.tla").write_text(f"---- MODULE M ----\nEXTENDS Integers, Sequences, TLC\n{body}\n====")
    Path("M.cfg").write_text(cfg)
    return api.run_module("M.tla", random_runs=api.RandomRuns(count, depth), **options)


def logs(report):
    return [state["log"].value for state in report.failures[0].run.states]


def shares(report):
    return {action.name: steps / report.generated for action, steps, _ in report.coverage[1:]}


@pytest.mark.slow
@pytest.mark.parametrize(
    "more", ["", "CONSTRAINT Low", "ACTION_CONSTRAINT Slowly", "INVARIANT Level"]
)
def test_both_take_each_action_as_often(more, compiled_runs):
    compiled = simulate(BEHAVIOUR + more).evidence
    assert 0 < compiled_runs["handed"] < 1000
    plain = simulate(BEHAVIOUR + more, 1000, on_run=lambda _: None).evidence
    assert (compiled.runs, compiled.depth, compiled.failures) == (3000, 31, ())
    assert compiled.generated / 3000 == pytest.approx(plain.generated / 1000, rel=0.03)
    assert shares(compiled) == pytest.approx(shares(plain), abs=0.015)


def test_each_value_of_a_constant_set_is_an_alternative_of_its_own():
    body = r"""
VARIABLE x
Init == x = 0
Each(n) == x' = n \/ x' = -n
Some == \E n \in 1..(3 + x - x) : x' = n
Next == Some \/ LET S == 1..2 IN \E m \in S, n \in S : Each(m + n)
"""
    # `Some` is one alternative of nine, and has three steps.
    expected = {"Some": 3 / 11, "Each": 8 / 11}
    report = simulate(BEHAVIOUR, body=body).evidence
    assert list(shares(report).values()) == pytest.approx(list(expected.values()), abs=0.01)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("cfg", "kind"),
    [
        (BEHAVIOUR + "INVARIANT Short", "invariant"),
        (BEHAVIOUR + "INVARIANT Short CONSTRAINT Short", "invariant"),
        (BEHAVIOUR + "PROPERTY Gentle", "action property"),
        (BEHAVIOUR + "INVARIANT Sound", "evaluation"),
        ("INIT Init NEXT Asserting", "assertion"),
        ("INIT Init NEXT Ending", "deadlock"),
    ],
)
def test_a_rare_failure_is_found_with_its_run(cfg, kind, compiled_runs):
    (failure,) = simulate(
        cfg, 10**7, body=WALK.replace("12", "15").replace("11", "14")
    ).evidence.failures
    assert failure.kind.value == kind
    assert compiled_runs["handed"]
    assert len(failure.run.states) > 15


@pytest.mark.slow
def test_a_seed_gives_the_same_run_with_any_number_of_workers():
    cfg = BEHAVIOUR + "INVARIANT Short"
    one, three, other = (
        simulate(cfg, 10**7, seed=seed, workers=workers).evidence
        for seed, workers in ((5, 1), (5, 3), (6, 1))
    )
    assert (one.generated, one.runs) == (three.generated, three.runs)
    assert logs(one) == logs(three) != logs(other)


@pytest.mark.slow
def test_a_rare_warning_is_given():
    result = simulate("INIT Init NEXT Typo", 20_000)
    assert any("EXCEPT" in str(omission) for omission in result.omissions)


@pytest.mark.slow
def test_a_rare_line_is_printed_and_costs_only_its_runs(compiled_runs):
    lines = []
    body = WALK + r'Leap == Len(log) = 11 /\ PrintT("leap") /\ Note N == Next \/ Leap'
    report = simulate("INIT Init NEXT N", 20_000, body=body, on_print=lines.append).evidence
    (leaps,) = (steps for action, steps, _ in report.coverage if action.name == "Leap")
    assert lines == ['"leap"'] * leaps != []
    assert compiled_runs["handed"] < 2000


@pytest.mark.slow
def test_a_rare_witness_is_reached():
    report = simulate(BEHAVIOUR + "_POSSIBLE Long", 20_000).evidence
    assert not report.unchecked


@pytest.mark.slow
def test_runs_go_on_after_violations_on_request():
    found = []
    cfg = BEHAVIOUR + "INVARIANT Short"
    report = simulate(cfg, 20_000, keep_going=True, on_violation=found.append).evidence
    assert (report.runs, {failure.name for failure in found}) == (20_000, {"Short"})


@pytest.mark.slow
def test_the_evaluator_takes_over_from_a_wrong_translation(monkeypatch):
    decoded = CompiledModule.decoded

    def wrong(self, state):
        x, log = decoded(self, state)
        return x * 7 if x > 1 else x, log

    monkeypatch.setattr(CompiledModule, "decoded", wrong)
    notes = []
    report = simulate(BEHAVIOUR, progress=lambda it: notes.append(it.text)).evidence
    assert any("the translation differs" in note for note in notes)
    assert (report.runs, report.failures) == (3000, ())


@pytest.mark.parametrize(
    ("cfg", "depth", "reason"),
    [("PROPERTY Returns", 30, "judged for progress"), ("", 200_000, "more than 100,000 steps")],
)
def test_a_note_says_why_runs_are_not_compiled(cfg, depth, reason, compiled_runs):
    notes = []
    body = WALK.replace("Wrap == x >= 40", "Wrap == FALSE").replace(
        "Note == ", r"Note == x < 20 /\ "
    )
    simulate(
        BEHAVIOUR + cfg, 300, depth, body, deadlock=False, progress=lambda it: notes.append(it.text)
    )
    assert any(re.search(f"not compiled: .*{reason}", note) for note in notes)
    assert not compiled_runs


def test_a_short_simulation_is_not_compiled(compiled_runs):
    assert (simulate(BEHAVIOUR, 5).evidence.runs, compiled_runs) == (5, {})


@pytest.mark.slow
def test_a_note_says_that_most_runs_print():
    notes = []
    body = WALK.replace("Talks == Short", "Talks == x < 9")
    options = {"on_print": lambda _: None, "progress": lambda it: notes.append(it.text)}
    assert simulate(BEHAVIOUR + "INVARIANT Talks", 900, body=body, **options).evidence.runs == 900
    assert any("most runs print" in note for note in notes)


def test_values_that_nest_ever_more_deeply_are_left_to_the_evaluator(compiled_runs):
    body = "VARIABLE s Init == s = {} Next == s' = {s}"
    assert (simulate(BEHAVIOUR, 100, body=body).evidence.runs, compiled_runs) == (100, {})

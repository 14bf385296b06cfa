"""Temporal formulas in both engines: under views and constraints, and beside invariants."""

import pytest

from quorate import api
from quorate.checkers.specs import excluded_runs
from quorate.language.tlaplus.compiled import samples
from quorate.support.omissions import OmissionKind

RING = r"""---- MODULE Ring ---- EXTENDS Integers
VARIABLES x, laps
vars == <<x, laps>>
Turn(count) == x < 3 /\ x' = (x + 1) % 3 /\ laps' = IF x = 2 THEN count ELSE laps
Counting == x = 0 /\ laps = 0 /\ [][Turn(laps + 1)]_vars /\ WF_vars(Turn(laps + 1))
Flipping == x = 0 /\ laps = 0 /\ [][Turn(1 - laps)]_vars /\ WF_vars(Turn(1 - laps))
Lazy == x = 0 /\ laps = 0 /\ [][Turn(0) \/ (x = 0 /\ x' = 4 /\ laps' = 0)]_vars
Seen == x
Low == x < 2
Few == laps < 1
"""


@pytest.fixture(params=["python", "explore"])
def check(request, monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    monkeypatch.setattr(samples, "_STEPS", 60)

    def checked(definitions, statements, *, engine=request.param, deadlock=False):
        (tmp_path / "Ring.tla").write_text(f"{RING}{definitions}\n====\n")
        (tmp_path / "Ring.cfg").write_text(f"SPECIFICATION {statements}")
        ran = api.check("Ring.tla", engine=request.param, deadlock=deadlock)
        assert ran.evidence.result.engine == engine, ran.evidence.result.compilation.second_opinion
        return ran

    return checked


@pytest.mark.slow
@pytest.mark.parametrize("formula", ["x = 1 ~> x = 0", "[]<><<x' = 0>>_x"])
def test_progress_holds_under_a_view_that_is_named(check, formula):
    result = check(f"P == {formula}", "Counting PROPERTY P VIEW Seen").evidence.result
    assert (result.verdict.value, result.distinct_states) == ("holds", 3)
    assert OmissionKind.TRUSTED_VIEW in {omission.kind for omission in result.omissions}


def test_a_cycle_of_views_is_repeated_until_it_closes(check):
    ran = check("P == <>[](x = 0)", "Flipping PROPERTY P VIEW Seen")
    (violation,) = ran.evidence.result.violations
    assert (violation.kind, len(violation.trace.labels)) == ("eventually_always", 6)
    assert api.replay(*ran.evidence.saved.values()).status == 0


def test_a_cycle_of_views_that_never_closes_is_unconfirmed(check):
    ran = check("P == <>[](x = 0)", "Counting PROPERTY P VIEW Seen")
    document = ran.document()
    assert (document["verdict"], document["unrefuted"]) == ("inconclusive", [])
    assert [found["property"] for found in document["unconfirmed"]] == ["P"]
    (cycle,) = ran.evidence.result.claims.possible_violations
    x, laps = cycle.trace.states[cycle.trace.loop]
    assert tuple(cycle.trace.states[-1]) == (x, laps + 1)
    assert ran.doubts == ()
    report = api.run_module("Ring.tla")
    assert len(report.evidence.failures[0].run.states) >= 3
    assert OmissionKind.STOPPED not in {omission.kind for omission in report.omissions}


@pytest.mark.parametrize(
    "formula",
    ["<>(x = 7)", "x = 0 => <>(x = 7)", r"[]<>(1 \div (1 - laps) = 1 /\ x = 0) \/ <>[](x = 7)"],
)
def test_a_claim_that_waits_at_a_constraint_is_unrefuted(check, formula):
    document = check(f"P == {formula}", "Counting PROPERTY P CONSTRAINT Few").document()
    assert (document["verdict"], document["unrefuted"]) == ("inconclusive", ["P"])


@pytest.mark.parametrize("bound", ["CONSTRAINT Low", "ACTION_CONSTRAINT Stays"])
def test_a_finite_counterexample_may_end_beyond_the_constraint(check, bound):
    ran = check("P == [](x = 1 => [](x = 1))  Stays == Low'", f"Counting PROPERTY P {bound}")
    (violation,) = ran.evidence.result.violations
    assert [state[0] for state in violation.trace.states] == [0, 1, 2]


def test_an_atom_without_a_value_is_an_error(check):
    ran = check(r"P == []<><<1 \div x' = 7>>_x", "Flipping PROPERTY P", engine="python")
    assert ran.document()["verdict"] == "error"


def test_a_formula_that_is_not_compiled_leaves_the_rest_compiled(check):
    ran = check(r"P == []<><<Turn(0) \cdot Turn(0)>>_x", "Flipping PROPERTY P")
    assert ran.document()["verdict"] == "violated"


@pytest.mark.parametrize(
    ("conjunct", "claim", "deadlock"),
    [
        ("[](x = 1 => [](x = 1)) /\\ <>(x = 1)", "INVARIANT Low", False),
        ("<>[](x = 1)", "PROPERTY Near", False),
        ("<>[](x = 1)", "", True),
    ],
)
def test_a_run_that_the_specification_excludes_is_no_violation(check, conjunct, claim, deadlock):
    definitions = rf"Strict == Lazy /\ {conjunct}  Near == [][x' < 3]_x"
    result = check(definitions, f"Strict {claim}", deadlock=deadlock).evidence.result
    assert (result.verdict.value, result.violations) == ("inconclusive", ())
    assert "the specification excludes (Strict_line_11" in result.reason
    assert result.claims.possible_violations[0].trace is not None


@pytest.mark.slow
def test_a_counterexample_is_one_that_a_behaviour_begins_with(check):
    ran = check(r"Strict == Lazy /\ <>[](x = 1)", "Strict INVARIANT Low")
    (violation,) = ran.evidence.result.violations
    assert [state[0] for state in violation.trace.states] == [0, 1, 2]
    assert not ran.document()["doubts"]
    assert api.replay(*ran.evidence.saved.values()).status == 0


def test_in_a_large_spec_a_conjunct_that_may_exclude_the_run_is_a_doubt(check, monkeypatch):
    monkeypatch.setattr(excluded_runs, "MOST_STATES", 2)
    document = check(r"Strict == Lazy /\ <>[](x = 1)", "Strict INVARIANT Low").document()
    assert document["verdict"] == "violated"
    assert [doubt["kind"] for doubt in document["doubts"]] == ["unassumed_formula"]


@pytest.mark.parametrize("claim", ["PROPERTY P", "INVARIANT Low"])
def test_a_conjunct_that_waits_at_a_constraint_is_a_doubt(check, claim):
    definitions = r"Strict == Counting /\ <>(laps = 7)  P == [](x = 1 => [](x = 1))"
    document = check(definitions, f"Strict {claim} CONSTRAINT Few").document()
    assert document["verdict"] == "violated"
    assert "unassumed_formula" in [doubt["kind"] for doubt in document["doubts"]]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("conjunct", "formula"),
    [
        (r"(x = 0 ~> x # 0) /\ (x # 0 ~> x = 0)", r"[](~(x = 0)) \/ [](~(x # 0))"),
        (r"[]<>(x = 1 /\ <>(x = 2))", r"~<>(x = 1 /\ <>(x = 2))"),
    ],
)
def test_a_claim_may_share_a_part_with_the_specification(check, conjunct, formula):
    ran = check(rf"Strict == Flipping /\ {conjunct}  P == {formula}", "Strict PROPERTY P")
    assert ran.document()["verdict"] == "violated"
    assert not ran.document()["doubts"]


@pytest.mark.parametrize(("most", "verdict"), [(70, "holds"), (69, "violated")])
def test_the_start_of_a_refinement_is_judged_in_many_states(check, monkeypatch, most, verdict):
    monkeypatch.setattr("quorate.language.translated.MANY_STARTS", 10)
    definitions = rf"""Wide == x = 0 /\ laps \in 1..70 /\ [][UNCHANGED vars]_vars
    P == laps <= {most} /\ [][FALSE]_x"""
    engine = {"engine": "python"} if verdict == "violated" else {}
    assert check(definitions, "Wide PROPERTY P", **engine).document()["verdict"] == verdict


@pytest.mark.slow
@pytest.mark.parametrize(("strength", "verdict"), [("SF", "holds"), ("WF", "violated")])
def test_atoms_and_conditions_may_fill_several_words(check, strength, verdict):
    definitions = rf"""Go(i) == x = 0 /\ x' = i /\ laps' = 0
    Back == x > 0 /\ x' = 0 /\ laps' = 0
    Star == x = 0 /\ laps = 0 /\ [][Back \/ \E i \in 1..70 : Go(i)]_vars /\ WF_x(Back)
    P == (\A i \in 1..70 : {strength}_x(Go(i))) => []<>(x = 70)"""
    assert check(definitions, "Star PROPERTY P").document()["verdict"] == verdict

"""Temporal formulas that need an automaton: their runs, reasons, bounds and refusals."""

import pytest

from quorate import api
from quorate.checkers.result import PropertyVerdict
from quorate.support.omissions import OmissionKind

LIFT = r"""
VARIABLE x
Up == x < 2 /\ x' = x + 1
Down == x = 2 /\ x' = 0
Lazy == x = 0 /\ [][Up \/ Down]_x /\ WF_x(Up)
Spec == Lazy /\ WF_x(Down)
Small == x < 3
Low == x < 2
"""
CLAIM = "SPECIFICATION Spec PROPERTY Claim "


@pytest.fixture(autouse=True)
def _in_the_project(monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("formula", "steps", "loop", "reason"),
    [
        ("[](x = 2 => [](x = 2))", 3, None, "true in state 2, and `x = 2` is false in state 3"),
        ("x = 0 => [][x' = 1]_x", 2, None, "`<<~(x' = 1)>>_x` is true of step 2"),
        ("x = 1 ~> [](x > 0)", 3, 0, "`x > 0` is false in state 0, each time around"),
        (r"\E i \in {7} : x = 0 => <>(x = i)", 3, 0, "`x = i` for i = 7 stays false from state 0"),
        ("SF_x(x = 1 /\\ x' = 0)", 3, 0, "no step from state 0 on satisfies `<<x = 1 /\\"),
    ],
)
def test_a_counterexample_is_short_and_explained(read, tmp_path, formula, steps, loop, reason):
    path = read(f"{LIFT}Claim == {formula}", CLAIM).source.path
    result = api.check(str(path), trace_dir=tmp_path / "traces").evidence.result
    (violation,) = result.violations
    assert (len(violation.trace.labels), violation.trace.loop) == (steps, loop)
    assert reason in violation.message
    (saved,) = (tmp_path / "traces").iterdir()
    assert api.replay(saved).status == 0


@pytest.mark.parametrize(
    ("spec", "verdicts"),
    [("Spec", ["holds", "holds"]), ("Lazy", ["violated", "violated"])],
)
def test_a_refinement_is_checked_with_its_fairness(search, spec, verdicts):
    bit = r"VARIABLE b  Flip == b' = 1 - b  Spec == b = 0 /\ [][Flip]_b /\ WF_b(Flip)"
    text = rf"{LIFT}B == INSTANCE Bit WITH b <- x \div 2  Refines == B!Spec"
    result = search(text, f"SPECIFICATION {spec} PROPERTY Refines", Bit=bit)
    assert list(result.properties) == ["Refines", "Refines_2"]
    assert [verdict.value for verdict in result.properties.values()] == verdicts


@pytest.mark.parametrize(("strength", "verdict"), [("SF", "holds"), ("WF", "violated")])
def test_many_conditions_of_fairness_need_no_large_automaton(search, strength, verdict):
    text = rf"""VARIABLE x
    Go(i) == x = 0 /\ x' = i
    Back == x > 0 /\ x' = 0
    Spec == x = 0 /\ [][Back \/ \E i \in 1..30 : Go(i)]_x /\ WF_x(Back)
    Claim == (\A i \in 1..30 : {strength}_x(Go(i))) => []<>(x = 30)"""
    assert search(text, CLAIM).verdict.value == verdict


@pytest.mark.slow
@pytest.mark.parametrize(
    ("formula", "reason"),
    [
        (r"\E i \in 1..40 : [](x # i) \/ [](x = 0 => [](x # i))", "automaton is too large"),
        (r"\E i \in 1..99999 : <>[](x = i)", "more than 20,000 parts"),
        (r"\A i \in {x} : <>(x = i + 1)", "not constant"),
        ("Small -+-> Small", "-+->"),
        (r"\EE y : [](y = x)", r"\EE"),
        (r"[](x' = x \/ <>Low)", "an action outside"),
    ],
)
def test_a_formula_is_refused_with_its_line_while_the_rest_is_checked(search, formula, reason):
    result = search(f"{LIFT}Claim == {formula}", CLAIM + "INVARIANT Small")
    assert result.reason.startswith("Claim at M.tla:9 was not checked")
    assert reason in result.reason
    assert result.properties == {
        "Small": PropertyVerdict.HOLDS,
        "Claim": PropertyVerdict.INCONCLUSIVE,
    }


@pytest.mark.slow
@pytest.mark.parametrize(
    ("formula", "verdict"),
    [
        ("x = 0 => <>(x = 1)", "holds"),
        ("x = 0 => <>(x = 2)", "holds"),
        ("x = 0 => <>(x = 3)", "inconclusive"),
        ("[]<><<Up>>_x", "inconclusive"),
        ("[](x = 1 => [](x > 0))", "holds"),
        ("[](x = 1 => [](x = 1))", "violated"),
    ],
)
def test_a_constraint_leaves_open_only_what_waits_at_it(search, formula, verdict):
    result = search(f"{LIFT}Claim == {formula}", CLAIM + "CONSTRAINT Low")
    assert result.verdict.value == verdict
    assert OmissionKind.CONSTRAINT in {omission.kind for omission in result.omissions}


@pytest.mark.parametrize("formula", [r"x = 0 => <>(1 \div x = 7)", r"[]<><<1 \div x' = 7>>_x"])
def test_an_atom_without_a_value_is_an_error(read, tmp_path, formula):
    path = read(f"{LIFT}Claim == {formula}", CLAIM).source.path
    assert api.check(str(path), trace_dir=tmp_path / "traces").document()["verdict"] == "error"
    (saved,) = (tmp_path / "traces").iterdir()
    assert api.replay(saved).status == 0


@pytest.mark.parametrize(
    ("conjunct", "claim", "verdict"),
    [
        ("[]<><<Down>>_x", "[]<>(x = 0)", "holds"),
        ("<>[][Up]_x", "<>[](x = 2)", "holds"),
        ("<>[][Up]_x", "[]<>(x = 0)", "violated"),
        ("<>(x = 7)", "<>(x = 8)", "inconclusive"),
        ("[](x = 2 => [](x = 2))", "<>[](x = 2)", "holds"),
    ],
)
def test_a_temporal_conjunct_of_the_specification_is_assumed(search, conjunct, claim, verdict):
    text = rf"{LIFT}Strict == Lazy /\ {conjunct}  Claim == {claim}"
    assert search(text, "SPECIFICATION Strict PROPERTY Claim").verdict.value == verdict


def test_a_loop_may_avoid_the_states_that_enable_a_strongly_fair_step(search):
    text = r"""VARIABLE x
    Walk == x < 3 /\ x' \in {x - 1, x + 1} \cap 0..2
    Leave == x = 2 /\ x' = 3
    Spec == x = 0 /\ [][Walk \/ Leave]_x /\ WF_x(Walk) /\ SF_x(Leave)
    Claim == x = 0 => <>(x = 3)"""
    (violation,) = search(text, CLAIM).violations
    assert list(violation.trace.states) == [(0,), (1,), (0,)]


@pytest.mark.parametrize(
    ("formula", "verdict"),
    [
        ("Visits(2)", "holds"),
        ("Visits(3)", "violated"),
        ("InTurn(<<2, 0, 1>>)", "holds"),
        ("InTurn(<<2, 7>>)", "violated"),
        (r"\A n \in 0..2 : Often[n]", "holds"),
        ("Down3[3]", "violated"),
        ("Down3[2]", "holds"),
        ("CASE x = 1 -> <>(x = 7) [] OTHER -> []<>(x = 2)", "holds"),
        ("[](CASE x = 0 -> <>(x = 1) [] x > 0 -> <>(x = 0))", "holds"),
        ("CASE x = 0 -> <>(x = 7) [] x > 0 -> <>(x = 0)", "violated"),
        ("~[](CASE x = 0 -> <>(x = 1) [] x = 1 -> <>(x = 0) [] x = 2 -> [](x = 2))", "holds"),
        ("LET RECURSIVE F(_) F(n) == IF n = 0 THEN x = 2 ELSE <>F(n - 1) IN F(3)", "holds"),
    ],
)
def test_a_formula_may_be_built_by_recursion_and_by_functions(search, formula, verdict):
    text = rf"""{LIFT}RECURSIVE Visits(_), InTurn(_)
    Visits(n) == IF n < 0 THEN TRUE ELSE <>(x = n) /\ Visits(n - 1)
    InTurn(s) == s = <<>> \/ <>(x = Head(s) /\ InTurn(Tail(s)))
    Often[n \in 0..2] == []<>(x = n)
    Down3[n \in Nat] == IF n = 0 THEN TRUE ELSE <>(x = n) /\ Down3[n - 1]
    Claim == {formula}"""
    assert search(text, CLAIM).verdict.value == verdict


def test_a_case_without_a_true_condition_is_an_error(search):
    result = search(f"{LIFT}Claim == [](CASE x = 0 -> <>(x = 1) [] x = 1 -> <>(x = 2))", CLAIM)
    assert "no condition of this CASE is true" in result.violations[0].message


@pytest.mark.parametrize(
    ("conjunct", "formula", "depth", "verdict"),
    [
        ("TRUE", "[](x = 2 => [](x = 2))", 9, "violated"),
        ("TRUE", "[](x = 2 => [](x = 2))", 3000, "violated"),
        ("TRUE", "[](x = 2 => [](x > 1))", 1100, "inconclusive"),
        ("TRUE", "x = 0 => <>(x = 20)", 9, "inconclusive"),
        ("<>[](x = 2)", "[](x = 2 => [](x = 2))", 9, "inconclusive"),
    ],
)
def test_safety_is_refuted_in_an_endless_search(read, tmp_path, conjunct, formula, depth, verdict):
    text = rf"VARIABLE x  Spec == x = 0 /\ [][x' = x + 1]_x /\ WF_x(x' = x + 1) /\ {conjunct}"
    path = read(f"{text}  Claim == {formula}", CLAIM).source.path
    result = api.check(str(path), engine="python", max_depth=depth).evidence.result
    assert result.verdict.value == verdict
    assert result.distinct_states < 2000
    assert all(len(found.trace.labels) == 3 for found in result.violations)


def test_an_endless_recursion_is_refused(search):
    text = rf"{LIFT}RECURSIVE Ever(_)  Ever(n) == <>(x = n) /\ Ever(n)  Claim == Ever(0)"
    assert "was not checked" in search(text, CLAIM).reason


@pytest.mark.slow
@pytest.mark.parametrize(
    ("formula", "verdict"),
    [
        ("x = 0 => <>[](x < 3)", "holds"),
        ("<>TRUE => <>[]TRUE", "holds"),
        ("[](FALSE ~> x = 7)", "holds"),
        ("TRUE ~> FALSE", "violated"),
        ("x = 0 <=> (x = 1 ~> x = 0)", "holds"),
        ("x = 0 <=> <>[](x = 2)", "violated"),
        (r"\A i \in {} : []<><<Up>>_x", "holds"),
        (r"\E i \in {} : []<>(x = i)", "violated"),
        ("Often :: []<><<Down>>_x", "holds"),
        ("[](x = 1 => [](x = 0 => [](x = 0)))", "violated"),
        ("x = 0 => [](x < 2)", "violated"),
        (r"WF_x(Up) /\ WF_x(Down) /\ []<><<Up>>_x", "holds"),
    ],
)
def test_the_forms_that_some_version_of_tlc_gets_wrong_or_refuses(search, formula, verdict):
    assert search(f"{LIFT}Claim == {formula}", CLAIM).verdict.value == verdict


def test_a_loop_meets_a_fairness_whose_step_another_action_reverses(search):
    text = r"""VARIABLE x
    Turn == x' = (x + 1) % 3
    Spec == x = 0 /\ [][Turn \/ x' \in 0..2]_x /\ WF_x(Turn)
    Claim == []<><<Turn>>_x"""
    assert search(text, CLAIM).verdict.value == "holds"

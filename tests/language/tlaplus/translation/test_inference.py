"""Types come from the text of a module, and the code changes variables in place."""

import pytest

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.ir import nodes
from quorate.language.ir.walk import find
from quorate.tests.language.tlaplus.generated.grammar import CONSTANTS, Source, module_text
from quorate.tests.language.tlaplus.translation.twins import ERROR, Twins


@pytest.fixture
def module(tmp_path):
    def twins(init, step, invariant="TRUE", cfg=""):
        lines = [
            "CONSTANTS t_a, u_a",
            "VARIABLES x, y",
            f"Init == {init}",
            f"Next == {step}",
            f"Inv == {invariant}",
        ]
        cfg = f"{CONSTANTS} t_a = t_a u_a = u_a INIT Init NEXT Next INVARIANT Inv {cfg}"
        return Twins(Source("Small", module_text("Small", lines, ()), cfg).write(tmp_path))

    return twins


@pytest.mark.slow
@pytest.mark.parametrize(
    ("start", "step"),
    [
        pytest.param("Nil", r"x' \in {Nil, [from |-> n]}", id="a record or Nil"),
        pytest.param(
            "{}",
            r"""\E m \in {[t |-> "a"], [t |-> "b", to |-> n]} : x' = x \cup {m}""",
            id="records of several shapes",
        ),
        pytest.param(
            "<<>>",
            r"x' \in {x @@ (n :> TRUE), [k \in DOMAIN x \ {n} |-> FALSE]}",
            id="a changing domain",
        ),
        pytest.param("EmptyBag", r"CopiesIn(n, x) < 2 /\ x' = x (+) SetToBag({n})", id="a bag"),
        pytest.param("FALSE", r"x' = 0 \/ x' = {n} \/ x' = <<n>>", id="several kinds"),
    ],
)
def test_shapes_need_no_hints(module, start, step):
    twins = module(rf"x = {start} /\ y = Nil", rf"\E n \in Node : y' = x /\ ({step})")
    visited, _ = twins.walk(40)
    twins.translate([])
    assert len(visited) > 3
    assert list(twins.differences(visited)) == []


def test_a_number_beyond_its_range_traps_until_a_hint_shows_it(module):
    twins = module(r"x = 0 /\ y = 0", r"x' = x + 100 * y /\ y' = 1 - y")
    assert not twins.translate([(0, 0), (1, 1)]).admits((101, 0))
    assert list(twins.differences([(1, 1)])) == [("Next", (1, 1), [(101, 0)], ERROR)]
    twins.translate([(0, 0), (1, 1), (101, 0)])
    assert list(twins.differences([(1, 1)])) == []


def test_changes_are_made_in_place_and_others_read_the_old_value(module):
    twins = module(
        r"x = [n \in Node |-> <<>>] /\ y = {}",
        r"""\E n \in Node : /\ Len(x[n]) < 3
                        /\ x' = [x EXCEPT ![n] = Append(@, Cardinality(y))]
                        /\ y' = y \cup {Len(x[n])}""",
    )
    visited, seen = twins.walk(20)
    (action,) = twins.translate(seen).ir.actions
    changes = [statement.change for statement in find(action, nodes.Mutate)]
    assert changes == [nodes.Change.APPEND, nodes.Change.ADD]
    assert not list(find(action, nodes.Assign))
    assert list(twins.differences(visited)) == []


def test_membership_needs_no_enumeration(module):
    twins = module(
        r"x = [i \in 1..40 |-> {}] /\ y = 0",
        r"\E v \in {1, 99} : x' = [x EXCEPT ![7] = {v}] /\ y' = y",
        r"x \in [1..40 -> SUBSET (1..98)]",
    )
    visited, seen = twins.walk(10)
    twins.translate(seen)
    holds = twins.evaluator.predicate(twins.specification.claims[0].predicate)
    assert set(map(holds, visited)) == {True, False}
    assert list(twins.differences(visited)) == []


@pytest.mark.parametrize("test", ['x = "a"', '<<x>> = <<"a">>', r'x \in {"a"}', '{x} # {"a"}'])
def test_comparing_different_kinds_traps(module, test):
    twins = module(r'(x = 1 \/ x = "b" \/ x = Nil) /\ y = TRUE', rf"x' = x /\ y' = ({test})")
    twins.translate([])
    assert [twins.successors(state)["Next"] is ERROR for state in twins.initial].count(True) == 1
    assert list(twins.differences(twins.initial)) == []


def test_enabled_under_a_prime_begins_in_the_next_state(module):
    twins = module(r"x = 0 /\ y = TRUE", r"x' = (x + 1) % 3 /\ y' = (ENABLED (x < 2 /\ x' = 0))'")
    visited, seen = twins.walk(5)
    twins.translate(seen)
    assert [bool(y) for _, y in visited] == [True, True, False]
    assert list(twins.differences(visited)) == []


@pytest.mark.parametrize(
    "guard",
    [
        r'\E i \in 0..1 : Assert(i = x, "no")',
        r'x = 0 \/ Assert(x = 1, "no")',
        r'\A i \in 0..1 : x = 0 \/ Assert(x = i, "no")',
        r'LET Some == \E j \in 0..1 : Assert(j = x, "no") IN \A i \in 0..1 : Some',
        r'\A i \in x..1 : Assert(i = x, "no")',
    ],
)
def test_every_case_of_an_action_reaches_its_assertion(module, guard):
    twins = module(r"x = 0 /\ y = 0", rf"({guard}) /\ x' = 1 /\ y' = y")
    twins.translate([])
    assert list(twins.successors((0, 0)).values()) == [ERROR]
    assert list(twins.differences(twins.initial)) == []


@pytest.mark.parametrize("test", ["x = y", "x = 1", r"x \in Nat"])
def test_comparing_a_typed_model_value_with_another_type_traps(module, test):
    twins = module(r"x \in {t_a, Nil} /\ y = u_a", rf"x' = x /\ y' = ({test})")
    twins.translate([])
    assert [twins.successors(state)["Next"] is ERROR for state in twins.initial].count(True) == 1
    assert list(twins.differences(twins.initial)) == []


def test_a_quantifier_finds_an_error_that_only_the_order_of_tlc_meets_first(module):
    found = r"""\E s \in {"red", "blue"} : s = "blue" \/ Assert(x = 1, "no")"""
    twins = module(r"x \in 0..1 /\ y = FALSE", rf"x' = x /\ y' = ({found})")
    twins.translate([])
    assert [twins.successors(state)["Next"] is ERROR for state in twins.initial] == [True, False]
    assert list(twins.differences(twins.initial)) == []


def test_a_refusal_points_at_the_construct(module):
    twins = module(r"x \in 0..999 /\ y = 0", "x' = x /\\\n  y' = ToString(x)")
    with pytest.raises(SpecErrors, match=r"(?s)`ToString` is compiled only.*y' = ToString"):
        twins.translate([])


@pytest.mark.parametrize(
    "step",
    [
        r"x' = (IF y > 0 THEN Tail(x) ELSE x) /\ x # <<>>",
        r"x' = [x EXCEPT ![y] = x[2]] /\ Len(x) > 1",
        r"x' = [i \in 1..2 |-> x[i]] /\ \E i \in 2..Len(x) : x'[i] = i",
        r"x' = <<{x[i] : i \in 1..y}, 1>>[2]",
        r"""x' = (y \in {y} \cup {i \in 1..2 : Assert(i # y, "red")})""",
        r"x' = Len([i \in 1..2 |-> x[i]])",
        r"x' = ENABLED (x' = IF y > 0 THEN Tail(x) ELSE x)",
        r"x' = x /\ PrintT(<<ToString(1000 * y), x[y]>>)",
        r"x' = Print(Head(x), x)",
        r"x' = (x \in [val : Nat])",
        r"x' = ((IF y = 0 THEN [val |-> 1] ELSE x) \in Nat \X Nat)",
        r"""x' = (x \in [{"red"} -> Nat])""",
        r"""x' = \E s \in {"red", "blue"} : s = "blue" \/ Assert(y > 0, s)""",
        r"""x' = \E i \in 1..2 : Assert(i # y, "red")""",
    ],
)
def test_an_error_counts_even_if_its_value_is_never_used(module, step):
    twins = module(r"x \in {<<>>, <<1>>, <<1, 2>>} /\ y \in 0..2", rf"y' = y /\ {step}")
    twins.translate([])
    assert {twins.successors(s).get("Next") is ERROR for s in twins.initial} == {True, False}
    assert list(twins.differences(twins.initial)) == []


def test_a_value_that_is_surely_built_is_checked_once(module):
    twins = module(
        r"x \in {<<>>, <<1>>} /\ y = {}",
        r"x' = x /\ y' = IF 1 \in y THEN y ELSE y \cup UNION {{x[i]} : i \in 1..2}",
    )
    operators = [part.op for part in find(twins.translate([]).ir, nodes.Apply)]
    assert operators.count(nodes.Op.CHECK) == 1


def test_fairness_that_leaves_a_variable_open_is_refused_at_once(tmp_path):
    lines = [
        "VARIABLES x, y",
        r"Spec == x = 0 /\ y = 0 /\ [][x' = 1 /\ y' = 1]_<<x, y>> /\ WF_x(x' = 1)",
        "Ends == <>(x = 1)",
    ]
    cfg = CONSTANTS + "SPECIFICATION Spec PROPERTY Ends"
    twins = Twins(Source("Open", module_text("Open", lines, ()), cfg).write(tmp_path))
    with pytest.raises(SpecErrors, match="leaves `y` open"):
        twins.translate([])


def test_roomy_numbers_reach_well_beyond_the_hints(module):
    twins = module(r"x = 0 /\ y = 0", r"(x' = x + 1 /\ y' = y + 1) \/ (x' = x - 1 /\ y' = y)")
    hints = [(-2, 0), (2, 6)]
    assert not twins.translate(hints).admits((0, 8))
    roomy = twins.translate(hints, is_roomy=True)
    assert roomy.admits((-8, 12))
    assert roomy.admits((8, 0))
    assert list(twins.differences(hints)) == []


def test_a_large_variable_is_not_made_roomy(module):
    twins = module(r"x = [k \in 1..60 |-> 0] /\ y = 1", r"x' = [x EXCEPT ![y] = @ + 1] /\ y' = y")
    hints = [((6,) + (0,) * 59, 1)]
    assert twins.translate(hints, is_roomy=True).shapes == twins.translate(hints).shapes

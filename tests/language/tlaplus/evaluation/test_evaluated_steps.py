"""The steps of actions, and initial states."""

import random
from itertools import product

import pytest

from quorate.language.tlaplus.evaluation.errors import EvaluationError
from quorate.language.tlaplus.evaluation.evaluator import Evaluator
from quorate.language.tlaplus.evaluation.runtime import memos
from quorate.language.tlaplus.formulas.specifying import specification_of

DEFINITIONS = r"""
---- MODULE Counter ----
VARIABLE count
Up == count' = count + 1
====
Of(v) == INSTANCE Counter WITH count <- v
vars == <<x, y>>
Set(v, e) == v' = e
Is(a, b) == a = b
Both(A, B) == A /\ B
Grows(e) == e' > e
With(F(_), v) == F(v)
Through(F(_), v) == With(F, v)
Jump[n \in 1..9] == x' = n
RECURSIVE Below(_, _)
Below(v, n) == n > 0 /\ (v' = n \/ Below(v, n - 1))
"""

# Each starts where x is 1 and y is 2.
STEPS = {
    r"x' \in 1..3 /\ x' = 2 /\ y' = x' + 1": [(2, 3)],
    r"x' = 2 /\ UNCHANGED vars": [],
    r"Both(Set(x, 5), Is(y', x'))": [(5, 5)],
    r"Of(x)!Up /\ Of(y)!Up": [(2, 3)],
    r"x' \in 0..2 /\ y' = y /\ Grows(x + y)": [(2, 2)],
    r"LET sum == x + y IN sum = 3 /\ x' \in 0..2 /\ y' = y /\ sum' < sum": [(0, 2)],
    r"LET next == x' IN x' \in 1..2 /\ y' = next": [(1, 1), (2, 2)],
    r"Through(LAMBDA v : v' = 7, x) /\ UNCHANGED y": [(7, 2)],
    r"Below(x, 2) /\ UNCHANGED y": [(2, 2), (1, 2)],
    r"Jump[4] /\ UNCHANGED y": [(4, 2)],
    r"\A n \in 1..2 : CASE n = 1 -> x' = 0 [] OTHER -> y' \in {3, 4}": [(0, 3), (0, 4)],
    r"[x' = 0 /\ y' = 0]_vars": [(0, 0), (1, 2)],
    r"<<x' \in 1..2 /\ y' = y>>_vars": [(2, 2)],
    r"x' \subseteq {1} /\ y' = 0": [(frozenset(), 0), (frozenset({1}), 0)],
    r"(x' = y /\ y' = x) \cdot (x' = 10 * x /\ y' = y)": [(20, 1)],
    r"x' = 0 /\ y' = 0 /\ ENABLED (x' = 5) /\ ENABLED <<x' = x>>_vars": [(0, 0)],
    r"x' \in 0..1 /\ y' = 0 /\ (ENABLED (x = 0 /\ x' = 5))'": [(0, 0)],
    r"x' = 0 /\ y' = 0 /\ (x' = 0 \/ 1 \div x' = 1)": [(0, 0)],
    r"y' = 0" + r" /\ x' \in {1}" * 50: [(1, 0)],
}


@pytest.fixture(scope="module")
def module(module_with):
    return module_with(DEFINITIONS)


@pytest.mark.parametrize("text", STEPS)
def test_an_action_has_its_steps(text, module):
    steps = Evaluator(module).steps(module.term_of(text))((1, 2))
    assert [after for _, after in steps] == STEPS[text]


def test_an_initial_predicate_assigns_and_then_tests(module):
    term = module.term_of(r"LET twice == 2 * x IN x \in 1..3 /\ Is(y, twice) /\ y \in {2, 6}")
    assert Evaluator(module).initial_states(term) == [(1, 2), (3, 6)]


@pytest.mark.parametrize(
    ("text", "message"), [("x = 1", "gives no value to y"), (r"x = y /\ y = 1", "y is read before")]
)
def test_an_open_variable_of_the_initial_state_is_named(text, message, module):
    with pytest.raises(EvaluationError, match=message):
        Evaluator(module).initial_states(module.term_of(text))


@pytest.mark.parametrize(
    ("body", "message"),
    [
        ("x' = n", "the action Put gives no value to y'"),
        (r"x' = y' /\ y' = n", "y' is read before it is given a value"),
        (r'Assert(n < x, "{}") /\ UNCHANGED <<x, y>>', 'the assertion fails: "{}"'),
    ],
)
def test_a_failing_step_has_its_action_and_arguments(body, message, module_with):
    text = f"Put(n) == {body}\nInit == x = 0 /\\ y = 0\nNext == \\E n \\in {{7}} : Put(n)"
    evaluator = Evaluator(module_with(text, "INIT Init NEXT Next"))
    (action,) = specification_of(evaluator.module, evaluator).actions
    with pytest.raises(EvaluationError) as caught:
        evaluator.steps(action.body)((0, 0))
    error = caught.value
    assert (error.message, error.arguments, error.span.line) == (message, (7,), 5)
    assert error.is_assertion == ("Assert" in body)


def random_action(generator, variable, depth):
    """An action that gives one variable a value in 0..2."""
    read = generator.choice([variable, variable, "x", "y"])
    number = generator.randrange(3)
    if depth == 0:
        leaves = [
            f"UNCHANGED {variable}",
            f"Set({variable}, ({read} + {number}) % 3)",
            rf"{variable}' \in {{n \in 0..2 : n # {read}}}",
            f"Below({variable}, {read})",
        ]
        return generator.choice(leaves)
    first, second = (f"({random_action(generator, variable, depth - 1)})" for _ in range(2))
    name = f"v{depth}"
    forms = [
        rf"{first} \/ {second}",
        f"Both({first}, {second})",
        f"IF ENABLED <<{first}>>_{variable} THEN {first} ELSE {second}",
        rf"\E {name} \in 0..{read} : {first} /\ \E n \in {{{variable}'}} : n # {name}",
        rf"\A {name} \in 0..{read} : IF {name} = {number} THEN {first} ELSE {second}",
        rf"LET {name} == Max({{{variable}, 1}}) IN {first} /\ {name}' >= {name}",
        f"[{first}]_{variable}",
    ]
    return generator.choice(forms)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(40))
def test_steps_are_the_pairs_that_satisfy_the_action_without_memos(seed, module, monkeypatch):
    if seed % 4 == 0:
        monkeypatch.setattr(memos, "_TRIAL", 5)
        monkeypatch.setattr(memos, "_MAX_WEIGHT", 10)
    generator = random.Random(seed)
    rest = generator.choice(["UNCHANGED y", random_action(generator, "y", 1)])
    term = module.term_of(rf"({random_action(generator, 'x', 2)}) /\ ({rest})")
    evaluator = Evaluator(module)
    steps = evaluator.steps(term)
    holds = evaluator.predicate(term)
    plainly_holds = Evaluator(module, memoises=False).predicate(term)
    states = list(product(range(3), repeat=2))
    for state in states:
        expected = {after for after in states if plainly_holds(state, after)}
        assert {after for _, after in steps(state)} == expected
        assert {after for after in states if holds(state, after)} == expected


@pytest.mark.slow
def test_many_initial_states_are_computed_as_they_are_read(module):
    evaluator = Evaluator(module)
    states = evaluator.initial_states(module.term_of(r"x \in 0..199 /\ y \in 0..199"))
    assert list(states) == list(product(range(200), repeat=2))
    states = evaluator.initial_states(module.term_of(r"x \in 0..9999 /\ y \in 0..9999"))
    assert next(iter(states)) == (0, 0)

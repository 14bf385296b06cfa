"""The values of expressions, and their failures."""

import pickle

import pytest

from quorate.language.tlaplus.core.printing import shown
from quorate.language.tlaplus.evaluation.errors import EvaluationError
from quorate.language.tlaplus.evaluation.evaluator import Evaluator

DEFINITIONS = r"""
Names == <<"late", "early">>
Either(c, a, b) == IF c THEN a ELSE b
Twice(F(_), a) == F(F(a))
RECURSIVE Sum(_), Total(_, _), Even(_), Odd(_), Repeat(_, _, _), Grow(_)
Sum(n) == IF n = 0 THEN 0 ELSE LET rest == Sum(n - 1) IN rest + rest - rest + n
Total(n, sum) == IF n = 0 THEN sum ELSE Total(n - 1, sum + n)
Even(n) == n = 0 \/ Odd(n - 1)
Odd(n) == n # 0 /\ Even(n - 1)
Repeat(f, n, a) == IF n = 0 THEN a ELSE Repeat(f, n - 1, f[a])
Grow(s) == IF Len(s) < 0 THEN s ELSE Grow(s \o <<1, 2, 3, 4>>)
fib[n \in Nat] == IF n < 2 THEN n ELSE fib[n - 1] + fib[n - 2]
Types == [count |-> Nat, names |-> Seq(STRING)]
"""

# In each of these, x is 1 and y is <<5, 6>>.
TRUTHS = r"""
<<5>> = (x :> 5) /\ [i \in {} |-> x] = <<>> /\ [a |-> x] = ("a" :> 1)
((x :> 7) @@ y) = <<7, 6>>
[y EXCEPT ![3] = 1 \div 0, ![x] = @ + 1] = <<6, 6>>
[[a |-> y] EXCEPT !.a[2] = @ * 2, !.b[1] = 0] = [a |-> <<5, 12>>]
x # Nil /\ Nil \notin Nat /\ x \notin {Nil} /\ [a |-> x] # [b |-> "c"] /\ <<>> # [a |-> x]
Either(x = 1, 2, y[0]) = 2 /\ LET bad == y[0] IN x = 1 \/ bad
\A n \in 1..3 : Twice(LAMBDA v : v + n, x) = 1 + 2 * n
Sum(100 * x) = 5050 /\ Even(10 * x) /\ Repeat([n \in Nat |-> 2 * n], 5, x) = 32
Sum(20000 * x) = Total(20000, 0)
fib[40 * x] = 102334155
LET depth[n \in Nat] == IF n = 0 THEN x ELSE depth[n - 1] + 1 IN depth[20000] = 20001
LET f[a \in 0..2, <<b, c>> \in {y}] == IF a = 0 THEN b ELSE f[a - 1, y] + c IN f[2, y] = 17
y \in Seq(Nat \ {0}) /\ y \in [1..2 -> Int] /\ y \in Nat \X Nat /\ y \notin Seq({5})
{x} \in SUBSET (1..2000000000) /\ {[a |-> x]} \subseteq [a : Nat] \cup [b : STRING]
y \in UNION {[1..n -> Nat] : n \in 0..3} /\ x \in {n \in Nat : n % 2 = x}
x \in Types.count /\ <<"a">> \in Types.names
~IsFiniteSet(Nat \ {x}) /\ IsFiniteSet(SUBSET (x..100)) /\ Nat \cap {x, -1} = {1}
Cardinality([x..9 -> 1..9]) = 9 ^ 9 /\ [{} -> Nat] = {<<>>}
\E s \in SUBSET (x..100) : 3 \in s
(CHOOSE s \in {"early", "late"} : x = 1) = "late"
(CHOOSE s \in {{1, 2}, {3}} : x = 1) = {3}
(CHOOSE f \in {0 :> 9 @@ 1 :> 0, 0 :> 0 @@ 2 :> 0} : x = 1)[0] = 9
Len("abc") = 3 /\ SubSeq("abc", x, 2) \o "d" = "abd" /\ SubSeq(y, 9, x) = <<>>
(-7) \div (2 * x) = -4 /\ (-7) % (2 * x) = 1
[a |-> x, b |-> x] # [a |-> y, b |-> 2]
SelectSeq(y, LAMBDA n : n > 4 + x) = <<6>> /\ SumSet({x, 2}) = 3
Print("text", x) = 1 /\ PrintT(y) /\ ToString(y) = "<<5, 6>>"
""".strip().splitlines()

FAILURES = {
    "y[x - 1]": "0 is not in the domain of <<5, 6>>",
    "y[-x]": "-1 is not in the domain",
    "y[TRUE]": "TRUE is not in the domain",
    "[a |-> x].b": '"b" is not in the domain of [a |-> 1]',
    "x.a": "expected a record",
    '"abc"[x]': "expected a function",
    "fib[-x]": "not in the function's domain, which is Nat",
    'x = "a"': 'cannot compare 1 with "a"',
    "x = TRUE": "cannot compare",
    r'x \in {"a", Nil}': "cannot compare",
    '<<x>> = <<"a">>': "cannot compare",
    '[a |-> x] = [a |-> "a"]': "cannot compare",
    '{x, "a"}': "cannot compare",
    r'\A t \in {<<x>>, <<2>>, <<"a">>} : TRUE': 'cannot compare <<2>> with <<"a">>',
    r'{x} \cup {"a"}': "cannot compare",
    r"y \in Nat": "cannot compare",
    "IF x THEN 1 ELSE 2": "expected TRUE or FALSE",
    '"a" + "b"': "needs two integers",
    "y < y": "needs two integers",
    "{x} - {2}": "needs two integers",
    "2147483647 + x": "overflows",
    "2 ^ (2000000000 * x)": "overflows",
    "x % 0": "positive divisor",
    "x % (-x)": "positive divisor",
    r"x \div (-x)": "positive divisor",
    "y * (2000000000 * x)": "needs two integers",
    "ToString(x) % x": "needs two integers",
    r"x \div y": "needs two integers",
    "65536 * (32768 * x)": "overflows",
    "[a |-> x, b |-> 1] = [a |-> y, b |-> 1]": "cannot compare",
    "CASE x = 2 -> 1": "no condition",
    r"CHOOSE n \in {x} : n > 1": "finds no such element in {1}",
    "CHOOSE n : n = x": "needs a bound",
    r"\E n \in Nat : n = x": "cannot enumerate Nat",
    r"\E n \in y : TRUE": "expected a set",
    r"\E <<a, b>> \in {x} : TRUE": "a tuple of length 2",
    "SUBSET (x..40)": "more than 1,000,000",
    r"\A s \in SUBSET (x..40) : TRUE": "more than 20,000,000",
    r"\A a, b, c \in x..1000 : TRUE": "more than 20,000,000",
    r"[n \in x..2000000 |-> 0]": "more than 1,000,000",
    "Sum(-x)": "the recursion is too deep",
    "Grow(y)": "the recursion is too deep",
    "x'": "x' is read before",
}


@pytest.fixture(scope="module")
def evaluator(module_with):
    return Evaluator(module_with(DEFINITIONS))


def value_of(text, evaluator):
    return evaluator.function(evaluator.module.term_of(text))((1, (5, 6)), None)


@pytest.mark.slow
@pytest.mark.parametrize("text", TRUTHS)
def test_a_true_formula_holds_and_prints_nothing(text, evaluator, capsys):
    assert repr(value_of(text, evaluator)) == "TRUE"
    assert capsys.readouterr() == ("", "")


@pytest.mark.slow
@pytest.mark.parametrize("text", FAILURES)
def test_an_expression_without_a_value_says_why(text, evaluator):
    with pytest.raises(EvaluationError) as caught:
        value_of(text, evaluator)
    assert FAILURES[text] in caught.value.message


@pytest.mark.parametrize(
    "text",
    [
        "SUBSET SUBSET {1, 2}",
        r"{s \in [1..2 -> 0..2] \cup [1..1 -> 0..2] : s[1] > 0}",
        '[{"early", "late"} -> SUBSET {0, 1}]',
        "[early : BOOLEAN, late : {Nil, 2, 1}]",
        r"((1..2) \X [0..1 -> BOOLEAN]) \cup {Nil}",
        r"{s \in SUBSET (1..4) : 2 \in s} \ {{2}}",
    ],
)
def test_a_lazy_set_is_enumerated_in_the_order_of_values(text, evaluator):
    module = evaluator.module
    states = evaluator.initial_states(module.term_of(rf"y = 0 /\ x \in {text}"))
    whole = value_of(text, evaluator)
    assert [x for x, _ in states] == module.order.sorted(whole)
    assert value_of(shown(whole, module.order), evaluator) == whole


@pytest.mark.slow
def test_nesting_is_not_limited_by_that_of_python(evaluator):
    quantifiers = "".join(rf"\E v{level} \in {{x}} : " for level in range(40))
    assert value_of(f"{quantifiers} v0 = v39", evaluator)
    arms = " [] ".join(f"x + 298 = {number} -> {number}" for number in range(300))
    assert value_of(f"CASE {arms}", evaluator) == 299


def test_a_constant_respects_its_limit(evaluator):
    term = evaluator.module.term_of("SUBSET (1..3)")
    assert len(evaluator.constant(term, limit=8)) == 8
    with pytest.raises(EvaluationError) as caught:
        evaluator.constant(term, limit=7)
    assert caught.value.is_limit


def test_a_failure_in_the_library_points_at_its_call(module_with):
    module = module_with("Inner(s) == 1 + Max(s)\nOuter == Inner({x} \\ {1})")
    with pytest.raises(EvaluationError) as caught:
        value_of("Outer", Evaluator(module))
    error = pickle.loads(pickle.dumps(caught.value))
    assert error.message.startswith("Max fails")
    assert (error.span.line, error.span.column) == (5, 17)
    assert [call.name for call in error.calls] == ["Outer", "Inner", "Max"]


def test_a_first_state_cannot_hold_a_set_that_has_no_order(evaluator):
    init = evaluator.module.term_of(r'x = 0 /\ y = <<{<<1>>, <<2>>, <<"a">>}>>')
    with pytest.raises(EvaluationError, match="which are in one set"):
        evaluator.initial_states(init)

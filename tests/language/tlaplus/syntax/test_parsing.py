"""The forms of the syntax, and its errors."""

from __future__ import annotations

import pytest

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.base.kinds import SourceSpan
from quorate.language.tlaplus.syntax.parsing import parse_expression, parse_module


def shape(node):
    if isinstance(node, tuple):
        return [type(node), *(shape(part) for part in node if not isinstance(part, SourceSpan))]
    return node


def units(body: str):
    return parse_module(f"---- MODULE M ----\n{body}\n====", "M.tla").module.units


@pytest.mark.parametrize(
    ("text", "plain"),
    [
        ("∀ a ∈ ℕ : ¬a ≤ 1 ⇒ ⟨a⟩ ≠ [b ↦ 1]", r"\A a \in Nat : ~a <= 1 => <<a>> # [b |-> 1]"),
        ("□◇⟨A⟩_v", "[](<>(<<A>>_v))"),
        (r"~(a + 1) \in S", r"~((a + 1) \in S)"),
        (r"SUBSET S \ T", r"(SUBSET S) \ T"),
        ("SUBSET 1..2", "SUBSET (1..2)"),
        (r"UNION S \X T \cup U", r"(UNION (S \X T)) \cup U"),
        (r"DOMAIN s \o t \cap S", r"(DOMAIN (s \o t)) \cap S"),
        ("DOMAIN f ... S", "(DOMAIN f) ... S"),
        ("a + b - c", "a + (b - c)"),
        ("f'[a].b'", "(((f')[a])[\"b\"])'"),
        ("<<a<1>>", "<<(a < 1)>>"),
        ("2PC..3", "(2PC) .. 3"),
        ("WF_I!v(A)", "WF_(I!v)(A)"),
        ("SF_v(p)(A)", "SF_(v(p))(A)"),
        (r"[a \in S]_v", r"[(a \in S)]_(v)"),
        ("\t/\\ a => b\n        /\\ c", "/\\ a => b\n/\\ c"),
        ("(*\n\t*)\t/\\ a => b\n  \t\t/\\ c", "/\\ a => b\n/\\ c"),
        ("CASE a -> /\\ CASE b -> c\n[] d -> e", "CASE a -> (/\\ CASE b -> c) [] d -> e"),
        ('"(*" \\* (*', '"(*"'),
    ],
)
def test_two_spellings_have_one_tree(text, plain):
    assert shape(parse_expression(text)) == shape(parse_expression(plain))


@pytest.mark.parametrize(
    "proof",
    [
        "",
        "PROOF OMITTED",
        "BY DEF a, +",
        "BY LET a == 1 IN a, Z(1)",
        "<1>a. p BY DEF +\n<1> d == 1\n<1> QED\n<2>1. q\n<2>2. QED BY ONLY <2>1, <1>a",
        "PROOF <+> p\n<+> QED OBVIOUS\n<*> QED",
        "USE MODULE Naturals",
    ],
)
@pytest.mark.parametrize("statement", ["p", "ASSUME NEW a, ASSUME b PROVE c PROVE d"])
def test_a_proof_ends_before_the_next_unit(statement, proof):
    heads = ["A", "A(b, C(_))", r"f[a \in S[1]]", "a ++ b", "a ^+", "-. a", "LOCAL A", "ASSUME A"]
    for unit in [*(f"{head} == 1" for head in heads), "INSTANCE N", "VARIABLE x"]:
        assert shape(units(f"THEOREM {statement}\n{proof}\n{unit}")) == shape(units(unit))


@pytest.mark.parametrize(
    ("body", "line", "column", "words"),
    [
        (r"A == a /\ b \/ c", 2, 13, "add parentheses"),
        ("A == a = b = c", 2, 12, "add parentheses"),
        ("A == a + b % c", 2, 12, "add parentheses"),
        ("A == \\/ a /\\ b\n      \\/ c", 3, 7, "align the `\\/` of line 3"),
        ("A == /\\ (a\n     /\\ b", 3, 6, "`)` for the `(` of line 2"),
        ("A == /\\ a =\n   b", 3, 4, "indent this line"),
        ("A == IF a THEN b\nB == 1", 3, 1, "`ELSE` for the `IF` of line 2"),
        ("A = 1", 2, 3, "`==` to define `A`"),
        ("A == a != b", 2, 9, "write `#`"),
        ("A == [a |-> 1, a |-> 2]", 2, 16, "twice"),
        ("A == 1.5", 2, 6, "real numbers"),
        ('A == "a', 2, 6, "not closed"),
        ('A == "\\q"', 2, 6, "escape"),
        ("A == 1;", 2, 7, "semicolons"),
        ("(* (* *)", 2, 1, "never closed"),
        ("THEOREM p\n<1>1. q", 4, 1, "`QED`"),
    ],
)
def test_a_mistake_is_shown_at_its_place(body, line, column, words):
    with pytest.raises(SpecErrors) as caught:
        units(body)
    span = caught.value.diagnostics[0].span
    assert (span.line, span.column) == (line, column)
    assert words in str(caught.value)

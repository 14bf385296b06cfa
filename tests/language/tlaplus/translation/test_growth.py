"""The IR and its types grow with the text of a module, and not with the ways through it."""

import pytest

from quorate.checkers.specs.explorer.states.layout import StateLayout
from quorate.language.ir import nodes, types
from quorate.language.ir.walk import find, parts_of, types_of
from quorate.language.tlaplus.translation import translating
from quorate.language.tlaplus.translation.expressions import ExpressionTranslator
from quorate.tests.language.tlaplus.generated.grammar import Source
from quorate.tests.language.tlaplus.translation.twins import Twins


@pytest.fixture
def translated(tmp_path):
    def translate(*lines, extends="Integers, Sequences", steps=12):
        text = "\n".join(["---- MODULE Grows ----", f"EXTENDS {extends}", *lines, "===="])
        twins = Twins(Source("Grows", text, "INIT Init NEXT Next").write(tmp_path))
        visited, seen = twins.walk(steps)
        ir = twins.translate(seen).ir
        assert list(twins.differences(visited)) == []
        return ir

    return translate


def size(ir):
    return len(list(parts_of(ir)))


def test_no_guess_of_a_recursion_is_tried_that_gives_the_same_code(translated, monkeypatch):
    guesses = []
    begin = ExpressionTranslator.__init__

    def noted(translator, code, constants, left):
        guesses.append(left[0])
        begin(translator, code, constants, left)

    monkeypatch.setattr(ExpressionTranslator, "__init__", noted)
    monkeypatch.setattr(translating, "_USUAL_NODES", 1)
    translated(
        "VARIABLE x",
        "RECURSIVE Last(_)",
        'Last(s) == IF s = "a" THEN x ELSE Last(IF x = "b" THEN "a" ELSE s)',
        'Init == x = "a" \\/ x = "b"',
        "Next == x' = Last(x)",
    )
    assert set(guesses) == {10, 2}


def test_what_follows_a_branch_is_written_once(translated):
    names = [f"x{number}" for number in range(16)]
    steps = [
        f"(IF {before} = 1 THEN {name}' = 1 - {name} ELSE UNCHANGED {name})"
        for before, name in zip(["1", *names], names, strict=False)
    ]
    ir = translated(
        f"VARIABLES {', '.join(names)}",
        "Init == " + r" /\ ".join(f"{name} = 0" for name in names),
        "Next == " + r" /\ ".join(steps),
    )
    assert size(ir) < 1000


def test_a_definition_that_all_arms_need_is_written_once(translated):
    chain = [f"a{n + 1} == IF x > {n} THEN (a{n} + 1) % 7 ELSE (a{n} * 2) % 7" for n in range(16)]
    ir = translated(
        "VARIABLE x",
        r"Init == x \in 0..20",
        f"Next == LET a0 == x {' '.join(chain)} IN x' = a16",
    )
    assert size(ir) < 1000


def test_a_definition_that_one_arm_needs_is_not_evaluated_for_the_other(translated):
    translated(
        "VARIABLE x",
        r"Init == x \in {<<>>, <<1>>}",
        r"Next == LET h == Head(x) IN x' = IF x = <<>> THEN <<1>> ELSE <<h, h>>",
    )


def test_a_tree_is_as_deep_as_in_the_hints(translated):
    ir = translated(
        "VARIABLES tree, height",
        r"Init == tree = [below |-> <<>>] /\ height = 0",
        r"Next == height < 3 /\ height' = height + 1 /\ tree' = [below |-> <<tree, tree>>]",
    )
    assert StateLayout.of_spec(ir).words <= 2


def test_the_assignment_of_apalache_assigns(translated):
    translated(
        "VARIABLE x", "Init == x := 0", "Next == x' := (x + 1) % 3", extends="Integers, Apalache"
    )


def test_a_constant_union_of_functions_is_drawn_from_a_table(translated):
    ir = translated(
        "VARIABLE x",
        r"Words == UNION {[1..n -> {0, 1}] : n \in 0..2}",
        "Init == x = <<<<>>, <<>>>>",
        r"Next == x' \in [1..2 -> Words]",
    )
    assert size(ir) < 150


def test_a_request_in_a_reply_gains_no_levels(translated):
    ir = translated(
        "VARIABLES message, count",
        "Init == message = [ask |-> 0] /\\ count = 0",
        "Reply == {[to |-> message, yes |-> 1], [to |-> message, no |-> 1]}",
        r"Next == count = 0 /\ count' = 1 /\ message' \in Reply",
    )
    assert len(types_of(ir.variables)) < 15


@pytest.mark.slow
@pytest.mark.parametrize(
    "choices",
    [
        "IF x = <<>> THEN {<<0>>} ELSE [1..7 -> 0..2]",
        r"{<<0>>, <<0, 0, 0, 0, 0, 0, 0>>} \cup [1..7 -> 0..(IF x = <<>> THEN 0 ELSE 2)]",
    ],
)
def test_a_set_that_is_too_large_to_build_is_drawn_from_by_parts(translated, choices):
    translated(
        "VARIABLE x",
        "Init == x = <<>>",
        rf"Next == Len(x) < 2 /\ \E y \in {choices} : (Len(y) = 1 \/ y[3] + y[5] = 4) /\ x' = y",
        steps=2,
    )


def test_a_recursion_is_as_deep_as_the_argument_that_ends_it(translated):
    ir = translated(
        "VARIABLES x, total",
        "RECURSIVE Sum(_, _)",
        r"Sum(S, s) == IF S = {} THEN s ELSE LET e == CHOOSE e \in S : TRUE IN Sum(S \ {e}, s + e)",
        r"Init == x \in SUBSET {1, 2} /\ total \in {0, 99}",
        "Next == x' = x /\\ total' = Sum(x, total) % 100",
    )
    assert len(list(find(ir.actions, nodes.For))) == 2


def test_functions_on_the_first_numbers_are_sequences(translated):
    ir = translated(
        "VARIABLES x, n",
        r"Init == x = <<>> /\ n \in 0..3",
        r"Next == n' = n /\ x' \in [1..n -> {4, 5}]",
    )
    assert isinstance(ir.variable("x").type, types.SeqType)


def test_a_test_of_the_domain_tells_the_variant(translated):
    ir = translated(
        "VARIABLE x",
        r"Init == x = [a |-> 1] \/ x = [a |-> 0, b |-> 2]",
        r"""Next == "b" \in DOMAIN x /\ x' = [a |-> x.b]""",
    )
    assert nodes.Op.CHECK not in {part.op for part in find(ir.actions, nodes.Apply)}


def test_folds_within_folds_keep_a_small_capacity(translated):
    ir = translated(
        "VARIABLE bag",
        r"Init == bag \in {[m \in {<<i, 999 * i>> : i \in 1..n} |-> 9] : n \in {0, 8}}",
        "Next == bag' = FoldBag(BagAdd, <<>>, bag)",
        extends="Integers, BagsExt",
        steps=2,
    )
    sets = [kind for kind in types_of(ir) if isinstance(kind, types.SetType)]
    assert max(kind.capacity or 0 for kind in sets) < 200


def test_the_tail_calls_of_a_recursion_share_one_copy_of_the_next_level(translated):
    def with_arms(count):
        arms = [f"h % {count} = {n} -> Sum(Tail(s), (sum + {n}) % 7)" for n in range(count)]
        return translated(
            "VARIABLES q, x",
            "RECURSIVE Sum(_, _)",
            "Sum(s, sum) == IF s = <<>> THEN sum ELSE LET h == Head(s) IN",
            "  CASE h = 9 -> 0 [] " + " [] ".join(arms),
            r"Init == q = <<1, 2, 3, 4, 5>> /\ x = 0",
            r"Next == \E n \in {0, 1, 2, 3, 9} : q' = Append(Tail(q), n) /\ x' = Sum(q, 0)",
        )

    assert size(with_arms(4)) < 3 * size(with_arms(2))


def test_a_bag_may_hold_one_kind_of_value_in_one_place_and_another_elsewhere(tmp_path):
    text = r"""---- MODULE Mail ----
EXTENDS Integers, Bags
VARIABLE box
Init == box = [to \in 0..1 |-> EmptyBag]
Put(to, m) == ~BagIn(m, box[to]) /\ box' = [box EXCEPT ![to] = @ (+) SetToBag({m})]
Next == Put(0, [from |-> 1]) \/ Put(0, [from |-> 2]) \/ Put(1, 3)
===="""
    twins = Twins(Source("Mail", text, "INIT Init NEXT Next").write(tmp_path))
    visited, seen = twins.walk(12)
    twins.translate(seen)
    assert list(twins.differences(visited)) == []

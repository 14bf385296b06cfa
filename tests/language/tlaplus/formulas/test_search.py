"""The plain engine follows each statement of a configuration, or says that it does not."""

import itertools
import random

import pytest

from quorate.api.spec_errors import failures_of
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.tlaplus.core.symmetry import Symmetry
from quorate.language.tlaplus.core.values import Function, ModelValue, function_of
from quorate.language.tlaplus.symmetry import Orbits, SortedOrbits
from quorate.support.omissions import OmissionKind

COUNTER = r"""
VARIABLE x
Init == x = 0
Next == x' \in {x + 2, x + 1}
Spec == Init /\ [][Next]_x /\ WF_x(Next)
Low == x < 4
"""
BOUNDED = "SPECIFICATION Spec CONSTRAINT Low "
TOKEN = r"""
CONSTANT S
VARIABLES holder, turn
Pass == holder' \in S \ {holder} /\ turn' = 1 - turn
Spec == holder \in S /\ turn = 0 /\ [][Pass]_<<holder, turn>> /\ WF_holder(Pass)
Sym == Permutations(S)
Seen == holder
Moves == \A s \in S : []<>(holder # s)
Visits == \A s \in S : []<>(holder = s)
"""
OF_THREE = "SPECIFICATION Spec CONSTANT S = {a, b, c} "


def kinds(result):
    return {omission.kind for omission in result.omissions}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "cfg", "verdict", "states"),
    [
        ("", "", "holds", 4),
        ("I == x # 5", "INVARIANT I", "violated", 4),
        ("I == x # 6", "INVARIANT I", "holds", 4),
        ("A == x' = x + 1", "ACTION_CONSTRAINT A", "holds", 4),
        ("A == x' = x + 2", "ACTION_CONSTRAINT A", "holds", 2),
        ("A == FALSE  I == x # 1", "ACTION_CONSTRAINT A INVARIANT I", "violated", 1),
        ("A == FALSE  P == [][x' = 1]_x", "ACTION_CONSTRAINT A PROPERTY P", "violated", 1),
        ("P == <>(x > 1)", "PROPERTY P", "holds", 4),
        ("P == <>(x > 9)", "PROPERTY P", "inconclusive", 4),
        ("A == FALSE  P == <>(x > 1)", "ACTION_CONSTRAINT A PROPERTY P", "inconclusive", 1),
        ('P == TLCGet("stats").diameter = 3', "POSTCONDITION P", "holds", 4),
    ],
)
def test_what_a_constraint_cuts_off_is_judged_but_not_counted(search, text, cfg, verdict, states):
    result = search(COUNTER + text, BOUNDED + cfg, deadlock=True)
    assert (result.verdict.value, result.distinct_states) == (verdict, states)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("cfg", "states"),
    [("", 6), ("SYMMETRY Sym", 2), ("VIEW Seen", 3), ("SYMMETRY Sym VIEW Seen", 1)],
)
def test_a_symmetry_and_a_view_are_stated_assumptions(search, cfg, states):
    result = search(TOKEN, OF_THREE + cfg)
    assert result.distinct_states == states
    assert (OmissionKind.TRUSTED_SYMMETRY in kinds(result)) == ("SYMMETRY" in cfg)
    assert (OmissionKind.TRUSTED_VIEW in kinds(result)) == ("VIEW" in cfg)


@pytest.mark.parametrize(("claim", "verdict"), [("Moves", "holds"), ("Visits", "violated")])
def test_progress_is_judged_with_a_view_but_without_a_symmetry(search, claim, verdict):
    cfg = f"{OF_THREE} PROPERTY {claim}"
    assert search(TOKEN, f"{cfg} SYMMETRY Sym").verdict.value == verdict
    assert search(TOKEN, f"{cfg} VIEW Seen").verdict.value == verdict
    assert search(TOKEN, f"{cfg} SYMMETRY Sym VIEW Seen").verdict.value == verdict


def test_a_symmetry_is_the_group_that_it_generates(read):
    text = TOKEN + r"CONSTANT T  Both == Sym \cup Permutations(T)"
    instance = read(text, OF_THREE + "T = {d, e} SYMMETRY Both")
    assert instance.specification.symmetry.size == 6 * 2


@pytest.mark.parametrize(
    ("text", "size", "is_listed"),
    [
        (r"{p \in Permutations(S) : \A s \in S : p[s] # s}", 3, True),
        (r"UNION {Permutations(S)}", 6, False),
        ("Permutations({})", 1, False),
    ],
)
def test_only_a_group_that_is_not_that_of_whole_sets_is_listed(read, text, size, is_listed):
    symmetry = read(f"{TOKEN}Own == {text}", OF_THREE + "SYMMETRY Own").specification.symmetry
    assert (symmetry.size, bool(symmetry.listed)) == (size, is_listed)


def test_a_large_set_is_permuted_without_a_list_of_its_orders(search):
    members = ", ".join(f"n{number}" for number in range(14))
    result = search(TOKEN, f"SPECIFICATION Spec CONSTANT S = {{{members}}} SYMMETRY Sym")
    assert result.distinct_states == 2


@pytest.mark.parametrize("sets", [["abc"], ["abcd"], ["abc", "de"]])
@pytest.mark.parametrize("keys_of", [lambda it: Orbits(it.renamings()), SortedOrbits])
def test_keys_are_equal_exactly_within_an_orbit(sets, keys_of):
    symmetry = Symmetry(tuple(tuple(map(ModelValue, names)) for names in sets))
    nodes = symmetry.members
    group = [{}, *symmetry.renamings()]
    chance = random.Random(0)

    def drawn(depth):
        if not depth or chance.random() < 0.3:
            return chance.choice([*nodes, 0, 1, "a"])
        parts = [drawn(depth - 1) for _ in range(chance.randrange(4))]
        return chance.choice(
            [tuple(parts), frozenset(parts), function_of(itertools.pairwise(parts))]
        )

    def image(value, renaming):
        if isinstance(value, Function):
            return Function(image(pair, renaming) for pair in value.items())
        if isinstance(value, tuple | frozenset):
            return type(value)(image(part, renaming) for part in value)
        return renaming.get(value, value)

    def graph():
        return frozenset(pair for pair in itertools.product(nodes, nodes) if chance.random() < 0.25)

    rings = [frozenset(zip(nodes, (it.get(x, x) for x in nodes), strict=True)) for it in group]
    values = [*(drawn(3) for _ in range(200)), *(graph() for _ in range(50)), *rings]
    expected = {frozenset(image(value, renaming) for renaming in group) for value in values}
    orbits = keys_of(symmetry)
    keys = [set(map(orbits.key, orbit)) for orbit in expected]
    assert all(len(own) == 1 for own in keys)
    assert len(set().union(*keys)) == len(expected)


@pytest.mark.parametrize(
    ("text", "cfg", "message"),
    [
        (r"ASSUME TRUE /\ 1 > 2", "", "the assumption is false"),
        ('I == TLCSet("pause", x)', BOUNDED + "INVARIANT I", "TLCSet is not supported"),
        ('I == TLCGet("distinct") < 3', BOUNDED + "INVARIANT I", "TLCGet is not supported"),
        ('I == LET G(k) == TLCGet(k) IN G("queue") < 5', BOUNDED + "I", "a register can be"),
        ('K == "distinct" I == TLCGet(K) < 5', BOUNDED + "I", "a register can be"),
        ('I == TLCGet("diameter") < 5', BOUNDED + "I INVARIANT I", "TLCGet is not supported"),
        ("I == []Low", BOUNDED + "INVARIANT I", "I is a temporal formula"),
        ("I == {1}", BOUNDED + "SYMMETRY I", "not a set of permutations"),
        ("I == [][Next]_x", "SPECIFICATION I", "no initial predicate"),
        (r"I == Spec /\ [][x' > 1]_x", "SPECIFICATION I", "more than one next-state relation"),
    ],
)
def test_a_refusal_has_its_line(read, text, cfg, message):
    with pytest.raises(SpecErrors, match=message) as raised:
        read(COUNTER + text, cfg)
    assert [found.span.line for found in raised.value.diagnostics] == [7]


@pytest.mark.parametrize(
    ("text", "cfg", "message"),
    [
        ("I == x = JavaTime", "INIT I NEXT Next", "JavaTime is not supported"),
        ('I == IOExec(<<"true">>).exitValue = 0', BOUNDED + "I", "IOExec is not supported"),
        (r"I == x < 2 \/ JavaTime > 0", BOUNDED + "INVARIANT I", "JavaTime is not supported"),
        (r"I == (TRUE \/ IOExec(<<x>>) = 0) /\ Next", "INIT Init NEXT I", "IOExec is not"),
    ],
)
def test_an_operator_is_refused_at_its_line_when_it_is_reached(search, text, cfg, message):
    with pytest.raises(SpecErrors, match=message) as raised:
        search(COUNTER + text, cfg)
    assert [found.span.line for found in raised.value.diagnostics] == [7]


def test_an_operator_that_is_never_reached_is_not_refused(search):
    result = search(COUNTER + "I == x < 0 => JavaTime > 0", BOUNDED + "INVARIANT I")
    assert result.verdict.value == "holds"


def test_an_alias_is_named_and_its_effects_are_not_refused(search):
    result = search(COUNTER + "A == [time |-> JavaTime]", BOUNDED + "ALIAS A")
    assert result.verdict.value == "holds"
    assert OmissionKind.UNUSED_ALIAS in kinds(result)


def test_assumptions_alone_hold(search):
    result = search('ASSUME 2 > 1  ASSUME TLCGet("-Dtlc2.tool.impl.Tool.cdot") = "true"', "")
    assert (result.verdict.value, result.distinct_states) == ("holds", 0)


def test_an_error_has_its_columns_and_its_steps(search):
    result = search(COUNTER + "I == <<1, 1, 1>>[x + 1] = 1", BOUNDED + "INVARIANT I")
    (entry,) = failures_of(result)
    assert (entry["line"], entry["column"], entry["end_column"]) == (7, 6, 24)
    assert len(result.violations[0].trace.states) == 3


def test_a_violation_is_not_hidden_by_an_error_that_follows_from_it(search):
    text = COUNTER + "TypeOK == x < 3  I == <<1, 1, 1>>[x + 1] = 1"
    result = search(text, BOUNDED + "INVARIANTS TypeOK I")
    assert [violation.property for violation in result.violations] == ["TypeOK"]


RING = r"""
VARIABLE x
Next == x' = (x + 1) % 3
Spec == x = 0 /\ [][Next]_x /\ WF_x(Next)
Rises == x' > x
Moves == x' # x
Fails == <<TRUE, TRUE>>[x']
Returns == []<>(x = 0)
"""


@pytest.mark.slow
@pytest.mark.parametrize(("name", "cuts"), [("Rises", True), ("Moves", False)])
def test_an_action_constraint_also_cuts_steps_to_known_states(search, name, cuts):
    cfg = f"SPECIFICATION Spec ACTION_CONSTRAINT {name}"
    assert (OmissionKind.CONSTRAINT in kinds(search(RING, cfg))) == cuts
    progress = search(RING, f"{cfg} PROPERTY Returns")
    assert progress.verdict.value == ("inconclusive" if cuts else "holds")


def test_an_action_constraint_can_fail_on_a_step_to_a_known_state(search):
    (entry,) = failures_of(search(RING, "SPECIFICATION Spec ACTION_CONSTRAINT Fails"))
    assert entry["line"] == 7

"""Verdicts in corners of instances, assertions and configurations."""

import threading

import pytest

from quorate.api import LimitReached, check
from quorate.language.base.diagnostics import SpecErrors
from quorate.support import limits
from quorate.support.omissions import OmissionKind

TURN = r"""
VARIABLE x
Init == x = 0
Turn == x' = (x + 1) % 3
"""
CFG = "INIT Init NEXT Turn "
PAIR = r"""
VARIABLES v, w
Up == v < 2 /\ v' = v + 1 /\ UNCHANGED w
Sum == v + w
CanRise == ENABLED <<Up>>_<<v, w>>
CanSum(n) == ENABLED (\E i \in 0..1 : v' = i /\ (w' = v' \/ w' \in {7}) /\ Sum' = n)
CanGuess == ENABLED (v' > 0)
Fair == WF_v(Up)
"""


@pytest.mark.parametrize("mapping", ["v <- x, w <- x", "v <- x + 0, w <- 5", "v <- x * 1, w <- x"])
def test_enabled_is_about_the_variables_of_its_own_module(search, mapping):
    body = rf"""{TURN} I == INSTANCE Pair WITH {mapping}
    Inv == (I!CanRise <=> x < 2) /\ {{n \in 0..9 : I!CanSum(n)}} = {{0, 2, 7, 8}}"""
    assert search(body, CFG + "INVARIANT Inv", Pair=PAIR).verdict.value == "holds"


def test_a_substituted_variable_that_enabled_leaves_open_is_refused(read):
    body = TURN + "INSTANCE Pair WITH v <- 0, w <- x"
    with pytest.raises(SpecErrors, match="v' is read before"):
        read(body, CFG + "INVARIANT CanGuess", Pair=PAIR)


@pytest.mark.parametrize(("goal", "verdict"), [(2, "holds"), (1, "violated")])
def test_fairness_under_a_substitution(read, monkeypatch, tmp_path, goal, verdict):
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    body = rf"""{TURN} I == INSTANCE Pair WITH v <- x + 0, w <- 0
    Spec == Init /\ [][Turn]_x /\ I!Fair
    Often == []<>(x = {goal})"""
    path = read(body, "SPECIFICATION Spec PROPERTY Often", Pair=PAIR).source.path
    assert check(str(path), workers=1, trace_dir=tmp_path).document()["verdict"] == verdict


@pytest.mark.parametrize(
    ("formula", "verdict"),
    [
        ("LET Can(a) == ENABLED a IN Can(Turn)", "holds"),
        (r"LET Can(a) == ENABLED a IN Can(Turn /\ x < 2)", "violated"),
        (
            "LET I == INSTANCE K WITH N <- LET J == INSTANCE K WITH N <- 1 IN J!M IN x < I!M",
            "holds",
        ),
        (r"A # B /\ A # Nil /\ Nil \notin {A, B} /\ A \notin {B, Nil}", "holds"),
        ("LET First(a, b) == a IN First(x < 3, Turn)", "holds"),
        (r"ENABLED ((x' = 1 \/ x' = 1 % x) /\ x' = 1)", "holds"),
        (r"ENABLED ((x' = 1 \/ x' = 1 % x) /\ x' = 0)", "error"),
        ("x # A", "error"),
        ("<<A, B, C>>[x + 1] # <<B, A, A>>[x + 1]", "error"),
        (r"C \notin {A, B}", "error"),
        (r"A \notin Nat", "error"),
        ("{A, C} # {}", "error"),
    ],
)
def test_an_invariant(search, formula, verdict):
    cfg = CFG + "CONSTANTS A = p_1 B = p_2 C = q_1 Nil = Nil INVARIANT Inv"
    body = f"{TURN} CONSTANTS A, B, C, Nil Inv == {formula}"
    assert search(body, cfg, K="CONSTANT N M == N + 1").verdict.value == verdict


@pytest.mark.slow
@pytest.mark.parametrize(
    ("relation", "verdict"),
    [
        (r'(\E i \in 0..1 : Assert(i < 1, "")) /\ Turn', "violated"),
        (r'(\E i \in 0..1 : Assert(i < 2, "")) /\ Turn', "holds"),
        (r'LET either == TRUE \/ Assert(x = 0, "") IN either /\ Turn', "violated"),
        (r"Sane /\ Turn", "holds"),
        (r"Turn /\ (Zero \/ Divides)", "holds"),
    ],
)
def test_alternatives_that_assign_nothing(search, relation, verdict):
    body = rf"""{TURN} Zero == x' = 0 Divides == 2 % x' = 0 Sane == TRUE \/ Assert(FALSE, "")
    Next == {relation}"""
    assert search(body).verdict.value == verdict


@pytest.mark.parametrize(
    ("cfg", "words"),
    [
        ("", "no behaviour"),
        ("SPECIFICATION Spec NEXT Turn", "would be ignored"),
        (CFG + "CONSTANT S = {p_1, q_1}", "different types"),
    ],
)
def test_a_configuration_that_tlc_refuses(read, cfg, words):
    with pytest.raises(SpecErrors, match=words):
        read(TURN + r"Spec == Init /\ [][Turn]_x", cfg)


@pytest.mark.parametrize(
    ("body", "cfg", "file", "words"),
    [
        (TURN, CFG, "M.class", "is not run"),
        ("ASSUME TRUE", "CONSTANT Limt = 1", "notes", "no effect"),
        (TURN + r"Spec == Init /\ [][Turn]_<<>>", "SPECIFICATION Spec", "notes", "lacks x"),
    ],
)
def test_a_warning_is_a_doubt(search, tmp_path, body, cfg, file, words):
    (tmp_path / file).touch()
    (doubt,) = (it for it in search(body, cfg).omissions if it.kind is OmissionKind.MODULE_WARNING)
    assert words in doubt.subject


LONG = r"""
Long(n) == \A i \in 1..30000 : \A j \in 1..30000 : i + j > n - 3
RECURSIVE Deep(_)
Deep(n) == IF n = 0 THEN Long(n) ELSE Deep(n - 1)
"""


@pytest.mark.slow
@pytest.mark.parametrize("formula", ["Long(x)", "Deep(x + 3000)"])
@pytest.mark.usefixtures("unhurried_start")
def test_the_time_limit_ends_one_evaluation(read, monkeypatch, formula):
    monkeypatch.setattr(limits, "_TICK", 0.1)
    path = read(f"{TURN}{LONG} Inv == {formula}", CFG + "INVARIANT Inv").source.path
    threads = threading.active_count()
    assert "limit" in check(str(path), engine="python", time_limit=0.1).document()["reason"]
    assert threading.active_count() <= threads


@pytest.mark.slow
def test_the_time_limit_ends_an_assumption(read, monkeypatch):
    monkeypatch.setattr(limits, "_TICK", 0.1)
    path = read(f"{LONG} N == 9 ASSUME N = 9 \\/ Long(N)", "").source.path
    with pytest.raises(LimitReached):
        check(str(path), {"N": 0}, time_limit=0.1)

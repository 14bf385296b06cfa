"""A module's `SYMMETRY` is tested, and serves claims about runs too."""

import pytest

from quorate import api
from quorate.language.tlaplus.compiled import samples
from quorate.support.errors import UsageError

HEAD = r"""---- MODULE M ---- EXTENDS Integers, FiniteSets, TLC
CONSTANTS Node, First
VARIABLES up, lead
vars == <<up, lead>>
Same == Permutations(Node)
Join(n) == n \notin up /\ up' = up \cup {n} /\ UNCHANGED lead
Spec(Other) == up = {} /\ lead = {} /\ [][Other \/ \E n \in Node : Join(n)]_vars
               /\ \A n \in Node : WF_vars(Join(n))
Plain == Spec(FALSE)
Lead(n) == lead' = lead \cup {n} /\ UNCHANGED up
Picks == Spec(up # {} /\ Lead(CHOOSE n \in up : TRUE))
Favours == Spec(Lead(First))
Harmless == Spec(up # {} /\ (CHOOSE n \in up : TRUE) \in up /\ UNCHANGED vars)
Asserts == Spec(Assert(Cardinality(up) < 2, "full") /\ up = {} /\ \E n \in Node : Lead(CHOOSE m \in {n} : TRUE))
Fresh == Spec(up # Node /\ Join(CHOOSE n \in Node : n \notin up))
Tells == Spec(\E n \in Node : Assert(n \in Node, ToString(n)) /\ Join(n))
Noisy == Spec(PrintT(up) /\ up # {} /\ Lead(CHOOSE n \in up : TRUE))
AllJoin == \A n \in Node : <>(n \in up)
FirstJoins == <>(First \in up)
SomeoneStays == \E n \in Node : <>[](n \in up)
NobodyJoins == <>[](up = {})
NotAll == Cardinality(lead) < 3
"""  # noqa: E501


@pytest.fixture(params=["python", "explore"])
def module(request, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(samples, "_STEPS", 60)
    if request.param == "explore":
        monkeypatch.setenv("QUORATE_COMPILE", "always")

    def write(statements, members="a, b, c"):
        (tmp_path / "M.tla").write_text(f"{HEAD}====\n")
        cfg = f"CONSTANTS Node = {{{members}}} First = a CHECK_DEADLOCK FALSE SPECIFICATION"
        (tmp_path / "M.cfg").write_text(f"{cfg} {statements}")
        return "M.tla"

    return write


def checked(path, **options):
    ran = api.check(path, confirm="none", **options)
    return ran.status, ran.evidence.result, variants(ran)


def variants(ran):
    return {omission.variant.name.lower() for omission in ran.omissions}


def test_a_sound_symmetry_is_no_assumption(module):
    status, result, kinds = checked(module("Plain PROPERTY AllJoin SYMMETRY Same"))
    assert (status, result.distinct_states, result.unreduced) == (0, 4, ())
    assert "trusted_symmetry" not in kinds


def test_a_claim_that_singles_out_a_node_keeps_the_symmetry_of_the_others(module):
    status, result, _ = checked(module("Plain PROPERTY FirstJoins SYMMETRY Same"))
    assert (status, result.distinct_states) == (0, 2 * 3)
    assert "only {b, c} are permuted" in result.unreduced[0]


@pytest.mark.parametrize("spec", ["Picks", "Favours"])
def test_an_unsound_symmetry_does_not_pass(module, spec):
    path = module(f"{spec} PROPERTY AllJoin SYMMETRY Same")
    status, result, kinds = checked(path)
    assert (status, result.verdict.value) == (3, "holds")
    assert "unsound_symmetry" in kinds
    assert checked(path, symmetry=False)[0] == 0
    assert checked(path, reduce=True)[0] == 3


def test_a_violation_that_an_unsound_symmetry_hides_is_found(module):
    path = module("Picks INVARIANT NotAll SYMMETRY Same")
    assert checked(path)[0] == checked(path, symmetry=False)[0] == 1


def test_the_stand_in_for_tlc_warns_beside_a_violation_too(module):
    ran = api.run_module(module("Favours PROPERTY NobodyJoins SYMMETRY Same"))
    assert ran.evidence.failures
    assert "unsound_symmetry" in variants(ran)


def test_the_stand_in_for_tlc_trusts_it_and_warns(module):
    ran = api.run_module(module("Picks PROPERTY AllJoin SYMMETRY Same"))
    assert {"unsound_symmetry", "trusted_symmetry"} <= variants(ran)
    assert ran.evidence.failures == ()


def test_a_choice_whose_order_may_matter_costs_only_the_reduction(module):
    status, result, _ = checked(module("Harmless PROPERTY AllJoin SYMMETRY Same"))
    assert (status, result.distinct_states) == (0, 8)
    assert "M.tla:13" in result.unreduced[0]


def test_a_choice_among_fresh_values_is_not_called_unsound(module):
    assert checked(module("Fresh PROPERTY AllJoin SYMMETRY Same"))[0] == 0


def test_the_message_of_an_assertion_tells_no_values_apart(module):
    _, result, _ = checked(module("Tells PROPERTY AllJoin SYMMETRY Same"))
    assert (result.distinct_states, result.unreduced) == (4, ())


def test_a_second_search_repeats_no_printed_line(module):
    lines = []
    api.run_module(module("Noisy SYMMETRY Same"), on_print=lines.append)
    assert lines.count("{}") == 1


def test_an_error_of_the_spec_is_no_failed_guard(module):
    status, result, _ = checked(module("Asserts SYMMETRY Same"))
    assert (status, result.unreduced) == (1, ())


@pytest.mark.slow
def test_a_checkpoint_is_not_shared_with_a_second_search(module):
    with pytest.raises(UsageError, match="--no-symmetry"):
        api.check(module("Picks INVARIANT NotAll SYMMETRY Same"), checkpoint="saved").require()


def test_reduce_finds_a_symmetry_for_liveness(module):
    status, result, _ = checked(module("Plain PROPERTY AllJoin"), reduce=True)
    assert (status, result.distinct_states) == (0, 4)


@pytest.mark.slow
def test_a_formula_that_falls_back_leaves_the_count_of_classes(module):
    path = module("Plain PROPERTY SomeoneStays SYMMETRY Same", "a, b, c, d, e")
    status, result, _ = checked(path)
    assert (status, result.distinct_states) == (0, 6)
    assert bool(result.unreduced) is (result.engine == "explore")

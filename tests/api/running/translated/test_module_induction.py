"""`--engine induction` proves the invariants of a module, and the types that it has guessed."""

import time

import pytest

from quorate import api
from quorate.checkers.specs.symbolic import reach
from quorate.checkers.specs.symbolic.translated import proof, steps
from quorate.language.tlaplus.compiled import samples
from quorate.support.errors import UsageError
from quorate.support.omissions import OmissionKind
from quorate.tests.depth import shallow_cases

TOKEN = r"""
CONSTANT Node
VARIABLES holders, mail
Init == holders = {} /\ \E n \in Node : mail = {n}
Take(n) == n \in mail /\ mail' = mail \ {n} /\ holders' = holders \cup {n}
Pass(n, m) == n \in holders /\ holders' = holders \ {n} /\ mail' = mail \cup {m}
Next == \E n \in Node : Take(n) \/ \E m \in Node : Pass(n, m)
Exclusive == \A i, j \in holders : i = j
One == Cardinality(holders) + Cardinality(mail) = 1
Typed == holders \subseteq Node /\ mail \in SUBSET Node /\ One
Nobody == holders = {}
Moves == [][holders' # holders]_<<holders, mail>>
Keeps == [][mail' # {}]_<<holders, mail>>
Returns == []<>(holders = {})
"""
NODES = "CONSTANT Node = {a, b, c} "
STOPS = "CHECK_DEADLOCK FALSE "


def written(folder, body, cfg):
    module = folder / "M.tla"
    module.write_text(
        f"---- MODULE M ----\nEXTENDS Integers, FiniteSets, Sequences, TLC\n{body}\n===="
    )
    module.with_suffix(".cfg").write_text(f"INIT Init NEXT Next {cfg}")
    return str(module)


@pytest.fixture
def proved(tmp_path):
    def prove(body, cfg, engine="induction", **options):
        path = written(tmp_path, body, cfg)
        found = api.check(path, engine=engine, trace_dir=tmp_path, confirm="none", **options)
        assert found.evidence.result.engine == engine
        return found.evidence.result

    return prove


def counter(step, claim, start="x = 0"):
    return f"VARIABLE x\nInit == {start}\nNext == {step}\nInv == {claim}"


def test_a_proof_names_its_constants_and_the_guessed_types(proved):
    result = proved(TOKEN, NODES + "INVARIANTS Exclusive One PROPERTY Moves")
    assert result.verdict.value == "holds"
    assert result.covered.endswith("together with the guessed types, for Node = {a, b, c}")
    assert r"guessed, and proved too: mail \in SUBSET Node" in result.assumptions
    assert set(result.properties) == {"Exclusive", "One", "Moves", "deadlock"}


@pytest.mark.slow
def test_a_replaced_definition_is_among_the_constants(proved):
    body = "Range == Nat\nFew == 0..1\n" + counter(r"x' \in Range", r"x \in Range")
    result = proved(body, "CONSTANT Range <- Few INVARIANT Inv")
    assert result.covered == "Inv is inductive by itself, for Range = {0, 1}"


@pytest.mark.slow
def test_any_definition_can_be_named_and_stated_types_need_no_guess(proved):
    result = proved(TOKEN, NODES + "INVARIANT Exclusive", properties=["Typed"])
    assert result.covered == "Typed is inductive by itself, for Node = {a, b, c}"


@pytest.mark.slow
def test_the_manifest_adds_invariants_to_those_of_the_configuration(proved, tmp_path):
    manifest = '[model]\nname = "m"\ntitle = "M"\nspec = "M.tla"\ninductive = ["Typed"]\n'
    (tmp_path / "manifest.toml").write_text(manifest)
    result = proved(TOKEN, NODES + "INVARIANT Exclusive")
    assert result.covered.startswith("Exclusive, Typed are inductive by themselves")


def test_the_manifest_adds_invariants_that_an_instance_leaves_out(proved, tmp_path):
    model = '[model]\nname = "m"\ntitle = "M"\nspec = "M.tla"\ninductive = ["Typed"]\n'
    instance = '[[instances]]\nname = "narrow"\nproperties = ["Exclusive"]\n'
    (tmp_path / "manifest.toml").write_text(model + instance)
    result = proved(TOKEN, NODES + "INVARIANTS Exclusive Typed", instance="narrow")
    assert result.verdict.value == "holds"
    assert "Typed" in result.properties


@pytest.mark.slow
def test_a_counterexample_to_induction_is_a_table(proved):
    result = proved(counter("x' = (x + 2) % 6", r"\A n \in {5} : x # n"), "INVARIANT Inv")
    assert result.reason == "not inductive: Inv"
    assert result.proof.counterexamples[0].message.split("\n  ") == [
        "Next breaks Inv, from a state that need not be reachable",
        "     before  after Next",
        "  x  3       5",
        "after it, Inv is false: x # n for n = 5 (M.tla:6)",
    ]


@pytest.mark.slow
@pytest.mark.parametrize("statement", ["INVARIANTS One Nobody", "INVARIANT One PROPERTY Keeps"])
def test_a_false_claim_is_violated(proved, statement):
    (violation,) = proved(TOKEN, NODES + statement).violations
    assert (violation.property, len(violation.trace)) == (statement.split()[-1], 2)


@pytest.mark.slow
def test_a_saved_counterexample_to_a_named_definition_opens(tmp_path):
    path = written(tmp_path, TOKEN, NODES)
    found = api.check(path, properties=["Nobody"], trace_dir=tmp_path)
    assert api.replay(found.evidence.saved["Nobody"], model=path).status.value == 0


def test_a_named_definition_may_read_the_level(proved):
    body = counter("x' = 1 - x", 'TLCGet("level") < 2')
    assert proved(body, "", "bmc", properties=["Inv"]).verdict.value == "violated"


def test_types_that_are_stated_but_not_kept_are_no_proof_by_itself(proved):
    body = counter(r"x' = IF x \in {0, 1} THEN 1 - x ELSE x", r"x \in 0..99")
    assert proved(body, "INVARIANT Inv").covered == "Inv is inductive by itself"
    body = r"""VARIABLES x, y
Init == x = "a" /\ y = "a"
Next == x' = y /\ y' = y
Inv == x \in {"a"} /\ y \in {"a", "b"}"""
    result = proved(body, "INVARIANT Inv")
    assert result.covered == "Inv is inductive together with the guessed types"
    assert result.assumptions[0] == r'guessed, and proved too: y \in {"a"}'
    assert "Next breaks Inv" in result.assumptions[1]


def test_a_proof_stands_if_the_stated_types_take_too_long(proved, monkeypatch):
    monkeypatch.setattr(proof, "_BY_ITSELF_SECONDS", 1e-9)
    result = proved(counter("x' = x", r"x \in 0..99"), "INVARIANT Inv")
    assert result.covered == "Inv is inductive together with the guessed types"


def test_an_infinite_type_is_no_proof_by_itself(proved):
    result = proved(counter(r"x' = IF x < 1000 THEN 0 ELSE -1", r"x \in Nat"), "INVARIANT Inv")
    assert result.covered == "Inv is inductive together with the guessed types"


@pytest.mark.slow
def test_types_are_widened_until_no_step_leaves_them(proved):
    result = proved(counter(r"x < 500 /\ x' = x + 1", "x >= 0"), STOPS + "INVARIANT Inv")
    assert result.verdict.value == "holds"
    assert r"guessed, and proved too: x \in 0..511" in result.assumptions


@pytest.mark.parametrize(
    "body",
    [
        counter("x' = x + 1", "x # 1000000"),
        counter("x' = Append(x, 1)", "Len(x) # 1000", start="x = <<>>"),
    ],
    ids=["number", "sequence"],
)
def test_a_failure_beyond_all_guesses_is_no_proof(proved, monkeypatch, body):
    monkeypatch.setattr(proof, "MOST_WIDENINGS", 1)
    monkeypatch.setattr(samples, "_RUN", 3)
    result = proved(body, "INVARIANT Inv")
    assert result.reason.startswith("a proof is out of reach: x has ")
    assert result.proof.counterexamples[0].message.startswith("Next leaves the types")


def test_long_sequences_are_refused_before_any_query(proved):
    body = counter(r"\E n \in {0, 999} : x' = Append(x, <<n, n, n, n>>)", "TRUE", start="x = <<>>")
    result = proved(body, "INVARIANT Inv")
    assert result.reason.startswith("a proof is out of reach: x has sequences of guessed size")
    assert (result.proof.queries, result.would_help[:2]) == ((), reach.INSTEAD)


@pytest.mark.parametrize(("has_worked", "verdict"), [(False, "holds"), (True, "inconclusive")])
def test_only_processor_time_puts_a_proof_out_of_reach(
    proved, monkeypatch, manual_clock, has_worked, verdict
):
    def waiting(*_):
        manual_clock.advance(2 * reach.PATIENCE)
        return True

    if not has_worked:
        monkeypatch.setattr(manual_clock, "process_time", time.process_time)
    monkeypatch.setattr(steps.TranslatedSteps, "starts_well", waiting)
    body = counter(r"x' = IF Len(x) < 2 THEN Append(x, 1) ELSE x", "TRUE", start="x = <<>>")
    result = proved(body, "INVARIANT Inv")
    assert result.verdict.value == verdict
    assert result.reason.startswith("a proof is out of reach") == has_worked


def test_a_step_that_fails_is_no_proof(proved):
    body = counter(r"x' = IF x = 1 THEN <<>>[x] ELSE 2 - x", "TRUE")
    result = proved(body, "INVARIANT Inv")
    assert result.reason == "the invariants allow a step that fails"


def test_two_results_for_one_argument_are_no_state(proved):
    body = r"""VARIABLES f, surplus
Init == f \in {<<>>, 0 :> 0, 99 :> 1, 0 :> 1 @@ 99 :> 1} /\ surplus = 0
Next == f' = f /\ surplus' = Cardinality(DOMAIN f) - Cardinality({key + 1 : key \in DOMAIN f})
Inv == surplus = 0"""
    assert proved(body, "INVARIANT Inv").verdict.value == "holds"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("step", "verdict", "evidence"),
    [
        (r"x < 2 /\ x' = x + 1", "violated", ""),
        (r"x # 1 /\ x' = 2 - x", "holds", "the invariants allow a deadlock, but the explorer"),
        (r"\E n \in 0..2 : n # x /\ x' = n", "holds", "the explorer agrees"),
    ],
)
def test_deadlock(proved, step, verdict, evidence):
    result = proved(counter(step, r"x \in 0..2"), "INVARIANT Inv")
    assert (result.verdict.value, result.properties["deadlock"].value) == (verdict, verdict)
    assert "".join(result.assumptions).startswith(evidence)


def test_an_unreachable_step_that_fails_is_no_deadlock(proved):
    body = counter(r"x' = IF x = 1 THEN <<>>[x] ELSE 2 - x", r"x \in 0..2")
    assert proved(body, "INVARIANT Inv", k=2).verdict.value == "holds"


def test_a_search_decides_on_deadlock_if_the_solver_gives_up(proved, monkeypatch):
    monkeypatch.setattr(steps, "_MOST_WAYS", 1)
    body = counter(r"\E n \in 0..5 : n = 5 - x /\ x' = n", r"x \in 0..5")
    assert proved(body, "INVARIANT Inv").verdict.value == "holds"


@pytest.mark.slow
@pytest.mark.parametrize("statement", ["CONSTRAINT Small", "ACTION_CONSTRAINT Stays"])
def test_the_step_out_of_a_constraint_is_checked(proved, statement):
    body = counter("x' = x + 1", r"x \in 0..3") + "\nSmall == x < 3\nStays == x' < 3\nIn == Small"
    result = proved(body, f"{statement} INVARIANT Inv")
    if statement.startswith("CONSTRAINT"):
        assert result.covered == "Inv is inductive by itself, inside the constraint"
    assert proved(body, f"{statement} INVARIANT In").verdict.value == "violated"


def test_a_view_and_a_symmetry_are_not_trusted(proved):
    body = r"""CONSTANT Node
VARIABLES x, y
Init == x \in Node /\ y = 0
Next == x' = x /\ y' = 1
Inv == y = 0 \/ x = CHOOSE n \in Node : TRUE
Same == Permutations(Node)"""
    result = proved(body, NODES + "INVARIANT Inv SYMMETRY Same")
    assert result.verdict.value == "violated"
    result = proved(body + "\nSeen == x", NODES + "INVARIANT Inv VIEW Seen")
    assert result.verdict.value == "violated"


def test_a_claim_of_progress_is_left_open(proved):
    result = proved(TOKEN, NODES + "INVARIANT One PROPERTY Returns")
    assert (result.verdict.value, result.claims.undecided) == ("inconclusive", ("Returns",))


def test_a_module_without_an_initial_state_is_refused(proved):
    with pytest.raises(UsageError, match="no initial state"):
        proved(counter("x' = x", "FALSE", start=r"x \in 0..1 /\ x > 1"), "INVARIANT Inv")


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["swarm", "stateful", "simulate"])
@pytest.mark.parametrize(("statement", "status"), [("", 3), (STOPS, 0)])
def test_random_runs_pass_no_configuration_that_asks_for_deadlocks(
    tmp_path, engine, statement, status
):
    path = written(tmp_path, counter(r"x < 2 /\ x' = x + 1", "x = 1"), statement + "_POSSIBLE Inv")
    assert api.check(path, engine=engine, trace_dir=tmp_path, confirm="none").status.value == status


WIDE = "0..100000000"
FUNCTIONS = "[1..3 -> 0..3000]"
ZEROS = "x = <<0, 0, 0>>"


@shallow_cases(
    "*-start", "bmc-step", "bmc-exists", "bmc-filter", "bmc-*function", "bmc-subset", "bmc-local"
)
@pytest.mark.parametrize(
    ("start", "step", "claim"),
    [
        pytest.param(rf"x \in {WIDE}", "x' = x", "x # 99999999", id="start"),
        pytest.param("x = 0", rf"x' \in {WIDE}", "x # 99999999", id="step"),
        pytest.param("x = 0", rf"\E n \in {WIDE} : x' = n", "x # 99999999", id="exists"),
        pytest.param("x = 0", r"\E n \in 0..99999 : x' = x + n", "x # 150000", id="sum"),
        pytest.param("x = 0", rf"x' \in {{n \in {WIDE} : n > x}}", "x # 99999999", id="filter"),
        pytest.param("x = 0", rf"x' \in ({WIDE}) \cup {{-1}}", "x # 99999999", id="union"),
        pytest.param(r"x \in [1..20 -> 0..3000]", "x' = x", "x[20] # 2999", id="function"),
        pytest.param(ZEROS, rf"\E f \in {FUNCTIONS} : x' = f", "x[2] # 2999", id="some function"),
        pytest.param(
            ZEROS, r"LET R == 0..3000 IN \E f \in [1..3 -> R] : x' = f", "x[2] # 2999", id="local"
        ),
        pytest.param(r"x \in SUBSET (0..40)", "x' = x", "x # {7, 39}", id="subset"),
        pytest.param("x = 0", r"x' = CHOOSE n \in 0..600 : n > x + 9", "x # 10", id="choose"),
    ],
)
@pytest.mark.parametrize("engine", ["bmc", "induction"])
def test_a_wide_choice_is_not_listed(proved, engine, start, step, claim):
    result = proved(counter(step, claim, start), STOPS + "INVARIANT Inv", engine, time_limit=60)
    assert result.verdict.value == "violated"


def test_an_assertion_in_a_wide_choice_is_found(proved):
    body = counter(r"\E n \in 0..20000 : x = 0 /\ Assert(n # 9, n) /\ x' = 1", "TRUE")
    assert proved(body, STOPS + "INVARIANT Inv", "bmc").verdict.value == "violated"


def test_a_proof_over_a_wide_choice_says_that_no_search_confirms_it(proved):
    body = counter(rf"x' \in {FUNCTIONS}", rf"x \in {FUNCTIONS}", start=ZEROS)
    result = proved(body, "INVARIANT Inv")
    assert result.covered == "Inv is inductive by itself"
    assert any(omission.kind is OmissionKind.UNCONFIRMED for omission in result.omissions)


@pytest.mark.slow
@shallow_cases("bmc-*", "induction-constant")
@pytest.mark.parametrize(
    ("start", "step"),
    [
        ("x = 7", rf"\E n \in {WIDE} : x' = x - n"),
        ("x = 100000000", r"\E n \in 1..x : x' = x - 2 * n"),
        ("x = 0", rf"\E m \in {WIDE} : \E n \in Above(m) : x' = m - n"),
        ("x = 0", rf"IF x = 0 THEN x < 1 => \E n \in {WIDE} : x' = -n ELSE x' = x"),
        ("x = 0", rf"LET R == {WIDE} A == \E n \in R : x' = -n IN A"),
        ("x = 0", rf"\E r \in [a : {WIDE}, b : 0..1] : x' = r.b - r.a"),
    ],
    ids=["constant", "of the state", "of a choice", "conditional", "local", "record"],
)
@pytest.mark.parametrize("engine", ["bmc", "induction"])
def test_a_chosen_number_need_not_be_in_the_next_state(proved, engine, start, step):
    body = "Above(m) == m..100000000\n" + counter(step, "x # -99999990", start)
    result = proved(body, STOPS + "INVARIANT Inv", engine, time_limit=60)
    assert result.verdict.value == "violated"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("start", "step", "status"),
    [
        (rf"x \in {WIDE}", "x' = x", 0),
        ("x = 7", rf"\E n \in {WIDE} : Add(n)", 0),
        ("x = 7", rf"x = 7 => \E n \in {WIDE} : x' = x + n", 3),
        (rf"\E n \in {WIDE} : x = n + 7", "x' = x", 3),
    ],
    ids=["start", "argument", "hidden in a step", "hidden in the start"],
)
def test_the_replay_of_a_wide_choice_does_not_diverge(tmp_path, start, step, status):
    body = counter(step, "x # 99999999", start).replace("Init ==", "Add(n) == x' = x + n\nInit ==")
    path = written(tmp_path, body, STOPS + "INVARIANT Inv")
    found = api.check(path, engine="bmc", trace_dir=tmp_path)
    assert api.replay(found.evidence.saved["Inv"], model=path).status.value == status


def test_wide_numbers_are_soon_out_of_reach(proved, monkeypatch):
    monkeypatch.setattr(reach, "PATIENCE", 0)
    result = proved(counter(rf"x' \in {WIDE}", rf"x \in {WIDE}"), "INVARIANT Inv")
    assert result.reason.startswith("a proof is out of reach: x has wide numbers")


def test_the_types_grow_for_a_wide_start(proved):
    body = counter("x' = x", "x # 199999998", rf"\E n \in {WIDE} : x = n + n")
    assert proved(body, STOPS + "INVARIANT Inv", "bmc").verdict.value == "violated"


def test_a_wide_start_that_fails_is_not_listed(proved):
    body = counter("x' = x", "TRUE", rf"\E n \in {WIDE} : x = 1 \div (100000000 - n)")
    with pytest.raises(UsageError, match="fails for some value of a choice too wide to list"):
        proved(body, STOPS + "INVARIANT Inv", "bmc")


@pytest.mark.parametrize(
    ("initially", "verdict"),
    [("x >= 0", "holds"), ("x # 99999999", "violated"), (r"1 \div (100000000 - x) < 2", "error")],
)
@pytest.mark.parametrize("engine", ["bmc", "induction"])
def test_a_solver_judges_the_wide_start_of_a_refinement(proved, engine, initially, verdict):
    body = counter("x' = x", rf"{initially} /\ [][x' = x]_x", rf"x \in {WIDE}")
    assert proved(body, STOPS + "PROPERTY Inv", engine).verdict.value == verdict


def test_a_wide_step_on_which_a_claim_has_no_value_is_not_listed(proved):
    body = counter(rf"x' \in {WIDE}", r"[][1 \div (100000000 - x') < 2]_x")
    assert proved(body, STOPS + "PROPERTY Inv", "bmc").verdict.value == "error"


def test_progress_after_a_wide_choice_is_left_open(proved):
    body = counter("x' = x", "<>(x < 99999999)", rf"x \in {WIDE}")
    result = proved(body, STOPS + "PROPERTY Inv", "bmc")
    assert (result.verdict.value, result.claims.undecided) == ("inconclusive", ("Inv",))


def test_a_deadlock_after_a_wide_choice_is_shown(proved):
    body = counter(rf"\E n \in {WIDE} : n + x < 5 /\ x' = n", rf"x \in {WIDE}")
    assert proved(body, "INVARIANT Inv").claims.undecided == ("deadlock",)


@pytest.mark.slow
def test_the_verdict_names_a_standard_operator_that_is_replaced(proved):
    body = "Small == 0..3\n" + counter(r"x' \in Nat", r"x \in 0..3")
    result = proved(body, "CONSTANT Nat <- Small INVARIANT Inv")
    assert result.covered == "Inv is inductive by itself, for Nat <- Small"

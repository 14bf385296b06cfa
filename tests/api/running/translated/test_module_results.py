"""What a check of a module says of parts, conjuncts, inputs and warnings."""

from pathlib import Path

import pytest

from quorate import api
from quorate.checkers.specs import excluded_runs
from quorate.checkers.specs.explorer.bfs.search import BreadthFirstSearch
from quorate.cli.terminal import progress

FLIP = r"""---- MODULE M ---- EXTENDS Integers, Sequences, TLC, IOUtils, Json, CSV
VARIABLE x
Flip == x' = 1 - x
Spec == x = 0 /\ [][Flip]_x
Once == Spec /\ [](x = 1 => [](x = 1))
Bit == x \in {0, 1}
One == x = 1
"""
LOG = r"""Log == ndJsonDeserialize(IOEnv.FLIP_LOG)
Logged == x = 0 /\ [][x < Len(Log) /\ x' = x + 1]_x"""


@pytest.fixture
def check(quorate):
    def ran(definitions, statements, *words):
        Path("M.tla").write_text(f"{FLIP}{definitions}\n====\n")
        Path("M.cfg").write_text(f"SPECIFICATION {statements} CHECK_DEADLOCK FALSE")
        return quorate("check", "M.tla", *words)

    return ran


def kinds(document, key):
    return [omission["kind"] for omission in document[key]]


@pytest.mark.slow
@pytest.mark.parametrize("formula", [r"[][Flip]_x /\ WF_x(Flip)", r"[]Bit /\ []<>One"])
def test_a_manifest_may_name_a_property_whose_part_is_violated(check, quorate, formula):
    Path("pyproject.toml").write_text('[tool.quorate]\nmanifests = ["manifest.toml"]')
    Path("manifest.toml").write_text(
        '[model]\nname = "flip"\ntitle = "Flip"\nspec = "M.tla"\n'
        '[[instances]]\nname = "lazy"\nexpected = "violated"\nviolates = "P"\nlength = 1'
    )
    assert "P_2 by a run that stops at the start, as the manifest expects" in (
        check(f"P == {formula}", "Spec PROPERTY P").out
    )
    for _ in ("checked", "cached"):
        assert quorate("ci").status == 0


@pytest.mark.slow
@pytest.mark.parametrize("claim", ["INVARIANT Bit", "PROPERTY P"])
def test_a_claim_that_holds_without_a_conjunct_holds_with_it(check, quorate, claim):
    document = check("P == [](One => <>[]One)", f"Once {claim}", "--json", "-").json
    assert (document["verdict"], document["doubts"]) == ("holds", [])
    assert "excluded_states" in kinds(document, "limits")
    ran = quorate("tlc", "M.tla")
    assert (ran.status, "Warning" in ran.out) == (0, False)


@pytest.mark.parametrize("claim", ["_POSSIBLE P", "POSTCONDITION Q"])
def test_a_conjunct_leaves_open_what_its_excluded_states_may_decide(check, quorate, claim):
    definitions = r"""P == One /\ x' = 0  Q == TLCGet("stats").generated = 3"""
    ran = check(definitions, f"Once {claim}", "--json", "-")
    assert ran.status == 3
    assert ran.omissions("excluded_states") == ["Once_line_5"]
    assert "Once_line_5" in ran.json["reason"]
    assert ran.omissions("stopped") == []
    assert quorate("tlc", "M.tla").status == 0


@pytest.mark.parametrize("conjunct", [r"Once /\ WF_x(Flip)", r"<>[]One /\ []<>~One", "[]One"])
def test_a_specification_without_a_behaviour_is_a_doubt(check, quorate, conjunct):
    conjunct = conjunct.replace("Once", "[](One => []One)")
    document = check(rf"None == Spec /\ {conjunct}", "None INVARIANT Bit", "--json", "-").json
    assert "no_behaviour" in kinds(document, "doubts")
    assert "has no behaviour" in quorate("tlc", "M.tla").out


@pytest.mark.parametrize(("goal", "doubts"), [(2, []), (40, ["no_behaviour"])])
def test_a_behaviour_is_looked_for_among_the_first_states(check, monkeypatch, goal, doubts):
    monkeypatch.setattr(excluded_runs, "MOST_STATES", 10)
    spec = rf"Up == x = 0 /\ [][x < 50 /\ x' = x + 1]_x /\ [](x = 0 => <>(x = {goal})) /\ []Small"
    document = check(f"Small == x < 60  {spec}", "Up INVARIANT Small", "--json", "-").json
    assert (document["verdict"], kinds(document, "doubts")) == ("holds", doubts)


def test_the_command_of_tlc_does_not_refer_to_tlc(check, quorate):
    check("P == Bit -+-> Bit", "Spec PROPERTY P")
    (remedy,) = [line for line in quorate("tlc", "M.tla").out.splitlines() if "Remedy:" in line]
    assert "TLC" not in remedy


def test_the_caret_follows_an_error_in_the_initial_predicate(check):
    ran = check(r"""Bad == x \in {1} \cup {"a"} /\ [][Flip]_x""", "Bad")
    assert ran.out.splitlines()[1].startswith(" --> M.tla:8")


@pytest.mark.slow
def test_the_progress_of_a_formula_has_its_name(check, monkeypatch):
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    stages = []
    monkeypatch.setattr(BreadthFirstSearch, "report", lambda _, stage="": stages.append(stage))
    check("P == [](One => <>[]Bit)", "Spec PROPERTY P", "--confirm", "none")
    assert any(stage.startswith("atoms of P: ") for stage in stages)
    assert stages[-1].startswith("P: ")


@pytest.mark.parametrize(
    ("text", "words"), [(None, "no variable"), ("", "no such file"), ("1\n{", "line 2 is not JSON")]
)
def test_an_unreadable_log_is_one_error_without_a_trace(check, quorate, monkeypatch, text, words):
    if text is not None:
        monkeypatch.setenv("FLIP_LOG", "flip.ndjson")
    if text:
        Path("flip.ndjson").write_text(text)
    ran = check(LOG, "Logged INVARIANT Bit")
    assert (ran.status, (ran.out + ran.err).count(words)) == (2, 1)
    assert not Path("quorate-traces").exists()
    ran = quorate("tlc", "M.tla")
    assert (ran.status, words in ran.out) == (75, True)


def test_a_log_that_no_step_needs_may_be_missing(check):
    assert check(f"{LOG}  I == x > 1 => Log[x] = 1", "Spec INVARIANT I").status == 0


@pytest.mark.slow
def test_a_replay_without_its_log_blames_the_input(check, quorate, monkeypatch):
    Path("flip.ndjson").write_text("1\n1767157848123")
    monkeypatch.setenv("FLIP_LOG", "flip.ndjson")
    (altered,) = check(LOG, "Logged INVARIANT Bit", "--json", "-").omissions("altered_input")
    assert "32 bits" in altered
    monkeypatch.delenv("FLIP_LOG")
    ran = quorate("replay", *Path("quorate-traces").iterdir())
    assert (ran.status, ran.out) == (2, "")
    assert 'no variable "FLIP_LOG"' in ran.err


def test_a_pass_names_a_missing_table(check):
    ran = check('I == CSVRecords("a.csv") = 0', "Spec INVARIANT I", "--json", "-")
    assert ran.omissions("altered_input") == ["a.csv is missing"]


@pytest.mark.slow
@pytest.mark.parametrize("words", [(), ("--property", "Unknown"), ("--json", "-")])
@pytest.mark.parametrize("claim", ["Bit", "One"])
def test_a_warning_about_a_module_is_shown_once(check, claim, words):
    ran = check(r"Loose == x = 0 /\ [][Flip]_<<>>", f"Loose INVARIANT {claim}", *words)
    shown = ran.err if "--json" in words else ran.out + ran.err
    lines = [line for line in shown.splitlines() if not line.startswith("subjects = ")]
    assert sum("the subscript lacks x" in line for line in lines) == 1


def test_a_warning_does_not_wait_for_a_long_search(quorate, monkeypatch, capsys):
    monkeypatch.setattr(progress, "_LONG", 0)
    progress.ProgressDisplay(overdue=lambda: ["warning: stale"]).say("7 states")
    assert "warning: stale" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("spec", "formula", "reason"),
    [
        ("Fair", "One ~> [](x = 7)", "`x = 7` stays false from state 1 on"),
        ("Spec", r"x = 0 => <>[](One \/ x = 7)", "`One \\/ x = 7` stays false from state 0 on"),
        ("Spec", r"<>[](One \/ <>(x = 7))", "from state 0 on, where the run stops"),
        ("Spec", "WF_x(Flip)", "the run violates `WF_x(Flip)` of M.tla:8: `ENABLED"),
    ],
)
def test_a_lasso_is_explained_by_what_it_does(check, spec, formula, reason):
    check(rf"P == {formula}  Fair == Spec /\ WF_x(Flip)", f"{spec} PROPERTY P")
    (violation,) = api.check("M.tla").evidence.result.violations
    assert reason in violation.message

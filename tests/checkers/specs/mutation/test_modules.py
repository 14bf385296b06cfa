"""`quorate mutate` on TLA+ modules."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from quorate import api
from quorate.api.judging import spec_mutation
from quorate.checkers.specs.mutation import edits, judging
from quorate.checkers.specs.mutation.edits import EmptyClaim
from quorate.support.results import Status
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.cli.tla_project import edit, write_project

from .modules import write_case

__all__ = ["own_imports", "quorate"]

pytestmark = pytest.mark.usefixtures("quorate")

ENDING = "INIT Init NEXT Next CHECK_DEADLOCK FALSE"


def module(text: str, configuration: str) -> None:
    Path("M.tla").write_text(f"---- MODULE M ----\nEXTENDS Naturals\nVARIABLE x\n{text}\n====\n")
    Path("M.cfg").write_text(configuration)


def by_text(report) -> dict:
    return {" ".join(mutant.change.new.split()): mutant for mutant in report.mutants}


def test_a_survivor_is_shown_as_a_change_of_its_line(quorate):
    write_project()
    ran = quorate("mutate", "Lock.tla", "--set", "Turns=1", "-v")
    assert ran.status == 1
    assert (
        "needless guards: no claim fails without them\n"
        "  Lock.tla:7: Take: a guard is missing\n"
        "    -Take(c) == /\\ Careful => holders = {}\n"
        "    +Take(c) == /\\ TRUE\n"
    ) in ran.out
    assert "Turns-1" in ran.out


@pytest.mark.slow
def test_a_manifest_gives_instances_counts_and_reasons(quorate):
    write_project()
    found = quorate("mutate", "lock", "--json", "-").json
    assert found["instances"] == ["two"]
    assert any("count of distinct states" in mutant["noticed"] for mutant in found["mutants"])
    left = [mutant for mutant in found["mutants"] if mutant["outcome"] != "noticed"]
    reasons = (
        f"[[lock]]\nwithin = '{place['within']}'\ntext = '{place['text']}'\nbecause = 'so'\n"
        for place in {mutant["place"]["text"]: mutant["place"] for mutant in left}.values()
    )
    Path("survivors.toml").write_text("".join(reasons))
    assert left
    assert quorate("mutate", "lock").status == 0


def test_a_configuration_that_fails_is_refused(quorate):
    write_project()
    ran = quorate("mutate", "Lock.tla", "--cfg", "Hasty.cfg", "--instance", "hasty")
    assert ran.status == 2
    assert "is violated without a mistake: Exclusive" in ran.err


@pytest.mark.slow
def test_the_check_for_deadlock_can_be_switched_off(quorate):
    module("Init == x = 0\nNext == x < 1 /\\ x' = 1", "INIT Init NEXT Next")
    assert "add --no-deadlock" in quorate("mutate", "M.tla").err
    assert quorate("mutate", "M.tla", "--no-deadlock").status == 1


def test_a_class_takes_other_parameters_and_keeps_a_time_limit(monkeypatch):
    monkeypatch.setattr(judging, "_judged", lambda *_: None)
    monkeypatch.setattr(spec_mutation, "_compiled", _then_late(spec_mutation._compiled))
    result = api.mutate("consensus", parameters={"values": 1}, time_limit=600)
    assert (result.status, result.evidence.instances) == (Status.INCONCLUSIVE, ["values-1"])


def _then_late(search):
    def late(one, deadline, findings):
        baseline = search(one, deadline, findings)
        deadline._end = 0.0
        return baseline

    return late


@pytest.mark.slow
def test_only_the_behaviour_is_mutated_and_an_idle_claim_is_named():
    write_case("vote")
    report = api.mutate("M.tla").evidence
    within = {mutant.place.within for mutant in report.mutants}
    assert within == {"Quorums", "Backed", "IsFree", "Init", "Vote", "Choose", "Step"}
    assert [claim.name for claim in report.undecided_claims] == ["Hollow"]
    assert not report.empty_claims
    assert by_text(report)["Step == TRUE /\\ count' = count + 1"].is_undecided
    shared = {mutant.place.within for mutant in report.mutants if mutant.claims == ("Justified",)}
    assert shared == {"Quorums", "Backed"}


@pytest.mark.slow
def test_bounds_and_the_refined_spec_are_not_mutated():
    write_case("queue")
    assert {mutant.place.within for mutant in api.mutate("M.tla").evidence.mutants} == {
        "Put",
        "Get",
    }


@pytest.mark.slow
def test_a_claim_that_another_hides_is_not_empty():
    module(
        "Init == x = 0\nNext == x < 1 /\\ x' = x + 1\nNear == x < 2\nFar == x < 5",
        "INIT Init NEXT Next INVARIANTS Near Far CHECK_DEADLOCK FALSE",
    )
    report = api.mutate("M.tla").evidence
    assert by_text(report)["Next == TRUE /\\ x' = x + 1"].noticed == ("Near", "Far")
    assert not report.empty_claims


@pytest.mark.slow
def test_a_claim_that_an_assertion_hides_is_not_empty():
    module(
        "Init == x = 0\nNext == x < 1 /\\ x' = x + 1 /\\ Assert(x' = 1, 0)\nNear == x < 2",
        f"{ENDING} INVARIANT Near",
    )
    edit("M.tla", "Naturals", "Naturals, TLC")
    report = api.mutate("M.tla").evidence
    assert not report.empty_claims
    assert not report.undecided_claims


def test_a_claim_gets_no_credit_for_a_change_of_itself():
    module(
        "Low(n) == n <= 0\nInit == x = 0\nNext == Low(x) /\\ x' = x\nSilly == Low(0)",
        "INIT Init NEXT Next INVARIANT Silly CHECK_DEADLOCK FALSE",
    )
    report = api.mutate("M.tla").evidence
    mutant = by_text(report)["Low(n) == n < 0"]
    assert (mutant.outcome, mutant.hint) == ("invalid", "only the changed Silly fails in default")
    assert report.empty_claims == [EmptyClaim("Silly")]


def test_a_changed_claim_notices_what_it_would_notice_unchanged():
    module(
        "Low(n) == n < 1\nInit == x = 0\nNext == Low(x) /\\ x' = x + 1\n"
        "Inv == Low(x - 1) /\\ x < 2",
        f"{ENDING} INVARIANT Inv",
    )
    assert by_text(api.mutate("M.tla").evidence)["Low(n) == n <= 1"].noticed == ("Inv",)


@pytest.mark.slow
def test_a_guard_that_is_missing_from_its_claim_too_is_not_called_needless(quorate):
    module(
        "Ok(n) == n # 5 /\\ n # 2\nInit == x = 0\nNext == Ok((x + 1) % 3) /\\ x' = (x + 1) % 3\n"
        "Inv == Ok(x)",
        f"{ENDING} INVARIANT Inv",
    )
    guards, others = quorate("mutate", "M.tla").out.split("\nsurvive\n")
    assert "TRUE /\\ n # 2" in guards
    assert "n # 5 /\\ TRUE" in others


@pytest.mark.slow
def test_a_change_may_leave_a_property_fewer_parts():
    module(
        "Some == {n \\in 0..1 : n >= 1}\nNext == x' \\in Some \\cup {1}\n"
        "Spec == x = 0 /\\ [][Next]_x /\\ WF_x(Next)\n"
        "Live == [](x < 2) /\\ \\A n \\in Some : <>(x = n)",
        "SPECIFICATION Spec PROPERTY Live",
    )
    mutant = by_text(api.mutate("M.tla").evidence)["Some == {n \\in 0..1 : n > 1}"]
    assert (mutant.outcome, mutant.claims) == ("without effect", ("Live_1", "Live_2"))


@pytest.mark.slow
def test_a_mutant_that_cannot_be_evaluated_is_not_counted(quorate):
    module("Init == x = 1\nNext == x # 0 /\\ x' = (1 \\div x) - 1", ENDING)
    ran = quorate("mutate", "M.tla", "--json", "out.json")
    found = ran.json
    assert [mutant["outcome"] for mutant in found["mutants"]] == ["invalid", "survives"]
    assert (found["mistakes"], found["noticed"]) == (1, 0)
    assert "invalid" in ran.out


@pytest.mark.slow
def test_a_claim_without_a_fair_run_notices_nothing():
    module(
        "Up == x = 0 /\\ x' = 1\nSpec == x = 0 /\\ [][Up]_x /\\ WF_x(x = 0 /\\ x' = 1)\n"
        "Moves == <>(x = 1)",
        "SPECIFICATION Spec PROPERTY Moves CHECK_DEADLOCK FALSE",
    )
    mutant = by_text(api.mutate("M.tla").evidence)["Up == x = 0 /\\ UNCHANGED x"]
    assert mutant.outcome == "undecided"


@pytest.mark.slow
def test_a_mutant_and_a_claim_that_a_limit_leaves_open_are_undecided():
    module(
        "Next == x \\in {0, 1} /\\ x' = x + 1\nSpec == x = 0 /\\ [][Next]_x /\\ WF_x(Next)\n"
        "Far == x # 200\nMoves == <>(x = 2)",
        "SPECIFICATION Spec INVARIANT Far PROPERTY Moves CHECK_DEADLOCK FALSE",
    )
    result = api.mutate("M.tla")
    assert (result.status, result.outcome) == (Status.INCONCLUSIVE, "1 mistake is undecided")
    found = result.evidence.document()
    assert (found["empty_claims"], found["undecided_claims"]) == ([], ["Far"])


@pytest.mark.slow
def test_a_claim_that_only_a_review_can_break_is_not_empty(quorate):
    module(
        "Init == x = 0\nNext == x' = x + 1\nSmall == x < 3\nSame == x\nPositive == x >= 0",
        "INIT Init NEXT Next INVARIANT Positive CONSTRAINT Small VIEW Same",
    )
    assert "Positive" not in quorate("mutate", "M.tla", "--json", "out.json").out
    limits = json.loads(Path("out.json").read_text())["limits"]
    assert {"constraint", "trusted_view"} <= {limit["kind"] for limit in limits}


@pytest.mark.slow
def test_a_change_does_not_run_into_its_neighbours():
    module(
        "Init == x = 0\nNext == x'=x /\\ IF{x}={0}THEN TRUE ELSE x<=-1 /\\ "
        "\u2200i \\in {1} : i = 1",
        "INIT Init NEXT Next",
    )
    edit("M.tla", "Naturals", "Integers")
    mutants = by_text(api.mutate("M.tla").evidence)
    for piece in ("IF TRUE THEN", "x< -1", "\\E i"):
        assert any(piece in text for text in mutants)
    assert not any(mutant.is_invalid or "UNCHANGED" in text for text, mutant in mutants.items())


@pytest.mark.slow
@pytest.mark.parametrize(("name", "is_copy"), [("Step", False), ("Range", True)])
def test_a_module_with_the_name_of_a_library_is_mutated_or_named(name, is_copy):
    Path("Functions.tla").write_text(
        f"---- MODULE Functions ----\nEXTENDS Naturals\n{name}(n) == n < 1\n====\n"
    )
    module(f"Init == x = 0\nNext == {name}(x) /\\ x' = 1", ENDING)
    edit("M.tla", "Naturals", "Functions")
    result = api.mutate("M.tla")
    assert (f"{name}(n) == n <= 1" not in by_text(result.evidence)) == is_copy
    assert any("Functions.tla" in str(omission) for omission in result.omissions) == is_copy


@pytest.mark.slow
def test_a_mutant_may_break_an_assumption_or_have_no_start():
    module(
        "Some == {n \\in 0..1 : n <= 0}\nASSUME Some # {}\n"
        "Init == x \\in Some /\\ x >= 0\nNext == x' = x",
        "INIT Init NEXT Next",
    )
    mutants = by_text(api.mutate("M.tla").evidence)
    refused = mutants["Some == {n \\in 0..1 : n < 0}"]
    assert (refused.outcome, refused.hint) == ("invalid", "the assumption is false in default")
    empty = mutants["Init == x \\in Some /\\ x > 0"]
    assert (empty.outcome, empty.hint) == ("invalid", "there is no initial state in default")


@pytest.mark.slow
def test_a_change_of_fairness_alone_has_an_effect():
    module(
        "Up == x < 1 /\\ x' = 1\nInit == x = 0\nEnds == <>(x = 1)\n"
        "Spec == Init /\\ [][Up \\/ x' = 1]_x /\\ WF_x(Up)",
        "SPECIFICATION Spec PROPERTY Ends",
    )
    assert by_text(api.mutate("M.tla").evidence)["Up == x < 1 /\\ UNCHANGED x"].noticed == ("Ends",)


@pytest.mark.slow
def test_a_claim_that_a_constraint_leaves_open_still_notices_mutants():
    module(
        "Up == x >= 0 /\\ x' = x + 1\nSpec == x = 0 /\\ [][Up]_x /\\ WF_x(Up)\n"
        "Small == x < 3\nGrows == <>(x = 9)",
        "SPECIFICATION Spec CONSTRAINT Small PROPERTY Grows",
    )
    result = api.mutate("M.tla")
    mutants = by_text(result.evidence)
    assert mutants["Up == x >= 0 /\\ UNCHANGED x"].noticed == ("Grows",)
    assert mutants["Up == TRUE /\\ x' = x + 1"].outcome == "without effect"
    assert [doubt.subject for doubt in result.doubts] == ["Grows"]


@pytest.mark.slow
def test_an_algorithm_is_mutated_alike_with_and_without_its_translation():
    write_case("algorithm")
    without = by_text(api.mutate("M.tla").evidence)
    api.translate("M.tla")
    translated = by_text(api.mutate("M.tla").evidence)
    assert list(translated) == list(without)
    for text, mutant in translated.items():
        assert (mutant.noticed, mutant.hint) == (without[text].noticed, without[text].hint)
        assert (mutant.change.then, without[text].change.then) == ("quorate translate M.tla", "")
    assert translated["take: await TRUE;"].place.within == "take"
    assert not any("assert" in text for text in translated)


@pytest.mark.slow
def test_the_options_of_a_translation_are_kept():
    write_case("algorithm")
    edit("M.tla", "fair process", "process")
    api.translate("M.tla", options="-wf")
    edit("M.tla", "\\* Written by `quorate translate`", "\\*")
    mutant = by_text(api.mutate("M.tla").evidence)["define { IsFree == owner = 0 /\\ TRUE }"]
    assert mutant.outcome == "without effect"
    assert mutant.change.then == "quorate translate M.tla --options=-wf"


@pytest.mark.slow
def test_a_translation_that_is_out_of_date_is_what_is_mutated():
    write_case("translated")
    edit("M.tla", "await IsFree;", "await owner = 0;")
    result = api.mutate("M.tla")
    begin = Path("M.tla").read_text().split("\n").index("\\* BEGIN TRANSLATION")
    assert all(mutant.change.line > begin for mutant in result.evidence.mutants)
    assert any("differ" in str(doubt) for doubt in result.doubts)


def test_mutants_that_the_time_limit_leaves_are_not_survivors(monkeypatch):
    write_case("vote")
    judge = edits.EditJudge.run

    def late(self):
        monkeypatch.setattr(self._pool.deadline, "_end", 0.0)
        judge(self)

    monkeypatch.setattr(edits.EditJudge, "run", late)
    result = api.mutate("M.tla", time_limit=600)
    assert result.status is Status.INCONCLUSIVE
    assert not result.evidence.mutants
    assert not result.evidence.empty_claims
    assert [str(doubt) for doubt in result.doubts] == [
        "the time limit has left 15 mutants unjudged"
    ]


@pytest.mark.slow
def test_a_quick_round_changes_no_verdict(monkeypatch):
    write_case("queue")
    whole = api.mutate("M.tla").evidence.mutants
    monkeypatch.setattr(edits, "QUICK_STATES", 3)
    assert api.mutate("M.tla", time_limit=600).evidence.mutants == whole

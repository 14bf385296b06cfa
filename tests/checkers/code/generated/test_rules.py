"""`ci`, `conform` and `replay --fixed` keep the rules of `rules.py` on generated code.

The deep suite runs further seeds in blocks: see `tests/tiers/deep.py`.
To look into a case: `python -m quorate.tests.checkers.code.generated SEED --write FOLDER`.
"""

from dataclasses import replace

import pytest

from quorate import api
from quorate.tests.checkers.code.generated import rules
from quorate.tests.checkers.code.generated.cases import ATTACHMENTS
from quorate.tests.checkers.code.generated.designs import Mistake
from quorate.tests.checkers.code.generated.rules import Ending, project_in
from quorate.tests.checkers.code.generated.sampling import case_of

SAMPLE = [(26, 28, 34, 47), (51, 52, 55, 64, 69), (160, 165, 172), (1172,), (1246,)]


@pytest.mark.parametrize("seeds", SAMPLE, ids=lambda seeds: str(seeds[0]))
def test_no_rule_is_breached(seeds, tmp_path):
    cases = [case_of(seed) for seed in seeds]
    with project_in(tmp_path / "project", cases[0].subject) as project:
        findings = [project.judge(case) for case in cases]
    breaches = [
        f"{finding.case.seed} ({finding.case}): {breach}\n{breach.said}"
        for finding in findings
        for breach in finding.breaches
    ]
    assert not breaches, "\n".join(breaches)


def test_the_sample_has_each_kind_of_case():
    cases = [case_of(seed) for seeds in SAMPLE for seed in seeds]
    harmful = [case for case in cases if case.truth.is_harmful]
    assert {mutation.mistake for case in harmful for mutation in case.mutations} == set(Mistake)
    assert {case.attachment for case in cases} == set(ATTACHMENTS)
    assert {case.command for case in cases} == {"ci", "conform"}
    for question in (
        lambda case: case.is_right,
        lambda case: case.is_strict,
        lambda case: case.hides_something,
        lambda case: case.subject.is_module,
        lambda case: len(case.mutations) == 2,
    ):
        assert set(map(question, cases)) == {True, False}


def test_a_campaign_without_its_guards_is_caught(tmp_path, monkeypatch):
    subject = case_of(55).subject
    case = replace(
        case_of(55, "IN_PROCESS"),
        mutations=(subject.unrepaired,),
        reported=subject.design.variables,
        command="conform",
        is_strict=True,
    )
    with project_in(tmp_path / "project", subject) as project:
        assert project.judge(case).ending is Ending.FAILED
        for counts in "_SMALL_COUNTS", "_DEFAULT_COUNTS":
            monkeypatch.setattr(rules, counts, "runs=0,guard_steps=0")
        breaches = project.judge(case).breaches
    assert list(map(str, breaches)) == ["rule 1, conform: harmful code passes"]


def test_a_crash_that_may_lose_from_an_unmarked_network_names_it(tmp_path):
    case = case_of(1172)
    with project_in(tmp_path / "project", case.subject) as project:
        project.attach(case)
        found = api.conform("design46", stages=["crashes"], workers=1).evidence.result
    guesses = (x for x in found.left_out if x.kind.name == "GUESSED_NETWORK")
    assert [guess.subject for guess in guesses] == ["network"]

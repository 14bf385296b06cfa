"""`ci`, `conform` and `replay --fixed` keep the rules of `rules.py` on generated code.

The nightly tests run further seeds in blocks: see `tests/nightly/`.
To look into a case: `python -m quorate.tests.checkers.code.generated SEED --write FOLDER`.
"""

from dataclasses import replace
from functools import cache

import pytest

from quorate import api
from quorate.tests.checkers.code.generated import rules, sampling
from quorate.tests.checkers.code.generated.cases import ATTACHMENTS, AdapterStyle
from quorate.tests.checkers.code.generated.designs import Memory, Mistake, Mutation
from quorate.tests.checkers.code.generated.rules import Ending, project_in
from quorate.tests.depth import by_depth, when_deep

SAMPLE = [(26, 28, 34, 47), (51, 52, 55, 64, 69), (160, 165, 172), (1172,), (1246,)]
VARIED = [
    (5003, 5005, 5006, 5009, *when_deep(5012, 5019)),
    (5125, 5126, 5132, 5136, *when_deep(5133, 5142)),
    (5103, 5110, 5120),
    (5150, *when_deep(5155)),
    (6421,),  # Right code whose work begins with a sleep is not accused of a flaw.
    (5770,),  # A refused step is taken when it is retried.
    (5836, *when_deep(5826, 5833)),  # A guard yields after a loop away from the shortest run.
    (11134,),  # It yields after a loop that lies before a crash.
    (20007, 20008, *when_deep(20001, 20002, 20013)),
    (30003, 30004, *when_deep(30001, 30002)),
    (30278, *when_deep(30292, 30294)),  # A crash leaves out a write that no step reads.
    *when_deep((30083,), (30252,)),
    (1071,),
    (8622,),  # A split step that ignores what it may not do still has a race.
    *when_deep((5076, 5079, 5086), (5801,), (5842,), (6256,), (6884,), (7047,), (7105,)),
]

case_of = cache(sampling.case_of)
pytestmark = pytest.mark.usefixtures("shared_interception")


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [*SAMPLE, *VARIED], ids=lambda seeds: str(seeds[0]))
def test_no_rule_is_breached(seeds, tmp_path):
    cases = [case_of(seed) for seed in seeds]
    fast = by_depth(shallow=True, deep=False)
    with project_in(tmp_path / "project", cases[0].subject) as project:
        findings = [project.judge(case, fast=fast) for case in cases]
    breaches = [
        f"{finding.case.seed} ({finding.case}): {breach}\n{breach.said}"
        for finding in findings
        for breach in finding.breaches
    ]
    assert not breaches, "\n".join(breaches)


@pytest.mark.slow
def test_the_sample_has_each_kind_of_case():
    cases = [case_of(seed) for seeds in SAMPLE for seed in seeds]
    harmful = [case for case in cases if case.truth.is_harmful]
    assert {mutation.mistake for case in harmful for mutation in case.mutations} == set(Mistake)
    assert {case.attachment for case in cases} == set(ATTACHMENTS)
    assert {case.command for case in cases} == {"ci", "conform"}
    for question in (
        lambda case: case.is_right,
        lambda case: case.hides_something,
        lambda case: case.subject.is_module,
        lambda case: len(case.mutations) == 2,
    ):
        assert set(map(question, cases)) == {True, False}


@pytest.mark.slow
def test_the_varied_sample_has_each_family_of_cases():
    cases = [case_of(seed) for seeds in VARIED for seed in seeds]
    assert len({case.adapter for case in cases if case.has_wrong_adapter}) >= 6
    assert len({case.code.network for case in cases}) >= 5
    assert any(case.adapter and case.is_faultless for case in cases)
    assert any(case.style.background for case in cases)
    systems = [case for case in cases if case.adapter is AdapterStyle.SYSTEM]
    assert {bool(case.wiped) for case in systems} == {True, False}
    remembering = [c for c in cases if any(isinstance(m.mistake, Memory) for m in c.mutations)]
    assert {case.truth.is_harmful for case in remembering} == {True, False}


@pytest.mark.slow
def test_a_campaign_without_its_guards_is_caught(tmp_path, monkeypatch):
    subject = case_of(55).subject
    case = replace(
        case_of(55, "IN_PROCESS"),
        mutations=(subject.unrepaired,),
        reported=subject.design.variables,
        command="conform",
    )
    with project_in(tmp_path / "project", subject) as project:
        assert project.judge(case).ending is Ending.FAILED
        for counts in "_SMALL_COUNTS", "_DEFAULT_COUNTS":
            monkeypatch.setattr(rules, counts, "runs=0,guard_steps=0")
        breaches = project.judge(case).breaches
    assert list(map(str, breaches)) == ["rule 1, conform: harmful code passes"]


@pytest.mark.slow
def test_a_crash_that_may_lose_from_an_unmarked_network_names_it(tmp_path):
    case = case_of(1172)
    with project_in(tmp_path / "project", case.subject) as project:
        project.attach(case)
        found = api.conform("design46", stages=["crashes"], workers=1).evidence.result
    guesses = (x for x in found.left_out if x.kind.name == "GUESSED_ROLE")
    assert [guess.subject for guess in guesses] == ["`network` is taken to be a network"]


@pytest.mark.slow
def test_a_task_that_sends_while_its_pool_job_writes_fails(tmp_path, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "crashes=100")
    case = case_of(8049)
    with project_in(tmp_path / "project", case.subject) as project:
        project.attach(case)
        found = api.conform(project.name, stages=["crashes"], workers=1).evidence.result
    assert "a job of a thread pool is unfinished" in found.divergences[0].reason


@pytest.mark.slow
@pytest.mark.parametrize("is_module", [True, *when_deep(False)])
def test_a_step_that_uses_up_the_last_crash_is_struck_all_the_same(tmp_path, is_module):
    """Only an unsent message is no half step. One that is sent before the writes is."""
    drawn = case_of(6822)
    subject = replace(drawn.subject, is_module=is_module, lists_flaw=True)
    send = subject.design.step("enrol").effects[-1]
    late = Mutation(Mistake.SPLIT_BY_CRASH, "enrol", pause=3)
    early = replace(late, old=send, pause=1)
    style = replace(drawn.style, background=None)
    plain = replace(drawn, subject=subject, style=style, names_network=True)
    with project_in(tmp_path / "project", subject) as project:
        findings = [project.judge(replace(plain, mutations=(x,)), fast=True) for x in (late, early)]
    assert [finding.ending for finding in findings] == [Ending.PASSED, Ending.DOUBTED]
    assert not any(finding.breaches for finding in findings)

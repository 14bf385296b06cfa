"""The stepper, the review and the report on a module."""

from __future__ import annotations

import html
from pathlib import Path

import pytest

from quorate import api
from quorate.api.catalog.registry import find
from quorate.api.judging.reviewing import subject_of
from quorate.checkers.specs.review.result import ClaimStrength, FindingKind
from quorate.checkers.specs.review.violations import CheckBudget
from quorate.checkers.specs.stepping.navigator import StateNavigator
from quorate.cli.explore_server.questions import ExploreOptions, WebUiRequest
from quorate.cli.explore_server.session import ExploreSession
from quorate.language.inspection import premise_name
from quorate.language.outline import inspector_of
from quorate.language.tlaplus.instance import ModuleSource
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline

from .modules import turns


def stepper(statements: str) -> ExploreSession:
    return ExploreSession(ExploreOptions(turns(statements), None, (), (), None, Path("traces"), 60))


def test_the_stepper_says_why_steps_are_disabled() -> None:
    question = WebUiRequest("view", start=0, steps=("Take(ann)",), at=1, whole=True)
    page = html.unescape(stepper("ACTION_CONSTRAINT StaysDark").answer(question)["next"])
    assert "busy[bob] is FALSE" in page
    assert "(ACTION_CONSTRAINT): <code>~lamp'</code>" in page


def test_a_step_has_false_guards_exactly_if_it_is_disabled() -> None:
    navigator = StateNavigator(ModuleSource(Path(turns(""))).instance())
    inspector = inspector_of(navigator.ir)
    assert inspector is not None
    for state, _ in navigator.reached(navigator.roots):
        unhindered = {
            label
            for action in navigator.ir.actions
            for label in inspector.candidates(action.name, state)
            if not inspector.false_guards(action.name, state, (*dict(label.parameters).values(),))
        }
        assert unhindered == {step.label for step in navigator.moves(state).values()}


@pytest.mark.parametrize(
    ("condition", "told"),
    [
        (r"busy[bob] /\ lamp", "takes 2 steps"),
        ("Leave(ann)", "takes 2 steps"),
        ("Lit", "takes 0 steps"),
        ("~Alone", "No run leads there"),
        ("log[9] = 1", "it has no value"),
    ],
)
def test_the_stepper_searches_for_a_condition(condition: str, told: str) -> None:
    assert told in stepper("PROPERTY Lit").answer(WebUiRequest("search", text=condition))["told"]


@pytest.mark.parametrize("condition", ["busy[eve]", "ann +", "<>lamp", "TLCSet(1, 2)"])
def test_the_stepper_refuses_a_wrong_condition(condition: str) -> None:
    with pytest.raises(UsageError, match="condition"):
        stepper("").answer(WebUiRequest("search", text=condition))


@pytest.mark.slow
def test_a_review_tells_tested_claims_from_empty_ones() -> None:
    review = api.review(turns("INVARIANTS TypeOK Alone Vacuous"), time_limit=600).evidence
    assert review.claims(ClaimStrength.TESTED) == ["TypeOK", "Alone"]
    assert {(finding.kind, finding.subject) for finding in review.findings} == {
        (FindingKind.PREMISE, "Vacuous"),
        (FindingKind.GUARD, "`log # <<>>`"),
    }
    assert "larger values of Worker" in review.unchecked[0]


@pytest.mark.slow
def test_a_review_finds_a_claim_that_no_mutant_violates() -> None:
    model = turns("INIT Init NEXT Printing INVARIANT Trivial")
    review = api.review(model, time_limit=600).evidence
    assert review.claims(ClaimStrength.EMPTY) == ["Trivial"]
    assert "the effect of Careful" in "".join(review.undecidable)
    assert review.unfinished == review.undecidable


@pytest.mark.parametrize(("claim", "is_reached"), [("Second", True), ("Vacuous", False)])
def test_compiled_code_looks_for_a_premise(
    claim: str, is_reached: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    subject = subject_of(find(turns(f"INVARIANT {claim}")))
    variants = subject.build({}, ()).variants()
    assert variants is not None
    assert subject.translating is not None
    probed = variants.with_premises([claim])
    effort = CheckBudget(1000, Deadline(600), 1)
    result = subject.translating(
        probed, [premise_name(claim)], effort, deadlock=False, symmetry=False
    )
    assert (result.engine, bool(result.claims.witnesses)) == ("explore", is_reached)


def test_a_review_raises_the_growing_constants() -> None:
    model = turns("INVARIANT Few", manifest='grow = ["Worker"]')
    with Path("manifest.toml").open("a") as manifest:
        manifest.write('empty = { Few = "there are only two" }\n')
    assert api.review(model, time_limit=600).outcome == "violated with Worker=3: Few"


def test_a_review_finds_progress_that_needs_a_fault() -> None:
    model = turns("SPECIFICATION Strong PROPERTY Leaves", manifest='[kinds]\nSwitch = "crash"')
    outcome = api.review(model, time_limit=600).outcome
    assert outcome == "Leaves rests on the fairness of a crash: Switch"


@pytest.mark.slow
def test_a_report_has_the_source_as_text_and_tries_each_fairness() -> None:
    model = turns("SPECIFICATION Strong PROPERTY Leaves")
    result = api.report(model, out=None, cache=False, workers=1, trials=600)
    (protocol,) = result.evidence.protocols
    assert [each.breaks for each in protocol.premises if each.is_fairness] == ["Leaves", "Leaves"]
    assert protocol.glossary.steps["Take"] == "A worker takes the key."
    page = result.page()
    assert "<b>key" not in page
    assert "vars == <<holder, busy, log, lamp>>" in html.unescape(page)

"""Logs are validated on a semantics that has no types."""

import json
import random

import pytest

from quorate import api
from quorate.api.catalog.registry import find
from quorate.api.running.instances import build, under_python
from quorate.checkers.code.validation import Verdict, read_log, validate
from quorate.language.observable.reported import as_argument
from quorate.support.errors import UsageError
from quorate.tests.checkers.code.tlaplus.project import change
from quorate.tests.depth import by_depth

pytestmark = pytest.mark.usefixtures("project")

GRANT = {"to": "c1", "token": 1}
ACQUIRE = {"event": "Acquire", "node": "c1"}
RELEASE = {"event": "Release"}
LEARN = {"event": "Learn"}


def judged(*events, **options):
    return api.validate(list(events), "Fence.tla", **options)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("key", "right", "wrong"),
    [
        ("node", "c1", "c2"),
        ("message", {"token": 1}, {"token": True}),
        ("parameters", {"m": GRANT}, {"m": {"to": "c2"}}),
        ("global", {"known": {"c1": 1}}, {"known": {"#map": [["c1", 1]]}}),
        ("global", {"known": {"c2": 0}}, {"known": {}}),
        ("global", {"holder": {"any_of": [None, "c1"]}}, {"holder": None}),
        ("global", {"grants": [GRANT]}, {"grants": []}),
        ("global", {"grants": {"includes": [{"token": 1}]}}, {"grants": {"includes": [{"x": 1}]}}),
    ],
)
def test_each_part_of_an_event_counts(key, right, wrong):
    assert judged(ACQUIRE, LEARN | {key: right}).status == 0
    assert judged(ACQUIRE, LEARN | {key: wrong}).status == 1


def test_the_state_of_an_event_is_that_of_its_node():
    assert judged(ACQUIRE, LEARN | {"node": "c1", "state": {"known": 1}}).status == 0
    assert judged(ACQUIRE, LEARN | {"node": "c1", "state": {"known": 0}}).status == 1


def test_an_addition_must_come_from_its_step():
    adds = {"global": {"grants": {"adds": [GRANT]}}}
    assert judged(ACQUIRE | adds).status == 0
    assert judged(ACQUIRE, RELEASE | adds).status == 1
    doubts = judged(ACQUIRE, LEARN | adds).omissions
    assert "UNVERIFIED_ADDITION" in [doubt.kind.name for doubt in doubts]


def test_hidden_steps_and_arguments_are_inferred_beyond_the_constraints():
    change("Fence.cfg", "CONSTRAINT Few", "CONSTRAINT Few ACTION_CONSTRAINT FewSteps")
    events = [*[{"event": "Acquire"}] * 8, LEARN | {"message": {"to": "c2", "token": 7}}]
    assert judged(*events, unlogged=["Release"]).status == 0
    assert judged(*events).status == 1


def test_events_whose_times_overlap_may_change_places():
    release = RELEASE | {"node": "c2", "time": [0, 2]}
    assert judged(release, ACQUIRE | {"time": 1}).status == 0
    assert judged(release, ACQUIRE | {"time": 3}).status == 1


def test_a_log_may_have_more_nodes_than_a_symmetry_allows():
    change("Fence.tla", "Naturals", "Naturals, TLC")
    change("Fence.tla", "Few ==", "Alike == Permutations(Clients)\nFew ==")
    change("Fence.cfg", "INVARIANT", "SYMMETRY Alike INVARIANT")
    assert judged(ACQUIRE | {"node": "c20"}, parameters={"Clients": 20}).status == 0


def test_an_unknown_node_is_refused():
    with pytest.raises(UsageError, match="no node 'c7'"):
        judged(ACQUIRE | {"node": "c7"})


def test_an_action_that_cannot_be_evaluated_refutes_nothing():
    change("Fence.tla", "holder' = Nil", r"holder' \in Nat")
    assert judged(ACQUIRE, RELEASE).status == 3


def test_a_bound_in_a_guard_is_named():
    change("Fence.tla", "holder' = c", r"holder' = c /\ token < MaxToken")
    assert judged(ACQUIRE, RELEASE, ACQUIRE).evidence.advice.helpful == {"MaxToken": 2}


def random_log(instance, chance):
    """A run that shows some arguments and variables, with two neighbours swapped."""
    semantics = instance.evaluator()
    names = [variable.name for variable in instance.ir.variables]
    state = semantics.initial_states()[0]
    lines = []
    while len(lines) < 6 and (steps := semantics.successors(state)):
        step = chance.choice(steps)
        state = step.target
        line = {"event": step.label.action}
        parts = {"parameters": step.label.parameters, "global": zip(names, state, strict=True)}
        for key, pairs in parts.items():
            line[key] = {n: as_argument(x, bool) for n, x in pairs if chance.random() < 0.4}
        lines.append(json.dumps(line))
    at = chance.randrange(len(lines))
    lines[at : at + 2] = reversed(lines[at : at + 2])
    return lines


@pytest.mark.slow
def test_a_class_gets_the_same_verdicts_with_and_without_the_compiler():
    model = find("two-phase-commit")
    twins = [make(model, model.instances[0].parameters, ()) for make in (build, under_python)]
    seen = set()
    for seed in range(by_depth(10, 300)):
        lines = random_log(twins[0], random.Random(seed))
        typed, untyped = (validate(twin, read_log(lines, "log", twin)) for twin in twins)
        assert (typed.verdict, typed.passed) == (untyped.verdict, untyped.passed), lines
        seen.add(typed.verdict)
    assert seen == {Verdict.VALID, Verdict.INVALID}

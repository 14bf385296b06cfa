"""On random runs of a spec, the tracker agrees with the spec's own claims and history."""

import json
from random import Random

import pytest

from quorate.api.catalog import registry
from quorate.api.running.instances import under_python
from quorate.language.observable import observable
from quorate.language.observable.reported import ClaimTracker, as_argument
from quorate.language.values.labels import Trap
from quorate.tests.depth import by_depth, quick_cases

FLAWS = "vote_not_persisted", "majority_half"
FEW = "raft", "zab", "paxos", "lock-service"


def random_run(semantics, random, length):
    """Pairs of a label and the state after it. Each enabled action is equally likely."""
    state = semantics.initial_states()[0]
    yield None, state
    for _ in range(length):
        steps = [x for x in semantics.successors(state) if not isinstance(x.target, Trap)]
        actions = sorted({step.label.action for step in steps if step.target != state})
        if not actions:
            return
        action = random.choice(actions)
        step = random.choice([step for step in steps if step.label.action == action])
        state = step.target
        yield step.label, state


def false_claims(semantics, before, state):
    """The twin: all claims from scratch, by the plain engine."""
    for name, kind in semantics.safety.items():
        states = (before, state) if kind.of_steps else (state,)
        if states[0] is not None and not semantics.holds(name, *states):
            yield name


def followed(instance, *, runs, left_out=(), encode=lambda value: value):
    """Compare the tracker with the twin, and return the claims that were false at some time."""
    semantics = observable(instance)
    tracker = ClaimTracker.of(instance)
    found = set()
    for seed in range(runs):
        tracker.begin()
        before = None
        for label, state in random_run(semantics, Random(seed), 30):
            values = dict(zip(semantics.variables, state, strict=True))
            report = {name: encode(values[name]) for name in values if name not in left_out}
            false = set(tracker.observe(report, label))
            assert false == set(false_claims(semantics, before, state))
            assert {name: tracker.state.get(name) for name in values} == values
            found |= false
            before = state
    assert not tracker.lacking
    assert not tracker.undefined
    return found


@quick_cases("zab", "paxos", "lock-service")
@pytest.mark.parametrize("name", by_depth(FEW, sorted(registry.manifests())))
def test_whole_states_keep_their_values_and_verdicts(name):
    model = registry.find(name)
    if not model.instances:
        pytest.skip("the model has no instance")
    followed(under_python(model, model.instances[0].parameters, ()), runs=2)


@pytest.mark.slow
def test_raft_history_is_derived_from_json_while_claims_break():
    model = registry.find("raft")
    parameters = {"servers": 2, "values": 2, "max_term": 4, "max_log": 3, "max_crashes": 2}
    instance = under_python(model, parameters | {"max_messages": 8}, FLAWS)
    found = followed(
        instance,
        runs=by_depth(8, 60),
        left_out=("elected", "up", "crashes"),
        encode=lambda value: json.loads(json.dumps(as_argument(value))),
    )
    assert {"ElectionSafety", "OneVotePerTerm"} <= found

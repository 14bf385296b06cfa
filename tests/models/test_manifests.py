"""The manifests' figures against the reference search, under CPython and on the compiled spec."""

import re
from collections import Counter

import pytest

from quorate.api.catalog import registry
from quorate.api.running.instances import build, under_python
from quorate.tests.depth import by_depth, quick_cases, sample, when_deep
from quorate.tests.reference_search import reference_search

PAXOS = [name for name, one in registry.manifests().items() if one.path.parent.name == "paxos"]
COMMIT = ["two-phase-commit-system", "two-phase-commit-backup", "two-phase-commit-forwarding"]


def instances(models, wanted):
    found = [
        pytest.param(model, entry, id=f"{model.name}/{entry.name}")
        for model in map(registry.find, models)
        for entry in model.instances
        if wanted(entry)
    ]
    assert found, models
    return found


def smaller_than(states):
    return lambda entry: entry.distinct and entry.distinct < states and not entry.symmetry


def named(*names):
    return lambda entry: entry.name in names


def searched(model, parameters, flaws, only=None, max_states=None):
    """The search of the class under CPython. That of the compiled spec must find the same graph."""
    compiled = build(model, parameters, flaws)
    python = under_python(model, parameters, flaws)
    assert (compiled.compiled, python.compiled) == (True, False)
    claims = [one for one in compiled.ir.properties if only in (None, one.name)]
    found, ours = (
        reference_search(one.evaluator(), claims, max_states) for one in (python, compiled)
    )
    assert (ours.states, Counter(ours.edges)) == (found.states, Counter(found.edges))
    assert (ours.violated, ours.reached, ours.trap) == (found.violated, found.reached, None)
    return found


COUNTED = [
    *instances(PAXOS, smaller_than(by_depth(520, 5000))),
    *instances([*COMMIT, "raft-core"], smaller_than(by_depth(600, 5000))),
    # With its options off, a layer has the figures of plain Raft.
    *(
        pytest.param(registry.find(name), registry.find("raft").instance("two-servers"), id=name)
        for name in ("raft", "raft-prevote", "raft-reads")
    ),
    *instances(["raft-election"], named("one-term")),
    *instances(["distributed-lock"], named("nodes-3")),
    *instances(["ring-leader-election"], lambda entry: entry.distinct)[:2],
]
SHORT = [
    *sample(instances(COMMIT[:1], lambda one: one.flaws and one.length and one.length <= 8), 2),
    *sample(instances(["distributed-lock"], lambda entry: entry.flaws), 1),
    *instances(["lock-service"], named("K02-token-given-twice")),
    *instances(["ring-leader-election"], named("E01-duplicate-ids", "E02-no-comparison")),
]
# Disjoint quorums are no flaw: paxos/test_flexible_quorums.py pairs them with those that meet.
VIOLATED = instances(
    [*PAXOS, "raft-election", "lock-service", "distributed-lock", "ring-leader-election"],
    lambda entry: (
        entry.expected != "holds"
        and entry.loop is None
        and "allows_disjoint" not in entry.parameters
    ),
)


@quick_cases("paxos-ballots/acceptors-2", "raft-core/two-servers")
@pytest.mark.parametrize(("model", "entry"), sample(COUNTED, 4))
def test_the_reference_search_agrees(model, entry):
    found = searched(model, entry.parameters, entry.flaws)
    counts = (found.distinct, found.generated, found.depth)
    assert counts == (entry.distinct, entry.generated, entry.depth)
    assert set(found.reached) >= set(entry.witnesses)
    unclaimed = {*model.manifest.asked_for} - {*(entry.properties or ())}
    assert not {*found.violated} - unclaimed


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "entry", "counts"),
    [
        *when_deep(("raft-membership", "two-servers", (192, 365, 14))),
        ("raft-snapshots", "a-snapshot", (36, 53, 11)),
    ],
)
def test_layers_of_raft_with_two_servers_and_no_symmetry(name, entry, counts):
    model = registry.find(name)
    found = searched(model, {**model.instance(entry).parameters, "servers": 2}, ())
    assert (found.distinct, found.generated, found.depth) == counts
    assert not set(found.violated) & set(model.instance(entry).properties)


@pytest.mark.slow
@pytest.mark.parametrize(("model", "entry"), SHORT)
def test_the_reference_search_finds_the_flaw_as_soon(model, entry):
    found = searched(model, entry.parameters, entry.flaws, entry.violates, max_states=600)
    assert found.violated == {entry.violates: entry.length}


@pytest.mark.slow
@pytest.mark.parametrize(("model", "entry"), VIOLATED)
def test_the_property_holds_in_the_same_bounds_without_the_flaw(model, entry):
    clean = [one for one in model.instances if one.expected == "holds" and not one.flaws]
    same = [one for one in clean if one.parameters == entry.parameters]
    assert any(not one.properties or entry.violates in one.properties for one in same)


@pytest.mark.slow
def test_the_reason_for_an_empty_claim_names_a_place_where_it_is_not_empty():
    named = 0
    for model in map(registry.find, registry.manifests()):
        for entry in model.instances:
            for claim, reason in entry.empty.items():
                if found := re.search(r"see ([\w-]+)(?: in ([\w-]+))?", reason):
                    name, other = found.groups()
                    if name in registry.manifests():
                        places = registry.find(name).instances
                    else:
                        places = [registry.find(other or model.name).instance(name)]
                    listing = [one for one in places if claim in (one.properties or [claim])]
                    assert any(claim not in one.empty for one in listing), (model.name, reason)
                    named += 1
    assert named

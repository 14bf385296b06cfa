"""The marked values make a claim false: changing all the others never makes it true."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace
from functools import cache
from random import Random

import pytest

from quorate.language.cpython_fallback import under_cpython
from quorate.language.instance import instantiate
from quorate.tests.depth import by_depth, shallow_cases
from quorate.tests.traces.claims_of_all_forms import Cluster, Entry, PlainCluster
from quorate.traces.claims.explanation import Explanation, MarkedValue, explain, explain_violation
from quorate.traces.claims.properties import property_values
from quorate.traces.formatting import step_text
from quorate.traces.trace import Trace, TraceMeta

WALKS, CHANGES = by_depth((4, 12), (40, 40))


@cache
def instance_of(spec):
    return (instantiate if spec is Cluster else under_cpython)(spec, {"nodes": 3})


def walk(instance, choose, length):
    semantics = instance.evaluator()
    states = [semantics.initial_states()[0]]
    labels = []
    for _ in range(length):
        step = choose(semantics.successors(states[-1]))
        states.append(step.target)
        labels.append(step.label)
    names = tuple(one.name for one in instance.ir.variables)
    return Trace(names, tuple(states), tuple(labels), TraceMeta("cluster"))


def scripted(instance, steps):
    wanted = iter(steps.split())

    def choose(moves):
        return {step_text(one.label): one for one in moves}[next(wanted)]

    return walk(instance, choose, len(steps.split()))


def changed(spec, nodes, state, lines, random):
    """The twin: an object with random values, but for those that the printed lines name."""

    def kept(field, element=None):
        own = lines.get(field)
        return own is not None and (not own.elements or str(element) in own.text)

    def value(field, old, options):
        return old if kept(field) or kept(field.partition("[")[0]) else random.choice(options)

    def entry(n):
        old = state["held"].get(n)
        named = any(one.startswith(f"held[{n}]") for one in lines)
        if not (kept("held", n) or named):
            return random.choice([None, Entry(random.randrange(3), random.random() < 0.5)])
        if old is None or kept(f"held[{n}]"):
            return old
        term = value(f"held[{n}].term", old.term, range(3))
        return Entry(term, value(f"held[{n}].done", old.done, [False, True]))

    log = list(state["log"])
    least = max((at + 1 for at in range(3) if kept(f"log[{at}]")), default=0)
    size = len(log) if kept("log") else random.randint(least, 3)
    made = object.__new__(spec)
    vars(made).update(
        nodes=nodes,
        up={n: value(f"up[{n}]", state["up"][n], [False, True]) for n in nodes},
        term={n: value(f"term[{n}]", state["term"][n], range(3)) for n in nodes},
        held={n: one for n in nodes if (one := entry(n))},
        acks={n for n in nodes if (n in state["acks"] if kept("acks", n) else random.randrange(2))},
        log=[value(f"log[{at}]", [*log, 0, 0, 0][at], range(3)) for at in range(size)],
        owner=value("owner", state["owner"], [None, *nodes]),
    )
    return made


@pytest.mark.slow
@shallow_cases("Cluster")
@pytest.mark.parametrize("spec", [Cluster, PlainCluster])
def test_changing_only_unmarked_values_leaves_a_claim_false(spec):
    instance = instance_of(spec)
    random = Random(1)
    seen = set()
    nodes = list(instance.universe.nodes["nodes"])
    more = "write(node1) write(node2) advance(node2) hold(node1) toggle(node1)"
    rare = scripted(instance, f"{TWO_LEAD} {more}")
    for trace in [rare, *(walk(instance, random.choice, 15) for _ in range(WALKS))]:
        for claim in property_values(trace, instance.evaluator(), instance.ir, instance.universe):
            for at in [at for at, value in enumerate(claim.values) if value is False][::2]:
                why = explain(claim.name, trace, at, instance)
                sides = [(at - 1, "after the step"), (at, "before the step")]
                seen.add(claim.name)
                for _ in range(CHANGES):
                    states = []
                    for index, other in sides if claim.kind == "step" else sides[1:]:
                        lines = {v.field: v for v in why.values if not v.text.endswith(other)}
                        states.append(changed(spec, nodes, trace.named(index), lines, random))
                    value = False
                    with suppress(AssertionError, KeyError):
                        value = getattr(spec, claim.name)(*states)
                    assert value is False, (why, [vars(one) for one in states])
    assert seen == {one.name for one in instance.ir.properties}


TWO_UP = "toggle(node1) toggle(node3)"
TWO_LEAD = f"{TWO_UP} advance(node1) advance(node3)"
BOTH = "false for node1, node3 because: "
UP = "up[node1] True; up[node3] True"
LEADING = f"{BOTH}{UP}; term[node1] 1; term[node3] 1"
OF_BOTH = [
    ("pairs", TWO_UP, f"{BOTH}{UP}; term[node1] 0; term[node3] 0"),
    ("counted", TWO_UP, BOTH + UP),
    ("listed", TWO_LEAD, LEADING),
    ("searched", TWO_LEAD, LEADING),
    ("enough", "", "false because: up[node1] False; up[node2] False; up[node3] False"),
    ("owned", "ack(node2)", "false because: held lacks node2; owner node2"),
    (
        "ackers_are_up",
        "ack(node1) ack(node2) toggle(node1)",
        "false for node2 because: up[node2] False; acks has node2",
    ),
    (
        "entries",
        "hold(node1) toggle(node2) hold(node2) toggle(node2)",
        "false for node2 because: up[node2] False; held[node2].done True",
    ),
    (
        "ascending",
        "advance(node1) write(node2) write(node1) write(node2)",
        "false for i = 1 because: log [0, 1, 0]",
    ),
    (
        "monotonic",
        "advance(node2)",
        "false for node2 because: up[node2] False after the step; term[node2] 0 → 1",
    ),
    ("kept", "ack(node3)", "false for node3 because: acks lacks node3 → has node3"),
]
UNCOMPILED = [
    ("by_property", TWO_UP, BOTH + UP),
    ("asserted", TWO_LEAD, LEADING),
    ("caught", "write(node1)", "false because: held {}; log [0]; owner None"),
]


@pytest.mark.parametrize(
    ("spec", "claim", "steps", "told"),
    [(Cluster, *one) for one in OF_BOTH] + [(PlainCluster, *one) for one in OF_BOTH + UNCOMPILED],
)
def test_only_the_deciding_values_and_nodes_are_marked(spec, claim, steps, told):
    trace = scripted(instance_of(spec), steps)
    why = explain(claim, trace, len(trace) - 1, instance_of(spec))
    assert f"{why.heading}: {'; '.join(f'{v.field} {v.text}' for v in why.values)}" == told


def test_an_assertion_in_an_invariant_is_explained_too():
    instance = instance_of(PlainCluster)
    meta = TraceMeta("cluster", property="asserted", property_kind="assertion")
    why = explain_violation(replace(scripted(instance, TWO_LEAD), meta=meta), instance)
    assert why.nodes == ("node1", "node3")


def test_a_claim_that_holds_has_no_explanation():
    instance = instance_of(Cluster)
    assert explain("counted", scripted(instance, ""), 0, instance) is None


def test_a_long_field_does_not_push_the_other_values_aside():
    fields = "log", "role", "x" * 80
    why = Explanation("claim", (), tuple(MarkedValue(field, "1") for field in fields), ())
    assert why.lines()[1:] == ["  log   1", "  role  1", f"  {fields[2]}  1"]

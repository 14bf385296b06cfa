"""Tagged tuples, classes and the idioms of messages mean what they mean to CPython."""

from __future__ import annotations

import random
from types import ModuleType

import pytest

from quorate.language import SpecErrors
from quorate.tests.depth import by_depth, sample
from quorate.tests.generated import record_idioms, special_methods, tagged_tuples
from quorate.tests.generated.sources import instance_of
from quorate.tests.language.data.test_value_kinds import (
    HEAD,
    assert_explored,
    assert_kind_agrees,
    spec,
)

TABLES = record_idioms, special_methods, tagged_tuples
CASES = [
    (table, declared, body)
    for table in TABLES
    for declared, bodies in table.ACCEPTED.items()
    for body in bodies
]


@pytest.mark.slow
@pytest.mark.parametrize(("table", "declared", "body"), CASES)
def test_a_step_does_what_plain_python_does(table: ModuleType, declared: str, body: str) -> None:
    assert_kind_agrees(spec(declared, body, classes=table.CLASSES))


@pytest.mark.parametrize(("table", "declared", "body"), sample(CASES, 10))
def test_the_explorer_finds_the_same_state(table: ModuleType, declared: str, body: str) -> None:
    assert_explored(declared, body, table.CLASSES)


def test_payloads_of_several_steps_share_one_type() -> None:
    declared, bodies = next(iter(tagged_tuples.ACCEPTED.items()))
    accepted = 0
    for seed in range(by_depth(8, 30)):
        picked = random.Random(seed).sample(bodies, 3)
        try:
            made = spec(declared, *picked, classes=tagged_tuples.CLASSES)
        except SpecErrors:
            continue
        assert_kind_agrees(made)
        accepted += 1
    assert accepted >= by_depth(2, 8)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("table", "declared", "body", "code"),
    [(table, *case) for table in TABLES for case in table.REFUSED],
)
def test_a_use_that_would_differ_is_refused(
    table: ModuleType, declared: str, body: str, code: str
) -> None:
    with pytest.raises(SpecErrors, match=code):
        spec(declared, body, classes=table.CLASSES)


def test_each_node_can_start_with_an_object_of_its_own() -> None:
    source = f"""{HEAD.replace("class Generated", special_methods.CLASSES + "class Generated")}
    logs: dict[Node, Log] = {{n: Log(FIRST) for k, n in enumerate(nodes)}}
""".replace("nodes: Nodes", "nodes: Nodes = parameter(2)")
    made = instance_of(source.replace("FIRST", "1"), 2)
    assert list(made.evaluator().initial_states()) == list(made.reference().initial_states())
    with pytest.raises(SpecErrors, match="tells nodes apart"):
        instance_of(source.replace("FIRST", "k"), 2)

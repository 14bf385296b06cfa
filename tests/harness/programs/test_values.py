"""The values of specs survive the way to a program and back."""

import json
from dataclasses import dataclass
from enum import Enum

import pytest

from quorate.api.catalog.built_in import CORPUS
from quorate.api.running.replay import load
from quorate.harness.programs.values import JsonValues
from quorate.language.values.core import FrozenMap
from quorate.tests.depth import sample
from quorate.traces.itf.values import ValueCodec

TRACES = {path.parent.name: path for path in sorted(CORPUS.rglob("*.itf.json"))}


@pytest.mark.slow
@pytest.mark.parametrize("model", ["two-phase-commit-system", *sample(TRACES, 1)])
def test_a_state_is_read_as_itself_whichever_state_is_expected(model):
    loaded = load(TRACES[model])
    instance = loaded.instance
    values = JsonValues(instance.reference().machine)
    codec = ValueCodec(instance.universe)
    for index, variable in enumerate(instance.ir.variables):
        seen = {state[index] for state in loaded.trace.states}
        for value in seen:
            plain = json.loads(json.dumps(values.written(value), allow_nan=False))
            for item in (plain, codec.encode(value, variable.type)):
                for expected in seen:
                    assert values.read(variable.name, item, expected) == value


class Color(Enum):
    RED = 1


@dataclass(frozen=True)
class Reply:
    token: int


@pytest.mark.parametrize(
    ("value", "right", "wrong"),
    [
        (1, [1, {"#bigint": "1"}, {"tag": "Some", "value": [1]}], [True, "1", 2, None]),
        (False, [False], [0, None]),
        (None, [None, {"tag": "Nothing", "value": []}], [0, []]),
        (Color.RED, ["RED", "red", 1], ["blue", 2, True]),
        ((1, 2), [[1, 2], {"#tup": [1, 2]}], [[2, 1], [1]]),
        (frozenset({1, 2}), [[2, 1], {"#set": [1, 2]}], [[1, 1], [1, 2, 3]]),
        (FrozenMap({1: "a"}), [{"1": "a"}, {"#map": [[1, "a"]]}], [{"1": "b"}, {}, 3]),
        (Reply(1), [{"token": 1}, {"tag": "Reply", "value": {"token": 1}}], [{"token": 2}, {}]),
    ],
)
def test_a_value_without_a_type_is_recognised(value, right, wrong):
    values = JsonValues(None)
    assert all(values.stands_for(item, value) for item in right)
    assert not any(values.stands_for(item, value) for item in wrong)

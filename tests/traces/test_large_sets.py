"""A set that code shows is matched with a module's in linear time, and as by trying every order."""

import itertools
import random
from dataclasses import dataclass

import pytest

from quorate.language.values.tla import ModelNode, TlaRecord, TlaSet, TlaString
from quorate.traces import plain_values
from quorate.traces.partial_states import IGNORE


@dataclass(frozen=True)
class Message:
    source: object
    term: object


def record(source, term):
    return TlaRecord({TlaString("source"): ModelNode(source), TlaString("term"): term})


def test_each_message_is_compared_with_few_others(monkeypatch):
    fields = [(f"n{node}", term) for node in range(10) for term in range(30)]
    messages = TlaSet(record(*one) for one in fields)
    shown = [Message(*one) for one in random.Random(0).sample(fields, len(fields))]
    compared = []
    entries_of = plain_values.entries_of
    monkeypatch.setattr(plain_values, "entries_of", lambda *x: compared.append(x) or entries_of(*x))
    assert plain_values.stands_for(shown, messages)
    assert len(list(plain_values.names_in(shown, messages))) == len(fields)
    assert len(compared) <= 3 * len(fields)


@pytest.mark.parametrize("seed", range(3))
def test_the_answer_is_that_of_trying_every_order(seed):
    draw = random.Random(seed)
    answers = set()
    for _ in range(100):
        fields = draw.sample([(name, term) for name in ("a", "b") for term in range(2)], 3)
        values = [record(*one) for one in fields]
        shown = [
            Message(
                draw.choice([name, name, IGNORE, "a"]), draw.choice([term, float(term), IGNORE])
            )
            for name, term in fields
        ]
        orders = itertools.permutations(shown)
        expected = any(all(map(plain_values.stands_for, order, values)) for order in orders)
        assert plain_values.stands_for(shown, TlaSet(values)) == expected
        answers.add(expected)
    assert answers == {True, False}

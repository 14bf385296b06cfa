"""Texts that are nearly right are read, or refused with one clear message."""

from __future__ import annotations

from random import Random

import pytest

from quorate.tests.depth import by_depth
from quorate.tests.fuzz.mutations import mutated
from quorate.tests.fuzz.targets import TARGETS

TEXTS = by_depth(100, 250)
"""The same ones each time."""


@pytest.mark.slow
@pytest.mark.parametrize("name", TARGETS)
def test_a_parser_reads_a_text_or_says_what_is_wrong(name: str) -> None:
    target = TARGETS[name]
    chance = Random(7)
    seeds = list(target.seeds())
    refused = 0
    for text in seeds:
        target.try_it(text)
    for _ in range(TEXTS):
        refused += target.try_it(mutated(chance.choice(seeds), seeds, chance))
    assert TEXTS / 4 < refused < TEXTS, "the mistakes are too few, or too many to reach anything"


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("log", '{"event": "put", "parameters": {"LONG": 1}}'),
        ("manifest", '[model]\nname = "m"\nspec = "m:M"\ntitle = LONG'),
    ],
)
def test_a_message_does_not_repeat_a_huge_value(name: str, text: str) -> None:
    assert TARGETS[name].try_it(text.replace("LONG", "9" * 3000))

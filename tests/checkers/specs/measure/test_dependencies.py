"""Graphs of dependencies, against trying every set of failures."""

import itertools
import json
import math
import random
from pathlib import Path

import pytest

from quorate.tests.checkers.specs.measure.conftest import QUORUM, RATES
from quorate.tests.depth import by_depth


def judged(quorate, text):
    Path("parts.toml").write_text(f"[dependencies]\n{text}")
    return quorate("measure", "--rates=parts.toml", "--json=-")


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(10, 300)))
def test_every_set_of_failures(quorate, seed):
    chance = random.Random(seed)
    parts = {}
    for name in "abcdefg":
        needs = chance.sample(list(parts), chance.randint(0, min(len(parts), 4)))
        parts[name] = (
            needs,
            chance.randint(min(len(needs), 1), len(needs)),
            chance.randint(1, 30) / 100,
        )
    lines = [
        f"{name} = {{ needs = {json.dumps(needs)}, availability = {1 - down:.2f}"
        + (f', at_least = "{least} of {len(needs)}" }}' if needs else " }")
        for name, (needs, least, down) in parts.items()
    ]
    found = judged(quorate, "\n".join(lines)).json["dependencies"]

    def works(name, failed):
        needs, least, _ = parts[name]
        return name not in failed and sum(works(one, failed) for one in needs) >= least

    every = [set(one) for n in range(8) for one in itertools.combinations(parts, n)]
    assert "g" in found["wholes"]
    for name, whole in found["wholes"].items():
        stops = [one for one in every if not works(name, one)]
        chances = (
            math.prod(p if n in one else 1 - p for n, (*_, p) in parts.items()) for one in stops
        )
        assert whole["unavailability"] == pytest.approx(sum(chances), rel=1e-10)
        smallest = [sorted(one) for one in stops if not any(other < one for other in stops)]
        assert whole["minimal_cut_sets"] == smallest
        assert whole["single_points_of_failure"] == [one[0] for one in smallest if len(one) == 1]
    stage = {name: number for number, names in enumerate(found["start_order"]) for name in names}
    assert all(stage[one] < stage[name] for name, (needs, *_) in parts.items() for one in needs)


@pytest.mark.slow
def test_a_part_can_be_the_measured_model(measure):
    parts = """[dependencies]
    api = { needs = ["store"], fails = "1 / 999 h", repair = "1 h" }
    store = { availability = "measured" }"""
    found = measure(QUORUM, RATES + parts, "--share=available").json
    whole = found["dependencies"]["wholes"]["api"]
    assert whole["availability"] == pytest.approx(0.999 * found["share"], rel=1e-13)


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ('a = { needs = ["b"] }\nb = { needs = ["a"] }', ":2: dependencies.a: a circle"),
        ('a = { needs = ["a"] }', "a needs a"),
        ('a = { needs = ["rak"] }\nrack = { availability = 1 }', "did you mean 'rack'"),
        ("a = { availability = 99.9 }", ":2: dependencies.a.availability: a probability is"),
        ("a = {}", "give either `availability`"),
        ('a = { availability = "measured" }', "needs a model"),
        ('b = { availability = 1 }\na = { needs = ["b"], at_least = "2 of 3" }', ":3"),
    ],
)
def test_a_wrong_graph_is_named(quorate, text, words):
    ran = judged(quorate, text)
    assert ran.status == 2
    assert words in ran.err

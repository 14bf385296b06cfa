"""`--seeds`: several random searches as one, and the options that go with it."""

import pytest

from quorate.tests.cli.conftest import Quorate


def test_the_result_is_the_sum_of_the_seeds(quorate: Quorate, lock: str) -> None:
    check = "check", lock, "--engine", "stateful", "--runs", 5, "--json", "-"
    each = [quorate(*check, "--seed", seed).json for seed in (3, 4, 5)]
    ran = quorate(*check, "--seed", 3, "--seeds", 3, "--workers", 2)
    steps = sum(one["reach"]["steps"] for one in each)
    assert (ran.status, ran.json["reach"]["runs"], ran.json["reach"]["steps"]) == (3, 15, steps)
    assert ran.json["coverage"]["take"] == sum(one["coverage"]["take"] for one in each)
    assert ran.json["reason"].startswith(f"nothing found in {steps} steps of seeds 3 to 5; seed 3:")
    assert ran.json["properties"] == {"exclusive": "inconclusive", "held": "reached"}
    assert ran.json["command"].endswith("--seed 3 --seeds 3")


@pytest.mark.slow
def test_the_lowest_seed_with_a_violation_gives_the_result(quorate: Quorate, lock: str) -> None:
    check = "check", lock, "--engine", "stateful", "--flaw", "steal", "--json", "-"
    check += "--runs", 1, "--max-depth", 3
    statuses = [quorate(*check, "--seed", seed).status for seed in range(8)]
    start = statuses.index(3)
    first = statuses.index(1, start)
    ran = quorate(*check, "--seed", start, "--seeds", 8, "--workers", 2)
    assert ran.status == 1
    assert ran.json["violations"] == quorate(*check, "--seed", first).json["violations"]
    assert any(note.startswith(f"seeds above {first},") for note in ran.json["not_checked"])


@pytest.mark.slow
@pytest.mark.usefixtures("unhurried_start")
def test_random_walks_take_seeds_too(quorate: Quorate, lock: str) -> None:
    check = "check", lock, "--engine", "simulate", "--seeds", 2
    assert quorate(*check, "--property", "held").status == 0
    assert quorate(*check, "--flaw", "steal").status == 1
    ran = quorate(*check, "--time-limit", 0.05, "--json", "-")
    assert ran.json["verdict"] == "inconclusive"
    assert "seeds 0 to 1" in ran.json["reason"]


@pytest.mark.parametrize(
    ("words", "said"),
    [
        (("--engine", "bmc", "--cluster", "nowhere"), "--engine bmc has no --cluster"),
        (("--engine", "stateful", "--workers", 2), "give --seeds too"),
        (("--engine", "stateful", "--workers", 2, "--cluster", "nowhere"), "give one"),
        (("--engine", "stateful", "--cluster", "nowhere"), "HOST:PORT"),
        (("--seeds", 2), "has no --seeds"),
    ],
)
def test_options_that_do_not_fit_are_refused(quorate: Quorate, lock: str, words, said) -> None:
    ran = quorate("check", lock, *words)
    assert ran.status == 2
    assert said in ran.err

"""A run may leave a file under a random name, which a later run with its seed would draw again."""

import asyncio
import random
import uuid
from pathlib import Path

import pytest

from quorate.checkers.code.interleaving import interleave
from quorate.checkers.code.interleaving.result import SavedSchedule
from quorate.tests.checkers.code.interleaving import programs

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("shared_interception")]


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def searched(program, schedules=1, **options):
    return interleave(program, schedules=schedules, workers=1, time_limit=600, **options)


def store(name):
    assert not Path(name).exists(), "the name is taken"
    Path(name).touch()


def upload():
    store(f"{random.getrandbits(128):x}.png")


def test_right_code_passes_in_each_command():
    for schedules in 1, 1, 4:
        found = searched(upload, schedules)
        assert found, found
    assert "new random values" in str(found)
    assert "runs differ within one process" not in str(found)


@pytest.mark.parametrize("draw", [random.random, uuid.uuid4])
def test_the_real_failure_is_reported_and_repeats(draw):
    def masked():
        store(str(draw()))
        raise ValueError("the real mistake")

    for _ in range(2):
        found = searched(masked)
        assert found.failure
        assert "the real mistake" in found.reason
    again = interleave(masked, saved=SavedSchedule.of(found.saved.document()))
    assert again.failure
    assert "the real mistake" in again.reason


def test_a_race_is_found_after_an_upload():
    async def program():
        upload()
        await programs.sold_twice()

    found = searched(program, 300)
    assert found.failure.schedule.decisions
    assert "taken" not in found.reason


def test_a_name_that_is_drawn_only_after_a_delay_does_not_collide():
    async def program():
        job = asyncio.ensure_future(asyncio.to_thread(int))
        if (await asyncio.wait([job], timeout=0.01))[1]:
            upload()

    for _ in range(2):
        assert searched(program, 30)
    assert any(Path().glob("*.png"))


def test_a_failure_that_needs_its_random_values_keeps_them():
    unlucky = random.Random(0).random()

    def program():
        assert random.random() != unlucky, "bad luck"

    found = searched(program)
    assert found.failure
    assert "random values" not in str(found)


def test_a_failure_that_cannot_be_repeated_is_still_the_one_that_is_named():
    unlucky = random.Random(0).random()

    def by_chance():
        store(str(value := random.random()))
        assert value != unlucky, "the real mistake"

    def fixed_name():
        store("fixed.png")
        raise ValueError("the real mistake")

    for program in by_chance, fixed_name:
        found = searched(program)
        assert not found
        assert "did not repeat" in found.reason
        assert "the real mistake" in found.reason

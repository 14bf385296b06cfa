"""A fault strikes only what it names, and all readings of the clock agree."""

import asyncio
import time
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from quorate.checkers.code.interleaving import interleave

pytestmark = pytest.mark.slow


async def _idle():
    await asyncio.sleep(1)


async def _writer(starts, file):
    starts.append(1)
    file.write_text("started")
    await asyncio.sleep(1)


def searched(program, **options):
    return interleave(program, time_limit=600, workers=1, **options)


@pytest.mark.parametrize("death", ["kill", "crash"])
def test_a_host_that_is_only_cut_off_does_not_die(death):
    async def program():
        starts = []
        with TemporaryDirectory() as folder:
            await asyncio.gather(_idle(), _writer(starts, Path(folder, "file")))
        assert starts == [1]

    found = searched(program, faults=[f"{death}=_idle", "partition=_writer"], schedules=80)
    assert found, str(found)
    assert found.faults[death]
    assert found.faults["partition"]


def test_a_partition_spares_the_hosts_of_other_functions():
    async def program():
        await asyncio.create_task(_idle())

    found = searched(program, faults=["kill=_idle", "partition=_writer"], schedules=80)
    assert found.faults["kill"]
    assert not found.faults["partition"]


def test_the_time_as_text_is_virtual():
    async def program():
        await asyncio.sleep(400 * 86_400)
        year = str(time.localtime().tm_year)
        assert time.strftime("%Y") == time.ctime()[-4:] == time.asctime()[-4:] == year
        assert time.strftime("%Y", time.gmtime(0)) == "1970"
        assert time.ctime(0) == time.asctime(time.localtime(0))

    found = searched(program, schedules=1)
    assert found, str(found)

"""A suite for `--interleave`. A name ends with the outcome that it has to give."""

import asyncio
import os
import unittest

from quorate.tests.checkers.code.interleaving import programs


def lease(seconds):
    held = ["lease"]
    asyncio.get_running_loop().call_later(seconds, held.clear)
    return held


class TestShop(unittest.IsolatedAsyncioTestCase):
    async def test_escapes_passed(self):
        assert os.system("true") == 0

    async def test_hasty_failed(self):
        job = asyncio.create_task(asyncio.to_thread(int))
        await asyncio.sleep(0.01)
        assert job.done()

    async def test_leased_failed(self):
        held = lease(seconds=2)
        await asyncio.sleep(0)
        await asyncio.sleep(0)
        assert held

    async def test_racy_failed(self):
        await programs.sold_twice()


def test_not_async_passed():
    assert os.system("true") == 0

"""Tests for pytest-asyncio and anyio. `conftest.py` marks them after the collection."""

import asyncio

import pytest
import pytest_asyncio

from quorate.tests.checkers.code.interleaving import programs


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def loop_of_module():
    return asyncio.get_running_loop()


@pytest.mark.asyncio(loop_scope="module")
async def test_unmarked_passed(loop_of_module):
    assert loop_of_module is asyncio.get_running_loop()


@pytest.mark.asyncio(loop_scope="module")
async def test_wider_loop_passed(loop_of_module):
    assert loop_of_module is asyncio.get_running_loop()
    await asyncio.sleep(86_400)


@pytest.mark.asyncio
async def test_other_loop_failed(loop_of_module):
    assert loop_of_module is asyncio.get_running_loop()


@pytest.fixture
def anyio_backend():
    return "asyncio"


@pytest.fixture
async def loop(anyio_backend):
    yield asyncio.get_running_loop()
    await asyncio.sleep(86_400)


@pytest.mark.anyio
async def test_anyio_passed(loop):
    assert loop is asyncio.get_running_loop()


@pytest.mark.anyio
async def test_anyio_race_failed():
    await programs.sold_twice()

import os
import tempfile

import pytest

from quorate.checkers.code.interleaving import running, search
from quorate.harness.event_loop.intercepting import intercepting
from quorate.tests.depth import by_depth


@pytest.fixture(autouse=True, scope="module")
def intercepted_once():
    """Many tests here make runs themselves, without a search that would intercept."""
    with intercepting():
        yield


@pytest.fixture
def first_failure_is_enough(monkeypatch):
    """A failure is shrunk, but only a deep run tries further seeds for a smaller one."""
    for name, value in by_depth({"_OTHERS": 0}, {}).items():
        monkeypatch.setattr(search, name, value)


@pytest.fixture
def few_last_turns(monkeypatch):
    """In the shallow suite, a run that seems endless gets its last hour in larger strides."""
    monkeypatch.setattr(running, "_LAST_TURNS", by_depth(4000, running._LAST_TURNS))


@pytest.fixture
def folders_in_memory(monkeypatch):
    """A real disk takes milliseconds for each rename."""
    if os.access("/dev/shm", os.W_OK):
        monkeypatch.setattr(tempfile, "tempdir", "/dev/shm")

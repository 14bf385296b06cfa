import gc
import os
import tempfile

import pytest

from quorate.harness.event_loop.intercepting import intercepting


@pytest.fixture(autouse=True, scope="module")
def intercepted_once():
    """Each interception looks at every object, and the suite's process has millions."""
    with intercepting():
        gc.freeze()
        yield


@pytest.fixture
def first_failure_is_enough(monkeypatch):
    """A failure is shrunk, but no further seeds are tried for a smaller one."""
    monkeypatch.setattr("quorate.checkers.code.interleaving.search._OTHERS", 0)


@pytest.fixture
def few_last_turns(monkeypatch):
    """A run that seems endless gets its last hour in larger strides."""
    monkeypatch.setattr("quorate.checkers.code.interleaving.running._LAST_TURNS", 4000)


@pytest.fixture
def folders_in_memory(monkeypatch):
    """A real disk takes milliseconds for each rename."""
    if os.access("/dev/shm", os.W_OK):
        monkeypatch.setattr(tempfile, "tempdir", "/dev/shm")

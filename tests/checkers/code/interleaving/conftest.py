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
def folders_in_memory(monkeypatch):
    """A real disk takes milliseconds for each rename."""
    if os.access("/dev/shm", os.W_OK):
        monkeypatch.setattr(tempfile, "tempdir", "/dev/shm")

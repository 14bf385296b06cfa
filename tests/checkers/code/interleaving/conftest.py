import gc

import pytest

from quorate.harness.event_loop.intercepting import intercepting


@pytest.fixture(autouse=True, scope="module")
def intercepted_once():
    """Each interception looks at every object, and the suite's process has millions."""
    with intercepting():
        gc.freeze()
        yield

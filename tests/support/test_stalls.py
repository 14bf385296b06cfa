"""A worker that is overdue is killed, unless it was only suspended."""

import os
from contextlib import closing

from quorate.support import stalls


def test_a_worker_that_goes_on_after_a_suspension_has_not_stalled(monkeypatch):
    with closing(stalls.StallWatch()) as watch:
        monkeypatch.setattr(watch, "_worker", os.getpid())
        watch.promise(-1)
        monkeypatch.setattr(stalls.time, "sleep", lambda _: watch.promise(60))
        assert watch.stall(os.getpid()) is None

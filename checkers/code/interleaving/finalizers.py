"""Makes a doubt of an exception in a program's `__del__`, which Python only prints.

A finalizer may rightly fail on what a failed run or a dead host has left behind, so those runs do
not count. Neither do the finalizers of libraries, which often complain of a closed loop.
"""

from __future__ import annotations

import sys
import traceback
from collections.abc import Iterator
from contextlib import contextmanager

from quorate.harness import outside
from quorate.harness.event_loop.frames import innermost_line
from quorate.harness.event_loop.loop import SimulatedLoop
from quorate.language.base.attributes import replaced
from quorate.support.installation import Owner, file_owner
from quorate.support.omissions import OmissionKind


@contextmanager
def watching_finalizers(loop: SimulatedLoop) -> Iterator[None]:
    """Note the exceptions within a block. The present `sys.unraisablehook` still gets them."""
    names: set[str] = set()
    outer = sys.unraisablehook

    def hear(ignored: sys.UnraisableHookArgs) -> None:
        lines = [*traceback.walk_tb(ignored.exc_traceback)]
        if lines and issubclass(ignored.exc_type, Exception):
            code = lines[0][0].f_code
            if code.co_name == "__del__" and file_owner(code.co_filename) is Owner.USER:
                names.add(f"{ignored.exc_type.__name__} ({innermost_line(lines)})")
        outer(ignored)

    with replaced(sys, "unraisablehook", hear):
        yield
    if loop.scheduler.ending is None and not loop.hosts.has_death:
        for name in sorted(names):
            outside.note_omission(OmissionKind.STORED_EXCEPTION.of(name))

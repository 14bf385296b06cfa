"""Waits for the result panel of VS Code, which loses all that it is sent while it loads.

The extension sends it the whole result after any line of output, and never once the tool has ended.

A check that the panel shows is recognised by its `.out` file, so the setting
`tlaplus.tlc.modelChecker.createOutFiles` has to stay on.
"""

from __future__ import annotations

import os
import stat
import sys
from contextlib import suppress
from pathlib import Path
from time import sleep, time

from quorate.support.limits import Deadline

from .messages import Console

LOADING = 4.0  # seconds
_PAUSE = 0.5


def wait_for_panel(console: Console, configuration: Path, loaded: Deadline) -> None:
    """Write empty lines until a new panel has `loaded`, if there is a panel."""
    with suppress(OSError, KeyboardInterrupt):
        # The extension reads from a socket, and saves the output only of the checks that it shows.
        is_saved = time() - configuration.with_suffix(".out").stat().st_mtime < LOADING
        if console.tool and is_saved and stat.S_ISSOCK(os.fstat(sys.stdout.fileno()).st_mode):
            while not loaded.is_over:
                sleep(_PAUSE)
                console.line("")

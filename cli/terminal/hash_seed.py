"""Starts a command again with a known PYTHONHASHSEED, which orders its sets of strings."""

from __future__ import annotations

import os
import re

from quorate.support.launch import start_again

from .interrupts import is_quorate_command


def first_seed(*wanted: object) -> str:
    """The first of some values that Python takes as a seed; empty if there is none."""
    numbers = (one for one in map(str, wanted) if re.fullmatch(r"[0-9]{1,10}", one))
    return next((one for one in numbers if int(one) < 1 << 32), "")


def with_hash_seed(*wanted: object) -> None:
    """Replace the process of the command, unless it has the first valid one of the seeds."""
    seed = first_seed(*wanted)
    if seed and is_quorate_command() and os.environ.get("PYTHONHASHSEED") != seed:
        start_again(seed)

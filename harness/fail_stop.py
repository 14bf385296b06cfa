"""Lets a test survive code that ends its own process when it is asked for something wrong."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import NoReturn

_ENDINGS = "_exit", "abort"


@contextmanager
def surviving_exits() -> Iterator[None]:
    """Within it, `os._exit` and `os.abort` raise SystemExit for the code in this process."""
    process = os.getpid()
    originals = {name: getattr(os, name) for name in _ENDINGS}

    def stand_in(original: Callable[..., NoReturn]) -> Callable[..., NoReturn]:
        def end(*status: int) -> NoReturn:
            is_ours = sys._getframe(1).f_globals["__name__"].startswith("quorate.support.")
            if is_ours or os.getpid() != process:
                original(*status)
            raise SystemExit(*status)

        return end

    for name, original in originals.items():
        setattr(os, name, stand_in(original))
    try:
        yield
    finally:
        for name, original in originals.items():
            setattr(os, name, original)

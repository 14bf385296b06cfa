"""Lets a test survive code that ends its own process when it is asked for something wrong."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import NoReturn

from quorate.language.base.attributes import replaced


@contextmanager
def surviving_exits() -> Iterator[None]:
    """Within it, `os._exit` and `os.abort` raise SystemExit for the code in this process."""
    process = os.getpid()

    def stand_in(original: Callable[..., NoReturn]) -> Callable[..., NoReturn]:
        def end(*status: int) -> NoReturn:
            is_ours = sys._getframe(1).f_globals["__name__"].startswith("quorate.support.")
            if is_ours or os.getpid() != process:
                original(*status)
            raise SystemExit(*status)

        return end

    with replaced(os, "_exit", stand_in(os._exit)), replaced(os, "abort", stand_in(os.abort)):
        yield

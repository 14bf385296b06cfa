"""Calls of `logging`, which a check treats like `print`."""

from __future__ import annotations

import contextlib
import logging
import sys
from collections.abc import Iterator
from typing import Any

LEVELS = "debug", "info", "warning", "error", "critical", "exception"
LOGGERS = logging.Logger, logging.RootLogger


def logs(function: Any, name: str) -> bool:
    """True for the function of this name of the module `logging`, or the method of a logger."""
    if name not in LEVELS:
        return False
    if type(getattr(function, "__self__", None)) in LOGGERS:
        return getattr(function, "__func__", None) is getattr(logging.Logger, name)
    return function is getattr(logging, name)


@contextlib.contextmanager
def printing() -> Iterator[None]:
    """Within it, every logger prints its messages, whatever their level, and no handler runs."""

    def handle(_: object, record: logging.LogRecord) -> None:
        try:
            line = record.getMessage()
        except Exception as error:  # noqa: BLE001 - listening never changes a step
            line = f"print raises {error!r}"
        sys.stdout.write(f"{line}\n")

    with contextlib.ExitStack() as stack:
        for name, method in {"isEnabledFor": lambda *_: True, "handle": handle}.items():
            stack.callback(setattr, logging.Logger, name, getattr(logging.Logger, name))
            setattr(logging.Logger, name, method)
        yield

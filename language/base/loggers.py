"""Calls of `logging`, which a check treats like `print`."""

from __future__ import annotations

import logging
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


class Line:
    """The text of a call, which is only formatted when it is shown."""

    def __init__(self, message: object, args: tuple[object, ...]) -> None:
        self.message, self.args = message, args

    def __str__(self) -> str:
        return logging.LogRecord("", 0, "", 0, self.message, self.args, None).getMessage()

"""`Print` and `PrintT`, for a caller that wants their lines."""

from __future__ import annotations

import math

from quorate.language.machine import Printer

from ...core.order import ValueOrder
from ...core.printing import shown
from ...core.values import Value
from .failures import TooLarge
from .functions import LazyFunction
from .lazy import Lazy, size_of, whole
from .primitives import Primitive


def printing_primitives(printer: Printer, order: ValueOrder) -> dict[str, Primitive]:
    """The two primitives. Unlike the silent ones, they build a value, and so meet its errors."""

    def text(value: Value) -> str:
        members = value.domain if isinstance(value, LazyFunction) else value
        try:
            if isinstance(value, Lazy) and size_of(members) == math.inf:
                return "(an infinite value)"
            return shown(whole(value), order)
        except TooLarge:
            return "(a value that is too large to print)"

    def print_both(value: Value, result: Value) -> Value:
        printer.write(f"{text(value)}  {text(result)}")
        return result

    def print_one(value: Value) -> bool:
        printer.write(text(value))
        return True

    return {
        "Print": Primitive(print_both, Lazy, range(2)),
        "PrintT": Primitive(print_one, bool, range(1)),
    }

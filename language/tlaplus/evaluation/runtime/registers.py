"""The values of `TLCGet` and `TLCSet`, which are outside the state."""

from __future__ import annotations

import time
from collections.abc import Mapping
from contextlib import AbstractContextManager

from quorate.language.base.attributes import replaced

from ...core.values import TRUE, Function, Value, function_of
from ...library.index import ALL_NAMED_REGISTERS, ALL_REGISTERS, FRESH, NAMED_REGISTER
from .failures import Failure, expected

BEFORE_SEARCH = {"diameter": 1, "distinct": 0, "generated": 0, "queue": 0}


class Registers:
    """The registers of a module, and the named `figures` that a search shows to it."""

    def __init__(self) -> None:
        self._values: dict[Value, Value] = {}
        self._initial: dict[Value, Value] = {}
        self._start = time.monotonic()
        self.figures: Mapping[Value, Value] = BEFORE_SEARCH
        self.is_clock_running = True
        self.has_read_clock = False
        self.has_exited = False
        """True if TLC would have ended its search."""
        self.drawn: tuple[Value, int] = (), 0
        """The state and the action that is being tried in it, and the count of its draws."""

    def get(self, key: Value, default: Value = None) -> Value:
        """`TLCGet`, or with a default, `TLCGetOrDefault`."""
        if key == "duration":
            self.has_read_clock = self.is_clock_running
            return self._seconds()
        if key == "stats":
            names = (*BEFORE_SEARCH, "traces")
            figures = {name: self.figures[name] for name in names if name in self.figures}
            return Function(figures, duration=self._seconds(), worker=0)
        if key in (ALL_REGISTERS, ALL_NAMED_REGISTERS):
            kind = int if key == ALL_REGISTERS else str
            pairs = self._values.items()
            return function_of({name: (value,) for name, value in pairs if type(name) is kind})
        value = self._values.get(key, self.figures.get(key, default))
        if value is None:
            raise Failure("TLCGet({}) has no value here", key)
        return value

    def fresh(self, salt: Value) -> Value:
        """`FRESH`. Its figure has the choices of the step, or None for a salt that stays."""
        self.drawn = self.drawn[0], self.drawn[1] + 1
        choices = self.figures.get(FRESH, ())
        return salt if choices is None else (salt, self.drawn, choices)

    def _seconds(self) -> int:
        return int(time.monotonic() - self._start) if self.is_clock_running else 0

    def set(self, key: Value, value: Value) -> bool:
        """`TLCSet`."""
        if key == "exit":
            self.has_exited |= value is TRUE
            return True
        is_named = type(key) is str and key.startswith(NAMED_REGISTER)
        if not is_named and (type(key) is not int or key < 0):
            raise expected("the number of a register", key)
        self._values[key] = value
        return True

    def keep_as_initial(self) -> None:
        """Let each search start with the present values."""
        self._initial = dict(self._values)

    def restart(self) -> None:
        """Forget what earlier searches have set."""
        self._values = dict(self._initial)
        self._start = time.monotonic()
        self.figures = BEFORE_SEARCH
        self.has_read_clock = False
        self.has_exited = False

    def showing(self, figures: Mapping[Value, Value]) -> AbstractContextManager[None]:
        """Give values to some names within a block."""
        return replaced(self, "figures", {**self.figures, **figures})

    def apart(self) -> AbstractContextManager[None]:
        """Let a block start with the initial values, and forget what it sets."""
        return replaced(self, "_values", dict(self._initial))

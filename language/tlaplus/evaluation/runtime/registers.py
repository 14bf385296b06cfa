"""The values of `TLCGet` and `TLCSet`, which are outside the state."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import contextmanager

from ...core.values import TRUE, Value
from .failures import Failure, expected


class Registers:
    """The numbered registers of a module, and the named figures that a search shows to it."""

    def __init__(self) -> None:
        self._values: dict[Value, Value] = {}
        self._initial: dict[Value, Value] = {}
        self._figures: Mapping[Value, Value] = {}
        self.has_exited = False
        """True if TLC would have ended its search. Ours goes on."""

    def get(self, key: Value) -> Value:
        """`TLCGet`."""
        value = self._values.get(key, self._figures.get(key))
        if value is None:
            raise Failure("TLCGet({}) has no value here", key)
        return value

    def set(self, key: Value, value: Value) -> bool:
        """`TLCSet`."""
        if key == "exit":
            self.has_exited |= value is TRUE
            return True
        if type(key) is not int or key < 0:
            raise expected("the number of a register", key)
        self._values[key] = value
        return True

    def keep_as_initial(self) -> None:
        """Let each search start with the present values."""
        self._initial = dict(self._values)

    def restart(self) -> None:
        """Forget what earlier searches have set."""
        self._values = dict(self._initial)
        self.has_exited = False

    @contextmanager
    def showing(self, figures: Mapping[Value, Value]) -> Iterator[None]:
        """Give values to some names within a block."""
        self._figures = figures
        try:
            yield
        finally:
            self._figures = {}

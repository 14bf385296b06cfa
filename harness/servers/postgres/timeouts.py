"""A session's timeouts. The server keeps them, but eleven days longer, so that they never end.

Thus its own rules hold for `SET LOCAL`, savepoints and defaults. The relay reads the values back,
and applies them in virtual time.
"""

from __future__ import annotations

import math
import re
from collections.abc import Callable
from dataclasses import dataclass

from . import messages, sql
from .backend import Backend
from .messages import HEADER

STATEMENT = "statement_timeout"
DEADLOCK = "deadlock_timeout"
LOCK = "lock_timeout"
IDLE_IN_TRANSACTION = "idle_in_transaction_session_timeout"
IDLE = "idle_session_timeout"
TRANSACTION = "transaction_timeout"

ERRORS = {
    STATEMENT: ("57014", "canceling statement due to statement timeout"),
    DEADLOCK: ("40P01", "deadlock detected"),
    LOCK: ("55P03", "canceling statement due to lock timeout"),
    IDLE_IN_TRANSACTION: ("25P03", "terminating connection due to idle-in-transaction timeout"),
    IDLE: ("57P05", "terminating connection due to idle-session timeout"),
    TRANSACTION: ("25P04", "terminating connection due to transaction timeout"),
}
"""The SQLSTATE and the message with which each ends."""
FATAL = IDLE_IN_TRANSACTION, IDLE, TRANSACTION

_EXTENDED = STATEMENT, LOCK, *FATAL  # Only a superuser may set deadlock_timeout.
_EXTENSION = 1_000_000_007  # milliseconds
_UNITS = {"d": 86_400_000, "h": 3_600_000, "min": 60_000, "s": 1000, "ms": 1}
_DURATION = re.compile(r"'?((?:0|[1-9]\d{0,9})(?:\.\d*)?)\s*(d|h|min|s|ms)?'?")
_SET = re.compile(r'\s*set\s+(?:(?:local|session)\s+)?"?(\w+)"?\s*(?:=|to\b)\s*')


def _milliseconds(text: str) -> int:
    found = _DURATION.fullmatch(text)
    return round(float(found[1]) * _UNITS[found[2] or "ms"]) if found else 0


def _as_shown(milliseconds: int) -> bytes:
    unit = next(unit for unit, size in _UNITS.items() if milliseconds % size == 0)
    return f"{milliseconds // _UNITS[unit]}{unit}".encode()


@dataclass(frozen=True)
class Assignment:
    """A `SET` of a timeout, and the edit that extends it."""

    name: str
    milliseconds: int
    edit: sql.Edit


def assignment(text: str, command: sql.Command) -> Assignment | None:
    """The timeout that a command of a text turns on."""
    found = _SET.match(command.code)
    if not found or found[1] not in _EXTENDED:
        return None
    start = command.start + found.end()
    value = _milliseconds(text[start : command.end])
    if not 0 < value < _EXTENSION:
        return None
    return Assignment(found[1], value, (start, command.end, f" {value + _EXTENSION}"))


class Timeouts:
    """The values in milliseconds. `ask` runs statements that the client does not notice."""

    def __init__(self, backend: Backend, ask: Callable[..., list[list[str]]]) -> None:
        if not backend.timeouts:
            listed = ", ".join(f"current_setting('{name}', true)" for name in ERRORS)
            known = zip(ERRORS, ask(f"SELECT {listed}")[0], strict=True)
            backend.timeouts = {name: _milliseconds(text) for name, text in known if text}
        self._ask = ask
        self.values = dict(backend.timeouts)
        self.are_used = False
        self._extended: set[int] = set()
        self.are_local = False
        """True if the end of the transaction or of a savepoint may change them."""
        self._extend("SESSION")

    def seconds(self, name: str) -> float:
        """The length of a timeout. It is infinite if the timeout is off."""
        return self.values.get(name, 0) / 1000 or math.inf

    def expect(self, assignment: Assignment) -> None:
        """Note a `SET` that is on its way. A later statement of the same query may wait."""
        if assignment.name in self.values:
            self.values[assignment.name] = assignment.milliseconds
            self._extended.add(assignment.milliseconds)

    def read(self, *, is_in_transaction: bool) -> None:
        """Ask for the values. Unlike SELECT, SHOW takes no snapshot."""
        shown = self._ask(*(f"SHOW {name}" for name in self.values))
        for name, (text,) in zip(self.values, shown, strict=True):
            self.values[name] = _milliseconds(text)
        self.are_used = True
        self.are_local = is_in_transaction
        self._extend("LOCAL" if is_in_transaction else "SESSION")

    def _extend(self, scope: str) -> None:
        statements = []
        for name in _EXTENDED:
            value = self.values.get(name, 0)
            if value - _EXTENSION in self._extended:
                self.values[name] -= _EXTENSION
            elif 0 < value < _EXTENSION:
                self._extended.add(value)
                statements.append(f"SET {scope} {name} = {value + _EXTENSION}")
        self.are_used |= any(map(self.values.get, _EXTENDED))
        if statements:
            self._ask(*statements)

    def restored(self, row: bytes) -> bytes:
        """A DataRow that shows the program's values in place of the extended ones."""
        own = {}
        for value in self._extended:
            own[_as_shown(value + _EXTENSION)] = _as_shown(value)
            own[b"%d" % (value + _EXTENSION)] = b"%d" % value
        cells = messages.values(row, HEADER)
        return messages.data_row([cell and own.get(cell, cell) for cell in cells])

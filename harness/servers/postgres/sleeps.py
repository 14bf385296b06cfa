"""Turns `pg_sleep` into a wait for two advisory locks, which the monitor opens in virtual time.

The two work as an airlock, so that a statement which sleeps again stops again. While it waits, the
sleeper shows its seconds, and the place of its statement in the query, as its `application_name`.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from . import sql

_OUTER = 0x51554F01
_INNER = 0x51554F02
_SLEEP = re.compile(r"\bpg_sleep(_for)?\s*\(")
_BEFORE = (
    "0 * length(concat(set_config('quorate.name', current_setting('application_name'), true), "
    "set_config('application_name', "
)
_PASSAGE = "".join(
    f"pg_advisory_{action}_shared({door}, pg_backend_pid()), "
    for door in (_OUTER, _INNER)
    for action in ("lock", "unlock")
)
_AFTER = (
    f", true), {_PASSAGE}set_config('application_name', current_setting('quorate.name'), true)))"
)


def edits(command: sql.Command) -> Iterator[sql.Edit]:
    """The changes to a statement's sleeps. Text that the server stores is left alone."""
    if command.verb not in sql.PLAIN:
        return
    for found in _SLEEP.finditer(command.code):
        start = command.start + found.end()
        end = command.start + sql.closing_parenthesis(command.code, found.end() - 1)
        after = f"::text || ' {command.start}'{_AFTER}"
        if found[1]:
            yield start, start, f"interval '0' * {_BEFORE}extract(epoch FROM ("
            yield end, end, f")::interval){after}"
        else:
            yield start, start, f"{_BEFORE}("
            yield end, end, f")::float8{after}"


def closing(pid: int) -> str:
    """The monitor's statement that makes the sleeps of a backend wait."""
    return f"SELECT pg_advisory_lock({_OUTER}, {pid})"


def waking(pid: int) -> str:
    """The monitor's statement that ends one sleep."""
    return (
        f"SELECT pg_advisory_lock({_INNER}, {pid}), pg_advisory_unlock({_OUTER}, {pid}), "
        f"pg_advisory_lock({_OUTER}, {pid}), pg_advisory_unlock({_INNER}, {pid})"
    )

"""Finds what a piece of SQL does with time, chance and the server's counters."""

from __future__ import annotations

import re
from dataclasses import dataclass, field

from .stand_ins import REPLACED, UUID_FUNCTIONS, outside_definitions, reading_at
from .tokens import Phrase, body, phrases

SEEDED = frozenset({"random", "random_normal", "array_shuffle", "array_sample"}) | UUID_FUNCTIONS
"""The functions that follow the session's seed."""
_DECIDING = frozenset(
    {"timeofday", "pg_xact_commit_timestamp", "pg_postmaster_start_time", "pg_stat_activity"}
    | {"pg_snapshot_xmin", "txid_snapshot_xmin"}  # Any transaction on the server holds them back.
)
_VARYING = frozenset(
    {"txid_current", "pg_current_xact_id", "txid_current_snapshot", "pg_current_snapshot", "xmin"}
    | {"pg_backend_pid", "pg_current_wal_lsn", "gen_random_bytes", "gen_salt"}
    | {"uuid_generate_v1", "uuid_generate_v1mc", "uuidv7"}
)
_DATES = frozenset({"'now'", "'today'", "'tomorrow'", "'yesterday'"})
DATE_PARAMETER = re.compile(rb"\0\0\0.(now|today|tomorrow|yesterday)\b", re.IGNORECASE)
"""Finds these words, after their length, among the values of a Bind message."""
_CALENDAR_FIELD = re.compile(
    r"\b(current_date|current_time|localtime|date_trunc|date_bin|to_char)\b|\bdate \("
    r"|(::|\bas) (date|time|timetz)\b|\b(extract|date_part) \( (?!'?epoch)"
)
LATE_TIME = "the time after COMMIT, ROLLBACK or RESET ALL within one request"
_TYPES = frozenset({"timestamp", "timestamptz", "date", "time", "timetz", "zone"})
_COMPARING = frozenset({"<", ">", "<=", ">=", "-", "@>", "<@", "between", "overlaps", "age"})
_QUOTING_CODE = frozenset({"execute", "function", "procedure"})
_CLOCK_CALL = re.compile(r"\b(now|\w+_timestamp)\(\)|\b(current_(date|time)|localtime)(stamp)?\b")
_TRANSACTION_START = frozenset({"now", "transaction_timestamp", "current_timestamp"})
_ENDING = frozenset({"commit", "rollback", "abort"})
NOTABLE = frozenset(
    {*REPLACED, *SEEDED, *_DECIDING, *_VARYING, *_ENDING, "age", "tablesample", "setseed"}
    | {date.strip("'") for date in _DATES}
)
"""SQL without any of these words has nothing to find but its use of columns."""


@dataclass
class Usage:
    """The findings. Columns and tables are known by their bare names in lower case."""

    names: set[str] = field(default_factory=set)
    compared: set[str] = field(default_factory=set)
    fetched: set[str] = field(default_factory=set)
    ordered: set[str] = field(default_factory=set)
    assigned: set[str] = field(default_factory=set)
    readings: set[tuple[str, str]] = field(default_factory=set)
    """The calls that have stand-ins, each with the column of NEW that it fills, if any."""
    deciding: set[str] = field(default_factory=set)
    """Uncontrolled things that can turn a verdict."""
    varying: set[str] = field(default_factory=set)
    """Uncontrolled values that programs only use to tell things apart."""
    reads_calendar: bool = False
    """True if it takes the day or the hour from the clock, and not only a span of time."""
    ends_transaction: bool = False
    outdates_settings: bool = False
    late_names: set[str] = field(default_factory=set)
    """Those that follow the statement which outdates the settings."""


def usage_of(sql: str, *, with_definitions: bool = True) -> Usage:
    """Read some statements, and the bodies of functions in them."""
    usage = Usage()
    _read(sql, usage, with_definitions=with_definitions)
    if "tablesample" in usage.names and "repeatable" not in usage.names:
        usage.deciding.add("TABLESAMPLE")
    usage.deciding |= usage.names & _DECIDING
    usage.varying |= usage.names & _VARYING
    return usage


def _read(sql: str, usage: Usage, *, with_definitions: bool) -> None:
    parsed = phrases(sql)
    if not with_definitions:
        parsed = [*outside_definitions(parsed)]
    words = {token.name for phrase in parsed for token in phrase.tokens}
    usage.names |= words
    for phrase in parsed:
        _read_phrase(phrase, usage)
        for index, token in enumerate(phrase.tokens):
            if code := body(sql, phrase, index):
                _read(code, usage, with_definitions=with_definitions)
            elif token.text in _DATES and _is_date(phrase, index):
                usage.deciding.add(f"the real time of {token.text}")
            elif token.text == "age" and _has_one_argument(phrase, index):
                usage.deciding.add("the real date of age()")
            elif token.is_string and _CLOCK_CALL.search(token.text):
                is_code = words & _QUOTING_CODE or phrase.text(index - 1) == "do"
                if is_code or token.text == "'now()'":
                    usage.deciding.add("the real time in quoted SQL")


def _read_phrase(phrase: Phrase, usage: Usage) -> None:
    names = [token.name for token in phrase.tokens]
    calls = {found.name for index in range(len(names)) if (found := reading_at(phrase, index))}
    is_statement = names[0] in (";", "begin", "then", "else")
    fills_row = is_statement and names[1:3] == ["new", "."] and phrase.text(4) in ("=", ":=")
    usage.readings |= {(call, names[3] if fills_row else "") for call in calls}
    reads_clock = bool(calls - UUID_FUNCTIONS)
    usage.reads_calendar |= reads_clock and bool(_CALENDAR_FIELD.search(" ".join(names)))
    if "statement_timestamp" in calls and calls & _TRANSACTION_START:
        usage.deciding.add("the time between the starts of a transaction and of its statement")
    if usage.outdates_settings:
        usage.late_names.update(names)
        usage.deciding.update([LATE_TIME] if reads_clock else [])
    is_ending = is_statement and phrase.text(1) in _ENDING
    usage.ends_transaction |= is_ending and "to" not in names
    usage.outdates_settings |= is_ending or names[1:] == ["reset", "all"]
    if phrase.clause in ("select", "returning"):
        usage.fetched.update(names)
    if phrase.clause == "order":
        usage.ordered.update(names)
    if phrase.clause in ("set", "insert"):
        usage.assigned.update(names)
    is_condition = names[0] in ("where", "on", "having", "and", "or", "when")
    if _COMPARING.intersection(names) or (reads_clock and is_condition):
        usage.compared.update(names)


def _is_date(phrase: Phrase, index: int) -> bool:
    """True if a string is likely to be read as a date. Only the server knows for certain."""
    is_typed = phrase.text(index - 1) in _TYPES | _COMPARING
    if phrase.text(index + 1) in ("::", "as"):
        return is_typed or not _TYPES.isdisjoint(map(phrase.text, range(index + 2, index + 6)))
    return is_typed or phrase.text(index) == "'now'"


def _has_one_argument(phrase: Phrase, index: int) -> bool:
    depth = 0
    for token in phrase.tokens[index + 1 :]:
        depth += {"(": 1, ")": -1}.get(token.text, 0)
        if depth <= 0 or (depth == 1 and token.text == ","):
            return depth == 0 and token.text == ")"
    return False

"""Replaces the calls that read the server's clock, or make a random UUID.

A stand-in is `CAST(CASE WHEN is_set THEN ours ELSE original END AS type)`. That form is allowed
wherever a function is, and has the original's column name and volatility. It needs no object in the
database, and a connection outside a run gets the original.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import lru_cache

from ..sql import Edit
from .tokens import Phrase, body, phrases

TIME = "quorate.time"
"""The setting with the start of the transaction, and the start and the end of the statement."""
TICKS = "quorate.ticks"
"""The setting with the microseconds by which `clock_timestamp()` may still advance."""
SALT = "quorate.salt"
"""The setting that keeps UUIDs apart if the program repeats a seed of its own."""

_SETTING = f"current_setting('{TIME}', true)"
_SECONDS = f"NULLIF(split_part({_SETTING}, ' ', {{}}), '')::float8"
_TRANSACTION = f"to_timestamp({_SECONDS.format(1)})"
_STATEMENT = f"to_timestamp({_SECONDS.format(2)})"
_COUNT = f"GREATEST(concat('0', current_setting('{TICKS}', true))::int - 1, 0)"
_TICK = f"set_config('{TICKS}', {_COUNT}::text, false)::int"
_TICKING = f"to_timestamp({_SECONDS.format(3)}) - {_TICK} * interval '1 us'"
_IN_PARALLEL = re.compile(r"\bparallel\s+(safe|restricted)\b", re.IGNORECASE)
"""Such a function may change no setting, and so its clock stands still."""
_DIGITS = f"md5(concat(random(), random(), current_setting('{SALT}', true)))"
_UUID = f"overlay(overlay({_DIGITS} PLACING '4' FROM 13) PLACING '8' FROM 17)"
UUID_FUNCTIONS = frozenset({"gen_random_uuid", "uuid_generate_v4", "uuidv4"})
_FUNCTIONS = {
    "now": (_TRANSACTION, "timestamptz"),
    "transaction_timestamp": (_TRANSACTION, "timestamptz"),
    "statement_timestamp": (_STATEMENT, "timestamptz"),
    "clock_timestamp": (_TICKING, "timestamptz"),
} | dict.fromkeys(UUID_FUNCTIONS, (_UUID, "uuid"))
_KEYWORDS = {
    "current_timestamp": (_TRANSACTION, "timestamptz"),
    "current_date": (_TRANSACTION, "date"),
    "current_time": (_TRANSACTION, "timetz"),
    "localtimestamp": (_TRANSACTION, "timestamp"),
    "localtime": (_TRANSACTION, "time"),
}
REPLACED = _FUNCTIONS | _KEYWORDS
_MENTION = re.compile("|".join(REPLACED))
_BEFORE_A_NAME = frozenset({"as", ".", "function", "procedure", "routine", "exists", "call"})
_OTHER_LANGUAGE = re.compile(r"\blanguage\s+'?pl(?!pgsql)", re.IGNORECASE)
_TABLE_OPTIONS = frozenset({"global", "local", "temp", "temporary", "unlogged"})


@dataclass(frozen=True)
class Reading:
    """A call that has a stand-in, by its first and last token in a phrase."""

    name: str
    first: int
    last: int
    precision: str = ""


@dataclass(frozen=True)
class Rewriting:
    """The rules for one database.

    Unless it `is_ours`, definitions stay as they are. The functions in `shadowed` are the user's.
    `stamped` has the tables and columns into which the schema writes the real time.
    """

    is_ours: bool
    shadowed: frozenset[str] = frozenset()
    stamped: frozenset[tuple[str, str]] = frozenset()


def reading_at(phrase: Phrase, index: int) -> Reading | None:
    """The call whose name is a given token."""
    name = phrase.tokens[index].name
    if name not in REPLACED:
        return None
    following = "".join(map(phrase.text, range(index + 1, index + 4)))
    if phrase.text(index) in _KEYWORDS:
        if _is_a_name(phrase, index):
            return None
        has_precision = following.startswith("(") and following.endswith(")")
        found = Reading(name, index, index)
        if has_precision:
            found = Reading(name, index, index + 3, following)
    elif name in _FUNCTIONS and following.startswith("()"):
        is_standard = name in UUID_FUNCTIONS or phrase.text(index - 2).strip('"') == "pg_catalog"
        is_qualified = phrase.text(index - 1) == "." and is_standard
        found = Reading(name, index - 2 if is_qualified else index, index + 2)
    else:
        return None
    return None if phrase.text(found.first - 1) in _BEFORE_A_NAME else found


def _is_a_name(phrase: Phrase, index: int) -> bool:
    """True if a keyword is a column's label without AS, or a variable that PL/pgSQL sets."""
    before = phrase.text(index - 1)
    if before in (";", "declare", "begin", "into", "strict") or phrase.text(index + 1) == ":=":
        return True
    follows_value = before.isdigit() or before.endswith(("'", '"', ")", "]"))
    return follows_value and phrase.clause in ("select", "returning")


def stand_ins(sql: str, rules: Rewriting) -> list[Edit]:
    """The edits that give statements their stand-ins."""
    if not _MENTION.search(sql.lower()):
        return []
    return _edits(sql, rules, may_tick=not _IN_PARALLEL.search(sql))


@lru_cache(maxsize=1024)
def _edits(sql: str, rules: Rewriting, *, may_tick: bool) -> list[Edit]:
    parsed = phrases(sql)
    names = {token.name for phrase in parsed for token in phrase.tokens}
    stamped = {column for table, column in rules.stamped if table in names}
    edits: list[Edit] = []
    for phrase in parsed if rules.is_ours else outside_definitions(parsed):
        for index, token in enumerate(phrase.tokens):
            if (code := body(sql, phrase, index)) and not _OTHER_LANGUAGE.search(sql):
                at = token.start + len(token.tag)
                inner = _edits(code, rules, may_tick=may_tick)
                edits += [(at + start, at + end, text) for start, end, text in inner]
            elif (reading := reading_at(phrase, index)) and reading.name not in rules.shadowed:
                start = phrase.tokens[reading.first].start
                end = phrase.tokens[reading.last].end
                text = _stand_in(sql[start:end], reading, phrase, stamped)
                edits.append((start, end, text if may_tick else text.replace(_TICK, _COUNT)))
    return edits


def _stand_in(original: str, reading: Reading, phrase: Phrase, stamped: set[str]) -> str:
    value, kind = REPLACED[reading.name]
    if stamped and value != _UUID and any(token.name in stamped for token in phrase.tokens):
        value = f"GREATEST({value}, now())"  # A row that was just stamped is not in the future.
    kind += reading.precision
    return f" CAST(CASE WHEN {_SETTING} <> '' THEN ({value})::{kind} ELSE {original} END AS {kind})"


def outside_definitions(parsed: list[Phrase]) -> Iterator[Phrase]:
    """The phrases that the server evaluates, and does not store."""
    is_stored = False
    makes_table = False
    for phrase in parsed:
        words = [token.text for token in phrase.tokens if token.text not in _TABLE_OPTIONS]
        if is_stored and words[:2] == ["begin", "atomic"]:  # Its semicolons end nothing.
            return
        if words[0] == ";" and not phrase.depth:
            is_stored = False
        if "create" in words or "alter" in words:
            is_stored = True
            makes_table = words[1:3] == ["create", "table"]
        elif makes_table and words[0] == "select":
            is_stored = False
        if not is_stored:
            yield phrase

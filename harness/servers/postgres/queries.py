"""The facts that the relay reads from the text of a query, or of the functions that it calls."""

from __future__ import annotations

import re
from dataclasses import dataclass
from enum import Enum
from functools import cached_property, lru_cache

from . import display, known, sleeps, sql, timeouts

_CALL = re.compile(r'(\binto\s+[\w".]+)|("[^"(]++"|(?<![\w$])[\w$]++)\s*\(')
_BUILT_IN = re.compile(
    "all|and|any|as|cast|coalesce|conflict|count|exists|from|in|join|max|min|not|now|on|or|over"
    "|select|sum|using|values|where"
)
_UNNOTICED = {"begin", "start", "deallocate"}
_CACHED = 10_000  # letters


class Trait(Enum):
    """Something that a text may do. In procedural code strings count too: they can be executed."""

    READS = r"\b(select|perform|merge|using)\b|\bset\b[^;]*?\bfrom\b"
    """It reads other rows than those that it changes."""
    SCANS = r"\bfrom\b"
    WRITES = r"\b(insert|merge)\s+into\b|\bdelete\s+from\b|\bupdate\s[^;]*?\bset\b"
    COMMITS = r"\b(commit|rollback)\b"
    ENDS_PIPELINE = r"^\s*(commit|end|rollback|abort|vacuum)\b|\b(re)?index\b.*\bconcurrently\b"
    """The server treats the next statement of its pipeline as a first one."""
    LISTENS = r"\blisten\s"
    NOTIFIES = r"\bpg_notify\b|\bnotify\s+[\w\"]+\s*[,;]"
    SIGNALS = r"\bpg_(terminate|cancel)_backend\b"
    SLEEPS = r"\bpg_sleep(_for|_until)?\s*\("
    NAMES_TIMEOUT = (
        r"(lock|statement|session|transaction)_timeout|\bpg_settings\b|\bshow\s+all\b"
        r"|\bcurrent_setting\s*\(\s*+[^']"
    )
    NAMES_LOCK_TIMEOUT = r"\block_timeout"
    COMPUTES_WITH_TIMEOUT = r"(\block|statement|session|transaction)_timeout'\s*\)\s*(::|[=<>!])"
    TRIES_LOCK = r"\bskip\s+locked\b|\bpg_try_advisory|\block_not_available\b"
    LOCKS = r"\bfor\s+((no\s+)?key\s+)?(update|share)\b|advisory_xact_lock"
    """It takes a lock that lasts until its commit."""
    PREPARES = r"\bprepare\s+transaction\b"
    ELUDES_PROBE = r"\W(commit|rollback|create|alter|drop|grant|revoke|execute)\b"
    """As a procedure, it may make changes of which no lock is left when it ends."""
    SEEDS = r"(^|;)\s*set\s+((local|session)\s+)?seed\b"
    RESETS = r"\b(reset|discard)\s+all\b"
    CATCHES = (
        r"\b(when|or)\s+(others|deadlock_detected|transaction_rollback|lock_not_available"
        r"|object_not_in_prerequisite_state|query_canceled|sqlstate\s+'+(40|55|57))"
    )
    HOLDS = r"advisory_lock|\btemp(orary)?\b|\bpg_temp\b"
    """Its session has something that others can notice outside a transaction."""
    OUTLASTS_DISCARD = (
        r"\bset\s+((local|session)\s+)?[\w\"]+\.|\bset_config\s*\(\s*+(?!'\w+'|\$\d)"
        r"|\bsetseed\b|\bset\s+seed\b|\bload\s+'|\bdblink_connect"
    )
    """Above all a setting of its own, which stays defined and empty."""
    SETS_BY_PARAMETER = r"\bset_config\s*\(\s*\$\d"
    SETS_UNKNOWN = known.UNKNOWN_SETTING
    CHANGES_LOGINS = r"\b(alter|drop|create)\s+(role|user|database|system)\b"

    __hash__ = object.__hash__  # Enum's own is slow, and each round trip asks a dozen times.


_PATTERNS = [(trait, re.compile(trait.value)) for trait in Trait]


def traits_of(text: str) -> frozenset[Trait]:
    """All that a text may do."""
    lower = text.lower()
    return frozenset(trait for trait, pattern in _PATTERNS if pattern.search(lower))


def routine_name(name: str) -> str:
    """A function's name in the form that it has both in a masked text and in a plain one."""
    return re.sub(r"\W", "_", name.strip('"'))


def calls_in(code: str) -> frozenset[str]:
    """The names in a text of lower case that may be those of the user's functions."""
    return frozenset(
        routine_name(name)
        for _, name in _CALL.findall(code)
        if name and not _BUILT_IN.fullmatch(name)
    )


@dataclass(frozen=True, eq=False)
class Query:
    """The text of a Query or a Parse message."""

    text: str
    commands: tuple[sql.Command, ...]
    calls: frozenset[str]
    traits: frozenset[Trait]
    has_secret: bool
    sleep_edits: tuple[sql.Edit, ...]
    timeouts: tuple[timeouts.Assignment, ...]

    @cached_property
    def verbs(self) -> set[str]:
        """The first words of its commands."""
        return {command.verb for command in self.commands}

    @cached_property
    def is_unnoticed(self) -> bool:
        """True if it takes neither a lock nor a snapshot."""
        return bool(self.commands) and self.verbs <= _UNNOTICED

    @cached_property
    def edits(self) -> list[sql.Edit]:
        """The changes that take it off the server's clock."""
        return [*self.sleep_edits, *(assignment.edit for assignment in self.timeouts)]


def query_of(text: str) -> Query:
    """Read a query."""
    return _cached(text) if len(text) < _CACHED else _read(text)


def _read(text: str) -> Query:
    found = tuple(sql.commands(sql.masked(text)))
    executed = ";".join(_executed(text, command) for command in found)
    return Query(
        text=text,
        commands=found,
        calls=calls_in(executed),
        traits=traits_of(executed),
        has_secret=display.has_secret(text),
        sleep_edits=tuple(edit for command in found for edit in sleeps.edits(command)),
        timeouts=tuple(filter(None, (timeouts.assignment(text, command) for command in found))),
    )


def _executed(text: str, command: sql.Command) -> str:
    """The code of a command, with its strings only if they are more than data."""
    if command.verb == "do" or "set_config" in command.code or "_setting" in command.code:
        return text[command.start : command.end].lower()
    return command.code


_cached = lru_cache(maxsize=2048)(_read)

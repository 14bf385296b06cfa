"""All that the relay knows to be harmless, or has under control. Anything else is a doubt.

A harmless thing follows from the order of the requests, waits only for locks, and changes nothing
outside its session and its database.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from . import sql

CLIENT_MESSAGES = b"BCDEFHPQSXcdf"
SERVER_MESSAGES = b"123ACDEGHINSTVZcdnst"
TAGS = re.compile(
    "((CREATE|ALTER|DROP) (AGGREGATE|CAST|COLLATION|CONVERSION|DEFAULT PRIVILEGES|DOMAIN|FUNCTION"
    "|INDEX|LARGE OBJECT|MATERIALIZED VIEW|OPERATOR( CLASS| FAMILY)?|OWNED|POLICY|PROCEDURE"
    "|PUBLICATION|ROUTINE|RULE|SCHEMA|SEQUENCE|STATISTICS|TABLE( AS)?|TEXT SEARCH [A-Z]+|TRIGGER"
    "|TYPE|VIEW)|ANALYZE|BEGIN|CALL|CHECKPOINT|CLOSE CURSOR( ALL)?|CLUSTER|COMMENT|COPY|DELETE|DO"
    "|(COMMIT|ROLLBACK)( PREPARED)?|DEALLOCATE( ALL)?|DECLARE CURSOR|DISCARD [A-Z]+|EXPLAIN|FETCH"
    "|GRANT|INSERT|(UN)?LISTEN|LOCK TABLE|MERGE|MOVE|NOTIFY|PREPARE( TRANSACTION)?|REASSIGN OWNED"
    "|REFRESH MATERIALIZED VIEW|REINDEX|RELEASE|RESET|REVOKE|SAVEPOINT|SELECT|SET( CONSTRAINTS)?"
    r"|SHOW|START TRANSACTION|TRUNCATE TABLE|UPDATE|VACUUM)( \d+)*"
)
"""The kinds of statement, by the tags with which the server completes them."""
FUNCTIONS = re.compile(
    r"(curr|last|next|set)val|pg_(try_)?advisory_\w+|pg_sleep(_for|_until)?|set_config|setseed"
    r"|lo_(?!import|export)\w+|loread|lowrite|pg_notify|pg_listening_channels|pg_trigger_depth"
    r"|pg_(cancel|terminate)_backend|current_(schema|user)|(session|system)_user|version"
    r"|jsonb?_build_\w+|pg_partition_\w+|pg_get_keywords|pg_(client_encoding|is_in_recovery)"
    r"|getdatabaseencoding|get_current_ts_config|pg_sequence_last_value|pg_my_temp_schema"
)
"""Of the functions whose arguments do not decide their result, those that `clock/` leaves alone."""
SETTINGS = re.compile(
    r"(?!_pq_)\w+\.[\w.]+|(enable|log|lc|jit|geqo|default|transaction|tcp|parallel|temp)(_\w+)?"
    r"|(min|max)_parallel_\w+|\w+_(cost|mem|collapse_limit)|application_name|array_nulls|role|seed"
    r"|(lock|deadlock|statement|idle_session|idle_in_transaction_session)_timeout|bytea_output"
    r"|backslash_quote|check_function_bodies|client_(encoding|min_messages)|constraint_exclusion"
    r"|cursor_tuple_fraction|(date|interval)style|effective_\w+|escape_string_warning|timezone"
    r"|extra_float_digits|hash_mem_multiplier|password_encryption|plan_cache_mode|row_security"
    r"|quote_all_identifiers|search_path|session_(authorization|replication_role)|xml\w+"
    r"|standard_conforming_strings|synchronous_commit|transform_null_equals"
)
_SET = re.compile(
    r"""(?:^\s*set\s+(?:(?:local|session)\s+)?"?(?=[\w.]+"?\s*(?:=|to\b))"""
    r"""|\bset_config\s*\(\s*')([\w.]+)"""
)
UNKNOWN_SETTING = (
    rf"\bset_config\s*\(\s*+(?!\$\d|'\w+\.|'({SETTINGS.pattern})')"
    rf"|(^|;|\$|\b(begin|then|else|loop))\s*set\s+((local|session)\s+)?+"
    rf"(?!({SETTINGS.pattern})\b)\w+\s*(=|to\b)"
)
"""Finds a change of any other setting in the body of a function."""
_OPTION = re.compile(r"(?:-c\s*|--)([\w.-]+)=|(-\w)")


def unknown_in_command(tag: str, command: sql.Command, text: str) -> Iterator[str]:
    """The doubtful parts of a statement that has succeeded. `text` is that of its whole query."""
    if not TAGS.fullmatch(tag):
        yield f"the statement {tag}"
    if command.verb == "copy" and {"stdin", "stdout"}.isdisjoint(command.words):
        yield "COPY with a file or a program of the server"
    if command.verb == "set" or "set_config" in command.code:
        yield from _unknown_settings(_SET.findall(text[command.start : command.end].lower()))


def names_unknown_setting(text: str) -> bool:
    """True if `unknown_in_command` finds a setting in a query."""
    return any(_unknown_settings(_SET.findall(text.lower())))


def unknown_in_startup(parameters: dict[str, str]) -> Iterator[str]:
    """The doubtful parameters of a connection, apart from its user and database."""
    options = _OPTION.findall(parameters.get("options", ""))
    names = [name.replace("-", "_") or switch for name, switch in options]
    return _unknown_settings([*names, *sorted(parameters.keys() - {"options", "replication"})])


def _unknown_settings(names: list[str]) -> Iterator[str]:
    return (f"the setting {name}" for name in names if not SETTINGS.fullmatch(name.lower()))

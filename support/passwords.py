"""Masks the passwords of database servers in text for people.

Data that Quorate reads back, such as the states of a trace, must not pass through here. So a
password among a spec's values stays in a saved trace. Text that the code under test prints straight
to the terminal is not masked either. A weak password, such as `postgres`, is masked only in URLs
and connection strings.
"""

from __future__ import annotations

import os
import re

from .system import shared_memory

_MASK = "***"
_IN_URL = re.compile(
    r"""\b((?:postgres(?:ql)?|rediss?|unix)(?:\+\w+)?://[^\s:/"\\]*+:)(?!\d+[/,'])[^\s"\\<]+(?=@)"""
)
_SERVER = re.compile(r"\b(?:host|dbname)=|\b(?:postgres(?:ql)?|rediss?|unix)(?:\+\w+)?://")
# A value ends at a sign with which JSON or HTML may go on, so that these stay well formed.
_AS_PARAMETER = re.compile(
    r"""(password=(?:\\?"(?=\w)|('))?)(?(2)[^\n"'\\<&]+|[^\s"'\\<&,()\[\]]+)"""
)
_UNMISTAKABLE = re.compile(r"(?=.*[^\W\d_])(?:(?=.*[^A-Za-z_]).{7,}|.{16,})")

_own: set[str] = set()
_shared = shared_memory(1 << 16)
"""A password on each line. A worker learns it at a login, but its parent prints the report."""


def known() -> set[str]:
    """The passwords that were given to `hide`, in this process or in a related fork."""
    return _own.union(map(os.fsdecode, _shared_lines().splitlines()))


def _shared_lines() -> bytes:
    return _shared[: _shared.find(b"\0", 0)]


def hide(password: str | None) -> None:
    """Mask a password wherever it stands, unless it is a number or a short word, as `postgres`."""
    if not password:
        return
    _own.add(password)
    line = os.fsencode(password) + b"\n"
    lines = _shared_lines()
    end = len(lines) + len(line)
    if b"\n" + line not in b"\n" + lines and end < len(_shared):
        _shared[len(lines) : end] = line  # If two forks collide, the next login adds it again.


def without_passwords(text: str) -> str:
    """Mask passwords once a server is in use. Until then a URL is a value like any other."""
    return error_without_passwords(text) if _shared[0] or _own else text


def error_without_passwords(text: str) -> str:
    """Mask the passwords in URLs and connection strings, and those that were given to `hide`."""
    for password in sorted(known(), key=len, reverse=True):
        if password in text and _UNMISTAKABLE.fullmatch(password):
            text = text.replace(password, _MASK)
    if "://" in text:
        text = _IN_URL.sub(rf"\1{_MASK}", text)
    if "password=" in text:
        text = "\n".join(map(_without_parameter, text.split("\n")))
    return text


def _without_parameter(line: str) -> str:
    return _AS_PARAMETER.sub(rf"\1{_MASK}", line) if _SERVER.search(line) else line

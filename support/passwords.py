"""Masks the passwords of database servers in text that is shown or saved."""

from __future__ import annotations

import re

_MASK = "***"
_IN_URL = re.compile(
    r"""\b((?:postgres(?:ql)?|rediss?|unix)(?:\+\w+)?://[^\s:/"\\]*+:)(?!\d+/)[^\s"\\]+(?=@)"""
)
_SERVER = re.compile(r"\b(?:host|dbname)=|\b(?:postgres(?:ql)?|rediss?|unix)(?:\+\w+)?://")
# A value ends at a sign with which JSON or HTML may go on, so that these stay well formed.
_AS_PARAMETER = re.compile(
    r"""(password=(?:\\?"(?=\w)|('))?)(?(2)[^\n"'\\<&]+|[^\s"'\\<&,()\[\]]+)"""
)
_UNMISTAKABLE = re.compile(r"(?=.*[^\W\d_])(?:(?=.*[^A-Za-z_]).{7,}|.{16,})")

known: set[str] = set()
"""The passwords that this process has been told."""


def hide(password: str | None) -> None:
    """Mask a password wherever it stands, unless it is a number or a short word, as `postgres`."""
    if password:
        known.add(password)


def without_passwords(text: str) -> str:
    """Mask the passwords in URLs and connection strings, and those that were given to `hide`."""
    for password in [*known]:
        if password in text and _UNMISTAKABLE.fullmatch(password):
            text = text.replace(password, _MASK)
    if "://" in text:
        text = _IN_URL.sub(rf"\1{_MASK}", text)
    if "password=" in text:
        text = "\n".join(map(_without_parameter, text.split("\n")))
    return text


def _without_parameter(line: str) -> str:
    return _AS_PARAMETER.sub(rf"\1{_MASK}", line) if _SERVER.search(line) else line

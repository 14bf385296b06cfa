"""Reads the URL of a server. No message quotes it, since it may hold a password."""

from __future__ import annotations

import re
from collections.abc import Collection
from dataclasses import dataclass
from urllib.parse import parse_qsl, unquote, urlsplit

from quorate.support.errors import UsageError
from quorate.support.passwords import hide

from ..contract import Address

__tracebackhide__ = True  # pytest would show the pieces of a password that was misread.


@dataclass(frozen=True, repr=False)
class ServerUrl:
    """The decoded parts of a URL. Those that it lacks are empty."""

    scheme: str
    user: str
    password: str
    host: str
    port: int
    path: str
    options: dict[str, str]

    @classmethod
    def of(cls, url: str, schemes: Collection[str], example: str) -> ServerUrl:
        """Parse a URL, whose parts may also be given as options. Raises UsageError."""
        refusal = UsageError(
            f"the server has to be a URL with one host, such as {example}; "
            "in a password, write / as %2F, ? as %3F and # as %23"
        )
        if as_typed := re.search(r"://[^:/@]*:(?!\d+/)(.+)@", url):  # A refused URL has one too.
            hide(as_typed[1])
        try:
            parts = urlsplit(url)
            options = dict(parse_qsl(parts.query))
            port = int(options.pop("port", parts.port or 0))
        except ValueError:
            raise refusal from None
        host = options.pop("host", unquote(parts.hostname or ""))
        password = options.pop("password", unquote(parts.password or ""))
        hide(password)
        is_misread = "@" in parts.path or parts.fragment or re.search(r"[,\s]", host)
        if not parts.scheme or is_misread:
            raise refusal
        if parts.scheme.partition("+")[0] not in schemes:
            raise UsageError(f"the server's URL has to begin with {urlsplit(example).scheme}://")
        user = options.pop("user", unquote(parts.username or ""))
        return cls(parts.scheme, user, password, host, port, unquote(parts.path), options)


def address_text(address: Address) -> str:
    """An address as URLs and messages have it."""
    if isinstance(address, str):
        return address
    host, port = address
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"

"""Refuses addresses other than those of loopback: in a target's texts, and in its Python.

This catches mistakes, and is no sandbox. Nodes are not confined, and neither are a client's own
threads or its native code.
"""

from __future__ import annotations

import functools
import ipaddress
import re
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from quorate.support.errors import UsageError

_HOSTS = re.compile(
    r"""(?<!file)(?<!unix)(?<!sqlite)://(?:[^/@\s]*@)?([\w.-]+)(?![\w.{-]) # of a URL
    | \[([0-9a-f]*:[0-9a-f]*:[0-9a-f:.]*)\]                    # IPv6
    | (?<![\w./-])(\d{1,3}(?:\.\d{1,3}){3})(?![\w./-])         # IPv4, but no version in a path
    | (?<![\w./}-])((?:[a-z][\w-]*\.)+[a-z]+):(?:\d+\b|\{port) # a name with a port
    """,
    re.VERBOSE | re.IGNORECASE,
)
_LOOK_UPS = ("socket.getaddrinfo", "socket.gethostbyname", "socket.gethostbyaddr")
_SENDS = ("socket.connect", "socket.sendto", "socket.sendmsg")

_thread = threading.local()


class NonLoopbackAddress(UsageError):
    """An address that a fault run does not send to."""


def require_host(host: str, where: str) -> None:
    """Raise NonLoopbackAddress unless the host is this machine's loopback. No name is looked up."""
    try:
        allowed = ipaddress.ip_address(host).is_loopback
    except ValueError:
        allowed = host.lower() == "localhost"
    if not allowed:
        stays = "a fault run stays on 127.0.0.1"
        raise NonLoopbackAddress(f"{where}: {host!r} is not loopback: {stays}")


def require_loopback_text(text: str, where: str) -> None:
    """Raise NonLoopbackAddress if a command or a file names another host."""
    for found in _HOSTS.finditer(text):
        require_host(next(filter(None, found.groups())), where)


@contextmanager
def confined() -> Iterator[None]:
    """Make this thread's sockets raise NonLoopbackAddress before they send to another host."""
    _listen()
    _thread.confined = True
    try:
        yield
    finally:
        _thread.confined = False


@functools.cache
def _listen() -> None:
    sys.addaudithook(_audit)


def _audit(event: str, given: tuple[Any, ...]) -> None:
    if event.startswith("socket.") and getattr(_thread, "confined", False):
        sends = event in _SENDS and isinstance(given[1], tuple)
        host = given[1][0] if sends else given[0] if event in _LOOK_UPS else None
        if host is not None:
            require_host(host.decode() if isinstance(host, bytes) else str(host), "the client")

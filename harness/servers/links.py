"""Quorate's own sockets to real servers."""

from __future__ import annotations

import socket
from weakref import WeakSet

from quorate.support.system import register_at_fork

from .contract import Address

_CONNECTING = 10.0  # seconds
_links = WeakSet[socket.socket]()


def dial(address: Address) -> socket.socket:
    """Open a connection that blocks. A fork finds it closed."""
    if isinstance(address, str):
        link = socket.socket(socket.AF_UNIX)
        try:
            link.connect(address)
        except OSError:
            link.close()
            raise
    else:
        link = socket.create_connection(address, _CONNECTING)
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    link.settimeout(None)
    return registered(link)


def registered(link: socket.socket) -> socket.socket:
    """Count a socket among ours, as one that TLS has wrapped."""
    _links.add(link)
    return link


def is_link(fd: int) -> bool:
    """True for the descriptor of one of these sockets."""
    return any(link.fileno() == fd for link in _links)


def _close_inherited() -> None:
    for link in [*_links]:
        link.close()


register_at_fork(after_in_child=_close_inherited)

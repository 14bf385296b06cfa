"""Chubby's messages. Grants, releases and writes are those of the lock service."""

from __future__ import annotations

from ...language import record
from .service import Lease, LockClient, Release, Token, Write


@record
class KeepAlive:
    """A client to the master: extend the lease of my session (2.8)."""

    client: LockClient


@record
class Renewed:
    """The reply to a KeepAlive. It repeats the token if the session has the lock."""

    token: Token
    to: LockClient


@record
class Acquire:
    """A client to the master: I wait for the lock (2.6). The answer is a `Lease`."""

    client: LockClient


Message = KeepAlive | Renewed | Acquire | Lease | Release | Write

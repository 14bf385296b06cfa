"""TLS between the relay and a server, by the rules of libpq."""

from __future__ import annotations

import os
import socket
import ssl
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

from ..contract import Address, Unschedulable
from ..links import registered
from . import messages

OPTIONAL = "disable", "allow", "prefer"
_VERIFYING = "verify-ca", "verify-full"
_HANDSHAKE = 30.0  # seconds


@dataclass(frozen=True)
class TlsSettings:
    """The demands of a client. If it has a `context`, that replaces the files."""

    mode: str = "prefer"
    host: str = ""
    """The name that the certificate must have, if it is not that of the address."""
    root: str = ""
    revoked: str = ""
    revoked_folder: str = ""
    certificate: str = ""
    key: str = ""
    key_password: str = field(default="", repr=False)
    lowest_version: str = ""
    channel_binding: str = ""
    context: ssl.SSLContext | None = None

    @classmethod
    def of(cls, parameters: Mapping[str, object]) -> TlsSettings:
        """Read libpq's parameters. Its environment and its files fill the gaps."""

        def given(name: str) -> str:
            variable = "PG" + name.replace("_", "").upper()
            return str(parameters.get(name) or os.environ.get(variable, ""))

        def file(name: str, default: str) -> str:
            path = os.path.expanduser(Path("~/.postgresql", default))
            return given(name) or (path if os.path.exists(path) else "")

        root = file("sslrootcert", "root.crt")
        return cls(
            mode=given("sslmode") or ("verify-full" if root == "system" else "prefer"),
            host=str(parameters.get("host") or ""),
            root=root,
            revoked=file("sslcrl", "root.crl"),
            revoked_folder=given("sslcrldir"),
            certificate=file("sslcert", "postgresql.crt"),
            key=file("sslkey", "postgresql.key"),
            key_password=given("sslpassword"),
            lowest_version=given("ssl_min_protocol_version"),
            channel_binding=given("channel_binding"),
        )


settings: dict[Address, TlsSettings] = {}
"""The demands that the user has made for each server."""


def asked_for(address: Address) -> TlsSettings:
    """The demands for a server."""
    return settings.get(address) or TlsSettings.of({})


def suffices(used: TlsSettings, address: Address) -> bool:
    """True if a connection that was made earlier meets the present demands for its server."""
    asked = settings.get(address, used)
    return asked.mode in OPTIONAL or asked == used


def secured(link: socket.socket, address: Address, asked: TlsSettings) -> socket.socket:
    """Begin TLS on a new connection, if the client and the server agree on it."""
    if isinstance(address, str):
        return link
    if asked.mode not in (*OPTIONAL, "require", *_VERIFYING):
        raise Unschedulable(f"it connects to PostgreSQL with the unknown sslmode {asked.mode!r}")
    if asked.channel_binding == "require":
        raise Unschedulable("it sets channel_binding=require, which the relay cannot offer")
    if asked.mode == "disable":
        return link
    link.settimeout(_HANDSHAKE)
    link.sendall(messages.message(b"", messages.TLS_REQUEST.to_bytes(4)))
    if link.recv(1) == b"S":
        context = asked.context or _context(asked)
        return registered(context.wrap_socket(link, server_hostname=asked.host or address[0]))
    if asked.mode not in OPTIONAL:
        raise ConnectionRefusedError(f"the server has no TLS, and sslmode is {asked.mode}")
    return link


def _context(asked: TlsSettings) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = asked.mode == "verify-full"
    if asked.lowest_version.lower() == "tlsv1.3":
        context.minimum_version = ssl.TLSVersion.TLSv1_3
    if asked.root == "system":
        context.load_default_certs()
    elif asked.root:
        context.load_verify_locations(asked.root)
    elif asked.mode in _VERIFYING:
        raise ConnectionRefusedError(f"sslmode is {asked.mode}, and there is no sslrootcert")
    else:
        context.verify_mode = ssl.CERT_NONE
    if asked.revoked or asked.revoked_folder:
        context.load_verify_locations(asked.revoked or None, asked.revoked_folder or None)
        context.verify_flags |= ssl.VERIFY_CRL_CHECK_CHAIN
    if asked.certificate:
        context.load_cert_chain(asked.certificate, asked.key or None, asked.key_password)
    return context

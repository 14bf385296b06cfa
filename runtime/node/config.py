"""The options of a node, checked before anything is opened."""

from __future__ import annotations

import ipaddress
import json
import re
from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, fields
from enum import Enum
from pathlib import Path
from typing import Any, NamedTuple, TypeVar

S = TypeVar("S", bound="NodeSettings")

USUAL_TIMEOUT = 0.5
"""The `--timeout` at which a core's milliseconds are real ones."""


class ConfigError(Exception):
    """A node cannot start as it was told to."""


class HostPort(NamedTuple):
    """A host and a port."""

    host: str
    port: int

    @classmethod
    def parse(cls, text: str) -> HostPort:
        """Read HOST:PORT, with an IPv6 address in brackets. Raises ConfigError."""
        found = re.fullmatch(r"(?:\[([0-9a-fA-F:.]+)\]|([\w.-]{1,253})):(\d{1,5})", text, re.ASCII)
        if not found or int(found[3]) > 65535:
            raise ConfigError(f"{text[:80]!r} is not an address such as 127.0.0.1:7001")
        host = found[1] or found[2]
        return cls("127.0.0.1" if host == "localhost" else host, int(found[3]))

    @property
    def is_loopback(self) -> bool:
        """True if the address cannot leave this machine. A name could resolve to anything."""
        try:
            return ipaddress.ip_address(self.host).is_loopback
        except ValueError:
            return False

    def __str__(self) -> str:
        """HOST:PORT."""
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


class TlsFiles(NamedTuple):
    """PEM files: the authority of all peers and clients, and this node's certificate and key."""

    authority: Path
    certificate: Path
    key: Path


@dataclass(frozen=True)
class NodeSettings:
    """The settings of every node. A service adds its own in a subclass. Numbers are above 0."""

    cluster: str = ""  # nodes talk only to those with the same name here
    join: bool = False  # the node is no founder of the cluster, and waits to be added
    lost_data: bool = False  # peers are to take the node back although its folder is new or old
    request_seconds: float = 5.0  # to receive a request, and again to answer it
    idle_seconds: float = 60.0
    max_request_bytes: int = 256 << 10
    max_requests: int = 2048  # waiting for an answer
    max_connections: int = 512
    max_message_bytes: int = 16 << 20
    max_queue_bytes: int = 32 << 20  # waiting for one peer
    max_event_bytes: int = 64 << 20
    rejoin: bool = False  # with a new or old folder, the node comes back once that is safe


@dataclass(frozen=True)
class NodeConfig:
    """The command line of one node. Raises ConfigError."""

    protocol: str
    name: str
    data: Path
    listen: HostPort
    http: HostPort
    peers: Mapping[str, HostPort] = field(default_factory=dict)
    role: str | None = None
    timeout: float = USUAL_TIMEOUT
    flaws: tuple[str, ...] = ()
    settings: Mapping[str, str] = field(default_factory=dict)
    seed: int | None = None
    tls: TlsFiles | None = None

    def __post_init__(self) -> None:
        """Check names and addresses."""
        check_name(self.name)
        if not 0.001 <= self.timeout <= 3600:
            raise ConfigError(f"--timeout {self.timeout}: give from 0.001 to 3600 seconds")
        for address in (self.listen, self.http):
            self._check_reach(address)
        for name, address in self.peers.items():
            self.check_peer(name, address)

    def check_peer(self, name: str, address: HostPort) -> None:
        """Raise ConfigError unless this node may dial the peer."""
        check_name(name)
        if name == self.name:
            raise ConfigError(f"{name} cannot be its own peer")
        self._check_reach(address)

    def _check_reach(self, address: HostPort) -> None:
        if self.tls is None and not address.is_loopback:
            raise ConfigError(
                f"{address} is not on loopback: that needs --tls-ca, --tls-cert and --tls-key"
            )

    @classmethod
    def parse(cls, protocol: str, given: Mapping[str, Any]) -> NodeConfig:
        """Read the options of `quorate serve`, by their names."""
        files = [given[name] for name in ("tls_ca", "tls_cert", "tls_key")]
        if any(files) and not all(files):
            raise ConfigError("--tls-ca, --tls-cert and --tls-key go together")
        peers = pairs(given["peer"] or (), "--peer NAME=HOST:PORT")
        return cls(
            protocol,
            given["node"],
            Path(given["data"]),
            HostPort.parse(given["listen"]),
            HostPort.parse(given["http"]),
            {name: HostPort.parse(text) for name, text in peers.items()},
            given["role"],
            given["timeout"],
            tuple(given["flaw"] or ()),
            pairs(given["set"] or (), "--set NAME=VALUE"),
            given["seed"],
            TlsFiles(*map(Path, files)) if all(files) else None,
        )


def check_name(name: str) -> None:
    """Raise ConfigError unless the name fits in a certificate, a header and a URL."""
    if not re.fullmatch(r"[A-Za-z0-9][\w.-]{0,62}", name, re.ASCII):
        raise ConfigError(f"{name[:80]!r} is not a node's name: use letters, digits, - _ and .")


def pairs(texts: Iterable[str], form: str) -> dict[str, str]:
    """Split each NAME=VALUE. Raises ConfigError."""
    found: dict[str, str] = {}
    for text in texts:
        name, equals, value = text.partition("=")
        if not equals or name in found:
            raise ConfigError(f"{text[:80]!r}: write {form}, once for each name")
        found[name] = value
    return found


def split_settings(kind: type[S], given: Mapping[str, str]) -> tuple[S, dict[str, object]]:
    """The values of `--set`: the service's settings, and the rest as options for its core.

    A setting has the type of its default, and an option is JSON or text. Raises ConfigError.
    """
    known = {one.name: one.default for one in fields(kind)}
    own: Any = {name: _value(name, given[name], known[name]) for name in given if name in known}
    return kind(**own), {name: _option(given[name]) for name in given if name not in known}


def _option(text: str) -> object:
    try:
        return json.loads(text)
    except (ValueError, RecursionError):
        return text


def _value(name: str, text: str, default: object) -> object:
    if isinstance(default, bool | Enum):
        allowed = (False, True) if isinstance(default, bool) else tuple(type(default))
        known = {str(getattr(one, "name", one)).lower(): one for one in allowed}
        if text.lower() not in known:
            raise ConfigError(f"{name}={text[:80]}: give one of {', '.join(known)}")
        return known[text.lower()]
    if not isinstance(default, int | float):
        return text
    with suppress(ValueError):
        if 0 < (number := type(default)(text)) < 1 << 31:
            return number
    kind = "whole number" if isinstance(default, int) else "number"
    raise ConfigError(f"{name}={text[:80]}: give a {kind} above 0 and below {1 << 31}")

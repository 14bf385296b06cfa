"""An issuer of signed tokens, the gateways that verify them, and the rotation of their keys.

The issuer publishes a new key to all gateways, and signs with it only when each of them has the
key on disk. The network is authenticated and private, but may lose, repeat and reorder messages.
"""

import asyncio
import hmac
import json
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Protocol

ISSUER = "issuer"
STATE_FILE = "state.json"
RING_FILE = "ring.json"


class Disk(Protocol):
    def read(self, name: str) -> str | None:
        """Return the content of a file, if it exists."""

    async def write(self, name: str, content: str) -> None:
        """Replace a file atomically. The content is durable on return."""


class Network(Protocol):
    def send(self, to: str, message: dict) -> None:
        """Send a message without waiting."""


class Refused(Exception):
    """The operator's command is not safe now."""


def signature(secret: str, claims: str) -> str:
    return hmac.new(secret.encode(), claims.encode(), "sha256").hexdigest()


@dataclass(frozen=True)
class Ring:
    """The keys to trust, by number. Each change makes a new version."""

    version: int
    secrets: dict[int, str]

    @property
    def oldest(self) -> int:
        return min(self.secrets)

    @property
    def newest(self) -> int:
        return max(self.secrets)

    def with_key(self, secret: str) -> "Ring":
        return Ring(self.version + 1, {**self.secrets, self.newest + 1: secret})

    def without_key(self, key: int) -> "Ring":
        kept = {number: secret for number, secret in self.secrets.items() if number != key}
        return Ring(self.version + 1, kept)

    def to_json(self) -> dict:
        return {"version": self.version, "keys": sorted(self.secrets.items())}

    @classmethod
    def from_json(cls, data: dict) -> "Ring":
        return cls(data["version"], dict(data["keys"]))


@dataclass(frozen=True)
class IssuerState:
    """What the issuer keeps on disk. `staged_in` is the version that brought the newest key."""

    ring: Ring
    signing: int = 1
    staged_in: int = 0

    def encode(self) -> str:
        stored = {
            "ring": self.ring.to_json(),
            "signing": self.signing,
            "staged_in": self.staged_in,
        }
        return json.dumps(stored)

    @classmethod
    def decode(cls, content: str) -> "IssuerState":
        stored = json.loads(content)
        ring = Ring.from_json(stored["ring"])
        return cls(ring, stored["signing"], stored["staged_in"])


class Issuer:
    """Signs tokens, and leads each rotation. `first_ring` is what all nodes were set up with."""

    def __init__(
        self,
        gateways: list[str],
        first_ring: Ring,
        disk: Disk,
        network: Network,
        new_secret: Callable[[], str],
    ) -> None:
        self._disk = disk
        self._network = network
        self._new_secret = new_secret
        self._lock = asyncio.Lock()
        stored = disk.read(STATE_FILE)
        self.state = IssuerState.decode(stored) if stored else IssuerState(first_ring)
        self.confirmed = dict.fromkeys(gateways, 0)

    def sign(self, claims: str) -> str:
        """Return a token that every gateway accepts until its key is retired."""
        key = self.state.signing
        return f"{key}.{signature(self.state.ring.secrets[key], claims)}.{claims}"

    async def rotate(self) -> None:
        """Stage a new key."""
        async with self._lock:
            if self.state.signing != self.state.ring.newest:
                raise Refused("the last rotation is not finished")
            ring = self.state.ring.with_key(self._new_secret())
            await self._save(replace(self.state, ring=ring, staged_in=ring.version))
            self._publish()

    async def retire(self) -> None:
        """Withdraw the oldest key. Its tokens stop working."""
        async with self._lock:
            oldest = self.state.ring.oldest
            if oldest == self.state.signing:
                raise Refused("the oldest key still signs")
            ring = self.state.ring.without_key(oldest)
            await self._save(replace(self.state, ring=ring))
            self._publish()

    async def remind(self) -> None:
        """Repeat the ring to the gateways that are behind. A timer calls this."""
        async with self._lock:
            self._publish()

    async def on_confirm(self, message: dict) -> None:
        """Note what a gateway has stored, and finish the rotation if it was the last one."""
        gateway = message["gateway"]
        async with self._lock:
            self.confirmed[gateway] = max(self.confirmed[gateway], message["version"])
            await self._promote()

    async def _promote(self) -> None:
        newest = self.state.ring.newest
        if self.state.signing != newest and self._gateways_are_ready():
            await self._save(replace(self.state, signing=newest))

    def _gateways_are_ready(self) -> bool:
        return all(version >= self.state.staged_in for version in self.confirmed.values())

    async def _save(self, state: IssuerState) -> None:
        await self._disk.write(STATE_FILE, state.encode())
        self.state = state

    def _publish(self) -> None:
        ring = self.state.ring
        message = {"type": "publish", "ring": ring.to_json()}
        for gateway, version in self.confirmed.items():
            if version < ring.version:
                self._network.send(gateway, message)


class Gateway:
    """Verifies tokens with the newest ring that it has heard of."""

    def __init__(self, name: str, first_ring: Ring, disk: Disk, network: Network) -> None:
        self._name = name
        self._disk = disk
        self._network = network
        self._lock = asyncio.Lock()
        stored = disk.read(RING_FILE)
        self.ring = Ring.from_json(json.loads(stored)) if stored else first_ring

    def verify(self, token: str) -> str | None:
        """Return the claims of a good token, and None for any other."""
        try:
            key, given, claims = token.split(".", 2)
            secret = self.ring.secrets[int(key)]
        except (ValueError, KeyError):
            return None
        expected = signature(secret, claims)
        return claims if hmac.compare_digest(given.encode(), expected.encode()) else None

    async def on_publish(self, message: dict) -> None:
        """Store a newer ring. Always answer, because the issuer may have missed an answer."""
        ring = Ring.from_json(message["ring"])
        async with self._lock:
            if ring.version > self.ring.version:
                await self._disk.write(RING_FILE, json.dumps(ring.to_json()))
                self.ring = ring
            self._confirm()

    def _confirm(self) -> None:
        message = {"type": "confirm", "gateway": self._name, "version": self.ring.version}
        self._network.send(ISSUER, message)

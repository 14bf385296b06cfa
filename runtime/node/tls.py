"""TLS contexts, and the reasons for failed handshakes.

gRPC tells a server nothing of a failed handshake, and a client only a text that differs between
releases. Nor does it show a client the server's certificate. So a node makes handshakes of its own,
which carry no data.
"""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager, suppress
from typing import Any

from .config import ConfigError, HostPort, TlsFiles

PEER_NAME = "quorate-peer"
"""A second name in each node's certificate, which clients' must not have."""

_MAX_CLIENTS = 32
_FLIGHTS = 3  # of each side, after which a handshake is complete
_BY_VERIFY_CODE = {  # OpenSSL's X509_V_ERR_*
    9: "is not valid yet",
    10: "has expired",
    26: "is not for this use: a node's needs both serverAuth and clientAuth",
    **dict.fromkeys((2, 7, 18, 19, 20, 21), "is not from the authority in --tls-ca"),
}
_REFUSES = "it refuses this node's certificate"
_BY_REASON = {
    "PEER_DID_NOT_RETURN_A_CERTIFICATE": "it has no certificate",
    "TLSV1_ALERT_UNKNOWN_CA": f"{_REFUSES}, whose authority it does not know",
    "SSLV3_ALERT_CERTIFICATE_EXPIRED": f"{_REFUSES}, which has expired",
    "SSLV3_ALERT_BAD_CERTIFICATE": f"{_REFUSES}: check the names in it",
    **dict.fromkeys(
        ("WRONG_VERSION_NUMBER", "HTTP_REQUEST", "RECORD_LAYER_FAILURE", "PACKET_LENGTH_TOO_LONG"),
        "it does not use TLS",
    ),
}


def tls_context(tls: TlsFiles, *, is_server: bool) -> ssl.SSLContext:
    """A context that requires a certificate of the authority. Raises ConfigError."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER if is_server else ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_REQUIRED
    try:
        context.load_verify_locations(tls.authority)
        context.load_cert_chain(tls.certificate, tls.key, password=b"")
    except OSError as error:
        raise ConfigError(f"cannot load {', '.join(map(str, tls))}: {error.strerror}") from None
    return context


class FailedHandshakes:
    """The failed handshakes for the status. Each is printed once, however often it is repeated."""

    def __init__(self, say: Callable[[str], None]) -> None:
        self._say = say
        self._peers: dict[str, list[str]] = {}
        self._clients: list[str] = []

    def texts(self) -> list[str]:
        """Those with each peer since its last stream, and those with clients since the start."""
        return [text for texts in (*self._peers.values(), self._clients) for text in texts]

    def note_peer(self, name: str, reason: str) -> None:
        """Note a failure with a peer that this node dials."""
        self._note(self._peers.setdefault(name, []), name, reason)

    def clear_peer(self, name: str) -> None:
        """Forget the failures with a peer."""
        self._peers.pop(name, None)

    def note_client(self, host: str, error: ssl.SSLError) -> None:
        """Note a failure at the address for clients."""
        if not isinstance(error, ssl.SSLEOFError | ssl.SSLZeroReturnError):  # a check of the port
            self.note_caller(f"a client at {host}", _reason(error))

    def note_caller(self, caller: str, reason: str) -> None:
        """Note a failure with anybody else. Callers are many, but reasons must be few."""
        if len(self._clients) >= _MAX_CLIENTS and _text(caller, reason) not in self._clients:
            caller = "further callers"
        self._note(self._clients, caller, reason)

    def _note(self, known: list[str], other: str, reason: str) -> None:
        if (text := _text(other, reason)) not in known:
            known.append(text)
            self._say(text)


class HandshakeProbe:
    """Checks a peer's certificate, and finds out why TLS fails. Raises ConfigError."""

    def __init__(self, node: str, tls: TlsFiles | None) -> None:
        self._node = node
        self._server = tls and tls_context(tls, is_server=True)
        if tls is None:
            self._client = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # It trusts nobody.
        else:
            self._client = tls_context(tls, is_server=False)
        self._client.set_alpn_protocols(["h2"])
        for context in filter(None, (self._client, self._server)):
            context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN  # as in gRPC

    async def certificate(self, peer: str, address: HostPort, seconds: float) -> bytes | None:
        """The certificate at an address as PEM, if it is valid and has both names of the peer."""
        with suppress(OSError, UnicodeError):
            async with asyncio.timeout(seconds), self._connection(peer, address) as (_, session):
                if not _missing_name(session.getpeercert(), peer):
                    return ssl.DER_cert_to_PEM_cert(session.getpeercert(binary_form=True)).encode()
        return None

    async def reason(self, peer: str, address: HostPort, seconds: float) -> str | None:
        """The reason, or None if nobody answers or TLS is not to blame."""
        try:
            async with asyncio.timeout(seconds):
                return await self._shake_hands(peer, address)
        except ssl.SSLError as error:
            if self._server is not None:
                return None if isinstance(error, ssl.SSLEOFError) else _reason(error)
            if isinstance(error, ssl.SSLCertVerificationError):
                return "it uses TLS, and this node has no --tls-cert"
        except (OSError, UnicodeError):  # The latter is for a name that TLS cannot carry.
            pass
        return None

    @asynccontextmanager
    async def _connection(
        self, peer: str, address: HostPort
    ) -> AsyncIterator[tuple[asyncio.StreamReader, Any]]:
        reader, writer = await asyncio.open_connection(
            *address, ssl=self._client, server_hostname=peer
        )
        try:
            if (session := writer.get_extra_info("ssl_object")) is None:
                raise ConnectionResetError
            yield reader, session
        finally:
            writer.transport.abort()

    async def _shake_hands(self, peer: str, address: HostPort) -> str | None:
        async with self._connection(peer, address) as (reader, session):
            if defect := _missing_name(session.getpeercert(), peer):
                return f"its certificate {defect}"
            # A server judges the client's certificate last. If it agrees, gRPC speaks first.
            with suppress(OSError):
                if await reader.read(1):
                    return self.own_defect()
            return self.own_defect() or f"{_REFUSES}: check its --tls-ca and its clock"

    def own_defect(self) -> str | None:
        """The reason for which this node would refuse its own certificate, if any."""
        if self._server is None:
            return None
        to_server = ssl.MemoryBIO()
        to_client = ssl.MemoryBIO()
        client = self._client.wrap_bio(to_client, to_server)
        server = self._server.wrap_bio(to_server, to_client, server_side=True)
        try:
            for side in (client, server) * _FLIGHTS:
                with suppress(ssl.SSLWantReadError):
                    side.do_handshake()
            defect = _missing_name(client.getpeercert(), self._node)
        except ssl.SSLCertVerificationError as error:
            defect = _defect(error)
        return defect and f"this node's certificate {defect}"


def _text(other: str, reason: str) -> str:
    return f"the TLS handshake with {other} failed: {reason}"


def _reason(error: ssl.SSLError) -> str:
    if isinstance(error, ssl.SSLCertVerificationError):
        return f"its certificate {_defect(error)}"
    code = getattr(error, "reason", None) or "UNKNOWN_ERROR"
    return _BY_REASON.get(code, code.lower().replace("_", " "))


def _defect(error: ssl.SSLCertVerificationError) -> str:
    return _BY_VERIFY_CODE.get(error.verify_code, f"is refused ({error.verify_message})")


def _missing_name(certificate: Any, node: str) -> str | None:
    names = {name for _, name in certificate.get("subjectAltName", ())}
    missing = [name for name in (node, PEER_NAME) if name not in names]
    return f"lacks the DNS name {' and '.join(missing)}" if missing else None

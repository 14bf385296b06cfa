"""The head of an HTTP request, and the reasons of RFC 9110 and 9112 to refuse one.

A refused request has had no effect. A request without `Host` is served, although RFC 9112 would
refuse it, since a node has only one name.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from functools import lru_cache

from .config import HostPort
from .request import HttpError

_HOST = re.compile(rb"(\[[\w:.%-]+\]|[\w.~%!$&'()*+,;=-]*)(:\d*)?")
_ABSOLUTE = re.compile(rb"https?://[^/?#@]+(?=[/?]|$)/?", re.IGNORECASE)
_REQUEST_LINE = re.compile(rb"[\r\n]*[\w!#$%&'*+.^`|~-]+ \S+ HTTP/(\d\.\d)\r\n")
_CONDITIONS = b"if-match", b"if-none-match"
_VERSIONS = "1.0", "1.1"


@dataclass(slots=True)
class RequestHead:
    """A request line with its fields. The parser has checked their syntax."""

    method: str = ""
    target: bytes = b""
    version: str = ""
    """Empty until the head is complete."""
    fields: list[tuple[bytes, bytes]] = field(default_factory=list)

    def path(self) -> str:
        """The target without scheme and host, or `*` for the whole server. Raises HttpError."""
        target = self.target
        if not target.startswith(b"/") and (absolute := _ABSOLUTE.match(target)):
            target = b"/" + target[absolute.end() :]
        is_path = target.startswith(b"/") and b"#" not in target and target.isascii()
        if not is_path and (self.method, target) != ("OPTIONS", b"*"):
            raise HttpError(400, "the target is neither a path nor an HTTP URL")
        return target.decode()

    def check(self, *, has_tls: bool) -> tuple[int, bool]:
        """The body's announced length, and whether the client waits to be asked for the body.

        Raises HttpError if the request asks for something that would be ignored at a cost.
        """
        return _checked(self.method, self.version, tuple(self.fields), has_tls)

    def without_upgrade(self) -> bytes:
        """The head as it would have been sent without the offer of another protocol."""
        lines = [b"%b %b HTTP/%b" % (self.method.encode(), self.target, self.version.encode())]
        lines += [b"%b: %b" % one for one in self.fields if one[0].lower() != b"upgrade"]
        return b"\r\n".join([*lines, b"", b""])


@lru_cache(64)  # A client sends the same fields again and again.
def _checked(
    method: str, version: str, lines: tuple[tuple[bytes, bytes], ...], has_tls: bool
) -> tuple[int, bool]:
    fields: dict[bytes, bytes] = {}
    for line in lines:  # The values of a repeated field are joined, as in a list.
        name = line[0].lower()
        value = line[1].strip().lower()
        fields[name] = b"%b, %b" % (fields[name], value) if name in fields else value
    if version not in _VERSIONS:
        raise _wrong_version()
    if method == "CONNECT":
        raise HttpError(501, "a node is no proxy")
    _check_host(fields.get(b"host", b""), has_tls)
    if b"origin" in fields:  # Any page that a browser shows could write to loopback.
        raise HttpError(403, "requests from web pages are not served")
    if (coding := fields.get(b"transfer-encoding")) is not None:
        if version == "1.0" or not coding.endswith(b"chunked"):
            raise HttpError(400, "the length of the body is unknown")
        if coding != b"chunked":
            raise HttpError(501, "the only transfer coding is chunked")
    if fields.get(b"expect", b"") not in (b"", b"100-continue"):
        raise HttpError(417, "the only expectation is 100-continue")
    if method not in ("GET", "HEAD", "OPTIONS"):
        if fields.get(b"content-encoding", b"") not in (b"", b"identity"):
            raise HttpError(415, "the body must not be compressed")
        if b"content-range" in fields:
            raise HttpError(400, "a body cannot be written in parts")
        if not fields.keys().isdisjoint(_CONDITIONS):
            raise HttpError(412, "a write cannot depend on If-Match or If-None-Match")
    return int(fields.get(b"content-length", 0)), version == "1.1" and bool(fields.get(b"expect"))


def _check_host(value: bytes, has_tls: bool) -> None:
    """A web page can let its own name lead to loopback, and its reads then have no `Origin`."""
    found = _HOST.fullmatch(value)
    if not found:
        raise HttpError(400, "Host must name one host")
    name = found[1].strip(b"[]").decode()
    if not (has_tls or name in ("", "localhost") or HostPort(name, 0).is_loopback):
        raise HttpError(403, "without TLS, Host must be localhost or an address on loopback")


def unparsed(start: bytes, *, unknown_method: bool) -> HttpError:
    """The error for a request that the parser has refused, given its first bytes if known."""
    line = _REQUEST_LINE.match(start)
    if line and line[1].decode() not in _VERSIONS:
        return _wrong_version()
    if line and unknown_method:
        return HttpError(501, "no such method")
    return HttpError(400, "not HTTP/1.1")


def _wrong_version() -> HttpError:
    return HttpError(505, "only HTTP/1.1 and HTTP/1.0 are served")

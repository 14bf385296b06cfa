"""The proofs of a password: MD5, and SCRAM-SHA-256 as in RFC 5802."""

from __future__ import annotations

import hashlib
import hmac
import secrets
import stringprep
import unicodedata
from base64 import b64decode, b64encode
from collections.abc import Callable
from functools import lru_cache

from .messages import encoded

_PROHIBITED = (
    stringprep.in_table_a1,
    stringprep.in_table_c21_c22,
    stringprep.in_table_c3,
    stringprep.in_table_c4,
    stringprep.in_table_c5,
    stringprep.in_table_c6,
    stringprep.in_table_c7,
    stringprep.in_table_c8,
    stringprep.in_table_c9,
)


def md5_proof(user: str, password: str, salt: bytes) -> bytes:
    """The answer to AuthenticationMD5Password."""
    stored = hashlib.md5(encoded(password + user)).hexdigest()
    return b"md5" + hashlib.md5(stored.encode() + salt).hexdigest().encode()


def scram(password: str, ask: Callable[[bytes], bytes]) -> None:
    """Prove a password, and have the server prove it too. `ask` makes a round trip."""
    nonce = b64encode(secrets.token_bytes(18))
    client_first = b"n=,r=" + nonce
    initial = b"n,," + client_first
    server_first = ask(b"SCRAM-SHA-256\0" + len(initial).to_bytes(4) + initial)
    given = {part[:1]: part[2:] for part in server_first.split(b",")}
    if not given.get(b"r", b"").startswith(nonce):
        raise ConnectionRefusedError("the server has answered with a wrong nonce")
    salted = _salted(password, b64decode(given[b"s"]), int(given[b"i"]))
    client_key = hmac.digest(salted, b"Client Key", "sha256")
    client_final = b"c=biws,r=" + given[b"r"]
    signed = b",".join((client_first, server_first, client_final))
    signature = hmac.digest(hashlib.sha256(client_key).digest(), signed, "sha256")
    proof = bytes(a ^ b for a, b in zip(client_key, signature, strict=True))
    server_final = ask(client_final + b",p=" + b64encode(proof))
    server_key = hmac.digest(salted, b"Server Key", "sha256")
    expected = b"v=" + b64encode(hmac.digest(server_key, signed, "sha256"))
    if not hmac.compare_digest(server_final, expected):
        raise ConnectionRefusedError("the server does not know the password")


@lru_cache(maxsize=16)
def _salted(password: str, salt: bytes, iterations: int) -> bytes:
    return hashlib.pbkdf2_hmac("sha256", encoded(_saslprep(password)), salt, iterations)


def _saslprep(password: str) -> str:
    """RFC 4013. PostgreSQL checks before it normalizes, and takes a refused password as it is."""
    spaced = (" " if stringprep.in_table_c12(letter) else letter for letter in password)
    mapped = "".join(letter for letter in spaced if not stringprep.in_table_b1(letter))
    if not mapped or any(is_in(letter) for letter in mapped for is_in in _PROHIBITED):
        return password
    is_right_to_left = stringprep.in_table_d1
    if any(map(is_right_to_left, mapped)):
        is_enclosed = is_right_to_left(mapped[0]) and is_right_to_left(mapped[-1])
        if not is_enclosed or any(map(stringprep.in_table_d2, mapped)):
            return password
    return unicodedata.normalize("NFKC", mapped)

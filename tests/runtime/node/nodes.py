"""Helpers for tests with real nodes. They wait for conditions, never for a fixed time."""

from __future__ import annotations

import json
import ssl
import subprocess
import time
from collections.abc import Callable, Iterable
from contextlib import closing
from decimal import Decimal
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

from quorate.runtime.node.cluster import LocalNode

PATIENCE = 60


def eventually(condition: Callable[[], Any]) -> Any:
    """The first true value of a function."""
    deadline = time.monotonic() + PATIENCE
    while not (found := condition()):
        assert time.monotonic() < deadline, "waited in vain"
        time.sleep(0.03)
    return found


def health(node: LocalNode) -> dict[str, Any]:
    """Empty only if the node is not running: a slow one is waited for."""
    return node.request("GET", "/health", timeout=PATIENCE)[1] or {}


def leader_of(nodes: Iterable[LocalNode]) -> LocalNode:
    nodes = list(nodes)
    found: LocalNode = eventually(
        lambda: next((one for one in nodes if health(one).get("role") == "leader"), None)
    )
    return found


def answer(node: LocalNode, method: str, path: str, body: object = None) -> tuple[int, Any]:
    """The first definite answer to a request that may be repeated."""

    def attempt() -> tuple[int, Any] | None:
        found = node.request(method, path, body)
        return None if found[0] in (0, 503, 504) else found

    found: tuple[int, Any] = eventually(attempt)
    return found


def exactly(node: LocalNode, method: str, path: str, body: str = "") -> tuple[int, Any]:
    """The answer to a body that is JSON already, with decimals in the place of floats."""
    with closing(HTTPConnection("127.0.0.1", node.port, timeout=PATIENCE)) as link:
        link.request(method, path, body.encode())
        said = link.getresponse()
        return said.status, json.loads(said.read(), parse_float=Decimal)


def certify(folder: Path, names: Iterable[str]) -> None:
    """Write ca.pem, and NAME.pem and NAME.key for each name, as runtime/README.md does."""
    folder.mkdir(parents=True, exist_ok=True)
    for name in ("ca", *names):
        command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2"
        command += f" -subj /CN={name} -keyout {name}.key -out {name}.pem"
        if name != "ca":
            known = f"DNS:{name}" + ",DNS:quorate-peer,IP:127.0.0.1" * (name != "client")
            command += f" -CA ca.pem -CAkey ca.key -addext subjectAltName={known}"
            command += " -addext basicConstraints=CA:FALSE"
        else:
            command += " -addext keyUsage=critical,keyCertSign"
        subprocess.run(command.split(), cwd=folder, check=True, capture_output=True)


def tls_options(folder: Path, name: str) -> list[str]:
    files = {"ca": "ca.pem", "cert": f"{name}.pem", "key": f"{name}.key"}
    return [f"--tls-{option}={folder / file}" for option, file in files.items()]


def client_context(folder: Path, name: str | None) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(folder / "ca.pem")
    if name is not None:
        context.load_cert_chain(folder / f"{name}.pem", folder / f"{name}.key")
    return context

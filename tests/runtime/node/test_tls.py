"""Peers and clients whose handshakes fail, and the manual's recipe."""

import re
import ssl
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import grpc
import pytest

from quorate.runtime.node.cluster import LocalCluster
from quorate.runtime.node.tls import FailedHandshakes
from quorate.support.installation import ROOT
from quorate.tests.depth import by_depth, when_deep
from quorate.tests.runtime.node.nodes import (
    answer,
    certify,
    client_context,
    eventually,
    health,
    tls_options,
)

NOTES = f"{Path(__file__).with_name('notes.py')}:Notes"
NAMES = "subjectAltName=DNS:n2,DNS:quorate-peer"


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    """Good certificates, and bad ones for n2."""
    found = tmp_path_factory.mktemp("tls")
    certify(found, ["n1", "n2", "n9", "client"])
    certify(found / "other", ["n2"])
    for name, days, extensions in [
        ("expired", -1, NAMES),
        ("no-peer", 2, "subjectAltName=DNS:n2"),
        ("only-subject", 2, "basicConstraints=CA:FALSE"),
        ("only-server", 2, f"{NAMES}\nextendedKeyUsage=serverAuth"),
    ]:
        (found / "extensions").write_text(extensions)
        new = "req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=n2 -out request"
        sign = "x509 -req -in request -CA ca.pem -CAkey ca.key -extfile extensions"
        for command in (f"{new} -keyout {name}.key", f"{sign} -days {days} -out {name}.pem"):
            subprocess.run(
                ["openssl", *command.split()], cwd=found, check=True, capture_output=True
            )
    return found


def pair(folder, data):
    """Two nodes, of which the first has a good certificate."""
    cluster = LocalCluster(NOTES, {"n1": None, "n2": None}, data)
    good = cluster.nodes[0]
    good.arguments += tls_options(folder, "n1")
    good.context = client_context(folder, "client")
    return cluster


def failures(node):
    return " ".join(health(node).get("failed_handshakes", ()))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("certificate", "at_good", "at_bad"),
    [
        ("expired", "its certificate has expired", "this node's certificate has expired"),
        ("no-peer", "lacks the DNS name quorate-peer", "node's certificate lacks the DNS name q"),
        *when_deep(
            ("other/n2", "its certificate is not from the", "node's certificate is not from the"),
            (
                "n9",
                "its certificate lacks the DNS name n2",
                "node's certificate lacks the DNS name n2",
            ),
            ("only-server", "", "needs both serverAuth and clientAuth"),
        ),
        (None, "it does not use TLS", "it uses TLS, and this node has no --tls-cert"),
    ],
)
def test_a_refused_peer_gets_nothing_and_is_named_once(
    certificate, at_good, at_bad, folder, tmp_path
):
    cluster = pair(folder, tmp_path)
    good, bad = cluster.nodes
    if certificate:
        bad.arguments += tls_options(folder, certificate)
        bad.context = client_context(folder, "client")
        bad.context.check_hostname = False
        bad.context.verify_mode = ssl.CERT_NONE
    with cluster:
        assert answer(good, "POST", "/call/Note", {"text": "secret"})[0] == 200
        eventually(lambda: at_good in failures(good) and at_bad in failures(bad))
        time.sleep(by_depth(0.1, 3))  # for further attempts
        assert health(bad)["notes"] == 0
        assert at_good in health(good)["refusals"].get("n2", "")
        assert bad.output.read_text().count("handshake") == 1
        assert good.output.read_text().count("handshake") == (1 if at_good else 0)
        bad.arguments += tls_options(folder, "n2")
        bad.start()
        eventually(lambda: health(good)["peers"]["n2"])
        assert not failures(good)
        assert not health(good)["refusals"]


@pytest.mark.parametrize("certificate", ["no-peer", *when_deep("only-subject", "n2")])
def test_a_server_that_checks_nothing_gets_a_greeting_only_with_both_names(
    certificate, folder, tmp_path
):
    class Recorder(grpc.GenericRpcHandler):
        def service(self, details):
            calls.append(details)

    calls = []
    good, absent = pair(folder, tmp_path).nodes
    pem = [(folder / f"{certificate}.{kind}").read_bytes() for kind in ("key", "pem")]
    with ThreadPoolExecutor(1) as pool:
        server = grpc.server(pool, [Recorder()])
        server.add_secure_port(f"127.0.0.1:{absent.peer_port}", grpc.ssl_server_credentials([pem]))
        server.start()
        try:
            good.start()
            eventually(lambda: calls or failures(good))
        finally:
            good.stop()
            server.stop(None).wait()
    assert bool(calls) == (certificate == "n2")


def test_each_failure_of_a_client_is_named_once(folder, tmp_path):
    cluster = pair(folder, tmp_path)
    del cluster.nodes[1]
    with cluster:
        (node,) = cluster.nodes
        good = node.context
        eventually(lambda: health(node))
        for reason, context in {
            "it does not use TLS": None,
            "it has no certificate": client_context(folder, None),
            "its certificate has expired": client_context(folder, "expired"),
            "its certificate is not from the authority": client_context(folder, "other/n2"),
        }.items():
            node.context = context
            assert [node.request("GET", "/health")[0] for _ in range(3)] == [0, 0, 0]
            node.context = good
            eventually(lambda reason=reason: reason in failures(node))
            assert node.output.read_text().count(reason) == 1


def test_many_callers_fill_neither_memory_nor_the_output():
    said = []
    handshakes = FailedHandshakes(said.append)
    for number in range(1000):
        handshakes.note_caller(f"caller {number}", "a reason")
    handshakes.note_caller("the last", "another reason")
    assert said == handshakes.texts()
    assert len(said) == 34
    assert "another reason" in said[-1]


def test_the_recipe_of_the_manual_passes_strict_verification(tmp_path):
    page = (ROOT / "runtime/README.md").read_text()
    recipe = re.search(r'^new="openssl.*?(?=^quorate serve)', page, re.MULTILINE | re.DOTALL)[0]
    subprocess.run(["sh", "-ec", recipe], cwd=tmp_path, check=True, capture_output=True)
    verify = "openssl verify -x509_strict -CAfile ca.pem n1.pem client.pem"
    subprocess.run(verify.split(), cwd=tmp_path, check=True, capture_output=True)
    with LocalCluster("raft", {"n1": None}, tmp_path, tls_options(tmp_path, "n1")) as cluster:
        (node,) = cluster.nodes
        node.context = client_context(tmp_path, "client")
        node.context.verify_flags |= ssl.VERIFY_X509_STRICT
        assert eventually(lambda: health(node))["failed_handshakes"] == []

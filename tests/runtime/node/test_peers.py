"""Streams between real nodes that run a user's core."""

import shutil
import signal
import socket
from pathlib import Path

import grpc
import msgspec
import pytest

from quorate.runtime.contract.identity import ClusterIdentity, NodeIdentity
from quorate.runtime.node import greetings
from quorate.runtime.node.cluster import LocalCluster
from quorate.tests.runtime.node import nodes
from quorate.tests.runtime.node.nodes import answer, eventually, health

NOTES = f"{Path(__file__).with_name('notes.py')}:Notes"


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    return tmp_path_factory.mktemp("notes")


@pytest.fixture(scope="module")
def cluster(folder):
    """Three nodes with mutual TLS."""
    nodes.certify(folder, ["n1", "n2", "n3", "n9", "client"])
    limits = ["--set=max_queue_bytes=2000000", "--set=max_message_bytes=300000", "--timeout=5"]
    found = LocalCluster(NOTES, dict.fromkeys(["n1", "n2", "n3"]), folder, limits)
    for node in found.nodes:
        node.arguments += nodes.tls_options(folder, node.name)
        node.context = nodes.client_context(folder, "client")
    with found:
        for node in found.nodes:
            eventually(lambda node=node: sum(health(node).get("peers", {}).values()) == 2)
        yield found.nodes


def exchange(node, folder, certificate, sender, frames=()):
    """Open a stream as a peer does, and return the status with which it ends."""
    pem = [f"{certificate}.key", f"{certificate}.pem"] if certificate else []
    credentials = grpc.ssl_channel_credentials(
        *((folder / name).read_bytes() for name in ["ca.pem", *pem])
    )
    options = [("grpc.enable_http_proxy", 0)]
    with grpc.secure_channel(f"127.0.0.1:{node.peer_port}", credentials, options) as channel:
        identity = NodeIdentity(sender, "its folder", ClusterIdentity())
        said = [*greetings.metadata(identity, node.name), ("group-bin", b"Notes ")]
        method = channel.stream_stream("/quorate.v1.Peer/Exchange")
        call = method(iter(frames), metadata=said, timeout=nodes.PATIENCE)
        try:
            list(call)
        except grpc.RpcError as error:
            return error.code().name
        return "OK"


def frame(*messages):
    return msgspec.msgpack.encode((0, [("", "", msgspec.msgpack.encode(one)) for one in messages]))


@pytest.mark.slow
def test_a_users_core_is_served_as_it_is(cluster):
    before = [health(node)["notes"] for node in cluster]
    assert answer(cluster[0], "POST", "/call/Note", {"text": "hi"}) == (200, {"result": None})
    eventually(lambda: [health(node)["notes"] - 1 for node in cluster] == before)
    status, body = answer(cluster[0], "POST", "/call/Note", {"text": 5})
    assert (status, body["error"]) == (400, "bad body: Note.text: expected str, got 5")


@pytest.mark.slow
def test_clients_need_a_certificate_of_the_authority(cluster, folder):
    nodes.certify(folder / "other", ["client"])
    foreign = nodes.client_context(folder / "other", "client")
    foreign.load_verify_locations(folder / "ca.pem")
    node = cluster[0]
    good = cluster[0].context
    for node.context in (None, nodes.client_context(folder, None), foreign):
        assert node.request("GET", "/health") == (0, None)
    node.context = good
    assert node.request("GET", "/health")[0] == 200


def test_a_peer_needs_a_nodes_certificate_for_its_own_name(cluster, folder):
    node = cluster[0]
    note = [frame(["Note", "x", 1])]
    before = health(node)["notes"]
    assert exchange(node, folder, None, "n9", note) == "UNAVAILABLE"
    assert exchange(node, folder, "client", "client", note) == "PERMISSION_DENIED"
    assert exchange(node, folder, "n9", "n2", note) == "PERMISSION_DENIED"
    assert health(node)["notes"] == before
    assert exchange(node, folder, "n9", "n9", note) == "OK"
    assert health(node)["notes"] == before + 1


def test_bad_frames_and_messages_change_nothing(cluster, folder):
    node = cluster[0]
    before = health(node)["notes"]
    for bad in (b"junk", frame(["Note", 1, 1], None), frame(["Note", "x" * 400_000, 1])):
        exchange(node, folder, "n9", "n9", [bad])
    with socket.create_connection(("127.0.0.1", node.peer_port)) as link:
        link.sendall(b"junk" * 100)
    assert health(node)["notes"] == before


@pytest.mark.slow
def test_a_stalled_peer_holds_nobody_up_and_its_queue_is_bounded(cluster):
    sender, other, stalled = cluster
    before = health(other)["notes"]
    sent = 0
    stalled.process.send_signal(signal.SIGSTOP)
    try:
        while "n3 is too slow" not in sender.output.read_text():
            assert sent < 300
            note = {"text": "x" * 200_000, "copies": 5}
            assert sender.request("POST", "/call/Note", note)[0] == 200
            sent += 5
            eventually(lambda sent=sent: health(other).get("notes") == before + sent)
    finally:
        stalled.process.send_signal(signal.SIGCONT)
    eventually(lambda: health(sender)["peers"]["n3"])


def test_a_core_that_raises_stops_its_node_and_recovers(cluster):
    node = cluster[1]
    before = health(node)["notes"]
    assert node.request("POST", "/call/Note", {"text": "bug"})[0] == 500
    assert node.process.wait(nodes.PATIENCE) == 4
    node.start()
    assert eventually(lambda: health(node))["notes"] == before
    eventually(lambda: all(health(node)["peers"].values()))


@pytest.mark.slow
def test_a_node_that_has_lost_its_data_comes_back_only_if_told_to(cluster):
    witness, other, node = cluster
    for one in cluster:
        one.stop()
    shutil.rmtree(node.data)
    witness.start()
    node.start()
    # So far, n1 could be an old folder beside a new cluster.
    assert "n1 has met n3 with another" in eventually(lambda: health(node).get("refusals"))["n1"]
    other.start()
    assert node.process.wait(nodes.PATIENCE) == 2
    assert "n2 has met n3 with another data folder" in node.output.read_text()
    assert "lost_data" not in node.output.read_text()
    assert not health(witness)["peers"]["n3"]
    node.arguments.append("--set=lost_data=true")
    node.start()
    eventually(lambda: health(witness).get("peers", {}).get("n3"))

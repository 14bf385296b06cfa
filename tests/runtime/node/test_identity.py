"""A node belongs to one cluster: the rules in every order of events, and on real nodes."""

import shutil
from contextlib import ExitStack
from random import Random

import grpc
import psutil
import pytest

from quorate.runtime.contract.identity import ClusterIdentity, NodeIdentity
from quorate.runtime.node import greetings
from quorate.runtime.node.cluster import LocalCluster
from quorate.tests.depth import by_depth, when_deep
from quorate.tests.runtime.node.nodes import PATIENCE, answer, eventually, health


def founders(mark, names, **more):
    return [
        NodeIdentity(one, mark + one, ClusterIdentity(tuple(names), {one: mark + one}), **more)
        for one in names
    ]


def joiner(name, **more):
    return NodeIdentity(name, f"joined {name}", ClusterIdentity(), **more)


def meet(caller, called, *, crashes=False):
    """Greet as a stream does. The caller may crash before it has stored the answer."""
    for one, other in [(called, caller), (caller, called)][: 2 - crashes]:
        if one.objection(greeting := other.greeting(one.node)):
            return False
        one.accept(greeting)
    return True


@pytest.mark.parametrize("names", ["ab", "abc", "abcde"])
def test_founders_agree_in_any_order_and_despite_crashes(names):
    for seed in range(by_depth(50, 2000)):
        random = Random(seed)
        nodes = founders("", names, same_founders=True)
        for _ in range(random.randrange(12)):
            assert meet(*random.sample(nodes, 2), crashes=random.random() < 0.5)
        assert all(meet(one, nodes[0]) for one in nodes[1:] * 2)
        assert all(one.cluster.folders == {x: x for x in names} for one in nodes)


@pytest.mark.parametrize("names", ["abc", "abcde"])
def test_two_clusters_of_the_same_names_stay_apart(names):
    """Whatever a node has learnt, it refuses every node of which it has met a namesake."""
    refused = 0
    for seed in range(by_depth(100, 5000)):
        random = Random(seed)
        clusters = [[*founders(mark, names), joiner("j")] for mark in ("old ", "new ")]
        heard = [{one.node: {one.node} - {"j"} for one in nodes} for nodes in clusters]
        for nodes, known in zip(clusters, heard, strict=True):
            for _ in range(random.randrange(10)):
                one, other = random.sample(nodes, 2)
                assert meet(one, other)
                known[one.node] = known[other.node] = known[one.node] | known[other.node]
        one, other = map(random.choice, clusters)
        if one.node != other.node and heard[0][one.node] & heard[1][other.node]:
            refused += 1
            assert not meet(one, other)
            assert not meet(other, one)
    assert refused > 20


@pytest.mark.parametrize("same_founders", [False, True])
def test_a_joined_node_refuses_a_cluster_of_other_names(same_founders):
    (east,), west = (founders("", x, same_founders=same_founders) for x in ("e", "vw"))
    spare = joiner("s", same_founders=same_founders)
    assert meet(east, spare)
    assert meet(*west)
    assert not meet(west[0], spare)


def test_nodes_that_joined_at_different_founders_accept_each_other():
    joined = joiner("x"), joiner("y")
    assert all(map(meet, founders("", "ab"), joined))
    assert meet(*joined)


def test_a_lost_folder_is_noticed_by_a_node_that_has_only_heard_of_it():
    a, b, c = founders("", "abc")
    assert meet(a, c)
    assert meet(a, b)
    for empty in (founders("new ", "abc")[2], joiner("c")):
        assert b.objection(empty.greeting("b")).replaced == "c"
        empty.may_lose_data = True
        assert meet(empty, b)
        assert empty.cluster == a.cluster


def test_a_founder_that_lost_its_folder_unnoticed_does_not_part_the_others():
    a, b, c = founders("", "abc")
    again = founders("new ", "abc")[1]
    assert [meet(*pair) for pair in [(a, c), (a, b), (again, c), (a, c)]] == [True] * 4
    assert not meet(again, a)


def test_lost_data_admits_no_node_of_another_cluster():
    old, new = (founders(x, "abc", may_lose_data=True) for x in ("old ", "new "))
    assert meet(old[0], old[2])
    assert meet(new[0], new[1])
    assert not meet(old[2], new[1])
    (first,), (second,) = (founders(x, "a", same_founders=True, may_lose_data=True) for x in "12")
    assert meet(first, spare := joiner("s"))
    assert not meet(second, spare)


def test_a_peer_without_a_greeting_is_refused():
    with pytest.raises(ValueError, match="it is missing"):
        greetings.from_metadata({"from": "b", "to": "a"})


@pytest.mark.slow
def test_a_wrong_request_for_a_member_is_refused_and_ends_nobody(tmp_path):
    east, west = (LocalCluster("raft", {"n1": None}, tmp_path / x) for x in ("east", "west"))
    with east, west, LocalCluster("raft", {"n2": None}, tmp_path, ["--set=join=true"]) as third:
        (own,) = east.nodes
        (other,) = west.nodes
        (spare,) = third.nodes
        new = {"node": "n2", "address": f"127.0.0.1:{spare.peer_port}"}
        assert answer(own, "POST", "/members", new)[0] == 200
        status, body = answer(other, "POST", "/members", new)
        assert (status, "different clusters" in body["error"]) == (409, True)
        status, body = answer(own, "POST", "/members", new | {"node": "n3"})
        assert (status, "the node at this address is n2" in body["error"]) == (409, True)
        assert answer(other, "PUT", "/kv/a", {"value": 1})[0] == 200
        assert health(spare)["cluster"] == health(own)["cluster"] != health(other)["cluster"]


@pytest.mark.slow
@pytest.mark.parametrize(
    "protocol",
    ["counters", *when_deep("raft", "zab", "multi-paxos", "locks", "gfs", "sharding")],
)
def test_an_old_folder_is_refused_by_a_cluster_of_the_same_names_and_addresses(protocol, tmp_path):
    cluster = LocalCluster(protocol, dict.fromkeys(("n1", "n2", "n3")), tmp_path)
    n1, n2, old = cluster.nodes
    with cluster:
        eventually(lambda: len(health(old).get("cluster", ())) == 3)
    for node in (n1, n2):
        node.data.rename(node.data.with_suffix(".old"))
    try:
        n1.start()
        n2.start()
        eventually(lambda: health(n1).get("peers", {}).get("n2"))
        old.start()
        eventually(lambda: len(health(old).get("refusals", ())) == 2)
        assert "different clusters" in eventually(lambda: health(n1)["refusals"])["n3"]
        assert health(n2)["peers"] == {"n1": True, "n3": False}
    finally:
        cluster.__exit__()


@pytest.mark.slow
def test_a_node_that_its_peers_refuse_is_not_healthy(tmp_path):
    cluster = LocalCluster("counters", dict.fromkeys(("n1", "n2", "n3")), tmp_path)
    n1, _, stranger = cluster.nodes
    stranger.arguments.append("--set=cluster=other")
    with cluster:
        eventually(lambda: len(health(stranger).get("refusals", ())) == 2)
        assert stranger.request("GET", "/health")[0] == 503
        assert eventually(lambda: health(n1).get("refusals") and health(n1))["ready"]


@pytest.mark.slow
def test_a_shard_that_reaches_no_whole_arc_is_not_healthy(tmp_path):
    with LocalCluster("sharding", dict.fromkeys(("n1", "n2")), tmp_path) as cluster:
        n1, n2 = cluster.nodes
        eventually(lambda: health(n1).get("ready") and health(n1)["peers"]["n2"])
        n2.stop()
        eventually(lambda: not health(n1)["peers"]["n2"])
        assert n1.request("GET", "/health")[0] == 503


def greet_with_empty_folder(node, sender, names):
    """Dial a node of `counters` as a peer does that has lost its folder, and await the answer."""
    empty = NodeIdentity(sender, "new", ClusterIdentity(names, {sender: "new"}), may_lose_data=True)
    said = [*greetings.metadata(empty, node.name), ("group-bin", b"counters ")]
    options = [("grpc.enable_http_proxy", 0)]
    with grpc.insecure_channel(f"127.0.0.1:{node.peer_port}", options) as channel:
        method = channel.stream_stream("/quorate.v1.Peer/Exchange")
        next(method(iter(()), metadata=said, timeout=PATIENCE))


@pytest.mark.slow
def test_nodes_that_lost_their_folders_together_return_to_their_cluster(tmp_path):
    """The node with the data is slow to answer, so the empty ones hear of each other first."""
    names = dict.fromkeys(("n1", "n2", "n3"))
    with LocalCluster("counters", names, tmp_path, ["--timeout=15"]) as cluster:
        kept, *lost = cluster.nodes
        eventually(lambda: len(health(kept).get("cluster", ())) == 3)
        for node in lost:
            node.stop()
            shutil.rmtree(node.data)
        process = psutil.Process(kept.process.pid)
        with ExitStack() as paused:
            for one in (process, *process.children(recursive=True)):
                one.suspend()
                paused.callback(one.resume)
            for node in lost:
                node.start()
            eventually(lambda: all(map(health, lost)))
            for node, other in zip(lost, reversed(lost), strict=True):
                with pytest.raises(grpc.RpcError, match="it is still asking its other peers"):
                    greet_with_empty_folder(node, other.name, tuple(names))
        for node in lost:
            eventually(lambda node=node: health(node)["refusals"] or health(node)["peers"]["n1"])
            assert health(node)["cluster"] == health(kept)["cluster"]


@pytest.mark.slow
def test_a_wrong_address_is_refused_although_the_new_member_has_dialled_in(tmp_path):
    with LocalCluster("raft", {"n1": None}, tmp_path) as cluster:
        (leader,) = cluster.nodes
        own = f"127.0.0.1:{leader.peer_port}"
        with LocalCluster("raft", {"n2": None}, tmp_path, ["--set=join=true", f"--peer=n1={own}"]):
            eventually(lambda: health(leader).get("ready") and health(leader)["peers"].get("n2"))
            status, body = answer(leader, "POST", "/members", {"node": "n2", "address": own})
            assert (status, "the node at this address is n1" in body["error"]) == (409, True)

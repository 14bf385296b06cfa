"""Shows the defects of PySyncObj without Quorate. It prints the name of each one that occurs.

The messages of a link keep their order, and are only lost when its connection breaks.
"""

import pickle
import sys
import tempfile
from collections import defaultdict

from pysyncobj import SyncObj, SyncObjConf, batteries, syncobj
from pysyncobj.node import TCPNode
from pysyncobj.transport import Transport

NODES = [TCPNode(f"127.0.0.1:{port}") for port in (1, 2, 3)]
links = defaultdict(list)


class Server(Transport):
    def __init__(self, node, folder):
        super().__init__(None, node, [])
        self.node = node
        self.journal = f"{folder}/{node.port}"
        self.now = 0
        self.restart()

    def restart(self):
        self.tell_time()
        self.values = batteries.ReplList()
        conf = SyncObjConf(autoTick=False, journalFile=self.journal)
        peers = [node for node in NODES if node != self.node]
        self.raft = SyncObj(self.node, peers, conf, [self.values], transport=self)
        for peer in peers:
            links[peer, self.node].clear()
            self._onNodeConnected(peer)

    def tell_time(self):
        syncobj.monotonicTime = lambda: self.now

    def send(self, node, message):
        links[self.node, node].append(pickle.dumps(message))
        return True

    def __getitem__(self, name):
        return getattr(self.raft, f"_SyncObj__raft{name}")

    def tick(self, seconds=0.11):
        self.now += seconds
        self.tell_time()
        self.raft.doTick()

    def write(self, value):
        self.values.append(value)
        self.tick(0)

    def hear(self, sender, most=100):
        link = links[sender.node, self.node]
        for _ in link[:most]:
            self.tell_time()
            self._onMessageReceived(sender.node, pickle.loads(link.pop(0)))
            self.tick(0)


def reconnect(first, second):
    for server, peer in (first, second), (second, first):
        links[server.node, peer.node].clear()
        server._onNodeDisconnected(peer.node)
        server._onNodeConnected(peer.node)


def exchange(leader, follower, seconds=0.11):
    leader.tick(seconds)
    follower.hear(leader)
    leader.hear(follower)


def elect(candidate, voter):
    exchange(candidate, voter, seconds=2)


def commit_index_moves_back(a, b, c):
    elect(a, b)
    exchange(a, b)
    before = a["CommitIndex"]
    elect(b, a)
    a.hear(b)
    return a["CommitIndex"] < before


def refused_twice(a, b):
    """Let the follower miss an entry and refuse two heartbeats. The leader hears of the first."""
    elect(a, b)
    reconnect(a, b)
    a.tick()
    a.tick()
    b.hear(a)
    a.hear(b, 1)


def sent_twice(a, b):
    """Let the leader send an entry, then a heartbeat, and then the entry again."""
    refused_twice(a, b)
    a.tick()
    a.tick()
    a.hear(b)


def next_index_below_match_index(a, b, c):
    sent_twice(a, b)
    b.hear(a)
    a.hear(b)
    return a["NextIndex"][b.node] <= a["MatchIndex"][b.node]


def match_index_moves_back(a, b, c):
    sent_twice(a, b)
    a.tick()
    b.hear(a)
    a.hear(b, 2)
    before = a["MatchIndex"][b.node]
    a.hear(b)
    return a["MatchIndex"][b.node] < before


def earlier_term_counted(a, b, c):
    elect(a, b)
    b.hear(a)
    elect(b, a)
    a.hear(b)
    b.hear(a)
    _, _, term = b["Log"][b["CommitIndex"] - 1]
    return 0 < term < b["CurrentTerm"]


def two_leaders_in_a_term(a, b, c):
    elect(a, b)
    b.restart()
    elect(c, b)
    return a.raft._isLeader() and c.raft._isLeader() and a["CurrentTerm"] == c["CurrentTerm"]


def term_forgotten(a, b, c):
    elect(a, b)
    b.restart()
    return b["CurrentTerm"] == 0


def committed_entry_replaced(a, b, c):
    two_leaders_in_a_term(a, b, c)
    for leader, value in (a, "x"), (c, "y"):
        leader.write(value)
        for _ in range(4):
            exchange(leader, b)
    return a.values.rawData() == ["x"] and c.values.rawData() == ["y"]


for scenario in (
    commit_index_moves_back,
    next_index_below_match_index,
    match_index_moves_back,
    earlier_term_counted,
    two_leaders_in_a_term,
    term_forgotten,
    committed_entry_replaced,
):
    links.clear()
    with tempfile.TemporaryDirectory() as folder:
        if scenario(*[Server(node, folder) for node in NODES]):
            sys.stdout.write(f"{scenario.__name__}\n")

"""Leader election and a replicated log. The transport runs a task for each message."""

import asyncio
import json

FOLLOWER, CANDIDATE, LEADER = "follower", "candidate", "leader"


class NotLeader(Exception):
    """The client should try another server."""


class Disk:
    """Named JSON documents. A write is atomic, and durable when it returns."""

    def __init__(self):
        self.files = {}

    async def wait(self):
        await asyncio.sleep(0.001)

    async def read(self, name, default):
        await self.wait()
        return json.loads(self.files[name]) if name in self.files else default

    async def write(self, name, value):
        data = json.dumps(value)
        await self.wait()
        self.files[name] = data


class Server:
    def __init__(self, name, cluster, send, disk):
        self.name, self.send, self.disk = name, send, disk
        self.peers = [peer for peer in cluster if peer != name]
        self.majority = len(cluster) // 2 + 1
        self.lock = asyncio.Lock()
        self.term, self.voted_for = 0, None
        self.log = []  # of (term, command)
        self.role, self.commit = FOLLOWER, 0
        self.votes = set()
        self.prefix = {}  # how many entries a peer is assumed to have
        self.matched = {}  # how many it has confirmed

    async def start(self):
        """Recover. The transport delivers nothing before this returns."""
        self.term, self.voted_for = await self.disk.read("vote", [0, None])
        self.log = [tuple(entry) for entry in await self.disk.read("log", [])]

    async def election_timeout(self):
        async with self.lock:
            await self._campaign()

    async def heartbeat(self):
        async with self.lock:
            if self.role == LEADER:
                for peer in self.peers:
                    self._replicate(peer)

    async def propose(self, command):
        """Return the command's index. It is decided once `commit` reaches that in this term."""
        async with self.lock:
            if self.role != LEADER:
                raise NotLeader(self.name)
            await self._save_log(self.log + [(self.term, command)])
            return len(self.log)

    async def handle(self, message):
        async with self.lock:
            if message["term"] > self.term:
                await self._save_vote(message["term"], None)
                self._follow()
            if message["term"] == self.term:
                await getattr(self, "_on_" + message["type"])(message["sender"], message)

    async def _campaign(self):
        if self.role == LEADER:
            return
        await self._save_vote(self.term + 1, self.name)
        self.role, self.votes = CANDIDATE, {self.name}
        for peer in self.peers:
            self._post(peer, "ask", last_term=self._term_at(len(self.log)), length=len(self.log))

    async def _on_ask(self, sender, message):
        ours = (self._term_at(len(self.log)), len(self.log))
        theirs = (message["last_term"], message["length"])
        if self.voted_for in (None, sender) and theirs >= ours:
            await self._save_vote(self.term, sender)
            self._post(sender, "vote")

    async def _on_vote(self, sender, message):
        if self.role != CANDIDATE:
            return
        self.votes.add(sender)
        if len(self.votes) >= self.majority:
            self.role, self.votes = LEADER, set()
            self.prefix = dict.fromkeys(self.peers, len(self.log))
            self.matched = dict.fromkeys(self.peers, 0)

    async def _on_append(self, sender, message):
        self._follow()
        prefix, entries = message["prefix"], [tuple(entry) for entry in message["entries"]]
        if prefix > len(self.log) or self._term_at(prefix) != message["prefix_term"]:
            self._post(sender, "appended", ok=False, length=prefix - 1)
            return
        end = prefix + len(entries)
        if self.log[prefix:end] != entries:
            await self._save_log(self.log[:prefix] + entries)
        self.commit = max(self.commit, min(message["commit"], end))
        self._post(sender, "appended", ok=True, length=end)

    async def _on_appended(self, sender, message):
        if self.role != LEADER:
            return
        if message["ok"]:
            self.matched[sender] = max(self.matched[sender], message["length"])
            self.prefix[sender] = max(self.prefix[sender], message["length"])
            self._advance_commit()
        else:
            self.prefix[sender] = max(self.matched[sender], min(self.prefix[sender], message["length"]))

    def _advance_commit(self):
        for index in range(self.commit + 1, len(self.log) + 1):
            copies = 1 + sum(length >= index for length in self.matched.values())
            if copies >= self.majority and self._term_at(index) == self.term:
                self.commit = index

    def _replicate(self, peer):
        prefix = self.prefix[peer]
        self._post(peer, "append", prefix=prefix, prefix_term=self._term_at(prefix),
                   entries=self.log[prefix:], commit=self.commit)

    def _follow(self):
        self.role, self.votes, self.prefix, self.matched = FOLLOWER, set(), {}, {}

    def _term_at(self, index):
        return self.log[index - 1][0] if index else 0

    def _post(self, to, kind, **fields):
        self.send(to, {"type": kind, "sender": self.name, "term": self.term, **fields})

    async def _save_vote(self, term, voted_for):
        await self.disk.write("vote", [term, voted_for])
        self.term, self.voted_for = term, voted_for

    async def _save_log(self, log):
        await self.disk.write("log", log)
        self.log = log

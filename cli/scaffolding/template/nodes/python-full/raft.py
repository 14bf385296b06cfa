"""A register that is replicated by Raft over UDP. Replace this file with your own Raft.

It has snapshots, reads that bypass the log, and both kinds of membership change. Numbers such as
4.1 are sections of Ongaro, "Consensus: Bridging Theory and Practice" (2014).

Handlers change the state in memory and never wait. A thread writes it to disk, and each message
waits until all earlier changes are there. The first entry of a log has index 1.
"""

import asyncio
import json
import os
import random
from collections import deque
from dataclasses import dataclass

HEARTBEAT_SECONDS = 0.05
ELECTION_SECONDS = 0.15
COMPACTION_SECONDS = 0.02  # for slower followers to get the entries, before a snapshot drops them
BATCH = 64  # entries in one datagram


class RefusedError(Exception):
    """The request has had no effect, and never will have."""


class OutcomeUnknownError(Exception):
    """The request may have taken effect."""


@dataclass
class Read:
    """A read that waits for a quorum to answer a heartbeat, and for an index (6.4)."""

    beat: int
    index: int
    result: asyncio.Future


class Raft(asyncio.DatagramProtocol):
    """One server. `addresses` has all servers by name, and the `founders` are the first members.

    A configuration lists the sets of servers that must each give a majority. It has one set, or
    the old and the new one during a joint change.
    """

    def __init__(self, name, addresses, founders, folder, snapshot_every=1000):
        self.name = name
        self.addresses = addresses
        self.snapshot_every = snapshot_every
        self.file = folder / "state.json"

        if self.file.exists():
            _sync(folder)  # The process may have been killed before its last rename was synced.
            self.saved = json.loads(self.file.read_text())
        else:
            empty = {"index": 0, "term": 0, "register": None, "configuration": [sorted(founders)]}
            self.saved = {"term": 0, "voted_for": None, "snapshot": empty, "log": []}
        self.term = self.saved["term"]
        self.voted_for = self.saved["voted_for"]
        self.snapshot = self.saved["snapshot"]
        self.log = list(self.saved["log"])  # An entry may have a `value` or a `configuration`.

        self.role = "follower"
        self.commit_index = self.snapshot["index"]
        self.register = self.snapshot["register"]
        self.configuration = self._configuration_at(self.last_index)
        self.votes = set()
        self.waiting = {}  # for each index, the clients' futures by the term of their entry

        # On leaders
        self.first_own_index = 0
        self.next_index = {}
        self.match_index = {}
        self.beat = 0  # Each read raises it, messages carry it, and their answers repeat it.
        self.answered_beat = {}
        self.reads = []

        self.changes = 0
        self.saved_changes = 0
        self.held = deque()  # messages, each with the number of changes that it waits for
        self.writer = None
        self.transport = None
        self.timer = None
        self.compaction = None

    async def start(self):
        """Open the server's socket."""
        loop = asyncio.get_running_loop()
        await loop.create_datagram_endpoint(lambda: self, local_addr=self.addresses[self.name])

    # Requests

    async def write(self, value):
        """Set the register."""
        self._require_leader()
        await self._propose(value=value)

    async def read(self):
        """Return the value of the register, by ReadIndex (6.4)."""
        self._require_leader()
        # Until its first entry is committed, a leader does not know what its predecessors have.
        index = max(self.commit_index, self.first_own_index)
        self.beat += 1
        read = Read(self.beat, index, asyncio.get_running_loop().create_future())
        self.reads.append(read)
        self._broadcast()
        self._serve_reads()
        return await asyncio.shield(read.result)

    async def add_server(self, server):
        """Add one member (4.1)."""
        self._require_no_change()
        if server in self.members:
            raise RefusedError(f"{server} is a member already")
        await self._propose(configuration=[sorted(self.members | {server})])

    async def remove_server(self, server):
        """Remove one member, which may be the leader (4.1, 4.2.2)."""
        self._require_no_change()
        if server not in self.members or len(self.members) == 1:
            raise RefusedError(f"{server} is no member, or the last one")
        await self._propose(configuration=[sorted(self.members - {server})])

    async def reconfigure(self, members):
        """Change to any members by joint consensus (4.3). Returns once C_old,new is committed."""
        self._require_no_change()
        if not members or set(members) == self.members:
            raise RefusedError("the members are none, or the present ones")
        await self._propose(configuration=[sorted(self.members), sorted(members)])

    def _require_leader(self):
        if self.role != "leader":
            raise RefusedError("this server is not the leader")

    def _require_no_change(self):
        self._require_leader()
        if self.commit_index < self.first_own_index:
            raise RefusedError("an earlier leader may have begun a change")
        if len(self.configuration) > 1 or not self._is_configuration_committed():
            raise RefusedError("another change is in progress")

    async def _propose(self, **content):
        applied = asyncio.get_running_loop().create_future()
        self.waiting.setdefault(self.last_index + 1, {})[self.term] = applied
        self._append(**content)
        await asyncio.shield(applied)

    # Messages

    def connection_made(self, transport):
        self.transport = transport
        self._reset_election_timer()

    def datagram_received(self, data, address):
        message = json.loads(data)
        kind = message.pop("type")
        if kind == "RequestVote" and self._is_disruptive(message):
            return
        if message["term"] > self.term:
            self._enter_term(message["term"])
        match kind:
            case "RequestVote":
                self._on_request_vote(**message)
            case "Vote":
                self._on_vote(**message)
            case "Append":
                self._on_append(**message)
            case "InstallSnapshot":
                self._on_install_snapshot(**message)
            case "Appended":
                self._on_appended(**message)

    # Elections (3.4)

    def _enter_term(self, term):
        self._step_down()
        self.term = term
        self.voted_for = None
        self._persist()

    def _step_down(self):
        if self.role == "leader":
            self._reset_election_timer()
        self.role = "follower"
        for read in self.reads:
            read.result.set_exception(RefusedError("this server is no longer the leader"))
        self.reads = []

    def _start_election(self):
        if self._is_outside():
            return
        self.role = "candidate"
        self.term += 1
        self.voted_for = self.name
        self.votes = set()
        self._persist()
        self._reset_election_timer()
        last = self.last_index
        for peer in self.peers:
            self._send(peer, "RequestVote", last_index=last, last_term=self._term_at(last))
        self._send(self.name, "Vote", granted=True)  # Its own vote counts once it is on disk.

    def _is_disruptive(self, request):
        """A removed server may never learn of its removal, and must not depose leaders (4.2.3)."""
        could_win = self._is_up_to_date(request["last_index"], request["last_term"])
        return request["sender"] not in self.members and not could_win

    def _on_request_vote(self, sender, term, last_index, last_term):
        granted = term == self.term and self.voted_for in (None, sender)
        granted &= self._is_up_to_date(last_index, last_term)  # the election restriction (3.6.1)
        if granted:
            self.voted_for = sender
            self._persist()
            self._reset_election_timer()
        self._send(sender, "Vote", granted=granted)

    def _is_up_to_date(self, last_index, last_term):
        return (last_term, last_index) >= (self._term_at(self.last_index), self.last_index)

    def _on_vote(self, sender, term, granted):
        if self.role == "candidate" and term == self.term and granted:
            self.votes.add(sender)
            if self._is_quorum(self.votes):
                self._become_leader()

    def _become_leader(self):
        self.role = "leader"
        self.first_own_index = self.last_index + 1
        self.next_index = {}
        self.match_index = {}
        self.answered_beat = {}
        self._append()  # An empty entry commits those of earlier terms (6.4).

    # Replication, on leaders (3.5)

    def _append(self, **content):
        self.log.append({"term": self.term, **content})
        self._log_changed()
        self._track_members()
        self._broadcast()
        # Its own copy counts once it is on disk.
        self._send(self.name, "Appended", success=True, index=self.last_index, beat=0)

    def _track_members(self):
        """Keep the progress of the members only. A new one first gets the latest entry."""
        servers = sorted(self.members)
        self.next_index = {s: self.next_index.get(s, self.last_index) for s in servers}
        self.match_index = {s: self.match_index.get(s, 0) for s in servers}
        self.answered_beat = {s: self.answered_beat.get(s, 0) for s in servers}

    def _broadcast(self):
        for peer in self.peers:
            self._replicate(peer)
        self._set_timer(HEARTBEAT_SECONDS, self._broadcast)

    def _replicate(self, peer):
        previous = self.next_index[peer] - 1
        if previous < self.snapshot["index"]:
            self._send(peer, "InstallSnapshot", snapshot=self.snapshot, beat=self.beat)
            return
        self._send(
            peer,
            "Append",
            prev_index=previous,
            prev_term=self._term_at(previous),
            commit=self.commit_index,
            entries=self._entries_after(previous)[:BATCH],
            beat=self.beat,
        )

    def _on_appended(self, sender, term, success, index, beat):
        if self.role != "leader" or term != self.term or sender not in self.members:
            return
        self.answered_beat[sender] = max(self.answered_beat[sender], beat)
        if success and index >= self.match_index[sender]:
            self.match_index[sender] = index
            self.next_index[sender] = index + 1
            self._advance_commit()
        elif not success and self.match_index[sender] <= index < self.next_index[sender] - 1:
            self.next_index[sender] = index + 1
            self._replicate(sender)
        self._serve_reads()

    def _advance_commit(self):
        for index in range(self.last_index, self.commit_index, -1):
            holders = {server for server, match in self.match_index.items() if match >= index}
            # A quorum is not enough for an entry of an earlier term (3.6.2).
            if self._is_quorum(holders) and self._term_at(index) == self.term:
                self._commit_up_to(index)
                self._continue_change()
                return

    def _serve_reads(self):
        waiting = []
        for read in self.reads:
            # Only an answer to a message that left after the read shows that it still leads.
            followers = {s for s, beat in self.answered_beat.items() if beat >= read.beat}
            if self._is_quorum(followers | {self.name}) and self.commit_index >= read.index:
                read.result.set_result(self.register)
            else:
                waiting.append(read)
        self.reads = waiting

    # Replication, on followers (3.5)

    def _follow(self, leader, term):
        """Return True for the leader of this term. An earlier one is told of the new term."""
        if term < self.term:
            # The sender may lead again by now, and must not take this for an answer to its beat.
            self._send(leader, "Appended", success=False, index=self.commit_index, beat=0)
            return False
        self.role = "follower"
        self._reset_election_timer()
        return True

    def _on_append(self, sender, term, prev_index, prev_term, commit, entries, beat):
        if not self._follow(sender, term):
            return
        if not self._has_entry(prev_index, prev_term):
            # The leader can go on after the committed entries, since it has them too.
            self._send(sender, "Appended", success=False, index=self.commit_index, beat=beat)
            return
        for index, entry in enumerate(entries, start=prev_index + 1):
            # Only a conflict cuts the log, since this message may be an old one.
            if not self._has_entry(index, entry["term"]):
                self.log[index - self.snapshot["index"] - 1 :] = [entry]
                self._log_changed()
        last = prev_index + len(entries)
        self._commit_up_to(min(commit, last))
        self._send(sender, "Appended", success=True, index=last, beat=beat)

    # The state machine and its snapshots (5.1)

    def _commit_up_to(self, index):
        while self.commit_index < index:
            self.commit_index += 1
            entry = self._entry(self.commit_index)
            if "value" in entry:
                self.register = entry["value"]
            for term, applied in self.waiting.pop(self.commit_index, {}).items():
                if term == entry["term"]:
                    applied.set_result(None)
                else:
                    applied.set_exception(RefusedError("another entry took its place"))
        is_due = self.commit_index - self.snapshot["index"] >= self.snapshot_every
        if is_due and self.compaction is None:
            loop = asyncio.get_running_loop()
            self.compaction = loop.call_later(COMPACTION_SECONDS, self._compact)

    def _compact(self):
        self.compaction = None
        index = self.commit_index
        snapshot = {
            "index": index,
            "term": self._term_at(index),
            "register": self.register,
            "configuration": self._configuration_at(index),
        }
        self.log = self._entries_after(index)
        self.snapshot = snapshot
        self._persist()

    def _on_install_snapshot(self, sender, term, snapshot, beat):
        if not self._follow(sender, term):
            return
        if snapshot["index"] > self.commit_index:
            self._install(snapshot)
        self._send(sender, "Appended", success=True, index=snapshot["index"], beat=beat)

    def _install(self, snapshot):
        index = snapshot["index"]
        # Later entries may have been acknowledged. They stay, unless they follow a conflict.
        self.log = self._entries_after(index) if self._has_entry(index, snapshot["term"]) else []
        self.snapshot = snapshot
        self.commit_index = index
        self.register = snapshot["register"]
        self._log_changed()
        for covered in [waited for waited in self.waiting if waited <= index]:
            for applied in self.waiting.pop(covered).values():
                applied.set_exception(OutcomeUnknownError("a snapshot has replaced the entry"))

    # Members (4)

    @property
    def members(self):
        """All servers in the configuration."""
        return {server for voters in self.configuration for server in voters}

    @property
    def peers(self):
        """The other members."""
        return sorted(self.members - {self.name})

    def _is_quorum(self, servers):
        return all(2 * len(servers & set(voters)) > len(voters) for voters in self.configuration)

    def _configuration_at(self, index):
        for earlier in range(index, self.snapshot["index"], -1):
            if "configuration" in self._entry(earlier):
                return self._entry(earlier)["configuration"]
        return self.snapshot["configuration"]

    def _is_configuration_committed(self):
        return all("configuration" not in entry for entry in self._entries_after(self.commit_index))

    def _is_outside(self):
        """A server may be needed as the leader until its removal is committed (4.2.2)."""
        return self.name not in self.members and self._is_configuration_committed()

    def _continue_change(self):
        if len(self.configuration) > 1 and self._is_configuration_committed():
            self._append(configuration=self.configuration[1:])
        elif self._is_outside():
            self._step_down()

    # The log

    @property
    def last_index(self):
        """The index of the last entry, which may be in the snapshot."""
        return self.snapshot["index"] + len(self.log)

    def _entry(self, index):
        return self.log[index - self.snapshot["index"] - 1]

    def _entries_after(self, index):
        return self.log[index - self.snapshot["index"] :]

    def _term_at(self, index):
        if index == self.snapshot["index"]:
            return self.snapshot["term"]
        return self._entry(index)["term"]

    def _has_entry(self, index, term):
        if index < self.snapshot["index"]:  # It is committed, so the leader has the same one.
            return True
        return index <= self.last_index and self._term_at(index) == term

    def _log_changed(self):
        """A server uses the latest configuration in its log, committed or not (4.1)."""
        self.configuration = self._configuration_at(self.last_index)
        self._persist()

    # Timers

    def _reset_election_timer(self):
        self._set_timer(ELECTION_SECONDS * random.uniform(1, 2), self._start_election)

    def _set_timer(self, seconds, callback):
        if self.timer is not None:
            self.timer.cancel()
        self.timer = asyncio.get_running_loop().call_later(seconds, callback)

    # The disk, and the messages that wait for it (3.8)

    def _persist(self):
        self.changes += 1
        if self.writer is None:
            self.writer = asyncio.create_task(self._save_changes())

    async def _save_changes(self):
        """Write one state at a time. Changes that are made meanwhile go into the next write."""
        while self.saved_changes < self.changes:
            changes = self.changes
            state = {
                "term": self.term,
                "voted_for": self.voted_for,
                "snapshot": self.snapshot,
                "log": list(self.log),
            }
            await asyncio.to_thread(_replace, self.file, json.dumps(state))
            self.saved = state
            self.saved_changes = changes
            self._release_messages()
        self.writer = None

    def _send(self, server, kind, **fields):
        message = {"type": kind, "term": self.term, **fields, "sender": self.name}
        self.held.append((self.changes, server, json.dumps(message).encode()))
        self._release_messages()

    def _release_messages(self):
        while self.held and self.held[0][0] <= self.saved_changes:
            _, server, data = self.held.popleft()
            if server == self.name:
                asyncio.get_running_loop().call_soon(self.datagram_received, data, None)
            else:
                self.transport.sendto(data, self.addresses[server])


def _replace(file, text):
    """Replace a file, so that a loss of power leaves either the old text or the new one."""
    draft = file.with_suffix(".new")
    draft.write_text(text)
    _sync(draft)
    draft.replace(file)
    _sync(file.parent)


def _sync(path):
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)

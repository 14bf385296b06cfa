from dataclasses import dataclass

from quorate.language import (
    Map, Node, Nodes, Seq, Set, deliver, durable, each, empty, invariant, parameter, request,
    require, timeout, volatile, within, witness,
)
from quorate.models.environment import CrashRestart, UnorderedNetwork


@dataclass(frozen=True)
class Entry:
    term: int
    command: int


@dataclass(frozen=True)
class Ask:
    sender: Node
    to: Node
    term: int
    last_term: int
    length: int


@dataclass(frozen=True)
class Vote:
    sender: Node
    to: Node
    term: int


@dataclass(frozen=True)
class Append:
    sender: Node
    to: Node
    term: int
    prefix: int
    prefix_term: int
    entries: tuple[Entry, ...]
    commit: int


@dataclass(frozen=True)
class Appended:
    sender: Node
    to: Node
    term: int
    ok: bool
    length: int


class Election(UnorderedNetwork[Ask | Vote | Append | Appended], CrashRestart):
    """Servers elect a leader for each term, which replicates its log."""

    servers: Nodes
    max_term: int = parameter(1, at_least=1)
    max_log: int = parameter(1, at_least=0)
    commands: int = parameter(1, at_least=1)
    term: Map[Node, int] = durable(each(0))
    voted_for: Map[Node, Node | None] = durable(each(None))
    log: Map[Node, Seq[Entry]] = durable(each(empty()))
    role: Map[Node, str] = volatile(each("follower"))
    commit: Map[Node, int] = volatile(each(0))
    votes: Map[Node, Set[Node]] = volatile(each(empty()))
    prefix: Map[Node, Map[Node, int]] = volatile(each(each(0)))
    matched: Map[Node, Map[Node, int]] = volatile(each(each(0)))

    def term_at(self, server: Node, index: int) -> int:
        return self.log[server][index - 1].term if index > 0 else 0

    def follow(self, server: Node) -> None:
        self.role[server] = "follower"
        self.votes[server].clear()
        for peer in self.servers:
            self.prefix[server][peer] = 0
            self.matched[server][peer] = 0

    def current(self, server: Node, term: int) -> bool:
        """Adopt a later term, and tell whether the message is of the server's term."""
        if term > self.term[server]:
            self.term[server] = term
            self.voted_for[server] = None
            self.follow(server)
        return term == self.term[server]

    @timeout
    def campaign(self, server: Node) -> None:
        require(self.up[server] and self.role[server] != "leader")
        within(self.term[server] < self.max_term, "later terms")
        self.term[server] += 1
        self.voted_for[server] = server
        self.role[server] = "candidate"
        self.votes[server].clear()
        self.votes[server].add(server)
        length = len(self.log[server])
        for peer in self.servers:
            if peer != server:
                self.send(Ask(server, peer, self.term[server], self.term_at(server, length), length))

    @timeout
    def heartbeat(self, server: Node) -> None:
        require(self.up[server] and self.role[server] == "leader")
        for peer in self.servers:
            if peer != server:
                prefix = self.prefix[server][peer]
                entries = tuple(self.log[server][prefix:])
                self.send(Append(server, peer, self.term[server], prefix,
                                 self.term_at(server, prefix), entries, self.commit[server]))

    @request
    def propose(self, server: Node, command: int) -> int:
        require(0 <= command < self.commands)
        require(self.up[server] and self.role[server] == "leader")
        within(len(self.log[server]) < self.max_log, "longer logs")
        self.log[server].append(Entry(self.term[server], command))
        return len(self.log[server])

    @deliver
    def on_ask(self, message: Ask) -> None:
        self.receive(message)
        me = message.to
        require(self.up[me])
        if self.current(me, message.term):
            length = len(self.log[me])
            last = self.term_at(me, length)
            recent = message.last_term > last or (message.last_term == last and message.length >= length)
            if recent and (self.voted_for[me] is None or self.voted_for[me] == message.sender):
                self.voted_for[me] = message.sender
                self.send(Vote(me, message.sender, message.term))

    @deliver
    def on_vote(self, message: Vote) -> None:
        self.receive(message)
        me = message.to
        require(self.up[me])
        if self.current(me, message.term) and self.role[me] == "candidate":
            self.votes[me].add(message.sender)
            if 2 * len(self.votes[me]) > len(self.servers):
                self.role[me] = "leader"
                self.votes[me].clear()
                for peer in self.servers:
                    if peer != me:
                        self.prefix[me][peer] = len(self.log[me])

    @deliver
    def on_append(self, message: Append) -> None:
        self.receive(message)
        me = message.to
        require(self.up[me])
        if not self.current(me, message.term):
            return
        self.follow(me)
        prefix = message.prefix
        if prefix > len(self.log[me]) or self.term_at(me, prefix) != message.prefix_term:
            self.send(Appended(me, message.sender, message.term, False, prefix - 1))
            return
        end = prefix + len(message.entries)
        if tuple(self.log[me][prefix:end]) != message.entries:
            self.log[me] = self.log[me][:prefix]
            for entry in message.entries:
                self.log[me].append(entry)
        self.commit[me] = max(self.commit[me], min(message.commit, end))
        self.send(Appended(me, message.sender, message.term, True, end))

    @deliver
    def on_appended(self, message: Appended) -> None:
        self.receive(message)
        me, peer = message.to, message.sender
        require(self.up[me])
        if not self.current(me, message.term) or self.role[me] != "leader":
            return
        if not message.ok:
            self.prefix[me][peer] = max(self.matched[me][peer], min(self.prefix[me][peer], message.length))
            return
        self.matched[me][peer] = max(self.matched[me][peer], message.length)
        self.prefix[me][peer] = max(self.prefix[me][peer], message.length)
        for index in range(self.commit[me] + 1, len(self.log[me]) + 1):
            copies = 1 + sum(1 for other in self.servers if self.matched[me][other] >= index)
            if 2 * copies > len(self.servers) and self.term_at(me, index) == self.term[me]:
                self.commit[me] = index

    @invariant
    def one_leader_a_term(self) -> bool:
        """No two servers lead in the same term."""
        return all(
            a == b or self.term[a] != self.term[b]
            for a in self.servers for b in self.servers
            if self.role[a] == "leader" and self.role[b] == "leader"
        )

    @invariant
    def committed_is_on_a_majority(self) -> bool:
        """A majority stores what any server takes for committed."""
        return all(
            self.commit[a] <= len(self.log[a])
            and 2 * sum(1 for b in self.servers
                        if self.log[b][:self.commit[a]] == self.log[a][:self.commit[a]]) > len(self.servers)
            for a in self.servers
        )

    @invariant
    def votes_are_kept(self) -> bool:
        """A server that is still in the term of its vote remembers that vote."""
        return all(
            self.term[m.sender] > m.term or (self.term[m.sender] == m.term and self.voted_for[m.sender] == m.to)
            for m in self.network if isinstance(m, Vote)
        )

    @witness
    def all_commit(self) -> bool:
        """Every server knows of a committed entry."""
        return all(self.commit[server] > 0 for server in self.servers)

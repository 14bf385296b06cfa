"""A replicated store on a hash ring, whose nodes join and leave while clients read and write.

Placement and section numbers are Dynamo's (DeCandia et al., SOSP 2007). Consistency is stronger:
a request needs all holders of its arc, in one epoch. So any one holder that has left the epoch
has ended it, and has all its acknowledged writes. An arc has one key here.
"""

from __future__ import annotations

from typing import Annotated

from ...language import (
    Map,
    Node,
    OrderedNodes,
    Seq,
    Set,
    assume,
    at_most,
    deliver,
    durable,
    each,
    empty,
    parameter,
    request,
    require,
    start,
    timeout,
    volatile,
    weak_fairness,
    within,
    witness,
)
from ..environment import CrashRestart, HashRing, UnorderedNetwork, Version, Views
from .store_messages import (
    NO_COPY,
    Arc,
    Copy,
    Count,
    Fetch,
    Group,
    Leaving,
    Message,
    Offer,
    Release,
    Replicate,
    Stored,
    View,
)


class ShardedStore(HashRing, Views[View], UnorderedNetwork[Message], CrashRestart):
    """An arc's new primary fetches it from one old holder, and transfers it to all new ones."""

    nodes: OrderedNodes
    arcs: int = parameter(1, at_least=1)  # Equal ranges of keys (section 6.2, strategy 2).
    layout: int = parameter(0, at_least=0)  # The order of the tokens.
    max_requests: int = parameter(1, at_least=0)

    tokens: Annotated[Seq[Node], at_most("len(nodes) * virtual_nodes")] = empty()
    copy: Map[Node, Map[Arc, Copy]] = durable(each(each(Copy(NO_COPY, 0, 0))))
    source: Map[Node, Map[Arc, Version | None]] = volatile(each(each(None)))  # The epoch asked.
    waiting: Map[Node, Map[Arc, Set[Node]]] = volatile(each(each(empty())))  # Silent backups.
    # Set while a client waits, to the `latest` of the moment when it asked.
    asked: Map[Node, Map[Arc, Count | None]] = volatile(each(each(None)))

    requests: Count = 0  # History, like the next three.
    latest: Map[Arc, Count] = each(0)  # The newest write that was acknowledged or read.
    served: Map[Arc, Version] = each(0)  # The newest epoch in which a client had an answer.
    stale: bool = False  # An answer was older than one that preceded its request.

    @request
    def join(self, node: Node) -> None:
        """An administrator adds a node, at any time. Section 4.8.1."""
        require(node not in self.views[-1].members)
        self.publish(self.placed(self.views[-1].members | {node}))

    @request
    def leave(self, node: Node) -> None:
        """An administrator removes a node, which may be down for good. Section 4.8.1."""
        require(node in self.views[-1].members and len(self.views[-1].members) > 1)
        self.publish(self.placed(self.views[-1].members - {node}))

    @request
    def put(self, node: Node, arc: Arc) -> None:
        """The primary stores a write, and sends it to the other holders. Section 4.3."""
        self.admit(node, arc)
        self.next_round(node, arc, self.requests)

    @request
    def get(self, node: Node, arc: Arc) -> None:
        """The primary takes a read."""
        self.admit(node, arc)
        self.confirm_read(node, arc)

    @deliver
    def replicate(self, message: Replicate) -> None:
        """A backup stores a round if it is new, and answers in any case."""
        node, arc = message.to, message.arc
        self.arrive(message)
        if self.may_store(message):
            if self.is_new(message):
                self.copy[node][arc] = Copy(message.epoch, message.serial, message.data)
            self.send(Stored(node, message.sender, arc, message.epoch, message.serial))

    @deliver
    def stored(self, message: Stored) -> None:
        """The primary counts an answer. After the last one it answers its client."""
        node, arc = message.to, message.arc
        self.arrive(message)
        if self.is_current(message) and message.serial == self.copy[node][arc].serial:
            self.waiting[node][arc].discard(message.sender)
            self.answer(node, arc)

    @deliver
    def fetch(self, message: Fetch) -> None:
        """An earlier holder that knows the new epoch offers its copy. Section 4.9."""
        node, arc = message.to, message.arc
        self.arrive(message)
        if self.may_offer(message):
            own = self.copy[node][arc]
            self.send(Offer(node, message.sender, arc, message.epoch, own.epoch, own.data))

    @deliver
    def offer(self, message: Offer) -> None:
        """The new primary takes the copy. If a holder has none, its epoch never served a client."""
        node, arc = message.to, message.arc
        self.arrive(message)
        source = self.source[node][arc]
        if source is None or not self.is_current(message):
            return
        if self.is_recent(message.held, source):
            self.take_over(node, arc, message.data)
            self.send_open(node, arc)
        elif message.sender in self.views[source].groups[arc].holders:
            self.look_before(node, arc, source)
            self.send_open(node, arc)

    @deliver
    def leaving(self, message: Leaving) -> None:
        """The primary lets a former holder go once the transfer is complete. Section 4.9."""
        self.arrive(message)
        if self.is_current(message) and self.is_transferred(message.to, message.arc):
            self.send(Release(message.to, message.sender, message.arc, message.epoch))

    @deliver
    def release(self, message: Release) -> None:
        """A former holder deletes its copy."""
        self.arrive(message)
        if self.is_current(message):
            self.copy[message.to][message.arc] = Copy(NO_COPY, 0, 0)

    @timeout
    def retry(self, node: Node, arc: Arc) -> None:
        """A node repeats the messages that have no answer."""
        require(self.up[node] and self.is_busy(node, arc))
        self.send_open(node, arc)

    # Placement

    @assume
    def has_a_founder(self) -> bool:
        """The first node starts outside the ring, so a second is needed."""
        return len(self.nodes) > 1

    @start
    def found(self) -> None:
        """All nodes but the first are members, with empty copies of their arcs."""
        self.scatter(sorted(self.nodes), self.layout)
        self.publish(self.placed({n for n in self.nodes if n != min(self.nodes)}))
        for arc in range(self.arcs):
            for node in self.views[0].groups[arc].holders:
                self.copy[node][arc] = Copy(0, 0, 0)

    def placed(self, members: Set[Node]) -> View:
        """The next view. An arc that keeps its holders keeps its epoch, and goes on serving."""
        version = self.next_version()
        groups: list[Group] = []
        for arc in range(self.arcs):
            position = arc * len(self.tokens) // self.arcs
            group = Group(version, self.preference_list(position, members))
            if self.views and self.views[-1].groups[arc].holders == group.holders:
                group = self.views[-1].groups[arc]
            groups.append(group)
        return View(members, groups)

    def group(self, node: Node, arc: Arc) -> Group:
        """An arc's epoch and holders, in a node's view."""
        return self.view_of(node).groups[arc]

    def primary(self, node: Node, arc: Arc) -> Node:
        """An arc's primary, in a node's view. The places in the list take turns."""
        holders = self.group(node, arc).holders
        return holders[arc % len(holders)]

    def can_learn(self, node: Node) -> bool:
        """Only a running node learns views."""
        return self.up[node]

    # Hand-over

    def view_changed(self, node: Node, before: int) -> None:
        """Begin anew in the arcs that have other holders."""
        for arc in range(self.arcs):
            if self.group(node, arc).epoch > before:
                self.resume(node, arc)

    def recover(self, node: Node) -> None:
        """Begin anew in all arcs."""
        for arc in range(self.arcs):
            self.resume(node, arc)

    def resume(self, node: Node, arc: Arc) -> None:
        """Derive the open work from the disk. A waiting client gets no answer."""
        self.asked[node][arc] = None
        self.source[node][arc] = None
        self.waiting[node][arc] = set()
        if self.owns(node, arc):
            self.await_backups(node, arc)
        elif self.primary(node, arc) == node:
            self.look_before(node, arc, self.group(node, arc).epoch)
        self.send_open(node, arc)

    def look_before(self, node: Node, arc: Arc, epoch: int) -> None:
        """Turn to the preceding epoch. The primary's own copy may be from it."""
        source = self.views[max(epoch - 1, 0)].groups[arc].epoch
        self.source[node][arc] = source
        if self.is_recent(self.copy[node][arc].epoch, source):
            self.take_over(node, arc, self.copy[node][arc].data)

    def take_over(self, node: Node, arc: Arc, data: int) -> None:
        """Fix on disk the data that the new epoch begins with."""
        self.source[node][arc] = None
        self.copy[node][arc] = Copy(self.group(node, arc).epoch, 0, data)
        self.await_backups(node, arc)

    def send_open(self, node: Node, arc: Arc) -> None:
        """Send every message that the node needs an answer to."""
        epoch, own, source = (
            self.group(node, arc).epoch,
            self.copy[node][arc],
            self.source[node][arc],
        )
        if source is not None:
            for holder in self.views[source].groups[arc].holders:
                self.send(Fetch(node, holder, arc, epoch))
        for backup in self.waiting[node][arc]:
            self.send(Replicate(node, backup, arc, epoch, own.serial, own.data))
        if self.is_leaving(node, arc):
            self.send(Leaving(node, self.primary(node, arc), arc, epoch))

    # Rounds

    def admit(self, node: Node, arc: Arc) -> None:
        """Take a request between two rounds. A client may ask any node, whatever its own view."""
        require(self.up[node] and self.owns(node, arc) and not self.waiting[node][arc])
        within(self.requests < self.max_requests, "more requests")
        self.requests += 1
        self.asked[node][arc] = self.latest[arc]

    def confirm_read(self, node: Node, arc: Arc) -> None:
        """A round that changes nothing shows that the epoch has not ended."""
        self.next_round(node, arc, self.copy[node][arc].data)

    def next_round(self, node: Node, arc: Arc, data: int) -> None:
        """Store a round and send it."""
        own = self.copy[node][arc]
        self.copy[node][arc] = Copy(own.epoch, own.serial + 1, data)
        self.await_backups(node, arc)
        self.send_open(node, arc)
        self.answer(node, arc)

    def await_backups(self, node: Node, arc: Arc) -> None:
        """A round needs all other holders."""
        self.waiting[node][arc] = set(self.group(node, arc).holders) - {node}

    def answer(self, node: Node, arc: Arc) -> None:
        """Answer the client if its round is complete."""
        asked, own = self.asked[node][arc], self.copy[node][arc]
        if asked is not None and not self.waiting[node][arc]:
            self.asked[node][arc] = None
            self.stale = self.stale or own.data < asked
            self.latest[arc] = max(self.latest[arc], own.data)
            self.served[arc] = max(self.served[arc], own.epoch)

    # Rules

    def arrive(self, message: Message) -> None:
        """Deliver a message to a running node."""
        self.receive(message)
        require(self.up[message.to])

    def is_current(self, message: Message) -> bool:
        """Sender and receiver have the arc in the same epoch, though their views may differ."""
        return message.epoch == self.group(message.to, message.arc).epoch

    def may_store(self, message: Replicate) -> bool:
        """A backup that has left an epoch shuts its primary out."""
        return self.is_current(message)

    def may_offer(self, message: Fetch) -> bool:
        """A copy is final only when its holder has left the earlier epochs."""
        return self.is_current(message)

    def is_new(self, message: Replicate) -> bool:
        """Epoch and serial tell a round from its late duplicates."""
        own = self.copy[message.to][message.arc]
        return (message.epoch, message.serial) > (own.epoch, own.serial)

    def is_recent(self, held: int, source: int) -> bool:
        """A copy will do if no later epoch can have served a client."""
        return held >= source

    def owns(self, node: Node, arc: Arc) -> bool:
        """The node is the primary in its own view, and has taken over."""
        taken = self.copy[node][arc].epoch == self.group(node, arc).epoch
        return taken and self.primary(node, arc) == node

    def is_transferred(self, node: Node, arc: Arc) -> bool:
        """The primary knows that round 0 is complete."""
        over = self.copy[node][arc].serial > 0 or not self.waiting[node][arc]
        return over and self.owns(node, arc)

    def is_leaving(self, node: Node, arc: Arc) -> bool:
        """The node has a copy that its view gives to others."""
        return self.copy[node][arc].epoch != NO_COPY and node not in self.group(node, arc).holders

    def is_busy(self, node: Node, arc: Arc) -> bool:
        """The node waits for an answer."""
        fetching = self.source[node][arc] is not None
        return fetching or bool(self.waiting[node][arc]) or self.is_leaving(node, arc)

    # The promises are in invariants/sharding.py.

    def can_serve(self, node: Node, arc: Arc) -> bool:
        """The node owns the arc, and none of its backups has left the epoch."""
        group = self.group(node, arc)
        return self.owns(node, arc) and all(
            self.group(n, arc).epoch <= group.epoch for n in group.holders
        )

    def is_held(self, arc: Arc, view: View, since: int) -> bool:
        """An arc's group in a view, and the copies of all its holders, are at least this recent."""
        group = view.groups[arc]
        return group.epoch >= since and all(self.copy[n][arc].epoch >= since for n in group.holders)

    @witness
    def write_travels(self) -> bool:
        """An acknowledged write has reached a node that joined later."""
        return any(
            self.served[arc] == 0 and self.copy[min(self.nodes)][arc].data == self.latest[arc] > 0
            for arc in range(self.arcs)
        )

    @witness
    def copy_released(self) -> bool:
        """A founder has deleted a copy."""
        return not all(self.is_held(arc, self.views[0], 0) for arc in range(self.arcs))

    @witness
    def views_differ(self) -> bool:
        """Two nodes believe that they own an arc, and a client waits at one of them."""
        return any(
            self.asked[old][arc] is not None and new != old and self.owns(new, arc)
            for arc in range(self.arcs)
            for old in self.nodes
            for new in self.nodes
        )

    @witness
    def fails_over(self) -> bool:
        """A later epoch has served a client, while the old primary is down and unaware."""
        return any(
            not self.up[n] and self.owns(n, arc) and self.served[arc] > self.known[n]
            for arc in range(self.arcs)
            for n in self.nodes
        )

    @witness
    def epoch_skipped(self) -> bool:
        """A new primary looks past an epoch whose hand-over was never completed."""
        return any(
            self.source[n][arc] == 0
            and self.views[self.group(n, arc).epoch - 1].groups[arc].epoch > 0
            for arc in range(self.arcs)
            for n in self.nodes
        )

    messages_arrive = weak_fairness(deliver, each=True)
    nodes_retry = weak_fairness(retry, each=True)

    def viable(self) -> bool:
        """The members are up, and so is one holder of each earlier group."""
        return all(self.up[n] for n in self.views[-1].members) and all(
            any(self.up[n] for n in group.holders) for view in self.views for group in view.groups
        )

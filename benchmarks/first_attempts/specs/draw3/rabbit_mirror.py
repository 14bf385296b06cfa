"""RabbitMQ's classic mirrored queues.

A mirror joins empty and gets only what is published afterwards. When the
master fails, the eldest mirror takes over. With ha-promote-on-failure=always
it does so even if it is unsynchronised, and confirmed messages are lost.
"""

from typing import Dict, List, Optional, Set, Tuple

from quorate.language import *


class MirroredQueue(Spec):
    brokers: Nodes
    max_messages: int = parameter(2)
    max_failures: int = parameter(2)
    promote_always: bool = flaw("an unsynchronised mirror may be promoted")

    master: Optional[Node] = None
    mirrors: List[Node] = []  # eldest first
    synced: Set[Node] = set()
    down: Set[Node] = set()
    queue: Dict[Node, List[int]] = each([])
    inbox: Dict[Node, List[Tuple[str, int]]] = each([])
    published: int = 0
    failures: int = 0
    confirmed: Set[int] = set()
    consumed: Set[int] = set()

    def run_op(self, broker, op, msg):
        q = self.queue[broker]
        if op == "publish":
            q.append(msg)
        else:
            try:
                q.remove(msg)
            except ValueError:
                pass  # published before this mirror joined

    def multicast(self, op, msg):
        self.run_op(self.master, op, msg)
        for b in self.mirrors:
            self.inbox[b].append((op, msg))

    def serving(self):
        return self.master is not None and self.master not in self.down

    @action
    def join(self, b: Node):
        require(b not in self.down and b not in [self.master] + self.mirrors)
        if self.master is None:
            self.master = b
        else:
            require(self.serving())
            self.mirrors.append(b)

    @request
    def publish(self):
        require(self.serving())
        within(self.published < self.max_messages, "more messages")
        self.published += 1
        self.multicast("publish", self.published)

    @deliver
    def mirror_step(self, b: Node):
        require(len(self.inbox[b]) > 0)
        self.run_op(b, *self.inbox[b].pop(0))

    @action
    def confirm(self):
        require(self.serving())
        for msg in self.queue[self.master]:
            if any(("publish", msg) in self.inbox[b] for b in self.mirrors):
                break
            self.confirmed.add(msg)

    @request
    def consume(self):
        require(self.serving() and len(self.queue[self.master]) > 0)
        msg = self.queue[self.master][0]
        self.consumed.add(msg)
        self.multicast("ack", msg)

    @action
    def sync(self, b: Node):
        require(self.serving() and b in self.mirrors and not self.inbox[b])
        self.queue[b] = self.queue[self.master][:]
        self.synced.add(b)

    @crash
    def fail(self, b: Node):
        require(b not in self.down)
        within(self.failures < self.max_failures, "more failures")
        self.failures += 1
        self.down.add(b)
        if b in self.mirrors:
            self.mirrors.remove(b)
            self.synced -= {b}
            self.queue[b], self.inbox[b] = [], []

    @restart
    def come_back(self, b: Node):
        require(b in self.down)
        self.down.remove(b)

    @timeout
    def promote(self):
        require(self.master in self.down)
        heir = next((b for b in self.mirrors if self.promote_always or b in self.synced), None)
        require(heir is not None)
        while self.inbox[heir]:
            self.run_op(heir, *self.inbox[heir].pop(0))
        self.queue[self.master].clear()
        self.mirrors.remove(heir)
        self.synced.discard(heir)
        self.master = heir

    @invariant
    def confirmed_not_lost(self):
        return self.confirmed - self.consumed <= set(self.queue.get(self.master, []))

    @witness
    def all_consumed(self):
        return self.failures > 0 and sorted(self.consumed) == list(range(1, self.max_messages + 1))

"""MQTT 3.1.1, QoS 2, over a TCP connection that may break (sections 4.3.3 and 4.4)."""

import enum
from collections import Counter, OrderedDict, deque
from dataclasses import dataclass

from quorate.language import (
    Spec, deliver, flaw, heal, invariant, parameter, partition, request, require, within, witness,
)


class Kind(enum.IntEnum):
    PUBLISH = 3
    PUBREC = 4
    PUBREL = 5
    PUBCOMP = 6


@dataclass(frozen=True, slots=True)
class Packet:
    kind: Kind
    pid: int
    payload: str = ""


REPLY = {
    Kind.PUBLISH: Kind.PUBREC,
    Kind.PUBREC: Kind.PUBREL,
    Kind.PUBREL: Kind.PUBCOMP,
}


class MqttQos2(Spec):
    """A publisher hands each message to a broker exactly once."""

    max_messages: int = parameter(3)
    packet_ids: int = parameter(2)
    max_breaks: int = parameter(2)
    republish: bool = flaw("after a reconnect, PUBLISH is sent again although PUBREL was sent")

    connected: bool = True
    breaks: int = 0
    upstream: deque[Packet] = deque()
    downstream: deque[Packet] = deque()

    published: list[str] = []
    session: OrderedDict[int, Packet] = OrderedDict()

    unreleased: set[int] = set()
    forwarded: list[str] = []

    @request
    def publish(self) -> None:
        require(self.connected)
        pid = next((i for i in range(1, self.packet_ids + 1) if i not in self.session), None)
        require(pid is not None)
        within(len(self.published) < self.max_messages, "more messages")
        packet = Packet(Kind.PUBLISH, pid, f"m{len(self.published)}")
        self.published.append(packet.payload)
        self.session[pid] = packet
        self.upstream.append(packet)

    @deliver
    def broker_reads(self) -> None:
        require(len(self.upstream) > 0)
        packet = self.upstream.popleft()
        match packet.kind:
            case Kind.PUBLISH if packet.pid not in self.unreleased:
                self.unreleased.add(packet.pid)
                self.forwarded.append(packet.payload)
            case Kind.PUBREL:
                self.unreleased.discard(packet.pid)
        self.downstream.append(Packet(REPLY[packet.kind], packet.pid))

    @deliver
    def client_reads(self) -> None:
        require(len(self.downstream) > 0)
        match self.downstream.popleft():
            case Packet(kind=Kind.PUBREC, pid=pid):
                release = Packet(Kind.PUBREL, pid)
                if not self.republish:
                    self.session[pid] = release
                self.upstream.append(release)
            case Packet(kind=Kind.PUBCOMP, pid=pid):
                del self.session[pid]
            case other:
                raise AssertionError(f"unexpected packet {other}")

    @partition
    def connection_breaks(self) -> None:
        require(self.connected)
        within(self.breaks < self.max_breaks, "more broken connections")
        self.breaks += 1
        self.connected = False
        for pipe in (self.upstream, self.downstream):
            pipe.clear()

    @heal
    def reconnect(self) -> None:
        require(not self.connected)
        self.connected = True
        self.upstream.extend(self.session.values())

    @invariant
    def at_most_once(self) -> bool:
        return all(n == 1 for n in Counter(self.forwarded).values())

    @invariant
    def nothing_lost(self) -> bool:
        held = {p.payload for p in self.session.values()}
        return held.union(self.forwarded).issuperset(self.published)

    @witness
    def survives_a_break(self) -> bool:
        return self.breaks > 0 and not self.session and len(self.forwarded) == self.max_messages

"""Leads real processes along a trace, by its requests, crashes, and who hears from whom.

The links between the nodes are held, and each delivery of the trace opens one. Bytes are opaque and
timers are real, so traffic is the only sign that a node has followed. To the nodes all this is a
matter of delays, resets and crashes: whatever steering chooses, the run is a real one.

The nodes' state is not compared with the trace, so a pass does not show that they lack its flaw. A
violation is real, unless the protocol relies on bounded delays.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Generator, Iterator, Sequence
from dataclasses import replace
from itertools import permutations
from random import Random

from quorate.language.base.kinds import Kind
from quorate.support.limits import Deadline

from ..nodes.waypoints import Waypoint, hosts_in, reordered
from .clients import ClientPool
from .schedule import Link, ScheduledFault

STEERED_CRASH = "steered-crash"
"""A line of the history for a part of a steered fault."""

# In time-outs of the target
_REACTION = 0.1
_LONGEST_WAIT = 2

_MOST_CALLS = 3  # for one request, since the workload decides what a call is


def usual_seconds(waypoints: Sequence[Waypoint], timeout: float) -> float:
    """The time that a repetition leaves for a trace."""
    slow = sum(step.label.kind in (Kind.TIMEOUT, Kind.CRASH, Kind.RESTART) for step in waypoints)
    return timeout * (_LONGEST_WAIT * (1 + slow) + _REACTION * len(waypoints))


class ProcessSteering:
    """One attempt at the trace of a fault. Its generators yield whenever they wait."""

    def __init__(self, clients: ClientPool, fault: ScheduledFault) -> None:
        self._clients = clients
        self._cluster = clients.cluster
        self._network = clients.cluster.network
        self._target = clients.cluster.target
        self._fault = fault
        self._random = Random(fault.seed)
        self._names = self._target.groups[0].names
        self._links = frozenset((source, sink) for source, sink in permutations(self._names, 2))
        self._directs_clients = self._random.random() < 0.6
        self._insists = self._random.choice((0, 0.5, 1))
        """The chance that two nodes may talk freely when they meet: code may need more messages."""
        self._met: set[Link] = set()
        """The links that have delivered since the last time-out or crash."""
        self._crashes: dict[str, ScheduledFault] = {}
        self._delivered: set[int] = set()

    def follow(self) -> Iterator[None]:
        """Try each step, even after one that has failed: the nodes may catch up."""
        waypoints = yield from self._placed(self._target.waypoints[self._fault.guide])
        if self._directs_clients:
            self._clients.direct([])
            yield from self._wait(2 * _REACTION, lambda: not self._clients.open_calls())
        self._open(())
        for position, waypoint in enumerate(waypoints):
            yield from self._reach(waypoint, waypoints[position + 1 :])
        yield from self._linger()

    def end(self) -> None:
        """Take back all that has been done to clients, links and nodes."""
        self._clients.direct(None)
        self._open(self._links)
        for host in [*self._crashes]:
            self._restart(host)

    def _placed(self, waypoints: Sequence[Waypoint]) -> Generator[None, None, list[Waypoint]]:
        """Let the cluster work, and give each host of the trace a node.

        A trace begins with a node that takes the lead. In a running cluster one may have it
        already, and that is usually the one with the most traffic.
        """
        yield from self._await_start(self._names)
        before = self._network.passed.copy()
        yield from self._await_success()
        yield from self._wait(0.5)
        traffic = self._network.passed.copy() - before  # Another thread may add a link meanwhile.
        names = self._random.sample(self._names, len(self._names))
        if self._random.random() < 0.7:
            names.sort(key=lambda name: -sum(traffic[link] for link in self._links if name in link))
        nodes = dict(zip(hosts_in(waypoints), names, strict=False))
        return [
            replace(step, host=nodes[step.host], peer=nodes.get(step.peer, ""))
            for step in reordered(waypoints, self._random)
        ]

    def _reach(self, waypoint: Waypoint, later: Sequence[Waypoint]) -> Iterator[None]:
        host = waypoint.host
        kind = waypoint.label.kind
        if kind is Kind.RESTART:  # Some specs crash in the same step.
            yield from self._crash(waypoint, later)
        if host in self._crashes and not kind.is_fault:  # Others have no step for a restart.
            self._restart(host)
            yield from self._await_start([host])
        match kind:
            case Kind.DELIVER:
                yield from self._meet(waypoint, later)
                yield from self._deliver(waypoint)
            case Kind.REQUEST if not waypoint.peer:
                yield from self._request(host)
            case Kind.TIMEOUT:
                yield from self._time_out(host)
            case Kind.DROP:
                self._reset(host)
        if kind is Kind.CRASH or waypoint.ends_in_crash:
            yield from self._crash(waypoint, later)

    def _meet(self, waypoint: Waypoint, later: Sequence[Waypoint]) -> Iterator[None]:
        """Let two nodes that begin a conversation talk until they serve a client."""
        link = waypoint.peer, waypoint.host
        both = {link, link[::-1]}
        is_new = link in self._links and both.isdisjoint(self._met)
        is_answered = any((step.host, step.peer) == link for step in later)
        if is_new and is_answered and self._random.random() < self._insists:
            self._open(both)
            self._clients.direct(None)
            yield from self._await_success()
            if self._directs_clients:
                self._clients.direct([])
            self._open(())

    def _deliver(self, waypoint: Waypoint) -> Iterator[None]:
        link = waypoint.peer, waypoint.host
        is_possible = link in self._links and self._crashes.keys().isdisjoint(link)
        if not is_possible or waypoint.number in self._delivered:
            return
        self._delivered.add(waypoint.number)
        passed = self._network.passed
        before = passed[link]

        def has_arrived() -> bool:
            return passed[link] > before

        self._open([link])
        yield from self._wait(_REACTION, has_arrived)
        if not has_arrived():  # The sender may need to hear something first, or to time out.
            self._open([link, link[::-1]])
            yield from self._wait(2 * _REACTION if link in self._met else 1, has_arrived)
            self._open([link])
        if has_arrived():
            self._network.struck.add(self._fault)
            yield from self._wait(_REACTION, self._sends_anew(waypoint.host))
        self._met.add(link)
        self._open(())

    def _request(self, host: str) -> Iterator[None]:
        has_sent = self._sends_anew(host)
        for _ in range(_MOST_CALLS if self._directs_clients else 1):
            if self._directs_clients:
                self._clients.direct([host])
            yield from self._wait(_REACTION, has_sent)
            if has_sent():
                return

    def _time_out(self, host: str) -> Iterator[None]:
        """Cut a node off until it acts. The others may go on talking, so that it is the first."""
        if self._random.random() < 0.6:
            self._open([link for link in self._links if host not in link])
        yield from self._wait(1.2, self._sends_anew(host))
        self._met.clear()
        self._open(())

    def _crash(self, waypoint: Waypoint, later: Sequence[Waypoint]) -> Iterator[None]:
        host = waypoint.host
        if host in self._crashes:
            return
        for step in later:  # Its connections die with it, so its last messages arrive first.
            is_sent = step.sent_in is not None and step.sent_in <= waypoint.number
            if is_sent and step.peer == host and step.label.kind is Kind.DELIVER:
                yield from self._deliver(step)
        self._crashes[host] = replace(self._fault, kind="crash", nodes=(host,))
        self._clients.journal.write("nemesis", "info", STEERED_CRASH, value=host)
        self._cluster.begin(self._crashes[host])
        self._network.struck.add(self._fault)
        self._met.clear()

    def _restart(self, host: str) -> None:
        self._cluster.end(self._crashes.pop(host))
        self._clients.journal.write("nemesis", "info", f"end-{STEERED_CRASH}", value=host)

    def _linger(self) -> Iterator[None]:
        """Let clients see the last state, and maybe lose the messages that never arrived."""
        self._clients.direct(None)
        self._open(self._met)
        yield from self._wait(self._random.random())
        if self._random.random() < 0.5:
            for name in self._names:
                self._reset(name)

    def _reset(self, node: str) -> None:
        reset = replace(self._fault, kind="reset", nodes=(node,))
        self._cluster.begin(reset)
        self._cluster.end(reset)

    def _open(self, links: Collection[Link]) -> None:
        self._network.run(self._network.hold(self._links.difference(links)))

    def _sends_anew(self, host: str) -> Callable[[], bool]:
        """Tells if data of a node has come to wait at a link where none waits now."""
        waiting = self._network.waiting
        idle = [link for link in self._links if link[0] == host and not waiting[link]]
        return lambda: any(waiting[link] for link in idle)

    def _await_start(self, names: Sequence[str]) -> Iterator[None]:
        nodes = [self._cluster.nodes[name] for name in names]
        timeouts = self._target.patience / self._target.timeout
        return self._wait(timeouts, lambda: all(node.up or not node.tree for node in nodes))

    def _await_success(self) -> Iterator[None]:
        before = self._clients.successes()
        return self._wait(_LONGEST_WAIT, lambda: self._clients.successes() > before)

    def _wait(self, timeouts: float, is_done: Callable[[], bool] = bool) -> Iterator[None]:
        until = Deadline(timeouts * self._target.timeout)
        while not (is_done() or until.is_over):
            yield

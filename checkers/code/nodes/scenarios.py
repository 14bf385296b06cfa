"""Carries out the directions of a scenario. Whatever they are, the run is a real one."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator
from itertools import islice, product
from random import Random

from quorate.harness.guarantees import NetworkGuarantee
from quorate.harness.nodes.events import EventKind
from quorate.harness.nodes.run import Envelope, NodeRun, delivery, reading
from quorate.harness.nodes.schedule import Link, NodeStep
from quorate.language.observable.reported.live import NotReported
from quorate.language.observable.reported.protocol import Scenario
from quorate.language.values.core import Node
from quorate.language.values.reported import CannotJudge

from .claims.compaction import dropped_in
from .tester import NodeTester

_MOST_STEPS = 1500  # of one wait
_PATIENCE = 12  # typical time-outs for a waypoint
_GRACE = 1 / 8
"""The part of a typical time-out for which any node's clock runs after a message or a request."""


class _GivenUpError(Exception):
    """A waypoint was not reached, or the run has failed."""


class ScenarioRun:
    """See `SteeredRun`. `check` is called at each step, and may raise."""

    def __init__(
        self, tester: NodeTester, run: NodeRun, random: Random, check: Callable[[], object]
    ) -> None:
        self.random = random
        self.slow: Collection[str] = ()
        """The hosts whose work takes time."""
        self._tester = tester
        self._run = run
        self._check = check
        self._held: set[Link] = set()
        self._delayed: set[Envelope] = set()
        self._lost: set[Envelope] = set()
        self._overtaken: set[Envelope] = set()
        self._delaying: set[Link] = set()
        self._has_missed = False
        self._grace = _GRACE * tester.world.timeout
        self._awake_until = dict.fromkeys(run.nodes, 0.0)

    def follow(self, scenario: Scenario) -> bool:
        """True if the code was led to the end of a scenario, through the situations it expects."""
        monitor = self._tester.monitor
        try:
            self._await_reports()
            return scenario.lead(lambda: monitor.state, self) is None and not self._has_missed
        except _GivenUpError:
            return False

    def _await_reports(self) -> None:
        def have_reported() -> bool:
            return all(status.has_reported for status in self._run.nodes.values())

        silent = [host for host, status in self._run.nodes.items() if not status.has_reported]
        if not self._wait(silent, _PATIENCE, have_reported):
            raise _GivenUpError

    def reach(self, waypoint: Callable[[], object], clocks: Collection[Node]) -> None:
        """See `SteeredRun`."""
        if not self.wait(clocks, _PATIENCE, waypoint):
            raise _GivenUpError

    def expect(self, situation: Callable[[], object]) -> None:
        """See `SteeredRun`."""
        try:
            self._has_missed |= not situation()
        except (NotReported, CannotJudge):
            self._has_missed = True

    def wait(
        self,
        clocks: Collection[Node] = (),
        timeouts: float = 0,
        until: Callable[[], object] | None = None,
    ) -> bool:
        """See `SteeredRun`."""
        return self._wait(self._hosts(clocks), timeouts, until or bool)

    def hold(self, senders: Collection[Node], receivers: Collection[Node]) -> None:
        """See `SteeredRun`."""
        self._held.update(self._links(senders, receivers))

    def release(self, senders: Collection[Node], receivers: Collection[Node]) -> None:
        """See `SteeredRun`."""
        waiting = self._opened(senders, receivers)
        self._delayed.difference_update(waiting)
        if delaying := self._delaying.intersection(self._links(senders, receivers)):
            self._delaying -= delaying
            late = self._overtaken.intersection(waiting)
            self._has_missed |= not any(map(self._run.can_arrive, late))

    def delay(self, senders: Collection[Node], receivers: Collection[Node]) -> None:
        """See `SteeredRun`."""
        self._delayed.update(self._opened(senders, receivers))
        self._delaying.update(self._links(senders, receivers))

    def lose(self, senders: Collection[Node], receivers: Collection[Node]) -> None:
        """See `SteeredRun`. Where nothing may be lost, the messages arrive."""
        waiting = self._opened(senders, receivers)
        if NetworkGuarantee.NO_LOSS in self._run.needs:
            self._has_missed |= bool(waiting)
            return
        self._lost.update(waiting)
        for envelope in waiting:
            if envelope.stream is not None and self._run.holds(envelope):
                self._take(NodeStep(EventKind.DISCONNECT, envelope.sender, peer=envelope.to))

    def request(self, node: Node, action: str, **arguments: object) -> None:
        """See `SteeredRun`."""
        workload = self._tester.workload
        if action not in workload.actions:
            raise _GivenUpError
        host = self._tester.layout.host_of[node]
        if step := workload.any_step(self._run, self.random, host, action, arguments):
            self._take(step)

    def read(self, node: Node) -> None:
        """See `SteeredRun`."""
        if self._run.options.has_reads:
            self._take(reading(self._run, self._tester.layout.host_of[node]))

    def restart(self, node: Node) -> None:
        """See `SteeredRun`."""
        host = self._tester.layout.host_of[node]
        if self._tester.world.can_restart(host):
            self._take(NodeStep(EventKind.CRASH, host))
            self._take(NodeStep(EventKind.START, host))
            self._await_reports()

    def dropped(self, variable: str, node: Node) -> int:
        """See `SteeredRun`."""
        return dropped_in(self._run.nodes[self._tester.layout.host_of[node]].state.get(variable))

    def _hosts(self, nodes: Collection[Node]) -> list[str]:
        """The hosts of some nodes, in an order that does not depend on that of a set."""
        return sorted({self._tester.layout.host_of[node] for node in nodes})

    def _links(self, senders: Collection[Node], receivers: Collection[Node]) -> list[Link]:
        return list(product(self._hosts(senders), self._hosts(receivers)))

    def _opened(self, senders: Collection[Node], receivers: Collection[Node]) -> list[Envelope]:
        """Stop holding some links, and return the messages on them."""
        links = self._links(senders, receivers)
        self._held.difference_update(links)
        return [envelope for link in links for envelope in self._run.links[link].values()]

    def _take(self, step: NodeStep) -> bool:
        self._check()
        if step.node in self.slow and step.kind in (EventKind.DELIVER, EventKind.REQUEST):
            step = self._tester.world.slowed(step, self.random)
        is_taken = self._run.take(step)
        if self._run.violated is not None:
            raise _GivenUpError
        if is_taken and step.origin and (step.peer, step.node) in self._delaying:
            waiting = self._run.links[step.peer, step.node].values()
            self._overtaken.update(x for x in waiting if x.origin < step.origin)
        if step.kind is not EventKind.TIMEOUT:
            self._awake_until[step.node] = self._run.nodes[step.node].clock + self._grace
        return is_taken

    def _wait(self, clocks: list[str], timeouts: float, until: Callable[[], object]) -> bool:
        if until():
            return True
        seen = self._tester.monitor.state
        for step in islice(self._steps(clocks, timeouts * self._tester.world.timeout), _MOST_STEPS):
            if not self._take(step):
                break
            state = self._tester.monitor.state
            if (state is not seen or self._run.changed) and until():
                return True
            seen = state
        return bool(until())

    def _steps(self, clocks: list[str], duration: float) -> Iterator[NodeStep]:
        """Messages arrive at once. Where clocks keep step, time passes for all nodes."""
        run = self._run
        nodes = run.nodes
        if run.options.is_timed:
            zero = dict.fromkeys(nodes, run.latest)
        else:
            zero = {host: nodes[host].clock for host in clocks}
        starts = {host: status.clock for host, status in nodes.items()}
        elapsed = 0.0
        while True:
            if envelope := self._oldest_message():
                at = zero[envelope.to] + elapsed if envelope.to in zero else 0
                yield delivery(run.next_in_line(envelope))._replace(at=at)
                continue
            lead = elapsed + 2 * self._grace  # Quick heartbeats would keep a node awake for ever.
            awake = [
                host
                for host, status in nodes.items()
                if status.due <= min(self._awake_until[host], starts[host] + lead)
            ]
            if awake and not run.options.is_timed:
                yield NodeStep(EventKind.TIMEOUT, awake[0])
                continue
            waits = {host: nodes[host].due - start for host, start in zero.items()}
            first = min(waits, key=waits.__getitem__, default="")
            if not first or waits[first] > duration:
                return
            elapsed = max(elapsed, waits[first])
            yield NodeStep(EventKind.TIMEOUT, first, nodes[first].due)

    def _oldest_message(self) -> Envelope | None:
        run = self._run
        arriving = (
            envelope
            for link, waiting in run.links.items()
            if link not in self._held
            for envelope in waiting.values()
            if envelope not in self._lost and envelope not in self._delayed
            if run.can_arrive(envelope)
        )
        return min(arriving, key=lambda envelope: envelope.sent_by, default=None)

"""Leads free nodes along a trace, by its time-outs, requests, crashes, and who hears from whom.

Messages are opaque, and the code may need more of them than the spec, or fewer. So for each step
the obvious event is tried first, and then further ones, until the node's state has followed.
Steering only chooses steps. Whatever it chooses, the run is a real one.

Code may merge a step of the spec into others, as when a candidate counts its own vote without a
message. So a step that the code has followed in no run is passed over if a later step shows that
the node has caught up, or if it delivers a node's message to itself and changes nothing that is
reported. So is a step in which the code merely has larger numbers, such as ballots, as long as they
compare as those of the spec do.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import islice, takewhile
from random import Random
from typing import NamedTuple

from quorate.harness.guarantees import NetworkGuarantee
from quorate.harness.lockstep.steps import BY_ENVIRONMENT
from quorate.harness.nodes.events import EventKind
from quorate.harness.nodes.run import Envelope, NodeRun, delivery, reading
from quorate.harness.nodes.schedule import NodeStep
from quorate.harness.nodes.timing import undisturbed_steps
from quorate.harness.simulation.steps import CrashPoint
from quorate.language.base.kinds import Kind
from quorate.traces.formatting import show_briefly
from quorate.traces.partial_states import Named

from .tester import NodeTester
from .waypoints import Likeness, Waypoint, reordered

_MOST_STEPS = 300  # for one step of the trace
_LONGEST_WAIT = 6  # typical time-outs
_ROUNDS = 4
_WRITES = (0, 0, 1, 1, 1, 1, 2, 100)  # before a crash inside an event; the last stands for all


class Obstacle(NamedTuple):
    """The way in which the code has not followed a step.

    It `is_faced` if the code got the step's event, and `is_overcome` if it can go on regardless.
    """

    reason: str
    is_faced: bool = False
    is_overcome: bool = False


Progress = Mapping[int, Obstacle]
"""The steps of a trace that the code has not followed, by their numbers."""


@dataclass(frozen=True)
class Attempt:
    """The chances of a steered run: its `seed`, and other seeds for the steps that are `varied`."""

    seed: int
    varied: Mapping[int, int] = field(default_factory=dict)

    def varied_at(self, obstacle: int, random: Random) -> Attempt:
        """The same attempt, but for the step that was not followed, and maybe a few before it."""
        if obstacle in self.varied and random.random() < 0.4:
            return Attempt(random.getrandbits(31))  # The code's own chances may be the obstacle.
        numbers = range(obstacle - random.choice((0, 0, 1, 3)), obstacle + 1)
        seeds = {number: random.getrandbits(31) for number in numbers}
        return Attempt(self.seed, {**self.varied, **seeds})


class Steering:
    """One attempt at a trace. `check` is called at each step, and may raise."""

    def __init__(
        self, tester: NodeTester, run: NodeRun, attempt: Attempt, check: Callable[[], object]
    ) -> None:
        self._tester = tester
        self._run = run
        self._attempt = attempt
        self._random = Random(attempt.seed)
        self._check = check
        self._likeness = Likeness(tester.layout, counts_own_entries=self._random.random() < 0.4)
        self._insists = self._random.choice((1, 1, 0.7))
        """The chance that more is tried where the obvious event has not been enough."""
        self._waits = self._random.choice((0, 0.5, 1))
        """The chance that time passes for an action that changes no reported variable."""
        self._spans: dict[int | None, range] = {}
        """The positions in the history that each step of the trace has filled, by its number."""

    def follow(self, waypoints: Sequence[Waypoint]) -> Progress:
        """Try each step, even after one that has failed: the code may catch up."""
        warm_up = self._tester.world.timeout * 0.3
        if self._random.choice((False, True)) or self._tester.has_streams:  # Nodes connect.
            self._take(takewhile(lambda step: step.at <= warm_up, undisturbed_steps(self._run)))
        for host in self._run.nodes:
            self._likeness.discount(self._tester.monitor.share(host))
        obstacles: dict[int, Obstacle] = {}
        history = self._run.history
        attempt = self._attempt
        breaks_connections = self._run.options.connections and self._random.random() < 0.5
        for waypoint in self._reordered(waypoints):
            if self._run.violated is not None:
                break
            start = len(history)
            self._random.seed(attempt.varied.get(waypoint.number, attempt.seed + waypoint.number))
            later = waypoints[waypoint.number :]
            if breaks_connections and waypoint.label.kind is not Kind.DELIVER:
                self._break_connections(waypoint, later)
            before = self._tester.monitor.share(waypoint.host)
            if reason := self._reach(waypoint, self._last_audience(waypoint, later)):
                obstacles[waypoint.number] = self._obstacle(waypoint, reason, before, start)
            elif self._is_visible(waypoint) and waypoint.label.kind not in BY_ENVIRONMENT:
                for number, obstacle in obstacles.items():
                    if self._has_caught_up(waypoints[number - 1], waypoint):
                        obstacles[number] = obstacle._replace(is_overcome=True)
            self._spans[waypoint.number] = range(start, len(history))
        untried = (step.number for step in waypoints if step.number not in self._spans)
        return obstacles | dict.fromkeys(
            untried, Obstacle(f"{self._run.violated} has failed before")
        )

    def _obstacle(self, waypoint: Waypoint, reason: str, before: Named, start: int) -> Obstacle:
        """Describe a step that was tried in vain, from the position `start` of the history on."""
        if waypoint.label.kind in BY_ENVIRONMENT:
            return Obstacle(reason)
        if self._only_counts_otherwise(waypoint, before):
            return Obstacle(reason, is_faced=True, is_overcome=True)
        if waypoint.label.kind is not Kind.DELIVER:
            return Obstacle(reason, is_faced=True)
        if waypoint.peer == waypoint.host:  # Most code handles such a message without sending it.
            return Obstacle(reason, is_faced=True, is_overcome=not self._is_visible(waypoint))
        events = (recorded.event for recorded in self._run.history[start:])
        receivers = {event.node for event in events if event.kind is EventKind.DELIVER}
        return Obstacle(reason, is_faced=waypoint.host in receivers)

    def _only_counts_otherwise(self, waypoint: Waypoint, before: Named) -> bool:
        """True if the code has taken a step, but with larger numbers, as ballots often are."""
        likeness = self._likeness
        now = self._tester.monitor.share(waypoint.host)
        ahead = list(likeness.ahead(waypoint, before, now))
        if not ahead or likeness.unmet(waypoint, before, now):
            return False
        return all(map(likeness.is_renumbered, ahead))

    def _has_caught_up(self, missed: Waypoint, followed: Waypoint) -> bool:
        """True if the step that was just followed shows that the code did without another."""
        if missed.label.kind in BY_ENVIRONMENT:
            return False
        if not self._is_visible(missed):
            return followed.host == missed.host or followed.sent_in == missed.number
        if followed.host != missed.host:
            return False
        now = self._tester.monitor.share(missed.host)
        earlier = {name: old for name, (old, _) in missed.changes.items() if name in now}
        # If the trace has undone a change since then, the code may never have made it.
        return all(now[name] == followed.state[name] != old for name, old in earlier.items())

    def _reordered(self, waypoints: Sequence[Waypoint]) -> Sequence[Waypoint]:
        if NetworkGuarantee.BOUNDED_DELAY in self._run.needs:
            return waypoints  # An early time-out would force all messages to arrive.
        return reordered(waypoints, self._random)

    def _take(self, steps: Iterable[NodeStep], is_done: Callable[[], bool] | None = None) -> int:
        """Take steps until a goal is reached, and return the number of possible ones."""
        taken = 0
        for step in islice(steps, _MOST_STEPS):
            self._check()
            taken += self._run.take(step)
            if self._run.violated is not None or (is_done is not None and is_done()):
                break
        return taken

    def _break_connections(self, waypoint: Waypoint, later: Sequence[Waypoint]) -> None:
        """Lose messages that the trace never delivers, if this step's would wait behind them."""
        host = waypoint.host
        for peer in waypoint.audience:
            sendings = (step.sent_in for step in later if (step.peer, step.host) == (host, peer))
            is_awaited = any(sending and sending < waypoint.number for sending in sendings)
            if self._messages(host, peer) and not is_awaited:
                self._run.take(NodeStep(EventKind.DISCONNECT, host, peer=peer))

    def _last_audience(self, waypoint: Waypoint, later: Sequence[Waypoint]) -> list[str] | None:
        """The hosts that hear of a step inside which its host is to crash; None for other steps.

        Where nothing is lost, a host's last messages stay unheard only if it crashes that early.
        """
        if not self._tester.world.can_restart(waypoint.host):
            return None
        audience = list(waypoint.audience)
        if waypoint.ends_in_crash:
            return audience
        if NetworkGuarantee.NO_LOSS not in self._run.needs:
            return None
        for step in later:
            if step.host != waypoint.host:
                continue
            if step.label.kind is not Kind.INTERNAL:  # Code does those in the same event.
                return audience if step.label.kind is Kind.CRASH else None
            audience += step.audience
        return None

    def _crash_within(self, waypoint: Waypoint, audience: list[str]) -> str:
        """Deliver a message, and crash the host after some writes and its sends to the audience."""
        run = self._run
        cut = CrashPoint(len(audience) + self._random.choice(_WRITES))
        start = len(run.history)
        arriving = self._arriving(self._counterparts(waypoint)[:1])
        self._take(step._replace(cut=cut) for step in arriving)
        told = {envelope.to for envelope in run.in_flight() if envelope.sent_by == start}
        run.take(NodeStep(EventKind.CRASH, waypoint.host))
        if told.issuperset(audience) and not any(run.nodes[to].is_up for to in told - {*audience}):
            return ""
        return f"{waypoint.host} has not sent to the same nodes before its crash"

    def _reach(self, waypoint: Waypoint, last_audience: list[str] | None) -> str:
        """Lead the code through one step. Returns the way in which it has not followed."""
        host = waypoint.host
        share = self._tester.monitor.share
        before = share(host)
        start = len(self._run.history)
        kind = waypoint.label.kind
        is_visible = self._is_visible(waypoint)

        def unmet() -> list[str]:
            return self._likeness.unmet(waypoint, before, share(host))

        def has_followed() -> bool:
            return is_visible and not unmet()

        if kind in BY_ENVIRONMENT:
            return self._fault(waypoint)
        if has_followed() and kind is not Kind.DELIVER:
            return ""
        if last_audience is not None and not self._run.nodes[host].is_up:
            return ""
        if last_audience is not None and kind is Kind.DELIVER:
            return self._crash_within(waypoint, last_audience)
        taken = self._take(self._obvious_steps(waypoint), has_followed)
        if unmet() and self._random.random() < self._insists:
            taken += self._take(self._further_steps(waypoint, start), has_followed)
        self._likeness.learn(waypoint, before, share(host))
        for name in unmet() or self._likeness.ahead(waypoint, before, share(host)):
            wanted = show_briefly(waypoint.state[name])
            return f"{name} of {host} is {show_briefly(share(host)[name])}, not {wanted}"
        if kind is Kind.DELIVER and not (taken or is_visible):
            return f"the code has sent no such message to {host}"
        return ""

    def _fault(self, waypoint: Waypoint) -> str:
        """Crash, restart or disconnect. Other faults only decide which messages arrive later."""
        run = self._run
        host = waypoint.host
        world = self._tester.world
        match waypoint.label.kind:
            case Kind.CRASH if host in world.crashing:
                run.take(NodeStep(EventKind.CRASH, host))
            case Kind.RESTART if host in world.returning:
                run.take(NodeStep(EventKind.CRASH, host))  # Some specs do both in one step.
                run.take(NodeStep(EventKind.START, host))
                if not run.nodes[host].has_reported:
                    self._take(self._waiting(host), lambda: run.nodes[host].has_reported)
            case Kind.CRASH | Kind.RESTART:
                return f"{host} is not crashed or restarted with these options"
            case Kind.DROP if run.has_streams:
                run.take(NodeStep(EventKind.DISCONNECT, host, peer=waypoint.peer))
        return ""

    def _obvious_steps(self, waypoint: Waypoint) -> Iterator[NodeStep]:
        label = waypoint.label
        is_varied = waypoint.number in self._attempt.varied
        workload = self._tester.workload
        if label.action in workload.actions:
            step = workload.step(self._run, waypoint.host, label.action, dict(label.parameters))
            yield from filter(workload.permits, [step])
        elif label.kind is Kind.REQUEST and self._run.options.has_reads:
            yield from (reading(self._run, host) for host in self._run.nodes)
        elif label.kind is Kind.DELIVER:
            if is_varied and self._random.random() < 0.4:
                yield from self._waiting(waypoint.host, _ROUNDS)  # It may still trust a leader.
            yield from self._arriving(self._counterparts(waypoint), again=waypoint.again)
        elif self._run.options.leases and waypoint.is_global:
            yield from self._passing_time()
        elif label.kind is Kind.TIMEOUT:
            yield from self._waiting(waypoint.host)
        elif self._is_visible(waypoint):
            if self._random.random() < 0.85:
                yield from self._waiting(waypoint.host, _ROUNDS)
        elif self._random.random() < (0.5 if is_varied else self._waits):
            yield from self._waiting(waypoint.host)

    def _is_visible(self, waypoint: Waypoint) -> bool:
        reported = self._tester.monitor.share(waypoint.host)
        return any(name in reported for name in waypoint.changes)

    def _counterparts(self, waypoint: Waypoint) -> list[Envelope]:
        """The messages that the code sent when the spec sent this one, or else the last before."""
        waiting = self._messages(waypoint.peer, waypoint.host)
        span = self._spans.get(waypoint.sent_in, range(len(self._run.history)))
        earlier = [envelope for envelope in waiting if envelope.sent_by < span.stop]
        meanwhile = [envelope for envelope in earlier if envelope.sent_by in span]
        return meanwhile or earlier[-self._random.choice((1, 1, 3)) :]

    def _further_steps(self, waypoint: Waypoint, since: int) -> Iterator[NodeStep]:
        """Let the host talk with its peer, or with all if it has none, and let time pass."""
        host = waypoint.host
        is_delivery = waypoint.label.kind is Kind.DELIVER and bool(waypoint.peer)
        others = [name for name in self._run.nodes if name != host]
        peers = [waypoint.peer] if waypoint.peer else others
        self._random.shuffle(peers)
        if self._random.random() < 0.6:
            peers.sort(key=lambda peer: peer not in waypoint.audience)
        if waypoint.label.kind is Kind.TIMEOUT and self._random.random() < 0.3:
            yield from self._waiting(host, patience=_ROUNDS)  # Another timer may have come first.
        if self._run.has_streams:  # A polling node acts on what has arrived at its next timer.
            yield NodeStep(EventKind.TIMEOUT, host)
        for attempt in range(_ROUNDS):
            for peer in peers:
                yield from self._exchange(host, peer, since)
            if is_delivery and attempt == 0:
                yield from self._arriving(self._messages(waypoint.peer, host)[-3:])
                continue
            if attempt > 0 and not is_delivery and peers:  # A peer may have to give up its leader.
                yield from self._waiting(peers[(attempt - 1) % len(peers)], patience=attempt)
                since = len(self._run.history)
            yield from self._waiting(waypoint.peer if is_delivery else host)

    def _exchange(self, host: str, peer: str, since: int) -> Iterator[NodeStep]:
        """Deliver the new messages between two nodes, and the answers to those."""
        for _ in range(_ROUNDS):
            for sender, to in ((host, peer), (peer, host)):
                waiting = self._messages(sender, to)
                yield from self._arriving(
                    [sent for sent in waiting if sent.sent_by >= since or sent.stream is not None]
                )

    def _messages(self, sender: str, to: str) -> list[Envelope]:
        """The messages on their way to a node; from anybody if no sender is given."""
        senders = [sender] if sender else self._run.nodes
        return [envelope for name in senders for envelope in self._run.links[name, to].values()]

    def _arriving(self, envelopes: list[Envelope], *, again: bool = False) -> Iterator[NodeStep]:
        """Deliver messages, each after those that it cannot overtake."""
        run = self._run
        for envelope in envelopes:
            first = None
            while first is not envelope and run.holds(envelope) and run.nodes[envelope.to].is_up:
                first = run.next_in_line(envelope)
                yield delivery(first, again=again and first is envelope)

    def _waiting(self, host: str, patience: int = 0) -> Iterator[NodeStep]:
        """Let a node's time pass until it changes, or sends after `patience` typical time-outs.

        Where clocks keep step, time passes for all nodes.
        """
        run = self._run
        status = run.nodes[host]
        until = status.due + _LONGEST_WAIT * self._tester.world.timeout
        earliest = status.clock + patience * self._tester.world.timeout
        own = NodeStep(EventKind.TIMEOUT, host)
        while status.timers and status.due <= until:
            step = self._next_in_time() if run.options.is_timed else own
            if step.node != host and self._may_start_later(step.node):
                yield NodeStep(EventKind.CRASH, step.node, step.at)
                yield NodeStep(EventKind.START, step.node, step.at)
                continue
            yield step
            is_own = step.kind is EventKind.TIMEOUT and step.node == host
            if is_own and (run.changed or (run.sent and status.clock >= earliest)):
                return

    def _passing_time(self) -> Iterator[NodeStep]:
        """Let a part of a typical time-out pass for all nodes."""
        run = self._run
        until = run.latest + self._random.uniform(0.2, 0.8) * self._tester.world.timeout
        while any(status.due <= until for status in run.nodes.values()):
            yield self._next_in_time()

    def _next_in_time(self) -> NodeStep:
        """The earliest timer of any node. Messages come first only if their delay is bounded."""
        run = self._run
        node = min(run.nodes, key=lambda name: run.nodes[name].due)
        timer = NodeStep(EventKind.TIMEOUT, node, run.nodes[node].due)
        if NetworkGuarantee.BOUNDED_DELAY in run.needs:
            return next(undisturbed_steps(run), timer)
        return timer

    def _may_start_later(self, node: str) -> bool:
        """True if a restart may postpone a node's first timer, so that another one acts first."""
        is_untouched = not self._spans and self._run.nodes[node].clock == 0
        return is_untouched and self._tester.world.can_restart(node)

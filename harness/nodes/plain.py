"""Nodes in Python that do no input or output themselves, and are called for each event."""

from __future__ import annotations

import errno
import inspect
import os
import random
from collections.abc import Callable
from itertools import count
from traceback import walk_tb
from typing import Any

from quorate.support.errors import UsageError
from quorate.support.suggestions import brief, unknown

from .base import (
    ClassSystem,
    ClientRequest,
    FreeNode,
    introduce,
    missing_method,
    reported_state,
    require_plain_methods,
)
from .copies import copied
from .events import (
    TICK,
    ClientAnswer,
    ClusterSetup,
    EventKind,
    NodeEvent,
    NodeSystem,
    Outgoing,
    Reaction,
)
from .hangs import CallOverdue, Watchdog, overdue
from .output import NodeOutput
from .panics import glue_error, is_glue_mistake, panic_text


class PlainNode(FreeNode):
    """A node that gets its messages and time-outs as calls, and sends with `send`.

    Write `receive`, and `timeout` if the node sets timers. No method may be async. A crash can come
    before any `send` or `store`, and the node then keeps only what it has stored. The module
    `random` follows the run's seed, but `time` and files are real, so use `now` and `store`
    instead.
    """

    now: float
    """The node's clock, in milliseconds."""
    stored: Any
    """The value that an earlier life of this node has last given to `store`, or None."""
    _cluster: PlainCluster

    def receive(self, sender: str, message: Any) -> None:
        """Hand a message to the node."""
        raise missing_method(self, "receive(self, sender, message)")

    def tick(self) -> None:
        """Let one tick pass, with the option `tick`."""
        raise missing_method(self, "tick(self)")

    def timeout(self, timer: str) -> None:
        """Tell the node that a timer has fired."""
        raise missing_method(self, "timeout(self, timer)")

    def disconnected(self, peer: str) -> None:
        """Tell the node that its connection to a peer has broken, with the option `connections`."""

    def send(self, to: str, message: object) -> None:
        """Send a deep copy of any object to the node with that name."""
        if to not in self._cluster.setup.nodes:
            raise unknown("node in `send`", str(to), self._cluster.setup.nodes)
        if self._cluster.passes_point():
            self._cluster.reaction.sent.append(Outgoing(to, copied(message)))

    def set_timer(self, timer: str, milliseconds: float | None) -> None:
        """Start or restart a timer. None cancels it."""
        if not (milliseconds is None or isinstance(milliseconds, int | float)):
            raise UsageError(f"`set_timer` takes milliseconds, not {brief(repr(milliseconds))}")
        self._cluster.reaction.timers[timer] = milliseconds

    def store(self, value: object) -> None:
        """Replace the node's durable state.

        With the option `failing_writes`, it sometimes raises OSError.
        """
        cluster = self._cluster
        if not cluster.passes_point():
            return
        if cluster.reaction.write_fails(cluster.event):
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        cluster.disks[self.name] = copied(value)

    def work(self, then: Callable[[], object]) -> None:
        """Begin work that may take time, such as a write. `then` is called when it has ended.

        Other events can arrive meanwhile, and a crash drops the work. For a slow write, call
        `store` in `then`.
        """
        if not callable(then) or inspect.iscoroutinefunction(then):
            raise UsageError(f"`work` takes a plain function, not {brief(repr(then))}")
        self._cluster.begin_work(then)

    @classmethod
    def system(cls) -> NodeSystem:
        """The system that runs nodes of this class. Quorate calls this."""
        require_plain_methods(
            cls, "start", "request", "state", "receive", "tick", "timeout", "disconnected"
        )
        return ClassSystem(cls, PlainCluster, is_traceable=True)


class PlainCluster:
    """The nodes of one run. While it is open, the module `random` follows its seed."""

    def __init__(self, node_class: type[PlainNode], setup: ClusterSetup) -> None:
        self.event = NodeEvent(EventKind.START, "", 0)
        self.reaction = Reaction()
        self.disks: dict[str, object] = {}
        self._node_class = node_class
        self.setup = setup
        self._nodes: dict[str, PlainNode] = {}
        self._work: dict[int, Callable[[], object]] = {}
        self._work_numbers = count(1)
        self._outputs = {name: NodeOutput(is_shown=setup.options.prints) for name in setup.nodes}
        self._event_numbers = count()
        self._watchdog = Watchdog()
        self._callers_random = random.getstate()
        random.seed(setup.seed)

    def begin_work(self, then: Callable[[], object]) -> None:
        """Add a piece of work to the reaction."""
        number = next(self._work_numbers)
        self._work[number] = then
        self.reaction.work += (number,)

    def passes_point(self) -> bool:
        """Count a write or a send. False if the node has crashed before it."""
        self.reaction.points += 1
        return self._is_up()

    def _is_up(self) -> bool:
        return self.event.cut is None or self.reaction.points <= self.event.cut.effects

    def handle(self, event: NodeEvent) -> Reaction:
        """See `Cluster`."""
        reaction = self.reaction = Reaction()
        self.event = event
        try:
            with self._outputs[event.node]:
                self._watchdog.call = next(self._event_numbers)
                self._react(event)
        except CallOverdue as error:
            lines = list(walk_tb(error.__traceback__))
            raise overdue(event.node, lines) from None
        finally:
            self._watchdog.call = None
        return reaction

    def _react(self, event: NodeEvent) -> None:
        is_first_start = event.node not in self._nodes
        try:
            self._call(event)
        except (Exception, SystemExit) as error:
            if is_first_start or is_glue_mistake(error, self._node_class):
                raise glue_error(event.node, error) from error
            if self._is_up():
                self.reaction.panic = panic_text(error, self._outputs[event.node].last_lines())
            return
        if event.cut is None and event.kind is not EventKind.CRASH:
            self.reaction.state = reported_state(self._nodes[event.node])

    def _answer(self, answer: ClientAnswer) -> None:
        if self._is_up():
            self.reaction.answers.append(answer)

    def _call(self, event: NodeEvent) -> None:
        if event.kind is EventKind.START:
            node = self._nodes[event.node] = self._node_class()
            introduce(node, event.node, self.setup)
            node.stored = copied(self.disks.get(event.node))
            node._cluster = self
        node = self._nodes[event.node]
        node.now = event.now
        match event.kind:
            case EventKind.START:
                node.start()
            case EventKind.DELIVER:
                node.receive(event.peer, copied(event.message))
            case EventKind.TIMEOUT if event.timer == TICK and self.setup.options.tick:
                node.tick()
            case EventKind.TIMEOUT:
                node.timeout(event.timer)
            case EventKind.REQUEST if event.request is not None:
                node.request(ClientRequest(event.request, self._answer))
            case EventKind.DISCONNECT:
                node.disconnected(event.peer)
            case EventKind.DONE:
                self._work.pop(event.work)()

    def close(self) -> None:
        """See `Cluster`."""
        self._watchdog.close()
        random.setstate(self._callers_random)

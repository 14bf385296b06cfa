"""The clients of free nodes: their requests, and the history of their answers."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from random import Random
from typing import Any

from quorate.harness.nodes.events import READ, ClientAnswer, EventKind, RecordedEvent, Request
from quorate.harness.nodes.options import NodeOptions
from quorate.harness.nodes.run import NodeRun, reading
from quorate.harness.nodes.schedule import NodeStep
from quorate.language.base.kinds import Kind
from quorate.language.collections.frozen import freeze
from quorate.language.semantics import ObservableSemantics
from quorate.language.values.core import Node, Value
from quorate.support.errors import UsageError
from quorate.support.suggestions import unknown

from .claims import as_argument, fresh_member
from .layout import ClusterLayout

_READ_SHARE = 0.4
_ADMINISTRATIVE_SHARES = (0.15, 0.4, 0.8)  # of the other requests; each run has one of them
_DRAWS = 12  # for a request that the spec permits


def with_answers_of(semantics: ObservableSemantics, options: NodeOptions) -> NodeOptions:
    """The options with the spec as the model of answers, if it has results and they name none."""
    if options.answers is None and any(map(semantics.returns, _requests(semantics, options))):
        return replace(options, answers="spec")
    return options


def _requests(semantics: ObservableSemantics, options: NodeOptions) -> Sequence[str]:
    if options.requests is not None:
        return options.requests
    return [name for name, kind in semantics.actions.items() if kind is Kind.REQUEST]


class Workload:
    """Makes the spec's requests. Those that are `impossible` have a parameter without values."""

    def __init__(
        self,
        semantics: ObservableSemantics,
        layout: ClusterLayout,
        options: NodeOptions,
        permits: Callable[[str, Mapping[str, object]], bool] = lambda *_: True,
    ) -> None:
        """Raises UsageError."""
        self._node_sets = semantics.node_sets
        self._options = options
        self._permits = permits
        self._permitted: set[str] = set()
        self._refused: set[str] = set()
        for option in ("requests", "once", "administrative", "disruptive"):
            for action in getattr(options, option) or ():
                if action not in semantics.actions:
                    raise unknown(f"action in `{option}`", action, list(semantics.actions))
        requests = _requests(semantics, options)
        self._domains = {action: dict(semantics.argument_values(action)) for action in requests}
        self.actions = [name for name, domains in self._domains.items() if all(domains.values())]
        self.impossible = tuple(name for name in self._domains if name not in self.actions)
        self._hosts = {action: layout.hosts_taking(action) for action in self.actions}
        self._places = {action: layout.host_parameter(action) or "" for action in self.actions}
        for action in self.actions:
            self._domains[action].pop(self._places[action], None)
        self._has_reads = options.has_reads
        administrative = options.administrative + options.disruptive
        self._administrative = [name for name in self.actions if name in administrative]
        self._ordinary = [name for name in self.actions if name not in administrative]

    @property
    def forbidden(self) -> tuple[str, ...]:
        """The requests and crashes that the spec has refused each time that one was wanted."""
        return tuple(sorted(self._refused - self._permitted))

    def drawn(self, run: NodeRun, random: Random, preferred: str) -> NodeStep | None:
        """A random request that the spec permits, for the `preferred` host if that can take it."""
        if not self.actions:
            return None
        actions = self._kind_of_request(run, random)
        action = random.choice(actions)
        if self._has_reads and random.random() < _READ_SHARE:
            return reading(run, random.choice(self._hosts[action]))
        for draw in range(2 * _DRAWS):
            values = self._any_values(random, action)
            hosts = self._hosts[action]
            host = preferred if preferred in hosts else random.choice(hosts)
            step = self.step(run, host, action, values)
            if self.permits(step):
                return step
            action = random.choice(actions if draw < _DRAWS else self.actions)
        return None

    def _kind_of_request(self, run: NodeRun, random: Random) -> list[str]:
        if not (self._administrative and self._ordinary):
            return self.actions
        share = _ADMINISTRATIVE_SHARES[run.setup.seed % len(_ADMINISTRATIVE_SHARES)]
        return self._administrative if random.random() < share else self._ordinary

    def _any_values(self, random: Random, action: str) -> dict[str, Value]:
        return {name: random.choice(domain) for name, domain in self._domains[action].items()}

    def any_step(
        self, run: NodeRun, random: Random, host: str, action: str, given: Mapping[str, object]
    ) -> NodeStep | None:
        """A certain request, whose other arguments are random; None if the spec permits none."""
        fixed = {name: freeze(value) for name, value in given.items()}
        for name in fixed.keys() - self._domains[action].keys():
            raise unknown(f"parameter of {action}", name, self._domains[action])
        for _ in range(_DRAWS):
            step = self.step(run, host, action, self._any_values(random, action) | fixed)
            if self.permits(step):
                return step
        return None

    def permits(self, step: NodeStep) -> bool:
        """False for a request that the spec forbids now. Raises UsageError."""
        request = step.request
        if request is None or request.action not in self._places:
            return True
        return self.permits_action(request.action, self._arguments(step.node, request))

    def permits_action(self, action: str, arguments: Mapping[str, object]) -> bool:
        """Ask the spec's condition for a request or a crash, and note its answer."""
        is_permitted = self._permits(action, arguments)
        (self._permitted if is_permitted else self._refused).add(action)
        return is_permitted

    def _arguments(self, host: str, request: Request) -> dict[str, Any]:
        """The arguments of a request, with the one that names its host."""
        place = self._places[request.action]
        return {place: host, **request.arguments} if place else dict(request.arguments)

    def step(self, run: NodeRun, host: str, action: str, values: Mapping[str, Value]) -> NodeStep:
        """A certain request. Each member of a `fresh` set is replaced by a new one.

        A request with several of them skips some numbers, so that no later one has the same.
        """
        taken: Counter[str] = Counter()
        arguments = {}
        for name, domain in self._domains[action].items():
            nodes = (own for own in domain if isinstance(own, Node) and own == values[name])
            value = next(nodes, values[name])  # A trace has plain numbers for numbered nodes.
            if isinstance(value, Node) and value.sort.name in self._options.fresh:
                index = run.next_request - 1 + taken[value.sort.name]
                taken[value.sort.name] += 1
                value = fresh_member(self._node_sets[value.sort.name][0], index)
            arguments[name] = as_argument(value)
        number = run.next_request - 1 + max(taken.values(), default=1)
        return NodeStep(EventKind.REQUEST, host, request=Request(number, action, arguments))

    def history(self, recorded: Iterable[RecordedEvent]) -> list[tuple[int, dict[str, Any]]]:
        """The calls and their answers, each after its position among the recorded events.

        Each call is a client of its own. Raises UsageError.
        """
        events = []
        calls: dict[int, dict[str, Any]] = {}
        answered: set[int] = set()
        left_out = self._administrative if self._has_reads else ()
        for position, (event, reaction, _) in enumerate(recorded):
            request = event.request
            if request is not None and request.action in left_out:
                calls[request.id] = {}
                answered.add(request.id)
            elif request is not None:
                function, value = self._operation(event.node, request)
                calls[request.id] = {"process": f"#{request.id}", "f": function, "value": value}
                events.append((position, calls[request.id] | {"type": "invoke"}))
            for answer in reaction.answers:
                if answer.id not in calls:
                    raise UsageError(
                        f"{event.node} answers request {answer.id!r}, which nobody made"
                    )
                if answer.id not in answered:  # The client has gone after its first answer.
                    answered.add(answer.id)
                    events.append((position, self._ending(calls[answer.id], answer)))
        return events

    def _ending(self, call: dict[str, Any], answer: ClientAnswer) -> dict[str, Any]:
        if answer.is_refusal:
            return call | {"type": "fail"}
        has_result = call["f"] == READ or not self._options.has_reads
        return call | {"type": "ok", "value": answer.value if has_result else call["value"]}

    def _operation(self, host: str, request: Request) -> tuple[str, Any]:
        """A request in the words of the model of its answers."""
        if not self._has_reads:
            return request.action, self._arguments(host, request) or None
        if request.action == READ:
            return READ, None
        if self._options.answers == "counter":
            return "add", 1
        return "write", [request.id, *request.arguments.values()][-1]

"""The dumb twin of log validation: every run of a small spec that a log may be the log of."""

from __future__ import annotations

import json
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import lru_cache
from random import Random
from typing import Any

from quorate.language.evaluation.evaluator import IREvaluator
from quorate.language.instance import Instance
from quorate.language.ir.types import NodeType, RecordType
from quorate.language.semantics import SAFETY
from quorate.language.values.core import State, Value
from quorate.language.values.labels import Label, Trapped
from quorate.tests.checkers.code.validation.parts import Part, part_of, whole
from quorate.traces.itf.values import ValueCodec


@dataclass(frozen=True)
class Said:
    """A generated line: an action, some of its parameters, and some variables afterwards."""

    action: str
    parameters: Mapping[str, Value]
    state: Mapping[str, Part]
    node: str = ""
    clock: Mapping[str, int] = field(default_factory=dict)

    def means(self, label: Label) -> bool:
        """True if the line matches a step."""
        given = dict(label.parameters)
        return label.action == self.action and self.parameters.items() <= given.items()


@dataclass(frozen=True)
class Twin:
    """Goes through a log by sets of states, with `successors` alone."""

    instance: Instance
    unlogged: frozenset[str]
    claims: Collection[str] = ()

    def keeps(self, before: State | None, state: State) -> bool:
        """True if the claims hold in a state, and on the step to it."""
        holds = evaluator(self.instance).holds
        claims = (x for x in self.instance.ir.properties if x.name in self.claims)
        try:
            return all(
                before is None or holds(claim.name, before, state)
                if claim.kind.of_steps
                else holds(claim.name, state)
                for claim in claims
                if claim.kind in SAFETY
            )
        except Trapped:
            return False

    def start(self) -> set[State]:
        """The states that are possible before the first event."""
        return self.closure([one for one in initial(self.instance) if self.keeps(None, one)])

    def names(self) -> list[str]:
        """The variables, in order."""
        return [variable.name for variable in self.instance.ir.variables]

    def closure(self, states: Iterable[State]) -> set[State]:
        """These states and all that unlogged steps lead to."""
        found = set(states)
        todo = list(states)
        while todo:
            state = todo.pop()
            for step in evaluator(self.instance).successors(state):
                target = step.target
                if step.label.action not in self.unlogged or not isinstance(target, tuple):
                    continue
                if target not in found and self.keeps(state, target):
                    found.add(target)
                    todo.append(target)
        return found

    def passed(self, log: Sequence[Said]) -> tuple[int, set[State]]:
        """The length of the valid prefix of a log, and the states possible after it."""
        possible = self.start()
        for number, said in enumerate(log):
            after = self.after(possible, said)
            if not after:
                return number, possible
            possible = self.closure(after)
        return len(log), possible

    def after(self, states: Iterable[State], said: Said) -> set[State]:
        """The states that an event leads to."""
        places = {name: place for place, name in enumerate(self.names())}
        return {
            step.target
            for state in states
            for step in evaluator(self.instance).successors(state)
            if isinstance(step.target, tuple) and said.means(step.label)
            if all(part.admits(step.target[places[name]]) for name, part in said.state.items())
            if self.keeps(state, step.target)
        }

    def any_order(self, log: Sequence[Said]) -> bool:
        """True if the events match a run in some order that their clocks allow."""
        todo = [(frozenset(range(len(log))), frozenset(self.start()))]
        seen = set(todo)
        while todo:
            rest, states = todo.pop()
            if not rest:
                return True
            for number in rest:
                if any(comes_before(log[other], log[number], other < number) for other in rest):
                    continue
                after = frozenset(self.closure(self.after(states, log[number])))
                item = (rest - {number}, after)
                if after and item not in seen:
                    seen.add(item)
                    todo.append(item)
        return False


def comes_before(first: Said, second: Said, earlier: bool) -> bool:
    """True if one event certainly happened before the other."""
    if first is second:
        return False
    if first.node == second.node:
        return earlier
    return second.clock.get(first.node, 0) >= first.clock[first.node]


_evaluators: dict[int, tuple[Instance, IREvaluator]] = {}


def evaluator(instance: Instance) -> IREvaluator:
    """The evaluator of an instance. It caches successors, since logs revisit the same states."""
    if id(instance) not in _evaluators:
        made = IREvaluator(instance.ir, instance.universe)
        made.successors = lru_cache(maxsize=512)(made.successors)  # type: ignore[method-assign]
        _evaluators[id(instance)] = instance, made
    return _evaluators[id(instance)][1]


def initial(instance: Instance) -> list[State]:
    """The initial states."""
    return [state for state in evaluator(instance).initial_states() if isinstance(state, tuple)]


def walk(instance: Instance, random: Random, length: int) -> Iterator[tuple[Label, State]]:
    """Random steps from an initial state."""
    state = random.choice(initial(instance))
    for _ in range(length):
        steps = [s for s in evaluator(instance).successors(state) if isinstance(s.target, tuple)]
        if not steps:
            return
        name = random.choice(sorted({step.label.action for step in steps}))
        step = random.choice([one for one in steps if one.label.action == name])
        assert isinstance(step.target, tuple)
        state = step.target
        yield step.label, state


def random_log(twin: Twin, random: Random, length: int) -> list[Said]:
    """A partial log of a random run, perhaps with mistakes."""
    log = []
    codec = ValueCodec(twin.instance.universe)
    variables = twin.instance.ir.variables
    for label, state in walk(twin.instance, random, length):
        if label.action in twin.unlogged:
            continue
        told = {}
        for place in random.sample(range(len(state)), random.randint(0, min(3, len(state)))):
            tell = random.choice((whole, whole, part_of))
            told[variables[place].name] = tell(state[place], variables[place].type, codec, random)
        parameters = {n: v for n, v in label.parameters if random.random() < 0.8}
        log.append(Said(label.action, parameters, told))
    for _ in range(random.randrange(4)):
        log = tampered(log, random)
    return log


def scattered(log: list[Said], random: Random) -> list[Said]:
    """The events at three nodes, with clocks, as logs of their own that are joined at random."""
    clocks: dict[str, dict[str, int]] = {}
    rows: dict[str, list[Said]] = {}
    for said in log:
        node = random.choice("abc")
        clock = clocks.setdefault(node, {node: 0})
        other = clocks.get(random.choice("abcde"), {})
        clock.update({one: max(count, clock.get(one, 0)) for one, count in other.items()})
        clock[node] += 1
        rows.setdefault(node, []).append(replace(said, node=node, clock=dict(clock)))
    joined = []
    while any(rows.values()):
        joined.append(rows[random.choice([node for node, row in rows.items() if row])].pop(0))
    return joined


def tampered(log: list[Said], random: Random) -> list[Said]:
    """A log with an event less, two in the other order, or another event's state."""
    if len(log) < 2:
        return log
    place = random.randrange(len(log) - 1)
    match random.randrange(3):
        case 0:
            return [*log[:place], *log[place + 1 :]]
        case 1:
            return [*log[:place], log[place + 1], log[place], *log[place + 2 :]]
    log[place] = replace(log[place], state=random.choice(log).state)
    return log


def lines(instance: Instance, log: Iterable[Said]) -> list[str]:
    """The log as `quorate validate` reads it, values as in a trace."""
    codec = ValueCodec(instance.universe)
    actions = {action.name: action for action in instance.ir.actions}

    def line(said: Said) -> dict[str, Any]:
        types = {one.name: one.type for one in actions[said.action].parameters}
        given = {n: codec.encode(v, types[n]) for n, v in said.parameters.items()}
        if said.node:  # no node of the spec: then it has to be said that any of these may be meant
            for name, kind in types.items():
                if name not in given and isinstance(kind, NodeType):
                    nodes = instance.universe.nodes[kind.sort.name]
                    given[name] = {"any_of": [node.name for node in nodes]}
                elif name not in given and isinstance(kind, RecordType):
                    given[name] = {}
        told: dict[str, Any] = {
            "event": said.action,
            "parameters": given,
            "global": {name: part.told for name, part in said.state.items()},
        }
        return told | ({"clock": said.clock, "node": said.node} if said.clock else {})

    return [json.dumps(line(said)) for said in log]

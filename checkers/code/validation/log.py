"""The log of a running implementation: one JSON object a line, and what each says of the spec.

| key | meaning |
| --- | --- |
| `event` | what happened: the name of an action, or one that a `LogMap` knows |
| `node` | where: the action's first parameter that is a node, or the receiver of its message |
| `parameters` | the action's parameters by name, as far as they are known |
| `message` | the same for the one parameter that is a record |
| `state` | variables after the event; of one that has a value for each node, that of `node` |
| `global` | variables after the event, whole |
| `clock` | a vector clock: for each node, how many of its events came before or are this one |
| `time` | when: `[earliest, latest]`, or a number |
| `unmodelled` | something that the spec may not cover, from here on: a mismatch is inconclusive |

Only `event` is required. Other keys are left alone. `patterns.py` has the form of values.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property

from quorate.harness.log_map import Line, LogMap, Numbered
from quorate.language.declare.flaws import with_flaws
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Action, Kind
from quorate.language.ir.types import (
    DictType,
    MapType,
    NodeType,
    OptionType,
    RecordType,
    Type,
    UnionType,
)
from quorate.language.outline import class_machine_of
from quorate.language.retries import with_capacity
from quorate.language.spellings import table
from quorate.language.spellings.ambiguities import Ambiguities
from quorate.language.spellings.places import NOWHERE, Place
from quorate.language.values.core import Value
from quorate.language.values.frozen_dicts import FrozenDict
from quorate.support.errors import UsageError
from quorate.support.memory import free_memory, without_collector
from quorate.support.suggestions import suggestion
from quorate.traces.itf.values import fail
from quorate.traces.trace import Setting, TraceError

from .actors import Actor, NodeDomains
from .patterns import (
    ExactPattern,
    FieldsPattern,
    Pattern,
    PatternParser,
    SubsetPattern,
    counted_from_zero,
    hides_adds,
)
from .receivers import Receivers
from .untyped import JsonPattern, OwnEntry, PatternMatcher, has_adds, needs_adds

UNLOGGED = (Kind.DROP, Kind.DUPLICATE, Kind.PARTITION, Kind.HEAL)
"""Steps of the network, which no node could log."""

_KEYS = frozenset(
    {"event", "node", "parameters", "message", "state", "global", "clock", "time", "unmodelled"}
)

NAMED = 8
"""Nodes that a message lists, at most."""


class RuledOutAction(TraceError):
    """A line of the log names an `action` that is never possible with these parameters."""

    action = ""


@dataclass(frozen=True)
class CandidateAction:
    """An action that an event may stand for, with its logged parameters."""

    action: Action
    parameters: tuple[Pattern | None, ...]
    actor: Actor | None = None
    """The event's node, if no type says which parameter that is."""
    message: Pattern | None = None
    """The event's message, likewise."""
    may_deliver: bool = False
    """True for an action of a module that has no kind, since its deliveries need not have one."""

    def admits(self, binding: tuple[Value, ...]) -> bool:
        """True if the log allows these values of the parameters. Raises TraceError."""
        if not self._matches(binding):
            return False
        named = zip(self.action.parameters, binding, self.parameters, strict=True)
        logged = ((parameter.name, value, told is not None) for parameter, value, told in named)
        if self.actor is None or self.actor.takes(logged):
            return True
        # The node only stands in for a receiver that the log leaves open.
        is_delivery = self.may_deliver or self.action.kind is Kind.DELIVER
        own = self.actor.readdressed(binding, is_delivery=is_delivery)
        return own is not None and not self._matches(own)

    def _matches(self, binding: tuple[Value, ...]) -> bool:
        pairs = zip(binding, self.parameters, strict=True)
        if not all(told is None or told.admits(value) for value, told in pairs):
            return False
        return self.message is None or any(map(self.message.admits, binding))

    @cached_property
    def is_whole(self) -> bool:
        """True if all parameters are logged in full."""
        return all(isinstance(one, ExactPattern) for one in self.parameters)


@dataclass(frozen=True)
class LoggedValue:
    """The logged value of a variable after an event, or of its entry at the keys `at`."""

    variable: str
    position: int
    at: tuple[Value, ...]
    pattern: Pattern

    def admits(self, state: tuple[Value, ...]) -> bool:
        """True if the state matches the logged value."""
        return self.pattern.admits(self.value(state))

    def value(self, state: tuple[Value, ...]) -> Value:
        """The part of a state that was logged."""
        value = state[self.position]
        for key in self.at:
            value = value.get(key) if isinstance(value, FrozenDict) else value[key]
        return value

    def changed(self, state: tuple[Value, ...], value: Value) -> tuple[Value, ...]:
        """A state with another value there."""
        if self.at:
            outer = replace(self, at=self.at[:-1])
            return outer.changed(state, outer.value(state).with_item(self.at[-1], value))
        return (*state[: self.position], value, *state[self.position + 1 :])


@dataclass(frozen=True)
class LogEvent:
    """A parsed log line. `candidates` is empty if it only reports state.

    `before`: the unlogged steps that may directly precede it.
    """

    line: int
    name: str
    node: str
    candidates: tuple[CandidateAction, ...]
    before: tuple[CandidateAction, ...]
    told: tuple[LoggedValue, ...]
    clock: Mapping[str, int] | None = None
    time: tuple[float, float] | None = None
    unmodelled: str = ""
    run: str = ""
    unread: tuple[str, ...] = ()
    """The line's own keys that are named like a parameter or a variable, which it does not give."""
    ambiguities: Ambiguities | None = field(default=None, compare=False, repr=False)
    """The guesses about the spellings of the whole log. Matching a `JsonPattern` adds to them."""
    receivers: Receivers | None = field(default=None, compare=False, repr=False)

    def admits(self, state: tuple[Value, ...]) -> bool:
        """True if a state matches the values logged after the event."""
        return all(one.admits(state) for one in self.told)

    def shows(self, state: tuple[Value, ...]) -> bool:
        """True if the event only reports state, adds nothing, and matches this state."""
        if self.candidates or any(one.elements for _, one in self.added):
            return False
        if not self.admits(state):
            return False
        shown = ((pattern, told.value(state)) for told, pattern in self.untyped_additions)
        return not any(needs_adds(pattern.item_for(value), value) for pattern, value in shown)

    @cached_property
    def untyped_additions(self) -> tuple[tuple[LoggedValue, JsonPattern], ...]:
        """The same as `added`, in a spec without types."""
        return tuple(
            (told, told.pattern)
            for told in self.told
            if isinstance(told.pattern, JsonPattern) and has_adds(told.pattern.item)
        )

    @cached_property
    def added(self) -> tuple[tuple[LoggedValue, SubsetPattern], ...]:
        """The elements that the event added to sets or bags, with their places."""
        return tuple(
            (one, one.pattern)
            for one in self.told
            if isinstance(one.pattern, SubsetPattern) and one.pattern.added
        )


# The share of memory that a log's events may take, and the lines between two checks of it.
_SHARE = 0.8
_EVERY = 10_000


def read_log(
    lines: Iterable[str], name: str, instance: Instance, log_map: LogMap | None = None
) -> tuple[LogEvent, ...]:
    """The events of a log. Raises TraceError, which names the log, the line and what is wrong."""
    log_map = log_map or LogMap()
    return read_events(survey(lines, name, log_map, {})[0], name, instance, log_map)


@without_collector()
def survey(
    lines: Iterable[str], name: str, log_map: LogMap, given: Mapping[str, Setting]
) -> tuple[Numbered, Mapping[str, Setting]]:
    """The objects of a log, and the parameters of an instance for it. Raises TraceError."""
    objects = _objects(lines, name)
    if log_map.survey is None:
        return objects, given
    current = 0

    def watched() -> Numbered:
        nonlocal current
        for number, line in objects:
            current = number
            yield number, line
        current = 0

    try:
        return log_map.survey(watched(), given)
    except (TraceError, UnicodeDecodeError):
        raise
    except (ValueError, KeyError, TypeError) as error:
        raise _refusal(f"{name}:{current}" if current else name, error) from error


@without_collector()
def read_events(
    objects: Numbered, name: str, instance: Instance, log_map: LogMap
) -> tuple[LogEvent, ...]:
    """The events of the objects that `survey` returned. Raises TraceError."""
    if instance.provisional:
        objects = list(objects)  # they may be read again

    def read() -> tuple[LogEvent, ...]:
        reader = (_EventReader if instance.compiled else _UntypedEventReader)(instance, log_map)
        return tuple(one for number, line in objects for one in reader.read((name, number), line))

    return with_capacity(instance, read)


def _refusal(where: str, error: Exception) -> TraceError:
    """A log map's exception. A plain ValueError is its way to refuse, any other a surprise."""
    if isinstance(error, UsageError):  # of the file, which it names
        return TraceError(str(error))
    kind = "" if type(error) is ValueError else f"{type(error).__name__}: "
    return TraceError(f"{where}: {kind}{error}")


def _objects(lines: Iterable[str], name: str) -> Numbered:
    spare = free_memory() * (1 - _SHARE)
    for number, text in enumerate(lines, 1):
        if number % _EVERY == 0 and free_memory() < spare:
            raise MemoryError
        if not text.strip():
            continue
        try:
            item = json.loads(text)
        except json.JSONDecodeError as error:
            place = f"{name}:{number}:{error.colno}"
            raise TraceError(f"{place}: not a JSON object: {error.msg}") from None
        except RecursionError:
            deep = "objects and arrays are nested too deeply"
            raise TraceError(f"{name}:{number}: {deep}") from None
        except ValueError as error:  # a number beyond all measure
            raise TraceError(f"{name}:{number}: not a JSON object: {error}") from None
        if not isinstance(item, dict):
            raise fail(f"{name}:{number}", "a JSON object", item)
        yield number, item


class _EventReader:
    """Reads lines for one spec."""

    def __init__(self, instance: Instance, log_map: LogMap) -> None:
        self._actions = {action.name: action for action in instance.ir.actions}
        self._variables = {one.name: (n, one.type) for n, one in enumerate(instance.ir.variables)}
        self._map = log_map
        self._values = PatternParser(instance.universe)
        self._receivers = Receivers(instance)
        self._instance = instance
        self._nodes = [node for sort in instance.universe.nodes.values() for node in sort]
        for event, actions in (*log_map.events.items(), *log_map.before.items()):
            for action in (actions,) if isinstance(actions, str) else actions:
                if not is_declared(instance, action):
                    raise TraceError(f"the event {event}: {self._no_action(action)}")

    def _no_action(self, name: str) -> str:
        return f"no action {name} (actions: {', '.join(self._actions)})"

    def read(self, place: tuple[str, int], line: Line) -> Iterator[LogEvent]:
        """The event of a line, if it says anything of the spec."""
        where = f"{place[0]}:{place[1]}"
        try:
            item = self._map.read(line)
        except (ValueError, KeyError, TypeError) as error:
            if isinstance(error, TraceError):
                raise
            raise _refusal(where, error) from error
        if item is None:
            return
        if type(item.get("node")) is int:
            item = {**item, "node": self._numbered(item["node"], where)}
        name = item.get("event")
        node = item.get("node", "")
        if not isinstance(name, str):
            raise fail(f"{where}, event", "the name of an event", name)
        if not isinstance(node, str):
            raise fail(f"{where}, node", "the name of a node", node)
        actions = self._named(self._map.events.get(name, name), where)
        candidates = tuple(self._candidate(one, item, where) for one in actions)
        unseen = self._named(self._map.before.get(name, ()), where)
        before = tuple(self._candidate(one, {"node": node}, where) for one in unseen)
        yield LogEvent(
            line=place[1],
            name=name,
            node=node,
            candidates=candidates,
            before=before,
            told=tuple(self._told(item, node, where)),
            clock=_clock(item, node, where),
            time=_time(item, where),
            unmodelled=str(item.get("unmodelled") or ""),
            run=repr(item.get(self._map.runs)) if self._map.runs else "",
            unread=self._unread(item, actions),
            ambiguities=self._values.ambiguities,
            receivers=self._receivers,
        )

    def _unread(self, item: Line, actions: tuple[Action, ...]) -> tuple[str, ...]:
        if not (others := [key for key in item if key not in _KEYS and key != self._map.runs]):
            return ()
        names = {one.name for action in actions for one in action.parameters}.union(self._variables)
        names.difference_update(*(item.get(key) or () for key in ("parameters", "state", "global")))
        return tuple(key for key in others if key in names)

    def _numbered(self, number: int, where: str) -> str:
        """The name of an event's node. Its number is enough if the spec has one set of nodes."""
        if self._instance.universe.of_tla:
            return str(number)
        if (node := table.node(number, self._nodes)) is None:
            or_number = ", or its number from 1" if table.are_of_one_set(self._nodes) else ""
            raise fail(f"{where}, node", f"the name of a node{or_number}", number)
        return node.name

    def _named(self, actions: str | tuple[str, ...], where: str) -> tuple[Action, ...]:
        names = (actions,) if isinstance(actions, str) else actions
        for name in names:
            if name in self._actions:
                continue
            if not is_declared(self._instance, name):
                raise TraceError(f"{where}, event: {self._no_action(name)}")
            error = RuledOutAction(f"{where}, event: the parameters rule the action {name} out")
            error.action = name
            raise error
        return tuple(self._actions[name] for name in names)

    def _candidate(self, action: Action, item: Line, where: str) -> CandidateAction:
        given = _object(item, "parameters", where)
        if "message" in item:
            records = [one.name for one in action.parameters if _is_record(one.type)]
            if len(records) != 1:
                raise TraceError(f"{where}, message: {action.name} has no message")
            given = {**given, records[0]: item["message"]}
        _require_parameters(action, given, where)
        told = [
            self._values.read(given[one.name], one.type, f"{where}, {one.name}")
            if one.name in given
            else None
            for one in action.parameters
        ]
        if item.get("node"):
            self._place(action, told, item["node"], where)
        return CandidateAction(action, tuple(told))

    def _place(self, action: Action, told: list[Pattern | None], node: str, where: str) -> None:
        """Fill in the parameter that `node` implies, unless it is already logged."""
        asked: list[str] = []
        kinds = [
            one.type if isinstance(one.type, NodeType) else self._receivers.node_type(one.type)
            for one in action.parameters
        ]
        arrives = action.kind is Kind.DELIVER and sum(kind is not None for kind in kinds) == 1
        for number, (one, kind) in enumerate(zip(action.parameters, kinds, strict=True)):
            if kind is None:
                continue
            names = self._values.names(kind)
            if node in names:
                value = ExactPattern(names[node])
                if kind is not one.type:
                    message = self._receivers.received(one.type, value, told[number])
                    told[number] = self._receivers.addressed(message, value) if arrives else message
                elif told[number] is None:
                    told[number] = value
                return
            if told[number] is None:
                asked += names
        if asked and all(known.name != node for known in self._nodes):
            hint = f"; {near}" if (near := suggestion(node, asked)) else f" ({_few(asked)})"
            raise TraceError(f"{where}: no node {node!r}{counted_from_zero(node, asked) or hint}")
        for parameter, pattern in zip(action.parameters, told, strict=True):
            self._receivers.pass_over(parameter.type, node, pattern)

    def _told(self, item: Line, node: str, where: str) -> Iterator[LoggedValue]:
        for group in ("state", "global"):
            for name, value in _object(item, group, where).items():
                if name not in self._variables:
                    allowed = ", ".join(self._variables)
                    raise TraceError(f"{where}, {group}: no variable {name} (variables: {allowed})")
                yield from self._logged(name, value, node if group == "state" else "", where)

    def _logged(self, name: str, item: object, node: str, where: str) -> Iterator[LoggedValue]:
        """The logged value of a variable, or of the node's entry in it."""
        position, kind = self._variables[name]
        at: tuple[Value, ...] = ()
        if isinstance(kind, MapType | DictType) and isinstance(kind.key, NodeType):
            names = self._values.names(kind.key)
            if node in names:
                at = (names[node],)
                kind = _entry_type(kind)
        pattern = self._values.read(item, kind, f"{where}, {name}")
        told = LoggedValue(name, position, at, pattern)
        yield from (told,) if isinstance(pattern, ExactPattern) else _by_key(told, where)


class _UntypedEventReader(_EventReader):
    """Reads lines for a spec that is not compiled. Values stay JSON until they meet a state."""

    @cached_property
    def _domains(self) -> NodeDomains:
        return NodeDomains(self._instance)

    @cached_property
    def _matcher(self) -> PatternMatcher:
        return PatternMatcher(self._values.ambiguities)

    @cached_property
    def _places(self) -> dict[str | tuple[str, str | None], Place]:
        """The places of variables, of each parameter of an action, and of any one of them."""
        if not self._instance.universe.of_python:
            return {}
        machine = class_machine_of(self._instance.ir)
        spec = Place.within(machine.program)
        places: dict[str | tuple[str, str | None], Place] = {
            name: spec.of(variable.declared) for name, variable in machine.program.variables.items()
        }
        for action, rule in machine.rules.actions.items():
            places |= {(action, name): spec.of(kind) for name, kind in rule.parameters.items()}
            places[action, None] = spec.of(*rule.parameters.values())
        return places

    def _pattern(self, item: object, name: str | tuple[str, str | None], where: str) -> JsonPattern:
        variable = name if isinstance(name, str) else ".".join(filter(None, name))
        place = self._places.get(name, NOWHERE)
        return JsonPattern(item, self._matcher, place, where, variable=variable)

    def _candidate(self, action: Action, item: Line, where: str) -> CandidateAction:
        given = _object(item, "parameters", where)
        _require_parameters(action, given, where)
        if "message" in item and not action.parameters:
            raise TraceError(f"{where}, message: {action.name} has no message")
        told = {
            name: self._pattern(part, (action.name, name), f"{where}, {name}")
            for name, part in given.items()
        }
        message = self._pattern(item.get("message"), (action.name, None), f"{where}, message")
        node = item.get("node")
        return CandidateAction(
            action,
            tuple(told.get(parameter.name) for parameter in action.parameters),
            actor=self._domains.actor(node, where, self._receivers) if node else None,
            message=message if "message" in item else None,
            may_deliver=self._instance.universe.of_tla and action.kind is Kind.INTERNAL,
        )

    def _logged(self, name: str, item: object, node: str, where: str) -> Iterator[LoggedValue]:
        pattern = self._pattern(item, name, f"{where}, {name}")
        if node and self._domains.has_entry(name, node):
            pattern = replace(pattern, item=OwnEntry({node: item}))
        elif node and self._domains.may_have_entry(name, node):
            pattern = replace(pattern, node=node)
        position, _ = self._variables[name]
        yield LoggedValue(name, position, (), pattern)


def _require_parameters(action: Action, given: Iterable[str], where: str) -> None:
    names = [parameter.name for parameter in action.parameters]
    for name in given:
        if name not in names:
            allowed = ", ".join(names) or "none"
            raise TraceError(f"{where}: {action.name} has no parameter {name} ({allowed})")


def _entry_type(kind: MapType | DictType) -> Type:
    """The type of a node's own value. In a dict, null stands for a node without an entry."""
    plain = isinstance(kind, MapType) or isinstance(kind.value, OptionType)
    return kind.value if plain else OptionType(kind.value)


def _by_key(told: LoggedValue, where: str) -> Iterator[LoggedValue]:
    """Split a partly logged map into its entries, at any depth."""
    if isinstance(told.pattern, FieldsPattern) and told.pattern.kind is None:
        for key, part in told.pattern.parts:
            yield from _by_key(replace(told, at=(*told.at, key), pattern=part), where)
    elif hides_adds(told.pattern):
        places = "a set or bag that is a variable, or a value of a map"
        raise TraceError(f'{where}, {told.variable}: "adds" is for {places}; write "includes"')
    else:
        yield told


def is_declared(instance: Instance, action: str) -> bool:
    """True if the spec declares this action, even if the instance's IR omits it as disabled."""
    declared = any(one.name == action for one in instance.ir.actions)
    spec = None if instance.spec is None else with_flaws(instance.spec)
    return declared or callable(getattr(spec, action, None))


def _few(names: list[str]) -> str:
    return ", ".join(names if len(names) <= NAMED else [*names[: NAMED - 1], "...", names[-1]])


def _is_record(kind: Type) -> bool:
    return isinstance(kind, RecordType | UnionType)


def _object(item: Line, key: str, where: str) -> Line:
    inner = item.get(key, {})
    if not isinstance(inner, dict):
        raise fail(f"{where}, {key}", "an object", inner)
    return inner


def _clock(item: Line, node: str, where: str) -> Mapping[str, int] | None:
    if "clock" not in item:
        return None
    clock = _object(item, "clock", where)
    if not all(type(count) is int for count in clock.values()) or node not in clock:
        raise fail(f"{where}, clock", f"a count for each node, {node!r} among them", clock)
    return clock


def _time(item: Line, where: str) -> tuple[float, float] | None:
    time = item.get("time")
    if time is None:
        return None
    ends = time if isinstance(time, list) else [time, time]
    numbers = len(ends) == 2 and all(type(one) in (int, float) for one in ends)
    if not numbers or not ends[0] <= ends[1]:  # NaN is neither
        raise fail(f"{where}, time", "a number, or [earliest, latest]", time)
    return ends[0], ends[1]

"""The plain validator: it steps the spec's class under CPython, and tries everything.

Every order that the lines allow, every unlogged step, every value that a line leaves open. It reads
a log as `docs/validation.md` says, and shares nothing with the product but the values of a state.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from itertools import permutations
from typing import Any

from quorate.harness import LogMap
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Kind
from quorate.language.values.core import FrozenBag, FrozenMap, Node, State, Value
from quorate.language.values.labels import Label

Line = dict[str, Any]


class Plain:
    """Judges logs of one instance. What a state leads to is kept for the next log."""

    def __init__(self, instance: Instance) -> None:
        self.reference = instance.reference()
        self.names = [variable.name for variable in instance.ir.variables]
        self.initial = [s for s in self.reference.initial_states() if isinstance(s, tuple)]
        self._steps: dict[State, list[tuple[Label, State]]] = {}

    def steps(self, state: State) -> list[tuple[Label, State]]:
        """The successors of a state."""
        if state not in self._steps:
            found = self.reference.successors(state)
            self._steps[state] = [(s.label, s.target) for s in found if isinstance(s.target, tuple)]
        return self._steps[state]

    def is_valid(self, lines: Sequence[Line], log_map: LogMap, order: str) -> bool:
        """True if the lines match some run."""
        lines = in_time(lines) if order == "time" else lines
        todo = [(frozenset(range(len(lines))), state) for state in self.initial]
        seen = set(todo)
        while todo:
            rest, state = todo.pop()
            if not rest:
                return True
            first = [n for n in rest if not any(is_before(lines, o, n, order) for o in rest)]
            unlogged = log_map.unlogged or ()
            reached = [(rest, to) for label, to in self.steps(state) if label.action in unlogged]
            reached += [
                (rest - {n}, to) for n in first for to in self.after(state, lines[n], log_map)
            ]
            todo += (new := set(reached) - seen)
            seen |= new
        return False

    def after(self, state: State, line: Line, log_map: LogMap) -> Iterator[State]:
        """The states possible after an event."""
        meant = log_map.events.get(line["event"], line["event"])
        actions = (meant,) if isinstance(meant, str) else meant
        if not actions and self.shows(line, state, None, state):
            yield state
        unseen = {state}
        todo = [state]
        while todo:
            before = todo.pop()
            for label, to in self.steps(before):
                if (
                    label.action in actions
                    and tells(line, label)
                    and self.shows(line, before, label, to)
                ):
                    yield to
                hidden = label.action in log_map.before.get(line["event"], ())
                if (
                    hidden
                    and to not in unseen
                    and tells({n: line[n] for n in line if n == "node"}, label)
                ):
                    unseen.add(to)
                    todo.append(to)

    def shows(self, line: Line, before: State, label: Label | None, after: State) -> bool:
        """True if the state after a step matches the line."""
        told = [(name, "", part) for name, part in line.get("global", {}).items()]
        told += [(name, line.get("node", ""), part) for name, part in line.get("state", {}).items()]
        while told:
            name, key, part = told.pop()
            place = self.names.index(name)
            if isinstance(after[place], Mapping) and not isinstance(after[place], FrozenBag):
                if not key:
                    told += [(name, one, inner) for one, inner in part.items()]
                    continue
            else:
                key = ""
            if not fits(part, at(after[place], key)):
                return False
            for one in part.get("adds", ()) if isinstance(part, dict) else ():
                copies = part["adds"].count(one)
                if not label or not self.adds(one, copies, before, label, after, place, key):
                    return False
        return True

    def adds(
        self,
        told: Any,
        copies: int,
        before: State,
        label: Label,
        after: State,
        place: int,
        key: str,
    ) -> bool:
        """True if a step adds such an element, even one that was already there."""
        held = at(before[place], key)
        new = at(after[place], key)
        for one in (one for one in new if fits(told, one)):
            if isinstance(new, FrozenBag):
                if new[one] >= held.get(one, 0) + copies:
                    return True
                continue
            less = held - {one}
            if key:
                less = FrozenMap(
                    {k: less if spelled(k) == key else v for k, v in before[place].items()}
                )
            without = (*before[:place], less, *before[place + 1 :])
            if any(one in at(to[place], key) for o, to in self.steps(without) if o == label):
                return True
        return False


def at(value: Value, key: str) -> Value:
    """A value, or that of a node in it."""
    return next(value[one] for one in value if spelled(one) == key) if key else value


def spelled(key: Value) -> str:
    """A key as JSON has it."""
    return str(key).lower() if isinstance(key, bool) else str(key.name)


def tells(line: Line, label: Label) -> bool:
    """True if a line matches a step with these parameters."""
    given = dict(label.parameters)
    told = dict(line.get("parameters", {}))
    if "message" in line:
        told["message"] = line["message"]
    if not all(fits(told[one], given[one]) for one in told):
        return False
    if "node" not in line:
        return True
    name, where = label.parameters[0]  # the first one says where
    to: Any = getattr(where, "to", where)
    known = name in told if isinstance(where, Node) else "to" in told.get(name, {})
    return (known and label.kind is not Kind.DELIVER) or bool(to.name == line["node"])


def is_before(lines: Sequence[Line], one: int, other: int, order: str) -> bool:
    """True if one line's event certainly happened before another's."""
    first = lines[one]
    second = lines[other]
    if order == "log" or one == other or first["node"] == second["node"]:
        return one < other
    if order == "clock":
        return bool(second["clock"].get(first["node"], 0) >= first["clock"][first["node"]])
    return order == "time" and ends(first)[1] < ends(second)[0]


def in_time(lines: Sequence[Line]) -> list[Line]:
    """The lines with those of a node in the order of the log, as far as times allow."""
    found: list[Line] = []
    for node in {line["node"] for line in lines}:
        rest = [line for line in lines if line["node"] == node]
        while rest:
            free = (n for n, e in enumerate(rest) if all(ends(o)[1] >= ends(e)[0] for o in rest))
            found.append(rest.pop(next(free)))
    return found


def ends(line: Line) -> list[float]:
    """Between which times an event happened."""
    return line["time"] if isinstance(line["time"], list) else [line["time"]] * 2


def fits(told: Any, value: Value) -> bool:
    """True if a value matches its logged form."""
    match told, value:
        case {"any_of": options}, _:
            return any(fits(one, value) for one in options)
        case {"tag": name, "value": inner}, _:
            return type(value).__name__ == name and fits(inner, value)
        case (({"includes": some} | {"adds": some}), _):
            if not isinstance(value, FrozenBag):
                return all(any(fits(one, v) for v in value) for one in some)
            copies = Counter(dict(value)).elements()
            return any(all(map(fits, some, taken)) for taken in permutations(copies, len(some)))
        case dict(), tuple():
            size = told.get("length", len(value))
            last = told.get("last")
            return size == len(value) and (
                "last" not in told or (size > 0 and fits(last, value[-1]))
            )
        case list(), tuple():
            return len(told) == len(value) and all(map(fits, told, value))
        case list(), _:
            bag = Counter(dict(value)) if isinstance(value, FrozenBag) else Counter(value)
            meant = Counter(v for one in told for v in value if fits(one, v))
            return (meant if isinstance(value, FrozenBag) else Counter(set(meant))) == bag and all(
                any(fits(one, v) for v in value) for one in told
            )
        case dict(), Mapping():
            return all(fits(told[spelled(k)], v) for k, v in value.items() if spelled(k) in told)
        case dict(), _:
            return all(fits(told[name], getattr(value, name)) for name in told)
    return bool(told == getattr(value, "name", value))

"""Short logs of random runs, told in more or less detail, and changed at random."""

from __future__ import annotations

import copy
from collections import Counter
from collections.abc import Collection, Iterator, Mapping
from enum import Enum
from random import Random
from typing import Any

from quorate.harness import LogMap
from quorate.language.values.core import FrozenBag, Node, State, Value
from quorate.language.values.labels import Label
from quorate.tests.checkers.code.validation.plain import Line, Plain, spelled

_OTHERS = {"node1": "node2", "node2": "node1", "GOOD": "BAD", "BAD": "GOOD"}
ORDERS = ("log", "log", "clock", "time", "node")


def random_log(plain: Plain, log_map: LogMap, random: Random) -> tuple[list[Line], str]:
    """Lines, and what orders them."""
    order = random.choice(ORDERS)
    detail = random.random()
    lines: list[Line] = []
    clocks: dict[str, dict[str, int]] = {}
    sent: dict[Value, dict[str, int]] = {}
    for time, (label, before, after) in enumerate(_walk(plain, log_map.unlogged or (), random)):
        node, message = _where(label)
        clock = clocks.setdefault(node, {node: 0})
        for name, count in sent.get(message, {}).items():
            clock[name] = max(count, clock.get(name, 0))
        clock[node] += 1
        new = _elements(after) - _elements(before)
        sent.update((one, dict(clock)) for one in new)
        name = label.action
        if name in log_map.events["Did"] and random.random() < 0.3:
            name = "Did"
        line = {"event": name, **_told(plain, label, before, after, detail, random)}
        if order != "log" or random.random() < 0.7:
            line["node"] = node
        else:
            line.pop("state", None)
        if order == "clock":
            line["clock"] = dict(clock)
        if order == "time":
            early = random.choice((0, 0, 15, 40))
            late = random.choice((0, 0, 15, 40))
            line["time"] = [time * 10 - early, time * 10 + late] if early + late else time * 10
        lines.append(line)
        if random.random() < 0.1 and "node" in line:
            lines.append(_note(plain, line, label, after, random))
    if order != "log":
        lines = _joined(lines, random)
    for _ in range(random.choice((0, 0, 1, 1, 2))):
        lines = _changed(lines, random)
    return lines, order


def _note(plain: Plain, line: Line, label: Label, state: State, random: Random) -> Line:
    """A line of the same node that only tells the state."""
    told = _told(plain, label, state, state, 1, random)
    note = {"event": "Note", "node": line["node"]}
    note |= {key: told[key] for key in ("state", "global") if key in told}
    if "clock" in line:
        line["clock"][line["node"]] += 1
        note["clock"] = dict(line["clock"])
        line["clock"][line["node"]] -= 1
    return note | ({"time": line["time"]} if "time" in line else {})


def _walk(
    plain: Plain, unlogged: Collection[str], random: Random
) -> Iterator[tuple[Label, State, State]]:
    state = random.choice(plain.initial)
    length = random.randint(1, 6)
    for _ in range(3 * length):
        steps = plain.steps(state)
        if not steps or not length:
            return
        action = random.choice(sorted({label.action for label, _ in steps}))
        label, after = random.choice([one for one in steps if one[0].action == action])
        if action not in (*unlogged, "lose", "double"):
            length -= 1
            yield label, state, after
        state = after


def _where(label: Label) -> tuple[str, Value]:
    """The node of an event, and the message that it is about."""
    value = label.parameters[0][1]
    return (value.name, None) if isinstance(value, Node) else (value.to.name, value)


def _elements(state: State) -> set[Value]:
    """Messages in flight."""
    found: set[Value] = set()
    for value in state:
        if isinstance(value, frozenset | FrozenBag):
            found |= set(value)
        elif isinstance(value, Mapping):
            inner = [
                one for row in value.values() if isinstance(row, Mapping) for one in row.values()
            ]
            found |= {message for channel in inner for message in channel}
    return {one for one in found if hasattr(one, "to")}


def _told(
    plain: Plain, label: Label, before: State, after: State, detail: float, random: Random
) -> Line:
    line: Line = {}
    node = _where(label)[0]
    for name, value in label.parameters:
        if random.random() < detail:
            told = _part(value, False, random)
            if name == "message" and random.random() < 0.5:
                line["message"] = told
            else:
                line.setdefault("parameters", {})[name] = told
    for name, old, new in zip(plain.names, before, after, strict=True):
        if random.random() > detail * detail * 0.6:
            continue
        group = "global"
        own = next((key for key in new if spelled(key) == node), None) if is_map(new) else None
        if own is not None and random.random() < 0.5:
            group = "state"
            old = old[own]
            new = new[own]
        if isinstance(new, frozenset | FrozenBag) and random.random() < 0.6:
            held = Counter(old)
            there = Counter(new)
            added = sorted(there - held, key=repr)
            some = random.sample(list(new), 1) if new and random.random() < 0.4 else added
            key = "adds" if random.random() < 0.6 else "includes"
            told = {key: [_part(one, True, random) for one in some]}
            if random.random() < 0.1:
                told[key] *= 2
        elif (
            own is not None
            and isinstance(new, Mapping)
            and isinstance(new[own], frozenset)
            and random.random() < 0.5
        ):
            added = list(new[own] - old[own])
            told = {node: {"adds": [_whole(one) for one in added]}}
        else:
            told = _part(new, True, random)
        line.setdefault(group, {})[name] = told
    return line


def is_map(value: Value) -> bool:
    """True for a map that is not a bag."""
    return isinstance(value, Mapping) and not isinstance(value, FrozenBag)


def _part(value: Value, tagged: bool, random: Random) -> Any:
    """All of a value, or some of it."""
    match value:
        case Node() | Enum():
            return value.name
        case FrozenBag():
            return [_whole(one) for one in value for _ in range(value[one])]
        case Mapping():
            keys = [key for key in value if random.random() < 0.8]
            return {spelled(key): _part(value[key], tagged, random) for key in keys}
        case tuple() if random.random() < 0.6:
            ends = {
                "length": len(value),
                **({"last": _part(value[-1], True, random)} if value else {}),
            }
            return {
                key: ends[key] for key in random.sample(list(ends), random.randint(1, len(ends)))
            }
        case tuple() | frozenset():
            return [_whole(one) for one in value]
    if not hasattr(value, "__dataclass_fields__"):
        return value
    names = [name for name in value.__dataclass_fields__ if random.random() < 0.8]
    fields = {name: _part(getattr(value, name), False, random) for name in names}
    return {"tag": type(value).__name__, "value": fields} if tagged else fields


def _whole(value: Value) -> Any:
    if isinstance(value, Node | Enum):
        return value.name
    if not hasattr(value, "__dataclass_fields__"):
        return value
    fields = {name: _whole(getattr(value, name)) for name in value.__dataclass_fields__}
    return {"tag": type(value).__name__, "value": fields} if "to" in fields else fields


def _joined(lines: list[Line], random: Random) -> list[Line]:
    """The logs of the nodes, joined at random."""
    rows: dict[str, list[Line]] = {}
    for line in lines:
        rows.setdefault(line["node"], []).append(line)
    joined = []
    while rows:
        name = random.choice(sorted(rows))
        joined.append(rows[name].pop(0))
        rows = {node: row for node, row in rows.items() if row}
    return joined


def _changed(lines: list[Line], random: Random) -> list[Line]:
    """With an event less, or twice, or two in the other order, or another value."""
    lines = copy.deepcopy(lines)
    if not lines:
        return lines
    place = random.randrange(len(lines))
    match random.randrange(5):
        case 0:
            del lines[place]
        case 1:
            lines.insert(random.randint(place, len(lines)), copy.deepcopy(lines[place]))
        case 2:
            other = random.randrange(len(lines))
            lines[place], lines[other] = lines[other], lines[place]
        case _:
            places = list(_leaves(lines[place]))
            if places:
                holder, key = random.choice(places)
                holder[key] = _other(holder[key], random)
    return lines


def _leaves(item: Any) -> Iterator[tuple[Any, Any]]:
    for key, value in item.items() if isinstance(item, dict) else enumerate(item):
        if isinstance(value, dict | list):
            yield from _leaves(value)
        elif key not in ("event", "tag"):
            yield item, key


def _other(value: Any, random: Random) -> Any:
    if isinstance(value, str):
        return _OTHERS[value]
    if isinstance(value, bool):
        return not value
    if isinstance(value, int):
        return max(0, value + random.choice((-1, 1)))
    return value

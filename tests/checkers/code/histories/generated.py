"""Histories of a correct object whose operations take effect at a random moment; and mutations."""

from collections.abc import Sequence
from itertools import count
from random import Random
from typing import Any

Event = dict[str, Any]

OPERATIONS = {
    "register": ("read", "write"),
    "cas-register": ("read", "write", "cas"),
    "key-value": ("read", "read", "write", "append", "append", "cas", "delete"),
    "set": ("add", "add", "remove", "contains", "read"),
    "queue": ("enqueue", "dequeue"),
    "counter": ("add", "read", "add-and-get", "get-and-add"),
    "lock": ("acquire", "release"),
}


def _effect(model: str, state: Any, f: str, value: Any) -> tuple[Any, str, Any]:
    """The new state, the type of the answer, and its value."""
    if model == "counter":
        after = (state or 0) + (value or 0)
        return after, "ok", {"add": value, "get-and-add": state or 0}.get(f, after)
    if model == "set":
        old = state or frozenset()
        new = {"add": old | {value}, "remove": old - {value}}.get(f, old)
        return new, "ok", {"read": sorted(old), "contains": value in old}.get(f, value)
    match f:
        case "acquire" | "release":
            return f == "acquire", "ok" if bool(state) == (f == "release") else "fail", None
        case "enqueue":
            return (*(state or ()), value), "ok", value
        case "dequeue":
            return state and state[1:], "ok", state[0] if state else None
        case "cas":
            return (value[1], "ok", value) if state == value[0] else (state, "fail", value)
        case "append":
            return (state or "") + value, "ok", value
        case "read" | "get":
            return state, "ok", state
    return value, "ok", value


def history(
    chance: Random,
    model: str,
    size: int,
    clients: int,
    *,
    values: int | None = None,
    keys: int = 1,
    lost: float = 0.0,
    operations: Sequence[str] | None = None,
) -> list[Event]:
    """The events of a linearizable history. Without a number of `values`, they are distinct."""
    fresh = count(1)
    states = dict[str, Any]()
    events = list[Event]()
    under_way: dict[int, tuple[Event, str]] = {}
    names = list(range(clients))
    processes = count(clients)

    def value_for(f: str, key: str) -> Any:
        new: Any = chance.randrange(values) if values else next(fresh)
        if model == "key-value":
            new = f"{new};" if new or operations else ""
        if f == "cas":
            return [states.get(key) if chance.random() < 0.8 else new, new]
        return None if f in ("read", "get", "dequeue", "delete", "acquire", "release") else new

    while size or under_way:
        client = chance.randrange(clients)
        if client not in under_way:
            if size:
                size -= 1
                f = chance.choice(operations or OPERATIONS[model])
                key = str(chance.randrange(keys))
                call = {"process": names[client], "type": "invoke", "f": f}
                call |= {"key": key} if keys > 1 or model == "key-value" else {}
                events.append(call | {"value": value_for(f, key)})
                under_way[client] = events[-1], key
            continue
        event, key = under_way.pop(client)
        if chance.random() < lost:
            events.append(event | {"type": "info"})
            names[client] = next(processes)
        elif event["type"] == "invoke":
            states[key], kind, value = _effect(model, states.get(key), event["f"], event["value"])
            under_way[client] = event | {"type": kind, "value": value}, key
        else:
            events.append(event)
    return events


def mutated(chance: Random, events: list[Event]) -> list[Event]:
    """The events with another answer, another outcome, or an answer that comes earlier."""
    events = list(events)
    at = chance.choice([n for n, one in enumerate(events) if one["type"] != "invoke"])
    one = events[at]
    roll = chance.random()
    call = max(n for n in range(at) if events[n]["process"] == one["process"])
    like = [x["value"] for x in events if x["f"] == one["f"] and x["type"] == "ok"]
    if roll < 0.2:
        events.insert(chance.randint(call + 1, at), events.pop(at))
    elif one["f"] in ("read", "dequeue", "contains", "add-and-get", "get-and-add"):
        if one["type"] == "ok":
            written = [x["value"] for x in events if x["f"] in ("write", "enqueue")]
            answer = chance.choice([*like, *written, *([None] if written else [])])
            if isinstance(answer, list) and roll > 0.6:
                added = {x["value"] for x in events if x["f"] == "add"} or {0}
                answer = sorted({*answer} ^ {chance.choice(sorted(added))})
            events[at] = one | {"value": answer}
    elif roll < 0.5 and one["f"] in ("cas", "acquire"):
        events[at] = one | {"type": "ok", "value": False}
    elif roll < 0.5 and one["f"] in ("remove", "delete"):
        events[at] = one | {"type": "ok", "value": roll < 0.35}
    else:
        events[at] = events[call] | {"type": chance.choice(["ok", "fail", "info"])}
    return events

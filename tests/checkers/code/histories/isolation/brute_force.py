"""The levels by what a database may do, tried over all orders of commits. It knows no graph."""

from itertools import combinations, permutations

LEVELS = (
    *("read-uncommitted", "read-committed", "snapshot-isolation"),
    *("repeatable-read", "serializable", "strict-serializable"),
)
SESSION_LEVELS = "strong-session-snapshot-isolation", "strong-session-serializable"


def satisfied(events, *, lists, levels=LEVELS):
    """The names of the levels that some order of commits explains."""
    every = []
    waiting = {}
    for at, event in enumerate(events):
        if event["type"] == "invoke":
            waiting[event["process"]] = one = {"call": at, "type": "info", "steps": event["value"]}
            one["process"] = event["process"]
            every.append(one)
        else:
            waiting[event["process"]].update(end=at, type=event["type"], steps=event["value"])
    for one in every:
        one["steps"] = [step for step in one["steps"] if step[0] != "r" or one["type"] == "ok"]
    answered, unknown = ([one for one in every if one["type"] == x] for x in ("ok", "info"))
    found = set()
    for size in range(len(unknown) + 1):
        for more in combinations(unknown, size):
            for order in permutations([*answered, *more]):
                found |= _levels_of(order, every, lists)
                if found.issuperset(levels):
                    return list(levels)
    return [level for level in levels if level in found]


def _after(state, steps, lists):
    state = dict(state)
    for f, key, value in steps:
        if f != "r":
            state[key] = [*state.get(key, []), value] if lists else value
    return state


def _reads(one):
    """Each read, with the steps before it."""
    return [(key, x, one["steps"][:at]) for at, (f, key, x) in enumerate(one["steps"]) if f == "r"]


def _written(steps, key):
    return [value for f, other, value in steps if f != "r" and other == key]


def _levels_of(order, every, lists):
    states = [{}]
    for one in order:
        states.append(_after(states[-1], one["steps"], lists))

    def fits(read, state):
        key, value, earlier = read
        return _after(state, earlier, lists).get(key, [] if lists else None) == value

    def has_snapshot(at, one, earliest=0):
        return any(
            all(fits(read, states[start]) for read in _reads(one))
            and not any(
                f != "r" and _written(other["steps"], key)
                for other in order[start:at]
                for f, key, _ in one["steps"]
            )
            for start in range(earliest, at + 1)
        )

    def session_start(later):
        """The first state that has all that the process was answered before."""
        own = (x for x in order if x["process"] == later["process"] and x["type"] == "ok")
        return max((order.index(x) + 1 for x in own if x["call"] < later["call"]), default=0)

    def is_committed(at, read):
        is_own = _written(read[2], read[0])
        return any(fits(read, state) for state in states[at if is_own else 0 : at + 1])

    reads = [(at, one, read) for at, one in enumerate(order) for read in _reads(one)]
    found = set()
    if all(_is_written(one, read, every, states[-1], lists) for _, one, read in reads):
        found.add("read-uncommitted")
    if all(is_committed(at, read) for at, _, read in reads):
        found.add("read-committed")
        if all(has_snapshot(at, one) for at, one in enumerate(order)):
            found.add("snapshot-isolation")
            if all(has_snapshot(at, x, session_start(x)) for at, x in enumerate(order)):
                found.add("strong-session-snapshot-isolation")
        if all(fits(read, states[at]) for at, _, read in reads):
            found |= {"repeatable-read", "serializable"}
            if all(session_start(x) <= at for at, x in enumerate(order)):
                found.add("strong-session-serializable")
            if not any(
                b["type"] == "ok" and b["end"] < a["call"] for a, b in combinations(order, 2)
            ):
                found.add("strict-serializable")
    return found


def _is_written(one, read, every, final, lists):
    """A read may see any write of another transaction, but must see its own."""
    key, value, earlier = read
    own = _written(earlier, key)
    others = [x for other in every if other is not one for x in _written(other["steps"], key)]
    if not lists:
        return value == own[-1] if own else value is None or value in others
    foreign = value[: len(value) - len(own)]
    kept = [x for x in value if x in final.get(key, [])]
    return (
        [*foreign, *own] == value
        and len(set(foreign) & set(others)) == len(foreign)
        and final.get(key, [])[: len(kept)] == kept
    )

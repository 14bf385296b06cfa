"""The definitions, tried order by order. This module shares no code with the checker.

An event is a dict with Jepsen's keys. A state is a dict from keys to the state of each.
"""

NO = object()


def step(model, state, f, value, answered, answer):
    """The state after an operation on one key; NO if it cannot be given that answer there."""
    if model == "counter":
        after = (state or 0) + (value or 0)
        right = {"read": after, "add-and-get": after, "get-and-add": state or 0}.get(f, answer)
        return after if not answered or answer == right else NO
    if model == "lock":
        if f == "release":
            return False if state else NO
        return True if not answered or (answer is False) == bool(state) else NO
    if model == "queue":
        items = list(state or ())
        if f == "enqueue":
            return [*items, value]
        head = items.pop(0) if items else None
        return items if not answered or answer == head else NO
    if model == "set":
        old = set(state or ())
        new = old | {value} if f == "add" else old - {value} if f == "remove" else old
        if f == "read":
            return old if not answered or set(answer) == old else NO
        right = value in old if f == "contains" else new != old
        return new if not answered or not isinstance(answer, bool) or answer == right else NO
    blank = model == "key-value" and state is None
    if f == "read":
        return state if not answered or answer == state or (blank and answer in ("", [])) else NO
    if f == "delete" and answered and isinstance(answer, bool) and answer == (state is None):
        return NO
    if f == "cas":
        matches = state == value[0] or (blank and value[0] in ("", []))
        if answered and matches == (answer is False):
            return NO
        return value[1] if matches else state
    if f == "append":
        return (state or "") + value if isinstance(value, str) else [*(state or ()), value]
    return None if f == "delete" else value


def taken(model, states, call):
    """The states after a call, which may be a transaction; NO if it cannot have its answer."""
    _, end, event, answer = call
    steps = [(event["f"], event.get("key"), event["value"], answer)]
    if event["f"] == "txn":
        steps = [
            (*one, told[2])
            for one, told in zip(event["value"], answer or event["value"], strict=True)
        ]
    for f, key, value, told in steps:
        states = states | {key: step(model, states.get(key), f, value, bool(end), told)}
        if states[key] is NO:
            return NO
    return states


def calls_of(events):
    """The operations that have not failed, as (call, answer or None, event, answer's value)."""
    found = []
    for at, event in enumerate(events):
        if event["type"] == "invoke":
            later = (n for n in range(at + 1, len(events)))
            end = next((n for n in later if events[n]["process"] == event["process"]), None)
            kind = "info" if end is None else events[end]["type"]
            if kind == "ok":
                found.append((at, end, event, events[end]["value"]))
            elif kind == "info":
                found.append((at, None, event, None))
    return found


def has_order(events, model, *, sequential=False, required=None, first=()):
    """True if some order is right. With `required`, only the calls at these positions must be.

    The order begins with the calls at the positions `first`.
    """

    def precedes(first, second):
        same = first[2]["process"] == second[2]["process"]
        return first[1] is not None and first[1] < second[0] and (same or not sequential)

    def must(call):
        return call[1] is not None and (required is None or call[0] in required)

    def go_on(left, states, first):
        if not first and not any(map(must, left)):
            return True
        for call in left:
            if first[:1] not in ([], [call[0]]):
                continue
            if any((first or must(other)) and precedes(other, call) for other in left):
                continue
            after = taken(model, states, call)
            rest = [other for other in left if other is not call and not precedes(other, call)]
            if after is not NO and go_on(rest, after, first[1:]):
                return True
        return False

    return go_on(calls_of(events), {}, [*first])

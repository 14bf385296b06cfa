"""Histories of clients of a simulated database, which keeps one level or none."""

from collections.abc import Generator, Iterator
from itertools import count
from random import Random
from typing import Any

KINDS = ("dirty", "read-committed", "snapshot-isolation", "serializable", "strict-serializable")
Event = dict[str, Any]


class Database:
    """Keeps every version. A transaction takes one step at a time, among those of the others."""

    def __init__(self, random: Random, kind: str, *, lists: bool) -> None:
        self.random = random
        self.kind = kind
        self.lists = lists
        self.versions = dict[int, list[tuple[int, Any]]]()
        self.clock = 0

    def value(self, key: int, moment: int) -> Any:
        for written, value in reversed(self.versions.get(key, ())):
            if written <= moment:
                return value
        return [] if self.lists else None

    def install(self, key: int, values: list[int]) -> None:
        value = [*self.value(key, self.clock), *values] if self.lists else values[-1]
        self.versions.setdefault(key, []).append((self.clock, value))

    def run(self, steps: list[Any]) -> Generator[None, None, list[Any] | None]:
        """Yields between the steps. Returns the answer, or None if the transaction aborts."""
        is_atomic = self.kind.endswith("serializable")
        start = self.clock
        if self.kind == "serializable" and all(f == "r" for f, _, _ in steps):
            start -= self.random.randrange(4)
        own = dict[int, list[int]]()
        answer = []
        for f, key, value in steps:
            if not is_atomic:
                yield
            if f == "r":
                is_latest = self.kind in ("dirty", "read-committed")
                found = self.value(key, self.clock if is_latest else start)
                mine = own.get(key)
                answer.append(
                    [f, key, found if not mine else found + mine if self.lists else mine[-1]]
                )
                continue
            answer.append([f, key, value])
            if self.kind == "dirty":
                self.clock += 1
                self.install(key, [value])
            else:
                own.setdefault(key, []).append(value)
        read = {key for f, key, _ in steps if f == "r"}
        guarded = (
            own if self.kind == "snapshot-isolation" else read & own.keys() if self.lists else ()
        )
        if any(self.value(key, start) != self.value(key, self.clock) for key in guarded):
            return None
        self.clock += 1
        for key, values in own.items():
            self.install(key, values)
        return answer


def history(
    random: Random,
    kind: str,
    size: int,
    *,
    clients: int = 4,
    keys: int = 2,
    lists: bool = True,
    lost: float = 0.0,
) -> Iterator[Event]:
    """Yield the events of `size` transactions. A key is replaced after 32 writes."""
    database = Database(random, kind, lists=lists)
    names = count(keys)
    active = list(range(keys))
    written = dict[int, int]()

    def step() -> list[Any]:
        at = random.randrange(keys)
        key = active[at]
        if random.random() < 0.5:
            return ["r", key, None]
        written[key] = written.get(key, 0) + 1
        if written[key] == 32:
            active[at] = next(names)
        return ["append" if lists else "w", key, written[key]]

    def client(process: int) -> Iterator[Event | None]:
        nonlocal size
        while size > 0:
            size -= 1
            steps = [step() for _ in range(random.randint(1, 4))]
            yield {"process": process, "type": "invoke", "f": "txn", "value": steps}
            is_lost = random.random() < lost
            answer = None if is_lost and random.random() < 0.5 else (yield from database.run(steps))
            yield None
            outcome = "info" if is_lost else "fail" if answer is None else "ok"
            value = answer if outcome == "ok" else steps
            yield {"process": process, "type": outcome, "f": "txn", "value": value}
            process += clients * is_lost

    running = [client(process) for process in range(clients)]
    while running:
        one = random.choice(running)
        try:
            yield from filter(None, [next(one)])
        except StopIteration:
            running.remove(one)


def disturbed(random: Random, events: list[Event]) -> list[Event]:
    """The events with one answer changed: a read of other written values, or a failure."""
    events = [{**one, "value": [list(step) for step in one["value"]]} for one in events]
    answers = [one for one in events if one["type"] == "ok"]
    reads = [step for one in answers for step in one["value"] if step[0] == "r"]
    if not reads or random.random() < 0.1:
        for one in answers[:1]:
            one["type"] = random.choice(["fail", "info"])
        return events
    step = random.choice(reads)
    calls = [x for one in events if one["type"] == "invoke" for x in one["value"]]
    values = [value for f, key, value in calls if f != "r" and key == step[1]]
    if not isinstance(step[2], list):
        step[2] = random.choice([None, *values])
    elif random.random() < 0.7:
        step[2] = values[: random.randint(0, len(values))]
    else:
        step[2] = random.sample(values, random.randint(0, len(values)))
    return events


def tangled(random: Random, size: int, keys: int) -> list[Event]:
    """Overlapping transactions on registers, which read recent writes of a hidden order."""
    calls = []
    answers = []
    written = {key: list[int]() for key in range(keys)}
    for process in range(size):
        chosen = random.sample(range(keys), min(keys, random.randint(2, 4)))
        reads = chosen[: random.randint(0, 2)]
        steps = [["r", key, random.choice(written[key][-2:])] for key in reads if written[key]]
        for key in chosen[len(reads) :]:
            written[key].append(process + 1)
            steps.append(["w", key, process + 1])
        calls.append({"process": process, "type": "invoke", "f": "txn", "value": steps})
        answers.append({"process": process, "type": "ok", "f": "txn", "value": steps})
    return [*calls, *random.sample(answers, size)]


def answering_late(random: Random, size: int, *, snapshots: bool) -> list[dict[str, Any]]:
    """A right run on registers, whose answers do not come in the order of the commits.

    A transaction that only reads may get an old state. With `snapshots`, every one may.
    """
    states: list[dict[int, int]] = [{}]
    events: list[dict[str, Any]] = []
    called: dict[int, list[list[Any]]] = {}
    answers: dict[int, dict[str, Any]] = {}
    while len(events) < 2 * size:
        if (process := random.randrange(10)) in answers:
            events.append(answers.pop(process))
        elif process not in called:
            keys = random.sample(range(20), random.randint(1, 4))
            called[process] = [random.choice([["r", x, None], ["w", x, len(events)]]) for x in keys]
            events.append({"process": process, "type": "invoke", "value": called[process]})
        else:
            steps = called.pop(process)
            writes = {key: value for f, key, value in steps if f == "w"}
            seen = random.choice(states[-3:] if snapshots else states[-1 if writes else -50 :])
            is_first = all(seen.get(key) == states[-1].get(key) for key in writes)
            states += [states[-1] | writes] * is_first
            done = [[f, key, seen.get(key) if f == "r" else value] for f, key, value in steps]
            outcome = "ok" if is_first else "fail"
            answers[process] = {"process": process, "type": outcome, "value": done}
    return events


def without_times(
    random: Random, size: int, *, clients: int, keys: int, lines: str, lag: int = 0
) -> list[Event]:
    """A run of wide transactions on registers, whose lines do not show the order of the commits.

    The `lines` are `by client`, `merged` from the clients at random, or `shuffled`, which also
    loses each client's order. The run is serial, unless a snapshot may `lag` by some commits.
    """
    database = Database(random, "snapshot-isolation", lists=False)
    latest = [0] * clients
    run = []
    for _ in range(size):
        process = random.randrange(clients)
        chosen = random.sample(range(keys), 15)
        written = [key for key in chosen if random.random() < 0.7]
        conflicts = [database.versions[key][-1][0] for key in written if key in database.versions]
        start = max(database.clock - random.randint(0, lag), latest[process], *conflicts)
        database.clock += 1
        latest[process] = database.clock
        steps = [["r", key, database.value(key, start)] for key in chosen if key not in written]
        for key in written:
            database.install(key, [database.clock])
            steps.append(["w", key, database.clock])
        run.append((process, steps))
    if lines == "shuffled":
        random.shuffle(run)
    else:
        run.sort(key=lambda transaction: transaction[0])
    if lines == "merged":
        places = sorted((process, random.random()) for process, _ in run)
        run = [run[at] for at in sorted(range(size), key=lambda at: places[at][1])]
    return [
        {"process": process, "type": kind, "value": steps}
        for process, steps in run
        for kind in ("invoke", "ok")
    ]

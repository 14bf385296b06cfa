"""Short logs of every network and level of detail are judged as by the plain validator.

With `QUORATE_LOGS=2000`, this file compares so many on each network.
"""

from __future__ import annotations

import json
import os
from collections import Counter
from collections.abc import Sequence
from random import Random
from typing import Any

import pytest

from quorate.checkers.code.validation import (
    EventOrder,
    ValidationLimits,
    Verdict,
    read_log,
    search,
    validate,
)
from quorate.harness import LogMap
from quorate.language import Spec, instantiate
from quorate.language.instance import Instance
from quorate.tests.checkers.code.validation.desk import Desk
from quorate.tests.checkers.code.validation.logs import random_log
from quorate.tests.checkers.code.validation.plain import Line, Plain, ends
from quorate.tests.checkers.code.validation.talk import Bounded, Counting, Fifo, Unordered
from quorate.tests.depth import sample
from quorate.traces import TraceError

LOGS = int(os.environ.get("QUORATE_LOGS", "25"))
FAR = ValidationLimits(states=100_000, unlogged=100, window=100)
NETWORKS: dict[str, tuple[type[Spec], dict[str, Any]]] = {
    "unordered": (Unordered, {}),
    "lossy": (Unordered, {"lossy": True}),
    "lossy and duplicating": (Unordered, {"lossy": True, "duplicating": True}),
    "bounded": (Bounded, {"max_messages": 1}),
    "bounded and duplicating": (Bounded, {"max_messages": 2, "duplicating": True}),
    "bounded and lossy": (Bounded, {"max_messages": 1, "lossy": True, "duplicating": True}),
    "counting": (Counting, {"lossy": True}),
    "counting and duplicating": (Counting, {"copies": 2, "duplicating": True}),
    "channels": (Fifo, {}),
    "no network": (Desk, {}),
    "lossy channels": (Fifo, {"lossy": True, "capacity": 1}),
}


@pytest.mark.slow
@pytest.mark.parametrize("name", sample(NETWORKS, 2))
def test_logs_are_judged_as_by_the_plain_validator(
    name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    spec, parameters = NETWORKS[name]
    instance = instantiate(spec, {"nodes": 2, **parameters})
    plain = Plain(instance)
    met = Counter[Verdict]()
    for seed in range(LOGS):
        random = Random(f"{name} {seed}")
        log_map = drawn(instance, random)
        lines, order = random_log(plain, log_map, random)
        if not lines or not is_read(lines, order):
            continue
        try:
            events = read_log(map(json.dumps, lines), "log", instance, log_map)
        except TraceError:  # a value that is none of its type
            continue
        right = Verdict.VALID if plain.is_valid(lines, log_map, order) else Verdict.INVALID
        for abreast in (100, 1):
            monkeypatch.setattr(search, "ABREAST", abreast)
            found = validate(instance, events, log_map, order=EventOrder(order), limits=FAR)
            assert found.verdict is right, (seed, order, log_map, lines)
        monkeypatch.undo()
        found = validate(instance, events, log_map, order=EventOrder(order), limits=near(random))
        assert found.verdict in (right, Verdict.INCONCLUSIVE), (seed, order, log_map, lines)
        met[right] += 1
    assert min(met[Verdict.VALID], met[Verdict.INVALID]) >= LOGS // 10


def drawn(instance: Instance, random: Random) -> LogMap:
    """Draw the unlogged actions and the meanings of lines."""
    actions = {one.name: len(one.parameters) for one in instance.ir.actions}
    network = actions.keys() & {"lose", "double"}
    others = sorted(actions.keys() - network)
    alike = [name for name in others if actions[name] == 1 and name not in ("hear", "finish")]
    unlogged = {*random.sample(others, random.choice((0, 0, 1)))}
    unlogged |= network if random.random() < 0.8 else set()
    before = {random.choice([*others, "Did"]): (random.choice(others),)}
    return LogMap(
        {"Note": (), "Did": tuple(random.sample(alike, 2))},
        before if random.random() < 0.4 else {},
        tuple(sorted(unlogged)),
    )


def near(random: Random) -> ValidationLimits:
    """Limits that are felt."""
    return ValidationLimits(
        states=random.choice((2, 5, 1000)),
        unlogged=random.choice((1, 2, 8)),
        window=random.choice((0, 1, 3)),
        effort=random.choice((10, 1_000_000)),
    )


def is_read(lines: Sequence[Line], order: str) -> bool:
    """True if the lines can be ordered: no interval is reversed and no clock goes back."""
    if order == "time":
        return all(ends(line)[0] <= ends(line)[1] for line in lines)
    last: dict[str, int] = {}
    for line in lines if order == "clock" else ():
        count = line["clock"].get(line["node"], -1)
        if count < last.get(line["node"], 0):
            return False
        last[line["node"]] = count
    return True

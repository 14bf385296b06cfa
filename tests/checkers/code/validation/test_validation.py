"""The answer is that of the twin, on logs of random runs with and without mistakes."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from functools import cache
from random import Random
from typing import Any

import pytest

from quorate.checkers.code.validation import (
    EventOrder,
    LogEvent,
    Validation,
    ValidationLimits,
    Verdict,
    read_log,
    search,
    validate,
)
from quorate.harness import LogMap
from quorate.language import Spec, instantiate
from quorate.language.instance import Instance
from quorate.models.atomic_commit.three_phase_quorum import QuorumThreePhaseCommit
from quorate.models.atomic_commit.two_phase import TwoPhaseCommit
from quorate.models.atomic_commit.two_phase_system import TwoPhaseCommitSystem
from quorate.models.locks.distributed import DistributedLock
from quorate.models.locks.service import LockService
from quorate.tests.checkers.code.validation.brute import (
    Said,
    Twin,
    lines,
    random_log,
    scattered,
    walk,
)
from quorate.tests.depth import sample, shallow_cases

pytestmark = pytest.mark.slow

Case = tuple[type[Spec], dict[str, Any], frozenset[str]]

CASES: dict[str, Case] = {
    "all steps are logged": (TwoPhaseCommit, {"rms": 2}, frozenset()),
    "votes are not logged": (TwoPhaseCommit, {"rms": 3}, frozenset({"prepare"})),
    "arrivals are not logged": (
        DistributedLock,
        {"nodes": 2, "epochs": 4},
        frozenset({"accept"}),
    ),
    "expiry is not logged": (
        LockService,
        {"clients": 2, "max_token": 2},
        frozenset({"expire", "release"}),
    ),
    "a network that loses messages, and crashes": (
        TwoPhaseCommitSystem,
        {"participants": 1, "lossy": True, "max_crashes": 1},
        frozenset({"lose", "crash_node"}),
    ),
    "channels that lose messages": (
        QuorumThreePhaseCommit,
        {"sites": 2, "lossy": True, "max_crashes": 0, "max_regroupings": 1},
        frozenset({"lose"}),
    ),
}
FAR = ValidationLimits(states=100_000, unlogged=100, window=100)


@cache
def built(name: str) -> Instance:
    spec, parameters, _ = CASES[name]
    return instantiate(spec, parameters)


def in_depth(instance: Instance, events: Sequence[LogEvent], log_map: LogMap) -> Validation:
    """The answer of the search that follows a state at a time."""
    with pytest.MonkeyPatch.context() as patched:
        patched.setattr(search, "ABREAST", 1)
        return validate(instance, events, log_map, limits=FAR)


@pytest.mark.parametrize("name", sample(CASES, 3))
def test_it_gets_as_far_as_the_twin(name: str) -> None:
    instance = built(name)
    unlogged = CASES[name][2]
    twin = Twin(instance, unlogged)
    log_map = LogMap(unlogged=tuple(unlogged))
    met: Counter[Verdict] = Counter()
    for seed in range(40):
        log = random_log(twin, Random(seed), 10)
        if not log:
            continue
        passed, states = twin.passed(log)
        events = read_log(lines(instance, log), "log", instance, log_map)
        found = validate(instance, events, log_map, limits=FAR)
        met[found.verdict] += 1
        assert found.passed == passed, (seed, found)
        assert (found.verdict is Verdict.VALID) == (passed == len(log))
        assert set(found.states) <= states
        if found.verdict is Verdict.INVALID and set(found.unlogged) == unlogged:
            assert set(found.states) == states, seed
        assert found.verdict is Verdict.VALID or found.reasons
        other = in_depth(instance, events, log_map)
        assert (other.verdict, other.passed) == (found.verdict, passed), seed
        assert set(other.states) <= states
    assert min(met[Verdict.VALID], met[Verdict.INVALID]) >= 5


NAMELESS: dict[str, tuple[type[Spec], dict[str, Any]]] = {
    "votes": (TwoPhaseCommit, {"rms": 4}),
    "a lock that is lent": (LockService, {"clients": 3, "max_token": 2}),
    "messages that name two nodes": (DistributedLock, {"nodes": 3, "epochs": 4}),
}


@pytest.mark.parametrize("name", NAMELESS)
def test_logs_that_name_few_nodes_are_judged_as_by_the_twin(name: str) -> None:
    """States that differ in names only stand for each other, as far as the log allows."""
    instance = instantiate(*NAMELESS[name])
    twin = Twin(instance, frozenset())
    met = Counter[Verdict]()
    for seed in range(25):
        random = Random(seed)
        steps = walk(instance, random, 12)
        log = [
            Said(label.action, dict(label.parameters) if random.random() < 0.3 else {}, {})
            for label, _ in steps
        ]
        for _ in range(random.randrange(3)):
            log.insert(random.randrange(len(log)), random.choice(log))
        passed, states = twin.passed(log)
        events = read_log(lines(instance, log), "log", instance)
        found = in_depth(instance, events, LogMap(unlogged=()))
        assert (found.passed, found.verdict is Verdict.VALID) == (passed, passed == len(log)), seed
        assert set(found.states) <= states
        met[found.verdict] += 1
    assert min(met[Verdict.VALID], met[Verdict.INVALID]) >= 5


@shallow_cases("all steps are logged")
@pytest.mark.parametrize("name", ["all steps are logged", "expiry is not logged"])
def test_clocks_allow_the_orders_that_the_twin_finds(name: str) -> None:
    instance = built(name)
    unlogged = CASES[name][2]
    twin = Twin(instance, unlogged)
    log_map = LogMap(unlogged=tuple(unlogged))
    met: Counter[bool] = Counter()
    for seed in range(60):
        log = scattered(random_log(twin, Random(seed), 8), Random(seed))
        if not log:
            continue
        events = read_log(lines(instance, log), "log", instance, log_map)
        found = validate(instance, events, log_map, limits=FAR)
        assert found.order is EventOrder.CLOCK
        assert (found.verdict is Verdict.VALID) == twin.any_order(log), seed
        assert in_depth(instance, events, log_map).verdict is found.verdict, seed
        met[found.verdict is Verdict.VALID] += 1
    assert min(met.values()) >= 5

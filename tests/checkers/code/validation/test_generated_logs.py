"""Logs of generated specs are judged as by the twin, and never wrongly where a limit is low."""

from __future__ import annotations

import os
from collections import Counter
from dataclasses import replace
from random import Random

import pytest

from quorate.checkers.code.validation import (
    ValidationLimits,
    Verdict,
    read_log,
    search,
    validate,
)
from quorate.harness import LogMap
from quorate.language.instance import Instance
from quorate.tests.checkers.code.validation.brute import Twin, initial, lines, random_log, scattered
from quorate.tests.generated.ir.specs import random_spec

FAR = ValidationLimits(states=100_000, unlogged=1000, window=100)
NEAR = ValidationLimits(states=3, unlogged=2, window=100)


@pytest.mark.slow
def test_generated_specs(monkeypatch: pytest.MonkeyPatch) -> None:
    met: Counter[Verdict] = Counter()
    for seed in range(60):
        random = Random(seed)
        instance = Instance.from_ir(random_spec(seed))
        actions = [action.name for action in instance.ir.actions]
        unlogged = random.sample(actions, random.randrange(min(2, len(actions))))
        twin = Twin(instance, frozenset(unlogged))
        log_map = LogMap(unlogged=tuple(unlogged))
        log = random_log(twin, random, 6) if initial(instance) else []
        if not log:
            continue
        passed, states = twin.passed(log)
        right = Verdict.VALID if passed == len(log) else Verdict.INVALID
        events = read_log(lines(instance, log), "log", instance, log_map)
        for abreast in (100, 1):
            monkeypatch.setattr(search, "ABREAST", abreast)
            found = validate(instance, events, log_map, limits=FAR, claims=())
            assert (found.verdict, found.passed) == (right, passed), (seed, found)
            assert set(found.states) <= states
        met[right] += 1
        found = validate(instance, events, log_map, limits=NEAR, claims=())
        assert found.verdict in (right, Verdict.INCONCLUSIVE), (seed, found)
    assert min(met[Verdict.VALID], met[Verdict.INVALID]) >= 5


def test_orders_of_events_of_generated_specs(monkeypatch: pytest.MonkeyPatch) -> None:
    """Independence of events is derived from the spec."""
    met: Counter[Verdict] = Counter()
    for seed in (13, 29, 84, *range(100, 130)):
        random = Random(seed)
        instance = Instance.from_ir(random_spec(seed))
        twin = Twin(instance, frozenset())
        log = scattered(random_log(twin, random, 6), random) if initial(instance) else []
        if not log:
            continue
        right = Verdict.VALID if twin.any_order(log) else Verdict.INVALID
        log_map = LogMap(unlogged=())
        events = read_log(lines(instance, log), "log", instance, log_map)
        for abreast in (100, 1):
            monkeypatch.setattr(search, "ABREAST", abreast)
            assert validate(instance, events, log_map, limits=FAR, claims=()).verdict is right, seed
        met[right] += 1
    assert min(met[Verdict.VALID], met[Verdict.INVALID]) >= 3


def judged_with_claims(seed: int, monkeypatch: pytest.MonkeyPatch) -> str:
    """Compare the verdict on a log with the twin's, for one claim or all. Say which it is."""
    random = Random(seed)
    instance = Instance.from_ir(random_spec(seed))
    names = [claim.name for claim in instance.safety_claims(None)]
    if not names or not initial(instance):
        return "none"
    claims = random.choice((names, [random.choice(names)], [random.choice(names)]))
    actions = [action.name for action in instance.ir.actions]
    unlogged = random.sample(actions, random.randrange(min(2, len(actions))))
    twin = Twin(instance, frozenset(unlogged), claims)
    log = random_log(twin, random, 6)
    if not log:
        return "none"
    has_clocks = random.random() < 0.5
    log = scattered(log, random) if has_clocks else log

    def is_valid(judge: Twin) -> bool:
        return judge.any_order(log) if has_clocks else judge.passed(log)[0] == len(log)

    right = "valid" if is_valid(twin) else "invalid"
    if right == "invalid" and is_valid(replace(twin, claims=())):
        right = "broken"
    log_map = LogMap(unlogged=tuple(unlogged))
    events = read_log(lines(instance, log), "log", instance, log_map)
    for abreast, limits in (100, FAR), (1, FAR), (100, NEAR):
        monkeypatch.setattr(search, "ABREAST", abreast)
        found = validate(instance, events, log_map, limits=limits, claims=claims)
        if found.verdict is Verdict.INCONCLUSIVE:
            assert limits is NEAR or "cannot be evaluated" in found.limit, (seed, found)
            continue
        assert (found.verdict is Verdict.VALID) == (right == "valid"), (seed, found)
        if limits is FAR:
            assert bool(found.broken) == (right == "broken"), (seed, found)
        if found.broken:
            blaming = replace(twin, claims=found.broken.names)
            assert not is_valid(blaming), (seed, found)
            assert has_clocks or found.passed == twin.passed(log)[0], (seed, found)
    return right


@pytest.mark.slow
def test_no_valid_log_breaks_a_claim(monkeypatch: pytest.MonkeyPatch) -> None:
    seeds = range(int(os.environ.get("QUORATE_LOGS", "80")))
    met = Counter(judged_with_claims(seed, monkeypatch) for seed in seeds)
    assert min(met["valid"], met["broken"]) >= 5, met

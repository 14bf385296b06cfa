"""Simulated clusters: correct cores survive, flawed ones are caught, a seed is a run for ever."""

from __future__ import annotations

import os
import subprocess
import sys
from collections import Counter
from typing import Any

import pytest

from quorate.api.catalog.registry import find
from quorate.api.running.instances import build
from quorate.checkers.code.simulation import InvariantMonitor
from quorate.harness import sessions
from quorate.harness.adapter import Adapter
from quorate.harness.simulation import (
    NO_FAULTS,
    RAISES,
    FailingSchedule,
    Faults,
    ScheduleShrinker,
    SimulationResult,
    simulate,
)
from quorate.harness.simulation.projection import ProjectedState
from quorate.harness.simulation.schedules import ScheduleReplay
from quorate.harness.simulation.steps import text
from quorate.implementations import raft
from quorate.implementations.raft.adapter import RaftSession
from quorate.language import instantiate
from quorate.language.instance import Instance
from quorate.support.errors import UsageError
from quorate.tests.depth import by_depth, shallow_cases
from quorate.tests.harness.simulation.seen import Direct, Seen
from quorate.traces.claims.hidden_values import UNSEEN, with_placeholders
from quorate.traces.partial_states import IGNORE

RAFT = {"servers": 3, "values": 2, "batch": 2, "max_term": 15, "max_log": 15}
PAXOS = {"proposers": 2, "acceptors": 3, "learners": 1, "values": 2, "ballots": 4}
COMMIT = {"participants": 2, "max_crashes": 1}
MODELS: dict[str, tuple[str, dict[str, int]]] = {
    "raft": ("raft", RAFT),
    "paxos-system": ("paxos", PAXOS),
    "two-phase-commit-system": ("two-phase-commit", COMMIT),
    "three-phase-commit-system": ("three-phase-commit", {"participants": 3, "max_crashes": 1}),
}


def made(name: str, *flaws: str, **sizes: int) -> tuple[Instance, Adapter]:
    """A model with parameters that suit a simulation, and its implementation."""
    model = find(name)
    against, parameters = MODELS[name]
    return build(model, {**parameters, **sizes}, flaws), model.adapter(against)


def first_failing(
    instance: Instance, adapter: Adapter, *, seeds: int, events: int
) -> SimulationResult | None:
    judge = InvariantMonitor(instance.ir, instance.universe)
    for seed in range(seeds):
        run = simulate(instance, adapter, seed=seed, events=events, watch=judge)
        if run.violated:
            return run
    return None


@pytest.mark.slow
@shallow_cases("raft-30-700", "two-phase-commit-system-60-100")
@pytest.mark.parametrize(
    ("name", "seeds", "events"),
    [
        ("raft", 30, 700),
        ("paxos-system", 15, 120),
        ("two-phase-commit-system", 60, 100),
        ("three-phase-commit-system", 60, 100),
    ],
)
def test_correct_implementations_survive(name: str, seeds: int, events: int) -> None:
    assert first_failing(*made(name), seeds=by_depth(8, seeds), events=events) is None


FLAWS = {
    "raft": [
        "vote_not_persisted",
        "term_not_persisted",
        "leader_self_vote_lost",
        "vote_not_recorded",
        "follower_clears_vote_on_leader_discovery",
        "no_uptodate_check",
        "uptodate_by_length_only",
        "uptodate_by_term_only",
        "term_bump_keeps_vote",
        "truncate_unconditionally",
        "no_prevlog_term_check",
        "commit_not_monotonic",
        "match_not_monotonic",
        "ack_own_last_index",
        "nack_advances_match",
        "ack_before_fsync",
        "commit_scan_breaks_on_old_term",
        "next_le_match",
    ],
    "paxos-system": ["forget_promise", "ignore_reported", "promise_not_recorded"],
    "two-phase-commit-system": [
        "abort_after_yes",
        "heuristic_commit",
        "decision_not_forced",
        "missing_vote",
    ],
}


FLAWED = [(name, flaw) for name in FLAWS for flaw in FLAWS[name]]
QUICK = {"vote_not_persisted", "ignore_reported", "heuristic_commit", "missing_vote"}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "flaw"),
    by_depth([one for one in FLAWED if one[1] in QUICK], FLAWED),
)
def test_a_flaw_is_found_and_shrunk(name: str, flaw: str) -> None:
    """In some seconds; the others need other sizes, or an exploration."""
    instance, adapter = made(name, flaw)
    run = first_failing(instance, adapter, seeds=125, events=800)  # the default budget
    assert run is not None
    assert run.violated is not None
    shrinking = ScheduleShrinker(
        adapter,
        lambda sizes: made(name, flaw, **sizes)[0],
        lambda one, item: InvariantMonitor(one.ir, one.universe, [item]),
    )
    steps = tuple(step for _, step in run.steps)
    small = shrinking.shrink(FailingSchedule(instance, steps, run.violated))
    assert len(small.steps) <= min(30, len(steps))
    for at in range(len(small.steps)):  # none of them can be left out
        rest = small.steps[:at] + small.steps[at + 1 :]
        shorter = shrinking.tried(FailingSchedule(small.instance, rest, small.violated))
        assert shorter is None or len(shorter.steps) >= len(small.steps)


def logs(seeds: int) -> str:
    """The logs of a few seeds of each model."""
    return "".join(
        simulate(instance, adapter, seed=seed, events=400).log()
        for instance, adapter in map(made, MODELS)
        for seed in range(seeds)
    )


@pytest.mark.slow
def test_the_same_seed_gives_the_same_log_byte_by_byte() -> None:
    """In another process too, where sets of strings have another order."""
    seeds = by_depth(2, 3)
    script = (
        "from quorate.tests.harness.simulation.test_simulation import logs\n"
        f"print(logs({seeds}), end='')"
    )
    other = "2" if os.environ.get("PYTHONHASHSEED") == "1" else "1"
    there = subprocess.run(
        [sys.executable, "-c", script],
        env={**os.environ, "PYTHONHASHSEED": other, "PYTHONIOENCODING": "utf-8"},
        capture_output=True,
        check=True,
    ).stdout
    assert there
    assert there == logs(seeds).encode()


def test_sets_are_written_in_one_order() -> None:
    names = [f"server{number}" for number in range(10, 40)]
    assert text(frozenset(names)) == "{" + ", ".join(map(repr, names)) + "}"


@pytest.mark.slow
def test_every_fault_occurs() -> None:
    """The runs above would prove little without."""
    instance, adapter = made("raft")
    happened = Counter[str]()
    for seed in range(15):
        happened += simulate(instance, adapter, seed=seed, events=500).happened
    assert set(happened) >= {
        "crashes",
        "crashes within a step",
        "restarts",
        "messages lost",
        "messages duplicated",
        "messages late",
        "partitions",
        "one-way partitions",
        "time-outs",
        "requests",
    }


@pytest.mark.slow
def test_without_faults_nothing_goes_wrong() -> None:
    happened = simulate(*made("raft"), seed=1, events=2000, faults=NO_FAULTS).happened
    assert set(happened) == {"messages delivered", "time-outs", "requests", "steps refused"}


def test_chances_are_chances() -> None:
    with pytest.raises(ValueError, match="loss=2: allowed is 0 to 1"):
        Faults(loss=2)


def test_a_schedule_leads_to_the_same_state_without_the_seed() -> None:
    instance, adapter = made("raft")
    run = simulate(instance, adapter, seed=4, events=600)
    replay = ScheduleReplay(instance, adapter)
    for _, step in run.steps:
        assert replay.take(step)
    again = ScheduleReplay(instance, adapter)
    for step in replay.taken:
        assert again.take(step)
    assert replay.taken == [step for _, step in run.steps]
    assert again.session.project() == replay.session.project()


@pytest.mark.slow
def test_what_is_kept_up_is_what_a_projection_shows() -> None:
    """After every step; what an event has not touched is not looked at."""
    instance, adapter = made("raft")
    run = simulate(instance, adapter, seed=3, events=500)
    replay = ScheduleReplay(instance, adapter)
    variables = [v.name for v in instance.ir.variables if v.name not in ("network", "crashes")]
    shown = ProjectedState(replay.session, variables)
    for _, step in run.steps:
        before = {name: plain(value) for name, value in shown.now.items()}
        replay.take(step)
        changes = shown.refresh(replay.session.touched)
        projected = replay.session.project()
        for name in variables:
            assert plain(shown.now[name]) == plain(
                with_placeholders(projected.get(name, IGNORE))
            ), (name, step)
            assert plain(shown.before[name]) == before[name]
        changed = {name for name, _, _ in changes}
        assert changed == {n for n in variables if plain(shown.now[n]) != before[n]}


def plain(value: Any) -> Any:
    """A value that can be compared: sequences as lists, and what is not seen by its name."""
    if value is UNSEEN:
        return "unseen"
    if isinstance(value, list | tuple):
        return [plain(one) for one in value]
    return {k: plain(v) for k, v in value.items()} if isinstance(value, dict) else value


class Fragile(RaftSession):
    """Servers with a mistake that no property speaks of."""

    def observe(self, site: sessions.NodeUnderTest) -> None:
        super().observe(site)
        if site.core.role is raft.RaftRole.LEADER and len(site.core.log) > 2:
            raise IndexError("three entries")


def test_a_core_that_raises_what_it_may_not_is_a_failure() -> None:
    instance, _ = made("raft")
    run = simulate(instance, sessions.InProcess(Fragile), seed=1, events=2000)
    assert run.violated == RAISES
    assert run.raised.startswith("IndexError: three entries (test_simulation.py:")


def test_code_that_is_no_core_is_refused() -> None:
    class Other:
        control = sessions.InProcess.control

        def start(self, parameters: Any, flaws: Any) -> Any:
            raise AssertionError

    with pytest.raises(UsageError, match="needs sans-IO cores"):
        simulate(made("raft")[0], Other(), seed=1, events=10)


def test_what_a_core_changes_in_place_is_seen() -> None:
    """The adapter shows the core's own set."""
    spec = instantiate(Seen, {"nodes": 2})
    judge = InvariantMonitor(spec.ir, spec.universe)
    run = simulate(spec, sessions.InProcess(Direct), seed=1, events=50, watch=judge)
    assert run.violated == "only_others"
    assert len(run.steps) <= 3

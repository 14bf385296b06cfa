"""Real processes that are led along the traces of a model."""

from __future__ import annotations

import asyncio
from contextlib import closing
from itertools import groupby, islice, permutations
from pathlib import Path
from tempfile import mkdtemp
from unittest.mock import Mock

import pytest

from quorate.api.catalog.targets import find_target, with_settings
from quorate.api.running.nodes.stress_guides import with_waypoints
from quorate.checkers.code.stress.links.network import FaultyNetwork
from quorate.checkers.code.stress.run import StressSettings, run
from quorate.checkers.code.stress.schedule import ScheduledFault
from quorate.checkers.code.stress.search import schedule_of
from quorate.checkers.code.stress.steering import ProcessSteering
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.omissions import OmissionKind
from quorate.tests.checkers.code.stress.runs import NODES, events, troubles
from quorate.tests.depth import when_deep

pytestmark = pytest.mark.usefixtures("guide")


def steered(model, *settings):
    Path("led.toml").write_text(f'extends = "store.toml"\nguides = ["{model}"]')
    target = with_settings(find_target("led.toml", None, None), settings, ())
    assert "steered" not in target.rates
    return with_waypoints(target.with_faults({"steered": 9}))


@pytest.mark.slow
def test_each_trace_has_its_turn():
    target = steered("multi-paxos")
    faults = islice(schedule_of(StressSettings(target, 3, Deadline())), len(target.waypoints))
    assert {fault.guide for fault in faults} == set(target.waypoints)


def test_a_cluster_that_no_trace_fits_is_refused():
    with pytest.raises(UsageError, match="nothing to steer by"):
        steered("multi-paxos", "nodes=1")


@pytest.mark.slow
def test_the_crash_of_a_trace_is_in_the_history_and_is_taken_back():
    target = steered("two-phase-commit", "rate=20", "timeout=0.3")
    fault = ScheduledFault(1, "steered", 0, 1, NODES, guide="blocking")
    for seconds in (2, 8, 30):
        found = run(
            StressSettings(target, 0, Deadline(600)), [fault], Path(mkdtemp(dir=".")), seconds
        )
        lines = [event["f"] for event in events(found) if event["process"] == "nemesis"]
        if "steered-crash" in lines:
            break
    assert lines == ["steered", "steered-crash", "end-steered-crash", "end-steered"]
    assert not found.notes


def test_nodes_hear_and_crash_in_the_order_of_the_trace(manual_clock):
    """All nodes send to all without a pause, so whatever is let through shows."""
    target = steered("two-phase-commit")
    seen = []

    async def chatter(link):
        while True:
            await network.wait_while(link, network.is_held)
            if any(map(network.is_held, permutations(NODES, 2))):
                seen.append(link)
            await network.changed.wait()

    with closing(FaultyNetwork()) as network:
        cluster = Mock(target=target, network=network, nodes=dict.fromkeys(NODES, Mock()))
        cluster.begin = lambda fault: seen.append((fault.kind, *fault.nodes))
        cluster.end = lambda fault: seen.append(("end", *fault.nodes))
        for link in permutations(NODES, 2):
            asyncio.run_coroutine_threadsafe(chatter(link), network.loop)
        fault = ScheduledFault(1, "steered", 0, 1, guide="C07-yes-not-forced", seed=2)
        steering = ProcessSteering(Mock(cluster=cluster, successes=int), fault)
        for _ in steering.follow():
            network.run(asyncio.sleep(0))
            manual_clock.advance(0.01)
        steering.end()
        assert not any(map(network.is_held, permutations(NODES, 2)))
    (coordinator, voter), *rest = (step for step, _ in groupby(seen))
    assert rest[:3] == [(voter, coordinator), ("crash", voter), ("end", voter)]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("is_flawed", "timeout"), [(False, 0.3), *when_deep((False, 0.5), (False, 2), (True, 2))]
)
def test_steering_alone_shows_a_stale_cache(is_flawed, timeout):
    store = Path("store.py")
    if not is_flawed:
        store.write_text(store.read_text().replace("None if value else cache.get(key)", "None"))
    setup = StressSettings(
        steered("two-phase-commit", "rate=60", f"timeout={timeout}"), 0, Deadline(600)
    )
    for seconds in (3, 6, 20, 60):
        found = run(setup, schedule_of(setup), Path(mkdtemp(dir=".")), seconds)
        if found.violated or not (is_flawed or found.reason):
            break
    assert troubles(found) == (["violated"] if is_flawed else [])
    assert any(injected.struck for injected in found.injected)
    assert is_flawed or OmissionKind.UNSTEERED_TRACE in {gap.kind for gap in found.gaps}

"""The network contract, stale messages and torn steps, on the example of the documentation."""

from __future__ import annotations

from collections import Counter
from dataclasses import replace

import pytest

from quorate.checkers.code.conformance import ConformanceVerdict, conform
from quorate.harness.adapter import TornStep
from quorate.harness.lockstep.torn_steps import is_covered
from quorate.harness.replay import replay
from quorate.harness.sessions import NetworkGuarantee
from quorate.harness.sessions.torn_steps import MessageSent, RecordWritten, torn_steps_of
from quorate.harness.simulation import NO_FAULTS, RAISES, Faults, simulate
from quorate.harness.simulation.schedules import ScheduleReplay
from quorate.harness.simulation.steps import DeliveryStep, RequestStep, RestartStep
from quorate.harness.simulation.workload import fault_targets
from quorate.language import instantiate
from quorate.language.ir.nodes import Kind
from quorate.language.values.labels import Label
from quorate.runtime.storage import MemoryLog
from quorate.tests.implementations.mistakes.conftest import loaded
from quorate.tests.implementations.mistakes.planted import AGAIN, ANSWER, CORE, WRITES, Mistake
from quorate.traces import Outcome

NUMBERED = Mistake(
    "each request has a number",
    CORE,
    "        stores = (Send(server, Store(self.data))",
    f"{AGAIN}        stores = (Send(server, Store(self.times))",
)
ENDLESS = Mistake("any number of writes, so that runs are long", CORE, "if self.data:", "if False:")
BAD = Faults(loss=0.2, duplicate=0.3, slow=0.3, stale=0.2, crash=5)


def runs(folder, mistake, faults=BAD, flaws=(), **words):
    spec, adapter = loaded(folder, mistake, ENDLESS)
    adapter.session.vocabulary = replace(adapter.session.vocabulary, **words)
    instance = instantiate(spec.Mirror, {"servers": 2}, flaws)
    return [simulate(instance, adapter, seed=seed, events=200, faults=faults) for seed in range(3)]


def arrivals(run):
    steps = (step for _, step in run.steps if isinstance(step, DeliveryStep))
    return [step.message.data for step in steps if step.to == "server1"]


@pytest.mark.slow
@pytest.mark.parametrize("need", [None, *NetworkGuarantee])
def test_the_network_keeps_what_is_needed_and_breaks_the_rest(tmp_path, need):
    done = runs(tmp_path, NUMBERED, needs=(need,) if need else ())
    numbers = [arrivals(run) for run in done]
    happened = sum((run.happened for run in done), Counter())
    if (
        need is not NetworkGuarantee.BOUNDED_DELAY
    ):  # requests are further apart than a quick message takes
        assert all(one == sorted(one) for one in numbers) == (need is NetworkGuarantee.ORDER)
    assert all(len(one) == len(set(one)) for one in numbers) == (need is NetworkGuarantee.NO_COPIES)
    assert (not happened["messages lost"]) == (need is NetworkGuarantee.NO_LOSS)
    assert (not happened["messages late"]) == (need is NetworkGuarantee.BOUNDED_DELAY)


def test_a_stale_message_is_older_than_a_slow_one_can_be(tmp_path):
    done = map(arrivals, runs(tmp_path, NUMBERED, replace(NO_FAULTS, stale=0.4)))
    assert max(max(one[: at + 1]) - n for one in done for at, n in enumerate(one)) > 30


def test_only_sites_crash_that_the_spec_crashes(tmp_path):
    steps = (step for run in runs(tmp_path, NUMBERED) for _, step in run.steps)
    assert {step.site for step in steps if isinstance(step, RestartStep)} == {"server1", "server2"}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("accusation", "flaws", "found"),
    [(ValueError, (), RAISES), (ValueError, ("hasty",), None), (None, (), None)],
)
def test_a_core_may_not_accuse_a_correct_peer(tmp_path, accusation, flaws, found):
    blames = Mistake("blames", CORE, WRITES, f"        raise ValueError('no')\n{WRITES}")
    done = runs(tmp_path, blames, flaws=flaws, accusation=accusation)
    assert {run.violated for run in done} == {found}


def driven(folder, effects, shown=None):
    spec, adapter = loaded(folder, Mistake("effects", CORE, ANSWER, f"return ({effects})"))
    if shown:
        state = adapter.session.state
        adapter.session.state = lambda self: state(self) | shown(self)
    instance = instantiate(spec.Mirror, {"servers": 1})
    return conform(instance, adapter), instance, adapter


SENDS = "Send(event.sender, Stored())"


@pytest.mark.slow
def test_a_message_before_its_write_diverges_also_in_a_replay(tmp_path):
    found, instance, adapter = driven(tmp_path, f"{SENDS}, written")
    (group,) = found.groups
    assert "server1 can crash when it has sent Stored" in group.first.reason
    assert (group.first.fields, len(group.trace)) == (("on_disk",), 3)
    again = replay(
        group.trace, instance.reference(), adapter, ir=instance.ir, universe=instance.universe
    )
    assert (again.outcome, again.reason) == (Outcome.UNEXPECTED_EFFECT, group.first.reason)


@pytest.mark.slow
def test_a_record_that_changes_nothing_may_come_late(tmp_path):
    found, _, _ = driven(tmp_path, f"written, {SENDS}, written")
    assert (found.agreement, found.faults.crashes > 0) == (ConformanceVerdict.CONFORMS, True)


@pytest.mark.slow
def test_a_state_between_two_records_has_to_be_one_of_the_spec(tmp_path):
    def shown(session):  # the data are erased, and then written
        return {"on_disk": session.each(lambda site: any(e for _, e in site.log.durable()[-1:]))}

    found, _, _ = driven(tmp_path, f"Append(b'', True), written, {SENDS}", shown)
    assert "has written part of the step" in found.groups[0].first.reason


@pytest.mark.slow
@pytest.mark.parametrize(("asked_for", "overlooked"), [(int, ("str",)), (str, ())])
def test_effects_that_nobody_looks_at_are_named(tmp_path, asked_for, overlooked):
    def shown(session):
        session.sites["server1"].past(asked_for)
        return {}

    found = driven(tmp_path, f"written, {SENDS}, 'done'", shown)[0]
    assert found.comparison.unchecked_effects == overlooked


def test_a_state_between_two_records_may_be_one_that_the_spec_has():
    tear = TornStep("site", "second", (), {"kept": 1}, ({"kept": 0},), ({"kept": 2},))
    assert is_covered(tear, [{"kept": 0}, {"kept": 1}])
    assert not is_covered(tear, [{"kept": 0}, {"kept": 2}])


@pytest.mark.parametrize("forced", [False, True])
def test_a_message_may_leave_before_a_record_that_is_not_forced(forced):
    log = MemoryLog()
    log.append("key", b"older", forced=False)
    done = [MessageSent("message"), RecordWritten("newer", log.copy())]
    log.append("key", b"newer", forced=forced)
    found = torn_steps_of("site", done, log, lambda left: {"kept": len(left.durable())})
    assert [is_covered(one, ()) for one in found] == [not forced] * 2


def test_a_stale_message_may_arrive_just_as_a_newer_one_is_sent(tmp_path):
    run = runs(tmp_path, NUMBERED, replace(NO_FAULTS, stale=0.4))[0]
    asked = {at for at, step in run.steps if isinstance(step, RequestStep)}
    assert sum(at in asked for at, step in run.steps if isinstance(step, DeliveryStep)) > 8


def test_a_run_settles_though_every_message_was_lost(tmp_path):
    spec, adapter = loaded(tmp_path)
    instance = instantiate(spec.Mirror, {"servers": 1})
    run = simulate(instance, adapter, seed=0, events=5, faults=Faults(loss=1), settle=True)
    assert (run.violated, len(run.steps) > run.fault_free_from) == (None, True)


@pytest.mark.parametrize("needs", [(), (NetworkGuarantee.ORDER,)])
def test_shrinking_reorders_only_if_the_contract_allows(tmp_path, needs):
    spec, adapter = loaded(tmp_path, NUMBERED, ENDLESS)
    adapter.session.vocabulary = replace(adapter.session.vocabulary, needs=needs)
    again = ScheduleReplay(instantiate(spec.Mirror, {"servers": 1}), adapter)
    for _ in range(2):
        again.take(RequestStep(Label("write", Kind.REQUEST)))
    older, newer = again.letters
    assert [again.take(DeliveryStep(*one)) for one in (newer, older)] == [True, not needs]


def test_a_crash_that_names_no_node_may_strike_any_site(tmp_path):
    spec, adapter = loaded(tmp_path)
    instance = instantiate(spec.Mirror, {"servers": 2})
    ir = replace(instance.ir, actions=[replace(one, parameters=()) for one in instance.ir.actions])
    words = replace(adapter.session.vocabulary, others=())
    assert fault_targets(Kind.CRASH, ir, instance.universe, words) == {"server1", "server2"}

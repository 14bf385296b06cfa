"""Correct code in other styles raises no alarm, and mistakes that hide behind a style are found."""

from __future__ import annotations

from dataclasses import replace

import pytest

from quorate.checkers.code.conformance import ConformanceVerdict, conform
from quorate.checkers.code.simulation import InvariantMonitor
from quorate.harness.sessions import NetworkGuarantee
from quorate.harness.simulation import NO_FAULTS, RAISES, SETTLES, Faults, simulate
from quorate.harness.simulation.steps import DeliveryStep
from quorate.language import UsageError, instantiate
from quorate.tests.implementations.mistakes.conftest import loaded
from quorate.tests.implementations.mistakes.planted import (
    ADAPTER,
    ANSWER,
    CORE,
    COUNTS,
    DISK,
    RECOVERS,
    WRITES,
    Mistake,
)

SENDS = "Send(event.sender, Stored())"
REST = "return tuple(effect for effect in effects if not isinstance(effect, Append))"
BEGINS = 'self.feed("client", core.Begin(b"x", self.names))'
REFUSES = "raise ValueError('begun')"


def core(right, wrong):
    return Mistake("", CORE, right, wrong)


def adapter(right, wrong):
    return Mistake("", ADAPTER, right, wrong)


def method(text):
    return adapter("    def create", f"    {text}\n\n    def create")


def built(folder, *changes):
    spec, made = loaded(folder, *changes)
    return instantiate(spec.Mirror, {"servers": 1}), made


def runs(instance, made, faults=None, seeds=4):
    judge = InvariantMonitor(instance.ir, instance.universe)
    return [
        simulate(instance, made, seed=seed, events=60, faults=faults, watch=judge, settle=True)
        for seed in range(seeds)
    ]


RIGHT = {
    "handle is a generator": [core(ANSWER, ANSWER.replace("return", "yield from"))],
    "persist is a generator": [core(REST, REST.replace("return", "yield from"))],
    "persist gives the records back": [
        core(REST, "return effects"),
        core(ANSWER, f"return (Append(b'', False), written, {SENDS})"),
    ],
    "a server empties the message": [
        core("Store(self.data)", "Store([self.data])"),
        core("event.message.data,", "event.message.data.pop(),"),
    ],
    "the client reuses a buffer": [
        core("Store(self.data)", "Store(self.buffer)"),
        core("        stores = ", "        self.buffer = [self.data]\n        stores = "),
        core(COUNTS, f"{COUNTS}; self.buffer.clear()"),
        core("event.message.data,", "event.message.data[0],"),
    ],
}


@pytest.mark.slow
@pytest.mark.parametrize("style", RIGHT)
def test_correct_code_passes_in_any_style(tmp_path, style):
    instance, made = built(tmp_path, *RIGHT[style])
    assert conform(instance, made).agreement is ConformanceVerdict.CONFORMS
    assert not any(run.violated for run in runs(instance, made, Faults(duplicate=0.5)))


TORN = {
    "recovery finishes the write": [
        core(ANSWER, f"return (Append(b'intent', True), {SENDS}, written)"),
        adapter(DISK, "('data', b'x') in site.log.durable()"),
        adapter(RECOVERS, RECOVERS[:-2] + "[core.Append(b'x', True)][: len(log.durable())]"),
    ],
    "the adapter counts restarts": [
        core(ANSWER, f"return (written, written, {SENDS})"),
        method("restarts = 0"),
        adapter(RECOVERS, f"self.restarts += 1\n        {RECOVERS}"),
        adapter('"safe":', '"crashes": self.restarts + (not self.sites["server1"].up), "safe":'),
    ],
}


@pytest.mark.slow
@pytest.mark.parametrize("style", TORN)
def test_a_crash_within_a_step_is_no_false_alarm(tmp_path, style):
    found = conform(*built(tmp_path, *TORN[style]))
    assert (found.agreement, found.faults.crashes > 0) == (ConformanceVerdict.CONFORMS, True)


def test_a_late_write_is_found_though_persist_gives_it_back(tmp_path):
    late = core(ANSWER, f"return ({SENDS}, written)")
    found = conform(*built(tmp_path, late, core(REST, "return effects")))
    assert found.agreement is ConformanceVerdict.DIVERGED


HANDLE = f"def handle(self, event):\n{WRITES}"
MISUSED = {
    "Server.handle is a coroutine": [core(HANDLE, f"async {HANDLE}")],
    "write is a coroutine": [adapter(BEGINS, "self.write()"), method("async def write(self): ...")],
    "is a generator": [adapter(BEGINS, f"({BEGINS} for _ in 'x')")],
    "has no step 'flush_all'": [adapter("actions={", "actions={'flush_all': 1, ")],
    "OSError: busy": [method("def close(self): raise OSError('busy')")],
}


@pytest.mark.slow
@pytest.mark.parametrize("reason", MISUSED)
def test_misuse_is_an_error_and_no_verdict(tmp_path, reason):
    instance, made = built(tmp_path, *MISUSED[reason])
    found = conform(instance, made)
    assert found.agreement is ConformanceVerdict.ERROR
    assert reason in found.groups[0].first.reason
    with pytest.raises(UsageError, match=reason):
        runs(instance, made)


def two_events(first):
    """A write is two events, and the client refuses only the second."""
    return (
        adapter(BEGINS, f"(self.feed('client', 'first'), {BEGINS})"),
        core("match event:\n", f"match event:\n            case 'first': {first}; return ()\n"),
    )


@pytest.mark.slow
def test_a_refusal_of_a_later_event_may_change_nothing_either(tmp_path):
    spoils = core(REFUSES, f"self.safe.clear(); {REFUSES}")
    found = conform(*built(tmp_path, *two_events("pass"), spoils), beyond=True)
    assert found.groups[0].first.reason == "it refuses write(), and changes safe all the same"


@pytest.mark.slow
def test_a_step_that_ends_halfway_does_not_count_as_refused(tmp_path):
    found = conform(*built(tmp_path, *two_events("self.safe.clear()")), beyond=True)
    assert found.agreement is ConformanceVerdict.CONFORMS
    assert list(found.forbidden.halfway) == ["write"]
    assert (
        found.forbidden.halfway["write"] + sum(found.forbidden.refused.values())
        == found.forbidden.attempts
    )


def test_simulation_judges_the_state_after_a_refusal(tmp_path):
    spoils = core("if self.data:", "if not self.safe.update(servers):")
    assert runs(*built(tmp_path, spoils), NO_FAULTS, 1)[0].violated == "safe_is_on_disk"


@pytest.mark.slow
@pytest.mark.parametrize(
    "broken",
    [adapter(RECOVERS, "int('garbled')"), core("log.append(", "int('garbled') or log.append(")],
    ids=["recovery", "writing"],
)
def test_a_value_error_outside_handle_is_no_refusal(tmp_path, broken):
    assert runs(*built(tmp_path, broken), replace(NO_FAULTS, crash=5), 1)[0].violated == RAISES


def test_a_site_whose_restart_is_refused_stays_down(tmp_path):
    instance, made = built(tmp_path, adapter("def recover", "def unused"))
    (run,) = runs(instance, made, replace(NO_FAULTS, crash=1000, loss=1), 1)
    assert (run.violated, run.unsettled.endswith("(down for good: server1)")) == (SETTLES, True)


def test_a_refused_restart_is_no_open_work(tmp_path):
    nothing_open = adapter('"a write is not safe"', '""')
    instance, made = built(tmp_path, adapter("def recover", "def unused"), nothing_open)
    faults = replace(NO_FAULTS, crash=1000)
    ends = [
        simulate(instance, made, seed=0, events=n, faults=faults, settle=True) for n in range(9)
    ]
    assert ends[-1].happened["crashes"]
    assert not any(run.violated for run in ends)


def test_work_that_takes_longer_than_the_next_request_settles(tmp_path):
    instance, made = built(
        tmp_path,
        core("if self.data:", "if False:"),
        core("data, set(servers)", "data, set(servers); return [SetTimer('retry')]"),
        adapter("core.TimedOut)", "core.TimedOut, lasts={'retry': 500})"),
    )
    assert runs(instance, made, NO_FAULTS, 1)[0].violated is None


def test_a_copy_keeps_the_bound_on_delay(tmp_path):
    instance, made = built(tmp_path)
    made.session.vocabulary = replace(
        made.session.vocabulary, needs=(NetworkGuarantee.BOUNDED_DELAY,)
    )
    run = runs(instance, made, replace(NO_FAULTS, duplicate=0.95), 2)[1]
    times = [
        at for at, step in run.steps if isinstance(step, DeliveryStep) and step.to == "server1"
    ]
    assert len(times) > 1
    assert max(times) <= run.steps[0][0] + 10

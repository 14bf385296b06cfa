"""The built-in cores keep their own field names, and drivers see the contract's classes."""

import pickle
from dataclasses import asdict, replace
from importlib import import_module

import pytest

from quorate.harness import sessions
from quorate.harness.evidence.modules import implementation_modules
from quorate.harness.simulation import Faults, simulate
from quorate.harness.simulation.steps import ClockStep, TimeoutStep
from quorate.implementations import paxos, three_phase_commit, two_phase_commit
from quorate.language import Nodes, Spec, UsageError, instantiate, timeout
from quorate.runtime import contract


@pytest.mark.parametrize(
    ("package", "fields"),
    [
        (paxos, {"instance": "t", "wait": paxos.TimerKind.CHOICE}),
        (two_phase_commit, {"transaction": "t", "wait": two_phase_commit.TimerKind.VOTES}),
        (three_phase_commit, {"transaction": "t"}),
    ],
)
def test_a_timer_has_both_names_for_its_key(package, fields):
    effect = pickle.loads(pickle.dumps(package.SetTimer(**fields)))
    assert (asdict(effect), effect.__match_args__, effect.timer) == (fields, tuple(fields), "t")
    assert isinstance(effect, contract.SetTimer)
    assert isinstance(effect, package.Effect)


@pytest.mark.parametrize(
    ("options", "flaws"),
    [
        (paxos.PaxosOptions, paxos.PaxosFlaw),
        (two_phase_commit.TwoPhaseOptions, two_phase_commit.TwoPhaseFlaw),
    ],
)
def test_options_without_their_flaws_are_the_plain_ones(options, flaws):
    flawed = options(flaws=frozenset(flaws))
    assert replace(flawed, flaws=frozenset()) == options()


def test_mutation_covers_core_and_adapter_but_not_flaws_or_the_contract():
    package = three_phase_commit.__name__
    import_module(f"{package}.adapters.quorum")
    modules = implementation_modules(import_module(f"{package}.adapters.system"))
    parts = ["adapters.system", "coordinator", "messages", "participant", "records", "termination"]
    assert modules == (package, *(f"{package}.{part}" for part in parts))


class Alarm(Spec):
    nodes: Nodes
    rung: bool = False

    @timeout
    def ring(self) -> None:
        self.rung = True


def run(*effects, nodes=1, events=3, **words):
    class Core:
        def handle(self, event):
            return () if isinstance(event, contract.Clock) else effects

    class Session(sessions.CoreSession):
        vocabulary = sessions.Vocabulary(spec=Alarm, begin="start", **words)

        def create(self, name):
            return Core()

    return simulate(
        instantiate(Alarm, {"nodes": nodes}),
        sessions.InProcess(Session),
        seed=0,
        events=events,
        faults=Faults(skew=0.3),
    )


def test_time_outs_are_reported_as_never_taken_unless_a_core_sets_a_timer():
    assert run().never == {"ring"}
    timed = run(contract.SetTimer("bell"))
    assert (timed.never, timed.happened["time-outs"]) == (set(), 3)


def test_slow_and_fast_sites_read_their_clocks_before_each_event():
    steps = run(contract.SetTimer("bell"), nodes=3, events=100, clock=contract.Clock).steps
    assert [type(step) for _, step in steps] == 50 * [ClockStep, TimeoutStep]


def test_records_are_not_dropped_for_lack_of_a_codec():
    with pytest.raises(UsageError, match="needs `persist`"):
        run(contract.Persist("record"))

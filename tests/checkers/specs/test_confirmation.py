"""Confirmation of the runs that engines find."""

from quorate.checkers.specs.confirmation import ReferenceRun, TraceConfirmer
from quorate.language import Spec, action, instantiate


class Counter(Spec):
    t: int = 0

    @action
    def tick(self) -> None:
        self.t += 1


def test_the_work_for_a_run_is_linear_in_its_length(monkeypatch) -> None:
    copied = []
    initialize = ReferenceRun.__init__

    def counted(run, states, *labels):
        copied.append(len(states))
        initialize(run, states, *labels)

    monkeypatch.setattr(ReferenceRun, "__init__", counted)
    states = tuple((t,) for t in range(100))
    run = TraceConfirmer(instantiate(Counter), "test", ()).run(states)
    assert (run.states, len(run.labels)) == (states, 99)
    assert sum(copied) <= 2 * len(states)

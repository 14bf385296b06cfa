"""The allowances for other designs hide none of Raft's known mistakes."""

import pytest

from quorate.api.running.nodes import guides_of
from quorate.checkers.code.nodes.claims import as_argument
from quorate.language.base.kinds import Kind
from quorate.tests.checkers.code.nodes.claims.reporting import FOLLOWER, Reporter, instance_of

REPORTED = *FOLLOWER, "match_index", "next_index"


def broken_by(trace):
    """The claims that break when servers report the states of a trace as JSON."""
    cluster = Reporter(instance_of("raft", servers=trace.meta.parameters["servers"], values=1))
    broken = set()
    for values, label in zip(trace.states, (None, *trace.labels), strict=True):
        state = dict(zip(trace.variables, values, strict=True))
        for host, (server, is_up) in enumerate(state["up"].items(), 1):
            if is_up:
                share = {name: as_argument(state[name][server]) for name in REPORTED}
                broken.update(cluster.report(host, **share))
            elif label.kind is Kind.CRASH:
                cluster.crash(host)
                share = {name: as_argument(state[name][server]) for name in REPORTED}
                broken.update(cluster.start(host, **share), cluster.crash(host))
    cluster.faults_end()
    return broken | {cluster.overdue()}


@pytest.mark.slow
def test_each_stored_counterexample_breaks_its_claim_in_reports():
    traces = guides_of("raft", searches=False)
    flawed = {name: trace for name, trace in traces.items() if trace.meta.flaws}
    del flawed["R13-term-bump-keeps-vote-no-leader"]  # It breaks only a claim of progress.
    assert len(flawed) >= 26
    assert [
        name for name, trace in flawed.items() if trace.meta.property not in broken_by(trace)
    ] == []

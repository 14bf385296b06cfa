"""Raft's options add no states when off, and refuse useless bounds when on."""

from __future__ import annotations

import pytest

from quorate.api.catalog import registry
from quorate.api.running.instances import build
from quorate.language import UsageError
from quorate.language.base.failures import ActionDisabled
from quorate.models.raft.reads import RaftReads, ReadMode
from quorate.traces import Setting

LAYERS = (
    "raft-prevote",
    "raft-membership",
    "raft-snapshots",
    "raft-reads",
    "raft-sessions",
    "raft-transfer",
    "raft-full",
)
RAFT = {entry.name: entry for entry in registry.find("raft").instances}


@pytest.mark.parametrize("layer", LAYERS)
def test_off_an_option_costs_no_state(layer: str) -> None:
    # The instances themselves are run with all manifests; here, that their figures are Raft's.
    same = [
        (entry, RAFT[entry.name])
        for entry in registry.find(layer).instances
        if entry.name in RAFT and entry.parameters == RAFT[entry.name].parameters
    ]
    assert len(same) == 2
    for entry, base in same:
        ours = (entry.distinct, entry.generated, entry.depth)
        assert ours == (base.distinct, base.generated, base.depth)


ON: dict[str, dict[str, Setting]] = {
    "raft-prevote": {"pre_vote": True, "max_pre_votes": 2},
    "raft-membership": {"membership": "joint", "values": 2},
    "raft-snapshots": {"max_compacted": 1, "max_transfers": 1},
    "raft-sessions": {"max_executions": 2},
    "raft-reads": {"reads": "read_index", "max_calls": 1, "max_reads": 1},
    "a lease": {
        "reads": "lease",
        "max_calls": 1,
        "election_timeout": 2,
        "clock_drift": 1,
        "max_time": 1,
    },
}
"""Each option switched on, with what it needs."""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("option", "given", "complaint"),
    [
        ("raft-prevote", {"max_pre_votes": 0}, "PreVote needs max_pre_votes above 0"),
        ("raft-membership", {"newcomers": 3}, "Changes of members need fewer newcomers"),
        ("raft-membership", {"values": 1}, "Changes of members need two servers, two values"),
        ("raft-membership", {"servers": 1}, "Changes of members need two servers, two values"),
        ("raft-membership", {"max_log": 0}, "Changes of members need two servers, two values"),
        ("raft-membership", {"max_applied": 1, "membership": "NONE"}, "Applying configurations"),
        ("raft-snapshots", {"max_log": 0}, "Snapshots need max_log above 0"),
        ("raft-snapshots", {"max_compacted": 0}, "Compacted entries are sent as snapshots"),
        ("raft-snapshots", {"max_transfers": 0}, "Compacted entries are sent as snapshots"),
        ("raft-sessions", {"max_log": 0}, "Sessions need max_log above 1"),
        ("raft-sessions", {"max_log": 1}, "Sessions need max_log above 1"),
        ("raft-sessions", {"max_executions": 1}, "A bound of 1 would hide a command"),
        ("raft-reads", {"max_calls": 0}, "Reads need max_calls above 0"),
        ("raft-reads", {"max_log": 0}, "Reads need max_calls above 0"),
        ("raft-reads", {"max_reads": 0}, "ReadIndex needs max_reads above 0"),
        ("a lease", {"max_calls": 0}, "Reads need max_calls above 0"),
        ("a lease", {"election_timeout": 0}, "A lease needs election_timeout above clock_drift"),
        ("a lease", {"election_timeout": 1}, "A lease needs election_timeout above clock_drift"),
        ("a lease", {"max_time": 0}, "A lease needs max_time above 0"),
    ],
)
def test_an_option_that_is_on_and_could_do_nothing_is_refused(
    option: str, given: dict[str, Setting], complaint: str
) -> None:
    """Both the layer and raft-full refuse it."""
    layer = "raft-reads" if option == "a lease" else option
    parameters = {"servers": 3, "values": 1, **ON[option]}
    for model in (registry.find(layer), registry.find("raft-full")):
        with pytest.raises(UsageError) as caught:
            build(model, parameters | given, ())
        assert f": {complaint}" in str(caught.value)
        name, *_ = given
        assert f"{name} = {given[name]}" in str(caught.value)


def test_time_passes_for_leases_only() -> None:
    """Off, or with ReadIndex, `max_time` costs no state: no clock is looked at."""
    lease = {"max_calls": 1, "max_reads": 1, "election_timeout": 2, "max_time": 2}
    RaftReads(servers=2, values=1, reads=ReadMode.LEASE, **lease).tick(None)
    for reads in (ReadMode.NONE, ReadMode.READ_INDEX):
        with pytest.raises(ActionDisabled):
            RaftReads(servers=2, values=1, reads=reads, **lease).tick(None)

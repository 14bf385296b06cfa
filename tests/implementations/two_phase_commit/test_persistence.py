"""Records on disk: stored form, damage, and a coordinator killed for real."""

from __future__ import annotations

from pathlib import Path

import pytest

from quorate.implementations.two_phase_commit import (
    Coordinator,
    DamagedRecordError,
    Decided,
    Decision,
    DecisionRecord,
    Send,
    decode,
    encode,
    load,
)
from quorate.tests.runtime.storage.crashes import killed_after


def test_the_durable_form_stays_readable() -> None:
    """Logs outlive versions: this text must be decoded for ever."""
    entry = b'{"decision":"commit","participants":["p1"],"record":"decision","transaction":"t"}'
    assert decode(entry) == DecisionRecord("t", Decision.COMMIT, ("p1",))
    assert encode(decode(entry)) == entry


@pytest.mark.parametrize(
    "entry",
    [
        b'{"record":"end"}',
        b'{"record":"end","transaction":7}',
        b'{"record":"end","transaction":"t","more":1}',
        b'{"record":"start","transaction":"t","participants":"p1"}',
        b'{"record":"start","transaction":"t","participants":[1]}',
        b'{"record":"decision","transaction":"t","decision":"perhaps","participants":[]}',
    ],
)
def test_a_damaged_entry_is_refused(entry: bytes) -> None:
    with pytest.raises(DamagedRecordError, match="not a record"):
        decode(entry)


COMMITS = """
from quorate.implementations.two_phase_commit import *
core = Coordinator()
for name in ("decided", "undecided"):
    persist(core.handle(Request(name, ("p1",))), log)
core.handle(Received("p1", VoteReply("decided", Vote.YES)))
persist(core.handle(Decide("decided")), log)
"""


def test_a_coordinator_killed_with_sigkill_recovers_what_it_promised(tmp_path: Path) -> None:
    with killed_after(COMMITS, tmp_path) as log:
        core, effects = Coordinator.recover(load(log))
        assert Decided("decided", Decision.COMMIT) in effects
        assert Decided("undecided", Decision.ABORT) in effects
        assert len([effect for effect in effects if isinstance(effect, Send)]) == 2
        assert set(core.transactions) == {"decided", "undecided"}

"""The persistence that the cores share, on every kind of record of each."""

from unittest.mock import Mock

import pytest

from quorate.implementations import multi_paxos, paxos, three_phase_commit, two_phase_commit
from quorate.implementations.three_phase_commit import quorum_messages
from quorate.runtime.contract import DamagedRecordError, Persist, Send
from quorate.runtime.storage import MemoryLog
from quorate.tests.runtime.storage.test_version_1 import BALLOT, RECORDS

JSON = [paxos, multi_paxos, two_phase_commit]
KEPT = dict(RECORDS.values())
MORE = {
    paxos: (
        paxos.AcceptorRecord("ü", BALLOT, None),
        paxos.AcceptorRecord("x", None, paxos.Vote(BALLOT, "v")),
    ),
    multi_paxos: (multi_paxos.ChosenRecord(3, multi_paxos.Noop()),),
    two_phase_commit: (two_phase_commit.EndRecord("ü"),),
}


@pytest.mark.slow
@pytest.mark.parametrize("forced", [False, True])
@pytest.mark.parametrize("package", [*JSON, three_phase_commit, quorum_messages])
def test_records_come_back_after_at_most_one_force(package, forced):
    records = KEPT[package.load] + MORE.get(package, ())
    log = Mock(wraps=MemoryLog())
    effects = [one for record in records for one in (Persist(record, forced), Send("a", record))]
    sends = tuple(effects[1::2])
    assert package.persist(effects, log) == sends
    assert package.persist(sends, log) == sends
    assert (log.force.call_count, len(log.durable())) == ((1, len(records)) if forced else (0, 0))
    assert not any(call.kwargs["forced"] for call in log.append.call_args_list)
    assert package.load(log) == records


@pytest.mark.slow
@pytest.mark.parametrize("entry", [b"", b"\xff", b"[]", b"{}", b'{"record":"maybe"}'])
@pytest.mark.parametrize("package", JSON)
def test_an_entry_of_no_known_kind_is_refused(package, entry):
    with pytest.raises(DamagedRecordError, match="not a record"):
        package.decode(entry)

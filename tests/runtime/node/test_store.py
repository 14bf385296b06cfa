"""The key-value state machine."""

import pytest

from quorate.runtime.contract import DamagedRecordError
from quorate.runtime.node.flaws import store_with
from quorate.runtime.node.store import KeyValueStore, OperationBatch, OperationKind, StoreOperation

OPEN = StoreOperation(OperationKind.OPEN_SESSION)
OK = 200, b'{"ok":true}\n'


def run(store, *operations, sessions=2, size=1000):
    return store.apply(
        OperationBatch.decode(OperationBatch(1, sessions, size, list(operations)).encode())
    )


def claim(session, sequence):
    return StoreOperation(OperationKind.COMPARE_AND_SET, "k", b"1", b"null", session, sequence)


def restored(store):
    copy = KeyValueStore()
    copy.restore(store.snapshot())
    assert vars(copy).items() <= vars(store).items()
    return copy


def test_a_retry_gets_the_first_result_even_after_a_snapshot():
    store = KeyValueStore()
    assert run(store, OPEN, claim(1, 1), claim(1, 1))[1:] == [OK, OK]
    again, new, old = run(restored(store), claim(1, 1), claim(1, 2), claim(1, 1))
    assert (again, new, old[0]) == (OK, (200, b'{"ok":false,"value":1}\n'), 409)


@pytest.mark.parametrize("flaw", ["no_client_dedup", "snapshot_without_sessions"])
def test_with_a_flaw_it_is_executed_again(flaw):
    store = store_with([flaw])
    run(store, OPEN, claim(1, 1))
    store.snapshot()
    assert run(store, claim(1, 1)) != [OK]


def test_the_session_used_longest_ago_expires_and_its_number_is_not_reused():
    store = KeyValueStore()
    run(store, OPEN, OPEN, claim(1, 1), OPEN)
    store = restored(store)
    assert [status for status, _ in run(store, claim(1, 1), claim(2, 1))] == [200, 410]
    assert run(store, OPEN) == [(200, b'{"session":4}\n')]


def test_a_full_store_takes_only_writes_that_do_not_grow_it():
    store = KeyValueStore()
    big = b"1" * 800
    puts = [("a", big), ("b", big), ("a", b"null"), ("b", big)]
    results = run(store, *(StoreOperation(OperationKind.PUT, *one) for one in puts))
    assert [status for status, _ in results] == [200, 413, 200, 200]
    assert restored(store).values == {"b": big}


def test_remembered_results_cannot_outgrow_the_store():
    store = KeyValueStore()
    run(store, StoreOperation(OperationKind.PUT, "k", b"2" * 800))
    for session in range(1, 20):
        run(store, OPEN, claim(session, 1), sessions=100)
        assert store.size <= 2000


def test_a_later_version_is_not_skipped():
    with pytest.raises(DamagedRecordError, match="version 1"):
        OperationBatch.decode(b"\xc1kv\x02\x90")
    assert OperationBatch.decode(b"another application's").operations == []

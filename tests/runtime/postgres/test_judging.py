"""The verdicts on transactions: of `resolve`, of the log map, and of the workload."""

import json
from itertools import product
from types import SimpleNamespace

import msgspec
import pytest

from quorate.integrations.postgres.stress import TOTAL, TransferWorkload
from quorate.runtime.postgres.records import CommitStage, LogIdentity, TransactionName
from quorate.runtime.postgres.resolve import InDoubtOutcome, TransactionLog, judge
from quorate.tests.cli.conftest import quorate

__all__ = ["quorate"]

GID = "quorate:aaaaaaaa:0123456789abcdef:cccccccc:aaaaaaaa.bbbbbbbb"
NAME = TransactionName.of_gid(GID)
B, P, C, A = CommitStage
MISSING = "missing"

# The stages of coordinator and participants at which three-phase commit can crash with a prepared
# transaction in the first database, and the outcomes that can then still come about.
WORLDS = {
    **{(B, *votes): {"abort"} for votes in product((None, P, A), repeat=2)},
    **{(A, *votes): {"abort"} for votes in product((None, P, A), repeat=2)},
    **{(C, *votes): {"commit"} for votes in product((P, C), repeat=2)},
    (P, P, P): {"commit", "abort"},
    (P, P, C): {"commit"},
    (P, A, P): {"abort"},
}


def logs_of(stages):
    return {
        log: TransactionLog(
            LogIdentity(log, f"n{log[0]}", "", "", ""), {"": {str(NAME): stage} if stage else {}}
        )
        for log, stage in zip((NAME.coordinator, *NAME.participants), stages, strict=True)
        if stage != MISSING
    }


def test_stored_names_and_identities_are_read():
    assert NAME.gid("aaaaaaaa") == GID
    assert TransactionName.of_gid("quorate") is TransactionName.of_gid(f"{GID}'") is None
    kept = b"""{"log": "aaaaaaaa", "node": "n1", "protocol": "two-phase-commit", "version": 1,
        "variant": "presumption=nothing", "coordinator": "coordinator", "database": "7/5"}"""
    assert msgspec.json.decode(kept, type=LogIdentity).database == "7/5"


@pytest.mark.parametrize("given", list(product((True, False), repeat=3)))
def test_an_outcome_is_given_exactly_if_all_worlds_that_fit_the_logs_have_it(given):
    def seen(world):
        return tuple(one if has else MISSING for one, has in zip(world, given, strict=True))

    for world in WORLDS:
        possible = set().union(*(WORLDS[one] for one in WORLDS if seen(one) == seen(world)))
        expected = possible.pop() if len(possible) == 1 else "in doubt"
        assert judge(NAME, logs_of(seen(world)))[0].value == expected, world


def test_the_empty_log_of_a_replaced_node_says_nothing():
    new = TransactionLog(LogIdentity("dddddddd", "nc", "", "", ""), {})
    assert judge(NAME, {"dddddddd": new, **logs_of((MISSING, P, P))})[0] is InDoubtOutcome.IN_DOUBT


def test_logs_that_disagree_decide_nothing():
    assert judge(NAME, logs_of((C, P, A)))[0] is InDoubtOutcome.CONTRADICTION


@pytest.mark.parametrize("words", [["--database", "password=secret x"], ["--data", "nowhere"]])
def test_bad_input_gets_one_line(quorate, words):
    ran = quorate("resolve", *words, "--database", "no address")
    assert (ran.status, ran.err.count("\n"), "secret" in ran.err) == (2, 1, False)


@pytest.mark.parametrize(
    ("story", "status"),
    [
        ("Begun0 Prepared1 Prepared2 Committed0 Committed1 Committed1 Forget1 Aborted1", 0),
        ("Prepared1 Committed0", 1),
        ("Prepared1 Prepared2 Committed1 Aborted2", 1),
    ],
)
def test_each_transaction_is_validated_by_itself(quorate, tmp_path, story, status):
    steps = [("other:c:a", "Aborted1"), *((str(NAME), one) for one in story.split())]
    lines = (
        {"event": x[:-1], "participant": int(x[-1]), "node": x[-1], "transaction": name, "time": at}
        for at, (name, x) in enumerate(steps)
    )
    (tmp_path / "log").write_text("".join(f"{json.dumps(one)}\n" for one in lines))
    words = "--model", "transaction-commit", "--map", "served"
    assert quorate("validate", tmp_path / "log", *words).status == status


@pytest.mark.parametrize(
    ("first", "second", "complaint"),
    [
        ((0, 0, [1]), (TOTAL, 0, [1]), None),
        ((0, 0, [1, 3]), (TOTAL, 0, [1, 3]), None),
        ((1, 0, [1]), (TOTAL, 0, [1]), "which is not"),
        ((0, 0, [1, 3]), (TOTAL, 0, [1]), "one database only"),
        ((0, 0, [1, 2]), (TOTAL, 0, [1, 2]), "was refused"),
        ((0, 0, []), (TOTAL, 0, []), "is missing"),
        ((0, 1, [1]), (TOTAL, 0, [1]), "still prepared"),
    ],
)
def test_the_audit_finds_each_kind_of_damage(first, second, complaint):
    transfers = [
        SimpleNamespace(f="transfer", value=(number,), outcome=outcome, answered=number)
        for number, outcome in enumerate(("ok", "fail", "info"), 1)
    ]
    audit = SimpleNamespace(call=9, result=(first, second))
    found = list(TransferWorkload().unsettled(transfers, {"n1": [audit]}))
    assert [complaint in one for one in found] == [True] * bool(complaint)

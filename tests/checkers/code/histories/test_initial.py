"""A violation names `--initial` if, and only if, another first value explains its reads."""

import pytest

from quorate.tests.checkers.code.histories.engine import check_history
from quorate.tests.checkers.code.histories.isolation.test_anomalies import history


def in_turn(*operations):
    return [
        {"process": 0, "type": kind, "f": f, "key": "k", "value": value}
        for f, given, answer in operations
        for kind, value in (("invoke", given), ("ok", answer))
    ]


@pytest.mark.slow
@pytest.mark.parametrize("sequential", [False, True])
@pytest.mark.parametrize(
    ("model", "operations", "option"),
    [
        ("register", [("read", None, 0), ("write", 0, 0)], "0"),
        ("register", [("read", None, False)], "false"),
        ("register", [("write", 1, 1), ("read", None, 0)], None),
        ("cas-register", [("cas", [3, 4], True), ("read", None, 4)], "3"),
        ("key-value", [("append", "b", "b"), ("get", None, "ab")], "'\"a\"'"),
        ("key-value", [("append", 2, 2), ("get", None, [1, 2])], "'[1]'"),
        ("counter", [("add", 2, 2), ("add-and-get", 1, 103)], "100"),
        ("counter", [("read", None, 0), ("read", None, 5)], None),
        ("queue", [("dequeue", None, 0)], None),
    ],
)
def test_the_first_value_of_an_object(model, operations, option, sequential):
    found = check_history(in_turn(*operations), model, sequential=sequential)
    assert not found
    assert f"with --initial {option}, the verdict" in str(found) if option else not found.hint


@pytest.mark.parametrize(
    ("text", "initial", "hint"),
    [
        ("rx0 wx1 | rx1 ry0", None, "with --initial 0, the verdict is: serializable"),
        ("rx wx1 | rx1", 0, "without --initial, the verdict is: serializable"),
        (
            "rx0 wx1 | rx0 wx2",
            None,
            "with --initial 0, more of the reads are explained, but a violation remains",
        ),
        ("rx0 ry", None, None),
    ],
)
def test_the_first_value_of_registers_in_transactions(text, initial, hint):
    found = check_history(history(text), isolation="serializable", initial=initial)
    assert not found
    assert found.document()["hint"] == hint

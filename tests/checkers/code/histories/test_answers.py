"""Answers whose form could be taken for another meaning."""

import pytest

from quorate.checkers.code.histories import check_history
from quorate.checkers.code.histories.models import MODELS
from quorate.checkers.result import Verdict
from quorate.language import Spec, action
from quorate.support.errors import UsageError


class Shelf(Spec):
    count: int = 0

    def grow(self) -> None:
        self.count += 1

    @action
    def put(self) -> None:
        return self.grow()

    @action
    def look(self) -> dict:
        return {"names": [b"a"] * self.count, "counts": {"a": self.count}.values()}


def events(*operations):
    return [
        {"process": 0, "type": kind, "f": f, "value": value}
        for f, given, answer in operations
        for kind, value in (("invoke", given), ("ok", answer))
    ]


@pytest.mark.parametrize(
    ("model", "f", "value"), [("cas-register", "cas", [5, 6]), ("lock", "acquire", None)]
)
def test_zero_is_neither_success_nor_failure(model, f, value):
    with pytest.raises(UsageError, match=r"is answered 0 .*write false"):
        check_history(events((f, value, 0)), model)
    assert check_history(events((f, value, f == "acquire")), model).verdict is Verdict.HOLDS


ARGUMENTS = {"compare-and-set": [None, 5], "txn": [["w", "k", 5]], "add": 5, "enqueue": 5}
ARGUMENTS |= dict.fromkeys(("cas", "compare_and_set"), ARGUMENTS["compare-and-set"])


@pytest.mark.parametrize("answer", [{"succeeded": False}, 77, "error", [[7], [7]]], ids=str)
@pytest.mark.parametrize("model", MODELS)
def test_no_operation_passes_with_a_made_up_answer(model, answer):
    for f in MODELS[model].names:
        before = [("acquire", None, None)] * (f == "release")
        try:
            said = check_history(events(*before, (f, ARGUMENTS.get(f), answer)), model).word
        except UsageError as error:
            said = str(error)
        assert said.startswith(("not linearizable", f"history:{2 * len(before) + 2}: ")), f


@pytest.mark.parametrize(
    ("answers", "right"),
    [((True, True), False), ((True, False), True), ((False, None), False), ((None, "ok"), True)],
)
def test_a_delete_may_say_if_the_key_was_there(answers, right):
    history = events(("put", 1, 1), *(("delete", None, one) for one in answers))
    assert bool(check_history(history, "key-value")) is right


def test_the_answer_to_a_write_within_a_transaction_is_compared():
    assert check_history(events(("txn", [["w", "k", 1]], [["w", "k", None]])), "key-value")
    with pytest.raises(UsageError, match=":2: w is answered 2"):
        check_history(events(("txn", [["w", "k", 1]], [["w", "k", 2]])), "key-value")


@pytest.mark.parametrize(
    ("model", "calls", "doubts"),
    [
        ("lock", [("acquire", "a", "a"), ("acquire", "b", "b")], True),
        ("queue", [("dequeue", "jobs", None)], True),
        ("register", [("write", 3, 3), ("read", 3, 3)], False),
        (Shelf, [("look", "top", {"names": [], "counts": [0]})], True),
    ],
)
def test_an_argument_that_is_not_read_is_a_doubt(model, calls, doubts):
    said = f"doubt: the model does not read the value of {calls[0][0]}, as in line 1"
    assert (said in str(check_history(events(*calls), model))) is doubts


@pytest.mark.parametrize("name", ["a", "b"])
def test_nothing_returned_by_a_helper_and_bytes_within_a_result(name):
    history = events(("put", None, "ok"), ("look", None, {"names": [name], "counts": [1]}))
    expected = Verdict.HOLDS if name == "a" else Verdict.VIOLATED
    assert check_history(history, Shelf).verdict is expected

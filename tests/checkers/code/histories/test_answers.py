"""Answers whose form could be taken for another meaning."""

import pytest

from quorate.checkers.code.histories import check_history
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
    with pytest.raises(UsageError, match="is answered 0: write false"):
        check_history(events((f, value, 0)), model)
    assert check_history(events((f, value, f == "acquire")), model).verdict is Verdict.HOLDS


@pytest.mark.parametrize("name", ["a", "b"])
def test_nothing_returned_by_a_helper_and_bytes_within_a_result(name):
    history = events(("put", None, "ok"), ("look", None, {"names": [name], "counts": [1]}))
    expected = Verdict.HOLDS if name == "a" else Verdict.VIOLATED
    assert check_history(history, Shelf).verdict is expected

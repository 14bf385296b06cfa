"""Answers whose form could be taken for another meaning."""

import pytest

from quorate.checkers.code.histories import Recorder
from quorate.checkers.code.histories.models import MODELS
from quorate.checkers.result import Verdict
from quorate.language import Spec, action
from quorate.support.errors import UsageError
from quorate.tests.checkers.code.histories.engine import check_history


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


@pytest.mark.slow
@pytest.mark.parametrize("answer", [{"succeeded": False}, 77, "error", [[7], [7]]], ids=str)
@pytest.mark.parametrize("model", MODELS)
def test_no_operation_passes_with_a_made_up_answer(model, answer):
    for f in MODELS[model].names:
        before = [("acquire", None, None)] * (f == "release")
        line = 2 * len(before) + 2
        try:
            found = check_history(events(*before, (f, ARGUMENTS.get(f), answer)), model)
        except UsageError as error:
            said = str(error)
        else:
            said = found.word
            if answer == 77 and f"doubt: the answer 77 of {f} in line {line}" in str(found):
                continue
        assert said.startswith(("not linearizable", f"history:{line}: ")), f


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


def judged(found):
    """The verdict and its doubts, without the one that most histories of this size have."""
    kinds = [omission.kind.name for omission in found.omissions if omission.is_doubt]
    return bool(found), [kind for kind in kinds if kind != "UNOBSERVED_WRITES"]


PUT = ("put", 5, None)
NOT_COMPARED = ["UNCOMPARED_ANSWER"]


@pytest.mark.parametrize(
    ("model", "calls", "right", "doubts"),
    [
        ("key-value", [PUT, ("delete", None, 1), ("delete", None, 0)], True, []),
        ("key-value", [PUT, ("delete", None, 1), ("delete", None, 1)], False, []),
        ("key-value", [PUT, ("delete", None, 0), ("delete", None, 1)], False, []),
        ("key-value", [PUT, ("delete", None, 0)], True, NOT_COMPARED),  # a status
        ("key-value", [("delete", None, n) for n in (0, 1, 2)], True, NOT_COMPARED),  # revisions
        (
            "key-value",
            [("put", 0, 0), ("delete", None, 0), ("put", 1, 1), ("delete", None, 1)],  # old values
            True,
            NOT_COMPARED,
        ),
        ("key-value", [("append", "ab", 2), ("get", None, "ab")], True, NOT_COMPARED),
        ("key-value", [("put", "a", 17), ("get", None, None)], False, NOT_COMPARED),
        ("cas-register", [PUT, ("cas", [5, 6], 1), ("cas", [5, 7], 0)], True, []),
        ("cas-register", [PUT, ("cas", [5, 6], 0), ("cas", [5, 7], 1)], False, []),
        ("queue", [("enqueue", "a", 1), ("dequeue", None, "a")], True, NOT_COMPARED),
        ("set", [("add", 0, 1), ("add", 0, 0), ("contains", 1, 0)], True, []),
        ("set", [("add", 2, 1), ("add", 1, 1), ("add", 1, 1)], False, []),
        ("set", [("add", 0, 0), ("add", 1, 1), ("add", 1, 1)], True, []),  # the calls again
        ("set", [("remove", 1, 1), ("add", 2, 1)], False, []),
        ("lock", [("acquire", None, 1), ("acquire", None, 0)], True, []),
    ],
)  # fmt: skip
def test_a_number_is_a_truth_value_or_is_not_compared(model, calls, right, doubts):
    assert judged(check_history(events(*calls), model)) == (right, doubts)


def test_the_output_says_that_numbers_were_read_as_truth_values():
    found = check_history(events(("delete", None, 1)), "key-value")
    assert "0 and 1 of delete as false and true" in str(found)


class Client(dict):
    def put(self, key, value):
        self[key] = value
        return object()

    def cas(self, key, old, new):
        return False, ["compare failed"]


def test_a_recorded_response_is_a_doubt_also_in_a_saved_file(tmp_path):
    recorder = Recorder()
    client = recorder.wrap(Client(), keyed=True, put="put", get="get", pop="delete", cas="cas")
    client.put("a", "x")
    client.pop("a")
    client.get("a")
    recorder.save(tmp_path / "saved")
    for source in (recorder, tmp_path / "saved"):
        assert judged(check_history(source, "key-value")) == (True, NOT_COMPARED * 2)
    client.cas("a", "x", "y")
    with pytest.raises(UsageError, match=r":8: cas is answered .*write false"):
        check_history(recorder, "key-value")


@pytest.mark.parametrize(
    ("model", "calls", "is_doubt"),
    [
        ("register", [("write", 1, None), ("write", "a", None), ("read", None, "1")], True),
        ("register", [("write", "a", None), ("read", None, ["a"])], True),
        ("set", [("add", 1, None), ("read", None, ["1"])], True),
        ("register", [("write", 1, None), ("read", None, 2)], False),
        ("key-value", [("append", 1, None), ("get", None, [2])], False),
    ],
)
def test_a_violation_that_may_come_from_types_says_so(model, calls, is_doubt):
    assert judged(check_history(events(*calls), model)) == (False, ["MIXED_TYPES"] * is_doubt)


def test_types_that_a_table_has_lost(tmp_path):
    path = tmp_path / "rows.csv"
    path.write_text("op,value,start,end\nput,1,1,2\nappend,2,3,4\nget,12,5,6\n")
    assert judged(check_history(path, "key-value")) == (False, ["MIXED_TYPES"])
    put = events(PUT)
    get = events(("get", None, None))
    history = [*(x | {"key": 1} for x in put), *(x | {"key": "1"} for x in get)]
    assert judged(check_history(history, "key-value")) == (True, ["MIXED_TYPES"])

"""Every field is read in its role, or named."""

import json
import re

import pytest

from quorate.language import Spec, request, require
from quorate.reports.histories import drawing
from quorate.support.errors import UsageError
from quorate.support.omissions import Variant
from quorate.tests.checkers.code.histories.engine import check_history


def events(*calls, names=("process", "type", "f", "key", "value", "time"), **more):
    """A call and an answer for each (f, key, value), one after the other. `more` has lists."""
    found = []
    for at, (f, key, value) in enumerate(calls):
        own = {name: values[at] for name, values in more.items()}
        rows = (at, "invoke", f, key, value, 2 * at), (at, "ok", f, key, value, 2 * at + 1)
        found += [dict(zip(names, row, strict=False)) | own for row in rows]
    return found


TWO_KEYS = ("put", "a", 1), ("put", "b", 2), ("get", "a", 1)
STALE = ("put", "a", 1), ("get", "a", None)


def doubts(found):
    """The doubts, without the one that most histories of this size have."""
    own = (doubt for doubt in found.omissions if doubt.variant is not Variant.NO_EFFECT_SEEN)
    return [str(doubt) for doubt in own if doubt.is_doubt]


@pytest.mark.parametrize(
    "names",
    ["client_id event op k val timestamp", "ThreadID Kind OpName Key Input time_ns"],
)
def test_usual_names_are_understood_and_shown(names):
    found = check_history(events(*TWO_KEYS, names=names.split()), "key-value")
    assert found
    assert not doubts(found)
    assert f"key from {names.split()[3]}" in str(found)
    assert found.document()["reading"]["fields"]["time"] == names.split()[-1:]
    assert not check_history(events(*STALE, names=names.split())[::-1], "key-value")


def test_another_name_is_a_doubt_until_it_is_mapped():
    history = events(*TWO_KEYS, names=("process", "type", "f", "slot", "value"))
    with pytest.raises(UsageError, match=r"no key.*not read: slot; --field"):
        check_history(history, "key-value")
    found = check_history(history, "register")
    assert not found
    assert "doubt: fields that were not read: slot; give each a role, as in --field" in str(found)
    assert check_history(history, "key-value", fields={"key": "slot"})
    assert not doubts(check_history(history, "register", fields={"ignore": ["slot"]}))
    with pytest.raises(UsageError, match=r"no field slit.*there are: process, type, f, slot"):
        check_history(history, "key-value", fields={"key": "slit"})
    with pytest.raises(UsageError, match="unknown role"):
        check_history(history, "key-value", fields={"kee": "slot"})


@pytest.mark.parametrize(
    ("name", "values", "is_doubt"),
    [
        ("table", "xyx", True),
        ("table", "xxx", False),
        ("success", [False] * 3, True),
        ("error", [None, "timeout", None], True),
        ("error", ["", None, ""], False),
        ("index", [1, 2, 3], False),
        ("index", [3, 1, 2], True),
        ("latency_ms", [3, 1, 2], False),
        ("ts", [None, 7, 3], True),
    ],
)
def test_only_a_field_that_could_matter_is_a_doubt(name, values, is_doubt):
    history = events(*TWO_KEYS, names=("process", "type", "f", "key", "value"), **{name: values})
    found = check_history(history, "key-value")
    assert doubts(found) == [f"fields that were not read: {name}"] * is_doubt


def test_several_fields_make_one_key_or_value():
    history = events(("put", 1, 5), ("get", 1, None), table="xy")
    assert check_history(history, "key-value", fields={"key": ["table", "key"]})
    history = events(("put", 1, 5), ("cas", 1, 6), ("get", 1, 6), old=[None, 5, None])
    assert check_history(history, "key-value", fields={"value": ["old", "value"]})


def test_an_answer_may_have_a_field_of_its_own():
    calls = ("put", "a", 1), ("get", "a", None)
    assert check_history(events(*calls, result=[None, 1]), "key-value")
    found = check_history(events(("put", "a", 1), ("get", "a", 1), result=[7, None]), "key-value")
    assert found
    assert doubts(found) == ["fields that were not read: result"]


@pytest.mark.parametrize(("seen", "right"), [(1, True), (None, False)])
def test_operations_as_porcupine_has_them(seen, right):
    history = [
        {"ClientId": 1, "Input": {"Op": "get", "Key": "a"}, "Output": {"Value": seen}, "Call": 3},
        {"ClientId": 0, "Input": {"Op": "put", "Key": "a", "Value": 1}, "Output": {}, "Call": 1},
    ]
    found = check_history([one | {"Return": one["Call"] + 1} for one in history], "key-value")
    assert bool(found) is right
    assert not doubts(found)


@pytest.mark.parametrize(
    ("outcome", "right"),
    [({"end": None}, True), ({"error": "timeout"}, True), ({"status": "fail"}, False)],
)
def test_a_whole_operation_may_have_no_answer(outcome, right):
    write = {"type": "write", "value": 1, "start": 1, "end": 2} | outcome
    reads = [{"type": "read", "value": x, "start": t, "end": t} for t, x in ((3, None), (4, 1))]
    found = check_history([write, *reads], "register")
    assert bool(found) is right
    assert ("1 with an unknown outcome" in str(found)) is right
    with pytest.raises(UsageError, match="needs processes"):
        check_history([write, *reads], "register", sequential=True)


@pytest.mark.parametrize("f", [None, "transaction", ":txn", "write"])
@pytest.mark.parametrize("sign", ["", ":"])
def test_micro_operations_are_a_transaction_under_any_name(f, sign):
    history = events((f, None, [[f"{sign}append", 1, 7]]), (f, None, [[f"{sign}r", 1, [7]]]))
    found = check_history(history, "key-value")
    assert found
    assert [(one.f, one.result[0][0]) for one in found.history.operations] == [
        ("txn", "append"),
        ("txn", "r"),
    ]


class Batches(Spec):
    count: int = 0

    @request
    def batch(self, steps: tuple[tuple[str, int, int], ...]) -> None:
        self.count += len(steps)


def test_the_argument_of_an_operation_is_no_transaction():
    steps = [["w", 1, 2]]
    history = events(("write", None, steps), ("read", None, steps), ("write", None, 1))
    assert check_history(history, "register")
    assert check_history(events(("batch", None, steps)), Batches)


def saved(folder, **files):
    for name, rows in files.items():
        (folder / name).write_text("".join(json.dumps(one) + "\n" for one in rows))
    return [folder / name for name in files]


def test_the_files_of_one_run_are_one_history(tmp_path, check_history):
    history = events(*STALE)
    files = saved(tmp_path, b=history[2:], a=history[:2])
    with pytest.raises(pytest.fail.Exception, match="not linearizable"):
        check_history(files, "key-value")
    with pytest.raises(pytest.fail.Exception, match=r"not decided.*unobserved_writes"):
        check_history(files, "key-value", order="lines")  # The get comes first.


def test_each_file_may_number_its_own_processes(tmp_path):
    put, get = ([x | {"process": 0} for x in events(one)] for one in STALE)
    found = check_history(saved(tmp_path, a=put, b=get), "key-value")
    assert found
    assert len({one.process for one in found.history.operations}) == 2
    with pytest.raises(UsageError, match="b:2: unknown type"):
        check_history(saved(tmp_path, a=put, b=[get[0], get[1] | {"type": "x"}]), "key-value")


SHARED = "process 0 is taken to be the same in all files"


@pytest.mark.parametrize(
    ("start", "options", "is_doubt"),
    [
        (1, {"model": "key-value"}, True),
        (1, {"isolation": "strict-serializable"}, True),
        (2, {"model": "key-value", "sequential": True}, True),
        (2, {"model": "key-value"}, False),
    ],
)
def test_a_violation_that_needs_one_process_in_two_files_has_a_doubt(
    tmp_path, start, options, is_doubt
):
    put, get = (events(one) for one in (("write", "a", 1), ("read", "a", None)))
    files = saved(tmp_path, a=put, b=[x | {"time": x["time"] + start} for x in get])
    found = check_history(files, **options)
    assert (bool(found), doubts(found)) == (False, [SHARED] * is_doubt)
    assert bool(check_history(files, fields={"ignore": "process"}, **options)) == is_doubt


class Owned(Spec):
    owner: int = -1

    @request
    def take(self, process: int) -> None:
        require(self.owner in (-1, process))
        self.owner = process


def test_a_spec_that_gets_one_caller_from_several_files_has_a_doubt(tmp_path):
    first = events(("take", None, None))
    files = saved(tmp_path, a=first, b=[x | {"time": x["time"] + 2} for x in first])
    found = check_history(files, Owned)
    assert (bool(found), doubts(found)) == (True, [SHARED])


def test_whole_operations_of_two_files_may_have_one_process_and_one_time(tmp_path):
    rows = [{"process": 0, "f": "write", "value": x, "start": x, "end": x + 2} for x in (0, 5, 9)]
    found = check_history(saved(tmp_path, a=rows[::2], b=rows[:2]), "register")
    assert (bool(found), len({one.process for one in found.history.operations})) == (True, 2)


@pytest.mark.parametrize("name", ["response_time", "returned_at", "response", "result"])
@pytest.mark.parametrize(
    ("model", "calls"),
    [
        ("register", [("write", 1, 1), ("read", None, 1)]),
        ("lock", [("acquire", None, True), ("acquire", None, False)]),
    ],
)
def test_no_other_field_displaces_the_answers_under_value(name, model, calls):
    history = []
    for at, (f, value, answer) in enumerate(calls):
        call = {"process": 0, "type": "invoke", "f": f, "value": value}
        history += [call, call | {"type": "ok", "value": answer, name: 200 + at}]
    found = check_history(history, model)
    assert found
    assert doubts(found) == [f"fields that were not read: {name}"]


@pytest.mark.parametrize(
    ("name", "keys"), [("index", [0, 1, 0]), ("endpoint", ["/kv/a", "/kv/b", "/kv/a"])]
)
def test_a_key_under_a_harmless_name_is_a_doubt(name, keys):
    history = events(*((f, None, value) for f, _, value in TWO_KEYS), **{name: keys})
    assert doubts(check_history(history, "register")) == [f"fields that were not read: {name}"]


def test_an_elapsed_time_that_may_be_the_clock_is_a_doubt():
    history = events(*STALE, names=("process", "type", "f", "key", "value", "elapsed_ms"))
    found = check_history(history[2:] + history[:2], "register")
    assert doubts(found) == ["fields that were not read: elapsed_ms"]


def test_a_key_among_the_arguments_is_read():
    add = {"op": "add", "args": {"key": "a", "value": 1}, "start": 1, "end": 2}
    read = {"op": "read", "args": {"key": "a"}, "result": [1], "start": 3, "end": 4}
    assert check_history([add, read], "set")
    assert not check_history([add, read | {"result": []}], "set")


def test_one_field_cannot_be_both_amount_and_count():
    history = [{"op": "add-and-get", "value": n, "start": n, "end": n} for n in (1, 2)]
    with pytest.raises(UsageError, match=r":1: add-and-get .*--field result=NAME"):
        check_history(history, "counter")


def test_the_page_names_the_file_of_each_operation_and_fault(tmp_path):
    history = events(*STALE)
    fault = {"process": "nemesis", "type": "info", "f": "kill", "time": 1}
    a, b = saved(tmp_path, a=history[:2], b=[fault, *history[2:]])
    drawn = drawing(check_history([a, b], "key-value"))
    assert [one[-1] for one in drawn["operations"]] == [str(a), str(b)]
    assert [one[-1] for one in drawn["faults"]] == [str(b)]


def test_a_status_is_no_answer_even_where_all_reads_find_null():
    history = [x | {"response": 200} if x["type"] == "ok" else x for x in events(*STALE[::-1])]
    found = check_history(history, "key-value")
    assert found
    assert doubts(found) == ["fields that were not read: response"]


@pytest.mark.parametrize(("last", "word"), [(None, "linearizable"), (1, "not linearizable")])
def test_a_log_of_redis_is_read_in_its_own_words(last, word):
    rows = [("SET", 1, "committed", None), ("SET", 2, "aborted", "locked"), ("GET", 1, "ok", None)]
    rows += [("DEL", None, "ok", None), ("GET", last, "ok", None)]
    names = "start", "end", "cmd", "value", "status", "error"
    log = [dict(zip(names, (2 * at, 2 * at + 1, *x), strict=True)) for at, x in enumerate(rows)]
    found = check_history(log, "key-value")
    assert (found.word, doubts(found)) == (word, [])
    log[0]["error"] = "timed out"
    assert "error" in doubts(check_history(log, "key-value"))[0]


def test_a_constant_beside_every_value_is_named_and_not_taken_for_the_answer():
    log = events(("get", "a", None), response=[200])
    found = check_history(log, "key-value")
    assert found
    assert "response" in doubts(found)[0]
    del log[1]["value"]
    assert not check_history(log, "key-value")


@pytest.mark.parametrize("form", ["lines", "array", "edn"])
def test_a_time_keeps_digits_that_a_float_would_lose(form, tmp_path):
    moment = "1700000000.0000000"
    rows = [
        f'{{"f": "{f}", "value": {x}, "start": {moment}{at}0, "end": {moment}{at}5}}'
        for f, x, at in (("read", "null", 2), ("write", 1, 1))
    ]
    text = f"[{','.join(rows)}]" if form == "array" else "\n".join(rows)
    if form == "edn":
        text = re.sub(r'"(\w+)":?', r":\1", text).replace("null", "nil")
    (tmp_path / "log").write_text(text + "\n")
    assert check_history(tmp_path / "log", "register").word == "not linearizable"

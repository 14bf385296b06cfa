"""Each anomaly has its name and its explanation, and a history without a graph is told apart."""

import json
import re

import pytest

from quorate.reports.histories import drawing
from quorate.support.errors import UsageError
from quorate.support.omissions import OmissionKind
from quorate.tests.checkers.code.histories.engine import check_history
from quorate.tests.checkers.code.histories.isolation.brute_force import LEVELS

F = {"a": "append", "w": "w", "r": "r"}


def history(text, *, in_turn=False):
    """Transactions such as `ax1 ry[1,2] fail | wz3`. They all overlap, unless they come in turn."""
    calls = []
    answers = []
    for process, one in enumerate(text.split("|")):
        words = one.split()
        outcome = words.pop() if words[-1] in ("fail", "info") else "ok"
        steps = [[F[word[0]], word[1], json.loads(word[2:] or "null")] for word in words]
        asked = [[f, key, None if f == "r" else value] for f, key, value in steps]
        calls.append({"process": process, "type": "invoke", "f": "txn", "value": asked})
        answers.append({"process": process, "type": outcome, "f": "txn", "value": steps})
    pairs = zip(calls, answers, strict=True)
    return [event for pair in pairs for event in pair] if in_turn else calls + answers


@pytest.mark.parametrize(
    ("text", "name", "levels"),
    [
        ("ax1 | rx[1,7]", "garbage read", 0),
        ("ax1 | rx[1,1]", "duplicate element", 0),
        ("ax1 rx[]", "internal", 0),
        ("rx1 wx1", "internal", 0),
        ("ax1 | ax2 | rx[1,2] | rx[2,1]", "incompatible order", 0),
        ("ax1 ax2 | rx[2,1]", "incompatible order", 0),
        ("ax1 ay1 | ax2 ay2 | rx[1,2] ry[2,1]", "G0", 0),
        ("ax1 ay1 info | ax2 ay2 | rx[1,2] ry[2,1]", "G0", 1),
        ("ax1 fail | rx[1]", "G1a", 1),
        ("wx1 wx2 | rx1", "G1b", 1),
        ("ax1 ry[1] | ay1 rx[1]", "G1c", 1),
        ("rx wx1 | rx wx2", "lost update", 2),
        ("ax1 ay1 | rx[] ry[1]", "G-single", 2),
        ("wx1 | wx2 | rx1 rx2", "non-repeatable read", 2),
        ("ax1 | ay1 | rx[1] ry[] | rx[] ry[1]", "G-nonadjacent", 2),
        ("rx[] ay1 | ry[] ax1", "G2", 3),
        ("rx[] ay1 az1 | ry[] ax1 az2", "G-single", 2),
    ],
)
def test_an_anomaly_is_named_and_violates_the_levels_that_forbid_it(text, name, levels):
    found = check_history(history(text))
    assert found.anomalies[0].name == name
    assert (found.satisfied, found.violated) == ([*LEVELS][:levels], [*LEVELS][levels:])
    for at, level in enumerate(LEVELS):
        assert bool(check_history(history(text), isolation=level)) == (at < levels)


def test_a_cycle_is_a_shortest_one():
    ring = "ax1 rw[1] | rx[1] ay1 | ry[1] az1 rx[1] | rz[1] av1 | rv[1] aw1 rz[1]"
    (anomaly,) = check_history(history(ring)).anomalies
    assert (anomaly.name, len(anomaly.cycles[0].edges)) == ("G1c", 3)


def test_a_stale_register_is_explained_for_both_orders_of_its_writes():
    text = str(check_history(history("wx1 | wx2 | rx1", in_turn=True)))
    assert "every order gives one of these 2 cycles" in text
    assert "If key x got 1 before 2:" in text
    assert "T2 read key x as 1, and so missed the 2 that T1 wrote" in text
    assert "If key x got 2 before 1:" in text


def test_a_pass_says_what_the_reads_did_not_show():
    (blind,) = check_history(history("wx1 | wx2 | rx1"), isolation="serializable").omissions
    assert (blind.kind, blind.subject) == (OmissionKind.UNSEEN_VERSIONS, "2 writes to key x")
    assert not check_history(history("rx wx1 | rx1 wx2"), isolation="serializable").omissions
    (unread,) = check_history(history("ax1 | rx[]"), isolation="serializable").omissions
    assert unread.is_doubt


def test_a_failed_transaction_may_be_tried_again_with_its_values():
    assert check_history(history("ax1 fail | ax2 | ax1 | rx[2,1]", in_turn=True))


def test_a_process_keeps_its_order_where_times_are_equal():
    events = [{**one, "process": 0, "time": 5} for one in history("ax1 | rx[]", in_turn=True)]
    assert check_history(events, order="time").anomalies[0].name == "G-single-realtime"


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("wx1 | wx1 | rx1", ':3: key "x" gets the value 1 twice'),
        ("wx[1] | ax2 | rx[1,2]", ':3: key "x" has both appends and writes'),
        ('ax"a" | ax"b" | rx"ab"', ':6: key "x" has appends, so it is read as a list'),
    ],
)
def test_without_a_graph_a_level_is_refused_and_the_search_decides(text, problem):
    with pytest.raises(UsageError, match=re.escape(problem)):
        check_history(history(text, in_turn=True), isolation="serializable")
    assert check_history(history(text, in_turn=True)).word == "linearizable"


def test_the_key_value_model_keeps_its_words_and_its_prefix():
    found = check_history(history("ax1 | rx[] | ax2", in_turn=True), "key-value")
    assert (found.word, found.right, found.wrong) == ("not linearizable", 3, 3)
    opened = "|".join(f"ax{n} info" for n in range(12))
    assert check_history(history(f"{opened} | rx[9,1]"), "key-value").word == "linearizable"


@pytest.mark.parametrize(
    ("options", "problem"),
    [
        ({"isolation": "serialisable"}, "serializable"),
        ({"isolation": "serializable", "model": "queue"}, "not for the model queue"),
        ({"isolation": "serializable", "sequential": True}, "combined with --sequential"),
    ],
)
def test_wrong_options_are_refused(options, problem):
    with pytest.raises(UsageError, match=problem):
        check_history(history("ax1"), **options)


def test_the_page_draws_a_cycle_and_keeps_text_as_text():
    events = history('r<[] ay"<b>" | ry[] a<1')
    page = drawing(check_history(events))["anomalies"]
    assert page.count("<circle") == 2
    assert "&lt;b&gt;" in page
    assert "<b>" not in page


@pytest.mark.parametrize(
    "text",
    [
        "ax1 fail | ax1 | rx[1,1]",
        "ax1 fail | ax1 rx[1,1]",
        "wx1 fail | rx1 wx1",
        "wx1 fail | rx1 | wx1",
        "ax1 fail | rx[1] | ax2 | ax1 | rx[2,1]",
        "ax1 fail | rx[1] ax2 | rx[1,2] | ax1 | rx[1,2]",
        "wx1 fail | wx1 | wy2 fail | ry2",
    ],
)
def test_a_read_of_a_failed_attempt_is_g1a_although_it_was_tried_again(text):
    found = check_history(history(text, in_turn=True), isolation="read-committed")
    assert [one.name for one in found.anomalies] == ["G1a"]
    assert found.anomalies[0].transactions[1].outcome == "fail"
    assert "read-uncommitted" not in found.violated
    assert found.satisfied == ["read-uncommitted"] or text.startswith("a")


def test_an_append_is_a_duplicate_if_it_shows_more_often_than_it_was_tried():
    found = check_history(history("ax1 fail | ax1 | rx[1,1,1]"), isolation="read-uncommitted")
    assert [one.name for one in found.anomalies] == ["duplicate element"]


def test_an_anomaly_that_may_be_a_dirty_read_says_so():
    found = check_history(history("ax1 ay1 info | ax2 ay2 | rx[1,2] ry[2,1]"))
    assert "G0: a cycle of write-write dependencies, or else a read of a failed" in str(found)


def test_a_cycle_skips_the_appends_between_two_of_one_list():
    text = "ax1 | ax2 | ax3 | ax4 ay1 | rx[] ry[1] | rx[1,2,3,4]"
    assert check_history(history(text)).why == [
        "T2 read key y as [1], and so saw the 1 that T1 appended",
        "T2 read key x as [], and so missed the 4 that T1 appended",
    ]
    (anomaly,) = check_history(history("ax1 ay1 | ax2 | ax3 ay3 | rx[1,2,3] ry[3,1]")).anomalies
    assert (anomaly.name, len(anomaly.cycles[0].edges)) == ("G0", 2)


def test_several_cycles_are_named_after_one_of_them():
    first, second, reader = history("wx1 | wx2 wy2 | rx1 ry2")[:3]
    answers = history("wx1 | wx2 wy2 | rx1 ry2")[3:]
    (anomaly,) = check_history([first, answers[0], second, reader, *answers[1:]]).anomalies
    assert sorted(sorted(edge.kind for edge in one.edges) for one in anomaly.cycles) == [
        ["real time", "ww"],
        ["rw", "wr"],
    ]
    assert anomaly.name == "G0-realtime"


def test_the_first_write_of_a_register_hides_no_order():
    assert not check_history(history("wx1 | rx1 wx2 | rx2 wx3")).omissions
    assert check_history(history("rx wx1 | wx2 | rx1")).omissions


def test_lists_begin_empty_beside_registers_with_a_first_value():
    events = history("rx0 ry[] rz[] wx1 ay1 | rx1 ry[1]")
    assert check_history(events, isolation="serializable", initial=0)


def test_the_key_value_model_keeps_its_meaning_of_texts_and_of_null():
    texts = history('ax"a" | rx["a"]', in_turn=True)
    assert check_history(texts)
    assert check_history(texts, "key-value").word == "not linearizable"
    assert check_history(history("wxnull | rx[]", in_turn=True), "key-value", initial=0)


def test_a_list_of_texts_stays_a_list_where_the_search_decides():
    assert check_history(history('ax"a" | ax"a" | rx["a","a"]', in_turn=True))
    assert not check_history(history('ax"a" | ax"a" | rx["a"]', in_turn=True))


def test_the_prefix_is_found_where_two_open_transactions_write_one_value():
    found = check_history(history("wx1 | ry7 | wx1 fail"), "key-value")
    assert (found.word, found.right, found.wrong) == ("not linearizable", 4, 4)


def beside_a_transaction(f, value, answer, **fields):
    call = {"process": 9, "type": "invoke", "f": f, "value": value, **fields}
    return [*history("wx1"), call, {**call, "type": "ok", "value": answer}]


@pytest.mark.parametrize("isolation", [None, "serializable"])
def test_the_graph_takes_the_arguments_and_answers_that_the_search_takes(isolation):
    def check(*operation, **fields):
        return check_history(beside_a_transaction(*operation, **fields), isolation=isolation)

    with pytest.raises(UsageError, match=r":3: .* has a value and no key"):
        check("get", "x", 1)
    with pytest.raises(UsageError, match=":4: put is answered false"):
        check("put", 2, False, key="x")
    assert check("put", 2, "OK", key="x").satisfied
    assert check("txn", [["w", "x", 2]], [["w", "x", None]]).satisfied
    (doubt,) = check("get", "y", 1, key="x").omissions
    assert doubt.kind is OmissionKind.UNREAD_ARGUMENT


def test_an_anomaly_names_the_node_as_a_conflict_does():
    assert "process 9 via n3" in str(check_history(beside_a_transaction("r", None, 7, node="n3")))


def test_a_pass_that_rests_on_equal_times_is_a_doubt():
    events = [{**one, "time": 5} for one in history("ax1 | rx[] | rx[1]", in_turn=True)]
    assert [one.kind for one in check_history(events).omissions] == [OmissionKind.EQUAL_TIMES]
    assert not any(one.is_doubt for one in check_history(events, order="time").omissions)
    assert not check_history(events, isolation="serializable").omissions


def test_a_number_beside_the_text_that_spells_it_is_a_doubt():
    keys = beside_a_transaction("txn", *[[["w", 1, 2], ["r", "1", None]]] * 2)
    for events in (keys, history('wx1 | rx"1"'), history('ax1 | rx["1"]')):
        assert OmissionKind.MIXED_TYPES in [one.kind for one in check_history(events).omissions]
    assert not check_history(history("ax1 | rx[2]")).omissions


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        ("ax1 | ax2 | rx[2]", "T3 read key x as [2], which has the 2 that T2 appended, but lacks"),
        ("ax1 | ax2 | rx[2,1]", "has the 2 that T2 appended before the 1 that T1 appended"),
        ("ax1 | rx", "T2 read key x as null, and so missed"),
        ("wy7 wx1 | rx7", "nobody wrote 7 to it"),
        ("wx1 | rx1 wx2 | rx1", "the 2 that T1 wrote after it had read 1 too"),
        ("wx1 | wx2 | rx1", "If key x got 2 before 1: key x got the 1"),
    ],
)
def test_a_sentence_says_only_what_the_history_shows(text, sentence):
    assert sentence in "\n".join(check_history(history(text, in_turn=True)).why)

"""All forms of a file give the same history, and a wrong one is refused at its line."""

import gzip
import json
from pathlib import Path
from random import Random

import pytest

from quorate.checkers.code.histories import edn
from quorate.checkers.code.histories.check import judge_history
from quorate.checkers.code.histories.limits import HistoryBudget
from quorate.checkers.code.histories.models import MODELS
from quorate.checkers.code.histories.values import frozen
from quorate.support.errors import UsageError
from quorate.tests.checkers.code.histories.engine import check_history
from quorate.tests.checkers.code.histories.generated import history, mutated
from quorate.tests.depth import by_depth
from quorate.tests.support.compressing import zstd_frame

PUBLIC = Path(__file__).parents[5] / "shared" / "public" / "histories"
EVENTS = mutated(Random(3), history(Random(1), "cas-register", 30, 3, lost=0.1))


def as_edn(value):
    if isinstance(value, list):
        return f"[{' '.join(map(as_edn, value))}]"
    if isinstance(value, dict):
        return "{" + ", ".join(f":{key} {as_edn(one)}" for key, one in value.items()) + "}"
    return "nil" if value is None else json.dumps(value)


def as_map(event, between=", "):
    fields = [f":process {event['process']}", f":type :{event['type']}", f":f :{event['f']}"]
    return "{" + between.join([*fields, f":value {as_edn(event['value'])}"]) + "}"


def as_logged(one):
    return (
        f"INFO  jepsen.util - {one['process']}\t:{one['type']}\t:{one['f']}\t{as_edn(one['value'])}"
    )


def as_row(one, between):
    value = "" if one["value"] is None else f'"{json.dumps(one["value"])}"'
    return between.join([str(one["process"]), one["type"], one["f"], value]) + "\n"


FORMS = {
    "json": "".join(json.dumps(one) + "\n" for one in EVENTS),
    "array": json.dumps(EVENTS),
    "indented": json.dumps(EVENTS, indent=2),
    "jq": "".join(json.dumps(one, indent=2) + "\n" for one in EVENTS),
    "csv": "process,type,f,value\n" + "".join(as_row(one, ",") for one in EVENTS),
    "tsv": "Client ID\tEvent\tOp\tVal\n" + "".join(as_row(one, "\t") for one in EVENTS),
    "edn": "".join(as_map(one) + "\n" for one in EVENTS),
    "records": "".join(f"#jepsen.history.Op{as_map(one)}\n" for one in EVENTS),
    "one line": f"({' '.join(map(as_map, EVENTS))})\n",
    "pretty": "; a comment\n[" + "\n".join(as_map(one, ",\n ") for one in EVENTS) + "]\n",
    "log": "INFO  jepsen.core - Worker 0 starting\n" + "".join(as_logged(x) + "\n" for x in EVENTS),
}


def judged(tmp_path, content, model="cas-register", **options):
    path = tmp_path / "h"
    path.write_bytes(content if isinstance(content, bytes) else content.encode())
    return judge_history(path, MODELS[model], HistoryBudget(), **options)


def facts(found):
    return found.word, [(str(one), one.call, one.end) for one in found.history.operations]


def lines(*events, **more):
    keys = "process", "type", "f", "value", "time"
    return "".join(json.dumps(dict(zip(keys, one, strict=False)) | more) + "\n" for one in events)


@pytest.mark.slow
@pytest.mark.parametrize("form", FORMS)
def test_every_form_reads_alike_however_it_was_saved(form, tmp_path):
    text = FORMS[form]
    clean = facts(check_history(EVENTS, "cas-register"))
    saved = [text, text.replace("\n", "\r\n"), "\n" + text.replace("\n", "\n \n")]
    for content in (
        *saved,
        text.encode("utf-8-sig"),
        text.encode("utf-16"),
        gzip.compress(text.encode()),
        zstd_frame(text.encode()),
    ):
        assert facts(judged(tmp_path, content)) == clean


@pytest.mark.slow
@pytest.mark.parametrize("form", ["json", "edn", "log"])
def test_a_last_line_that_is_cut_anywhere_is_refused_or_left_out(form, tmp_path):
    write = {"json": json.dumps, "edn": as_map, "log": as_logged}[form]
    call = {"process": 99, "type": "invoke", "f": "read", "value": None}
    text = FORMS[form] + write(call) + "\n"
    last = write(call | {"type": "ok", "value": 1234})
    for size in range(1, len(last)):
        with pytest.raises(UsageError, match=f":{text.count(chr(10)) + 1}: the file is cut off"):
            judged(tmp_path, text + last[:size])
        kept = judged(tmp_path, text + last[:size], drop_cut_line=True)
        assert kept.history.operations[-1].outcome == "open"


def test_a_list_that_is_cut_anywhere_keeps_its_whole_events(tmp_path):
    call = {"process": 0, "type": "invoke", "f": "read", "value": None}
    first = f"[{json.dumps(call)}"
    last = ",\n" + json.dumps(call | {"type": "ok", "value": "é"})
    for size in range(len(last)):
        with pytest.raises(UsageError, match="the file is cut off"):
            judged(tmp_path, first + last[:size])
        kept = judged(tmp_path, first + last[:size], drop_cut_line=True)
        assert [one.outcome for one in kept.history.operations] == ["open"]


def test_a_cut_may_split_a_character(tmp_path):
    text = FORMS["json"].encode() + '{"process": "é'.encode()[:-1]
    assert "cut off" in judged(tmp_path, text, drop_cut_line=True).history.notes[0]


def test_half_a_character_is_no_value(tmp_path):
    rows = "process,type,f,value\n0,invoke,write,é\n0,ok,write,é\n0,invoke,read,\n0,ok,read,é"
    with pytest.raises(UsageError, match=":5: the file is cut off"):
        judged(tmp_path, rows.encode()[:-1])
    assert judged(tmp_path, rows.encode()[:-1], drop_cut_line=True)


@pytest.mark.parametrize("broken", ["{:process 7, :value [1 2", '{:process 7, :value "a'])
def test_a_broken_line_in_the_middle_is_never_left_out(broken, tmp_path):
    with pytest.raises(UsageError, match=":1: this event does not end"):
        judged(tmp_path, f"{broken}\n{FORMS['edn']}", drop_cut_line=True)


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (lines((0, "ok", "read", 1)), ":1: an answer without a call"),
        (lines((0, "invoke", "read"), (0, "invoke", "read")), ":2: two open operations.*line 1"),
        (lines((0, "invoke", "pop")), r":1: cas-register has no operation pop \(allowed: read, "),
        (lines((0, "invoke", "read"), (0, "ok", "write", 1)), ":2: an answer to write, but"),
        (lines((0, "begin", "read")), r":1: unknown type .*\(allowed: invoke, ok, fail, info"),
        (lines((0, "invoke", "cas", 3)), r":1: the value of cas is \[old, new\]"),
        (lines((0, "invoke", "write", 3), (0, "ok", "write", False)), ":2: .* its type is fail"),
        (lines((0, "invoke", "read", [1, None])), ":1: .*--independent"),
        (lines((0, "invoke", "read", None, 5), (0, "ok", "read", None, 4)), ":2: an answer .*time"),
        ('{"type": "ok"}\n', ":1: no process, .*--field process="),
        ('{"process": 0, "f": "read"}\n', ":1: no type: .*--field type="),
        ('{"process": 0, "type": "invoke", "value": 1}\n', ":1: no f, .*--field f="),
        ('{"process": 0,\n' + FORMS["json"], ":1: not JSON"),
        (json.dumps([EVENTS[0], EVENTS[0]]), ": event 2: two open operations.*event 1"),
        ('[{"process": 0},\n{"process" 1}]', ":2: not JSON"),
        ("process,type,f\n0,invoke,read,1\n", ":2: 4 cells, but the header has 3"),
        ("# run 3\nsep=;\nf;start;end\nread;2;1\n", ":4: the return is before the call"),
        ("f,start,end\nread,soon,1\n", ':2: the time "soon" is no number'),
        ("f,pid,start,end\nread,1,1,5\nread,1,2,3\n", ":3: process 1 calls .*ignore=pid"),
        ("{:process 0 :type}\n", ":1: not EDN"),
        ("0 :invoke :read nil\n0 :okay :read 1\n", ":2: a line of a log ends in"),
        (b"\x1f\x8b\x08\0\0\0\0\0\0", "the compressed data is cut short"),
        (b"BZh91AY", "compressed with bzip2"),
        (b"\x89PNG\0\0", ":1: not a text"),
        ("# run 3\n" + FORMS["json"], ":1: not an event"),
        ('{"process": 0,}', ":1: not JSON"),
        (lines((0, "invoke", "write"), payload=1), ":1: no value, .*--field value=payload"),
        (str(EVENTS[0]) + "\n", ":1: not JSON .*double quotes"),
        ("0 :invoke :read nil\nINFO jepsen.print 0 :okay :read 1\n", ":2: a line of a log"),
        ("0 :invoke :read nil\nINFO jepsen.util: 0 :okay :read 1\n", ":2: a line of a log"),
        ("a,b\n1,2\n", "no line is an event"),
        ("", "no line is an event"),
    ],
    ids=lambda one: str(one)[:30],
)
def test_wrong_input_names_its_line(content, message, tmp_path):
    with pytest.raises(UsageError, match=message):
        judged(tmp_path, content)


def test_times_order_the_logs_of_several_clients(tmp_path):
    reader = (1, "invoke", "read", None, 5), (1, "ok", "read", 1, 6)
    text = lines(*reader, (0, "invoke", "write", 1, 1), (0, "ok", "write", 1, 2))
    assert judged(tmp_path, text)
    assert not judged(tmp_path, text, order="lines")
    assert judged(tmp_path, lines(*reader, (0, "invoke", "write", 1, 6)), order="time")
    assert not judged(tmp_path, lines(*reader, (0, "invoke", "write", 1, 7)), order="time")


def test_the_function_has_the_options_of_the_command(tmp_path):
    reader = (1, "invoke", "read", None, 5), (1, "ok", "read", 1, 6)
    (tmp_path / "h").write_text(lines(*reader, (0, "invoke", "write", 1, 1)) + '{"pro')
    assert check_history(tmp_path / "h", "register", drop_cut_line=True)
    assert not check_history(tmp_path / "h", "register", drop_cut_line=True, order="lines")


def test_a_fault_in_a_log_is_quoted_once(tmp_path):
    found = judged(tmp_path, ':nemesis :info :start "cut n1"\n:nemesis :info :stop healed {\n')
    assert found.history.faults == [(0, 'start "cut n1"'), (1, 'stop "healed {"')]


def test_a_history_without_answers_says_so(tmp_path):
    assert "no operation was answered" in str(judged(tmp_path, lines((0, "invoke", "read"))))
    assert "answered" not in str(judged(tmp_path, lines((0, "invoke", "read"), (0, "ok", "read"))))


def test_values_keep_their_kind(tmp_path):
    def reads(written, read):
        calls = (0, "invoke", "write", written), (0, "ok", "write"), (0, "invoke", "read")
        return bool(judged(tmp_path, lines(*calls, (0, "ok", "read", read))))

    assert reads({"a": [1, True], "b": None}, {"b": None, "a": [1, True]})
    assert not any([reads(1, True), reads([0], [False]), reads("1", 1), reads(0, None)])


def test_independent_keys_and_transactions(tmp_path):
    write = (0, "invoke", "write", ["a", 1]), (0, "ok", "write", ["a", 1])
    for key, right in (("a", False), ("b", True)):
        read = (0, "invoke", "read", [key, None]), (0, "ok", "read", [key, None])
        assert bool(judged(tmp_path, lines(*write, *read), independent=True)) is right
    both = (0, "invoke", "txn", [["w", "x", 1], ["append", "y", 1]])
    for x, y, right in ((1, [1], True), (None, [], True), (1, None, False)):
        steps = [["r", "x", x], ["r", "y", y]]
        text = lines(both, (1, "invoke", "txn", steps), (1, "ok", "txn", steps))
        assert bool(judged(tmp_path, text, "key-value")) is right


def test_edn_gives_back_what_was_printed():
    chance = Random(0)

    def value(depth):
        text = "".join(chance.choices('a ;"\\\n{]#é,', k=chance.randrange(5)))
        options = [None, True, chance.randint(-99, 99), chance.random(), text]
        if depth:
            options += [[value(depth - 1) for _ in range(chance.randrange(3))]]
            options += [{"k": value(depth - 1), "j": value(0)}]
        return chance.choice(options)

    maps = [{"a": value(2), "b": value(1)} for _ in range(by_depth(1000, 30_000))]
    read = edn.events(map(as_edn, maps))
    assert [frozen(one) for _, one in read] == [frozen(one) for one in maps]
    odd = ['{:a #{1 2N} #_ :gone :b #inst "x', 'y" :c \\a :d 1.5M} ; end']
    assert list(edn.events(odd)) == [(1, {"a": {1, 2}, "b": "x\ny", "c": "a", "d": 1.5})]


def test_plain_lines_of_edn_read_as_the_parser_reads_them():
    chance = Random(0)
    plain = ":a :nil :a/b? 1 -0 07 1.5 1e3 2N nil true null NaN x [ ] [ ] {} { } , % %s"
    words = plain.split()
    words += ['"a, nil"', '":b]"', '""', '"', "[1 nil]", "{:a 1}", "{1 2 true 3}", "{[1] 2}"]

    def read(lines):
        try:
            return [(line, frozen(one)) for line, one in edn.events(lines)]
        except edn.BadLineError as error:
            return error.line

    for _ in range(by_depth(2000, 200_000)):
        lines = []
        for _ in range(chance.randint(1, 2)):
            some = chance.choices(words, k=chance.randrange(4))
            inner = "".join(one + chance.choice([" ", " ", "  ", ", ", ""]) for one in some)
            lines.append(f"{{:v [{inner}{chr(34) * (inner.count(chr(34)) % 2)}]}}")
        slowly = read(f"{one};" for one in lines)  # No line with a comment is plain.
        assert read(lines) == slowly, lines


@pytest.mark.slow
@pytest.mark.skipif(not PUBLIC.is_dir(), reason="the public histories are not beside the clone")
def test_public_histories_have_their_verdicts():
    table = (PUBLIC / "etcd" / "verdicts.tsv").read_text().splitlines()
    for name, word in (line.split("\t") for line in table):
        assert check_history(PUBLIC / "etcd" / f"{name}.log", "cas-register").word == word, name
    for path in (PUBLIC / "key-value").glob("*.txt"):
        word = "linearizable" if path.stem.endswith("ok") else "not linearizable"
        assert check_history(path, "key-value").word == word, path.name

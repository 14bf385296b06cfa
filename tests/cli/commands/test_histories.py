"""`quorate histories`: statuses, options and outputs. Its page in the manual is run elsewhere."""

import json
from pathlib import Path

import pytest

from quorate.checkers.code.histories.models import MODELS
from quorate.cli.commands import histories
from quorate.tests.checkers.code.histories.test_limits import HARD
from quorate.tests.cli.conftest import Quorate

NASTY = "</script><img src=x onerror=alert(1)>\x1b[2J\n::error::/* script */"


def save(name: str, written: object, read: object, process: object = 1) -> str:
    calls = [(0, "invoke", "write", written), (0, "ok", "write", written)]
    calls += [("nemesis", "info", "cut", written)]
    calls += [(process, "invoke", "read", None), (process, "ok", "read", read)]
    rows = (dict(zip(("process", "type", "f", "value"), one, strict=True)) for one in calls)
    Path(name).write_text("".join(json.dumps(one) + "\n" for one in rows), encoding="utf-8")
    return name


def test_the_gravest_status_counts_and_every_file_is_judged(quorate: Quorate) -> None:
    good = save("good", 1, 1)
    bad = save("bad", 1, None)
    assert quorate("histories", good, "--model", "register").status == 0
    stale = save("stale", 1, None)
    Path(stale).write_text(Path(stale).read_text() + Path(good).read_text())
    assert quorate("histories", stale, "--model", "register").status == 1
    assert quorate("histories", stale, "--model", "register", "--sequential").status == 0
    ran = quorate("histories", good, bad, "--model", "register", "--json", "-")
    verdicts = [one["verdict"] for one in ran.json["histories"]]
    assert (ran.status, verdicts) == (1, ["linearizable", "not linearizable"])
    ran = quorate("histories", "missing", bad, "--model", "register", "--json", "-")
    assert (ran.status, ran.err) == (2, "error: missing: No such file or directory\n")
    told = ran.json["histories"][1]
    assert (told["verdict"], told["wrong_with_line"]) == ("not linearizable", 5)
    assert [one["call_line"] for one in told["conflict"]] == [1, 4]


def test_the_files_of_one_run(quorate: Quorate) -> None:
    Path("a").write_text("who,op,value,start,end\nann,write,1,1,2\n")
    Path("b").write_text("who,op,value,start,end\nbob,read,,3,4\n")
    words = "histories", "a", "b", "--model", "register", "--field", "process=who"
    alone = quorate(*words, "--json", "-")
    together = quorate(*words, "--one-run", "--json", "out.json")
    assert (alone.status, together.status) == (3, 1)
    assert alone.omissions("unobserved_writes", "scope") == ["a"]
    (remedy,) = alone.omissions("separate_files", "remedy")
    assert "--one-run" in remedy
    assert "b:2" in together.out
    (told,) = together.json["histories"]
    assert told["reading"]["form"] == "CSV"
    assert told["reading"]["fields"] == {
        "process": ["who"],
        "f": ["op"],
        "value": ["value"],
        "call": ["start"],
        "return": ["end"],
    }
    assert [(one["file"], one["call_line"]) for one in told["conflict"]] == [("a", 2), ("b", 2)]
    assert quorate(*words, "--field", "key").status == 2


def test_the_help_names_the_models_and_statuses(quorate: Quorate) -> None:
    words = quorate("histories", "--help").out.replace("-\n", "-").split()
    assert all(name in "".join(words) for name in MODELS)
    assert "".join(histories.EPILOG.split()) in "".join(words)


def test_not_decided(quorate: Quorate) -> None:
    Path("hard").write_text("".join(json.dumps(one) + "\n" for one in HARD), encoding="utf-8")
    ran = quorate("histories", "hard", "--model", "counter", "--max-memory", "1M", "--json", "j")
    (told,) = ran.json["histories"]
    assert (ran.status, told["verdict"]) == (3, "not decided")
    assert "1 MiB" in told["limit"]
    assert "0 configurations" not in ran.out


def test_a_guessed_order_is_a_doubt_even_beside_a_violation(quorate: Quorate) -> None:
    events = map(json.loads, Path(save("h", 1, 2)).read_text().splitlines())
    timed = [json.dumps(one | {"time": at}) + "\n" for at, one in enumerate(events)]
    Path("h").write_text("".join([*timed[-2:], *timed[:-2]]))
    words = "histories", "h", "--model", "register", "--json", "-"
    guessed = quorate(*words)
    chosen = quorate(*words, "--order", "time")
    assert (guessed.status, [one["kind"] for one in guessed.json["doubts"]]) == (
        1,
        ["uncertain_order"],
    )
    assert (chosen.status, chosen.json["doubts"]) == (1, [])


def test_text_stays_text(quorate: Quorate) -> None:
    ran = quorate("histories", save("h", NASTY, None, NASTY), "--model", "register", "--html", "p")
    assert ran.status == 1
    assert "\x1b" not in ran.out
    assert "\n::" not in ran.out
    page = Path("p").read_text(encoding="utf-8")
    assert (page.count("</script>"), page.count("<img"), page.count("use strict")) == (2, 0, 1)


@pytest.mark.parametrize(
    ("words", "message"),
    [
        ("--model registr", "did you mean 'register'"),
        ("--model queue --initial 3", "queue takes no initial value"),
        ("--model register --initial [1,", "--initial takes JSON"),
        ("--model queue --set a=1", "are for specs"),
        ("--model register --max-memory 5", "not a size such as"),
        ("--model register --html h", "would be overwritten"),
    ],
)
def test_wrong_options(quorate: Quorate, words: str, message: str) -> None:
    ran = quorate("histories", save("h", 1, 1), *words.split())
    assert (ran.status, ran.out) == (2, "")
    assert message in ran.err

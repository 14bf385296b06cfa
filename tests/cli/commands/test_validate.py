"""`quorate validate`: the examples of docs/validation.md, and what else it answers."""

from __future__ import annotations

import json
import re
import subprocess
import sys
from pathlib import Path

import pytest
from typer.testing import CliRunner

from quorate.cli.commands.table import app
from quorate.tests.cli.conftest import Quorate
from quorate.tests.cli.documents import block
from quorate.tests.cli.specs import write
from quorate.tests.docs.test_pages import same

PAGE = Path(__file__).parents[3] / "docs" / "validation.md"


def files() -> dict[str, str]:
    """The files of the page, and what the command prints about one."""
    pattern = r"<!-- (?:file|output): (.*?) -->\n```\w*\n(.*?)```"
    return dict(re.findall(pattern, PAGE.read_text(encoding="utf-8"), re.DOTALL))


@pytest.fixture
def lease(quorate: Quorate) -> list[str]:
    """The lock server's spec and log in the folder of the test; the words that name them."""
    write(Path(), *block("spec"))
    write(Path(), "lock.ndjson", files()["lock.ndjson"])
    return ["--model", "lease.py:Lease", "--set", "clients=3"]


def test_the_example_of_the_page(quorate: Quorate, lease: list[str]) -> None:
    ((words, shown),) = [item for item in files().items() if item[0].startswith("lock.ndjson ")]
    command, _, output = shown.partition("\n")
    assert command == f"$ quorate validate {words}"
    ran = quorate("validate", *words.split())
    assert (ran.status, ran.err) == (1, "")
    assert same(output, ran.out), ran.out
    assert quorate("validate", "lock.ndjson", *lease, "--unlogged", "give_back").status == 0


def test_a_log_with_words_of_its_own(lease: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("server.py", "lock_log.py"):
        write(Path(), name, files()[name])
    log = subprocess.run([sys.executable, "server.py"], capture_output=True, text=True, check=True)
    words = ["validate", "-", *lease, "--map", "lock_log.py:log_map", "--json", "-"]
    ran = CliRunner().invoke(app, words, input=log.stdout)
    found = json.loads(ran.stdout)
    assert (ran.exit_code, found["verdict"], found["order"]) == (0, "valid", "clock")
    assert (found["events"], found["passed"]) == (1, 1)


def test_the_answer_as_json(quorate: Quorate, lease: list[str]) -> None:
    ran = quorate("validate", "lock.ndjson", *lease, "--json", "-")
    found = ran.json
    assert (ran.status, found["verdict"], found["passed"]) == (1, "invalid", 3)
    assert found["next"] == {"line": 4, "event": "lend", "node": "client3"}
    (reason,) = found["why_not"]
    (guard,) = reason["guards"]
    assert guard["guard"] == "self.owner is None"
    assert guard["values"] == {"owner": "client2"}
    assert found["states"] == [{"owner": "client2", "holders": "{client2}"}]


def test_a_run_of_the_spec_that_breaks_a_claim_is_not_valid(
    quorate: Quorate, lease: list[str]
) -> None:
    words = ["validate", "lock.ndjson", *lease, "--flaw", "impatient", "--unlogged", "give_up"]
    ran = quorate(*words, "--json", "out.json")
    found = json.loads(Path("out.json").read_text())
    assert (ran.status, found["broken_claims"], found["next"]["line"]) == (1, ["exclusive"], 4)
    assert "breaks exclusive" in ran.out


@pytest.mark.slow
@pytest.mark.parametrize(
    ("log", "text"),
    [
        (b'{"event": "give_back"}', "cannot follow stdin:1"),
        (b"", "stdin: no line is an event"),
        (b"BZh", "stdin: compressed with bzip2"),
        (b"\x80", "stdin: not a text"),
    ],
)
def test_stdin_has_one_name(lease: list[str], log: bytes, text: str) -> None:
    assert text in CliRunner().invoke(app, ["validate", "-", *lease], input=log).output


def test_limits_make_it_inconclusive(quorate: Quorate, lease: list[str]) -> None:
    words = ["validate", "lock.ndjson", *lease, "--unlogged", "give_back"]
    ran = quorate(*words, "--max-unlogged", "0", "--json", "-")
    assert (ran.status, ran.json["verdict"]) == (3, "inconclusive")
    assert "0 unlogged steps" in ran.json["limit"]
    assert ran.json["next"] == {"line": 4, "event": "lend", "node": "client3"}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("words", "complaint"),
    [
        (["none.ndjson"], "none.ndjson: No such file or directory"),
        (["empty.ndjson"], "empty.ndjson: no line is an event of lease.py:Lease"),
        (["wrong.ndjson"], "wrong.ndjson:2:1: not a JSON object: Expecting value"),
        (["lock.ndjson", "--order", "clock"], "--order clock: line 1 has no clock"),
        (["lock.ndjson", "--order", "files"], "unknown order 'files'"),
        (["lock.ndjson", "--map", "raft"], "unknown log 'raft' of lease.py:Lease"),
        (["lock.ndjson", "--map", "lease.py:Lease"], "is not a LogMap"),
        (["lock.ndjson", "--unlogged", "steal"], "no action steal to be unlogged (actions: lend,"),
    ],
)
def test_wrong_input_is_named(
    quorate: Quorate, lease: list[str], words: list[str], complaint: str
) -> None:
    write(Path(), "empty.ndjson", "\n")
    write(Path(), "wrong.ndjson", '{"event": "lend"}\nlend\n')
    ran = quorate("validate", *words, *lease, "--json", "out.json")
    assert (ran.status, ran.out) == (2, "")
    assert complaint in ran.err
    assert not Path("out.json").exists()


def test_a_line_without_end_is_refused_before_it_is_read(quorate, lease) -> None:
    with open("huge.ndjson", "wb") as file:
        file.truncate(50_000_000)
    ran = quorate("validate", "huge.ndjson", *lease)
    assert (ran.status, ran.err) == (2, "error: huge.ndjson: line 1 is longer than 20 MB\n")


def lent_and_given_back(first, second) -> str:
    lines = [
        {"event": event, "node": "client1", "clock": {"client1": count}, "time": count}
        for event, count in (("lend", first), ("give_back", second))
    ]
    return str(write(Path(), "two.ndjson", "\n".join(map(json.dumps, lines))))


def test_a_clock_that_goes_back_is_not_valid(quorate, lease) -> None:
    ran = quorate("validate", lent_and_given_back(2, 1), *lease, "--json", "-")
    assert (ran.status, ran.json["log"], ran.json["next"]["line"]) == (1, "two.ndjson", 2)
    (reason,) = ran.json["why_not"]
    assert "client1 goes back to 1" in reason["step"]


def test_times_that_clocks_take_precedence_over_are_said_to_be_unchecked(quorate, lease) -> None:
    words = "validate", lent_and_given_back(1, 2), *lease, "--json", "-"
    assert quorate(*words).omissions("unused_order") == ["time"]
    assert quorate(*words, "--order", "time").omissions("unused_order") == ["clock"]


def test_too_many_open_values_are_inconclusive(quorate, lease, monkeypatch) -> None:
    monkeypatch.setattr("quorate.checkers.code.validation.moves.LISTED", 2)
    write(Path(), "open.ndjson", '{"event": "lend", "global": {"owner": "client3"}}')
    ran = quorate("validate", "open.ndjson", *lease, "--json", "-")
    assert (ran.status, ran.json["next"]["line"]) == (3, 1)
    assert ran.json["limit"].startswith("lend: client has 3 values")


@pytest.mark.parametrize(("time", "status"), [(1, 3), (3, 1)])
def test_an_unmodelled_event_counts_from_its_time_in_joined_logs(
    quorate: Quorate, lease: list[str], time: int, status: int
) -> None:
    events = [
        {"event": "give_back", "node": "client1", "time": 2},
        {"event": "lend", "node": "client2", "time": time, "unmodelled": "a restore"},
    ]
    write(Path(), "joined.ndjson", "\n".join(map(json.dumps, events)))
    assert quorate("validate", "joined.ndjson", *lease).status == status


GROWING_DICT = """\
from quorate.language import Node, Nodes, Spec, action

class Growing(Spec):
    servers: Nodes
    seen: dict[Node, int] = {}

    @action
    def see(self, server: Node):
        self.seen[server] = eval("1")  # The compiler refuses this.

    @action
    def forget(self, server: Node):
        self.seen.pop(server, None)
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("event", "seen", "status"),
    [("see", 1, 0), ("see", 2, 1), ("see", None, 1), ("forget", None, 0), ("forget", 1, 1)],
)
def test_state_gives_the_own_entry_of_a_dict_that_begins_empty_under_cpython(
    quorate: Quorate, event: str, seen: int | None, status: int
) -> None:
    write(Path(), "growing.py", GROWING_DICT)
    line = {"event": event, "node": "server1", "state": {"seen": seen}}
    write(Path(), "seen.ndjson", json.dumps(line))
    ran = quorate("validate", "seen.ndjson", "--model", "growing.py", "--set", "servers=2")
    assert ran.status == status, ran


def status_after_two_sights(quorate: Quorate, spec: str, seen: object) -> int:
    write(Path(), "growing.py", spec)
    events = [
        {"event": "see", "node": "server1"},
        {"event": "see", "node": "server2", "state": {"seen": seen}},
    ]
    write(Path(), "seen.ndjson", "\n".join(map(json.dumps, events)))
    return quorate("validate", "seen.ndjson", "--model", "growing.py", "--set", "servers=2").status


@pytest.mark.slow
@pytest.mark.parametrize(
    ("seen", "status"),
    [
        ({"server1": 1, "server2": 1}, 0),
        ({"#map": [["server1", 1], ["server2", 1]]}, 0),
        ({"any_of": [{"server1": 2}, {"server1": 1, "server2": 1}]}, 0),
        ({"server1": 2, "server2": 1}, 1),
        ({"server1": 1, "server2": 2}, 1),
        ({"server2": 1}, 1),
        ({}, 1),
        ({"server3": 1}, 1),
        ([1, 1], 1),
    ],
)
def test_state_may_also_give_the_whole_of_such_a_dict(
    quorate: Quorate, seen: object, status: int
) -> None:
    assert status_after_two_sights(quorate, GROWING_DICT, seen) == status


@pytest.mark.slow
@pytest.mark.parametrize("is_whole", [False, True])
@pytest.mark.parametrize(("added", "status"), [("server2", 0), ("server1", 1)])
def test_an_addition_is_verified_in_the_entry_and_in_the_whole(
    quorate: Quorate, is_whole: bool, added: str, status: int
) -> None:
    spec = GROWING_DICT.replace("Node, int", "Node, set[Node]").replace(
        'self.seen[server] = eval("1")',
        'for peer in self.servers: self.seen.setdefault(peer, eval("set()")).add(server)',
    )
    entry = {"adds": [added]}
    seen = {"server1": entry, "server2": entry} if is_whole else entry
    assert status_after_two_sights(quorate, spec, seen) == status


ONE_VARIABLE = """\
from collections import Counter
from typing import TypedDict
from quorate.language import Map, Node, Nodes, Spec, action, each

class Pair(TypedDict):
    a: int
    b: int

class One(Spec):
    servers: Nodes
    seen{declared}

    @action
    def see(self, server: Node):
        one = {one}
        self.seen{change}
"""
NESTED = ": Map[Node, dict[Node, int]] = each({})"


@pytest.mark.slow
@pytest.mark.parametrize("one", ["1", "eval('1')"])
@pytest.mark.parametrize(
    ("declared", "change", "group", "wrong", "right"),
    [
        (": dict[Node, int] = {}", "[server] = one", "global", {}, {"server1": 1}),
        (": dict[int, int] = {0: 0}", "[1] = one", "global", {"1": 1}, {"0": 0, "1": 1}),
        (": Counter[Node] = Counter()", "[server] = one", "global", {}, {"server1": 1}),
        (": Map[Node, int] = each(0)", "[server] = one", "global", {"server1": 0}, {}),
        (": Pair = Pair(a=0, b=0)", " = Pair(a=one, b=0)", "global", {"a": 0}, {"a": 1}),
        (NESTED, "[server][server] = one", "state", {}, {"server1": 1}),
        (": dict[Node, set[Node]] = {}", ".clear()", "state", [], None),
    ],
)
def test_left_out_keys_mean_the_same_with_and_without_compilation(
    quorate, one, declared, change, group, wrong, right
) -> None:
    write(Path(), "one.py", ONE_VARIABLE.format(declared=declared, change=change, one=one))
    for seen, status in ((wrong, 1), (right, 0)):
        line = {"event": "see", "node": "server1", group: {"seen": seen}}
        write(Path(), "seen.ndjson", json.dumps(line))
        ran = quorate("validate", "seen.ndjson", "--model", "one.py", "--set", "servers=2")
        assert ran.status == status, ran

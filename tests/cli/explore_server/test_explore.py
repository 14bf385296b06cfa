"""`quorate explore` without a browser: its answers, and whom it gives them to."""

from __future__ import annotations

import html
import http.client
import re
from contextlib import closing
from pathlib import Path
from types import SimpleNamespace
from urllib.parse import urlsplit

import pytest

from quorate.api.catalog.built_in import CORPUS
from quorate.checkers.specs.stepping import navigator
from quorate.cli.explore_server import session as sessions
from quorate.cli.explore_server.questions import ExploreOptions, WebUiRequest
from quorate.cli.explore_server.server import ExploreServer
from quorate.support.errors import UsageError
from quorate.tests.cli.explore_server.serving import STORE, running, served
from quorate.tests.cli.specs import ADAPTER, LOCK, MANIFEST, edited, write
from quorate.tests.depth import quick_cases
from quorate.tests.reports.pages import IMPLEMENTED
from quorate.traces.itf.document import read_document

UNCOMPILED = edited(LOCK, ("self.holds[client] = True", "self.holds[client] = bool(vars())"))
BOTH = pytest.mark.parametrize("spec", [LOCK, UNCOMPILED], ids=["compiled", "cpython"])


@pytest.fixture
def explore(quorate):
    """Opens a spec's text, or a trace, and gives a function that asks about it."""

    def opened(spec=LOCK, flaws=(), trace=None):
        model = None if trace else f"{write(Path(), 'lock.py', spec)}:Lock"
        session = sessions.ExploreSession(
            ExploreOptions(model, None, (), flaws, trace, Path("traces"), 120)
        )
        assert session._opened[""].instance.compiled is (spec != UNCOMPILED)
        return lambda kind, query="": session.answer(WebUiRequest.of(kind, query.removeprefix("#")))

    return opened


def text(markup):
    return " ".join(html.unescape(re.sub(r"<[^>]+>", " ", markup)).split())


@BOTH
def test_a_state_has_its_steps_their_changes_and_the_guards_of_the_others(explore, spec):
    told = text(explore(spec)("view", "step=take(client1)&at=1")["next"])
    may, _, may_not = told.partition("What may not happen")
    assert may.strip() == (
        "What may happen next 1 release(client1) The holder gives the lock back. "
        "holds[client1] True False"
    )
    assert re.search(r"take\(client1\) needs (require\()?not self.holds\[client\]", may_not)
    assert re.search(r"take\(client2\) needs [^;]*not any\(self.holds\[c\].* lock.py:31", may_not)
    assert "All 3 states" in may_not


@BOTH
def test_the_shortest_way_is_found_or_known_not_to_exist(explore, spec):
    ask = explore(spec, ("steal",))
    assert ask("search", "text=exclusive")["link"].count("step=") == 2
    here = "step=take(client2)&at=1&text="
    found = ask("search", here + "holds[client1] and not self.holds[client2]")
    assert found["link"].endswith(
        "step=take(client2)&step=take(client1)&step=release(client2)&at=3"
    )
    anew = ask("search", here + "holds[client1] and not holds[client2]&anew=1")
    assert re.fullmatch(r"#start=0&first=\w+&step=take\(client1\)&at=1", anew["link"])
    for goal in ("deadlock", "sum(holds[c] for c in clients) > limit"):
        told = "No run leads there from this state within the bounds."
        assert ask("search", here + goal) == {"told": told}


def test_compiled_code_finds_as_short_a_way(explore, monkeypatch):
    monkeypatch.setattr("quorate.api.running.stepping._QUICK", -1)
    ask = explore(flaws=("steal",))
    found = ask("search", "text=all(holds[c] for c in clients) and mode is FAIR")
    assert "exclusive violated" in text(ask("view", found["link"] + "&whole=1")["run"])
    assert found["link"].count("step=") == 2
    assert ask("search", "text=deadlock") == {"told": "No run leads there within the bounds."}


def test_a_condition_names_only_what_the_spec_has(explore):
    ask = explore()
    for wrong in ("hold", "open('x')", "self.__class__", "(c for c in clients).gi_frame", "1 +"):
        with pytest.raises(UsageError, match=r"has nothing called|no expression"):
            ask("search", f"text={wrong.replace('+', '%2B')}")
    with pytest.raises(UsageError, match="nothing called 'open'"):
        ask("search", "text=open('x', 'w') and all(1 for open in clients)")


NAMES = """
from enum import Enum
from quorate.language import *

Door, Lift = Enum("Door", "OPEN IDLE"), Enum("Lift", "UP IDLE")

class Lock(Spec):
    door: Door = Door.OPEN
    lift: Lift = Lift.UP
    sum: int = 0

    @action
    def go(self) -> None:
        require(self.sum < 3)
        self.door, self.lift, self.sum = Door.IDLE, Lift.IDLE, self.sum + 1

    @invariant
    def small(self) -> bool:
        return self.sum != 2 and self.sum != 7
"""


def test_a_name_in_a_condition_means_what_its_author_does(explore):
    ask = explore(NAMES)
    for goal in ("sum == sum([1, 1])", "sum == 2 and all(sum for sum in [sum])", "not small()"):
        assert ask("search", f"text={goal}")["link"].count("step=") == 2, goal
    for goal, told in {
        "door is IDLE": "write Door.IDLE or Lift.IDLE",
        "not small": "write small()",
        "not self.small": "write small()",
    }.items():
        with pytest.raises(UsageError, match=re.escape(told)):
            ask("search", f"text={goal}")


def test_a_search_from_the_start_ignores_a_first_state_that_is_not_initial(explore):
    explore(NAMES)("save", "step=go()&text=far")
    path = Path("traces/far.itf.json")
    for old, new in (("0", "6"), ("1", "7")):
        path.write_text(re.sub(f'("#bigint": ?"){old}"', rf'\g<1>{new}"', path.read_text()))
    ask = explore(trace=path)
    assert "takes 0 steps" in ask("search", "text=sum == 6")["told"]
    assert "No run leads there" in ask("search", "text=sum == 6&anew=1")["told"]


ODD = """
from typing import Annotated
from quorate.language import *

class Lock(Spec):
    clients: Nodes = parameter(1)
    n: Annotated[int, between(0, 2)] = 0
    held: dict[Node, int] = {}

    @start
    def begin(self) -> None:
        self.n = choose({0, 2})

    @action
    def count(self, client: Node) -> None:
        within(client not in self.held, "more counting")
        self.n += 1
        self.held[client] = self.n

    @action
    def drop_it(self, client: Node) -> None:
        require(client in self.held)

    @process
    async def work(self) -> None:
        await point("first")
        await point("second")
"""


def test_bounds_processes_other_starts_and_failing_steps_are_told(explore, quorate):
    ask = explore(ODD)
    first = text(ask("view")["next"])
    assert "Begin in another state n = 2" in first
    assert "drop_it(client1) needs client in self.held" in first
    assert "work_second() needs work_pc == 'second'" in first
    assert "bound of the model (more counting)" in text(
        ask("view", "step=count(client1)&at=1")["next"]
    )
    assert "fails: a value of n leaves its declared bound" in text(ask("view", "start=1")["next"])
    assert "has no value" in ask("search", "text=held[client1] == 2")["told"]
    ask("save", "start=1&step=count(client1)&text=fails")
    assert quorate("replay", "traces/fails.itf.json").status == 0


def test_a_saved_path_replays_and_opens_again(explore, quorate):
    ask = explore(flaws=("steal",))
    path = "step=take(client1)&step=take(client2)&text="
    for name in ("../out", "a/b", ".hidden", ""):
        with pytest.raises(UsageError, match="name"):
            ask("save", path + name)
    assert ask("save", path + "two") == {"told": "Saved as traces/two.itf.json."}
    with pytest.raises(UsageError, match="exists already"):
        ask("save", path + "two")
    ran = quorate("replay", "traces/two.itf.json", "--json", "-")
    assert (ran.status, '"exclusive"' in ran.out) == (0, True)
    again = explore()
    ((_, link),) = again("view", "whole=1")["traces"]
    assert "with the flaw steal" in again("view", f"{link}&whole=1")["settings"]
    with pytest.raises(UsageError, match="no such trace"):
        again("view", "trace=../traces/two.itf.json")


def test_a_path_ends_where_the_spec_does_not_take_it(explore):
    answer = explore()("view", "step=take(client1)&step=take(client2)&at=2&whole=1")
    assert (answer["at"], answer["note"]) == (
        1,
        "Step 2 of this path is not possible: take(client2).",
    )


def test_a_trace_opens_at_any_step_and_can_be_left(explore, monkeypatch):
    monkeypatch.setattr(navigator, "SMALL", 10)
    ask = explore(trace=CORPUS / "two-phase-commit-system" / "C07-yes-not-forced.itf.json")
    answer = ask("view", "at=1&whole=1")
    assert (answer["note"], answer["run"].count("<tr")) == ("", 8)
    assert "The states around this one" in answer["next"]
    assert "receive_vote(…) needs message in self.network" in text(answer["next"])
    links = re.findall(r'<li><a href="([^"]+)"><kbd>', answer["next"])
    assert sorted(one.count("step=") for one in links)[-2:] == [2, 6]  # one keeps the trace's rest


def module_session(*changes):
    write(Path(), "Store.tla", edited(STORE, *changes))
    write(Path(), "Store.cfg", "INIT Init NEXT Next")
    options = ExploreOptions("Store.tla", None, (), (), None, Path("traces"), 120)
    return sessions.ExploreSession(options)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("change", "last", "has_note"),
    [
        (("Next == ", "Next == (value' = 7 /\\ UNCHANGED first) \\/ "), (3, 2), False),
        (("1..3", "0..3"), (3, 2), False),
        (("1..3", "3..3"), (3, 2), False),
        (("1..3", "{1, 2, 4}"), (0, 2), True),
        (("{1, 2}", "{0, 1, 2}"), (3, 2), False),
        (("{1, 2}", "{1, 4}"), (3, 4), True),
    ],
)
def test_after_an_edit_a_path_is_the_same_or_has_a_note(quorate, change, last, has_note):
    search = WebUiRequest("search", text="value = 3 /\\ first = 2", anew=True)
    question = WebUiRequest.of("view", module_session().answer(search)["link"][1:] + "&whole=1")
    session = module_session(change)
    assert bool(session.answer(question)["note"]) is has_note
    trace = session._opened[""].walked(question.start, question.steps, question.first)[1]
    assert trace.named(-1) == dict(zip(("value", "first"), last, strict=True))


def test_a_name_in_quotes_is_pointed_out(explore):
    ask = explore(UNCOMPILED)
    denial = ask("search", "text=limit < 0")["told"]
    told = ask("search", 'text=any(c == "client2" and holds[c] for c in clients)')["told"]
    assert not told.startswith(denial)
    assert '"client2"' in told
    assert '"FAIR"' in ask("search", "text=mode != 'FAIR'")["told"]
    assert ask("search", 'text="other" == "text"')["told"] == denial


@pytest.mark.slow
@pytest.mark.parametrize("model", ["lock", "lock.py:Lock"])
def test_the_traces_of_other_commands_open_and_show_where_the_code_differed(quorate, model):
    write(Path(), "lock.py", LOCK)
    write(Path(), "adapter.py", edited(ADAPTER, ("self.lock.holders.remove(client)", "None")))
    write(Path(), "manifest.toml", MANIFEST + IMPLEMENTED)
    for name in ("lock", "./lock.py:Lock", "lock.py:Other"):
        quorate("check", name, "--flaw", "steal", "--workers", 1)
    assert quorate("conform", "lock", "--stages", "transitions", "--workers", 1).status == 1
    folder = Path("quorate-traces")
    session = sessions.ExploreSession(ExploreOptions(model, None, (), (), None, folder, 120))
    links = dict(session.answer(WebUiRequest("view", whole=True))["traces"])
    assert set(links) == {path.name for path in folder.iterdir() if "Other" not in path.name}
    assert len(links) == 3
    for name in links:
        run = session.answer(WebUiRequest("view", trace=name, whole=True))["run"]
        ending = run.rpartition("<tr")[2].partition("bad ending")[2].partition("</small>")[0]
        assert ("holds[client" in ending) is ("conform" in name)


@pytest.mark.slow
def test_the_reasons_of_a_lasso_keep_their_lines(explore):
    path = CORPUS / "lock-service-progress" / "no-queue.itf.json"
    run = explore(trace=path)("view", "whole=1")["run"]
    assert read_document(path).required_header().note in html.unescape(run)


def answer_of(server, method, path, **headers):
    with closing(http.client.HTTPConnection(*server.server_address)) as connection:
        connection.request(method, path, headers=headers)
        return connection.getresponse()


def test_only_its_own_page_is_answered(tmp_path):
    with served("transaction-commit", tmp_path) as server:
        host, port = server.server_address
        own = f"{host}:{port}"

        def status(method, path, **headers):
            return answer_of(server, method, urlsplit(server.url).path + path, **headers).status

        assert host == "127.0.0.1"
        assert status("GET", "") == status("GET", "", Host=f"localhost:{port}") == 200
        assert status("POST", "version", Origin=f"http://{own}") == 200
        assert status("GET", "../pyproject.toml") == 404
        other = f"example.org:{port}"
        assert status("GET", "", Host=other) == 403
        assert status("POST", "version", Host=other, Origin=f"http://{other}") == 403
        assert status("POST", "save") == 403
        for origin in ("null", f"http://{other}", f"http://{host}:{port + 1}"):
            assert status("POST", "save", Origin=origin) == 403


def test_nothing_is_answered_without_the_token_of_the_address():
    with running(ExploreServer(SimpleNamespace(version=1), 0)) as server:
        address = urlsplit(server.url)
        origin = f"http://{address.netloc}"
        assert answer_of(server, "POST", f"{address.path}version", Origin=origin).status == 200
        for start in ("/", "//", "/guess/", "/%C3%A9/", address.path[:-2] + "/"):
            assert answer_of(server, "GET", start).status == 403
            assert answer_of(server, "POST", f"{start}version", Origin=origin).status == 403


def test_the_address_for_a_command_line_works_once():
    with running(ExploreServer(SimpleNamespace(version=1), 0)) as server:
        once = urlsplit(server.single_use_url()).path
        assert once not in server.url
        assert answer_of(server, "GET", once).getheader("Location") == server.url
        assert answer_of(server, "GET", once).status == 403


@quick_cases("words2-a trace has its own settings")
@pytest.mark.parametrize(
    ("words", "problem"),
    [
        (["nothing"], "unknown model 'nothing'"),
        (["raft", "--step", "1"], "--step needs a trace"),
        (["a.itf.json", "--flaw", "x"], "a trace has its own settings"),
    ],
)
def test_a_wrong_command_serves_nothing(quorate, words, problem):
    ran = quorate("explore", *words)
    assert (ran.status, ran.out) == (2, "")
    assert problem in ran.err

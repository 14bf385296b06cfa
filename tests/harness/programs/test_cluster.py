"""The lines of the mode `nodes`, and the meaning of their answers."""

import pickle
from pathlib import Path

import pytest

from quorate.harness.nodes.events import ClientAnswer, EventKind, NodeEvent, Reaction, Request
from quorate.harness.programs import Program
from quorate.support import lifeline
from quorate.support.errors import UsageError
from quorate.tests.harness.programs.driving import deliver, opened, puppet, puppet_command, start

FIRST = {"to": "b", "message": "first"}
SECOND = {"to": "b", "message": "second"}


def test_each_event_has_its_line():
    with puppet(disconnect="answer = {'state': {'seen': seen}}") as program:
        cluster = opened(program, tick=10)
        start(cluster)
        cluster.handle(NodeEvent(EventKind.TIMEOUT, "a", 9.9, timer="tick"))
        cluster.handle(NodeEvent(EventKind.TIMEOUT, "a", 11, timer="election"))
        cluster.handle(NodeEvent(EventKind.REQUEST, "a", 12, request=Request(4, "put", {"x": 1})))
        deliver(cluster, {}, cut=0)
        seen = cluster.handle(NodeEvent(EventKind.DISCONNECT, "b", 2, "a")).state["seen"]
    assert list(seen.pop(2)) == ["type", "node", "now", "seed", "stored", "folder"]
    cluster_of_two = {"nodes": ["a", "b"], "parameters": {"size": 2}}
    assert seen == [
        {"type": "hello", "version": 1},
        {"type": "reset", **cluster_of_two, "flaws": ["flaw"], "seed": 7},
        {"type": "tick", "node": "a", "now": 10},
        {"type": "timeout", "node": "a", "now": 11, "timer": "election"},
        {
            "type": "request",
            "node": "a",
            "now": 12,
            "id": 4,
            "action": "put",
            "arguments": {"x": 1},
        },
        {"type": "deliver", "node": "a", "now": 1, "from": "b", "message": {}},
        {"type": "crash", "node": "a", "now": 1},
        {"type": "disconnect", "node": "b", "now": 2, "peer": "a"},
    ]


@pytest.fixture(scope="module")
def echo():
    with puppet() as program:
        yield program


def test_an_answer_becomes_a_reaction_and_null_is_absent(echo):
    cluster = opened(echo)
    answer = {
        "send": [
            {"to": "b", "message": {"ok": True}, "store": None},
            {"to": "a", "message": "\x1b"},
        ],
        "timers": {"election": 150, "lease": None},
        "answers": [{"id": 0, "value": 3}, {"id": 5, "refused": True}],
    }
    reaction = deliver(cluster, answer)
    assert [str(sent.message) for sent in reaction.sent] == ['{"ok":true}', "␛"]
    assert reaction.timers == answer["timers"]
    assert reaction.answers == [ClientAnswer(0, 3), ClientAnswer(5, is_refusal=True)]
    assert deliver(cluster, dict.fromkeys([*answer, "state", "store", "panic"])) == Reaction()
    long = {"log": "é" * 200_000}
    assert deliver(cluster, {"state": long}).state == long
    cluster.close()


@pytest.mark.parametrize(
    ("answer", "needs", "outcomes"),
    [
        ({"store": 1, "send": [FIRST]}, (), [(0, None), (0, 1), (1, 1)]),
        ({"send": [FIRST, {"store": 0}]}, (), [(0, None), (1, None), (1, 0)]),
        ({"store": 1, "send": [FIRST, {"store": 2}]}, (), [(0, None), (0, 1), (1, 1), (1, 2)]),
        ({"send": [FIRST, SECOND]}, (), [(0, None), (1, None), (2, None)]),
        ({"send": [FIRST, SECOND]}, ("no_loss",), [(2, None), (2, None), (2, None)]),
        ({"send": [FIRST, {"store": 1}]}, ("no_loss",), [(0, None), (1, None), (1, 1)]),
    ],
)
def test_a_crash_keeps_the_sends_and_stores_before_it(echo, answer, needs, outcomes):
    for cut, expected in enumerate(outcomes):
        cluster = opened(echo, needs=needs)
        reaction = deliver(cluster, {**answer, "state": {}, "answers": [{"id": 1}]}, cut)
        assert (len(reaction.sent), start(cluster).state["stored"]) == expected
        assert (reaction.state, reaction.answers, reaction.points) == (None, [], len(outcomes) - 1)
        cluster.close()


def test_an_answer_that_repeats_has_its_effects_again(echo):
    cluster = opened(echo)
    for value in (1, 2, 1):
        deliver(cluster, {"store": value})
    assert start(cluster).state["stored"] == 1
    counts = [len(deliver(cluster, {"send": [FIRST]}, cut).sent) for cut in (None, 0, None)]
    assert counts == [1, 0, 1]
    cluster.close()


def test_each_life_has_a_seed_that_other_nodes_do_not_change(echo):
    def seeds(seed, nodes):
        cluster = opened(echo, seed)
        found = [start(cluster, node).state["seed"] for node in nodes]
        cluster.close()
        return found

    assert len({*seeds(1, "aab"), *seeds(2, "aab")}) == 6
    assert seeds(1, "baa")[1:] == seeds(1, "aa")


@pytest.mark.slow
def test_a_folder_lasts_for_one_run():
    with puppet() as program:
        cluster = opened(program)
        folder = Path(start(cluster).state["folder"])
        (folder / "log").touch()
        deliver(cluster, {}, cut=0)
        assert Path(start(cluster).state["folder"], "log").exists()
        assert not any(Path(start(cluster, "b").state["folder"]).iterdir())
        cluster.close()
        assert not any(Path(start(opened(program)).state["folder"]).iterdir())
    assert not folder.parent.exists()


@pytest.mark.slow
def test_runs_share_a_process_but_forks_and_copies_only_the_build(tmp_path):
    def first_state(program):
        cluster = opened(program)
        state = start(cluster).state
        cluster.close()
        return state

    def run_apart(program):
        with program:
            state = first_state(program)
        assert state["pid"] != ours["pid"]
        assert state["folder"] != ours["folder"]

    build = ["sh", "-c", "echo $WORD >> built"]
    with Program(puppet_command(), cwd=tmp_path, env={"WORD": "once"}, build=build) as program:
        ours = first_state(program)
        fork = lifeline.start(run_apart, program)
        fork.join()
        assert fork.exitcode == 0
        run_apart(pickle.loads(pickle.dumps(program)))
        assert Path(ours["folder"]).is_dir()
        assert first_state(program) == ours
    assert (tmp_path / "built").read_text() == "once\n"


@pytest.mark.slow
def test_the_callers_options_override_the_programs():
    command = puppet_command(hello="answer['options'] = {'tick': 5, 'leases': True, 'skip': None}")
    with Program(command, options={"tick": 7}) as program:
        assert program.options() == {"tick": 7, "leases": True}


def test_work_is_begun_by_an_answer_and_ended_by_a_line(echo):
    cluster = opened(echo)
    start(cluster)
    assert deliver(cluster, {"work": [4, 5]}).work == (4, 5)
    line = cluster.handle(NodeEvent(EventKind.DONE, "a", 3, work=5)).state
    assert line.items() >= {"type": "done", "node": "a", "now": 3, "work": 5}.items()
    cluster.close()


@pytest.mark.slow
def test_work_has_numbers():
    with puppet() as program, pytest.raises(UsageError, match='an entry of "work"'):
        deliver(opened(program), {"work": ["disk"]})

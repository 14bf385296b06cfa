"""A program that misbehaves gets one message, or is a finding, and leaves no process behind."""

import signal
import subprocess
import sys
import tracemalloc

import pytest

from quorate.harness.programs import Program, launcher
from quorate.harness.programs import cluster as clusters
from quorate.harness.programs.error_output import ErrorOutput
from quorate.support.errors import UsageError
from quorate.tests.depth import sample
from quorate.tests.harness.programs.driving import deliver, opened, puppet, puppet_command, start
from quorate.tests.support.test_processes import ended, until

WARNS = r"os.write(2, b'disk \x1b[31mfull\xff\n')"
SLEEPS = "import time; time.sleep(1000)"
DAEMON = """
import fcntl, time
lock = open("lock", "w")
fcntl.flock(lock, fcntl.LOCK_EX)
if not os.fork():
    os.setsid()
    os.fork() and os._exit(0)
    time.sleep(1000)
"""
only_linux = pytest.mark.skipif(sys.platform != "linux", reason="elsewhere a daemon escapes")


def message_of(work):
    with pytest.raises(UsageError) as raised:
        work()
    text = str(raised.value)
    assert len(text) < 12_000
    assert text.replace("\n", "").isprintable()
    return text


def fault_of(script="", message=None, seconds=60):
    """The message for a delivery that goes wrong."""
    with puppet(reset=WARNS, deliver=script) as program:
        cluster = opened(program)
        start(cluster)
        cluster.channel.seconds = seconds
        text = message_of(lambda: deliver(cluster, message))
        cluster.close()
    assert '\n  it was sent: {"type":"deliver","node":"a"' in text
    return text


@pytest.mark.slow
@pytest.mark.parametrize(
    ("script", "problem", "written"),
    [
        ("sys.exit(0)", "has ended with status 0 instead of answering", ""),
        ("os.kill(os.getpid(), 9)", "was ended by signal 9", ""),
        (r"print('\x1b[2Jelected')", "a line that is not JSON", "␛[2Jelected"),
        ("print()", "a line that is not JSON", "(an empty line)"),
        (r"os.write(1, b'\xff\n')", "a line that is not JSON", "�"),
        ("print('[' * 100000)", "a line that is not JSON", "[[["),
        ("print(17)", "not a JSON object", "17"),
        ("print(json.dumps({'level': 'info'}))", 'the unknown key "level"', '{"level": "info"}'),
        ("print({})", "more than one line in answer to one", "{}"),
        ("while True: print({})", "more than one line in answer to one", "{}"),
        ("while True: os.write(1, b'x' * 65536)", "more than 8 MiB at once", "xxx"),
    ],
)
def test_a_wrong_line_is_quoted_with_the_error_output(script, problem, written):
    text = fault_of(script, {})
    assert problem in text
    assert (f"\n  it wrote:    {written}" in text) == bool(written)
    assert "its last error output:\n    disk ␛[31mfull�" in text


WRONG_TYPES = [
    ({"state": []}, '[] as "state" of an answer, which must be an object'),
    ({"sends": []}, "did you mean 'send'?"),
    ({"send": [["b", 1]]}, 'as an entry of "send", which must be an object'),
    (
        {"send": [{"to": 2, "message": 1}]},
        '2 as "to" of an entry of "send", which must be a string',
    ),
    ({"send": [{"to": "c", "message": 1}]}, 'which must be one of "a", "b"'),
    ({"send": [{"to": "b", "body": 1}]}, 'the unknown key "body"'),
    ({"send": [{"to": "b", "message": 1, "store": 1}]}, "either a message or a store"),
    ({"timers": {"election": "soon"}}, '"soon" as the timer "election"'),
    ({"timers": {"election": float("nan")}}, 'NaN as the timer "election"'),
    ({"timers": {"\x1b": 1}}, "the name of a timer, which must be printable"),
    ({"answers": [{"value": 1}]}, "the id of a request"),
    ({"answers": [{"id": True}]}, "must be a whole number"),
]


@pytest.mark.slow
@pytest.mark.parametrize(("answer", "problem"), sample(WRONG_TYPES, 5))
def test_a_wrong_type_is_named(answer, problem):
    assert problem in fault_of(message=answer)


@pytest.mark.slow
@pytest.mark.parametrize("script", [SLEEPS, "while True: os.write(2, b'x' * 65536)"])
def test_a_program_that_never_answers_is_given_up(script):
    fault = fault_of(script, seconds=0.2)
    assert "has not answered within 0.2 s" in fault
    assert "must not wait for a later event" in fault


def test_a_program_that_never_reads_is_given_up():
    with puppet(start=f"print({{}}, flush=True); {SLEEPS}") as program:
        cluster = opened(program)
        start(cluster)
        cluster.channel.seconds = 0.2
        assert "has not read its input" in message_of(lambda: deliver(cluster, "x" * (2 << 20)))


@pytest.mark.slow
def test_much_error_output_is_no_fault_and_is_not_kept():
    with puppet(start="sys.stderr.write('x' * 20_000_000)") as program:
        cluster = opened(program)
        tracemalloc.start()
        try:
            assert start(cluster).state
            assert tracemalloc.get_traced_memory()[1] < 2_000_000
        finally:
            tracemalloc.stop()


@pytest.mark.slow
@pytest.mark.parametrize("limit", ["MOST_MESSAGES", "MOST_BYTES"])
def test_endless_sends_end_a_run(monkeypatch, limit):
    monkeypatch.setattr(clusters, limit, 5000)
    burst = {"send": [{"to": "b", "message": 1}] * 100}
    with puppet() as program:
        cluster = opened(program)
        assert "in one run" in message_of(lambda: [deliver(cluster, burst) for _ in range(51)])


def test_a_surplus_answer_that_comes_late_is_noticed_after_the_run():
    with puppet(hello=f"if len(seen) > 1: print({{}}, flush=True); {SLEEPS}") as program:
        assert "more than one line in answer to one" in message_of(opened(program).close)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("scripts", "problem"),
    [
        ({"hello": "answer = {'version': 2, 'new': 1}"}, "speaks version 2 of the protocol"),
        ({"hello": "answer = {'msg': 'starting'}"}, "has not answered `hello` with its version"),
        ({"hello": "del answer['mode']"}, 'must be "nodes" or "steps"'),
        ({"hello": "answer['options'] = {'ticks': 1}"}, "did you mean 'tick'?"),
        ({"hello": "answer['seconds'] = 0"}, 'has given 0 as "seconds"'),
        ({"hello": "answer['seconds'] = 0.1", "reset": SLEEPS}, "has not answered within 0.1 s"),
        ({"hello": "1 / 0"}, "ZeroDivisionError"),
        ({"reset": "1 / 0"}, "ZeroDivisionError"),
        ({"reset": "answer = {'panic': 'no such flaw'}"}, "cannot begin a run: no such flaw"),
        ({"start": "1 / 0"}, "has ended with status 1 instead of answering"),
    ],
)
def test_a_failure_before_any_node_has_started_is_a_usage_error(scripts, problem):
    with puppet(**scripts) as program:
        assert problem in message_of(lambda: start(opened(program)))


@pytest.mark.parametrize(
    ("command", "options", "problem"),
    [
        ("", {}, "is not a command"),
        ("node 'raft.js", {}, "is not a command"),
        (["node", 3], {}, "is not a command"),
        ("no-such-tool", {}, "no-such-tool is not on the PATH"),
        ("./no-such-file", {}, "is not an executable file"),
        ("true", {"cwd": "no-such-folder"}, "there is no folder"),
        ("true", {"build": "no-such-tool build"}, "no-such-tool is not on the PATH"),
        ("true", {"build": "sh -c 'echo typo; exit 2'"}, "status 2\n  its last output:\n    typo"),
    ],
)
def test_a_program_that_cannot_be_built_or_found(command, options, problem):
    assert problem in message_of(lambda: Program(command, **options).has_nodes())


@pytest.mark.slow
def test_a_death_after_the_last_event_is_an_error_unless_one_has_been_found():
    with puppet(deliver="print({}, flush=True); 1 / 0") as program:

        def doomed():
            cluster = opened(program)
            deliver(cluster, {})
            return cluster

        assert "ZeroDivisionError" in message_of(doomed().close)
        assert start(doomed()).panic.startswith("ZeroDivisionError")
        doomed().close()


@pytest.mark.slow
def test_an_endless_build_is_given_up(monkeypatch):
    monkeypatch.setattr(launcher, "BUILD_SECONDS", 0.2)
    assert "has not ended within" in message_of(Program("true", build="yes").has_nodes)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("script", "cause"),
    [
        (r"answer = {'panic': 'lost \x07log\nat line 3'}", "lost ␇log"),
        ("[][3]", "IndexError: list index out of range"),
        ("sys.exit(3)", "the program has ended with status 3"),
    ],
)
def test_a_panic_is_a_finding_that_the_next_run_can_repeat(script, cause):
    with puppet(reset=r"os.write(2, b'OldError: harmless\n')", deliver=script) as program:
        for _ in range(2):
            cluster = opened(program)
            start(cluster)
            assert deliver(cluster, {}).panic.splitlines()[0] == cause
            cluster.close()


@pytest.mark.parametrize(
    "cause",
    [
        "panic: runtime error: index out of range [3] with length 2",
        "thread 'main' panicked at src/main.rs:4:5:",
        'Exception in thread "main" java.lang.IllegalStateException: two leaders',
        "AssertionError [ERR_ASSERTION]: two leaders",
    ],
)
def test_the_cause_of_a_death_is_found_between_logs_and_frames(cause):
    output = ErrorOutput()
    output.add(b"a log\n" * 50 + cause.encode() + b"\n  innermost" + b"\n  a frame" * 50)
    assert output.panic(0, 2).splitlines()[:2] == [cause, "  innermost"]


@pytest.mark.slow
@only_linux
@pytest.mark.parametrize("script", ["print('log')", "os._exit(0)"])
def test_a_fault_ends_all_that_the_program_has_started(tmp_path, script):
    with Program(puppet_command(reset=DAEMON, start=script), cwd=tmp_path) as program:
        cluster = opened(program)
        assert not ended(tmp_path / "lock")
        message_of(lambda: start(cluster))
        assert ended(tmp_path / "lock")


WAITING = """
import signal, sys
from quorate.harness.nodes.events import *
from quorate.harness.programs import Program
signal.signal(signal.SIGINT, signal.default_int_handler)
program = Program(sys.argv[1:])
cluster = program.open(ClusterSetup(("a",), {}, (), 0, NodeOptions()))
cluster.channel.seconds = 1000
cluster.handle(NodeEvent(EventKind.START, "a", 0))
"""


@pytest.mark.slow
@only_linux
@pytest.mark.parametrize("ending", [signal.SIGKILL, signal.SIGINT])
def test_nothing_outlives_quorate(tmp_path, ending):
    words = puppet_command(reset=DAEMON, start=f"os.symlink(event['folder'], 'folder'); {SLEEPS}")
    with subprocess.Popen([sys.executable, "-c", WAITING, *words], cwd=tmp_path) as parent:
        try:
            assert until((tmp_path / "folder").exists)
            assert not ended(tmp_path / "lock")
        finally:
            parent.send_signal(ending)
    assert until(lambda: ended(tmp_path / "lock") and not (tmp_path / "folder").exists())

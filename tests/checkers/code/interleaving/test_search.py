"""The search finds what is wrong, reports nothing of right programs, and names what escapes."""

import runpy
from functools import partial
from pathlib import Path

import pytest

from quorate.checkers.code.interleaving import interleave, running, search
from quorate.support.errors import UsageError
from quorate.tests.checkers.code.interleaving import programs
from quorate.tests.depth import by_depth, sample, when_deep

pytestmark = pytest.mark.slow

RACES = sorted(Path(__file__).parent.glob("races/*.py"))
DOZEN = sorted(Path(__file__).parent.glob("dozen/*.py"))
RUNS = by_depth(30, 5000)


def searched(name, **options):
    options = {"schedules": 2000, "time_limit": 600, "workers": 1, **options}
    return interleave(getattr(programs, name), **options)


@pytest.mark.parametrize(
    ("name", "faults", "reason", "decisions"),
    [
        ("sold_twice", (), "sold_twice raised AssertionError: sold twice (programs.py:", 1),
        ("first_use_of_a_global", (), "raised AssertionError", 1),
        ("unretrieved", (), "_fails#1 raised KeyError: 'audit row' (programs.py:", 0),
        ("dropped_assertion", (), "_asserts#1 raised AssertionError", 0),
        ("callback_raises", (), "a callback raised ValueError", 0),
        ("dies_beside_a_heartbeat", (), "raised KeyError", 1),
        ("asserts_after_a_time_out", (), "paid all the same", 1),
        ("blocks_the_loop", (), "it waits for ever", 0),
        ("leaks_if_cancelled", ("cancel",), "raised AssertionError", 1),
        ("forgets_in_a_crash", ("crash=_bank",), "raised AssertionError", 2),
        ("expects_its_datagram", ("partition",), "it waits for ever", 1),
        *when_deep(
            ("retries_as_new", ("reset",), "raised AssertionError", 2),
            ("expects_its_datagram", ("loss",), "it waits for ever", 1),
            ("waits_beside_a_heartbeat", (), "it has not ended after", 1),
        ),
    ],
)
@pytest.mark.usefixtures("few_last_turns")
def test_a_failure_is_found_shrunk_and_repeated(name, faults, reason, decisions):
    found = searched(name, faults=faults)
    assert (found.verdict, reason in found.reason) == ("failed", True), str(found)
    assert bool(decisions) <= len(found.failure.told) <= decisions
    assert searched(name, saved=found.saved).failure.rows == found.failure.rows
    if faults:
        assert searched(name, schedules=RUNS)


@pytest.fixture
def let_each_run_take(monkeypatch, manual_clock):
    def slowly(seconds, *args, **options):
        manual_clock.advance(seconds)
        return running.run(*args, **options)

    return lambda seconds: monkeypatch.setattr(search, "run", partial(slowly, seconds))


def test_a_slow_machine_shrinks_to_the_same_failure(let_each_run_take):
    usual = searched("retries_as_new", faults=["reset"])
    let_each_run_take(0.25)
    slow = searched("retries_as_new", faults=["reset"])
    assert slow.saved.schedule.decisions == usual.saved.schedule.decisions
    assert slow.notes == usual.notes


def test_a_note_says_that_the_time_limit_has_cut_shrinking_short(let_each_run_take):
    let_each_run_take(1)
    found = searched("retries_as_new", faults=["reset"], time_limit=20)
    assert found.verdict == "failed"
    assert "there was no time to shrink the failure fully" in found.notes


@pytest.mark.parametrize(
    ("name", "faults"),
    [
        ("sold_once", ()),
        ("clocks_agree", ()),
        ("timers_keep_their_order", ()),
        ("one_worker_keeps_its_order", ()),
        ("own_thread", ()),
        ("retrieved", ()),
        ("a_stream_keeps_its_order", ()),
        ("frees_what_it_drops", ()),
        ("wakes_itself_by_a_pair", ()),
        *when_deep(("only_takes_long", ()), ("only_polls_long", ())),
        ("pays_once", ("reset", "partition", "crash=_bank")),
    ],
)
@pytest.mark.usefixtures("few_last_turns")
def test_a_right_program_never_fails(name, faults, monkeypatch):
    monkeypatch.setattr(search, "_LONG_RUN", 300)  # A virtual day takes longer on a busy machine.
    runs = by_depth(10, 20) if name.startswith("only") else RUNS
    found = searched(name, faults=faults, schedules=runs)
    assert (found.verdict, found.hindrances) == ("nothing found", ()), str(found)
    assert all(found.faults.values())
    assert any("a thread starts at programs.py:" in one for one in found.notes) == ("own" in name)


def test_chance_and_addresses_repeat_and_do_not_depend_on_the_workers():
    one = searched("by_chance")
    other = searched("by_chance", workers=2)
    assert one.schedules == other.schedules
    assert searched("by_chance", saved=one.saved).reason == one.reason
    assert searched("by_chance", seed=1).reason != one.reason


def test_a_class_that_is_newer_than_the_interception_is_hashed_by_number():
    class Connection:
        pass

    async def program():
        assert hash(Connection()) < 1000

    assert interleave(program, schedules=1, workers=1)


@pytest.mark.usefixtures("first_failure_is_enough")
def test_a_library_may_have_its_own_class_of_time_out():
    found = searched("has_a_time_out_of_a_library", schedules=60)
    assert "ended at a time-out of the program" in found.notes[0]


def test_a_time_out_of_exactly_a_second_counts_as_long():
    found = searched("has_a_time_out_of_a_second", schedules=60)
    assert found, found
    assert "ended at a time-out of the program" in found.notes[0]


def test_a_time_out_after_long_delays_fails_only_on_request():
    found = searched("has_a_time_out", schedules=60)
    assert found
    assert "ended at a time-out of the program" in found.notes[0]
    assert searched("has_a_time_out", max_delay=4, schedules=60).notes == ()
    assert "raised TimeoutError" in searched("has_a_time_out", max_delay=60).reason


@pytest.mark.parametrize(
    ("name", "reason"),
    [
        ("starts_a_program", "it starts a subprocess (programs.py:"),
        ("reads_a_pipe", "it waits for a real socket, pipe or file (programs.py:"),
        ("needs_a_name_server", "it needs a real socket, for db.invalid"),
        ("needs_a_server", "nothing in the program listens on 127.0.0.1:1 (programs.py:"),
        ("computes_for_ever", "it blocks or computes outside the scheduler (programs.py:"),
        ("needs_a_descriptor", "it needs a socket's real descriptor (programs.py:"),
        ("sends_a_signal", "it sends a signal (programs.py:"),
        ("exits", "its process ended with exit status 7"),
    ],
)
def test_an_escape_is_named_and_gives_no_verdict(name, reason, monkeypatch):
    if name == "needs_a_name_server":  # no query may leave, even if the guard is broken
        monkeypatch.setattr("_socket.getaddrinfo", None)
    found = searched(name, time_limit=0.5 if name == "computes_for_ever" else 600)
    assert (found.verdict, reason in found.reason) == ("not scheduled", True), str(found)


def test_the_time_limit_may_strike_while_a_thread_runs():
    assert searched("cleans_up_beside_a_busy_thread", time_limit=0.2).verdict == "not scheduled"


def test_asking_whether_a_process_exists_is_no_escape():
    assert searched("asks_for_a_process", schedules=2).verdict == "nothing found"


def test_a_file_that_one_run_leaves_for_the_next_is_no_race(tmp_path):
    async def program():
        (tmp_path / "lock").touch(exist_ok=False)

    assert "changes something outside its process" in interleave(program, workers=1).reason


@pytest.mark.parametrize(
    "options",
    [{"faults": ["fire"]}, {"faults": ["crash"]}, {"faults": ["reset=f"]}, {"workers": 0}],
)
def test_wrong_options_are_refused(options):
    with pytest.raises(UsageError):
        searched("sold_once", **options)


def only_the_racy_one_fails(path):
    module = runpy.run_path(str(path))
    options = {"time_limit": 600, "workers": 1}
    assert interleave(module["racy"], schedules=3000, **options).verdict == "failed"
    assert interleave(module["fixed"], schedules=RUNS, **options)


@pytest.mark.parametrize("path", sample(RACES[::-1], 2), ids=lambda path: path.stem)
@pytest.mark.usefixtures("first_failure_is_enough")
def test_races_of_time_outs_leases_and_pools(path):
    only_the_racy_one_fails(path)


@pytest.mark.parametrize("path", sample(DOZEN[::-1], 2), ids=lambda path: path.stem)
@pytest.mark.usefixtures("first_failure_is_enough")
def test_races_written_without_a_look_at_the_scheduler(path):
    only_the_racy_one_fails(path)

"""Compiled code runs beside the evaluator, and can only help."""

import os
import signal
import sys
from dataclasses import replace

import psutil
import pytest

from quorate import api
from quorate.api.observer import current_observer
from quorate.api.running.translated import fork, race, search
from quorate.checkers.result import CheckResult, Verdict
from quorate.checkers.specs.cpython import cycles
from quorate.checkers.specs.cpython.search import NO_MEMORY, CPythonStateSearch
from quorate.checkers.specs.explorer.bfs.search import BreadthFirstSearch, SearchProgress
from quorate.checkers.specs.explorer.liveness import verdicts
from quorate.checkers.specs.second_opinion.background import TOO_LATE, BackgroundComparison
from quorate.checkers.specs.second_opinion.sampling import CrossCheck
from quorate.checkers.specs.translated import pilot
from quorate.checkers.specs.translated.pilot import Pilot
from quorate.language.tlaplus.compiled import instance, samples
from quorate.language.tlaplus.evaluation import evaluator
from quorate.support import limits
from quorate.support.limits import Limit, Stop
from quorate.support.watchdog import watched

from .test_compiled_modules import checked, facts, queue


@pytest.fixture(autouse=True)
def _racing(monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(samples, "_STEPS", 60)
    monkeypatch.setattr(Pilot, "is_long", lambda *_: True)
    monkeypatch.setattr(
        "quorate.language.tlaplus.compiled.translator._path", lambda _: tmp_path / "no"
    )
    monkeypatch.setattr(instance.CompiledModule, "remember", lambda *_, **__: None)
    before = set(psutil.Process().children())
    yield
    assert set(psutil.Process().children()) <= before


@pytest.fixture
def patient(monkeypatch):
    """Let the evaluator pause until the fork has ended."""
    monkeypatch.setattr(race.Race, "_yields", lambda *_: True)


def for_ever(*_, **__):
    while True:
        signal.pause()


def out_of_memory(*_):
    raise MemoryError


def test_the_evaluator_does_not_wait_for_the_compiler(tmp_path, monkeypatch):
    monkeypatch.setattr(instance, "translate", for_ever)
    result = checked(queue(tmp_path))
    assert (result.engine, result.verdict, result.compilation.refusal) == (
        "python",
        Verdict.HOLDS,
        "",
    )


@pytest.mark.slow
@pytest.mark.parametrize("claim", ["INVARIANT Few", "INVARIANT Fails", "PROPERTY Drains Stays"])
def test_the_answer_of_compiled_code_comes_back(claim, tmp_path, patient):
    path = queue(tmp_path, claim)
    result = checked(path, confirm="none")
    assert result.engine == "explore", result.compilation.refusal
    assert facts(result) == facts(checked(path, engine="python"))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("failure", "words"),
    [
        (lambda *_: os.kill(os.getpid(), signal.SIGKILL), "signal SIGKILL"),
        (lambda *_: sys.exit(0), "SystemExit"),
        (out_of_memory, "out of memory"),
        (lambda *_: CheckResult.unanswered("explore", NO_MEMORY), NO_MEMORY),
        (lambda *_: CheckResult.unanswered("explore", Stop("full", Limit.MEMORY)), "full"),
    ],
)
def test_the_evaluator_finishes_if_compiled_code_fails(
    failure, words, tmp_path, monkeypatch, patient
):
    monkeypatch.setattr(search.CompiledSearch, "outcome", failure)
    result = checked(queue(tmp_path))
    assert (result.engine, result.verdict) == ("python", Verdict.HOLDS)
    assert words in result.compilation.refusal


def test_the_evaluator_finishes_without_a_fork(tmp_path, monkeypatch):
    def refuse():
        raise BlockingIOError(11, "no more processes")

    monkeypatch.setattr(os, "fork", refuse)
    result = checked(queue(tmp_path))
    assert result.verdict is Verdict.HOLDS
    assert "no more processes" in result.compilation.refusal


@pytest.mark.slow
def test_compiled_code_finishes_if_the_evaluator_has_no_memory(tmp_path, monkeypatch):
    monkeypatch.setattr(Pilot, "is_long", out_of_memory)
    result = checked(queue(tmp_path), confirm="none")
    assert (result.engine, result.verdict) == ("explore", Verdict.HOLDS)


def test_an_interrupt_keeps_the_figures_of_compiled_code(tmp_path, monkeypatch, patient):
    def report(_):
        figures = SearchProgress(1000, 2000, 2, 0, 1.0, 0, 1.0, levels=(1, 9))
        current_observer().meter(quiet=False).show(figures)
        for_ever()

    def interrupt(progress):
        if progress.states:
            raise KeyboardInterrupt

    monkeypatch.setattr(search.CompiledSearch, "outcome", report)
    result = checked(queue(tmp_path), progress=interrupt)
    assert result.interrupted
    assert (result.engine, result.distinct_states, result.search.levels) == (
        "explore",
        1000,
        (1, 9, 990),
    )


def test_a_compiled_search_that_falls_behind_is_ended(tmp_path, monkeypatch):
    def report(_):
        current_observer().meter(quiet=False).show(SearchProgress(0, 0, 0, 0, 0.0, 0, 1.0))
        for_ever()

    monkeypatch.setattr(search.CompiledSearch, "outcome", report)
    monkeypatch.setattr(race.Race, "_yields", lambda self, _: self._fork.figures is None)
    monkeypatch.setattr(race, "_LOOK_EVERY", 0)
    monkeypatch.setattr(race, "_PATIENCE", -1e9)
    outcomes = []
    monkeypatch.setattr(race.Race, "_after", lambda self, own: outcomes.append(self._fork) or own)
    assert checked(queue(tmp_path)).verdict is Verdict.HOLDS
    assert outcomes == [None]


@pytest.mark.slow
def test_an_evaluator_near_its_end_does_not_wait_for_the_opinion(tmp_path, monkeypatch):
    def yields(self, plain):
        if self._fork.provisional:
            assert not original(self, plain)
        return not self._fork.provisional

    def watch(self, plain):
        if plain.expanded:
            original_watch(self, plain)

    original = race.Race._yields
    original_watch = race.Race._watch
    monkeypatch.setattr(race.Race, "_yields", yields)
    monkeypatch.setattr(race.Race, "_watch", watch)
    monkeypatch.setattr(BackgroundComparison, "opinion", for_ever)
    monkeypatch.setattr(Pilot, "ends_soon", lambda *_: False)
    monkeypatch.setattr(Pilot, "allowed_pause", lambda *_: 1e9)
    monkeypatch.setattr(pilot, "_NEAR_THE_END", 1e9)
    result = checked(queue(tmp_path), confirm=1)
    assert (result.engine, result.verdict) == ("python", Verdict.HOLDS)


def test_only_steady_loss_counts_as_slower(monkeypatch):
    monkeypatch.setattr(pilot, "_ROUND", 0)
    pace = pilot.Pace()
    counts = [(0, 50), (5, 60), (30, 70), (31, 80), (2, 90), (2, 90)]
    is_slower = [pace.seconds_slower(*pair) > 0 for pair in counts]
    assert is_slower == [False, True, False, True, False, False]


@pytest.mark.usefixtures("unhurried_start")
def test_the_time_limit_ends_a_pause(tmp_path, monkeypatch, patient):
    monkeypatch.setattr(instance, "translate", for_ever)
    assert checked(queue(tmp_path), time_limit=0.2).reason == "the limit of 0.2 seconds was reached"


@pytest.mark.slow
def test_the_answer_ends_a_long_evaluation(tmp_path, monkeypatch):
    def evaluate(*_):
        while os.getpid() == parent:
            pass

    parent = os.getpid()
    evaluate.__code__ = evaluate.__code__.replace(co_filename=evaluator.__file__)
    monkeypatch.setattr(CPythonStateSearch, "_expand", evaluate)
    monkeypatch.setattr(race.Race, "_yields", lambda *_: False)
    assert checked(queue(tmp_path), confirm="none").engine == "explore"


def spin(*_, **__):
    """Let the overall limit pass and its timer come, and look at neither."""
    run_out_of_time()
    with watched(lambda _: None):  # The limit alone would delay the ticks.
        while True:
            pass


@pytest.mark.slow
@pytest.mark.parametrize(
    ("spec", "phase"),
    [
        ("Queue.tla", "quorate.language.tlaplus.compiled.instance.translate"),
        ("Queue.tla", "quorate.checkers.specs.cpython.search.CPythonStateSearch._start"),
        ("two-phase-commit", "quorate.api.running.check.runnable"),
        ("two-phase-commit", "quorate.checkers.specs.explorer.compiled.CompiledCheck.of"),
        (
            "two-phase-commit",
            "quorate.checkers.specs.explorer.bfs.search.BreadthFirstSearch._start",
        ),
    ],
)
def test_the_time_limit_ends_every_phase(spec, phase, tmp_path, monkeypatch):
    queue(tmp_path)
    monkeypatch.setenv("QUORATE_COMPILE", "auto" if "cpython" in phase else "always")
    api.check(spec, engine="python", max_states=1, time_limit=1e300)  # too long for a timer
    monkeypatch.setattr(phase, spin)
    document = api.check(spec, time_limit=900, confirm="none").document()
    assert document["reason"] == "the limit of 900 seconds was reached"
    assert document["total_seconds"] > document["seconds"]
    assert set(document["properties"].values()) == {"inconclusive"}


@pytest.mark.parametrize("engine", ["explore", "python"])
def test_the_time_limit_is_no_interrupt(engine, monkeypatch):
    def judge(*_):
        try:
            spin()
        except KeyboardInterrupt:
            pytest.fail("the limit has come as an interrupt")

    monkeypatch.setattr(CPythonStateSearch, "_start", judge)
    monkeypatch.setattr(BreadthFirstSearch, "_start", judge)
    result = checked("two-phase-commit", engine=engine, time_limit=900, confirm="none")
    assert [(stop.kind, stop.limit) for stop in result.stops] == [(Limit.TIME, 900)]
    assert result.is_cancelled
    assert not result.ended().interrupted


@pytest.mark.slow
def test_a_lack_of_memory_for_one_claim_is_known_by_its_kind(tmp_path, monkeypatch):
    def judge(*_):
        raise MemoryError

    monkeypatch.setattr(verdicts, "_decided", judge)
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    result = checked(queue(tmp_path, "PROPERTY Drains", most=3), confirm="none")
    assert (result.stopped_by, result.stops) == ("", (NO_MEMORY,))
    assert race._lacks_memory(replace(result, reason="other words"))


def run_out_of_time(*_, **__):
    """Move the overall limit into the past."""
    limit = limits.overall_limit()
    limit.deadline = limit._due = limits.Deadline(-60)


def test_the_time_limit_keeps_a_violation_that_waits_for_its_opinion(tmp_path, monkeypatch):
    def yields(self, plain):
        if self._fork.provisional:
            run_out_of_time()
            plain.deadline = self._deadline = limits.search_deadline(0)
        return not self._fork.provisional

    monkeypatch.setattr(BackgroundComparison, "opinion", for_ever)
    monkeypatch.setattr(race.Race, "_yields", yields)
    result = checked(queue(tmp_path, "INVARIANT Few"), time_limit=600, confirm=1)
    assert (result.engine, result.verdict) == ("explore", Verdict.VIOLATED)
    assert result.compilation.second_opinion.obstacle == TOO_LATE


def test_the_time_limit_ends_only_the_opinion_in_a_program_with_threads(monkeypatch):
    def compare(*_):
        spin()

    monkeypatch.setattr("quorate.support.processes._other_threads", lambda: {"a thread"})
    monkeypatch.setattr(CrossCheck, "searched", compare)
    result = checked("two-phase-commit", time_limit=600, confirm=1)
    assert (result.verdict, result.compilation.second_opinion.obstacle) == (Verdict.HOLDS, TOO_LATE)


@pytest.mark.slow
def test_a_solver_gets_only_the_time_that_is_left(monkeypatch):
    monkeypatch.setattr("quorate.api.running.check.overall_limit", run_out_of_time)
    result = checked("two-phase-commit", engine="bmc", max_depth=2, time_limit=600, confirm="none")
    assert (result.verdict, result.depth) == (Verdict.INCONCLUSIVE, 0)


def test_an_interrupt_of_the_claims_of_progress_keeps_the_search(tmp_path, monkeypatch):
    monkeypatch.setattr(cycles, "answer", lambda *_: signal.raise_signal(signal.SIGINT))
    path = queue(tmp_path, "PROPERTY Drains")
    try:
        result = checked(path, engine="python")
    except KeyboardInterrupt:
        pytest.fail("the interrupt has left no result")
    assert result.interrupted
    assert result.distinct_states > 100
    assert not result.would_help


def test_an_interrupt_keeps_the_verdicts_of_compiled_code(tmp_path, monkeypatch, patient):
    def judge(graph, *_):
        current_observer().meter(quiet=False).tell("judging")
        for_ever()

    def interrupt(self, kind, value, shown_from):
        take(self, kind, value, shown_from)
        if kind == "finding" and value == "judging":
            self.figures = SearchProgress(1000, 2000, 2, 0, 1.0, 0, 1.0, stage="progress")
            raise KeyboardInterrupt

    take = fork.CompilerFork._take
    monkeypatch.setattr(verdicts, "_decided", judge)
    monkeypatch.setattr(fork.CompilerFork, "_take", interrupt)
    monkeypatch.setattr(race, "_LAST_WORD", 60)
    path = queue(tmp_path, "INVARIANT Short PROPERTY Drains", most=3)
    ran = api.check(str(path), confirm="none")
    result = ran.evidence.result
    assert result.interrupted
    assert result.properties["Short"].value == "holds"
    assert not result.would_help
    assert not any("not reached yet" in str(omission) for omission in ran.omissions)


def test_the_evaluator_leaves_the_memory_to_compiled_code_that_leads(tmp_path, monkeypatch):
    def report(self):
        figures = SearchProgress(10**6, 0, 2, 0, 1.0, 0, 1.0, engine_bytes=2**60)
        current_observer().meter(quiet=False).show(figures)
        for_ever()

    def yields(self, plain):
        if self._fork.figures:
            answers.append(usual(self, plain))
        return not self._fork.figures

    answers = []
    usual = race.Race._yields
    monkeypatch.setattr(search.CompiledSearch, "outcome", report)
    monkeypatch.setattr("quorate.api.running.translated.fork._SILENCE", 0)
    monkeypatch.setattr(Pilot, "ends_soon", lambda *_: False)
    monkeypatch.setattr(race.Race, "_yields", yields)
    checked(queue(tmp_path))
    assert answers[0]


SLOW_STEPS = """
from quorate.language import Spec, action, require

class Slow(Spec):
    count: int = 0

    @action
    def step(self) -> None:
        total = 0
        for i in range(500):
            for j in range(500):
                total = (total * 7 + i + j + self.count) % 1009
        require(total >= 0 and self.count < 10_000)
        self.count += 1
"""


@pytest.mark.slow
@pytest.mark.usefixtures("unhurried_start")
def test_the_time_limit_ends_compiled_code_with_slow_steps(tmp_path):
    (tmp_path / "slow.py").write_text(SLOW_STEPS)
    result = checked("slow.py:Slow", time_limit=0.05, confirm="none")
    assert result.stopped_by == "the limit of 0.05 seconds was reached"
    assert result.distinct_states < 1000


@pytest.mark.slow
def test_compiled_code_finds_initial_states_for_which_the_evaluator_needs_long(
    tmp_path, monkeypatch
):
    def first_states(*_):
        while True:
            pass

    first_states.__code__ = first_states.__code__.replace(co_filename=evaluator.__file__)
    path = queue(tmp_path)
    expected = checked(path, engine="python")
    monkeypatch.setattr(evaluator.Evaluator, "_first_states", first_states)
    monkeypatch.setattr(Pilot, "is_long", lambda _, search: search.deadline.elapsed > 0.1)
    result = checked(path, confirm=0.2)
    assert (result.engine, result.search.levels) == ("explore", expected.search.levels)
    assert result.compilation.second_opinion.lacks_starts


@pytest.mark.slow
@pytest.mark.parametrize(("confirm", "expected"), [(None, [0.3]), (0.1, [])])
def test_only_the_default_opinion_is_shortened(confirm, expected, tmp_path, monkeypatch):
    times = []
    shorten = BackgroundComparison.shorten
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    monkeypatch.delenv("QUORATE_CONFIRM")
    monkeypatch.setattr(
        BackgroundComparison, "shorten", lambda it, time: times.append(time) or shorten(it, time)
    )
    assert checked(queue(tmp_path), confirm=confirm).compilation.second_opinion.states
    assert times == expected

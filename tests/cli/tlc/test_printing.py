"""A compiled search prints the lines that the evaluator's search prints."""

from collections import Counter
from pathlib import Path

import pytest

from quorate import api
from quorate.checkers.specs.translated.pilot import Pilot

GRID = r"""---- MODULE M ----
EXTENDS Naturals, TLC
VARIABLES x, y
Init == x = 0 /\ y = 0
Right == x' = (x + 1) % 9 /\ y' = y
Up == y' = (y + 1) % 9 /\ x' = x
Next == Right \/ Up
Greeting == Init /\ PrintT("starting")
Corner == Next /\ (x + y > 13 => PrintT(<<x, y>>))
Skipped == Next /\ (x > 0 \/ (y = 8 /\ PrintT("skipped")) \/ TRUE)
Failing == Next \/ (x = 7 /\ Print(y, FALSE) /\ UNCHANGED <<x, y>>)
Column == x = 8 => PrintT("last")
Each == PrintT(<<x, y>>)
Seen == <<x, y, x + y = 16 => PrintT("seen")>>
Ends == []<>(x + y = 16 => PrintT("ends"))
Fair == Init /\ [][Next]_<<x, y>> /\ WF_x(Right)
Leaping == Next \/ (x = 1 /\ x' = 20 /\ y' = 0) \/ (x = 20 /\ PrintT("beyond") /\ Next)
Near == x' < 20
Far == x = 20 => PrintT("far")
RECURSIVE Count(_)
Count(n) == IF n = 0 THEN PrintT("done") ELSE Count(n - 1)
Counting == x + y = 16 => Count(x)
Wraps == [][(x = 8 /\ x' = 0) => PrintT(<<"wraps", y>>)]_x
====
"""
CONFIGURATIONS = [
    "INIT Greeting NEXT Next",
    "INIT Init NEXT Corner",
    "INIT Init NEXT Skipped",
    "INIT Init NEXT Failing",
    "INIT Init NEXT Next INVARIANT Column",
    "INIT Init NEXT Next INVARIANT Counting",
    "INIT Init NEXT Next PROPERTY Wraps",
]


def searched(cfg, **options):
    """The lines, and True if compiled code has answered."""
    Path("M.tla").write_text(GRID)
    Path("M.cfg").write_text(cfg)
    lines = []
    report = api.run_module("M.tla", on_print=lines.append, **options).evidence
    assert (report.distinct, report.failures) == (81, ())
    return Counter(lines), report.coverage[-1].found is None


@pytest.mark.slow
@pytest.mark.parametrize("cfg", CONFIGURATIONS)
def test_compiled_code_prints_each_line_as_often(cfg, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    expected, _ = searched(cfg, graph=True)
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    monkeypatch.setenv("QUORATE_CONFIRM", "all")
    assert expected
    assert searched(cfg) == (expected, True)


@pytest.mark.slow
@pytest.mark.parametrize("cfg", [CONFIGURATIONS[0], CONFIGURATIONS[4]])
def test_two_searches_in_a_race_print_no_line_twice(cfg, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    expected, _ = searched(cfg, graph=True)
    monkeypatch.setattr(Pilot, "is_long", lambda _, search: search.expanded > 45)
    monkeypatch.setattr("quorate.api.running.translated.race._LOOK_EVERY", 0)
    monkeypatch.setattr("quorate.api.running.translated.race.Race._yields", lambda *_: True)
    assert searched(cfg) == (expected, True)


def test_an_error_of_the_caller_passes_through_compiled_code(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    searched(CONFIGURATIONS[1])
    with pytest.raises(ZeroDivisionError):
        api.run_module("M.tla", on_print=lambda _: 1 / 0)


def test_a_search_whose_every_state_prints_is_left_to_the_evaluator(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(Pilot, "is_long", lambda _, search: search.expanded > 45)
    monkeypatch.setattr("quorate.api.running.translated.race._LOOK_EVERY", 0)
    monkeypatch.setattr("quorate.api.running.translated.race._FEW_LINES", 0)
    notes = []
    lines, is_compiled = searched(
        "INIT Init NEXT Next INVARIANT Each", progress=lambda it: notes.append(it.text)
    )
    assert (lines.total(), is_compiled) == (81, False)
    assert any("so many states print" in note for note in notes)


@pytest.mark.parametrize(
    ("cfg", "line", "is_compiled"),
    [
        ("INIT Init NEXT Next VIEW Seen", '"seen"', False),
        ("SPECIFICATION Fair PROPERTY Ends", '"ends"', False),
        ("INIT Init NEXT Leaping ACTION_CONSTRAINT Near INVARIANT Far", '"far"', True),
    ],
)
def test_no_line_is_lost_or_invented(cfg, line, is_compiled, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    lines, was_compiled = searched(cfg)
    assert (set(lines), was_compiled) == ({line}, is_compiled)

"""Text and traces fit a window, and lose nothing in silence."""

from __future__ import annotations

import io
import re

import pytest
from hypothesis import example, given
from hypothesis import strategies as st
from rich.cells import cell_len
from rich.text import Text

from quorate.language.ir.nodes import Kind
from quorate.language.values.core import FrozenBag
from quorate.language.values.labels import Label
from quorate.traces import Trace, TraceMeta
from quorate.traces.differences import state_differences
from quorate.traces.display.changes import change_texts
from quorate.traces.display.contrasts import contrast
from quorate.traces.display.diagram import sketch
from quorate.traces.display.fitting import TextSizeLimit, shortened, wrapped
from quorate.traces.display.render import console_for, print_lines
from quorate.traces.formatting import GenericRecord


@pytest.mark.slow
@given(st.text("ab,  語\n\t", max_size=200), st.integers(10, 60))
@example("        a語", 10)
def test_wrapped_text_fits_and_keeps_every_character(text, width):
    lines = [one.plain for one in wrapped(text, width)]
    assert max(map(cell_len, lines)) <= width
    assert "".join("".join(lines).split()) == "".join(text.split())


@pytest.mark.parametrize(
    "text", ["語語語語語語語語  one two three", "a\tb\tc\td\te", "\x1b\r " * 12]
)
def test_wide_and_control_characters_fit_as_they_are_printed(text):
    printed = io.StringIO()
    print_lines(wrapped(text, 20), console_for(printed))
    assert max(map(cell_len, printed.getvalue().splitlines())) <= 20
    assert printed.getvalue().count("␍") == text.count("\r")


def test_wrapping_makes_no_workflow_command(monkeypatch):
    monkeypatch.setenv("GITHUB_ACTIONS", "true")
    printed = io.StringIO()
    print_lines(wrapped("a line of text ::error::x", 15), console_for(printed))
    assert printed.getvalue() == "a line of text\n  \\::error::x\n"


def test_a_row_goes_on_below_its_last_column_and_a_path_stays_whole():
    lines = [one.plain for one in wrapped("name  one two three a/path/that/is/long", 18)]
    assert lines == ["name  one two", "      three", "      a/path/that/is/long"]


def test_lines_that_are_left_out_are_counted():
    lines = [one.plain for one in shortened([Text(str(n)) for n in range(9)], 5)]
    assert lines == ["0", "1", "...  5 lines left out: see -v", "7", "8"]


def counting(steps, loop=None):
    states = tuple((n, 10 * n) for n in range(steps + 1))
    labels = (Label("count", Kind.INTERNAL),) * steps
    return Trace(("read", "other"), states, labels, TraceMeta("any"), loop)


@pytest.mark.slow
@pytest.mark.parametrize("steps", [0, 1, 3, 9, 10, 11, 40, 500])
@pytest.mark.parametrize("has_loop", [False, True])
def test_each_step_of_a_sketch_is_shown_or_counted(steps, has_loop):
    trace = counting(steps, steps // 2 if has_loop else None)
    text = "\n".join(one.plain for one in sketch(trace, TextSizeLimit(40, 14), focus=["read"]))
    missing = sum(map(int, re.findall(r"(\d+) steps left out", text)))
    assert text.count("count()") + missing == steps
    assert len(text.splitlines()) <= 14
    assert text.endswith(f"read  {steps}") or text.count("other ") == steps


def test_a_log_gets_every_step():
    lines = sketch(counting(60), TextSizeLimit(40, 14, strict=False))
    assert sum("count()" in one.plain for one in lines) == 60


def test_the_copies_in_a_bag_are_told_by_their_difference():
    found = state_differences({"b": FrozenBag({1: 1, 2: 3})}, {"b": FrozenBag({1: 2, 2: 1})})
    assert [one.plain for one in change_texts(found[0])] == ["loses 2 x 2", "gains 1"]
    assert [*contrast(found, "L", "R")] == ["b  has an extra 1 in R", "b  lacks 2 x 2 in R"]


def test_a_short_window_hides_the_network_but_not_a_record_of_messages():
    message = GenericRecord("Deposit", (("amount", 1),))
    none = frozenset()
    one = frozenset({message})
    labels = Label("pay", Kind.INTERNAL), Label("book", Kind.DELIVER, (("message", message),))
    states = (none, none), (one, none), (none, one)
    trace = Trace(("network", "known"), states, labels, TraceMeta("any"))
    text = "\n".join(line.plain for line in sketch(trace, TextSizeLimit(60, 4)))
    assert ("known gains Deposit" in text, "network" in text) == (True, False)

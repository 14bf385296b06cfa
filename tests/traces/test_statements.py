"""The layout of the table of statements."""

from dataclasses import replace

import pytest

from quorate.traces.display.statements import statement_lines
from quorate.traces.statements import StatementEvent, StatementRow

COLUMNS = ", ".join(f'"shop_order"."column_{number}"' for number in range(30))
LONG = f"""SELECT {COLUMNS} FROM "shop_order" WHERE "shop_order"."key" = '"a"' FOR UPDATE"""


def row(actor, connection, text="SELECT 1", **more):
    plain = StatementRow(StatementEvent.ANSWERED, 0, text, server="Redis", file="a.py", line=1)
    return replace(plain, actor=actor, connection=connection, **more)


def table(*rows, width=80, **options):
    return "\n".join(statement_lines(rows, width, **options))


@pytest.mark.parametrize("width", [40, 80, 100])
@pytest.mark.parametrize("actors", [1, 2, 3, 30])
def test_it_fits_the_window(width, actors):
    rows = [row(f"task#{at % actors}", at + 1, LONG + "x" * at) for at in range(200)]
    assert max(map(len, statement_lines(rows, width))) <= width


def test_a_long_statement_keeps_its_condition_and_its_values():
    assert """SELECT … FROM shop_order WHERE key = '"a"' FOR UPDATE""" in table(row("a", 1, LONG))
    assert "column_17" in table(row("a", 1, LONG), whole=True)


def test_connections_share_a_column_unless_both_are_in_use():
    assert "[connection 2]" in table(row("a", 1), row("a", 2))
    assert "Redis connection 2" in table(row("a", 1, is_in_transaction=True), row("a", 2))


def test_a_statement_that_waits_is_shown_once_with_its_blocker_and_the_time():
    waits = row("b", 2, "LOCK t", event=StatementEvent.WAITS, blockers=(1,))
    text = table(row("a", 1), waits, row("b", 2, "LOCK t", time=5, commits=True))
    assert text.count("LOCK t") == 1
    assert text.index("waits for connection 1") < text.index("5 s later") < text.index("committed")


def test_the_main_task_is_folded_only_if_others_make_the_story():
    first = row("main", 1, "TRUNCATE t", is_main=True)
    assert "TRUNCATE" not in table(first, row("a", 2), row("b", 3))
    assert "TRUNCATE" in table(first, row("a", 2))


def test_control_characters_are_shown_as_signs():
    assert "\x1b" not in table(row("\x1b", 1, "\x1b[2J", outcome="\x1b", file="\x1b"))

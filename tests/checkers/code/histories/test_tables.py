"""A table as a spreadsheet saves it is read as the clean one, or refused with the cause."""

import pytest

from quorate.support.errors import UsageError
from quorate.tests.checkers.code.histories.engine import check_history

WHOLE = "client,op,value,start,end\n0,write,1.5,0.5,9.25\n1,write,2.0,10,10.5\n0,read,2,11.125,12\n"
EVENTS = "process,type,f,value,ts\n0,invoke,write,0.10,9.5\n0,ok,write,0.10,10.25\n"
EVENTS += "0,invoke,read,,11\n0,ok,read,0.10,12\n"
TITLES = ["Run 5\n", "Run 5;;;;\n;;;;\n", "Client, server, Monday\n\n", "#Run\n", '"A\nB"\nBy;me\n']


def read(tmp_path, text, **options):
    path = tmp_path / "table.csv"
    path.write_text(text)
    return check_history(path, "register", **options)


def operations(found):
    return [(x.process, str(x), x.call, x.end) for x in found.history.operations]


@pytest.mark.parametrize("clean", [WHOLE, EVENTS], ids=["whole", "events"])
@pytest.mark.parametrize("title", ["", *TITLES])
def test_titles_and_decimal_commas_change_nothing(tmp_path, clean, title):
    right = read(tmp_path, clean)
    for separator, mark in (",.", ";.", ";,", "\t,"):
        found = read(tmp_path, title + clean.replace(",", separator).replace(".", mark))
        assert found
        assert operations(found) == operations(right)
        assert not found.omissions
        assert found.history.lines[0] == 2 + title.count("\n")
        assert ("a title in line" in str(found)) == (title not in ("", "#Run\n"))
        assert ("decimal commas in times" in str(found)) == (mark == ",")


def test_a_header_is_known_by_the_names_that_the_user_gives(tmp_path):
    fields = {"f": "was", "value": "wert", "call": "von", "return": "bis"}
    assert read(tmp_path, "Lauf\n;was;wert;von;bis;\n;write;1;0,5;1;\n", fields=fields)


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("1,read,7,1,2\n" + WHOLE, ":1: a row above the header of line 2"),
        ("op;value;start;end\nwrite;1;1;1,250\n", ":2: the time 1,250 may have"),
        ("op;value;start;end\nwrite;1;0,5;1.250\n", ":2: the time 1.250 may have"),
    ],
)
def test_an_ambiguous_table_is_refused(tmp_path, text, problem):
    with pytest.raises(UsageError, match=problem):
        read(tmp_path, text)


def test_a_comma_stays_text_where_other_values_show_that_it_is(tmp_path):
    assert not read(tmp_path, "op;value;start;end\nwrite;1,5;1;2\nread;1.5;3;4\n")
    assert not read(tmp_path, 'op,value,start,end\nwrite,"1,0",1,2\nread,1,3,4\n')
    assert not read(tmp_path, "op;value;start;end\nwrite;1,0,2;0;0\nwrite;1,0;1;2\nread;1;3;4\n")


def test_points_that_may_mark_thousands_are_a_doubt(tmp_path):
    text = "op;value;start;end\nwrite;1;998;999\nread;;1.001;1.200\n"
    assert "the times 999 and 1.001 may differ" in str(read(tmp_path, text))
    assert "may differ" not in str(read(tmp_path, text.replace("1.200", "1.2")))

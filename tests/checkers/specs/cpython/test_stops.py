"""The record that a search under CPython keeps of its end."""

import pytest

from quorate.api import check
from quorate.checkers.specs.cpython.search import CPythonStateSearch
from quorate.support.limits import LimitReached


@pytest.mark.slow
@pytest.mark.parametrize(("error", "is_out"), [(MemoryError, True), (LimitReached, False)])
def test_a_search_knows_if_it_ran_out_of_memory(error, is_out, monkeypatch):
    searches = []

    def start(search):
        searches.append(search)
        raise error

    monkeypatch.setattr(CPythonStateSearch, "_start", start)
    check("two-phase-commit", engine="python")
    assert searches[0].is_out_of_memory is is_out

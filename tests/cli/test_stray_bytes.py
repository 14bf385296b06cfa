"""A byte that is no UTF-8, in the text of a user's code, costs no output."""

from __future__ import annotations

from pathlib import Path

import pytest

from quorate.support.outputs import forms, objection, write_output
from quorate.tests.cli.specs import ADAPTER, LOCK, MANIFEST, edited, write
from quorate.tests.reports.pages import IMPLEMENTED
from quorate.traces.itf.document import read_document

STRAY = b"caf\xe9".decode(errors="surrogateescape")


@pytest.mark.slow
@pytest.mark.parametrize("is_packed", [False, True])
def test_a_failure_with_one_has_its_status_its_trace_and_its_page(quorate, monkeypatch, is_packed):
    if is_packed:
        monkeypatch.setattr("quorate.reports.html.LARGE", 0)
    raising = edited(ADAPTER, ("self.holders.add(client)", f"raise AssertionError({STRAY!a})"))
    write(Path(), "lock.py", LOCK)
    write(Path(), "adapter.py", raising)
    write(Path(), "manifest.toml", MANIFEST + IMPLEMENTED)
    assert quorate("report", "lock", "--workers", 1, "--trials", 0).status == 1
    assert r"caf\udce9" in Path("quorate-report.html").read_text(encoding="utf-8")
    (trace,) = Path("quorate-traces").glob("*conform*")
    assert STRAY in read_document(trace).required_header().note


def test_an_output_with_one_is_recognised_as_ours(tmp_path):
    sealed = next(form for form in vars(forms).values() if getattr(form, "comment", ""))
    write_output(tmp_path / "out", f"{STRAY}\n", sealed)
    assert objection(tmp_path / "out", sealed) is None

"""A report is small enough to be mailed, and grows only with the number of its models."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

from quorate.api.catalog.configuration import CiConfiguration
from quorate.api.catalog.registry import manifests
from quorate.api.judging.protocols import contents_of
from quorate.api.judging.report_data import ReportLimits
from quorate.reports.html import render
from quorate.tests.depth import by_depth
from quorate.tests.reports.pages import contents

PER_MODEL = 70_000
"""Bytes on average: half for counterexamples, a quarter for the source, a quarter for tables."""
ATTACHMENT = 7_000_000
"""Bytes that still fit into a mail of 10 MB, a common limit, once they are encoded."""
SMALL = "transaction-commit", "ring-leader-election"


def test_the_page_is_small_enough_to_be_mailed(tmp_path: Path) -> None:
    every = manifests()
    names, traces = by_depth((SMALL, 3), (every, 100))
    configuration = CiConfiguration((), trace_dir=str(tmp_path))
    effort = by_depth(ReportLimits(500, trials=0), ReportLimits(trials=15))
    # A proof adds little to the page, and much to the time.
    chosen = [by_depth(replace(every[name], inductive=()), every[name]) for name in names]
    page = render(contents(*contents_of(chosen, configuration, effort=effort)))
    assert page.count('class="trace"') > traces
    assert len(page.encode()) < PER_MODEL * len(names)
    assert PER_MODEL * len(every) < ATTACHMENT

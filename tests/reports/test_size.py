"""The report about all protocols of the suite is small enough to be mailed."""

from __future__ import annotations

from pathlib import Path

from quorate.cli.catalog.configuration import Configuration
from quorate.cli.catalog.registry import manifests
from quorate.cli.commands.report import contents_of
from quorate.reports.html import render
from quorate.tests.depth import by_depth
from quorate.tests.reports.pages import contents


def test_the_page_is_small_enough_to_be_mailed(tmp_path: Path) -> None:
    every = manifests()
    names, traces, size = by_depth(
        (("transaction-commit", "ring-leader-election"), 3, 100_000), (every, 100, 2_000_000)
    )
    configuration = Configuration((), trace_dir=str(tmp_path))
    page = render(contents(*contents_of([every[name] for name in names], configuration)))
    assert page.count('class="trace"') > traces
    assert len(page.encode()) < size

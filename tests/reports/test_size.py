"""The report about all protocols of the suite is small enough to be mailed."""

from __future__ import annotations

from pathlib import Path

from quorate.cli.catalog.configuration import Configuration
from quorate.cli.catalog.registry import manifests
from quorate.cli.commands.report import contents_of
from quorate.reports.html import render
from quorate.tests.reports.pages import contents

MOST = 2_000_000


def test_all_protocols_fit_into_two_megabytes(tmp_path: Path) -> None:
    configuration = Configuration((), trace_dir=str(tmp_path))
    page = render(contents(*contents_of(list(manifests().values()), configuration)))
    assert page.count('class="trace"') > 100
    assert len(page.encode()) < MOST

"""A report is small enough to be mailed, and grows only with the number of its models."""

from __future__ import annotations

import math
import re
from dataclasses import replace
from pathlib import Path

import pytest

from quorate.api.catalog.configuration import CiConfiguration
from quorate.api.catalog.registry import manifests
from quorate.api.judging.protocols import contents_of
from quorate.api.judging.report_data import ReportLimits
from quorate.reports import html
from quorate.tests.depth import by_depth
from quorate.tests.reports.pages import commit, contents

pytestmark = pytest.mark.slow

PER_MODEL = 80_000
"""Bytes on average: half for counterexamples, and the rest for the source, tables and pictures."""
CODE = r'(?s)<details class="listing">.*?</details>'
"""The source of an implementation, which grows with the code."""
ATTACHMENT = 4_000_000
SMALL = "transaction-commit", "ring-leader-election"


def test_the_page_is_small_enough_to_be_mailed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    names, traces = by_depth((SMALL, 3), (manifests(), 100))
    configuration = CiConfiguration((), trace_dir=str(tmp_path))
    effort = by_depth(ReportLimits(500, trials=0), ReportLimits(trials=15))
    chosen = [manifests()[name] for name in names]
    # A proof adds little to the page, and much to the time.
    chosen = [by_depth(replace(manifest, inductive=()), manifest) for manifest in chosen]
    gathered = contents(*contents_of(chosen, configuration, effort=effort))
    assert len(html.render(gathered).encode()) < ATTACHMENT
    monkeypatch.setattr(html, "LARGE", math.inf)
    plain = html.render(gathered)
    assert plain.count('class="trace"') > traces
    plain = re.sub(CODE, "", plain)
    assert len(plain.encode()) < PER_MODEL * len(names)


def test_only_a_large_page_is_compressed() -> None:
    long = replace(commit(), about=("A long story. " * (ATTACHMENT // 10),))
    assert 'class="trace"' in html.render(contents(commit()))
    assert len(html.render(contents(long)).encode()) < ATTACHMENT

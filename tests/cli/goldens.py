"""Compares the output of a command with its file in `golden/`. `pytest --update` renews it."""

from __future__ import annotations

import re
from pathlib import Path

GOLDEN = Path(__file__).with_name("golden")

_MEASURED = re.compile(r"\d[\d.,]* ?(s|[KMG]iB|steps/s|/s)\b")


def assert_golden(request, name, text):
    """Times, rates and memory are not compared."""
    text = re.sub(r"\b[KG]iB\b", "MiB", text)  # the peak is that of all tests of this process
    text = re.sub(
        r"(at (?:quorate|invariants)/\S+\.py):\d+", r"\1:…", text
    )  # the line of a built-in claim
    path = GOLDEN / f"{name}.txt"
    text = _MEASURED.sub(r"… \1", text)
    if request.config.getoption("--update"):
        path.write_text(text, encoding="utf-8")
    assert text == path.read_text(encoding="utf-8")

"""The site can be built: every link leads somewhere, every docstring can be set."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
SPHINX = "import gc, runpy; gc.disable(); runpy.run_module('sphinx', run_name='__main__')"
"""`python -m sphinx`, without collections that scan the trees of all pages again and again."""


@pytest.mark.slow
def test_nothing_is_wrong_with_the_pages(tmp_path: Path) -> None:
    options = ["-q", "-W", "--keep-going", "-b", "dummy", "-c", "docs", "-D", "smartquotes=0"]
    built = subprocess.run(
        [sys.executable, "-c", SPHINX, *options, ".", str(tmp_path)],
        cwd=ROOT,
        capture_output=True,
        text=True,
        check=False,
    )
    assert (built.returncode, built.stderr) == (0, ""), built.stderr

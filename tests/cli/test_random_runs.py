"""The example of docs/engines.md, run as a user would."""

from __future__ import annotations

import re
import unittest
from pathlib import Path

import pytest
from hypothesis import settings

from quorate.api.catalog.loading import load_module
from quorate.tests.cli.conftest import Quorate
from quorate.tests.cli.documents import EXAMPLE, OUTPUTS, block
from quorate.tests.cli.specs import write
from quorate.tests.depth import by_depth

DOCS = Path(__file__).parents[2]
FILE = r"<!-- (?:file|spec): (\S+\.py) -->\n```python\n(.*?)```"


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore::quorate.checkers.specs.stateful.target.PoorCoverageWarning")
def test_the_tests_pass_but_for_the_flaw(quorate: Quorate) -> None:
    page = (DOCS / "docs" / "engines.md").read_text()
    for name, text in re.findall(FILE, "".join(map(Path.read_text, EXAMPLE)) + page, re.DOTALL):
        write(Path(), name, text)
    module = load_module("./test_lease.py")
    for passing in (module.TestLease, module.TestLockServer):
        runs = by_depth(10, passing.settings.max_examples)
        passing.settings = settings(passing.settings, max_examples=runs)
        passing("runTest").debug()
    result = unittest.TestResult()
    module.TestImpatience("runTest").run(result)
    ((_, told),) = result.failures
    _, expected = block("output", "test_lease.py", OUTPUTS)
    # Which clients it is depends on Hypothesis's seed.
    assert re.sub(r"client\d", "client", expected) in re.sub(r"client\d", "client", told)
    assert quorate("replay", "quorate-traces/Lease-exclusive.itf.json").status == 0

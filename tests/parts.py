"""Runs all tests in parts, each in a pytest of its own: `python -m quorate.tests.parts [OPTIONS]`.

A process that has collected every test, and run thousands, holds millions of objects. Each fork
copies their page tables and each interception scans them, so a campaign of two seconds takes
ten times as long there.
"""

# ruff: noqa: T201 - it is a program

import re
import subprocess
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path
from tempfile import TemporaryFile

from quorate.support.system import usable_cores

ROOT = Path(__file__).parents[1]

# Folders below `tests`. The long parts come first, so that the cores finish together. The folders
# of one part share their translations of built-in instances.
PARTS = (
    "implementations integrations invariants models corpus api/catalog",
    "api",
    "runtime support",
    "checkers/code/interleaving",
    "language",
    "checkers/specs",
    "checkers/specs/explorer",
    "api/running",
    "checkers/code/conformance",
    "checkers/code",
    "cli",
    "cli/commands",
    ".",
    "cli/terminal",
    "docs",
    "harness",
    "meta",
    "cli/scaffolding",
)

# With `--interpreter`: the tests of code that reads bytecode, frames and annotations, patches the
# standard library, or forks. CI also runs these on the newest Python.
INTERPRETER = (
    (
        "language/test_spellings.py language/test_patches.py language/test_reference.py"
        " language/process/test_meaning.py checkers/specs/cpython api/cache/test_digests.py"
    ),
    (
        "harness support checkers/code/conformance/test_crashes.py"
        " checkers/code/conformance/test_commits.py checkers/code/interleaving/test_seen.py"
        " checkers/code/interleaving/test_threads.py"
        " checkers/code/interleaving/reduction checkers/code/interleaving/test_points.py"
        " checkers/code/interleaving/test_waking.py"
    ),
    "api/functions/test_callers.py api/notebook",
)


def selection(part, parts):
    """The arguments of pytest for a part: its folders, without those below that have a part."""
    own = [Path("tests", name) for name in part.split()]
    every = [Path("tests", name) for one in parts for name in one.split()]
    below = [one for one in every if any(folder in one.parents for folder in own)]
    return [*map(str, own), *(f"--ignore={one}" for one in below)]


def run_parts(root, parts, options):
    """Print the output of each part when it ends, and then the totals. Return the exit status."""

    def run(part):
        command = [sys.executable, "-m", "pytest", "-q", *options, *selection(part, parts)]
        with TemporaryFile("w+", errors="replace") as log:  # a pipe would wake us for every test
            status = subprocess.run(command, cwd=root, stdout=log, stderr=log).returncode
            log.seek(0)
            return part, status, log.read()

    started, totals, failed = time.monotonic(), Counter(), []
    pool = ThreadPoolExecutor(usable_cores() + 1)  # many tests wait for a server or a timer
    try:
        for done in as_completed([pool.submit(run, part) for part in parts]):
            part, status, output = done.result()
            told = f"pytest {' '.join(selection(part, parts))}"
            print(told, output, sep="\n", flush=True)
            for summary in re.findall(r"^(\d+ .*) in [\d.]+s", output, re.MULTILINE)[-1:]:
                totals.update({word: int(n) for n, word in re.findall(r"(\d+) (\w+)", summary)})
            if status:
                failed.append(f"exit status {status}: {told}")
                failed += re.findall(r"^(?:FAILED|ERROR) tests.*", output, re.MULTILINE)
    finally:
        pool.shutdown(cancel_futures=True)
    counts = ", ".join(f"{count} {word}" for word, count in sorted(totals.items()))
    print(*failed, f"===== {counts} in {time.monotonic() - started:.2f}s =====", sep="\n")
    return 1 if failed else 0


if __name__ == "__main__":
    options = [one for one in sys.argv[1:] if one != "--interpreter"]
    sys.exit(run_parts(ROOT, INTERPRETER if "--interpreter" in sys.argv else PARTS, options))

"""Times whole checks with and without a reduction, each from an empty cache.

    python -m quorate.benchmarks.first_attempts.reductions [FOLDER] [--symmetry] [--rounds N]

It takes the first check of each spec in the folder's INDEX.md. The default reduction is
`--partial-order`. Times are the least processor seconds of the rounds.
"""

from __future__ import annotations

import argparse
import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from quorate.support.results import Status

from .__main__ import SPECS, checks_of


class Cost(NamedTuple):
    """The figures of one command."""

    seconds: float
    states: int


def cost_of(arguments: Sequence[str], folder: Path) -> Cost:
    """Run `quorate check` once."""
    quorate = str(Path(sys.executable).with_name("quorate"))
    with tempfile.TemporaryDirectory() as empty:
        command = [quorate, "check", *arguments, "--workers=1", "--json=-", f"--trace-dir={empty}"]
        environment = {**os.environ, "QUORATE_CACHE": empty}
        before = _children_seconds()
        ran = subprocess.run(command, cwd=folder, env=environment, capture_output=True, check=False)
    if ran.returncode == Status.USAGE:
        sys.exit(ran.stderr.decode() or f"{arguments[0]} has an error")
    return Cost(_children_seconds() - before, json.loads(ran.stdout)["distinct_states"])


def _children_seconds() -> float:
    times = os.times()
    return times.children_user + times.children_system


def main() -> None:
    """Print a row for each spec."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", nargs="?", type=Path, default=SPECS / "twelve")
    parser.add_argument("--symmetry", action="store_true")
    parser.add_argument("--rounds", type=int, default=3)
    given = parser.parse_args()
    option = "--symmetry" if given.symmetry else "--partial-order"
    print(f"{'':22}{'states':>10}{'reduced':>10}{'seconds':>10}{'ratio':>8}")
    for spec in sorted(given.folder.glob("*.py")):
        arguments = checks_of(spec)[0]
        rounds = [
            (cost_of(arguments, spec.parent), cost_of([*arguments, option], spec.parent))
            for _ in range(given.rounds)
        ]
        full, reduced = (min(costs) for costs in zip(*rounds, strict=True))
        ratio = reduced.seconds / full.seconds
        print(
            f"{spec.stem:22}{full.states:10,}{reduced.states:10,}{full.seconds:10.2f}{ratio:8.2f}"
        )


if __name__ == "__main__":
    main()

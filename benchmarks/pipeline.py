"""Times `quorate ci` with an empty and a warm cache.

`python -m quorate.benchmarks.pipeline [MODEL]...`
"""

from __future__ import annotations

import os
import shutil
import sys
import tempfile
import time
from pathlib import Path

from quorate.api.catalog.registry import manifests
from quorate.api.judging.parallel import judge_all
from quorate.api.judging.specs import SpecCheckJob, cases_of
from quorate.checkers.specs.explorer.jit.kernel_code import load_kernels
from quorate.reports.judged import CiVerdict
from quorate.support.cache import cache_directory

MODELS = ("two-phase-commit", "paxos", "lock-service", "raft-election")


def measured(cases: list[SpecCheckJob], traces: Path) -> tuple[float, float, int]:
    """Seconds on the clock, seconds of all processors, and how many verdicts were there already."""
    before = os.times()
    began = time.perf_counter()
    judged = list(judge_all(cases, trace_dir=traces))
    seconds = time.perf_counter() - began
    after = os.times()
    assert all(one.ci_verdict is CiVerdict.EXPECTED for one in judged)
    spent = sum(after[:4]) - sum(before[:4])
    return seconds, spent, sum(one.cached for one in judged)


def main(names: list[str]) -> None:
    """Judge the models' fast instances twice, in a cache that has the kernels only."""
    known = manifests()
    cases = cases_of(known[name] for name in names or MODELS)
    for wide in (False, True):
        load_kernels(wide)
    with tempfile.TemporaryDirectory() as folder:
        for kernels in cache_directory().glob("kernels-*"):
            shutil.copy(kernels, folder)
        os.environ["QUORATE_CACHE"] = folder
        runs = [(what, *measured(cases, Path(folder, "traces"))) for what in ("first", "again")]
    for what, seconds, spent, cached in runs:
        print(
            f"{what}: {len(cases)} instances, {cached} from the cache, "
            f"{seconds:.2f} s, {spent:.2f} s of processor"
        )
    print(f"ratio: {runs[0][2] / runs[1][2]:.0f}")


if __name__ == "__main__":
    main(sys.argv[1:])

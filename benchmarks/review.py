"""The default review of built-in models: `python -m quorate.benchmarks.review [MODEL...]`.

A line a model, with its empty and unknown claims below it, then the sums. Exit status 1 unless
every review ends with 0.
"""

from __future__ import annotations

import json
import sys
import time
from collections import Counter
from collections.abc import Sequence
from pathlib import Path

from quorate.api.catalog.registry import manifests
from quorate.checkers.specs.review.result import ClaimStrength, FindingKind
from quorate.support import programs


def _told(counts: Counter[str]) -> str:
    return ", ".join(f"{count} {name}" for name, count in counts.most_common()) or "none"


def main(models: Sequence[str]) -> int:
    """Review and print."""
    statuses = Counter[str]()
    worths = Counter[str]()
    kinds = Counter[str]()
    longest = 0.0
    for name in models or manifests():
        begun = time.perf_counter()
        command = [str(Path(sys.executable).with_name("quorate")), "review", name, "--json", "-"]
        ran = programs.run(command)
        seconds = time.perf_counter() - begun
        review = json.loads(ran.stdout or '{"ratings": [], "findings": []}')
        ratings = review["ratings"]
        own = Counter(one["worth"] for one in ratings)
        print(f"{name:<30} status {ran.returncode} {seconds:3.0f} s  {_told(own)}")
        for one in review["findings"]:
            kinds[one["kind"]] += 1
            if one["kind"] not in (FindingKind.ACCEPTED, FindingKind.BLIND):
                print("   ", one["kind"], one["subject"], one["text"], *one["instances"])
        known = {one["claim"] for one in ratings if one["worth"] != ClaimStrength.UNDECIDED}
        for claim in sorted({one["claim"] for one in ratings} - known):
            print("    unknown", claim)
        sys.stdout.flush()
        statuses[f"with status {ran.returncode}"] += 1
        worths += own
        longest = max(longest, seconds)
    print(f"models: {_told(statuses)}; the longest took {longest:.0f} s")
    print(f"claims in instances: {_told(worths)}")
    print(f"findings: {_told(kinds)}")
    return int(set(statuses) != {"with status 0"})


if __name__ == "__main__":
    raise SystemExit(main(sys.argv[1:]))

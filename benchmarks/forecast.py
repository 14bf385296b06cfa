"""The forecast's record: how often its range has the true number of states, and how wide it is.

    python -m quorate.benchmarks.forecast [MODEL]... [--most N]

Searches the built-in instances of 30,000 to N states, and forecasts each after every level, from
1,000 states until nine tenths are found. A forecast counts by the logarithm of the growth until
the next, because a check prints one whenever its time has doubled.
"""

from __future__ import annotations

import argparse
import math
from collections.abc import Iterator, Sequence
from itertools import accumulate, pairwise
from statistics import fmean

from quorate.api.catalog.registry import find, manifests
from quorate.api.catalog.settings import resolve_settings
from quorate.api.running.instances import build
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.explorer.forecast import total_states

FITTED = ("atomic_commit", "batch", "counters", "locks", "raft")
"""The folders of the models to which the forecast's margins were fitted."""

_STAGES = ((0, 0.9), (0, 0.1), (0.1, 0.9))  # shares of the states that are found


def searched(names: Sequence[str], most: int) -> Iterator[tuple[str, Sequence[int]]]:
    """The folder and the levels of each instance; once, if several models have it."""
    counts = set()
    for model in map(find, names):
        for entry in model.instances:
            if entry.distinct in counts or not 30_000 <= (entry.distinct or 0) <= most:
                continue
            counts.add(entry.distinct)
            settings = resolve_settings(model, instance=entry.name)
            instance = build(model, settings.parameters, settings.flaws)
            result = explore(instance, properties=[], symmetry=settings.symmetry, max_states=most)
            if result.distinct_states == entry.distinct:
                yield model.spec.__module__.split(".")[2], result.search.levels


def record(searches: Sequence[Sequence[int]], first: float, last: float) -> str:
    """A row of the table, on the forecasts while a share from `first` to `last` was found."""
    ranged = []
    right = []
    widths = []
    above = []
    for levels in searches:
        total = sum(levels)
        for depth, (seen, then) in enumerate(pairwise(accumulate(levels)), 1):
            if not max(1000, first * total) <= seen < last * total:
                continue
            low, high = total_states(levels[:depth])
            weight = math.log(then / seen)
            ranged.append((high < math.inf, weight))
            if high < math.inf:
                right.append((low <= total <= high, weight))
                widths.append((math.log(high / low), weight))
            else:
                above.append((low <= total, weight))
    shares = (f"{_mean(one):>12.0%}" for one in (ranged, right, above))
    return f"  {f'{first:.0%} to {last:.0%}':<18}{''.join(shares)}{math.exp(_mean(widths)):>12.1f}"


def _mean(weighted: Sequence[tuple[float, float]]) -> float:
    return fmean(*zip(*weighted, strict=True)) if weighted else math.nan


def show(found: Sequence[tuple[str, Sequence[int]]]) -> None:
    """Print the table."""
    print(f"{'states found':<20}{'a range':>12}{'in range':>12}{'above bound':>12}{'high/low':>12}")
    for title, fitted in (("fitted", True), ("not fitted", False)):
        searches = [levels for folder, levels in found if (folder in FITTED) is fitted]
        print(f"{title}: {len(searches)} instances")
        for stage in _STAGES if searches else ():
            print(record(searches, *stage))


def main(arguments: Sequence[str] | None = None) -> None:
    """Search and print."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("models", nargs="*", metavar="MODEL")
    parser.add_argument("--most", type=int, default=1_500_000)
    options = parser.parse_args(arguments)
    show(list(searched(options.models or list(manifests()), options.most)))


if __name__ == "__main__":
    main()

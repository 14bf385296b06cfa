"""The plain engine on two-phase commit, beside the explorer; the reach of a second opinion."""

from __future__ import annotations

from quorate.benchmarks.measure import prepare
from quorate.checkers.result import CheckResult
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.second_opinion import verdict
from quorate.checkers.specs.second_opinion.background import BackgroundCrossCheck
from quorate.cli.catalog.registry import find
from quorate.cli.running.instances import build, under_python

ROUNDS = 3


def _rate(results: list[CheckResult]) -> float:
    return max((one.distinct_states or 0) / one.seconds for one in results)


def main() -> None:
    """Print the best of some rounds. The explorer gets a larger instance, for a fair rate."""
    model = find("two-phase-commit")
    large = build(model, {"rms": 8}, ())
    for name, properties in (("one invariant", ["AC1"]), ("all 13 properties", None)):
        prepare(large, properties)
        native = _rate([explore(large, properties=properties, workers=1) for _ in range(ROUNDS)])
        small = (under_python(model, {"rms": 5}, ()) for _ in range(ROUNDS))
        plain = _rate([verdict.under_python(one, properties=properties) for one in small])
        print(f"{name}: {plain:,.0f} states/s, 1/{native / plain:,.0f} of {native:,.0f}")
    with BackgroundCrossCheck(
        large, lambda: under_python(model, {"rms": 8}, ()), None, 1.0
    ) as asking:
        print(*asking.opinion().lines())


if __name__ == "__main__":
    main()

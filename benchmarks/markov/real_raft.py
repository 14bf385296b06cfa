"""Predicts Raft's outages, and puts them beside those of three processes under `quorate stress`.

quorate stress raft --faults crash=0.3 --set lasts=1 --set rate=50 --time-limit 240 --json run.json
python -m quorate.benchmarks.markov.real_raft run.json
"""

from __future__ import annotations

import itertools
import json
import statistics
import sys
import tempfile
from pathlib import Path
from typing import Any

from quorate.api.catalog.manifest import MeasureEntry
from quorate.api.catalog.registry import find
from quorate.api.catalog.settings import resolve_settings
from quorate.api.running.measure import MarkovLimits, run
from quorate.reports.measures import aligned

GAP = 0.25
"""Seconds without an answer that count as an outage: the shortest election timer."""

RATES = """
[rates]
crash = "10 s"  # 0.3 a second among three
restart = "{restart} s"
time_out = "375 ms"  # implementations/raft/stress.toml has timers of 250 to 500 ms
send_heartbeat = "25 ms"
deliver = "1 ms"
renumber = "instant"
client_request = "never"
send_entries = "never"
"""
NAMES = ("share", "outages a minute", "mean outage, s", "median, s", "90th percentile, s")


def predicted(start_up: float) -> list[float]:
    """The figures of `raft-forever`, if a process is started after 1 s and then takes so long."""
    model = find("raft-forever")
    asked = MeasureEntry("", share="available", recovery="available")
    with tempfile.TemporaryDirectory() as folder:
        rates = Path(folder, "rates.toml")
        rates.write_text(RATES.format(restart=1 + start_up))
        found = run(model, resolve_settings(model), asked, rates, MarkovLimits())
    figures = found.points[0].found.figures
    times = [figures[f"recovery_{name}"].high for name in ("mean", "p50", "p90")]
    return [figures["share"].high, 60 * figures["unavailability"].high / times[0], *times]


def observed(stress: dict[str, Any]) -> list[float]:
    """The same figures, from the gaps between the answers that the clients got."""
    answers = sorted(answer for _, answer in stress["successes"] if answer <= stress["end"])
    gaps = [later - one for one, later in itertools.pairwise(answers) if later - one > GAP]
    length = stress["end"] - stress["start"]
    tenths = statistics.quantiles(gaps, n=10)
    mean = statistics.mean(gaps)
    return [1 - sum(gaps) / length, 60 * len(gaps) / length, mean, tenths[4], tenths[8]]


def main(file: str) -> None:
    """Print the figures side by side. The clients start when the processes are first up."""
    stress = json.loads(Path(file).read_text(encoding="utf-8"))
    columns = predicted(0), predicted(stress["start"]), observed(stress)
    rows = [("", f"predicted, with a start-up of 0 and {stress['start']:.1f} s; observed")]
    for name, *values in zip(NAMES, *columns, strict=True):
        rows.append((name, "  ".join(f"{one:7.3f}" for one in values)))
    print("\n".join(aligned(rows)))


if __name__ == "__main__":
    main(sys.argv[1])

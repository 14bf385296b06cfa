"""Runs scenarios: `python -m quorate.benchmarks.nodes.planted.scenarios FILE [NAME...]`."""

import argparse
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

from . import membership, persistence, races, reads, snapshots
from .cluster import load

SCENARIOS: dict[str, Callable[[Any], str | None]] = {
    name: scenario
    for kind in (snapshots, reads, membership, persistence, races)
    for name, scenario in vars(kind).items()
    if name.startswith(kind.__name__.rpartition(".")[2] + "_")
}


def main() -> int:
    """Print the harms, and return 1 if there is one."""
    parser = argparse.ArgumentParser(prog="quorate.benchmarks.nodes.planted.scenarios")
    parser.add_argument("path", type=Path, help="the raft.py to test")
    parser.add_argument("names", nargs="*", help="the scenarios to run (default: all)")
    arguments = parser.parse_args()
    if not arguments.path.is_file():
        parser.error(f"{arguments.path} is no file")
    for name in arguments.names:
        if name not in SCENARIOS:
            parser.error(f"{name} is no scenario")

    raft = load(arguments.path)
    status = 0
    for name in arguments.names or SCENARIOS:
        if harm := SCENARIOS[name](raft):
            print(f"{name}: {harm}")
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(main())

"""Runs published Raft libraries as free nodes, and prints what is found in which run.

python -m quorate.benchmarks.nodes.libraries [RELEASE ...] [--seed N] [--runs N]
"""

from __future__ import annotations

import argparse
import sys

from quorate.api.catalog import registry
from quorate.api.catalog.releases import packages
from quorate.api.running.nodes import guides_of, tester_of
from quorate.checkers.code.nodes.campaign import run_campaign
from quorate.checkers.code.nodes.results import NodeResult
from quorate.integrations.pysyncobj.nodes import SyncObjNode
from quorate.integrations.raftos.nodes import RaftosNode

RELEASES = ("raftos==0.2.6", "pysyncobj==0.3.11", "pysyncobj==0.3.17")
NODES = {"raftos": RaftosNode, "pysyncobj": SyncObjNode}


def folder_of(release: str) -> str:
    """Install a release, without its dependencies: raftos pins some from the time of Python 3.5."""
    package, _, version = release.partition("==")
    return str(packages.installed(package, version, dependencies=package != "raftos"))


def campaign(
    release: str, seed: int = 0, runs: int | None = None, *, steers: bool = True
) -> NodeResult:
    """Test a release against the spec `raft`."""
    model = registry.find("raft")
    guides = guides_of(model) if steers else {}
    folder = folder_of(release)
    sys.path.insert(0, folder)
    try:
        with tester_of(model, NODES[release.partition("==")[0]]) as tester:
            return run_campaign(tester, guides, seed=seed, runs=runs, shrinks=False)
    finally:
        sys.path.remove(folder)


def main() -> None:
    """Print a table for each release."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("releases", nargs="*", default=RELEASES)
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--runs", type=int)
    arguments = parser.parse_args()
    for release in arguments.releases:
        result = campaign(release, arguments.seed, arguments.runs)
        print(f"{release}: {result.runs} runs, {result.events:,} events, {result.seconds:.0f} s")
        for failure in result.failures:
            guide = failure.steered_by or "random"
            text = failure.text.partition("\n")[0]
            print(f"  run {failure.found_in_run:3}  {failure.name:22} {guide:24} {text}")


if __name__ == "__main__":
    main()

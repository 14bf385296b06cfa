"""Campaigns on the Raft of etcd and of HashiCorp: `python -m quorate.benchmarks.nodes.go`.

The counts of features include the few extra runs that measure time-outs and test repeatability.
"""

from __future__ import annotations

import argparse
from collections import Counter
from collections.abc import Mapping

from quorate.api.running.nodes import guides_of, tester_of
from quorate.checkers.code.nodes.campaign import RUNS, replay_trace, run_campaign
from quorate.checkers.code.nodes.results import NodeResult
from quorate.harness.nodes.events import Cluster, ClusterSetup, NodeEvent, NodeSystem, Reaction
from quorate.harness.programs import Program
from quorate.integrations.go.building import build, obstacle
from quorate.traces.trace import Trace

CAMPAIGNS = {
    "etcd": 1000,
    "etcd -forget-vote": RUNS,
    "etcd -unseeded": 5,
    "etcd -report-next": RUNS,
    "hashicorp": RUNS,
    "hashicorp -forget-vote": RUNS,
    "hashicorp -snapshots": RUNS,
}
"""The programs with their flags, and their numbers of runs."""


class CountedProgram(NodeSystem):
    """A program, with `counts` that show which of its features the runs have used."""

    def __init__(self, command: str) -> None:
        library, *flags = command.split()
        self.counts: Counter[str] = Counter()
        self._program = Program([str(build(library)), *flags])

    def options(self) -> Mapping[str, object]:
        """The program's options."""
        return self._program.options()

    def open(self, setup: ClusterSetup) -> Cluster:
        """Begin a run."""
        return _CountedCluster(self._program.open(setup), self.counts)

    def close(self) -> None:
        """End the program."""
        self._program.close()


class _CountedCluster:
    def __init__(self, cluster: Cluster, counts: Counter[str]) -> None:
        self._cluster = cluster
        self._counts = counts
        self._committed: dict[str, int] = {}

    def handle(self, event: NodeEvent) -> Reaction:
        reaction = self._cluster.handle(event)
        if (state := reaction.state) is None:
            return reaction
        received = event.message.body["type"] if event.message else ""
        sent = {outgoing.message.body["type"] for outgoing in reaction.sent}
        if received == "MsgPreVoteResp" and "MsgVote" in sent:
            self._counts["pre-votes won"] += 1
        dropped = state["log"]["#compacted"]["dropped"] if "#compacted" in state["log"] else 0
        if received in ("MsgSnap", "InstallSnapshot"):
            self._counts["snapshots installed"] += dropped > self._committed[event.node]
        self._counts["values read"] += sum(answer.value is not None for answer in reaction.answers)
        self._committed[event.node] = max(state["commit_index"], dropped)
        return reaction

    def close(self) -> None:
        self._cluster.close()


def _alarms(result: NodeResult) -> str:
    found = [f"{failure.name} in run {failure.found_in_run}" for failure in result.failures]
    return ", ".join(found) or "no alarm"


def print_campaign(command: str, guides: Mapping[str, Trace], runs: int, seed: int) -> None:
    """Run a campaign up to its first alarm."""
    program = CountedProgram(command)
    with tester_of("raft", program) as tester:
        result = run_campaign(
            tester, guides, seed=seed, runs=runs, stops_at_first=True, shrinks=False
        )
    print(f"{command}: {_alarms(result)}")
    print(f"  {result.runs:,} runs, {result.events:,} events, {result.seconds:.0f} s")
    print(f"  {result.settled:,} recoveries, {result.answers:,} answers judged")
    print("  " + ", ".join(f"{count:,} {name}" for name, count in sorted(program.counts.items())))
    if not result.is_deterministic:
        print("  it has randomness that Quorate does not control")
    if result.failures:
        event, reaction, _ = result.failures[0].history[-1]
        print(f"  last event: {event.kind.value} at {event.node} {event.message or ''}")
        print(f"  {result.failures[0].text or reaction.state}")
    else:
        print(f"  witnesses never reached: {', '.join(result.coverage.unreached) or 'none'}")


def print_replays(command: str, seed: int) -> None:
    """Replay each stored counterexample."""
    with tester_of("raft", CountedProgram(command)) as tester:
        for name, trace in guides_of("raft", searches=False).items():
            result = replay_trace(tester, name, trace, seed=seed)
            best = result.steered[0]
            print(f"{command}, {name}: {_alarms(result)}, led {best.led} of {best.steps} steps")


def main() -> None:
    """Run the command."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", nargs="+", choices=CAMPAIGNS, default=CAMPAIGNS)
    parser.add_argument("--runs", type=int)
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--replay", action="store_true", help="replay the corpus instead")
    given = parser.parse_args()
    guides = {} if given.replay else guides_of("raft")
    for command in given.only:
        if reason := obstacle(command.split()[0]):
            print(f"{command}: skipped, since {reason}")
        elif given.replay:
            print_replays(command, given.seed)
        else:
            print_campaign(command, guides, given.runs or CAMPAIGNS[command], given.seed)


if __name__ == "__main__":
    main()

"""The public modules, all below `quorate`. The manual lists their names."""

import importlib
from typing import NamedTuple


class PublicModule(NamedTuple):
    """A module and its purpose. Without `names`, all in its `__all__` are public."""

    path: str
    purpose: str
    names: str = ""


PUBLIC = {
    "Checks and their results": [
        PublicModule("api", "the verdicts of the commands; start here"),
        PublicModule(
            "checkers.result",
            "the result of a check",
            "CheckResult PropertyVerdict Verdict Violation ClaimDetails SearchDetails "
            "BoundDetails ProofDetails RandomRunDetails CompilationDetails ResourceUse",
        ),
        PublicModule(
            "support.omissions", "limits and doubts", "Cause Omission OmissionClass OmissionKind"
        ),
        PublicModule("traces", "traces in memory"),
        PublicModule("traces.itf", "traces as files"),
    ],
    "Specs": [
        PublicModule("language", "the spec language"),
        PublicModule("language.formulas", "any formula of temporal logic as a claim"),
        PublicModule("language.steering", "scenarios and permitted requests for free nodes"),
        PublicModule("models.environment", "networks, crashes, timers and locks"),
    ],
    "Tests of code": [
        PublicModule("harness.system", "adapters with a method for each action; start here"),
        PublicModule("harness", "adapters with a session of their own, hosts and maps of logs"),
        PublicModule(
            "harness.adapter",
            "the optional methods of adapters and sessions",
            "CancellableAdapter ConcurrentAdapter DeclaresVariables ForkableSession HasTimers"
            " JudgesProperty KeyedAdapter ListsEffects LostAnswerAdapter PowerLossAdapter"
            " AutomaticAdapter ZerosAdapter"
            " NamesNetwork PlayingAdapter ReportsEffects"
            " ReportsQuiescence ReportsTornSteps RunningTimer SelectsKey TakesInitialState"
            " ThreadedAdapter TornStep TrustingAdapter",
        ),
        PublicModule("harness.nodes", "nodes in Python that run freely"),
        PublicModule("harness.programs", "nodes and adapters in any language"),
        PublicModule("harness.sessions", "adapters for sans-IO cores"),
        PublicModule("harness.sessions.clients", "the clients of a simulation", "ClientHistory"),
        PublicModule("checkers.code.histories", "recording and checking what clients saw"),
        PublicModule("checkers.code.stress", "the clients and workloads of fault runs"),
        PublicModule("runtime.event_log", "writing a log for `quorate validate`", "EventLog"),
    ],
    "Single engines": [
        PublicModule("checkers.specs.explorer", "the search of all states"),
        PublicModule(
            "checkers.specs.second_opinion.verdict",
            "the search under CPython",
            "PythonSearchLimits under_python",
        ),
        PublicModule(
            "checkers.specs.stateful.machine",
            "random runs with Hypothesis",
            "PoorCoverageWarning state_machine",
        ),
        PublicModule("checkers.code.conformance", "the test of code from an instance"),
        PublicModule("checkers.code.simulation", "the monitors of a simulation"),
        PublicModule("harness.replay", "the replay of one trace", "ReplayResult replay"),
        PublicModule("harness.simulation", "one simulated run"),
        PublicModule("language.cpython_fallback", "instances that CPython runs", "under_cpython"),
        PublicModule("language.retries", "collections that outgrow a capacity", "with_capacity"),
    ],
    "Cores": [
        PublicModule("runtime.contract", "events, effects and codecs"),
        PublicModule("runtime.storage", "durable logs"),
        PublicModule("runtime.node.service", "serving a core of your own", "NodeService route"),
        PublicModule("implementations.two_phase_commit", "two-phase commit"),
        PublicModule("implementations.three_phase_commit", "three-phase commit"),
        PublicModule("implementations.three_phase_commit.quorum_messages", "E3PC", "load persist"),
        PublicModule("implementations.paxos", "Paxos"),
        PublicModule("implementations.multi_paxos", "Multi-Paxos"),
        PublicModule("implementations.raft", "Raft"),
        PublicModule("implementations.zab", "Zab"),
        PublicModule("implementations.gfs", "the file system"),
        PublicModule("implementations.sharding", "sharding and the hash ring"),
        PublicModule("implementations.leader_election", "elections"),
        PublicModule("implementations.leader_election.bully", "the bully election", "CODEC"),
        PublicModule("implementations.locks", "locks"),
        PublicModule("implementations.locks.distributed", "the distributed lock", "CODEC"),
        PublicModule("implementations.locks.service", "the lock service", "CODEC"),
        PublicModule("implementations.locks.files", "a fenced file server", "CODEC"),
        PublicModule("implementations.locks.database", "Chubby", "CODEC"),
        PublicModule("implementations.batch", "batch jobs"),
        PublicModule("implementations.batch.scheduler", "the scheduler of jobs", "CODEC"),
        PublicModule("implementations.counters", "counters"),
        PublicModule("implementations.counters.shared", "the shared counter", "CODEC"),
        PublicModule("implementations.counters.gossip", "the gossip counter", "CODEC"),
    ],
}


def public_names(public: PublicModule) -> list[str]:
    """The names that new code may import from a module."""
    return public.names.split() or list(importlib.import_module(f"quorate.{public.path}").__all__)

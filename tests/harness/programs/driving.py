"""Helpers that drive the programs of this folder."""

import shutil
import sys
from pathlib import Path

import pytest

from quorate.harness.nodes.events import ClusterSetup, EventKind, NodeEvent
from quorate.harness.nodes.options import NodeOptions
from quorate.harness.programs import Program
from quorate.harness.programs.cluster import JsonMessage
from quorate.harness.simulation.steps import CrashPoint

HERE = Path(__file__).parent
needs_node = pytest.mark.skipif(not shutil.which("node"), reason="Node.js is not installed")


def puppet_command(**scripts):
    pairs = [word for pair in scripts.items() for word in pair]
    return [sys.executable, "-IS", str(HERE / "puppet.py"), *pairs]


def puppet(**scripts):
    return Program(puppet_command(**scripts))


def opened(program, seed=7, **options):
    setup = ClusterSetup(("a", "b"), {"size": 2}, ("flaw",), seed, NodeOptions(**options))
    return program.open(setup)


def start(cluster, node="a"):
    return cluster.handle(NodeEvent(EventKind.START, node, 0))


def deliver(cluster, message, cut=None):
    point = None if cut is None else CrashPoint(cut)
    return cluster.handle(
        NodeEvent(EventKind.DELIVER, "a", 1, "b", JsonMessage(message), cut=point)
    )

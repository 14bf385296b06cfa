"""Replays what the table of flaws only reads from records."""

from quorate.api.catalog.built_in import CORPUS
from quorate.api.running.instances import CORRECT
from quorate.api.running.replay import load, run
from quorate.cli.manual.flaws import FlawReplayOutcomes


def replayed(entry, name):
    """Replay a counterexample on the implementation with its flaw, and without."""
    loaded = load(CORPUS / name)
    flawed = run(loaded, entry.implementation)
    correct = run(loaded, f"{entry.implementation}{CORRECT}")
    action = "" if correct.label is None else correct.label.action
    return FlawReplayOutcomes(flawed.outcome.value, correct.outcome, correct.step, action)

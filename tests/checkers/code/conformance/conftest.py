"""Imports the commands before the interception, so that no fork has to look at their objects."""

import pytest

import quorate.cli.commands.conform
import quorate.cli.commands.replay  # noqa: F401
from quorate.api.running.causes import DivergenceCause


@pytest.fixture
def replay_names_no_cause(monkeypatch):
    """For a test in which `conform` has already looked for the lines behind the same trace."""
    monkeypatch.setattr("quorate.cli.rendering.replays.cause_of", lambda *_: DivergenceCause())

"""A small project with free nodes."""

import shutil
from pathlib import Path

import pytest

from quorate.tests.depth import by_depth

MANIFEST = """
[model]
name = "tally"
spec = "tally:Tally"
title = "Counts"

[[instances]]
name = "two"
parameters = { servers = 2 }

[nodes]
restarts = true
runs = 2
"""


def extend_manifest(text):
    Path("manifest.toml").write_text(MANIFEST + text)


@pytest.fixture
def project(quorate, monkeypatch):
    """The command, in a copy of the project."""
    shutil.copytree(Path(__file__).parent / "tally", ".", dirs_exist_ok=True)
    Path("pyproject.toml").write_text('[tool.quorate]\nmanifests = ["manifest.toml"]\nworkers = 1')
    monkeypatch.setattr("quorate.checkers.code.nodes.campaign.ATTEMPTS", by_depth(3, 30))
    extend_manifest("")
    return quorate

"""Settings for the tests that start TLC."""

import pytest


@pytest.fixture(autouse=True)
def java_for_short_runs(monkeypatch):
    """These runs end before Java's optimising compiler has paid off."""
    monkeypatch.setenv("JDK_JAVA_OPTIONS", "-XX:TieredStopAtLevel=1")

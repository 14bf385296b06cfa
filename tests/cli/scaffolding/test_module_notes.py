"""What `init` suggests for a TLA+ module in a folder of an existing project."""

from pathlib import Path

import pytest

MODULE = """---- MODULE Ping ----
VARIABLE x
Init == x = 0
ACTION == x' = 1
Next == ACTION
====
"""
LISTED = '[tool.quorate]\nmanifests = ["specs"]\n'


def initialised(quorate, settings="", action="Step"):
    Path("pyproject.toml").write_text(settings)
    Path("specs").mkdir()
    Path("specs/Ping.tla").write_text(MODULE.replace("ACTION", action))
    Path("specs/Ping.cfg").write_text("INIT Init NEXT Next")
    ran = quorate("init", "specs/Ping.tla")
    assert ran.status == 0
    assert Path("pyproject.toml").read_text() == settings
    return ran.out


def test_a_project_without_settings_gets_a_table_to_paste(quorate):
    out = initialised(quorate)
    assert '[tool.quorate]\nmanifests = ["specs/Ping.manifest.toml"]\n' in out
    assert "quorate-traces/" in out


@pytest.mark.parametrize(
    ("settings", "notes"),
    [
        (LISTED, []),
        ('[tool.quorate]\nmanifests = ["other"]', ["first add"]),
        ("tool = {}", ["first set"]),
    ],
)
def test_only_the_missing_settings_are_asked_for(quorate, settings, notes):
    out = " ".join(initialised(quorate, settings).split())
    assert [note for note in ("first add", "first set") if note in out] == notes
    assert ("pyproject.toml" in out) == bool(notes)


@pytest.mark.slow
@pytest.mark.parametrize("action", ["RecvPing", "RMRcvAbortMsg", "Deliver"])
def test_the_usual_names_of_a_delivery_are_recognised(quorate, action):
    initialised(quorate, action=action)
    assert f'# {action} = "deliver"' in Path("specs/Ping.manifest.toml").read_text()

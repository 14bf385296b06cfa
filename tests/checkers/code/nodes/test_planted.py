"""The planted mistakes of the benchmark are harmful without Quorate, and the variations are not."""

import shutil
from pathlib import Path

import pytest

from quorate.benchmarks.mistakes.planting import apply_patch
from quorate.benchmarks.nodes import planted
from quorate.benchmarks.nodes.planted.scenarios.__main__ import SCENARIOS
from quorate.benchmarks.nodes.planted.scenarios.cluster import load
from quorate.cli import scaffolding

PLANTED = Path(planted.__file__).parent
TEMPLATE = Path(scaffolding.__file__).parent / "template/nodes/python-full/raft.py"

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(not shutil.which("patch"), reason="needs the program `patch`"),
]


def patches(kind):
    return [pytest.param(x, id=x.stem) for x in sorted(PLANTED.glob(f"{kind}/*.patch"))]


def patched(patch, folder):
    file = Path(shutil.copy(TEMPLATE, folder))
    if patch is not None:
        apply_patch(patch, folder)
    return load(file)


@pytest.mark.parametrize("patch", patches("mistakes"))
def test_a_plain_scenario_shows_the_harm_of_a_mistake(patch, tmp_path):
    assert SCENARIOS[patch.stem](patched(patch, tmp_path))


@pytest.mark.parametrize("patch", [None, *patches("safe")])
def test_no_scenario_harms_the_template_or_a_variation(patch, tmp_path):
    raft = patched(patch, tmp_path)
    assert [name for name, scenario in SCENARIOS.items() if scenario(raft)] == []

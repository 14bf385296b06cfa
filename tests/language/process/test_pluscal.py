"""Processes have as many states as the same algorithms in PlusCal."""

import shutil
import subprocess
from pathlib import Path
from types import SimpleNamespace

import pytest

from quorate.benchmarks import tlc
from quorate.checkers.specs.explorer import explore
from quorate.language import instantiate
from quorate.language.tla_export.module import TlcChecks, write_module
from quorate.tests.depth import when_deep
from quorate.tests.language.process.locks import Bakery, FastMutex, Peterson

pytestmark = pytest.mark.slow

# Distinct states, generated states and depth, as TLC 2.15 counts them on the files in `pluscal/`.
SMALL = [
    (Peterson, {}, (58, 117, 12)),
    (Bakery, {"size": 2, "rounds": 2}, (1_082, 1_856, 43)),
    (FastMutex, {"size": 2}, (310, 573, 23)),
]
LARGE = [
    (Bakery, {"size": 3, "rounds": 2}, (129_926, 321_383, 82)),
    (FastMutex, {"size": 3}, (9_737, 25_456, 39)),
]
COMMAND = tlc.tlc_command() or []


@pytest.mark.parametrize(("spec", "parameters", "counts"), [*SMALL, *when_deep(*LARGE)])
def test_the_explorer_counts_as_tlc_has(spec, parameters, counts):
    result = explore(instantiate(spec, parameters), workers=1, deadlock=True)
    assert not result.violations
    assert (result.distinct_states, result.generated_states, result.depth) == counts


@pytest.mark.skipif("tlc2.TLC" not in COMMAND, reason="set QUORATE_TLC to tla2tools.jar")
@pytest.mark.parametrize(("spec", "parameters", "counts"), [*SMALL, *when_deep(*LARGE)])
def test_tlc_counts_so_on_the_pluscal(spec, parameters, counts, tmp_path):
    file = Path(shutil.copy(Path(__file__).parent / "pluscal" / f"{spec.__name__}.tla", tmp_path))
    translate = [*COMMAND[:-1], "pcal.trans", "-nocfg", file.name]
    subprocess.run(translate, cwd=tmp_path, check=True, capture_output=True, timeout=120)
    constants = "".join(f"CONSTANT {name} = {value}\n" for name, value in parameters.items())
    module = SimpleNamespace(
        name=file.stem,
        text=file.read_text(encoding="utf-8"),
        abstract=(),
        configuration=f"SPECIFICATION Spec\nINVARIANT Exclusive\n{constants}",
    )
    assert tlc.counted_by_tlc(module, COMMAND, 600) == counts


@pytest.mark.skipif(not COMMAND, reason=tlc.HOW)
@pytest.mark.parametrize(("spec", "parameters", "counts"), SMALL)
def test_tlc_counts_so_on_the_export(spec, parameters, counts):
    module = write_module(instantiate(spec, parameters).ir, TlcChecks(["exclusive"]))
    assert tlc.counted_by_tlc(module, COMMAND, 600) == counts

"""A spec, and a check, import only what they use."""

import subprocess
import sys


def imported(*words):
    command = [sys.executable, "-X", "importtime", *words]
    lines = subprocess.run(command, capture_output=True, text=True, check=True).stderr.splitlines()
    return {line.rpartition("| ")[2].strip() for line in lines if line.startswith("import time")}


def test_a_spec_needs_no_engine():
    found = imported("-c", "import quorate.models.raft.spec")
    parts = {name.split(".")[2] for name in found if name.startswith("quorate.language.")}
    assert parts == {"base", "collections", "declare", "ir", "ltl", "process", "spec", "values"}
    assert found.isdisjoint({"quorate.language.ir.nodes", "quorate.language.process.expansion"})


def test_a_check_needs_no_other_engine_and_no_replay():
    words = "check", "two-phase-commit", "--confirm", "none"
    found = imported("-c", "from quorate.cli.main import main; main()", *words)
    assert "quorate.checkers.specs.explorer.check" in found
    others = {"asyncio", "hypothesis", "networkx", "numba", "z3"}
    others |= {"quorate.harness.replay", "quorate.checkers.specs.second_opinion.comparison"}
    assert found & others == set()


def test_a_small_check_with_its_second_opinion_needs_no_large_library():
    words = "check", "two-phase-commit", "--set", "rms=1", "--workers", "1", "--confirm", "1"
    found = imported("-c", "from quorate.cli.main import main; main()", *words)
    assert "quorate.checkers.specs.explorer.queries.shortest_runs" in found
    assert found & {"numpy", "pydantic"} == set()


def test_a_small_module_that_holds_needs_no_compiler_and_no_display_of_traces(tmp_path):
    module = tmp_path / "Lamp.tla"
    module.write_text("---- MODULE Lamp ----\nVARIABLE on\nInit == on = 0\nNext == on' = 1\n====")
    module.with_suffix(".cfg").write_text("INIT Init NEXT Next")
    found = imported("-c", "from quorate.cli.main import main; main()", "check", str(module))
    assert "quorate.cli.rendering.checks" in found
    assert found & {"llvmlite", "numpy", "rich.console", "quorate.traces.display.diagram"} == set()

"""Small modules for the evaluator."""

import pytest

from quorate.language.tlaplus.modules.reading import read_module

_MODULE = """---- MODULE M ----
EXTENDS Integers, Sequences, FiniteSets, TLC, FiniteSetsExt
CONSTANT Nil
VARIABLES x, y
{}
====
"""


@pytest.fixture(scope="session")
def module_with(tmp_path_factory):
    """Reads a module with the variables x and y. Its definitions begin on line 5."""

    def read(definitions, configuration=""):
        folder = tmp_path_factory.mktemp("module")
        (folder / "M.tla").write_text(_MODULE.format(definitions))
        (folder / "M.cfg").write_text(f"CONSTANT Nil = Nil\n{configuration}")
        return read_module(folder / "M.tla")

    return read

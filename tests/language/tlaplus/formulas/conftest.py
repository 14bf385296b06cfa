"""Reads and searches modules that tests give as text."""

import pytest

from quorate.checkers.specs.second_opinion.plain_search import search_under_cpython
from quorate.language.tlaplus.instance import ModuleSource


@pytest.fixture
def read(tmp_path):
    """Make an instance of the module M. The first line of `body` is line 2 of its file."""

    def instance(body, cfg="INIT Init NEXT Next", **others):
        for name, text in {"M": body, **others}.items():
            heading = f"---- MODULE {name} ---- EXTENDS Integers, Sequences, TLC, IOUtils"
            (tmp_path / f"{name}.tla").write_text(f"{heading}\n{text.lstrip(chr(10))}\n====\n")
        (tmp_path / "M.cfg").write_text(cfg)
        return ModuleSource(tmp_path / "M.tla").instance()

    return instance


@pytest.fixture
def search(read):
    def result(body, cfg="INIT Init NEXT Next", *, deadlock=False, symmetry=True, **others):
        return search_under_cpython(read(body, cfg, **others), deadlock=deadlock, symmetry=symmetry)

    return result

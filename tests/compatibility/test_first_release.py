"""Commands and traces of commit 0159962 still work.

Its logs are opened in `tests/implementations/storage/test_version_1.py`.
"""

import json
import tarfile
from pathlib import Path

import pytest

from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.compatibility.surface import surface

pytestmark = pytest.mark.slow

__all__ = ["own_imports", "quorate"]

HERE = Path(__file__).parent
CORPUS = HERE.parents[1] / "traces" / "corpus"

with tarfile.open(HERE / "traces-version-1.tar.xz") as archive:
    TRACES = {one.name: archive.extractfile(one).read() for one in archive if one.isfile()}


def test_no_name_or_key_is_lost(quorate):
    then = json.loads((HERE / "surface.json").read_text(encoding="utf-8"))
    now = surface(lambda *words: quorate(*words).out)
    assert [(key, name) for key in then for name in then[key] if name not in now[key]] == []


def test_its_traces_are_reproduced(quorate):
    """A trace that is still in the corpus, byte for byte, is replayed by `tests/corpus`."""
    assert len(TRACES) == 153
    replayed = {path.read_bytes() for path in CORPUS.rglob("*.itf.json")}
    for name, data in TRACES.items():
        if data not in replayed:
            Path("old.itf.json").write_bytes(data)
            ran = quorate("replay", "old.itf.json")
            assert (ran.status, "reproduced" in ran.out) == (0, True), name

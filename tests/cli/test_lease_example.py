"""The manual's spec of a lease, the code beside it, and what the commands print of them."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from quorate.tests.cli.conftest import Quorate
from quorate.tests.cli.documents import block
from quorate.tests.cli.specs import write

pytestmark = pytest.mark.slow


def without_measurements(text: str) -> str:
    """The output less what differs from run to run and from machine to machine."""
    return re.sub(r"[\d.]+ s \([\d,]+/s\), [\d.]+ [MG]iB", "...", text)


def test_the_spec_and_its_counterexample(quorate: Quorate, monkeypatch) -> None:
    monkeypatch.delenv("QUORATE_CONFIRM")
    monkeypatch.delenv("COLUMNS")
    name, spec = block("spec")
    write(Path(), name, spec)
    words, output = block("output")
    assert quorate("check", *(word for word in words.split() if word)).status == 1
    assert without_measurements(quorate("check", *words.split()).out) == without_measurements(
        output
    )
    holds = quorate("check", *words.replace("--flaw impatient", "").split())
    assert holds.status == 0
    assert len([line for line in spec.splitlines() if line.strip()]) <= 30


def test_the_adapter_and_the_manifest(quorate: Quorate) -> None:
    name, spec = block("spec")
    write(Path(), name, spec)
    for name in ("lock_server.py", "my_adapter.py"):
        write(Path(), *block("file", name))
    assert quorate("check", *block("output")[0].split()).status == 1
    against = ("replay", "quorate-traces", "--against")
    assert quorate(*against, "my_adapter.py:Adapter/correct").status == 1
    flawed = quorate(*against, "my_adapter.py:Adapter", "--json", "-")
    assert (flawed.status, flawed.err) == (0, "")
    assert flawed.ending == ("reproduced", "implementation", 3)

    write(Path(), *block("file", "manifest.toml"))
    ran = quorate("check", "lease.py:Lease", "--instance", "impatient")
    assert "violated: exclusive after 3 steps, as the manifest expects" in ran.out
    assert quorate("check", "lease.py:Lease").status == 0
    first = quorate("check", "lease", "--json", "-").json
    assert (first["instance"], first["parameters"]["clients"]) == ("three-clients", 3)
    assert quorate("check", "lease", "--flaw", "impatient").status == 1
    (trace,) = Path("quorate-traces").glob("lease.Lease.impatient.*.itf.json")
    assert quorate("replay", trace, "--against", "lock-server").status == 0

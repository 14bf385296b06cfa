"""The comparison of commit protocols says what the manifests expect, which `ci` checks."""

import re

import pytest

from quorate.api.catalog.registry import manifests
from quorate.support.installation import ROOT

SAFETY = {"AC1", "atomicity"}
PROGRESS = {
    "non-blocking",
    "survivors_decide",
    "survivors_can_decide",
    "only_the_coordinator_blocks",
}


def tables() -> list[list[list[str]]]:
    page = (ROOT / "models/atomic_commit/compared.md").read_text()
    found = re.findall(r"(?m)(?:^\|.*\n)+", page)
    return [[row.strip("| ").split(" | ") for row in table.splitlines()] for table in found]


def verdict_of(cell: str) -> str:
    model, name = cell.strip("`").split("/")
    entry = manifests()[model].instance(name)
    assert entry.fast, cell
    assert not entry.flaws, cell
    if entry.expected == "holds":
        # AC5 waits for repairs, which the page allows only for a partition.
        progress = PROGRESS | {"AC5"} if entry.parameters.get("partitions") else PROGRESS
        assert SAFETY.intersection(entry.properties), cell
        assert progress.intersection(entry.properties), cell
        return "survives"
    assert entry.violates in SAFETY | PROGRESS, cell
    outcome = "goes wrong" if entry.violates in SAFETY else "blocks"
    return f"**{outcome} after {entry.length - 1} steps**"


@pytest.mark.slow
def test_each_cell_is_the_verdict_of_a_fast_instance() -> None:
    verdicts, (header, rule, *checks) = tables()
    rows = [[fault, *map(verdict_of, cells)] for fault, *cells in checks]
    assert rows
    assert verdicts == [header, rule, *rows]

"""Updates the table of mutation scores in `benchmarks/mutation.md`.

`python -m quorate.tools.mutation_table FILE...` reads the output of `quorate mutate --json
FILE` and replaces the matching rows. Survivors are matched against the current reasons.
"""

from __future__ import annotations

import json
import re
import sys
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

from ..api.catalog.registry import find, manifests
from ..api.catalog.survivors import score, survivor_reasons
from ..api.judging.code_mutation import together
from ..checkers.specs.mutation.judging import MutantVerdict
from ..checkers.specs.mutation.sites import MutationSite
from ..cli.commands.mutate import MutationReport
from ..cli.terminal.status import outcome, quit_with
from ..support.errors import UsageError
from ..support.installation import ROOT
from ..support.results import Status

DOCUMENT = ROOT / "benchmarks" / "mutation.md"

_COLUMNS = (
    "judged",
    "mistakes",
    "noticed by properties, witnesses, bounds or runs",
    "by counts alone",
    "by tests alone",
    "survive for a reason",
    "survive",
)
_ROW = re.compile(r"^\| `(.+?)` \|.*$", re.MULTILINE)
_AGAINST = " --against "
_COUNTS = ("count of distinct states", "count of generated states", "depth")


def rows(text: str) -> dict[str, str]:
    """Parse the rows of the table, keyed by their first cell."""
    return {match[1]: match[0] for match in _ROW.finditer(text)}


def read(file: Path) -> MutationReport:
    """The report in a file of `quorate mutate --json`, with today's reasons."""
    stored = json.loads(file.read_text(encoding="utf-8"))
    model, against = stored["model"], stored["against"]
    judged = [
        MutantVerdict(**{**one, "place": MutationSite(**one["place"])}) for one in stored["mutants"]
    ]
    found = score(judged, survivor_reasons(find(model), against), whole=True)
    return MutationReport(model, against, stored["instances"], judged, found, stored["interrupted"])


def row(result: MutationReport) -> tuple[str, str]:
    """Return the key and the row for a result. Raises UsageError if it was interrupted."""
    if result.interrupted:
        raise UsageError(f"the run for {result.model} was interrupted and is incomplete")
    found = result.score
    counted = sum(set(one.noticed) <= set(_COUNTS) for one in found.noticed)
    tested = sum(one.by_tests for one in found.noticed)
    figures = (
        found.mistakes,
        len(found.noticed) - counted - tested,
        counted,
        tested,
        len(found.explained),
        len(found.left),
    )
    name = _AGAINST.join(filter(None, (result.model, result.against)))
    return name, _line([f"`{name}`", *map(str, figures)])


def renewed(text: str, results: Iterable[MutationReport]) -> str:
    """The document with the rows of these results."""
    head = text[: text.index(_line(_COLUMNS))]
    found = rows(text) | dict(map(row, results))
    names = sorted(found, key=lambda one: (_AGAINST in one, one))  # specs, then implementations
    table = [head + _line(_COLUMNS), _line(["---"] * len(_COLUMNS)), *(found[n] for n in names), ""]
    left = [f"`{name}`" for name in _missing(found)]
    if left:
        table += [f"Not in the table: {', '.join(left)}.", ""]
    return "\n".join(table)


def _missing(found: Mapping[str, str]) -> Iterator[str]:
    """The specs without a row, and the implementations: one row is for all specs of a core."""
    codes = (name.split(_AGAINST) for name in found if _AGAINST in name)
    judged = {called for model, name in codes for _, called in together(find(model), name)}
    every = manifests().values()
    yield from (manifest.name for manifest in every if manifest.name not in found)
    names = dict.fromkeys(entry.name for manifest in every for entry in manifest.implementations)
    yield from (f"{_AGAINST}{name}".strip() for name in names if name not in judged)


def _line(cells: Iterable[str]) -> str:
    return "| " + " | ".join(cells) + " |"


def write(files: Iterable[str]) -> Status:
    """Write the table."""
    results = [read(Path(file)) for file in files]
    DOCUMENT.write_text(renewed(DOCUMENT.read_text(encoding="utf-8"), results), encoding="utf-8")
    sys.stdout.write(f"{DOCUMENT}\n")
    return Status.HOLDS


if __name__ == "__main__":
    quit_with(outcome(lambda: write(sys.argv[1:])))

"""Makes the tables of the built-in models' flaws.

It runs nothing. The counts of states come from the recorded traces, and the outcomes of replays
from the manifests and from `parting.txt` beside those traces, which `tests/corpus` holds true.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

from quorate.api.catalog.built_in import CORPUS
from quorate.api.catalog.flaws import corpus_file, source_of, split_identifier
from quorate.api.catalog.manifest import InstanceEntry, Manifest
from quorate.api.catalog.model import Model
from quorate.api.catalog.registry import from_manifest, manifests
from quorate.support.plurals import counted
from quorate.traces.itf.document import read_document
from quorate.traces.trace import OF_RUNS, Outcome

RELEASES = "releases.txt"
"""Beside a library's traces: lines of trace, release, outcome, step, action and differing fields.

The replays install packages: `pytest --deep tests/corpus` checks them, `--update` records them.
"""


_COLUMNS = (
    "flaw",
    "description",
    "source",
    "breaks",
    "instance",
    "steps",
    "states",
    "flawed code",
    "correct code",
    "command",
)

_FEW = 3
"""Longer lists of properties are shown as a count."""

_CLEAN_COLUMNS = (
    "clean with it",
    "description",
    "source",
    "holds",
    "instance",
    "states",
    "why",
    "command",
)

_MISSING_COLUMNS = ("flaw not covered", "description", "source", "why", "attempts")


@dataclass(frozen=True)
class FlawReplayOutcomes:
    """Replay outcomes with and without the flaw, and the step at which the correct code
    diverges.
    """

    flawed: str
    correct: Outcome
    step: int
    action: str


Replay = Callable[[InstanceEntry, Path], FlawReplayOutcomes]
"""Gives the outcomes of an instance's corpus file on its implementation."""


def flawed_instances(models: Iterable[Model]) -> Iterator[tuple[Model, InstanceEntry]]:
    """The instances of the table, in its order."""
    for model in models:
        for entry in model.instances:
            if entry.flaws and entry.expected != "holds":
                yield model, entry


def clean_instances(models: Iterable[Model]) -> Iterator[tuple[Model, InstanceEntry]]:
    """The instances that hold though a flaw is on, or that are called a control."""
    for model in models:
        for entry in model.instances:
            if entry.expected == "holds" and (entry.flaws or entry.control):
                yield model, entry


def recorded(entry: InstanceEntry, name: Path) -> FlawReplayOutcomes:
    """Read the outcomes of a counterexample's replays from its manifest and `parting.txt`."""
    line = rf"^{re.escape(name.as_posix())}: (\w+)(?: (\d+) (\w+))?(?::.*)?$"
    parting = CORPUS / name.with_name("parting.txt")
    found = re.search(line, parting.read_text(encoding="utf-8"), re.MULTILINE)
    assert found is not None, f"parting.txt has no line for {name}"
    correct, step, action = found.groups()
    return FlawReplayOutcomes(entry.replay or "", Outcome(correct), int(step or 0), action or "")


def flaw_tables() -> Iterator[str]:
    """The tables of all built-in models."""
    yield render(manifests().values(), recorded)


def render(described: Iterable[Manifest], replay: Replay) -> str:
    """Render a section for each model that has flaws."""
    models = [from_manifest(manifest) for manifest in described]
    flawed = [(m, _cells(m, entry, models, replay)) for m, entry in flawed_instances(models)]
    clean = [(m, _clean_cells(m, entry, models)) for m, entry in clean_instances(models)]
    parts = []
    for model in models:
        about = model.manifest
        if about is None:
            continue
        missing = [(o.name, o.about, o.source, o.reason, o.tried) for o in about.out_of_reach]
        tables = (
            _table(_COLUMNS, [cells for one, cells in flawed if one is model]),
            _table(_CLEAN_COLUMNS, [cells for one, cells in clean if one is model]),
            _table(_MISSING_COLUMNS, missing),
        )
        if any(tables):
            told = ". ".join(text for text in (about.title, about.source) if text)
            parts.append("\n".join([f"\n## {model.name}\n\n{told}.\n", *filter(None, tables)]))
    return "".join(parts)


def _table(columns: Iterable[str], rows: Iterable[Iterable[str]]) -> str:
    """A table; nothing where there are no rows."""
    lines = [_line(row) for row in rows]
    return "".join([_line(columns), _line("---" for _ in columns), *lines]) if lines else ""


def _cells(
    model: Model, entry: InstanceEntry, models: Iterable[Model], replay: Replay
) -> Iterator[str]:
    name = corpus_file(model, entry)
    document = read_document(CORPUS / name)
    header = document.required_header()
    yield from _about(model, entry, models)
    yield f"`{entry.violates}`"
    yield f"[{entry.name}](../traces/corpus/{name.as_posix()})"
    yield "-" if entry.length is None else _steps(entry.length - 1, document.loop)
    yield "-" if header.explored is None else f"{header.explored:,}"
    if released := list(_on_releases(name)):
        yield from released
    elif entry.implementation is None:
        reason = no_code(model, entry)
        yield from (f"about no code: {reason}", "none") if reason else ("-", "-")
    else:
        result = replay(entry, name)
        yield result.flawed.replace("_", " ") + _through(model, entry)
        yield _parting(result, stuck=header.property_kind in ("always_possible", *OF_RUNS))
    yield _command(model, entry)


def _on_releases(name: Path) -> Iterator[str]:
    """The recorded outcomes on a library's release with the defect, and on the first without."""
    file = CORPUS / name.with_name(RELEASES)
    for line in file.read_text(encoding="utf-8").splitlines() if file.exists() else ():
        trace, release, ended, step, action = line.split()[:5]
        if trace == name.name:
            result = FlawReplayOutcomes("", Outcome(ended), int(step), action)
            told = ended if result.correct is Outcome.REPRODUCED else _parting(result, stuck=False)
            yield f"{told} on [`{release}`](../integrations/README.md)"


def no_code(model: Model, entry: InstanceEntry) -> str:
    """The manifest's reasons why an instance's flaws are about no code, or ''."""
    reasons = model.manifest.no_code if model.manifest else {}
    return "; ".join(dict.fromkeys(reasons[flaw] for flaw in entry.flaws if flaw in reasons))


def _through(model: Model, entry: InstanceEntry) -> str:
    lift = model.manifest.lift(entry.implementation) if model.manifest else None
    if lift is None:
        return ""
    ignored = "".join(f", ignoring `{name}`" for name in lift.ignore)
    return f" through `{lift.model}`{ignored}{', detour allowed' if lift.detour else ''}"


def _steps(steps: int, loop: int | None) -> str:
    if loop is None:
        return str(steps)
    return f"{loop}, then {'it stops' if loop == steps else f'a loop of {steps - loop}'}"


def _clean_cells(model: Model, entry: InstanceEntry, models: Iterable[Model]) -> Iterator[str]:
    properties = entry.properties or ()
    few = 0 < len(properties) <= _FEW
    yield from _about(model, entry, models)
    yield ", ".join(f"`{one}`" for one in properties) if few else _count(len(properties))
    yield entry.name
    yield "-" if entry.distinct is None else f"{entry.distinct:,}"
    yield entry.control or "-"
    yield _command(model, entry)


def _count(properties: int) -> str:
    return counted(properties, "property", "properties") if properties else "all properties"


def _about(model: Model, entry: InstanceEntry, models: Iterable[Model]) -> Iterator[str]:
    """The first three cells: names, descriptions and sources of an instance's flaws."""
    known = [split_identifier(model.flaws[flaw]) for flaw in entry.flaws]
    switches = zip(known, entry.flaws, strict=True)
    sources = dict.fromkeys(source_of(model, flaw, models) or "-" for flaw in entry.flaws)
    yield ", ".join(f"{identifier} `{flaw}`".lstrip() for (identifier, _), flaw in switches) or "-"
    yield "; ".join(text for _, text in known) or "-"
    yield "; ".join(sources) or "-"


def _command(model: Model, entry: InstanceEntry) -> str:
    return f"`{shlex.join(['quorate', 'check', model.name, '--instance', entry.name])}`"


def _parting(result: FlawReplayOutcomes, *, stuck: bool) -> str:
    """Describe the outcome on the correct code, with the step at which it diverges."""
    word = result.correct.value.replace("_", " ")
    if result.correct is Outcome.NOT_REPRODUCED:
        return f"{word}: it goes on" if stuck else f"{word}: the property holds"
    if result.correct is Outcome.INCONCLUSIVE:
        return word
    where = f"step {result.step}, `{result.action}`" if result.action else "initial state"
    return f"{where}: {word}"


def _line(cells: Iterable[str]) -> str:
    return "| " + " | ".join(cell.replace("|", "\\|") for cell in cells) + " |\n"

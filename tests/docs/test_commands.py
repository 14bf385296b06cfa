"""Commands in documents and READMEs are ones that the program takes, about what is there."""

from __future__ import annotations

import re
import shlex
from pathlib import Path

import pytest

from quorate.api.catalog import registry
from quorate.api.catalog.layers import select_layer
from quorate.api.catalog.model import Model
from quorate.api.running.engines import ENGINES
from quorate.api.running.instances import build
from quorate.api.running.lifts import lift_of
from quorate.checkers.code.histories.models import MODELS
from quorate.cli import manual
from quorate.cli.commands.table import load_command
from quorate.tests.docs import test_pages

ROOT = Path(__file__).parents[2]
PAGES = sorted({page for pattern in manual.PAGES for page in ROOT.glob(pattern)})


def commands() -> list[str]:
    """The lines that are commands about the suite's own models."""
    executed = {(test_pages.DOCS / page).resolve() for page in test_pages.PAGES}
    lines = [
        line.partition("  #")[0].strip()
        for path in PAGES
        for line in path.read_text(encoding="utf-8").splitlines()
        if re.match(r"(    |\$ )quorate ", line) and ".py" not in line
        if not (line.startswith("$") and path.resolve() in executed)
    ]
    found = sorted({line.removeprefix("$ ") for line in lines})
    written = models_of_documents()
    return [line for line in found if written.isdisjoint(line.split())]


def models_of_documents() -> set[str]:
    """The names of models that a reader writes: their commands are tried where they are written."""
    text = "".join(path.read_text(encoding="utf-8") for path in PAGES)
    return set(re.findall(r'^\[model\]\nname = "([\w-]+)"', text, re.MULTILINE))


@pytest.mark.slow
@pytest.mark.parametrize("command", commands())
def test_a_command_names_what_is_there(command: str) -> None:
    _, name, *words = shlex.split(command)
    given = load_command(name).make_context(name, words).params
    if given.get("engine"):
        assert given["engine"] in ENGINES
    model = None
    for trace in given.get("traces") or [given[key] for key in ("trace",) if given.get(key)]:
        model = _of_traces(trace)
    if given.get("model") and not (name == "histories" and given["model"] in MODELS):
        model = registry.find(given["model"])
        options = ("instance", "set_", "flaw", "property_")
        instance, set_, flaws, properties = (given.get(option) for option in options)
        instance = instance if isinstance(instance, str) else None
        model, settings = select_layer(model, instance, set_, flaws, properties)
        if set_:  # instances are built where the manifests are tested
            assert build(model, settings.parameters, settings.flaws)
    if given.get("against"):
        assert model is not None
        implementation, _, version = given["against"].removesuffix("/correct").partition("@")
        if version:
            assert implementation in model.packages
        else:
            assert lift_of(model, implementation) or model.adapter(implementation)


def _of_traces(named: Path) -> Model:
    """The model of a trace, or of a folder of them."""
    place = ROOT / str(named).replace("corpus:", "traces/corpus/")
    assert place.exists() or named.parts[0] == "quorate-traces"
    if place.is_dir():
        return registry.find(place.name)
    return registry.find(
        place.parent.name
        if place.parent.name in registry.manifests()
        else place.name.partition(".")[0]
    )

"""`quorate list`: models, or one, with their instances, properties, flaws and implementations."""

from __future__ import annotations

import dataclasses
from collections.abc import Iterator
from functools import partial
from typing import Annotated, Any

import typer
from rich.text import Text

from ...language.base.diagnostics import SpecErrors
from ...support.errors import UsageError
from ...support.plurals import counted
from ...support.results import Status
from ...traces.display.fitting import Line, first_that_fits
from ..catalog.built_in import is_built_in
from ..catalog.manifest import InstanceEntry, Manifest
from ..catalog.registry import Model, find, registered
from ..catalog.settings import assignments, stored
from ..terminal.detail import is_verbose
from ..terminal.options import MODEL_HELP, JsonOption
from ..terminal.outputs import JsonOutput
from ..terminal.screen import heading, more, show, window
from ..terminal.status import guarded, say


@guarded()
def command(
    model: Annotated[
        str | None, typer.Argument(metavar="MODEL", help=f"{MODEL_HELP} Default: all.")
    ] = None,
    json: JsonOption = None,
) -> Status:
    """List all models, or one's parameters, properties, flaws, instances and implementations."""
    return list_models(json=json) if model is None else list_model(model, json=json)


def list_models(*, json: str | None = None) -> Status:
    """Print the models by protocol: the project's, then the built-in ones.

    A broken model is reported without hiding the others. Specs are loaded only for JSON output.
    """
    output = JsonOutput(json)
    known, problems = registered()
    documents = []
    for name in known if json is not None else ():
        try:
            documents.append(describe(find(name)))
        except (UsageError, SpecErrors) as error:
            problems.append(f"{name}: {error}")
    if not output.on_stdout:
        listed = known.items()
        print_models([{"name": n, "title": m.title, "protocol": _protocol(m)} for n, m in listed])
    output.write({"models": documents})
    for problem in problems:
        say(f"error: {problem}")
    return Status.USAGE if problems else Status.HOLDS


def list_model(name: str, *, json: str | None = None) -> Status:
    """Describe one model. Raises UsageError, SpecErrors."""
    output = JsonOutput(json)
    document = describe(find(name))
    if not output.on_stdout:
        print_model(document)
    output.write({"models": [document]})
    return Status.HOLDS


def describe(model: Model) -> dict[str, Any]:
    """A model as JSON data."""
    manifest, nearest = model.manifest, model.nearest
    return {
        "name": model.name,
        "title": manifest.title if manifest else "",
        "source": manifest.source if manifest else "",
        "spec": f"{model.spec.__module__}:{model.spec.__name__}",
        "parameters": [
            {
                "name": p.name,
                "kind": "enum" if isinstance(p.kind, tuple) else p.kind,
                "allowed": list(p.kind) if isinstance(p.kind, tuple) else None,
                "default": None if p.default is None else stored({p.name: p.default})[p.name],
                "at_least": p.at_least,
                "at_most": p.at_most,
            }
            for p in model.parameters.values()
        ],
        "flaws": [{"name": name, "text": text} for name, text in model.flaws.items()],
        "properties": [dataclasses.asdict(p) for p in model.properties.values()],
        "fairness": _fairness(model),
        "instances": [dataclasses.asdict(entry) for entry in nearest.instances] if nearest else [],
        "implementations": [e.name for e in nearest.implementations] if nearest else [],
        "logs": [e.name for e in nearest.logs] if nearest else [],
    }


def _fairness(model: Model) -> list[dict[str, str]]:
    from ...language.compiler.declarations.fairness import as_written
    from ...language.declare.temporal import fairness_of
    from ...language.progress import fairness_text

    found = fairness_of(model.spec).items()
    return [
        {"name": name, "text": fairness_text(as_written(name, one))} for name, (one, _) in found
    ]


def _protocol(manifest: Manifest) -> str:
    """The name of a built-in model's folder; empty for a model of the project."""
    return manifest.path.parent.name.replace("_", " ") if is_built_in(manifest.path) else ""


def print_models(documents: list[dict[str, Any]]) -> None:
    """Print the names of models by protocol; with titles for a project's own, or under `-v`."""
    show(_models(documents), whole=True)


def _models(documents: list[dict[str, Any]]) -> Iterator[Line]:
    groups: dict[str, list[dict[str, Any]]] = {}
    for one in sorted(documents, key=lambda one: one.get("protocol", "")):
        groups.setdefault(one.get("protocol", ""), []).append(one)
    own = groups.pop("", [])
    built_in = f"{len(documents) - len(own)} built-in models of {counted(len(groups), 'protocol')}"
    first = f"{counted(len(own), 'model')} in this project, and " * bool(own)
    yield Text(first + built_in, style="bold")
    if own:
        yield from _table("this project", [(one["name"], one["title"]) for one in own])
    yield from [""] * (not is_verbose())
    width = max(map(len, groups), default=0)
    for protocol, models in groups.items():
        if is_verbose():
            yield from _table(protocol, [(one["name"], one["title"]) for one in models])
        else:
            names = ", ".join(one["name"] for one in models)
            yield Text.assemble((protocol.ljust(width), "bold"), f"  {names}")
    titles = "" if is_verbose() else "-v shows their titles; "
    yield Text(f"\n{titles}quorate list MODEL describes one", style="dim")


def _table(title: str, rows: list[tuple[str, str]]) -> Iterator[Line]:
    width = max(len(name) for name, _ in rows)
    yield heading(title)
    yield from (f"  {name:<{width}}  {text}".rstrip() for name, text in rows)


def print_model(model: dict[str, Any]) -> None:
    """Print a model's description, or only the names in it where the window is too small."""
    sections = {
        "source": [(model["source"], "")] if model["source"] else [],
        "spec": [(model["spec"], "")],
        "parameters": [(_parameter(p), _range(p)) for p in model["parameters"]],
        "properties": [(p["name"], _property(p)) for p in model["properties"]],
        "fairness": [(f["name"], f["text"]) for f in model["fairness"]],
        "flaws": [(f["name"], f["text"]) for f in model["flaws"]],
        "instances": [(i["name"], _instance(i)) for i in model["instances"]],
        "implementations": [(name, "") for name in model["implementations"]],
        "logs": [(name, "") for name in model["logs"]],
    }
    sections = {title: rows for title, rows in sections.items() if rows}

    def names(most: int | None) -> Iterator[Line]:
        for title, rows in sections.items():
            shown = [name for name, _ in rows[:most]]
            rest = f" and {len(rows) - len(shown)} more" * (len(shown) < len(rows))
            yield Text.assemble((f"{title:<15}", "bold"), f"  {', '.join(shown)}{rest}")
        yield from more("all, each with its meaning")

    whole = [line for title, rows in sections.items() for line in _table(title, rows)]
    shorter = map(names, (None, 20, 12, 6, 3)) if window().strict else ()  # a pipe gets all
    title = Text.assemble((model["name"], "bold"), f"  {model['title']}".rstrip())
    show([title, partial(first_that_fits, (whole, *shorter))])


def _parameter(document: dict[str, Any]) -> str:
    default = document["default"]
    return str(
        document["name"] if default is None else f"{document['name']}={str(default).lower()}"
    )


def _range(document: dict[str, Any]) -> str:
    """Describe the values that `--set` accepts for a parameter."""
    match document["kind"]:
        case "enum":
            return " or ".join(document["allowed"])
        case "bool":
            return "true or false"
        case "nodes":
            what = "a number of nodes"
        case _:
            what = "a whole number"
    low, high = document["at_least"], document["at_most"]
    bounds = [f"at least {low}"] if low is not None else []
    bounds += [f"at most {high}"] if high is not None else []
    return ", ".join([what, *bounds])


def _property(document: dict[str, Any]) -> str:
    return f"{document['kind'].replace('_', ' ')}: {document['text']}".removesuffix(": ")


def _instance(document: dict[str, Any]) -> str:
    settings = assignments(document["parameters"])
    settings += [f"+{flaw}" for flaw in document["flaws"]]
    if document["symmetry"] is not None:
        settings.append("--symmetry" if document["symmetry"] else "--no-symmetry")
    if document["partial_order"]:
        settings.append("--partial-order")
    return f"{' '.join(settings)}: {expectation(InstanceEntry(**document))}"


def expectation(entry: InstanceEntry) -> str:
    """Summarise the expected verdict of an instance."""
    if entry.violates is None:
        return "holds"
    steps = None if entry.length is None else counted(entry.length - 1, "step")
    loop = "" if entry.loop is None else f", for ever after the first {entry.loop}"
    return f"violates {entry.violates}" + (f" in {steps}" if steps else "") + loop

"""`quorate list`: models, or one, with their instances, properties, flaws and implementations."""

from __future__ import annotations

import dataclasses
from typing import Annotated, Any

import typer

from ...language.base.diagnostics import SpecErrors
from ...language.base.failures import UsageError
from ...language.base.plurals import counted
from ..catalog.manifest import InstanceEntry
from ..catalog.registry import Model, find, registered
from ..catalog.settings import assignments, stored
from ..terminal.options import MODEL_HELP, JsonOption
from ..terminal.outputs import JsonOutput
from ..terminal.status import Status, guarded, say, tell, unread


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
    """Print a line per model: the project's, then the built-in ones.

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
        with unread():
            print_models([{"name": name, "title": one.title} for name, one in known.items()])
    output.write({"models": documents})
    for problem in problems:
        say(f"error: {problem}")
    return Status.USAGE if problems else Status.HOLDS


def list_model(name: str, *, json: str | None = None) -> Status:
    """Describe one model. Raises UsageError, SpecErrors."""
    output = JsonOutput(json)
    document = describe(find(name))
    if not output.on_stdout:
        with unread():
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
    from ...language.progress import described

    found = fairness_of(model.spec).items()
    return [{"name": name, "text": described(as_written(name, one))} for name, (one, _) in found]


def print_models(documents: list[dict[str, Any]]) -> None:
    """A line for each model: its name and its title."""
    width = max((len(model["name"]) for model in documents), default=0)
    for model in documents:
        tell(f"{model['name']:<{width}}  {model['title']}".rstrip())
    tell("\nquorate list MODEL shows its instances, properties, flaws and implementations")


def print_model(model: dict[str, Any]) -> None:
    """Print a model's description, including the allowed values of its parameters."""
    _head(model)
    _section("source", [(model["source"], "")] if model["source"] else [])
    _section("spec", [(model["spec"], "")])
    _section("parameters", [(_parameter(p), _range(p)) for p in model["parameters"]])
    _rest(model)


def _head(model: dict[str, Any]) -> None:
    tell(model["name"], bold=True, nl=False)
    tell(f"  {model['title']}".rstrip())


def _rest(model: dict[str, Any]) -> None:
    _section("properties", [(p["name"], _property(p)) for p in model["properties"]])
    _section("fairness", [(f["name"], f["text"]) for f in model["fairness"]])
    _section("flaws", [(f["name"], f["text"]) for f in model["flaws"]])
    _section("instances", [(i["name"], _instance(i)) for i in model["instances"]])
    _section("implementations", [(name, "") for name in model["implementations"]])
    _section("logs", [(name, "") for name in model["logs"]])


def _section(title: str, rows: list[tuple[str, str]]) -> None:
    width = max((len(name) for name, _ in rows), default=0)
    for number, (name, text) in enumerate(rows):
        head = f"  {title:<16}" if number == 0 else " " * 18
        tell(f"{head}{name:<{width}}  {text}".rstrip())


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
    length = f" in {counted(entry.length, 'state')}" if entry.length is not None else ""
    loop = "" if entry.loop is None else f", for ever from state {entry.loop} on"
    return f"violates {entry.violates}{length}{loop}"

"""`quorate list`: models, or one, with their instances, properties, flaws and implementations."""

from __future__ import annotations

import dataclasses
from collections.abc import Iterator, Mapping
from functools import partial
from typing import Annotated, Any

import typer
from rich.text import Text

from quorate.api.arguments import optional_model_name
from quorate.api.catalog.built_in import is_built_in
from quorate.api.catalog.manifest import InstanceEntry, Manifest
from quorate.api.catalog.model import Model
from quorate.api.catalog.registry import Parameter, PropertyInfo, find, registered
from quorate.api.catalog.settings import assignments, stored
from quorate.api.spec_errors import entries_of
from quorate.language.base.diagnostics import SpecErrors
from quorate.support.errors import UsageError
from quorate.support.plurals import counted
from quorate.support.results import CommandResult, Status
from quorate.traces.display.fitting import Line, first_that_fits
from quorate.traces.trace import Setting, setting_text

from ..terminal.detail import is_verbose
from ..terminal.observer import say
from ..terminal.options import MODEL_HELP, CfgOption, JsonOption
from ..terminal.outputs import JsonOutput
from ..terminal.screen import ScreenSection, heading, more, publish, window
from ..terminal.spec_errors import note_spec_errors
from ..terminal.status import guarded


@guarded()
def command(
    model: Annotated[
        str | None, typer.Argument(metavar="MODEL", help=f"{MODEL_HELP} Default: all.")
    ] = None,
    json: JsonOption = None,
    cfg: CfgOption = None,
) -> CommandResult[object]:
    """List all models, or one's parameters, properties, flaws, instances and implementations."""
    model = optional_model_name(model, cfg)
    return list_models(json=json) if model is None else list_model(model, json=json)


def list_models(*, json: str | None = None) -> CommandResult[Mapping[str, Manifest]]:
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
            note_spec_errors(entries_of(error))
    protocols = [_protocol(manifest) for manifest in known.values()]
    own = protocols.count("")
    built_in = counted(len({*protocols} - {""}), "protocol")
    outcome = f"{len(known) - own} built-in models of {built_in}"
    if own:
        outcome = f"{counted(own, 'model')} in this project, and {outcome}"
    result = CommandResult(Status.USAGE if problems else Status.HOLDS, outcome, "", known)
    publish(result, output, _by_protocol, lambda _: {"models": documents}, whole=True)
    for problem in problems:
        say(f"error: {problem}")
    return result


def list_model(name: str, *, json: str | None = None) -> CommandResult[Model]:
    """Describe one model. Raises UsageError, SpecErrors."""
    output = JsonOutput(json)
    model = find(name)
    title = f"{model.name}  {model.manifest.title if model.manifest else ''}".rstrip()
    result = CommandResult(Status.HOLDS, title, "", model)
    return publish(result, output, _description, lambda _: {"models": [describe(model)]})


def describe(model: Model) -> dict[str, Any]:
    """A model as JSON data."""
    manifest = model.manifest
    nearest = model.nearest
    return {
        "name": model.name,
        "title": manifest.title if manifest else "",
        "source": manifest.source if manifest else "",
        "spec": model.origin,
        "parameters": [
            {
                "name": p.name,
                "kind": "enum" if isinstance(p.kind, tuple) else p.kind,
                "allowed": list(p.kind) if isinstance(p.kind, tuple) else None,
                "default": _default(p),
                "at_least": p.at_least,
                "at_most": p.at_most,
            }
            for p in model.parameters.values()
        ],
        "flaws": [{"name": name, "text": text} for name, text in model.flaws.items()],
        "properties": [dataclasses.asdict(p) for p in model.properties.values()],
        "fairness": [{"name": name, "text": text} for name, text in model.fairness.items()],
        "instances": [dataclasses.asdict(entry) for entry in model.all_instances],
        "implementations": [e.name for e in nearest.implementations] if nearest else [],
        "logs": [e.name for e in nearest.logs] if nearest else [],
    }


def _protocol(manifest: Manifest) -> str:
    """The name of a built-in model's folder; empty for a model of the project."""
    return manifest.path.parent.name.replace("_", " ") if is_built_in(manifest.path) else ""


def _by_protocol(known: Mapping[str, Manifest]) -> Iterator[Line]:
    """The names of models by protocol; with titles for a project's own, or under `-v`."""
    groups: dict[str, list[tuple[str, str]]] = {}
    for name in sorted(known, key=lambda name: _protocol(known[name])):
        groups.setdefault(_protocol(known[name]), []).append((name, known[name].title))
    if own := groups.pop("", []):
        yield from _table("this project", own)
    if not is_verbose():
        yield ""
    width = max(map(len, groups), default=0)
    for protocol, models in groups.items():
        if is_verbose():
            yield from _table(protocol, models)
        else:
            names = ", ".join(name for name, _ in models)
            yield Text.assemble((protocol.ljust(width), "bold"), f"  {names}")
    titles = "" if is_verbose() else "-v shows their titles; "
    yield Text(f"\n{titles}quorate list MODEL describes one", style="dim")


def _table(title: str, rows: list[tuple[str, str]]) -> Iterator[Line]:
    width = max(len(name) for name, _ in rows)
    yield heading(title)
    yield from (f"  {name:<{width}}  {text}".rstrip() for name, text in rows)


def _description(model: Model) -> Iterator[ScreenSection]:
    """A model's description, or only the names in it where the window is too small."""
    source = model.manifest and model.manifest.source
    nearest = model.nearest
    sections = {
        "source": [(source, "")] if source else [],
        "spec": [(model.origin, "")],
        "parameters": [
            (_parameter(parameter), _range(parameter)) for parameter in model.parameters.values()
        ],
        "properties": [(claim.name, _property(claim)) for claim in model.properties.values()],
        "fairness": list(model.fairness.items()),
        "flaws": list(model.flaws.items()),
    }
    if nearest:
        sections["instances"] = [(entry.name, _instance(entry)) for entry in model.all_instances]
        sections["implementations"] = [(entry.name, "") for entry in nearest.implementations]
        sections["logs"] = [(entry.name, "") for entry in nearest.logs]
    sections = {title: rows for title, rows in sections.items() if rows}

    def names(most: int | None) -> Iterator[Line]:
        for title, rows in sections.items():
            shown = [name for name, _ in rows[:most]]
            rest = f" and {len(rows) - len(shown)} more" if len(shown) < len(rows) else ""
            yield Text.assemble((f"{title:<15}", "bold"), f"  {', '.join(shown)}{rest}")
        yield from more("all, each with its meaning")

    whole = [line for title, rows in sections.items() for line in _table(title, rows)]
    shorter = map(names, (None, 20, 12, 6, 3)) if window().strict else ()  # a pipe gets all
    yield partial(first_that_fits, (whole, *shorter))


def _default(parameter: Parameter) -> Setting | None:
    if parameter.default is None:
        return None
    return stored({parameter.name: parameter.default})[parameter.name]


def _parameter(parameter: Parameter) -> str:
    default = _default(parameter)
    return parameter.name if default is None else f"{parameter.name}={setting_text(default)}"


def _range(parameter: Parameter) -> str:
    """Describe the values that `--set` accepts for a parameter."""
    if isinstance(parameter.kind, tuple):
        return " or ".join(parameter.kind)
    if parameter.kind == "bool":
        return "true or false"
    if parameter.kind == "value":
        return "a value, as in a .cfg"
    bounds = [f"at least {parameter.at_least}"] if parameter.at_least is not None else []
    bounds += [f"at most {parameter.at_most}"] if parameter.at_most is not None else []
    kind = "a number of nodes" if parameter.kind == "nodes" else "a whole number"
    return ", ".join([kind, *bounds])


def _property(claim: PropertyInfo) -> str:
    kind = claim.kind.replace("_", " ")
    return f"{kind}: {claim.text}" if claim.text else kind


def _instance(entry: InstanceEntry) -> str:
    settings = [*assignments(entry.parameters), *(f"+{flaw}" for flaw in entry.flaws)]
    if entry.cfg:
        settings.insert(0, entry.cfg)
    if not entry.view:
        settings.append("--no-view")
    if entry.deadlock is not None:
        settings.append("--deadlock" if entry.deadlock else "--no-deadlock")
    if entry.symmetry is not None:
        settings.append("--symmetry" if entry.symmetry else "--no-symmetry")
    if entry.partial_order:
        settings.append("--partial-order")
    if entry.reduce:
        settings.append("--reduce")
    return f"{' '.join(settings)}: {expectation(entry)}".removeprefix(": ")


def expectation(entry: InstanceEntry) -> str:
    """Summarise the expected verdict of an instance."""
    if entry.violates is None:
        return "holds"
    steps = None if entry.length is None else counted(entry.length - 1, "step")
    loop = "" if entry.loop is None else f", for ever after the first {entry.loop}"
    return f"violates {entry.violates}" + (f" in {steps}" if steps else "") + loop

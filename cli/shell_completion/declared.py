"""Reads the words of Quorate's own commands and models, which takes too long for every Tab."""

from __future__ import annotations

import typer

from quorate.api.catalog import registry
from quorate.api.catalog.layers import layers_of
from quorate.api.running.engines import ENGINES

from ..commands.table import COMMANDS, app, load_command
from ..scaffolding.languages import LANGUAGES
from .names import ModelCompletions, Words


def commands() -> Words:
    """The commands."""
    return {name: command.summary for name, command in COMMANDS.items()}


def parameters(name: str) -> list[tuple[list[str], str, str, list[str]]]:
    """The fields of a `CompletableParameter` for each parameter of a command or the program."""
    command = load_command(name) if name else typer.main.get_command(app)
    found = [(["--help"], "", "Show the options.", list[str]())]
    for one in command.params:
        names = [word for word in (*one.opts, *one.secondary_opts) if word.startswith("-")]
        metavar = "" if getattr(one, "is_flag", False) else one.metavar or "VALUE"
        found.append((names, metavar, getattr(one, "help", None) or "", _choices(metavar)))
    return found


def _choices(metavar: str) -> list[str]:
    """The values of a parameter: a known family, or the words in `SECONDS|all|none`."""
    match metavar.strip("[]"):
        case "ENGINE":
            return list(ENGINES)
        case "LANGUAGE":
            return list(LANGUAGES)
        case "TARGET":
            from quorate.api.catalog.targets import built_in_targets

            return list(built_in_targets())
        case "PROTOCOL":
            from quorate.runtime.node.service import built_in

            return built_in()
    return [word for word in metavar.split("|") if word.islower()]


def models() -> Words:
    """The built-in models."""
    return {name: manifest.title for name, manifest in registry.manifests().items()}


def names(name: str) -> ModelCompletions:
    """The names of a built-in model. The flaws and parameters of its layers select those."""
    model = registry.find(name)
    found = ModelCompletions.of(model.manifest)
    found.properties.update({one.name: one.text for one in model.properties.values()})
    for layer in (*layers_of(model), model):
        found.flaws.update(layer.flaws)
        for parameter in layer.parameters.values():
            found.add_setting(parameter.name, parameter.kind)
    return found

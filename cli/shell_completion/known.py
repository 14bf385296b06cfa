"""The words that can be completed. Those of Quorate itself are cached; a project's are read."""

from __future__ import annotations

import functools
import hashlib
import json
import os
from collections.abc import Callable
from typing import Any, NamedTuple

from quorate.support import cache
from quorate.support.installation import ROOT

from .names import ModelCompletions
from .names import Words as Words


class CompletableParameter(NamedTuple):
    """An option, or without `names` an argument. A switch has no `metavar`."""

    names: list[str]
    metavar: str
    about: str
    choices: list[str]


def commands() -> Words:
    """The commands."""
    found: Words = _cached("commands", ["cli/commands"], lambda: _declared().commands())
    return found


def parameters(command: str) -> list[CompletableParameter]:
    """The parameters of a command; for "", those of the program."""
    rows = _cached(f"command {command}", ["cli"], lambda: _declared().parameters(command))
    return [CompletableParameter(*row) for row in rows]


def models() -> Words:
    """The project's models and the built-in ones."""
    from . import project

    return project.models() | _built_in()


def names(model: str) -> ModelCompletions:
    """The names that belong to a model."""
    if model in _built_in():
        folders = ["models", "invariants", "api/catalog", "cli/shell_completion"]
        return ModelCompletions(
            *_cached(f"model {model}", folders, lambda: _declared().names(model))
        )
    from . import project

    return project.names(model)


def _built_in() -> Words:
    found: Words = _cached("models", ["models"], lambda: _declared().models())
    return found


def _declared() -> Any:
    from . import declared  # It imports the commands.

    return declared


def _cached(key: str, folders: list[str], compute: Callable[[], Any]) -> Any:
    """The JSON value that `compute` gave while the files in these folders were as they are now."""
    digest = hashlib.sha1(ascii([key, *map(_version, folders)]).encode(), usedforsecurity=False)
    entry = cache.cache_directory() / f"{digest.hexdigest()}.json"
    try:
        return json.loads(cache.read(entry) or b"")
    except ValueError:
        value = compute()
        cache.write(entry, json.dumps(value).encode())
        return value


@functools.cache
def _version(folder: str) -> list[tuple[str, int]]:
    found = []
    for place, inner, files in os.walk(ROOT / folder):
        inner[:] = [one for one in inner if one != "__pycache__"]
        paths = (os.path.join(place, one) for one in files)
        found += [(path, os.stat(path).st_mtime_ns) for path in paths]
    return sorted(found)

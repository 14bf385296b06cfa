"""Checks the arguments of a function, and puts them into the form that a command's have."""

from __future__ import annotations

import math
import os
from collections.abc import Callable, Iterable, Mapping, Sequence
from enum import Enum
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.checkers.code.stages import CampaignStage, stages_named
from quorate.harness.adapter import Adapter, Control
from quorate.harness.nodes.events import NodeSystem
from quorate.language.spec import Spec
from quorate.support.errors import UsageError
from quorate.support.suggestions import brief

from .catalog.imports import require_unedited
from .catalog.objects import hold

if TYPE_CHECKING:
    from .catalog.model import Model

PathLike = str | os.PathLike[str]
SpecLike = type[Spec] | PathLike
"""A spec's class, its file, a TLA+ module, or any other MODEL of the command line."""
AdapterLike = Adapter | NodeSystem | Callable[[], object] | str
"""An adapter, a `Program`, a class or function that makes one, a class of nodes, or a name."""
Parameters = Mapping[str, int | str | Enum] | Sequence[str]
"""Values by name, or the texts `NAME=VALUE` that `--set` takes."""

MOST_WORKERS = 64
LARGEST_SEED = (1 << 31) - 1


def model_name(spec: SpecLike, cfg: PathLike | None = None) -> str:
    """The name by which `find` has a spec during this call. Raises UsageError."""
    if cfg is not None:
        from .catalog.registry import find

        return find(model_name(spec)).name_with(path_of("cfg", cfg))
    if isinstance(spec, str | os.PathLike):
        return os.fspath(spec)
    if isinstance(spec, Spec):
        name = type(spec).__name__
        raise UsageError(f"give the class {name} and its parameters, not an instance of it")
    if not (isinstance(spec, type) and issubclass(spec, Spec)) or spec is Spec:
        raise refusal("spec", spec, "a class that extends Spec, its file, or a model's name")
    require_unedited(spec)
    return hold(spec)


def model_names(specs: object, cfg: PathLike | None) -> list[str]:
    """The names of no spec, one or several. Raises UsageError."""
    given = one_or_many(specs)
    if cfg is not None and len(given) != 1:
        raise UsageError("--cfg belongs to a TLA+ module: name exactly one with it")
    return [model_name(spec, cfg) for spec in given]


def optional_model_name(spec: SpecLike | None, cfg: PathLike | None) -> str | None:
    """The name of a spec, if one is given. Raises UsageError."""
    return next(iter(model_names([] if spec is None else [spec], cfg)), None)


def model_of(spec: SpecLike, cfg: PathLike | None = None) -> Model:
    """The model of a class, a path or a name. Raises UsageError, SpecErrors."""
    from .catalog.registry import find  # `histories` mostly does without specs

    return find(model_name(spec, cfg))


def class_model_of(spec: SpecLike, command: str) -> Model:
    """The model for a command that needs a spec in Python. Raises UsageError, SpecErrors."""
    model = model_of(spec)
    model.require_class(f"`quorate {command}`")
    return model


def code_name(code: object) -> str:
    """The name of an adapter, a log map or a function during this call."""
    if getattr(code, "control", None) is Control.SCHEDULED:
        from .catalog.notebooks import require_source

        require_source(getattr(code, "start", None))
    return os.fspath(code) if isinstance(code, str | os.PathLike) else hold(code)


def assignments_of(parameters: Parameters | None) -> list[str]:
    """Parameters as the texts `NAME=VALUE`. Raises UsageError."""
    if not isinstance(parameters, Iterable | None):
        raise refusal("parameters", parameters, "a dict of values by name")
    if not isinstance(parameters, Mapping):
        return list(names_of("parameters", parameters))
    return [
        f"{name}={value.name if isinstance(value, Enum) else value}"
        for name, value in parameters.items()
    ]


def names_of(option: str, names: Iterable[str] | None) -> tuple[str, ...]:
    """The names that an option lists. A single string is one name. Raises UsageError."""
    listed = tuple(one_or_many(names))
    # The keys of `{"forgetful": False}` would switch that flaw on.
    if isinstance(names, Mapping) or not all(isinstance(name, str) for name in listed):
        raise refusal(option, names, "a list of strings")
    return listed


def stages_of(stages: Iterable[str] | None) -> tuple[CampaignStage, ...] | None:
    """The stages of a campaign that are named, also in one text with commas. Raises UsageError."""
    return None if stages is None else stages_named(",".join(names_of("stages", stages)))


def path_of(option: str, place: PathLike) -> Path:
    """The path that an option names. Raises UsageError."""
    text = os.fspath(place) if isinstance(place, str | os.PathLike) else ""
    if not text.strip() or "\0" in text:  # Path("") would be the current folder
        raise refusal(option, place, "the path of a file or folder")
    return Path(text)


def one_or_many(given: object) -> list[Any]:
    """The values of an option that takes None, a single value or several."""
    if given is None:
        return []
    return list(given) if isinstance(given, Iterable) and not isinstance(given, str) else [given]


def option_words(**options: object) -> list[str]:
    """The options of a command. A list repeats its option, and a false value leaves it out."""
    words = []
    for name, given in options.items():
        for value in filter(None, one_or_many(given)):
            words += [f"--{name.replace('_', '-')}", str(value)]
    return words


def optional_path(option: str, place: PathLike | None) -> Path | None:
    """The path that an option names, if it is given. Raises UsageError."""
    return None if place is None else path_of(option, place)


def require_whole(least: int = 1, most: float = math.inf, /, **options: object) -> None:
    """Raise UsageError for an option that is neither None nor a whole number in a range."""
    for option, value in options.items():
        if value is not None and not (type(value) is int and least <= value <= most):
            allowed = f"{least} to {most}" if most < math.inf else f"a whole number from {least}"
            raise refusal(option, value, allowed)


def require_seconds(**options: object) -> None:
    """Raise UsageError for an option that is neither None nor a time above 0."""
    for option, value in options.items():
        if value is not None and not (isinstance(value, int | float) and 0 < value < math.inf):
            raise refusal(option, value, "a number of seconds above 0")


def refusal(option: str, value: object, allowed: str) -> UsageError:
    """The error for a value that an option does not take."""
    return UsageError(f"{option} is {brief(repr(value))}; allowed: {allowed}")

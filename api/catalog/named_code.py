"""Locates the code that a trace names, and decides if a command may run it."""

from __future__ import annotations

import shlex
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from importlib.machinery import PathFinder
from importlib.util import find_spec
from pathlib import Path

from quorate.support.files import partition_place
from quorate.support.installation import ROOT
from quorate.traces.trace import TraceError

from .loading import is_file, project_root, source_folders, split_module
from .model import Model
from .projects import project_of
from .registry import find, from_manifest, manifest_of, model_place


@dataclass(frozen=True)
class TraceModelReference:
    """A trace's model, located but not imported until `load` is called.

    `model` is its name on the command line. `places` are its files and packages, unless it is built
    in or configured in this project.
    """

    model: str
    places: tuple[Path, ...]
    load: Callable[[], Model]

    @property
    def is_own(self) -> bool:
        """True if all of its code belongs to the current project or to Quorate."""
        homes = (project_root(Path.cwd()), ROOT)
        full = [place.resolve() for place in self.places]
        return all(any(place.is_relative_to(home) for home in homes) for place in full)


def model_reference(model: str, trace: Path) -> TraceModelReference:
    """Resolve the model name in a trace. Raises TraceError for a missing file.

    Files are looked up from the current folder, then near the trace. Names are looked up in
    Quorate, the current project and the trace's project.
    """
    place, colon, spec = partition_place(model)
    file = place if colon else model
    if split_module(model) or (is_file(file) if colon else model.endswith((".py", ".toml"))):
        found = _file_of(file, trace)
        if found is None:
            where = "neither here nor beside the trace, nor one folder up from it"
            raise TraceError(f"{trace}: its spec {model} is {where}")
        text = f"{found}:{spec}" if colon else str(found)
        return TraceModelReference(text, (found,), partial(find, text))
    if colon:
        return TraceModelReference(model, _modules(place), partial(find, model))
    known = manifest_of(model)
    if known is not None:
        return TraceModelReference(model, (), partial(from_manifest, known))
    theirs = project_of(trace.parent).manifests.get(model)
    if theirs is None or model in project_of(Path()).manifests:
        return TraceModelReference(model, (), partial(find, model))
    place = model_place(theirs)
    places = (theirs.path, *model_reference(place, trace).places)
    return TraceModelReference(place, places, partial(find, model, trace.parent))


def replay_command(trace: Path, model: str, against: str | None = None) -> str:
    """The command that replays a trace which was written here; `model` is what the trace names."""
    words = ["quorate", "replay", str(trace)]
    if against:
        words += ["--against", against]
    if not model_reference(model, trace).is_own:
        words += ["--model", model]
    return shlex.join(words)


def _file_of(file: str, trace: Path) -> Path | None:
    # Traces are written to a folder beside the spec unless another one is named.
    folders = (trace.parent, trace.absolute().parent.parent)
    beside = [path for folder in folders for path in (folder / file, folder / Path(file).name)]
    return next((path for path in (Path(file), *beside) if path.is_file()), None)


def _modules(name: str) -> tuple[Path, ...]:
    """Candidate paths of a module and its parent packages; none for a built-in module."""
    top, *below = name.split(".")
    found = None
    searched = [str(Path.cwd()), *source_folders(Path.cwd())]
    with suppress(ValueError):  # a module that was made by hand
        found = find_spec(top) or PathFinder.find_spec(top, searched)
    if found is None:
        return ()
    folders = [Path(path) for path in found.submodule_search_locations or ()]
    places = [*folders]
    if found.has_location and found.origin is not None:
        places.append(Path(found.origin))
    for part in below:  # `find_spec` would run the packages
        inside = [path for folder in folders for path in folder.glob(f"{part}*")]
        inside = [path for path in inside if path.name.partition(".")[0] == part]
        places += inside
        folders = [path for path in inside if path.is_dir()]
    return tuple(places)

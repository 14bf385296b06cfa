"""Known mistakes that stand beside a spec, in the subclass that its manifest names as `flawed`.

The subclass's declarations always belong to the spec, so states have the same variables with and
without flaws. Its methods take part only in an instance that uses them: see `needs_flaws`.
"""

from __future__ import annotations

import functools
import importlib
import importlib.util
import os
import sys
import traceback
from collections.abc import Mapping
from pathlib import Path
from types import FunctionType, ModuleType
from typing import Any, TypeVar, cast

from quorate.support import toml
from quorate.support.errors import FileError

from ..base.sources import names_in
from .declarations import FlawDeclaration, ParameterDeclaration, mark_of

S = TypeVar("S")

MANIFEST = "manifest.toml"
GENERATED = "__quorate_with_flaws__"


def manifest_beside(file: str | Path) -> Path:
    """Return `NAME.manifest.toml` for `NAME.py` if it exists, else the folder's `manifest.toml`."""
    own = Path(file).with_suffix(f".{MANIFEST}")
    return own if os.path.isfile(own) else own.with_name(MANIFEST)


def with_flaws(spec: type[S]) -> type[S]:
    """Return the spec with each class of flaws directly in front of the class that it overrides.

    A spec thus inherits the flaws of its bases, and its own overrides still come first.
    """
    return cast("type[S]", _with_flaws(cast(Any, spec)))


@functools.lru_cache(maxsize=512)
def _with_flaws(spec: type) -> type:
    # By file and name: a module of flaws may have been imported under another name as well.
    present = {_origin(owner) for owner in spec.__mro__}
    order = []
    for owner in spec.__mro__:
        flawed = _flawed_class(owner)
        order += [owner] if flawed is None or _origin(flawed) in present else [flawed, owner]
    if len(order) == len(spec.__mro__):
        return spec
    bases = tuple(one for one in order if one.__module__ not in ("typing", "builtins"))
    names = {name: getattr(spec, name) for name in ("__module__", "__qualname__", "__doc__")}
    try:
        return type(spec.__name__, bases, {**names, GENERATED: True})
    except TypeError as error:
        raise FileError(f"{spec.__name__} cannot be combined with its flaws: {error}") from None


def needs_flaws(spec: type, parameters: Mapping[str, Any]) -> bool:
    """Return True if the methods of the classes of flaws take part in an instance.

    They do if a switch or one of their parameters is set or redeclared, or if a subclass of the
    correct spec calls a method that only they have. A call from a `@property`, or from a function
    outside the class, does not count.
    """
    combined = _with_flaws(spec)
    for owner in combined.__mro__:
        beside = owner not in spec.__mro__
        for name, value in vars(owner).items():
            if isinstance(value, FlawDeclaration):
                off: object = False
            elif beside and isinstance(value, ParameterDeclaration):
                off = value.default
            else:
                continue
            if type(getattr(combined, name)) is not type(value) or parameters.get(name, off) != off:
                return True
    return _calls_flaws(spec)


@functools.lru_cache(maxsize=512)
def _calls_flaws(spec: type) -> bool:
    for base in spec.__mro__:
        if flawed := _flawed_class(base):
            added = {name for name in dir(flawed) if callable(getattr(flawed, name))} - {*dir(base)}
            members = [m for one in {*spec.__mro__} - {*base.__mro__} for m in vars(one).values()]
            if any(added & names_in(m.__code__) for m in members if isinstance(m, FunctionType)):
                return True
    return False


def _origin(owner: type) -> tuple[str | None, str]:
    return getattr(sys.modules.get(owner.__module__), "__file__", None), owner.__qualname__


@functools.lru_cache(maxsize=512)
def _flawed_class(spec: type) -> type | None:
    file, own = _origin(spec)
    if file is None or GENERATED in vars(spec):
        return None
    path = manifest_beside(file)
    model = _model_table(path)
    if not model.get("flawed") or str(model.get("spec")).rpartition(":")[2] != own:
        return None
    where = f"{path}: [model] flawed"
    place, _, name = str(model["flawed"]).partition(":")
    source = path.parent / f"{place}.py"
    if not (place.isidentifier() and os.path.isfile(source)):
        raise FileError(f"{where}: {place!r} is not a module beside the manifest")
    try:
        found = getattr(_import(source, sys.modules[spec.__module__], Path(file).stem), name, None)
    except (Exception, SystemExit) as error:  # noqa: BLE001 - the user's code raises anything
        frames = traceback.extract_tb(error.__traceback__)
        line = next((f":{one.lineno}" for one in frames if one.filename == str(source)), "")
        reason = f"{type(error).__name__}: {error}"
        raise FileError(f"{source}{line}: cannot be imported: {reason}") from None
    if not (isinstance(found, type) and issubclass(found, spec)) or found is spec:
        raise FileError(f"{where}: {source.name} has no class {name!r} that extends {own}")
    for key, value in vars(found).items():
        mark = mark_of(value)
        if mark is not None and mark.role in ("property", "refinement"):
            raise FileError(f"{source}: {name}.{key} is a claim: it belongs in {own}")
    return found


def _model_table(path: Path) -> dict[str, Any]:
    """Read `[model]` of a manifest that mentions `flawed`."""
    try:
        text = toml.text_of(path) if os.path.isfile(path) else ""
    except FileError:
        return {}  # it may be another tool's
    model = toml.parse(path, text).value.get("model") if "flawed" in text else None
    return model if isinstance(model, dict) else {}


def _import(source: Path, spec: ModuleType, stem: str) -> ModuleType:
    """Import a file beside the module of a spec, whose own file is `stem`.py."""
    if source.stem == stem:
        return spec
    if spec.__package__:
        return importlib.import_module(f"{spec.__package__}.{source.stem}")
    # Several folders of a project may each have a `spec.py` and a `flaws.py`.
    name = source.stem
    while name in sys.modules or name in sys.stdlib_module_names:
        name += "_"
    found = importlib.util.spec_from_file_location(name, source)
    assert found is not None
    assert found.loader is not None
    module = sys.modules[name] = importlib.util.module_from_spec(found)
    other = sys.modules.get(stem, spec)
    sys.modules[stem] = spec
    try:
        found.loader.exec_module(module)
    except BaseException:
        del sys.modules[name]
        raise
    finally:
        sys.modules[stem] = other
    return module

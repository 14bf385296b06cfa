"""Collects the properties that stand outside a spec's class: in its module, or by its manifest."""

from __future__ import annotations

import sys
from collections.abc import Callable
from dataclasses import dataclass
from types import FunctionType, ModuleType
from typing import Any

from quorate.language.base.sources import own_names
from quorate.language.declare.declarations import given_name, mark_of, subject_of
from quorate.language.ir.nodes import PropertyKind
from quorate.support.installation import ROOT
from quorate.support.suggestions import unknown

from . import loading
from .built_in import is_built_in
from .manifest import (
    Manifest,
    ManifestError,
)
from .notebooks import names_another_spec


@dataclass(frozen=True)
class PropertyInfo:
    """A property: its kind (`always`, `sometimes`, ..., `refinement`) and what it says."""

    name: str
    kind: str
    text: str


def property_info(name: str, function: Any) -> PropertyInfo | None:
    """Describe a function, if it is a property."""
    mark = mark_of(function)
    if mark is None or mark.role not in ("property", "refinement"):
        return None
    kind = mark.kind.value if isinstance(mark.kind, PropertyKind) else "refinement"
    text = " ".join((function.__doc__ or "").split("\n\n")[0].split())
    return PropertyInfo(name, kind, text.removeprefix(f"{name}: "))


def properties_in(module: ModuleType, spec: type) -> dict[str, Callable[..., Any]]:
    """Find the property functions that a spec's module defines or imports."""
    found: dict[str, Callable[..., Any]] = {}
    for key, value in own_names(module).items():
        is_property = isinstance(value, FunctionType) and property_info(key, value) is not None
        if is_property and not names_another_spec(subject_of(value), spec):
            given = given_name(value) if value.__module__ == module.__name__ else None
            found[given or key] = value
    return found


def listed_properties(manifest: Manifest) -> dict[str, Callable[..., Any]]:
    """Collect the properties of the modules `invariants`, and those listed one by one."""
    where = f"{manifest.path}: [model]"
    every = _invariants(manifest)
    found = dict(every)
    for word in manifest.without:
        named = {name for name, claim in every.items() if word == name or _is_about(claim, word)}
        if not named:
            hint = "" if every else "`without` lists exceptions to the modules in `invariants`"
            raise ManifestError(f"{where} without: {unknown('claim', word, every, hint)}")
        found = {name: claim for name, claim in found.items() if name not in named}
    for entry in manifest.properties:
        place, name = loading.split(entry.target)
        module = loading.load_module(module_beside(manifest, place, "invariants"))
        found[entry.name] = loading.member(module, name, "claim")
    return found


def _invariants(manifest: Manifest) -> dict[str, Callable[..., Any]]:
    """Collect the properties of the modules that a manifest lists under `invariants`."""
    where = f"{manifest.path}: [model] invariants"
    found: dict[str, Callable[..., Any]] = {}
    for place in manifest.invariants:
        source, subject = place.rsplit(":", 1) if ":" in place else (place, "")
        module = loading.load_module(module_beside(manifest, source, "invariants"))
        claims = {key: value for key, value in vars(module).items() if property_info(key, value)}
        if subject:
            claims = {key: claim for key, claim in claims.items() if _is_about(claim, subject)}
        if not claims:
            raise ManifestError(f"{where}: {place!r} has no claims")
        for key, claim in claims.items():
            name = given_name(claim) or key
            if found.setdefault(name, claim) is not claim:
                raise ManifestError(f"{where}: two claims are called {name!r}")
    return found


def _is_about(function: Callable[..., Any], word: str) -> bool:
    """True if the word is the name of a property's subject, or another name in its module."""
    word = loading.present_name(function.__module__, word)
    kind = getattr(sys.modules.get(function.__module__), word, None)
    subject = subject_of(function)
    return subject == word or (isinstance(kind, type) and subject == kind.__name__)


def module_beside(manifest: Manifest, place: str, *packages: str) -> str:
    """Resolve a module of a manifest: a file beside it; for built-in ones, in `packages` first."""
    file = manifest.path.parent / f"{place.replace('.', '/')}.py"
    if not is_built_in(manifest.path):
        return str(file) if file.is_file() else place
    top = place.partition(".")[0]
    package = next((name for name in packages if (ROOT / name / top).is_dir()), packages[0])
    shared = ROOT / package / f"{place.replace('.', '/')}.py"
    if file.is_file() and not shared.is_file():
        return f"quorate.models.{manifest.path.resolve().parent.name}.{place}"
    return f"quorate.{package}.{place}"

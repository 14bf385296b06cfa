"""Names and writes counterexample files."""

from __future__ import annotations

import contextlib
import hashlib
import re
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.instance import Instance
from quorate.language.ir.capacity import OutOfCapacity
from quorate.language.retries import with_capacity
from quorate.support.errors import UsageError
from quorate.support.files import partition_place
from quorate.support.limits import LimitReached
from quorate.traces import itf
from quorate.traces.itf.document import ItfDocument, document_of
from quorate.traces.itf.files import render_json, write_atomically
from quorate.traces.itf.keeping import SUFFIX, free_path
from quorate.traces.itf.retaking import decoded
from quorate.traces.trace import Setting, Trace, setting_text

from ..catalog.loading import split_module
from ..catalog.manifest import InstanceEntry
from ..catalog.model import Model
from ..catalog.settings import CheckSettings, with_defaults
from ..folders import require_writable
from ..observer import notify
from .engines import EXPLORE

MOST_BYTES = 200
"""Maximum length of a file name. The usual limit is 255, and temporary names are longer."""


def save(
    traces: Mapping[str, Trace],
    names: Mapping[str, str],
    instance_of: Callable[[Trace], Instance],
    folder: Path,
) -> tuple[dict[str, Path], str]:
    """Write the traces. Return their paths by property, and the reason if some were not saved.

    A failure does not stop the other writes and leaves no empty folder.
    """
    if not traces:
        return {}, ""
    made = [place for place in (folder, *folder.parents) if not place.exists()]
    saved: dict[str, Path] = {}
    problems: dict[str, None] = {}
    try:
        require_writable(folder, f"--trace-dir {folder}", create=True)
        folder.mkdir(parents=True, exist_ok=True)
        for name, trace in traces.items():
            try:
                saved[name] = save_trace(trace, folder / names[name], instance_of(trace))
            except (OSError, UsageError) as error:
                problems[str(error)] = None
    except (OSError, UsageError) as error:
        problems[str(error)] = None
    if not saved:
        with contextlib.suppress(OSError):
            for place in made:
                place.rmdir()
    return saved, "; ".join(problems)


def save_trace(trace: Trace, path: Path, instance: Instance) -> Path:
    """Write a trace, but not over one that the spec no longer allows. Raises TraceError.

    The new one then gets a number, as in `lock.exclusive.2.itf.json`. The old one shows a bug that
    was repaired in the design, and `ci` goes on testing the code with it.
    """
    trace.validate()
    text = render_json(itf.encode(trace, instance.ir, instance.universe))
    path = free_path(path, text, lambda old: not _is_of_earlier_design(old, instance))
    write_atomically(path, text)
    return path


def _is_of_earlier_design(document: ItfDocument, instance: Instance) -> bool:
    from quorate.harness.repairs import is_repaired, shows_mistake  # The harness is slow to import.
    from quorate.harness.replay import replay_on_spec

    def is_refused() -> bool:
        trace = decoded(document, instance)
        on_spec = replay_on_spec(trace, instance.reference(), instance.ir, instance.universe)
        return is_repaired(trace, on_spec)

    try:
        return shows_mistake(document.required_header()) and with_capacity(instance, is_refused)
    except (UsageError, SpecErrors, LimitReached, OutOfCapacity):
        return True  # It does not even fit the spec's variables or actions.


def in_memory(trace: Trace, instance: Instance) -> ItfDocument:
    """A counterexample that could not be saved, in a form that another process can replay."""
    return document_of(itf.encode(trace, instance.ir, instance.universe), "(not saved)")


def say_unsaved(problem: str, chosen: Path | None, what: str = "counterexamples") -> None:
    """Report unsaved traces: an error if the user chose the folder, otherwise a warning."""
    if problem and chosen is not None:
        notify(f"error: {what} are not saved: {problem}")
    elif problem:
        notify(f"warning: {what} are not saved: {problem}; name a folder with --trace-dir")


def file_name(
    model: Model,
    settings: CheckSettings,
    parameters: Mapping[str, Setting],
    property_name: str,
    engine: str = EXPLORE,
) -> str:
    """Build a stable file name from model, instance, differences from the instance, and property.

    The instance is one with these parameters and flaws, however they were given, or else the one
    they modify. Without instances, differences are relative to the defaults. Symmetry and engine
    appear only if they are not the default.
    """
    parts = _name_parts(model)
    same = _same(model, settings, parameters)
    entry = same or settings.entry
    if entry is None and model.instances:
        entry = model.instances[0]
    if entry is not None:
        parts.append(entry.name)
    usual = with_defaults(model, entry.parameters if entry is not None else {})
    for parameter, value in parameters.items():
        if value != usual.get(parameter):
            parts.append(f"{parameter}-{setting_text(value)}")
    parts += [flaw for flaw in settings.flaws if entry is None or flaw not in entry.flaws]
    is_reduced = model.declares_symmetry if same is None or same.symmetry is None else same.symmetry
    if bool(settings.symmetry) is not is_reduced:
        parts.append("symmetry" if settings.symmetry else "no-symmetry")
    parts += [option.lstrip("-") for option in model.options]
    if engine != EXPLORE:
        parts.append(engine)
    parts.append(property_name)
    return joined_name(parts)


def saved_of(model: Model, folder: Path) -> list[Path]:
    """The files in a folder that `file_name` has named for a model."""
    start = joined_name(_name_parts(model)).removesuffix(SUFFIX)
    return sorted(folder.glob(f"{start}.*{SUFFIX}"))


def _name_parts(model: Model) -> list[str]:
    if (files := split_module(model.name)) is not None:
        module, cfg = files
        return [module.stem, cfg.removesuffix(".cfg")] if cfg else [module.stem]
    file, _, name = partition_place(model.name)
    return [Path(file).stem.strip("<>"), name] if file else [model.name]


def joined_name(parts: Iterable[str]) -> str:
    """The name of a trace's file, made of any texts."""
    return _short(".".join(re.sub(r"[^\w=-]+", "-", part) for part in parts))


def _same(
    model: Model, settings: CheckSettings, parameters: Mapping[str, Setting]
) -> InstanceEntry | None:
    """The instance that has these parameters and flaws: the one that was named, before others."""
    for entry in filter(None, (settings.entry, *model.instances)):
        if set(entry.flaws) == set(settings.flaws):
            its = with_defaults(model, entry.parameters)
            if all(value == its.get(name) for name, value in parameters.items()):
                return entry
    return None


def _short(name: str) -> str:
    """Truncate a name to `MOST_BYTES`, with a digest that keeps it unique."""
    text = name.encode()
    if len(text) + len(SUFFIX) > MOST_BYTES:
        digest = "." + hashlib.sha256(text).hexdigest()[:10]
        length = MOST_BYTES - len(SUFFIX) - len(digest)
        name = text[:length].decode(errors="ignore") + digest
    return name + SUFFIX

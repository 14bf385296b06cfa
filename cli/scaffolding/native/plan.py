"""Writes a native test beside the code, and renews its generated files."""

from __future__ import annotations

import os
import shutil
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path

from quorate.api.catalog.manifest import ImplementationEntry, Manifest, load
from quorate.api.catalog.model import Model
from quorate.api.catalog.registry import from_manifest
from quorate.api.catalog.settings import assignments, resolve_settings
from quorate.api.folders import DEFAULT_TRACE_DIR
from quorate.api.running import replay
from quorate.api.running.instances import under_python
from quorate.api.saved_runs import LIBRARY, RUNS, files_name, spec_digest
from quorate.language.base.diagnostics import SpecErrors
from quorate.support.errors import UsageError
from quorate.support.files import read_text
from quorate.support.outputs import forms
from quorate.support.suggestions import unknown
from quorate.traces.itf.document import read_document
from quorate.traces.itf.keeping import SUFFIX, free_path

from ..project import ProjectScaffold, ScaffoldFile, quoted, write, written
from ..specs import manifest_of, plan_manifest
from .go import Go
from .inputs import verdict_inputs
from .java import Java
from .language import NativeLanguage, identifiers, snake
from .runs import SavedRun, SpecSample, counterexample, runs_text
from .rust import Rust
from .shapes import SpecTypes
from .sizes import note_on_size
from .typescript import TypeScript

LANGUAGES: dict[str, type[NativeLanguage]] = {
    "go": Go,
    "rust": Rust,
    "java": Java,
    "typescript": TypeScript,
}
_FURTHER_KEYS = """\
# List the actions that the code takes by itself, when a timer fires or a worker wakes. Then run
# `quorate init --renew`, and remove them from the glue. The fair ones among them are demanded.
# background = ["Expire"]
# With several nodes, say which of the glue's folders each crash strikes.
# folders = { Crash = "{n}, {n}-log" }"""
_TRACES = "traces"


def write_native_test(spec: Path, language: str) -> tuple[ProjectScaffold, str]:
    """Write the test into this folder, or nothing. Return its files, and the command that runs it.

    The manifest comes first, since it says which instance gives the types. Raises UsageError,
    SpecErrors.
    """
    if language not in LANGUAGES:
        raise unknown("language", language, list(LANGUAGES))
    writer = LANGUAGES[language](Path(), files_name(spec), spec)
    keys: dict[str, object] = {"language": language, **writer.implementation()}
    known = manifest_of(spec)
    beside = spec.parent if known is None else known.path.parent
    if not beside.samefile("."):
        keys["folder"] = Path(os.path.relpath(".", beside.resolve())).as_posix()
    entry = "\n".join(f"{key} = {quoted(value)}" for key, value in keys.items())
    entry += f"\n{_FURTHER_KEYS}"
    if known is None:
        first = plan_manifest(spec, entry, root=Path())
    else:
        first = _appended(known, spec, language, entry)
    plan = ProjectScaffold(Path(), notes=first.notes, to_paste=first.to_paste)
    with written(first):
        manifest = load(first.folder / first.files[0].name)
        types = _add_generated(plan, writer, manifest, manifest.implementations[-1])
        writer.add_glue(plan, types)
        is_new = [x.name for x in plan.files if not (x.replaces or x.appended)]
        if taken := [name for name in is_new if os.path.lexists(name)]:
            raise UsageError(f"nothing was written: this folder already has {', '.join(taken)}")
        write(plan)
    if not shutil.which(writer.tool):
        plan.notes.append(f"first install {writer.tool}, which is not on the PATH")
    plan.files += (replace(x, name=os.path.relpath(first.folder / x.name)) for x in first.files)
    return plan, writer.test_command()


def _appended(known: Manifest, spec: Path, language: str, entry: str) -> ProjectScaffold:
    if any(language in (code.language, code.name) for code in known.implementations):
        raise UsageError(
            f"nothing was written: {known.path} already has code in {language}\n"
            f"  after a change of the spec, run `quorate init {spec} --renew`"
        )
    text = f"\n[[implementations]]\nname = {quoted(language)}\n{entry}\n"
    added = ScaffoldFile(known.path.name, text, "added the code", appended=True)
    return ProjectScaffold(known.path.parent, [added])


def renew(spec: Path) -> ProjectScaffold:
    """Write the generated files of all native tests anew. Raises UsageError, SpecErrors."""
    manifest = manifest_of(spec)
    tests = [code for code in manifest.implementations if code.language] if manifest else []
    if manifest is None or not tests:
        raise UsageError(f"{spec} has no native test: write one with --language")
    whole = ProjectScaffold(Path())
    with ExitStack() as undo:
        for code in tests:
            folder = manifest.path.parent / code.folder
            plan = ProjectScaffold(folder, notes=whole.notes, to_paste=whole.to_paste)
            writer = LANGUAGES[code.language](folder, files_name(spec), spec)
            _add_generated(plan, writer, manifest, code)
            writer.upgrade(plan, manifest.path)
            undo.enter_context(written(plan))
            whole.files += (replace(x, name=os.path.relpath(folder / x.name)) for x in plan.files)
    return whole


def _add_generated(
    plan: ProjectScaffold, writer: NativeLanguage, manifest: Manifest, code: ImplementationEntry
) -> SpecTypes:
    """Plan the library, the actions and the saved runs."""
    named = from_manifest(manifest)
    entry = manifest.driven_on(code).name if manifest.instances else None
    model = named.for_instance(entry, ())
    settings = resolve_settings(model, instance=entry, set_=assignments(code.parameters))
    sample = SpecSample(under_python(model.without_symmetry(), settings.parameters, ()))
    types = sample.types(code.background)
    if note := note_on_size(model.without_symmetry(), settings.parameters):
        plan.notes.append(note)
    own = f"{LIBRARY}/{writer.name}"
    runs = [
        *_counterexamples(plan, named, f"{own}/{_TRACES}", code.name),
        *sample.cover(code.background),
    ]
    inputs = verdict_inputs(manifest, plan.folder)
    text = runs_text(runs, types.with_states, code.background, spec_digest(manifest), inputs)
    spec = Path(os.path.relpath(writer.spec.resolve(), plan.folder.resolve())).as_posix()
    campaign = "ci", "--model", spec, "--against", code.name, "--fail-fast"
    plan.files += writer.renewed(types, [run.name for run in runs], campaign)
    about = "the runs that replay without Python"
    plan.files.append(ScaffoldFile(f"{own}/{RUNS}", text, about, replaces=forms.NATIVE_TEST))
    return types


def _counterexamples(
    plan: ProjectScaffold, model: Model, kept: str, against: str
) -> Iterator[SavedRun]:
    """The runs of the traces that are `kept` beside the test. New ones of the model join them."""
    traces = {path.name: path for path in sorted((plan.folder / kept).glob(f"*{SUFFIX}"))}
    for folder in DEFAULT_TRACE_DIR, plan.folder / DEFAULT_TRACE_DIR:
        for path in sorted(folder.glob(f"*{SUFFIX}")):
            if _is_of(model, path):
                traces[free_path(plan.folder / kept / path.name, read_text(path)).name] = path
    stems = {name: f"saved_{name.removesuffix(SUFFIX).partition('.')[2]}" for name in traces}
    names = identifiers(traces, lambda name: snake(stems.get(name, name)), ())
    for name, path in sorted(traces.items()):
        try:
            loaded = replay.load(path, model, compiles=False, for_code=True)
            yield counterexample(names[name], loaded, against)
        except (UsageError, SpecErrors) as error:
            plan.notes.append(f"{path} is left out: {str(error).splitlines()[0]}")
            continue
        about = "a counterexample, kept for the next renewal"
        plan.files.append(
            ScaffoldFile(f"{kept}/{name}", read_text(path), about, replaces=forms.TRACE)
        )


def _is_of(model: Model, trace: Path) -> bool:
    try:
        other = replay.model_of(read_document(trace), None, anywhere=False)
    except (UsageError, SpecErrors):
        return False
    return os.path.samefile(other.files[0], model.files[0])

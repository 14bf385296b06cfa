"""Writes a case as the files of a project, as a user would have them."""

from __future__ import annotations

import json
import sys
from pathlib import Path

from .adapters import sources_of
from .cases import NATIVE, PROGRAM, Case
from .designs import Design
from .drawing import Subject
from .native_tests import native_sources
from .specs import FLAW, class_text, configuration_text, module_text

IMPLEMENTATION = "server"
_SETTINGS = '[tool.quorate]\nmanifests = ["manifest.toml"]\nworkers = 1\ncode_time = 0\n'


def model_name(subject: Subject) -> str:
    return f"design{subject.seed}"


def write_spec(folder: Path, subject: Subject, design: Design) -> None:
    """Write a design of a subject, with a manifest that has no code yet."""
    name = model_name(subject)
    claims = [claim.name for claim in design.claims]
    if subject.is_module:
        picks_messages = subject.picks_messages
        files = {
            f"{name}.tla": module_text(name, design, subject.flaw, picks_messages=picks_messages),
            f"{name}.cfg": configuration_text(design, claims, is_flawed=False),
            f"{FLAW}.cfg": configuration_text(design, claims[:1], is_flawed=True),
        }
    else:
        files = {f"{name}.py": class_text(design, subject.flaw)}
    files["manifest.toml"] = _manifest(subject)
    files["pyproject.toml"] = _SETTINGS
    _write(folder, files)


def write_code(folder: Path, case: Case) -> None:
    """Attach a case's code. Its modules have names of their own, as in separate projects."""
    adapter = f"adapter{case.seed}"
    if case.attachment in (PROGRAM, NATIVE):
        entry = f"command = {json.dumps([sys.executable, '-S', f'{adapter}.py'])}"
    else:
        entry = f'adapter = "{adapter}:Adapter"'
    implementation = f'\n[[implementations]]\nname = "{IMPLEMENTATION}"\n{entry}\n'
    is_native = case.attachment == NATIVE
    files = {
        **(native_sources(case) if is_native else sources_of(case, model_name(case.subject))),
        "manifest.toml": _manifest(case.subject) + implementation,
    }
    _write(folder, files)


def _manifest(subject: Subject) -> str:
    name = model_name(subject)
    design = subject.design
    claim = design.claims[0].name
    spec = f"{name}.tla" if subject.is_module else f"{name}:Generated"
    lines = ["[model]", f'name = "{name}"', f'spec = "{spec}"', 'title = "A generated design"']
    if subject.is_module:
        unmarked = ("action", "deliver") if subject.seed % 4 > 1 else ("action",)
        kinds = [step for step in design.steps if step.kind not in unmarked]
        lines += ["", "[kinds]", *(f'{step.name} = "{step.kind}"' for step in kinds)]
        sizes = []
        switches = [f'cfg = "{FLAW}.cfg"']
    else:
        parameters = f"items = {len(design.items)}", design.network.in_class.parameter
        sizes = [f"parameters = {{ {', '.join(filter(None, parameters))} }}"]
        switches = [f'flaws = ["{FLAW}"]', f'properties = ["{claim}"]']
    lines += ["", "[[instances]]", 'name = "small"', *sizes]
    lines += [f"distinct = {subject.states}", 'provenance = "a plain search"']
    if subject.lists_flaw:
        lines += ["", "[[instances]]", f'name = "{FLAW}"', *sizes, *switches]
        lines += ['expected = "violated"', f'violates = "{claim}"']
    return "\n".join([*lines, ""])


def _write(folder: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        (folder / name).write_text(text, encoding="utf-8")

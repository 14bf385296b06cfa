"""`quorate init`: write a small project that works."""

from __future__ import annotations

import os
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Annotated

import typer
from rich.text import Text

from quorate.api.catalog.loading import PROJECT
from quorate.api.catalog.manifest import TEST_LANGUAGES
from quorate.api.catalog.registry import find
from quorate.api.catalog.schema import schema_text
from quorate.support.errors import UsageError
from quorate.support.results import CommandResult, Status
from quorate.support.system import shell_word
from quorate.traces.display.fitting import Line

from ..scaffolding.languages import LANGUAGES
from ..scaffolding.project import SKILL, ProjectScaffold, plan_scaffold, plan_skill, write
from ..terminal.options import path_argument, text_option
from ..terminal.screen import heading, present
from ..terminal.status import guarded, tell

_NODES = f"Write a project that tests your own Raft instead: {', '.join(LANGUAGES)}."
_LANGUAGE = f"For a spec, write a test of the code here: {', '.join(TEST_LANGUAGES)}."
_NEXT = """\
  quorate check election                      the design holds
  quorate check election --flaw forgetful     a lost vote gives two leaders
  quorate conform election                    the code does what the spec does
  quorate explore election                    take the steps in a browser\
"""
_MISTAKES = """\
  In specs/election.py, delete the `require` of `stand`. `check` finds it.
  In specs/server.py, delete the line with `await self.save`. `conform` finds it.
  With --watch, each runs again when you save.\
"""
_MISTAKE_IN_NODES = """\
  In specs/{}, delete the line with `the election restriction`. `conform` finds it.\
"""
_OTHER_ASSISTANTS = """\
If your assistant does not read .agents/skills/, copy the folder `quorate` from there
into its own folder of skills, such as .claude/skills/ for Claude Code.\
"""


@guarded()
def command(
    folder: Annotated[
        Path | None,
        path_argument(
            "[FOLDER]", "A folder, or a spec that needs an adapter. Default: this folder."
        ),
    ] = None,
    schema: Annotated[
        bool, typer.Option("--schema", help="Only print the JSON schema of manifests.")
    ] = False,
    nodes: Annotated[str | None, text_option("LANGUAGE", _NODES, "--nodes")] = None,
    language: Annotated[str | None, text_option("LANGUAGE", _LANGUAGE, "--language")] = None,
    renew: Annotated[
        bool,
        typer.Option(
            "--renew", help="For a spec, write the types and saved runs of its tests anew."
        ),
    ] = False,
    skill: Annotated[
        bool, typer.Option("--skill", help="Only write instructions for a coding assistant.")
    ] = False,
) -> CommandResult[object]:
    """Write a small project: spec, asyncio code, adapter, manifest, test and workflow."""
    if folder is not None and folder.suffix == ".launch":
        folder = find(str(folder)).files[0]
    is_spec = folder is not None and folder.suffix in (".tla", ".py") and not os.path.isdir(folder)
    if skill:
        if is_spec or schema or renew or nodes is not None or language is not None:
            raise UsageError("--skill takes a folder, and no spec or other option")
        return _for_assistant(folder or Path())
    if language is not None or renew:
        if not is_spec or schema or nodes is not None or (language is not None and renew):
            raise UsageError("--language and --renew each take a spec, and no other option")
        assert folder is not None
        return _for_native_test(folder, language)
    if schema:
        if folder is not None:
            raise UsageError("--schema prints the schema, and takes no folder")
        if nodes is not None:
            raise UsageError("--schema prints the schema, and takes no --nodes")
        tell(schema_text(), nl=False)
        return CommandResult(Status.HOLDS, "printed", "the schema of manifests", None)
    if folder is not None and is_spec:
        if nodes is not None:
            raise UsageError("--nodes writes a project of its own, and takes no spec")
        return _for_spec(folder)
    plan = plan_scaffold(folder or Path(), nodes)
    write(plan)
    into = "" if plan.folder.samefile(".") else f" into {plan.folder}"
    result = CommandResult(Status.HOLDS, f"Wrote an example{into}:", "", plan)
    present(result, partial(_details, nodes=nodes), whole=True)
    return result


def _for_assistant(folder: Path) -> CommandResult[object]:
    plan = plan_skill(folder)
    write(plan)
    outcome = f"Wrote {folder / SKILL}" if plan.files else f"{folder / SKILL} is up to date"
    result = CommandResult(Status.HOLDS, outcome, "", plan)
    present(result, lambda _: [_OTHER_ASSISTANTS], whole=True)
    return result


def _for_spec(spec: Path) -> CommandResult[object]:
    from ..scaffolding.specs import plan_for_spec

    plan = plan_for_spec(spec)
    write(plan)
    place = "beside" if plan.folder.samefile(spec.parent) else "for"
    result = CommandResult(Status.HOLDS, f"Wrote these files {place} {spec}:", "", plan)
    present(result, partial(_spec_details, spec=spec), whole=True)
    return result


def _for_native_test(spec: Path, language: str | None) -> CommandResult[object]:
    from ..scaffolding.native.plan import renew, write_native_test

    plan, test = (renew(spec), "") if language is None else write_native_test(spec, language)
    result = CommandResult(Status.HOLDS, f"Wrote these files for {spec}:", "", plan)
    present(result, partial(_test_details, test=test), whole=True)
    return result


def _test_details(plan: ProjectScaffold, test: str) -> Iterator[Line]:
    yield from _written(plan)
    if test:
        yield heading("Fill in the glue. Then replay the saved runs, and run the campaign:")
        yield Text(f"  {test}", no_wrap=True)
        yield "  The campaign takes some minutes. With the variable QUORATE empty, it is left out."
        yield heading("This gives the same verdict for the whole project:")
        yield Text("  quorate ci", no_wrap=True)


def _spec_details(plan: ProjectScaffold, spec: Path) -> Iterator[Line]:
    yield from _written(plan)
    yield heading("Fill in the adapter. This names the next step that it lacks:")
    yield Text(f"  quorate conform {shell_word(str(spec))}", no_wrap=True)
    yield heading("Then check every instance, and the code:")
    words = ["quorate", "ci"]
    if (plan.folder / PROJECT).exists() and not plan.folder.samefile("."):
        words += ["--config", str(plan.folder / PROJECT)]
    yield Text(f"  {' '.join(map(shell_word, words))}", no_wrap=True)


def _written(plan: ProjectScaffold) -> Iterator[Line]:
    width = max(30, *(len(file.name) for file in plan.files))
    yield from (f"  {file.name:<{width}} {file.about}" for file in plan.files)
    yield from (Text(f"Note: {note}.", "yellow") for note in plan.notes)
    for name, text in plan.to_paste.items():
        yield heading(f"Add this to {name}:")
        yield from (Text(line, no_wrap=True) for line in text.splitlines())


def _details(plan: ProjectScaffold, nodes: str | None) -> Iterator[Line]:
    yield from _written(plan)
    yield heading("Try:")
    if not plan.folder.samefile("."):
        here = "./" if str(plan.folder).startswith("-") else ""
        yield Text(f"  cd {here}{shell_word(str(plan.folder))}", no_wrap=True)
    if nodes is None:
        yield _NEXT
    else:
        yield "\n".join(
            f"  {words}     {about}" for words, about in LANGUAGES[nodes].things_to_try()
        )
    yield heading("Then plant a mistake:")
    yield _MISTAKES if nodes is None else _MISTAKE_IN_NODES.format(LANGUAGES[nodes].raft)

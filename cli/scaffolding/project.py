"""Plans the files of a new project, and writes all of them or none."""

from __future__ import annotations

import contextlib
import json
import os
import shutil
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from string import Template

from quorate.api.catalog.configuration import configured
from quorate.api.catalog.loading import PROJECT
from quorate.api.catalog.manifest import read_table
from quorate.api.catalog.schema import schema_text
from quorate.support import toml
from quorate.support.errors import UsageError
from quorate.support.installation import ROOT
from quorate.support.outputs import forms, require_replaceable, write_output

from . import requirement
from .languages import language_named

TEMPLATE = Path(__file__).with_name("template")
_COPIED = {
    "specs/election.py": ("election.py", "the spec: servers elect a leader"),
    "specs/server.py": ("server.py", "asyncio code that implements it"),
    "specs/adapter.py": ("adapter.py", "makes the code take the spec's steps"),
    "specs/manifest.toml": ("manifest.toml", "what to check, and what to expect"),
    "specs/README.md": ("guide.md", "what to try"),
    "tests/test_election.py": ("test_election.py", "the same checks for pytest"),
}
"""The template and the purpose of each file."""
_FILLED_IN = {
    "specs/manifest.toml": ("nodes/manifest.toml.in", "attaches the code to the model `raft`"),
    "specs/README.md": ("nodes/guide.md", "what to try"),
}
"""The same for the files that the projects of nodes share."""
IGNORING_NOTE = "counterexamples go to quorate-traces/, which .gitignore can leave out"
SKILL = ".agents/skills/quorate/SKILL.md"
_WORKFLOW = ".github/workflows/quorate.yml"
_REQUIREMENTS = "specs/requirements.txt"


@dataclass(frozen=True)
class ScaffoldFile:
    """A new file, or text that is `appended` to one that exists. It `replaces` one of that form.

    A file of the user's is `rewritten` only with a text that was made from its own.
    """

    name: str
    text: str
    about: str
    appended: bool = False
    replaces: forms.OutputForm | None = None
    rewritten: bool = False


@dataclass
class ProjectScaffold:
    """The files for a folder, and notes on what is left to the user."""

    folder: Path
    files: list[ScaffoldFile] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    to_paste: dict[str, str] = field(default_factory=dict)
    """The text that the user is to add to each file outside the folder."""
    removed: list[str] = field(default_factory=list)
    """The files that others have taken the place of."""


def plan_scaffold(folder: Path, nodes: str | None = None) -> ProjectScaffold:
    """Decide what to write: the election, or a Raft in the language that `nodes` names.

    Raises UsageError if one of the example's names is taken.
    """
    command = "quorate init" if nodes is None else f"quorate init --nodes {nodes}"
    if Path(os.path.realpath(folder)).is_relative_to(ROOT):  # All code there counts as ours.
        outside = ROOT.parent / ("election" if nodes is None else "my-raft")
        raise UsageError(
            f"nothing was written: {folder} is inside Quorate's own folder\n"
            f"  choose one outside it: {command} {os.path.relpath(outside)}"
        )
    plan = ProjectScaffold(folder)
    if nodes is None:
        for name, (source, about) in _COPIED.items():
            plan.files.append(ScaffoldFile(name, template(source), about))
    else:
        _add_raft(plan, nodes)
    workflow = template("workflow.yml")
    plan.files.append(ScaffoldFile(_WORKFLOW, workflow, "runs `quorate ci` on GitHub"))
    plan.files.append(ScaffoldFile("specs/manifest.schema.json", schema_text(), "for your editor"))
    _require_quorate(plan)
    if taken := [one.name for one in plan.files if os.path.lexists(folder / one.name)]:
        raise UsageError(
            f"nothing was written: {folder} already has {', '.join(taken)}\n"
            f"  `{command} FOLDER` writes the example into another folder"
        )
    configure(plan, "specs")
    ignore_results(plan)
    return plan


def plan_skill(folder: Path) -> ProjectScaffold:
    """Plan the skill file, unless it is up to date. Raises UsageError if it has another text."""
    path = folder / SKILL
    text = template("skill.md")
    if not os.path.lexists(path):
        return ProjectScaffold(folder, [ScaffoldFile(SKILL, text, "for a coding assistant")])
    with contextlib.suppress(OSError, UnicodeError):
        if path.read_text(encoding="utf-8") == text:
            return ProjectScaffold(folder)
    raise UsageError(
        f"nothing was written: {path} was changed, or is from another version\n"
        "  move it away, and run this command again"
    )


def ignore_results(plan: ProjectScaffold) -> None:
    """Keep traces and reports out of git, or say how if the folder has a `.gitignore`."""
    if not os.path.lexists(plan.folder / ".gitignore"):
        plan.files.append(ScaffoldFile(".gitignore", template("gitignore"), "leaves out results"))
    else:
        plan.notes.append(IGNORING_NOTE)


def _add_raft(plan: ProjectScaffold, nodes: str) -> None:
    language = language_named(nodes)
    for name, about in language.sources().items():
        source = f"lines/{Path(name).name}" if name == language.lines else f"nodes/{nodes}/{name}"
        plan.files.append(ScaffoldFile(f"specs/{name}", template(source), about))
    for name, (source, about) in _FILLED_IN.items():
        text = filled(source, **language.placeholders())
        plan.files.append(ScaffoldFile(name, text, about))
    if "adapter" in language.implementation:
        test = template("nodes/python/test_my_raft.py")
        plan.files.append(ScaffoldFile("tests/test_my_raft.py", test, "the same check for pytest"))
    if "build" in language.implementation:
        plan.files.append(ScaffoldFile("specs/.gitignore", "/build/\n", "leaves out the build"))
    if missing := [tool for tool in language.tools if not shutil.which(tool)]:
        plan.notes.append(
            f"first install {language.toolchain} or later: {missing[0]} is not on the PATH"
        )


def template(name: str) -> str:
    """The text of a file in `template/`."""
    return (TEMPLATE / name).read_text(encoding="utf-8")


def exact_text(file: Path) -> str:
    """The text of a user's file, which is written back as the same bytes; empty if it is absent."""
    return file.read_bytes().decode(errors="surrogateescape") if file.is_file() else ""


def filled(source: str, /, **parts: str) -> str:
    """The text of a template, with its placeholders replaced."""
    return Template(template(source)).substitute(parts)


def quoted(value: object) -> str:
    """A text, a number or a list as TOML and Python write it."""
    return json.dumps(value, ensure_ascii=False)


def _require_quorate(plan: ProjectScaffold) -> None:
    url = requirement.address()
    text = "# Quorate is not in the package index: the `quorate` there is another program.\n"
    if not requirement.is_remote(url):
        text += f"# For GitHub, write the address of a repository: {requirement.UNKNOWN}\n"
        plan.notes.append(f"for the workflow, put Quorate's repository into {_REQUIREMENTS}")
    text += f"{requirement.DISTRIBUTION}[pytest] @ {url}\n"
    plan.files.append(ScaffoldFile(_REQUIREMENTS, text, "what the workflow installs"))


def configure(plan: ProjectScaffold, place: str, above: Path | None = None) -> None:
    """Plan `[tool.quorate]` for the manifests at a place. Own settings stay.

    If the project's file is in a folder `above` that of the plan, the user is to edit it.
    """
    file = (above or plan.folder) / PROJECT
    name = os.path.relpath(file) if above else PROJECT
    entry = quoted(place)
    text = f"[tool.quorate]\nmanifests = [{entry}]\n"
    if not os.path.lexists(file):
        plan.files.append(ScaffoldFile(PROJECT, text, "says where the manifests are"))
    elif (own := configured(file)) is not None:
        if not {Path(place), *Path(place).parents} & set(map(Path, own.manifests)):
            plan.notes.append(f"first add {entry} to `manifests` in {name}")
    elif not _takes_configuration(file, text):
        settings = f"tool.quorate.manifests = [{entry}]"
        plan.notes.append(f"first set {settings} in {name}")
    elif above:
        plan.to_paste[name] = text
    else:
        plan.files.append(ScaffoldFile(PROJECT, f"\n{text}", "added [tool.quorate]", True))


def _takes_configuration(file: Path, text: str) -> bool:
    """Return True if the table can be appended. An inline `tool = {...}` rules that out."""
    try:
        table = toml.parse(file, f"{file.read_text(encoding='utf-8-sig')}\n{text}").value
    except ValueError:
        return False
    return table != read_table(file) and isinstance(table["tool"], dict)


def write(plan: ProjectScaffold) -> None:
    """Write the files. After a failure or an interrupt, all is as before. Raises UsageError."""
    with written(plan):
        pass


@contextlib.contextmanager
def written(plan: ProjectScaffold) -> Iterator[None]:
    """Write the files, and take that back if the block fails too."""
    with contextlib.ExitStack() as undo:
        path = plan.folder
        try:
            for one in plan.files:
                path = plan.folder / one.name
                _make_folder(path.parent, undo)
                _write(one, path, undo)
            for name in plan.removed:
                path = plan.folder / name
                undo.callback(path.write_bytes, path.read_bytes())
                path.unlink()
        except OSError as error:
            where = error.filename or path
            raise UsageError(f"nothing was written: {where}: {error.strerror}") from None
        yield
        undo.pop_all()


def _make_folder(folder: Path, undo: contextlib.ExitStack) -> None:
    for one in (*reversed(folder.parents), folder):
        if not os.path.lexists(one):
            one.mkdir()
            undo.callback(one.rmdir)


def _write(file: ScaffoldFile, path: Path, undo: contextlib.ExitStack) -> None:
    text = file.text
    if file.replaces and path.is_file():
        require_replaceable(path, file.replaces, f"nothing was written: {path}")
        undo.callback(path.write_bytes, path.read_bytes())
        write_output(path, text, file.replaces)
        return
    if file.rewritten:
        undo.callback(path.write_bytes, path.read_bytes())
        path.write_bytes(text.encode(errors="surrogateescape"))
        return
    if file.appended and b"\r\n" in path.read_bytes():
        text = text.replace("\n", "\r\n")
    with path.open("ab" if file.appended else "xb") as stream:
        if file.appended:
            undo.callback(os.truncate, path, stream.tell())
        else:
            undo.callback(path.unlink)
        stream.write(text.encode(errors="surrogateescape"))

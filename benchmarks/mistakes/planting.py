"""Applies the patch of a mistake to a copy of its project."""

from __future__ import annotations

import ast
import re
import shutil
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from quorate.cli.scaffolding.native.plan import renew
from quorate.support import programs

PROJECTS = Path(__file__).parents[1] / "projects"
EXAMPLES = Path(__file__).parents[2] / "examples"


def project_named(name: str) -> Path:
    """Find a project among the examples or those of the benchmark."""
    return EXAMPLES / name if (EXAMPLES / name).is_dir() else PROJECTS / name


def projects_in(folders: Iterable[Path]) -> list[Path]:
    """The projects with mistakes among some folders and those directly below them."""
    found = (path for folder in folders for path in (folder, *sorted(folder.iterdir())))
    return [folder for folder in found if (folder / "mistakes").is_dir()]


def known_misses() -> dict[str, str]:
    """The reason for each `project/mistake` that `quorate ci` is known to miss."""
    lines = Path(__file__).with_name("missed.txt").read_text(encoding="utf-8").splitlines()
    rows = [line.split(maxsplit=1) for line in lines if not line.startswith("#")]
    return dict(rows)


def planted(project: Path, mistake: str | None, folder: Path) -> Path:
    """Copy a project into a folder, with a mistake or without, and return the copy."""
    left_out = shutil.ignore_patterns(".*", "__pycache__")
    copy = Path(shutil.copytree(project, folder / project.name, ignore=left_out))
    if (copy / "go.mod").exists():  # Its generated files are not kept.
        for spec in copy.glob("spec/*.tla"):
            renew(spec)
    if mistake is not None:
        apply_patch(copy / "mistakes" / f"{mistake}.patch", copy)
    return copy


def apply_patch(patch: Path, folder: Path) -> None:
    """Raises ValueError unless the patch fits exactly, so that its numbers of lines are right."""
    ran = programs.run(["patch", "-p1", "--fuzz=0", "-i", str(patch.absolute())], cwd=folder)
    if ran.returncode or "offset" in ran.stdout:
        raise ValueError(f"{patch.name} does not fit {folder.name}: {ran.stdout}{ran.stderr}")


def changed_lines(patch: str) -> set[tuple[str, int]]:
    """The lines that a patch adds or changes. If it only deletes, those beside the gaps."""
    added = set()
    beside = set()
    file = ""
    number = 0
    for line in patch.splitlines():
        if line.startswith(("--- ", "+++ ")):
            file = line.split()[1].partition("/")[2]
        elif hunk := re.match(r"@@ \S+ \+(\d+)", line):
            number = int(hunk[1])
        elif line.startswith("-"):
            beside |= {(file, number - 1), (file, number)}
        elif not line.startswith("\\"):
            added |= {(file, number)} if line.startswith("+") else set()
            number += 1
    return added or beside


def is_changed(place: Mapping[str, Any], patch: str, project: Path) -> bool:
    """True if one of the `places` of a result is a line that a patch has changed in a project.

    A function in which something is said to be missing counts only if the patch adds no line, and
    deletes one from that function.
    """
    if not place.get("missing"):
        return (place["file"], place["line"]) in changed_lines(patch)
    deleted = []
    file = ""
    number = 0
    for line in patch.splitlines():
        if line.startswith(("--- ", "+++ ")):
            file = line.split()[1].partition("/")[2]
        elif hunk := re.match(r"@@ -(\d+)", line):
            number = int(hunk[1])
        elif line.startswith("+"):
            return False
        elif not line.startswith("\\"):
            if line.startswith("-") and file == place["file"]:
                deleted.append(number)
            number += 1
    tree = ast.parse((project / place["file"]).read_text(encoding="utf-8"))
    return any(
        node.name == place["function"] and node.lineno < number <= (node.end_lineno or 0)
        for node in ast.walk(tree)
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)
        for number in deleted
    )

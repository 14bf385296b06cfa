"""The native test in TypeScript."""

from __future__ import annotations

import os
import re
from collections.abc import Sequence
from pathlib import Path
from typing import ClassVar

from quorate.api.saved_runs import LIBRARY

from ..project import ProjectScaffold, ScaffoldFile, exact_text, filled, quoted
from .language import NativeLanguage, camel
from .shapes import Shape, ShapeKind, SpecTypes

_KEYWORDS = """
    arguments await break case catch class const continue debugger default delete do else enum eval
    export extends false finally for function if implements import in instanceof interface let new
    null package private protected public return static super switch this throw true try typeof var
    void while with yield
"""


class TypeScript(NativeLanguage):
    """See `NativeLanguage`."""

    library = "lines.mjs", "steps.mjs", "saved.mjs", "watchdog.mjs", "clock.mjs"
    tool = "node"
    scalars: ClassVar = {
        ShapeKind.BOOLEAN: "boolean",
        ShapeKind.INTEGER: "number",
        ShapeKind.TEXT: "string",
        ShapeKind.MIXED: "any",
    }
    collections: ClassVar = {ShapeKind.LIST: "Array<{}>", ShapeKind.MAP: "Record<string, {}>"}
    optional = "{} | null"
    keywords = frozenset(_KEYWORDS.split())
    taken_types = ()
    taken_methods = "project", "then", "new"

    def implementation(self) -> dict[str, list[str]]:
        """See `NativeLanguage`."""
        own = "node_modules/.bin/tsc"
        compiler = own if (self.folder / own).exists() else "tsc"
        return {
            "build": [compiler, "-p", f"{LIBRARY}/{self.name}"],
            "command": ["node", "--enable-source-maps", self._compiled],
        }

    def test_command(self) -> str:
        """See `NativeLanguage`."""
        build = " ".join(self.implementation()["build"])
        return f"{build} && node --enable-source-maps --test {self._compiled}"

    @property
    def _compiled(self) -> str:
        return f"{LIBRARY}/build/{self._stem}.mjs"

    @property
    def _stem(self) -> str:
        """The glue's name, which lacks `.test` so that the project's own runner passes it by."""
        return f"{self.name}.quorate"

    def _with_node_types(self, settings: str) -> str:
        """A `tsconfig.json` that names the types of Node.js, if they are installed.

        From version 6 on, TypeScript no longer loads them by itself.
        """
        own = self.folder.resolve()
        is_installed = any((x / "node_modules/@types/node").is_dir() for x in (own, *own.parents))
        is_listed = '"@types/node"' in exact_text(own / "package.json")
        if '"types"' in settings or not (is_installed or is_listed):
            return settings
        return re.sub(r'"compilerOptions": \{(\s*)', r'\g<0>"types": ["node"],\1', settings)

    def upgrade(self, plan: ProjectScaffold, manifest: Path) -> None:
        """See `NativeLanguage`. The glue once had `.test` in its name."""
        former = f"{self._stem}.test"
        settings = f"{LIBRARY}/{self.name}/tsconfig.json"
        is_former = (self.folder / f"{former}.mts").is_file()
        for name in settings, "package.json", os.path.relpath(manifest, self.folder):
            before = exact_text(self.folder / name)
            text = self._with_node_types(before) if name == settings else before
            if is_former:
                text = re.sub(rf"\b{re.escape(former)}\b", self._stem, text)
            if text != before:
                plan.files.append(ScaffoldFile(name, text, "upgraded", rewritten=True))
        if is_former:
            glue = exact_text(self.folder / f"{former}.mts")
            plan.files.append(ScaffoldFile(f"{self._stem}.mts", glue, "your glue, renamed"))
            compiled = (f"{LIBRARY}/build/{former}{ending}" for ending in (".mjs", ".mjs.map"))
            plan.removed += (x for x in (f"{former}.mts", *compiled) if (self.folder / x).exists())
            plan.notes.append(f"the test now runs with `{self.test_command()}`")

    def add_glue(self, plan: ProjectScaffold, types: SpecTypes) -> None:
        """See `NativeLanguage`."""
        methods = []
        for action, method in self._methods(types):
            names = self._arguments(action, camel)
            methods.append(
                f"      {method}({', '.join(names)}) {{\n"
                f'        throw new Error("call the code for {action.name}");\n      }},'
            )
        shown = types.variables.items()
        text = filled(
            "native/typescript/glue.mts.in",
            name=self.name,
            spec=self.spec.name,
            methods="\n".join(methods),
            variables="\n".join(f"        {_key(x)}: IGNORE, // at first {y}" for x, y in shown),
        )
        glue = f"{self._stem}.mts"
        plan.files.append(self._glue(glue, text))
        settings = self._with_node_types(filled("native/typescript/tsconfig.json.in", glue=glue))
        folder = f"{LIBRARY}/{self.name}"
        plan.files.append(ScaffoldFile(f"{folder}/tsconfig.json", settings, "compiles the test"))
        if not (self.folder / LIBRARY / ".gitignore").exists():
            plan.files.append(ScaffoldFile(f"{LIBRARY}/.gitignore", "/build/\n", "leaves that out"))
        own = exact_text(self.folder / "tsconfig.json")
        if own and not re.search(r'^[^/\n]*"(include|files)"', own, re.MULTILINE):
            # The project's own build would take in the test, whose library is JavaScript.
            excluded = quoted(["node_modules", LIBRARY, "*.quorate.mts"])
            plan.to_paste["tsconfig.json"] = f'"exclude": {excluded},'

    def actions(self, types: SpecTypes, runs: Sequence[str], **parts: str) -> ScaffoldFile:
        """See `NativeLanguage`."""
        signatures = []
        calls = []
        for action, method in self._methods(types):
            parameters = self._parameters(action, camel)
            typed = [f"{own}: {kind}" for _, own, kind in parameters]
            arguments = [f"step.arguments[{quoted(name)}]" for name, _, _ in parameters]
            if action.takes_step:
                typed.append("step: Step")
                arguments.append("step")
            signatures.append(f"  {method}({', '.join(typed)}): unknown;")
            call = f"return glue.{method}({', '.join(arguments)});"
            calls.append(f"    case {quoted(action.name)}:\n      {call}")
        text = filled(
            "native/typescript/actions.mts.in",
            records="\n\n".join(self._declarations),
            signatures="\n".join(signatures),
            calls="\n".join(calls),
            **parts,
        )
        return self._generated(f"{LIBRARY}/{self.name}/actions.mts", text)

    def _record(self, name: str, fields: Sequence[tuple[str, Shape]]) -> str:
        lines = [
            f"  {_key(field)}{'?' if x.is_optional else ''}: {self._type(x, f'{name}_{field}')};\n"
            for field, x in fields
        ]
        body = "".join(["\n", *lines]) if lines else ""
        return f"export interface {name} {{{body}}}"


def _key(name: str) -> str:
    return name if name.isidentifier() else quoted(name)

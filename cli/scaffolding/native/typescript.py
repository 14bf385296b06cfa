"""The native test in TypeScript."""

from __future__ import annotations

from collections.abc import Sequence
from typing import ClassVar

from quorate.api.saved_runs import LIBRARY

from ..project import ProjectScaffold, ScaffoldFile, filled, quoted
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

    library = "lines.mjs", "steps.mjs", "saved.mjs", "watchdog.mjs"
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
        return f"{LIBRARY}/build/{self.name}.quorate.test.mjs"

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
        glue = f"{self.name}.quorate.test.mts"
        plan.files.append(self._glue(glue, text))
        settings = filled("native/typescript/tsconfig.json.in", glue=glue)
        folder = f"{LIBRARY}/{self.name}"
        plan.files.append(ScaffoldFile(f"{folder}/tsconfig.json", settings, "compiles the test"))
        if not (self.folder / LIBRARY / ".gitignore").exists():
            plan.files.append(ScaffoldFile(f"{LIBRARY}/.gitignore", "/build/\n", "leaves that out"))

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

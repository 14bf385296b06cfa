"""The native test in Go."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import cached_property
from pathlib import Path
from typing import ClassVar

from quorate.api.saved_runs import LIBRARY
from quorate.support.errors import UsageError
from quorate.support.files import read_text

from ..project import ProjectScaffold, ScaffoldFile, filled, quoted
from .language import NativeLanguage, camel, identifiers, pascal
from .shapes import Shape, ShapeKind, SpecTypes, TypedAction

_KEYWORDS = """
    any bool break case chan const continue default defer else error fallthrough for func g go goto
    if import int interface map package quorate range return select spec string struct switch type
    var glue nil ready
"""
# A goroutine that takes a mutex again would otherwise get it before those that wait for it.
_YIELDS_AT_LOCKS = "-gcflags=sync=-l -d=maymorestack=runtime.mayMoreStackPreempt"
_WITH_BUBBLES = 25
_CLOCK = (
    "With Clock, timers fire only when Quorate lets time pass. A crash must stop the goroutines."
)
_NO_CLOCK = "To have the code's timers tested, require Go 1.25 in go.mod, and set Clock to true."


def _local(name: str) -> str:
    """A name as `someName`, without the combining marks that Go refuses."""
    return "".join(filter(str.isalnum, camel(name)))


def _exported(name: str) -> str:
    """A name as `SomeName`. Go exports it only if it has a capital, which some scripts lack."""
    own = "".join(filter(str.isalnum, pascal(name)))
    return own if own[:1].isupper() else f"X{own}"


class Go(NativeLanguage):
    """See `NativeLanguage`."""

    library = "lines.go", "steps.go", "saved.go", "clock.go", "bubbles.go", "no_bubbles.go"
    tool = "go"
    scalars: ClassVar = {
        ShapeKind.BOOLEAN: "bool",
        ShapeKind.INTEGER: "int",
        ShapeKind.TEXT: "string",
        ShapeKind.MIXED: "any",
    }
    collections: ClassVar = {ShapeKind.LIST: "[]{}", ShapeKind.MAP: "map[string]{}"}
    optional = "*{}"
    keywords = frozenset(_KEYWORDS.split())
    taken_types = "Glue", "Test"
    taken_methods = ("Project",)
    method_style = staticmethod(_exported)
    type_style = staticmethod(_exported)

    @cached_property
    def _root(self) -> Path | None:
        folder = self.folder.resolve()
        return next((x for x in (folder, *folder.parents) if (x / "go.mod").is_file()), None)

    def _in_module_file(self, pattern: str) -> re.Match[str] | None:
        text = read_text(self._root / "go.mod", keep_stray=True) if self._root else ""
        return re.search(pattern, text, re.MULTILINE)

    @cached_property
    def _library_path(self) -> str:
        """The path by which the library is imported."""
        module = self._in_module_file(r'^module\s+"?([^\s"]+)')
        if not (self._root and module):
            raise UsageError("nothing was written: run this in a package of a Go module")
        return Path(module[1], self.folder.resolve().relative_to(self._root), LIBRARY).as_posix()

    @property
    def _has_bubbles(self) -> bool:
        """True if every toolchain that builds the module has `testing/synctest`."""
        version = self._in_module_file(r"^go\s+1\.(\d+)")
        return version is not None and int(version[1]) >= _WITH_BUBBLES

    def implementation(self) -> dict[str, list[str]]:
        """See `NativeLanguage`."""
        _ = self._library_path
        options = "-count=1", "-timeout=0", _YIELDS_AT_LOCKS
        return {"command": ["go", "test", *options, f"-run=^{self._test}$"]}

    def test_command(self) -> str:
        """See `NativeLanguage`."""
        return f"go test -run {self._test}"

    @property
    def _test(self) -> str:
        return f"TestQuorate{pascal(self.name)}"

    def add_glue(self, plan: ProjectScaffold, types: SpecTypes) -> None:
        """See `NativeLanguage`."""
        sources = (x for x in sorted(self.folder.glob("*.go")) if not x.stem.endswith("_test"))
        texts = (read_text(source, keep_stray=True) for source in sources)
        packages = (re.search(r"^package\s+(\w+)", text, re.MULTILINE) for text in texts)
        glue = f"{camel(self.name)}Glue"
        methods = []
        for action, method in self._methods(types):
            signature = self._signature(action, method)
            for record in self._records.values():
                signature = re.sub(rf"(?<=[ \]*]){record}\b", f"spec.{record}", signature)
            body = f'panic("call the code for {action.name}")'
            methods.append(f"func (g *{glue}) {signature} {{\n\t{body}\n}}")
        rows = [
            (f"{quoted(name)}:", f"quorate.Ignore, // at first {first}")
            for name, first in types.variables.items()
        ]
        text = filled(
            "native/go/glue.go.in",
            own_package=next((found[1] for found in packages if found), "main"),
            library=self._library_path,
            name=self.name,
            spec=self.spec.name,
            glue=glue,
            test=self._test,
            has_clock=str(self._has_bubbles).lower(),
            clock_note=_CLOCK if self._has_bubbles else _NO_CLOCK,
            methods="\n\n".join(methods),
            variables=_aligned(rows, "\t\t"),
        )
        plan.files.append(self._glue(f"{self.name}_quorate_test.go", text))

    def actions(self, types: SpecTypes, runs: Sequence[str], **parts: str) -> ScaffoldFile:
        """See `NativeLanguage`."""
        methods = self._methods(types)
        signatures = "\n".join(f"\t{self._signature(*method)}" for method in methods)
        text = filled(
            "native/go/actions.go.in",
            package=f"{self.name.replace('_', '')}spec",
            library=self._library_path,
            records="\n\n".join(self._declarations),
            signatures=signatures,
            calls="\n".join(self._call(*method) for method in methods),
            **parts,
        )
        return self._generated(f"{LIBRARY}/{self.name}/actions.go", text)

    def _signature(self, action: TypedAction, method: str) -> str:
        parameters = [f"{own} {kind}" for _, own, kind in self._parameters(action, _local)]
        parameters += ["step quorate.Step"] if action.takes_step else []
        return (
            f"{method}({', '.join(parameters)}) {'(any, error)' if action.has_result else 'error'}"
        )

    def _call(self, action: TypedAction, method: str) -> str:
        lines = [
            f"{own} := quorate.Decode[{kind}](step.Arguments[{quoted(name)}])"
            for name, own, kind in self._parameters(action, _local)
        ]
        call = f"glue.{method}({', '.join(self._arguments(action, _local))})"
        lines += "ready()", f"return {call if action.has_result else f'nil, {call}'}"
        return "\n\t\t".join([f"\tcase {quoted(action.name)}:", *lines])

    def _record(self, name: str, fields: Sequence[tuple[str, Shape]]) -> str:
        names = identifiers((field for field, _ in fields), _exported, ())
        rows = []
        for field, shape in fields:
            tag = f"{field},omitempty" if shape.is_optional else field
            rows.append((names[field], self._type(shape, f"{name}_{field}"), f'`json:"{tag}"`'))
        body = f" {{\n{_aligned(rows, chr(9))}\n}}" if rows else "{}"
        return f"// {name} has values of the spec.\ntype {name} struct{body}"


def _aligned(rows: Sequence[Sequence[str]], indent: str) -> str:
    """Lines in columns, as gofmt sets them."""
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    lines = (" ".join(map(str.ljust, row, widths)).rstrip() for row in rows)
    return "\n".join(indent + line for line in lines)

"""The native test in Java."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from pathlib import Path
from typing import ClassVar

from quorate.support.files import read_text

from ..project import ProjectScaffold, ScaffoldFile, filled, quoted
from .language import NativeLanguage, camel, identifiers, pascal
from .shapes import Shape, ShapeKind, SpecTypes, TypedAction

_KEYWORDS = """
    abstract assert boolean break byte case catch char class clone const continue default do double
    else enum equals extends false final finalize finally float for getClass goto hashCode if
    implements import instanceof int interface long native new notify notifyAll null package private
    protected public return short static strictfp super switch synchronized this throw throws
    toString transient true try void volatile wait while yield given ready stepName
"""
_INHERITED = """
    apply begin field flaws folder initial project quorate read require sent spec start stop trusted
"""
_TESTS = "src/test/java"
_DEPENDENCIES = (
    ("com.google.code.gson", "gson", "2.10"),
    ("org.junit.jupiter", "junit-jupiter", "5.9.2"),
)
_DEPENDENCY = """\
    <dependency>
      <groupId>{}</groupId>
      <artifactId>{}</artifactId>
      <version>{}</version>
      <scope>test</scope>
    </dependency>"""


class Java(NativeLanguage):
    """See `NativeLanguage`."""

    library = "Lines.java", "Steps.java", "Player.java", "SavedRuns.java"
    library_folder = f"{_TESTS}/quorate"
    tool = "java"
    scalars: ClassVar = {
        ShapeKind.BOOLEAN: "boolean",
        ShapeKind.INTEGER: "int",
        ShapeKind.TEXT: "String",
        ShapeKind.MIXED: "com.google.gson.JsonElement",
    }
    collections: ClassVar = {ShapeKind.LIST: "List<{}>", ShapeKind.MAP: "java.util.Map<String, {}>"}
    optional = "{}"
    keywords = frozenset(_KEYWORDS.split())
    taken_types = "JsonObject", "Options", "TypeToken", "SavedRuns"
    taken_methods = keywords.union(_INHERITED.split())

    @property
    def _glue_class(self) -> str:
        return f"{pascal(self.name)}QuorateTest"

    @property
    def _gradle_file(self) -> Path | None:
        has_maven = (self.folder / "pom.xml").exists()
        return None if has_maven else next(self.folder.glob("build.gradle*"), None)

    def implementation(self) -> dict[str, list[str]]:
        """See `NativeLanguage`. Gradle's daemon would be no child of Quorate's."""
        if self._gradle_file:
            gradle = "./gradlew" if (self.folder / "gradlew").exists() else "gradle"
            tests = "cleanTest", "test", "--no-build-cache", "--tests", self._glue_class
            return {"command": [gradle, "--no-daemon", *tests]}
        maven = "./mvnw" if (self.folder / "mvnw").exists() else "mvn"
        return {"command": [maven, "-B", "-q", "test", f"-Dtest={self._glue_class}"]}

    def test_command(self) -> str:
        """See `NativeLanguage`."""
        return f"{self.implementation()['command'][0]} test"

    def add_glue(self, plan: ProjectScaffold, types: SpecTypes) -> None:
        """See `NativeLanguage`. The glue joins the package with the most files."""
        sources = self.folder / "src/main/java"
        folders = Counter(file.parent for file in sorted(sources.rglob("*.java")))
        package = max(folders, key=folders.__getitem__, default=sources).relative_to(sources)
        methods = (
            f"  protected {self._signature(action, method)} {{\n"
            f'    throw new UnsupportedOperationException("call the code for {action.name}");\n  }}'
            for action, method in self._methods(types)
        )
        # Java reads an escape even in a comment, and fails if it is cut short.
        firsts = {name: x.replace("\\", "\\\\") for name, x in types.variables.items()}
        entries = [
            f"        // at first {first}\n        Map.entry({quoted(name)}, IGNORE)"
            for name, first in firsts.items()
        ]
        text = filled(
            "native/java/Glue.java.in",
            package_line=f"package {'.'.join(package.parts)};\n\n" if package.parts else "",
            class_name=f"{pascal(self.name)}Spec",
            glue=self._glue_class,
            spec=self.spec.name,
            methods="\n\n".join(methods),
            variables=",\n".join(entries) + ");",
        )
        plan.files.append(
            self._glue((_TESTS / package / f"{self._glue_class}.java").as_posix(), text)
        )
        self._add_dependencies(plan)

    def _add_dependencies(self, plan: ProjectScaffold) -> None:
        file = self._gradle_file or self.folder / "pom.xml"
        present = read_text(file, keep_stray=True) if file.exists() else ""
        missing = [entry for entry in _DEPENDENCIES if entry[1] not in present]
        entry = '    testImplementation("{}:{}:{}")' if self._gradle_file else _DEPENDENCY
        text = "\n".join(entry.format(*parts) for parts in missing)
        if not file.exists():
            pom = filled("native/java/pom.xml.in", name=self.name, dependencies=text)
            plan.files.append(ScaffoldFile(file.name, pom, "builds the code and the test"))
        elif missing:
            plan.to_paste[f"the dependencies in {file.name}"] = text

    def actions(self, types: SpecTypes, runs: Sequence[str], **parts: str) -> ScaffoldFile:
        """See `NativeLanguage`."""
        methods = self._methods(types)
        signatures = [
            f"  /** Takes the step {action.name}. */\n"
            f"  protected abstract {self._signature(action, method)};"
            for action, method in methods
        ]
        name = f"{pascal(self.name)}Spec"
        text = filled(
            "native/java/Actions.java.in",
            class_name=name,
            records="\n\n".join(self._declarations),
            signatures="\n\n".join(signatures),
            calls="\n".join(self._call(*method) for method in methods),
            **parts,
        )
        return self._generated(f"{_TESTS}/quorate/{name}.java", text)

    def _signature(self, action: TypedAction, method: str) -> str:
        parameters = [f"{kind} {own}" for _, own, kind in self._parameters(action, camel)]
        parameters += ["Step step"] if action.takes_step else []
        result = "Object" if action.has_result else "void"
        return f"{result} {method}({', '.join(parameters)}) throws Exception"

    def _call(self, action: TypedAction, method: str) -> str:
        lines = [
            f"var {own} = read(given, {quoted(name)}, new TypeToken<{self._boxed(kind)}>() {{}});"
            for name, own, kind in self._parameters(action, camel)
        ]
        call = f"{method}({', '.join(self._arguments(action, camel))});"
        lines.append("ready.run();")
        lines += [f"return {call}"] if action.has_result else [call, "return null;"]
        return "\n        ".join([f"      case {quoted(action.name)} -> {{", *lines]) + "\n      }"

    def _record(self, name: str, fields: Sequence[tuple[str, Shape]]) -> str:
        names = identifiers((field for field, _ in fields), camel, self.keywords)
        parts = []
        for field, shape in fields:
            renamed = f"@com.google.gson.annotations.SerializedName({quoted(field)}) "
            kind = self._type(shape, f"{name}_{field}")
            parts.append(f"\n      {'' if names[field] == field else renamed}{kind} {names[field]}")
        return f"  /** Has values of the spec. */\n  public record {name}({','.join(parts)}) {{}}"

    def _boxed(self, name: str) -> str:
        return {"int": "Integer", "boolean": "Boolean"}.get(name, name)

"""The native test in Java."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import ClassVar

from quorate.api.saved_runs import LIBRARY
from quorate.support.outputs import forms

from ..project import ProjectScaffold, ScaffoldFile, exact_text, filled, quoted, template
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
    timers
"""
_TESTS = "src/test/java"
_GSON = "com.google.code.gson", "gson", "2.10"
_JUPITER = "org.junit.jupiter", "junit-jupiter", "5.9.2"
_LAUNCHER = "org.junit.platform", "junit-platform-launcher", "1.9.2"
_VINTAGE = "org.junit.vintage", "junit-vintage-engine", "5.9.2"
_GRADLE_SCRIPT = f"{LIBRARY}/quorate.gradle"
_DEPENDENCY = """\
    <dependency>
      <groupId>{}</groupId>
      <artifactId>{}</artifactId>
      <version>{}</version>
      <scope>test</scope>
    </dependency>"""


class Java(NativeLanguage):
    """See `NativeLanguage`."""

    library = "Lines.java", "Steps.java", "Player.java", "SavedRuns.java", "Timers.java"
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
    taken_types = "JsonObject", "Options", "TypeToken", "SavedRuns", "Timers"
    taken_methods = keywords.union(_INHERITED.split())

    @property
    def _glue_class(self) -> str:
        return f"{pascal(self.name)}QuorateTest"

    @property
    def _gradle_file(self) -> Path | None:
        has_maven = (self.folder / "pom.xml").exists()
        return None if has_maven else next(self.folder.glob("build.gradle*"), None)

    @property
    def _gradle_root(self) -> Path:
        """The folder of the whole build, which `gradle init` puts above that of the code."""
        own = self.folder.resolve()
        return next((x for x in (own, *own.parents) if any(x.glob("settings.gradle*"))), own)

    def implementation(self) -> dict[str, list[str]]:
        """See `NativeLanguage`. Gradle's daemon would be no child of Quorate's."""
        if self._gradle_file:
            wrapper = self._gradle_root / "gradlew"
            way = Path(os.path.relpath(wrapper.parent, self.folder.resolve())).as_posix()
            gradle = f"{way}/gradlew" if wrapper.exists() else "gradle"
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
        if build := self._gradle_file:
            self._add_gradle_script(plan, build)
            if lines := list(self._gradle_lines(build)):
                plan.to_paste[build.name] = "\n".join(lines)
        else:
            self._add_to_maven(plan)

    def upgrade(self, plan: ProjectScaffold, manifest: Path) -> None:
        """See `NativeLanguage`."""
        if build := self._gradle_file:
            self._add_gradle_script(plan, build)

    def _add_gradle_script(self, plan: ProjectScaffold, build: Path) -> None:
        script = template("native/java/quorate.gradle")
        about = "tells Gradle the inputs of the test"
        plan.files.append(ScaffoldFile(_GRADLE_SCRIPT, script, about, replaces=forms.NATIVE_TEST))
        if _GRADLE_SCRIPT not in exact_text(build):
            form = "apply(from = {})" if build.suffix == ".kts" else "apply from: {}"
            line = f"\n{form.format(quoted(_GRADLE_SCRIPT))}\n"
            plan.files.append(ScaffoldFile(build.name, line, "added that script", appended=True))

    def _gradle_lines(self, build: Path) -> Iterator[str]:
        """The lines that a build file lacks."""
        present = exact_text(build) + exact_text(self._gradle_root / "gradle/libs.versions.toml")
        needed = [(_GSON, "testImplementation"), (_JUPITER, "testImplementation")]
        if "useJUnitJupiter" in present:  # Such a suite brings all of JUnit.
            del needed[1:]
        else:
            needed.append((_LAUNCHER, "testRuntimeOnly"))
            if "junit:junit" in present:  # Tests of JUnit 4 would silently stop running.
                needed.append((_VINTAGE, "testRuntimeOnly"))
            if "useJUnitPlatform" not in present:
                typed = "<Test>()" if build.suffix == ".kts" else "(Test)"
                yield f"tasks.withType{typed}.configureEach {{ useJUnitPlatform() }}"
        missing = [(parts, scope) for parts, scope in needed if parts[1] not in present]
        if missing:
            yield "dependencies {"
            yield from (f'    {scope}("{":".join(parts)}")' for parts, scope in missing)
            yield "}"

    def _add_to_maven(self, plan: ProjectScaffold) -> None:
        file = self.folder / "pom.xml"
        present = exact_text(file)
        needed = [_GSON, _JUPITER]
        if "<artifactId>junit</artifactId>" in present:  # See `_gradle_lines`.
            needed.append(_VINTAGE)
        missing = [parts for parts in needed if parts[1] not in present]
        text = "\n".join(_DEPENDENCY.format(*parts) for parts in missing)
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

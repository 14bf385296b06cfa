"""The native test in Rust."""

from __future__ import annotations

from collections.abc import Sequence
from typing import ClassVar

from quorate.api.catalog.manifest import read_table
from quorate.api.saved_runs import LIBRARY
from quorate.support.errors import UsageError

from ..project import ProjectScaffold, ScaffoldFile, filled, quoted
from .language import NativeLanguage, identifiers, pascal, snake
from .shapes import Shape, ShapeKind, SpecTypes, TypedAction

_KEYWORDS = """
    abstract as async await become box break const continue crate do dyn else enum extern false
    final fn for gen if impl in let loop macro match mod move mut override priv pub ref return self
    static struct super trait true try type typeof unsafe unsized use virtual where while yield
"""
_DEPENDENCIES = {"serde": '{ version = "1", features = ["derive"] }', "serde_json": '"1"'}
_TOKIO = '{ version = "1.24", features = ["test-util"] }'
_ROOTS = {"src/lib.rs": "--lib", "src/main.rs": "--bins"}
_DERIVED = "Clone, Debug, PartialEq, serde::Deserialize, serde::Serialize"


class Rust(NativeLanguage):
    """See `NativeLanguage`."""

    library = "lines.rs", "steps.rs", "saved.rs", "clock.rs"
    tool = "cargo"
    scalars: ClassVar = {
        ShapeKind.BOOLEAN: "bool",
        ShapeKind.INTEGER: "i64",
        ShapeKind.TEXT: "String",
        ShapeKind.MIXED: "serde_json::Value",
    }
    collections: ClassVar = {
        ShapeKind.LIST: "Vec<{}>",
        ShapeKind.MAP: "std::collections::BTreeMap<String, {}>",
    }
    optional = "Option<{}>"
    keywords = frozenset(_KEYWORDS.split())
    taken_types = "Action", "Answer", "Options", "Outcome", "Run", "Steps", "Value"
    taken_methods = ("Self",)
    method_style = staticmethod(pascal)

    @property
    def _root(self) -> str:
        """The crate's first file."""
        root = next((name for name in _ROOTS if (self.folder / name).is_file()), None)
        if root is None or not (self.folder / "Cargo.toml").is_file():
            raise UsageError("nothing was written: run this beside the Cargo.toml of a crate")
        return root

    @property
    def _has_tokio(self) -> bool:
        return "tokio" in read_table(self.folder / "Cargo.toml").get("dependencies", ())

    def implementation(self) -> dict[str, list[str]]:
        """See `NativeLanguage`."""
        test = f"{self.name}_quorate::spec::campaign"
        options = "--exact", "--nocapture"
        return {"command": ["cargo", "test", _ROOTS[self._root], test, "--", *options]}

    def test_command(self) -> str:
        """See `NativeLanguage`."""
        return f"cargo test {self.name}_quorate"

    def add_glue(self, plan: ProjectScaffold, types: SpecTypes) -> None:
        """See `NativeLanguage`."""
        arms = []
        for action, variant in self._methods(types):
            names = self._arguments(action, snake)
            fields = f" {{ {', '.join(names)} }}" if names else ""
            arms.append(f'            Action::{variant}{fields} => todo!("call the code"),')
        shown = types.variables.items()
        variables = (
            f"            {quoted(x)}: ignore(), // at first {first}" for x, first in shown
        )
        text = filled(
            f"native/rust/{'tokio_' if self._has_tokio else ''}glue.rs.in",
            name=self.name,
            spec=self.spec.name,
            methods="\n".join(arms),
            variables="\n".join(variables),
        )
        plan.files.append(self._glue(f"src/{self.name}_quorate.rs", text))
        module = f"\n#[cfg(test)]\nmod {self.name}_quorate;\n"
        plan.files.append(
            ScaffoldFile(self._root, module, "added the glue's module", appended=True)
        )
        self._add_dependencies(plan)

    def _add_dependencies(self, plan: ProjectScaffold) -> None:
        manifest = read_table(self.folder / "Cargo.toml")
        present = manifest.get("dev-dependencies")
        missing = {x: y for x, y in _DEPENDENCIES.items() if x not in (present or ())}
        if self._has_tokio and "test-util" not in str(manifest):
            missing["tokio"] = _TOKIO
        lines = "".join(f"{name} = {value}\n" for name, value in missing.items())
        text = f"[dev-dependencies]\n{lines}"
        if present is None:
            plan.files.append(
                ScaffoldFile("Cargo.toml", f"\n{text}", "added what the test needs", appended=True)
            )
        elif lines:
            plan.to_paste["Cargo.toml"] = text

    def actions(self, types: SpecTypes, runs: Sequence[str], **parts: str) -> ScaffoldFile:
        """See `NativeLanguage`."""
        variants = [self._variant(*pair) for pair in self._methods(types)]
        has_results = any(action.has_result for action in types.actions)
        text = filled(
            "native/rust/actions.rs.in",
            answer="serde_json::Value" if has_results else "()",
            records="\n\n".join(self._declarations),
            variants="\n".join(f"    {line}" for line in variants),
            tests="\n".join(f"    {run}" for run in runs),
            **parts,
        )
        return self._generated(f"{LIBRARY}/{self.name}/actions.rs", text.rstrip() + "\n")

    def _variant(self, action: TypedAction, variant: str) -> str:
        fields = self._parameters(action, snake)
        fields += [("#step", "step", "quorate::Step")] if action.takes_step else []
        texts = (f"{_renamed(name, own)}{own}: {kind}" for name, own, kind in fields)
        body = f" {{ {', '.join(texts)} }}" if fields else ""
        return f"{_renamed(action.name, variant)}{variant}{body},"

    def _record(self, name: str, fields: Sequence[tuple[str, Shape]]) -> str:
        names = identifiers((field for field, _ in fields), snake, self.keywords)
        lines = ["#[rustfmt::skip]", f"#[derive({_DERIVED})]", f"pub struct {name} {{"]
        for field, shape in fields:
            kind = self._type(shape, f"{name}_{field}")
            if shape.is_optional:
                is_absent = "Option::is_none" if kind.startswith("Option<") else f"{kind}::is_null"
                lines.append(f'    #[serde(default, skip_serializing_if = "{is_absent}")]')
            lines.append(f"    {_renamed(field, names[field])}pub {names[field]}: {kind},")
        return "\n".join([*lines, "}"])


def _renamed(name: str, own: str) -> str:
    return "" if name == own else f"#[serde(rename = {quoted(name)})] "

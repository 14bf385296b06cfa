"""What the writers of all languages share: names, types, and the files of a project.

Methods, parameters and fields keep their letters outside ASCII. The names of files have only ASCII.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import ClassVar

from quorate.api.saved_runs import LIBRARY, RUNS
from quorate.language.roles.words import words_in
from quorate.support.outputs import forms

from ..project import ProjectScaffold, ScaffoldFile, quoted, template
from .shapes import Shape, ShapeKind, SpecTypes, TypedAction

_KEEP = "the library; keep it as it is"


def snake(name: str) -> str:
    """A name as `some_name`."""
    return "_".join(words_in(name))


def pascal(name: str) -> str:
    """A name as `SomeName`."""
    return "".join(word.capitalize() for word in words_in(name))


def camel(name: str) -> str:
    """A name as `someName`."""
    return pascal(name)[:1].lower() + pascal(name)[1:]


def identifiers(
    names: Iterable[str], style: Callable[[str], str], reserved: Collection[str]
) -> dict[str, str]:
    """A different identifier for each name. One that is taken gets a number."""
    found: dict[str, str] = {}
    for name in names:
        stem = style(name) if style(name)[:1].isalpha() else style(f"x_{name}")
        taken = {*reserved, *found.values()}
        numbered = (f"{stem}{number}" for number in range(2, len(taken) + 3))
        found[name] = next(x for x in (stem, *numbered) if x not in taken)
    return found


@dataclass
class NativeLanguage(ABC):
    """Writes the test of a spec into the `folder` of the code. `name` is that of its own files."""

    folder: Path
    name: str
    spec: Path

    library: ClassVar[Sequence[str]]
    """The files of the library. The first carries the lines of JSON, as it does for free nodes."""
    library_folder: ClassVar[str] = LIBRARY
    tool: ClassVar[str]
    scalars: ClassVar[Mapping[ShapeKind, str]]
    """The types that have no parts, with that of any JSON for MIXED."""
    collections: ClassVar[Mapping[ShapeKind, str]]
    """The templates of a list and of a map."""
    optional: ClassVar[str]
    """The template of an optional type."""
    keywords: ClassVar[Collection[str]]
    taken_types: ClassVar[Collection[str]]
    taken_methods: ClassVar[Collection[str]]
    method_style = staticmethod(camel)
    type_style = staticmethod(pascal)

    def __post_init__(self) -> None:
        """No record has a name yet."""
        self._records: dict[Shape, str] = {}
        self._declarations: list[str] = []

    @abstractmethod
    def implementation(self) -> dict[str, list[str]]:
        """The commands in the manifest. Raises UsageError if the folder has no such code."""

    @abstractmethod
    def test_command(self) -> str:
        """The command with which the user runs the test."""

    @abstractmethod
    def add_glue(self, plan: ProjectScaffold, types: SpecTypes) -> None:
        """Plan the file that the user fills in, and what the build needs for it."""

    @abstractmethod
    def actions(self, types: SpecTypes, runs: Sequence[str], **parts: str) -> ScaffoldFile:
        """The file with the spec's types, for the names of some saved runs."""

    @abstractmethod
    def _record(self, name: str, fields: Sequence[tuple[str, Shape]]) -> str:
        """The declaration of a record."""

    def upgrade(self, plan: ProjectScaffold, manifest: Path) -> None:  # noqa: B027 - most need none
        """Plan the changes of the build that a project of an earlier version lacks."""

    def renewed(
        self, types: SpecTypes, runs: Sequence[str], campaign: Sequence[str]
    ) -> Iterator[ScaffoldFile]:
        """The files that the user does not edit."""
        for name in self.library:
            place = "lines" if name == self.library[0] else f"native/{type(self).__name__.lower()}"
            text = template(f"{place}/{name}")
            yield ScaffoldFile(
                f"{self.library_folder}/{name}", text, _KEEP, replaces=forms.NATIVE_TEST
            )
        self._records[types.constants] = "Constants"
        self._declarations.append(self._record("Constants", types.constants.parts))
        yield self.actions(
            types,
            runs,
            spec=self.spec.name,
            runs_file=quoted(f"{LIBRARY}/{self.name}/{RUNS}"),
            campaign=", ".join(map(quoted, campaign)),
            with_states=", ".join(map(quoted, types.with_states)),
        )

    def _generated(self, name: str, text: str) -> ScaffoldFile:
        return ScaffoldFile(
            name, text, "the spec's actions, with their types", replaces=forms.NATIVE_TEST
        )

    def _glue(self, name: str, text: str) -> ScaffoldFile:
        return ScaffoldFile(name, text, "the glue, which calls your code for each step")

    def _type(self, shape: Shape, name: str) -> str:
        """The text of a type. A record that is new gets declared, under a name like this one."""
        if shape.kind in (ShapeKind.UNSEEN, ShapeKind.MIXED):
            return self.scalars[ShapeKind.MIXED]
        if shape.kind in self.collections:
            text = self.collections[shape.kind].format(self._boxed(self._type(shape.element, name)))
        else:
            text = self.scalars.get(shape.kind) or self._record_name(shape, name)
        return self.optional.format(self._boxed(text)) if shape.is_optional else text

    def _boxed(self, name: str) -> str:
        """The form that a type has inside another."""
        return name

    def _record_name(self, shape: Shape, name: str) -> str:
        record = Shape(ShapeKind.RECORD, shape.parts)
        if record not in self._records:
            taken = *self.taken_types, *self._records.values()
            self._records[record] = own = identifiers([name], self.type_style, taken)[name]
            self._declarations.append(self._record(own, record.parts))
        return self._records[record]

    def _methods(self, types: SpecTypes) -> list[tuple[TypedAction, str]]:
        names = identifiers((x.name for x in types.actions), self.method_style, self.taken_methods)
        return [(action, names[action.name]) for action in types.actions]

    def _parameters(
        self, action: TypedAction, style: Callable[[str], str]
    ) -> list[tuple[str, str, str]]:
        """Each parameter's name in the spec, its name in the code, and its type."""
        names = identifiers(action.parameters, style, {"step", *self.keywords})
        typed = action.parameters.items()
        return [(x, names[x], self._type(shape, f"{action.name}_{x}")) for x, shape in typed]

    def _arguments(self, action: TypedAction, style: Callable[[str], str]) -> list[str]:
        """The names of all that the glue gets for an action."""
        names = [own for _, own, _ in self._parameters(action, style)]
        return [*names, "step"] if action.takes_step else names

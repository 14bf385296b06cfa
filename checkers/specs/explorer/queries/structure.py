"""The structure of a spec, independent of its names and source positions.

Two specs of equal structure have the same states, steps and verdicts, up to names. So a verdict
outlives comments, renamed variables, and declarations in another order; a counterexample, which
shows names, does not outlive all of that.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterable
from dataclasses import dataclass
from operator import attrgetter
from typing import Any

from quorate.language.ir import nodes
from quorate.language.ir.capacity import capacity_of
from quorate.language.ir.types import EnumType, NodeType, RecordType, UnionType

from ..jit.fingerprint import FingerprintWriter


@dataclass(frozen=True)
class SpecDigests:
    """Digests of a spec: its structure, the names in it, and the positions of its parts.

    Names of actions and properties belong to the structure: results speak of them. Names of other
    locals than an action's parameters are in none: no counterexample shows them.
    """

    structure: str
    names: str
    places: str


def spec_digests(spec: nodes.SpecIR) -> SpecDigests:
    """Separate a spec into its structure, names and positions."""
    writer = _NameIndependentDigest()
    writer.spec(spec)
    return SpecDigests(_digest(writer.out), _digest(writer.names), _digest(writer.places))


def _digest(words: Iterable[str]) -> str:
    return hashlib.sha256("\0".join(words).encode()).hexdigest()


class _NameIndependentDigest(FingerprintWriter):
    """Numbers in place of names, in the order in which they are met."""

    def __init__(self) -> None:
        super().__init__()
        self.names: list[str] = []
        self.places: list[str] = []
        self._locals: dict[str, int] = {}
        self._variables: dict[str, int] = {}
        self._declared: dict[str, nodes.Variable] = {}

    def spec(self, spec: nodes.SpecIR, mapping: dict[str, Any] | None = None) -> None:
        """Append a spec. Of an abstract one, `mapping` says what its variables stand for."""
        outer = self._variables, self._declared
        self._variables = {}
        self._declared = {item.name: item for item in spec.variables}
        self.names.append(spec.name)
        self.body("start", spec.start)
        self.body("constraint", spec.constraint)
        for family in (spec.actions, spec.properties, spec.refinements, spec.fairness):
            for item in sorted(family, key=attrgetter("name")):
                self.body("declared", item)
        per = {name for one in spec.fairness for name in one.per or ()}
        for action in sorted(spec.actions, key=attrgetter("name")) if per else ():
            self.write(tuple(one.name if one.name in per else None for one in action.parameters))
        for name in sorted(self._declared):  # those that nothing speaks of
            self.variable(name)
        order = list(self._variables)
        self._variables, self._declared = outer
        for name in order if mapping is not None else ():
            self.body("mapped", (mapping or {})[name])

    def body(self, what: str, item: object) -> None:
        """Append a part that has locals of its own."""
        outer = self._locals
        self._locals = {}
        self.out.append(what)
        self.write(item)
        self._locals = outer

    def write(self, item: object) -> None:
        """Append the text of a node; a refinement's abstract spec is one in itself."""
        if isinstance(item, nodes.Refinement):
            self.out.append(repr(item.name))
            names = (variable.name for variable in item.abstract.variables)
            self.spec(item.abstract, dict(zip(names, item.mapping, strict=True)))
        else:
            super().write(item)

    def part(self, item: Any, name: str) -> None:
        """Append a field of a node, numbers for names."""
        value = getattr(item, name)
        match item, name:
            case (nodes.Parameter(), "name"):
                self.names.append(value)
                self.local(value)
            case ((nodes.Local() | nodes.Binder() | nodes.Bind()), "name"):
                self.local(value)
            case (nodes.Var(), "name") | (nodes.Path(), "var"):
                self.variable(value)
            case nodes.Const(type=EnumType(members=members)), "value":
                self.out.append(f"member {members.index(value)}")
            case nodes.Apply(args=args), "name" if value and item.op is not nodes.Op.CHECK:
                self.out.append(f"part {_position(args[0].type, value)}")
            case nodes.Apply(), "label":
                self.names.append(value)
            case _:
                super().part(item, name)

    def local(self, name: str) -> None:
        """Append the number of a local."""
        self.out.append(f"local {self._locals.setdefault(name, len(self._locals))}")

    def variable(self, name: str) -> None:
        """Append the number of a state variable, with what it is where it comes first."""
        if name in self._variables:
            self.out.append(f"variable {self._variables[name]}")
            return
        self._variables[name] = len(self._variables)
        self.names.append(name)
        declared = self._declared[name]
        self.out.append("variable")
        self.write(declared.type)
        self.write(declared.durability)
        self.body("initial", declared.initial)

    def place(self, span: nodes.SourceSpan) -> None:
        """A position is no part of the structure."""
        self.places.append(f"{span.file}:{span.line}:{span.column}")

    def definition(self, kind: Any) -> str:
        """The text of a type without its names."""
        match kind:
            case EnumType("str"):  # conversions depend on the strings themselves
                return repr(kind)
            case EnumType(name, members):
                self.names += [name, *members]
                return f"enumeration {len(members)}"
            case NodeType(sort):
                self.names.append(sort.name)
                return f"node {sort.size} {sort.ordered}"
            case RecordType(name, fields):
                self.names += [name, *(field for field, _ in fields)]
                return f"record {[self.type(inner) for _, inner in fields]}"
        parts = [
            value if value is None or isinstance(value, int) else self.type(value)
            for value in _values(kind)
        ]
        return f"{type(kind).__name__} {parts}{' provisional' if capacity_of(kind) else ''}"


def _values(kind: Any) -> list[Any]:
    if isinstance(kind, UnionType):
        return list(kind.variants)
    return [getattr(kind, name) for name in type(kind).__dataclass_fields__ if name != "spelled"]


def _position(owner: Any, name: str) -> int:
    """The number of a record's field, or of a union's variant."""
    parts = owner.fields if isinstance(owner, RecordType) else [(v.name,) for v in owner.variants]
    return next(number for number, part in enumerate(parts) if part[0] == name)
